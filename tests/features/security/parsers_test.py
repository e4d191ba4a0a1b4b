#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Cairn reads JAAS lines, JAAS files, principal mapping rules and properties as Kafka's own parsers do, or refuses them.

parse.cpp and kafka/Parse.java each read one case a line: its kind, then its fields. Each prints one line a case: "refused", or
"read" and the fields of the result. A field is an "x" and its UTF-8 in hexadecimal."""
import functools
import pathlib
import sys

HERE = pathlib.Path(__file__).resolve().parent
from cairn_process import BUILD, run
from checks import run_checks
from kafka_process import java
from needs import need_jars
from parser_cases import DIFFERENT, EXTENSIONS, REFUSED, SAME, random_cases

RANDOM = list(random_cases(3000))


def ask(command, cases):
    lines = "".join(" ".join([kind, *("x" + field.encode().hex() for field in fields)]) + "\n" for kind, *fields in cases)
    answers = [line.split() for line in run(*command, stdin=lines).splitlines()]
    return [[bytes.fromhex(field[1:]).decode() for field in fields] if verdict == "read" else None for verdict, *fields in answers]


@functools.cache
def results(folder):
    """Java's and Cairn's result of every case; None where one refuses it."""
    cases = [*SAME, *REFUSED, *EXTENSIONS, *DIFFERENT, *RANDOM]
    theirs, ours = ask(java(HERE / "kafka/Parse.java", folder / "input"), cases), ask([BUILD / "bin/cairn_parse"], cases)
    return dict(zip(cases, zip(theirs, ours, strict=True), strict=True))


def expect(folder, cases, holds):
    found = results(folder)
    wrong = [case for case in dict.fromkeys(cases) if not holds(case, *found[case])]
    for case in wrong[:100]:
        print(f"{case!r}: Java {found[case][0]!r}, Cairn {found[case][1]!r}")
    print(f"{len(set(cases))} cases, of which Java reads {sum(found[case][0] is not None for case in set(cases))}")
    assert not wrong, f"{len(wrong)} cases differ"


def both_give_the_same_result(folder):
    expect(folder, SAME, lambda _, theirs, ours: theirs == ours)


def unsupported_input_is_refused(folder):
    expect(folder, REFUSED, lambda _, theirs, ours: theirs is not None and ours is None)


def extensions_and_differences_are_the_listed_ones(folder):
    listed = {case: (None, ours) for case, ours in EXTENSIONS.items()} | DIFFERENT
    expect(folder, listed, lambda case, *both: both == listed[case])


def random_input_that_java_reads_is_not_misread(folder):
    expect(folder, RANDOM, lambda _, theirs, ours: None in (theirs, ours) or theirs == ours)
    for kind in {case[0] for case in RANDOM}:
        assert sum(None not in results(folder)[case] for case in RANDOM if case[0] == kind) > 100, f"few {kind} cases are valid"


if __name__ == "__main__":
    need_jars()
    run_checks(both_give_the_same_result, unsupported_input_is_refused, extensions_and_differences_are_the_listed_ones,
               random_input_that_java_reads_is_not_misread)
