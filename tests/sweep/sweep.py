# SPDX-License-Identifier: Apache-2.0
"""Disturbs each request of each command that asks a node (README.md).

The command must give its undisturbed result, or exit with 5 and say why. After that the same command must give the
undisturbed result, and the ledger must have executed nothing twice. tests/e2e/sweep.sh runs this.
"""
import argparse
import os
import random
import re
import subprocess
import sys
import textwrap
import traceback
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path

import judge
import services
from bed.commands import ending_services
from disturbances import KINDS
from scenarios import SCENARIOS
from trial import COMMANDS, Trial
from world import World

WORLDS = 4  # most runs wait, so several go on side by side
IS_EXHAUSTIVE = os.environ.get("CR_EXHAUSTIVE") == "1"


class Sampler:
    """Chooses among disturbances that are too many for each run. The choice depends only on the scenario."""
    tried = set()

    def __init__(self, scenario):
        self.random = random.Random(str(scenario))

    def takes(self):
        return IS_EXHAUSTIVE or self.random.random() < 0.05

    def choose(self, subject, members):
        """An exhaustive run takes a member for each request, and each member of a route for some request."""
        chosen = [self.random.choice(members)] if members and self.takes() else []
        if IS_EXHAUSTIVE:
            chosen = [member for member in members if member in chosen or (subject, member) not in self.tried]
            self.tried.update((subject, member) for member in members)
        return chosen


def find_fault(world, scenario, expected, disturbance):
    trial = Trial(world, scenario)
    got = trial.run(disturbance)
    if got.code != services.UNKNOWN:
        fault = judge.compare_effects(expected, got, scenario)
        fault = fault or judge.compare_texts(expected, got, scenario, world.ids)
        return fault and f"{fault}: {got}"
    if not got.messages:
        return f"it does not say what is unknown: {got}"
    again = trial.run()
    fault = judge.compare_effects(expected, again, scenario) or judge.compare_beginnings(expected, again)
    return fault and f"when it is repeated, {fault}: {got}and then: {again}"


def sweep(world, scenario, kinds):
    """Returns the number of disturbed runs, and the faults."""
    expected = Trial(world, scenario).run()
    requests = list(world.proxy.run.requests)
    if expected.code != scenario.code or not requests:
        return 0, [f"the scenario does not work; {len(requests)} requests, {expected}"]
    sampler = Sampler(scenario)
    cases = [(request, case) for number, request in enumerate(requests)
             for kind in kinds for case in KINDS[kind].cases(number, request, sampler)]
    cases = [each for each in cases if not scenario.is_slow or sampler.takes()]
    faults = [f"request {case.number}, {request.method} {request.path[:60]}, {case}: {fault}"
              for request, case in cases if (fault := find_fault(world, scenario, expected, case))]
    return len(cases), faults and [f"undisturbed: {expected}", *faults]


@ending_services()
def sweep_share(number, options):
    """Runs every n-th scenario in a world of its own. Returns whether each has passed."""
    world = World(options.folder / f"world{number}", options.port + 4 * number)
    chosen = [each for each in SCENARIOS if re.search(options.only, str(each))]
    verdicts = []
    for scenario in chosen[number::WORLDS]:
        try:
            runs, faults = sweep(world, scenario, options.kind or KINDS)
        except (AssertionError, OSError, subprocess.TimeoutExpired):
            runs, faults = 0, [traceback.format_exc(limit=-2)]
        details = "".join(textwrap.indent(fault.rstrip(), "      ") + "\n" for fault in faults)
        print(f"{'FAIL' if faults else 'ok':5} {scenario}: {runs} disturbances\n{details}", end="", flush=True)
        verdicts.append(not faults)
    return verdicts


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path, help="has the contracts, and gets the networks")
    parser.add_argument("port", type=int, help="the first of 40")
    parser.add_argument("--kind", action="append", choices=KINDS, help="of disturbance; default: all")
    parser.add_argument("--only", default="", metavar="PATTERN", help="of the titles of the scenarios")
    options = parser.parse_args()
    if unmatched := set(COMMANDS) ^ {each.command for each in SCENARIOS}:
        sys.exit(f"each command that asks a node needs a scenario, and no other has one: {sorted(unmatched)}")
    with ProcessPoolExecutor(WORLDS) as pool:
        verdicts = sum(pool.map(sweep_share, range(WORLDS), [options] * WORLDS), [])
    sys.exit(not verdicts or not all(verdicts))


if __name__ == "__main__":
    main()
