# SPDX-License-Identifier: Apache-2.0
"""How the words of two nodes relate (docs/spec/answers.md, Comparing). Pure; tests/vectors/rule.json binds it."""
import json
import re
from typing import Any

from ._routes import MEMBERS

# APART: the nodes keep different histories. PART: the second says all that the first says.
CONTRARY, APART, PART, SAME = range(4)
DEPTH_MAX = 5  # below it, all members must be equal
PROBLEM = "urn:creto:problem:"
Json = dict[str, Any]
canonical = json.JSONEncoder(sort_keys=True).encode  # to Python, 1 equals 1.0 and True


def result_of(answer: Json) -> str:
    label = str(answer.get("result", answer.get("type"))).removeprefix(PROBLEM)
    return label if re.fullmatch("[a-z-]{1,40}", label) else ""


def number_of(item: Any, *names: str) -> int:
    return int(max([0, *(item[name] for name in names if type(item) is dict and type(item.get(name)) is int)]))


def commit_of(item: Any) -> int:
    return number_of(item, "commit_index", "version")


def may_differ(part: Json, name: str, cut: int) -> bool:
    if MEMBERS.get(name) == "unsure":
        return True
    if name in part:
        return name == "pruned" or name == "trace" and part[name] == "unavailable"
    return name in MEMBERS or name == "next" and cut > 0 or name in ("value", "owner") and part.get("pruned") is True


def is_within(part: Any, whole: Any, own: list[str], cut: int | None, depth: int = 0) -> bool:
    """Without `cut`, only own members may differ. Above 0 it is the commit at which the list of `part` ends."""
    if depth <= DEPTH_MAX and type(part) is type(whole) is list:
        is_cut = cut and depth == 1 and (rest := whole[len(part):]) and commit_of(rest[0]) < cut
        return bool(is_cut or len(part) == len(whole)) and all(
            is_within(ours, theirs, own, cut, depth + 1) for ours, theirs in zip(part, whole))
    if depth <= DEPTH_MAX and type(part) is type(whole) is dict:
        return all(name in part and name in whole and is_within(part[name], whole[name], own, cut, depth + 1)
                   or name in own or cut is not None and may_differ(part, name, cut) for name in {*part, *whole})
    return bool(part == whole) and canonical(part) == canonical(whole)


def cannot_know(problem: Json, other: Json) -> bool:
    label = result_of(problem) if "type" in problem else ""
    is_earlier = (commit_of(other) < number_of(problem, "first_commit")
                  if "first_commit" in problem else "history begins" in str(problem.get("detail")))  # version 0.4.0
    return label in ("pruned", "not-indexed") or label == "unknown-transaction" and (
        is_earlier or other.get("state") == "expired")


def likeness_of(a: Json, b: Json, own: str = "") -> int:
    """Of two answers or problems. `own` lists the members that are not compared."""
    if a == b and canonical(a) == canonical(b) or is_within(a, b, own.split(), None):
        return SAME
    ours, theirs = number_of(a, "first_commit"), number_of(b, "first_commit")
    is_cut = ("versions" in a or "transactions" in a) and "next" not in a and ours > theirs
    if is_within(a, b, own.split(), ours if is_cut else 0):
        return PART
    is_apart = cannot_know(a, b) or cannot_know(b, a) if "type" in a or "type" in b else ours != theirs
    return APART if is_apart else CONTRARY
