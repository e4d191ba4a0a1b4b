# SPDX-License-Identifier: Apache-2.0
"""The log directories of a node, as it describes them."""
import struct

from wire import DESCRIBE_LOG_DIRS


def directories(client):
    """{path: (error, {(topic, partition)})} by DescribeLogDirs 1."""
    answer = client.call(DESCRIBE_LOG_DIRS, 1, struct.pack(">i", -1))
    answer.take(4)
    found = {}
    for _ in range(answer.number("i")):
        code, path, held = answer.number("h"), answer.string(), set()
        for _ in range(answer.number("i")):
            topic = answer.string()
            for _ in range(answer.number("i")):
                held.add((topic, answer.number("i")))
                answer.take(8 + 8 + 1)
        found[path] = (code, held)
    return found
