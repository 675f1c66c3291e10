# SPDX-License-Identifier: Apache-2.0
"""A local network for the tests of an application."""
import shutil
import socket
import subprocess
import tempfile
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from ._key import Key

__all__ = ["LocalNetwork", "local_network"]

_STARTS_MAX = 3  # another program can take a free port before the node does


@dataclass(frozen=True)
class LocalNetwork:
    """A network of one validator.

    context: its network file, for `Client(context=...)`.
    key: the key of a registered account with money.
    home: its folder, for `creto --home`.
    """

    context: Path
    key: Key
    home: Path


def _find_free_port(kind: socket.SocketKind) -> str:
    with socket.socket(type=kind) as probe:
        probe.bind(("127.0.0.1", 0))
        return str(probe.getsockname()[1])


def _run_localnet(binary: str, home: Path, *words: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([binary, "localnet", *words, "--home", home], stdin=subprocess.DEVNULL,
                          capture_output=True, text=True)


@contextmanager
def local_network(binary: str = "creto", options: Sequence[str] = ()) -> Iterator[LocalNetwork]:
    """Starts a new network on free ports in a temporary folder. At the end it stops and deletes the network.

    binary: the name or path of the CLI.
    options: further options of `creto localnet up`, such as `["--set", "tx_ttl_max=30000"]`.
    Raises FileNotFoundError without the CLI, and RuntimeError if the network does not start.
    """
    if not shutil.which(binary):
        raise FileNotFoundError(f"cannot find {binary}; install the Creto CLI, and add its folder to PATH")
    for _ in range(_STARTS_MAX):
        with tempfile.TemporaryDirectory(prefix="creto-") as folder:
            home = Path(folder, "network")
            ports = "--api-port", _find_free_port(socket.SOCK_STREAM), "--p2p-port", _find_free_port(socket.SOCK_DGRAM)
            try:
                start = _run_localnet(binary, home, "up", "-n", "1", *ports, *options)
                if start.returncode == 0:
                    yield LocalNetwork(home / "network.json", Key.from_pem((home / "client.key").read_bytes()), home)
                    return
            finally:
                _run_localnet(binary, home, "down")
    raise RuntimeError(f"the local network does not start: {start.stderr.strip()}")
