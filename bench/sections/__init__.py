# SPDX-License-Identifier: Apache-2.0
"""One module for each section of docs/BENCHMARKS.md. Each defines SECTION."""
