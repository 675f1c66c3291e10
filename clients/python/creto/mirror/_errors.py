# SPDX-License-Identifier: Apache-2.0
"""How the mirror fails, and how it reports."""
import sys

# The exit codes are those of the command creto.
FAILED, USAGE, PRUNED, DENIED, CONFLICT = 1, 2, 5, 6, 7


class Failure(Exception):
    """Ends the command with this message and exit code."""

    def __init__(self, message: str, code: int = FAILED) -> None:
        super().__init__(message)
        self.code = code


class Unavailable(Exception):
    """The database may work again later. Its last transaction may or may not have been committed."""


class Overtaken(Exception):
    """Another mirror, or a correction, has changed the position since it was read."""


def report(text: object) -> None:
    print(f"creto-mirror: {text}", file=sys.stderr, flush=True)
