#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""arguments_test.py CAIRN_SIMULATE: the simulator runs the kinds that it lists, and rejects what it does not know."""
import subprocess
import sys
import unittest

PROGRAM = sys.argv.pop(1)


def simulate(*arguments: str) -> subprocess.CompletedProcess:
    return subprocess.run([PROGRAM, "--seeds", "0", *arguments], capture_output=True, text=True, timeout=60,
                          check=False)


class Arguments(unittest.TestCase):
    def test_accepts_every_listed_kind(self):
        kinds = simulate("--list-kinds").stdout.splitlines()
        self.assertLessEqual({"node", "storage", "consumer-groups", "share-groups", "streams-groups"}, set(kinds))
        for kind in kinds:
            self.assertIn(f"0 {kind} seeds", simulate("--kind", kind).stdout)

    def test_rejects_invalid_arguments(self):
        for arguments, message in [
            (["--kind", "groups"], 'unknown kind "groups"'),
            (["--seed", "1"], 'unknown option "--seed"'),
            (["--kind"], "--kind requires a value"),
            (["--first", "1x"], '--first requires a non-negative integer, not "1x"'),
            (["--mutant", "X9"], 'unknown mutant "X9"'),
            (["--mutants", "G1,X9"], 'unknown mutant "X9"'),
            (["--mutants", ""], 'unknown mutant ""'),
            (["--mutants", "G1", "--mutant", "G1"], "cannot be combined"),
        ]:
            with self.subTest(arguments):
                result = simulate(*arguments)
                self.assertEqual((result.returncode, result.stdout), (2, ""))
                self.assertIn(message, result.stderr)


if __name__ == "__main__":
    unittest.main()
