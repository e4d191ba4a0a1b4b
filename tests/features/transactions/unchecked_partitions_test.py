# SPDX-License-Identifier: Apache-2.0
"""A search for hanging transactions does not succeed if it could not check a partition."""
import pytest

from waiting import wait_until


@pytest.mark.cluster(size=3)
def test_a_partition_without_a_leader_fails_the_search(cluster, cli):
    cli("topic", "create", "offline", "--assign", 3)
    cli("topic", "create", "online", "--assign", 1)
    cluster.nodes[2].stop()
    wait_until(lambda: cli.json("topic", "describe", "offline")[0]["partitions"][0]["leader"] in (None, -1), "no leader")
    done = cli.attempt("transaction", "find-hanging")
    assert done.returncode == 1 and "offline-0" in done.stderr, done
    assert cli.json("transaction", "find-hanging", "--topic", "online") == []
