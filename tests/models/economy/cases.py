# SPDX-License-Identifier: Apache-2.0
"""The cases that the histories must reach, and how often they did."""

CASES = {
    "time": ["idle epoch", "busy epoch", "outage", "standing clock"],
    "service": ["seen, but not live", "live, but absent", "no scored window", "jailed for absence"],
    "target": ["capped", "member keeps one vote", "standby replaces", "committee is full",
               "member within 80 % of min_stake", "min_stake waived", "large member waits"],
    "votes": ["target follows", "held back by the live quorum", "step 1", "step 2", "step 3", "step 4",
              "multiplied", "no step", "READY lets a newcomer in", "newcomer waits for READY"],
    "replacement": ["replaced", "no standby is ready", "READY before the alarm", "other absence not counted",
                    "third early end", "silence carried"],
    "seats": ["invited", "invitation ended", "joins by invitation", "joins openly", "deciding account joins",
              "not invited", "expelled", "expulsion pardoned", "tombstone pardoned", "name used again",
              "gives way", "gives way with money", "none gives way"],
    "grant": ["too few members", "above F", "too many votes"],
    "start": ["from grants", "jailed member", "standby with votes", "standby without votes",
              "standby above its grant", "votes above the grant", "no grant", "too much money"],
    "emission": ["remainder carried", "emission_ms changed", "ends"],
    "unbonding": ["withdrawn", "held by time", "held by epochs", "unbonding_ms lowered", "unbonding_ms raised",
                  "33rd"],
    "jail": ["left after an offence", "held by time", "held by epochs", "jail_ms changed meanwhile"],
    "slashing": ["evidence too old", "before the economy", "from an unbonding", "charged again",
                 "charged begins at 0", "graver offence", "unpunishable offence replaced"],
    "fees": ["unpaid", "burning carried", "protected", "protected without balance", "allowance used up",
             "allowance renewed by time", "more allowance for a node"],
}

counts = {f"{group}: {name}": 0 for group, names in CASES.items() for name in names}


def reach(case, condition=True):
    counts[case] += bool(condition)
