# SPDX-License-Identifier: Apache-2.0
"""The experiments behind tools/report and tools/bench-compare (docs/internals/report.md)."""
# Each adds experiments.
from . import speed, applications, daily_use, kernels, growth, ageing, faults, narrow, services, contracts  # noqa: F401
from . import answers, gateway, payers, tokens, large_state, small_machine  # noqa: F401
from . import clients, cold_calls, reading, recovery, endurance, tables  # noqa: F401 (these run only on request)
