# SPDX-License-Identifier: Apache-2.0
"""Runs commands and services, waits for conditions, and ends whatever was started."""
import contextlib
import json
import os
import signal
import subprocess
import time
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any, TypeVar

BIN = Path(os.environ["CRETO_BIN_DIR"]).absolute()
PATIENCE_S = int(os.environ.get("PATIENCE_S", 240))  # for a step that must succeed

T = TypeVar("T")


class Fault(AssertionError):
    """The product has done something wrong, so the test cannot continue."""


def require(fact: object, complaint: str) -> None:
    if not fact:
        raise Fault(complaint)


def happens(condition: Callable[[], T | None], seconds: float, pause_s: float = 0.1) -> T | None:
    """Returns the first true result of the condition, or None when the time is over."""
    until = time.monotonic() + seconds
    while not (result := condition()):
        if time.monotonic() > until:
            return None
        time.sleep(pause_s)
    return result


def wait_until(what: str, condition: Callable[[], T | None], pause_s: float = 0.1) -> T:
    result = happens(condition, PATIENCE_S, pause_s)
    if result is None:
        raise Fault(f"waited in vain until {what}")
    return result


@dataclass(frozen=True)
class Result:
    code: int
    output: str
    messages: str

    @property
    def text(self) -> str:
        return self.output + self.messages


@dataclass(frozen=True)
class Program:
    """A binary, which may be of another release, and its whole environment. None stands for the test's own."""
    path: Path = BIN / "creto"
    environment: Mapping[str, str] | None = None

    def attempt(self, *words: object) -> Result:
        """Accepts any exit code, but no crash."""
        done = subprocess.run([self.path, *map(str, words)], env=self.environment, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, errors="replace", timeout=PATIENCE_S)
        require(done.returncode >= 0, f"{self.spell(*words)} crashes: {done.stderr}")
        return Result(done.returncode, done.stdout, done.stderr)

    def run(self, *words: object, code: int = 0) -> str:
        """Requires this exit code, and returns the output."""
        result = self.attempt(*words)
        require(result.code == code, f"{self.spell(*words)} exits with {result.code}: {result.text}")
        return result.output

    def json(self, *words: object, code: int = 0) -> Any:
        return json.loads(self.run(*words, "--json", code=code))

    def spell(self, *words: object) -> str:
        return " ".join(map(str, (self.path.name, *words)))


CRETO = Program()

_started: list["subprocess.Popen[bytes]"] = []


class Service:
    """A command that runs until it is stopped. The log gets the output of all its runs."""

    def __init__(self, log: Path, *words: object, program: Program = CRETO) -> None:
        self.log, self.words, self.program = log, words, program
        self.process: subprocess.Popen[bytes] | None = None  # None after `stop`; it stays if the service exits
        self.log_offset = 0  # at its last start

    def runs(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def start(self) -> None:
        if self.runs():
            return
        with self.log.open("a") as log:  # in a session of its own, it gets its own share of the processors
            self.log_offset = log.tell()
            self.process = subprocess.Popen([self.program.path, *map(str, self.words)], env=self.program.environment,
                                            stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)
        _started.append(self.process)

    def stop(self, how: signal.Signals = signal.SIGTERM) -> None:
        stop(self, how=how)

    def read_last_run(self) -> str:
        """The log since the last start."""
        return self.log.read_bytes()[self.log_offset:].decode(errors="replace") if self.log.exists() else ""


def stop(*services: Service, how: signal.Signals = signal.SIGTERM) -> None:
    """All services get the signal before the first is waited for."""
    processes = [service.process for service in services if service.process]
    for process in processes:
        process.send_signal(how)
    for process in processes:
        process.wait(PATIENCE_S)
    for service in services:
        service.process = None


@contextlib.contextmanager
def ending_services() -> Iterator[None]:
    """Kills each service that was started in this block, however the block ends."""
    first = len(_started)
    handler = signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        yield
    finally:
        while len(_started) > first:
            process = _started.pop()
            process.kill()
            process.wait()
        signal.signal(signal.SIGTERM, handler)
