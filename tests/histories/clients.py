# SPDX-License-Identifier: Apache-2.0
"""Each kind of client, with the same three calls."""
import json
import os
import sqlite3
import subprocess
import sys
import urllib.request
from contextlib import closing, suppress
from pathlib import Path

from bed.commands import BIN, CRETO, Program, Result, Service, wait_until

HERE = Path(__file__).parent
LIBRARIES = Path(os.environ.get("SWEEP_CLIENTS", HERE.parents[1] / "clients"))
PYTHON = Program(Path(sys.executable), {**os.environ, "PYTHONPATH": str(LIBRARIES / "python")})
EXIT_NOT_FOUND = 3


class Doubt(Exception):
    """A call has failed or warned, so it promises nothing."""


class Client:
    is_reader_only = False

    def open(self, context: Path) -> None:
        """Forgets all that it has learnt of the nodes."""
        self.context = context

    def get(self, key: str) -> str | None:
        raise NotImplementedError

    def set(self, key: str, value: str | None) -> None:
        """None deletes the record."""
        raise NotImplementedError


def output_of(result: Result, *codes: int) -> str:
    has_warned = any("warning" in line and "overruled" not in line for line in result.messages.splitlines())
    if result.code not in (0, *codes) or has_warned:
        raise Doubt(result.text)
    return result.output


class Command(Client):
    def __init__(self, key_file: Path) -> None:
        self.key_file = key_file

    def get(self, key: str) -> str | None:
        result = CRETO.attempt("get", key, "--json", "--context", self.context)
        output = output_of(result, EXIT_NOT_FOUND)
        return None if result.code else str(json.loads(output)["value"])

    def set(self, key: str, value: str | None) -> None:
        words = ("put", key, value) if value else ("delete", key)
        result = CRETO.attempt(*words, "--key", self.key_file, "--context", self.context)
        output_of(result, *([result.code] if "no-such-key" in result.text else []))


class Library(Client):
    """A process that reads the lines `open PLACE`, `get KEY`, `put KEY VALUE` and `delete KEY`. It answers each line
    with `ok` and the value, if any. Any other line is a warning or an error. It ends with its input."""

    def __init__(self, *words: object) -> None:
        self.process = subprocess.Popen(list(map(str, words)), env=PYTHON.environment, text=True,
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def call(self, *words: object) -> str | None:
        assert self.process.stdin and self.process.stdout
        print(*words, file=self.process.stdin, flush=True)
        status, _, value = self.process.stdout.readline().strip().partition(" ")
        if status != "ok":
            raise Doubt(f"{status} {value}")
        return value or None

    def open(self, context: Path) -> None:
        self.call("open", context)

    def get(self, key: str) -> str | None:
        return self.call("get", key)

    def set(self, key: str, value: str | None) -> None:
        self.call(*(("put", key, value) if value else ("delete", key)))


class Gateway(Library):
    """The Python library, which believes one gateway."""

    def __init__(self, key_file: Path, port: int) -> None:
        super().__init__(sys.executable, HERE / "client.py", key_file)
        self.address, self.service = f"127.0.0.1:{port}", Service(key_file.with_name("gateway.log"))

    def is_ready(self) -> bool:
        with suppress(OSError), urllib.request.urlopen(f"http://{self.address}/readyz"):
            return True
        return False

    def open(self, context: Path) -> None:
        self.service.stop()
        self.service.words = "gateway", "--listen", self.address, "--context", context
        self.service.start()
        wait_until("the gateway is ready", self.is_ready, 0.01)
        self.call("open", f"http://{self.address}")


class Mirror(Client):
    """A read is a run of `creto-mirror --once`, and then a query."""
    is_reader_only = True

    def open(self, context: Path) -> None:
        self.context, self.database = context, context.with_suffix(".db")
        self.catch_up("--from-now")

    def catch_up(self, *options: str) -> None:
        output_of(PYTHON.attempt("-m", "creto.mirror", self.database, "--once", "--context", self.context, *options))

    def get(self, key: str) -> str | None:
        self.catch_up()
        with closing(sqlite3.connect(self.database)) as database:
            row = database.execute("SELECT value FROM creto_records WHERE key = ?", [key]).fetchone()
        return str(row[0]) if row else None


def start_clients(key_file: Path, gateway_port: int) -> dict[str, Client]:
    return {"command": Command(key_file),
            "C": Library(BIN / "history_client", key_file),
            "JavaScript": Library("node", HERE / "client.mjs", key_file, LIBRARIES / "js/dist/index.js"),
            "Python": Library(sys.executable, HERE / "client.py", key_file),
            "gateway": Gateway(key_file, gateway_port),
            "mirror": Mirror()}
