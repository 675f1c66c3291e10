# SPDX-License-Identifier: Apache-2.0
"""What can happen to which files."""
import contextlib
import itertools
import os
import shutil
from dataclasses import dataclass
from pathlib import Path
from random import Random

from setups import SETUPS, Setup
from world import Network, Node

OF_FILE = ("flip", "cut", "remove")
OF_DISK = ("no-space", "no-inodes")

# For each kind: its files below the home of a node, and its harms.
KINDS = {
    "nothing": (".", ("none",)),
    "machine": (".", ("replace",)),
    "data": ("data", ("remove", "set-aside", *OF_DISK)),
    "log": ("data/log", ("remove", *OF_DISK)),
    "segment": ("data/log/*.seg", OF_FILE),
    "vertex": ("data/log/*.seg", ("flip",)),  # that of the last write but one
    "state": ("data/state", ("remove", *OF_DISK)),
    "entries": ("data/state/*.dat", OF_FILE),
    "pages": ("data/state/*.pages", OF_FILE),
    "tree": ("data/state/*.tree", OF_FILE),
    "snapshot": ("data/state/*.snapshot", OF_FILE),
    "results": ("data/state/history/*.run", OF_FILE),
    "index": ("data/index/*.run", OF_FILE),
    "history": ("data/history", ("remove", *OF_DISK)),
    "piece": ("data/history/*.piece", OF_FILE),
    "certificates": ("data/epochs", OF_FILE),
    "other": ("data/**/*", OF_FILE),  # files of no kind above, such as the floor of the log
    "keys": ("keys", ("remove", *OF_DISK)),
    "consensus-key": ("keys/consensus.key", OF_FILE),
    "transport-key": ("keys/transport.key", OF_FILE),
    "guard": ("keys/guard", OF_FILE),
    "vote": ("keys/epoch", OF_FILE),
    "signer": ("signer", ("remove", *OF_DISK)),
    "signer-key": ("signer/*.key", OF_FILE),
    "signer-vote": ("signer/*.epoch", OF_FILE),
    "signer-other": ("signer/*", OF_FILE),
    "backup": ("backup", OF_DISK),
    "backup-manifest": ("backup/manifest*.json", OF_FILE),
    "backup-chunk": ("backup/chunks/*", OF_FILE),
    "backup-piece": ("backup/history/*.piece", OF_FILE),
    "backup-genesis": ("backup/home/genesis.json", OF_FILE),
    "backup-other": ("backup/home/*", OF_FILE),
}


class NoSuchFile(Exception):
    """This set-up has no file of that kind."""


@dataclass(frozen=True)
class Case:
    setup: Setup
    kind: str
    harm: str

    def __str__(self) -> str:
        return f"{self.setup.name}/{self.kind}/{self.harm}"

    @property
    def pattern(self) -> str:
        return KINDS[self.kind][0]

    def is_in(self, folder: str) -> bool:
        return self.pattern.startswith(folder)

    def is_possible(self) -> bool:
        if self.is_in("signer"):
            return self.setup.has_signers
        return self.setup.has_backup or not self.is_in("backup")

    def needs_mount(self) -> bool:
        return self.harm in OF_DISK or self.setup.disk_percent > 0


def all_cases() -> list[Case]:
    cases = [Case(setup, kind, harm) for setup in SETUPS.values() for kind in KINDS for harm in KINDS[kind][1]]
    return [case for case in cases if case.is_possible()]


def choose_path(case: Case, node: Node, marker: bytes, random: Random) -> Path:
    paths = sorted(node.home.glob(case.pattern))
    if case.kind.endswith("other"):
        named = [pattern for kind, (pattern, _) in KINDS.items() if not kind.endswith("other") and pattern != "."]
        paths = [path for path in paths if path.is_file() and not any(map(path.match, named))]
    random.shuffle(paths)
    for path in paths:
        if path.is_dir() or (marker in (content := path.read_bytes()) and content.count(0) < len(content)):
            return path
    raise NoSuchFile


def remove(path: Path) -> None:
    if path.is_dir():
        shutil.rmtree(path, ignore_errors=path.is_mount())
    else:
        path.unlink()


def spoil(path: Path, harm: str, marker: bytes, random: Random) -> int:
    """Chooses a byte that is not padding, and returns its offset. The file keeps its times, as on a bad disk."""
    times, content = path.stat(), path.read_bytes().rstrip(b"\0")
    offset = content.rindex(marker) if marker else random.randrange(len(content))
    while content[offset] == 0:
        offset = random.randrange(len(content))
    with path.open("r+b") as file:
        if harm == "cut":
            file.truncate(min(offset, len(content.rstrip()) - 1))
        else:
            file.seek(offset)
            file.write(bytes([content[offset] ^ 1 << random.randrange(8)]))
    os.utime(path, ns=(times.st_atime_ns, times.st_mtime_ns))
    return offset


def harm_files(case: Case, network: Network, node: Node, random: Random, story: list[str]) -> list[Path]:
    """Returns what is damaged or gone afterwards."""
    if case.harm == "none":
        return []
    if case.harm == "set-aside":  # as the guide says after a halt
        node.run("repair", "--set-aside", "data", "--apply")
        return []
    if case.harm == "replace":
        lost = [node.home / "data", node.home / "keys"]
        for path in lost:
            remove(path)
        return lost
    marker = network.writes[-2].value.encode() if case.kind == "vertex" else b""
    path = choose_path(case, node, marker, random)
    if case.harm == "remove":
        remove(path)
        story.append(f"remove {path}")
    else:
        story.append(f"{case.harm} {path} at byte {spoil(path, case.harm, marker, random)}")
    return [path]


def fill(disk: Path, harm: str) -> Path:
    """Returns the folder whose removal ends the shortage."""
    filler = disk / "filler"
    filler.mkdir()
    with contextlib.suppress(OSError):
        for number in itertools.count():
            (filler / str(number)).write_bytes(bytes(1 << 22 if harm == "no-space" else 0))
    return filler
