# SPDX-License-Identifier: Apache-2.0
"""spoil_signatures.py SOCKET SIGNER: passes requests on, and spoils each third signature. It prints a line for each."""
import itertools
import socket
import sys
import threading

turns = itertools.count()


def relay(node):
    with node, socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as signer:
        signer.connect(sys.argv[2])
        while request := node.recv(1 << 16):
            signer.send(request)
            answer = bytearray(signer.recv(1 << 16))
            if len(answer) > 3000 and next(turns) % 3 == 0:
                answer[-100] ^= 1
                print("spoiled", flush=True)
            node.send(answer)


listener = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
listener.bind(sys.argv[1])
listener.listen()
while True:
    threading.Thread(target=relay, args=(listener.accept()[0],), daemon=True).start()
