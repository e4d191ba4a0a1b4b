# SPDX-License-Identifier: Apache-2.0
"""The Kafka classes of Testcontainers start Cairn's image (testcontainers/Modules.java). Needs a Docker engine, Java, and the
jars that scripts/fetch-clients downloads."""
import os
import pathlib

import pytest

from cairn_process import CACHE, run
from container_image import built_image, need_engine
from needs import lacks_client, need_clients, skip

IMAGE = "cairn-testcontainers-test"
JARS = CACHE / "testcontainers-1"
PROGRAM = pathlib.Path(__file__).resolve().parent / "testcontainers/Modules.java"

pytestmark = [pytest.mark.with_clients, pytest.mark.seconds(60)]


def test_each_kafka_module_starts_the_image():
    need_engine()
    need_clients("java")
    if not any(JARS.glob("*.jar")):
        skip(lacks_client("Testcontainers"))
    # There may be no registry, so disable the helper containers that clean up and that find the engine's address.
    environment = {"TESTCONTAINERS_HOST_OVERRIDE": "127.0.0.1", **os.environ, "TESTCONTAINERS_RYUK_DISABLED": "true",
                   "TESTCONTAINERS_CHECKS_DISABLE": "true"}
    version = run("docker", "version", "--format", "{{.Server.APIVersion}}").strip()
    options = (f"-Dapi.version={version}", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-cp", f"{JARS}/*")
    with built_image(IMAGE):
        print(run("java", *options, PROGRAM, IMAGE, env=environment, seconds=600))
