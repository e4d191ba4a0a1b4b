# SPDX-License-Identifier: Apache-2.0
"""Measures rows in pairs of runs, in the order A B B A, and starts each shared set-up once."""

import contextlib
import dataclasses
import os
import sys
import time
import traceback
from collections.abc import Generator

import setups
import watch
from results import Result
from rows import Context, Row, Run, Sample, Setup
from servers import Kafka, Server, built_commit


def measure_rows(plan: list[tuple[Row, int]], context: Context, attempts: int) -> Generator[tuple[Row, Result | None], None, None]:
    """Yields each row as soon as it is measured, with None if it failed. After a failure the servers are replaced."""
    ordered = sorted(plan, key=lambda item: (item[0].setup.value, item[0].restarts))
    with contextlib.ExitStack() as stack:
        current: tuple[Setup, bool] | None = None
        for row, pairs in ordered:
            began, result = time.monotonic(), None
            print(f"{row.key}: measuring", file=sys.stderr)
            try:
                if (row.setup, row.cairn_only) != current or row.setup.name.startswith("FRESH"):
                    stack.close()
                    servers = stack.enter_context(setups.running(row.setup, without_kafka(context) if row.cairn_only else context))
                    current = row.setup, row.cairn_only
                result = measure_row(row, servers, context, pairs, 1 if row.restarts else attempts)
            except Exception:
                traceback.print_exc()
                current = None
            print(f"{row.key}: {'done' if result else 'FAILED'} after {time.monotonic() - began:.0f} s", file=sys.stderr)
            yield row, result


def without_kafka(context: Context) -> Context:
    return dataclasses.replace(context, kafka=None)


def measure_row(row: Row, servers: list[Server], context: Context, pairs: int, attempts: int) -> Result:
    result = Result(date=time.strftime("%Y-%m-%d"), cores=watch.CORES, pairs=pairs, samples={server.label: [] for server in servers})
    result.commit = built_commit()
    with contextlib.ExitStack() as stack:
        turns = [(server, stack.enter_context(row.workload(context, server))) for server in servers]
        for server, run in turns:
            if isinstance(server, Kafka):
                result.kafka_version = server.version()
                for _ in range(0 if context.quick else row.warm_up_runs):
                    run()
        for pair in range(pairs):
            for server, run in turns if pair % 2 == 0 else reversed(turns):
                result.samples[server.label].append(run_undisturbed(run, servers, attempts))
    return result


def run_undisturbed(run: Run, servers: list[Server], attempts: int) -> Sample:
    for _ in range(attempts):
        os.sync()  # the writeback of one server must not delay the flushes of the other
        for server in servers:
            server.settle()
        disturbance = watch.Disturbance()
        sample = run()
        sample["disturbed"] = disturbance.happened()
        if not sample["disturbed"]:
            break
    return sample
