# SPDX-License-Identifier: Apache-2.0
"""For a module-scoped fixture that configures its nodes before it starts them."""
import contextlib

from clusters import temporary_cluster


@contextlib.contextmanager
def module_cluster(request, size, stops=0, **settings):
    """A cluster that is not started yet. At the end, its first `stops` nodes must exit cleanly after SIGTERM, which also
    runs ASan's leak check. If a test has failed, the ends of the logs are printed instead."""
    failed_before = request.session.testsfailed
    with temporary_cluster(size, start=False, **settings) as cluster:
        yield cluster
        if request.session.testsfailed > failed_before:
            cluster.print_logs()
        else:
            for node in cluster.nodes[:stops]:
                node.stop()
