# SPDX-License-Identifier: Apache-2.0
"""S3 as AWS documents it: the manual's IAM policy, failures of single objects, KMS, signed headers, slow responses and private CAs."""
import ssl
import threading
import time

import pytest
from s3_mock import TOKEN, S3Mock, manual_policy
from tiered_topics import KEYS, LOCAL_START, QUICK, TieredTopic, restart, use_store

from findings import Operator
from node_metrics import metric
from protection import tls_secret
from waiting import WAIT_SECONDS, wait_for_records, wait_until
from wire import Client

pytestmark = [pytest.mark.cluster(start=False), pytest.mark.seconds(40)]
FAILING = "remote_partition_failing"
KMS_DENIED = (403, "AccessDenied", "<Message>User: someone is not authorized to perform: kms:GenerateDataKey on resource: key</Message>")


def fail_one_read(node):
    client = Client(node.bootstrap)
    wait_until(lambda: client.fetch("t", 0, 0)[0] == -1, "a failed read")


def expect_named(cluster, node, *texts, logged_as="a read failed"):
    Operator(cluster.bootstrap).expect("topic t", FAILING, *texts)
    texts = (*texts, logged_as)
    wait_until(lambda: any(all(text in line for text in texts) for line in node.log.read_text().splitlines()), "a line in the log")


def await_no_failure(cluster):
    Operator(cluster.bootstrap).await_diagnosis("topic t", lambda findings: FAILING not in [one["code"] for one in findings], "no failure")


def start_with_web_identity(s3, node, folder, sts, settings=None, **environment):
    (folder / "token").write_text(TOKEN)
    node.settings |= QUICK | {"cairn.remote.storage.url": s3.url} | (settings or {})
    node.start(environment={"HOME": folder, "AWS_WEB_IDENTITY_TOKEN_FILE": folder / "token", "AWS_ROLE_ARN": "r",
                            "AWS_ENDPOINT_URL_STS": f"{sts}/sts", **environment})


@pytest.mark.parametrize("without", [(), ("s3:ListBucket",)], ids=["exact", "without listing"])
def test_the_manuals_policy_allows_a_segments_whole_life(s3, cluster, cli, without):
    s3.policy, s3.wants_signed_type = manual_policy(without=without), True
    use_store(cluster, s3.url)
    topic = TieredTopic(cluster, cli, "internal.segment.bytes=10000000")
    topic.write(220, size=50_000)
    topic.await_offset(LOCAL_START, 1)
    topic.expect_records()
    s3.uploads[s3.keys(".log")[0]] = {}  # left by a repeated request
    cli("topic", "delete", "t")
    wait_for_records(lambda: not s3.keys("/t-") and not s3.uploads, "the deletion")
    assert s3.completions == 1 and set(s3.denied) <= set(without)


@pytest.mark.parametrize(("without", "cause"), [((), "the object does not exist"), (("s3:ListBucket",), "lack s3:ListBucket")],
                         ids=["exact", "without listing"])
def test_a_missing_object_is_named_with_the_manuals_policy(s3, cluster, node, cli, without, cause):
    s3.policy = manual_policy(without=without)
    use_store(cluster, s3.url)
    TieredTopic(cluster, cli).fill(250)
    restart(node)
    del s3.objects[key := s3.keys(".log")[0]]
    fail_one_read(node)
    expect_named(cluster, node, key.removesuffix(".log"), "offsets 0 to 99", cause)


@pytest.mark.parametrize(("failure", "cause"), [
    pytest.param((403, "InvalidObjectState"), "the object is archived", id="archived"),
    pytest.param((400, "KMS.DisabledException"), "KMS.DisabledException", id="key", marks=pytest.mark.long),
    pytest.param((500, "InternalError"), "status 500 InternalError", id="server", marks=pytest.mark.long)])
def test_an_unreadable_object_is_named_until_it_is_readable(s3, cluster, node, cli, failure, cause):
    use_store(cluster, s3.url)
    topic = TieredTopic(cluster, cli).fill(250)
    restart(node)
    s3.failing_keys[key := s3.keys(".log")[0]] = failure
    fail_one_read(node)
    expect_named(cluster, node, key, cause)
    s3.failing_keys.clear()
    await_no_failure(cluster)
    topic.expect_records()


@pytest.mark.long
def test_an_unreadable_file_of_a_folder_is_named(cluster, node, cli, folder):
    (store := folder / "store").mkdir()
    use_store(cluster, f"file://{store}")
    TieredTopic(cluster, cli).fill(250)
    restart(node)
    (file := min(store.rglob("*.log"))).unlink()
    file.symlink_to(file.name)
    fail_one_read(node)
    expect_named(cluster, node, file.name)


@pytest.mark.staged
def test_a_failure_of_the_whole_store_is_not_blamed_on_an_object(s3, cluster, node, cli):
    use_store(cluster, s3.url)
    TieredTopic(cluster, cli).fill(250)
    restart(node)
    s3.failure = (400, "KMS.DisabledException")
    fail_one_read(node)
    Operator(cluster.bootstrap).expect("", "remote_storage_failing", "KMS.DisabledException", "is enabled")
    time.sleep(5)  # for the repeated read
    assert "a read failed" not in node.log.read_text()


@pytest.mark.staged
def test_an_object_is_not_blamed_while_the_stores_probe_is_slow(s3, cluster, node, cli):
    use_store(cluster, s3.url)
    TieredTopic(cluster, cli).fill(250)
    restart(node)
    serve, probe_ends = s3.serve, threading.Event()
    s3.serve = lambda method, key, *rest: ("/t-" in key or probe_ends.wait(WAIT_SECONDS)) and serve(method, key, *rest)
    s3.failure = (400, "KMS.DisabledException")
    fail_one_read(node)
    time.sleep(6)  # for the repeated reads
    probe_ends.set()
    Operator(cluster.bootstrap).expect("", "remote_storage_failing", "KMS.DisabledException")
    assert "a read failed" not in node.log.read_text()


def test_an_object_that_cannot_be_written_is_named(s3, cluster, node, cli):
    s3.failing_keys[".indexes"] = KMS_DENIED
    use_store(cluster, s3.url)
    TieredTopic(cluster, cli).write(150)
    expect_named(cluster, node, ".indexes cannot be written", "cannot use the KMS key", "kms:GenerateDataKey", logged_as="warning")
    assert "someone" not in node.log.read_text()


def test_a_directory_bucket_is_rejected_by_name(s3, node):
    node.settings |= KEYS | {"cairn.remote.storage.url": s3.url.replace("tiered", "tiered--usw2-az1--x-s3")}
    with pytest.raises(AssertionError, match="no ready line"):
        node.start()
    assert "tiered--usw2-az1--x-s3 is a directory bucket" in node.log.read_text()


@pytest.mark.parametrize("source", ["key", "environment"])
def test_the_ca_file_also_applies_to_sts(s3, node, folder, source):
    for name, content in tls_secret(folder, "127.0.0.1").items():
        (folder / name).write_text(content)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(folder / "tls.crt", folder / "tls.key")
    sts = S3Mock()
    sts.socket = context.wrap_socket(sts.socket, server_side=True)
    with sts:
        endpoint = sts.endpoint.replace("http:", "https:")
        if source == "key":
            start_with_web_identity(s3, node, folder, endpoint, {"cairn.remote.storage.ca.location": folder / "ca.crt"})
        else:
            start_with_web_identity(s3, node, folder, endpoint, AWS_CA_BUNDLE=folder / "ca.crt")
        wait_until(lambda: sts.credential_requests > 0, "a request over TLS")


def test_a_response_that_stalls_times_out(s3, cluster, node, folder):
    s3.post_pauses = (0, 10 * WAIT_SECONDS)
    start_with_web_identity(s3, node, folder, s3.endpoint)
    Operator(cluster.bootstrap).expect("", "remote_storage_failing", "the web identity", "Timeout")


@pytest.mark.long
def test_a_slow_response_with_occasional_white_space_is_awaited(s3, cluster, node, cli, folder):
    """The stall timeout of STS is 5 s, and that of a completion is a minute."""
    s3.post_pauses = (2,) * 8
    start_with_web_identity(s3, node, folder, s3.endpoint)
    wait_until(lambda: s3.credential_requests > 0, "the request to STS")
    TieredTopic(cluster, cli, "internal.segment.bytes=10000000").write(220, size=50_000)
    s3.post_pauses = (20, 5, 5)
    wait_for_records(lambda: s3.keys(".rsm-manifest"), "the upload")
    assert s3.credential_requests == s3.completions == 1


def test_concurrent_readers_share_the_fetch_quota(s3, cluster, node, cli):
    """KAFKA-19968. The quota covers one read, and all readers wait for the store together."""
    use_store(cluster, s3.url)
    TieredTopic(cluster, cli).fill()
    cli("config", "set", "broker", "default", "remote.log.manager.fetch.max.bytes.per.second=100")
    restart(node)
    client, offsets = Client(node.bootstrap), (0, 100, 200, 300)
    wait_for_records(lambda: client.fetch("t", 0, 400)[2], "the local records")
    with s3.gate:
        assert not any(client.fetch("t", 0, offset)[2] for offset in offsets)
    wait_until(lambda: metric(node, "kafka_server_brokertopicmetrics_remotefetchbytes_total"), "the end of the first read")
    assert len(set(s3.downloads)) == 1, s3.downloads
