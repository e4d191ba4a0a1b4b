# SPDX-License-Identifier: Apache-2.0
"""Finds the ERROR lines of a node that no injected fault explains. The manual says that such a line means lost data or a need to act."""
import re

ERROR_LINE = re.compile(r"\S+ error ", re.IGNORECASE)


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
