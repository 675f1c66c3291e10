# SPDX-License-Identifier: Apache-2.0
"""How a result in a situation may differ from the result on a plain network, and why.

Each pattern of cases is searched in a title such as "pruned, before, context: get, sealed".
"""
import difflib
import re
from dataclasses import dataclass, replace

import judge
from scenarios import Scenario

OLD = "(before|across), \\w+"

LEFT_OUT = {
    f"{OLD}: validator rotate": "its preparation would rotate keys in each situation",
    f"{OLD}: (account lock|account cancel|validator unjail)": "the epochs of the event end the state that it needs",
    "across, \\w+: validator profile, of": "a rotation rewrites the file, so the repetition is another command",
    "recovered, before, \\w+: link relay": "it freezes the link, as 'link import' shows, and then waits for the admin",
}


@dataclass(frozen=True)
class Refusal:
    """The command must end like this, and must not have more effects than on a plain network."""
    cases: str
    code: int
    says: str
    is_certain: bool = True  # otherwise the usual result is right, too


REFUSALS = [
    # docs/reference/storage.md, payments.md, sealed.md and lost-journal.md
    Refusal("^pruned, before, \\w+: (watch|tx show|tx receipt|receipt renew|export|statement)",
            5, "ask a node that has more of it"),
    Refusal("^pruned, .*: commit list", 5, "ask a node that has more of it"),
    Refusal("^pruned, before, \\w+: tlog check", 5, "name one with the whole history"),
    Refusal("^pruned, across, \\w+: (file add|transfer, with a receipt|transfer, once again)",
            5, "no receipt for this outcome.*ask a node that has more of it"),
    Refusal("^pruned, across, \\w+: (put, if linked|contract (deploy|call|upgrade)|link (new|freeze|trust))",
            5, "it has taken effect.*name archive nodes"),
    Refusal(f"^pruned, {OLD}: seal (new|add)", 3, "let it run 'creto seal key' again"),
    Refusal("^pruned, before, \\w+: (seal show|put, sealed)", 4, "ask an archive node, or let its manager"),
    Refusal("^pruned, before, \\w+: (seal disclose$|get, sealed|file compare)", 4, "ask an archive node, or read it"),
    Refusal("^pruned, \\w+, \\w+: gateway", 5, "--accept-gap"),

    # docs/guides/recovery.md, sealed.md and link.md
    Refusal("^recovered, before, \\w+: (seal grant|put, sealed)", 4, "run 'creto seal renew'"),
    Refusal("^recovered, before, \\w+: link import", 1, "the link is frozen"),
    Refusal("^recovered, before, context: statement", 5, "from only one peer", is_certain=False),
]

# What is removed from both results after judge.py has blurred them: a pattern of cases, and a pattern of text.
VARYING = [
    # Each network has its own times, ports, keys, order of seats, and counts of commits and epochs.
    ("", r"\b1\d{12}\b|127\.0\.\d+\.\d+:\d+|age1\w+|(?<=node)\d"),
    ("", r'(?:(?<=epoch )|(?<=epoch": )|(?<=trusts )|(?<=\\":))[1-9]\d*'),
    (": (history|tx list|export, as a table)", r"(?m)^ *[1-9]\d*"),
    (": commit list", r"(?m)(?<=^ \d) \S+"),  # only the log has rounds, and the history replaces it
    (": statement", r"\([0-9a-f]{8}\)"),
    (": export, for books", r'"anchor":.*'),
    (": export$", r"(?s)\n.*"),  # it continues with the transactions of later scenarios
    (": status", r"(?m)(?<= /) .*"),  # a node remarks for a while on a peer that was down
    (": validator offer", r":\d+"),
    (": (validator (list|show)|epoch (service|rewards))", r"[\d.]+"),  # a node that was down has served less
    (": validator (bond|unbond|withdraw)", r"(?m)^unbonding.*"),  # one line for each epoch

    # The validators that join have no node, so the epochs of an event can jail them.
    (f"{OLD}: (validator|epoch rewards)", r"creto: warning: the context has no current URL of the validator NAME.*"),
    (f"{OLD}: validator bond", r"less than is bonded.*|a jailed validator has no stake.*"),

    # Advice and an interruption lead to a repetition.
    ("", r"creto: this is the outcome of an earlier run.*"),
    (": context check", r"creto: the keys of validators have changed.*"),

    # A recovery loses the interrupted commands, so their repetitions execute, and take effect with the next epoch.
    ("^recovered, across", r"creto: this takes effect.*"),
    ("^recovered, across, .*: delete, a prefix", r"(?m)^(deleted|final) .*|\d+ deleted"),
    ("^recovered, before, .*: (validator list|epoch (show|service|rewards))", r".*NAME.*"),
    ("^recovered, before, .*: settings show", r"recovery_ms.*"),
    ("^recovered", r"\S*before-1000000000|creto: (the former trust file|receipts of abandoned commits).*"),
    ("^recovered, before, urls: statement", r".*is not confirmed by enough other validators"),  # one node gives it

    # An answer may leave out what its node has pruned (docs/spec/answers.md).
    ("pruned, ", r'( at)? DATE|"timestamp_ms":N,'),
    ("pruned, after, .*: (history|tx list)", r"creto: the history of this node begins.*"),

    # The nodes cannot show the state of the commit at which the table was saved. The record stays in any case.
    ("^(recovered|pruned), before, .*: import, a saved table", r'(?<=conflict "NAME/b").*|.*"_value".*'),
]

# The result is shorter, or is about other nodes, and must say so.
NOTICES = {
    "^last_release, .*: doctor": "see docs/guides/upgrade.md",
    "^pruned, before, \\w+: (history|tx list)": "an archive node may have more",
    "^pruned, before, \\w+: list, sealed": "unreadable: the nodes have pruned",
    "^pruned, before, \\w+: proposal show, of a call": "has pruned or not yet stored",
    "^pruned, before, \\w+: proof get, a receipt": "no node says who has written the record",
}

# A link gets a proof of each change of the source's validators, in as many transactions as that takes.
FURTHER_TRANSACTIONS = "^(rotated|restored_after_rotation), before, \\w+: link (relay|import)"


def is_left_out(title: str) -> bool:
    return any(re.search(cases, title) for cases in LEFT_OUT)


def without_varying(title: str, text: str) -> str:
    for cases, pattern in VARYING:
        text = re.sub(pattern, "", text) if re.search(cases, title) else text
    return text


def lines_of(title: str, scenario: Scenario, result: judge.Result) -> list[str]:
    text = without_varying(title, "\n".join(judge.lines_of(result, scenario, set())))
    return [" ".join(line.split()) for line in text.splitlines() if line.strip()]


def effects_of(title: str, result: judge.Result) -> judge.Result:
    files = [name for name in result.files if without_varying(title, name)]
    if re.search(FURTHER_TRANSACTIONS, title):
        return replace(result, files=files, transactions=sorted({outcome for outcome, _ in result.transactions}))
    return replace(result, files=files)


def check_refusal(refusal: Refusal, expected: judge.Result, got: judge.Result) -> str | None:
    if got.code != refusal.code or not re.search(refusal.says, got.output + got.messages):
        return f"it should exit with {refusal.code} and say '{refusal.says}'"
    return "it has further effects" if len(got.transactions) > len(expected.transactions) else None


def compare(title: str, scenario: Scenario, expected: judge.Result, got: judge.Result) -> str | None:
    """Returns what is wrong, or None."""
    refusal = next((each for each in REFUSALS if re.search(each.cases, title)), None)
    if refusal and (refusal.is_certain or got.code != expected.code):
        fault = check_refusal(refusal, expected, got)
        return fault and f"{fault}: {got}"
    if fault := judge.compare_effects(effects_of(title, expected), effects_of(title, got), scenario):
        return f"{fault}: {got}on a plain network: {expected}"
    if notice := next((text for cases, text in NOTICES.items() if re.search(cases, title)), None):
        return None if notice in got.output + got.messages else f"it does not say '{notice}': {got}"
    lines = (lines_of(title, scenario, each) for each in (expected, got))
    changes = [line[:240] for line in difflib.unified_diff(*lines, n=0) if line[0] != "@"][2:20]
    return "\n".join(["it prints something else:", *changes]) if changes else None
