# SPDX-License-Identifier: Apache-2.0
"""What the two commands share: their arguments, their builds, and how they end."""
import subprocess
import sys
from argparse import ArgumentParser, ArgumentTypeError, RawDescriptionHelpFormatter
from collections.abc import Callable
from textwrap import fill

from .experiment import EXPERIMENTS, ROOT, Unavailable

PROGRAMS = ("creto creto-verify creto-byz creto-sim bench-mldsa bench-validate hash_bench state_bench pool_bench "
            "latency_bench bad_link inject").split()


def parser(name: str, description: str) -> ArgumentParser:
    return ArgumentParser(name, description=description, formatter_class=RawDescriptionHelpFormatter,
                          epilog=fill("experiments: " + " ".join(EXPERIMENTS), 100))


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


def exit_with(name: str, main: Callable[[], int]) -> None:
    try:
        sys.exit(main())
    except (Unavailable, OSError) as cause:
        print(f"\n{name}: {cause}", file=sys.stderr)
        sys.exit(2)
    except KeyboardInterrupt:
        print(f"\n{name}: interrupted; the same command goes on from here", file=sys.stderr)
        sys.exit(130)
