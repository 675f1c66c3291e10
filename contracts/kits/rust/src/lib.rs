// SPDX-License-Identifier: Apache-2.0
//! The kit for Creto contracts in Rust.
//!
//! A contract is a `#![no_std]` library that may use `alloc`, or with the feature `std` any
//! library. No function of the kit returns an error: a failure or a panic ends the call with a
//! message, and the ledger undoes all that the call did.
#![no_std]

extern crate alloc;
#[cfg(any(feature = "std", not(target_arch = "wasm32")))]
extern crate std;

mod amount;
mod binary;
pub mod control;
#[cfg(target_arch = "wasm32")]
mod heap;
#[cfg_attr(not(target_arch = "wasm32"), path = "testing_host.rs")]
pub mod host;
mod id;
pub mod json;
mod ledger;
mod map;
mod ordered;
#[cfg(target_arch = "wasm32")]
mod runtime;
#[cfg(not(target_arch = "wasm32"))]
pub mod testing;
mod tree;

use alloc::{string::String, vec::Vec};

pub use amount::Amount;
pub use binary::{Binary, Versioned};
pub use id::Id;
pub use ledger::*;
pub use map::Map;
pub use ordered::{convert_step, OrderedMap, Step};

#[doc(hidden)]
pub mod for_macros {
    #[cfg(target_arch = "wasm32")]
    pub use crate::runtime::begin;
    pub use alloc::{string::String, vec::Vec};

    pub fn push(text: &mut String, more: &str) {
        // SAFETY: Two texts of UTF-8 give one.
        crate::append(unsafe { text.as_mut_vec() }, more.as_bytes())
    }
}

/// Makes functions without parameters and results callable from outside: `export!(add, show);`
#[macro_export]
macro_rules! export {
    ($($name:ident),+ $(,)?) => {
        $(const _: () = {
            // In a test, an export such as `open` would replace that of the C library.
            #[cfg_attr(target_arch = "wasm32", unsafe(export_name = stringify!($name)))]
            #[allow(dead_code)]
            extern "C" fn exported() {
                #[cfg(target_arch = "wasm32")]
                $crate::for_macros::begin();
                $name()
            }
        };)+
    };
}

/// Whether the text has 1 to 64 letters, digits, `_`, `-` and `.`. A label is safe in a key.
pub fn is_label(text: &str) -> bool {
    let allowed = |c: u8| c.is_ascii_alphanumeric() || matches!(c, b'_' | b'-' | b'.');
    (1..=64).contains(&text.len()) && text.bytes().all(allowed)
}

/// The parts in one string. It makes a smaller module than `format!` does.
pub fn join(parts: &[&str]) -> String {
    let count = parts.iter().fold(0, |count, part| part.len().wrapping_add(count));
    let mut joined = String::with_capacity(count);
    for part in parts {
        for_macros::push(&mut joined, part);
    }
    joined
}

// A call pays for each byte of the module, so the kit has one copy of the following.

#[inline(never)]
fn append(bytes: &mut Vec<u8>, more: &[u8]) {
    bytes.extend_from_slice(more)
}

/// As [`join`], for bytes.
#[inline(never)]
pub fn concat(parts: &[&[u8]]) -> Vec<u8> {
    let count = parts.iter().fold(0, |count, part| part.len().wrapping_add(count));
    let mut joined = Vec::with_capacity(count);
    for part in parts {
        append(&mut joined, part);
    }
    joined
}

#[inline(never)]
fn text_of(bytes: &[u8], otherwise: &str) -> String {
    join(&[core::str::from_utf8(bytes).unwrap_or_else(|_| fail(otherwise))])
}
