# SPDX-License-Identifier: Apache-2.0
"""liar.py URL PORT MODE: a proxy before a node of the source.

false     It lists invented records without end, hides events, and changes proofs, votes and digests.
replay    It repeats its first answer to each path.
reserved  It says that each prefix is reserved, and repeats one page of records.
"""
import functools
import http.server
import itertools
import json
import sys
import urllib.error
import urllib.request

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
    try:
        true = urllib.request.urlopen(URL + path)
    except urllib.error.HTTPError as problem:
        true = problem
    return true.status, true.headers["Content-Type"], true.read()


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


class Proxy(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        status, kind, body = answer_to(self.path)
        self.send_response(status)
        self.send_header("Creto-Level", "0")
        self.send_header("Content-Type", kind)
        self.send_header("Content-Length", len(body))
        self.end_headers()
        self.wfile.write(body)


http.server.ThreadingHTTPServer(("127.0.0.1", int(PORT)), Proxy).serve_forever()
