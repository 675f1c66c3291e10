# SPDX-License-Identifier: Apache-2.0
"""How the words of two nodes relate (docs/spec/answers.md, Comparing). Pure; tests/vectors/rule.json binds it."""
import json
import re
from typing import Any, NamedTuple

from ._older import has_pruned
from ._routes import MEMBERS

# APART: they differ, but both may be true. PART: the second says all that the first says.
CONTRARY, APART, PART, SAME = range(4)
DEPTH_MAX = 5  # below it, all members must be equal
ESTIMATES_APART_MS_MAX = 60_000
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


class Leeway(NamedTuple):
    """In what an answer may differ from a fuller one."""
    has_pruned_more: bool
    cut: int  # above 0, the commit at which its list ends

    def allows(self, name: str, part: Json, whole: Json) -> bool:
        kind = MEMBERS.get(name)
        if kind == "unsure":
            return True
        if kind == "estimated":
            early, late = sorted((number_of(part, name), number_of(whole, name)))
            return early > 0 and late - early <= ESTIMATES_APART_MS_MAX
        if name == "first_commit":
            return self.has_pruned_more
        if name in part:
            return name in ("pruned", "unconfirmed") or name == "trace" and part[name] == "unavailable"
        if name in ("value", "owner"):
            return part.get("pruned") is True
        return self.cut > 0 if name == "next" else kind == "prunable"


def is_within(part: Any, whole: Any, own: list[str], leeway: Leeway | None, depth: int = 0) -> bool:
    """Without `leeway`, only own members may differ."""
    if depth <= DEPTH_MAX and type(part) is type(whole) is list:
        is_cut = leeway and depth == 1 and (rest := whole[len(part):]) and commit_of(rest[0]) < leeway.cut
        return bool(is_cut or len(part) == len(whole)) and all(
            is_within(ours, theirs, own, leeway, depth + 1) for ours, theirs in zip(part, whole))
    if depth <= DEPTH_MAX and type(part) is type(whole) is dict:
        return all(name in part and name in whole and is_within(part[name], whole[name], own, leeway, depth + 1)
                   or name in own or leeway is not None and leeway.allows(name, part, whole)
                   for name in {*part, *whole})
    return bool(part == whole) and canonical(part) == canonical(whole)


def bound_of(answer: Json, name: str) -> Any:
    """An object is no bound of a page: the `next` of the protocol or the settings is their content."""
    member = answer.get(name)
    return None if isinstance(member, dict) else member


def cover_the_same(a: Json, b: Json) -> bool:
    """Nodes keep different histories, and a busy one ends its page early."""
    return all(bound_of(a, name) == bound_of(b, name) for name in ("first_commit", "next", "next_position"))


def cannot_know(problem: Json, other: Json) -> bool:
    label = result_of(problem) if "type" in problem else ""
    is_earlier = (commit_of(other) < number_of(problem, "first_commit")
                  if "first_commit" in problem else has_pruned(problem))
    return label in ("pruned", "not-indexed") or label == "unknown-transaction" and (
        is_earlier or other.get("state") == "expired")


def likeness_of(a: Json, b: Json, own: str = "") -> int:
    """Of two answers or problems. `own` lists the members that are not compared."""
    if a == b and canonical(a) == canonical(b) or is_within(a, b, own.split(), None):
        return SAME
    ours, theirs = number_of(a, "first_commit"), number_of(b, "first_commit")
    is_cut = ("versions" in a or "transactions" in a) and "next" not in a and ours > theirs
    if is_within(a, b, own.split(), Leeway(ours > theirs, ours if is_cut else 0)):
        return PART
    is_apart = cannot_know(a, b) or cannot_know(b, a) if "type" in a or "type" in b else not cover_the_same(a, b)
    return APART if is_apart else CONTRARY
