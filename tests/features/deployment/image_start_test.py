#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The scripts of the image without an engine: this machine's files with docker/layout over them, in namespaces of
their own, where `start` finds the variables, volumes and commands that compositions for Kafka's images bring.
Needs root."""
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

from cairn_process import CAIRN, CAIRND, ROOT
from needs import skip
from container_image import NO_LEAKS

# $0 is an empty directory, $1 the user, $2 the programs' folder, $3 the sources; then volumes (PATH as the engine
# makes them, PATH:USER where they are somebody's), --, and a command.
CONTAINER = r"""
set -e
user=$1 programs=$2 source=$3; shift 3
mount -t tmpfs tmpfs "$0"
mkdir "$0/upper" "$0/work" "$0/root"
mount -t overlay overlay -o "lowerdir=/,upperdir=$0/upper,workdir=$0/work" "$0/root"
cd "$0/root"
mount -t proc proc proc && mount --rbind /dev dev && mount -t tmpfs -o mode=1777 tmpfs tmp
rm -f usr/local/bin/cairn usr/local/bin/cairnd
mkdir -p usr/local/lib/cairn etc/cairn
cp "$source"/docker/{health,run,start} usr/local/lib/cairn/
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


def container(*command, volumes=(), user=1000, **variables):
    """The exit status, and what was printed."""
    with tempfile.TemporaryDirectory(prefix="cairn-image-") as folder:
        done = subprocess.run(["unshare", "--mount", "--net", "--pid", "--fork", "bash", "-c", CONTAINER, folder, str(user),
                               CAIRND.parent, ROOT, *volumes, "--", *command],
                              env={"PATH": os.environ["PATH"], "XDG_DATA_HOME": "/var/lib", **NO_LEAKS, **variables},
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=60)
    return done.returncode, done.stdout


def expect(settings, **options):
    """What --print-config says of these keys."""
    status, text = container("--print-config", **options)
    assert status == 0, text
    for key, value in settings.items():
        line = next(line for line in text.splitlines() if line.startswith(f"{key} = "))
        assert line.startswith(f"{key} = {value}  # "), f"{options}: {line}, not {value}"


def refused(*words, **options):
    status, text = container("--print-config", **options)
    assert status == 1 and all(word in text.splitlines()[-1] for word in words), text


def it_is_one_node_that_the_host_reaches():
    expect({"advertised.listeners": "PLAINTEXT://localhost:9092", "log.dirs": "/var/lib/cairn"})


def the_keys_of_other_images_are_kafkas():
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


def an_id_may_come_from_a_command():
    expect({"node.id": "103"}, KAFKA_NODE_ID_COMMAND="name=kafka-3; echo $((100 + ${name##*-}))")


def who_is_only_advertised_listens_there():
    advertised = "PLAINTEXT://kafka:9092,OUTSIDE://[::1]:9094"
    protocols = "PLAINTEXT:PLAINTEXT,OUTSIDE:PLAINTEXT"
    expect({"listeners": "PLAINTEXT://:9092,OUTSIDE://:9094", "advertised.listeners": advertised},
           KAFKA_ADVERTISED_LISTENERS=advertised, KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=protocols, KAFKA_LISTENERS="",
           KAFKA_NODE_ID="1", KAFKA_PROCESS_ROLES="broker", KAFKA_CONTROLLER_QUORUM_VOTERS="2@other:9093")
    expect({"listeners": "PLAINTEXT://:9092"}, KAFKA_ADVERTISED_LISTENERS="PLAINTEXT://192.168.1.5:9092")


MOUNTED = """printf 'node.id=7\nprocess.roles=broker,controller\nnum.partitions=5\n' >{}/server.properties
echo node.id=8 >/tmp/own.properties
/etc/kafka/docker/run --log-level debug --print-config {}"""


def a_mounted_file_is_the_configuration():
    for folder in ("/mnt/shared/config", "/opt/kafka/config", "/etc/kafka", "/bitnami/kafka/config", "/opt/bitnami/kafka/config"):
        status, text = container("bash", "-c", MOUNTED.format(folder, ""), KAFKA_NUM_PARTITIONS="6")
        assert status == 0 and "\nnode.id = 7 " in text and "\nnum.partitions = 6 " in text, text
    for own in ("--config /tmp/own.properties", "--config=/tmp/own.properties", "/tmp/own.properties"):
        status, text = container("bash", "-c", MOUNTED.format("/mnt/shared/config", own))
        assert status == 0 and "\nnode.id = 8 " in text and "\nnum.partitions = 1 " in text, text


def logins_and_certificates_come_as_other_images_have_them():
    hidden = {"listener.name.client.plain.sasl.jaas.config": "[hidden]", "sasl.enabled.mechanisms": "PLAIN"}
    expect(hidden, KAFKA_CLIENT_USERS="a,b", KAFKA_CLIENT_PASSWORDS='c"d,e', KAFKA_CFG_SASL_ENABLED_MECHANISMS="PLAIN",
           KAFKA_CFG_LISTENERS="CLIENT://:9092,CONTROLLER://:9093", KAFKA_CFG_INTER_BROKER_LISTENER_NAME="CLIENT",
           KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP="CLIENT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT")
    expect({"ssl.client.auth": "required"}, KAFKA_TLS_CLIENT_AUTH="required")
    expect({"cairn.http.listener": "127.0.0.1:9404"}, CAIRN_ADMIN_PASSWORD="a")
    refused("KAFKA_TLS_UNKNOWN", KAFKA_TLS_UNKNOWN="required")
    refused("same number of entries", KAFKA_CLIENT_USERS="a,b", KAFKA_CLIENT_PASSWORDS="c")
    refused("/etc/kafka/jaas.conf", KAFKA_OPTS="-Djava.security.auth.login.config=/etc/kafka/jaas.conf")
    status, text = container("bash", "-c", SECRETS, KAFKA_SSL_KEYSTORE_FILENAME="a.jks", KAFKA_SSL_KEYSTORE_CREDENTIALS="word",
                             KAFKA_OPTS="-Xmx1g -Djava.security.auth.login.config=/tmp/jaas.conf")
    assert status == 0 and "\nssl.keystore.location = /etc/kafka/secrets/a.jks " in text, text
    assert "\nssl.keystore.password = [hidden]" in text and "\nsasl.jaas.config = [hidden]" in text, text


SECRETS = """mkdir -p /etc/kafka/secrets && echo word >/etc/kafka/secrets/word
echo 'KafkaServer { a.PlainLoginModule required username="a" password="b" user_a="b"; };' >/tmp/jaas.conf
exec /etc/kafka/docker/run --print-config"""


CLOSED = """run="/usr/local/lib/cairn/run"; $run & node=$!
for try in {1..100}; do /usr/local/lib/cairn/health && break; sleep 0.1; done
export CAIRN_BOOTSTRAP=localhost:9092
cairn topic create open && exit 9
CAIRN_COMMAND_CONFIG=/etc/cairn/certificates/client.properties cairn topic create closed || exit 8
kill $node; wait $node; $run --print-config | grep 'super.users'"""


def one_variable_closes_all_doors():
    for user in (1000, 0):
        status, text = container("bash", "-c", CLOSED, user=user, CAIRN_ADMIN_PASSWORD='of "admin",\\ and')
        assert status == 0 and "created topic closed" in text and "User:admin" in text, (status, text)


def data_goes_where_a_volume_is():
    places = {"/var/lib/kafka/data": "/var/lib/kafka/data", "/var/lib/kafka": "/var/lib/kafka/data",
              "/bitnami/kafka": "/bitnami/kafka/data", "/bitnami": "/bitnami/kafka/data", "/tmp/kafka-logs": "/tmp/kafka-logs",
              "/tmp/kraft-combined-logs": "/tmp/kraft-combined-logs", "/srv": "/var/lib/cairn",
              "/var/lib/cairn": "/var/lib/cairn"}
    for volume, directory in places.items():
        expect({"log.dirs": directory}, volumes=[volume])
    expect({"log.dirs": "/srv/a"}, volumes=["/bitnami"], KAFKA_CFG_LOG_DIRS="/srv/a")


def whose_the_data_is_comes_with_a_remedy():
    refused("is owned by user 0", "chown -R 12345", volumes=["/var/lib/kafka/data:0"], user=12345)
    refused("is owned by user 1001", 'user: "1001"', volumes=["/bitnami/kafka/data:1001"])
    expect({"log.dirs": "/bitnami/kafka/data"}, volumes=["/bitnami/kafka/data:1001"], user=1001)


def commands_run_and_may_end_in_the_start_script():
    status, text = container("bash", "-c", "id -u; kafka-topics.sh --version; exec /etc/confluent/docker/run --print-config")
    assert status == 0 and text.startswith("1000\n") and "\nlisteners = " in text, text
    status, text = container("/opt/bitnami/scripts/kafka/run.sh", "--version")
    assert status == 0 and text.startswith("cairnd "), text
    status, text = container("cairn", "--version")
    assert status == 0 and text.startswith("cairn "), text


WAIT = """{} & node=$!
for try in {{1..100}}; do /usr/local/lib/cairn/health && healthy=1 && break; sleep 0.1; done
kill $node; wait $node
[ "$healthy" ]"""


def health_is_found_wherever_it_is():
    for user, more in ((1000, ""), (12345, "--override cairn.http.listener=127.0.0.1:9999"),
                       (1000, "--override cairn.http.listener="), (1000, "--override cairn.http.listener=[::1]:9404")):
        status, text = container("bash", "-c", WAIT.format("/etc/kafka/docker/run " + more), user=user)
        assert status == 0, f"{user} {more}\n{text}"
        assert "Transitioning from RECOVERY to RUNNING" in text, text


def root_becomes_the_owner_of_the_data():
    command = WAIT.format("/etc/kafka/docker/run") + " && stat --format 'owner %u' /bitnami/kafka/data/meta.properties"
    status, text = container("bash", "-c", command, user=0, volumes=["/bitnami/kafka/data:1001"])
    assert status == 0 and "owner 1001" in text, text


CHECKS = [it_is_one_node_that_the_host_reaches, the_keys_of_other_images_are_kafkas,
          an_id_may_come_from_a_command, who_is_only_advertised_listens_there,
          a_mounted_file_is_the_configuration, logins_and_certificates_come_as_other_images_have_them,
          one_variable_closes_all_doors, data_goes_where_a_volume_is,
          whose_the_data_is_comes_with_a_remedy, root_becomes_the_owner_of_the_data,
          commands_run_and_may_end_in_the_start_script, health_is_found_wherever_it_is]


def main():
    if os.geteuid() != 0 or not shutil.which("ip"):
        skip("needs root and iproute2")
    assert CAIRN.exists(), f"{CAIRN} is not built"
    status, text = container("true")
    if status != 0:
        skip(f"no namespaces or overlays here: {text.strip()}")
    for check in CHECKS:
        if sys.argv[1:] and check.__name__ not in sys.argv[1:]:
            continue
        check()
        print(f"ok {check.__name__}", flush=True)


if __name__ == "__main__":
    main()
