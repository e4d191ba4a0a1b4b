# SPDX-License-Identifier: Apache-2.0
"""The Kafka classes of Testcontainers for Java start Cairn's image. Needs a Docker engine, Java, and the jars that
scripts/fetch-clients downloads. harnesses_test.py has the other languages."""
import pytest

from container_image import built_image, need_engine
from harnesses import FETCHED, run_cases
from needs import lacks_client, need_clients, skip

pytestmark = [pytest.mark.with_clients, pytest.mark.staged, pytest.mark.seconds(60)]


def test_each_kafka_module_starts_the_image():
    need_engine()
    need_clients("java")
    if not any(FETCHED["java"].glob("*.jar")):
        skip(lacks_client("Testcontainers"))
    with built_image("cairn-testcontainers-test") as image:
        print(run_cases("java", image, ["default", "confluent", "deprecated-kraft", "deprecated"]))
