# SPDX-License-Identifier: Apache-2.0
"""A sealed collection of the blocking client."""
import builtins
from collections.abc import Iterator

from ._bytes import Text, demand
from ._client import Client
from ._key import Signer
from ._operations import Operation
from ._results import Event, Outcome
from ._seal_changes import Change
from ._seal_core import Accounts, Identities, SealCore
from ._seal_disclosure import Disclosure
from ._seal_heads import OnHead
from ._seal_values import SealedValue, Values
from ._transport import run


def values_of(values: Values) -> Iterator[SealedValue]:
    while value := run(values.fetch()):
        yield value


class Collection:
    """The records below a name, whose values only its readers can open. Threads may share one.

    Opening it sends nothing. From then on `client` refuses plain puts below its name.

    client: it must have a trust file.
    file: the contents of the collection's file. For a new one, give `name` and `manager` instead.
    identities: the reader's own, also older ones. A writer needs none.
    on_head: gets a text, without secrets, whenever a new head is proven. Store it for `remembered`: then a restart
        does not let a writer go back, nor a recovery bring a removed reader back.
    unproven: for a pruned history. Reads believe the nodes' head, and the writer that they name. The manager
        takes a head that it owns. `put` and `disclose` still need receipts.

    Raises ValueError for a wrong argument, or a file of another chain.

    Each call can raise NodeError as those of the client do, and SealError if the head is missing ("no-head"), is
    malformed ("bad-head") or was not written by the manager ("not-manager"). Calls that write take `account` as
    `sign` does, raise OutcomeOpen as `submit` does, and raise SealError with the result of a transaction that has
    failed. They also refuse a head that is older than one they have proven ("went-back").

        deals = Collection(client, Path("ab.json").read_bytes(), identities=identities)
    """

    def __init__(self, client: Client, file: str | bytes | None = None, *, name: str = "", manager: str = "",
                 identities: Identities = (), remembered: str | bytes | None = None, on_head: OnHead | None = None,
                 unproven: bool = False) -> None:
        demand(isinstance(client, Client), "a Collection needs a Client, and an AsyncCollection an AsyncClient")
        self._core = SealCore(client._core, file, name, manager, identities, remembered, on_head, unproven)

    @property
    def file(self) -> str:
        """The text of its file. Give it to writers and readers by a way that they trust."""
        return self._core.file

    def create(self, key: Signer, readers: Accounts, *, account: str | None = None) -> Change:
        """Writes the first generation, and returns it. With `proposal`, the group has yet to approve it.

        key: that of the manager, or of a member of the managing group.
        readers: 1 to 32 accounts that have published a key, with the sender or its group.

        Raises SealError "exists", "not-manager", "not-reader", "no-reader-key", "bad-key" or "too-many" before
        anything is sent; "check-failed" if the head or a key has changed meanwhile.

            deals.create(key, [key.account, partner])
        """
        return run(self._core.create(key, readers, account))

    def add(self, key: Signer, readers: Accounts, *, history: bool = False, account: str | None = None) -> Change:
        """Begins a generation with one or several further readers. Returns and raises as `create` does.

        history: they also get the generations that `identities` open; SealError "no-key" if there is none. If the
            result has `proposal`, they do not: call `grant` when the group has approved it.

            deals.add(key, auditor, history=True)
        """
        return run(self._core.add(key, readers, history, account))

    def remove(self, key: Signer, readers: Accounts, *, account: str | None = None) -> Change:
        """Begins a generation without one or several readers. They can open the earlier ones for ever, and what
        writers seal in the next 2 minutes. Returns and raises as `create` does; "not-reader" if one of them is none.

            deals.remove(key, partner)
        """
        return run(self._core.remove(key, readers, account))

    def renew(self, key: Signer, *, account: str | None = None) -> Change:
        """Begins a generation with the newest keys of the same readers. That is needed when a reader has retired a
        key, after a recovery, and when the PUT of the head is pruned. Returns and raises as `create` does.

            deals.renew(key)
        """
        return run(self._core.remove(key, [], account))

    def grant(self, key: Signer, reader: str, *, account: str | None = None) -> builtins.list[int]:
        """Seals all generations that `identities` open to the newest key of `reader`, and returns their numbers.

        key: that of any account which may write below the name.
        reader: an account that the head has.

        Raises SealError "not-reader", "no-reader-key", "bad-key", "other-era" or "no-key".

            deals.grant(key, partner)
        """
        return run(self._core.grant(key, reader, account))

    def head(self) -> Change:
        """Proves the head, and returns its generation and its readers.

            readers = deals.head()["readers"]
        """
        return run(self._core.head())

    def put(self, key: Signer, record_key: Text | bytes, value: Text | bytes, *, account: str | None = None) -> Outcome:
        """Seals a value, writes it, and returns the final outcome. If the readers change meanwhile, it seals again.

        key: that of the sender, who need not be a reader.
        record_key: the whole key of the record, with the collection's name.
        value: at most 6,453 bytes.

        Raises ValueError for a key outside the collection, or a larger value; and SealError "other-era" after a
        recovery, until the manager has renewed the head. After OutcomeOpen, submit its `transaction` again, and do
        not call this again.

            deals.put(key, "deals/ab/17", "price 41.50")
        """
        return run(self._core.put(key, record_key, value, account))

    def operations(self, sender: str, record_key: Text | bytes, value: Text | bytes) -> builtins.list[Operation]:
        """Returns a check of the head and a sealed put, for a transaction of your own or for a proposal.

        Send them at once, and not as `independent`. After "check-failed", call this again. A proposal has room for
        a value of about 6,000 bytes.

        sender: the account or group that will send them. From any other one the value is unreadable.

        The other arguments and the errors are those of `put`.

            client.submit(client.propose(key, group, deals.operations(group, "deals/ab/18", "yes")))
        """
        return run(self._core.operations(sender, record_key, value))

    def get(self, key: Text | bytes, at: int | None = None) -> SealedValue | None:
        """Returns the newest value of `key`, or that after commit `at`, and proves who has put it.

        None if there is no such record. Else the result has `value`, or `unreadable`. Raises ValueError for a key
        outside the collection, or without `identities`.

            value = deals.get("deals/ab/17")["value"]
        """
        return run(self._core.get(key, at))

    def list(self, prefix: Text | bytes | None = None) -> Iterator[SealedValue]:
        """Yields the values whose whole keys begin with `prefix`, also unreadable ones. Default: all of the
        collection. They come in the order of their keys, and all as of one commit. Raises like `get`.

            prices = {each["key"]: each.get("value") for each in deals.list()}
        """
        return values_of(self._core.records(prefix))

    def history(self, key: Text | bytes) -> Iterator[SealedValue]:
        """Yields the versions of a value, the newest first, also unreadable and deleted ones. Raises like `get`, or
        NodeError "pruned" if no node has the older versions.

            versions = list(deals.history("deals/ab/17"))
        """
        return values_of(self._core.history(key))

    def open_event(self, event: Event) -> builtins.list[SealedValue]:
        """Returns the last value that the transaction of an event has put under each key of this collection, also
        unreadable ones, as its receipt shows them. Raises like `get`, or NodeError "pruned" if no node has that.

            for event in client.events(prefix="deals/ab/"):
                print(deals.open_event(event))
        """
        return run(self._core.open_event(event))

    def disclose(self, key: Text | bytes, at: int | None = None) -> Disclosure:
        """Returns what lets anybody open this one value, by verify_disclosure or `creto-verify --open`.

        The arguments are those of `get`. Raises like `get`; and SealError "no-such-key", or with the reason why the
        value is unreadable.

            disclosure = deals.disclose("deals/ab/17")
        """
        return run(self._core.disclose(key, at))
