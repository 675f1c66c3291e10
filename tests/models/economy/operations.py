# SPDX-License-Identifier: Apache-2.0
"""Transactions: their fees, and the operations of docs/spec/stake.md. An operation returns its result."""
import settings
import votes
from arithmetic import MONEY_MAX, ONE
from cases import reach
from state import DECIDER, OFFENCES, SEATS_MAX, Offence, Seat, State

OF_DECIDER = {"settings", "add", "grant", "pardon"}
OF_OWNER = {"bond", "unbond", "withdraw", "unjail", "claim", "commission"}
NEEDS_ECONOMY = {"join", "bond", "unbond", "withdraw", "claim"}


class Ledger(State):
    def __init__(self, genesis):
        super().__init__(genesis)
        self.invitations = {}  # validator: name
        self.used_keys = {seat.validator for seat in self.seats}
        self.offences = set()
        self.allowances = {}  # account: epoch, ledger time, count
        self.jail_periods = {}  # validator: jail_ms at its last offence; only for the cases

    def seat_of(self, validator):
        return next((seat for seat in self.seats if seat.validator == validator), None)

    def execute(self, op, sender, kib, **fields):
        if op != "register" and not self.pay_fee(op, sender, kib, fields):
            return "fee-unpaid"
        if op in OF_DECIDER and sender != DECIDER:
            return "not-operator"
        if op in NEEDS_ECONOMY and not self.since:
            return "no-economy"
        if op in OF_OWNER or op in ("ready", "pardon"):
            seat = fields["seat"] = self.seat_of(fields.pop("validator"))
            if seat is None:
                return "unknown-validator"
            if op != "pardon" and not self.may_send(op, sender, seat):
                return "not-owner"
        return getattr(self, "op_" + op)(sender, **fields) or "ok"

    def seat_of_node(self, sender):
        seat = self.seat_of(sender)
        return seat if seat and seat.first_epoch <= self.epoch else None

    def may_send(self, op, sender, seat):
        return (op in OF_OWNER and sender == seat.owner
                or op in ("unjail", "ready") and self.seat_of_node(sender) is seat
                or op == "claim" and sender == seat.commission_account)

    # ---- fees ----

    def is_protected(self, op, sender, fields):
        if op in OF_DECIDER:
            return sender == DECIDER
        if op in ("evidence", "unjail", "ready") and self.seat_of_node(sender):
            return True
        seat = self.seat_of(fields.get("validator"))
        return op in ("unbond", "withdraw", "claim", "unjail") and seat and self.may_send(op, sender, seat)

    def use_allowance(self, op, sender):
        epoch, since, count = self.allowances.get(sender, (0, 0, 0))
        if epoch != self.epoch or self.now() >= since + 600_000:
            reach("fees: allowance renewed by time", epoch == self.epoch and count >= 32)
            since, count = self.now(), 0
        seat = self.seat_of_node(sender)
        is_member = seat and self.running()[self.seats.index(seat)] and op in ("evidence", "unjail", "ready")
        if count >= 32 + (3 * self.seats_at_start if is_member else 0):
            reach("fees: allowance used up")
            return False
        reach("fees: more allowance for a node", count >= 32)
        self.allowances[sender] = self.epoch, since, count + 1
        return True

    def pay_fee(self, op, sender, kib, fields):
        fee = (self.settings["fee_transaction"] + fields.get("count", 1) * self.settings["fee_operation"]
               + kib * self.settings["fee_kib"])
        if fee == 0:
            return True
        if self.is_protected(op, sender, fields) and self.use_allowance(op, sender):
            reach("fees: protected")
            reach("fees: protected without balance", self.balances[sender] < fee)
            return True
        if self.balances[sender] < fee:
            reach("fees: unpaid")
            return False
        bps = self.settings["burn_bps"]
        burned = (self.fees + fee) * bps // 10000 - self.fees * bps // 10000
        reach("fees: burning carried", burned > fee * bps // 10000)
        self.balances[sender] -= fee
        self.fees += fee
        self.burned_fees += burned
        self.pool += fee - burned
        return True

    # ---- accounts and settings ----

    def op_register(self, sender):
        self.balances[sender] = 0

    def op_put(self, sender, count):
        """`count` operations that only cost their fee."""

    def op_transfer(self, sender, account, amount):
        if amount > self.balances[sender]:
            return "overdraft"
        self.balances[sender] -= amount
        self.balances[account] += amount

    def votes_at_start(self):
        return sum(max(seat.kept_votes(has), has) for seat, has in zip(self.seats, self.running()))

    def op_settings(self, sender, values):
        changed = self.next_settings | values
        if not settings.are_valid(changed) or self.since and not changed["economy"]:
            return "bad-setting"
        if changed["economy"] and not self.since:
            if self.genesis_money + self.votes_at_start() * changed["vote_value"] > MONEY_MAX:
                reach("start: too much money")
                return "bad-setting"
        self.next_settings = changed

    # ---- who gets a seat ----

    def is_name_taken(self, name, is_invited):
        return any(has or seat.first_epoch > self.epoch or (seat.granted or seat.staying()) and not seat.tombstoned
                   or (seat.tombstoned or seat.expelled) and not is_invited
                   for seat, has in zip(self.seats, self.running()) if seat.name == name)

    def free_seat(self, amount):
        if len(self.seats) < SEATS_MAX:
            return len(self.seats)
        candidates = []
        for i, seat in enumerate(self.seats):
            staying = 0 if seat.tombstoned else seat.staying()
            can_be_paid = seat.owner in self.balances or seat.money() == seat.pending_commission
            if not self.is_punishable(seat.last_used) and not seat.granted and staying < max(1, amount) and can_be_paid:
                candidates.append((staying, seat.last_used, i))
        reach("seats: none gives way", not candidates)
        return min(candidates)[2] if candidates else None

    def refuse_profile(self, validator, name, is_invited):
        if self.is_name_taken(name, is_invited):
            return "known-validator"
        if validator in self.used_keys or validator in self.balances:
            return "known-key"

    def take_seat(self, index, validator, name, owner):
        reach("seats: name used again", any(seat.name == name for seat in self.seats))
        if index == len(self.seats):
            self.seats.append(None)
            self.running().append(0)
        else:
            old = self.seats[index]
            reach("seats: gives way")
            reach("seats: gives way with money", old.money())
            for account, amount in ((old.owner, old.money() - old.pending_commission),
                                    (old.commission_account, old.pending_commission)):
                if amount:
                    self.balances[account] += amount
        self.used_keys.add(validator)
        self.seats[index] = Seat(validator, name, owner, self.epoch, owner, first_epoch=self.epoch + 1)
        return self.seats[index]

    def op_join(self, sender, validator, name, amount):
        is_invited = self.invitations.get(validator) == name
        if not (is_invited or sender == DECIDER or self.settings["open_joining"]):
            reach("seats: not invited")
            return "not-invited"
        if amount < self.settings["min_stake"]:
            return "below-minimum"
        if amount > self.balances[sender]:
            return "overdraft"
        if refusal := self.refuse_profile(validator, name, is_invited or sender == DECIDER):
            return refusal
        index = self.free_seat(amount)
        if index is None:
            return "validators-limit"
        reach("seats: joins openly" if self.settings["open_joining"] else
              "seats: joins by invitation" if is_invited else "seats: deciding account joins")
        self.invitations.pop(validator, None)
        self.balances[sender] -= amount
        self.take_seat(index, validator, name, sender).bonded = amount

    def refuse_grant(self, index, amount, standby):
        if amount + sum(seat.granted for i, seat in enumerate(self.seats) if i != index) > MONEY_MAX:
            reach("grant: too many votes")
            return "stake-too-large"
        before = [0 if seat.standby else seat.granted for seat in self.seats] + [0]
        after = list(before)
        after[index] = 0 if standby else amount
        if votes.members(after) < min(4, votes.members(before)):
            reach("grant: too few members")
            return "validators-limit"
        if after[index] > before[index] and votes.members(after) >= 4 and amount > votes.faulty(after):
            reach("grant: above F")
            return "stake-too-large"

    def op_add(self, sender, validator, name, amount):
        if refusal := self.refuse_profile(validator, name, True):
            return refusal
        if self.next_settings["economy"]:
            reach("seats: invited")
            self.invitations[validator] = name
            return None
        index = self.free_seat(0)
        if index is None:
            return "validators-limit"
        if refusal := self.refuse_grant(index, amount, False):
            return refusal
        self.take_seat(index, validator, name, validator).granted = amount

    def op_grant(self, sender, validator, amount, standby):
        seat = self.seat_of(validator)
        if self.next_settings["economy"] and (amount or standby):
            return "economy-on"
        if self.next_settings["economy"] and seat is None and validator in self.invitations:
            reach("seats: invitation ended")
            del self.invitations[validator]
            return None
        if seat is None:
            return "unknown-validator"
        if self.next_settings["economy"]:
            reach("seats: expelled")
            seat.expelled, seat.leaving, seat.granted, seat.standby = self.since > 0, seat.bonded, 0, False
            return None
        if refusal := self.refuse_grant(self.seats.index(seat), amount, standby):
            return refusal
        seat.granted, seat.standby = amount, standby

    def op_ready(self, sender, seat):
        seat.ready_epoch = self.epoch
        seat.answered = True
        epoch, since, count = self.allowances.get(sender, (0, 0, 0))
        seat.answers_all = epoch == self.epoch and self.now() < since + 600_000 and count >= 16

    # ---- money ----

    def op_bond(self, sender, seat, amount):
        if seat.tombstoned:
            return "tombstoned"
        if seat.expelled:
            return "expelled"
        if amount == 0:
            return "zero-amount"
        if amount > self.balances[sender]:
            return "overdraft"
        self.balances[sender] -= amount
        seat.bonded += amount

    def op_unbond(self, sender, seat, amount):
        """An amount of None: all."""
        amount = seat.staying() if amount is None else amount
        if amount == 0:
            return "zero-amount"
        if amount > seat.staying():
            return "not-bonded"
        seat.leaving += amount

    def op_withdraw(self, sender, seat):
        free = sum(amount for last, amount in seat.unbondings if not self.is_punishable(last))
        if free == 0:
            for last, _ in seat.unbondings[:1]:
                reach("unbonding: held by time", last + 2 < self.epoch)
                reach("unbonding: held by epochs", self.ends[last] + self.settings["unbonding_ms"] <= self.ends[-1])
            return "too-early"
        reach("unbonding: withdrawn")
        seat.unbondings = [(last, amount) for last, amount in seat.unbondings if self.is_punishable(last)]
        self.balances[sender] += free

    def pay_commission(self, seat):
        if seat.pending_commission:
            self.balances[seat.commission_account] += seat.pending_commission
            seat.pending_commission = 0

    def op_claim(self, sender, seat):
        own = seat.pending if sender == seat.owner else 0
        if own + seat.pending_commission == 0:
            return "nothing-to-claim"
        self.balances[sender] += own
        seat.pending -= own
        self.pay_commission(seat)

    def op_commission(self, sender, seat, account, amount):
        if amount > 10000:
            return "bad-setting"
        if account not in self.balances:
            return "unknown-receiver"
        if account != seat.commission_account:
            self.pay_commission(seat)
        seat.commission_account, seat.commission_bps = account, amount

    # ---- offences and jail ----

    def op_evidence(self, sender, validator, seat, kind, epoch):
        """Valid signatures of the validator, which has or had that seat."""
        if not self.is_punishable(epoch):
            reach("slashing: evidence too old", epoch < self.epoch)
            return "wrong-epoch"
        table = self.units(epoch)
        if seat >= len(table) or table[seat] == 0:
            return "unknown-validator"
        if (validator, kind, epoch) in self.offences:
            return "known-offence"
        self.offences.add((validator, kind, epoch))
        self.punish(self.seats[seat], Offence(epoch, table[seat], sum(table), kind))

    def punish(self, seat, offence):
        if not self.is_punishable(seat.last_offence):
            reach("slashing: charged begins at 0", seat.charged)
            seat.charged = 0
        seat.last_offence = self.epoch
        seat.jailed_for_offence = True
        seat.penalties = min(ONE, seat.penalties + OFFENCES[offence.kind][1])
        seat.jailed_until = self.epoch + 2
        seat.jailed_until_ms = max(seat.jailed_until_ms, self.now() + self.settings["jail_ms"])
        self.jail_periods[seat.validator] = self.settings["jail_ms"]
        if offence.kind != "statement":
            if self.becomes_gravest(seat, offence):
                seat.gravest = offence
            seat.tombstoned = True
        reach("slashing: before the economy", self.since and not self.costs_stake(offence))
        if self.costs_stake(offence):
            self.charge(seat, offence)

    def becomes_gravest(self, seat, offence):
        old = seat.gravest
        if old is None or not self.is_punishable(old.epoch):
            reach("slashing: unpunishable offence replaced", old)
            return True
        if self.costs_stake(old) != self.costs_stake(offence):
            return self.costs_stake(offence)
        is_graver = offence.votes * offence.base() > old.votes * old.base()
        reach("slashing: graver offence", is_graver)
        return is_graver

    def op_unjail(self, sender, seat):
        if seat.tombstoned:
            return "tombstoned"
        if not seat.jailed_until:
            return "not-jailed"
        by_epochs, by_time = self.epoch < seat.jailed_until, self.now() < seat.jailed_until_ms
        reach("jail: held by time", by_time and not by_epochs)
        if seat.jailed_until_ms:
            reach("jail: held by epochs", by_epochs and not by_time)
            reach("jail: left after an offence", not by_epochs and not by_time)
            reach("jail: jail_ms changed meanwhile",
                  not by_epochs and self.jail_periods[seat.validator] != self.settings["jail_ms"])
        if by_epochs or by_time:
            return "too-early"
        seat.jailed_until = seat.jailed_until_ms = seat.absent_epochs = 0

    def op_pardon(self, sender, seat):
        if not seat.tombstoned and not seat.expelled:
            return "not-jailed"
        reach("seats: expulsion pardoned", seat.expelled)
        reach("seats: tombstone pardoned", seat.tombstoned)
        if seat.tombstoned:
            seat.jailed_until, seat.jailed_until_ms = self.epoch, 0
        seat.tombstoned = seat.expelled = False
