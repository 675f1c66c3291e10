# SPDX-License-Identifier: Apache-2.0
"""The checker accepts and refuses the textbook histories."""
import math
import unittest

from .checker import Call, is_linearizable


def write(value: str | None, began: int, ended: float) -> Call:
    return Call("writer", True, value, began, ended)


def read(value: str | None, began: int, ended: int) -> Call:
    return Call("reader", False, value, began, ended)


class Checker(unittest.TestCase):
    def test_a_concurrent_read_may_see_either_value(self) -> None:
        self.assertTrue(is_linearizable([write("a", 0, 9), read(None, 1, 2), read("a", 3, 4)]))

    def test_concurrent_writes_have_either_order(self) -> None:
        for last in "a", "b":
            self.assertTrue(is_linearizable([write("a", 0, 2), write("b", 1, 3), read(last, 4, 5)]))

    def test_a_read_sees_an_earlier_write(self) -> None:
        self.assertFalse(is_linearizable([write("a", 0, 1), read(None, 2, 3)]))
        self.assertFalse(is_linearizable([write("a", 0, 1), write(None, 2, 3), read("a", 4, 5)]))

    def test_a_read_sees_what_an_earlier_read_has_seen(self) -> None:
        self.assertFalse(is_linearizable([write("a", 0, 9), read("a", 1, 2), read(None, 3, 4)]))

    def test_a_read_sees_no_later_write(self) -> None:
        self.assertFalse(is_linearizable([read("a", 0, 1), write("a", 2, 3)]))

    def test_a_write_without_an_outcome_may_take_effect_late(self) -> None:
        self.assertTrue(is_linearizable([write("a", 0, math.inf), read(None, 1, 2), read("a", 3, 4)]))

    def test_many_writes_without_an_outcome_do_not_prevent_a_verdict(self) -> None:
        unknown = [write(str(number), number, math.inf) for number in range(60)]
        self.assertTrue(is_linearizable([*unknown, read(None, 60, 61), read("7", 62, 63)]))
        self.assertFalse(is_linearizable([*unknown, read("7", 60, 61), read(None, 62, 63)]))
