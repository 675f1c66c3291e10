# SPDX-License-Identifier: Apache-2.0
"""The runs of a report or comparison that has not ended yet."""
import hashlib
import json
import os
import sys
from contextlib import suppress
from pathlib import Path

from .experiment import CORES, FULL
from .runner import Run, run_once


def write_whole(path: Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    aside = path.with_name(path.name + ".new")
    aside.write_text(text, encoding="utf-8")
    aside.replace(path)


class Journal:
    """Runs are taken over only from the same programs, experiments, form and machine."""

    def __init__(self, path: Path, *folders: Path) -> None:
        digest = hashlib.sha256(repr((FULL, CORES, os.uname())).encode())
        for folder in *folders, Path(__file__).parent:
            for file in filter(Path.is_file, sorted(folder.iterdir())):
                digest.update(file.read_bytes())
        self.path, self.identity = path, digest.hexdigest()
        self.runs: dict[str, list[Run]] = {}
        if path.exists():
            with suppress(ValueError, KeyError, TypeError):
                self.runs = json.loads(path.read_text())[self.identity]
            print("An interrupted run", "goes on." if self.runs else "does not fit this one, and is not used.",
                  file=sys.stderr)

    def measure(self, label: str, turn: int, name: str, programs: Path, **environment: str) -> None:
        runs = self.runs.setdefault(label, [])
        if turn < len(runs) or any(run["failure"] for run in runs):
            return
        print(f"run {turn + 1}  {label:16}", end="", file=sys.stderr, flush=True)
        runs.append(run := run_once(name, programs, **environment))
        write_whole(self.path, json.dumps({self.identity: self.runs}))
        print(f"{run['seconds']:4.0f} s", *(f"left out: {note!r}" for note in run["left_out"]),
              *([f"FAILED: {run['failure']!r}"] if run["failure"] else []), sep="  ", file=sys.stderr)
