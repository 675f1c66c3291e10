// SPDX-License-Identifier: Apache-2.0
//! The safe wrappers of the host functions.
//!
//! SAFETY: Each `unsafe` block passes slices with their own lengths, or ids of 32 bytes.

use crate::{host, Amount, Id};
use alloc::vec::Vec;

const VALUE_BYTES_MAX: usize = 8192;

/// What a host function with `out` returns. It never has more than `room` bytes.
#[inline(never)]
fn receive(room: usize, function: &dyn Fn(*mut u8, usize) -> i32) -> Option<Vec<u8>> {
    let mut bytes = Vec::with_capacity(room);
    let count = usize::try_from(function(bytes.as_mut_ptr(), room)).ok()?;
    // SAFETY: The host has written this many bytes.
    unsafe { bytes.set_len(count.min(room)) };
    bytes.shrink_to_fit();
    Some(bytes)
}

#[derive(Clone, Copy, Debug, Default)]
#[repr(C)]
pub struct Context {
    /// This contract.
    pub id: Id,
    pub owner: Id,
    /// An account, a group or a contract; zeros in a query.
    pub caller: Id,
    /// The organisation whose quota the caller uses, or zeros.
    pub organisation: Id,
    pub transaction: Id,
    pub genesis: Id,
    pub commit: u64,
    /// Unix time: "not before T" is safe, "not after T" is not.
    pub time_ms: u64,
    /// Leaves outages out.
    pub ledger_time_ms: u64,
}

/// Each use asks the host, so keep the result.
pub fn context() -> Context {
    let mut context = Context::default();
    unsafe { host::context((&raw mut context).cast(), size_of::<Context>()) };
    context
}

pub fn input() -> Vec<u8> {
    receive(VALUE_BYTES_MAX, &|out, room| unsafe { host::input(out, room) }).unwrap_or_default()
}

pub fn output(output: impl AsRef<[u8]>) {
    let output = output.as_ref();
    unsafe { host::output(output.as_ptr(), output.len()) }
}

/// What the caller pays. A paid call fails unless the contract asks for this.
pub fn amount() -> Amount {
    Amount::new(unsafe { host::amount() } as u64)
}

/// Ends the call. The ledger undoes all that it did, and keeps 256 bytes of the message.
pub fn fail(message: impl AsRef<[u8]>) -> ! {
    let message = message.as_ref();
    unsafe { host::fail(message.as_ptr(), message.len()) }
}

pub fn require(condition: bool, message: &str) {
    if !condition {
        fail(message)
    }
}

/// Shown only in dry runs and tests.
pub fn log(line: impl AsRef<[u8]>) {
    let line = line.as_ref();
    unsafe { host::log(line.as_ptr(), line.len()) }
}

/// An own record. Its key has 1 to 191 bytes, without the contract's id and the slash.
pub fn get(key: impl AsRef<[u8]>) -> Option<Vec<u8>> {
    get_bytes(key.as_ref())
}

fn get_bytes(key: &[u8]) -> Option<Vec<u8>> {
    receive(VALUE_BYTES_MAX, &|out, room| unsafe { host::get(key.as_ptr(), key.len(), out, room) })
}

/// Whether there is such an own record.
pub fn has(key: impl AsRef<[u8]>) -> bool {
    let key = key.as_ref();
    unsafe { host::get(key.as_ptr(), key.len(), [].as_mut_ptr(), 0) >= 0 }
}

pub fn put(key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) {
    let (key, value) = (key.as_ref(), value.as_ref());
    unsafe { host::put(key.as_ptr(), key.len(), value.as_ptr(), value.len()) }
}

pub fn delete(key: impl AsRef<[u8]>) {
    let key = key.as_ref();
    unsafe { host::delete(key.as_ptr(), key.len()) }
}

/// An own record with decimal text. A missing record is 0.
pub fn get_amount(key: impl AsRef<[u8]>) -> Amount {
    let amount = get(key).map_or(Some(Amount::ZERO), Amount::from_text);
    amount.unwrap_or_else(|| fail("a record is not an amount"))
}

/// 0 deletes the record.
pub fn put_amount(key: impl AsRef<[u8]>, amount: Amount) {
    if amount == Amount::ZERO {
        delete(key)
    } else {
        put(key, amount.to_text())
    }
}

#[derive(Clone, Debug)]
pub struct Record {
    pub owner: Id,
    pub writer: Id,
    pub version: u64,
    pub value: Vec<u8>,
}

/// Any record of the ledger, by its whole key.
pub fn read(key: impl AsRef<[u8]>) -> Option<Record> {
    let key = key.as_ref();
    let bytes = receive(32 + 32 + 8 + VALUE_BYTES_MAX, &|out, room| unsafe {
        host::read(key.as_ptr(), key.len(), out, room)
    })?;
    let (owner, rest) = bytes.split_first_chunk()?;
    let (writer, rest) = rest.split_first_chunk()?;
    let (version, value) = rest.split_first_chunk()?;
    Some(Record {
        owner: Id(*owner),
        writer: Id(*writer),
        version: u64::from_le_bytes(*version),
        value: value.to_vec(),
    })
}

/// `None`: there is no such account.
pub fn balance(account: &Id) -> Option<Amount> {
    u64::try_from(unsafe { host::balance(account.0.as_ptr()) }).ok().map(Amount::new)
}

/// 0: it is no member. `None`: there is no such group.
pub fn weight(group: &Id, member: &Id) -> Option<u64> {
    u64::try_from(unsafe { host::weight(group.0.as_ptr(), member.0.as_ptr()) }).ok()
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Account,
    Group,
    Contract,
}

/// `None`: nothing has this id. A module that calls it needs protocol 4.
pub fn kind(id: &Id) -> Option<Kind> {
    match unsafe { host::kind(id.0.as_ptr()) } {
        1 => Some(Kind::Account),
        2 => Some(Kind::Group),
        3 => Some(Kind::Contract),
        _ => None,
    }
}

/// The ledger time that has passed in pauses. A module that calls it needs protocol 4.
pub fn paused_ms() -> u64 {
    unsafe { host::paused() as u64 }
}

/// For `init`: lets [`is_contract`] of others know this contract in protocol 3.
pub fn mark_contract() {
    put("contract", "1")
}

/// Without the feature `protocol-4` it knows only contracts that have marked themselves.
pub fn is_contract(id: &Id) -> bool {
    if cfg!(feature = "protocol-4") {
        return kind(id) == Some(Kind::Contract);
    }
    // Anybody can write this key for an account, so the writer decides.
    let key = crate::join(&[&id.to_hex(), "/contract"]);
    let mut owner_and_writer = [Id::ZERO; 2];
    let count =
        unsafe { host::read(key.as_ptr(), key.len(), (&raw mut owner_and_writer).cast(), 64) };
    count >= 0 && owner_and_writer[1] == *id
}

/// For a source that serves both protocols: always 0 without the feature `protocol-4`.
pub fn known_paused_ms() -> u64 {
    if cfg!(feature = "protocol-4") {
        paused_ms()
    } else {
        0
    }
}

/// Pays from the contract's balance.
pub fn transfer(to: &Id, amount: Amount) {
    unsafe { host::transfer(to.0.as_ptr(), amount.get() as i64) }
}

/// The name is a label.
pub fn emit(name: &str, data: impl AsRef<[u8]>) {
    let data = data.as_ref();
    unsafe { host::emit(name.as_ptr(), name.len(), data.as_ptr(), data.len()) }
}

/// Returns the output. With `code`, the call fails unless the contract has that code.
pub fn call(
    contract: &Id,
    code: Option<&Id>,
    function: &str,
    amount: Amount,
    input: impl AsRef<[u8]>,
) -> Vec<u8> {
    let (code, input) = (code.unwrap_or(&Id::ZERO), input.as_ref());
    let output = receive(VALUE_BYTES_MAX, &|out, room| unsafe {
        host::call(
            contract.0.as_ptr(),
            code.0.as_ptr(),
            function.as_ptr(),
            function.len(),
            amount.get() as i64,
            input.as_ptr(),
            input.len(),
            out,
            room,
        )
    });
    output.unwrap_or_default()
}

pub fn blake3(key: Option<&Id>, data: impl AsRef<[u8]>) -> Id {
    let key = key.map_or(&[][..], |key| &key.0);
    let (data, mut hash) = (data.as_ref(), Id::ZERO);
    unsafe {
        host::blake3(key.as_ptr(), key.len(), data.as_ptr(), data.len(), hash.0.as_mut_ptr())
    };
    hash
}

pub fn sha256(data: impl AsRef<[u8]>) -> Id {
    let (data, mut hash) = (data.as_ref(), Id::ZERO);
    unsafe { host::sha256(data.as_ptr(), data.len(), hash.0.as_mut_ptr()) };
    hash
}

/// ML-DSA-44, -65 or -87, by the length of the key.
pub fn verify(key: &[u8], message: &[u8], context: &[u8], signature: &[u8]) -> bool {
    let valid = unsafe {
        host::verify(
            key.as_ptr(),
            key.len(),
            message.as_ptr(),
            message.len(),
            context.as_ptr(),
            context.len(),
            signature.as_ptr(),
            signature.len(),
        )
    };
    valid == 1
}
