# SPDX-License-Identifier: Apache-2.0
"""Tiered storage on real S3 servers."""
import pytest
from s3_mock import BUCKET, SECRET, manual_policy
from s3_servers import bucket_on, minio, seaweedfs, session_with
from tiered_topics import LOCAL_START, QUICK, TieredTopic, restart, use_store

from findings import Operator
from protection import tls_secret
from waiting import wait_for_records

pytestmark = [pytest.mark.with_clients, pytest.mark.staged, pytest.mark.cluster(start=False), pytest.mark.seconds(30)]


def test_minio_accepts_and_enforces_the_manuals_policy(cluster, node, cli, folder):
    with bucket_on(minio, "http", folder) as (endpoint, listing):
        session = session_with(manual_policy("allowed"), endpoint)
        node.settings |= QUICK | {"cairn.remote.storage.url": f"s3://{BUCKET}/other?endpoint={endpoint}"}
        node.start(environment=session)
        Operator(cluster.bootstrap).expect("", "remote_storage_failing", "403 AccessDenied")
        node.stop()
        node.settings["cairn.remote.storage.url"] = f"s3://{BUCKET}/allowed?endpoint={endpoint}"
        node.start(environment=session)
        topic = TieredTopic(cluster, cli, "internal.segment.bytes=10000000")
        topic.write(220, size=50_000)
        topic.await_offset(LOCAL_START, 1)
        topic.expect_records()
        assert listing().count("<Key>allowed/t-") == 3
        cli("topic", "delete", "t")
        wait_for_records(lambda: "ListBucketResult" in (listed := listing()) and "allowed/t-" not in listed, "the deletion")


@pytest.mark.parametrize(("server", "scheme"), [(minio, "https"), pytest.param(minio, "http", marks=pytest.mark.long),
                                                pytest.param(seaweedfs, "http", marks=pytest.mark.long)])
def test_segments_are_uploaded_read_and_deleted(cluster, node, cli, folder, server, scheme):
    def restart_with(key, value):
        node.stop()
        node.settings[f"cairn.remote.storage.{key}"] = value
        node.start()
    (folder / "certs").mkdir()
    if scheme == "https":
        files = tls_secret(folder, "127.0.0.1")
        for name, source in {"public.crt": "tls.crt", "private.key": "tls.key", "ca.crt": "ca.crt"}.items():
            (folder / "certs" / name).write_text(files[source])
    with bucket_on(server, scheme, folder) as (endpoint, listing):
        use_store(cluster, f"s3://{BUCKET}/a b+c?endpoint={endpoint}", **{"cairn.remote.storage.secret.access.key": "mistyped"})
        if scheme == "https":
            Operator(cluster.bootstrap).expect("", "remote_storage_failing", "cairn.remote.storage.ca.location")
            restart_with("ca.location", folder / "certs/ca.crt")
        Operator(cluster.bootstrap).expect("", "remote_storage_failing", "the secret access key")
        restart_with("secret.access.key", SECRET)
        topic = TieredTopic(cluster, cli, "internal.segment.bytes=10000000")
        topic.write(220, size=50_000)
        topic.await_offset(LOCAL_START, 1)
        restart(node)  # the renewal of the owner mark is a conditional write
        topic.expect_records()
        assert listing().count("/t-") == 3
        topic.write(220, size=50_000)
        wait_for_records(lambda: listing().count("/t-") == 6, "an upload after the restart")
        cli("topic", "delete", "t")
        wait_for_records(lambda: "ListBucketResult" in (listed := listing()) and "/t-" not in listed, "the deletion")
