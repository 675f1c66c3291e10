# SPDX-License-Identifier: Apache-2.0
"""A source, a bank with a link to it, and relayers. Whatever the link or a command says here goes to the judge."""
import contextlib
import itertools
import json
import os
import re
import signal
from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from random import Random

from bed.commands import CRETO, Service, require, wait_until
from judge import KEYS, Judge
from nodes import Network, note, set_clock, spawn, with_clock
from proxy import Proxy

MODULE, OLD_MODULE = os.environ["MODULE"], os.environ["OLD_MODULE"]
OLD_CRETO = os.environ.get("OLD_CRETO")  # the program of 0.4.0; the veteran relays with it, or not at all
PARTIES = ["admin", "port", "heir", "shop", "buyer", "relayer", "watcher", "veteran"]
BALANCE = 10 ** 9
AGE_MS = 30 * 60 * 1000


class World:
    """It takes ten ports."""

    def __init__(self, random: Random, met: Counter[str], port: int, size: int) -> None:
        self.random, self.met = random, met
        self.creto = with_clock()
        self.judge = Judge()
        self.numbers = itertools.count(1)
        self.ahead_s = self.paid = 0
        self.prefixes = {"cargo/": "port"}
        self.written: dict[str, list[str]] = {key: [] for key in KEYS}  # also in forks
        self.suspects: dict[str, list[str]] = {key: [] for key in KEYS}  # values that the link may still have
        self.relayers: dict[str, Service] = {}
        set_clock(0)
        self.ids = {name: self.creto.json("key", "new", f"{name}.key")["account"] for name in PARTIES}
        accounts = [word for name in PARTIES for word in ("--account", f"{name}.key={BALANCE}")]
        self.source = Network("source", size, port + 2, *accounts, "--prefix", "cargo/=port.key",
                              "--epoch-rounds", 8, "--set", "idle_delay_us=200000")
        self.bank = Network("bank", 1, port, *accounts, "--epoch-rounds", 1000, "--set", "idle_delay_us=400000")
        self.slow, self.faulty, self.moved = (Proxy(self.source.nodes[-1].port, port) for _ in range(3))
        self.counter = Proxy(port, port)  # at which the buyer pays
        self.urls = [node.url for node in self.source.nodes[:2]] + [self.slow.url, self.faulty.url]
        self.creto.run("context", "new", "--genesis", "source.json", "--out", "network.json", "--offline",
                       *(word for node in self.source.nodes for word in ("--node", f"{node.name}={node.url}")))

    def deploy(self, is_old: bool) -> None:
        epoch = self.source.next_epoch()
        if is_old:
            init = {"chain": "source", "prefix": "cargo/", "period_ms": 14 * 24 * 3600 * 1000,
                    "watchers": [self.ids["watcher"]]}
            init |= {name: epoch[name] for name in ("genesis_id", "epoch", "origin")}
            self.creto.run("contract", "deploy", OLD_MODULE, json.dumps(init), "--out", "link.json",
                           *self.at_bank("admin"))
        else:
            self.creto.run("link", "new", "link.json", "--genesis", "source.json", "--prefix", "cargo/",
                           "--module", MODULE, "--from", self.source.urls(), "--watcher", "watcher.key",
                           *self.at_bank("admin"))
        self.link = json.loads(Path("link.json").read_text())["contract"]
        self.judge.writer = None if is_old else "port"

    def at_bank(self, signer: str) -> list[str]:
        return ["--key", f"{signer}.key", "--api", self.bank.urls()]

    def pass_hours(self, hours: int) -> None:
        self.source.stop()
        self.bank.stop()
        self.ahead_s += hours * 3600
        set_clock(self.ahead_s)
        self.bank.up()
        self.source.up()
        for network in (self.bank, self.source):
            network.send("admin", "put", "clock", self.ahead_s)

    # ---- the source ----

    def put(self, key: str) -> None:
        """By the party that may. No value is written twice."""
        now = self.judge.now(key)
        author, value = now.owner or now.holder or "shop", f"v{next(self.numbers)}"
        self.judge.record(key, self.source.send(author, "put", key, value), value=value, author=author, owner=author)
        self.written[key].append(value)
        self.suspects[key].append(value)
        self.met["writes"] += 1

    def delete(self, key: str) -> None:
        if owner := self.judge.now(key).owner:
            self.judge.record(key, self.source.send(owner, "delete", key), value=None, author=owner, owner=None)
            self.met["deletions"] += 1

    def give(self, key: str, receiver: str) -> None:
        if (owner := self.judge.now(key).owner) not in (None, receiver):
            self.judge.record(key, self.source.send(owner, "record", "give", key, f"{receiver}.key"), owner=receiver)
            self.met["gifts"] += 1

    def reserve(self, prefix: str, holder: str | None) -> None:
        signer = "admin" if prefix == "cargo/" else self.prefixes["cargo/"]
        if holder:
            outcome = self.source.send(signer, "prefix", "set", prefix, f"{holder}.key")
            self.prefixes[prefix] = holder
        else:
            outcome = self.source.send(signer, "prefix", "release", prefix)
            del self.prefixes[prefix]
        for key in KEYS:
            longest = max(filter(key.startswith, self.prefixes), key=len, default="")
            self.judge.record(key, outcome, holder=self.prefixes.get(longest))

    # ---- the relayers and the admin ----

    def start_relayer(self, name: str) -> None:
        urls = ",".join(self.random.sample(self.urls, len(self.urls)))
        source = "network.json" if self.random.random() < 0.2 and name != "veteran" else urls
        program = OLD_CRETO if name == "veteran" else CRETO.path
        if program and name not in self.relayers:
            self.relayers[name] = spawn(name, "link", "relay", "link.json", "--from", source, *self.at_bank(name),
                                        path=Path(program))
            self.met[f"starts of the {name}"] += 1

    def need_relayer(self) -> None:
        if not self.relayers.keys() & {"relayer", "watcher"}:
            self.start_relayer(self.random.choice(["relayer", "watcher"]))

    def kill_relayers(self, *names: str) -> None:
        """Without names, all."""
        for name in self.relayers.keys() & (names or PARTIES):
            note(f"{name} is killed")
            self.relayers.pop(name).stop(signal.SIGKILL)
            self.met["kills of a relayer"] += 1

    @contextlib.contextmanager
    def suspended(self, name: str) -> Iterator[None]:
        """If this relayer runs, it sleeps meanwhile, and then goes on with what it has known."""
        if sleeper := self.relayers.pop(name, None):
            note(f"{name} sleeps")
            sleeper.process.send_signal(signal.SIGSTOP)
        yield
        if sleeper:
            self.kill_relayers(name)
            self.relayers[name] = sleeper
            note(f"{name} wakes")
            sleeper.process.send_signal(signal.SIGCONT)
            self.met["steps through which a relayer sleeps"] += 1

    def trust(self, *options: str) -> None:
        epoch, status = self.source.next_epoch(), self.status()
        if "format" not in status and status["state"] != "frozen":  # as the guide says for a link of 0.4.0
            self.bank.send("admin", "link", "freeze", "link.json")
        self.bank.send("admin", "link", "trust", "link.json", f"{epoch['epoch']}:{epoch['origin']}", *options)
        require(self.status()["epoch"] >= epoch["epoch"], "'link trust' has had no effect")
        self.judge.reopen(epoch["commit_index"])

    def imported_at(self, key: str) -> int:
        record = self.bank.first.ask(f"/v1/state/{self.link}/{self.status()['generation']}/at/{key}")
        return json.loads(record["value"])["commit"]

    def import_key(self, key: str) -> None:
        said = self.creto.run("link", "import", "link.json", key, "--from", self.source.urls(), *self.at_bank("admin"))
        commit = self.imported_at(key)
        require(commit >= int(re.findall(r"commit (\d+)", said)[0]), f"{key} is at commit {commit} after: {said}")
        require(commit >= self.judge.now(key).commit, f"'link import' has left {key} at the old commit {commit}")

    # ---- what the link says ----

    def query(self, function: str, **members: object) -> dict:
        """Empty if the function fails."""
        answer = self.bank.first.ask(f"/v1/contracts/{self.link}/query/{function}", json.dumps(members))
        require(answer["result"] in ("ok", "contract-failed"), f"{function} gives {answer}")
        return json.loads(answer["output"]) if answer["result"] == "ok" else {}

    def status(self) -> dict:
        for name, relayer in self.relayers.items():
            require(relayer.runs(), f"the {name} has exited with {relayer.process.returncode}")
        return self.query("status")

    def check(self, key: str, value: str | None, **more: int) -> dict:
        at = self.query("check", key=key, **({"value": value} if value else {"absent": True}), **more)
        self.met["conditions that pass" if at else "conditions that fail"] += 1
        return at

    def is_current(self, key: str) -> bool:
        """Judges all conditions on the key. An absence need not pass, since only a request imports each one."""
        status, now = self.status(), self.judge.now(key)
        require(status["state"] in ("open", "waiting"), f"an honest link is {status['state']}")
        passing = set()
        for value in [None, *self.suspects[key]]:
            if at := self.check(key, value):
                self.judge.passes(key, value, at)
                passing.add(value)
                if at := self.check(key, value, age_ms=AGE_MS):
                    self.judge.passes(key, value, at, status["time_ms"] - AGE_MS)
                else:
                    self.met["conditions that are too old"] += 1
        is_due = now.value is not None and self.judge.must_count(now)
        self.met["looks at the word of a wrong party"] += not self.judge.may_count(now)
        return status["state"] == "open" and passing <= {now.value} and (bool(passing) or not is_due)

    def look(self) -> None:
        for key in KEYS:
            self.is_current(key)

    def settle(self) -> None:
        self.need_relayer()
        for key in KEYS:
            wait_until(f"the link has {key}: {self.judge.now(key)}", lambda: self.is_current(key), 0.4)
            del self.suspects[key][:-2]

    def require_closed(self, state: str) -> None:
        shown = self.creto.json("link", "show", "link.json", "--api", self.bank.urls())["state"]
        require(shown == state, f"the link is {shown}, and not {state}")
        for key in KEYS:
            for value in [None, *self.suspects[key]]:
                require(not self.check(key, value), f"{key}={value} passes, but the link is {state}")

    def get(self, key: str) -> None:
        done = self.creto.attempt_once("link", "get", "link.json", key, "--json", "--api", self.bank.urls())
        if done.code == 0:
            at = json.loads(done.output)
            self.judge.passes(key, at["value"], at)
        elif said := re.search(r"no such record in commit (\d+)", done.messages):
            version = [each for each in self.judge.versions[key] if each.commit <= int(said[1])][-1]
            require(version.value is None, f"'link get' denies {version}")

    # ---- payments ----

    def received(self) -> int:
        return self.bank.first.ask(f"/v1/accounts/{self.ids['shop']}")["balance"] - BALANCE

    def transfer(self, amount: int, conditions: dict[str, str | None]) -> list[object]:
        words: list[object] = ["transfer", "shop.key", amount, "--key", "buyer.key", "--json"]
        for key, value in conditions.items():
            words += ["--if-linked", f"link.json:{key}={value}" if value else f"link.json:{key}"]
        return words

    def pay(self, conditions: dict[str, str | None], has_age: bool = False) -> bool:
        amount = next(self.numbers)
        age = ["--linked-age", f"{AGE_MS}ms"] if has_age else []
        done = self.creto.attempt(*self.transfer(amount, conditions), *age, "--api", self.bank.urls())
        require(done.code in (0, 7), f"a payment exits with {done.code}: {done.messages}")
        if done.code == 0:
            outcome = json.loads(done.output)
            require(len(outcome["trace"]) == len(conditions), "a payment has not checked each condition")
            for (key, value), call in zip(conditions.items(), outcome["trace"]):
                since_ms = outcome["timestamp_ms"] - AGE_MS if has_age else 0
                self.judge.passes(key, value, json.loads(call["output"]), since_ms)
            self.paid += amount
        self.met["payments" if done.code == 0 else "refused payments"] += 1
        self.count_money()
        return done.code == 0

    def count_money(self) -> None:
        require(self.received() == self.paid, f"the shop has other money than the {self.paid} that commands have paid")
