# SPDX-License-Identifier: Apache-2.0
"""Knows each acknowledged write and certificate, and what was harmed. A case holds if:

- all nodes are ready, and have each acknowledged record that had a copy;
- no last copy of a transaction or certificate is gone, and no key has signed twice;
- neither one wrong bit in the data nor one harmed node of four has made the validators sign a recovery;
- `creto repair` finds nothing at a healthy node, and a backup that verifies gives a healthy node.
"""
import re
import shutil
from pathlib import Path

from bed.commands import CRETO, require
from harms import OF_DISK, OF_FILE, Case
from person import Person
from setups import unharmed_home
from world import LIVE, Network, Node, Write

# Each byte of these files is in use, so a check must notice any harm.
NOTICED = ("vertex", "piece", "results", "log", "keys")
NO_OVERLAP = 5  # the exit code of `creto forensics`


class Judge:
    def __init__(self, case: Case, network: Network, harmed: list[Path]) -> None:
        """It looks at the files right after the harm."""
        self.case = case
        self.network = network
        self.victims = network.nodes[:case.setup.victims]
        self.others = network.nodes[case.setup.victims:]
        self.on_disks = self.find_transactions(network.nodes, harmed)
        self.at_peers = self.find_transactions([node for node in self.others if not node.forgets], [])
        data = self.victims[0].home / "data"
        self.has_ledger = bool(self.others) or data not in harmed
        self.has_certificates = bool(self.others) or not {data, data / "epochs"} & set(harmed)

    def find_transactions(self, nodes: list[Node], harmed: list[Path]) -> set[str]:
        """Returns the values in logs and histories that are meant to stay, also in those that are set aside."""
        paths = [path for node in nodes if not node.forgets for path in node.home.glob("data/**/*")]
        intact = [path for path in paths if path.suffix in (".seg", ".piece") and path not in harmed]
        found = {value.decode() for path in intact for value in re.findall(rb"value-of-key-\d{19}", path.read_bytes())}
        return found & {write.value for write in self.network.writes}

    def has_record(self, node: Node, write: Write) -> bool:
        return node.get(f"/v1/state/{write.key}").get("value") == write.value

    def find_problem(self) -> str:
        """Names something that has an intact copy, but that the running nodes do not serve."""
        for node in self.network.nodes:
            if not node.is_ready():
                return f"{node.name} is not ready"
        for write in self.network.writes:
            has_copy = self.has_ledger or write.commit <= self.victims[0].backed_up
            for node in self.network.nodes if has_copy else []:
                if not self.has_record(node, write):
                    return f"{node.name} does not have the record of commit {write.commit}"
            for node in self.victims if write.value in self.at_peers else []:
                if write.value not in str(node.get(f"/v1/transactions/{write.id}/contents")):
                    return f"{node.name} does not have the transaction of commit {write.commit}"
        for epoch, origin in self.network.certificates.items() if self.has_certificates else []:
            if all(node.get(f"/v1/epochs/{epoch}").get("origin") != origin for node in self.network.nodes):
                return f"no node has the certificate of epoch {epoch}"
        for node in self.victims:
            if not self.network.try_write(node, seconds=3):
                return f"{node.name} takes no write"
        return ""

    def check_verdict(self, node: Node, person: Person) -> None:
        """That of `creto repair`, right after the harm."""
        is_clean = person.enter_at(node, "repair").code == 0
        require(is_clean or self.case.harm != "none", "the check finds damage at a healthy node")
        must_notice = self.case.kind in NOTICED and self.case.harm in OF_FILE
        require(not (is_clean and must_notice), "the check does not notice the harm")

    def check_effort(self, person: Person, checks_first: bool) -> None:
        is_one_bit = self.case.harm == "flip" and self.case.is_in("data") and self.others
        is_small = is_one_bit or self.case.harm in OF_DISK or len(self.others) > 2 * len(self.victims)
        require(not (is_small and person.recovery), "the members had to sign a recovery")
        if is_one_bit and self.case.kind == "vertex" and not checks_first:
            require(not person.followed, "one bit of the log needs a person")

    def check_running(self, person: Person) -> None:
        kept = re.search(r"all up to commit (\d+)", person.recovery)
        for write in self.network.writes if kept else []:
            require(write.commit > int(kept[1]) or self.has_record(self.victims[0], write),
                    f"the recovery has claimed to keep commit {write.commit}")
        for node in self.network.nodes:
            require(not node.field("halted"), f"{node.name} has halted")
            require(node.metric("creto_equivocations_total") == 0, f"{node.name} has seen a key sign twice")

    def check_stopped(self, person: Person) -> None:
        gone = self.on_disks - self.find_transactions(self.network.nodes, [])
        for write in self.network.writes:
            require(write.value not in gone or write.commit <= self.victims[0].backed_up,
                    f"the last copy of the transaction of commit {write.commit} is deleted")
        for node in self.victims:
            report = person.enter("forensics", unharmed_home(self.case.setup, node), node.home,
                                  "--genesis", LIVE / "genesis.json", "--json")
            require(report.code == NO_OVERLAP or '"guilty":[]' in report.text, "the logs do not clear all keys")


def check_backup(node: Node, person: Person) -> str:
    """A backup that verifies must give a whole node. Returns the complaint of one that does not verify."""
    verdict = person.enter("backup", "verify", node.backup)
    if verdict.code != 0:
        return verdict.text
    home = LIVE / "restored"
    shutil.rmtree(home, ignore_errors=True)
    CRETO.run("key", "restore", node.key_backup, "--home", home)
    require(person.enter("backup", "restore", node.backup, "--home", home).code == 0,
            "a verified backup cannot be restored")
    for name in ("genesis.json", "creto.conf", "validator.json"):
        require((home / name).exists() and (home / name).read_bytes() == (node.home / name).read_bytes(),
                f"a verified backup has a wrong {name}")
    require(person.enter("repair", "--home", home).code == 0, "a verified backup gives a damaged node")
    return ""
