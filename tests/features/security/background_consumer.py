# SPDX-License-Identifier: Apache-2.0
"""`cairn consume` in the background, for tests of connections that stay open."""
import contextlib
import subprocess

from cairn_process import CAIRN


@contextlib.contextmanager
def consuming(properties, bootstrap, topic, output):
    """Yields the process, which writes the records to the file `output`."""
    with open(output, "w") as file:
        process = subprocess.Popen([CAIRN, "--command-config", properties, "-b", bootstrap, "consume", topic, "--from-beginning"],
                                   stdout=file)
    try:
        yield process
    finally:
        process.kill()
        process.wait()
