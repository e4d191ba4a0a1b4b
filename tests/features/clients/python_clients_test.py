#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs python/clients.py (confluent-kafka and kafka-python) against cairnd."""
import pathlib
import sys

HERE = pathlib.Path(__file__).resolve().parent
from cairn_process import PYTHON, run
from clusters import temporary_node
from needs import need_clients

need_clients(PYTHON)
with temporary_node() as node:
    print(run(PYTHON, HERE / "python/clients.py", node.bootstrap, seconds=240))
