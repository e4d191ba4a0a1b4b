# SPDX-License-Identifier: Apache-2.0
"""Runs tests/clients/python/clients.py, which uses confluent-kafka and kafka-python."""
import importlib.util
import os
import subprocess
import sys

from cairn_process import ROOT
from needs import lacks_client, skip
from waiting import WAIT_SECONDS, TimedOut

PROGRAM = ROOT / "tests/clients/python/clients.py"


def need_python_clients():
    if not importlib.util.find_spec("kafka"):
        skip(lacks_client("kafka-python"))


def run_python_clients(bootstrap):
    done = subprocess.run([sys.executable, PROGRAM, bootstrap], capture_output=True, text=True, timeout=3 * WAIT_SECONDS)
    print(done.stdout, done.stderr)
    if done.returncode == os.EX_TEMPFAIL:
        raise TimedOut(done.stderr.splitlines()[-1])
    assert done.returncode == 0, done.stderr
