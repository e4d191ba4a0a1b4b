# SPDX-License-Identifier: Apache-2.0
"""An operator or the store destroys what tiered storage relies on. No record may be deleted for that reason."""
import concurrent.futures
import contextlib
import itertools
import json
import shutil
import subprocess
import time

import pytest
from tiered_topics import EARLIEST, LAST_UPLOADED, LOCAL_START, TieredTopic, restart, use_store

from cairn_process import start_all
from clusters import temporary_cluster
from command_line import Cli
from findings import Operator
from mounts import detach, private_mounts
from needs import skip
from node_metrics import metric
from resizing import new_node
from waiting import WAIT_SECONDS, wait_for_records, wait_until

pytestmark = pytest.mark.cluster(start=False)
METADATA = "__remote_log_metadata"
ALL_LOCAL = "local.retention.bytes=-2"
SEVERAL_ROUNDS = 1.5  # seconds


def stop_all(cluster):
    for node in cluster.nodes:
        node.stop()


def local_starts(cluster):
    return [min((int(path.stem) for path in node.directory.glob("data/t-0/*.log")), default=-1) for node in cluster.nodes]


def codes(cluster):
    return [finding["code"] for finding in Operator(cluster.bootstrap).diagnose("")["findings"] or ()]


def lose_metadata(node):
    node.stop()
    for folder in node.directory.glob(f"data/{METADATA}-*"):
        shutil.rmtree(folder)
    node.start()


def test_lost_metadata_moves_no_log_start_and_is_rebuilt_from_the_manifests(s3, cluster, node, cli):
    use_store(cluster, s3.url)
    topic = TieredTopic(cluster, cli).fill()
    lose_metadata(node)
    topic.fill(200).configure("retention.bytes=1")
    finding = Operator(cluster.bootstrap).expect("", "remote_metadata_missing", METADATA)
    assert finding["severity"] == "critical" and finding["evidence"] == ["t-0 lacks the offsets 0 to 399"]
    assert metric(node, "cairn_remote_metadata_missing_partitions") == 1
    topic.await_round()
    assert topic.offset(EARLIEST) == 0 and len(s3.keys(".log")) == 7
    topic.configure("retention.bytes=-1")
    assert "the offsets 0 to 399 are not listed" in cli("tiering", "rebuild", "--dry-run")
    topic.await_round()
    assert "remote_metadata_missing" in codes(cluster)
    assert cli.json("tiering", "rebuild") == {
        "result": "done", "partitions": [{"topic": "t", "partition": 0, "restored_segments": 4, "problem": ""}]}
    topic.expect_records()
    assert "remote_metadata_missing" not in codes(cluster)
    cli("topic", "delete", "t")
    wait_for_records(lambda: not s3.keys(), "an empty bucket")


def test_a_rebuild_names_the_records_that_the_store_lacks(cluster, node, cli, folder):
    use_store(cluster, f"file://{folder}")
    topic = TieredTopic(cluster, cli).fill()
    lose_metadata(node)
    next(folder.rglob(f"{100:020}-*.rsm-manifest")).unlink()
    done = cli.attempt("tiering", "rebuild")
    assert done.returncode == 1 and "the offsets 100 to 199 have no manifest in the store" in done.stdout, done
    assert topic.offset(EARLIEST) == 0


@pytest.mark.staged
def test_a_rebuild_does_not_take_a_denied_manifest_for_a_missing_one(s3, cluster, node, cli):
    use_store(cluster, s3.url)
    topic = TieredTopic(cluster, cli).fill()
    lose_metadata(node)
    s3.failing_keys[key := s3.keys(".rsm-manifest")[1]] = (403, "AccessDenied")
    assert key in cli("--timeout", 10, "tiering", "rebuild", code=1)
    wait_until(lambda: "the offsets 100 to 199 are not listed" in cli("tiering", "rebuild", "--dry-run"), "the other segments")
    s3.failing_keys.clear()
    cli("tiering", "rebuild")
    topic.expect_records()


def rebuild_beside(change, s3, cluster, cli):
    """The exit code and the output of a rebuild that waits for a denied manifest until the change."""
    use_store(cluster, s3.url)
    TieredTopic(cluster, cli).fill()
    lose_metadata(cluster.nodes[0])
    s3.failing_keys[s3.keys(".rsm-manifest")[1]] = (403, "AccessDenied")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        rebuild = pool.submit(Cli(cluster.bootstrap, "--timeout", WAIT_SECONDS).attempt, "tiering", "rebuild")
        wait_until(lambda: "the offsets 100 to 199 are not listed" in cli("tiering", "rebuild", "--dry-run"), "the other segments")
        change()
        done = rebuild.result()
    return done.returncode, done.stdout + done.stderr


@pytest.mark.staged
def test_a_rebuild_does_not_wait_for_a_topic_that_is_deleted(s3, cluster, cli):
    code, output = rebuild_beside(lambda: cli("topic", "delete", "t"), s3, cluster, cli)
    assert code == 0 and "of 0 tiered partitions" in output, output


@pytest.mark.staged
@pytest.mark.cluster(start=False, authorizer_class_name="org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                     allow_everyone_if_no_acl_found="true")
def test_a_rebuild_does_not_take_a_hidden_topic_for_a_deleted_one(s3, cluster, cli):
    def hide():
        cli("acl", "allow", "--principal", "other", "--operation", "All", "--topic", "t")
    code, output = rebuild_beside(hide, s3, cluster, cli)
    assert code == 1 and "TOPIC_AUTHORIZATION_FAILED" in output, output


def test_a_metadata_topic_whose_only_broker_is_lost_is_replaced(s3, cluster, cli):
    use_store(cluster, s3.url, **{"rlmm.config.remote.log.metadata.topic.replication.factor": 1})  # or the controller adds a replica
    (second := new_node(cluster)).start()
    cli("topic", "create", METADATA, "--assign", "2", "-c", "retention.ms=-1")
    cli("topic", "create", "t", "--assign", "1")
    topic = TieredTopic.existing(cluster, cli)
    topic.configure("remote.storage.enable=true", "internal.segment.bytes=110000", "local.retention.bytes=1")
    topic.fill()
    second.kill()
    wait_until(lambda: "--replace" in cli.attempt("tiering", "rebuild", "--dry-run").stderr, "the offline partition")

    def plan():
        return cli.attempt("tiering", "rebuild", "--replace", "--dry-run")
    s3.failure = (403, "AccessDenied")
    restart(cluster.nodes[0])
    wait_until(lambda: "only a working store" in plan().stderr, "the store's failure")
    assert "only a working store" in cli.attempt("tiering", "rebuild", "--replace").stderr
    s3.failure = None
    assert "1 of them with a problem" in wait_until(lambda: plan().stdout, "a working store")
    assert cli.json("tiering", "rebuild", "--replace")["partitions"][0]["restored_segments"] == 4
    topic.fill(200).expect_records()


@pytest.mark.cluster(size=3)
def test_an_emptied_bucket_is_filled_again_before_the_local_copies_go(s3, cluster, cli):
    use_store(cluster, s3.url)
    topic = TieredTopic(cluster, cli, ALL_LOCAL)
    topic.write(450)
    topic.await_offset(LAST_UPLOADED, 399)
    wait_until(lambda: topic.partition()["tiers"]["remote_segments"] == 4, "the round after the uploads")
    for key in s3.keys(".log"):  # the manifests and the owner mark stay, so only the last check can notice
        del s3.objects[key]
    topic.configure("local.retention.bytes=1")
    wait_for_records(lambda: local_starts(cluster) == [400] * 3, "local retention")
    topic.expect_records()


def test_local_records_are_uploaded_again_to_a_new_bucket(s3, cluster, node, cli):
    use_store(cluster, s3.url)
    topic = TieredTopic(cluster, cli, ALL_LOCAL)
    topic.write(450)
    topic.await_offset(LAST_UPLOADED, 399)
    node.stop()
    node.settings["cairn.remote.storage.url"] = s3.url.replace("/test?", "/new?")
    node.start()
    wait_for_records(lambda: sum(key.startswith("new/") for key in s3.keys(".rsm-manifest")) == 4, "the uploads")
    topic.configure("local.retention.bytes=1")
    topic.await_offset(LOCAL_START, 400)
    topic.expect_records()
    wait_until(lambda: "remote_partition_failing" not in codes(cluster), "the end of the finding")


def test_an_emptied_bucket_is_reported_before_a_consumer_reads_it(s3, cluster, cli):
    use_store(cluster, s3.url)
    TieredTopic(cluster, cli).fill(250)
    s3.objects.clear()
    Operator(cluster.bootstrap).expect("", "remote_storage_failing", "has vanished")
    cli("tiering", "claim")
    Operator(cluster.bootstrap).expect("", "remote_partition_failing", "offsets 0 to 99", "the store may be the wrong one")


@pytest.mark.cluster(size=3)
@pytest.mark.parametrize("missed", [0, 300], ids=["current", "behind"])
def test_a_follower_uploads_the_last_copy(s3, cluster, cli, missed):
    use_store(cluster, s3.url)
    topic = TieredTopic(cluster, cli, ALL_LOCAL)
    topic.write(450)
    topic.await_offset(LAST_UPLOADED, 399)
    wait_until(lambda: len(topic.partition()["isr"]) == 3, "all replicas")
    follower = cluster.nodes[topic.partition()["replicas"][2] - 1]
    wait_for_records(lambda: (follower.directory / f"data/t-0/{400:020}.log").exists(), "the follower's copy")
    follower.stop()
    cli.bootstrap = topic.leader.bootstrap
    topic.configure("local.retention.bytes=1")
    topic.fill(missed)
    wait_for_records(lambda: sorted(local_starts(cluster)) == [0, 400 + missed, 400 + missed], "local retention")
    for key in s3.keys():
        if int(key.rsplit("/", 1)[1][:20]) < 400:
            del s3.objects[key]
    follower.start()
    wait_for_records(lambda: local_starts(cluster) == [400 + missed] * 3, "the follower's local retention")
    topic.expect_records()


@pytest.mark.cluster(size=3)
def test_tiering_off_and_on_with_slow_deletions_loses_nothing_above_the_log_start(s3, cluster, cli):
    use_store(cluster, s3.url)
    topic = TieredTopic(cluster, cli, ALL_LOCAL)
    topic.write(850)
    topic.await_offset(LAST_UPLOADED, 799)
    old, first_objects, serve = topic.leader, set(s3.keys()), s3.serve

    def delete_slowly(method, *rest):
        time.sleep(0.5 if method == "DELETE" else 0)
        return serve(method, *rest)
    s3.serve = delete_slowly
    topic.configure("remote.storage.enable=false", "remote.log.delete.on.disable=true")
    wait_for_records(lambda: first_objects - set(s3.keys()), "the first deletion")
    topic.configure("remote.storage.enable=true", "local.retention.bytes=1")
    wait_for_records(lambda: not first_objects & set(s3.keys()), "the last deletion")
    old.stop()
    cli.bootstrap = next(node for node in cluster.nodes if node is not old).bootstrap
    wait_until(lambda: topic.leader is not old, "the election")
    topic.await_offset(LOCAL_START, 800)
    assert topic.offset(EARLIEST) == 0
    topic.expect_records()


@contextlib.contextmanager
def restored_copy(cluster):
    """A stopped copy of a stopped cluster of one node, with other ports."""
    with temporary_cluster(1, start=False) as copy:
        shutil.copytree(cluster.nodes[0].directory / "data", copy.nodes[0].directory / "data")
        yield copy


@pytest.mark.parametrize("original_runs", [True, False], ids=["beside", "first"])
def test_a_restored_copy_only_reads_until_it_claims_the_store(s3, cluster, node, cli, original_runs):
    use_store(cluster, s3.url)
    topic = TieredTopic(cluster, cli).fill()
    stop_all(cluster)
    with restored_copy(cluster) as copy:
        if original_runs:
            node.start()
            topic.fill(100)
        before, other = dict(s3.objects), Cli(copy.bootstrap)
        use_store(copy, s3.url)
        copied = TieredTopic.existing(copy, other, topic.values[:450])
        copied.expect_records()
        copied.write(200)
        copied.configure("retention.bytes=300000")
        Operator(copy.bootstrap).expect("", "remote_storage_not_owned", f"broker 1 at {node.bootstrap}")
        assert metric(copy.nodes[0], "cairn_remote_storage_read_only") == 1
        assert other.json("tiering", "claim", "--dry-run")["result"] == "planned"
        assert s3.objects == before and copied.offset(LOCAL_START) == 400
        if not original_runs:
            node.start()
        topic.expect_records()
        assert cli.json("tiering", "claim")["result"] == "unchanged"

        assert other.json("tiering", "claim")["result"] == "claimed"
        copied.await_offset(LOCAL_START, 600)
        wait_for_records(lambda: not s3.keys(f"/{0:020}-"), "the copy's retention")
        Operator(cluster.bootstrap).expect("", "remote_storage_not_owned", f"broker 1 at {copy.bootstrap}")
        kept = s3.keys(f"/{500:020}-")
        cli("topic", "delete", "t")
        time.sleep(SEVERAL_ROUNDS)
        assert kept and s3.keys(f"/{500:020}-") == kept


@pytest.mark.cluster(size=3)
def test_the_store_stays_with_a_cluster_that_restarts_and_replaces_a_disk(cluster, cli, folder):
    use_store(cluster, f"file://{folder}")
    topic = TieredTopic(cluster, cli).fill(150)
    mark = next(path for path in folder.glob("cairn-owner-*") if not path.suffix)
    wait_until(lambda: all("site" in one for one in json.loads(mark.read_text().splitlines()[0])["brokers"]), "a complete mark")
    cluster.kill()
    shutil.rmtree(cluster.nodes[2].directory / "data")
    start_all(cluster.nodes)
    topic.fill(200)
    wait_until(lambda: len(topic.partition()["isr"]) == 3, "the new replica")
    topic.fill(200)
    wait_for_records(lambda: local_starts(cluster) == [500] * 3, "local retention on all brokers")
    assert not any("belongs to another copy" in node.log.read_text() for node in cluster.nodes)


def test_a_rebuild_after_a_restore_serves_the_records_of_the_cluster_that_runs_it(s3, cluster, node, cli):
    use_store(cluster, s3.url)
    topic = TieredTopic(cluster, cli).fill(150)
    stop_all(cluster)
    with restored_copy(cluster) as copy:
        node.start()
        topic.write(400, size=900)
        topic.await_offset(LOCAL_START, 450)
        node.stop()
        use_store(copy, s3.url)
        other = Cli(copy.bootstrap)
        restored = TieredTopic.existing(copy, other, topic.values[:150])
        restored.write(300)

        def is_rejected():
            """The command retries until its timeout, which a slow machine can also reach before the first response."""
            done = other.attempt("--timeout", next(timeouts), "tiering", "rebuild")
            assert done.returncode != 0, done
            return "owns the store" in done.stdout or "its owner" in done.stderr
        timeouts = itertools.count(2, 2)
        wait_until(is_rejected, "the rejection of the rebuild")
        other("tiering", "claim")
        other("tiering", "rebuild")
        restored.fill(0).expect_records()
        lose_metadata(copy.nodes[0])
        other("tiering", "rebuild")
        restored.expect_records()
    node.start()
    cli("tiering", "claim")
    lose_metadata(node)
    cli("tiering", "rebuild")
    topic.expect_records()


def test_a_rescue_of_the_cluster_metadata_keeps_a_topic_tiered(s3, cluster, node, cli):
    use_store(cluster, s3.url, **{"rlmm.config.remote.log.metadata.topic.num.partitions": 50})
    topic = TieredTopic(cluster, cli).fill(250)
    node.stop()
    shutil.rmtree(node.directory / "data/__cluster_metadata-0")
    assert "t: remote.storage.enable=true is set again" in cli("log", "rescue", node.directory / "data")
    node.start()
    topic.expect_records()
    topic.configure("internal.segment.bytes=110000", "local.retention.bytes=1")
    topic.fill(200).expect_records()


def test_the_folder_beneath_a_missing_mount_is_not_used(cluster, node, cli, folder):
    if not private_mounts():
        skip("needs root")
    share, point = folder / "share", folder / "point"
    share.mkdir()
    point.mkdir()
    subprocess.run(["mount", "--bind", share, point], check=True)
    try:
        use_store(cluster, f"file://{point}")
        topic = TieredTopic(cluster, cli).fill(150)
        detach(point)
        topic.write(200)
        wait_until(lambda: metric(node, "cairn_remote_storage_failing") == 1, "the failure of the store")
        restart(node)
        Operator(cluster.bootstrap).expect("", "remote_storage_failing", f"{point} is no longer mounted")
        assert not list(point.iterdir()) and topic.offset(LOCAL_START) == 100
        subprocess.run(["mount", "--bind", share, point], check=True)
        topic.await_offset(LOCAL_START, 300)
        topic.expect_records()
    finally:
        detach(point)


def test_a_store_without_a_mark_is_not_taken_while_the_brokers_history_is_unreadable(cluster, node, cli, folder):
    (store := folder / "store").mkdir()
    use_store(cluster, f"file://{store}")
    topic = TieredTopic(cluster, cli).fill(150)
    node.stop()
    (history := node.directory / "data/cairn-store-owner").write_bytes(bytes(512))
    store.rename(folder / "hidden")
    store.mkdir()
    node.start()
    Operator(cluster.bootstrap).expect("", "remote_storage_failing", f"{history} cannot be read")
    assert not list(store.iterdir())
    (folder / "hidden").rename(store)
    wait_until(lambda: cli.attempt("tiering", "claim").returncode == 0, "the claim")
    topic.fill(200).expect_records()


def test_a_proxy_that_responds_with_404_does_not_prove_a_deletion(s3, cluster, node, cli):
    use_store(cluster, s3.url)
    TieredTopic(cluster, cli).fill(250)
    s3.failure = (404, "")
    cli("topic", "delete", "t")
    wait_until(lambda: metric(node, "cairn_remote_storage_failing") == 1, "the failure of the store")
    time.sleep(SEVERAL_ROUNDS)
    s3.failure = None
    wait_for_records(lambda: not s3.keys(), "an empty bucket")


def test_brokers_write_the_owner_mark_through_files_of_their_own(cluster, node, cli, folder):
    """A directory blocks the one partial file that all writers of the key would otherwise share."""
    use_store(cluster, f"file://{folder}")
    topic = TieredTopic(cluster, cli).fill(150)
    node.stop()
    mark, = folder.glob("cairn-owner-*")
    before = mark.read_text()
    mark.with_name(f"{mark.name}.partial").mkdir()
    node.start()
    wait_until(lambda: mark.read_text() != before or "fails" in node.log.read_text(), "the renewal of the mark")
    assert "fails" not in node.log.read_text()
    topic.fill(100)


def test_a_rebuild_ends_if_another_one_takes_over(s3, cluster, cli):
    use_store(cluster, s3.url)
    TieredTopic(cluster, cli).fill(150)
    key = "cairn.remote.storage.rebuild"
    command = cli.command("--timeout", WAIT_SECONDS, "tiering", "rebuild")
    with s3.gate, subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as first:
        wait_until(lambda: key in cli("config", "get", "broker", "default"), "the order")
        cli("config", "set", "broker", "default", f"{key}=second")
        assert "has taken over" in first.communicate(timeout=WAIT_SECONDS)[1]
    assert "second" in cli("config", "get", "broker", "default")


def test_a_mistyped_prefix_leaves_the_new_records_on_the_disk(s3, cluster, node, cli):
    use_store(cluster, s3.url)
    topic = TieredTopic(cluster, cli).fill(150)
    node.stop()
    use_store(cluster, s3.url.replace("/test?", "/tset?"))
    topic.write(200)
    topic.await_offset(LAST_UPLOADED, 299)
    Operator(cluster.bootstrap).expect("", "remote_partition_failing", "local segments are kept")
    assert topic.offset(LOCAL_START) == 100
    node.stop()
    use_store(cluster, s3.url)
    topic.await_offset(LOCAL_START, 300)
    topic.expect_records()


def test_a_rescue_of_restored_metadata_can_suspend_its_outdated_retention(s3, cluster, node, cli, folder):
    use_store(cluster, s3.url)
    topic = TieredTopic(cluster, cli, "retention.bytes=100000")
    metadata = node.directory / "data/__cluster_metadata-0"
    node.stop()
    shutil.copytree(metadata, folder / "backup")
    node.start()
    topic.configure("retention.bytes=-1")
    topic.fill()
    node.stop()
    shutil.rmtree(metadata)
    shutil.copytree(folder / "backup", metadata)
    assert "--keep-records" in cli("log", "rescue", "--dry-run", node.directory / "data")
    cli("log", "rescue", "--keep-records", node.directory / "data")
    node.start()
    topic.await_round()
    assert topic.offset(EARLIEST) == 0 and len(s3.keys(".log")) == 5
