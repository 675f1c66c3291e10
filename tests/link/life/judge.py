# SPDX-License-Identifier: Apache-2.0
"""A model of the source, made from the outcomes of its transactions, and what a link may say about it.

- A condition that passes was true at the commit that it names, and was written by the link's writer. That commit is
  within the condition's age, and not from before the link was last opened.
- With a relayer, each true condition passes in the end, and no other.
- The link is frozen after a fork or a recovery, and otherwise only by hand.
- The payee has exactly what the commands have reported, also if an answer was lost.

Nothing is judged between a fork and its freeze.
"""
import dataclasses
from typing import Any

from bed.commands import require

KEYS = ["cargo/1", "cargo/2", "cargo/3", "cargo/sea/4"]


@dataclasses.dataclass(frozen=True)
class Version:
    """What holds for a key from a commit on. Parties have the names of their key files."""
    commit: int = 0
    time_ms: int = 0
    value: str | None = None  # None: it is absent
    author: str | None = None  # of the value, or of the deletion
    owner: str | None = None
    holder: str | None = "port"  # of its longest prefix


class Judge:
    def __init__(self) -> None:
        self.versions = {key: [Version()] for key in KEYS}
        self.writer: str | None = None  # None: the contract of 0.4.0, which takes anybody's word
        self.trusted_commit = 0  # at which the admin has opened the link again
        self.passed_commit = dict.fromkeys(KEYS, 0)

    def now(self, key: str) -> Version:
        return self.versions[key][-1]

    def record(self, key: str, outcome: dict, **changes: Any) -> None:
        self.versions[key].append(dataclasses.replace(
            self.now(key), commit=outcome["commit_index"], time_ms=outcome["timestamp_ms"], **changes))

    def reopen(self, commit: int) -> None:
        self.trusted_commit = commit
        self.passed_commit = dict.fromkeys(KEYS, 0)

    def may_count(self, version: Version) -> bool:
        """The holder of a prefix answers for what is absent below it."""
        return self.writer in (None, version.author) or (version.value is None and version.holder == self.writer)

    def must_count(self, version: Version) -> bool:
        if self.writer is None:
            return True
        if version.value is None:
            return version.holder == self.writer
        return version.author == version.owner == self.writer

    def passes(self, key: str, value: str | None, at: dict, since_ms: int = 0) -> None:
        """A condition has passed, with the output `at`. Its age reaches back to `since_ms`."""
        claim = f"{key}={value} passes as of commit {at['commit']}, but"
        earlier = [version for version in self.versions[key] if version.commit <= at["commit"]]
        version, later = earlier[-1], self.versions[key][len(earlier):]
        require(version.value == value, f"{claim} is false: {version}")
        require(self.may_count(version), f"{claim} is the word of the wrong party: {version}")
        require(at["commit"] >= self.trusted_commit, f"{claim} is from before the link was opened again")
        require(at["commit"] >= self.passed_commit[key], f"{claim} a later commit has passed before")
        require(version.time_ms <= at["time_ms"] and all(at["time_ms"] <= each.time_ms for each in later),
                f"{claim} has a false time")
        require(at["time_ms"] >= since_ms, f"{claim} is older than its age")
        self.passed_commit[key] = at["commit"]
