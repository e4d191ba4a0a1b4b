# SPDX-License-Identifier: Apache-2.0
"""Applications on librdkafka that run in threads, for the tests that stage incidents. Underscores in settings stand for dots."""
import contextlib
import itertools
import threading
import time

from confluent_kafka import Consumer, Producer

from command_line import Cli
from waiting import WAIT_SECONDS


class Applications(contextlib.ExitStack):
    """All threads end with the block. An error in one of them fails it."""

    def __init__(self, bootstrap, **settings):
        super().__init__()
        self.cairn, self.ended, self.failures = Cli(bootstrap), threading.Event(), []
        self.common = {"bootstrap_servers": bootstrap} | settings

    def __exit__(self, *error):
        self.ended.set()
        super().__exit__(*error)
        assert not self.failures, self.failures

    def settings(self, client_id, **more):
        named = self.common | {"client_id": client_id} | more
        return {"log_level": 0} | {key.replace("_", "."): value for key, value in named.items()}

    def start(self, body, *arguments):
        def guarded():
            try:
                body(*arguments)
            except Exception as error:  # noqa: BLE001
                self.failures.append(error)
        thread = threading.Thread(target=guarded, daemon=True)
        thread.start()
        self.callback(thread.join, WAIT_SECONDS)

    def repeat(self, action, pause):
        def loop():
            while not self.ended.is_set():
                action()
                self.ended.wait(pause)
        self.start(loop)

    def create(self, topic, partitions=1, records=0, **configs):
        options = [word for key, value in configs.items() for word in ("-c", f"{key.replace('_', '.')}={value}")]
        self.cairn("topic", "create", topic, "--partitions", partitions, *options)
        for partition in range(partitions if records else 0):
            self.cairn("produce", topic, "--partition", partition, stdin="".join(f"{n}\n" for n in range(records)))

    def producer(self, client_id, **settings):
        return Producer(self.settings(client_id, **settings))

    def consumer(self, group, client_id=None, **settings):
        usual = {"group_id": group, "auto_offset_reset": "earliest", "auto_commit_interval_ms": 500, "heartbeat_interval_ms": 300,
                 "fetch_wait_max_ms": 200}
        return Consumer(self.settings(client_id or f"{group}-app", **(usual | settings)))

    def write(self, topic, per_second, record=lambda number: {}, **settings):
        """`record` returns arguments of produce(), such as the partition."""
        def loop():
            producer, began = self.producer(f"{topic}-writer", **settings), time.monotonic()
            for number in itertools.count():
                if self.ended.wait(max(began + number / per_second - time.monotonic(), 0)):
                    break
                producer.produce(topic, **({"value": b"%d" % number} | record(number)))
                producer.poll(0)
            producer.purge()
        self.start(loop)

    def read(self, group, topics, handle=lambda consumer, message: None, client_id=None, **settings):
        """`topics` are names to subscribe to, or TopicPartitions to assign."""
        def loop():
            with contextlib.closing(self.consumer(group, client_id, **settings)) as consumer:
                (consumer.subscribe if isinstance(topics[0], str) else consumer.assign)(topics)
                while not self.ended.is_set():
                    if (message := consumer.poll(0.2)) is not None and not message.error():
                        handle(consumer, message)
        self.start(loop)

    def read_slowly(self, group, topics, per_second, **options):
        self.read(group, topics, lambda *_: self.ended.wait(1 / per_second), **options)

    def crash_on(self, group, topic, is_bad, commits=True, **settings):
        """A consumer that exits at a bad record, and is started again."""
        def run_once():
            with contextlib.closing(self.consumer(group, enable_auto_commit=False, **settings)) as consumer:
                consumer.subscribe([topic])
                while not self.ended.is_set():
                    if (message := consumer.poll(0.2)) is None or message.error():
                        continue
                    if is_bad(message):
                        return
                    if commits:
                        consumer.commit(message, asynchronous=False)
        self.repeat(run_once, 0.3)
