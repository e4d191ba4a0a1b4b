#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Testcontainers' own classes for Kafka start our image (testcontainers/Modules.java). Needs an engine, Java,
and the jars that scripts/fetch-clients brings."""
import os
import pathlib
import shutil
import sys

from cairn_process import CACHE, run
from needs import skip
from container_image import built_image, need_engine

IMAGE = "cairn-testcontainers-test"
JARS = CACHE / "testcontainers-1"
PROGRAM = pathlib.Path(__file__).resolve().parent / "testcontainers/Modules.java"


def main():
    need_engine()
    if not shutil.which("java") or not any(JARS.glob("*.jar")):
        skip("no java, or not the jars (scripts/test --with-clients brings both)")
    # Nothing but our image is to be had here: no helper that removes what a dead test leaves, and none that looks
    # for the address of the engine.
    environment = {"TESTCONTAINERS_HOST_OVERRIDE": "127.0.0.1", **os.environ, "TESTCONTAINERS_RYUK_DISABLED": "true",
                   "TESTCONTAINERS_CHECKS_DISABLE": "true"}
    version = run("docker", "version", "--format", "{{.Server.APIVersion}}").strip()
    options = (f"-Dapi.version={version}", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-cp", f"{JARS}/*")
    with built_image(IMAGE):
        print(run("java", *options, PROGRAM, IMAGE, env=environment, seconds=600))


if __name__ == "__main__":
    main()
