# SPDX-License-Identifier: Apache-2.0
"""scripts/coverage: what it counts, with two small programs in the place of Cairn's."""
import re
import shlex
import signal
import subprocess

import pytest

from cairn_process import ROOT, run
from needs import lacks_client, skip

pytestmark = pytest.mark.with_clients

PROGRAM = """#include <csignal>
#include <cstdlib>
#include <cairn/base/assert.hpp>
#define PASS_ON(code) if (code) return code
void cairn::assertion_failed(const char*, int, const char*, const char*) { std::abort(); }
template <class T> int sign(T value) { return value < 0 ? -1 : 1; }
int main(int count, char**) {
  ASSERT(count > 0 && count < 9, "a few arguments");
  if (count > 1) {
    std::raise(SIGKILL);
  }
  PASS_ON(sign(count) + sign(-1.0));
  return 0;
}
"""


@pytest.fixture
def measured(clone):
    """The module `log` is one program, of which one run has ended and one was killed."""
    found = clone.script("llvm-tool", "clang")
    if found.returncode != 0:
        skip(lacks_client("Clang"))
    compiler, build = found.stdout.strip(), clone.path / "build/coverage"
    (build / "bin").mkdir(parents=True)
    (build / "CMakeCache.txt").write_text(f"CMAKE_CXX_COMPILER:FILEPATH={compiler}\n")
    (clone.path / "src/log/small.cpp").write_text(PROGRAM)
    flags = re.search(r'CMAKE_CXX_FLAGS_COVERAGE "(.*?)"', (ROOT / "cmake/compiler.cmake").read_text(), re.DOTALL)[1]
    flags = re.sub(r"\$\{\w+\}|\\", "", flags.replace("${PROJECT_BINARY_DIR}", str(build)))
    run(compiler, *shlex.split(flags), f"-I{clone.path}/include", clone.path / "src/log/small.cpp", "-o", build / "bin/cairnd")
    (build / "bin/cairn").symlink_to("cairnd")
    run(build / "bin/cairnd")
    assert subprocess.run([build / "bin/cairnd", "killed"], check=False).returncode == -signal.SIGKILL
    return clone


def report(clone, floors):
    (clone.path / "tests/coverage_floors.tsv").write_text(f"base\t0\t0\t0\n{floors}")  # the module of ASSERT
    return clone.script("coverage", "--report")


def test_it_lists_what_no_run_and_no_instantiation_has_executed(measured):
    done = report(measured, "log\t0\t0\t1\n")
    assert done.returncode == 0, done
    gaps = (measured.path / "build/coverage/report/log.txt").read_text()
    # The killed run has executed line 10, and the branches of the assertion do not count.
    assert re.findall(r"small.cpp:(\d+): (.*?):", gaps) == [("5", "function, line"), ("12", "never true at column 3")]
    assert re.search(r"^log +\d+ .* 6 +83.3 % +3 +1$", done.stdout, re.MULTILINE), done.stdout
    assert "small.cpp" in (measured.path / "build/coverage/report/html/index.html").read_text()


def test_it_fails_below_a_floor_and_for_a_module_without_figures(measured):
    for floors, problem in (("log\t100\t0\t1", "of its lines ran, less than 100 %"), ("log\t0\t83.4\t1", "83.33 % of its branches"),
                            ("log\t0\t0\t0", "1 functions never ran"), ("", "log has no row"),
                            ("log\t0\t0\t1\nraft\t0\t0\t0", "raft was not measured")):
        done = report(measured, floors)
        assert done.returncode == 1 and problem in done.stdout, done
