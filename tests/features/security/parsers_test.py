# SPDX-License-Identifier: Apache-2.0
"""Cairn reads JAAS lines, JAAS files, principal mapping rules and properties as Kafka's own parsers do, or rejects them.

parse.cpp and tests/clients/kafka/Parse.java each read one case a line: its kind, then its fields. Each prints one line a case:
"refused", or "read" and the fields of the result. A field is an "x" and its UTF-8 in hexadecimal."""
import pytest

from cairn_process import BUILD, ROOT, run
from clusters import temporary_folder
from kafka_process import java
from needs import need_jars
from parser_cases import DIFFERENT, EXTENSIONS, REJECTED, SAME, random_cases

RANDOM_ROUNDS = 3000

pytestmark = [pytest.mark.with_clients, pytest.mark.seconds(15)]


def parse_with(command, cases):
    lines = "".join(" ".join([kind, *("x" + field.encode().hex() for field in fields)]) + "\n" for kind, *fields in cases)
    outputs = [line.split() for line in run(*command, stdin=lines).splitlines()]
    return [[bytes.fromhex(field[1:]).decode() for field in fields] if verdict == "read" else None for verdict, *fields in outputs]


@pytest.fixture(scope="module")
def results():
    """Java's and Cairn's result of every case; None where one rejects it."""
    need_jars()
    cases = [*SAME, *REJECTED, *EXTENSIONS, *DIFFERENT, *random_cases(RANDOM_ROUNDS)]
    with temporary_folder() as folder:
        theirs = parse_with(java(ROOT / "tests/clients/kafka/Parse.java", folder / "input"), cases)
    return dict(zip(cases, zip(theirs, parse_with([BUILD / "bin/cairn_parse"], cases), strict=True), strict=True))


def expect(results, cases, holds):
    wrong = [case for case in dict.fromkeys(cases) if not holds(case, *results[case])]
    for case in wrong[:100]:
        print(f"{case!r}: Java {results[case][0]!r}, Cairn {results[case][1]!r}")
    print(f"{len(set(cases))} cases, of which Java reads {sum(results[case][0] is not None for case in set(cases))}")
    assert not wrong, f"{len(wrong)} cases differ"


def test_both_give_the_same_result(results):
    expect(results, SAME, lambda _, theirs, ours: theirs == ours)


def test_unsupported_input_is_rejected(results):
    expect(results, REJECTED, lambda _, theirs, ours: theirs is not None and ours is None)


def test_extensions_and_differences_are_the_listed_ones(results):
    listed = {case: (None, ours) for case, ours in EXTENSIONS.items()} | DIFFERENT
    expect(results, listed, lambda case, *both: both == listed[case])


def test_random_input_that_java_reads_is_not_misread(results):
    cases = list(random_cases(RANDOM_ROUNDS))
    expect(results, cases, lambda _, theirs, ours: None in (theirs, ours) or theirs == ours)
    for kind in {case[0] for case in cases}:
        assert sum(None not in results[case] for case in cases if case[0] == kind) > 100, f"few {kind} cases are valid"
