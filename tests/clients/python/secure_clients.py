# SPDX-License-Identifier: Apache-2.0
"""confluent-kafka and kafka-python over TLS and SASL: secure_clients.py BOOTSTRAP PROTOCOL MECHANISM CA USER PASSWORD
[TOKEN_URL], where user and password are those of a client of that identity provider. Each writes and reads; a wrong
password is refused, and soon."""
import base64
import json
import sys
import time
import urllib.request

from confluent_kafka import Consumer, KafkaException, Producer
from kafka import KafkaConsumer, KafkaProducer
from kafka.errors import KafkaError
from kafka.net.sasl.oauth import AbstractTokenProvider

bootstrap, protocol, mechanism, authority, user, password, *token_url = sys.argv[1:]


class Tokens(AbstractTokenProvider):
    def __init__(self, secret):
        self.secret = secret

    def token(self):
        if self.secret != password:
            return "made.up.token"
        login = base64.b64encode(f"{user}:{password}".encode()).decode()
        request = urllib.request.Request(*token_url, b"grant_type=client_credentials", {"Authorization": f"Basic {login}"})
        return json.load(urllib.request.urlopen(request))["access_token"]


def confluent(secret):
    settings = {"bootstrap.servers": bootstrap, "security.protocol": protocol}
    if authority:
        settings["ssl.ca.location"] = authority
    if token_url:
        settings |= {"sasl.mechanism": mechanism, "sasl.oauthbearer.method": "oidc", "sasl.oauthbearer.client.id": user,
                     "sasl.oauthbearer.client.secret": secret, "sasl.oauthbearer.token.endpoint.url": token_url[0]}
    elif mechanism:
        settings |= {"sasl.mechanism": mechanism, "sasl.username": user, "sasl.password": secret}
    return settings


def python(secret):
    settings = {"bootstrap_servers": bootstrap, "security_protocol": protocol}
    if authority:
        settings["ssl_cafile"] = authority
    if token_url:
        settings |= {"sasl_mechanism": mechanism, "sasl_oauth_token_provider": Tokens(secret)}
    elif mechanism:
        settings |= {"sasl_mechanism": mechanism, "sasl_plain_username": user, "sasl_plain_password": secret}
    return settings


topic = f"clients-{protocol}-{mechanism}-{time.monotonic_ns()}"
producer = Producer(confluent(password))
failures = []
for i in range(100):
    producer.produce(topic, f"c{i}", on_delivery=lambda error, _: failures.append(error) if error else None)
assert producer.flush(30) == 0 and not failures, failures
other = KafkaProducer(**python(password))
for i in range(100):
    other.send(topic, f"p{i}".encode())
other.flush(30)
other.close()
wanted = {f"{letter}{i}" for letter in "cp" for i in range(100)}

reader = Consumer(confluent(password) | {"group.id": f"g{protocol}{mechanism}", "auto.offset.reset": "earliest"})
reader.subscribe([topic])
read, deadline = set(), time.monotonic() + 30
while read != wanted and time.monotonic() < deadline:
    message = reader.poll(0.5)
    if message and not message.error():
        read.add(message.value().decode())
reader.close()
assert read == wanted, f"confluent-kafka read {len(read)}"
lazy = KafkaConsumer(topic, **python(password), auto_offset_reset="earliest", consumer_timeout_ms=3000)
read = {record.value.decode() for record in lazy}
lazy.close()
assert read == wanted, f"kafka-python read {len(read)}"

if mechanism:
    try:
        Producer(confluent("wrong") | {"log_level": 0}).list_topics(timeout=3)
        raise AssertionError("a wrong password let confluent-kafka in")
    except KafkaException:
        pass
    try:
        KafkaConsumer(**python("wrong"), api_version_auto_timeout_ms=3000).topics()
        raise AssertionError("a wrong password let kafka-python in")
    except KafkaError:
        pass
print("ok", protocol, mechanism)
