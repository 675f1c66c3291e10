# SPDX-License-Identifier: Apache-2.0
"""Each way sends one operation, waits for its outcome, and returns the id of its transaction."""
import functools
import json
import os
from pathlib import Path

from node import URL, creto, expect, expect_shown, javascript, request, run, way
from samples import for_file

WAYS = []
FINAL_OR_REJECTED = (0, 1)


@way(WAYS, "src/cli/tx/submit_sign.c", "src/cli/tx/submit_send.c", "src/cli/tx/tx_report.c")
def online(op):
    answer = creto("tx", "submit", "-", "--as", "client.key", "--json", stdin=for_file(op), codes=FINAL_OR_REJECTED)
    return json.loads(answer)["id"]


def sign_offline(op):
    path = Path("offline.json")
    path.write_text(creto("tx", "build", "-", "--genesis", "genesis.json", "--account", "client.key",
                          "--valid-until", 60000, stdin=for_file(op)))
    expect_shown(creto("tx", "sign", path, "--genesis", "genesis.json", "--yes"), op)
    return path


@way(WAYS, "src/cli/tx/offline.c", "src/cli/tx/tx_pending.c")
def offline(op):
    return json.loads(creto("tx", "send", sign_offline(op), "--json", codes=FINAL_OR_REJECTED))["id"]


@way(WAYS, "src/api/routes/submit.c")
def http(op):
    return request(URL + "/v1/transactions", sign_offline(op).read_bytes())["id"]


@way(WAYS, "src/gateway/forward.c")
def gateway(op):
    return request(os.environ["GATEWAY"] + "/v1/transactions", sign_offline(op).read_bytes())["id"]


@way(WAYS, "src/gateway/operations.c", "src/gateway/transaction.c")
def gateway_with_a_key(op):
    headers = {"Authorization": "Bearer " + Path("token").read_text().strip(), "Idempotency-Key": os.urandom(8).hex()}
    answer = request(os.environ["SIGNING_GATEWAY"] + "/v1/operations", json.dumps(for_file(op)).encode(), more=headers)
    expect(answer.get("status") == 403, op["op"] not in ("register", "transfer", "put", "delete", "check", "give"))
    return None if answer.get("status") == 403 else answer["id"]


@functools.cache
def make_group(salt):
    answer = creto("group", "new", "--threshold", 1, "--member", "client.key", "--salt", f"{salt:032x}", "--json")
    return json.loads(answer)["group"]


@way(WAYS, "src/cli/tx/trial.c")
def proposal(op):
    """With independent operations a proposal is executed even if they fail. A failed check leaves no transaction."""
    file = {"mode": "atomic" if op["op"] == "check" else "independent", "operations": [for_file(op)]}
    changes_group = op["op"] == "group" and "salt" not in op
    answer = creto("tx", "submit", "-", "--as", make_group(changes_group), "--json", stdin=file,
                   codes=FINAL_OR_REJECTED)
    made = json.loads(answer)["proposal"]
    expect(made["operations"], [op])
    return None if made.get("last_result") == "check-failed" else made["id"]


@way(WAYS, "src/client/prepare.c", "src/client/sign.c", "src/client/write.c")
def library_for_c(op):
    said = run("lies_client", "cr_client_write", json.dumps(for_file(op)), codes=FINAL_OR_REJECTED)
    return json.loads(said.partition("\n")[0])["id"]


@way(WAYS, "clients/js")
def library_for_javascript(op):
    id, decoded = javascript("submit", op)
    expect(decoded, [op])
    return id


@way(WAYS, "clients/python")
def library_for_python(op):
    from creto import Client, Key
    client = Client([URL])
    tx = client.sign(Key.from_pem(Path("client.key").read_bytes()), [op])
    expect(tx.operations, [op])
    client.submit(tx)
    return tx.id
