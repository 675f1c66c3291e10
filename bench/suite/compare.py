# SPDX-License-Identifier: Apache-2.0
"""Runs experiments with two versions in turn, five times, and says which figures have changed beyond the noise.
An interrupted run goes on where it was. Exit code 1: a figure of B is worse, or a run has failed. 2: it could not
compare. 3: noise or a missing figure leaves it open."""
import sys
from pathlib import Path
from statistics import median

from .command import PROGRAMS, build_libraries, exit_with, experiment_name, need, output, parser
from .experiment import ROOT, Unavailable
from .journal import Journal
from .runner import WORK, Run, claim_machine
from .verdicts import BUSY, change, exit_code, spread, table

TURNS = 5


def resolve(version: str) -> Path | str:
    if Path(version, "creto").is_file():
        targets = {file.resolve().parent for file in Path(version).iterdir()}  # build/bin has only links
        return targets.pop() if len(targets) == 1 else Path(version).resolve()
    if commit := output("git", "rev-parse", "--verify", "--end-of-options", version + "^{commit}"):
        return commit
    raise Unavailable(f"{version!r} is neither a commit nor a folder with the program creto")


def build(commit: str) -> Path:
    """With the libraries of this tree, so that only the source differs."""
    source = ROOT / "build/compare" / commit[:12]
    folder = source / "build/release"
    print(f"bench-compare: building {commit[:12]}", file=sys.stderr)
    if not (folder / "build.ninja").exists():
        need("bash", "-eo", "pipefail", "-c", 'mkdir -p "$1"; git archive "$0" | tar -xC "$1"; '
             'ln -sfn "$PWD/.deps" "$1/.deps"; . tests/last_release/release.bash; '
             'CFLAGS=$(union_flag) cmake -S "$1" --preset release -DCR_WERROR=OFF >/dev/null',
             commit, str(source))
    targets = output("ninja", "-C", str(folder), "-t", "targets", "all").split()
    need("ninja", "--quiet", "-C", str(folder), *(name for name in PROGRAMS if f"{name}:" in targets))
    return folder / "bin"


def judge(name: str, a: list[Run], b: list[Run]) -> list[str]:
    """Prints the figures of one experiment, and returns their verdicts."""
    before, after, changes = table(a), table(b), []
    print(f"\n{name:54}{'A':32}{'B':32}B/A")
    for row, figures in before.items():
        for column, old in figures.items():
            if new := after.get(row, {}).get(column):
                changes.append(change(column, old, new))
                ratio = f"{median(new) / median(old):.2f}" if median(old) else "-"
                print(f"  {row + ': ' + column:51} {spread(old):31} {spread(new):31} {ratio}  {changes[-1]}".rstrip())
            else:
                changes.append("not measured")
                print(f"  {row}: {column}: B has no such figure")
    for row, figures in after.items():
        for column, new in figures.items():
            if column not in before.get(row, {}):
                print(f"  {row + ': ' + column:51} {'':31} {spread(new)}")
    for side, runs in ("A", a), ("B", b):
        for text in dict.fromkeys(text for run in runs for text in [run["failure"], *run["left_out"]] if text):
            print(f"  {side}: {text!r}")
    if (most := max(run["other_work"] for run in a + b)) > BUSY:
        print(f"  Other work took up to {100 * most:.0f} % of the cores, which can hide a change.")
    return changes + ["failed" for run in a + b if run["failure"]] or ["not measured"]


def main() -> int:
    options = parser("tools/bench-compare", __doc__)
    for side in "AB":
        options.add_argument(side, help="a commit, or a folder of programs such as build/bin")
    options.add_argument("names", metavar="EXPERIMENT", nargs="*", type=experiment_name,
                         default=["transactions", "batches", "lone"], help="default: transactions batches lone")
    given = options.parse_args()
    versions = resolve(given.A), resolve(given.B)
    claim_machine()
    need("tools/build", "release", "bad_link", "creto")
    sides = {side: version if isinstance(version, Path) else build(version) for side, version in zip("AB", versions)}
    for programs in sides.values():
        if programs.is_relative_to(ROOT) and programs.match("build/*/bin"):  # another checkout is taken as it is
            build_libraries(programs.parents[2], given.names)
    if {"applications", "gateway"} & set(given.names):
        need("tools/deps", "--package=wrk")
    print(f"A: {sides['A']}\nB: {sides['B']}", flush=True)
    journal = Journal(WORK.parent / "unfinished-comparison.json", *sides.values())
    for turn in range(TURNS):
        for name in given.names:
            for side in "BA" if turn % 2 else "AB":
                journal.measure(f"{name} {side}", turn, name, sides[side], SUITE_ALONE="1")
    verdicts = [judge(name, journal.runs[f"{name} A"], journal.runs[f"{name} B"]) for name in given.names]
    journal.path.unlink()
    return exit_code(sum(verdicts, []))


if __name__ == "__main__":
    exit_with("bench-compare", main)
