# SPDX-License-Identifier: Apache-2.0
"""confluent-kafka and kafka-python against cairnd."""
import pytest

from python_clients import need_python_clients, run_python_clients

pytestmark = [pytest.mark.with_clients, pytest.mark.staged, pytest.mark.tsan]


def test_the_python_clients_do_their_work(node):
    need_python_clients()
    run_python_clients(node.bootstrap)
