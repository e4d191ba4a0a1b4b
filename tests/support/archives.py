# SPDX-License-Identifier: Apache-2.0
"""Log directories that are stored in the repository as .tar.xz files."""
import lzma
import pathlib
import socket
import tarfile

LARGEST = 100_000


def without_owner(member):
    member.uid, member.gid, member.uname, member.gname, member.mtime = 0, 0, "", "", int(member.mtime)
    return member


def pack(archive, directory, *names):
    """Stores these entries of the directory. The archive must be small, and must not name this machine or its paths."""
    draft = directory / archive.name
    with tarfile.open(draft, "w:xz", preset=9 | lzma.PRESET_EXTREME) as tar:
        for name in names:
            tar.add(directory / name, name, filter=without_owner)
    packed = draft.read_bytes()
    content = lzma.decompress(packed)
    for private in ("cairn-test-", str(directory), f"{pathlib.Path.home()}/", socket.gethostname()):
        # A very short host name occurs by chance.
        assert len(private) < 5 or private.encode() not in content, f"{archive.name} would contain {private}"
    assert len(packed) <= LARGEST, f"{archive.name} would have {len(packed)} bytes"
    archive.parent.mkdir(exist_ok=True)
    archive.write_bytes(packed)


def unpack(archive, directory):
    with tarfile.open(archive) as tar:
        tar.extraction_filter = getattr(tarfile, "data_filter", None)  # Python before 3.11.4 has no filters
        tar.extractall(directory)
