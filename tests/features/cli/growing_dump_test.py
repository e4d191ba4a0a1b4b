# SPDX-License-Identifier: Apache-2.0
"""`cairn log dump` on the active segment of a running node."""
import subprocess

from waiting import WAIT_SECONDS


def test_a_segment_that_grows_during_the_dump_is_not_reported_as_incomplete(node, cli):
    cli("topic", "create", "t", "--partitions", 1)
    cli("produce", "t", stdin=("x" * 1000 + "\n") * 2000)
    segment = node.directory / "data/t-0" / f"{0:020}.log"
    with subprocess.Popen(cli.command("log", "dump", "--records", segment), stdout=subprocess.PIPE, stderr=subprocess.PIPE) as dump:
        assert dump.stdout.read(1)  # the rest does not fit into the pipe, so the dump waits
        cli("produce", "t", stdin="later\n")
        _, errors = dump.communicate(timeout=WAIT_SECONDS)
    assert (dump.returncode, errors) == (0, b"")
