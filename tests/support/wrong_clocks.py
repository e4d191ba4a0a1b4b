# SPDX-License-Identifier: Apache-2.0
"""Starts a node whose process sees a shifted wall clock. The machine's clock does not change."""
import os
import struct

from cairn_process import BUILD

A_DAY = 86_400
A_MONTH = 30 * A_DAY


def spawn_with_clock(node, seconds_ahead=0):
    """Returns a function that sets the node's clock to so many seconds ahead of the true time."""
    node.directory.mkdir(parents=True, exist_ok=True)
    skew = node.directory / "skew"
    skew.write_bytes(struct.pack("=q", seconds_ahead))
    node.spawn(environment={"LD_PRELOAD": str(BUILD / "tests/libcairn_clock_shim.so"), "CAIRN_CLOCK_SKEW": str(skew),
                            "ASAN_OPTIONS": "verify_asan_link_order=0:" + os.environ.get("ASAN_OPTIONS", "")})

    def set_clock(seconds):
        with open(skew, "r+b") as file:
            file.write(struct.pack("=q", seconds))
    return set_clock


def start_with_clock(node, seconds_ahead=0):
    set_clock = spawn_with_clock(node, seconds_ahead)
    node.await_ready()
    return set_clock
