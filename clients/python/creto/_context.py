# SPDX-License-Identifier: Apache-2.0
"""The file that names a network, and what the user adds to it (docs/reference/contexts.md)."""
import json
import os
import re
import ssl
from collections.abc import Callable, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any

from ._bytes import demand, digest, to_plain
from ._nodes import MALFORMED
from ._steps import is_count, is_id
from ._tokens import address_of
from ._trust import NAME, SEATS_MAX, Trust, parse_strictly

Checks = Mapping[str, Callable[[Any], object]]
Place = str | bytes | os.PathLike[str]


def is_url(url: str) -> bool:
    return bool(re.fullmatch(r"https?://[^@?#/\s][^@?#\s]*", url) and address_of(url)[1])


def is_trust(trust: Any) -> bool:
    return bool(Trust(json.dumps(trust))) and is_count(trust["epoch"]) and is_id(trust["origin"])


NETWORK: Checks = {"format": lambda text: text == "creto-network-1", "trust": is_trust, "genesis": str.encode,
                   "nodes": lambda nodes: type(nodes) is list and 1 <= len(nodes) <= SEATS_MAX}
NODE: Checks = {"name": NAME.fullmatch, "url": is_url}
NODE_OPTIONS: Checks = {"since": is_count, "authority": lambda pem: pem and ssl.create_default_context(cadata=pem)}
LOCAL: Checks = {"own": str.strip, "token_file": os.path.isabs, "ca_file": os.path.isabs, "cert_file": os.path.isabs,
                 "names": lambda names: all(is_id(each) and not is_id(name.lower()) for name, each in names.items())}


def check_members(value: Any, place: str, required: Checks, optional: Checks) -> None:
    demand(type(value) is dict, f'"{place.rstrip(".") or "format"}" is damaged')
    checks = {**required, **optional}
    for name in *required, *sorted(value.keys() - required.keys()):
        with suppress(ssl.SSLError, *MALFORMED):
            if checks[name](value[name]):
                continue
        fault = "missing" if name not in value else "damaged" if name in checks else "not known"
        raise ValueError(f'"{place}{name}" is {fault}')


def read_network(text: str | bytes) -> dict[str, Any]:
    file = parse_strictly(to_plain(text))
    check_members(file, "", NETWORK, {})
    demand(digest(file["genesis"].encode()).hex() == file["trust"]["genesis_id"].lower(), '"genesis" is damaged')
    seen = set()
    for number, node in enumerate(file["nodes"]):
        check_members(node, f"nodes[{number}].", NODE, NODE_OPTIONS)
        for member, value in ("name", node["name"]), ("url", address_of(node["url"])):
            demand(value not in seen, f'"nodes[{number}].{member}" occurs twice')
            seen.add(value)
    return dict(file)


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
        try:
            file = read_network(place)
        except (ValueError, RecursionError) as error:
            raise ValueError(f"the network file cannot be used: {error}; get a new copy from a member") from None
        self.nodes: list[dict[str, Any]] = file["nodes"]
        self.genesis: bytes = file["genesis"].encode()
        self.trust = Trust(json.dumps(file["trust"]))
        self.was_narrow = self.has_too_few(self.trust)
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
        """Unless it is older."""
        demand(trust.genesis_id == self.trust.genesis_id, "the trust file is of another chain than the context")
        if trust.file.get("epoch", 0) >= self.trust.file["epoch"]:
            self.trust = trust

    def has_too_few(self, trust: Trust) -> bool:
        return sum(weigh(node, trust) for node in self.nodes) < needed_by(trust)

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
