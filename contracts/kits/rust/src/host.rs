// SPDX-License-Identifier: Apache-2.0
//! The functions of the ledger, as a module imports them. The crate wraps each of them.
//!
//! A function with `out` copies what fits and returns the whole length, or -1 for nothing.

#[link(wasm_import_module = "creto1")]
extern "C" {
    pub fn input(out: *mut u8, room: usize) -> i32;
    pub fn output(data: *const u8, count: usize);
    pub fn amount() -> i64;
    pub fn fail(message: *const u8, count: usize) -> !;
    pub fn log(line: *const u8, count: usize);
    pub fn context(out: *mut u8, room: usize) -> i32;
    pub fn get(key: *const u8, key_count: usize, out: *mut u8, room: usize) -> i32;
    pub fn read(key: *const u8, key_count: usize, out: *mut u8, room: usize) -> i32;
    pub fn balance(account: *const u8) -> i64;
    pub fn weight(group: *const u8, member: *const u8) -> i64;
    /// From protocol 4 on.
    pub fn kind(id: *const u8) -> i32;
    /// From protocol 4 on.
    pub fn paused() -> i64;
    pub fn put(key: *const u8, key_count: usize, value: *const u8, value_count: usize);
    pub fn delete(key: *const u8, key_count: usize);
    pub fn transfer(to: *const u8, amount: i64);
    pub fn emit(name: *const u8, name_count: usize, data: *const u8, data_count: usize);
    pub fn call(
        contract: *const u8,
        code: *const u8,
        function: *const u8,
        function_count: usize,
        amount: i64,
        input: *const u8,
        input_count: usize,
        out: *mut u8,
        room: usize,
    ) -> i32;
    pub fn blake3(key: *const u8, key_count: usize, data: *const u8, count: usize, hash: *mut u8);
    pub fn sha256(data: *const u8, count: usize, hash: *mut u8);
    pub fn verify(
        key: *const u8,
        key_count: usize,
        message: *const u8,
        message_count: usize,
        context: *const u8,
        context_count: usize,
        signature: *const u8,
        signature_count: usize,
    ) -> i32;
}
