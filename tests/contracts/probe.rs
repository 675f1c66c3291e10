// SPDX-License-Identifier: Apache-2.0
//! Shows each function of the Rust kit to probe.test. probe.c does the same for the C kit.
#![no_std]

extern crate alloc;

use alloc::{string::String, vec, vec::Vec};
use creto::json::{Object, ToJson, Value, Writer};
use creto::{fail, input, log, output, require, Amount, Id, Map};

creto::export!(echo, add, subtract, multiply, insert, remove, values, context, time, read, weight);
creto::export!(share, forward, hash, verify, allocate, recurse, migrate, panic);

const MAP: Map = Map("m");

fn open_input() -> Object<'static> {
    Object::open(input().leak())
}

/// Writes each known member again. `any` is only checked.
fn echo() {
    let (mut input, mut out) = (open_input(), Writer::new());
    if let Some(text) = input.optional("text") {
        out = out.put("text", &text.text());
    }
    if let Some(id) = input.optional("id") {
        out = out.put("id", &id.id());
    }
    if let Some(flag) = input.optional("flag") {
        out = out.put("flag", &flag.bool());
    }
    input.optional("any");
    if let Some(array) = input.optional("amounts") {
        let amounts: Vec<Amount> = array.items().iter().map(Value::amount).collect();
        out = out.put("amounts", amounts.as_slice());
    }
    if let Some(inner) = input.optional("inner") {
        out = out.put("inner", &inner.object().take("text").text());
    }
    input.close();
    output(out.finish());
}

fn calculate(operation: fn(Amount, Amount) -> Amount) {
    let mut input = open_input();
    output(operation(input.take("a").amount(), input.take("b").amount()).to_text());
}

fn add() {
    calculate(|a, b| a + b);
}

fn subtract() {
    calculate(|a, b| a - b);
}

fn multiply() {
    calculate(|a, b| a * b);
}

/// The input is a key, and also its value.
fn insert() {
    MAP.put(input(), input());
}

fn remove() {
    require(MAP.remove(input()), "no such key");
}

fn values() {
    let value = |key| String::from_utf8(MAP.get(key).unwrap()).unwrap();
    let mut json = String::new();
    MAP.keys_from(0).map(value).collect::<Vec<_>>().write(&mut json);
    log(Amount::new(MAP.count()).to_text());
    output(json);
}

fn context() {
    let context = creto::context();
    let out = Writer::new()
        .put("self", &context.id)
        .put("owner", &context.owner)
        .put("caller", &context.caller)
        .put("organisation", &context.organisation);
    output(out.finish());
}

fn time() {
    let context = creto::context();
    let out = Writer::new()
        .put("time", &Amount::new(context.time_ms))
        .put("ledger_time", &Amount::new(context.ledger_time_ms));
    output(out.finish());
}

fn read() {
    let record = creto::read(input()).unwrap_or_else(|| fail("no such record"));
    require((1..=creto::context().commit).contains(&record.version), "wrong version");
    require(record.owner == record.writer, "wrong writer");
    log(record.owner.to_hex());
    output(record.value);
}

fn weight() {
    let mut input = open_input();
    let weight = creto::weight(&input.take("group").id(), &input.take("member").id());
    output(Amount::new(weight.expect("no such group")).to_text());
}

/// Pays back half, and returns the rest of its balance.
fn share() {
    let context = creto::context();
    creto::transfer(&context.caller, Amount::new(creto::amount().get() / 2));
    output(creto::balance(&context.id).unwrap().to_text());
}

/// Passes its payment on to `share` of another contract.
fn forward() {
    let mut input = open_input();
    let code = input.optional("code").map(|code| code.id());
    output(creto::call(&input.take("to").id(), code.as_ref(), "share", creto::amount(), ""));
}

fn hash() {
    log(creto::sha256(input()).to_hex());
    log(creto::blake3(None, input()).to_hex());
    log(creto::blake3(Some(&Id(*b"whats the Elvish word for friend")), "").to_hex());
}

/// The input is a key of ML-DSA-44, a signature with the context `creto/tx/1`, and the message.
fn verify() {
    let input = input();
    require(
        creto::verify(&input[..1312], &input[3732..], b"creto/tx/1", &input[1312..3732]),
        "forged",
    );
}

/// Fills as many bytes as `bytes` says.
fn allocate() {
    let memory = vec![b'x'; open_input().take("bytes").amount().get() as usize];
    output(&memory[memory.len() - 1..]);
}

#[inline(never)]
fn overflow_stack(depth: u64) -> u64 {
    let frame = core::hint::black_box([0u8; 1024]);
    if depth == 0 {
        return 0;
    }
    overflow_stack(depth - 1) + u64::from(core::hint::black_box(&frame)[1])
}

/// Uses a KiB of the stack for each level of `depth`.
fn recurse() {
    output(Amount::new(overflow_stack(open_input().take("depth").amount().get())).to_text());
}

fn migrate() {
    creto::put("migrated", input());
}

fn panic() {
    panic!("{} bytes", input().len());
}
