#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""build_wheel.py PREFIX VERSION FOLDER: writes the wheel of packaging/python to FOLDER, with the programs of the portable
archive that is unpacked at PREFIX. A wheel is a zip file, so this needs no build backend."""

import base64
import hashlib
import json
import pathlib
import platform
import sys
import zipfile
from collections.abc import Iterator

import sbom

PACKAGE = "cairn_testing"
SOURCES = pathlib.Path(__file__).parent / "python" / PACKAGE
TAG = f"py3-none-manylinux_2_28_{platform.machine()}"
METADATA = """Metadata-Version: 2.4
Name: cairn-testing
Version: {version}
Summary: A real Kafka-compatible cluster for tests, without Docker or Java
License-Expression: {expression}
{license_files}
Description-Content-Type: text/markdown
Requires-Python: >=3.9
Classifier: Framework :: Pytest
Classifier: Typing :: Typed

The programs `cairn` and `cairnd`, the class `cairn_testing.Cluster` and the pytest fixture `cairn_cluster`.
THIRD-PARTY.md, beside this file, lists the bundled libraries.
"""
WHEEL = f"Wheel-Version: 1.0\nGenerator: cairn\nRoot-Is-Purelib: false\nTag: {TAG}\n"
ENTRY_POINTS = f"""[console_scripts]
cairn = {PACKAGE}.programs:cairn
cairnd = {PACKAGE}.programs:cairnd

[pytest11]
{PACKAGE} = {PACKAGE}.plugin
"""


def files_below(folder: pathlib.Path, *patterns: str) -> Iterator[tuple[str, bytes]]:
    for pattern in patterns:
        for file in sorted(folder.glob(pattern)):
            if file.is_file():
                yield file.relative_to(folder).as_posix(), file.read_bytes()


def license_expression(documents: pathlib.Path) -> str:
    """PEP 639: the expression covers all files of the wheel, so it has the license of each library in the SBOM."""
    bill = json.loads((documents / sbom.FILE_NAME).read_bytes())
    components = [bill["metadata"]["component"], *bill["components"]]
    terms = dict.fromkeys(one["expression"] for component in components for one in component["licenses"])
    return " AND ".join(f"({term})" if " OR " in term.upper() else term for term in terms)


def contents(prefix: pathlib.Path, version: str, info: str) -> dict[str, bytes]:
    files = {f"{PACKAGE}/{name}": content for name, content in files_below(SOURCES, "*.py", "py.typed")}
    files |= {f"{PACKAGE}/prefix/{name}": content for name, content in files_below(prefix, "bin/cairn", "bin/cairnd", "lib/cairn/**/*")}
    documents = prefix / "share/doc/cairn"
    licenses = dict([*files_below(documents, "LICENSE"), *files_below(documents / "licenses", "*")])
    files |= {f"{info}/licenses/{name}": content for name, content in licenses.items()}
    files |= {f"{info}/{name}": content for name, content in files_below(documents, "THIRD-PARTY.md")}
    files |= {f"{info}/sboms/{name}": content for name, content in files_below(documents, "*.cdx.json")}
    metadata = METADATA.format(version=version, expression=license_expression(documents),
                               license_files="\n".join(f"License-File: {name}" for name in licenses))
    texts = {"METADATA": metadata, "WHEEL": WHEEL, "entry_points.txt": ENTRY_POINTS}
    return files | {f"{info}/{name}": text.encode() for name, text in texts.items()}


def record_line(name: str, content: bytes) -> str:
    digest = base64.urlsafe_b64encode(hashlib.sha256(content).digest()).decode().rstrip("=")
    return f"{name},sha256={digest},{len(content)}\n"


def main() -> None:
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    prefix, version, folder = pathlib.Path(sys.argv[1]), sys.argv[2], pathlib.Path(sys.argv[3])
    info = f"{PACKAGE}-{version}.dist-info"
    files = contents(prefix, version, info)
    files[f"{info}/RECORD"] = ("".join(record_line(*file) for file in files.items()) + f"{info}/RECORD,,\n").encode()
    with zipfile.ZipFile(folder / f"{PACKAGE}-{version}-{TAG}.whl", "w") as wheel:
        for name, content in files.items():
            entry = zipfile.ZipInfo(name)
            entry.external_attr = (0o100755 if "/prefix/bin/" in name else 0o100644) << 16
            wheel.writestr(entry, content, zipfile.ZIP_DEFLATED)


if __name__ == "__main__":
    main()
