#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""spoil_log.py LOG WHICH HOW: damages one record of a log (docs/spec/log.md).

WHICH  vertex:N or commit:N, counted from the last one, which is 1; or text:T, the last record with that text
HOW    bit: one bit of its body changes; or a number of records that are overwritten from this one on; or
       signature: that of a vertex changes, and the record gets a right checksum; or
       cut: the file ends before it
"""
import os
import struct
import sys
from pathlib import Path
from typing import Iterator, NamedTuple

sys.path.append(str(Path(__file__).parents[1] / 'decoder'))
from hashing import blake3  # noqa: E402

KINDS = {'vertex': 1, 'commit': 2}
SPOILED = b'\xee'


class Record(NamedTuple):
    file: Path
    offset: int
    kind: int
    data: bytes


def read_records(file: Path) -> Iterator[Record]:
    image, offset = file.read_bytes(), 80
    while offset + 32 <= len(image):
        sequence, count, kind = struct.unpack_from('<QII', image, offset + 16)
        if sequence == 0:
            return
        yield Record(file, offset, kind, image[offset:offset + 32 + count])
        offset += 32 + count


def write(record: Record, data: bytes) -> None:
    with record.file.open('r+b') as out:
        out.seek(record.offset)
        out.write(data)


def forge_signature(record: Record) -> None:
    data = bytearray(record.data[16:])
    data[2000] ^= 1
    genesis_id = record.file.read_bytes()[16:48]
    write(record, blake3(b'CRRECORD' + genesis_id + data)[:16] + data)


def main(log: str, which: str, how: str) -> None:
    records = [record for file in sorted(Path(log).glob('*.seg')) for record in read_records(file)]
    kind, _, value = which.partition(':')
    if kind == 'text':
        first = [record for record in records if value.encode() in record.data][-1]
    else:
        first = [record for record in records if record.kind == KINDS[kind]][-int(value)]
    if how == 'signature':
        forge_signature(first)
        return
    if how == 'bit':
        write(first, first.data[:-1] + bytes([first.data[-1] ^ 4]))
        return
    if how == 'cut':
        os.truncate(first.file, first.offset)
        return
    # The length stays, so that the next run finds the records after these.
    for record in records[records.index(first):][:int(how)]:
        write(record, SPOILED * 24 + record.data[24:28] + SPOILED * (len(record.data) - 28))


if __name__ == '__main__':
    main(*sys.argv[1:])
