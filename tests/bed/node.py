# SPDX-License-Identifier: Apache-2.0
"""One real node on localhost: its folder, its process and its HTTP port."""
import http.client
import json
import shutil
from pathlib import Path
from typing import Any

from .commands import CRETO, Program, Service

ANSWER_S = 10


class Node(Service):
    """The folder's name is the validator's name. Assign to `program` to start it with another release."""

    def __init__(self, home: Path, port: int, p2p_port: int, program: Program = CRETO) -> None:
        super().__init__(home.with_name(f"{home.name}.log"), "start", "--home", home, program=program)
        self.home, self.name = home, home.name
        self.port, self.p2p_port = port, p2p_port
        self.url = f"http://127.0.0.1:{port}"

    def run(self, *words: object) -> str:
        """Runs a command of its operator."""
        return self.program.run(*words, "--home", self.home)

    def init(self, *options: object) -> None:
        self.run("init", "--name", self.name, "--address", f"127.0.0.1:{self.p2p_port}", *options)
        self.reset_configuration()

    def reset_configuration(self) -> None:
        (self.home / "creto.conf").write_text(f"[api]\nlisten = 127.0.0.1:{self.port}\n"
                                              f"[p2p]\nlisten = 127.0.0.1:{self.p2p_port}\n")

    def configure(self, section: str, *lines: str) -> None:
        """Each line replaces an earlier line with its key, since a node refuses a key that is set twice."""
        path, kept, current = self.home / "creto.conf", [], ""
        keys = {line.partition("=")[0].strip() for line in lines}
        for line in path.read_text().splitlines():
            current = line.strip("[] ") if line.startswith("[") else current
            if current != section or line.partition("=")[0].strip() not in keys:
                kept.append(line)
        path.write_text("\n".join([*kept, f"[{section}]", *lines, ""]))

    def fetch(self, path: str, body: bytes | None = None, seconds: float = ANSWER_S) -> bytes | None:
        """Posts the body, if there is one. None stands for any failure."""
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=seconds)
        try:
            headers = {} if body is None else {"Content-Type": "application/octet-stream"}
            connection.request("GET" if body is None else "POST", path, body, headers)
            response = connection.getresponse()
            return response.read() if response.status == 200 else None
        except (OSError, http.client.HTTPException):
            return None
        finally:
            connection.close()

    def get(self, path: str) -> dict[str, Any]:
        """An empty answer stands for any failure."""
        answer: dict[str, Any] = json.loads(self.fetch(path) or b"{}")
        return answer

    def status(self) -> dict[str, Any]:
        return self.get("/v1/node/status")

    def is_ready(self) -> bool:
        return bool(self.status().get("ready"))

    def lose_disk(self) -> None:
        shutil.rmtree(self.home / "data")
        (self.home / "keys/guard").unlink(missing_ok=True)
