# SPDX-License-Identifier: Apache-2.0
"""Tiered storage on S3: credentials, wrong settings, and a store that is down, slow or corrupt."""
import time

import pytest
from s3_mock import KEY_ID, SECRET, TOKEN
from tiered_topics import LAST_UPLOADED, LOCAL_START, QUICK, TieredTopic, restart, use_store

from findings import Operator
from waiting import WAIT_SECONDS, wait_for_records, wait_until
from wire import Client

pytestmark = pytest.mark.cluster(start=False)


def first_result(client, offset):
    """Repeats the fetch while its download runs."""
    deadline = time.monotonic() + WAIT_SECONDS
    while (result := client.fetch("t", 0, offset))[0] in (0, 6, 9) and not result[2] and time.monotonic() < deadline:
        pass
    return result[0], result[2]


@pytest.mark.parametrize(("change", "remedy"), [
    (("tiered", "other"), "the bucket other does not exist"), (("?", "?region=eu-west-1&"), "add ?region=us-east-1"),
    ((KEY_ID, "unknown"), "does not know the access key ID"), ((SECRET, "mistyped"), "the secret access key from"),
    (("", ""), "synchronize the clock")], ids=["bucket", "region", "key", "secret", "clock"])
def test_a_wrong_setting_gives_one_message_with_the_remedy(s3, cluster, node, change, remedy):
    s3.failure = None if change[0] else (403, "RequestTimeTooSkewed")
    use_store(cluster, s3.url.replace(*change), **{"cairn.remote.storage.access.key.id": KEY_ID.replace(*change),
                                                   "cairn.remote.storage.secret.access.key": SECRET.replace(*change)})
    Operator(cluster.bootstrap).expect("", "remote_storage_failing", remedy)
    shown = node.log.read_text() + Operator(cluster.bootstrap)("config", "get", "broker", 1)
    assert shown.count(remedy) == 1 and SECRET not in shown and "mistyped" not in shown


@pytest.mark.parametrize("source", ["environment", "profile", "web identity", "container", "instance"])
def test_credentials_come_from_each_source(s3, cluster, node, cli, folder, source):
    (folder / "token").write_text(TOKEN + "\n")
    (folder / "profile").write_text(f"[p]\r\naws_access_key_id = {KEY_ID}\r\naws_secret_access_key = {SECRET}\r\n", "utf-8-sig")
    environment = {
        "environment": {"AWS_ACCESS_KEY_ID": KEY_ID, "AWS_SECRET_ACCESS_KEY": SECRET},
        "profile": {"AWS_SHARED_CREDENTIALS_FILE": folder / "profile", "AWS_PROFILE": "p"},
        "web identity": {"AWS_WEB_IDENTITY_TOKEN_FILE": folder / "token", "AWS_ROLE_ARN": "r",
                         "AWS_ENDPOINT_URL_STS": s3.endpoint + "/sts"},
        "container": {"AWS_CONTAINER_CREDENTIALS_FULL_URI": s3.endpoint + "/container", "AWS_CONTAINER_AUTHORIZATION_TOKEN": TOKEN},
        "instance": {}}[source] | {"HOME": folder, "AWS_EC2_METADATA_SERVICE_ENDPOINT": s3.endpoint}
    node.settings |= QUICK | {"cairn.remote.storage.url": s3.url, "cairn.remote.storage.instance.metadata.enable": source == "instance"}
    node.start(environment=environment)
    TieredTopic(cluster, cli).fill(150).expect_records()
    assert s3.credential_requests == {"web identity": 1, "container": 1, "instance": 3}.get(source, 0)


def test_instance_metadata_is_not_used_unless_it_is_enabled(s3, cluster, node, folder):
    node.settings["cairn.remote.storage.url"] = s3.url
    node.start(environment={"HOME": folder, "AWS_EC2_METADATA_SERVICE_ENDPOINT": s3.endpoint})
    Operator(cluster.bootstrap).expect("", "remote_storage_failing", "there are no credentials")
    assert s3.credential_requests == 0


@pytest.mark.tsan
def test_while_the_store_is_down_producers_continue_and_nothing_is_deleted(s3, cluster, node, cli):
    use_store(cluster, s3.url)
    topic = TieredTopic(cluster, cli).fill(250)
    restart(node)
    s3.failure = (503, "SlowDown")
    topic.write(300)
    Operator(cluster.bootstrap).expect("", "remote_storage_failing", "503")
    wait_until(lambda: topic.partition()["tiers"]["backlog_segments"] == 3, "the report of the backlog")
    assert topic.offset(LOCAL_START) == 200
    client = Client(node.bootstrap)
    assert [value for _, value in client.read_all("t", offset=200)] == topic.values[200:]
    assert first_result(client, 0) == (-1, b"")
    s3.failure = None
    topic.await_offset(LOCAL_START, 500)
    topic.expect_records()
    wait_for_records(lambda: len(s3.keys()) == 3 * 5, "a bucket without leftovers")


@pytest.mark.tsan
def test_a_download_outlasts_the_fetch_and_serves_all_readers(s3, cluster, node, cli):
    use_store(cluster, s3.url)
    TieredTopic(cluster, cli).fill(150)
    restart(node)
    s3.delay = 0.8
    results = [first_result(Client(node.bootstrap), 0) for _ in range(3)]
    assert all(code == 0 and data for code, data in results) and len(s3.downloads) == 1, s3.downloads


def test_monitoring_downloads_nothing(s3, cluster, cli):
    use_store(cluster, s3.url)
    topic = TieredTopic(cluster, cli)
    topic.write(10)
    cli("consume", "t", "--group", "behind", "--exit")
    topic.fill(340)
    assert "behind" in cli.attempt("why", "group", "behind", "--stalled-after", 0, "--sample", 0.1).stdout
    assert "REMOTE SEGMENTS" in cli("topic", "describe", "t")
    assert s3.downloads == []


@pytest.mark.parametrize("damage", ["flipped", "truncated", "missing", "manifest"])
def test_a_corrupt_object_is_never_served_and_its_repair_needs_no_restart(s3, cluster, node, cli, damage):
    use_store(cluster, s3.url)
    topic = TieredTopic(cluster, cli).fill(250)
    restart(node)
    key = s3.keys(".rsm-manifest" if damage == "manifest" else ".log")[0]
    intact = s3.objects.pop(key)
    if damage != "missing":
        s3.objects[key] = intact[:100] + b"\xff" + intact[101:] if damage == "flipped" else intact[:-1]
    client = Client(node.bootstrap)
    assert first_result(client, 0) == (-1, b"")
    assert first_result(client, 100)[1]
    Operator(cluster.bootstrap).expect("topic t", "remote_partition_failing", "offsets 0 to 99")
    s3.objects[key] = intact
    topic.expect_records()


def test_a_corrupt_local_segment_is_not_uploaded(s3, cluster, node, cli):
    use_store(cluster, s3.url)
    topic = TieredTopic(cluster, cli, "remote.log.copy.disable=true", "local.retention.bytes=-2")
    topic.write(250)
    node.stop()
    with (node.directory / f"data/t-0/{100:020}.log").open("r+b") as segment:
        segment.seek(50_000)
        segment.write(b"!")
    node.start()
    topic.configure("remote.log.copy.disable=false", "local.retention.bytes=1")
    wait_until(lambda: "an upload failed" in node.log.read_text(), "the failure of the upload")
    assert topic.offset(LAST_UPLOADED) == 99 and topic.offset(LOCAL_START) <= 100 and len(s3.keys(".log")) == 1


def test_a_large_segment_is_uploaded_in_parts(s3, cluster, cli):
    use_store(cluster, s3.url)
    topic = TieredTopic(cluster, cli, "internal.segment.bytes=10000000")
    topic.write(220, size=50_000)
    topic.await_offset(LOCAL_START, 1)
    assert s3.completions == 1 and not s3.uploads
    topic.expect_records()
