#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""bundle.py ENVIRONMENT PREFIX: makes the programs in PREFIX/bin independent of the conda environment that built them.

Copies every library but glibc to PREFIX/lib/cairn, and writes their list and licence texts to PREFIX/share/doc/cairn.
Fails if any file needs a glibc newer than 2.28."""

import json
import pathlib
import re
import shutil
import subprocess
import sys
from typing import NamedTuple

from sbom import Component, write_sbom

OLDEST_GLIBC = 28
GLIBC = re.compile(r"(libc|libm|libdl|libpthread|libresolv|librt|libutil|ld-linux[\w-]*)\.so\.\d+")
LOADED_WHEN_NEEDED = ("libcurl.so.4", "libgssapi_krb5.so.2")
COMPILED_IN = ("cli11", "libboost-headers", "nlohmann_json")
CERTIFICATES = "ssl/cacert.pem"
# The libraries look for configuration files and plug-ins below their prefix. On the user's machine, the path of the build
# could belong to anybody, whereas only root can create this one.
NEUTRAL_PREFIX = b"/opt/cairn"


class Package(NamedTuple):
    name: str
    version: str
    licence: str
    texts: tuple[pathlib.Path, ...]


def patchelf(*arguments: str | pathlib.Path) -> str:
    return subprocess.run(["patchelf", *arguments], check=True, stdout=subprocess.PIPE, text=True).stdout


def needed_libraries(environment: pathlib.Path, programs: list[pathlib.Path]) -> set[str]:
    found = set(LOADED_WHEN_NEEDED)
    unread = [*programs, *(environment / "lib" / name for name in found)]
    while unread:
        for name in patchelf("--print-needed", unread.pop()).split():
            if name not in found and not GLIBC.fullmatch(name):
                found.add(name)
                unread.append(environment / "lib" / name)
    return found


def replace_prefix(file: pathlib.Path, environment: pathlib.Path) -> None:
    """Each C string keeps its place and its length, as when conda installs a package."""
    old = bytes(environment)
    def shorten(string: re.Match[bytes]) -> bytes:
        return string[0].replace(old, NEUTRAL_PREFIX).ljust(len(string[0]), b"\0")
    file.write_bytes(re.sub(re.escape(old) + rb"[^\0]*", shorten, file.read_bytes()))


def check_glibc(file: pathlib.Path) -> None:
    newest = max(map(int, re.findall(rb"\0GLIBC_2\.(\d+)", file.read_bytes())), default=0)
    if newest > OLDEST_GLIBC:
        sys.exit(f"{file} needs glibc 2.{newest}: choose another version of it in packaging/environment.yaml, and refresh the lock file")


def packages_of(environment: pathlib.Path, files: set[str]) -> list[Package]:
    chart_js = environment / "node_modules/chart.js"
    version = json.loads((chart_js / "package.json").read_bytes())["version"]
    packages = [Package("Chart.js", version, "MIT", (chart_js / "LICENSE.md",))]
    for path in (environment / "conda-meta").glob("*.json"):
        record = json.loads(path.read_bytes())
        if record["name"] in COMPILED_IN or files & set(record["files"]):
            texts = [file for file in pathlib.Path(record["extracted_package_dir"], "info/licenses").rglob("*") if file.is_file()]
            texts += [environment / file for file in record["files"] if file.startswith("share/licenses/")]
            if not texts:
                sys.exit(f"conda's package cache has no licence text of {record['name']}: delete {environment}, and try again")
            packages.append(Package(record["name"], record["version"], record["license"], tuple(sorted(texts))))
    return sorted(packages, key=lambda package: package.name.lower())


def write_notices(packages: list[Package], prefix: pathlib.Path) -> None:
    documents, components = prefix / "share/doc/cairn", []
    (documents / "licenses").mkdir(parents=True, exist_ok=True)
    lines = ["# Third-party libraries", "",
             "These are compiled in, or bundled in `lib/cairn`. All but Chart.js are the conda-forge packages of that name and",
             "version, whose recipes name their source code. `licenses/` has the licence texts. Only glibc is the system's.", "",
             "| Library | Version | Licence | Copy in use |", "|---|---|---|---|"]
    for package in packages:
        use = "compiled in" if package.name in (*COMPILED_IN, "Chart.js") else "bundled in `lib/cairn`"
        lines.append(f"| {package.name} | {package.version} | {package.licence} | {use} |")
        source = "npm/chart.js" if package.name == "Chart.js" else f"conda/{package.name}"
        components.append(Component(package.name, package.version, package.licence, source, use))
        (documents / "licenses" / f"{package.name}.txt").write_bytes(b"\n".join(text.read_bytes() for text in package.texts))
    (documents / "THIRD-PARTY.md").write_text("\n".join(lines) + "\n", encoding="utf-8")
    write_sbom(components, prefix / "bin/cairnd", documents)


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    environment, prefix = (pathlib.Path(path).absolute() for path in sys.argv[1:])
    programs, bundle = [prefix / "bin/cairnd", prefix / "bin/cairn"], prefix / "lib/cairn"
    libraries = needed_libraries(environment, programs)
    bundle.mkdir(parents=True, exist_ok=True)
    for name in libraries:
        subprocess.run(["strip", "--strip-debug", "-o", bundle / name, environment / "lib" / name], check=True)
    shutil.copyfile(environment / CERTIFICATES, bundle / "cacert.pem")
    for program in programs:
        # DT_RPATH, unlike DT_RUNPATH, comes before LD_LIBRARY_PATH, which may have other versions of these libraries.
        patchelf("--force-rpath", "--set-rpath", "$ORIGIN/../lib/cairn", program)
    for file in [*programs, *(bundle / name for name in libraries)]:
        replace_prefix(file, environment)
        check_glibc(file)
    files = {CERTIFICATES, *(f"lib/{name}" for name in libraries)}
    write_notices(packages_of(environment, files), prefix)


if __name__ == "__main__":
    main()
