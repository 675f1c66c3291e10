# SPDX-License-Identifier: Apache-2.0
"""Gives a link one life for each seed. A seed chooses what happens, but not its timing."""
import argparse
import multiprocessing
import os
import shutil
import signal
import sys
import time
import traceback
from collections import Counter
from pathlib import Path
from random import Random

from bed.commands import Fault, ending_services
from judge import KEYS
from nodes import note
from steps import STEPS, change_records, disturb, pay_on_truth, try_payment
from world import World


def choose_steps(seed: int) -> list[str]:
    """The seeds 1 to 3 share all steps among them, and so do each further three."""
    group, place = divmod(seed - 1, 3)
    names = Random(group).sample(list(STEPS), len(STEPS))
    return (names + names)[5 * place:5 * place + 5]


def live(seed: int, steps: list[str], met: Counter[str], port: int) -> None:
    world = World(Random(seed), met, port, size=4 if seed % 10 == 0 else 2)
    change_records(world)
    world.deploy(is_old="upgrade" in steps)
    for name in steps:
        note(f"---- {name}")
        met[f"step {name}"] += 1
        met["steps with the contract of 0.4.0"] += world.judge.writer is None
        with world.suspended(world.random.choice(["relayer", "watcher", "nobody"])):
            disturb(world)
            STEPS[name](world)
        world.look()
        try_payment(world)
        if world.random.random() < 0.5:
            world.settle()
    note("---- the end")
    world.settle()
    for key in KEYS:
        pay_on_truth(world, key)
    world.suspects = world.written
    world.look()
    for proxy in (world.slow, world.faulty, world.moved):
        met.update({f"requests to a node that is {mood}": count for mood, count in proxy.requests.items()})


def tails() -> str:
    lines = []
    for log in filter(Path.exists, map(Path, ("life.log", "relayer.log", "watcher.log", "stray.log"))):
        lines += [f"--- {log}", *log.read_text().splitlines()[-6:]]
    return "".join(f"\n      {line}" for line in lines)


def run(seed: int) -> Counter[str]:
    """In a process of its own."""
    folder, steps, port = given.folder / str(seed), given.steps or choose_steps(seed), ports.get()
    met: Counter[str] = Counter()
    began, fault = time.monotonic(), ""
    folder.mkdir()
    os.chdir(folder)
    try:
        with ending_services():
            live(seed, steps, met, port)
    except Exception as problem:
        fault = f"\n      {problem if isinstance(problem, Fault) else traceback.format_exc()}{tails()}"
    finally:
        ports.put(port)
    if fault and given.keep:
        shutil.copytree(folder, given.keep / str(seed), ignore=shutil.ignore_patterns("data"), dirs_exist_ok=True)
    shutil.rmtree(folder)
    print(f"{'FAIL' if fault else 'ok  '}  seed {seed}: {' '.join(steps)} "
          f"({time.monotonic() - began:.0f} s, {sum(os.times()[:4]):.1f} s of CPU){fault}", flush=True)
    met["lives that fail" if fault else "lives that hold"] += 1
    return met


parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("folder", type=Path)
parser.add_argument("port", type=int)
parser.add_argument("first", type=int)
parser.add_argument("last", type=int)
parser.add_argument("--jobs", type=int, default=6, help="lives side by side; each takes ten ports")
parser.add_argument("--steps", nargs="+", choices=STEPS, help="instead of those of the seed")
parser.add_argument("--keep", type=lambda text: Path(text).absolute(), help="a folder for the logs of failed lives")
given = parser.parse_args()
signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
context = multiprocessing.get_context("fork")
ports = context.SimpleQueue()
for job in range(given.jobs):
    ports.put(given.port + 10 * job)
with context.Pool(given.jobs, maxtasksperchild=1) as pool:
    total = sum(pool.imap_unordered(run, range(given.first, given.last + 1)), Counter())
    # The end of this block would send SIGTERM. A worker that is just starting loses that signal, and never ends.
    pool.close()
    pool.join()
for what, count in sorted(total.items()):
    print(f"{count:12}  {what}")
sys.exit(1 if total["lives that fail"] or not total else 0)
