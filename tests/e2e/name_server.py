#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""name_server.py NAME=ADDRESS...: answers DNS queries on 127.0.0.1. It prints an empty line when it listens."""
import socket
import struct
import sys

HEADER_BYTES, TYPE_A, CLASS_IN, RESPONSE, NO_SUCH_NAME = 12, 1, 1, 0x8180, 3
NAME_OF_QUESTION = 0xC000 | HEADER_BYTES


def answer(query: bytes, addresses: dict[str, str]) -> bytes:
    labels, at = [], HEADER_BYTES
    while length := query[at]:
        labels.append(query[at + 1:at + 1 + length].decode())
        at += 1 + length
    address = addresses.get(".".join(labels))
    record = b""
    if address and struct.unpack_from("!H", query, at + 1)[0] == TYPE_A:
        record = struct.pack("!3HIH", NAME_OF_QUESTION, TYPE_A, CLASS_IN, 0, 4) + socket.inet_aton(address)
    header = query[:2] + struct.pack("!5H", RESPONSE | (0 if address else NO_SUCH_NAME), 1, bool(record), 0, 0)
    return header + query[HEADER_BYTES:at + 5] + record


def main() -> None:
    addresses = dict(word.split("=") for word in sys.argv[1:])
    server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    server.bind(("127.0.0.1", 53))
    print(flush=True)
    while True:
        query, client = server.recvfrom(512)
        server.sendto(answer(query, addresses), client)


if __name__ == "__main__":
    main()
