# SPDX-License-Identifier: Apache-2.0
"""kafka-server-start -daemon."""
import os

from cairn_process import CAIRN, free_port, run
from waiting import wait_until


def test_relative_paths_mean_the_same_as_in_the_foreground(folder):
    listeners = f"PLAINTEXT://127.0.0.1:{free_port()},CONTROLLER://127.0.0.1:{free_port()}"
    (folder / "server.properties").write_text(f"listeners={listeners}\ncairn.http.listener=\nlog.dirs=data\n")
    run(CAIRN, "kafka-server-start", "-daemon", "server.properties", cwd=folder)
    pid = int((folder / "logs/kafkaServer.pid").read_text())
    try:
        wait_until(lambda: (folder / "logs/kafkaServer.ready").read_text().startswith("ready"), "the start of the node")
    finally:
        run(CAIRN, "kafka-server-stop", cwd=folder)
        wait_until(lambda: not os.path.exists(f"/proc/{pid}/exe"), "the end of the node")
    assert (folder / "data/meta.properties").exists()
