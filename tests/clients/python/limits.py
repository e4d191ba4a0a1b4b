# SPDX-License-Identifier: Apache-2.0
"""The limit of tests/support/waiting.py, for these programs, which do not have that folder in their path."""
import os

WAIT_SECONDS = int(os.environ.get("CAIRN_WAIT_SECONDS") or 180)
