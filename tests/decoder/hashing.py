# SPDX-License-Identifier: Apache-2.0
"""BLAKE3 with 32 bytes of output, which the standard library lacks."""
import struct
from collections.abc import Sequence

IV = (0x6A09E667, 0xBB67AE85, 0x3C6EF372, 0xA54FF53A, 0x510E527F, 0x9B05688C, 0x1F83D9AB, 0x5BE0CD19)
PERMUTATION = (2, 6, 3, 10, 7, 0, 4, 13, 1, 11, 12, 5, 9, 14, 15, 8)
COLUMNS = ((0, 4, 8, 12), (1, 5, 9, 13), (2, 6, 10, 14), (3, 7, 11, 15))
DIAGONALS = ((0, 5, 10, 15), (1, 6, 11, 12), (2, 7, 8, 13), (3, 4, 9, 14))
CHUNK_START, CHUNK_END, PARENT, ROOT = 1, 2, 4, 8
MASK = 2**32 - 1
TWICE = 2**32 + 1  # A word times this is the word twice, so a shift rotates it.


def compress(chaining: Sequence[int], block: bytes, counter: int, flags: int) -> list[int]:
    words = list(struct.unpack("<16I", block.ljust(64, b"\0")))
    v = [*chaining, *IV[:4], counter, 0, len(block), flags]
    for _ in range(7):
        for (a, b, c, d), x, y in zip(COLUMNS + DIAGONALS, words[::2], words[1::2]):
            for word, first, second in (x, 16, 12), (y, 8, 7):
                v[a] = (v[a] + v[b] + word) & MASK
                v[d] = (v[d] ^ v[a]) * TWICE >> first & MASK
                v[c] = (v[c] + v[d]) & MASK
                v[b] = (v[b] ^ v[c]) * TWICE >> second & MASK
        words = [words[i] for i in PERMUTATION]
    return [v[i] ^ v[i + 8] for i in range(8)]


def hash_subtree(data: bytes, chunk: int, root: int) -> Sequence[int]:
    if len(data) > 1024:
        half = 1 << (len(data) - 1).bit_length() - 1
        left, right = hash_subtree(data[:half], chunk, 0), hash_subtree(data[half:], chunk + half // 1024, 0)
        return compress(IV, struct.pack("<16I", *left, *right), 0, PARENT | root)
    chaining: Sequence[int] = IV
    for at in range(0, len(data) or 1, 64):
        flags = (CHUNK_START if at == 0 else 0) | (CHUNK_END | root if at + 64 >= len(data) else 0)
        chaining = compress(chaining, data[at:at + 64], chunk, flags)
    return chaining


def blake3(data: bytes) -> bytes:
    return struct.pack("<8I", *hash_subtree(data, 0, ROOT))
