// SPDX-License-Identifier: Apache-2.0
//! The kit for Creto contracts in Rust.
//!
//! A contract is a `#![no_std]` library that may use `alloc`. No function of the kit returns an
//! error: a failure or a panic ends the call with a message, and the ledger undoes all that the
//! call did.
#![no_std]

extern crate alloc;

mod amount;
pub mod host;
mod id;
pub mod json;
mod ledger;
mod map;
mod runtime;

pub use amount::Amount;
pub use id::Id;
pub use ledger::*;
pub use map::Map;

/// Makes functions without parameters and results callable from outside: `export!(add, show);`
#[macro_export]
macro_rules! export {
    ($($name:ident),+ $(,)?) => {
        $(const _: () = {
            #[unsafe(export_name = stringify!($name))]
            extern "C" fn exported() {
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
pub fn join(parts: &[&str]) -> alloc::string::String {
    let mut joined = alloc::string::String::new();
    for part in parts {
        joined.push_str(part);
    }
    joined
}
