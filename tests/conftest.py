# SPDX-License-Identifier: Apache-2.0
"""The fixtures of the tests in tests/features, and the checks that apply to all of them. See CONTRIBUTING.md."""
import contextlib
import os
import pathlib
import shutil
import tempfile

import pytest

import ctest_bridge
from cairn_process import Cairn
from clusters import temporary_cluster, temporary_folder
from command_line import Cli
from kafka_process import Kafka
from process_watch import ProcessWatch

WATCH = pytest.StashKey[ProcessWatch]()
HAS_FAILED = pytest.StashKey[bool]()


def pytest_addoption(parser):
    parser.addoption("--results", type=pathlib.Path, help="write the outcome to this file, for scripts/run-tests")
    parser.addoption("--part", choices=ctest_bridge.PARTS, help="run only the cases whose markers put them in this part of a file")
    parser.addoption("--write-ctest", type=pathlib.Path, help="write the collected files to this file as CTest tests")


@pytest.hookimpl(tryfirst=True)
def pytest_configure(config):
    # Sessions run at the same time, and in pytest's shared folder one that ends deletes the files of the others.
    if not config.option.basetemp:
        config.option.basetemp = tempfile.mkdtemp(prefix="cairn-pytest-")
        config.add_cleanup(lambda: shutil.rmtree(config.option.basetemp, ignore_errors=True))
    config.stash[WATCH] = ProcessWatch()
    if path := config.getoption("--results"):
        config.pluginmanager.register(ctest_bridge.Results(path), "results")


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(session, config, items):
    """Runs before -k deselects cases."""
    if part := config.getoption("--part"):
        items[:] = [item for item in items if ctest_bridge.part_of(item) == part]
    if not config.getoption("--write-ctest") or session.testsfailed:
        return
    if empty := ctest_bridge.files_without_cases(items, [config.rootpath / folder for folder in config.getini("testpaths")]):
        items.clear()  # pytest would print them all
        pytest.exit(f"no case was collected from {', '.join(map(str, empty))}: name the file *_test.py and its cases test_*, "
                    "and skip inside the cases", returncode=pytest.ExitCode.USAGE_ERROR)


def pytest_collection_finish(session):
    if path := session.config.getoption("--write-ctest"):
        path.write_text("".join(ctest_bridge.ctest_entries(session.items)))


def pytest_runtest_setup(item):
    if item.get_closest_marker("long") and not os.environ.get("CAIRN_LONG_TESTS"):
        pytest.skip("a long test: scripts/test --all or CAIRN_LONG_TESTS=1 runs it")


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item):
    report = yield
    item.stash[HAS_FAILED] = item.stash.get(HAS_FAILED, False) or report.failed
    return report


@pytest.hookimpl(wrapper=True)
def pytest_runtest_teardown(item):
    """Runs after the test's fixtures have ended, so it sees the processes of those too."""
    try:
        return (yield)
    finally:
        if faults := item.config.stash[WATCH].take_faults():
            pytest.fail("\n".join(faults), pytrace=False)


@pytest.hookimpl(wrapper=True)
def pytest_sessionfinish(session):
    """A session that stops early ends its remaining fixtures only now."""
    result = yield
    watch = session.config.stash[WATCH]
    if faults := watch.take_faults():
        print(*faults, sep="\n")
        session.exitstatus = pytest.ExitCode.TESTS_FAILED
    watch.close()
    if results := session.config.pluginmanager.get_plugin("results"):
        results.write(faults, session)
    return result


@pytest.fixture
def folder():
    """An empty directory."""
    with temporary_folder() as path:
        yield path


@pytest.fixture(scope="module")
def shared_clusters():
    with contextlib.ExitStack() as stack:
        yield stack, {}


def provide_cluster(request, shared_clusters, implementation):
    """Markers on the test override those of its module. Tests with shared=True and equal options use one cluster."""
    options = {"size": 1}
    for marker in reversed(list(request.node.iter_markers(request.fixturename))):
        options |= marker.kwargs
    with contextlib.ExitStack() as own:
        stack, started = shared_clusters if options.pop("shared", False) else (own, {})
        key = repr((implementation, options))
        if key not in started:
            started[key] = stack.enter_context(temporary_cluster(implementation=implementation, **options))
        yield started[key]
        if request.node.stash.get(HAS_FAILED, False):
            started[key].print_logs()


@pytest.fixture
def cluster(request, shared_clusters):
    """A running Cairn cluster, as the marker `cluster` configures it. By default it has one node."""
    yield from provide_cluster(request, shared_clusters, Cairn)


@pytest.fixture
def kafka(request, shared_clusters):
    """A running Apache Kafka cluster, as the marker `kafka` configures it. By default it has one node."""
    yield from provide_cluster(request, shared_clusters, Kafka)


@pytest.fixture
def node(cluster):
    """The first node of `cluster`."""
    return cluster.nodes[0]


@pytest.fixture
def cli(cluster):
    """The `cairn` command, connected to `cluster`."""
    return Cli(cluster.bootstrap)
