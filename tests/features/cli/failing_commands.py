# SPDX-License-Identifier: Apache-2.0
"""For commands that must fail."""
import contextlib
import socket


def failure(cli, *words, code=1):
    """Both outputs of a command that must exit with `code`."""
    done = cli.attempt(*words)
    assert done.returncode == code, f"{words} exited with {done.returncode}:\n{done.stdout}\n{done.stderr}"
    return done.stdout + done.stderr


@contextlib.contextmanager
def closed_address():
    """An address that rejects connections. No other program can take it meanwhile."""
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        yield f"127.0.0.1:{closed.getsockname()[1]}"
