// SPDX-License-Identifier: Apache-2.0
//! A counter that anybody can increase.
#![no_std]

use creto::Amount;

creto::export!(add, show);

/// Adds 1 to the record `count`, and returns the new value.
fn add() {
    let count = creto::get_amount("count") + Amount::new(1);
    creto::put_amount("count", count);
    creto::emit("added", count.to_text());
    creto::output(count.to_text());
}

fn show() {
    creto::output(creto::get_amount("count").to_text());
}

#[test]
fn it_counts() {
    let (mut ledger, caller) = (creto::testing::Ledger::default(), creto::Id([1; 32]));
    assert_eq!(ledger.call(caller, add, ""), Ok("1".into()));
    assert_eq!(ledger.call(caller, add, ""), Ok("2".into()));
    assert_eq!(ledger.events.len(), 2);
}
