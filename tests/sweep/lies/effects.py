# SPDX-License-Identifier: Apache-2.0
"""Describes what a client has printed, stored and signed, so that two honest runs get the same lines."""
import hashlib
import json
import re
import sqlite3
import subprocess
import time
from contextlib import closing
from pathlib import Path
from typing import Any, Iterator

from bed.commands import BIN
from bed.proxy import Request
from members import route_of

from .exemptions import CONTEXT_CACHE
from .fronts import WRITE
from .kinds import DECADES_MS, MARK, transactions_of
from .setups import Stage

RECEIPT = "c2sp.org/tlog-proof"
COUNTED = r'(commits?|version|index|entry|[uU]ntil|leaf|size|round|--at)(\\?"?[:= ]+"?)'
LIFETIMES = range(5000, 65537)  # in commits; a liar may shorten the usual one by half

# None of these hides a zero, or a value that kinds.py has made far higher.
BLURS = [(re.compile(pattern), replacement) for pattern, replacement in [
    (r"fresh\d+", "NAME"),
    (r"127\.0\.\d+\.\d+:\d+", "ADDRESS"),
    (r"(\d{4})-\d\d-\d\d[T ][\d:.]+Z?", lambda date: "DATE" if abs(int(date[1]) - time.gmtime()[0]) < 3 else date[0]),
    (r"\b\d{13}\b", lambda ms: "DATE" if abs(int(ms[0]) - 1000 * time.time()) < DECADES_MS / 10 else ms[0]),
    (r'"signed_at": ?\d+', "signed_at"),
    (r'latency(=|_ms": ?)[\d.e]+(ms)?', "latency"),
    (rf"{COUNTED}[1-9]\d{{0,4}}\b", r"\1\2N"),
    (r'(?<![^"\n])[1-9]\d{0,4}(\.\d+)+(?![^"\n])', "EVENT"),
    (r"\b[1-9]\d{0,4}\.\d+ era (\d+) *", r"EVENT era \1"),
    (r"head: ([1-9]\d{0,4}\n)head: \S{43}=", "head: SIZE ROOT"),
    (r"\b(\d{1,3}(ms|[dhms]))+\b", "TIME"),
    (r" and \d+ more\)", ")"),
    (r'signed by +(node\d,? ?)+(: stake \d+)?|"signers\\?": ?\[.*?\]', "SIGNERS"),
    (r" +", " "),
]]
INVENTED = re.compile(rf"{MARK}|forged|: \d{{6,}}")
RANDOM = re.compile(r"AGE-SECRET-KEY[\w-]+|[A-Za-z0-9+/]{200,}=*|\b[0-9a-f]{16,}\b")


def blur(text: str, ids: set[str]) -> str:
    text = RANDOM.sub(lambda id: id[0][-64:] if id[0] in ids or MARK in id[0] else "ID", text)
    for pattern, replacement in BLURS:
        text = pattern.sub(replacement, text)
    return text


def describe_value(stage: Stage, value: Any) -> Any:
    """A receipt stands for what it proves."""
    if isinstance(value, dict):
        return {name: describe_value(stage, each) for name, each in value.items()}
    if isinstance(value, (list, tuple)):
        return [describe_value(stage, each) for each in value]
    if isinstance(value, bytes):
        return describe_value(stage, value.decode() if value.startswith(RECEIPT.encode()) else value.hex())
    if isinstance(value, str) and value.startswith(RECEIPT):
        path = stage.folder / "receipt"
        path.write_text(value)
        verifier = subprocess.run([BIN / "creto-verify", path, "--trust", stage.network.trust, "--json"],
                                  capture_output=True, text=True)
        return f"a receipt for {verifier.stdout}{verifier.stderr}".replace('\n', " ")
    return value


def describe_database(path: Path) -> Iterator[str]:
    with closing(sqlite3.connect(path)) as database:
        database.row_factory = sqlite3.Row
        for table, in database.execute("SELECT name FROM sqlite_master WHERE type = 'table'").fetchall():
            rows = [f"{table} {json.dumps(dict(row), default=bytes.hex)}"
                    for row in database.execute(f"SELECT * FROM {table}")]
            # An idle chain goes on making empty commits.
            yield from sorted({blur(row, set()) for row in rows}) if table == "creto_commits" else rows


def describe_file(stage: Stage, path: Path) -> str:
    content = path.read_bytes()
    if content.startswith(b"SQLite"):
        return "\n".join(describe_database(path))
    if content.startswith(b"\0asm"):
        return f"module {hashlib.sha256(content).hexdigest()[:12]}"
    if path.parent.name == "stamps":  # it has a hash of the key, which is new in each run
        return f"a stamp of {len(content)} bytes"
    if path.name == "proof":  # its members are in the order of a node's answer
        return json.dumps(json.loads(content), indent=0, sort_keys=True)
    if b"\0" in content:
        return "signed bytes"
    return describe_value(stage, content.decode())


def describe_files(stage: Stage, before: dict[Path, int]) -> list[str]:
    """Those that are new or have changed."""
    return [f"{path}: {line}" for path, changed in list_files().items() if before.get(path) != changed and path.exists()
            for line in describe_file(stage, path).splitlines()
            if not path.match(CONTEXT_CACHE) or INVENTED.search(line)]


def list_files() -> dict[Path, int]:
    return {path: path.stat().st_mtime_ns for path in sorted(Path().rglob("*")) if path.is_file()}


def describe_signed(stage: Stage, requests: list[Request], commit: int) -> Iterator[str]:
    """All transactions that any node has got, whether or not they have executed."""
    signed = {each.id: each for request in requests if route_of(request) == WRITE for each in transactions_of(request)}
    for each in signed.values():
        yield json.dumps({"chain": int.from_bytes(each.bytes[8:12]), "account": each.account,
                          "independent": each.independent, "lasts": each.valid_until_commit - commit in LIFETIMES,
                          "operations": describe_value(stage, each.operations)})
