# SPDX-License-Identifier: Apache-2.0
"""confluent-kafka and kafka-python over TLS and SASL: secure_clients.py BOOTSTRAP PROTOCOL MECHANISM CA USER PASSWORD
[TOKEN_URL], where USER and PASSWORD are the credentials of a client of that identity provider. Each library produces and
consumes, and is rejected with a wrong password."""
import base64
import contextlib
import io
import json
import logging
import os
import sys
import time
import urllib.request

from confluent_kafka import Consumer, Producer
from confluent_kafka import KafkaError as ConfluentError
from kafka import KafkaConsumer, KafkaProducer
from kafka.errors import KafkaTimeoutError
from kafka.net.sasl.oauth import AbstractTokenProvider

from limits import WAIT_SECONDS

bootstrap, protocol, mechanism, ca, user, password, *token_url = sys.argv[1:]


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
    if ca:
        settings["ssl.ca.location"] = ca
    if token_url:
        settings |= {"sasl.mechanism": mechanism, "sasl.oauthbearer.method": "oidc", "sasl.oauthbearer.client.id": user,
                     "sasl.oauthbearer.client.secret": secret, "sasl.oauthbearer.token.endpoint.url": token_url[0]}
    elif mechanism:
        settings |= {"sasl.mechanism": mechanism, "sasl.username": user, "sasl.password": secret}
    return settings


def python(secret):
    settings = {"bootstrap_servers": bootstrap, "security_protocol": protocol}
    if ca:
        settings["ssl_cafile"] = ca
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
assert producer.flush(WAIT_SECONDS) == 0 and not failures, failures
other = KafkaProducer(**python(password))
for i in range(100):
    other.send(topic, f"p{i}".encode())
other.flush(WAIT_SECONDS)
other.close()
wanted = {f"{letter}{i}" for letter in "cp" for i in range(100)}

reader = Consumer(confluent(password) | {"group.id": f"g{protocol}{mechanism}", "auto.offset.reset": "earliest"})
reader.subscribe([topic])
read, deadline = set(), time.monotonic() + WAIT_SECONDS
while read != wanted and time.monotonic() < deadline:
    message = reader.poll(0.5)
    if message and not message.error():
        read.add(message.value().decode())
reader.close()
assert read == wanted, f"confluent-kafka read {len(read)}"
reader = KafkaConsumer(topic, **python(password), auto_offset_reset="earliest", consumer_timeout_ms=WAIT_SECONDS * 1000)
read = set()
for record in reader:
    read.add(record.value.decode())
    if read == wanted:
        break
reader.close()
assert read == wanted, f"kafka-python read {len(read)}"

if mechanism:
    errors, deadline = [], time.monotonic() + WAIT_SECONDS
    rejected = Producer(confluent("wrong") | {"log_level": 0, "error_cb": lambda error: errors.append(error.code())})
    rejected.produce(topic, "rejected")
    while ConfluentError._AUTHENTICATION not in errors and time.monotonic() < deadline:
        rejected.poll(0.1)
    assert ConfluentError._AUTHENTICATION in errors and len(rejected), f"confluent-kafka reported {errors} for a wrong password"
    rejected.purge()
    # kafka-python retries until its bootstrap timeout, and reports the cause only in its log. If it reads the error
    # response together with the end of the connection, it reports only the latter.
    log, deadline = io.StringIO(), time.monotonic() + WAIT_SECONDS
    logging.getLogger("kafka").addHandler(logging.StreamHandler(log))
    while not any(cause in log.getvalue() for cause in ("SaslAuthenticationFailedError", "socket disconnected")):
        assert time.monotonic() < deadline, f"kafka-python logged no rejection of a wrong password:\n{log.getvalue()}"
        with contextlib.suppress(KafkaTimeoutError):
            KafkaConsumer(**python("wrong"), bootstrap_timeout_ms=1000).topics()
            raise AssertionError("kafka-python authenticated with a wrong password")
print("ok", protocol, mechanism, flush=True)
os._exit(0)  # OpenSSL's exit handler can free what librdkafka's threads still use
