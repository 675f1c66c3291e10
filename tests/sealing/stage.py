# SPDX-License-Identifier: Apache-2.0
"""A node behind a recording proxy, with collections, and with heads that a stranger has planted."""
from contextlib import ExitStack
from pathlib import Path
from typing import Any

from world import World

ROOT = Path(__file__).parents[2]
Operation = dict[str, Any]


class Stage(World):
    """The manager has the collections deals, deals/inner and reserved. The stranger's heads name the manager as a
    reader. The manager keeps plain records below two of them, and was given one of these heads."""

    def __init__(self, folder: Path, port: int) -> None:
        super().__init__(folder, port)
        self.processes = ExitStack()
        self.manager, self.reader = self.net.key, self.shop
        self.writer, self.newcomer_key, self.stranger = self.account(), self.account(), self.account()
        self.sender = self.manager
        self._proposed = ""
        assert self.identity and self.group and self.pair
        self._make_collections()
        self._plant_heads()
        self._crowd_out()
        self._reserve_late()
        self._precede_collection()

    def _make_collections(self) -> None:
        self.do(f"prefix set reserved/ {self.manager}")
        self.do(f"seal new deals --reader {self.manager} --reader {self.reader} --out deals.json")
        self.old_head = self.value_of("deals/.seal")
        self.do("seal renew deals.json")
        for name in "deals/inner", "reserved":
            self.do(f"seal new {name} --reader {self.manager} --out {self.name()}")
        self.do("put deals/1 price --seal deals.json")
        self.do(f"put deals/2 price --seal deals.json --key {self.writer}")
        self._plant("deals/0", "plain", self.writer)  # it must not free the writer
        self._plant("deals/00", "plain", self.reader)

    def _plant_heads(self) -> None:
        for name in "planted", "given":
            self.do(f"put {name}/0 plain")
        self._plant("planted/.seal", self.old_head, self.stranger)
        self._plant("given/.seal", self.old_head, self.manager)
        self._plant("given/00", self.value_of("deals/1"), self.manager)
        self._plant("given/01", self.value_of("deals/1"), self.newcomer_key)

    def _crowd_out(self) -> None:
        """Gifts, longer names with heads, and old records hide what an account has written."""
        sealed = self.value_of("deals/1")
        for name in "gifts", "years", "moved":
            self._write(self.manager, {f"{name}/.seal": self.old_head})
        self._write(self.writer, {"gifts/z": sealed, "years/1/a": sealed, "moved/z": sealed})
        self._write(self.writer, {f"moved/{n}": "" for n in range(100)})
        self._write(self.manager, {"full/z": "", "split/1/a": "", "years/1/b": sealed})
        self._write(self.stranger, {f"{name}/.seal": self.old_head for name in ("full", "split", "split/1", "years/1")})
        for name, owner in ("gifts", self.writer), ("full", self.manager):
            for part in range(7):  # a transaction with a give has at most 32 operations
                self._write(self.stranger, {f"{name}/{part}-{n}": "" for n in range(15)}, owner)

    def _reserve_late(self) -> None:
        self._write(self.stranger, {"early/.seal": self.old_head})
        self._write(self.reader, {"late/0": "plain"})
        self.do(f"prefix set early/ {self.newcomer_key}")
        self.do(f"prefix set late/ {self.pair}")
        self._write(self.manager, {"late/.seal": self.old_head})
        firm, clerk = self.account(), self.key()
        self.do(f"organisation set {firm} --transactions 1000 --bytes 10000000 --accounts 10")
        self.do(f"account enrol {clerk} --key {firm}")
        self.do(f"prefix set firm/ {firm}")
        self._write(clerk, {"firm/.seal": self.old_head})

    def _precede_collection(self) -> None:
        """None of these records makes `aged` a plain table, although all are older than its head."""
        self._write(self.manager, {"aged/0": "plain"})
        self._write(self.writer, {"aged/in/.seal": self.old_head, "aged/in/1": self.value_of("deals/1")})
        self._write(self.manager, {"aged/.grant/1": self.value_of("deals/1")})
        self._write(self.stranger, {f"aged/-{n}": "" for n in range(101)})  # a page before the grant
        self._write(self.manager, {"aged/.seal": self.old_head})

    def plant_head_on_table(self) -> str:
        """Returns its name. The stranger's records fill the first page."""
        name = self.name()
        self._write(self.writer, {f"{name}/old": "plain"})
        self._write(self.stranger, {f"{name}/.seal": self.old_head} | {f"{name}/{n}": "" for n in range(100)})
        return name

    def plant_head_for(self, reader: Path) -> str:
        """Returns its name. The head has two readers, of which the first stays."""
        head, name = self.old_head["hex"], self.name()
        readers = sorted([head[-288:-144], self.id_of(reader) + head[-80:]])
        self._write(self.stranger, {f"{name}/.seal": {"hex": head[:-288] + "".join(readers)}})
        return name

    def _plant(self, key: str, value: Any, owner: Path) -> None:
        self._write(self.stranger, {key: value}, owner)

    def _write(self, sender: Path, values: dict[str, Any], owner: Path | None = None) -> None:
        operations = [{"op": "put", "key": key, "value": value} for key, value in values.items()]
        if owner:
            account = self.id_of(owner)
            operations += [{"op": "give", "key": key, "account": account} for key in values]
        self.do(f"tx submit {self.file({'operations': operations})} --key {sender} --unguarded")

    def id_of(self, key: Path) -> str:
        return self.json(f"key show {key}")["account"]

    def records(self, prefix: str) -> list[dict[str, Any]]:
        return self.net.get(f"/v1/state?prefix={prefix}")["records"]

    def value_of(self, key: str) -> Any:
        return self.net.get(f"/v1/state/{key}")["value"]

    def open_proposal_of(self, operations: list[Operation]) -> str:
        """It waits for the approval of the manager. The last one is taken back, because few can be open."""
        if self._proposed:
            self.net.run(f"proposal approve {self._proposed} --withdraw --key {self.reader}")
        file = self.file({"operations": operations})
        self._proposed = self.proposal(f"tx submit {file} --as {self.pair} --key {self.reader} --unguarded")
        return self._proposed
