# SPDX-License-Identifier: Apache-2.0
"""A node with a console, beside a schema registry."""
import base64
import contextlib

from confluent_kafka import Producer

import wire
from command_line import Cli
from console_client import Console
from findings import ALONE
from module_cluster import module_cluster
from schema_registry import schema_registry
from waiting import WAIT_SECONDS

ORDER = {"type": "record", "name": "Order", "fields": [
    {"name": "n", "type": "int"}, {"name": "s", "type": ["null", "string"], "default": None}]}
CREDENTIALS = "reader:p@ss/word"


class Site:
    def __init__(self, node, registry):
        self.node, self.registry, self.console = node, registry, Console(node.http_port)
        self.cairn = Cli(node.bootstrap, "-X", f"basic.auth.user.info={CREDENTIALS}")
        self.plain = Cli(node.bootstrap)

    def write(self, topic, *records):
        """A record is a value, or the arguments of produce()."""
        self.plain("topic", "create", topic)
        producer = Producer({"bootstrap.servers": self.node.bootstrap, "message.max.bytes": 2_000_000})
        for record in records:
            producer.produce(topic, **(record if isinstance(record, dict) else {"value": record}))
        assert producer.flush(WAIT_SECONDS) == 0

    def consume(self, topic, *options):
        return self.cairn.attempt("consume", topic, "--exit", "--schema-registry", self.registry.url, *options)

    def produce(self, topic, lines, *options):
        return self.cairn.attempt("produce", topic, "--schema-registry", self.registry.url, *options, stdin=lines)

    def in_console(self, topic, part="value"):
        """What the console knows of each record's schema."""
        return [(one[part] or {}).get("schema") for page in self.console.browse(topic, from_="oldest") for one in page["items"]]

    def stored(self, topic):
        with contextlib.closing(wire.Client(self.node.bootstrap)) as client:
            return [value for _, value in client.read_all(topic)]


@contextlib.contextmanager
def site_beside(request, registry):
    with module_cluster(request, 1, stops=1, **ALONE, cairn_console_schema_registry_url=registry.url,
                        cairn_console_schema_registry_basic_auth_user_info=CREDENTIALS) as cluster:
        node = cluster.nodes[0]
        node.settings["cairn.http.listener"] = f"127.0.0.1:{node.http_port}"
        cluster.start()
        yield Site(node, registry)


@contextlib.contextmanager
def site_with_mock(request):
    with schema_registry() as registry, site_beside(request, registry) as site:
        registry.authorization = "Basic " + base64.b64encode(CREDENTIALS.encode()).decode()
        yield site
