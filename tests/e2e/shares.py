# SPDX-License-Identifier: Apache-2.0
"""shares.py KIND PORT TOKEN OTHER-TOKEN: one client takes all that it can get. Prints the status that it gets for one
request more, and the one that another client gets."""
import socket
import sys
import time

kind, port, greedy, other = sys.argv[1], int(sys.argv[2]), *sys.argv[3:]
held = []


def send(line, token, more="", body=b""):
    held.append(socket.create_connection(("127.0.0.1", port), 30))
    head = f"{line} HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {token}\r\n{more}\r\n"
    try:
        held[-1].sendall(head.encode() + body)
    except OSError:
        pass  # it was refused early
    return held[-1]


def status(connection):
    return connection.recv(999).split()[1].decode()


def upload(token, length, sent):
    more = f"Content-Type: application/octet-stream\r\nContent-Length: {length}\r\n"
    return send("POST /v1/transactions", token, more, bytes(sent))


def until_refused(request):
    deadline = time.monotonic() + 20
    while (got := status(request())) != "429" and time.monotonic() < deadline:
        time.sleep(0.05)
    return got


if kind == "streams":
    for _ in range(300):
        status(send("GET /v1/events", greedy))
    print(status(send("GET /v1/events", greedy)), status(send("GET /v1/events", other)))
elif kind == "uploads":
    for size in [999_999] * 140 + [99_999] * 30:
        upload(greedy, size + 1, size)
    print(until_refused(lambda: upload(greedy, 900_000, 900_000)), status(upload(other, 900_000, 900_000)))
elif kind == "chunks":
    chunks = (b"10000\r\n" + bytes(0x10000) + b"\r\n") * 20
    print(*(status(send(line, greedy, "Transfer-Encoding: chunked\r\n", chunks))
            for line in ("POST /v1/transactions", "GET /livez")))
elif kind == "followers":
    for n in range(200):
        send(f"GET /v1/events?limit=9&after=0&prefix=shares/{n}/", greedy, "Prefer: wait=60\r\n")
    print("waiting", flush=True)
    print(status(held[7]))
