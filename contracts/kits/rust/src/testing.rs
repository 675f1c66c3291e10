// SPDX-License-Identifier: Apache-2.0
//! A stand-in for the ledger, for `cargo test`.
//!
//! It has one contract, and counts no fuel. It neither hashes nor verifies, and does not check the
//! limits of the ledger. `creto contract test` runs the real one.

use crate::{Amount, Context, Id, Record};
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::panic::{catch_unwind, AssertUnwindSafe};
use std::{string::String, vec::Vec};

/// A test sets and reads its fields.
#[derive(Clone, Default)]
pub struct Ledger {
    pub context: Context,
    pub paused_ms: u64,
    /// What the next call pays, from the caller's balance.
    pub payment: Amount,
    /// Those of the contract.
    pub records: BTreeMap<Vec<u8>, Vec<u8>>,
    /// What `read` finds.
    pub other_records: BTreeMap<Vec<u8>, Record>,
    /// An account exists if it is here.
    pub balances: BTreeMap<Id, Amount>,
    /// The weights of their members.
    pub groups: BTreeMap<Id, BTreeMap<Id, u64>>,
    pub contracts: BTreeSet<Id>,
    /// The outputs of other contracts, by function. A call of any other function fails.
    pub replies: BTreeMap<(Id, String), Vec<u8>>,
    /// The calls of other contracts so far, with function and input.
    pub calls: Vec<(Id, String, Vec<u8>)>,
    pub events: Vec<(String, Vec<u8>)>,
    pub(crate) input: Vec<u8>,
    pub(crate) output: Vec<u8>,
}

std::thread_local! {
    pub(crate) static RUNNING: RefCell<Ledger> = RefCell::default();
}

impl Ledger {
    /// Returns the output, or the message of a failure, which undoes all that the function did.
    pub fn call(
        &mut self,
        caller: Id,
        function: impl FnOnce(),
        input: impl AsRef<[u8]>,
    ) -> Result<Vec<u8>, String> {
        let mut ledger = self.clone();
        self.payment = Amount::ZERO;
        ledger.context.caller = caller;
        ledger.input = input.as_ref().into();
        ledger.balances.entry(ledger.context.id).or_default();
        let outcome = catch_unwind(AssertUnwindSafe(|| {
            ledger.pay(caller, ledger.context.id, ledger.payment);
            RUNNING.set(ledger);
            function()
        }));
        let ledger = RUNNING.take();
        if let Err(panic) = outcome {
            let formatted = panic.downcast_ref().map(String::as_str);
            return Err(formatted.or(panic.downcast_ref().copied()).unwrap_or("panic").into());
        }
        *self = Ledger { payment: Amount::ZERO, ..ledger };
        Ok(core::mem::take(&mut self.output))
    }

    pub(crate) fn pay(&mut self, from: Id, to: Id, amount: Amount) {
        assert!(self.balances.contains_key(&to), "unknown-receiver");
        let held = self.balances.entry(from).or_default();
        assert!(amount <= *held, "overdraft");
        *held = *held - amount;
        self.balances.insert(to, self.balances[&to] + amount);
    }
}
