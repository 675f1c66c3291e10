# SPDX-License-Identifier: Apache-2.0
"""The formulas of docs/spec/economy.md: Reputation, Rewards, and How much."""
from decimal import Context, Decimal

ONE = 1 << 32
MONEY_MAX = (1 << 63) - 1
TABLE = [round(Context(prec=40).power(2, 32 - Decimal(i) / 64)) for i in range(64)]


def exp2neg(e, h):
    """ONE x 2^(-e/h)."""
    n = e // h
    if n >= 32:
        return 0
    f = ((e - n * h) << 32) // h
    i, r = f >> 26, f & ((1 << 26) - 1)
    t = 0x3D7F7BFF - (r * 0x0E35846C >> 32)
    t = 0xB17217F8 - (r * t >> 32)
    t = ONE - (r * t >> 32)
    return ((TABLE[i] * t + (1 << 31)) >> 32) >> n


def reputation(p, q, score, penalties, duration, half_life):
    """(p, q) after an epoch."""
    decay = exp2neg(duration, half_life)
    p = score + ((p - score) * decay >> 32) if p >= score else score - ((score - p) * decay >> 32)
    return p, min(ONE, (q * exp2neg(duration, 10 * half_life) >> 32) + penalties)


def share(amount, weights):
    """Splits an amount by largest remainder. If all weights are 0, nobody gets anything."""
    shift = max(0, sum(weights).bit_length() - 63)
    weights = [w >> shift for w in weights]
    total = sum(weights)
    if total == 0:
        return weights
    parts = [amount * w // total for w in weights]
    order = sorted(range(len(weights)), key=lambda i: (-(amount * weights[i] % total), i))
    for i in order[:amount - sum(parts)]:
        parts[i] += 1
    return parts


def rewards(pool, votes, reputations, uptimes):
    """The lists a, b and c. `votes` is 0 for a tombstoned validator."""
    bonus = pool * 1000 // 10000
    by_reputation = (pool - bonus) * 6000 // 10000
    eligible = [v if uptime >= 5000 else 0 for v, uptime in zip(votes, uptimes)]
    weights = [v * (r >> 16) for v, r in zip(eligible, reputations)]
    return (share(by_reputation, weights if any(weights) else eligible),
            share(pool - bonus - by_reputation, eligible),
            share(bonus, [v if uptime >= 9900 else 0 for v, uptime in zip(votes, uptimes)]))


def slash_bps(base, others, total, cap):
    return min(cap, max(base, 30000 * others // total))
