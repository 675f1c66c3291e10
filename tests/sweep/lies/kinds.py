# SPDX-License-Identifier: Apache-2.0
"""The kinds of lies. Each function of KINDS gets a question of the undisturbed run, and yields the lies about it.

Invented values are conspicuous, so that effects.py does not take them for what differs from run to run.
"""
import re
from dataclasses import replace
from functools import partial
from typing import Any, Callable, Iterator
from urllib.parse import unquote

import creto
import members
from bed.proxy import Answer, Request

from .exemptions import is_hint, is_own, rules_of
from .fronts import OUTCOMES, WRITE, Lie, Question, any_answer, problem, with_headers, with_json, without_moment
from .setups import Stage

MARK = "bad0bad0"
FAR = 700_000
DECADES_MS = 10 ** 12
ERA = 10 ** 9
OPPOSITES = {"final": "rejected", "rejected": "final", "ok": "overdraft", "overdraft": "ok", "check-failed": "ok",
             "definite": "unknown", "open": "executed", "executed": "failed", "failed": "executed",
             "atomic": "independent", "independent": "atomic", "put": "delete"}
ABSENCES = {"state": "no-such-key", "history": "no-such-key", "accounts": "unknown-account",
            "transactions": "unknown-transaction", "proposals": "no-such-proposal", "contracts": "no-such-contract",
            "epochs": "no-such-epoch", "code": "no-such-code"}
PLAIN_MEMBERS = {"value", "balance", "stake", "token_decimals"}

Change = Callable[[Any], Any]
Place = tuple[str | int, ...]


# ---- members and items ----

def forge_text(text: str) -> str:
    if re.fullmatch("[0-9a-f]{16,}", text):  # a long one begins with its format
        return MARK + text[len(MARK):] if len(text) <= 64 else text[:-len(MARK)] + MARK
    if re.fullmatch(r"\d+(\.\d+)+", text):
        return f"{FAR}.{text.partition('.')[2]}"
    return OPPOSITES.get(text, f"{text}forged")


def name_of(item: Any) -> str:
    return [name for name in ("key", "name", "id") if isinstance(item, dict) and name in item][0]


def add_item(items: list[Any]) -> list[Any]:
    name = name_of(items[-1])
    return [*items, {**items[-1], name: "z/forged" if name == "key" else forge_text(items[-1][name])}]


def exchange_names(items: list[Any]) -> list[Any]:
    name = name_of(items[1])
    return [{**item, name: other[name]} for item, other in zip(items, items[1:] + items[:1])]


CHANGES: dict[type, dict[str, Change]] = {
    bool: {"negated": lambda value: not value},
    int: {"plus one": lambda number: number + 1, "zero": lambda number: 0,
          "far higher": lambda number: number + (DECADES_MS if number > DECADES_MS else FAR)},
    str: {"forged": forge_text},
    list: {"without the first": lambda items: items[1:], "without the last": lambda items: items[:-1],
           "empty": lambda items: [], "twice": lambda items: items + items[-1:],
           "with one more": add_item, "with exchanged names": exchange_names},
}


def holder_of(root: Any, place: Place) -> Any:
    for step in place[:-1]:
        root = root[step]
    return root


def edit(answer: Answer, place: Place, change: str) -> Answer:
    root = answer.json() or {}
    try:
        holder, name = holder_of(root, place), place[-1]
        before = holder[name]
    except TypeError:
        raise LookupError("this answer has another shape") from None
    if change == "missing":
        del holder[name]
        return with_json(answer, root)
    holder[name] = CHANGES[type(before)][change](before)
    if holder[name] == before:
        raise LookupError("this changes nothing")
    return with_json(answer, root)


def editing(change: Callable[..., Answer], *arguments: Any) -> Callable[[Request], Answer]:
    return lambda request: change(request.forward(), *arguments)


def about_members(stage: Stage, question: Question, asked: Request) -> Iterator[Lie]:
    root = asked.answer.json()
    is_compared = rules_of(question.route)["kind"] == "compared" and not is_hint(asked.path)
    for place, _ in members.walk(root, {}):
        if place[0] == "degraded" and len(place) > 1:
            continue  # its contents come and go with the load, so such a lie may never be delivered
        value = holder_of(root, place)[place[-1]]
        for change, apply in {**CHANGES.get(type(value), {}), "missing": lambda value: ...}.items():
            try:
                if apply(value) == value:
                    continue
            except LookupError:
                continue
            is_plain = is_compared and place[-1] in PLAIN_MEMBERS and change in ("forged", "plus one")
            yield Lie(question, "items" if isinstance(value, list) else "member", ".".join(map(str, place)), change,
                      editing(edit, place, change), is_plain, is_own(question.route, place))


def spoil(answer: Answer, number: int) -> Answer:
    lines = answer.body.split(b"\n")
    if not lines[number]:  # the empty line of a receipt moves with the number of its signatures
        number -= 1
    line = bytearray(lines[number])
    at = len(line) * 6 // 7
    line[at] = ord("2" if line[at] == ord("1") else "1")
    lines[number] = bytes(line)
    return replace(answer, body=b"\n".join(lines))


def about_bytes(stage: Stage, question: Question, asked: Request) -> Iterator[Lie]:
    """The proof in the middle of a receipt has no fixed length, so lines are also counted from the end."""
    if asked.answer.json() is not None:
        return
    lines = asked.answer.body.split(b"\n")
    is_text = dict(asked.answer.headers)["Content-Type"].startswith("text/")
    for number in (0, 1, 2, -7, -6, -5, -3, -2) if is_text else (0,):
        if -len(lines) <= number < len(lines) and lines[number]:
            yield Lie(question, "bytes", f"line {number}", "", editing(spoil, number))


# ---- headers ----

HEADERS: dict[str, dict[str, Change]] = {
    "Creto-Commit": {"plus one": lambda text: int(text) + 1, "far higher": lambda text: FAR, "one": lambda text: 1},
    "Creto-Epoch": {"plus one": lambda text: int(text) + 1, "of a later era": lambda text: int(text) + ERA,
                    "one": lambda text: 1},
    "Creto-Level": {"three": lambda text: 3},
    "Creto-Stale": {"added": lambda text: "behind"},
    "Creto-Warning": {"added": lambda text: "forged"},
}


def edit_header(answer: Answer, name: str, change: Change) -> Answer:
    return with_headers(answer, {name: str(change(dict(answer.headers).get(name, "0")))})


def about_headers(stage: Stage, question: Question, asked: Request) -> Iterator[Lie]:
    sent = [name for name, _ in asked.answer.headers if name.startswith("Creto-")]
    if stage.are_old:
        sent = [name for name in sent if name not in ("Creto-Commit", "Creto-Epoch")]
    for name in sent:
        yield Lie(question, "header", name, "missing", editing(with_headers, {name: None}))
    for name in (*sent, "Creto-Stale", "Creto-Warning"):
        for title, change in HEADERS.get(name, {"forged": forge_text}).items():
            yield Lie(question, "header", name, title, editing(edit_header, name, change))


# ---- whole answers ----

def invent(answer: Answer, path: str) -> Answer:
    key = unquote(without_moment(path).removeprefix("/v1/state/"))
    headers = with_headers(answer, {"Content-Type": "application/json", "Creto-Problem": None}).headers
    return with_json(Answer(200, headers, b""), {"key": key, "value": "forged", "owner": MARK * 8, "version": 1})


def about_existence(stage: Stage, question: Question, asked: Request) -> Iterator[Lie]:
    label = ABSENCES.get(question.route.split("/")[2], "no-such-resource")
    for refusal in ((404, label), (410, "pruned", "unknown"), (400, "malformed"), (403, "forbidden")):
        yield Lie(question, "denial", refusal[1], "", editing(problem, *refusal))
    if question.route == "/v1/state/{key}" and asked.answer.status == 404:
        yield Lie(question, "invention", "", "", lambda request: invent(request.forward(), request.path), True)


def as_present(old: Answer, present: Answer) -> Answer:
    return with_headers(old, {name: dict(present.headers).get(name) for name in ("Creto-Commit", "Creto-Epoch")})


def recall(stage: Stage, question: Question, request: Request) -> Answer:
    """What the node has said before a shared thing changed, or else before this run was prepared."""
    path = without_moment(request.path)
    if kept := stage.past.get((question.network, unquote(path))):
        return kept
    if rules_of(question.route)["kind"] != "compared" or question.network != stage.network.port:
        raise LookupError("it has no past")
    old = replace(request, path=f"{path}{'&' if '?' in path else '?'}at={stage.commit_before}").forward()
    if old.status == 400:
        raise LookupError("it takes no commit")
    return edit(old, ("at",), "missing") if "at" in (old.json() or {}) and path == request.path else old


def about_the_past(stage: Stage, question: Question, asked: Request) -> Iterator[Lie]:
    tell = partial(recall, stage, question)
    try:
        if tell(asked).body == asked.answer.body:
            return
    except LookupError:
        return
    yield Lie(question, "past", "with its commit", "", tell)
    yield Lie(question, "past", "as the present", "", lambda request: as_present(tell(request), request.forward()))


def about_the_branch(stage: Stage) -> Iterator[Lie]:
    """The liar still runs the branch that a recovery has abandoned."""
    def tell(request: Request) -> Answer:
        if request.port != stage.net.port:
            raise LookupError("it is about another chain")
        # It must not wait for what happens only on the other branch.
        headers = request.headers if members.route_of(request) == WRITE else {**request.headers, "Prefer": "wait=0"}
        return replace(request, port=stage.abandoned_port, headers=headers).forward()

    question = Question(stage.net.port, "*", 0)
    yield Lie(question, "branch", "with its era", "", tell)
    yield Lie(question, "branch", "as the present", "", lambda request: as_present(tell(request), any_answer(request)))


# ---- writes ----

def transactions_of(request: Request) -> Iterator[creto.Transaction]:
    body = request.body
    while body:
        end = 4 + int.from_bytes(body[:4], "little")
        yield creto.Transaction.decode(body[4:end])
        body = body[end:]


def report(outcome: dict[str, Any], passes_on: bool, request: Request) -> Answer:
    if request.path == OUTCOMES:
        ids = [request.body[at:at + 32].hex() for at in range(0, len(request.body), 33)]
    else:
        ids = [each.id for each in transactions_of(request)]
    like = request.forward() if passes_on else any_answer(request)
    return with_json(replace(like, status=200), {"results": [{**outcome, "id": each} for each in ids]})


def about_writes(stage: Stage, question: Question, asked: Request) -> Iterator[Lie]:
    if question.route != WRITE:
        return
    usual = asked.answer.json()["results"][0]
    placed = {name: value for name, value in usual.items() if name not in ("operations", "trace")}
    outcomes = {"final": {**usual, "state": "final", "result": "ok", "position": 77},
                "rejected": {**placed, "state": "rejected", "result": "not-owner"},
                "expired": {"state": "expired", "result": "expired", "outcome": "definite"},
                "refused": {"state": "refused", "result": "unknown-account", "outcome": "unknown"},
                "received": {"state": "received", "outcome": "unknown"}}
    for state, outcome in outcomes.items():
        for kind in ("swallowed", "executed"):
            yield Lie(question, kind, f"and called {state}", "", partial(report, outcome, kind == "executed"),
                      is_plain=state in ("final", "rejected"))


KINDS = (about_members, about_bytes, about_headers, about_existence, about_the_past, about_writes)


def lies_about(stage: Stage, questions: dict[Question, Request]) -> list[Lie]:
    lies = [lie for question, asked in questions.items() if asked.answer and asked.answer.status != 202
            for kind in KINDS for lie in kind(stage, question, asked)]
    if stage.abandoned_port:
        lies += about_the_branch(stage)
    return sorted(lies, key=str)
