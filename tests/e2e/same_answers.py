# SPDX-License-Identifier: Apache-2.0
"""same_answers.py CHECK URL[,URL]: one check of same_answers.sh, in the folder with its files."""
from __future__ import annotations

import http.client
import json
import struct
import sys
import time
from pathlib import Path
from typing import Any, NamedTuple

NODES = [url.removeprefix("http://") for url in sys.argv[2].split(",")]
PATIENCE_MS = 8000  # after 10 s a node may forget a commit, and ignores a time
ATTEMPTS = 20


class Answer(NamedTuple):
    status: int
    commit: int
    epoch: int
    json: Any


def saved(name: str) -> Any:
    return json.loads(Path(name + ".json").read_text())


SHOP = saved("shop")["account"]
CONTRACT = saved("clock")["contract"]
QUERY = f"/v1/contracts/{CONTRACT}/query/now"


def now_ms() -> int:
    return int(time.time() * 1000)


def ask(node: str, path: str, body: bytes | None = None, wait: int = 60, **params: Any) -> Answer:
    for name, value in params.items():
        path += f"{'&' if '?' in path else '?'}{name}={value}"
    connection = http.client.HTTPConnection(node, timeout=90)
    headers = {"Prefer": f"wait={wait}", "Content-Type": "application/octet-stream"}
    connection.request("GET" if body is None else "POST", path, body, headers)
    reply = connection.getresponse()
    content = json.load(reply) if "json" in reply.headers["Content-Type"] else None
    connection.close()
    commit, epoch = int(reply.headers["Creto-Commit"]), int(reply.headers["Creto-Epoch"])
    return Answer(reply.status, commit, epoch, content)


def status() -> Answer:
    return ask(NODES[0], "/v1/node/status")


def unsigned_put() -> bytes:
    """The signed part of a transaction, as in src/wire/tx.h."""
    chain, account = status().json["genesis_id"][:16], saved("client")["id"]
    head = b"CTX1" + struct.pack("<HH", 1, 0) + bytes.fromhex(chain + account) + bytes(16)
    return head + struct.pack("<QHBHcIc", 60000, 1, 3, 1, b"k", 1, b"v")


def questions() -> dict[str, bytes | None]:
    """A path for each compared route, with its body."""
    tx, recent = saved("put")["id"], status().commit
    ids = {"transactions": tx, "accounts": SHOP, "contracts": CONTRACT,
           "proposals": saved("proposal")["proposal"]["id"], "organisations": saved("group")["id"]}
    bodies = {"/v1/transactions/query": bytes.fromhex(tx), "/v1/trials": unsigned_put(), QUERY: b""}
    params = {"/v1/commits": f"?from={recent}&limit=1000&transactions=1", "/v1/seals": "?names=61.62",
              "/v1/events": f"?after={recent}&limit=1000", "/v1/proposals": "?state=open"}
    description = json.loads((Path(__file__).parents[2] / "docs/openapi.json").read_text())
    found = {}
    for route, methods in description["paths"].items():
        for method in methods.keys() & {"get", "post"}:
            if methods[method].get("x-answer", {}).get("kind") != "compared":
                continue
            noun = route.split("/")[2]
            path = route.format(id=ids.get(noun), digits=tx[:8], epoch="latest", function="now",
                                key="bank/1" if noun == "prefixes" else "busy")
            found[path + params.get(route, "")] = bodies[path] if method == "post" else None
    return found


def is_repeated(path: str, body: bytes | None, plain: Answer, ms: int) -> bool:
    """False: the machine was too slow to tell."""
    answers = [ask(node, path, body, at=plain.commit, time=ms) for node in NODES]
    if now_ms() - ms > PATIENCE_MS or any(each.status == 503 for each in [plain, *answers]):
        return False
    assert plain.status == 200, (path, plain)
    for answer in answers:
        if path.startswith("/v1/state/"):
            assert answer.json.pop("at", None) == plain.commit, answer
        assert answer._replace(epoch=plain.epoch) == plain, (path, plain, answer)
    return True


def await_changes(in_new_epoch: bool) -> None:
    """Until all nodes have another balance and record, and perhaps another epoch."""
    def look() -> list[int]:
        shop, record = ask(NODES[0], f"/v1/accounts/{SHOP}"), ask(NODES[0], "/v1/state/busy")
        return [shop.json["balance"], record.json["version"], shop.epoch][:3 if in_new_epoch else 2]

    before, deadline = look(), now_ms() + 120_000
    while any(old == new for old, new in zip(before, look())):
        assert now_ms() < deadline, "the load has ended"
        time.sleep(0.05)
    for node in NODES:
        ask(node, "/v1/protocol", at=status().commit)


def compare(left: dict[str, bytes | None]) -> None:
    for attempt in range(ATTEMPTS):
        ms = now_ms()
        plain = {path: ask(NODES[0], path, body, time=ms) for path, body in left.items()}
        await_changes(in_new_epoch=attempt < 3)  # on a slow machine an epoch may take too long
        left = {path: body for path, body in left.items()
                if not is_repeated(path, body, plain[path], ms)}
        if not left:
            return
    sys.exit(f"never answered in time: {list(left)}")


def all_routes() -> None:
    paths = questions()
    assert len(paths) >= 26, paths
    compare(paths)


def recent_record() -> None:
    compare({"/v1/state/busy": None})


def clock() -> None:
    def seen(**params: int) -> tuple[int, int]:
        """The time of the contract, and that of the commit."""
        answer = ask(NODES[0], QUERY, b"", **params)
        output = answer.json["output"]
        output = output.encode() if isinstance(output, str) else bytes.fromhex(output["hex"])
        commit, ms, _ = struct.unpack("<3Q", output)
        assert commit == answer.commit + 1, answer
        commits = ask(NODES[0], f"/v1/commits?from={answer.commit}&limit=1").json["commits"]
        return ms, commits[0]["timestamp_ms"]

    soon = now_ms() + 9000
    ms, commit_ms = seen(time=soon)
    assert ms == max(soon, commit_ms), (ms, soon)
    for params in {"at": status().commit + 5}, {"time": now_ms() + 600_000}, {"time": 0}:
        ms, commit_ms = seen(**params)
        assert ms == commit_ms, (params, ms, commit_ms)


def waiting() -> None:
    body, commit = unsigned_put(), status().commit + 20
    answer = ask(NODES[0], "/v1/trials", body, at=commit)
    assert answer.json.get("result") == "ok", answer
    assert answer.commit == answer.json["commit_index"] == commit, answer


def headers() -> None:
    before = status()
    assert before.commit >= before.json["commit_index"] > 0 and before.epoch > 1, before
    others = {"/readyz": None, "/nothing": None, "/v1/state/none": None, "/v1/transactions": b"x"}
    for path, body in others.items():
        answer = ask(NODES[0], path, body)
        assert before.commit <= answer.commit <= status().commit, (path, answer)
        assert before.epoch <= answer.epoch, (path, answer)


def refusals() -> None:
    newest = status().commit
    for path, params, code, label in [
        ("/v1/validators", {"at": 1}, 410, "pruned"),
        ("/v1/state/busy", {"at": 1}, 404, "not-indexed"),
        ("/v1/validators", {"at": 2**63 - 1}, 404, "no-such-commit"),
        ("/v1/validators", {"at": 2**63}, 400, "malformed"),
        ("/v1/validators", {"time": "noon"}, 400, "malformed"),
        ("/v1/contracts?time=1", {"time": 1}, 400, "malformed"),
    ]:
        answer = ask(NODES[0], path, wait=0, **params)
        assert (answer.status, answer.json["type"]) == (code, "urn:creto:problem:" + label), answer
        assert newest <= answer.commit <= status().commit, answer
        assert answer.json["outcome"] == ("definite" if code == 400 else "unknown"), answer


if __name__ == "__main__":
    globals()[sys.argv[1]]()
