# SPDX-License-Identifier: Apache-2.0
"""The experiments behind tools/report and tools/bench-compare (docs/internals/report.md)."""
from . import speed, kernels, growth, ageing, faults, services  # noqa: F401 (each adds its experiments, in this order)
from . import clients, reading, recovery, endurance  # noqa: F401 (these run only on request)
