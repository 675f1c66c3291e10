# SPDX-License-Identifier: Apache-2.0
"""What the guides have operators do. A step gets the network, the auditor and a source of choices."""
import shutil
import signal
import time
from pathlib import Path

from bed.commands import wait_until
from network import STAKE, Node


def rotate(network, auditor, random):
    node = random.choice(network.nodes)
    network.rotate(node, "--key", node.owner)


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
    shutil.copy(network.genesis, node.home)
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


def new_disks(network, auditor, random):
    for node in random.sample(network.nodes, random.choice([1, 2, 5])):
        network.replace_disk(node)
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
    network.restore(node, node.backup)


def prune(network, auditor, random):
    """Three nodes keep the history, so that one can leave while another has a new disk."""
    node = random.choice([node for node in network.nodes if node.prunes] or network.nodes)
    node.prunes = True
    network.prune(node)


def outage(network, auditor, random):
    network.stop(signal.SIGKILL)
    time.sleep(2)
    network.start()
    auditor.keep_receipts()


def recover(network, auditor, random):
    chosen = random.choice([node for node in network.members() if not node.prunes])
    back_up(chosen)
    lost = auditor.pay_in_vain()
    network.stop()
    for node in network.nodes:
        node.reset_configuration()
    network.recover_from(chosen, chosen.backup)
    for node in network.nodes:
        node.backup = None
        node.start()
    network.settle()
    auditor.check_loss(lost)


STEPS = [rotate, fail_over, add_member, remove_member, new_disks, restore, prune, outage, recover]
