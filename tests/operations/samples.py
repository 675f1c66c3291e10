# SPDX-License-Identifier: Apache-2.0
"""Operations in JSON, made from their table. All are well-formed, but the ledger refuses some of them."""
import functools
import itertools
import json
import re
import runpy
from pathlib import Path

from node import ROOT, URL, request

OPERATIONS = runpy.run_path(ROOT / "clients/python/creto/_tables.py")["OPERATIONS"]
numbers = itertools.count(1001)  # so that no member can pass for another one
MODULE = "0061736d01000000" "000300"  # valid with two more bytes, those of a custom section without a name


@functools.cache
def load(name):
    return json.loads(Path(name).read_text())


def make_value(op, name, kind, shop):
    number = next(numbers)
    if op == "register":
        return load("genesis.json")["accounts"][0][name]
    by_name = {
        "validator": lambda: request(URL + "/v1/validators")["validators"][0]["validator"],
        "profile": lambda: {member: load("node1/validator.json")[member]
                            for member in ("name", "address", "consensus_key", "transport_key")},
        "settings": lambda: {"fee_kib": number},
        "notice_ms": lambda: 987,  # people see longer ones with seconds
        "prefix": lambda: "shop/",
    }
    by_kind = {
        "id": shop,
        "number": number,
        "limit": number,
        "flag": True,
        "text": "größe",
        "data": "maß",
        "label": f"name-{number}",
        "module": f"{MODULE}{number:04x}",
        "value": {"hex": f"ff{number:04x}"},
        "hex": f"{number:032x}",
        "evidence": f"{number:064x}",
        "key": {"algorithm": "ML-DSA-44", "hex": f"{number:02624x}"},
        "members": [{"account": shop, "weight": number}],
    }
    return by_name[name]() if name in by_name else by_kind[kind]


def make_samples(shop):
    """Each operation with its required members alone, and with each optional member."""
    samples = []
    for op, row in OPERATIONS.items():
        members = re.findall(r"(\w+)([:?])(\w+)", row)
        options = [name for name, mark, _ in members if mark == "?"]
        for option in options if op == "check" else [None, *options]:  # a check needs its condition
            sample = {name: make_value(op, name, kind, shop)
                      for name, mark, kind in members if mark == ":" or name == option}
            if op == "validator-add":
                sample.update(sample.pop("profile"))
            samples.append({"op": op, **sample})
    return samples


def for_file(op):
    """In a file, `register` stands for the key that signs."""
    return {"op": "register"} if op["op"] == "register" else op
