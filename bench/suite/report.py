# SPDX-License-Identifier: Apache-2.0
"""Installs and builds what it needs, measures, and writes index.html and results.json below build/report.
FULL=1 selects the full form. An interrupted run goes on where it was.
Exit code 1: a promise is missed, or a run has failed. 2: it could not measure. 3: a verdict is withheld."""
import json
import os
import re
import sys
from datetime import date
from pathlib import Path

from . import page
from .command import PROGRAMS, REPORTED, build_libraries, exit_with, experiment_name, need, output, parser, works
from .experiment import CORES, EXPERIMENTS, FULL, ROOT
from .journal import Journal, write_whole
from .publishing import check_reported, publish
from .runner import WORK, claim_machine
from .verdicts import exit_code, judge_all

BIN = ROOT / "build/release/bin"
PEERS = ["etcd-server", "wrk", "nghttp2-client", "redis-server"]
PACKAGES = {"transactions": PEERS, "batches": PEERS, "reads": PEERS, "breakers": ["linux-perf"],
            "entries": ["librocksdb-dev"] * FULL, "fuel": ["clang", "lld", "wabt"], "contracts": ["redis-server"],
            "link": ["clang", "lld"], "applications": PEERS, "gateway": ["wrk"],
            "windows": PEERS, "stores": ["librocksdb-dev"]}


def prepare(names: list[str]) -> None:
    print("report: installing and building what is missing", file=sys.stderr)
    for package in dict.fromkeys(package for name in names for package in PACKAGES.get(name, [])):
        if not works("tools/deps", f"--package={package}"):
            print(f"report: going on without {package}", file=sys.stderr)
    need("tools/build", "release", *PROGRAMS)
    build_libraries(ROOT, names)
    if "stores" in names or (FULL and "entries" in names):  # it looks for RocksDB again
        need("tools/build", "release", "rebuild_cache")
        need("tools/build", "release", "state_bench")
    if {"fuel", "contracts"} & set(names):
        need("tools/deps", "--contracts")
        need("make", "-C", "contracts", "c", "rust")
    if "link" in names:
        need("make", "-C", "contracts", "bridges")
    if {"transactions", "batches", "windows"} & set(names):
        if not (works("tools/deps", "--package=libsodium-dev") and works("tools/build", "ed25519", "creto")):
            (ROOT / "build/ed25519/bin/creto").unlink(missing_ok=True)  # it would be of older source


def describe() -> dict[str, str]:
    cpu = dict(re.findall(r"^(model name|cpu family|model)\s*: (.*)", Path("/proc/cpuinfo").read_text(), re.MULTILINE))
    version = json.loads(output(str(BIN / "creto"), "version", "--json") or "{}")
    peers = {name: re.search(r"\d+\.\d+\.\d+", output(name, "--version")) for name in ("etcd", "redis-server")}
    changes = output("git", "diff", "--name-only", "HEAD", "--", ":!docs", ":!README.md")  # publishing changes those
    return {"date": str(date.today()), "form": "full" if FULL else "quick",
            "commit": (output("git", "describe", "--always") or "unknown") + ("-dirty" if changes else ""),
            "build": ", ".join(f"{key} {value}" for key, value in version.items()),
            "peers": ", ".join(f"{name} {found[0]}" for name, found in peers.items() if found) or "none",
            "processor": ", ".join([cpu.pop("model name", os.uname().machine), *map(" ".join, cpu.items())]),
            "cores": str(CORES),
            "system": f"Linux {os.uname().release.split('-')[0]}, "
                      f"{os.sysconf('SC_PHYS_PAGES') * os.sysconf('SC_PAGE_SIZE') / 2**30:.0f} GiB of memory, "
                      + output("findmnt", "-fno", "FSTYPE", "-T", str(WORK.parent))}


def measure(names: list[str], folder: Path) -> int:
    claim_machine()
    prepare(names)
    about, journal = describe(), Journal(folder / "unfinished.json", BIN)
    for turn in range(max(EXPERIMENTS[name].runs for name in names)):
        for name in names:
            if turn < EXPERIMENTS[name].runs:
                journal.measure(name, turn, name, BIN)
    verdicts = judge_all(journal.runs)
    results = page.Results(about=about, verdicts=verdicts, experiments=journal.runs)
    write_whole(folder / "results.json", json.dumps(results, ensure_ascii=False) + "\n")
    write_whole(folder / "index.html", page.html(results))
    journal.path.unlink()
    for text, verdict in verdicts.items():
        print(f"{verdict:14}{text}")
    print(folder / "index.html")
    return exit_code(verdicts.values())


def main() -> int:
    options = parser("tools/report", __doc__)
    options.add_argument("names", metavar="EXPERIMENT", nargs="*", type=experiment_name,
                         help="default: all but those on request")
    options.add_argument("--publish", metavar="RESULTS|EXPERIMENT",
                         help="put sections into docs/benchmarks.md, with their pictures and the README's figures: "
                         "those of a results.json, or only the named ones; without a file it measures them first")
    given = options.parse_args()
    names = [name for name in EXPERIMENTS if name in (*given.names, given.publish)]
    if given.publish:
        check_reported(names)
    need("tools/deps", "--package=python3-matplotlib", "--package=python3-markdown")
    if given.publish and given.publish not in EXPERIMENTS:
        publish(Path(given.publish), names)
        return 0
    folder = WORK.parent / "-".join(["full" if FULL else "quick", *names])[:200]  # the name of a file has a limit
    code = measure(names or REPORTED, folder)
    if given.publish:
        publish(folder / "results.json", names)
    return code


if __name__ == "__main__":
    exit_with("report", main)
