# SPDX-License-Identifier: Apache-2.0
"""What an experiment is, and what each of them needs."""
import json
import os
import shutil
import subprocess
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any, TypeVar

ROOT = Path(__file__).resolve().parents[2]
FULL = os.environ.get("FULL") == "1"
CORES = len(os.sched_getaffinity(0))
SECONDS = 15 if FULL else 3  # of a load
VERIFIERS = {"scalar": {"CR_MLDSA_BACKEND": "scalar"}, "vector": dict[str, str]()}  # with their environments

T = TypeVar("T")
Figures = dict[str, float]  # by column; its name ends with its unit
Rows = Iterator[tuple[str, Figures]]


class Failed(Exception):
    """The product has done something wrong, or has not done it in time."""


class Unavailable(Exception):
    """This machine lacks something."""


@dataclass(frozen=True)
class Experiment:
    measure: Callable[[], Rows]  # one run; its docstring is the method that the report prints
    title: str
    heading: str  # of the column that names the rows
    runs: int
    plots: tuple[str, ...]  # columns
    curve: bool  # the names of the rows are numbers, and the plots share one picture
    on_request: bool  # it runs only if it is named


EXPERIMENTS: dict[str, Experiment] = {}
notes: list[str] = []  # what this run has left out


def experiment(title: str, heading: str = "", *, runs: tuple[int, int] = (3, 5), plots: tuple[str, ...] = (),
               curve: bool = False, on_request: bool = False) -> Callable[[Callable[[], Rows]], None]:
    """`runs`: in the quick form, and in the full one."""
    def add(measure: Callable[[], Rows]) -> None:
        EXPERIMENTS[measure.__name__] = Experiment(measure, title, heading, runs[FULL], plots, curve, on_request)
    return add


def require(holds: object, fault: str) -> None:
    if not holds:
        raise Failed(fault)


def words(command: str) -> list[str]:
    """No word has a space. A program of the project is named as bin/NAME."""
    name = command.split()[0]
    if not shutil.which(name):
        raise Unavailable(f"{name} is missing")
    return command.split()


def run(command: str, **environment: str) -> str:
    done = subprocess.run(words(command), capture_output=True, errors="replace", env=os.environ | environment)
    require(done.returncode == 0, f"{command}: code {done.returncode}: {(done.stdout + done.stderr)[-600:]}")
    return done.stdout


def run_json(command: str, **environment: str) -> list[Any]:
    return [json.loads(line) for line in run(command, **environment).splitlines()]


def wait_for(what: str, find: Callable[[], T | None]) -> T:
    end = time.monotonic() + 120
    while not (found := find()):
        require(time.monotonic() < end, f"not within two minutes: {what}")
        time.sleep(0.02)
    return found


def ms_since(begin: float) -> float:
    return 1000 * (time.monotonic() - begin)
