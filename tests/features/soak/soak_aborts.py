# SPDX-License-Identifier: Apache-2.0
"""A transactional producer that aborts all its transactions, some of them after a segment has rolled. It writes between the
copiers' records, so the audit of the copies fails if one of its records becomes visible."""
import logging
import random

import confluent_kafka
from soak_producer import RECONNECTING, random_key
from soak_topics import COPIED, PARTITIONS

ABORT_SHARE, TIMEOUT_SECONDS = 0.1, 30


class AbortingProducer:
    def __init__(self, cluster, seed):
        self.settings = RECONNECTING | {"bootstrap.servers": cluster.bootstrap, "transactional.id": "aborts"}
        self.dice, self.client, self.aborts = random.Random(seed), None, 0

    def step(self):
        try:
            self.write_or_abort()
        except confluent_kafka.KafkaException:
            self.close()  # the next producer fences this one, which aborts its transaction

    def write_or_abort(self):
        if self.client is None:
            self.client = confluent_kafka.Producer(self.settings, logger=logging.Logger("aborts", logging.CRITICAL))
            self.client.init_transactions(TIMEOUT_SECONDS)
            self.client.begin_transaction()
        self.client.produce(self.dice.choice(list(COPIED)), "aborted", random_key(self.dice), self.dice.randrange(PARTITIONS))
        self.client.poll(0)
        if self.dice.random() < ABORT_SHARE:
            self.client.abort_transaction(TIMEOUT_SECONDS)
            self.aborts += 1
            self.client.begin_transaction()

    def finish(self):
        """Leaves no transaction open."""
        self.close()
        self.step()
        assert self.client is not None, "the producer cannot get a new epoch"
        self.client.abort_transaction(TIMEOUT_SECONDS)

    def close(self):
        if self.client is not None:
            self.client.purge()
        self.client = None
