# SPDX-License-Identifier: Apache-2.0
"""The ways of the command, the gateway and the C library. Each tries operations, and returns how that has ended."""
import functools
import json
import re
import shlex
import subprocess
from dataclasses import dataclass
from pathlib import Path
from typing import Callable

from bed.commands import BIN, CRETO, PATIENCE_S, wait_until
from bed.proxy import Request
from stage import ROOT, Operation, Stage

Ending = tuple[bool, str]  # whether it has failed, and what it has said
Operations = list[Operation]
NO_CONTRACT = "cc" * 32

# These sign, but take no key of a record. The commands `seal` write the own records of collections.
WITHOUT_RECORDS = {f"{noun} {verb}" for noun, verbs in {
    "account": "register key lock cancel recovery enrol leave show",
    "contract": "upgrade publish convert",
    "decider": "set",
    "group": "new change",
    "link": "new trust freeze relay import",
    "organisation": "set",
    "prefix": "set release",
    "seal": "key new add remove renew grant",
    "settings": "set",
    "validator": "add stake remove standby join bond unbond exit withdraw claim commission unjail pardon rotate "
                 "profile",
}.items() for verb in verbs.split()} | {"cr_client_transfer"}  # its `once` takes the way of cr_client_write
# These ask no node. What they sign takes the ways `tx send` and cr_client_submit.
OFFLINE = {"tx sign", "cr_client_sign"}


@dataclass
class Way:
    title: str  # a command or a call, and perhaps a comma and a variant
    run: Callable[[Stage, Operations], Ending]
    only: str = ""  # it takes a single operation of these kinds; "text" is a put of a text
    shares: bool = False  # it may send other operations beside a refused one
    may_skip: bool = False  # it may leave out a refused operation, and succeed
    tries_roles: bool = False
    refusal: str = "sealed collection"  # a pattern

    def takes(self, operations: Operations) -> bool:
        first, *others = operations
        is_text = first["op"] == "put" and isinstance(first["value"], str)
        return not self.only or not others and (first["op"] in self.only or is_text and self.only == "text")


def environment_of(stage: Stage) -> dict[str, str]:
    return {**stage.net.environment(stage.net.proxy), "CRETO_KEY": str(stage.sender)}


def run(stage: Stage, *words: str | Path) -> Ending:
    done = subprocess.run(words, env=environment_of(stage), capture_output=True, text=True, stdin=subprocess.DEVNULL,
                          timeout=PATIENCE_S)
    assert done.returncode >= 0, done.stderr
    return done.returncode != 0, done.stdout + done.stderr


# ---- the command ----

def command(title: str, line: Callable[..., str], only: str = "", **options: bool | str) -> Way:
    """`line` gets the stage and the operations; with `only`, the single operation."""
    def run_command(stage: Stage, operations: Operations) -> Ending:
        words = line(stage, operations[0] if only else operations)
        return run(stage, CRETO.path, *shlex.split(f"{title.partition(',')[0]} {words}"))
    return Way(title, run_command, only, **options)


def file_of(stage: Stage, operations: Operations) -> Path:
    return stage.file({"operations": operations})


def in_hex(stage: Stage, op: Operation) -> str:
    value = op["value"].encode().hex() if isinstance(op["value"], str) else op["value"]["hex"]
    return f"{op['key'].encode().hex()} {value} --hex"


def sign_offline(stage: Stage, operations: Operations) -> Path:
    chain = f"--genesis {stage.net.genesis}"
    built = stage.do(f"tx build {file_of(stage, operations)} {chain} --account {stage.sender} --valid-until 60000")
    stage.do(f"tx sign {(path := stage.file(built))} {chain} --yes")
    return path


def table_of(stage: Stage, op: Operation) -> Path:
    return stage.file({"key": op["key"], "value": op["value"]})


def table_without(stage: Stage, op: Operation) -> str:
    prefix = op["key"].partition("/")[0] + "/"
    rows = [json.dumps({"key": each["key"], "value": each["value"]}) for each in stage.records(prefix)
            if each["key"] != op["key"]]
    table = stage.file("\n".join(rows))
    return f"{table} --prefix {prefix} --delete-missing --yes"


def empty_module() -> str:
    Path("empty.wasm").write_bytes(b"\0asm\1\0\0\0")
    return "empty.wasm"


@functools.cache
def contract_of(stage: Stage) -> str:
    return stage.json(f"contract deploy {empty_module()}")["contract"]


COMMANDS = [
    command("put", in_hex, "put", tries_roles=True),
    command("put, for a group", lambda w, op: f"{in_hex(w, op)} --as {w.group}", "put"),
    command("put, once", lambda w, op: f"other x --once {op['key']}", "text"),
    command("delete", lambda w, op: op["key"], "delete"),
    command("delete, once", lambda w, op: f"other --once {op['key']}", "text"),
    command("delete, on a condition", lambda w, op: f"{op['key']} --if-value '{op['value']}'", "check"),
    command("delete, a prefix", lambda w, op: f"--prefix {op['key']} --yes", "delete", may_skip=True),
    command("record give", lambda w, op: f"{op['key']} {op['account']}", "give"),
    command("file add", lambda w, op: f"{w.file(op['value'])} {op['key']}", "text"),
    command("transfer, once", lambda w, op: f"{w.shop} 1.00 --once {op['key']}", "text"),
    command("contract deploy, once", lambda w, op: f"{empty_module()} --once {op['key']}", "text"),
    command("contract call, once", lambda w, op: f"{contract_of(w)} f --once {op['key']}", "text"),
    command("import", table_of, "text", tries_roles=True, refusal="sealed collection|belongs to account"),
    command("import, what is missing", table_without, "delete", may_skip=True),
    command("tx submit", file_of),
    command("tx submit, dry", lambda w, ops: f"{file_of(w, ops)} --dry-run"),
    command("tx submit, for a group", lambda w, ops: f"{file_of(w, ops)} --as {w.group}"),
    command("tx send", sign_offline),
    command("proposal approve", Stage.open_proposal_of),
    command("bench", lambda w, op: f"--operation {w.file(op)} --key {w.sender} --rate max --txs 1 --clients 1",
            "put check delete give"),
]


# ---- the gateway ----

@functools.cache
def start_gateway(stage: Stage, sender: Path, options: str) -> tuple[int, str]:
    def is_ready() -> bool:
        assert process.poll() is None, "the gateway has ended"
        try:
            return Request(port, "GET", "/readyz", {}).forward().status == 200
        except ConnectionRefusedError:
            return False

    port, folder = stage.port + 1 + start_gateway.cache_info().currsize, Path.cwd()
    token = stage.do("token new caller --right write --file callers").strip()
    line = f"gateway --listen 127.0.0.1:{port} --callers {folder}/callers --key {sender} --journal journal {options}"
    process = subprocess.Popen([CRETO.path, *shlex.split(line)], env=environment_of(stage), stderr=subprocess.DEVNULL)
    stage.processes.enter_context(process)
    stage.processes.callback(process.kill)
    wait_until("the gateway is ready", is_ready)
    return port, token


def post(options: str, stage: Stage, operations: Operations) -> Ending:
    port, token = start_gateway(stage, stage.sender, options)
    headers = {"Authorization": f"Bearer {token}", "Idempotency-Key": stage.name(), "Prefer": "wait=60",
               "Content-Type": "application/json"}
    body = json.dumps({"operations": operations}).encode()
    answer = Request(port, "POST", "/v1/operations", headers, body).forward()
    return answer.status >= 400, answer.body.decode()


GATEWAYS = [Way("gateway", functools.partial(post, ""), tries_roles=True),
            Way("gateway, with shared signatures", functools.partial(post, "--share-signatures"))]


# ---- the C library ----

def function(name: str, words: Callable[[Operations], list[str]], only: str = "", **options: bool) -> Way:
    program = BIN / "lies_client"
    return Way(name, lambda stage, ops: run(stage, program, name.partition(",")[0], *words(ops)), only, **options)


def text_of(operations: Operations) -> str:
    return json.dumps({"operations": operations})


FUNCTIONS = [
    function("cr_client_submit", lambda ops: [text_of(ops)], tries_roles=True),
    function("cr_client_submit_once", lambda ops: ["name", text_of(ops)]),
    function("cr_client_write", lambda ops: [text_of(ops)]),
    function("cr_client_put", lambda ops: [ops[0]["key"], ops[0]["value"]], "text"),
    function("cr_client_delete", lambda ops: [ops[0]["key"]], "delete"),
    function("cr_client_add_fuel",
             lambda ops: [text_of([*ops, {"op": "call", "contract": NO_CONTRACT, "function": "f"}])]),
    function("cr_client_dry_run",
             lambda ops: [text_of([*ops, {"op": "call", "contract": NO_CONTRACT, "function": "f"}])]),
    function("cr_shared_writer_open, put", lambda ops: [ops[0]["key"], "other"], "text", shares=True),
    function("cr_shared_writer_open, delete", lambda ops: ["other", ops[0]["key"]], "delete", shares=True),
]


def list_ways() -> list[Way]:
    """A golden test keeps the page of commands equal to the program's table."""
    page = (ROOT / "docs/reference/commands.md").read_text()
    commands = dict(section.split("\n", 1) for section in page.split("\n### creto ")[1:])
    signing = {name for name, text in commands.items() if re.search("It signs a transaction|`--key FILE`", text)}
    signing |= {f"{name}, once" for name, text in commands.items() if "`--once KEY`" in text}
    header = (ROOT / "src/client/client.h").read_text()
    signing |= set(re.findall(r"(cr_\w+)\([^)]*const struct cr_(?:client_key|bytes) \*", header))

    ways = COMMANDS + GATEWAYS + FUNCTIONS
    tried = {name for way in ways for name in (way.title, way.title.partition(",")[0])}
    missing = signing - tried - WITHOUT_RECORDS - OFFLINE
    assert not missing, f"each command and function that signs needs a way: {missing}"
    return ways
