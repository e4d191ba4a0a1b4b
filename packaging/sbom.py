# SPDX-License-Identifier: Apache-2.0
"""The software bill of materials of a package, in CycloneDX 1.6. Scanners cannot see libraries that are compiled in or bundled."""

import json
import pathlib
import subprocess
import urllib.parse
from typing import NamedTuple

FILE_NAME = "sbom.cdx.json"


class Component(NamedTuple):
    name: str
    version: str
    licence: str  # an SPDX expression
    package: str  # a package URL without its scheme and version, such as deb/debian/libfmt9
    use: str

    def fields(self) -> dict[str, object]:
        url = f"pkg:{self.package}@{urllib.parse.quote(self.version, safe=':')}"
        return {"type": "library", "bom-ref": url, "name": self.name, "version": self.version, "purl": url,
                "licenses": [{"expression": self.licence}], "properties": [{"name": "cairn:copy", "value": self.use}]}


def write_sbom(components: list[Component], cairnd: pathlib.Path, documents: pathlib.Path) -> None:
    """It has no time and no serial number, so that the same build gives the same file."""
    version = subprocess.run([cairnd, "--version"], check=True, stdout=subprocess.PIPE, text=True).stdout.split()[1]
    libraries = [one.fields() for one in components]
    cairn = {"type": "application", "bom-ref": "cairn", "name": "cairn", "version": version, "licenses": [{"expression": "Apache-2.0"}]}
    document = {"bomFormat": "CycloneDX", "specVersion": "1.6", "version": 1, "metadata": {"component": cairn}, "components": libraries,
                "dependencies": [{"ref": "cairn", "dependsOn": [one["bom-ref"] for one in libraries]}]}
    (documents / FILE_NAME).write_text(json.dumps(document, indent=2) + "\n", encoding="utf-8")
