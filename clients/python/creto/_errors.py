# SPDX-License-Identifier: Apache-2.0
"""The errors and warnings that several parts of the library share."""
import logging
import sys
import warnings
from contextvars import ContextVar
from typing import Any

from ._routes import CLASSES

DENIALS = tuple(label for label, kind in CLASSES.items() if kind == "denied")


def restore_error(kind: type[Exception], args: tuple[object, ...]) -> Exception:
    return kind.__new__(kind, *args)


class Error(Exception):
    """The base of this library's exceptions. They can be pickled, with all their attributes."""

    def __reduce__(self) -> tuple[Any, ...]:
        return restore_error, (type(self), self.args), self.__dict__


class NodeError(Error):
    """No node has given a usable answer.

    status: the HTTP status; 0 if no node has answered.
    result: a label such as "pruned" or "unauthorized".
    is_definite: other nodes would say the same.
    is_transient: a later attempt may succeed.
    kept_commit: with the result "recovered", the last commit that still counts, if a node names it.
    next_epoch: with the result "no-such-epoch", the next epoch whose certificate the node has; otherwise 0.
    retry_after: the seconds of Retry-After with 429 or 503, at most 60; otherwise 0.
    """

    _problem: dict[str, Any] = {}  # as a node has sent it, not checked
    _is_confirmed = False  # enough nodes report this recovery
    _backing = 0  # the weight of the nodes that name this kept_commit

    def __init__(self, message: str, status: int = 0, result: str = "unavailable",
                 is_definite: bool = False, kept_commit: int | None = None, retry_after: int = 0,
                 next_epoch: int = 0) -> None:
        super().__init__(message)
        self.status, self.result, self.is_definite = status, result, is_definite
        self.is_transient = (status in (0, 202, 429) and result != "certificate") or status >= 500
        self.kept_commit, self.retry_after, self.next_epoch = kept_commit, retry_after, next_epoch


def most_telling(failures: list[NodeError]) -> NodeError:
    """A node's answer says more than silence, and a failure that may pass more than a refusal."""
    return max(failures, key=lambda error: (
        error.status > 0, error.is_transient, error.result not in (*DENIALS, "wrong-chain"),
        error.result == "pruned", "gap" in error._problem))


class NodeWarning(UserWarning):
    """A result may be old or is not confirmed, or a call is probably a mistake."""


class StaleWarning(NodeWarning):
    """The value may be old, because too few current validators answer."""


# Set where a warning must not stop the call, although the program may have made warnings errors.
logs_warnings = ContextVar("logs_warnings", default=False)


def warn(text: str, kind: type[NodeWarning] = NodeWarning) -> None:
    """Names the caller's line. warnings.warn would hide the second stale read of that line, because
    it keeps a registry of what it has shown."""
    if logs_warnings.get():
        logging.getLogger("creto").warning(text)
        return
    frame = sys._getframe()
    while frame.f_back and frame.f_globals.get("__package__") == __package__:
        frame = frame.f_back
    warnings.warn_explicit(kind(text), kind, frame.f_code.co_filename, frame.f_lineno,
                           frame.f_globals.get("__name__", "<string>"))
