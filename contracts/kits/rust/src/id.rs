// SPDX-License-Identifier: Apache-2.0

use alloc::string::String;

/// The id of an account, group, contract or transaction, or a hash.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
#[repr(transparent)]
pub struct Id(pub [u8; 32]);

pub(crate) fn hex_digit(value: u8) -> char {
    char::from(b"0123456789abcdef"[usize::from(value & 15)] & 0x7f)
}

pub(crate) fn hex_value(digit: u8) -> Option<u8> {
    char::from(digit).to_digit(16).map(|value| value as u8)
}

impl Id {
    pub const ZERO: Id = Id([0; 32]);

    /// Takes 64 hexadecimal digits of both cases.
    pub fn from_hex(text: impl AsRef<[u8]>) -> Option<Id> {
        let text: &[u8; 64] = text.as_ref().try_into().ok()?;
        let mut id = Id::ZERO;
        for (i, byte) in id.0.iter_mut().enumerate() {
            *byte = hex_value(text[2 * i])? << 4 | hex_value(text[2 * i + 1])?;
        }
        Some(id)
    }

    /// 64 lower-case digits.
    pub fn to_hex(&self) -> String {
        let mut text = String::with_capacity(64);
        for byte in &self.0 {
            text.push(hex_digit(byte >> 4));
            text.push(hex_digit(byte & 15));
        }
        text
    }
}
