# SPDX-License-Identifier: Apache-2.0
"""docs/spec/votes.md, Votes. A table is a list of votes by seat; `live` is a list of booleans."""
from arithmetic import MONEY_MAX, ONE
from cases import reach


def faulty(table):
    """F."""
    return (sum(table) - 1) // 3


def members(table):
    return len(table) - table.count(0)


def ranking(seats):
    has_money = any(seat.bonded for seat in seats)
    merits = [0 if s.passed_over else s.staying() * (ONE + s.reputation()) if has_money else 1 for s in seats]
    return sorted(range(len(seats)), key=lambda i: (-merits[i], i))


def goals_by_grants(seats):
    vacancies = sum(s.granted > 0 and s.is_barred() and not s.standby for s in seats)
    goals = [0 if s.is_barred() else s.granted for s in seats]
    for i, seat in enumerate(seats):
        if seat.standby and seat.passed_over:
            goals[i] = 0
        if seat.standby and goals[i]:
            reach("target: standby replaces", vacancies > 0)
            goals[i] = goals[i] if vacancies > 0 else 0
            vacancies -= 1
    return goals


def goals_by_money(seats, running, settings):
    least = settings["min_stake"]
    money = [0 if s.is_barred() else s.staying() for s in seats]
    goals = [m if m >= (least * 8 // 10 if votes else least) else 0 for m, votes in zip(money, running)]
    reach("target: member within 80 % of min_stake", any(0 < goal < least for goal in goals))
    if members(goals) < 4:
        reach("target: min_stake waived", any(v and m > g for v, m, g in zip(running, money, goals)))
        goals = [m if votes else goal for votes, m, goal in zip(running, money, goals)]
    for i in [i for i in ranking(seats) if goals[i]][settings["committee_max"]:]:
        reach("target: committee is full")
        goals[i] = 0
    return goals


def capped(table):
    if members(table) < 4 or max(table) <= faulty(table):
        return list(table)
    first, second = sorted(table, reverse=True)[:2]
    ceiling = (sum(table) - first - 1) // 2  # if only the largest seat is lowered
    if ceiling < second:
        ceiling = sum(table) - first - second - 1
    return [min(votes, ceiling) for votes in table]


def target_of(goals, seats, running, live, is_open):
    target = list(goals)
    if members(running) < 4:
        newcomers = [i for i in ranking(seats) if goals[i] and not running[i]]
        for i in sorted(newcomers, key=lambda i: not live[i])[1:]:
            target[i] = 0
        target = [max(goal, 1) if votes else goal for goal, votes in zip(target, running)]
    may_wait = is_open or members(target) < min(4, members(running))
    keepers = sorted(ranking(seats), key=lambda i: (not goals[i], seats[i].is_barred(), not live[i]))
    for i in keepers:
        if running[i] and not target[i] and members(target) < min(4, members(running)):
            reach("target: member keeps one vote")
            target[i] = 1
    while may_wait and (large := [i for i in keepers
                                  if max(target[i], sum(capped(target))) < running[i] <= sum(target)]):
        reach("target: large member waits")
        target[large[0]] = running[large[0]]
    reach("target: capped", capped(target) != target)
    return capped(target)


def obeys_rules(running, table):
    """Rules 3 to 6 of docs/spec/epochs.md 6.7."""
    if sum(table) > MONEY_MAX or members(table) < min(4, members(running)):
        return False
    if members(table) >= 4 and max(table) > faulty(table):
        return False
    changes = [new - old for old, new in zip(running, table) if new != old]
    if members(running) < 4:
        return len(changes) <= 1
    return (sum(c for c in changes if c > 0) <= faulty(table)
            and -sum(c for c in changes if c < 0) <= faulty(running))


def may_follow(running, table, live):
    down = sum(votes for votes, is_live in zip(table, live) if not is_live)
    return down <= faulty(table) and obeys_rules(running, table)


def multiplied(running, target, live):
    """None if no factor is allowed."""
    for factor in sorted({goal // votes for goal, votes in zip(target, running) if votes}, reverse=True):
        base = [factor * votes for votes in running]
        table = [min(most, max(votes, goal)) for most, votes, goal in zip(base, running, target)]
        if factor >= 2 and sum(base) <= MONEY_MAX and may_follow(base, table, live):
            reach("votes: multiplied")
            return table
    return None


class Steps:
    """The way of the running table towards a target that may not follow it."""

    def __init__(self, running, target, live):
        self.running, self.target, self.live = running, target, live
        self.table = list(running)

    def excess(self, seat):
        return self.table[seat] - self.target[seat]

    def moved(self, amount, giver, taker):
        table = list(self.table)
        if giver is not None:
            table[giver] -= amount
        if taker is not None:
            table[taker] += amount
        return capped(table)

    def move(self, step, most, giver=None, taker=None):
        def fits(amount):
            return may_follow(self.running, self.moved(amount, giver, taker), self.live)

        if most <= 0:
            return
        allowed, refused = most if fits(most) else 1, most
        if not fits(allowed):
            return
        while allowed + 1 < refused:
            middle = (allowed + refused) // 2
            allowed, refused = (middle, refused) if fits(middle) else (allowed, middle)
        reach(f"votes: step {step}")
        self.table = self.moved(allowed, giver, taker)

    def run(self, seats):
        givers = sorted(range(len(seats)), key=lambda i: not seats[i].is_barred())
        takers = ranking(seats)
        for giver in givers:
            self.move(1, self.excess(giver), giver=giver)
        for taker in takers:
            for giver in givers:
                self.move(2, min(self.excess(giver), -self.excess(taker)), giver, taker)
        for taker in takers:
            self.move(3, -self.excess(taker), taker=taker)
        for giver in givers:
            self.move(4, self.excess(giver), giver=giver)
        return self.table


def next_votes(seats, running, live, settings):
    """`settings` are those of the next epoch."""
    goals = goals_by_money(seats, running, settings) if settings["economy"] else goals_by_grants(seats)
    target = target_of(goals, seats, running, live, settings["economy"] and settings["open_joining"])
    if may_follow(running, target, live):
        reach("votes: target follows", target != running)
        return target
    reach("votes: held back by the live quorum", obeys_rules(running, target) and target != running)
    table = multiplied(running, target, live) or Steps(running, target, live).run(seats)
    reach("votes: no step", table == running != target)
    return table
