# SPDX-License-Identifier: Apache-2.0
"""docs/reference/settings.md and ledger time, as far as the economy depends on them."""
from cases import reach

YEAR = 366 * 24 * 3600 * 1000

# name: least, greatest, default. None: the genesis names it, or DEFAULT_EPOCHS has it.
TABLE = {
    "epoch_ms": (10_000, 604_800_000, None),
    "epoch_rounds": (8, 1 << 30, None),  # 0 is left out
    "round_delay_us": (500, 10_000_000, None),
    "idle_delay_us": (1000, 60_000_000, None),
    "replace_ms": (0, 3_600_000, 30_000),
    "economy": (0, 1, 0),
    "vote_value": (1, 1 << 32, 1),
    "min_stake": (1, 1 << 62, 1),
    "committee_max": (4, 128, 128),
    "slash_cap_bps": (3000, 10_000, 3000),
    "absent_epochs": (0, 1000, 4),
    "emission": (0, 1 << 48, 0),
    "burn_bps": (0, 10_000, 0),
    "fee_transaction": (0, 1 << 32, 0),
    "fee_operation": (0, 1 << 32, 0),
    "fee_kib": (0, 1 << 32, 0),
    "open_joining": (0, 1, 0),
    "unbonding_ms": (5000, YEAR, None),
    "jail_ms": (1, YEAR, None),
    "half_life_ms": (1000, YEAR, 6 * 3600 * 1000),
    "emission_ms": (1, YEAR, None),
}
DEFAULT_EPOCHS = {"unbonding_ms": 504, "jail_ms": 1, "emission_ms": 1}


def idle_epoch_ms(settings):
    return min(settings["epoch_ms"], settings["epoch_rounds"] * settings["idle_delay_us"] // 1000)


def with_defaults(genesis):
    settings = {name: default for name, (_, _, default) in TABLE.items()}
    for name, epochs in DEFAULT_EPOCHS.items():
        settings[name] = max(TABLE[name][0], epochs * idle_epoch_ms(genesis))
    return settings | genesis


def are_valid(settings):
    has_fees = settings["fee_transaction"] or settings["fee_operation"] or settings["fee_kib"]
    return (all(least <= settings[name] <= greatest for name, (least, greatest, _) in TABLE.items())
            and not 0 < settings["replace_ms"] < 1000
            and settings["idle_delay_us"] >= settings["round_delay_us"]
            and (settings["economy"] or not has_fees))


def epoch_ms_max(settings):
    return 2 * (settings["epoch_ms"] + 8 * settings["idle_delay_us"] // 1000)


def epoch_duration(settings, agreed_ms, rounds):
    """The ledger time for which an epoch counts that took `agreed_ms`."""
    reach("time: standing clock", agreed_ms == 0)
    reach("time: busy epoch", 0 < agreed_ms < idle_epoch_ms(settings))
    reach("time: idle epoch", idle_epoch_ms(settings) <= agreed_ms <= epoch_ms_max(settings))
    reach("time: outage", agreed_ms > epoch_ms_max(settings))
    return min(epoch_ms_max(settings), agreed_ms or rounds * settings["round_delay_us"] // 1000)
