# SPDX-License-Identifier: Apache-2.0
"""Builds other CMake projects that use the client library, with the compiler of the build under test."""
import re
import shutil

from cairn_process import BUILD, run


def cached(variable):
    return re.search(rf"^{variable}:\w+=(.*)$", (BUILD / "CMakeCache.txt").read_text(), re.MULTILINE)[1]


def has_asan():
    return cached("CMAKE_BUILD_TYPE") == "Dev"


def build_project(source, build, *options):
    launcher = "ccache" if shutil.which("ccache") else ""
    run("cmake", "-G", "Ninja", "-S", source, "-B", build, f"-DCMAKE_CXX_COMPILER={cached('CMAKE_CXX_COMPILER')}",
        f"-DCMAKE_CXX_COMPILER_LAUNCHER={launcher}", *options, seconds=300)
    run("cmake", "--build", build, "--parallel", 2, seconds=1200)
    return build


def build_against(installed, source, build):
    # A program that links sanitized libraries needs the sanitizers' runtime.
    sanitizers = "-fsanitize=address,undefined" if has_asan() else ""
    return build_project(source, build, f"-DCMAKE_PREFIX_PATH={installed}", f"-DCMAKE_EXE_LINKER_FLAGS={sanitizers}")
