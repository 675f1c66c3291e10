# SPDX-License-Identifier: Apache-2.0
"""What the two commands share: their arguments, their builds, and how they end."""
import subprocess
import sys
from argparse import ArgumentParser, ArgumentTypeError, RawDescriptionHelpFormatter
from collections.abc import Callable
from pathlib import Path
from textwrap import fill

from .experiment import EXPERIMENTS, ROOT, Unavailable

PROGRAMS = ("creto creto-verify creto-byz creto-sim bench-mldsa bench-validate hash_bench state_bench pool_bench "
            "answers_bench writer_bench crowd_bench latency_bench payload_search contracts_bench wasm_bench "
            "journal_fill bad_link inject").split()
REPORTED = [name for name, each in EXPERIMENTS.items() if not each.on_request]


def parser(name: str, description: str) -> ArgumentParser:
    lists = ["experiments:", *REPORTED], ["only on request:", *(each for each in EXPERIMENTS if each not in REPORTED)]
    return ArgumentParser(name, description=description, formatter_class=RawDescriptionHelpFormatter,
                          epilog="\n".join(fill(" ".join(words), 100) for words in lists))


def experiment_name(word: str) -> str:
    if word not in EXPERIMENTS:
        raise ArgumentTypeError(f"{word!r} is none of: {' '.join(EXPERIMENTS)}")
    return word


def works(*command: str) -> bool:
    return subprocess.run(command, cwd=ROOT, stdout=sys.stderr).returncode == 0


def need(*command: str) -> None:
    if not works(*command):
        raise Unavailable(f"this has failed: {' '.join(command)}")


def output(*command: str) -> str:
    """Empty if it fails."""
    try:
        return subprocess.check_output(command, cwd=ROOT, text=True, stderr=subprocess.DEVNULL).strip()
    except (OSError, subprocess.CalledProcessError):
        return ""


def build_libraries(source: Path, names: list[str]) -> None:
    """If these experiments need them. What cannot be built is left out of their tables."""
    if not {"applications", "windows", "answers", "libraries"} & set(names):
        return
    works("tools/python")
    package = source / "clients/js"
    if not works("bash", "-ec", 'cd "$0"; npm run -s prepare', str(package)):
        (package / "dist/index.js").unlink(missing_ok=True)  # it would be of older source


def exit_with(name: str, main: Callable[[], int]) -> None:
    try:
        sys.exit(main())
    except (Unavailable, OSError) as cause:
        print(f"\n{name}: {cause}", file=sys.stderr)
        sys.exit(2)
    except KeyboardInterrupt:
        print(f"\n{name}: interrupted; the same command goes on from here", file=sys.stderr)
        sys.exit(130)
