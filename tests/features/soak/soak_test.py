# SPDX-License-Identifier: Apache-2.0
"""All features together, under faults, for a long time. CAIRN_SECONDS sets how long the faults last, and CAIRN_SEED which ones
occur. Retention runs every five minutes by default, so a run of less than 20 minutes can fail for a lack of progress.
Pass -s to pytest to follow the run. A failed run keeps its folder."""
import os
import random
import time

import pytest
from soak_audit import Audit
from soak_cluster import SIZE, SoakCluster
from soak_faults import KINDS, Faults
from soak_growth import find_growth
from soak_monitor import SAMPLE_SECONDS, Monitor
from soak_progress import find_missing_faults, find_stalls, measure_progress
from soak_violations import Violations, report
from soak_workload import Workload

from findings import repeating

SECONDS = float(os.environ.get("CAIRN_SECONDS", 1800))
SEED = int(os.environ.get("CAIRN_SEED", 1))
SPARED_FROM, SPARED_UNTIL = 0.2, 0.85  # the part of the run in which the first node keeps its process


def inject_faults(cluster, workload):
    faults, violations, began, progress = Faults(cluster, workload, SEED), cluster.violations, time.monotonic(), {}
    for period, end in (("the first half", 0.5), ("the second half", 1)):
        while (elapsed := (time.monotonic() - began) / SECONDS) < end:
            faults.spared = cluster.nodes[0] if SPARED_FROM < elapsed < SPARED_UNTIL else None
            faults.inject_next()
            faults.rest()
            workload.check_backup()
        cluster.await_health()
        with violations.noting(f"the progress in {period}"):
            before, progress = progress, measure_progress(cluster, workload, faults)
            report(f"after {period}: {progress}; faults: {dict(faults.counts)}")
            violations.note(*find_stalls(before, progress, period))
    violations.note(*find_missing_faults(KINDS, faults.counts))


@pytest.mark.long
@pytest.mark.seconds(1800)
def test_all_features_work_together_under_faults(folder):
    report(f"seed {SEED}, {SECONDS:.0f} s, in {folder}")
    random.seed(SEED)  # for the writes that a power loss keeps
    violations = Violations()
    with SoakCluster(folder, violations) as cluster, Workload(cluster.start(), SEED) as workload:
        workload.start()
        monitor = Monitor(cluster, workload.producer)
        with repeating(monitor.step, SAMPLE_SECONDS):
            inject_faults(cluster, workload)
        violations.note(*find_growth(monitor.samples, SIZE))
        Audit(cluster, workload).run()
        monitor.check_logs()
    if violations.found and not os.environ.get("CAIRN_KEEP"):
        report(f"kept {folder.rename(f'{folder}-kept')}")
    violations.assert_none()
