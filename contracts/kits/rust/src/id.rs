// SPDX-License-Identifier: Apache-2.0

use alloc::string::String;

/// The id of an account, group, contract or transaction, or a hash.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
#[repr(transparent)]
pub struct Id(pub [u8; 32]);

pub(crate) fn hex_digit(value: u8) -> u8 {
    b"0123456789abcdef"[usize::from(value & 15)]
}

pub(crate) fn hex_value(digit: u8) -> Option<u8> {
    char::from(digit).to_digit(16).map(|value| value as u8)
}

// Eight digits are converted in one word, which takes a third of the fuel.
const ONES: u64 = 0x0101_0101_0101_0101;
const LOW_HALVES: u64 = 0x000f_000f_000f_000f;

/// The digit for the value in each byte.
fn digits_of(values: u64) -> u64 {
    let letters = values.wrapping_add(6 * ONES) >> 4 & ONES;
    values.wrapping_add(u64::from(b'0') * ONES).wrapping_add(letters * u64::from(b'a' - b'0' - 10))
}

fn to_digits(bytes: [u8; 4]) -> [u8; 8] {
    let word = u64::from(u32::from_le_bytes(bytes));
    let word = (word | word << 16) & 0x0000_ffff_0000_ffff;
    let word = (word | word << 8) & 0x00ff_00ff_00ff_00ff;
    digits_of(word >> 4 & LOW_HALVES | (word & LOW_HALVES) << 8).to_le_bytes()
}

/// They are digits if their values give them again, in lower case.
fn from_digits(digits: [u8; 8]) -> Option<[u8; 4]> {
    let digits = u64::from_le_bytes(digits);
    let letters = digits >> 6 & ONES;
    let values = ((digits & (15 * ONES)) + 9 * letters) & (15 * ONES);
    let word = (values & LOW_HALVES) << 4 | values >> 8 & LOW_HALVES;
    let word = (word | word >> 8) & 0x0000_ffff_0000_ffff;
    (digits_of(values) == digits | letters << 5)
        .then_some(((word | word >> 16) as u32).to_le_bytes())
}

impl Id {
    pub const ZERO: Id = Id([0; 32]);

    /// Takes 64 hexadecimal digits of both cases.
    pub fn from_hex(text: impl AsRef<[u8]>) -> Option<Id> {
        let text: &[u8; 64] = text.as_ref().try_into().ok()?;
        let mut id = Id::ZERO;
        for i in 0..8 {
            let four = from_digits(*text[8 * i..].first_chunk()?)?;
            *id.0[4 * i..].first_chunk_mut()? = four;
        }
        Some(id)
    }

    /// 64 lower-case digits.
    pub fn to_hex(&self) -> String {
        let mut digits = [[0; 8]; 8];
        for (i, eight) in digits.iter_mut().enumerate() {
            *eight = to_digits(*self.0[4 * i..].first_chunk().unwrap_or(&[0; 4]));
        }
        // SAFETY: Digits are UTF-8.
        crate::join(&[unsafe { core::str::from_utf8_unchecked(digits.as_flattened()) }])
    }
}
