#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""third_party.py BIN_DIR PREFIX: collects the third-party code of the programs in BIN_DIR, for a package.

Copies the shared libraries whose names differ between Debian releases to PREFIX/lib/cairn. Writes the list of all
libraries, also as an SBOM, and the licence texts of those that the package contains, to PREFIX/share/doc/cairn. Versions and texts
come from dpkg. A library that LIBRARIES does not list is an error, so that the list cannot become stale."""

import enum
import fnmatch
import pathlib
import re
import shutil
import subprocess
import sys
from typing import NamedTuple

from sbom import Component, write_sbom


class Use(enum.Enum):
    COMPILED_IN = "compiled in"
    BUNDLED = "bundled in `lib/cairn`"
    SYSTEM = "the system's"
    OPTIONAL = "the system's, loaded when needed"


class Library(NamedTuple):
    name: str
    licence: str
    use: Use
    files: tuple[str, ...]  # patterns for the names of shared libraries, or else the path of one source file


LIBRARIES = [
    Library("Boost", "BSL-1.0", Use.COMPILED_IN, ("/usr/include/boost/version.hpp",)),
    Library("Chart.js", "MIT", Use.COMPILED_IN, ("/usr/share/javascript/chart.js/chart.mjs",)),
    Library("CLI11", "BSD-3-Clause", Use.COMPILED_IN, ("/usr/include/CLI/CLI.hpp",)),
    Library("nlohmann-json", "MIT", Use.COMPILED_IN, ("/usr/include/nlohmann/json.hpp",)),
    Library("Protobuf", "BSD-3-Clause", Use.COMPILED_IN, ("/usr/include/google/protobuf/message.h",)),
    Library("Abseil", "Apache-2.0", Use.BUNDLED, ("libabsl_*",)),
    Library("fmt", "MIT", Use.BUNDLED, ("libfmt.*",)),
    Library("ISA-L", "BSD-3-Clause", Use.BUNDLED, ("libisal.*",)),
    Library("pugixml", "MIT", Use.BUNDLED, ("libpugixml.*",)),
    Library("RE2", "BSD-3-Clause", Use.BUNDLED, ("libre2.*",)),
    Library("Snappy", "BSD-3-Clause", Use.BUNDLED, ("libsnappy.*",)),
    Library("spdlog", "MIT", Use.BUNDLED, ("libspdlog.*",)),
    Library("yaml-cpp", "MIT", Use.BUNDLED, ("libyaml-cpp.*",)),
    # The system's libcurl and Kerberos load some of these too, and may need a newer version than a bundled one.
    Library("glibc", "LGPL-2.1-or-later", Use.SYSTEM, ("libc.*", "libdl.*", "libm.*", "ld-linux*")),
    Library("libstdc++", "GPL-3.0-or-later WITH GCC-exception-3.1", Use.SYSTEM, ("libstdc++.*", "libgcc_s.*")),
    Library("LZ4", "BSD-2-Clause", Use.SYSTEM, ("liblz4.*",)),
    Library("OpenSSL", "Apache-2.0", Use.SYSTEM, ("libssl.*", "libcrypto.*")),
    Library("PCRE2", "BSD-3-Clause WITH PCRE2-exception", Use.SYSTEM, ("libpcre2-8.*",)),
    Library("xxHash", "BSD-2-Clause", Use.SYSTEM, ("libxxhash.*",)),
    Library("zlib", "Zlib", Use.SYSTEM, ("libz.*",)),
    Library("Zstandard", "BSD-3-Clause", Use.SYSTEM, ("libzstd.*",)),
    Library("libcurl", "curl", Use.OPTIONAL, ("/usr/include/*/curl/curl.h",)),
    Library("MIT Kerberos", "MIT", Use.OPTIONAL, ("/usr/include/gssapi/gssapi_ext.h",)),
]


def output(*command: str) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def linked_files(programs: pathlib.Path) -> set[pathlib.Path]:
    """In Debian's folder, also if this machine's loader prefers another, such as that of a newer compiler."""
    folder = f"/usr/lib/{output('dpkg-architecture', '--query', 'DEB_HOST_MULTIARCH').strip()}"
    listing = output("env", f"LD_LIBRARY_PATH={folder}", "ldd", str(programs / "cairnd"), str(programs / "cairn"))
    return {pathlib.Path(path) for path in re.findall(r"(/\S+) \(0x", listing)}


def library_of(file: pathlib.Path) -> Library:
    for library in LIBRARIES:
        if any(fnmatch.fnmatch(file.name, pattern) for pattern in library.files):
            return library
    sys.exit(f"the programs link {file}: add it, with its licence, to LIBRARIES in packaging/third_party.py")


def package_of(pattern: str) -> str:
    return output("dpkg-query", "--search", pattern).partition(": ")[0]


def licence_text(package: str) -> str:
    """Debian's copyright file, followed by the common licences that it only refers to."""
    text = pathlib.Path("/usr/share/doc", package.partition(":")[0], "copyright").read_text(encoding="utf-8")
    common = [pathlib.Path(path) for path in sorted(set(re.findall(r"/usr/share/common-licenses/[\w.-]*\w", text)))]
    return text + "".join(f"\n---- {path} ----\n{path.read_text(encoding='utf-8')}" for path in common if path.is_file())


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    programs, prefix = map(pathlib.Path, sys.argv[1:])
    bundle, documents = prefix / "lib/cairn", prefix / "share/doc/cairn"
    bundle.mkdir(parents=True, exist_ok=True)
    (documents / "licenses").mkdir(parents=True, exist_ok=True)

    packages = {one: package_of(one.files[0]) for one in LIBRARIES if one.use in (Use.COMPILED_IN, Use.OPTIONAL)}
    for file in sorted(linked_files(programs)):
        library = library_of(file)
        # dpkg may know a file under /lib or /usr/lib, so the search omits the first directories.
        packages[library] = package_of("*/" + "/".join(file.parts[-2:]))
        if library.use is Use.BUNDLED:
            shutil.copyfile(file, bundle / file.name)

    lines = ["# Third-party libraries", "",
             "Versions are those of the Debian packages that Cairn was built with. `licenses/` has the licence texts of",
             "the libraries that are compiled in or bundled.", "",
             "| Library | Version | Licence | Copy in use |", "|---|---|---|---|"]
    components = []
    for library in (one for one in LIBRARIES if one in packages):
        version = output("dpkg-query", "--show", "--showformat=${Version}", packages[library])
        lines.append(f"| {library.name} | {version} | {library.licence} | {library.use.value} |")
        package = f"deb/debian/{packages[library].partition(':')[0]}"
        components.append(Component(library.name, version, library.licence, package, library.use.value))
        if library.use in (Use.COMPILED_IN, Use.BUNDLED):
            (documents / "licenses" / f"{library.name}.txt").write_text(licence_text(packages[library]), encoding="utf-8")
    (documents / "THIRD-PARTY.md").write_text("\n".join(lines) + "\n", encoding="utf-8")
    write_sbom(components, programs / "cairnd", documents)


if __name__ == "__main__":
    main()
