# SPDX-License-Identifier: Apache-2.0
"""Finds the ERROR lines of a node. Such a line means that data was lost or that the operator must act. No fault of the soak test
destroys flushed data, so none explains such a line."""
import re

ERROR_LINE = re.compile(r"\S+ error ")


class ErrorLines:
    def __init__(self):
        self.positions = {}

    def take(self, node):
        """The lines since the last call."""
        if not node.log.exists():
            return []
        with node.log.open("rb") as log:
            log.seek(self.positions.get(node.id, 0))
            complete, newline, _ = log.read().rpartition(b"\n")
        self.positions[node.id] = self.positions.get(node.id, 0) + len(complete + newline)
        return [f"node {node.id} logged: {line}" for line in complete.decode(errors="replace").splitlines() if ERROR_LINE.match(line)]
