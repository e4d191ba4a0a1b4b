# SPDX-License-Identifier: Apache-2.0
"""For a test that needs a network or mounts of its own."""
import fcntl
import functools
import json
import os
import pathlib
import shutil
import socket
import struct
import subprocess
import sys

from cairn_process import ROOT
from clusters import temporary_folder
from needs import skip
from waiting import TimedOut

UNSHARE = ["unshare", "--map-root-user", "--net", "--mount"]
INSIDE = "CAIRN_IN_NAMESPACES"
SIOCSIFFLAGS, IFF_UP = 0x8914, 1


def in_namespaces(test):
    """Runs the test in another pytest process, which is root in new user, network and mount namespaces. Its only network
    interface is loopback. The fixtures are set up in both processes, so they must not start nodes."""
    @functools.wraps(test)
    def wrapper(**fixtures):
        if os.environ.get(INSIDE):
            enable_loopback()
            test(**fixtures)
        else:
            run_inside(os.environ["PYTEST_CURRENT_TEST"].removesuffix(" (call)"))
    return wrapper


def enable_loopback():
    assert not pathlib.Path("/proc/net/route").read_text().splitlines()[1:], "this is not a new network namespace"
    with socket.socket() as any_socket:
        fcntl.ioctl(any_socket, SIOCSIFFLAGS, struct.pack("16sH22x", b"lo", IFF_UP))


def run_inside(test_id):
    if not shutil.which("unshare") or subprocess.run([*UNSHARE, "true"], capture_output=True).returncode != 0:
        skip("no user namespaces")
    with temporary_folder() as folder:
        done = subprocess.run([*UNSHARE, sys.executable, "-m", "pytest", "-q", test_id, f"--results={folder / 'results'}"],
                              cwd=ROOT, env=os.environ | {INSIDE: "1"})
        results = json.loads((folder / "results").read_text())
    assert not results["failures"], "the test failed in its namespaces; see its output"
    if results["timeouts"]:
        raise TimedOut(results["timeouts"][0])
    if results["skips"]:
        skip(results["skips"][0])
    assert done.returncode == 0 and results["cases"] == 1, (done.returncode, results)
