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
