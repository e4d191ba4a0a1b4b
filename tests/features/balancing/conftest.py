# SPDX-License-Identifier: Apache-2.0
"""The fixture that runs a test with each of two client libraries."""
import pytest

from needs import need_jars
from steady_clients import JAVA, LIBRDKAFKA


@pytest.fixture(params=[LIBRDKAFKA, pytest.param(JAVA, marks=[pytest.mark.with_clients, pytest.mark.staged])])
def library(request):
    if request.param == JAVA:
        need_jars()
    return request.param
