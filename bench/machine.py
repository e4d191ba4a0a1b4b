# SPDX-License-Identifier: Apache-2.0
"""Describes the machine, including the flush latency of the disk that holds the servers' data."""

import json
import os
import pathlib
import platform
import re
import subprocess
import tempfile

import watch
from page import figure
from servers import PROGRAMS


def output(*command: str) -> str:
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout.strip()


def describe() -> str:
    directory = tempfile.gettempdir()
    model = re.search(r"^model name\s*: (.*)", pathlib.Path("/proc/cpuinfo").read_text(), re.MULTILINE)
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") / 2**30
    file_system = output("df", "--output=fstype", directory).split()[-1]
    flush = json.loads(output(str(PROGRAMS / "cairn_floor"), "--directory", directory))
    append, overwrite = (f"{figure(flush[f'{kind}_p50_us'])} µs (p99 {figure(flush[f'{kind}_p99_us'])} µs)"
                         for kind in ("append", "overwrite"))
    return (f"The machine: {watch.CORES} cores ({model[1] if model else platform.machine()}), {memory:.0f} GiB of memory, "
            f"Linux {platform.release().split('-')[0]}, {file_system}.\n"
            f"The median `fdatasync` of 4 KiB takes {append} after an append and {overwrite} after an overwrite.")
