# SPDX-License-Identifier: Apache-2.0
"""A client of a contract, written by `creto contract bindings`."""
import json
import typing as t

import creto  # noqa: F401

Text: t.TypeAlias = str | dict[str, str]


def encode(value: object) -> str:
    return json.dumps(value, separators=(",", ":"), ensure_ascii=False, allow_nan=False)


def decode(data: Text) -> t.Any:
    """The value is not checked against the interface."""
    if not isinstance(data, str):
        raise ValueError("the contract has written bytes that are not JSON")
    return json.loads(data)
