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


class Refused(Failure):
    """An index, constraint or trigger of the user does not take a row. `is_unreadable`: it could not parse or hold
    the data, as opposed to a rule that forbids the row."""

    def __init__(self, message: str, is_unreadable: bool) -> None:
        super().__init__(message)
        self.is_unreadable = is_unreadable


class Unavailable(Exception):
    """The database may work again later. Its last transaction may or may not have been committed."""


class Overtaken(Exception):
    """Another mirror, or a correction, has changed the position since it was read."""


def report(text: object) -> None:
    print(f"creto-mirror: {text}", file=sys.stderr, flush=True)
