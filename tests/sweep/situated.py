# SPDX-License-Identifier: Apache-2.0
"""Runs each scenario undisturbed in each situation of tests/bed/situations.py (README.md).

The result must be that on a plain network, unless differences.py gives a reason. tests/e2e/situations.sh runs this.
"""
import argparse
import os
import re
import shutil
import signal
import subprocess
import sys
import textwrap
import traceback
import zlib
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from functools import partial
from multiprocessing import Pool, Queue
from pathlib import Path

import differences
import judge
import scenarios
from bed.commands import BIN, Program, ending_services, require, wait_until
from bed.proxy import Answer, Request
from bed.situations import SITUATIONS, Situation
from members import route_of
from scenarios import Scenario
from trial import COMMANDS, Trial, signs
from world import Network, World

IS_EXHAUSTIVE = os.environ.get("CR_EXHAUSTIVE") == "1"
WORKERS = 2
PORTS = 40  # of a worker
VERIFIER = Program(BIN / "creto-verify")

MOMENTS = (
    "before",  # the scenario is prepared before the event, and the user's files are as old
    "across",  # the command also runs before the event, and is killed when a node has executed its transaction
    "after",  # everything is made after the event
)
CLIENTS = ("urls", "context")  # URLs with a trust file, or a stored context

SAMPLE = re.compile(r"before, \w+: (get$|history|watch, from|transfer, with a receipt|tx send|receipt renew|tlog check|"
                    r"context check$|trust update|validator profile, of|status)|across, \w+: (transfer|contract call)$")


def follow_again(w: World) -> str:
    words = f"--prefix {(key := w.name())} --limit 1 --position position"
    position = w.net.position()
    w.do(f"put {key} seen")
    w.do(f"watch {words} --after {position}")
    w.do(f"put {key} unseen")
    return words


# The networks of the sweep of failed requests have one validator and no past, so it does not have these.
SCENARIOS = [
    *(each for each in scenarios.SCENARIOS if each.command != "may-stop"),
    Scenario("may-stop", "", lambda w: "node0"),
    Scenario("watch", "from its position file", follow_again),
    Scenario("proposal show", "of a call",
             lambda w: w.proposal(f"contract call {w.new_contract()} add --as {w.group}")),
    Scenario("validator profile", "of its folder", lambda w: f"node0 {w.net.home}/node0/validator.json"),
]


@dataclass(frozen=True)
class Case:
    moment: str
    client: str
    title: str

    @property
    def scenario(self) -> Scenario:
        return next(each for each in SCENARIOS if str(each) == self.title)

    def __str__(self) -> str:
        return f"{self.moment}, {self.client}: {self.title}"


@dataclass
class Outcome:
    result: judge.Result | None = None
    advice: list[str] = field(default_factory=list)  # that the user has followed
    fault: str = ""


class Situated(World):
    """Its networks have four validators each."""

    def __init__(self, folder: Path, port: int, situation: Situation, is_after: bool) -> None:
        super().__init__(folder, port)
        self.situation, self.is_after = situation, is_after

    def found(self, name: str, port: int, settings: str, stakes: tuple[int, ...] = ()) -> Network:
        network = Network(self, name, self.port + 4 * (1 + port - self.port), settings, (1,) * 4,
                          self.situation.founder)
        self.networks.append(network)
        if self.is_after:
            self.undergo(network, [])
        else:
            network.do("settings set epoch_rounds=16 idle_delay_us=400ms")  # the event still needs epochs
            network.write_trust()
        nodes = "".join(f" --node node{number}={url}" for number, url in enumerate(network.proxy.split(",")))
        network.do(f"context new --genesis {network.genesis}{nodes} --out {network.home}/users.json "
                   f"{network.trusted()}")
        return network

    def undergo(self, network: Network, interrupted: list["User"]) -> None:
        def meanwhile() -> None:
            for user in interrupted:
                with noting_faults(user.outcome):
                    user.begin()

        os.chdir(self.folder)
        network.client = network.user()
        network.do("settings set epoch_rounds=8 idle_delay_us=20000 --new")
        self.situation.happen(network, meanwhile)
        os.chdir(self.folder)
        network.freeze()
        network.write_trust()


class User:
    """Has the files of a client from the time of its creation, and updates them only if a message says so."""
    timeout = None

    def __init__(self, world: Situated, case: Case) -> None:
        self.case, self.outcome = case, Outcome()
        self.earlier: list[object] = []  # the transactions of an interrupted run
        self.trial = Trial(world, case.scenario)
        self.network, environment = self.trial.network, self.trial.environment
        self.program = Program(environment=environment)
        if case.client == "context":
            del environment["CRETO_API"], environment["CRETO_TRUST"]
            self.program.run("context", "add", "net", self.network.home / "users.json")
        else:
            Path(".user").mkdir(exist_ok=True)
            environment["CRETO_TRUST"] = shutil.copy(self.network.trust, Path(".user/trust.json").absolute())

    def answer(self, number: int, request: Request) -> Answer | None:
        """The disturbance of `begin`."""
        answer = request.forward()
        if route_of(request) == "/v1/transactions":
            self.trial.process.kill()
        return answer

    def mark_position(self) -> None:
        self.network.settle()
        self.trial.position = self.network.position()

    def begin(self) -> None:
        self.mark_position()
        result = self.trial.run(self)
        require(result.code == -signal.SIGKILL or not result.transactions, f"it was not interrupted: {result}")
        self.earlier = result.transactions

    def subject(self) -> Network:
        """The network to which the command's option --trusted refers."""
        return self.trial.world.source if self.case.title.startswith("link") else self.network

    def follow_advice(self, result: judge.Result) -> bool:
        """False: the result has no new advice. A context may need its user only after a recovery."""
        said, trusted = result.output + result.messages, self.network.trusted().split()
        takes_trusted = "`--trusted" in COMMANDS[self.case.scenario.command]
        if (update := re.search(r"'creto (context update( \S+)?) --trusted", said)) and trusted:
            advice, words = update[1], trusted
        elif (restart := re.search(r"a new --position, and .*, ([\d.]+), as --after", said)) and trusted:
            Path("position").unlink()
            advice, words = "--after", ["--after", restart[1]]
        elif "--trusted" in said and trusted and takes_trusted:
            advice, words = "--trusted", self.subject().trusted().split()
        elif "trust update" in said and self.case.client == "urls":
            advice, words = "trust update", [".user/trust.json", "--genesis", self.network.genesis, *trusted]
        else:
            return False
        if advice in self.outcome.advice:
            return False
        self.outcome.advice.append(advice)
        if advice.startswith("--"):
            self.trial.words += words
        else:
            self.program.run(*advice.split(), *words)
        return True

    def run(self) -> judge.Result:
        """`status` gives each node one second, which a busy machine can exceed."""
        def attempt() -> judge.Result | None:
            result = self.trial.run()
            return None if self.case.title == "status" and "has answered in time" in result.output else result
        return wait_until("each node answers in time", attempt)

    def finish(self) -> None:
        self.mark_position()
        result = self.run()
        while self.follow_advice(result):
            result = self.run()
        kept = [] if self.network.recoveries else self.earlier
        output, messages = (text.replace(str(self.trial.world.folder), "") for text in (result.output, result.messages))
        self.outcome.result = replace(result, output=output, messages=messages, transactions=kept + result.transactions)
        for path in Path().iterdir():  # also receipts from before the event
            if path.is_file() and path.read_bytes().startswith(b"c2sp.org/tlog-proof"):
                VERIFIER.run(path, "--trust", self.network.trust)


@contextmanager
def noting_faults(outcome: Outcome) -> Iterator[None]:
    try:
        yield
    except (AssertionError, OSError, subprocess.TimeoutExpired):
        outcome.fault = traceback.format_exc(limit=-1)


def start_worker(ports: "Queue[int]") -> None:
    global first_port
    # The pool ends idle workers with one SIGTERM. A handler would miss it if a thread of a proxy got it.
    signal.signal(signal.SIGTERM, signal.SIG_DFL)
    first_port = ports.get()


@ending_services()
def run_world(folder: Path, order: tuple[str, list[Case]]) -> dict[Case, Outcome]:
    """The order has the name of a situation, and its cases. Either all of these are `after`, or none is."""
    name, cases = order
    is_after = cases[0].moment == "after"
    world = Situated(folder / f"{name}-{'after' if is_after else 'before'}", first_port, SITUATIONS[name], is_after)
    outcomes, users = {}, []
    for case in cases:
        with noting_faults(outcomes.setdefault(case, Outcome())):
            users.append(User(world, case))
            outcomes[case] = users[-1].outcome
    for network in [] if is_after else world.networks:
        world.undergo(network, [user for user in users if user.case.moment == "across" and user.network is network])
    for user in users:
        with noting_faults(user.outcome):
            user.finish()
    return outcomes


def find_fault(name: str, case: Case, expected: Outcome, got: Outcome) -> str | None:
    if got.fault or expected.fault:
        return got.fault or "it fails on the plain network"
    if name == "plain":
        works = got.result.code == case.scenario.code and not got.advice
        return None if works else f"the scenario does not work: {got.result}"
    return differences.compare(f"{name}, {case}", case.scenario, expected.result, got.result)


def choose_cases(options: argparse.Namespace) -> list[Case]:
    cases = [Case(moment, client, str(scenario)) for scenario in SCENARIOS for moment in MOMENTS for client in CLIENTS
             if moment != "across" or (signs(scenario.command) and not scenario.drive)]
    if options.only is not None:
        return [case for case in cases if re.search(options.only, str(case))]
    return [case for case in cases if IS_EXHAUSTIVE or SAMPLE.match(str(case))]


def has_its_turn(name: str, case: Case) -> bool:
    """In the sample, each situation runs a scenario with one kind of client. The kinds take turns."""
    turn = list(SITUATIONS).index(name) + zlib.crc32(case.title.encode())
    return name == "plain" or case.client == CLIENTS[turn % len(CLIENTS)]


def report(name: str, expected: dict[Case, Outcome], outcomes: dict[Case, Outcome]) -> list[bool]:
    verdicts = []
    for case, got in outcomes.items():
        fault = find_fault(name, case, expected[case], got)
        advice = "".join(f", after '{each}'" for each in got.advice)
        details = textwrap.indent(fault.rstrip(), "      ") + "\n" if fault else ""
        print(f"{'FAIL' if fault else 'ok':5} {name}, {case}{advice}\n{details}", end="", flush=True)
        verdicts.append(not fault)
    return verdicts


@ending_services()  # SIGTERM then ends the pool, too
def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path, help="has the contracts, and gets the networks")
    parser.add_argument("port", type=int, help=f"the first of {WORKERS * PORTS}")
    parser.add_argument("--situation", action="append", choices=SITUATIONS, help="default: all")
    parser.add_argument("--only", metavar="PATTERN", help="of titles such as 'before, context: get, sealed'")
    options = parser.parse_args()
    cases, verdicts = choose_cases(options), []
    groups = [[case for case in cases if (case.moment == "after") == is_after] for is_after in (False, True)]
    names = dict.fromkeys(["plain", *(options.situation or SITUATIONS)])
    takes_all = IS_EXHAUSTIVE or options.only is not None
    orders = [(name, [case for case in group
                      if (takes_all or has_its_turn(name, case)) and not differences.is_left_out(f"{name}, {case}")])
              for group in groups for name in names]
    orders = [(name, chosen) for name, chosen in orders if chosen]
    ports: Queue[int] = Queue()
    for number in range(WORKERS):
        ports.put(options.port + PORTS * number)
    with Pool(WORKERS, start_worker, [ports]) as pool:
        for (name, _), outcomes in zip(orders, pool.imap(partial(run_world, options.folder), orders)):
            if name == "plain":
                expected = outcomes
            verdicts += report(name, expected, outcomes)
    print(f"{verdicts.count(True)} of {len(verdicts)} cases hold")
    sys.exit(not verdicts or not all(verdicts))


if __name__ == "__main__":
    main()
