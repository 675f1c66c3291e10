# SPDX-License-Identifier: Apache-2.0
"""Tries every slip on every way to a signature, each time as on a new machine (docs/spec/sealed-guard.md).

A proxy records what the node gets. Each way must also send plain work below a stranger's head, which shows that the
way works, and that the proxy would see a slip.
"""
import os
import re
import sys
from pathlib import Path

import ways
from bed.commands import ending_services
from bed.proxy import Run
from slips import MARK, Case, make_plain_work, make_roles, make_slips
from stage import Stage

LABELS = "not-sealed|damages-collection|wrong-collection"


def has(data: bytes, text: str) -> bool:
    return text.encode() in data or text.encode().hex().encode() in data


def find_fault(stage: Stage, way: ways.Way, case: Case) -> str | None:
    (folder := stage.folder / stage.name()).mkdir()
    os.chdir(folder)
    stage.sender = case.sender or stage.manager
    record: Run = stage.proxy.run  # a gateway keeps its connections, and so its run
    first = len(record.requests)
    has_failed, said = way.run(stage, case.operations)
    requests = record.requests[first:]

    key = case.operations[-1]["key"]
    is_sent = any(each.body and (not way.shares or has(each.body, key)) for each in requests)
    is_refused = has_failed and re.search(way.refusal, said)
    if not case.label:
        return None if is_sent and not is_refused else f"it is not sent: {said}"
    if is_sent or any(has(each.path.encode() + each.body, MARK) for each in requests):
        return f"it reaches the node: {said}"
    if not is_refused and (has_failed or not way.may_skip):
        return f"it does not name the collection in a failure: {said}"
    return f"it has another label: {said}" if set(re.findall(LABELS, said)) - {case.label} else None


def try_way(stage: Stage, way: ways.Way, slips: list[Case]) -> bool:
    work = next(case for case in make_plain_work(stage) if way.takes(case.operations))
    cases = [case for case in slips if way.takes(case.operations)]
    assert cases, way.title
    roles = make_roles(stage) if way.tries_roles else []
    cases += [work, *(case for case in roles if way.takes(case.operations))]
    faults = [f"      {case.title}: {fault.strip():.300}" for case in cases if (fault := find_fault(stage, way, case))]
    print(f"{'FAIL' if faults else 'ok':5} {way.title}: {len(cases)} cases", *faults, sep="\n", flush=True)
    return not faults


@ending_services()
def main() -> None:
    stage = Stage(Path("world").absolute(), int(sys.argv[1]))
    slips, before = make_slips(stage), stage.records("deals/")
    with stage.processes:
        if "--libraries" in sys.argv:
            import libraries
            chosen = libraries.list_ways(stage)
        else:
            chosen = ways.list_ways()
        verdicts = []
        for way in chosen:
            verdicts.append(try_way(stage, way, slips))
            assert stage.records("deals/") == before, f"{way.title} has changed the collection"
    assert any(has(each.body, MARK) for each in stage.proxy.run.requests), "the proxy does not see plain values"
    sys.exit(not all(verdicts))


main()
