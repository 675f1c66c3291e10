# SPDX-License-Identifier: Apache-2.0
"""The scenarios of the libraries, the mirror and the gateway. Those of the commands are in ../scenarios.py."""
import json
import re
import subprocess
from functools import partial
from pathlib import Path
from typing import Any, Callable

import creto
from creto import sealed
from members import OPENAPI
from scenarios import SCENARIOS, TOO_MUCH, commit_of_payment, organisation, reserved_prefix
from world import commit_of

from . import clients, exemptions
from .clients import Arguments, Call
from .setups import Stage

ROOT = Path(__file__).parents[3]
Prepare = Callable[[Stage], Any]

CALLS = [Call("command", str(each), each.prepare, partial(clients.run_command, each.command, each.drive), each.code,
              each.network, each.varies)
         for each in SCENARIOS if each.command not in (*exemptions.COMMANDS, "gateway")]  # its routes follow


def name_of(title: str) -> str:
    return title.partition(", ")[0]


def pay(w: Stage, amount: int = 7) -> creto.Operation:
    return {"op": "transfer", "to": w.shop_id, "amount": amount}


def count(w: Stage, **fuel: int) -> creto.Operation:
    return {"op": "call", "contract": w.new_contract(), "function": "add", **fuel}


def signed(w: Stage, *operations: creto.Operation) -> bytes:
    genesis_id = json.loads(w.net.trust.read_text())["genesis_id"]
    return creto.Transaction.sign(clients.key_of(w.net.key), operations, genesis_id=genesis_id,
                                  valid_until=commit_of(w.net.port) + 20_000, independent=len(operations) > 1).bytes


def new_event(w: Stage) -> dict[str, str]:
    return {"after": w.net.position(), "prefix": w.record()}


# ---- JavaScript and Python ----

LIBRARIES = {"JavaScript": clients.run_javascript, "Python": partial(clients.run_python, False),
             "asyncio": partial(clients.run_python, True)}


def library(title: str, prepare: Prepare, only: str = "", **options: Any) -> None:
    """`prepare` returns Arguments, or just their values."""
    def arguments(w: Stage) -> Arguments:
        return Arguments(given) if isinstance(given := prepare(w), list) else given

    for client, run in LIBRARIES.items():
        if re.match(only, client):
            CALLS.append(Call(client, title, arguments, partial(run, name_of(title).split()[-1]), **options))


def on(w: Stage, collection: Path | str, *values: Any, **options: Any) -> Arguments:
    return Arguments(list(values), options, collection, w.identity, w.own_id)


def trust_without_keys(w: Stage) -> str:
    trust = json.loads(w.net.trust.read_text())
    return json.dumps({**trust, "keys": dict.fromkeys(trust["keys"], [])})


def sealed_event(w: Stage) -> dict[str, Any]:
    commit = w.net.get(f"/v1/state/{w.collection.name}/1")["version"]
    return {**w.net.events_after(f"{commit - 1}.999999999")[0], "event": "transaction", "event_id": f"{commit}.0"}


library("genesis_id", lambda w: Arguments([], trust=""), only="Python|asyncio")
library("key_change", lambda w: Arguments([w.own_id, w.shop], trust=""), only="JavaScript")
library("enrolment", lambda w: Arguments([w.own_id, w.shop], trust=""), only="JavaScript")
library("writer", lambda w: [w.net.key])
library("put", lambda w: [w.net.key, w.name(), "x"])
library("delete", lambda w: [w.net.key, w.record()])
library("transfer", lambda w: Arguments([w.net.key, w.shop_id, 7], {"once": w.name()}))
library("write", lambda w: Arguments([w.net.key, [pay(w)]], {"once": w.record()}))
library("sign", lambda w: [w.net.key, [pay(w)]])
library("submit", lambda w: [signed(w, pay(w))])
library("submit, without trust", lambda w: Arguments([signed(w, pay(w, TOO_MUCH))], trust=""))
library("submit_all", lambda w: [[signed(w, pay(w), pay(w, TOO_MUCH))]])
library("outcome", lambda w: [w.payment])
library("read", lambda w: ["/v1/settings"])
library("get", lambda w: [f"{w.invoices}1"])
library("get, absent", lambda w: Arguments(["nothing"], trust=""))
library("account", lambda w: [w.saver_id])
library("list", lambda w: [w.invoices])
library("history", lambda w: [f"{w.invoices}1"])
library("events", lambda w: Arguments([], new_event(w), items=1))
library("deploy", lambda w: w.contract and [w.net.key, (w.modules / "counter.wasm").read_bytes()])
library("call", lambda w: Arguments([w.net.key, w.new_contract(), "add"], trust=""))
library("upgrade", lambda w: Arguments([w.net.key, w.new_contract("--notice 1h")], {"freeze": True}))
library("execute", lambda w: [signed(w, count(w, fuel=200_000))])
library("query", lambda w: [w.contract, "show"])
library("dry_run", lambda w: [w.own_id, [count(w)]])
library("contract", lambda w: [w.contract])
library("proposal", lambda w: [w.open_proposal])
library("proposals", lambda w: w.open_proposal and [])
library("propose", lambda w: [w.net.key, w.pair, [pay(w)]])
library("approve", lambda w: [w.shop, w.open_proposal])
library("update_trust", lambda w: Arguments([], trust=trust_without_keys(w)))
library("receipt", lambda w: [w.payment])
library("record_receipt", lambda w: [f"{w.invoices}1"])
library("balance_receipt", lambda w: [w.saver_id])
library("signed_part", lambda w: [w.payment])

library("sealed create", lambda w: on(w, w.name(), w.net.key, [w.own_id]))
library("sealed add", lambda w: on(w, w.new_collection(), w.net.key, w.shop_id, history=True))
library("sealed remove", lambda w: on(w, w.new_collection(w.shop), w.net.key, w.shop_id))
library("sealed renew", lambda w: on(w, w.new_collection(), w.net.key))
library("sealed grant", lambda w: on(w, w.new_collection(w.shop), w.net.key, w.shop_id))
library("sealed head", lambda w: on(w, w.collection))
library("sealed put", lambda w: on(w, w.collection, w.net.key, f"{w.collection.name}/{w.name()}", "x"))
library("sealed operations", lambda w: on(w, w.collection, w.own_id, f"{w.collection.name}/2", "x"))
library("sealed open_event", lambda w: on(w, w.collection, sealed_event(w)))
for verb in ("get", "list", "history", "disclose"):
    library(f"sealed {verb}", lambda w: on(w, w.collection, f"{w.collection.name}/1"))


# ---- C ----

def c(title: str, prepare: Prepare) -> None:
    CALLS.append(Call("C", title, prepare, partial(clients.run_c, name_of(title))))


c("cr_client_terms", lambda w: [])
c("cr_client_submit", lambda w: [w.payments(1, TOO_MUCH).read_text()])
c("cr_client_submit_once", lambda w: [w.name(), json.dumps(count(w))])
c("cr_client_put", lambda w: [w.name(), "x"])
c("cr_client_delete", lambda w: [w.record()])
c("cr_client_transfer", lambda w: [w.shop_id, "7"])
c("cr_client_write", lambda w: [json.dumps(pay(w))])
c("cr_shared_writer_open", lambda w: [w.name(), w.name()])
c("cr_client_get", lambda w: [f"/v1/accounts/{w.saver_id}"])
c("cr_client_get, a receipt", lambda w: [f"/v1/receipts/{w.invoices}1"])
c("cr_client_follow", lambda w: "prefix={prefix} {after}".format(**new_event(w)).split())
c("cr_client_add_fuel", lambda w: [json.dumps(count(w))])
c("cr_client_dry_run", lambda w: [json.dumps(count(w))])
c("cr_client_query", lambda w: [w.contract, "show"])
c("cr_client_update_trust", lambda w: [w.net.genesis])
c("cr_collection_seal", lambda w: [w.collection, w.identity, w.own_id, f"{w.collection.name}/{w.name()}"])
c("cr_collection_get", lambda w: [w.collection, w.identity, f"{w.collection.name}/1"])
c("cr_collection_open_answer",
  lambda w: [w.collection, w.identity, json.dumps(w.net.get(f"/v1/history/{w.collection.name}/1"))])
c("cr_collection_change", lambda w: [w.collection, w.identity, w.own_id])
c("cr_collection_grant", lambda w: [w.collection, w.identity, w.own_id])


# ---- the mirror, on a chain that other scenarios do not change ----

CALLS.append(Call("mirror", "all", lambda w: f"--genesis {w.source.genesis}", clients.run_mirror, network="source"))
CALLS.append(Call("mirror", "from now", lambda w: "--from-now", clients.run_mirror, network="source"))


# ---- the gateway ----

def route(title: str, name: Prepare = lambda w: "", query: Prepare = lambda w: "", body: Prepare = lambda w: b"",
          **options: Any) -> None:
    """`name` gives what stands in the braces of the path."""
    method, path = name_of(title).split()
    CALLS.append(Call("gateway", title, lambda w: (re.sub("{.*}", name(w), path) + query(w), body(w)),
                      partial(clients.run_gateway, method), **options))


def framed(transaction: bytes) -> bytes:
    return len(transaction).to_bytes(4, "little") + transaction


def without_signature(transaction: bytes) -> bytes:
    return transaction[:-(1 + 2 + 2420)]  # of ML-DSA-44


def paid_before(w: Stage) -> creto.Operation:
    """By a gateway whose journal is lost."""
    assert clients.run_gateway("POST", w, ("/v1/operations", pay(w)))[0] == 0
    return pay(w)


route("POST /v1/operations", body=pay)
route("POST /v1/operations, again", body=paid_before)
route("GET /v1/operations", body=lambda w: paid_before(w) and b"")
route("POST /v1/operations, a call", body=count)
route("POST /v1/transactions", body=lambda w: framed(signed(w, pay(w))))
route("POST /v1/transactions/query", body=lambda w: bytes.fromhex(w.payment))
route("POST /v1/transactions/outcomes", body=lambda w: bytes.fromhex(w.payment + "00"))
route("POST /v1/trials", body=lambda w: without_signature(signed(w, count(w, fuel=200_000))))
route("POST /v1/contracts/{id}/query/{function}", lambda w: f"{w.contract}/query/show")
for end in ("", "/contents", "/receipt"):
    route("GET /v1/transactions/{id}" + end, lambda w: w.payment)
for end in ("", "/transactions", "/receipt"):
    route("GET /v1/accounts/{id}" + end, lambda w: w.saver_id)
route("GET /v1/accounts/{id}/statement", lambda w: w.shop_id, query=lambda w: f"?to={commit_of_payment(w)}")
for start in ("state", "history", "receipts"):
    route(f"GET /v1/{start}/{{key}}", lambda w: f"{w.invoices}1")
for whole in ("validators", "offences", "protocol", "settings"):
    route(f"GET /v1/{whole}")
route("GET /v1/state/{key}, absent", lambda w: "nothing", code=1)
route("GET /v1/state", query=lambda w: f"?prefix={w.invoices}")
route("GET /v1/transactions/latest", query=lambda w: w.payment and "?limit=2")
route("GET /v1/ids/{digits}", lambda w: w.payment[:12])
route("GET /v1/commits", query=lambda w: f"?from={commit_of_payment(w)}&limit=1")
route("GET /v1/events", query=lambda w: "?prefix={prefix}&after={after}&limit=1".format(**new_event(w)),
      varies=r'"more": \w+')  # one node is enough to make the caller ask again
route("GET /v1/service/{epoch}", lambda w: "latest")
route("GET /v1/rewards/{epoch}", lambda w: "latest", network="economy")
route("GET /v1/proposals", query=lambda w: w.open_proposal and "?limit=2")
route("GET /v1/proposals/{id}", lambda w: w.open_proposal)
route("GET /v1/contracts", query=lambda w: w.contract and "?limit=2")
route("GET /v1/contracts/{id}", lambda w: w.contract)
route("GET /v1/contracts/{id}/receipt", lambda w: w.contract)
route("GET /v1/code/{hash}", lambda w: w.net.get(f"/v1/contracts/{w.contract}")["code"])
route("GET /v1/organisations/{id}", lambda w: clients.key_of(organisation(w)).account)
route("GET /v1/seals", query=lambda w: "?names=61.62")
route("GET /v1/prefixes/{key}", reserved_prefix)


# ---- what has no scenario ----

def public_calls(client: str, of_client: list[str], of_collection: list[str]) -> set[str]:
    return {f"{client}: {start}{name}" for start, names in (("", of_client), ("sealed ", of_collection))
            for name in (re.sub("([A-Z])", r"_\1", each).lower() for each in names)
            if name[0] != "_" and name not in exemptions.CALLS}


def find_uncovered(folder: Path) -> set[str]:
    """../sweep.py does the same for the commands."""
    header = (ROOT / "src/client/client.h").read_text()
    functions = set(re.findall(r"(cr_\w+)\(\s*struct cr_(?:client|collection) \*", header)) - exemptions.C_CALLS
    wanted = {f"C: {name}" for name in functions}
    listed = subprocess.check_output([*clients.javascript_words(folder), "calls"])
    wanted |= public_calls("JavaScript", *json.loads(listed))
    wanted |= public_calls("Python", dir(creto.Client), dir(sealed.Collection))
    wanted |= public_calls("asyncio", dir(creto.AsyncClient), dir(sealed.AsyncCollection))
    for file in ROOT.glob("docs/*openapi*.json"):
        for path, methods in json.loads(file.read_text())["paths"].items():
            if path not in OPENAPI["paths"] or exemptions.rules_of(path)["kind"] not in exemptions.ROUTE_KINDS:
                wanted |= {f"gateway: {method.upper()} {path}" for method in methods if method != "parameters"}
    return wanted - {name_of(str(call)) for call in CALLS}
