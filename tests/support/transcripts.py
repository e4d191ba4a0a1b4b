# SPDX-License-Identifier: Apache-2.0
"""Stored responses of Apache Kafka, so that a comparison does not have to start it. scripts/test --all sets
CAIRN_REFRESH_TRANSCRIPTS=1, which records each transcript again."""
import ast
import os

import pytest

from cairn_process import ROOT
from kafka_process import VERSION

FOLDER = ROOT / "tests/transcripts"


def literal(value):
    """Like repr(), but with sets in a fixed order."""
    if isinstance(value, dict):
        return "{" + ", ".join(f"{literal(key)}: {literal(one)}" for key, one in value.items()) + "}"
    if isinstance(value, list):
        return "[" + ", ".join(map(literal, value)) + "]"
    if isinstance(value, tuple):
        return "(" + ", ".join(map(literal, value)) + ("," if len(value) == 1 else "") + ")"
    if isinstance(value, set) and value:
        return "{" + ", ".join(sorted(map(literal, value))) + "}"
    return repr(value)


def kafka_transcript(name, record):
    """Kafka's responses as {case: response}. `record()` obtains them from a real Kafka; they must be Python literals
    without anything that changes between runs. A refresh that changes the file fails the test, so that it is reviewed."""
    path = FOLDER / f"{name}.txt"
    stored = ast.literal_eval(path.read_text(encoding="utf-8")) if path.exists() else None
    if not os.environ.get("CAIRN_REFRESH_TRANSCRIPTS"):
        assert stored is not None, f"{path} is missing: run this test with CAIRN_REFRESH_TRANSCRIPTS=1"
        return stored
    recorded = record()
    if recorded != stored:
        rows = "".join(f"{literal(case)}: {literal(response)},\n" for case, response in recorded.items())
        FOLDER.mkdir(exist_ok=True)
        heading = f"# Responses of Apache Kafka {VERSION}. CAIRN_REFRESH_TRANSCRIPTS=1 records them.\n"
        path.write_text(f"{heading}{{\n{rows}}}\n", encoding="utf-8")
        if stored is not None:
            pytest.fail(f"Kafka's responses differ from {path}, which was rewritten: review and commit the change")
    return recorded


def assert_same_as_kafka(cairn, kafka, deliberate=None):
    """`deliberate` pins both responses of each deliberate difference: {case: (Cairn's, Kafka's)}."""
    assert cairn.keys() == kafka.keys(), f"the cases differ from the transcript's: {cairn.keys() ^ kafka.keys()}"
    different = {case: (cairn[case], kafka[case]) for case in kafka if cairn[case] != kafka[case]}
    deliberate = deliberate or {}
    wrong = [f"{case}\n  Cairn  {cairn.get(case)!r}\n  Kafka  {kafka.get(case)!r}\n  pinned {deliberate.get(case)!r}"
             for case in different | deliberate if different.get(case) != deliberate.get(case)]
    assert not wrong, "\n".join(wrong)
