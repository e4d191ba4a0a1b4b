# SPDX-License-Identifier: Apache-2.0
"""How cairnd starts and ends: the ready line, free ports, SIGTERM, and each way a start can fail, with
one clear line and a non-zero exit."""
import os
import re
import shutil
import signal
import socket
import subprocess
import sys

import pytest

from cairn_process import CAIRN, CAIRND, free_port
from namespaces import in_namespaces
from needs import skip
from waiting import WAIT_SECONDS
from wire import Client, record_batch


def refused(*arguments, environment=None):
    """cairnd must end soon, with an error, and say why in one line and no other, which is returned."""
    done = subprocess.run([CAIRND, "--override", "cairn.http.listener=", *map(str, arguments)], capture_output=True,
                          text=True, timeout=WAIT_SECONDS, env={**os.environ, **(environment or {})})
    assert done.returncode == 1, f"ended with {done.returncode}: {done.stderr}"
    assert done.stdout == "", done.stdout
    lines = done.stderr.splitlines()
    assert len(lines) == 1 and lines[0].startswith("cairnd: "), f"not one line that begins with 'cairnd: ':\n{done.stderr}"
    return lines[0]


def free(directory):
    return ["--override", "listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0",
            "--override", f"log.dirs={directory}"]


def test_it_says_where_it_serves_and_ends_with_0(folder):
    process = subprocess.Popen([CAIRND, *free(folder / "a")], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
    line = process.stdout.readline()
    assert re.fullmatch(r"ready node\.id=1 listeners=PLAINTEXT://127\.0\.0\.1:[1-9]\d*\n", line), line
    process.terminate()
    assert process.wait(WAIT_SECONDS) == 0 and process.stdout.read() == ""


def test_a_limit_of_processes_is_named_with_its_remedy(folder):
    # The limit does not bind the real user root, or a process with one of these capabilities.
    ordinary = ["setpriv", "--ruid=65534", "--bounding-set=-sys_admin,-sys_resource"] if os.getuid() == 0 else []
    done = subprocess.run([*ordinary, "prlimit", "--nproc=1", CAIRND, *free(folder / "n")], capture_output=True, text=True,
                          timeout=WAIT_SECONDS)
    assert done.returncode == 1 and "cannot start a thread" in done.stderr and "ulimit -u" in done.stderr, done.stderr


def test_a_closed_terminal_ends_it_in_order_unless_it_runs_under_nohup(folder):
    usual = signal.getsignal(signal.SIGHUP)
    for inherited, stops in ((signal.SIG_DFL, signal.SIGHUP), (signal.SIG_IGN, signal.SIGTERM)):
        signal.signal(signal.SIGHUP, inherited)
        process = subprocess.Popen([CAIRND, *free(folder / "t")], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        signal.signal(signal.SIGHUP, usual)
        process.stdout.readline()
        process.send_signal(signal.SIGHUP)
        if stops != signal.SIGHUP:
            process.send_signal(stops)
        _, said = process.communicate(timeout=WAIT_SECONDS)
        assert process.returncode == 0 and f"stopping: signal {stops:d}" in said, (process.returncode, said)


def test_what_was_stored_is_there_after_a_restart(node):
    client = Client(node.bootstrap)
    assert client.create_topic("kept") == 0
    assert client.produce("kept", 0, record_batch([b"value"]))[0] == 0
    node.stop()
    node.start()
    assert Client(node.bootstrap).read_all("kept") == [(0, b"value")]
    node.stop()


def test_a_directory_in_use_is_refused(node):
    line = refused(*free(node.directory / "data"))
    assert str(node.directory / "data") in line, line
    node.stop()


def test_a_taken_port_is_refused(folder):
    with socket.socket() as taken:
        taken.bind(("127.0.0.1", 0))
        taken.listen()
        port = taken.getsockname()[1]
        line = refused("--override", f"listeners=PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:0",
                       "--override", f"log.dirs={folder / 'd'}")
        assert str(port) in line, line


def test_an_unknown_key_names_the_nearest(folder):
    assert "log.retention.hours" in refused("--override", "log.retention.hour=1", *free(folder / "e"))


def test_a_bad_value_names_key_value_and_what_was_expected(folder):
    line = refused("--override", "num.partitions=many", *free(folder / "f"))
    assert "num.partitions" in line and "many" in line, line


def test_a_bad_listener_is_one_line(folder):
    assert "NAME://host:port" in refused("--override", "listeners=127.0.0.1:9092", "--override", f"log.dirs={folder / 'n'}")


def test_a_key_that_no_listener_has_is_refused(folder):
    assert "num.partitions" in refused("--override", "listener.name.plaintext.num.partitions=3", *free(folder / "o"))
    assert "no listener PLAINTEXT" in refused("--override", "listener.name.PLAINTEXT.max.connections=3", *free(folder / "o"))


def test_an_unknown_option_is_named():
    assert "--bogus" in refused("--bogus")
    assert "LOUD" in refused("--log-level", "LOUD")


def test_a_missing_file_is_named(folder):
    assert "nowhere.yaml" in refused("--config", folder / "nowhere.yaml")


def test_a_directory_that_cannot_be_used_is_named_with_the_cause(folder):
    (folder / "g").write_text("a file, not a directory")
    for path in (folder / "g", folder / "g/below"):
        assert f"{path} cannot be created: a file exists where a directory is expected" in refused(*free(path))
    line = refused(*free(f"{folder / 'g'},{folder / 'g/below'}"))
    assert line.count("a file exists where a directory is expected") == 2, line
    line = refused(*free("/proc/cairn"))
    assert "/proc/cairn cannot be created: " in line, line


def test_a_foreign_directory_is_refused(node):
    node.stop()
    meta = node.directory / "data/meta.properties"
    meta.write_text(re.sub(r"node\.id=1", "node.id=7", meta.read_text()))
    line = refused(*free(node.directory / "data"))
    assert "7" in line and "node.id" in line, line


@pytest.mark.cluster(cairn_cluster_id="abcdefghijklmnopqrstug")
def test_another_spelling_of_the_stored_cluster_id_is_the_same_id(node, cli):
    node.stop()
    node.settings["cairn.cluster.id"] = "abcdefghijklmnopqrstuv"
    node.start()
    assert "abcdefghijklmnopqrstug" in cli("cluster", "info")


@pytest.mark.cluster(cairn_cluster_id="4L6g3nShT-eMCtK--X86sw")
def test_a_cluster_id_that_is_asked_for_is_taken_and_another_refused(node, folder):
    assert "cluster.id=4L6g3nShT-eMCtK--X86sw" in (node.directory / "data/meta.properties").read_text()
    node.stop()
    line = refused(*free(node.directory / "data"), "--override", "cairn.cluster.id=MkU3OEVBNTcwNTJENDM2Qk")
    assert "MkU3OEVBNTcwNTJENDM2Qk" in line and "4L6g3nShT-eMCtK--X86sw" in line, line
    assert "cairn.cluster.id" in refused(*free(folder / "l"), "--override", "cairn.cluster.id=two words")


@pytest.mark.cluster(start=False)
@in_namespaces
def test_kafkas_own_file_works_as_it_is(node):
    """All settings of the server.properties that Kafka 4.3 comes with; ports and folder are ours."""
    clients, controllers = free_port(), free_port()
    node.port, node.settings = clients, {
        "process.roles": "broker,controller", "node.id": 1,
        "controller.quorum.bootstrap.servers": f"localhost:{controllers}",
        "listeners": f"PLAINTEXT://:{clients},CONTROLLER://:{controllers}",
        "inter.broker.listener.name": "PLAINTEXT",
        "advertised.listeners": f"PLAINTEXT://localhost:{clients},CONTROLLER://localhost:{controllers}",
        "controller.listener.names": "CONTROLLER",
        "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL,"
                                          "SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL",
        "num.network.threads": 3, "num.io.threads": 8, "socket.send.buffer.bytes": 102400,
        "socket.receive.buffer.bytes": 102400, "socket.request.max.bytes": 104857600,
        "log.dirs": node.directory / "data", "num.partitions": 1, "num.recovery.threads.per.data.dir": 1,
        "offsets.topic.replication.factor": 1, "share.coordinator.state.topic.replication.factor": 1,
        "share.coordinator.state.topic.min.isr": 1, "transaction.state.log.replication.factor": 1,
        "transaction.state.log.min.isr": 1, "log.retention.hours": 168, "log.segment.bytes": 1073741824,
        "log.retention.check.interval.ms": 300000}
    for start in ("first", "second"):
        node.start()
        assert Client(node.bootstrap).create_topic(start) == 0
        node.stop()


def test_without_its_metadata_it_begins_no_new_cluster(node):
    assert Client(node.bootstrap).create_topic("kept") == 0
    assert Client(node.bootstrap).produce("kept", 0, record_batch([b"value"]))[0] == 0
    node.stop()
    metadata, aside = node.directory / "data/__cluster_metadata-0", node.directory / "aside"
    metadata.rename(aside)
    for _ in range(2):
        line = refused("--config", node.directory / "server.properties")
        assert str(metadata) in line and "data/kept-0" in line, line
    shutil.rmtree(metadata)
    aside.rename(metadata)
    node.start()
    assert Client(node.bootstrap).read_all("kept") == [(0, b"value")]
    node.stop()


def test_a_directory_whose_visible_files_were_removed_begins_anew(node):
    assert Client(node.bootstrap).create_topic("gone") == 0
    node.stop()
    subprocess.run(f"rm -rf {node.directory / 'data'}/*", shell=True, check=True)
    assert (node.directory / "data/.kafka_cleanshutdown").exists()
    node.start()
    assert Client(node.bootstrap).create_topic("gone") == 0
    node.stop()


def test_variables_of_apaches_image_do_no_harm():
    foreign = ("HEAP_OPTS", "OPTS", "JMX_OPTS", "JMX_PORT", "JMX_HOSTNAME", "JVM_PERFORMANCE_OPTS", "GC_LOG_OPTS",
               "LOG4J_OPTS", "LOG4J_LOGGERS", "LOG4J_ROOT_LOGLEVEL", "TOOLS_LOG4J_LOGLEVEL", "VERSION", "HOME")
    done = subprocess.run([CAIRND, "--print-config"], capture_output=True, text=True, timeout=WAIT_SECONDS,
                          env={**os.environ, **{f"KAFKA_{name}": "-Xmx1G" for name in foreign}, "CLUSTER_ID": "?"})
    assert done.returncode == 0 and "-Xmx1G" not in done.stdout, done.stderr


def test_services_around_do_no_harm():
    """What Kubernetes sets for services named kafka, kafka-headless and kafka-ui, and shells for clients."""
    links = {"KAFKA_SERVICE_HOST": "10.0.0.1", "KAFKA_PORT": "tcp://10.0.0.1:9092", "KAFKA_HEADLESS_SERVICE_HOST": "10.0.0.2",
             "KAFKA_HEADLESS_SERVICE_PORT_CLIENT": "9092", "KAFKA_HEADLESS_PORT": "tcp://10.0.0.2:9092",
             "KAFKA_UI_PORT_8080_TCP_ADDR": "10.0.0.3", "KAFKA_UI_SERVICE_PORT": "8080",
             "KAFKA_BOOTSTRAP_SERVERS": "10.0.0.4:9092", "KAFKA_TOPIC": "10.0.0.5"}
    done = subprocess.run([CAIRND, "--print-config"], capture_output=True, text=True, timeout=WAIT_SECONDS, env={**os.environ, **links})
    assert done.returncode == 0 and "10.0.0." not in done.stdout, done.stderr


@pytest.mark.cluster(start=False)
@in_namespaces
def test_where_no_address_is_named_the_machines_full_name_is_advertised(node, folder):
    """On a machine like a pod, whose short name leads nowhere from others."""
    (folder / "hosts").write_text("127.0.0.1 localhost\n127.0.0.1 pod-0.example pod-0\n")
    pod = ["unshare", "--map-root-user", "--uts", "--mount", "sh", "-c",
           f'mount --bind {folder / "hosts"} /etc/hosts && hostname pod-0 && exec "$@"', "sh"]
    ask = "import socket; print(socket.getaddrinfo(socket.gethostname(), None, flags=socket.AI_CANONNAME)[0][3], end='')"
    named = shutil.which("unshare") and subprocess.run([*pod, sys.executable, "-c", ask], capture_output=True, text=True)
    if not named or named.returncode != 0:
        skip("no user namespaces")
    port = free_port()
    node.settings["listeners"] = f"PLAINTEXT://:{port},CONTROLLER://127.0.0.1:0"
    node.start(pod)
    client = Client(f"127.0.0.1:{port}")
    answer = client.call(3, 1, b"\xff\xff\xff\xff")  # Metadata: of all topics
    answer.number("i"), answer.number("i")
    assert answer.string() == named.stdout
    node.stop()


def test_yaml_properties_and_environment_work_alike(folder):
    (folder / "one.yaml").write_text(f"log.dirs: {folder / 'i'}\nnum.partitions: 5\n")
    (folder / "one.properties").write_text(f"log.dirs={folder / 'i'}\nnum.partitions=5\n")
    for arguments, environment in ((["--config", folder / "one.yaml"], {}), (["--config", folder / "one.properties"], {}),
                                   ([], {"KAFKA_NUM_PARTITIONS": "5"})):
        done = subprocess.run([CAIRND, *map(str, arguments), "--print-config"], capture_output=True, text=True,
                              timeout=WAIT_SECONDS, env={**os.environ, **environment})
        assert done.returncode == 0 and re.search(r"num\.partitions\W+5\b", done.stdout), done.stdout[:2000] + done.stderr


def configured(*arguments, **variables):
    """What cairnd makes of arguments and variables: {key: value}."""
    done = subprocess.run([CAIRND, "--print-config", *map(str, arguments)], capture_output=True, text=True, timeout=WAIT_SECONDS,
                          env={**os.environ, **variables})
    assert done.returncode == 0, done.stderr
    return dict(re.findall(r"^(\S+) = (.*?)  # ", done.stdout, re.M))


def test_a_file_is_read_as_its_editor_saved_it(folder):
    for name, text in (("saved.yaml", "# a node\nnum.partitions: 5\nbroker.rack: zürich\n"),
                       ("saved.properties", "# a node\nnum.partitions=5\nbroker.rack=zürich\n")):
        for encoding in ("utf-8", "utf-8-sig", "utf-16", "utf-16-le", "utf-16-be"):
            for end in ("\n", "\r\n", "\r"):
                (folder / name).write_bytes(text.replace("\n", end).encode(encoding))
                found = configured("--config", folder / name)
                assert (found["num.partitions"], found["broker.rack"]) == ("5", "zürich"), (name, encoding, end)
        (folder / name).write_bytes(text.encode("latin-1"))
        assert f"{name}:3: broker.rack: byte 2 of the value, 0xfc, is not UTF-8" in refused("--config", folder / name)
        (folder / name).write_text("# num.partitions: 5\n")
        assert f"{name} contains no settings" in refused("--config", folder / name)


def test_variables_of_bitnamis_image_count():
    cluster = {"KAFKA_CFG_NODE_ID": "2", "KAFKA_CFG_PROCESS_ROLES": "broker,controller",
               "KAFKA_CFG_CONTROLLER_QUORUM_VOTERS": "1@a:9093,2@b:9093,3@c:9093",
               "KAFKA_CFG_LISTENERS": "PLAINTEXT://b:9092,CONTROLLER://b:9093", "KAFKA_CFG_CONTROLLER_LISTENER_NAMES": "CONTROLLER"}
    assert configured(**cluster)["node.id"] == "2"
    login = {"KAFKA_CFG_LISTENERS": "SASL_PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0",
             "KAFKA_CFG_SECURITY_INTER_BROKER_PROTOCOL": "SASL_PLAINTEXT"}
    assert "needs a Krb5LoginModule" in refused(environment=login)


def test_values_may_be_elsewhere(folder):
    """By Kafka's config providers: in the environment, in a properties file, in a directory of files."""
    provider = "org.apache.kafka.common.config.provider."
    (folder / "ids.properties").write_text("id=7\n")
    (folder / "zone").write_text("north\n")
    (folder / "elsewhere.properties").write_text(f"""config.providers=env,file,dir
config.providers.env.class={provider}EnvVarConfigProvider
config.providers.file.class={provider}FileConfigProvider
config.providers.dir.class={provider}DirectoryConfigProvider
log.dirs=${{env:VOLUME}}/data
node.id=${{file:{folder}/ids.properties:id}}
broker.rack=${{dir:{folder}:zone}}
sasl.oauthbearer.assertion.private.key.passphrase=${{env:VOLUME}}
""")
    found = configured("--config", folder / "elsewhere.properties", VOLUME="/mnt")
    assert (found["log.dirs"], found["node.id"], found["broker.rack"]) == ("/mnt/data", "7", "north"), found
    assert found["sasl.oauthbearer.assertion.private.key.passphrase"] == "[hidden]"
    assert "the environment variable VOLUME is not set" in refused("--config", folder / "elsewhere.properties")


def test_a_listener_for_clients_is_enough_for_one_node(folder):
    port = free_port()
    alone = ["--override", f"listeners=PLAINTEXT://127.0.0.1:{port}", "--override", f"log.dirs={folder / 'u'}",
             "--override", "cairn.http.listener="]
    for offset in range(2):
        process = subprocess.Popen([CAIRND, *alone], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        assert process.stdout.readline().startswith("ready ")
        client = Client(f"127.0.0.1:{port}")
        assert offset > 0 or client.create_topic("kept") == 0
        assert client.produce("kept", 0, record_batch([b"value"])) == (0, offset)
        client.close()
        process.terminate()
        assert process.wait(WAIT_SECONDS) == 0


@pytest.mark.cluster(start=False)
def test_health_waits_for_a_node_that_starts_later(node):
    with socket.socket() as nobody:
        nobody.bind(("127.0.0.1", node.port))
        nobody.listen()
        asked = subprocess.Popen([CAIRN, "-b", node.bootstrap, "cluster", "health", "--wait", str(WAIT_SECONDS)],
                                 stdout=subprocess.PIPE, text=True)
        nobody.accept()[0].close()  # it has asked once, in vain
    node.start()
    said, _ = asked.communicate(timeout=WAIT_SECONDS)
    assert asked.returncode == 0 and said.startswith("healthy"), (asked.returncode, said)
    node.stop()


@pytest.mark.cluster(start=False)
def test_a_port_that_was_free_serves_again_at_once_after_a_kill(node):
    for _ in range(3):
        node.start()
        node.kill()
