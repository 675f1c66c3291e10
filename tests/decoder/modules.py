# SPDX-License-Identifier: Apache-2.0
"""Assembles modules without branches, whose fuel follows from docs/spec/wasm.md and docs/spec/host.md."""
from hashing import blake3

I32, I64 = b"\x7f", b"\x7e"
HOST = {  # parameters, results, fuel
    "input": (I32 * 2, I32, 50),
    "output": (I32 * 2, b"", 50),
    "amount": (b"", I64, 50),
    "fail": (I32 * 2, b"", 50),
    "put": (I32 * 4, b"", 2000),
    "delete": (I32 * 2, b"", 2000),
    "transfer": (I32 + I64, b"", 4000),
    "emit": (I32 * 4, b"", 2000),
    "call": (I32 * 4 + I64 + I32 * 4, I32, 50),
}
DATA_AT = 32768  # The memory below is zero.

# Instructions in hexadecimal, whose fuel is not counted, or a host function with its arguments. A parameter `bytes`
# takes a constant or a range of the memory.
Argument = int | bytes | range
Statement = str | tuple[str, list[Argument]]


def leb128(number: int) -> bytes:
    """The signed form, which is also valid for a length."""
    return bytes([number & 127]) if -64 <= number < 64 else bytes([number & 127 | 128]) + leb128(number >> 7)


def sized(data: bytes) -> bytes:
    return leb128(len(data)) + data


def section(number: int, items: list[bytes]) -> bytes:
    return bytes([number]) + sized(leb128(len(items)) + b"".join(items))


class Module:
    def __init__(self, functions: dict[str, list[Statement]], size: int = 0, pages: int = 1) -> None:
        """Exports all functions. A custom section fills the module up to a size above 8 KiB."""
        self.data = b""
        self.index = {name: len(HOST) + i for i, name in enumerate(functions)}
        self.function_fuel = dict.fromkeys(functions, 0)
        bodies = [b"".join(self.assemble(name, statement) for statement in body) for name, body in functions.items()]
        self.binary = b"".join([
            b"\0asm\1\0\0\0",
            section(1, [b"\x60\0\0"] + [b"\x60" + sized(takes) + sized(gives) for takes, gives, _ in HOST.values()]),
            section(2, [sized(b"creto1") + sized(name.encode()) + bytes([0, 1 + i]) for i, name in enumerate(HOST)]),
            section(3, [b"\0"] * len(functions)),
            section(4, [b"\x70\0\1"]),
            section(5, [bytes([0, pages])]),
            section(7, [sized(name.encode()) + bytes([0, index]) for name, index in self.index.items()]),
            section(10, [sized(b"\0" + body + b"\x0b") for body in bodies]),
            section(11, [b"\0\x41" + leb128(DATA_AT) + b"\x0b" + sized(self.data)]),
        ])
        if size:
            self.binary += b"\0" + sized(bytes(i % 251 for i in range(size - len(self.binary) - 4)))
            assert len(self.binary) == size
        self.code = blake3(self.binary).hex()
        self.load_fuel = 2000 + 4 * len(self.binary)
        self.instance_fuel = 2048 * pages + 16 + len(self.data) // 16

    def assemble(self, function: str, statement: Statement) -> bytes:
        if isinstance(statement, str):
            return bytes.fromhex(statement)
        name, arguments = statement
        parameters, results, fuel = HOST[name]
        numbers = []
        for argument in arguments:
            if isinstance(argument, bytes):
                if argument not in self.data:
                    self.data += argument
                at = DATA_AT + self.data.index(argument)
                argument = range(at, at + len(argument))
            if isinstance(argument, range):
                numbers += [argument.start, len(argument)]
                fuel += len(argument)
            else:
                numbers.append(argument)
        constants = [(b"\x41" if kind in I32 else b"\x42") + leb128(number)
                     for kind, number in zip(parameters, numbers, strict=True)]
        self.function_fuel[function] += fuel + 2 * len(constants) + 16 + 2 * len(results)
        return b"".join(constants) + bytes([0x10, list(HOST).index(name)]) + b"\x1a" * len(results)  # call, drop

    def fuel(self, function: str) -> int:
        """Of a whole run, without the trace, the results for `out` and replaced values."""
        return self.load_fuel + self.instance_fuel + self.function_fuel[function]
