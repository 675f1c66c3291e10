# SPDX-License-Identifier: Apache-2.0
"""find_secret.py KEY PLACE...: prints where the secret of an ML-DSA-65 key file is, once for each kind of place.

A PLACE is a file, or the id of a process, whose memory is "locked" or "unlocked".
"""
import base64
import hashlib
import re
import sys
from mmap import PAGESIZE
from os import pread
from pathlib import Path

lines = Path(sys.argv[1]).read_bytes().splitlines()[1:-1]
seed = base64.b64decode(b"".join(lines))[-32:]
k = hashlib.shake_256(seed + bytes([6, 5])).digest(128)[96:]  # FIPS 204: each expanded form has it
forms = [seed, k, seed.hex().encode(), k.hex().encode(), lines[0]]


def contents(place):
    if not place.isdigit():
        yield place, Path(place).read_bytes()
        return
    maps = Path(f"/proc/{place}/smaps").read_text()
    with open(f"/proc/{place}/mem", "rb", 0) as memory, open(f"/proc/{place}/pagemap", "rb", 0) as pages:
        for low, high, flags in re.findall(r"^(\w+)-(\w+) rw.*?^VmFlags:(.*?)$", maps, re.M | re.S):
            first, end = int(low, 16) // PAGESIZE, int(high, 16) // PAGESIZE
            states = pread(pages.fileno(), 8 * min(end - first, 1 << 20), 8 * first)[7::8]
            for used in re.finditer(rb"[\x40-\xff]+", states):  # present or swapped
                data = pread(memory.fileno(), len(used[0]) * PAGESIZE, (first + used.start()) * PAGESIZE)
                yield "locked" if " lo" in flags else "unlocked", data


print(*sorted({name for place in sys.argv[2:] for name, data in contents(place) if any(f in data for f in forms)}))
