# SPDX-License-Identifier: Apache-2.0
"""What the sweep runs. Each command that asks a node needs a scenario here.

A scenario prepares one run, in an empty folder, and returns the words after the command. All its runs must have the
same result, so it makes anew whatever the command uses up.
"""
import json
from dataclasses import dataclass
from pathlib import Path
from typing import Callable

import services

TOO_MUCH = 10 ** 17


@dataclass
class Scenario:
    command: str
    variant: str
    prepare: Callable
    code: int = 0  # of the undisturbed run
    network: str = "net"
    varies: str = ""  # a pattern of output that differs from run to run
    details: str = ""  # a pattern of the lines and files that a command may leave out with a warning
    drive: Callable | None = None  # for a command that does not end by itself, or has exit codes of its own
    takes_timeout: bool = True  # if its command has that option
    is_slow: bool = False  # each run takes seconds, so only an exhaustive sweep has all disturbances
    counted: Callable = list  # chooses the transactions that a repetition must not add to

    def __str__(self):
        return f"{self.command}, {self.variant}" if self.variant else self.command


SCENARIOS = []


def scenario(title, prepare=None, **options):
    """Without `prepare` it is a decorator."""
    if prepare is None:
        return lambda prepare: scenario(title, prepare, **options)
    command, _, variant = title.partition(", ")
    SCENARIOS.append(Scenario(command, variant, prepare, **options))


def no_words(w):
    return ""


# ---- records ----

scenario("put", lambda w: f"{w.name()} value")
scenario("put, as JSON", lambda w: f"{w.name()} value --json")
scenario("put, with a new account and a time", lambda w: f"{w.name()} value --key {w.key()} --register --ttl 1h")
scenario("put, if absent but present", lambda w: f"{w.invoices}1 value --if-absent", code=7, details="last written")
scenario("put, if present but absent", lambda w: f"{w.name()} value --if-version 1", code=7, details="no such record")
scenario("put, if linked", lambda w: f"{w.name()} value --if-linked {w.link}:cargo/7=arrived")
scenario("put, if linked lately", lambda w: f"{w.name()} value --if-linked {w.link}:cargo/7=arrived --linked-age 1d")
scenario("get", lambda w: f"{w.invoices}1 --details")
scenario("get, absent", lambda w: "nothing", code=3)
scenario("get, at a date", lambda w: f"{w.invoices}1 --at 2099-01-01")
scenario("delete", lambda w: w.record())
scenario("delete, a prefix", lambda w: f"--prefix {w.record()} --yes", takes_timeout=False)
scenario("list", lambda w: w.towns)
scenario("list, as a table", lambda w: f"{w.invoices} --csv")
scenario("history", lambda w: f"{w.invoices}1")
scenario("record give", lambda w: f"{w.record()} {w.shop}")
scenario("file add", lambda w: f"{w.file('text')} {w.name()}")


@scenario("watch")
def watch(w):
    position = w.net.position()
    return f"--after {position} --prefix {w.record()} --limit 1 --position position"


@scenario("import")
def import_table(w):
    prefix = w.name()
    w.do(f"put {prefix}/old value")
    table = w.file("code,name\nde,Germany\nfr,France\n")
    return f"{table} --prefix {prefix}/ --key-column code --delete-missing --yes"


@scenario("import, a saved table")
def import_saved_table(w):
    prefix = f"{w.name()}/"
    w.do(f"put {prefix}a old")
    w.do(f"put {prefix}b old")
    header, first, _, end = w.do(f"list {prefix} --for-edit").splitlines()
    w.do(f"put {prefix}b later")
    table = w.file("\n".join([header, first, f"{prefix}c,new,", end]))
    return f"{table} --prefix {prefix} --delete-missing --yes --prefer ledger"


# ---- payments and transactions ----

scenario("transfer", lambda w: f"{w.shop} 1.50")
scenario("transfer, with an id", lambda w: f"{w.shop} 1.50 --id {next(w.numbers):032}")
scenario("transfer, with a receipt", lambda w: f"{w.shop} 1.50 --receipt receipt")
scenario("transfer, once", lambda w: f"{w.shop} 1.50 --once {w.name()}")
scenario("transfer, once again", lambda w: f"{w.shop} 1.50 --once {w.record()} --receipt receipt", code=7)
scenario("transfer, too much", lambda w: f"{w.shop} 99.00 --key {w.saver}", code=1)
scenario("transfer, for a group", lambda w: f"{w.shop} 0.02 --as {w.group}")
scenario("transfer, for a group once again", lambda w: f"{w.shop} 1.50 --as {w.pair} --once {w.record()}", code=1)
scenario("tx submit", lambda w: f"{w.payments(1, TOO_MUCH)} --strict", code=1)
scenario("tx submit, for a group", lambda w: f"{w.payments(TOO_MUCH, TOO_MUCH)} --as {w.group} --strict", code=1)
scenario("tx submit, dry", lambda w: f"{w.payments(1, 2)} --dry-run")
scenario("tx list", lambda w: f"{w.saver}")
scenario("tx show", lambda w: w.payment)
scenario("tx status", lambda w: w.payment)
scenario("tx status, failed", lambda w: w.json(f"tx submit {w.payments(TOO_MUCH, TOO_MUCH)}", 1)["id"], code=1)
scenario("tx receipt", lambda w: f"{w.payment} --out receipt")


@scenario("tx pending", varies=r"creto: .*http://.*")  # the cause before its warning
def list_pending(w):
    folder = Path(w.name()).absolute()
    w.do(f"transfer {w.shop} 0.01 --id {next(w.numbers):032} --pending {folder}")
    return f"--pending {folder}"


@scenario("tx send")
def send(w):
    chain = f"--genesis {w.net.genesis}"
    until = w.net.get("/v1/node/status")["commit_index"] + 10000
    signed = w.file(w.do(f"tx build {w.payments(1)} {chain} --account {w.net.key} --valid-until {until}"))
    w.do(f"tx sign {signed} {chain} --yes")
    return f"{signed}"


# ---- sealed records ----

def opening(w):
    return f"--seal {w.collection} --identity {w.identity}"


def without_repeated_grants(transactions):
    """The secret of a new generation is never stored. A command that has stopped after its grants makes new ones."""
    return [each for each, before in zip(transactions, [None, *transactions])
            if each != before or set(each[1]) != {("put", None)}]


GRANTS = {"counted": without_repeated_grants}

scenario("seal key", lambda w: f"new.age --key {w.account()}")
scenario("seal new", lambda w: w.identity and f"{w.name()} --reader {w.net.key} --out collection", **GRANTS)
scenario("seal add", lambda w: f"{w.new_collection()} {w.shop} --history --identity {w.identity}", **GRANTS)
scenario("seal remove", lambda w: f"{w.new_collection(w.shop)} {w.shop}", **GRANTS)
scenario("seal renew", lambda w: f"{w.new_collection()}", **GRANTS)
scenario("seal grant", lambda w: f"{w.new_collection(w.shop)} {w.shop} --identity {w.identity}")
scenario("seal show", lambda w: f"{w.collection}")
scenario("seal disclose", lambda w: f"{w.collection.name}/1 {opening(w)} --out disclosed")
scenario("seal disclose, unproven", lambda w: f"{w.collection.name}/1 {opening(w)} --out disclosed --unproven")
scenario("put, sealed", lambda w: f"{w.collection.name}/{w.name()} secret --seal {w.collection}")
scenario("get, sealed", lambda w: f"{w.collection.name}/1 {opening(w)}")
scenario("list, sealed", lambda w: f"{w.collection.name}/1 {opening(w)}")


@scenario("file compare")
def compare(w):
    words = f"{w.file('text')} {w.collection.name}/{w.name()}"
    w.do(f"file add {words} --seal {w.collection}")
    return f"{words} {opening(w)}"


# ---- contracts and links ----

scenario("contract deploy", lambda w: w.contract and f"{w.modules}/counter.wasm --out contract")
scenario("contract call", lambda w: f"{w.new_contract()} add")
scenario("contract call, for a group", lambda w: f"{w.new_contract()} add --as {w.group}")
scenario("contract call, with a limit", lambda w: f"{w.new_contract()} add --max-fee 1000000")
scenario("contract upgrade", lambda w: f"{w.new_contract('--notice 1h')} --freeze", details="nothing has changed yet")
scenario("contract upgrade, of the code", lambda w: f"{w.new_contract('--notice 0')} {w.modules}/counter.wasm 1")
scenario("contract receipt", lambda w: f"{w.contract} --out receipt")
scenario("contract test", lambda w: str(w.file(f"import counter {w.contract}\nquery counter show\n")),
         varies=r"\S+(?=: passed)")
scenario("contract convert", lambda w: w.json(f"contract deploy {w.modules}/steps.wasm")["contract"],
         counted=lambda transactions: [])  # a further step changes nothing
scenario("contract query", lambda w: f"{w.contract} show")
scenario("contract show", lambda w: f"{w.contract} --out contract")
scenario("contract list", lambda w: w.contract and "--limit 2")
scenario("contract code", lambda w: f"{w.contract} module")
scenario("contract publish", lambda w: w.contract and str(w.interface))
scenario("contract bindings", lambda w: f"{w.contract} --language python")


@scenario("contract verify")
def verify_copy(w):
    Path("source").mkdir()
    Path("source/Makefile").write_text(f"all:\n\tcp {w.modules}/counter.wasm .\n")
    return f"{w.contract} source"


scenario("link new", lambda w: w.link and f"link {w.link_options(w.source.proxy)}")
scenario("link relay", lambda w: f"{w.new_link()} --from {w.source.proxy}", drive=services.relay, is_slow=True)
scenario("link import", lambda w: f"{w.new_link()} cargo/7 --from {w.source.proxy}")
scenario("link get", lambda w: f"{w.link} cargo/7")
scenario("link show", lambda w: f"{w.link}")
scenario("link freeze", lambda w: f"{w.new_link()}")
scenario("link trust", lambda w: f"{w.new_link()} " + "{epoch}:{origin}".format(**w.source.get("/v1/epochs/latest")))


# ---- accounts ----

def guarded_account(w):
    key = w.account()
    w.do(f"account key {w.key()} --key {key}")
    return key


def organisation(w):
    key = w.account()
    w.do(f"organisation set {key} --transactions 1000 --bytes 10000000 --accounts 10")
    return key


def reserved_prefix(w):
    prefix = f"{w.name()}/"
    w.do(f"prefix set {prefix} {w.shop}")
    return prefix


scenario("account show", lambda w: f"{w.saver}")
scenario("account register", lambda w: f"--key {w.key()}")
scenario("account key", lambda w: f"{w.key()} --key {w.account()}")
scenario("account lock", lambda w: f"--key {guarded_account(w)}")
scenario("account cancel", lambda w: f"--key {guarded_account(w)}")
scenario("account recovery", lambda w: f"{w.shop} --key {w.account()}")
scenario("account enrol", lambda w: f"{w.key()} --key {organisation(w)}")
scenario("account prove", lambda w: f"{w.key()} {w.shop}")
scenario("account receipt", lambda w: f"{w.saver} --out receipt")
scenario("group new", lambda w: f"--threshold 1 --member {w.shop} --salt {next(w.numbers):032}")
scenario("group change", lambda w: f"{w.new_group(1, w.net.key)} --threshold 1 --member {w.shop}")
scenario("organisation set", lambda w: f"{organisation(w)} --accounts 20")
scenario("organisation show", lambda w: f"{organisation(w)}")
scenario("prefix set", lambda w: f"{w.name()}/ {w.shop}")
scenario("prefix release", reserved_prefix)
scenario("prefix show", reserved_prefix)


@scenario("account leave", details="notice is given")
def leave(w):
    key = w.key()
    w.do(f"account enrol {key} --key {organisation(w)}")
    return f"--key {key}"


# ---- governance ----

MONEY = {"network": "economy", "varies": r"(?m)(?<=^bonded).*|(?<=^balance).*|(?<=^leaving).*|(?<=^stake).*",
         "details": r"^(added|bonded|leaving|claimed|balance|stake| )"}

scenario("validator list", no_words, varies=r"[1-9]\d* rounds", details="^the next epoch")
scenario("validator show", lambda w: "node0", network="economy")
scenario("validator add", lambda w: f"{w.newcomer()}/validator.json --owner {w.shop}")
scenario("validator add, with the economy", lambda w: f"{w.newcomer()}/validator.json --owner {w.shop}", code=2,
         network="economy")
scenario("validator stake", lambda w: "node0 1")
scenario("validator remove", lambda w: w.observer)
scenario("validator standby", lambda w: f"{w.observer} 1")
scenario("validator profile", lambda w: f"{w.observer} --owner {w.account()}")
scenario("validator rotate", lambda w: f"--home {w.rotated_home} --api {w.net.proxy}")
scenario("validator pardon", lambda w: "node0", code=1)
scenario("validator offer", lambda w: f"--home {w.newcomer(w.economy)} --owner {w.shop}", network="economy",
         varies=r"127[.\d]+")
scenario("validator join", lambda w: f"{w.newcomer(w.economy)}/validator.json 1.00", network="economy",
         varies=r"creto: warning: this network can have \d+ members.*")  # each run adds one
scenario("validator bond", lambda w: f"{w.staker} 1.00", **MONEY)
scenario("validator unbond", lambda w: f"{w.staker} 0.01", **MONEY)
scenario("validator exit", lambda w: w.new_staker(), **MONEY)
scenario("validator withdraw", lambda w: w.staker, code=1, **MONEY)
scenario("validator claim", lambda w: w.staker, code=1, **MONEY)
scenario("validator commission", lambda w: f"{w.staker} {w.economy.key} 500", network="economy")
scenario("validator unjail", lambda w: w.staker, code=1, network="economy")
scenario("proposal list", lambda w: w.open_proposal and "--limit 2")
scenario("proposal show", lambda w: w.open_proposal)
scenario("proposal show, executed", lambda w: w.proposal(f"tx submit {w.payments(1, TOO_MUCH)} --as {w.group}"))
scenario("proposal approve", lambda w: w.proposal(f"transfer {w.shop} 1.50 --as {w.pair} --key {w.shop}"))
scenario("proposal approve, through a group",
         lambda w: w.proposal(f"tx submit {w.payments(TOO_MUCH)} --as {w.parent} --key {w.saver}"), code=1)
scenario("settings set", lambda w: "recovery_ms=6d")
scenario("settings show", no_words)
scenario("decider set", lambda w: f"{w.net.key}")
scenario("protocol show", no_words)


# ---- audits ----

def commit_of_payment(w):
    return w.net.get(f"/v1/transactions/{w.payment}")["commit_index"]


def network_file(w):
    file = json.loads((w.net.home / "network.json").read_text())
    for node, url in zip(file["nodes"], w.net.proxy.split(",")):
        node["url"] = url
    Path("network.json").write_text(json.dumps(file))
    return "network.json"


@scenario("context new")
def new_context(w):
    nodes = "".join(f" --node node{number}={url}" for number, url in enumerate(w.net.proxy.split(",")))
    return f"--genesis {w.net.genesis}{nodes}"


scenario("context check", network_file)
scenario("context update", network_file)
scenario("trust new", lambda w: f"--genesis {w.net.genesis}")
scenario("trust update", lambda w: f"{w.file(w.net.trust.read_text())} --genesis {w.net.genesis}")
scenario("receipt renew", lambda w: f"{w.file(w.do(f'tx receipt {w.payment}'))} --out renewed")
scenario("export", lambda w: f"--from {w.json(f'transfer {w.shop_id} 2.50')['commit_index']}")
scenario("export, as a table", lambda w: f"--from {commit_of_payment(w)} --to {commit_of_payment(w)} --csv")
scenario("export, for books", lambda w: f"--from {commit_of_payment(w)} --to {commit_of_payment(w)} --books")
scenario("statement", lambda w: f"{w.net.key} --from {commit_of_payment(w)} --to {commit_of_payment(w)}",
         details="transfer|Statement")
scenario("proof get", lambda w: f"{w.invoices}1 --out proof")
scenario("proof get, a receipt", lambda w: f"{w.invoices}1 --receipt receipt",
         varies=" *writer not proven.*", details=r"written by|\.put$")
scenario("epoch service", no_words)
scenario("epoch rewards", no_words, network="economy")
scenario("epoch show", no_words)
scenario("epoch show, a proof", lambda w: "--proof --out epochs")
scenario("commit list", lambda w: "--from 1 --limit 3")
scenario("offence list", no_words)


@scenario("tlog check", varies=r"\d+ entries.*")
def check_log(w):
    w.do("tlog check --state head")
    w.do(f"put {w.name()} value --receipt receipt")
    return "--state head"


# ---- nodes and services ----

scenario("status", no_words, varies=r"\d+")
scenario("may-stop", no_words, code=1)
scenario("doctor", lambda w: f"--home {w.net.home}/node0 --api {w.net.proxy} --json", drive=services.doctor)
scenario("bench", lambda w: "--rate 2 --seconds 1 --clients 1 --json", drive=services.bench,
         counted=lambda transactions: [])  # each run is a new load


@scenario("gateway", drive=services.gateway)
def gateway(w):
    assert w.shop_id
    with open("token", "w") as token:
        token.write(w.do("token new caller --right write --file callers").strip())
    return f"--listen 127.0.0.1:{w.port + 3} --callers callers --key {w.net.key} --journal journal"
