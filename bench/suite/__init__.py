# SPDX-License-Identifier: Apache-2.0
"""The experiments behind tools/report and tools/bench-compare (docs/internals/report.md)."""
from . import speed, daily_use, kernels, growth, ageing, faults, services  # noqa: F401 (each adds experiments)
from . import clients, reading, recovery, endurance  # noqa: F401 (these run only on request)
