# SPDX-License-Identifier: Apache-2.0
"""Keeps the weights of a context's nodes current (docs/reference/contexts.md)."""
import logging
import threading
import time
from typing import cast

from ._context import Context, needed_by, weigh
from ._errors import NodeError
from ._http import check_time_limit
from ._nodes import Nodes, Peer
from ._receipt_fetch import Receipts
from ._trust import Trust
from ._trust_format import era_of
from ._trust_update import CUT_SHORT, PAGE_EPOCHS, list_changes

PAUSE_SECONDS_MAX = 30  # between two checks


def advise_url(context: Context, name: str) -> str:
    """With TLS, a client also needs the CA certificate. Without TLS, validator.json has no URL."""
    if any(node["url"].startswith("https:") for node in context.nodes):
        return ("install a new network file, or ask the members for that validator's validator.json, and run "
                "'creto context update --validator FILE'")
    return f"ask the members for it, and run 'creto context update --node {name}=URL'"


class Keeper:
    def __init__(self, context: Context, nodes: Nodes, receipts: Receipts) -> None:
        self._context, self._nodes, self._receipts = context, nodes, receipts
        self._checked, self._checked_at = 0, 0.0  # an epoch, and the time of the last check
        self._pauses = dict.fromkeys(nodes.all, 0)  # of nodes whose epoch the last check has not reached
        self._checking = threading.Lock()
        self._known_missing = context.first_missing  # names that need no warning
        self._weigh()

    def _weigh(self) -> None:
        context, nodes, trust = self._context, self._nodes, cast(Trust, self._receipts.trust)
        self._weighed, self._checked = trust, max(self._checked, trust.file["epoch"])
        weights = [weigh(node, trust) for node in context.nodes]
        nodes.needed = max(nodes.needed, needed_by(trust))  # for other threads, while the weights change
        for peer, weight in zip(nodes.all, weights):
            peer.weight = weight
        nodes.needed, nodes.era = needed_by(trust), era_of(trust.file["epoch"])
        nodes.is_narrow = context.was_narrow and context.has_too_few(trust)
        nodes.rigour = "lenient" if nodes.is_narrow else "strict"
        missing = context.find_missing(trust)
        nodes.quorum.weight = 0 if nodes.is_narrow else 2 * sum(trust.newest_first[0]["stakes"].values()) // 3 + 1
        nodes.advice = f", and the context has no URL of {min(missing)}" if missing else ""

    def _warn_of_new_validators(self) -> None:
        """No result is in doubt, so this is no NodeWarning, which may be an error."""
        missing = self._context.find_missing(self._weighed)
        for name in sorted(missing - self._known_missing) if not self._nodes.is_narrow else ():
            logging.getLogger("creto").warning(
                "the context has no current URL of the validator %s; %s", name, advise_url(self._context, name))
        self._known_missing = missing

    def _is_due(self) -> bool:
        passed = time.monotonic() - self._checked_at
        return not self._checked_at or passed > PAUSE_SECONDS_MAX or any(
            peer.epoch > self._checked and passed >= pause for peer, pause in self._pauses.items())

    def _rule_out_changes(self, peers: set[Peer]) -> bool:
        """Whether to believe these nodes, which list none, whatever the others list."""
        stake = sum(peer.weight for peer in peers if peer.epoch and not peer.stale)
        return bool(3 * stake > 2 * sum(self._weighed.newest_first[0]["stakes"].values()))

    async def _check(self) -> None:
        nodes = self._nodes
        claims = {peer: peer.epoch for peer in nodes.all if peer.epoch > self._checked}  # a liar takes them back
        changes, ends = await list_changes(nodes, self._checked)
        far = {peer for peer in ends if ends[peer] == self._checked + PAGE_EPOCHS}
        with_news = far.union(*changes.values())
        for epoch, listers in changes.items():
            ends |= {peer: min(ends[peer], epoch - 1) for peer in listers}
        quiet = [end for end in ends.values() if nodes.are_enough(peer for peer in ends if ends[peer] >= end)]
        if with_news and not self._rule_out_changes(set(ends) - with_news):
            if not await self._receipts.update_trust():
                self._checked_at = 0  # former validators would be believed, so all calls wait for the next check
                raise NodeError(CUT_SHORT)
        self._checked, self._checked_at = max([self._checked, *quiet]), time.monotonic()
        self._weigh()
        self._warn_of_new_validators()
        for peer, pause in self._pauses.items():
            if max(claims.get(peer, 0), peer.epoch) > self._checked:
                self._pauses[peer] = min(2 * pause or 1, PAUSE_SECONDS_MAX)
            elif peer in claims:
                self._pauses[peer] = 0

    async def keep_current(self) -> None:
        """One call makes the check. The others wait only for the first one."""
        if self._weighed is not self._receipts.trust:
            self._weigh()
        while self._is_due():
            if self._checking.acquire(blocking=False):
                try:
                    return await self._check()
                finally:
                    self._checking.release()
            if self._checked_at:
                return
            check_time_limit()
            await self._nodes.transport.sleep(0.02)
