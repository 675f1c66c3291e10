// SPDX-License-Identifier: Apache-2.0
//! The functions of `host.rs` outside WebAssembly, on the ledger of [`testing`](crate::testing).
//!
//! SAFETY: As there, each pointer must be valid for its length, or for an id.
#![allow(clippy::missing_safety_doc, clippy::too_many_arguments)]

use crate::testing::{Ledger, RUNNING};
use crate::{Amount, Context, Id};
use core::slice::from_raw_parts as bytes;
use std::string::String;

fn with<T>(function: impl FnOnce(&mut Ledger) -> T) -> T {
    RUNNING.with_borrow_mut(function)
}

unsafe fn text(data: *const u8, count: usize) -> String {
    String::from_utf8_lossy(bytes(data, count)).into()
}

unsafe fn id(data: *const u8) -> Id {
    *data.cast()
}

unsafe fn give(value: &[u8], out: *mut u8, room: usize) -> i32 {
    out.copy_from(value.as_ptr(), value.len().min(room));
    value.len() as i32
}

pub unsafe fn input(out: *mut u8, room: usize) -> i32 {
    with(|ledger| give(&ledger.input, out, room))
}

pub unsafe fn output(data: *const u8, count: usize) {
    with(|ledger| ledger.output = bytes(data, count).into())
}

pub unsafe fn amount() -> i64 {
    with(|ledger| ledger.payment.get() as i64)
}

pub unsafe fn fail(message: *const u8, count: usize) -> ! {
    panic!("{}", text(message, count.min(256)))
}

pub unsafe fn log(line: *const u8, count: usize) {
    std::println!("{}", text(line, count))
}

pub unsafe fn context(out: *mut u8, room: usize) -> i32 {
    with(|ledger| give(bytes((&raw const ledger.context).cast(), size_of::<Context>()), out, room))
}

pub unsafe fn get(key: *const u8, count: usize, out: *mut u8, room: usize) -> i32 {
    with(|ledger| ledger.records.get(bytes(key, count)).map_or(-1, |value| give(value, out, room)))
}

pub unsafe fn read(key: *const u8, count: usize, out: *mut u8, room: usize) -> i32 {
    with(|ledger| {
        let Some(record) = ledger.other_records.get(bytes(key, count)) else { return -1 };
        let version = record.version.to_le_bytes();
        give(&[&record.owner.0[..], &record.writer.0, &version, &record.value].concat(), out, room)
    })
}

pub unsafe fn balance(account: *const u8) -> i64 {
    with(|ledger| ledger.balances.get(&id(account)).map_or(-1, |held| held.get() as i64))
}

pub unsafe fn weight(group: *const u8, member: *const u8) -> i64 {
    with(|ledger| {
        let Some(members) = ledger.groups.get(&id(group)) else { return -1 };
        members.get(&id(member)).map_or(0, |&weight| weight as i64)
    })
}

pub unsafe fn kind(account: *const u8) -> i32 {
    with(|ledger| match id(account) {
        id if id == ledger.context.id || ledger.contracts.contains(&id) => 3,
        id if ledger.groups.contains_key(&id) => 2,
        id => ledger.balances.contains_key(&id).into(),
    })
}

pub unsafe fn paused() -> i64 {
    with(|ledger| ledger.paused_ms as i64)
}

pub unsafe fn put(key: *const u8, key_count: usize, value: *const u8, count: usize) {
    with(|ledger| ledger.records.insert(bytes(key, key_count).into(), bytes(value, count).into()));
}

pub unsafe fn delete(key: *const u8, count: usize) {
    with(|ledger| ledger.records.remove(bytes(key, count)));
}

pub unsafe fn transfer(to: *const u8, amount: i64) {
    with(|ledger| ledger.pay(ledger.context.id, id(to), Amount::new(amount as u64)))
}

pub unsafe fn emit(name: *const u8, name_count: usize, data: *const u8, count: usize) {
    with(|ledger| ledger.events.push((text(name, name_count), bytes(data, count).into())))
}

pub unsafe fn call(
    contract: *const u8,
    _code: *const u8,
    function: *const u8,
    function_count: usize,
    amount: i64,
    input: *const u8,
    input_count: usize,
    out: *mut u8,
    room: usize,
) -> i32 {
    if amount > 0 {
        transfer(contract, amount);
    }
    let (contract, function) = (id(contract), text(function, function_count));
    with(|ledger| {
        ledger.calls.push((contract, function.clone(), bytes(input, input_count).into()));
        give(ledger.replies.get(&(contract, function)).expect("no-such-function"), out, room)
    })
}

fn refuse(function: &str) -> ! {
    panic!("cargo test does not have `{function}`; use a script of `creto contract test`")
}

pub unsafe fn blake3(_: *const u8, _: usize, _: *const u8, _: usize, _: *mut u8) {
    refuse("blake3")
}

pub unsafe fn sha256(_: *const u8, _: usize, _: *mut u8) {
    refuse("sha256")
}

pub unsafe fn verify(
    _: *const u8,
    _: usize,
    _: *const u8,
    _: usize,
    _: *const u8,
    _: usize,
    _: *const u8,
    _: usize,
) -> i32 {
    refuse("verify")
}
