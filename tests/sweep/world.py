# SPDX-License-Identifier: Apache-2.0
"""The networks on which the scenarios run, and what they share: accounts, a group, a contract, a link."""
import itertools
import json
import os
import re
import shlex
import signal
from functools import cached_property
from pathlib import Path

import bed.network
from bed.commands import CRETO, Program, wait_until
from bed.proxy import Proxy, Request

NODES = Program(Path(os.environ.get("SWEEP_NODES", CRETO.path)))  # which may be another release
ID = re.compile(r"\b[0-9a-f]{32,}\b")


def commit_of(port):
    """The body of the status can name an older one than its header."""
    status = Request(port, "GET", "/v1/node/status", {}).forward()
    return int(dict(status.headers).get("Creto-Commit") or status.json()["commit_index"])


class Network(bed.network.Network):
    """A local network behind the world's proxy. Its epochs are short until `freeze` is called."""

    def __init__(self, world, name, port, settings, stakes=(1,), program=NODES):
        self.home, self.port, self.ports = world.folder / name, port, range(port, port + len(stakes))
        self.url, self.proxy = f"http://127.0.0.1:{port}", world.front(self.ports)
        self.key, self.trust = self.home / "client.key", self.home / "trust.json"
        nodes = bed.network.make_localnet(self.home, self.ports, program, "--set",
                                          f"epoch_rounds=8,idle_delay_us=20000,unbonding_ms=21d{settings}")
        super().__init__(nodes, self.home / "genesis.json")
        self.up()
        for node, stake in zip(self.nodes, stakes):
            if stake != 1:
                self.do(f"validator stake {node.name} {stake}")
                wait_until("the stake counts", lambda: self.validators()[node.name]["stake"] == stake)
        wait_until("two epochs have ended", lambda: self.get("/v1/settings")["epoch"] > 2)

    def freeze(self):
        """No further epoch ends, so that runs of a command can be compared."""
        self.do("settings set epoch_rounds=0 epoch_ms=6h idle_delay_us=400ms")
        wait_until("the settings count", lambda: self.get("/v1/settings")["settings"]["epoch_rounds"] == 0)
        epoch = self.get("/v1/settings")["epoch"]
        wait_until("the epoch has a certificate", lambda: self.get("/v1/epochs/latest")["epoch"] == epoch)

    def write_trust(self):
        self.trust.unlink(missing_ok=True)
        self.do(f"trust new --genesis {self.genesis} --out {self.trust} {self.trusted()}")

    def trusted(self):
        """The option that names its recoveries."""
        return f"--trusted {','.join(self.recoveries)}" if self.recoveries else ""

    def environment(self, url):
        user = Path.cwd() / ".user"
        return {**os.environ, "CRETO_API": url, "CRETO_KEY": str(self.key), "CRETO_TRUST": str(self.trust),
                "XDG_DATA_HOME": str(user), "XDG_STATE_HOME": str(user)}

    def user(self):
        """Its commands do not pass the proxy."""
        return Program(environment=self.environment(self.url))

    def run(self, line):
        return self.user().attempt(*shlex.split(line))

    def do(self, line, code=0):
        return self.user().run(*shlex.split(line), code=code)

    def json(self, line, code=0):
        return self.user().json(*shlex.split(line), code=code)

    def settle(self):
        """Returns a commit that all nodes have, so that no run depends on a node that lags."""
        commit = max(map(commit_of, self.ports))
        wait_until("all nodes have the commit",
                   lambda: len(self.ports) == 1 or min(map(commit_of, self.ports)) >= commit, 0.02)
        return commit

    def position(self):
        return self.get("/v1/events?limit=1")["next"]

    def events_after(self, position):
        """All transactions since then; also rejected ones, which cost a fee."""
        transactions, more = [], True
        while more:
            page = self.get(f"/v1/events?result=all&limit=1000&after={position}")
            transactions += [event["data"] for event in page["events"]]
            position, more = page["next"], page["more"]
        return transactions

    def transactions_after(self, position):
        return [(each["result"], [(op["op"], op.get("amount")) for op in each["operations"]])
                for each in self.events_after(position)]


def shared(make):
    """A thing of the world that is made when a scenario first needs it. Its files are in the world's folder."""
    def make_there(world):
        before = Path.cwd()
        os.chdir(world.folder)
        try:
            return make(world)
        finally:
            os.chdir(before)
    return cached_property(make_there)


class World:
    """Takes four ports from `port` on, and four from 20 above it."""

    def __init__(self, folder, port):
        self.folder, self.port, self.proxy = folder, port, Proxy()
        self.modules = folder.parent
        self.interface = Path(__file__).resolve().parents[2] / "contracts/examples/counter/counter.interface.json"
        self.numbers = itertools.count(100000)
        self.ids = set()  # which are the same in each run of a command
        self.networks = []
        folder.mkdir()

    def found(self, name, port, settings, stakes=(1,)):
        network = Network(self, name, port, settings, stakes)
        self.networks.append(network)
        network.freeze()
        network.write_trust()
        return network

    def front(self, ports):
        """Returns the URLs at which clients reach these nodes."""
        return ",".join(map(self.proxy.add_node, ports))

    def close(self):
        for network in self.networks:
            network.stop(signal.SIGKILL)

    def do(self, line, code=0):
        return self.net.do(line, code)

    def json(self, line, code=0):
        return self.net.json(line, code)

    def keep(self, text):
        self.ids.update(ID.findall(text))
        return text

    def before_change(self, network, key):
        """Lets a liar keep what the nodes say about a record."""

    # ---- new things, for one run ----

    def name(self):
        return f"fresh{next(self.numbers)}"

    def file(self, content):
        path = Path(self.name()).absolute()
        path.write_text(content if isinstance(content, str) else json.dumps(content))
        return path

    def key(self):
        path = Path(self.name()).absolute()
        self.do(f"key new {path}")
        return path

    def account(self):
        key = self.key()
        self.do(f"account register --key {key}")
        return key

    def record(self):
        key = self.name()
        self.do(f"put {key} value")
        return key

    def newcomer(self, network=None):
        name, number = self.name(), next(self.numbers)
        self.do(f"init --home {name} --name {name} "
                f"--address 127.0.{number // 250 % 250}.{number % 250 + 1}:{self.port + 23} --stake 0 "
                f"--api-listen 127.0.0.1:{self.port + 3} --genesis {(network or self.net).genesis}")
        return name

    def new_staker(self):
        name = self.newcomer(self.economy)
        self.economy.do(f"validator join {name}/validator.json 100.00")
        return name

    def new_group(self, threshold, *members):
        options = "".join(f" --member {member}" for member in members)
        return self.json(f"group new --threshold {threshold}{options} --salt {next(self.numbers):032}")["group"]

    def proposal(self, line, code=0):
        return self.json(line, code)["proposal"]["id"]

    def payments(self, *amounts):
        """A file of independent payments."""
        operations = [{"op": "transfer", "to": self.shop_id, "amount": amount} for amount in amounts]
        return self.file({"mode": "independent", "operations": operations})

    def new_contract(self, options=""):
        return self.json(f"contract deploy {self.modules}/counter.wasm {options}")["contract"]

    def new_collection(self, *readers):
        path = Path(self.name()).absolute()
        options = "".join(f" --reader {reader}" for reader in (self.net.key, *readers))
        assert self.identity
        self.do(f"seal new {path.name}{options} --out {path}")
        return path

    def link_options(self, url):
        return (f"--genesis {self.source.genesis} --prefix cargo/ --from {url} --module {self.modules}/link.wasm "
                f"{self.source.trusted()}")

    def new_link(self):
        path = Path(self.name()).absolute()
        self.do(f"link new {path} {self.link_options(self.source.url)}")
        return path

    # ---- shared things ----

    @shared
    def net(self):
        return self.found("net", self.port, ",token_decimals=2")

    @shared
    def economy(self):
        return self.found("economy", self.port + 1,
                          ",token_decimals=2,economy=1,vote_value=100000,emission=1000,emission_ms=1s,open_joining=1")

    @shared
    def source(self):
        source = self.found("source", self.port + 2, "")
        source.do(f"prefix set cargo/ {source.key}")
        source.do("put cargo/7 shipped")
        self.before_change(source, "cargo/7")
        source.do("put cargo/7 arrived")
        return source

    @shared
    def observer(self):
        name = self.newcomer()
        self.do(f"validator add {name}/validator.json --owner {self.net.key}")
        return name

    @shared
    def rotated_home(self):
        """The first rotation differs from later ones: it registers an account."""
        self.do(f"validator rotate --home {self.net.home}/node0")
        return self.net.home / "node0"

    @shared
    def staker(self):
        return self.new_staker()

    @shared
    def link(self):
        link = self.new_link()
        self.do(f"link import {link} cargo/7 --from {self.source.url}")
        return link

    @shared
    def shop(self):
        return self.account()

    @shared
    def shop_id(self):
        return self.keep(self.json(f"key show {self.shop}")["account"])

    @shared
    def saver(self):
        """An account whose balance stays."""
        key = self.account()
        self.keep(self.do(f"transfer {key} 10.50") + self.do(f"key show {key}"))
        return key

    @shared
    def payment(self):
        return self.keep(self.json(f"transfer {self.shop_id} 2.50")["id"])

    @shared
    def invoices(self):
        self.keep(self.do("put invoice/1 open"))
        self.before_change(self.net, "invoice/1")
        for line in ("invoice/1 paid", "invoice/2 open"):
            self.keep(self.do(f"put {line}"))
        return "invoice/"

    @shared
    def towns(self):
        """More records than one page has."""
        table = self.file("key,value\n" + "".join(f"{number},x\n" for number in range(1001)))
        self.do(f"import {table} --prefix town/ --key-column key --value-column value")
        return "town/"

    @shared
    def group(self):
        """The default key alone decides for it."""
        group = self.keep(self.new_group(1, self.net.key, self.shop))
        self.do(f"transfer {group} 1000.00")
        return group

    @shared
    def pair(self):
        """A group that needs both the default key and the shop."""
        group = self.keep(self.new_group(2, self.net.key, self.shop))
        self.do(f"transfer {group} 1000.00")
        return group

    @shared
    def parent(self):
        """A group that needs both `group` and the saver."""
        return self.keep(self.new_group(2, self.group, self.saver))

    @shared
    def open_proposal(self):
        return self.keep(self.proposal(f"transfer {self.shop} 90.00 --as {self.pair}"))

    @shared
    def contract(self):
        self.json(f"contract publish {self.interface}")
        return self.keep(self.new_contract())

    @shared
    def identity(self):
        self.do("seal key own.age")
        self.do(f"seal key shop.age --key {self.shop}")
        return self.folder / "own.age"

    @shared
    def collection(self):
        """With the record NAME/1."""
        path = self.new_collection()
        self.do(f"put {path.name}/1 secret --seal {path}")
        return path
