# SPDX-License-Identifier: Apache-2.0
"""One run of an experiment, in namespaces of its own: no port is taken there, and no process outlives it."""
import fcntl
import json
import os
import re
import resource
import shutil
import signal
import subprocess
import sys
import time
from contextlib import suppress
from pathlib import Path
from typing import TypedDict

from .experiment import CORES, EXPERIMENTS, FULL, ROOT, Failed, Figures, Unavailable, notes, require, run

WORK = ROOT / "build/report/work"
DISK_BYTES = (25 if FULL else 10) * 10**9
ISOLATE = ["setpriv", "--pdeathsig", "KILL", "unshare", *(["--map-root-user"] if os.geteuid() else []),
           "--net", "--pid", "--mount-proc", "--kill-child"]


class Run(TypedDict):
    rows: dict[str, Figures]
    failure: str
    left_out: list[str]
    seconds: float
    other_work: float  # the share of the cores that went to other processes, or to other guests of the host


def claim_machine() -> None:
    WORK.parent.mkdir(parents=True, exist_ok=True)
    try:
        fcntl.flock(os.open(WORK.parent, os.O_RDONLY), fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        raise Unavailable("another report or comparison runs in this folder; wait for it")
    if subprocess.run([*ISOLATE, "true"]).returncode != 0:
        raise Unavailable("cannot make namespaces; run it as root, and a container with --privileged")


def idle_seconds() -> float:
    cores = {f"cpu{core}" for core in os.sched_getaffinity(0)}
    lines = map(str.split, Path("/proc/stat").read_text().splitlines())
    return sum(int(line[4]) + int(line[5]) for line in lines if line[0] in cores) / os.sysconf("SC_CLK_TCK")


def run_once(name: str, programs: Path, **environment: str) -> Run:
    shutil.rmtree(WORK, ignore_errors=True)
    if WORK.exists():
        raise Unavailable(f"{WORK} is left from a run of another user; remove it as root")
    WORK.mkdir()
    if shutil.disk_usage(WORK).free < DISK_BYTES:
        raise Unavailable(f"{WORK} needs {DISK_BYTES // 10**9} GB of free disk; make room, and run it again")
    (WORK / "bin").symlink_to(programs)
    (WORK / "ed25519").symlink_to(ROOT / "build/ed25519/bin")
    (WORK / "bad_link").symlink_to(ROOT / "build/release/bin/bad_link")
    # No setting of the user's reaches a node.
    environment |= {"PATH": os.environ["PATH"] + ":/usr/sbin", "HOME": str(WORK), "FULL": str(int(FULL)),
                    "PYTHONPATH": str(ROOT / "bench"), "LC_ALL": "C.UTF-8"}
    environment |= {key: os.environ[key] for key in ("RECORDS", "MEMORY_GROUP") if key in os.environ}
    try:
        done = subprocess.run([*ISOLATE, sys.executable, "-Bm", "suite.runner", name], cwd=WORK, env=environment,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, start_new_session=True)
    finally:
        shutil.rmtree(WORK, ignore_errors=True)
    if done.returncode != 0:
        raise Unavailable(f"the experiment {name} has ended with code {done.returncode}; run it again")
    result: Run = json.loads(done.stdout)
    if re.search("No space left on device|Disk quota exceeded", done.stdout.decode(), re.IGNORECASE):
        raise Unavailable(f"the disk of {WORK} has become full; make room, and run it again")
    return result


def run_inside(name: str) -> Run:
    if os.getpid() != 1:  # it kills all other processes
        sys.exit("use tools/report")
    _, files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))  # for loads with thousands of connections
    rows, failure = {}, ""
    begin, accounted = time.monotonic(), idle_seconds() + sum(os.times()[:4])
    signal.signal(signal.SIGALRM, lambda *_: require(False, "the run does not end"))
    signal.alarm(7200 if FULL or "RECORDS" in os.environ else 1800)
    try:
        run("ip link set lo up")
        for row, figures in EXPERIMENTS[name].measure():
            rows[row] = {column: float(f"{value:.6g}") for column, value in figures.items()}
    except (Unavailable, OSError) as cause:
        notes.append(str(cause))
    except Failed as cause:
        failure = str(cause)
    except (LookupError, ValueError, ArithmeticError) as cause:
        failure = f"an answer is not as expected: {cause!r:.600}"
    with suppress(ProcessLookupError, ChildProcessError):  # only the time of a process that was waited for counts
        os.kill(-1, signal.SIGKILL)
        while True:
            os.wait()
    seconds, accounted = time.monotonic() - begin, idle_seconds() + sum(os.times()[:4]) - accounted
    return Run(rows=rows, failure=failure, left_out=notes, seconds=round(seconds, 1),
               other_work=round(max(0, 1 - accounted / (seconds * CORES)), 2))


if __name__ == "__main__":
    print(json.dumps(run_inside(sys.argv[1])))
