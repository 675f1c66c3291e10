// SPDX-License-Identifier: Apache-2.0

use crate::{fail, require};
use alloc::string::String;
use core::ops::{Add, Mul, Sub};

/// A whole number from 0 to 2^63 - 1. Arithmetic with a result outside fails the call.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Amount(u64);

impl Amount {
    pub const ZERO: Amount = Amount(0);
    pub const MAX: Amount = Amount(i64::MAX as u64);

    pub fn new(value: u64) -> Amount {
        require(value <= Amount::MAX.0, "amount too large");
        Amount(value)
    }

    pub fn get(self) -> u64 {
        self.0
    }

    /// Takes decimal digits, without a sign or leading zeros.
    pub fn from_text(text: impl AsRef<[u8]>) -> Option<Amount> {
        let text = text.as_ref();
        if text.len() > 19 || matches!(text, [] | [b'0', _, ..]) {
            return None;
        }
        let mut value = 0u64;
        for &digit in text {
            // 19 digits cannot wrap 64 bits.
            value = value.wrapping_mul(10).wrapping_add(char::from(digit).to_digit(10)?.into());
        }
        (value <= Amount::MAX.0).then_some(Amount(value))
    }

    pub fn to_text(self) -> String {
        let (mut digits, mut rest, mut start) = ([0; 19], self.0, 0);
        for (i, digit) in digits.iter_mut().enumerate().rev() {
            (*digit, rest, start) = (b'0' + (rest % 10) as u8, rest / 10, i);
            if rest == 0 {
                break;
            }
        }
        // SAFETY: Digits are UTF-8.
        crate::join(&[unsafe {
            core::str::from_utf8_unchecked(digits.get(start..).unwrap_or_default())
        }])
    }

    /// `self * factor / divisor`, rounded down. Only the result must be an amount.
    pub fn mul_div(self, factor: Amount, divisor: Amount) -> Amount {
        require(divisor.0 > 0, "division by 0");
        let result = u128::from(self.0) * u128::from(factor.0) / u128::from(divisor.0);
        Amount::new(result.try_into().unwrap_or(u64::MAX))
    }

    /// The difference, or 0 if `other` is larger.
    pub fn saturating_sub(self, other: Amount) -> Amount {
        Amount(self.0.saturating_sub(other.0))
    }
}

impl Add for Amount {
    type Output = Amount;
    fn add(self, other: Amount) -> Amount {
        Amount::new(self.0.saturating_add(other.0))
    }
}

impl Sub for Amount {
    type Output = Amount;
    fn sub(self, other: Amount) -> Amount {
        Amount(self.0.checked_sub(other.0).unwrap_or_else(|| fail("amount below 0")))
    }
}

impl Mul for Amount {
    type Output = Amount;
    fn mul(self, other: Amount) -> Amount {
        Amount::new(self.0.saturating_mul(other.0))
    }
}
