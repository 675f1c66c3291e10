# SPDX-License-Identifier: Apache-2.0
"""Random histories. A line is a genesis, a transaction with its result, or the end of an epoch with the
state after it. The seed chooses a theme, which makes some rare cases likely."""
import random

import settings
from arithmetic import MONEY_MAX, ONE
from operations import Ledger
from state import DECIDER, OFFENCES, SEATS_MAX

EPOCHS = 40
BANK, USERS = 1001, [1002, 1003, 1004]
# money: nothing special; grants: the economy starts late or never; small: fewer than four members; offences:
# many of them; fees: senders use up their allowance; crowd: all seats are taken; rich: money is near its limit;
# patient: unbondings pile up.
THEMES = ["money", "grants", "small", "offences", "fees", "money", "grants", "crowd", "rich", "patient"]

# The size of a transaction with ML-DSA-65, rounded up; the ledger's side asserts it. All others have 4 KiB.
KIB = {"register": 6, "add": 8, "join": 11, "evidence": 11}


class Dice:
    """Uses only random(), the one method whose sequence is the same in all versions of Python."""

    def __init__(self, seed):
        self.random = random.Random(seed).random

    def chance(self, probability):
        return self.random() < probability

    def between(self, least, greatest):
        return least + int(self.random() * (1 << 53)) * (greatest - least + 1) // (1 << 53)

    def pick(self, *choices):
        return choices[self.between(0, len(choices) - 1)]


class History(Dice):
    def __init__(self, seed, write):
        super().__init__(seed)
        self.write = write
        self.theme = THEMES[seed % len(THEMES)]
        self.scale = self.pick(1, 10) if self.theme == "crowd" else self.pick(1, 1, 1000, 10 ** 6, 1 << 40)
        self.last_validator = 200
        self.down = set()  # validators
        genesis = self.genesis()
        self.ledger = Ledger(genesis)
        write({"op": "genesis", "seed": seed, "decider": DECIDER} | genesis)

    # ---- settings ----

    def setting(self, name):
        scale = self.scale
        return self.pick(*{
            "epoch_ms": (10_000, 30_000, 600_000),
            "epoch_rounds": (8, 100, 3000),
            "round_delay_us": (500, 25_000, 33_333),
            "idle_delay_us": (33_333, 200_000, 1_000_000),
            "vote_value": (1, 3, 1000),
            "min_stake": (1, 1, scale, 9 * scale, 11 * scale, 30 * scale),
            "committee_max": (4, 5, 6, 128),
            "slash_cap_bps": (3000, 5000, 10_000),
            "replace_ms": (0, 1000, 3001, 30_000),
            "absent_epochs": (0, 1, 2, 4),
            "emission": (0, 1, 7, scale),
            "burn_bps": (0, 1, 3333, 5000, 10_000),
            "fee_transaction": (0, 1, 7),
            "fee_operation": (0, 1, 3),
            "fee_kib": (0, 0, 1),
            "open_joining": (0, 1),
            "unbonding_ms": (5000, 20_000, 60_000, 1_500_000),
            "jail_ms": (1, 10_000, 50_000, 2_000_000),
            "half_life_ms": (1000, 77_777, 3_000_000),
            "emission_ms": (1000, 7001, 600_000),
        }[name])

    def genesis(self):
        theme = self.theme
        economy = theme != "grants" and self.chance({"small": 0.4, "crowd": 0.6, "rich": 0.2}.get(theme, 0.9))
        values = {name: self.setting(name) for name in settings.TABLE
                  if name != "economy" and (economy or not name.startswith("fee"))
                  and (name.startswith(("epoch", "round", "idle")) or self.chance(0.75))}
        values["economy"] = int(economy)
        values |= {
            "fees": {"fee_transaction": 3 * economy, "epoch_ms": 600_000},
            "offences": {"unbonding_ms": self.pick(5000, 20_000)},
            "crowd": {"committee_max": 5, "min_stake": 1, "open_joining": 1, "unbonding_ms": 5000, "vote_value": 1},
            "rich": {"emission": 1 << 48, "emission_ms": self.pick(1, 1000), "vote_value": 1},
            "patient": {"unbonding_ms": settings.YEAR},
        }.get(theme, {})
        members = self.pick(1, 1, 2, 3) if theme == "small" else self.pick(4, 4, 5, 7, 10)
        votes = [self.scale * self.between(9, 10) for _ in range(members)]
        if self.chance(0.6 if theme == "small" else 0.15):
            votes = [1] * members
        if members == 4 and max(votes) > (sum(votes) - 1) // 3:
            votes = votes[:1] * 4
        balances = [(account, self.pick(0, 5, 50, 50) * self.scale) for account in [*range(members), *USERS]]
        balances.append((DECIDER, self.pick(0, 100) * self.scale))
        balances.append((BANK, MONEY_MAX - (self.scale << 14) if theme == "rich" else 10 ** 4 * self.scale))
        return {"time": 1000, "votes": votes, "balances": balances, "settings": values}

    def change_settings(self):
        name = self.pick(*settings.TABLE, "unbonding_ms", "jail_ms", "min_stake", "emission_ms")
        if name == "economy":
            values = {name: self.pick(0, 1)}
        elif self.chance(0.1):
            values = {name: self.pick(max(0, settings.TABLE[name][0] - 1), settings.TABLE[name][1] + 1)}
        else:
            values = {name: self.setting(name)}
        if (self.theme, name) not in (("patient", "unbonding_ms"), ("crowd", "committee_max")):
            self.send("settings", self.decider(), values=values)

    def start_economy(self):
        ledger = self.ledger
        most = (MONEY_MAX - ledger.genesis_money) // ledger.votes_at_start()
        if most < 1 << 32 and self.chance(0.7):
            self.send("settings", DECIDER, values={"vote_value": most + 1})
            self.send("settings", DECIDER, values={"economy": 1})
            self.send("settings", DECIDER, values={"vote_value": most})
        if self.chance(0.3):
            self.send("grant", DECIDER, validator=self.seat().validator, amount=self.scale, standby=True)
        self.send("settings", DECIDER, values={"economy": 1})
        self.pick(self.grant, self.add)()

    # ---- transactions ----

    def send(self, op, sender, **fields):
        ledger = self.ledger
        if sender not in ledger.balances and op != "register":
            self.send("register", sender)
        line = {"op": op, "sender": sender, "kib": KIB.get(op, 4)} | fields
        result = ledger.execute(**line)
        self.write(line | {"time": ledger.agreed_ms, "result": result, "balance": ledger.balances[sender]})

    def amount(self):
        return self.pick(0, 1, self.scale, 10 * self.scale, self.between(1, 12 * self.scale),
                         self.between(1, 40 * self.scale))

    def account(self):
        return self.pick(*self.ledger.balances)

    def decider(self):
        return DECIDER if self.chance(0.97) else BANK

    def seat(self, preferred=lambda seat: True):
        seats = [seat for seat in self.ledger.seats if preferred(seat)]
        return self.pick(*(seats if seats and self.chance(0.9) else self.ledger.seats))

    def send_for(self, seat, op, **fields):
        """Mostly from an account that may send it."""
        usual = {"claim": seat.commission_account, "unjail": seat.validator, "ready": seat.validator}
        sender = self.pick(seat.owner, usual.get(op, seat.owner)) if self.chance(0.95) else self.account()
        self.send(op, sender, validator=seat.validator if self.chance(0.98) else 999, **fields)

    def profile(self):
        self.last_validator += 1
        validator = self.last_validator if self.chance(0.95) else self.pick(*sorted(self.ledger.used_keys), BANK)
        name = self.last_validator if self.chance(0.8) else self.seat(lambda seat: not seat.staying()).name
        return {"validator": validator, "name": name}

    def add(self):
        self.send("add", self.decider(), amount=self.pick(1, self.scale, 9 * self.scale, self.amount()),
                  **self.profile())

    def join(self):
        profile = self.profile()
        if self.ledger.invitations and self.chance(0.7):
            validator, name = self.pick(*self.ledger.invitations.items())
            profile = {"validator": validator, "name": name if self.chance(0.9) else profile["name"]}
        self.send("join", self.pick(BANK, BANK, DECIDER, *USERS), amount=self.amount(), **profile)

    def grant(self):
        validator = self.pick(self.seat().validator, self.seat().validator, *list(self.ledger.invitations)[:1])
        amount = self.pick(0, self.amount(), 9 * self.scale)
        if self.chance(0.04):
            others = sum(seat.granted for seat in self.ledger.seats if seat.validator != validator)
            amount = min(MONEY_MAX, MONEY_MAX - others + self.pick(0, 1, 1))
        self.send("grant", self.decider(), validator=validator, amount=amount,
                  standby=amount > 0 and self.chance(0.4))

    def accuse(self):
        ledger = self.ledger
        seat = self.seat(lambda seat: seat.last_offence) if self.chance(0.4) else self.seat()
        self.send("evidence", self.pick(BANK, self.seat().validator), validator=seat.validator,
                  seat=ledger.seats.index(seat), kind=self.pick("statement", *OFFENCES),
                  epoch=max(1, ledger.epoch - self.pick(-1, 0, 0, 1, 1, 1, 2, 3, 4)))

    def unjail(self):
        seat = self.seat(lambda seat: seat.jailed_until and not seat.tombstoned)
        until = seat.jailed_until_ms - self.ledger.now()
        if 0 < until < 100_000 and self.chance(0.3):
            self.ledger.agreed_ms += until - self.pick(0, 1)
        self.send_for(seat, "unjail")

    def exhaust_allowance(self):
        seat = self.seat()
        op, sender = self.pick(("withdraw", seat.owner), ("unjail", seat.validator), ("ready", seat.validator),
                               ("pardon", DECIDER))
        for _ in range(self.pick(34, 34 + 3 * len(self.ledger.seats))):
            self.send(op, sender, validator=seat.validator)
        self.ledger.agreed_ms += self.pick(0, 599_999, 600_000)
        self.send(op, sender, validator=seat.validator)

    def fill_seats(self):
        ledger = self.ledger
        for _ in range(SEATS_MAX - len(ledger.seats)):
            self.last_validator += 1
            profile = {"validator": self.last_validator, "name": self.last_validator}
            if ledger.since:
                self.send("join", BANK, amount=self.between(1, 3 * self.scale), **profile)
            else:
                self.send("add", DECIDER, amount=1, **profile)
                self.send("grant", DECIDER, validator=self.last_validator, amount=0, standby=False)

    def actions(self):
        """Each with its weight."""
        theme, money = self.theme, 4 if self.ledger.since else 0.2
        return [
            (money, lambda: self.send_for(self.seat(), "bond", amount=self.amount())),
            (money, lambda: self.send_for(self.seat(), "unbond", amount=self.amount() // 2)),
            (money / 6, lambda: self.send_for(self.seat(), "unbond", amount=None)),
            (money, lambda: self.send_for(self.seat(lambda seat: seat.unbondings), "withdraw")),
            (money / 2, lambda: self.send_for(self.seat(), "claim")),
            (money / 2, lambda: self.send("put", self.account(), count=self.between(1, 5))),
            (money / 2, lambda: self.send("transfer", BANK, account=self.seat_owner(), amount=1 + self.amount())),
            (money * {"crowd": 3, "small": 0.2}.get(theme, 0.4), self.join),
            (1, lambda: self.send_for(self.seat(), "commission", account=self.pick(999, *USERS),
                                      amount=self.between(0, 11_000))),
            ({"small": 0.5, "crowd": 4}.get(theme, 1), self.add),
            (1 if self.ledger.since else 4, self.grant),
            (5 if theme == "offences" else 0.7, self.accuse),
            (4, self.unjail),
            (2, lambda: self.send("pardon", self.decider(),
                                  validator=self.seat(lambda seat: seat.tombstoned or seat.expelled).validator)),
            (0.5, lambda: self.send_for(self.seat(), "ready")),
            (3, self.change_settings),
            (0.7 if theme == "fees" else 0, self.exhaust_allowance),
        ]

    def seat_owner(self):
        owner = self.seat().owner
        return owner if owner in self.ledger.balances and owner != BANK else USERS[0]

    def act(self):
        actions = self.actions()
        point = self.random() * sum(weight for weight, _ in actions)
        for weight, action in actions:
            point -= weight
            if point < 0:
                action()
                return

    # ---- epochs ----

    def service(self, seat, rounds):
        """The rounds in which a member was seen, and the last of them."""
        if self.chance(0.25 if seat.validator in self.down else 0.03):
            self.down ^= {seat.validator}
        if seat.validator not in self.down:
            return rounds - self.pick(0, 0, rounds // 100, self.between(0, rounds // 10)), rounds
        edge = rounds - max(4, min(64, rounds // 8))
        last = max(0, self.pick(0, 0, edge, edge + 1, rounds, self.between(0, rounds)))
        return min(last, self.pick(1, rounds // 20, rounds // 20 + 1, rounds // 2, rounds) or 1), last

    def send_readies(self, chance):
        for seat, has in list(zip(self.ledger.seats, self.ledger.running()))[:16]:
            if not has and self.chance(chance):
                self.send("ready", seat.validator, validator=seat.validator)

    def silence(self):
        """By seat. If one of them ends the epoch, there is an alarm, and some standbys answer it."""
        ledger, limit = self.ledger, self.ledger.settings["replace_ms"]
        silence = [self.pick(0, max(0, limit - 1), limit, limit) if has and seat.validator in self.down else 0
                   for seat, has in zip(ledger.seats, ledger.running())]
        if any(seat.watched and ms == limit for seat, ms in zip(ledger.seats, silence)):
            self.send_readies(0.3)
            ledger.raise_alarm()
            self.write({"op": "alarm"})
            self.send_readies(0.4)
        return silence

    def end_epoch(self):
        ledger = self.ledger
        rounds = self.pick(self.between(1, 40), 100, self.between(8, 3000))
        windows = self.pick(0, 1, self.between(1, 30))
        service = [self.service(seat, rounds) if has else (0, 0) for seat, has in zip(ledger.seats, ledger.running())]
        counts = {"rounds": rounds, "windows": windows, "silence": self.silence(),
                  "score_sums": [self.between(9, 10) * ONE * windows * seen // (10 * rounds) for seen, _ in service],
                  "seen": [seen for seen, _ in service], "last_seen": [last for _, last in service]}
        ledger.end_epoch(**counts)
        self.write({"op": "end", "time": ledger.agreed_ms} | counts | {"state": ledger.summary()})

    def follow_theme(self):
        ledger = self.ledger
        if self.theme == "crowd" and ledger.epoch == 2:
            self.fill_seats()
        if self.theme == "small":
            if ledger.epoch % 4 == 1:
                (self.join if ledger.since else self.add)()
            for seat, has in zip(ledger.seats, ledger.running()):
                if not has and self.chance(0.5):
                    self.send("ready", seat.validator, validator=seat.validator)
        if self.theme == "offences" and self.chance(0.2):
            for seat in self.seat(), self.seat():
                self.send("evidence", BANK, validator=seat.validator, seat=ledger.seats.index(seat),
                          kind="equivocation", epoch=ledger.epoch)
        if self.theme == "patient":
            self.send("bond", 0, validator=0, amount=1)
            self.send("unbond", 0, validator=0, amount=1)
        if ledger.epoch == ledger.since > 1:
            self.accuse()

    def run_epoch(self):
        ledger = self.ledger
        idle, most = settings.idle_epoch_ms(ledger.settings), settings.epoch_ms_max(ledger.settings)
        duration = self.pick(0, 1, idle, idle, 10_000, self.between(1, idle), self.between(1, idle),
                             self.pick(most, most + 1, 1000 * most))
        end = ledger.agreed_ms + duration
        self.follow_theme()
        for _ in range(self.between(0, 10)):
            ledger.agreed_ms += self.between(0, max(0, end - ledger.agreed_ms) // 2)
            self.act()
        if not ledger.since and self.chance(0.15 if self.theme == "rich" else 0.04):
            self.start_economy()
        ledger.agreed_ms = max(ledger.agreed_ms, end)
        self.end_epoch()

    def run(self):
        for _ in range(EPOCHS // 3 if self.theme == "crowd" else EPOCHS):
            self.run_epoch()
