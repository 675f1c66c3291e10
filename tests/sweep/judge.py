# SPDX-License-Identifier: Apache-2.0
"""Compares a disturbed run of a command with the undisturbed one."""
import re
from dataclasses import dataclass

from world import ID

DATE = r"(?!1970)\d{4}-\d\d-\d\dT[\d:.]+Z"
COUNTED = r'(commits?|version|_ms|_index|_commit|entry|until|leaf|--at)("?[:= ]+)'

# What differs from run to run, and names and estimates, which a command may do without. A zero stays, because that is
# what a missing member would look like.
BLURS = [
    (r"fresh\d+", "NAME"),
    (rf", about {DATE}", ""),
    (DATE, "DATE"),
    (r'latency(=|_ms":)[\d.e]+', "latency"),
    (rf"{COUNTED}[1-9]\d*", r"\1\2N"),
    (r'"\d+(\.\d+)+"', "EVENT"),
    (r".*\(trying again\)", ""),
    (r"\b(\d+(ms|[dhms]))+\b", "TIME"),
    (r" \((decider|(owner of |consensus key of )?(node0|NAME)( and \d+ more)?)\)", ""),
    (r"\b(\d+)\.(\d\d)\b", lambda amount: f"{int(amount[1] + amount[2])} units"),
    (r" +", " "),
]
SAYS_UNKNOWN = "no node says"
HINTS = r"^creto: this takes effect|^operation \d+: (check-failed|aborted)"


@dataclass
class Result:
    code: int
    output: str
    messages: str
    files: list[str]  # in its folder
    transactions: list  # that the ledger has executed since the first attempt began

    def __str__(self):
        return f"exit code {self.code}, {self.files}, {self.transactions}\n{self.output[:1500]}{self.messages}"


def lines_of(result, scenario, ids):
    text = result.output + result.messages
    text = ID.sub(lambda id: id[0] if id[0] in ids or not id[0].strip("0") else "ID", text)
    if scenario.varies:
        text = re.sub(scenario.varies, "", text)
    for pattern, replacement in BLURS:
        text = re.sub(pattern, replacement, text)
    return [line for line in text.splitlines() if line]


def without_details(wanted, present, got, scenario):
    """A command that says what it does not know may leave out hints, and the details that its scenario names."""
    details = "|".join(filter(None, (HINTS, scenario.details)))
    if SAYS_UNKNOWN not in got.messages:
        return wanted
    return [each for each in wanted if each in present or not re.search(details, each)]


def compare_effects(expected, got, scenario):
    """Returns what is wrong, or None."""
    if got.code != expected.code:
        return f"the exit code is {got.code}, not {expected.code}"
    if scenario.counted(got.transactions) != scenario.counted(expected.transactions):
        return "the ledger has executed other transactions"
    if got.files != without_details(expected.files, got.files, got, scenario):
        return "it leaves other files"
    return None


def compare_texts(expected, got, scenario, ids):
    printed = [line for line in lines_of(got, scenario, ids) if SAYS_UNKNOWN not in line]
    wanted = without_details(lines_of(expected, scenario, ids), printed, got, scenario)
    return None if wanted == printed else "it prints something else"


def compare_beginnings(expected, again):
    """A repetition words its result otherwise. But it must get as far, and not stumble over its own files."""
    return "it prints no result" if expected.output and not again.output else None
