# SPDX-License-Identifier: Apache-2.0
"""Each way reads an executed transaction, and compares it with what was sent."""
import atexit
import functools
import json
import os
import subprocess
from pathlib import Path

from node import URL, creto, expect, expect_shown, javascript, request, run, way

WAYS = []


@way(WAYS, "src/cli/query/transaction.c", "src/cli/query/operations.c", "src/client/contents.c")
def tx_show(tx):
    expect_shown(creto("tx", "show", tx.id, codes=[0 if tx.is_final else 1]), tx.op)


@way(WAYS, "src/cli/governance/proposal.c", "src/api/routes/groups.c")
def proposal_show(tx):
    if tx.is_proposal:
        expect(request(f"{URL}/v1/proposals/{tx.id}")["operations"], [tx.op])
        expect_shown(creto("proposal", "show", tx.id), tx.op)


@way(WAYS, "src/api/routes/trial.c")
def trial(tx):
    """The state has changed since the execution, so the result may be another one."""
    if tx.is_proposal:
        signed_part = bytes.fromhex(request(f"{URL}/v1/proposals/{tx.id}")["transaction"])
        expect(len(request(URL + "/v1/trials", signed_part, "application/octet-stream")["operations"]), 1)


@way(WAYS, "src/api/routes/event_filter.c", "src/api/routes/transactions.c")
def events(tx):
    for result, wanted in ("all", [tx.effects]), ("ok", [tx.effects] if tx.effects else []):
        page = request(f"{URL}/v1/events?after={tx.commit - 1}&type={tx.op['op']},commit&result={result}&limit=2")
        expect([event["data"]["operations"] for event in page["events"] if event["data"].get("id") == tx.id], wanted)


@way(WAYS, "src/cli/query/watch.c")
def export(tx):
    lines = map(json.loads, creto("export", "--from", tx.commit, "--to", tx.commit).splitlines())
    expect([line["operations"] for line in lines if line["id"] == tx.id], [tx.effects])


@functools.cache
def reconcile_all():
    creto("account", "receipt", "shop.key", "--out", "shop.tlog-proof")
    Path("export.jsonl").write_text(creto("export", "--epoch-ends"))
    return json.loads(creto("reconcile", "export.jsonl", "shop.tlog-proof", "--trust", "trust.json",
                            "--genesis", "genesis.json", "--json"))


@way(WAYS, "src/audit/books.c")
def reconcile(tx):
    assert tx.commit <= reconcile_all()["commit_index"]


@functools.cache
def fetch_receipt(tx):
    path = Path(tx.id + ".tlog-proof")
    path.write_text(creto("tx", "receipt", tx.id, "--trust", "trust.json"))
    return path


@way(WAYS, "src/cli/audit/receipts.c", "src/receipt/main.c", "src/receipt/describe.c")
def receipt(tx):
    verify = functools.partial(run, "creto-verify", fetch_receipt(tx), "--trust", "trust.json")
    text = verify()
    expect_shown(text, tx.shown)
    expect("WITHOUT EFFECT" in text, not tx.effects)
    expect(json.loads(verify("--json"))["operations"], tx.effects)


@functools.cache
def follow_in_c():
    """Returns the process, and what it has proven so far."""
    program = Path(os.environ["CRETO_BIN_DIR"], "follow")
    process = subprocess.Popen([program, URL, "trust.json", "result=all", "0.0"], text=True, stdout=subprocess.PIPE)
    atexit.register(process.kill)
    return process, {}


@way(WAYS, "src/client/verify.c")
def library_for_c(tx):
    process, proven = follow_in_c()
    while tx.id not in proven:
        receipt = json.loads(process.stdout.readline().partition(" ")[2])
        proven[receipt["id"]] = receipt
    expect(proven[tx.id]["operations"], tx.effects)


@way(WAYS, "clients/js")
def library_for_javascript(tx):
    expect(javascript("verify", fetch_receipt(tx).read_text()), tx.effects)


@way(WAYS, "clients/python")
def library_for_python(tx):
    from creto import Client, verify_receipt
    signed_part = Client(URL).signed_part(tx.id)
    proven = verify_receipt(fetch_receipt(tx).read_bytes(), Path("trust.json").read_bytes(), signed_part)
    expect(proven["operations"], tx.effects)
