#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""spec.py DRIVER...: the conformance tests of WebAssembly, cut to Lime1, through driver.c.

The archives are in $CRETO_VECTORS, or in shared/vectors beside the project. Exit code 77: they are absent.
"""
import json
import os
import re
import subprocess
import sys
import tarfile
from pathlib import Path

ARCHIVES = {"wasm-spec.tar.xz": 17995, "wasm-spec-more.tar.xz": 6075}  # and their commands
FUEL_AND_PAGES = f"{2**63} 1024"
NANS = {"f32": 0x7FC00000, "f64": 0x7FF8000000000000}
TRAPS = {
    "unreachable": 1,
    "out of bounds memory access": 2,
    "integer divide by zero": 3,
    "integer overflow": 4,
    "invalid conversion to integer": 5,
    "undefined element": 6,
    "uninitialized element": 6,
    "indirect call type mismatch": 6,
    "call stack exhausted": 7,
}


def values(items):
    return "".join(f" {NANS[v['type']] if v['value'].startswith('nan') else v['value']}" for v in items)


def request(command, files, folder):
    if "filename" in command:
        verb = "module" if command["type"] == "module" else "try"
        return f"{verb} {FUEL_AND_PAGES} x{files[folder / command['filename']].hex()}"
    action = command["action"]
    return f"{action['type']} x{action['field'].encode().hex()}{values(action.get('args', []))}"


def expectation(command):
    """A regular expression for the answer."""
    kind = command["type"]
    if kind in ("module", "action", "assert_return"):
        return "ok" + values(command.get("expected", []))
    if kind in ("assert_trap", "assert_exhaustion"):
        return rf"trap {TRAPS[command['text']]} \d+"
    if kind == "assert_uninstantiable" and command["text"] == "unreachable":
        return r"trap 1 \d+"
    assert kind in ("assert_malformed", "assert_invalid", "assert_unsupported", "assert_uninstantiable"), kind
    return "refused .*"


def run_archive(path, driver):
    """Returns the numbers of commands that passed and that failed."""
    with tarfile.open(path) as archive:
        files = {Path(member.name): archive.extractfile(member).read() for member in archive if member.isfile()}
    commands = [(name, command) for name in sorted(files) if name.suffix == ".json"
                for command in json.loads(files[name])["commands"]]
    requests = "".join(request(command, files, name.parent) + "\n" for name, command in commands)
    answers = subprocess.run(driver, input=requests, stdout=subprocess.PIPE, text=True, check=True).stdout
    failed = 0
    for (name, command), answer in zip(commands, answers.splitlines(), strict=True):
        expected = expectation(command)
        if answer != expected and not re.fullmatch(expected, answer):
            print(f"{name.stem}:{command['line']} {command.get('filename', '')}: {answer}; expected {expected}")
            failed += 1
    return len(commands) - failed, failed


def main():
    folder = Path(os.environ.get("CRETO_VECTORS", Path(__file__).resolve().parents[3] / "shared/vectors"))
    if not all((folder / name).exists() for name in ARCHIVES):
        print("skipped: set CRETO_VECTORS to the folder of " + " and ".join(ARCHIVES))
        return 77
    passed, failed = map(sum, zip(*(run_archive(folder / name, sys.argv[1:]) for name in ARCHIVES)))
    print(f"{passed} commands passed, {failed} failed")
    return 0 if failed == 0 and passed == sum(ARCHIVES.values()) else 1


if __name__ == "__main__":
    sys.exit(main())
