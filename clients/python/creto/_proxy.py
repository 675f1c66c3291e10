# SPDX-License-Identifier: Apache-2.0
"""Chooses the forward proxy of a node by HTTPS_PROXY and NO_PROXY."""
import base64
import ipaddress
import re
from collections.abc import Mapping
from typing import NamedTuple
from urllib.parse import SplitResult, unquote_to_bytes, urlsplit

from ._bytes import demand

LOOPBACK = "localhost,127.0.0.0/8,::1"


class Proxy(NamedTuple):
    url: str
    authorization: str


def is_in_network(host: str, network: str) -> bool:
    try:
        return ipaddress.ip_address(host) in ipaddress.ip_network(network, strict=False)
    except ValueError:
        return False


def is_in_domain(name: str, domain: str) -> bool:
    domain = domain.lstrip("*.").rstrip(".").replace(".:", ":").lower()
    return bool(domain) and ("." + name.lower()).endswith("." + domain)


def is_excepted(node: SplitResult, exceptions: str) -> bool:
    host = (node.hostname or "").rstrip(".")
    with_port = (f"[{host}]" if ":" in host else host) + f":{node.port or 443}"
    return any(entry == "*" or is_in_network(host, entry.strip("[]")) or is_in_domain(host, entry)
               or is_in_domain(with_port, entry) for entry in re.split("[, ]+", exceptions))


def choose_proxy(url: str, environment: Mapping[str, str]) -> Proxy | None:
    """Only HTTPS goes through a proxy, which could otherwise read tokens and change answers."""
    node = urlsplit(url)
    address = environment.get("https_proxy") or environment.get("HTTPS_PROXY")
    exceptions = environment.get("no_proxy") or environment.get("NO_PROXY", "")
    if node.scheme != "https" or not address or is_excepted(node, f"{LOOPBACK},{exceptions}"):
        return None
    user, _, host = re.sub("(?i)^http://", "", address).rpartition("@")
    demand("://" not in user and re.fullmatch(r"([\w.-]+|\[[0-9a-fA-F:.]+\])(:\d{1,5})?/?", host),
           "HTTPS_PROXY must be a URL like http://proxy.example:3128")
    authorization = user and "Basic " + base64.b64encode(unquote_to_bytes(user)).decode()
    return Proxy("http://" + host.rstrip("/"), authorization)
