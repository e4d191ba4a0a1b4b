# SPDX-License-Identifier: Apache-2.0
"""An S3 server with the latency of AWS, and optionally its rate per connection, in a process of its own. It keeps the objects in
memory and verifies no signature, so that it takes neither the disk nor much CPU time from the brokers."""

import concurrent.futures
import contextlib
import http.client
import json
import math
import multiprocessing
import threading
import time
from collections.abc import Iterator
from typing import Any

from protocol import s3_mock

DELAY_SECONDS = 0.1
CONNECTIONS, RANGE_BYTES = 10, 8 << 20  # the defaults of the AWS CLI
STATISTICS = "statistics"  # a key that the server answers itself


class TrustingHandler(s3_mock.Handler):
    def reject(self, *_: object) -> None:
        return None


class SlowServer(s3_mock.S3Mock):
    def __init__(self, delay: float, bytes_per_second: float) -> None:
        super().__init__(TrustingHandler)
        self.delay, self.bytes_per_second, self.page_size = delay, bytes_per_second, 1000

    def serve(self, method: str, key: str, query: dict[str, str], span: str | None, body: bytes) -> Any:
        """A connection carries one request at a time, so a pause for each body limits its rate."""
        time.sleep(len(body) / self.bytes_per_second)
        status, content, headers = super().serve(method, key, query, span, body)
        time.sleep(len(content) / self.bytes_per_second)
        return status, content, headers

    def download(self, key: str, span: str | None) -> Any:
        if key == STATISTICS:
            sizes = {name: len(content) for name, content in list(self.objects.items())}
            segments = {name: size for name, size in sizes.items() if name.endswith(".log")}
            return 200, json.dumps({"sent_bytes": self.sent_bytes, "stored_bytes": sum(sizes.values()), "segments": segments}).encode(), {}
        return super().download(key, span)


class SlowStore:
    def __init__(self, port: int, url: str) -> None:
        self.port, self.url, self.local = port, url, threading.local()
        self.settings = {"cairn.remote.storage.url": url, "cairn.remote.storage.access.key.id": s3_mock.KEY_ID,
                         "cairn.remote.storage.secret.access.key": s3_mock.SECRET}

    def get(self, key: str, **headers: str) -> bytes:
        if not hasattr(self.local, "connection"):
            self.local.connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=60)
        self.local.connection.request("GET", f"/{s3_mock.BUCKET}/{key}", headers=headers)
        return bytes(self.local.connection.getresponse().read())

    def statistics(self) -> dict[str, Any]:
        return dict(json.loads(self.get(STATISTICS)))

    def plain_mb_per_s(self) -> float:
        """Downloads all segments, in parallel ranges."""
        ranges = [(key, first) for key, size in self.statistics()["segments"].items() for first in range(0, size, RANGE_BYTES)]
        began = time.monotonic()
        with concurrent.futures.ThreadPoolExecutor(CONNECTIONS) as pool:
            received = sum(pool.map(lambda one: len(self.get(one[0], range=f"bytes={one[1]}-{one[1] + RANGE_BYTES - 1}")), ranges))
        return received / 1e6 / (time.monotonic() - began)


@contextlib.contextmanager
def running(delay: float = DELAY_SECONDS, bytes_per_second: float = math.inf) -> Iterator[SlowStore]:
    server = SlowServer(delay, bytes_per_second)
    process = multiprocessing.get_context("fork").Process(target=server.serve_forever, daemon=True)
    process.start()
    try:
        yield SlowStore(server.server_port, server.url)
    finally:
        process.kill()
        process.join()
        server.server_close()
