# SPDX-License-Identifier: Apache-2.0
"""How bench/ selects rows and writes the benchmark page, with invented results and no server."""
import argparse
import dataclasses
import pathlib
import sys
import tempfile
import unittest

import page
import run
from results import Result, Results

SECTIONS = {section.name: dataclasses.replace(section, chart=None) for section in run.SECTIONS}


def invented(row, kafka=(1, 2, 4), cairn=(3, 4, 4)):
    samples = {label: [{metric.key: value / metric.scale for metric in row.metrics} | {"disturbed": False} for value in values]
               for label, values in (("Kafka", kafka), ("Cairn", cairn))}
    return Result("2000-01-01", 2, len(cairn), samples)


class BenchmarkPage(unittest.TestCase):
    def setUp(self):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.page = directory / "page.md"
        self.results = Results(directory / "results.json")
        self.results.rows = {row.key: invented(row) for section in SECTIONS.values() for row in section.rows()}

    def test_row_keys_are_unique(self):
        self.assertEqual(len(self.results.rows), sum(len(section.rows()) for section in SECTIONS.values()))

    def test_every_section_has_its_region(self):
        for section in SECTIONS.values():
            run.publish(section, self.results, self.page)
        self.assertEqual(self.page.read_text().count("Measured on 2000-01-01"), len(SECTIONS))

    def test_ratio_is_the_median_of_the_pairs(self):
        row = SECTIONS["tls"].rows()[0]
        self.assertIn("| 2.00 | 4.00 | **2.00** (1.00–3.00) |", page.table("", [row], self.results.rows))

    def test_section_with_a_missing_row_keeps_its_figures(self):
        run.publish(SECTIONS["tls"], self.results, self.page)
        before = self.page.read_text()
        del self.results.rows["tls-fetch"]
        self.assertEqual(run.publish(SECTIONS["tls"], self.results, self.page), ["tls-fetch"])
        self.assertEqual(self.page.read_text(), before)

    def test_saved_results_give_the_same_page(self):
        run.publish(SECTIONS["tls"], self.results, self.page)
        before = self.page.read_text()
        self.results.save()
        run.publish(SECTIONS["tls"], Results(self.results.path), self.page)
        self.assertEqual(self.page.read_text(), before)

    def test_a_whole_key_selects_one_row(self):
        selected = run.select(argparse.Namespace(section=None, three=False, only=["produce-one-1"]))
        self.assertEqual([row.key for _, row in selected], ["produce-one-1"])


if __name__ == "__main__":
    unittest.main()
