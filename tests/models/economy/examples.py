# SPDX-License-Identifier: Apache-2.0
"""The model must reproduce the examples of docs/spec/economy.md."""
import votes
from arithmetic import ONE, exp2neg, reputation, rewards, slash_bps
from state import Seat


def check_reputation():
    assert [exp2neg(e, 1000) for e in (0, 50, 250, 500, 1000, 3321, 31999, 32000)] == [
        4294967296, 4148664944, 3611622603, 3037000500, 2147483648, 429773116, 1, 0]
    p, q = ONE // 4, 0
    for expected in (1289457657, 1490727646, 1678519186, 1853734888, 2017216919):
        p, q = reputation(p, q, ONE, 0, 300, 3000)
        assert p - q == expected
    assert reputation(p, q, 0, ONE // 2, 300, 3000) == (1882129937, ONE // 2)


def check_votes():
    for running, down, goals, expected in (
            ([10] * 4, [], [510, 10, 10, 10], [14, 10, 10, 10]),
            ([100] * 4, [], [100, 100, 100, 0], [100, 100, 100, 1]),
            ([100, 100, 149, 100, 100], [], [100, 100, 500, 100, 0], [100, 100, 149, 100, 0]),
            ([100] * 5 + [0], [], [100] * 4 + [0, 90], [100] * 4 + [0, 90]),
            ([1, 1, 1, 1, 0], [3], [1, 1, 1, 0, 1], [1, 1, 1, 0, 1]),
            ([1] * 7, [5, 6], [0] + [1] * 6, [1] * 7)):
        seats = [Seat(i, i, i, 1, i, granted=goal) for i, goal in enumerate(goals)]
        live = [has > 0 and i not in down for i, has in enumerate(running)]
        assert votes.next_votes(seats, running, live, {"economy": 0}) == expected


def check_money():
    assert [slash_bps(1000, others, 100, 3000) for others in (1, 5, 10, 34)] == [1000, 1500, 3000, 3000]
    assert rewards(1000, [100] * 4, [ONE] * 4, [10000] * 4) == ([135] * 4, [90] * 4, [25] * 4)
    assert rewards(7, [1] * 3, [ONE] * 3, [10000] * 3) == ([2, 1, 1], [1] * 3, [0] * 3)
    assert rewards(100, [5, 3, 2], [ONE // 4, 3 * ONE // 4, ONE // 2], [9000] * 3) == (
        [15, 27, 12], [18, 11, 7], [0] * 3)
    assert rewards(100, [5, 3, 2], [0] * 3, [9000] * 3) == ([27, 16, 11], [18, 11, 7], [0] * 3)
    assert rewards(100, [5, 3, 2], [ONE] * 3, [0] * 3) == ([0] * 3,) * 3


def check():
    check_reputation()
    check_votes()
    check_money()
