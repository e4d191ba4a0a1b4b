# SPDX-License-Identifier: Apache-2.0
"""Reads /metrics of a node."""
import http.client
import re
import urllib.request

from waiting import WAIT_SECONDS


def metrics(node):
    """Every line of a node: {name: {labels: value}}, with labels as they are printed."""
    with urllib.request.urlopen(f"http://127.0.0.1:{node.http_port}/metrics", timeout=WAIT_SECONDS) as response:
        text = response.read().decode()
    found = {}
    for name, labels, value in re.findall(r"^([a-z_]\w*)(?:\{(.*)\})? (\S+)$", text, re.M):
        found.setdefault(name, {})[labels] = float(value)
    return found


def metric(node, name, seconds=WAIT_SECONDS):
    """A metric without labels. None if the node does not respond, or does not have it."""
    try:
        with urllib.request.urlopen(f"http://127.0.0.1:{node.http_port}/metrics", timeout=seconds) as response:
            text = response.read().decode()
    except (OSError, http.client.HTTPException):  # the node may be killed during its response
        return None
    found = re.search(rf"^{name} (\d+)", text, re.M)
    return int(found[1]) if found else None


def is_active(node):
    """The limit is short, so that a paused node does not block the search for the active controller."""
    return metric(node, "kafka_controller_kafkacontroller_activecontrollercount", seconds=5) == 1


def active_of(nodes):
    active = [node for node in nodes if is_active(node)]
    return active[0] if len(active) == 1 else None
