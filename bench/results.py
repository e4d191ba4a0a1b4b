# SPDX-License-Identifier: Apache-2.0
"""The raw results, kept as JSON so that the page can be redrawn and a single row can be measured again."""

import dataclasses
import json
import pathlib
import statistics
from dataclasses import dataclass

from rows import Metric, Sample


@dataclass
class Result:
    """Of one row."""
    date: str
    cores: int
    pairs: int
    samples: dict[str, list[Sample]]  # by server, one per pair
    kafka_version: str = ""
    commit: str = ""

    def values(self, label: str, metric: Metric) -> list[float]:
        return [sample[metric.key] * metric.scale for sample in self.samples.get(label, []) if metric.key in sample]

    def median(self, label: str, metric: Metric) -> float | None:
        values = self.values(label, metric)
        return statistics.median(values) if values else None

    def ratios(self, label: str, base: str, metric: Metric) -> list[float]:
        """One per pair."""
        return [value / other for value, other in zip(self.values(label, metric), self.values(base, metric)) if other > 0]

    def disturbed(self, label: str) -> bool:
        return any(sample["disturbed"] for sample in self.samples.get(label, []))


class Results:
    def __init__(self, path: pathlib.Path) -> None:
        self.path = path
        saved = json.loads(path.read_text()) if path.exists() else {}
        self.machine: str = saved.get("machine", "")
        self.rows = {key: Result(**fields) for key, fields in saved.get("rows", {}).items()}

    def save(self) -> None:
        self.path.parent.mkdir(parents=True, exist_ok=True)
        rows = {key: dataclasses.asdict(result) for key, result in self.rows.items()}
        temporary = self.path.with_suffix(".tmp")
        temporary.write_text(json.dumps({"machine": self.machine, "rows": rows}, indent=1))
        temporary.replace(self.path)
