# SPDX-License-Identifier: Apache-2.0
"""What the mirror asks the nodes."""
from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

from .._bytes import digest
from .._client import Client
from .._errors import NodeError
from .._events import LAST_POSITION, Follower, Round
from .._likeness import canonical
from .._results import Event
from .._transport import run

FILTERS = {"type": ["transaction", "movement", "commit"], "result": "all"}


class Head(NamedTuple):
    era: int
    commit: int


def ask_for_head(client: Client) -> Round:
    return Round(Follower(client._core.nodes, "limit=1", None, None))


def read_head(client: Client) -> Head:
    """The status of a node may be half a second old, so it could miss a write that the user has just made."""
    page = run(ask_for_head(client).run())
    return Head(page.era, page.next[0])


def read_current_head(client: Client) -> Head:
    """With a context, the head includes every write that any client has been told of."""
    head = read_head(client)
    if not client._core.nodes.quorum.weight:
        return head
    return head._replace(commit=max(head.commit, client.read("/v1/state?limit=1&prefix=%00")["commit_index"]))


def read_confirmed_head(client: Client) -> Head:
    """Stale nodes do not count, because they may have missed a recovery."""
    ruling = run(ask_for_head(client).decide())
    if ruling.step != "accept" or any(voice.word == "stale" for voice in ruling.voices):
        raise NodeError("too few current nodes answer")
    page = ruling.chosen.says.content
    return Head(page.era, page.next[0])


def read_commit(client: Client, index: int) -> dict[str, Any]:
    commits = client.read(f"/v1/commits?from={index}&limit=1")["commits"]
    if not commits or commits[0]["index"] != index:
        raise NodeError(f"the node does not have commit {index} yet")
    return dict(commits[0])


def read_confirmed_digest(client: Client, index: int) -> str:
    nodes = client._core.nodes
    unconfirmed_before, commit = nodes.unconfirmed_reads, read_commit(client, index)
    if nodes.unconfirmed_reads > unconfirmed_before:
        raise NodeError(f"too few nodes confirm commit {index}")
    return str(commit["digest"])


def get_kept_commit(client: Client, recovery: NodeError) -> int | None:
    """After a confirmed recovery rows are deleted for good, so a liar must not name a commit that is too low."""
    is_disputed = recovery._is_confirmed and recovery._backing < client._core.nodes.needed
    return None if is_disputed else recovery.kept_commit


def follow_commits(client: Client, after: Head, unconfirmed: set[int] | None = None) -> Iterator[list[Event]]:
    """Yields the events of whole commits, as many as have arrived; an empty list while it waits.
    Client.events would not tell when the next event has to be waited for.
    `unconfirmed` gets the commits with an event that too few nodes report, or that they mark."""
    follower = run(client._core.follow(f"{after.commit}.{LAST_POSITION}.{after.era}", FILTERS, None))
    follower.checks_recoveries = True
    pending: list[Event] = []
    commit = after.commit + 1  # it is counted here, because a liar can name any
    while True:
        complete: list[Event] = []
        for event in run(follower.fetch()):
            is_marked = event.pop("unconfirmed", False)  # a digest must not depend on the mark
            if unconfirmed is not None and (is_marked or follower.is_unconfirmed):
                unconfirmed.add(commit)
            pending.append(event)
            if event["event"] == "commit":
                complete += pending
                pending, commit = [], commit + 1
        yield complete


def extend_digest(previous: str, item: object) -> str:
    return digest((previous + canonical(item)).encode(errors="surrogatepass")).hex()


def digest_commits(events: Sequence[Event], after: int) -> dict[int, str]:
    """The digest of the events of each commit. One that names another commit could not be undone with its own."""
    digests: dict[int, str] = {}
    commit = after + 1
    for event in events:
        if event["commit_index"] != commit or not event["event_id"].startswith(f"{commit}."):
            raise NodeError(f"a node reports another commit in place of {commit}")
        digests[commit] = extend_digest(digests.get(commit, ""), {**event, "event_id": ""})  # the id has the era
        commit += event["event"] == "commit"
    return digests
