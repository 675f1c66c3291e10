# SPDX-License-Identifier: Apache-2.0
"""Which answer counts, and whom to ask next (docs/spec/answers.md). Pure; tests/vectors/rule.json binds it."""
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field
from typing import Any, Literal, NamedTuple

from ._likeness import CONTRARY, PART, SAME

ROUND_OF_ALL, ROUNDS_MIN = 3, 4
Height = tuple[int, int]  # era and commit; commit 0: none was named
Rigour = Literal["lenient", "agree", "strict"]
Word = Literal["none", "answer", "stale", "doubt"]


@dataclass(eq=False)
class Voice:
    """A node, and the last thing that it has said."""

    weight: int = 1
    is_avoided: bool = False  # it has hung in an earlier call
    state: Literal["unasked", "asked", "late", "heard", "out"] = "unasked"
    word: Word = "none"
    says: Any = None
    height: Height = (0, 0)
    pinned: int = 0  # the commit for which that word was asked


class Ruling(NamedTuple):
    step: Literal["wait", "add", "round", "accept", "unconfirmed", "doubt", "too-few", "differ"]
    voices: Sequence[Voice] = ()  # to ask one of, to ask all of, or that confirm `chosen`
    chosen: Voice = Voice()
    height: Height = (0, 0)  # to ask for, or to remember
    overruled: Sequence[Voice] = ()


def weight_of(voices: Iterable[Voice]) -> int:
    return sum(voice.weight for voice in voices)


@dataclass
class Poll:
    voices: list[Voice]
    needed: int  # weight
    rigour: Rigour
    floor: Height = (0, 0)  # the newest that this client has accepted
    is_fixed: bool = True  # the question names its commit, or cannot name one
    round: int = 1
    rounds_max: int = ROUNDS_MIN
    likeness: dict[tuple[Voice, Voice], int] = field(default_factory=dict)

    def hear(self, voice: Voice, word: Word, says: Any, relate: Callable[[Any, Any], int]) -> None:
        voice.word, voice.says, self.likeness[voice, voice] = word, says, SAME
        for other in set(self.having("answer", "stale", "doubt")) - {voice}:
            self.likeness[voice, other] = relate(says, other.says)
            self.likeness[other, voice] = relate(other.says, says)

    def having(self, *marks: str) -> list[Voice]:
        return [voice for voice in self.voices if voice.word in marks or voice.state in marks]

    def against(self, voice: Voice, *marks: str) -> list[Voice]:
        return [v for v in self.having(*marks) if self.likeness[v, voice] == self.likeness[voice, v] == CONTRARY]

    def fuller_than(self, voice: Voice) -> list[Voice]:
        return [v for v in self.having("answer") if self.likeness[voice, v] >= PART > self.likeness[v, voice]]

    def _backing(self, voice: Voice, among: list[Voice], least: int = SAME) -> list[Voice]:
        return [other for other in among if self.likeness[voice, other] >= least]

    def _are_enough(self, voices: Iterable[Voice]) -> bool:
        return weight_of(voices) >= self.needed

    def _is_old(self, voice: Voice) -> bool:
        return not self.is_fixed and voice.height[1] > 0 and voice.height < self.floor

    def _is_disputed(self) -> bool:
        """Whether another round could change anything. A node that is heard without a word has declined a commit."""
        answers = self.having("answer")
        return any(v.word == "none" for v in self.having("heard")) or any(
            self._is_old(v) or self._backing(v, answers) != answers or self.against(v, "doubt") for v in answers)

    def find_confirmed(self, least: int, *words: Word) -> Ruling | None:
        """Of the voices that enough others confirm, the one that says most; then the one with the lowest commit."""
        among, best = [v for v in self.having(*words) if not self._is_old(v)], None
        for v in (v for v in among if self._are_enough(self._backing(v, among, least))):
            if not best or self.likeness[best, v] >= PART and (self.likeness[v, best] < PART or v.height < best.height):
                best = v
        if not best:
            return None
        group = self._backing(best, among, least)
        height, highest = min(v.height for v in group), max(v.height[1] for v in group)
        # An honest node may differ at another commit, or without a target by its clock.
        liars = [v for v in self.against(best, "answer") if v.height[1] == highest == height[1]
                 and (self.is_fixed or v.pinned == best.pinned == highest)]
        return Ruling("accept", group, best, height, liars if height[1] else [])

    def _heaviest(self, step: Literal["doubt", "unconfirmed"], among: list[Voice]) -> Ruling:
        return max((Ruling(step, self._backing(v, among), v) for v in among), key=lambda each: weight_of(each.voices))

    def end(self) -> Ruling:
        """For a call that will hear no more."""
        if found := self.find_confirmed(SAME, "answer") or self.find_confirmed(PART, "answer"):
            return found
        fresh, doubts = [v for v in self.having("answer") if not self._is_old(v)], self.having("doubt")
        found = self.find_confirmed(PART, "answer", "stale")
        failure = Ruling("differ" if self._is_disputed() else "too-few")
        doubt = self._heaviest("doubt", doubts) if doubts else failure
        if self.rigour == "strict":
            return doubt if self._are_enough(doubts) else found or failure
        if not self.having("answer", "stale"):
            return doubt
        best = self._heaviest("unconfirmed", fresh or self.having("answer", "stale"))
        against = self.against(best.chosen, "doubt")
        if self._are_enough(against) if fresh else against:  # a stale node may have missed a recovery
            return doubt
        if found and (not fresh or set(fresh) & set(found.voices)):
            return found
        return failure if self.rigour == "agree" and fresh and self._is_disputed() else best

    def _bound(self, among: list[Voice], from_above: bool) -> int:
        """The highest commit that enough have reached, or the lowest that enough have not passed."""
        commits = {v: self.floor[1] if self._is_old(v) and v.height[0] == self.floor[0] else v.height[1]
                   for v in among if v.height[1]}
        order = sorted(commits, key=lambda v: commits[v], reverse=from_above)
        bounds = (commits[v] for count, v in enumerate(order, 1) if self._are_enough(order[:count]))
        return next(bounds, max(commits.values(), default=0))

    def _next_round(self) -> Ruling:
        """Even rounds ask for one commit. Odd ones find out where the nodes are, unless that is known."""
        number, answers = self.round + 1, self.having("answer")
        commit = max(self._bound(answers, True), self._bound(self.having("answer", "doubt"), False))
        there = [v for v in answers if 0 < v.pinned == v.height[1] == commit]
        if self.is_fixed or not (number % 2 == 0 or number == ROUND_OF_ALL and self._are_enough(there)):
            commit, there = 0, []
        voices = self.having("heard", "unasked") if number >= ROUND_OF_ALL else self.having("heard")
        return Ruling("round", [v for v in voices if v.word != "stale" and v not in there], height=(0, commit))

    def _has_more_rounds(self) -> bool:
        return self.round < ROUNDS_MIN or not (
            self.rigour == "lenient" or self.round >= self.rounds_max or self._are_enough(self.having("doubt"))
            or self.find_confirmed(PART, "answer") or all(0 < v.pinned == v.height[1] for v in self.having("answer")))

    def next(self) -> Ruling:
        answers, asked, late = self.having("answer"), self.having("asked"), self.having("late")
        if self._are_enough(answers) and (found := self.find_confirmed(SAME, "answer")):
            # Nodes that have pruned something must not outrun those that have it.
            return Ruling("wait") if asked and self.round >= ROUND_OF_ALL and self.fuller_than(found.chosen) else found
        spares_avoided = asked or answers and self.rigour != "strict"
        spare = [v for v in self.having("unasked") if not (v.is_avoided and spares_avoided)]
        if spare and not self._are_enough({*answers, *asked}):
            return Ruling("add", spare)
        # With this much weight, the honest ones among the voices suffice.
        needs_late = late and weight_of(self.having("answer", "doubt")) < 2 * self.needed - 1
        if asked or needs_late and (self.round >= ROUND_OF_ALL or not self._is_disputed()):
            return Ruling("wait")
        if self._is_disputed() and self._has_more_rounds():
            return self._next_round()
        end = self.end()
        if end.step == "doubt" and self.rigour == "strict" and not self._are_enough({*answers, *late}):
            return end
        return Ruling("wait") if late and end.step != "accept" else end
