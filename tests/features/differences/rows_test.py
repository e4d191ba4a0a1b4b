# SPDX-License-Identifier: Apache-2.0
"""Every documented difference from Kafka has been reviewed."""
import pathlib

from cairn_process import ROOT

LINES = pathlib.Path(__file__).with_name("rows.tsv").read_text().splitlines()
REVIEWS = dict(line.split("\t") for line in LINES if not line.startswith("#"))


def test_the_manual_and_the_reviews_have_the_same_rows():
    section = (ROOT / "docs/COMPATIBILITY.md").read_text().split("\n## Differences from Kafka\n")[1].split("\n## ")[0]
    areas = [line.split(" | ")[0].removeprefix("| ") for line in section.splitlines() if line.startswith("| ")]
    assert [area for area in areas if area != "Area"] == list(REVIEWS)


def test_the_named_workloads_exist():
    for workload in (review for review in REVIEWS.values() if not review.startswith("none: ")):
        path, _, test = workload.partition("::")
        assert f"def {test}" in (ROOT / path).read_text(), workload
