# SPDX-License-Identifier: Apache-2.0
"""The types that describe the benchmark page: a section has tables, a table has rows, a row has metrics."""

import dataclasses
import enum
from collections.abc import Callable, Container
from contextlib import AbstractContextManager
from dataclasses import dataclass

from servers import Server

README_PAIRS = 5  # of each row that the README quotes

Sample = dict[str, float]  # the result of one run against one server


@dataclass(frozen=True)
class Context:
    """What a workload needs to know about the invocation."""
    kafka: str | None  # the command of --with-kafka
    quick: bool
    lasting_seconds: float = 60  # of each run of a lasting load

    def size(self, full: int) -> int:
        """A number of bytes, records or partitions."""
        return max(1, full // 10) if self.quick else full

    def seconds(self, full: float) -> float:
        return full / 3 if self.quick else full


Run = Callable[[], Sample]
# Entering prepares one server and gives the function that measures it once. Leaving removes what was written.
Workload = Callable[[Context, Server], AbstractContextManager[Run]]


class Setup(enum.Enum):
    """The servers of a row, in the order of measurement. Rows share a set-up unless its name begins with FRESH."""
    ONE_NODE = enum.auto()
    THREE_NODES = enum.auto()
    TLS = enum.auto()
    SHORT_RETENTION = enum.auto()  # checked every second
    SEPARATE_VOLUMES = enum.auto()  # a file system for each server, which no other process flushes
    LIMITED_VOLUME = enum.auto()
    ADDED_MILLISECOND = enum.auto()  # for each flush
    SLOW_NODE = enum.auto()  # 2 ms more for each flush, beside Cairn on the plain disk
    SLOW_THREE_NODES = enum.auto()
    SLOW_THREE_SHARDS = enum.auto()  # on each of three nodes
    EIGHT_SHARDS = enum.auto()  # beside one shard
    EIGHT_SHARDS_LIMITED = enum.auto()
    SHARDS = enum.auto()
    FRESH_CONSOLE = enum.auto()
    FRESH_IDLE_STORE = enum.auto()  # beside a node without remote storage
    FRESH_NODE = enum.auto()
    FRESH_EIGHT_SHARDS = enum.auto()
    FRESH_THREE_NODES = enum.auto()
    FRESH_FOUR_NODES = enum.auto()
    FRESH_FAULTY_DISKS = enum.auto()  # three nodes, each on a LoopDisk

    @property
    def nodes(self) -> int:
        if self is Setup.FRESH_FOUR_NODES:
            return 4
        return 3 if "THREE" in self.name or self is Setup.FRESH_FAULTY_DISKS else 1


@dataclass(frozen=True)
class Metric:
    key: str  # in a Sample
    label: str  # with the unit
    scale: float = 1
    compared: bool = True  # has a ratio


@dataclass(frozen=True)
class Row:
    key: str  # in the saved results
    title: str
    settings: str
    setup: Setup
    workload: Workload
    metrics: list[Metric]
    warm_up_runs: int = 1  # of Kafka, discarded
    restarts: bool = False  # stops nodes, so it follows the other rows of its set-up, and no run is repeated
    cairn_only: bool = False
    once: bool = False  # leaves its servers unusable, so it has one pair whatever --pairs says
    pairs: int | None = None  # instead of the section's


@dataclass(frozen=True)
class Panel:
    """One metric of some rows, as pairs of bars."""
    title: str
    metric: Metric
    bars: dict[str, str]  # row key by axis label


@dataclass(frozen=True)
class Chart:
    name: str  # of the file
    description: str
    panels: list[list[Panel]]


@dataclass(frozen=True)
class Timeline:
    """Metrics of Cairn by minute. The key of a minute's value is the metric's key, an underscore and the minute."""
    name: str  # of the file
    description: str
    row: str  # its key
    metrics: list[Metric]


@dataclass(frozen=True)
class Section:
    name: str  # of --section and of the page's markers
    tables: dict[str, list[Row]]  # by the heading of the first column
    pairs: int = 3
    chart: Chart | Timeline | None = None
    wide: bool = False  # its tables have a column per metric, and no ratios
    on_request: bool = False  # measured only if --section or --only names it
    published: tuple[str, ...] = ()  # the keys of the rows on docs/BENCHMARKS.md; the page of details has all rows

    def rows(self) -> list[Row]:
        return [row for rows in self.tables.values() for row in rows]

    def only(self, keys: Container[str]) -> "Section":
        """With these rows, and without the tables that have none of them."""
        tables = {heading: [row for row in rows if row.key in keys] for heading, rows in self.tables.items()}
        return dataclasses.replace(self, tables={heading: rows for heading, rows in tables.items() if rows})
