# SPDX-License-Identifier: Apache-2.0
"""years SEED FOLDER API_PORT P2P_PORT: a network lives through random steps of the guides, and is then audited."""
import os
import sys
from random import Random

from auditor import Auditor
from bed.commands import Fault, ending_services
from network import Network
from steps import STEPS, back_up


def choose_steps(seed, random):
    """Seed 1 has every step. Others have five, and may repeat one."""
    return random.sample(STEPS, len(STEPS)) if seed == 1 else random.choices(STEPS, k=5)


def live(network, auditor, steps, random):
    network.found()
    auditor.keep_receipts()
    auditor.trust("new", "--out", "updated.json", recoveries=[])
    for step in steps:
        known = len(network.recoveries)
        step(network, auditor, random)
        network.settle()
        auditor.keep_receipts()
        back_up(random.choice(network.nodes))
        if network.recoveries[known:] or random.random() < 0.3:
            auditor.trust("update", "updated.json", recoveries=network.recoveries[known:])
    network.pass_epochs(1)
    auditor.trust("update", "updated.json", recoveries=[])
    auditor.audit()


def main():
    seed, folder, api_port, p2p_port = sys.argv[1:]
    os.mkdir(folder)
    os.chdir(folder)
    os.environ["XDG_STATE_HOME"] = folder
    random = Random(int(seed))
    steps = choose_steps(int(seed), random)
    print("     ", *(step.__name__ for step in steps), flush=True)
    network = Network(int(api_port), int(p2p_port))
    auditor = Auditor(network)
    with ending_services():
        try:
            live(network, auditor, steps, random)
        except Fault as fault:
            auditor.faults["a step fails"] = fault
            for node in network.nodes:
                events = [line for line in node.log.read_text().splitlines() if "event=epoch" not in line]
                print(f"--- {node.name}: {node.status()}", *events[-5:], sep="\n")
    for kind, detail in auditor.faults.items():
        print(f"      {kind}: {detail}")
    return 1 if auditor.faults else 0


sys.exit(main())
