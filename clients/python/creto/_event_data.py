# SPDX-License-Identifier: Apache-2.0
"""Compares the data of an event with what is expected (docs/spec/expectations.md). It compares
texts, because parsers of JSON differ on large numbers and repeated names."""

BYTES_MAX = 8192


def members_of(data: bytes) -> list[str]:
    """Without blanks between their tokens. Empty if it is no object."""
    if len(data) > BYTES_MAX or data[:1] + data[-1:] != b"{}" or 0 in data:
        return []
    members, depth, is_quoted, is_escaped = [""], 0, False, False
    for c in data[1:-1].decode("latin-1"):
        if not is_quoted:
            depth += (c in "{[") - (c in "}]")
        if depth < 0:
            return []
        if c == "," and depth == 0 and not is_quoted:
            members.append("")
        elif is_quoted or c not in " \t\r\n":
            members[-1] += c
        is_quoted ^= c == '"' and not is_escaped
        is_escaped = is_quoted and not is_escaped and c == "\\"
    return members if depth == 0 and not is_quoted else []


def has_member(members: list[str], wanted: str) -> bool:
    """Every member with its name must be equal to it."""
    name, mark, _ = wanted.partition('":')
    return bool(mark) and {each for each in members if each.startswith(name + mark)} == {wanted}


def has_data(data: bytes, wanted: bytes) -> bool:
    members, some = members_of(data), members_of(wanted)
    return data == wanted or bool(some) and all(has_member(members, each) for each in some)
