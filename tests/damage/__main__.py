# SPDX-License-Identifier: Apache-2.0
"""Harms real nodes, does what the program advises, and judges the result. It works in the current folder.

A case is SETUP/KIND/HARM, from the tables in setups.py and harms.py. Cases with small disks are skipped without the
right to mount. The old node has repeated certificates instead of weeks of epochs.
"""
import argparse
import fnmatch
import re
import shutil
import sys
import textwrap
import time
from random import Random

from bed.commands import Fault, happens, require
from harms import OF_DISK, Case, NoSuchFile, all_cases, fill, harm_files
from judge import Judge, check_backup
from person import Person
from setups import unpack
from world import Network, Node


def mount_disks(case: Case, network: Network, victims: list[Node]) -> None:
    for node in victims:
        if case.setup.disk_percent:
            network.mount(node.home / "data", case.setup.disk_percent)
        if case.harm in OF_DISK:
            network.mount(node.home / case.pattern, 20)
    for node in network.nodes:
        node.run("guard", "adopt")


def run_short(case: Case, network: Network, victims: list[Node], person: Person) -> None:
    """The disks fill up under running nodes. A node must name the cause, unless it goes on as before."""
    network.up()
    fillers = [fill(node.home / case.pattern, case.harm) for node in victims]
    for node in victims:
        epoch = node.field("epoch") + 2

        def has_outcome() -> bool:
            network.try_write(node, seconds=1)
            is_named = re.search(r"space|inode|disk", person.listen_to(node))
            return bool(is_named or (not case.is_in("data") and node.get(f"/v1/epochs/{epoch}")))
        require(happens(has_outcome, 3 * person.patience_s), f"{node.name} does not name the shortage")
    network.try_write(network.nodes[-1], seconds=1)
    network.note_certificates()
    for filler in fillers:
        shutil.rmtree(filler)


def drill_backup(case: Case, network: Network, person: Person, random: Random) -> None:
    node = network.nodes[0]
    if case.harm in OF_DISK:
        filler = fill(node.backup, case.harm)
        require(person.enter_at(node, "backup", "new", node.backup).code != 0, "a full disk takes a backup")
        require(not check_backup(node, person), "a failed backup has spoiled the former one")
        shutil.rmtree(filler)
        node.run("backup", "new", node.backup)
    else:
        harm_files(case, network, node, random, person.story)
    while complaint := check_backup(node, person):
        require(person.follow(node, complaint), "no advice repairs the backup")


def drill_nodes(case: Case, network: Network, person: Person, random: Random) -> None:
    victims = network.nodes[:case.setup.victims]
    checks_first = random.random() < 0.5  # or else the operator waits until a node complains
    if case.harm in OF_DISK:
        judge = Judge(case, network, [])
        run_short(case, network, victims, person)
    else:
        harmed = [path for node in victims for path in harm_files(case, network, node, random, person.story)]
        judge = Judge(case, network, harmed)
        for node in victims:
            judge.check_verdict(node, person)
            if checks_first:
                person.follow(node, "'creto repair'")
    person.bring_back(judge.find_problem)
    judge.check_running(person)
    if any([person.discard(node) for node in network.nodes]):
        person.bring_back(judge.find_problem)
        judge.check_running(person)
    network.stop()
    judge.check_stopped(person)
    judge.check_effort(person, checks_first)


def drill(case: Case, options: argparse.Namespace, story: list[str]) -> None:
    network = unpack(case.setup)
    person = Person(network, options.patience, story)
    with network.closing():
        mount_disks(case, network, network.nodes[:case.setup.victims])
        steps = drill_backup if case.is_in("backup") else drill_nodes
        steps(case, network, person, Random(f"{options.seed} {case}"))


def holds(case: Case, options: argparse.Namespace) -> bool:
    story: list[str] = []
    verdict, remark, began = "ok", "", time.monotonic()
    try:
        if case.needs_mount() and not options.mounts:
            verdict, remark = "skip", "there is no right to mount"
        else:
            drill(case, options, story)
    except NoSuchFile:
        verdict, remark = "skip", "there is no such file"
    except Fault as fault:
        verdict, remark = "FAIL", str(fault)
    print(f"{verdict:5} {case} ({time.monotonic() - began:.0f} s) {remark}", flush=True)
    if verdict == "FAIL" or options.show:
        print(textwrap.indent("\n".join(story), " " * 8), flush=True)
    return verdict != "FAIL"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("cases", nargs="+", metavar="SETUP/KIND/HARM", help="with * for any")
    parser.add_argument("--seed", type=int, default=1, help="chooses the sample, files and bytes, but no timing")
    parser.add_argument("--sample", type=int, help="run only so many of the cases")
    parser.add_argument("--patience", type=float, default=15, help="seconds until a running node gets help")
    parser.add_argument("--mounts", action="store_true", help="this process has a mount namespace of its own")
    parser.add_argument("--show", action="store_true", help="also print the steps of cases that hold")
    options = parser.parse_args()
    cases = []
    for pattern in options.cases:
        cases += [case for case in all_cases() if fnmatch.fnmatch(str(case), pattern)] or parser.error(
            f"there is no case {pattern}")
    if options.sample:
        cases = Random(options.seed).sample(cases, min(options.sample, len(cases)))
    return 0 if all([holds(case, options) for case in cases]) else 1


sys.exit(main())
