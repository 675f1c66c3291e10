# SPDX-License-Identifier: Apache-2.0
"""The networks that are harmed. Each is prepared once, and copied for each case."""
import copy
import functools
import json
import shutil
import subprocess
from dataclasses import dataclass
from pathlib import Path

from bed.commands import CRETO, wait_until
from world import CLIENT, LIVE, Network, Node


@dataclass(frozen=True)
class Setup:
    name: str
    validators: int
    victims: int = 1  # the first nodes
    newcomers: int = 0  # the last nodes, which are not in the genesis
    has_signers: bool = False
    has_backup: bool = True  # of the data of each victim; it does not have the last writes
    storage: str = ""  # a line in the configuration of the victims
    others_forget: bool = False
    segments: int = 1  # of the log, at least
    certificates_mb: int = 0
    disk_percent: int = 0  # the data of a victim fills so much of its disk


SETUPS = {setup.name: setup for setup in [
    Setup("one", 1),
    Setup("three", 3),
    Setup("four", 4),
    Setup("two-of-four", 4, victims=2),
    Setup("grown", 4, newcomers=3, has_backup=False),
    Setup("signers", 4, has_signers=True),
    Setup("limits", 4, storage="keep_days = 3650", others_forget=True, has_backup=False),
    Setup("archive", 4, storage="archive = true", others_forget=True),
    Setup("old", 4, certificates_mb=24),
    Setup("tight", 4, storage="archive = true", segments=6, disk_percent=60),
]}


def found(setup: Setup, network: Network) -> None:
    founders = network.nodes[:setup.validators - setup.newcomers]
    CRETO.run("key", "new", CLIENT)
    for number, node in enumerate(network.nodes):
        node.init()
        node.run("key", "backup", node.key_backup)
        node.configure("storage", "snapshot_seconds = 1")
        node.configure("api", "hosts = *")
        node.configure("recorder", "bytes = 0")
        if number < setup.victims:
            node.configure("storage", setup.storage)
        elif setup.others_forget:
            node.configure("storage", "keep_bytes = 0")
            node.forgets = True
    network.write_genesis("--chain", "damage", "--decider", CLIENT, "--account", f"{CLIENT}=1000000",
                          "--epoch-rounds", 30, "--epoch-time", 0, "--set", "idle_delay_us=60000,absent_epochs=0",
                          founders=founders)
    for node in network.nodes:
        node.has_signer = setup.has_signers
        if node.has_signer:
            node.start_signer()
            node.run("signer", "add", node.signer_folder)
    Network(founders).up()
    for node in network.nodes[len(founders):]:
        node.start()
        CRETO.run("validator", "add", node.home / "validator.json", "--key", CLIENT, "--api", founders[0].url)
        wait_until(f"{node.name} has joined", node.is_ready)


def grow_logs(setup: Setup, network: Network) -> None:
    first = network.nodes[0]

    def load_until_enough() -> bool:
        is_long = len(list(first.home.glob("data/log/*.seg"))) >= setup.segments
        forgetful = [node for node in network.nodes if node.forgets]
        if is_long and all(node.field("first_commit") > network.writes[0].commit for node in forgetful):
            return True
        CRETO.attempt("bench", "--api", first.url, "--clients", 2, "--rate", 100, "--seconds", 1,
                      "--ops-per-tx", 16, "--op-bytes", 4000, "--keys", 50)
        return False
    wait_until("the logs are long enough", load_until_enough)


def age(setup: Setup, network: Network) -> None:
    """Weeks of epochs would take too long, so the certificates are repeated."""
    network.stop()
    path = network.nodes[0].home / "data/epochs"
    some = path.read_bytes()
    path.write_bytes(some * (setup.certificates_mb * 10**6 // len(some)))
    network.up()


def live_through(setup: Setup, network: Network) -> None:
    victims, other = network.nodes[:setup.victims], network.nodes[-1]

    def write_until_history() -> bool:
        network.write(other)
        network.pass_epoch()
        return all(any(node.home.glob("data/history/*.piece")) for node in victims)
    wait_until("there is a piece of history", write_until_history)
    grow_logs(setup, network)
    if setup.certificates_mb:
        age(setup, network)
    for node in victims if setup.has_backup else []:
        wait_until("a backup is made",
                   lambda: CRETO.attempt("backup", "new", node.backup, "--home", node.home).code == 0)
        node.backed_up = json.loads((node.backup / "manifest.json").read_text())["commit"]
    network.write(other)
    network.pass_epoch()
    network.note_certificates()
    for node in (other, other, victims[0]):  # early in an epoch, so a start reads their records
        network.write(node)


@functools.cache
def prepare(setup: Setup) -> Network:
    network = Network([Node(number) for number in range(setup.validators)])
    LIVE.mkdir()
    with network.closing():
        found(setup, network)
        live_through(setup, network)
        network.stop()
    LIVE.rename(setup.name)
    return network


def unpack(setup: Setup) -> Network:
    """Returns a stopped network, whose guards are copies until they are adopted."""
    shutil.rmtree(LIVE, ignore_errors=True)
    network = copy.deepcopy(prepare(setup))
    subprocess.run(["cp", "-a", "--sparse=always", setup.name, LIVE], check=True)
    return network


def unharmed_home(setup: Setup, node: Node) -> Path:
    return Path(setup.name, node.name)
