# SPDX-License-Identifier: Apache-2.0
"""The command creto-mirror, which copies the ledger into SQLite or PostgreSQL (docs/guides/sql.md)."""
from ._command import main

__all__ = ["main"]
