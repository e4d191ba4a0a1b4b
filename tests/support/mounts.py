# SPDX-License-Identifier: Apache-2.0
"""For tests and benchmarks that mount a file system of their own."""
import ctypes
import errno
import functools
import os

CLONE_NEWNS, MS_REC, MS_PRIVATE, MNT_DETACH = 0x20000, 0x4000, 0x40000, 2


@functools.cache
def private_mounts():
    """Whether this process may mount. If so, the calling thread enters a private mount namespace, which its later threads and
    child processes inherit. The mounts disappear with the last of them."""
    libc = ctypes.CDLL(None)
    return libc.unshare(CLONE_NEWNS) == 0 and libc.mount(b"none", b"/", None, ctypes.c_ulong(MS_REC | MS_PRIVATE), None) == 0


def detach(path):
    """Like `umount --lazy`, but without a stat of the path, which can block. Does nothing if nothing is mounted there."""
    ctypes.CDLL(None).umount2(os.fsencode(path), MNT_DETACH)


def fill(ballast):
    """Grows the file until its file system has no free block."""
    with open(ballast, "ab") as file:
        size = file.tell()
        for step in (1 << 20, 4096):
            try:
                while True:
                    os.posix_fallocate(file.fileno(), size, step)
                    size += step
            except OSError as error:
                assert error.errno == errno.ENOSPC, error
