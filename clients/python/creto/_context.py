# SPDX-License-Identifier: Apache-2.0
"""The file that names a network, and what the user adds to it (docs/reference/contexts.md)."""
import json
import os
import re
import ssl
from contextlib import suppress
from pathlib import Path
from typing import Any

from ._bytes import demand, to_plain
from ._network import Checks, add_endorsed, check_members, derive_trust, is_url, read_network
from ._steps import is_id
from ._trust import Trust
from ._trust_format import parse_strictly

Place = str | bytes | os.PathLike[str]
LOCAL: Checks = {"own": str.strip, "token_file": os.path.isabs, "ca_file": os.path.isabs, "cert_file": os.path.isabs,
                 "names": lambda names: all(is_id(each) and not is_id(name.lower()) for name, each in names.items())}


def find_folder(name: str) -> Path:
    demand(re.fullmatch("[A-Za-z][A-Za-z0-9_-]{0,31}", name), "a context is a name, or the path of a network file")
    folder = Path(os.environ.get("XDG_DATA_HOME") or Path.home() / ".local/share", "creto/contexts", name)
    demand(folder.is_dir(), f"there is no context {name}; 'creto context add' stores one")
    return folder


def weigh(node: dict[str, Any], trust: Trust) -> int:
    """Another validator can take the name of one that has left, and does not get its URL."""
    stake, key = 0, ""
    for committee in reversed(trust.newest_first):
        signer = next((each for each in committee["stakes"] if each.split("/")[0] == node["name"]), "")
        its_key = signer.rpartition("/")[0] or key
        if key and not stake and its_key != key and committee["epoch"] > node.get("since", 1):
            return 0
        stake, key = committee["stakes"].get(signer, 0), its_key
    return stake


def needed_by(trust: Trust) -> int:
    return int(sum(trust.newest_first[0]["stakes"].values())) // 3 + 1


class Context:
    """`place` is the name of a stored context, the path of a network file, or the contents of one."""

    def __init__(self, place: Place) -> None:
        folder = find_folder(place) if isinstance(place, str) and not re.search(r"[/.\\{]", place) else None
        if not isinstance(place, bytes) and not (isinstance(place, str) and '"' in place):
            try:
                place = (folder / "network.json" if folder else Path(place)).read_bytes()
            except OSError as error:  # without the path, which may be a secret that was given by mistake
                raise OSError(error.errno, f"cannot read the network file: {error.strerror}") from None
        self._network = file = read_network(place)
        self.nodes: list[dict[str, Any]] = file["nodes"]
        self.genesis: bytes = file["genesis"].encode()
        self.trust = Trust(json.dumps(derive_trust(file)))
        self.was_narrow = self.has_too_few(self.trust)
        self.first_missing = self.find_missing(self.trust)
        self.local: dict[str, Any] = {}
        if folder:
            with suppress(OSError, ValueError, TypeError):
                self.take_trust(Trust((folder / "trust.json").read_bytes()))
            with suppress(FileNotFoundError):
                self._read_local(folder / "local.json")

    def _read_local(self, path: Path) -> None:
        try:
            self.local = parse_strictly(to_plain(path.read_bytes()))
            check_members(self.local, "", {}, LOCAL)
            if own := self.local.get("own"):
                self.nodes = [node for node in self.nodes if own in (node["name"], node["url"])] or [{"url": own}]
                demand(is_url(self.nodes[0]["url"]), '"own" is neither a node nor a URL')
        except (ValueError, RecursionError) as error:
            raise ValueError(f"{path} cannot be used: {error}; correct it") from None

    def take_trust(self, trust: Trust) -> None:
        """Unless it is older. The cosigner keys of the network file are added to it."""
        demand(trust.genesis_id == self.trust.genesis_id, "the trust file belongs to another chain than the context")
        if trust.file.get("epoch", 0) >= self.trust.file["epoch"]:
            file = add_endorsed(trust.file, self._network)
            self.trust = trust if file == trust.file else Trust(json.dumps(file))

    def has_too_few(self, trust: Trust) -> bool:
        return sum(weigh(node, trust) for node in self.nodes) < needed_by(trust)

    def find_missing(self, trust: Trust) -> set[str]:
        """The names of the newest validators that have no URL."""
        names = {signer.split("/")[0] for signer in trust.newest_first[0]["stakes"]}
        return names - {node["name"] for node in self.nodes if weigh(node, trust)}

    def make_tls(self, has_given_tls: bool) -> dict[str, ssl.SSLContext]:
        """By URL. The authority of a node goes before all others."""
        made = {}
        for node in self.nodes:
            if "authority" in node or not has_given_tls and self.local.keys() & {"ca_file", "cert_file"}:
                ca_file = None if "authority" in node else self.local.get("ca_file")
                tls = ssl.create_default_context(cafile=ca_file, cadata=node.get("authority"))
                if "cert_file" in self.local:
                    tls.load_cert_chain(self.local["cert_file"])
                made[node["url"].rstrip("/")] = tls
        return made
