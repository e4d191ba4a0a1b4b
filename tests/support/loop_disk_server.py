# SPDX-License-Identifier: Apache-2.0
"""Serves a disk image as the FUSE file MOUNT_POINT/disk, for loop_disk.py. The loop device turns each flush into an fsync.

Usage: loop_disk_server.py IMAGE MOUNT_POINT [OTHER_MOUNT...]

Each input line is a JSON list of a method of Device and its arguments, and gets one output line. The server exits with its
parent. The kernel then fails all I/O of the device, so a test that is killed leaves no process blocked on it."""
import collections
import contextlib
import errno
import json
import os
import random
import stat
import sys

import pyfuse3
import trio

import mounts

DISK_INODE = pyfuse3.ROOT_INODE + 1
SECTOR = 512
IDLE_SECONDS = 0.3  # a power loss waits this long for a flush to interrupt

Write = collections.namedtuple("Write", "offset old new")


class Device(pyfuse3.Operations):
    """A disk with a volatile write cache. Writes go to the image at once, and can be undone until a flush completes."""

    def __init__(self, image):
        super().__init__()
        self.image = os.open(image, os.O_RDWR)
        self.unflushed = []
        self.unreadable = set()  # offsets of sectors
        self.flush_seconds = 0
        self.responding = trio.Event()
        self.responding.set()
        self.power_loss = None  # an event, while a power loss waits for the next flush
        self.cached_at_power_loss = None  # how many of the unflushed writes arrived before the power loss

    async def hang(self):
        if self.responding.is_set():
            self.responding = trio.Event()

    async def delay_flushes(self, seconds):
        self.flush_seconds = seconds

    async def break_sector(self, offset):
        self.unreadable.add(offset)

    async def recover(self):
        self.flush_seconds = 0
        self.responding.set()

    async def cut_power(self):
        """Stops responding just before the next flush completes. No later write is durable, even after recover()."""
        self.power_loss = trio.Event()
        with trio.move_on_after(IDLE_SECONDS):
            await self.power_loss.wait()
        await self.stop_at_power_loss()

    async def restore_power(self, keep, seed):
        """Keeps each sector of the cached writes with the probability `keep`. Returns how many writes were cached."""
        cached, chance = self.unflushed[:self.cached_at_power_loss], random.Random(seed)
        for write in reversed(self.unflushed):
            os.pwrite(self.image, write.old, write.offset)
        for write in cached:
            for at in range(0, len(write.new), SECTOR):
                if chance.random() < keep:
                    os.pwrite(self.image, write.new[at:at + SECTOR], write.offset + at)
        self.unflushed, self.cached_at_power_loss = [], None
        return len(cached)

    async def stop_at_power_loss(self):
        if self.power_loss:
            self.power_loss.set()
            self.power_loss, self.cached_at_power_loss = None, len(self.unflushed)
            await self.hang()

    async def getattr(self, inode, ctx=None):
        """Responds during a hang too, because mount examines the files of all loop devices."""
        attributes = pyfuse3.EntryAttributes()
        attributes.st_ino = inode
        attributes.st_mode = stat.S_IFREG | 0o600 if inode == DISK_INODE else stat.S_IFDIR | 0o700
        attributes.st_size = os.fstat(self.image).st_size
        return attributes

    async def lookup(self, parent_inode, name, ctx=None):
        return await self.getattr(DISK_INODE)

    async def open(self, inode, flags, ctx):
        return pyfuse3.FileInfo(fh=inode, direct_io=True, keep_cache=False)

    async def read(self, fh, offset, size):
        await self.responding.wait()
        if any(offset <= sector < offset + size for sector in self.unreadable):
            raise pyfuse3.FUSEError(errno.EIO)
        return os.pread(self.image, size, offset)

    async def write(self, fh, offset, data):
        await self.responding.wait()
        self.unflushed.append(Write(offset, os.pread(self.image, len(data), offset), data))
        return os.pwrite(self.image, data, offset)

    async def fsync(self, fh, datasync):
        """Also covers the writes that arrive while it is pending, as a real device may."""
        if self.flush_seconds:
            await trio.sleep(self.flush_seconds)
        await self.stop_at_power_loss()
        await self.responding.wait()
        if self.cached_at_power_loss is None:
            self.unflushed.clear()


async def exit_with_parent():
    """A killed test unmounts the disk, and can block on it, before this server's input ends. Its `exe` link disappears earlier."""
    program = f"/proc/{os.getppid()}/exe"
    with contextlib.suppress(OSError):
        while os.readlink(program):
            await trio.sleep(0.5)
    os._exit(0)


async def serve(device):
    async with trio.open_nursery() as nursery:
        nursery.start_soon(exit_with_parent)
        nursery.start_soon(pyfuse3.main, 4)
        print(json.dumps("ready"), flush=True)
        while line := await trio.to_thread.run_sync(sys.stdin.readline):
            method, *arguments = json.loads(line)
            print(json.dumps(await getattr(device, method)(*arguments)), flush=True)
        os._exit(0)  # pending requests must not delay the exit


def main(image, mount_point, *other_mounts):
    device = Device(image)
    pyfuse3.init(device, mount_point, {"fsname=cairn-test-disk"})
    # The last process of a mount namespace unmounts its file systems, which needs their servers. So no server stays in the
    # test's namespace, or keeps a copy of its mounts.
    assert mounts.private_mounts()
    for path in other_mounts:
        mounts.detach(path)
    trio.run(serve, device)


if __name__ == "__main__":
    main(*sys.argv[1:])
