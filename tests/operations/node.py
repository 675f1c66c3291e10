# SPDX-License-Identifier: Apache-2.0
"""The programs under test, and the network of tests/e2e/operations.sh. Tests run in its folder."""
import functools
import json
import os
import subprocess
import urllib.error
import urllib.request
from pathlib import Path

ROOT = Path(os.environ["CRETO_ROOT"])
URL = os.environ["CRETO_API"]
OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def expect(got, wanted):
    assert got == wanted, f"\n     got {str(got)[:600]}\nexpected {str(wanted)[:600]}"


def expect_shown(text, value):
    """Output for people has each text and number of an operation, and the name of each flag. A module is too long."""
    if isinstance(value, dict) and "module" in value:
        expect_shown(text, [value["op"], f"{len(value['module']) // 2} bytes"])
    elif isinstance(value, dict):
        expect_shown(text, [name if member is True else member for name, member in value.items()])
    elif isinstance(value, list):
        for item in value:
            expect_shown(text, item)
    else:
        assert str(value) in text, f"{str(value)[:100]} is missing in:\n{text[:1000]}"


def run(program, *words, stdin=None, codes=(0,)):
    done = subprocess.run([Path(os.environ["CRETO_BIN_DIR"], program), *map(str, words)], timeout=60, text=True,
                          input=json.dumps(stdin), capture_output=True)
    assert done.returncode in codes and done.stdout, \
        f"{program} {words} {str(stdin)[:200]}: exit code {done.returncode}\n{done.stdout}{done.stderr}"
    return done.stdout


creto = functools.partial(run, "creto")


def request(url, body=None, kind="application/json", more=None):
    headers = {"Content-Type": kind, "Prefer": "wait=20", **(more or {})}
    try:
        return json.load(OPENER.open(urllib.request.Request(url, body, headers), timeout=30))
    except urllib.error.HTTPError as refusal:
        return json.load(refusal)


@functools.cache
def start_javascript():
    return subprocess.Popen(["node", ROOT / "clients/js/test/live/operations.js"], text=True, bufsize=1,
                            stdin=subprocess.PIPE, stdout=subprocess.PIPE)


def javascript(function, argument):
    process = start_javascript()
    print(json.dumps([function, argument]), file=process.stdin)
    return json.loads(process.stdout.readline())


def way(ways, *sources):
    """Adds a function to a list of ways, with the source files that it passes."""
    def add(function):
        function.sources = sources
        ways.append(function)
        return function
    return add


def find_code(id, commit, module):
    """The hash that the event of this transaction names. The node must have the module under it."""
    events = request(f"{URL}/v1/events?after={commit - 1}&type=code&limit=1")["events"]
    expect(events[0]["data"]["id"], id)
    code = events[0]["data"]["operations"][0]["code"]
    expect(OPENER.open(f"{URL}/v1/code/{code}", timeout=30).read(), module)
    return code


class Sent:
    """An executed transaction, which must have this one operation."""

    def __init__(self, id, op):
        answer = request(f"{URL}/v1/transactions/{id}/contents")
        expect(answer.get("transaction", answer).get("operations"), [op])
        self.id = id
        self.op = op
        self.commit = answer["commit_index"]
        self.is_proposal = answer.get("proposal", False)
        self.is_final = answer["result"] == "ok"
        self.shown = op
        self.effects = [op] if answer["operations"] == ["ok"] else []
        if op["op"] == "code" and "module" in op:  # lists of effects have its hash and its length
            module = bytes.fromhex(op["module"])
            self.shown = {"op": "code", "code": find_code(id, self.commit, module)}
            self.effects = [{**self.shown, "bytes": len(module)}]
