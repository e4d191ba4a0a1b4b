#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""lock_environment.py: reads the JSON of micromamba's dry run, and prints an environment file with exactly those packages.

The file has no URL, so it works with every mirror of conda-forge. The solver accepts only a package with the given checksum."""

import json
import sys

HEADER = """# SPDX-License-Identifier: Apache-2.0
# Written by `scripts/conda-environment --lock` from environment.yaml. Do not edit.
name: cairn
channels: [conda-forge, nodefaults]
dependencies:"""


def main() -> None:
    packages = sorted(json.load(sys.stdin)["actions"]["LINK"], key=lambda package: package["name"])
    print(HEADER, *("  - {name}=={version}={build}[sha256={sha256}]".format_map(package) for package in packages), sep="\n")


if __name__ == "__main__":
    main()
