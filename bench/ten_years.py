# SPDX-License-Identifier: Apache-2.0
"""bench/ten_years.py EPOCHS: time and memory of the commands of an auditor on a chain of that age.

No node can make ten years of epochs in a test. So a server on the loopback signs their certificates as they are asked
for. It has one validator, which gets new keys each month. This needs the Python of `tools/python`.
"""
import functools
import json
import os
import struct
import subprocess
import sys
import tempfile
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import parse_qs, urlparse

from blake3 import blake3
from cryptography.hazmat.primitives.asymmetric.mldsa import MLDSA65PrivateKey
from cryptography.hazmat.primitives.serialization import load_pem_private_key

CRETO = Path(__file__).resolve().parents[1] / "build/bin/creto"
MONTH = 4380  # epochs of the profile lan
PAGE = 8192
ADDRESS = "127.0.0.1:1"
ZEROS = bytes(32)
ML_DSA_65 = b"\x02"
Json = dict[str, Any]


def digest(*parts: bytes) -> bytes:
    return blake3(b"".join(parts)).digest()


def sized(text: str) -> bytes:
    return bytes([len(text)]) + text.encode()


def creto(*words: str) -> str:
    return subprocess.run([CRETO, *words], check=True, capture_output=True, text=True).stdout


@functools.cache
def secret_key(month: int) -> MLDSA65PrivateKey:
    key = load_pem_private_key(Path("node/keys/consensus.key").read_bytes(), None)
    assert isinstance(key, MLDSA65PrivateKey)
    return key if month == 0 else MLDSA65PrivateKey.generate()


@functools.cache
def public_key(month: int) -> bytes:
    return secret_key(month).public_key().public_bytes_raw()


class Chain:
    def __init__(self, epochs: int) -> None:
        creto("init", "--home", "node", "--name", "bank", "--address", ADDRESS)
        creto("genesis", "new", "genesis.json", "--chain", "old", "--validator", "node/validator.json")
        self.genesis_id = bytes.fromhex(json.loads(creto("genesis", "show", "genesis.json", "--json"))["id"])
        self.transport_key = MLDSA65PrivateKey.generate().public_key().public_bytes_raw()
        self.epochs = epochs

    def certificate(self, epoch: int) -> Json:
        key, commit = public_key(epoch // MONTH), 20 * (epoch - 1)
        table = digest(b"CVT3", struct.pack("<I", 2), ZEROS, struct.pack("<H", 1), sized("bank"), sized(ADDRESS),
                       struct.pack("<Q", 1), ML_DSA_65, key, ML_DSA_65, self.transport_key)
        some = digest(str(epoch).encode())
        origin = digest(b"creto/epoch-origin/1", self.genesis_id, struct.pack("<QQ", epoch, commit), some, some, table)
        signature = secret_key((epoch - 1) // MONTH).sign(origin, b"creto/epoch/1")
        return {"epoch": epoch, "origin": origin.hex(), "genesis_id": self.genesis_id.hex(), "commit_index": commit,
                "commit_digest": some.hex(), "effects_digest": some.hex(), "validators_hash": table.hex(),
                "protocol": 2, "settings": ZEROS.hex(), "votes": [{"seat": 0, "signature": signature.hex()}],
                "validators": [{"seat": 0, "name": "bank", "stake": 1, "address": ADDRESS,
                                "consensus_key": key.hex(), "transport_key": self.transport_key.hex()}]}

    def endorsement(self, month: int) -> Json:
        key = os.urandom(1312)
        signature = secret_key(month).sign(digest(self.genesis_id, bytes(8), key), b"creto/cosigner/1")
        return {"seat": 0, "era": 0, "key": key.hex(), "consensus_key": public_key(month).hex(),
                "signature": signature.hex()}

    def answer(self, path: str, query: dict[str, list[str]]) -> Json:
        if path.startswith("/v1/epochs/"):
            return self.certificate(self.epochs if path.endswith("latest") else int(path.split("/")[-1]))
        if path == "/v1/committees":
            after = int(query["after"][0])
            through = min(after + PAGE, self.epochs)
            return {"changes": [e for e in range(MONTH, through + 1, MONTH) if e > after], "through": through}
        if path == "/v1/cosigners":
            month = int(query.get("from", ["0"])[0])
            more = {"next": month + 1} if month < self.epochs // MONTH else {}
            return {"cosigners": [self.endorsement(month)], **more}
        return {}


def serve(chain: Chain) -> str:
    class Handler(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def do_GET(self) -> None:
            url = urlparse(self.path)
            body = json.dumps(chain.answer(url.path, parse_qs(url.query))).encode()
            self.wfile.write(b"HTTP/1.1 200 OK\r\nCreto-Level: 0\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))

    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return f"http://127.0.0.1:{server.server_port}"


def measure(name: str, *words: str) -> None:
    """GNU time starts the command, because a child of this process would begin with its memory."""
    subprocess.run(["time", "--format", "%U %S %M", "--output", "used", CRETO, *words], check=True,
                   stdout=subprocess.DEVNULL)
    user, system, kib = map(float, Path("used").read_text().split())
    print(f"{name:20} {user + system:8.2f} s of a processor {kib / 1024:6.0f} MiB", flush=True)


def main() -> None:
    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        epochs = int(sys.argv[1])
        api, genesis = ("--api", serve(Chain(epochs))), ("--genesis", "genesis.json")
        measure("trust new", "trust", "new", *genesis, *api)
        assert len(json.loads(Path("trust.json").read_text())["committees"]) == epochs // MONTH + 1
        measure("trust update", "trust", "update", *genesis, *api)
        measure("epoch show --proof", "epoch", "show", "--proof", "--out", "proof.json", *api)
        measure("epoch show --chain", "epoch", "show", "--chain", "--out", "chain.json", *api)
        measure("epoch verify", "epoch", "verify", "chain.json", *genesis)


main()
