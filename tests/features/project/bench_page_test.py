# SPDX-License-Identifier: Apache-2.0
"""How bench/ selects rows and writes the benchmark page, with invented results and no server."""
import argparse
import dataclasses

import pytest

import page
import run
from results import Result, Results

SECTIONS = {section.name: dataclasses.replace(section, chart=None) for section in run.SECTIONS}


def invented(row, kafka=(1, 2, 4), cairn=(3, 4, 4)):
    samples = {label: [{metric.key: value / metric.scale for metric in row.metrics} | {"disturbed": False} for value in values]
               for label, values in (("Kafka", kafka), ("Cairn", cairn))}
    return Result("2000-01-01", 2, len(cairn), samples)


@pytest.fixture
def results(folder):
    results = Results(folder / "results.json")
    results.rows = {row.key: invented(row) for section in SECTIONS.values() for row in section.rows()}
    return results


@pytest.fixture
def markdown(folder):
    return folder / "page.md"


def test_row_keys_are_unique(results):
    assert len(results.rows) == sum(len(section.rows()) for section in SECTIONS.values())


def test_every_section_has_its_region(results, markdown):
    for section in SECTIONS.values():
        run.publish(section, results, markdown)
    assert markdown.read_text().count("Measured on 2000-01-01") == sum(1 for section in SECTIONS.values() if section.published)
    assert markdown.with_name("DETAILS.md").read_text().count("Measured on 2000-01-01") == len(SECTIONS)


def test_the_page_has_only_the_published_rows_and_the_details_have_the_measured_ones(results, markdown):
    del results.rows["stop-leader"]
    assert run.publish(SECTIONS["failover"], results, markdown) == []
    published, details = markdown.read_text(), markdown.with_name("DETAILS.md").read_text()
    assert "| kill -9 of a leader |" in published and "| kill -9 of leader and active controller |" not in published
    assert "| kill -9 of leader and active controller |" in details and "| SIGTERM of the leader |" not in details


def test_ratio_is_the_median_of_the_pairs(results):
    row = SECTIONS["tls"].rows()[0]
    assert "| 2.00 | 4.00 | **2.00** (1.00–3.00) |" in page.table("", [row], results.rows)


def test_a_wide_table_has_one_line_per_row(results):
    rows = SECTIONS["sustained"].tables["At a fixed rate"]
    heading, _, first, *others = page.wide_table("Load", rows, results.rows).splitlines()
    assert heading.startswith("| Load: Kafka / Cairn | Settings | p50, ms |") and len(others) == len(rows) - 1
    assert first.endswith("| 2.00 / 4.00 |  |")  # only another row has the last metric


def test_section_with_a_missing_row_keeps_its_figures(results, markdown):
    run.publish(SECTIONS["startup"], results, markdown)
    before = markdown.read_text()
    del results.rows["restart-clean"]
    assert run.publish(SECTIONS["startup"], results, markdown) == ["restart-clean"]
    assert markdown.read_text() == before


def test_saved_results_give_the_same_page(results, markdown):
    run.publish(SECTIONS["startup"], results, markdown)
    before = markdown.read_text()
    results.save()
    run.publish(SECTIONS["startup"], Results(results.path), markdown)
    assert markdown.read_text() == before


def test_a_whole_key_selects_one_row():
    selected = run.select(argparse.Namespace(section=None, three=False, published=False, only=["full-16k-1"]))
    assert [row.key for _, row in selected] == ["full-16k-1"]


def test_the_hour_is_measured_only_on_request():
    def keys(**options):
        defaults = {"section": None, "three": False, "published": False, "only": None}
        return {row.key for _, row in run.select(argparse.Namespace(**defaults | options))}
    assert "mixed-hour" not in keys() and "steady-100" in keys()
    assert keys(section=["endurance"]) == keys(only=["mixed-hour"]) == {"mixed-hour"}
