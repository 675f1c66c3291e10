# SPDX-License-Identifier: Apache-2.0
"""The network file, and the trust file that it contains (docs/reference/contexts.md)."""
import re
import ssl
from collections.abc import Callable, Mapping
from contextlib import suppress
from typing import Any

from ._bytes import demand, digest, to_plain
from ._nodes import MALFORMED
from ._signers import Json, is_endorsed, signers_of
from ._steps import is_count, is_id
from ._tokens import address_of
from ._trust_format import NAME, SEATS_MAX, check_trust, parse_strictly

Checks = Mapping[str, Callable[[Any], object]]
NETWORK_FORMAT = "creto-network-1"
ENDORSEMENTS_MAX = 1024


def is_url(url: str) -> bool:
    return bool(re.fullmatch(r"https?://[^@?#/\s][^@?#\s]*", url) and address_of(url)[1])


def is_trust(trust: Any) -> bool:
    check_trust(trust)
    return is_count(trust["epoch"]) and is_id(trust["origin"])


NETWORK: Checks = {"format": lambda text: text == NETWORK_FORMAT, "trust": is_trust, "genesis": str.encode,
                   "nodes": lambda nodes: type(nodes) is list and 1 <= len(nodes) <= SEATS_MAX}
NODE: Checks = {"name": NAME.fullmatch, "url": is_url}
NODE_OPTIONS: Checks = {"since": is_count, "authority": lambda pem: pem and ssl.create_default_context(cadata=pem)}


def check_members(value: Any, place: str, required: Checks, optional: Checks) -> None:
    demand(type(value) is dict, f'"{place.rstrip(".") or "format"}" is damaged')
    checks = {**required, **optional}
    for name in *required, *sorted(value.keys() - required.keys()):
        with suppress(ssl.SSLError, *MALFORMED):
            if checks[name](value[name]):
                continue
        fault = "missing" if name not in value else "damaged" if name in checks else "not known"
        raise ValueError(f'"{place}{name}" is {fault}')


def endorsements_of(trust: Json) -> list[Json]:
    """As in creto-verify, an era that is not an integer counts as 0."""
    return [{**each, "era": each["era"] if type(each.get("era")) is int else 0} for each in trust.get("cosigners", [])]


def are_endorsed(trust: Json) -> bool:
    listed = trust.get("cosigners", [])
    with suppress(*MALFORMED):
        return type(listed) is list and len(listed) <= ENDORSEMENTS_MAX and all(
            (each["key"] + each["consensus_key"] + each["signature"]).isalnum()  # fromhex would skip spaces
            and is_endorsed(each, trust["genesis_id"]) for each in endorsements_of(trust))
    return False


def check_network(file: Any) -> None:
    check_members(file, "", NETWORK, {})
    demand(digest(file["genesis"].encode()).hex() == file["trust"]["genesis_id"].lower(), '"genesis" is damaged')
    seen = set()
    for number, node in enumerate(file["nodes"]):
        check_members(node, f"nodes[{number}].", NODE, NODE_OPTIONS)
        for member, value in ("name", node["name"]), ("url", address_of(node["url"])):
            demand(value not in seen, f'"nodes[{number}].{member}" occurs twice')
            seen.add(value)
    demand(are_endorsed(file["trust"]), '"trust.cosigners" is damaged')


def read_network(text: str | bytes) -> Json:
    try:
        file: Json = parse_strictly(to_plain(text))
        check_network(file)
    except (ValueError, RecursionError) as error:
        raise ValueError(f"the network file cannot be used: {error}; get a new copy from a member") from None
    return file


def add_endorsed(trust: Json, network: Json) -> Json:
    """Returns a copy of a trust file with the cosigner keys that `read_network` has verified."""
    keys = {signer: list(known) for signer, known in trust["keys"].items()}
    for each in endorsements_of(network["trust"]):
        for signer in signers_of(keys, each["consensus_key"], each["era"]):
            if each["key"].lower() not in keys[signer]:
                keys[signer].append(each["key"].lower())
    return {**trust, "keys": keys}


def derive_trust(network: Json) -> Json:
    dropped = "checked", "cosigners", "candidates"
    return add_endorsed({name: value for name, value in network["trust"].items() if name not in dropped}, network)
