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
    is_versioned: bool = False  # once the state has left this answer, it never returns to it

    def is_pinned(self) -> bool:
        return 0 < self.pinned == self.height[1]


class Ruling(NamedTuple):
    step: Literal["wait", "add", "round", "relax", "accept", "unconfirmed", "doubt", "too-few", "differ"]
    voices: Sequence[Voice] = ()  # to ask one of, to ask all of, that are late for a quorum, or that confirm `chosen`
    chosen: Voice = Voice()
    height: Height = (0, 0)  # to ask for, or to remember
    overruled: Sequence[Voice] = ()
    is_current: bool = False  # a quorum stands behind the accepted answer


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
    quorum: int = 0  # the weight that makes an answer current. The step "relax" sets it to 0: none is sought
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
        return self._find_confirmed_among(self.having(*words), least)

    def _find_confirmed_among(self, voices: list[Voice], least: int) -> Ruling | None:
        """Of the voices that enough others confirm, the one that says most; then the one with the lowest commit."""
        among, best = [v for v in voices if not self._is_old(v)], None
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

    def _quorum_of(self, voice: Voice) -> list[Voice]:
        """The voices that show that this word is current, or none. They give the same answer, or they have all answered
        for its target. Without a version, equal answers must be at most one commit apart, because the state could have
        been another one between them."""
        commit = voice.height[1]
        equal = [v for v in self._backing(voice, self.having("answer"))
                 if voice.is_versioned or v.height[1] in (0, commit, commit + 1)]
        if weight_of(equal) >= self.quorum:
            return equal
        level = [v for v in self.having("answer", "doubt") if v.is_pinned() and v.height[1] == commit]
        return level if weight_of(level) >= self.quorum else []

    def _find_current(self, least: int) -> Ruling | None:
        """Like find_confirmed, among the answers of a quorum."""
        for voice in self.having("answer") if self.quorum else ():
            if found := self._find_confirmed_among([v for v in self._quorum_of(voice) if v.word == "answer"], least):
                return found._replace(is_current=True)
        return None

    def _heaviest(self, step: Literal["doubt", "unconfirmed"], among: list[Voice]) -> Ruling:
        return max((Ruling(step, self._backing(v, among), v) for v in among), key=lambda each: weight_of(each.voices))

    def end(self) -> Ruling:
        """For a call that will hear no more."""
        if found := (self._find_current(SAME) or self._find_current(PART)
                     or self.find_confirmed(SAME, "answer") or self.find_confirmed(PART, "answer")):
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
        """The highest commit that enough have reached, or the lowest that the sought weight has not passed."""
        weight = self.needed if from_above else max(self.needed, self.quorum)
        commits = {v: self.floor[1] if self._is_old(v) and v.height[0] == self.floor[0] else v.height[1]
                   for v in among if v.height[1]}
        order = sorted(commits, key=lambda v: commits[v], reverse=from_above)
        bounds = (commits[v] for count, v in enumerate(order, 1) if weight_of(order[:count]) >= weight)
        return next(bounds, max(commits.values(), default=0))

    def _next_round(self) -> Ruling:
        """Even rounds ask for one commit. Odd ones find out where the nodes are, unless that is known."""
        number, answers = self.round + 1, self.having("answer")
        commit = max(self._bound(answers, True), self._bound(self.having("answer", "doubt"), False))
        there = [v for v in answers if v.is_pinned() and v.pinned == commit]
        is_known = number == ROUND_OF_ALL and weight_of(there) >= max(self.needed, self.quorum)
        if self.is_fixed or not (number % 2 == 0 or is_known):
            commit, there = 0, []
        voices = self.having("heard", "unasked") if number >= ROUND_OF_ALL else self.having("heard")
        return Ruling("round", [v for v in voices if v.word != "stale" and v not in there], height=(0, commit))

    def _has_more_rounds(self) -> bool:
        return self.round < ROUNDS_MIN or not (
            self.rigour == "lenient" or self.round >= self.rounds_max or self._are_enough(self.having("doubt"))
            or self.find_confirmed(PART, "answer") or all(v.is_pinned() for v in self.having("answer")))

    def _seek_quorum(self) -> Ruling:
        """A target is chosen only after a quorum has named its commits. So it is not below the commit of any result
        that a quorum has given before this call."""
        unasked, asked, late = self.having("unasked"), self.having("asked"), self.having("late")
        if found := self._find_current(SAME):
            fuller = self.fuller_than(found.chosen)
            if fuller and asked and self.round >= ROUND_OF_ALL:
                return Ruling("wait")
            if not (fuller and unasked):
                return found
        heard = [v for v in self.having("heard") if v.word != "stale"]
        if weight_of({*heard, *self.having("answer", "doubt", "asked", "late", "unasked")}) < self.quorum:
            return Ruling("relax")
        if unasked and weight_of(self.having("answer", "asked")) < self.quorum:
            return Ruling("add", unasked)
        if asked:
            return Ruling("wait")
        words = self.having("answer", "doubt")
        if self.round + 1 != ROUND_OF_ALL and weight_of(v for v in words if v.height[1]) < self.quorum:
            if unasked:
                return Ruling("add", unasked)
            return Ruling("wait") if late and not self._are_enough(words) else Ruling("relax", late)
        if self.round < ROUNDS_MIN and (self._are_enough(self.having("answer")) or self._is_disputed()):
            return self._next_round()
        return self._find_current(PART) or Ruling("relax")

    def next(self) -> Ruling:
        if self.quorum:
            return self._seek_quorum()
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
