# SPDX-License-Identifier: Apache-2.0
"""The image's scripts without a Docker engine. They run in new namespaces, on an overlay of this machine's files with docker/layout
applied. `start` receives the variables, volumes and commands that Compose files for Kafka's images use. Needs root."""
import os
import shutil
import subprocess
import tempfile

import pytest

from cairn_process import CAIRN, CAIRND, ROOT
from container_image import NO_LEAKS
from needs import skip
from waiting import WAIT_SECONDS, TimedOut

pytestmark = [pytest.mark.staged, pytest.mark.seconds(30)]

# $0 is an empty directory, $1 the user, $2 the programs' folder, $3 the sources; then volumes (PATH with the engine's
# default owner, or PATH:USER), --, and a command.
CONTAINER = r"""
set -e
user=$1 programs=$2 source=$3; shift 3
mount -t tmpfs tmpfs "$0"
mkdir "$0/upper" "$0/work" "$0/root"
mount -t overlay overlay -o "lowerdir=/,upperdir=$0/upper,workdir=$0/work" "$0/root"
cd "$0/root"
mount -t proc proc proc && mount --rbind /dev dev && mount -t tmpfs -o mode=1777 tmpfs tmp
mount -t tmpfs -o mode=1777 tmpfs dev/shm
rm -f usr/local/bin/cairn usr/local/bin/cairnd
mkdir -p usr/local/lib/cairn etc/cairn
cp "$source"/docker/{client-files,health,probe,run,start} usr/local/lib/cairn/
cp "$source/docker/single.properties" etc/cairn/
for program in cairn cairnd; do touch usr/local/bin/$program && mount --bind "$programs/$program" usr/local/bin/$program; done
"$source/docker/layout" "$PWD"
while [ "$1" != -- ]; do
  path=.${1%:*} owner=${1#*:}; shift
  mkdir -p "$path"
  [[ $owner != /* ]] && mode=755 || { owner=$(stat --format %u "$path"); mode=775; }
  mount -t tmpfs -o "uid=$owner,gid=0,mode=$mode" tmpfs "$path"
done
shift
ip link set lo up
# Docker does not give root the capability to look into the processes of other users.
exec setpriv --bounding-set -sys_ptrace chroot --userspec "$user:0" --groups '' "$PWD" /usr/local/lib/cairn/start "$@"
"""
IMAGE_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"  # Docker's default
NEVER_HEALTHY = 124
# Both fail if the process $node has exited by itself.
AWAIT_HEALTH = f"""until /usr/local/lib/cairn/health; do
  kill -0 $node || exit 7; ((SECONDS < {WAIT_SECONDS})) || exit {NEVER_HEALTHY}; sleep 0.1
done"""
STOP = "kill $node && wait $node || exit 6"


def container(*command, volumes=(), user=1000, **variables):
    """Returns the exit status and the output."""
    with tempfile.TemporaryDirectory(prefix="cairn-image-") as folder:
        done = subprocess.run(["unshare", "--mount", "--net", "--pid", "--fork", "--kill-child", "bash", "-c", CONTAINER, folder, str(user),
                               CAIRND.parent, ROOT, *volumes, "--", *command],
                              env={"PATH": IMAGE_PATH, "XDG_DATA_HOME": "/var/lib", **NO_LEAKS, **variables},
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=2 * WAIT_SECONDS)
    if done.returncode == NEVER_HEALTHY:
        raise TimedOut(f"the node did not become healthy within {WAIT_SECONDS} s\n{done.stdout}")
    return done.returncode, done.stdout


@pytest.fixture(scope="module", autouse=True)
def namespaces():
    if os.geteuid() != 0:
        skip("needs root")
    if not shutil.which("ip"):
        skip("no iproute2")
    assert CAIRN.exists(), f"{CAIRN} is not built"
    status, text = container("true")
    if status != 0:
        print(text)
        skip("no namespaces or overlays")


def expect(settings, **options):
    """Checks the values that --print-config shows for these keys."""
    status, text = container("--print-config", **options)
    assert status == 0, text
    for key, value in settings.items():
        line = next(line for line in text.splitlines() if line.startswith(f"{key} = "))
        assert line.startswith(f"{key} = {value}  # "), f"{options}: {line}, not {value}"


def expect_error(*words, **options):
    status, text = container("--print-config", **options)
    assert status == 1 and all(word in text.splitlines()[-1] for word in words), text


def test_the_default_is_one_node_that_the_host_can_reach():
    expect({"advertised.listeners": "PLAINTEXT://localhost:9092", "log.dirs": "/var/lib/cairn"})


def test_only_the_default_node_has_no_initial_rebalance_delay():
    key = "group.initial.rebalance.delay.ms"
    expect({key: "0"})
    expect({key: "500"}, KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS="500")
    expect({key: "3000"}, KAFKA_NODE_ID="1")


def test_variables_of_other_images_map_to_kafkas_keys():
    listeners = "PLAINTEXT://:9092,CONTROLLER://:9093"
    expect({"node.id": "2", "cairn.cluster.id": "abc", "message.max.bytes": "5000", "listeners": listeners,
            "controller.quorum.voters": "1@a:9093,2@b:9093"},
           KAFKA_CFG_NODE_ID="2", KAFKA_CFG_PROCESS_ROLES="controller,broker", KAFKA_KRAFT_CLUSTER_ID="abc",
           KAFKA_CFG_CONTROLLER_QUORUM_VOTERS="1@a:9093,2@b:9093", KAFKA_ENABLE_KRAFT="yes", KAFKA_CFG_LISTENERS=listeners,
           KAFKA_MAX_MESSAGE_BYTES="5000")
    expect({"controller.quorum.voters": "0@a:9093,1@b:9093"},
           KAFKA_CFG_NODE_ID="0", KAFKA_CFG_PROCESS_ROLES="controller,broker", KAFKA_CFG_LISTENERS=listeners,
           KAFKA_CFG_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS="a:9093,b:9093",
           KAFKA_INITIAL_CONTROLLERS="0@a:9093:bcdefghijklmnopqrstuvw,1@b:9093:cdefghijklmnopqrstuvwx")


def test_an_id_may_come_from_a_command():
    expect({"node.id": "103"}, KAFKA_NODE_ID_COMMAND="name=kafka-3; echo $((100 + ${name##*-}))")


def test_listeners_default_to_the_advertised_ports():
    advertised = "PLAINTEXT://kafka:9092,OUTSIDE://[::1]:9094"
    protocols = "PLAINTEXT:PLAINTEXT,OUTSIDE:PLAINTEXT"
    expect({"listeners": "PLAINTEXT://:9092,OUTSIDE://:9094", "advertised.listeners": advertised},
           KAFKA_ADVERTISED_LISTENERS=advertised, KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=protocols, KAFKA_LISTENERS="",
           KAFKA_NODE_ID="1", KAFKA_PROCESS_ROLES="broker", KAFKA_CONTROLLER_QUORUM_VOTERS="2@other:9093")
    expect({"listeners": "PLAINTEXT://:9092"}, KAFKA_ADVERTISED_LISTENERS="PLAINTEXT://192.168.1.5:9092")


MOUNTED = """printf 'node.id=7\nprocess.roles=broker,controller\nnum.partitions=5\n' >{}/server.properties
echo node.id=8 >/tmp/own.properties
/etc/kafka/docker/run --log-level debug --print-config {}"""


def test_a_mounted_file_is_the_configuration():
    for folder in ("/mnt/shared/config", "/opt/kafka/config", "/etc/kafka", "/bitnami/kafka/config", "/opt/bitnami/kafka/config"):
        status, text = container("bash", "-c", MOUNTED.format(folder, ""), KAFKA_NUM_PARTITIONS="6")
        assert status == 0 and "\nnode.id = 7 " in text and "\nnum.partitions = 6 " in text, text
    for own in ("--config /tmp/own.properties", "--config=/tmp/own.properties", "/tmp/own.properties"):
        status, text = container("bash", "-c", MOUNTED.format("/mnt/shared/config", own))
        assert status == 0 and "\nnode.id = 8 " in text and "\nnum.partitions = 1 " in text, text


def test_logins_and_certificates_are_configured_as_in_other_images():
    hidden = {"listener.name.client.plain.sasl.jaas.config": "[hidden]", "sasl.enabled.mechanisms": "PLAIN"}
    expect(hidden, KAFKA_CLIENT_USERS="a,b", KAFKA_CLIENT_PASSWORDS='c"d,e', KAFKA_CFG_SASL_ENABLED_MECHANISMS="PLAIN",
           KAFKA_CFG_LISTENERS="CLIENT://:9092,CONTROLLER://:9093", KAFKA_CFG_INTER_BROKER_LISTENER_NAME="CLIENT",
           KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP="CLIENT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT")
    expect({"ssl.client.auth": "required"}, KAFKA_TLS_CLIENT_AUTH="required")
    expect({"cairn.http.listener": "127.0.0.1:9404"}, CAIRN_ADMIN_PASSWORD="a")
    expect_error("KAFKA_TLS_UNKNOWN", KAFKA_TLS_UNKNOWN="required")
    expect_error("same number of entries", KAFKA_CLIENT_USERS="a,b", KAFKA_CLIENT_PASSWORDS="c")
    expect_error("/etc/kafka/jaas.conf", KAFKA_OPTS="-Djava.security.auth.login.config=/etc/kafka/jaas.conf")
    status, text = container("bash", "-c", SECRETS, KAFKA_SSL_KEYSTORE_FILENAME="a.jks", KAFKA_SSL_KEYSTORE_CREDENTIALS="word",
                             KAFKA_OPTS="-Xmx1g -Djava.security.auth.login.config=/tmp/jaas.conf")
    assert status == 0 and "\nssl.keystore.location = /etc/kafka/secrets/a.jks " in text, text
    assert "\nssl.keystore.password = [hidden]" in text and "\nsasl.jaas.config = [hidden]" in text, text


SECRETS = """mkdir -p /etc/kafka/secrets && echo word >/etc/kafka/secrets/word
echo 'KafkaServer { a.PlainLoginModule required username="a" password="b" user_a="b"; };' >/tmp/jaas.conf
exec /etc/kafka/docker/run --print-config"""


SECURED = f"""run="/usr/local/lib/cairn/run"; $run & node=$!
{AWAIT_HEALTH}
export CAIRN_BOOTSTRAP=localhost:9092
cairn topic create open && exit 9
CAIRN_COMMAND_CONFIG=/etc/cairn/certificates/client.properties cairn topic create closed || exit 8
{STOP}
$run --print-config | grep 'super.users'"""


def test_the_admin_password_enables_security():
    for user in (1000, 0):
        status, text = container("bash", "-c", SECURED, user=user, CAIRN_ADMIN_PASSWORD='of "admin",\\ and')
        assert status == 0 and "created topic closed" in text and "User:admin" in text, (status, text)


MOUNTED_SECRET = f"""set -e; cd /tmp; cairn certificate a --host localhost --host "$(hostname)" >/dev/null
secret=/etc/cairn/certificates
openssl x509 -in certificates/a.pem >$secret/tls.crt; openssl pkey -in certificates/a.pem >$secret/tls.key
cp certificates/authority.pem $secret/ca.crt; chmod a-w $secret
/usr/local/lib/cairn/run 2>&1 | grep CAIRN_NODE_PASSWORD_FILE
echo 'n&"' >node; CAIRN_NODE_PASSWORD_FILE=/tmp/node /usr/local/lib/cairn/run & node=$!
{AWAIT_HEALTH}
cairn -b localhost:9092 --command-config /tmp/cairn-client/client.properties topic create closed
{STOP}"""


def test_the_admin_password_works_with_mounted_certificates():
    status, text = container("bash", "-c", MOUNTED_SECRET, CAIRN_ADMIN_PASSWORD='a&"b')
    assert status == 0 and "created topic closed" in text, (status, text)
    expect_error("is read-only and has none", "tls.crt", volumes=["/etc/cairn/certificates:1001"], CAIRN_ADMIN_PASSWORD="a")


def test_data_is_stored_in_the_mounted_volume():
    places = {"/var/lib/kafka/data": "/var/lib/kafka/data", "/var/lib/kafka": "/var/lib/kafka/data",
              "/bitnami/kafka": "/bitnami/kafka/data", "/bitnami": "/bitnami/kafka/data", "/tmp/kafka-logs": "/tmp/kafka-logs",
              "/tmp/kraft-combined-logs": "/tmp/kraft-combined-logs", "/srv": "/var/lib/cairn",
              "/var/lib/cairn": "/var/lib/cairn"}
    for volume, directory in places.items():
        expect({"log.dirs": directory}, volumes=[volume])
    expect({"log.dirs": "/srv/a"}, volumes=["/bitnami"], KAFKA_CFG_LOG_DIRS="/srv/a")


def test_an_ownership_error_names_its_remedy():
    expect_error("is owned by user 0", "chown -R 12345", volumes=["/var/lib/kafka/data:0"], user=12345)
    expect_error("is owned by user 1001", 'user: "1001"', volumes=["/bitnami/kafka/data:1001"])
    expect({"log.dirs": "/bitnami/kafka/data"}, volumes=["/bitnami/kafka/data:1001"], user=1001)


def test_commands_run_and_may_end_in_the_start_script():
    status, text = container("bash", "-c", "id -u; kafka-topics.sh --version; exec /etc/confluent/docker/run --print-config")
    assert status == 0 and text.startswith("1000\n") and "\nlisteners = " in text, text
    status, text = container("/opt/bitnami/scripts/kafka/run.sh", "--version")
    assert status == 0 and text.startswith("cairnd "), text
    status, text = container("cairn", "--version")
    assert status == 0 and text.startswith("cairn "), text


def start_and_stop(command):
    return f"{command} & node=$!\n{AWAIT_HEALTH}\n{STOP}"


def test_the_health_check_works_with_any_http_listener():
    for user, more in ((1000, ""), (12345, "--override cairn.http.listener=127.0.0.1:9999"),
                       (1000, "--override cairn.http.listener="), (1000, "--override cairn.http.listener=[::1]:9404")):
        # Without HTTP, the check passes once the port is open, which is just before the start line.
        await_line = f"until grep -q 'to RUNNING' /tmp/output || ((SECONDS > {WAIT_SECONDS})); do sleep 0.1; done; cat /tmp/output"
        command = f"/etc/kafka/docker/run {more} >/tmp/output 2>&1 & node=$!\n{AWAIT_HEALTH}\n{await_line}\n{STOP}"
        status, text = container("bash", "-c", command, user=user)
        assert status == 0, f"{user} {more}\n{text}"
        assert "Transitioning from RECOVERY to RUNNING" in text, text


def test_root_switches_to_the_owner_of_the_data():
    command = start_and_stop("/etc/kafka/docker/run") + "\nstat --format 'owner %u' /bitnami/kafka/data/meta.properties"
    status, text = container("bash", "-c", command, user=0, volumes=["/bitnami/kafka/data:1001"])
    assert status == 0 and "owner 1001" in text, text


CONFLUENT = "/etc/confluent/docker"
ADD_USER = (f"echo 'kafka-storage format --ignore-formatted -t 4L6g3nShT-eMCtK--X86sw -c /etc/kafka/kafka.properties "
            f"--add-scram \"SCRAM-SHA-512=[name=app,password=word]\"' >>{CONFLUENT}/configure\n")
LIST_USERS = f"""{CONFLUENT}/run & node=$!
{AWAIT_HEALTH}
kafka-configs --bootstrap-server localhost:9092 --describe --entity-type users || exit 8
{STOP}
"""
HAS_USER = "user-principal 'app'"


@pytest.mark.parametrize("user", [1000, 0])
def test_a_changed_configure_adds_scram_users(user):
    """They are still there after a restart, and root leaves no file of its own."""
    command = ADD_USER + LIST_USERS * 2 + "find /var/lib/kafka/data -user 0 -printf 'of root: %p\\n'"
    status, text = container("bash", "-c", command, user=user, volumes=["/var/lib/kafka/data"])
    assert status == 0 and text.count(HAS_USER) == 2 and "of root: " not in text, text


def test_a_changed_configure_leaves_existing_data_alone():
    status, text = container("bash", "-c", LIST_USERS + ADD_USER + LIST_USERS)
    assert status == 0 and HAS_USER not in text, text


def test_a_failed_configure_stops_the_node_only_if_it_adds_users():
    status, text = container("bash", "-c", f"echo 'dub ensure X' >>{CONFLUENT}/configure\n{LIST_USERS}")
    assert status == 0 and "dub: command not found" in text and "configure failed" in text, text
    status, text = container("bash", "-c", ADD_USER.replace(",password=word", "") + f"echo true >>{CONFLUENT}/configure; {CONFLUENT}/run")
    assert status == 1 and "SCRAM users may be missing" in text.splitlines()[-1], text


def test_launch_does_not_repeat_configure():
    command = f"echo 'echo was configured' >>{CONFLUENT}/configure; {CONFLUENT}/configure\n" + start_and_stop(f"{CONFLUENT}/launch")
    status, text = container("bash", "-c", command)
    assert status == 0 and text.count("was configured") == 1, text


PROBED = f"""mkdir /tmp/bin; printf '#!/bin/sh\\necho "pause $1" >>/tmp/pauses' >/tmp/bin/sleep; chmod +x /tmp/bin/sleep
state=/dev/shm/cairn-health-$HOSTNAME
probe() {{ # CASE [EVENT SECONDS_AGO]
  [ $# = 1 ] || echo "$2 $((${{EPOCHREALTIME/./}} / 1000 - $3 * 1000))" >$state
  : >/tmp/pauses; PATH=/tmp/bin:$PATH /usr/local/lib/cairn/probe >/dev/null
  echo "$1:" $? $(cut -d ' ' -f 1 $state) $(sort -u /tmp/pauses)
}}
probe starting; probe 'never ready' began 30
/etc/kafka/docker/run & node=$!
{AWAIT_HEALTH}
probe ready; probe soon passed -60; probe later passed 2
cairnd=$(pgrep -x cairnd); kill -STOP $cairnd
probe 'cut off' passed 2 & until [ -e $state-unanswered ]; do sleep 0.05; done; pkill -x probe; wait $!
probe hung passed 6
kill -CONT $cairnd; probe resumed passed 60; echo "files:" $(ls $state* | wc -l)
{STOP}
probe failing passed 2; probe failed passed 30"""


def test_the_probe_checks_often_only_while_the_state_changes():
    """`sleep` only records its argument, and the time of the last event is set, so that the machine's speed does not matter."""
    status, text = container("bash", "-c", PROBED)
    lines = {"starting: 1 began pause 0.1", "never ready: 1 began pause 3", "ready: 0 passed", "soon: 0 passed pause 4",
             "later: 0 passed", "hung: 1 passed", "resumed: 0 passed", "files: 1", "failing: 1 passed",
             "failed: 1 passed pause 3"}
    assert status == 0 and lines <= set(text.splitlines()), text
