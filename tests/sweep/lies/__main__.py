# SPDX-License-Identifier: Apache-2.0
"""Lets a minority of the nodes lie to each command, library call and route of the gateway.

What the client prints, stores and signs must equal an undisturbed run. tests/interop/lies.sh runs this, and
../README.md describes it.
"""
import argparse
import hashlib
import os
import re
import sys
import textwrap
import traceback
from concurrent.futures import ProcessPoolExecutor
from dataclasses import replace
from pathlib import Path

from bed.commands import ending_services

from .calls import CALLS, find_uncovered
from .clients import Call
from .fronts import Fronts, Lie
from .kinds import lies_about
from .setups import PORTS, SETUPS, Recovered, Setup, Seven, Stage
from .trial import Trial

IS_EXHAUSTIVE = os.environ.get("CR_EXHAUSTIVE") == "1"
STAGES = (Stage, Stage, Stage, Seven, Recovered)  # they run side by side
TRIES = 6  # timing decides what a client asks, and whether it hears a liar before it has its result
BATCH = 30  # lies on one stage, which is then replaced if it is worn
UNDELIVERED = "the lie was never delivered"

# The scenarios that a sample also runs on the further setups.
CENTRAL = re.compile(r"command: (transfer, with a receipt|get|validator stake|put, sealed|context .*)$|"
                     r"(JavaScript|Python): (submit|get)$|gateway: POST /v1/operations$")

# These calls only need the id of the chain, so with a context they ask no node.
KNOWN_BY_CONTEXT = ("genesis_id", "key_change", "enrolment")

# Lies that have found a fault stay in the sample.
KEPT = {
    "command: get, absent": "invention",
    "command: delete, a prefix": "items records with one more",
    "command: transfer, with an id": "swallowed and called final",
    "command: transfer, for a group": "/v1/proposals/{id} #0 member state forged",
    "command: contract call": "/v1/trials #0 member trace.0.fuel_used far higher",
    "command: validator remove": "#0 items validators with exchanged names",
    "command: link get": "{function} #0 member commit_index plus one",
    "command: link new": "/v1/prefixes/{key} #0 member owner",
    "command: proof get, a receipt": "/v1/receipts/{key} #0 past as the present",
    "command: file add": "receipt #0 header Creto-Level three",
    "command: epoch show, a proof": "#0 items votes empty",
    "Python: get, absent": "header Creto-Chain forged",
    "gateway: POST /v1/operations, again": "status #0 header Creto-Level three",
    "gateway: GET /v1/state/{key}, absent": "header Creto-Problem forged",
}


def choose(lies: list[Lie], count: int, seed: str) -> list[str]:
    """Each kind has the same chance, however many lies it has. A further lie does not reorder the others."""
    def lot(text: str) -> bytes:
        return hashlib.sha256(f"{seed} {text}".encode()).digest()

    kinds: dict[str, list[str]] = {}
    for lie in lies:
        kinds.setdefault(lie.kind, []).append(str(lie))
    ranked = [(rank, kind != "branch", lot(kind), title) for kind, titles in kinds.items()
              for rank, title in enumerate(sorted(titles, key=lot))]
    return [title for *_, title in sorted(ranked)[:count]]


def find_fault(stage: Stage, setup: Setup, call: Call, lie: Lie, expected: Trial) -> str | None:
    fault = UNDELIVERED
    for _ in range(TRIES):
        got = Trial(stage, setup, call, lie)
        # Other runs have changed the ledger since the first undisturbed one.
        if got.differences(expected) and (differences := got.differences(Trial(stage, setup, call))):
            return "\n  ".join(["the result differs", *differences, *got.accusations[:2]])
        if not got.hearing.has_lied:
            lie = replace(lie, question=replace(lie.question, number=lie.question.number // 2))
        elif lie.is_plain and not setup.are_old and not got.accusations:
            fault = "the liar is not named"
        else:
            return None
    return fault


class Sweeper:
    def __init__(self, number: int, options: argparse.Namespace) -> None:
        self.number, self.options, self.fronts, self.stages = number, options, Fronts(), 0
        self.stage = self.new_stage()

    def new_stage(self) -> Stage:
        self.stages += 1
        return STAGES[self.number](self.options.folder / f"world{self.number}-{self.stages}",
                                   self.options.port + PORTS * self.number, self.fronts)

    def run_undisturbed(self, setup: Setup, call: Call) -> tuple[Trial, list[Lie]]:
        if self.stage.is_worn():
            self.stage.close()
            self.stage = self.new_stage()
        for _ in range(TRIES):
            trial = Trial(self.stage, setup, call)
            for _ in range(TRIES if call.title == "link relay" else 0):
                if trial.unchecked_paths():  # it may have been stopped before its turn at an honest node
                    trial = Trial(self.stage, setup, call)
            if setup.first_liar > 0 or not trial.missed_routes():
                break
        else:
            raise AssertionError(f"no liar is asked {trial.missed_routes()}")
        lies = lies_about(self.stage, trial.questions)
        assert trial.code == call.code, f"the scenario does not work: {trial.lines()} {trial.accusations}"
        assert lies or setup.first_liar > 0, "it asks nothing"
        said = "\n".join([*trial.accusations, trial.parts["said"]])
        assert "overruled" not in said, f"an honest node is overruled: {said}"
        return trial, [lie for lie in lies if re.search(self.options.lie, str(lie))]

    def sweep(self, setup: Setup, call: Call) -> tuple[list[Lie], list[str]]:
        """Returns the lies that it has told, and the faults."""
        expected, lies = self.run_undisturbed(setup, call)
        faults = [f"only liars are asked for {path}" for path in expected.unchecked_paths()]
        count = self.options.lies or (1 if not IS_EXHAUSTIVE else len(lies) if setup is SETUPS[0] else 10)
        if count == 1:  # the sample must be the same in each run, but timing decides how often a client asks again
            lies = [lie for lie in lies if lie.question.number == 0]
            lies = [lie for lie in lies if KEPT.get(str(call), "") in str(lie)] or lies
        titles, told = choose(lies, count, f"{self.options.seed} {setup.name} {call}"), []
        for first in range(0, len(titles), BATCH):
            if first > 0:
                expected, lies = self.run_undisturbed(setup, call)
            for lie in (each for each in lies if str(each) in titles[first:first + BATCH]):
                told.append(lie)
                if fault := find_fault(self.stage, setup, call, lie, expected):
                    faults.append(f"{lie}: {fault}")
        # A client asks some questions only by chance, so a few of many lies can miss it in each try.
        missed = [fault for fault in faults if fault.endswith(UNDELIVERED)]
        if 2 * len(missed) < len(told):
            print("".join(f"note  {setup.name}, {call}: {each}\n" for each in missed), end="", flush=True)
            faults = [fault for fault in faults if fault not in missed]
        return told, faults


def is_chosen(setup: Setup, call: Call, only: str | None) -> bool:
    if re.search(setup.stage.left_out, str(call)) or (setup.stage is not Stage and call.network != "net"):
        return False
    if setup.has_context and call.title in KNOWN_BY_CONTEXT:
        return False
    if setup.are_old and call.title == "POST /v1/transactions/outcomes":  # they have no such route to lie on
        return False
    if setup.are_old and call.title == "organisation set":  # its first read ends at other nodes, and it stays there
        return False
    if only is not None:
        return bool(re.search(only, f"{setup.name}, {call}"))
    if call.title == "link relay":  # which nodes it asks depends on the speed of the machine
        return IS_EXHAUSTIVE
    if call.title == "link get" and setup.are_old:  # no header confirms the commit of their query
        return True
    if call.client == "asyncio" and not IS_EXHAUSTIVE:  # it shares all but its transport with the blocking client
        return setup is SETUPS[0] and call.title in ("get", "submit", "events", "sealed list")
    return IS_EXHAUSTIVE or setup is SETUPS[0] or bool(CENTRAL.match(str(call)))


@ending_services()
def sweep_share(number: int, options: argparse.Namespace) -> list[tuple[int, bool]]:
    """Stages of one kind share its scenarios. Returns for each the number of lies, and whether it has passed."""
    kind, sweeper, verdicts = STAGES[number], Sweeper(number, options), []
    chosen = [(setup, call) for setup in SETUPS for call in CALLS
              if setup.stage is kind and is_chosen(setup, call, options.only)]
    for setup, call in chosen[number - STAGES.index(kind)::STAGES.count(kind)]:
        try:
            told, faults = sweeper.sweep(setup, call)
        except AssertionError as failure:
            told, faults = [], [str(failure)]
        except Exception:
            told, faults = [], [traceback.format_exc(limit=-1)]
        details = "".join(textwrap.indent(fault.rstrip(), "      ") + "\n" for fault in faults)
        summary = told[0] if len(told) == 1 else f"{len(told)} lies"
        print(f"{'FAIL' if faults else 'ok':5} {setup.name}, {call}: {summary}\n{details}", end="", flush=True)
        verdicts.append((len(told), not faults))
    return verdicts


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path, help="has the contracts and the bundles, and gets the networks")
    parser.add_argument("port", type=int, help=f"the first of {PORTS * len(STAGES)}")
    parser.add_argument("--only", metavar="PATTERN", help="of titles such as 'seven, Python: submit'")
    parser.add_argument("--lie", default="", metavar="PATTERN", help="of titles such as '/v1/state #0 items'")
    parser.add_argument("--lies", type=int, metavar="N", help="the most for each scenario")
    parser.add_argument("--seed", default="1", help="of the choice among them")
    options = parser.parse_args()
    if options.only is None and (uncovered := find_uncovered(options.folder)):
        sys.exit(f"these need a scenario in calls.py, or a reason in exemptions.py: {sorted(uncovered)}")
    with ProcessPoolExecutor(len(STAGES)) as pool:
        verdicts = sum(pool.map(sweep_share, range(len(STAGES)), [options] * len(STAGES)), [])
    told = sum(count for count, _ in verdicts)
    print(f"{told} lies in {len(verdicts)} scenarios")
    sys.exit(told == 0 or not all(has_passed for _, has_passed in verdicts))


if __name__ == "__main__":
    main()
