# SPDX-License-Identifier: Apache-2.0
"""The state of the economy, and the end of an epoch. Accounts, validators and names are numbers; the id of
a validator is the account with its number."""
from dataclasses import dataclass, field
from typing import NamedTuple

import arithmetic
import settings
import votes
from arithmetic import MONEY_MAX, ONE
from cases import reach

DECIDER = 1000
SEATS_MAX = 128

# kind: base of the slash in bps, penalty
OFFENCES = {"statement": (500, ONE // 4), "equivocation": (1000, ONE // 2), "epoch": (2000, ONE // 2)}


class Offence(NamedTuple):
    epoch: int
    votes: int
    total: int
    kind: str

    def base(self):
        return OFFENCES[self.kind][0]


@dataclass(eq=False)
class Seat:
    validator: int
    name: int
    owner: int
    last_used: int
    commission_account: int
    first_epoch: int = 1
    granted: int = 0
    standby: bool = False
    tombstoned: bool = False
    expelled: bool = False
    jailed_until: int = 0
    jailed_until_ms: int = 0
    ready_epoch: int = 0
    answered: bool = False  # READY since the last alarm
    answers_all: bool = False  # its last READY holds for the whole epoch
    passed_over: bool = False
    watched: bool = False
    carried_ms: int = 0
    jailed_for_offence: bool = False
    absent_epochs: int = 0
    bonded: int = 0
    leaving: int = 0
    unbondings: list = field(default_factory=list)  # of (last epoch, amount)
    pending: int = 0
    pending_commission: int = 0
    commission_bps: int = 0
    p: int = ONE // 4
    q: int = 0
    penalties: int = 0
    last_offence: int = 0
    charged: int = 0
    gravest: Offence = None

    def staying(self):
        return self.bonded - self.leaving

    def kept_votes(self, has):
        """Those that become staying money when the economy starts."""
        return has if self.standby else self.granted

    def money(self):
        return self.bonded + sum(amount for _, amount in self.unbondings) + self.pending + self.pending_commission

    def reputation(self):
        return max(0, self.p - self.q)

    def is_barred(self):
        return self.jailed_until > 0 or self.tombstoned or self.expelled


class State:
    def __init__(self, genesis):
        self.settings = settings.with_defaults(genesis["settings"])
        self.next_settings = dict(self.settings)
        self.balances = dict(genesis["balances"])
        self.seats = [Seat(i, i, i, 1, i, granted=v) for i, v in enumerate(genesis["votes"])]
        self.epoch, self.seats_at_start = 1, len(self.seats)
        self.tables = {1: list(genesis["votes"])}
        self.agreed_ms = self.epoch_began_ms = genesis["time"]
        self.ends = [1]  # the ledger time at the end of each epoch
        self.first_punishable = 1
        self.early_ends = 0
        self.since = 0  # the first epoch of the economy
        self.first_units = 1  # of a vote in the table of epoch 1
        self.pool = self.minted = self.fees = self.burned_fees = self.burned_slashes = self.treasury = 0
        self.genesis_money = sum(self.balances.values())
        if self.settings["economy"]:
            self.since, self.first_units = 1, self.settings["vote_value"]
            self.bond_grants(self.tables[1], self.first_units)

    def running(self):
        return self.tables[self.epoch]

    def units(self, epoch):
        """The table of an epoch in units of money."""
        return [v * self.first_units if epoch == 1 else v for v in self.tables[epoch]]

    def now(self):
        """Ledger time."""
        return self.ends[-1] + min(self.agreed_ms - self.epoch_began_ms, settings.epoch_ms_max(self.settings))

    def is_punishable(self, epoch):
        return self.first_punishable <= epoch <= self.epoch

    def costs_stake(self, offence):
        return 0 < self.since <= offence.epoch

    def charge(self, seat, offence):
        others = sum(s.gravest.votes for s in self.seats
                     if s is not seat and s.gravest and self.is_punishable(s.gravest.epoch))
        bps = arithmetic.slash_bps(offence.base(), 0 if offence.kind == "statement" else others, offence.total,
                                   self.settings["slash_cap_bps"])
        pots = [seat.bonded] + [amount if last >= offence.epoch else 0 for last, amount in seat.unbondings]
        charge = min(max(0, offence.votes * bps // 10000 - seat.charged), sum(pots))
        from_bonded, *parts = arithmetic.share(charge, pots)
        reach("slashing: from an unbonding", any(parts))
        seat.bonded -= from_bonded
        seat.leaving = min(seat.leaving, seat.bonded)
        seat.unbondings = [(last, amount - part) for (last, amount), part in zip(seat.unbondings, parts)
                           if amount > part]
        seat.charged += charge
        self.burned_slashes += charge
        return charge

    # ---- replacement ----

    def raise_alarm(self):
        for seat in self.seats:
            seat.answered = seat.answers_all and seat.ready_epoch == self.epoch

    def is_spare(self, seat, has):
        return (not has and not seat.tombstoned and not (seat.jailed_until and seat.jailed_for_offence)
                and (seat.granted > 0 or seat.staying() >= self.next_settings["min_stake"]))

    def choose_replaced(self, silent):
        ready = 0
        for seat, has in zip(self.seats, self.running()):
            is_eligible = self.is_spare(seat, has) and not seat.jailed_until
            reach("replacement: READY before the alarm",
                  silent and is_eligible and seat.ready_epoch == self.epoch and not seat.answered)
            seat.passed_over = bool(silent) and not has and not (is_eligible and seat.answered)
            ready += is_eligible and seat.answered
        reach("replacement: replaced", silent and ready)
        reach("replacement: no standby is ready", len(silent) > ready)
        return silent[:ready]

    def watch_members(self, is_early, silence):
        table, limit = self.tables[self.epoch + 1], self.next_settings["replace_ms"]
        is_on = limit > 0 and self.next_settings["absent_epochs"] > 0 and votes.members(table) >= 4
        has_spare = any(self.is_spare(seat, has) for seat, has in zip(self.seats, table))
        self.early_ends = self.early_ends + 1 if is_early and is_on else 0
        reach("replacement: third early end", self.early_ends == 3)
        for seat, has, ms in zip(self.seats, table, silence):
            counts = is_on and has > 0 and not seat.jailed_until and not seat.tombstoned
            seat.watched = counts and has_spare and self.early_ends < 3
            seat.carried_ms = min(ms, limit * 3 // 4) if counts and (has_spare or is_early) else 0
            reach("replacement: silence carried", seat.carried_ms)

    # ---- the end of an epoch ----

    def end_epoch(self, rounds, windows, score_sums, seen, last_seen, silence):
        silent = [i for i, seat in enumerate(self.seats) if seat.watched and silence[i] >= self.settings["replace_ms"]]
        replaced = self.choose_replaced(silent)
        duration = settings.epoch_duration(self.settings, self.agreed_ms - self.epoch_began_ms, rounds)
        self.ends.append(self.ends[-1] + duration)
        uptimes = [min(10000, 10000 * count // max(1, rounds)) for count in seen]
        live = [count > 0 and last + max(4, min(64, rounds // 8)) > rounds for count, last in zip(seen, last_seen)]
        reach("service: no scored window", windows == 0)
        for i, seat in enumerate(self.seats):
            score = ONE // 4
            if self.running()[i]:
                score = score_sums[i] // windows if windows else ONE * uptimes[i] // 10000
                self.count_absence(seat, live[i], uptimes[i], bool(silent), i in replaced)
            seat.p, seat.q = arithmetic.reputation(seat.p, seat.q, score, seat.penalties, duration,
                                                   self.settings["half_life_ms"])
            seat.penalties = 0
        for seat in self.seats:
            if seat.gravest and self.is_punishable(seat.gravest.epoch) and self.costs_stake(seat.gravest):
                reach("slashing: charged again", self.charge(seat, seat.gravest))
        running = self.units(self.epoch)
        if self.since:
            self.pay_rewards(uptimes)
        elif self.next_settings["economy"]:
            running = self.start_economy()
        self.move_first_punishable()
        self.fix_votes(running, [is_live and i not in silent for i, is_live in enumerate(live)])
        self.watch_members(bool(silent), silence)
        self.epoch += 1
        self.seats_at_start = len(self.seats)
        self.epoch_began_ms = self.agreed_ms
        self.settings = dict(self.next_settings)

    def count_absence(self, seat, is_live, uptime, is_early, is_replaced):
        reach("service: seen, but not live", uptime >= 500 and not is_live)
        reach("service: live, but absent", uptime < 500 and is_live)
        is_absent = is_replaced or not is_live or uptime < 500
        if is_absent and is_early and not is_replaced:
            reach("replacement: other absence not counted")
            return
        seat.absent_epochs = seat.absent_epochs + 1 if is_absent else 0
        if (is_replaced or 0 < self.settings["absent_epochs"] <= seat.absent_epochs) and not seat.jailed_until:
            seat.jailed_for_offence = False
            reach("service: jailed for absence")
            seat.penalties = min(ONE, seat.penalties + ONE // 8)
            seat.jailed_until = self.epoch + 1

    def emit(self):
        (t0, t1), rate, period = self.ends[-2:], self.settings["emission"], self.settings["emission_ms"]
        due = rate * t1 // period - rate * t0 // period
        emission = min(due, MONEY_MAX - self.genesis_money - self.minted)
        reach("emission: remainder carried", emission > rate * (t1 - t0) // period)
        reach("emission: emission_ms changed", emission and period != self.next_settings["emission_ms"])
        reach("emission: ends", emission < due)
        self.minted += emission
        self.pool += emission

    def pay_rewards(self, uptimes):
        self.emit()
        weights = [0 if s.tombstoned else v for s, v in zip(self.seats, self.running())]
        parts = arithmetic.rewards(self.pool, weights, [s.reputation() for s in self.seats], uptimes)
        for seat, reward in zip(self.seats, map(sum, zip(*parts))):
            commission = reward * seat.commission_bps // 10000
            seat.pending += reward - commission
            seat.pending_commission += commission
            self.pool -= reward
        self.balances[DECIDER] += self.pool
        self.treasury += self.pool
        self.pool = 0

    def start_economy(self):
        """Returns the running table in units."""
        reach("start: from grants")
        for seat, has in zip(self.seats, self.running()):
            reach("start: jailed member", seat.jailed_until and seat.granted > has and not seat.standby)
            reach("start: standby with votes", seat.standby and has)
            reach("start: standby above its grant", seat.standby and has > seat.granted)
            reach("start: standby without votes", seat.standby and not has)
            reach("start: votes above the grant", has > seat.granted and not seat.standby)
            reach("start: no grant", not seat.granted)
        self.since = self.epoch + 1
        self.bond_grants(self.running(), self.next_settings["vote_value"])
        return [v * self.next_settings["vote_value"] for v in self.running()]

    def bond_grants(self, table, vote_value):
        for seat, has in zip(self.seats, table):
            seat.bonded = max(seat.kept_votes(has), has) * vote_value
            seat.leaving = seat.bonded - seat.kept_votes(has) * vote_value
            seat.expelled = seat.granted == 0
            seat.granted, seat.standby = 0, False
            self.minted += seat.bonded

    def move_first_punishable(self):
        period, before = self.settings["unbonding_ms"], self.first_punishable
        while (self.first_punishable + 2 <= self.epoch
               and self.ends[self.first_punishable] + period <= self.ends[-1]):
            self.first_punishable += 1
        reach("unbonding: unbonding_ms lowered", self.next_settings["unbonding_ms"] < period and before > 1)
        reach("unbonding: unbonding_ms raised", before > 1 and self.ends[before - 1] + period > self.ends[-1])

    def fix_votes(self, running, live):
        newcomers = [i for i, v in enumerate(running) if v == 0]
        for i in newcomers:
            live[i] = votes.members(running) < 4 and self.seats[i].ready_epoch == self.epoch
        table = self.tables[self.epoch + 1] = votes.next_votes(self.seats, running, live, self.next_settings)
        for i in newcomers if votes.members(running) < 4 else []:
            seat = self.seats[i]
            reach("votes: READY lets a newcomer in", live[i] and table[i] > votes.faulty(table))
            reach("votes: newcomer waits for READY", not live[i] and table[i] < seat.granted + seat.staying())
        for seat, needed in zip(self.seats, table):
            if needed:
                seat.last_used = self.epoch + 1
            amount = min(seat.leaving, seat.bonded - needed)
            if amount <= 0:
                continue
            seat.bonded -= amount
            seat.leaving -= amount
            if len(seat.unbondings) == 32:
                reach("unbonding: 33rd")
                amount += seat.unbondings.pop()[1]
            seat.unbondings.append((self.epoch, amount))

    def summary(self):
        """What the ledger must have after the end of an epoch."""
        held = sum(self.balances.values()) + sum(s.money() for s in self.seats) + self.pool
        assert held + self.burned_fees + self.burned_slashes == self.genesis_money + self.minted, "I1"
        names = ["epoch", "first_punishable", "since", "pool", "minted", "fees", "burned_fees", "burned_slashes",
                 "treasury"]
        return {"totals": {name: getattr(self, name) for name in names} | {"ledger_time": self.ends[-1]},
                "balances": list(self.balances.items()),
                "seats": [vars(s) | {"votes": v} for s, v in zip(self.seats, self.running())]}
