# SPDX-License-Identifier: Apache-2.0
"""Reads CPU time, memory and device writes from /proc and /sys: of a server, and of the processes that disturb a measurement."""

import os
import pathlib
import time

CORES = len(os.sched_getaffinity(0))
TICKS = os.sysconf("SC_CLK_TCK")
MOST_FOREIGN = 0.05  # share of the machine
KERNEL_THREAD = 0x00200000  # PF_KTHREAD
PARENT, FLAGS, USER, SYSTEM = 1, 6, 11, 12  # indexes into stat_fields()
SECTORS_WRITTEN = 6  # index into a block device's stat file


def stat_fields(pid: int | str) -> list[str]:
    """The fields of /proc/PID/stat after the command name; none if the process has exited."""
    try:
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
    except (FileNotFoundError, ProcessLookupError):
        return []


def cpu_seconds(pids: list[int]) -> float:
    return sum(int(fields[USER]) + int(fields[SYSTEM]) for fields in map(stat_fields, pids) if fields) / TICKS


def exact_cpu_seconds(pid: int) -> float:
    """From the scheduler's nanoseconds, for loads too small for cpu_seconds(). Threads that have exited do not count."""
    return sum(int(path.read_text().split()[0]) for path in pathlib.Path(f"/proc/{pid}/task").glob("*/schedstat")) / 1e9


def resident_kib(pid: int) -> int:
    lines = pathlib.Path(f"/proc/{pid}/status").read_text().splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith("VmRSS:"))


def device_bytes_written(path: pathlib.Path) -> int | None:
    """By all processes, to the block device that holds `path`. None if its file system has no such device."""
    device = path.stat().st_dev
    statistics = pathlib.Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat")
    return 512 * int(statistics.read_text().split()[SECTORS_WRITTEN]) if statistics.exists() else None


def foreign_cpu_seconds() -> float:
    """Busy time of the machine, without this process, its children and the kernel threads that do their I/O."""
    user, nice, system = map(int, pathlib.Path("/proc/stat").read_text().split()[1:4])
    processes = [fields for name in os.listdir("/proc") if name.isdigit() and (fields := stat_fields(name))]
    own = sum(int(fields[USER]) + int(fields[SYSTEM]) for fields in processes
              if int(fields[PARENT]) == os.getpid() or int(fields[FLAGS]) & KERNEL_THREAD)
    return (user + nice + system - own) / TICKS - sum(os.times()[:4])


class Disturbance:
    """Watches the foreign processes from its construction on."""

    def __init__(self) -> None:
        self.began, self.foreign = time.monotonic(), foreign_cpu_seconds()

    def happened(self) -> bool:
        seconds = max(time.monotonic() - self.began, 1)  # /proc counts in ticks of 10 ms
        return foreign_cpu_seconds() - self.foreign > MOST_FOREIGN * seconds * (os.cpu_count() or 1)
