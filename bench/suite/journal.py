# SPDX-License-Identifier: Apache-2.0
"""The runs of a report or comparison that has not ended yet."""
import hashlib
import json
import os
import sys
from contextlib import suppress
from pathlib import Path

from .experiment import CORES, FULL, Unavailable
from .runner import Run, run_once


def write_whole(path: Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    aside = path.with_name(path.name + ".new")
    aside.write_text(text, encoding="utf-8")
    aside.replace(path)


def identify(folders: tuple[Path, ...]) -> str:
    files = (file for folder in (*folders, Path(__file__).parent) for file in sorted(folder.iterdir()))
    return repr((FULL, CORES, os.uname(), [(file, file.stat().st_mtime_ns) for file in files if file.is_file()]))


class Journal:
    """Runs are taken over only from the same programs, experiments, form and machine."""

    def __init__(self, path: Path, *folders: Path) -> None:
        self.path, self.folders, self.identity = path, folders, identify(folders)
        self.runs: dict[str, list[Run]] = {}
        if path.exists():
            with suppress(ValueError, TypeError):
                seal, runs = json.loads(path.read_text())
                self.runs = runs if seal == self.seal(runs) else {}
            print("An interrupted run", "goes on." if self.runs else "does not fit this one, and is not used.",
                  file=sys.stderr)

    def seal(self, runs: object) -> str:
        return hashlib.sha256(json.dumps([self.identity, runs]).encode()).hexdigest()

    def measure(self, label: str, turn: int, name: str, programs: Path, **environment: str) -> None:
        runs = self.runs.setdefault(label, [])
        if turn < len(runs) or any(run["failure"] for run in runs):
            return
        print(f"run {turn + 1}  {label:16}", end="", file=sys.stderr, flush=True)
        runs.append(run := run_once(name, programs, **environment))
        if identify(self.folders) != self.identity:
            raise Unavailable("programs or experiments have changed meanwhile; run it again")
        write_whole(self.path, json.dumps([self.seal(self.runs), self.runs]))
        print(f"{run['seconds']:4.0f} s", *(f"left out: {note!r}" for note in run["left_out"]),
              *([f"FAILED: {run['failure']!r}"] if run["failure"] else []), sep="  ", file=sys.stderr)
