# SPDX-License-Identifier: Apache-2.0
"""cairn_testing.Cluster, and through it the commands of `cairn local` for single nodes."""
import concurrent.futures
import json
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import sys
import tempfile

import pytest
from cairn_testing import CairnError, Cluster

from cairn_process import CAIRN, ROOT, run
from namespaces import in_namespaces
from needs import skip
from waiting import WAIT_SECONDS, wait_until

pytestmark = pytest.mark.seconds(25)


def local(directory, *words, code=0):
    done = subprocess.run([CAIRN, "local", *map(str, words), "--directory", directory], capture_output=True, text=True,
                          timeout=WAIT_SECONDS)
    assert done.returncode == code, done.stdout + done.stderr
    return done.stdout + done.stderr


def processes_of(directory):
    def mentions(file):
        try:
            return str(directory).encode() in file.read_bytes()
        except OSError:
            return False
    return [int(file.parent.name) for file in pathlib.Path("/proc").glob("[0-9]*/cmdline") if mentions(file)]


@pytest.fixture
def three(folder):
    with Cluster(3, {"orders": 6}, parent=folder) as cluster:
        yield cluster
    assert not processes_of(folder) and not cluster.directory.exists()


@pytest.mark.promise
@pytest.mark.parametrize(("fault", "remedy"), [("kill", "start"), ("stop", "start"), ("pause", "resume")])
def test_records_survive_a_fault_of_the_leader(three, fault, remedy):
    three.run("produce", "orders", "--partition", 0, stdin="before\n")
    victim = three.leader("orders", 0)
    getattr(three, fault)(victim)
    assert three.leader("orders", 0) != victim
    three.run("produce", "orders", "--partition", 0, stdin="after\n")
    with pytest.raises(CairnError, match=f"node {victim} is down"):
        three.wait_until_healthy()
    getattr(three, remedy)(victim)
    three.wait_until_healthy(WAIT_SECONDS)
    assert three.run("consume", "orders", "--exit") == "before\nafter\n"


def test_nodes_start_one_by_one_after_all_were_killed(three):
    three.run("produce", "orders", stdin="kept\n")
    three.kill(*three.nodes)
    assert "when a majority of its nodes runs" in local(three.directory, "start", 3)
    with pytest.raises(CairnError, match="needs a majority"):
        three.leader("orders")
    three.start(1)
    three.start()
    three.wait_until_healthy(WAIT_SECONDS)
    assert three.run("consume", "orders", "--exit") == "kept\n"


def test_a_paused_node_is_shown_and_can_be_stopped(three, folder):
    three.pause(2)
    assert "paused" in local(three.directory, "status", "--timeout", 1, code=1)
    with pytest.raises(CairnError, match="node 2 is paused; run `cairn local resume 2`"):
        three.start()
    (folder / "link").symlink_to(three.directory)
    assert local(f"{folder}/link/", "stop").count("stopped node") == 3
    assert not processes_of(three.directory)


def test_mistakes_are_named_and_change_nothing(three, folder):
    assert "there is no node 4" in local(three.directory, "kill", 1, 4, code=2)
    assert "--all" in local(three.directory, "kill", code=2)
    assert "contains no local cluster" in local(folder / "typo", "start", 1, code=1)
    assert "no such process" in local(folder / "typo", "start", "--owner", 2**22 + 1, code=2)
    assert "process ID is empty" in local(folder / "typo", "start", "--owner", "", code=2)
    assert "the path is empty" in local("", "start", code=2)
    assert "--all" in local(three.directory, "stop", 1, "--all", code=2)
    assert not (folder / "typo").exists()
    with pytest.raises(ValueError, match=r"no node 0; the IDs are \[1, 2, 3\]"):
        three.kill(0)
    with pytest.raises(ValueError, match="no partition 6"):
        three.leader("orders", 6)
    three.wait_until_healthy(WAIT_SECONDS)
    three.kill(1)
    with pytest.raises(CairnError, match="node 1 is not running"):
        three.pause(1)


def test_a_failed_start_shows_the_error_of_the_node(folder):
    with pytest.raises(CairnError, match="(?s)exited before it was ready.*num.partitions"):
        Cluster(3, config={"num.partitions": "many"}, parent=folder)
    with tempfile.TemporaryDirectory() as shared, pytest.raises(CairnError, match="exited before it was ready"):
        Cluster(3, config={"log.dirs": shared}, parent=folder)  # one node gets the directory, and waits for the others
    with pytest.raises(CairnError, match="topic name|partitions"):
        Cluster(topics={"t": -1}, parent=folder)
    with pytest.raises(CairnError, match="UTF-8"), tempfile.TemporaryDirectory(os.fsdecode(b"\xff"), dir=folder) as odd:
        Cluster(parent=odd)
    assert not processes_of(folder) and not list(folder.iterdir())


def test_settings_outlast_a_restart_and_a_rejected_override(folder):
    with Cluster(config={"num.partitions": 7, "auto.create.topics.enable": True}, parent=folder) as cluster:
        assert "cairn local stop" in local(cluster.directory, "start", "--override", "num.partitions=2", code=2)
        cluster.kill(1)
        local(cluster.directory, "start", "--override", "no.such.key=1", code=1)
        cluster.start()
        cluster.run("produce", "new", stdin="x\n")
        assert len(json.loads(cluster.run("topic", "describe", "new", "--json"))[0]["partitions"]) == 7


def test_an_override_that_a_dynamic_value_hides_gets_a_warning(folder):
    try:
        assert "warning" not in local(folder, "start", "--brokers", 1, "--port", 0, "--override", "min.insync.replicas=1")
        local(folder, "stop")
        said = local(folder, "start", "--override", "min.insync.replicas=2", "--override", "num.partitions=2")
    finally:
        local(folder, "stop")
    assert said.count("warning") == 1 and "cairn config set broker default min.insync.replicas=2" in said, said


@in_namespaces
def test_a_cluster_starts_again_on_a_full_disk(folder):
    run("mount", "-t", "tmpfs", "-o", "size=64m", "none", folder)
    try:
        local(folder / "c", "start", "--brokers", 1)
        run(CAIRN, "-b", "127.0.0.1:9092", "produce", "t", stdin="kept\n")
        local(folder / "c", "stop")
        assert "No space left" in subprocess.run(["cp", "/dev/zero", folder / "fill"], capture_output=True, text=True).stderr
        local(folder / "c", "start")
        assert run(CAIRN, "-b", "127.0.0.1:9092", "consume", "t", "--exit") == "kept\n"
    finally:
        local(folder / "c", "stop")
        run("umount", folder)


def test_a_node_of_another_user_is_not_taken_for_stopped(folder):
    if os.getuid() != 0:
        skip("needs root")
    # The user can read the files of root, as in a directory of its own, but cannot examine root's processes.
    user = ["setpriv", "--reuid=65534", "--inh-caps=+dac_override", "--ambient-caps=+dac_override"]
    with Cluster(parent=folder) as cluster:
        for command in ("status", "stop", "start"):
            done = subprocess.run([*user, CAIRN, "local", command, "--directory", cluster.directory], capture_output=True, text=True)
            assert done.returncode == 1 and "another user runs node 1" in done.stderr, done
        assert "stopped node 1" in local(cluster.directory, "stop")


def test_two_brokers_serve_transactions_and_share_groups(folder):
    with Cluster(2, {"t": 1}, parent=folder) as cluster:
        cluster.run("produce", "t", "--transactional-id", "writer", stdin="x\n")
        assert cluster.run("consume", "t", "--share", "workers", "--count", 1) == "x\n"


def test_commands_wait_for_each_other_and_a_crash_is_noticed(three):
    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(three.stop, three.nodes[:2]))
    three.start()
    three.wait_until_healthy(WAIT_SECONDS)
    victim = three.leader("orders")
    os.kill(int((three.directory / f"node-{victim}/pid").read_text()), signal.SIGKILL)
    wait_until(lambda: three.leader("orders") != victim, "another leader")
    with pytest.raises(CairnError, match=f"node {victim} is down"):
        three.wait_until_healthy()


def test_a_copy_of_the_directory_does_not_start_on_the_original_data(folder):
    with Cluster(topics={"t": 1}, parent=folder) as cluster:
        cluster.stop(1)
        shutil.copytree(cluster.directory, folder / "copy")
        assert f"moved or copied from {cluster.directory}" in local(folder / "copy", "start", code=1)
        (folder / "link").symlink_to(cluster.directory)
        local(folder / "link", "start")
        assert cluster.leader("t") == 1


def test_the_users_variables_do_not_reach_the_cluster(folder, monkeypatch):
    for name in ("CAIRN_BOOTSTRAP", "CAIRN_PROFILE", "CAIRN_COMMAND_CONFIG", "KAFKA_NODE_ID"):
        monkeypatch.setenv(name, "/absent")
    with Cluster(topics={"t": 1}, parent=folder) as cluster:
        assert cluster.leader("t") == 1
        assert json.loads(cluster.run("local", "status", "--json"))["directory"] == str(cluster.directory)


def test_a_running_cluster_can_be_stopped_after_its_directory_was_moved(folder):
    printed = local(folder / "a b", "start", "--brokers", 1, "--port", 0, "--secure")
    (folder / "a b").rename(folder / "moved")
    assert "stopped node 1" in local(folder / "moved", "stop")
    assert f"CAIRN_COMMAND_CONFIG='{folder}/a b/client.properties'" in printed


def test_the_client_file_of_a_secure_cluster_is_ascii_because_java_reads_it_as_latin_1(folder):
    directory = folder / "jos\xe9\U0001f600"
    try:
        local(directory, "start", "--brokers", 1, "--port", 0, "--secure")  # it connects with that file
        assert rb"jos\u00e9\ud83d\ude00/certificates" in (directory / "client.properties").read_bytes()
    finally:
        local(directory, "stop")
    printed = run(CAIRN, "certificate", "client", "--directory", directory / "certificates")
    assert printed.count(r"jos\u00e9\ud83d\ude00/certificates") == 2, printed


@pytest.mark.parametrize("name", ["run: 1", "issue #7"])
def test_a_secure_cluster_starts_in_a_directory_with_yaml_syntax_in_its_name(folder, name):
    try:
        local(folder / name, "start", "--brokers", 1, "--port", 0, "--secure")
    finally:
        local(folder / name, "stop")


def test_an_unclosed_cluster_is_deleted_at_exit(folder):
    subprocess.run([sys.executable, "-c", "import sys, cairn_testing; cairn_testing.Cluster(parent=sys.argv[1])", folder], check=True,
                   env=os.environ | {"PYTHONPATH": str(ROOT / "packaging/python")}, timeout=WAIT_SECONDS)
    assert not processes_of(folder) and not list(folder.iterdir())


def test_parallel_clusters_have_ports_of_their_own_also_while_their_nodes_are_down(folder):
    def start(number):
        return Cluster(topics={f"t{number}": 1}, parent=folder)
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        clusters = list(pool.map(start, range(8)))
    try:
        assert [one.leader(f"t{number}") for number, one in enumerate(clusters)] == [1] * 8
        assert len({one.bootstrap for one in clusters}) == 8
        clusters[0].kill(1)
        def is_reserved():
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", int(clusters[0].bootstrap.rpartition(":")[2]) + 47)) == 0
        wait_until(is_reserved, "the reservation of the ports")
    finally:
        for one in clusters:
            one.close()


OWNER = "import signal, sys, cairn_testing; cairn_testing.Cluster(3, parent=sys.argv[1]).pause(2); print(flush=True); signal.pause()"


@pytest.mark.parametrize("moment", ["starting", "paused"])
@pytest.mark.parametrize("kill", [os.kill, os.killpg])
def test_a_killed_test_leaves_no_process(folder, moment, kill):
    with subprocess.Popen([sys.executable, "-c", OWNER, folder], stdout=subprocess.PIPE, start_new_session=True,
                          env=os.environ | {"PYTHONPATH": str(ROOT / "packaging/python")}) as owner:
        if moment == "paused":
            assert owner.stdout.readline()
        while not any(folder.glob("*/node-1/pid")):
            assert owner.poll() is None
        kill(owner.pid, signal.SIGKILL)
    wait_until(lambda: not processes_of(folder), "the end of all processes")


def test_a_start_through_run_has_an_owner_too(folder):
    restart = "c = cairn_testing.Cluster(parent=sys.argv[1]); c.run('local', 'stop'); c.run('local', 'start'); os._exit(0)"
    subprocess.run([sys.executable, "-c", f"import os, sys, cairn_testing; {restart}", folder], check=True,
                   env=os.environ | {"PYTHONPATH": str(ROOT / "packaging/python")}, timeout=WAIT_SECONDS)
    wait_until(lambda: not processes_of(folder), "the end of all processes")


def test_the_watcher_of_an_earlier_owner_does_not_kill_the_next_start(folder):
    def start(*words):
        return json.loads(local(folder, "start", "--brokers", 1, "--port", 0, "--json", *words))["nodes"][0]["pid"]
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as owner:
        abandoned = start("--owner", owner.pid)
        os.kill(int((folder / "watcher.pid").read_text()), signal.SIGSTOP)
    try:
        node = start()
        assert node != abandoned and processes_of(folder) == [node]
    finally:
        local(folder, "stop")


def test_the_nodes_end_when_their_directory_is_deleted(folder):
    cluster = Cluster(topics={"t": 1}, parent=folder)
    cluster.pause(1)
    port = int(cluster.bootstrap.rpartition(":")[2])
    wait_until(lambda: socket.socket().connect_ex(("127.0.0.1", port + 47)) == 0, "the watcher's first look")
    shutil.rmtree(cluster.directory)
    wait_until(lambda: not processes_of(folder), "the end of all processes")


@in_namespaces
def test_a_cluster_has_the_port_that_the_test_chooses():
    with Cluster(port=19092, config={"listeners": "PLAINTEXT://127.0.0.1:19092,CONTROLLER://127.0.0.1:19093"}) as cluster:
        assert cluster.bootstrap == "127.0.0.1:19092"


@pytest.mark.parametrize(("config", "remedy"), [({"listeners": "PLAINTEXT://127.0.0.1:9,CONTROLLER://127.0.0.1:8"}, "port= in the fixture"),
                                                ({"log.dirs": "kafka-logs"}, "absolute path")])
def test_a_setting_that_cannot_work_is_rejected_before_a_node_starts(config, remedy):
    with pytest.raises(CairnError, match=remedy):
        Cluster(config=config)


@pytest.mark.parametrize("name", ["Outer$Inner", "%TEMP%", "@scope@"])
def test_a_folder_may_look_like_a_placeholder(folder, name):
    (folder / name).mkdir()
    with Cluster(parent=folder / name, topics={"t": 1}) as cluster:
        assert cluster.leader("t") == 1
