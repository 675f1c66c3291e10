# SPDX-License-Identifier: Apache-2.0
"""The main loop: follows the ledger, and begins again at the stored position after any disturbance."""
import time
from collections.abc import Callable
from typing import NamedTuple

from .._client import Client
from .._errors import DENIALS, NodeError
from .._results import Event
from .._trust_format import ERA_EPOCHS
from ._errors import CONFLICT, DENIED, PRUNED, Failure, Overtaken, Unavailable, report
from ._genesis import Genesis
from ._ledger import Head, digest_commits, follow_commits, get_kept_commit, read_commit, read_current_head, read_head
from ._recovery import find_last_kept
from ._review import Review
from ._rows import time_of
from ._snapshot import copy_state
from ._store import Position, Store, Unconfirmed, Undone

RETRY_SECONDS = 0.5
REVIEW_SECONDS = 30


class Options(NamedTuple):
    genesis: Genesis | None
    from_now: bool
    once: bool
    timeout: float  # seconds without progress; only with `once`


def is_of_outdated_context(error: NodeError) -> bool:
    return (error.result, error.status) == ("recovered", 0)


class Mirror:
    """`make_client` takes the genesis id, or "" if it is not known yet."""

    def __init__(self, store: Store, make_client: Callable[[str], Client], options: Options) -> None:
        self._store, self._make_client, self._options = store, make_client, options
        self._chain = ""
        self._position = Position(0, 0, 0)
        self._target: Head | None = None  # where `once` ends
        self._progress_at = time.monotonic()
        self._obstacle = ""  # the last one that was reported
        self._has_opened = False
        self._has_begun = False
        self._review_at = 0.0
        self._has_warned = False  # of unconfirmed commits
        self._reported_undone: Undone | None = None

    def run(self) -> int:
        """Returns only with `once`: the last commit that is mirrored."""
        while not self._chain:
            self._attempt(self._choose_chain)
        with self._make_client(self._chain) as client:
            while not self._attempt(lambda: self._catch_up(client)):
                pass
        while not self._attempt(self._check_refused):
            pass
        return self._position.commit

    def _check_refused(self) -> None:
        """The report that a script runs next would miss these values."""
        if count := self._store.count_refused():
            raise Failure(f"mirrored up to commit {self._position.commit}, but reports miss the records that your "
                          f"index or trigger cannot read: {count}. Limit it to the values that it can read")

    def _attempt(self, step: Callable[[], None]) -> bool:
        try:
            step()
            return True
        except Overtaken:
            self._note_progress()
        except Unavailable as error:
            self._wait_for(str(error))
        except NodeError as error:
            if is_of_outdated_context(error):
                raise Failure(str(error), CONFLICT) from None
            if not error.is_transient:
                raise self._explain(error) from None
            self._wait_for(str(error))
        return False

    def _choose_chain(self) -> None:
        """With a context the genesis is known, so one client does all the work and gives each warning once."""
        genesis, stored = self._options.genesis, self._store.find_chain()
        if known := genesis.id if genesis else stored:
            self._chain = known
            return
        with self._make_client("") as client:
            read_head(client)
            self._chain = client.genesis_id()

    def _open(self, client: Client) -> None:
        if self._options.genesis and not self._has_opened and not self._store.find_chain():
            read_head(client)  # a wrong genesis file must not leave tables behind
        self._position = self._store.open(self._chain)
        if not self._has_opened:
            self._store.retry_refused()
            self._note_progress()  # a migration may take longer than the timeout
            self._has_opened = True
        if self._options.from_now and self._position.commit == 0 and not self._store.find_undone():
            self._position = copy_state(client, self._store, self._position)
            self._note_progress()
        elif self._options.from_now and self._position.start == 0 and not self._has_begun:
            report("warning: --from-now has no effect on a mirror that has begun with the genesis")
        if (genesis := self._options.genesis) and self._position.start == 0:
            self._store.add_opening_balances(self._position, genesis.balances, time_of(genesis.timestamp_ms))
        if not self._has_begun and not self._options.once:
            report(f"following the chain {self._chain[:16]} after commit {self._position.commit}")
        self._has_begun = True

    def _catch_up(self, client: Client) -> None:
        self._open(client)
        # A new era is stored only with its first commits, so that a false report of a recovery does not last.
        era = self._position.era if self._position.commit else read_head(client).era
        while True:
            try:
                return self._follow(client, era)
            except NodeError as error:
                if error.result != "recovered" or is_of_outdated_context(error):
                    raise
                last = self._position.commit
                self._roll_back(client, error)
                if self._position.commit < last:
                    report(f"the network was recovered: undid the commits {self._position.commit + 1} to {last}")
                # Recoveries may skip numbers. The nodes report one until this is their era.
                era += ERA_EPOCHS

    def _follow(self, client: Client, era: int) -> None:
        if self._options.once and (self._target is None or self._target.era < era):
            self._target = read_current_head(client)
        target = self._target
        unconfirmed: set[int] = set()
        commits = follow_commits(client, Head(era, self._position.commit), unconfirmed)
        self._review_if_due(client)
        while not (target and target.era == era and self._position.commit >= target.commit):
            if events := next(commits):
                self._add_commits(events, era, unconfirmed)
            else:
                self._check_timeout("the nodes do not deliver the next commit")
            self._review_if_due(client)

    def _add_commits(self, events: list[Event], era: int, unconfirmed: set[int]) -> None:
        before = self._position
        digests = digest_commits(events, before.commit) if unconfirmed else {}
        marks = [Unconfirmed(commit, digest, era, before.era if commit == before.commit + 1 else era)
                 for commit, digest in digests.items() if commit in unconfirmed]
        self._position = self._store.add_commits(before, events, era, marks)
        unconfirmed.difference_update(digests)
        self._note_progress()
        if marks:
            self._warn_of(marks[0])
        if era != before.era:  # nothing could be compared in the old era
            self._review_at = 0

    def _review_if_due(self, client: Client) -> None:
        if (begun := time.monotonic()) < self._review_at:
            return
        self._review_recovery(client)
        if self._store.find_first_unconfirmed() and (kept := Review(client, self._store, self._position).run()):
            report(f"the nodes contradict what was unconfirmed: mirroring again after commit {kept.commit}")
            self._target = None
            raise Overtaken
        self._warn_of(self._store.find_first_unconfirmed())
        self._progress_at += time.monotonic() - begun
        self._review_at = time.monotonic() + REVIEW_SECONDS

    def _review_recovery(self, client: Client) -> None:
        if not (undone := self._store.find_undone()):
            return
        try:
            is_true = Review(client, self._store, self._position).is_abandoned(undone)
        except NodeError:
            if undone != self._reported_undone:
                report("warning: the recovery is unconfirmed; the tables creto_undone_* keep the rows that it has "
                       "undone until enough nodes answer")
            self._reported_undone = undone
            return
        if is_true:
            self._store.drop_undone(self._position)
        else:
            self._store.restore_undone(self._position)
            report(f"the nodes contradict an unconfirmed recovery: restored the tables as of commit {undone.commit}")
        self._target = None
        raise Overtaken

    def _warn_of(self, first: Unconfirmed | None) -> None:
        if first and not self._has_warned:
            report(f"warning: the tables are unconfirmed from commit {first.commit} on; the mirror checks them when "
                   "enough nodes serve the commits in creto_unconfirmed")
        self._has_warned = first is not None

    def _roll_back(self, client: Client, recovery: NodeError) -> None:
        """The mirror may have the last copy of its rows, so it keeps those that too few nodes call abandoned."""
        nodes = client._core.nodes
        unconfirmed_before = nodes.unconfirmed_reads

        def is_on_chain(commit: int) -> bool:
            return bool(read_commit(client, commit)["digest"] == self._store.get_digest(self._position, commit))

        def is_confirmed() -> bool:
            return recovery._is_confirmed and nodes.unconfirmed_reads == unconfirmed_before

        try:
            kept = find_last_kept(self._position, get_kept_commit(client, recovery), is_on_chain)
            if not is_confirmed():
                self._store.keep_undone(self._position)
                self._review_at = 0
            if kept < self._position.commit:
                self._position = self._store.roll_back(self._position, kept)
                self._note_progress()
        except Failure as failure:
            if is_confirmed() or failure.code != CONFLICT:
                raise
            raise NodeError(f"too few nodes confirm a recovery that would end the mirror ({failure})") from None
        if not is_confirmed():
            self._check_timeout("too few nodes confirm a recovery")

    def _note_progress(self) -> None:
        if self._obstacle:
            report("working again")
        self._progress_at, self._obstacle = time.monotonic(), ""

    def _check_timeout(self, obstacle: str) -> None:
        if self._options.once and time.monotonic() > self._progress_at + self._options.timeout:
            raise Failure(f"no progress for {self._options.timeout:g} s: {obstacle}")

    def _wait_for(self, obstacle: str) -> None:
        self._check_timeout(obstacle)
        if obstacle != self._obstacle:
            report(f"{obstacle}; trying again")
        self._obstacle = obstacle
        time.sleep(RETRY_SECONDS)

    def _explain(self, error: NodeError) -> Failure:
        if error.result == "pruned":
            database = "mirror into a new database with" if self._position.commit else "add"
            return Failure(f"the nodes have pruned commits that the mirror needs ({error}). Name an archive node in "
                           f"--api, or {database} --from-now to begin with the current records", PRUNED)
        if error.result == "wrong-chain":
            source = "of --genesis" if self._options.genesis else "that the database mirrors"
            return Failure(f"{error} than the one {source}", CONFLICT)
        if error.result in DENIALS:
            return Failure(f"{error}; give a token with --token-file", DENIED)
        return Failure(str(error))
