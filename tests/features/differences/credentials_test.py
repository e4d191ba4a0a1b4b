# SPDX-License-Identifier: Apache-2.0
"""Routine changes of credentials and certificates, which Cairn applies to running clients sooner than Kafka."""
import pathlib
import time

import pytest

from both_servers import SERVERS, NumberProducer, assert_stored, cluster_of, create
from cairn_process import CAIRN, free_port, run
from protection import PEM_FROM_DIRECTORY, add_all_kinds, tls_secret
from waiting import WAIT_SECONDS

pytestmark = [pytest.mark.long, pytest.mark.seconds(100)]
PROTOCOLS = {"listener_security_protocol_map": ",".join(
    ["CONTROLLER:PLAINTEXT", *(f"{name}:{name}" for name in ("PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"))])}


def alter_user(cluster, *change):
    run(CAIRN, "kafka-configs", "--bootstrap-server", cluster.bootstrap, "--alter", "--entity-type", "users",
        "--entity-name", "app", *change)
    time.sleep(2)


@SERVERS
def test_a_new_password_or_mechanism_leaves_a_running_producer_connected(server):
    """Cairn closes the connections of a removed user."""
    with cluster_of(server, 1, start=False, **PROTOCOLS) as cluster:
        addresses, _ = add_all_kinds(cluster.nodes[0], cluster.directory)
        create(cluster.start(), "t", "1")
        alter_user(cluster, "--add-config", "SCRAM-SHA-256=[password=old]")
        producer = NumberProducer(cluster, "t", bootstrap_servers=addresses["SASL_PLAINTEXT"], security_protocol="SASL_PLAINTEXT",
                                  sasl_mechanism="SCRAM-SHA-256", sasl_username="app", sasl_password="old")
        for change in (("--add-config", "SCRAM-SHA-256=[password=new]"), ("--add-config", "SCRAM-SHA-512=[password=new]"),
                       ("--delete-config", "SCRAM-SHA-256")):
            producer.send(5).flush(WAIT_SECONDS)
            alter_user(cluster, *change)
        assert_stored(cluster, "t", producer.send(5).flush(WAIT_SECONDS))


@SERVERS
def test_clients_connect_while_the_keystore_is_half_written_or_missing(server):
    """Cairn reloads the file when it changes."""
    with cluster_of(server, 1, start=False, **PROTOCOLS) as cluster:
        addresses, trust = add_all_kinds(cluster.nodes[0], cluster.directory)
        create(cluster.start(), "t", "1")
        keystore = pathlib.Path(cluster.nodes[0].settings["ssl.keystore.location"])
        for damage in (lambda: keystore.write_bytes(keystore.read_bytes()[:900]), keystore.unlink):
            damage()
            time.sleep(7)
            producer = NumberProducer(cluster, "t", bootstrap_servers=addresses["SSL"], security_protocol="SSL",
                                      ssl_ca_location=trust["ssl.truststore.location"])
            assert producer.send(1).flush(WAIT_SECONDS) == [0]


@SERVERS
def test_clients_connect_while_mounted_pem_values_are_replaced(server):
    with cluster_of(server, 1, start=False, **PROTOCOLS) as cluster:
        address, mounted = f"127.0.0.1:{free_port()}", cluster.directory / "mounted"
        mounted.mkdir()
        first, second = (tls_secret(cluster.directory / name, "127.0.0.1") for name in ("first", "second"))
        for name, text in first.items():
            (mounted / name).write_text(text)
        node = cluster.nodes[0]
        node.settings |= {key: value.format(mounted) for key, value in PEM_FROM_DIRECTORY.items()} | {"ssl.keystore.type": "PEM"}
        node.settings["listeners"] += f",SSL://{address}"
        if "advertised.listeners" in node.settings:
            node.settings["advertised.listeners"] += f",SSL://{address}"
        create(cluster.start(), "t", "1")
        certificate = mounted / "tls.crt"
        for text in (first["tls.crt"][:300], second["tls.crt"], first["tls.key"]):
            certificate.write_text(text)
            time.sleep(7)
            producer = NumberProducer(cluster, "t", bootstrap_servers=address, security_protocol="SSL",
                                      ssl_ca_location=str(mounted / "ca.crt"))
            assert producer.send(1).flush(WAIT_SECONDS) == [0]
