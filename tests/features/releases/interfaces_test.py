# SPDX-License-Identifier: Apache-2.0
"""Today's programs have each command, flag, key, metric, route and JSON field that store_release.py found in a release's."""
import json

import pytest

from cairn_process import CAIRN, ROOT
from interfaces import file_of, interfaces_of
from released import BACKED_UP
from waiting import poll

pytestmark = pytest.mark.seconds(10)


def test_no_released_name_is_missing(folder):
    released = {}
    for commit in BACKED_UP:
        for subject, names in json.loads(file_of(commit).read_text()).items():
            released.setdefault(subject, set()).update(names)
    with interfaces_of(CAIRN.parent, ROOT, folder) as (today, metrics):
        served = today["metrics"] = set()
        poll(lambda: served.update(metrics()) or released["metrics"] <= served)
    assert released.keys() - today.keys() == set()
    assert {subject: names - today[subject] for subject, names in released.items() if names - today[subject]} == {}
