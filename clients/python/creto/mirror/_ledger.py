# SPDX-License-Identifier: Apache-2.0
"""What the mirror asks the nodes."""
from collections.abc import Iterator
from typing import Any, NamedTuple

from .._client import Client, run
from .._errors import NodeError
from .._events import LAST_POSITION, Follower, Round
from .._results import Event

FILTERS = {"type": ["transaction", "movement", "commit"], "result": "all"}


class Head(NamedTuple):
    era: int
    commit: int


def read_head(client: Client) -> Head:
    """The status of a node may be half a second old, so it could miss a write that the user has just made."""
    page = run(Round(Follower(client._core.nodes, "limit=1", None, None)).run())
    return Head(page.era, page.next[0])


def read_commit(client: Client, index: int) -> dict[str, Any]:
    commits = client.read(f"/v1/commits?from={index}&limit=1")["commits"]
    if not commits or commits[0]["index"] != index:
        raise NodeError(f"the node does not have commit {index} yet")
    return dict(commits[0])


def follow_commits(client: Client, after: Head) -> Iterator[list[Event]]:
    """Yields the events of whole commits, as many as have arrived; an empty list while it waits.
    Client.events would not tell when the next event has to be waited for."""
    follower = run(client._core.follow(f"{after.commit}.{LAST_POSITION}.{after.era}", FILTERS, None))
    pending: list[Event] = []
    while True:
        complete: list[Event] = []
        for event in run(follower.fetch()):
            pending.append(event)
            if event["event"] == "commit":
                complete += pending
                pending = []
        yield complete
