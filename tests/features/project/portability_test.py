# SPDX-License-Identifier: Apache-2.0
"""Cairn on arm64, under QEMU, built with g++, and with the newest fmt, spdlog and Boost of conda-forge."""
import os
import shutil

import pytest

from cairn_process import CACHE, ROOT, Cairn, run, start_all
from clusters import temporary_cluster
from cmake_projects import cached
from command_line import Cli
from needs import skip
from waiting import WAIT_SECONDS

pytestmark = [pytest.mark.long, pytest.mark.alone, pytest.mark.seconds(1500)]
ARM = ROOT / "build/arm64"
QEMU = ["qemu-aarch64", "-L", str(CACHE / "arm64")]
# These check the kernel, whose part QEMU plays differently.
NOT_EMULATED = ("SystemFile.reads_on_the_pool_where_the_file_system_cannot_read_without_waiting",  # /proc/self/stat is in memory
                "SocketOptions.hold_for_a_listener_and_what_it_accepts")  # TCP_INFO is cut to four bytes
CODECS = ("none", "gzip", "snappy", "lz4", "zstd")
LINES = "".join(f"line {number} \xe9\xff\n" for number in range(2000))


@pytest.fixture(scope="module")
def arm_programs(tmp_path_factory):
    """A folder with cairnd and cairn, which start the programs for arm64."""
    if not shutil.which("dpkg-deb"):
        skip("needs Debian's packages")
    run(ROOT / "scripts/fetch-arm64", seconds=1200)
    run(ROOT / "scripts/build", "arm64", "cairnd", "cairn", "cairn_unit_tests", seconds=5400)
    folder = tmp_path_factory.mktemp("arm64")
    for name in ("cairnd", "cairn"):
        (folder / name).write_text(f'#!/bin/sh\nexec {" ".join(QEMU)} {ARM}/bin/{name} "$@"\n')
        (folder / name).chmod(0o755)
    return folder


def start_with(cluster, program):
    for node in cluster.nodes:
        node.program = program
    start_all(cluster.nodes)


def write(cli, topic):
    cli("topic", "create", topic, "--partitions", 3)
    for codec in CODECS:
        cli("produce", topic, "--compression", codec, "--partitioner", "round-robin", "--transactional-id", topic, stdin=LINES)


def assert_whole(cli, topic):
    assert sorted(cli("consume", topic, "--exit").splitlines()) == sorted(LINES.splitlines() * len(CODECS))


@pytest.mark.usefixtures("arm_programs")
def test_the_unit_tests_pass_on_arm64():
    run("ctest", "--test-dir", ARM, "--label-regex", "^unit$", "--parallel", os.cpu_count(), "--output-on-failure", "--no-tests=error",
        seconds=7200, env=os.environ | {"GTEST_FILTER": "-" + ":".join(NOT_EMULATED)})


def test_three_nodes_on_arm64_survive_a_kill_and_share_their_files_with_this_machine(arm_programs):
    with temporary_cluster(3, offsets_topic_num_partitions=2, transaction_state_log_num_partitions=2) as cluster:
        native, arm = Cli(cluster.bootstrap), Cli(cluster.bootstrap, program=arm_programs / "cairn")
        write(native, "native")
        native("consume", "native", "--group", "g", "--exit")
        cluster.kill()
        start_with(cluster, arm_programs / "cairnd")
        assert_whole(arm, "native")
        assert arm("consume", "native", "--group", "g", "--exit") == ""
        write(arm, "arm")
        arm("cluster", "health", "--wait", WAIT_SECONDS)
        cluster.nodes[0].kill()
        assert_whole(arm, "arm")
        cluster.kill()
        start_with(cluster, Cairn.program)
        assert_whole(native, "arm")


def assert_cluster_works(programs):
    with temporary_cluster(3, start=False, transaction_state_log_num_partitions=2) as cluster:
        start_with(cluster, programs / "cairnd")
        write(cli := Cli(cluster.bootstrap, program=programs / "cairn"), "t")
        assert_whole(cli, "t")


def test_cairn_builds_and_runs_with_gcc():
    build = ROOT / "build/gcc"
    run(ROOT / "scripts/build", "gcc", seconds=5400)
    run("ctest", "--test-dir", build, "--label-regex", "^(unit|simulation)$", "--label-exclude", "^(ci|staged|all)$",
        "--parallel", os.cpu_count(), "--output-on-failure", "--no-tests=error", seconds=3600)
    assert_cluster_works(build / "bin")


def test_cairn_builds_and_runs_with_the_newest_libraries():
    if not shutil.which("micromamba"):
        skip("no micromamba")
    libraries, build = CACHE / "newest-libraries", ROOT / "build/newest"
    # Without lower bounds, the solver takes an old spdlog that has no fmt as its dependency.
    run("micromamba", "create", "-q", "-y", "-p", libraries, "-c", "conda-forge",
        "spdlog>=1.17", "fmt>=12", "libboost-devel>=1.91", seconds=1200)
    print(*sorted(file.stem for file in (libraries / "conda-meta").glob("*.json")))
    folders = [f"-D{name}_DIR={next((libraries / 'lib/cmake').glob(pattern))}"
               for name, pattern in (("fmt", "fmt"), ("spdlog", "spdlog"), ("Boost", "Boost-*"))]
    run("cmake", "--fresh", "-G", "Ninja", "-S", ROOT, "-B", build, "-DCMAKE_BUILD_TYPE=Unoptimized", *folders,
        f"-DCMAKE_CXX_COMPILER={cached('CMAKE_CXX_COMPILER')}", seconds=300)
    run("cmake", "--build", build, "--target", "cairnd", "cairn", "cairn_runtime_tests", "example_asio_program", seconds=5400)
    run(build / "tests/cairn_runtime_tests", seconds=600)
    assert_cluster_works(build / "bin")
