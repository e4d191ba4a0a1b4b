# SPDX-License-Identifier: Apache-2.0
"""The pytest plugin. pytest loads it through the wheel's entry point."""

from __future__ import annotations

import contextlib
from collections.abc import Generator, Iterator, Mapping
from typing import Any

import pytest

from .cluster import Cluster, ClusterFactory, open_clusters

LOG_LINES = 20


@pytest.fixture
def cairn_cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[ClusterFactory]:
    """Starts clusters that end with the test: cairn_cluster(brokers=3, topics={"orders": 6}, config={...})."""
    with contextlib.ExitStack() as stack:
        def start(brokers: int = 1, topics: Mapping[str, int] | None = None, config: Mapping[str, object] | None = None,
                  *, port: int = 0) -> Cluster:
            return stack.enter_context(Cluster(brokers, topics, config, parent=tmp_path_factory.getbasetemp(), port=port))
        yield start


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport() -> Generator[None, Any, None]:
    """A failed test shows the end of each node's log, because the files are deleted afterwards."""
    report = (yield).get_result()
    if not report.failed:
        return
    for cluster in list(open_clusters):
        for node in cluster.nodes:
            with contextlib.suppress(FileNotFoundError):  # the test has deleted the files
                lines = cluster.log(node).splitlines()[-LOG_LINES:]
                report.sections.append((f"Cairn node {node} of {cluster.directory.name}, end of its log", "\n".join(lines)))
