# SPDX-License-Identifier: Apache-2.0
"""Corrupts stored records, for tests and benchmarks."""
import os


def flip_bit(files, text):
    """Flips the lowest bit of the last byte of `text`, in the first file that contains it. Returns that file."""
    for path in sorted(files):
        if (start := path.read_bytes().find(text)) >= 0:
            with open(path, "r+b", buffering=0) as file:
                os.pwrite(file.fileno(), bytes([text[-1] ^ 1]), start + len(text) - 1)
                os.fsync(file.fileno())
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
            return path
    raise AssertionError(f"no file contains {text!r}")
