#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The scripts and CMake files around the build: what run-tests counts as failed or flaky, what install-packages does
on another system, and which compilers are accepted."""
import os
import pathlib
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
PASSES, FAILS, FAILS_ONCE = "true", "false", "test -e {name} || ! touch {name}"


class InFolder(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="cairn-test-")))

    def call(self, *command, **variables):
        environment = {name: value for name, value in os.environ.items() if not name.startswith("CAIRN_")}
        done = subprocess.run(command, env=environment | variables, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True, timeout=60, check=False)
        return done.returncode, done.stdout


class RunTests(InFolder):
    def summary(self, tests, *arguments, **variables):
        """The exit code and the FLAKY and FAILED lines, for tests given as name -> (label, shell command)."""
        (self.folder / "CTestTestfile.cmake").write_text("".join(
            f'add_test({name} sh -c "{command.format(name=name)}")\nset_tests_properties({name} PROPERTIES LABELS {label})\n'
            for name, (label, command) in tests.items()))
        code, output = self.call(ROOT / "scripts/run-tests", self.folder, *arguments, **variables)
        return code, [line.partition(":")[0] for line in output.splitlines() if line.startswith(("FLAKY", "FAILED"))]

    def test_passing_tests_report_nothing(self):
        self.assertEqual(self.summary({"a": ("unit", PASSES), "b": ("integration", PASSES)}), (0, []))

    def test_a_unit_test_or_simulation_gets_no_second_run(self):
        self.assertEqual(self.summary({"a": ("unit", FAILS_ONCE), "b": ("simulation", FAILS_ONCE)}), (1, ["FAILED a", "FAILED b"]))

    def test_a_process_test_that_passes_its_second_run_is_flaky(self):
        self.assertEqual(self.summary({"a": ("integration", FAILS_ONCE), "b": ("compatibility", FAILS_ONCE)}),
                         (0, ["FLAKY a", "FLAKY b"]))

    def test_a_flaky_test_hides_no_failure(self):
        tests = {"a": ("integration", FAILS_ONCE), "ab": ("unit", FAILS_ONCE), "c": ("integration", FAILS)}
        self.assertEqual(self.summary(tests), (1, ["FLAKY a", "FAILED ab", "FAILED c"]))

    def test_a_selection_without_tests_fails(self):
        self.assertNotEqual(self.summary({"a": ("unit", PASSES)}, "-R", "misspelt")[0], 0)

    def test_a_missing_client_fails_only_where_clients_are_required(self):
        tests = {"a": ("compatibility", "echo SKIPPED a: scripts/test --with-clients fetches it")}
        self.assertEqual(self.summary(tests), (0, []))
        self.assertEqual(self.summary(tests, CAIRN_NEED_CLIENTS="1"), (1, ["FAILED"]))


class InstallPackages(InFolder):
    def test_another_system_gets_the_requirements_and_the_docker_route(self):
        (self.folder / "os-release").write_text('ID=fedora\nVERSION_ID="44"\n')
        code, output = self.call(ROOT / "scripts/install-packages", CAIRN_OS_RELEASE=str(self.folder / "os-release"))
        self.assertEqual(code, 0, output)
        for expected in ("Clang 19", "g++ 14", "Boost 1.81", "docker compose"):
            self.assertIn(expected, output)

    def test_an_unknown_option_is_rejected(self):
        self.assertEqual(self.call(ROOT / "scripts/install-packages", "--with-client")[0], 2)


class Compilers(InFolder):
    def is_accepted(self, name, version):
        return self.call("cmake", f"-DCMAKE_CXX_COMPILER_ID={name}", f"-DCMAKE_CXX_COMPILER_VERSION={version}",
                         "-P", ROOT / "cmake/check_compiler.cmake")[0] == 0

    def test_current_compilers_are_accepted(self):
        for compiler in (("Clang", "19.1.7"), ("Clang", "21.1.0"), ("GNU", "14.2.0"), ("GNU", "15.1.0")):
            self.assertTrue(self.is_accepted(*compiler), compiler)

    def test_old_and_unknown_compilers_are_refused(self):
        for compiler in (("GNU", "12.2.0"), ("Clang", "14.0.6"), ("MSVC", "19.40")):
            self.assertFalse(self.is_accepted(*compiler), compiler)


if __name__ == "__main__":
    unittest.main()
