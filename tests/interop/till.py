# SPDX-License-Identifier: Apache-2.0
"""till.py FILE BYTES: writes a small contract for the tests of the libraries, so that these need no compiler.

It is padded by BYTES, which makes another code of it. Its functions are listed in FUNCTIONS. With `add`, `show` and
the event `added` it also stands in for the counter in docs/reference/contracts.md.
"""
import sys
from pathlib import Path

I32, I64 = b"\x7f", b"\x7e"
UNREACHABLE, LOOP, END, BR_IF, CALL, DROP = b"\x00", b"\x03\x40", b"\x0b", b"\x0d", b"\x10", b"\x1a"
LOCAL_GET, LOCAL_SET, LOCAL_TEE = b"\x20\x00", b"\x21\x00", b"\x22\x00"  # each function has one local
I32_CONST, I64_CONST, I32_LT_U, I32_ADD = b"\x41", b"\x42", b"\x49", b"\x6a"

IMPORTS = {  # parameters and results
    "input": (I32 * 2, I32),
    "output": (I32 * 2, b""),
    "amount": (b"", I64),
    "fail": (I32 * 2, b""),
    "log": (I32 * 2, b""),
    "get": (I32 * 4, I32),
    "put": (I32 * 4, b""),
    "transfer": (I32 + I64, b""),
    "emit": (I32 * 4, b""),
}


def number(value: int) -> bytes:
    """LEB128 of a value from 0, which reads the same with and without a sign."""
    return bytes([value]) if value < 64 else bytes([value & 127 | 128]) + number(value >> 7)


def sized(data: bytes) -> bytes:
    return number(len(data)) + data


def section(kind: int, items: list[bytes]) -> bytes:
    return bytes([kind]) + sized(number(len(items)) + b"".join(items))


def i32(*values: int) -> bytes:
    return b"".join(I32_CONST + number(value) for value in values)


def call(name: str, *arguments: bytes) -> bytes:
    return b"".join(arguments) + CALL + number(list(IMPORTS).index(name))


DATA = b"noteadded"
KEY, EVENT, BUFFER, ROOM = i32(0, 4), i32(4, 5), i32(16), i32(8192)
TEXT = BUFFER + LOCAL_GET
READ_INPUT = call("input", BUFFER, ROOM) + LOCAL_SET
# Takes any payment, stores its input as the record "note", and emits, logs and returns it.
NOTE = (READ_INPUT + call("amount") + DROP + call("put", KEY, TEXT) + call("emit", EVENT, TEXT) + call("log", TEXT)
        + call("output", TEXT))
FUNCTIONS = {
    "init": NOTE,
    "migrate": NOTE,
    "add": NOTE,
    "show": call("get", KEY, BUFFER, ROOM) + LOCAL_SET + call("output", TEXT),
    "pay": READ_INPUT + call("transfer", BUFFER, I64_CONST + number(7)),  # to the 32 bytes of its input
    "refuse": READ_INPUT + call("log", TEXT) + call("fail", TEXT),
    "crash": UNREACHABLE,
    "count": LOOP + LOCAL_GET + i32(1) + I32_ADD + LOCAL_TEE + i32(50_000) + I32_LT_U + BR_IF + b"\0" + END,
}


def assemble(padding: int) -> bytes:
    types = [b"\x60" + sized(parameters) + sized(results) for parameters, results in [*IMPORTS.values(), (b"", b"")]]
    exports = [sized(name.encode()) + b"\0" + number(i) for i, name in enumerate(FUNCTIONS, len(IMPORTS))]
    return b"".join([
        b"\0asm\1\0\0\0",
        section(1, types),
        section(2, [sized(b"creto1") + sized(name.encode()) + b"\0" + number(i) for i, name in enumerate(IMPORTS)]),
        section(3, [number(len(IMPORTS))] * len(FUNCTIONS)),
        section(5, [b"\1\1\1"]),  # exactly one page
        section(7, [sized(b"memory") + b"\2\0", *exports]),
        section(10, [sized(b"\1\1" + I32 + body + END) for body in FUNCTIONS.values()]),
        section(11, [b"\0" + i32(0) + END + sized(DATA)]),
        b"\0" + sized(sized(b"padding") + bytes(padding))])


if __name__ == "__main__":
    Path(sys.argv[1]).write_bytes(assemble(int(sys.argv[2])))
