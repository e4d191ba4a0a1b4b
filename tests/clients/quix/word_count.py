# SPDX-License-Identifier: Apache-2.0
"""Counts the keys of the topic "words" into "counts" with Quix Streams, exactly once. Arguments: bootstrap servers, state directory."""
import sys

from quixstreams import Application


def count(_, state):
    state.set("total", state.get("total", 0) + 1)
    return str(state.get("total"))


application = Application(sys.argv[1], consumer_group="counter", state_dir=sys.argv[2], processing_guarantee="exactly-once",
                          auto_offset_reset="earliest", commit_interval=0.2, loglevel="WARNING")
words = application.topic("words", value_deserializer="str")
application.dataframe(words).apply(count, stateful=True).to_topic(application.topic("counts", value_serializer="str"))
application.run()
