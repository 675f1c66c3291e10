# SPDX-License-Identifier: Apache-2.0
"""liar.py URL PORT MODE: a proxy before a node of the source.

false     It lists invented records without end, hides events, and changes proofs, votes and digests.
replay    It repeats its first answer to each path.
reserved  It says that each prefix is reserved, and repeats one page of records.
"""
import functools
import itertools
import json
import sys

from bed.proxy import Answer, Request, port_of, serve_forever

URL, PORT, MODE = sys.argv[1:]
numbers = itertools.count()


def changed(text):
    return text[:-1] + ("1" if text[-1] == "0" else "0")


def invented_page():
    records = [{"key": f"other/{next(numbers):012}", "owner": 64 * "0", "version": 1} for _ in range(70)]
    return {"records": records, "next": f"more{next(numbers)}", "commit_index": 1 << 40}


def lie(answer):
    for proof in answer.get("proofs", []):
        proof["entry"] = changed(proof["entry"] or "00")
    for vote in answer.get("votes", []):
        vote["signature"] = changed(vote["signature"])
    for commit in answer.get("commits", []):
        commit["effects_digest"] = changed(commit["effects_digest"])
    if "events" in answer:
        answer["events"] = []


def ask(path):
    true = Request(port_of(URL), "GET", path, {}).forward()
    return true.status, dict(true.headers).get("Content-Type", ""), true.body


def invent(answer):
    return 200, "application/json", json.dumps(answer).encode()


def ask_and_lie(path):
    if path.startswith("/v1/state?"):
        return invent(invented_page())
    status, kind, body = ask(path)
    if body.startswith(b"{"):
        lie(answer := json.loads(body))
        body = json.dumps(answer).encode()
    return status, kind, body


def ask_or_reserve(path):
    if path.startswith("/v1/state?"):
        return invent({**invented_page(), "records": [{"key": "cargo/old", "owner": 64 * "0", "version": 1}]})
    return invent({"prefix": "cargo/", "owner": 64 * "0"}) if path.startswith("/v1/prefixes/") else ask(path)


answer_to = {"false": ask_and_lie, "replay": functools.cache(ask), "reserved": ask_or_reserve}[MODE]


def respond(request):
    if request.method != "GET":
        return Answer(501, [], b"")
    status, kind, body = answer_to(request.path)
    return Answer(status, [("Creto-Level", "0"), ("Content-Type", kind)], body)


serve_forever(respond, URL, PORT)
