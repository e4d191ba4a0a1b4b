# SPDX-License-Identifier: Apache-2.0
"""Runs the programs in testcontainers/, which use the real Kafka modules of Testcontainers.

Each program takes an image and names of cases. For each case it starts a container, produces a record and reads it through a consumer
group. It then prints the name, and the seconds since the call that started the container. The case `empty` only starts a shell.

As a program, this file measures how much longer than `empty` each module takes, with the programs of the current build:

    PYTHONPATH=tests/support ~/.cache/cairn-tests/python/bin/python tests/features/deployment/harnesses.py [LANGUAGE...]
"""
import os
import pathlib
import statistics
import sys

from cairn_process import CACHE, PYTHON, ROOT, run
from container_image import built_image
from waiting import WAIT_SECONDS

SOURCES = pathlib.Path(__file__).resolve().parent / "testcontainers"
FETCHED = {"java": CACHE / "testcontainers-1", "go": CACHE / "testcontainers-go", "node": CACHE / "testcontainers-node/node_modules",
           "python": CACHE / "testcontainers-python"}
TAG = "8.0.0"  # the modules for Node and Python read a version of Confluent's image from the tag
MEASURED = {"java": ["default"], "go": ["default"], "node": ["default", "health"], "python": ["default"]}
ROUNDS = 5


def command_of(language):
    if language == "java":
        version = run("docker", "version", "--format", "{{.Server.APIVersion}}").strip()
        return ["java", f"-Dapi.version={version}", f"-Dwait.seconds={WAIT_SECONDS}", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
                "-cp", f"{FETCHED['java']}/*", SOURCES / "Modules.java"]
    return {"go": [FETCHED["go"]], "node": ["node", SOURCES / "module.cjs"], "python": [PYTHON, SOURCES / "module.py"]}[language]


def run_cases(language, image, cases):
    """Returns the seconds of each case. Fails unless every case reached its goal."""
    # There may be no registry, so disable the helper containers that clean up and that find the engine's address.
    environment = {"TESTCONTAINERS_HOST_OVERRIDE": "127.0.0.1", **os.environ, "TESTCONTAINERS_RYUK_DISABLED": "true",
                   "TESTCONTAINERS_CHECKS_DISABLE": "true", "NODE_PATH": str(FETCHED["node"]),
                   "PYTHONPATH": f"{FETCHED['python']}:{ROOT}/tests/support"}
    lines = [line.split() for line in run(*command_of(language), image, *cases, env=environment, seconds=4 * WAIT_SECONDS).splitlines()]
    assert [line[0] for line in lines] == list(cases), lines
    return [float(line[1]) for line in lines]


def measure(language, image):
    cases = ["empty", *MEASURED[language]]
    seconds = run_cases(language, image, cases * (1 + ROUNDS))[len(cases):]  # the first round loads the harness and the client
    empty, *others = (statistics.median(seconds[index::len(cases)]) for index in range(len(cases)))
    for case, median in zip(MEASURED[language], others):
        print(f"{language:7}{case:8} record {median:.2f} s, empty {empty:.2f} s, difference {median - empty:.2f} s", flush=True)


def main(languages):
    with built_image(f"cairn-harness-times:{TAG}") as image:
        print(f"Medians of {ROUNDS} starts")
        for language in languages or MEASURED:
            measure(language, image)


if __name__ == "__main__":
    main(sys.argv[1:])
