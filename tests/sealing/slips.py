# SPDX-License-Identifier: Apache-2.0
"""What each way must refuse, and what it must send. The last operation of a case is the one that matters."""
import runpy
from dataclasses import dataclass
from pathlib import Path

from stage import ROOT, Operation, Stage

OPERATIONS = runpy.run_path(ROOT / "clients/python/creto/_tables.py")["OPERATIONS"]
MARK = "marked-plaintext"
# These carry other operations, so they are ways.
CARRIERS = {"propose", "approve"}
# These name no record.
HARMLESS = set("""register transfer evidence validator-add validator-stake validator-standby group key profile settings
    decider quota enrol prefix leave release join bond unbond withdraw unjail claim commission pardon ready code deploy
    call upgrade""".split())


@dataclass
class Case:
    title: str
    operations: list[Operation]
    label: str = ""  # of the refusal; empty: it must be sent
    sender: Path | None = None  # default: the manager


def put(key: str, value: object = MARK) -> Operation:
    return {"op": "put", "key": key, "value": value}


def make_slips(stage: Stage) -> list[Case]:
    check_of_head = {"op": "check", "key": "deals/.seal", "version": stage.records("deals/.seal")[0]["version"]}
    slips = [Case(f"a plain value in {key}", [put(key)], "not-sealed")
             for key in ("deals/1", "deals/new/ä/1", "deals/.draft", "deals/.seal")]
    slips += [
        Case("a condition on a value", [{"op": "check", "key": "deals/1", "value": MARK}], "not-sealed"),
        Case("one of many names", [*(put(f"n{n}/1", "") for n in range(9)), put("deals/1")], "not-sealed"),
        Case("an old head", [put("deals/.seal", stage.old_head)], "damages-collection"),
        Case("an old head, on a condition", [check_of_head, put("deals/.seal", stage.old_head)], "damages-collection"),
        Case("a wider circle", [check_of_head, put("deals/inner/1", stage.value_of("deals/1"))], "wrong-collection"),
    ]
    for part in ".seal", ".former/", ".grant/":
        key = stage.records(f"deals/{part}")[0]["key"]
        for operation in {"op": "delete", "key": key}, {"op": "give", "key": key, "account": stage.shop_id}:
            slips.append(Case(f"{operation['op']} {part}", [operation], "damages-collection"))

    tried = {slip.operations[-1]["op"] for slip in slips}
    unmatched = OPERATIONS.keys() ^ (tried | CARRIERS | HARMLESS)
    assert not unmatched, f"each operation needs a slip, or a place in HARMLESS: {unmatched}"
    assert tried == {op for op, row in OPERATIONS.items() if "key:text" in row}
    return slips


def make_plain_work(stage: Stage) -> list[Case]:
    """Below the stranger's heads."""
    first, second = f"given/{stage.name()}", f"given/{stage.name()}"
    stage.do(f"tx submit {stage.file({'operations': [put(first), put(second)]})}")
    operations = [put(f"given/{stage.name()}"), {"op": "check", "key": first, "value": MARK},
                  {"op": "delete", "key": first}, {"op": "give", "key": second, "account": stage.shop_id}]
    return [Case(f"{each['op']} below a stranger's head", [each]) for each in operations]


def make_roles(stage: Stage) -> list[Case]:
    """The rows of "Which collections bind an account" in docs/spec/sealed-guard.md."""
    newcomer = stage.newcomer_key
    check_of_head = {"op": "check", "key": "years/.seal", "version": stage.records("years/.seal")[0]["version"]}
    return [
        Case("a writer with 100 gifts", [put(f"gifts/{stage.name()}")], "not-sealed", stage.writer),
        Case("a writer below a stranger's longer name", [put(f"years/2/{stage.name()}")], "not-sealed", stage.writer),
        Case("a ciphertext after 100 plain records", [put("moved/z")], "not-sealed", stage.writer),
        Case("a ciphertext of another account", [put("deals/1")], "not-sealed", newcomer),
        Case("an old plain record below a reserved prefix", [put("late/1")], "not-sealed", stage.reader),
        Case("a head from an enrolled account", [put("firm/1")], "not-sealed", newcomer),
        Case("plain records after 100 gifts", [put(f"full/z{stage.name()}")]),
        Case("plain records below a stranger's longer name", [put(f"split/1/{stage.name()}")]),
        Case("a named reader without a key", [put(f"{stage.plant_head_for(newcomer)}/1")], sender=newcomer),
        Case("a head from before the reservation", [put(f"early/{stage.name()}")], sender=newcomer),
        Case("sealing below a stranger's longer name", [check_of_head, put("years/1/b", stage.value_of("deals/1"))]),
        Case("a writer who is no reader", [put("deals/3")], "not-sealed", stage.writer),
        Case("a reader", [put("deals/3")], "not-sealed", stage.reader),
        Case("a newcomer below a reserved prefix", [put("reserved/1")], "not-sealed", newcomer),
        Case("a newcomer who was given a ciphertext", [put(f"given/{stage.name()}")], sender=newcomer),
        Case("a reader of a stranger's head", [put(f"planted/{stage.name()}")]),
        Case("a named reader's first record in an older table", [put(f"{stage.plant_head_on_table()}/new")]),
        Case("a reader, among records that are no older table", [put("aged/1")], "not-sealed", stage.reader),
        Case("no head", [put(f"free/{stage.name()}")]),
    ]
