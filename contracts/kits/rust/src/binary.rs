// SPDX-License-Identifier: Apache-2.0
//! Typed records. Their bytes are a version and then the fields in order, without names.

use crate::{fail, require, Amount, Id};
use alloc::{string::String, vec::Vec};

const MALFORMED: &str = "a record does not fit its type";

/// What can be a field of a record. [`binary!`](crate::binary!) implements it for a struct.
pub trait Binary: Sized {
    fn encode(&self, bytes: &mut Vec<u8>);
    /// Takes its bytes from the front. The call fails if they are malformed.
    fn decode(bytes: &mut &[u8]) -> Self;
}

/// What can be a whole record. [`version!`](crate::version!) implements it.
pub trait Versioned: Binary {
    const VERSION: u8;

    /// Converts a whole record that does not begin with `VERSION`.
    fn from_other(_record: &[u8]) -> Self {
        fail("a record has an unknown version")
    }

    fn from_record(record: &[u8]) -> Self {
        match record.split_first() {
            Some((&version, mut fields)) if version == Self::VERSION => {
                let value = Self::decode(&mut fields);
                require(fields.is_empty(), MALFORMED);
                value
            }
            _ => Self::from_other(record),
        }
    }

    fn to_record(&self) -> Vec<u8> {
        let mut record = Vec::with_capacity(1024);
        record.push(Self::VERSION);
        self.encode(&mut record);
        record
    }
}

/// Stores all fields of a struct, in this order: `binary!(Deal { seller, amount });`
#[macro_export]
macro_rules! binary {
    ($type:ident { $($field:ident),+ $(,)? }) => {
        impl $crate::Binary for $type {
            fn encode(&self, bytes: &mut $crate::for_macros::Vec<u8>) {
                $($crate::Binary::encode(&self.$field, bytes);)+
            }

            fn decode(bytes: &mut &[u8]) -> Self {
                $type { $($field: $crate::Binary::decode(bytes)),+ }
            }
        }
    };
}

/// `version!(Deal = 1);` makes a type a record. `version!(Deal = 2, from Deal1);` also reads all
/// that `Deal1` reads, and converts it by `From<Deal1>`.
#[macro_export]
macro_rules! version {
    ($type:ident = $version:literal $(, from $older:ty)?) => {
        impl $crate::Versioned for $type {
            const VERSION: u8 = $version;

            $(fn from_other(record: &[u8]) -> Self {
                const _: () = assert!(<$older as $crate::Versioned>::VERSION < $version);
                <$older as $crate::Versioned>::from_record(record).into()
            })?
        }
    };
}

#[inline(never)]
fn take<'a>(bytes: &mut &'a [u8], count: usize) -> &'a [u8] {
    let Some((taken, rest)) = bytes.split_at_checked(count) else { fail(MALFORMED) };
    *bytes = rest;
    taken
}

fn encode_count(count: usize, bytes: &mut Vec<u8>) {
    u16::try_from(count).unwrap_or_else(|_| fail("a record is too long")).encode(bytes)
}

impl<const N: usize> Binary for [u8; N] {
    fn encode(&self, bytes: &mut Vec<u8>) {
        crate::append(bytes, self)
    }

    fn decode(bytes: &mut &[u8]) -> Self {
        take(bytes, N).try_into().unwrap_or_else(|_| fail(MALFORMED))
    }
}

macro_rules! little_endian {
    ($($type:ty),+) => {
        $(impl Binary for $type {
            fn encode(&self, bytes: &mut Vec<u8>) {
                self.to_le_bytes().encode(bytes)
            }

            fn decode(bytes: &mut &[u8]) -> Self {
                Self::from_le_bytes(Binary::decode(bytes))
            }
        })+
    };
}
little_endian!(u8, u16, u32, u64, i64);

impl Binary for bool {
    fn encode(&self, bytes: &mut Vec<u8>) {
        u8::from(*self).encode(bytes)
    }

    fn decode(bytes: &mut &[u8]) -> Self {
        let byte = u8::decode(bytes);
        require(byte <= 1, MALFORMED);
        byte == 1
    }
}

impl Binary for Amount {
    fn encode(&self, bytes: &mut Vec<u8>) {
        self.get().encode(bytes)
    }

    fn decode(bytes: &mut &[u8]) -> Self {
        Amount::new(u64::decode(bytes))
    }
}

impl Binary for Id {
    fn encode(&self, bytes: &mut Vec<u8>) {
        self.0.encode(bytes)
    }

    fn decode(bytes: &mut &[u8]) -> Self {
        Id(Binary::decode(bytes))
    }
}

impl Binary for String {
    fn encode(&self, bytes: &mut Vec<u8>) {
        encode_count(self.len(), bytes);
        crate::append(bytes, self.as_bytes())
    }

    fn decode(bytes: &mut &[u8]) -> Self {
        let count = u16::decode(bytes).into();
        crate::text_of(take(bytes, count), MALFORMED)
    }
}

impl<T: Binary> Binary for Option<T> {
    fn encode(&self, bytes: &mut Vec<u8>) {
        self.is_some().encode(bytes);
        if let Some(value) = self {
            value.encode(bytes)
        }
    }

    fn decode(bytes: &mut &[u8]) -> Self {
        bool::decode(bytes).then(|| T::decode(bytes))
    }
}

impl<T: Binary> Binary for Vec<T> {
    fn encode(&self, bytes: &mut Vec<u8>) {
        encode_count(self.len(), bytes);
        for item in self {
            item.encode(bytes)
        }
    }

    fn decode(bytes: &mut &[u8]) -> Self {
        (0..u16::decode(bytes)).map(|_| T::decode(bytes)).collect()
    }
}
