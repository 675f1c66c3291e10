# SPDX-License-Identifier: Apache-2.0
"""What the guides have operators do. A step gets the network, the auditor and a source of choices."""
import json
import shutil
import signal
import time
from pathlib import Path

from network import STAKE, Node, wait_until


def rotate(network, auditor, random):
    node = random.choice(network.nodes)
    before = network.validators()[node.name]["signer"]
    network.ask("validator", "rotate", "--home", node.home, "--key", node.owner)
    wait_until("the new keys count", lambda: network.validators()[node.name]["signer"] != before)
    network.pass_epochs(1)


def fail_over(network, auditor, random):
    node = random.choice(network.members())
    node.stop(signal.SIGKILL)
    wait_until(f"{node.name} is replaced", lambda: network.votes_of(node) == 0)
    auditor.keep_receipts()
    node.start()


def add_member(network, auditor, random):
    if len(network.nodes) > 5:
        remove_member(network, auditor, random)
    node = Node(len(network.nodes) + len(network.former), *network.ports)
    network.introduce(node)
    network.ask("account", "register", "--key", node.owner)
    network.ask("transfer", node.owner, 2 * STAKE, "--key", "decider.key")
    network.ask("validator", "add", node.home / "validator.json", "--key", "decider.key")
    network.ask("validator", "join", node.home / "validator.json", STAKE, "--key", node.owner)
    network.nodes.append(node)
    node.start()


def remove_member(network, auditor, random):
    if len(network.nodes) == 5:
        add_member(network, auditor, random)
        network.settle()
    node = random.choice(network.members())
    network.ask("validator", "remove", node.name, "--key", "decider.key")
    wait_until(f"{node.name} has no votes", lambda: network.votes_of(node) == 0)
    network.pass_epochs(1)
    node.stop()
    network.nodes.remove(node)
    network.former.append(node)


def replace_disk(network, node):
    node.stop()
    node.lose_disk()
    network.introduce(node)


def new_disks(network, auditor, random):
    for node in random.sample(network.nodes, random.choice([1, 2, 5])):
        replace_disk(network, node)
        node.start()
        network.settle()


def back_up(node):
    """Each era needs a folder of its own."""
    node.backup = Path(f"{node.name}.backup")
    shutil.rmtree(node.backup, ignore_errors=True)
    node.run("backup", "new", node.backup)


def restore(network, auditor, random):
    node = random.choice(network.nodes)
    if not node.backup:
        back_up(node)
        auditor.keep_receipts()
    replace_disk(network, node)
    node.run("backup", "restore", node.backup)
    node.start()


def prune(network, auditor, random):
    """Three nodes keep the history, so that one can leave while another has a new disk."""
    node = random.choice([node for node in network.nodes if node.prunes] or network.nodes)
    node.prunes = True
    replace_disk(network, node)
    node.start()


def outage(network, auditor, random):
    network.stop(signal.SIGKILL)
    time.sleep(2)
    for node in network.nodes:
        node.start()
    auditor.keep_receipts()


def recover(network, auditor, random):
    chosen = random.choice([node for node in network.members() if not node.prunes])
    back_up(chosen)
    lost = auditor.pay_in_vain()
    network.stop()
    for node in network.nodes:
        shutil.rmtree(node.home / "data")
        node.configure()
    manifest = f"manifest{len(network.recoveries)}.json"
    chosen.run("backup", "restore", chosen.backup)
    chosen.run("recover", "new", manifest)
    shown = json.loads(chosen.run("recover", "show", manifest, "--json"))
    network.recoveries.append(f"{shown['epoch']}:{shown['origin']}")
    members = {row["name"] for row in json.loads(Path(manifest).read_text())["validators"] if row["stake"] > 0}
    for node in network.nodes:
        if node.name in members:
            node.run("recover", "sign", manifest, "--trusted", network.recoveries[-1])
    for node in network.nodes:
        node.run("recover", "apply", manifest, "--trusted", network.recoveries[-1])
        node.backup = None
        node.start()
    network.settle()
    auditor.check_loss(lost)


STEPS = [rotate, fail_over, add_member, remove_member, new_disks, restore, prune, outage, recover]
