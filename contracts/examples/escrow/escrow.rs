// SPDX-License-Identifier: Apache-2.0
//! An escrow: it holds a buyer's payment until the buyer releases it to the seller.
//!
//! The seller can refund the buyer at any time, and after the deadline anybody can. The time of the
//! ledger proves that a moment has passed, but not that it lies ahead. So the deadline forbids
//! nothing: it allows `close`, and the first of `release` and `close` decides. With the kit's feature
//! `protocol-4`, a pause of all contracts moves the deadline by its length.
//!
//! The record `deal/NAME` has the state: `open`, `released`, `refunded` or `closed`. `terms/NAME`
//! never changes. Anybody can open a deal of any free name, so a seller reads the terms first.
#![no_std]

extern crate alloc;

use alloc::string::String;
use creto::json::{Object, Writer};
use creto::{fail, join, require, Amount, Id};

creto::export!(init, open, show, release, refund, close);

struct Deal {
    name: String,
    buyer: Id,
    seller: Id,
    amount: Amount,
    /// In Unix milliseconds.
    deadline: Option<Amount>,
    /// The milliseconds that the network had paused before the deal.
    paused: Amount,
}

impl Deal {
    /// The deal that the input `{"deal":NAME}` names.
    fn from_input() -> Deal {
        let input = creto::input();
        let mut input = Object::open(&input);
        let name = take_name(&mut input);
        input.close();

        let terms = creto::get(join(&["terms/", &name])).unwrap_or_else(|| fail("no such deal"));
        let mut terms = Object::open(&terms);
        Deal {
            name,
            buyer: terms.take("buyer").id(),
            seller: terms.take("seller").id(),
            amount: terms.take("amount").amount(),
            deadline: terms.optional("deadline").map(|deadline| deadline.amount()),
            paused: terms.optional("paused").map_or(Amount::ZERO, |paused| paused.amount()),
        }
    }

    fn store_terms(&self) {
        let mut terms = Writer::new()
            .put("buyer", &self.buyer)
            .put("seller", &self.seller)
            .put("amount", &self.amount);
        if let Some(deadline) = &self.deadline {
            terms = terms.put("deadline", deadline);
        }
        if self.paused > Amount::ZERO {
            terms = terms.put("paused", &self.paused);
        }
        creto::put(join(&["terms/", &self.name]), terms.finish());
    }

    fn state(&self) -> Option<String> {
        String::from_utf8(creto::get(join(&["deal/", &self.name]))?).ok()
    }

    fn set_state(&self, state: &str) {
        creto::put(join(&["deal/", &self.name]), state);
    }

    /// Pays out, once. The event has the name of the new state.
    fn settle(&self, to: &Id, state: &str) {
        require(self.state().as_deref() == Some("open"), "the deal is not open");
        creto::transfer(to, self.amount);
        self.set_state(state);
        creto::emit(state, &self.name);
    }
}

fn take_name(input: &mut Object) -> String {
    let name = input.take("deal").text();
    require(creto::is_label(&name), "a deal's name has 1 to 64 letters, digits, _, - and .");
    name
}

fn init() {
    creto::mark_contract();
}

/// `{"deal":NAME,"seller":ID,"deadline":UNIX_MS}`, paid by the buyer. The deadline is optional.
fn open() {
    let context = creto::context();
    let input = creto::input();
    let mut input = Object::open(&input);
    let deal = Deal {
        name: take_name(&mut input),
        buyer: context.caller,
        seller: input.take("seller").id(),
        amount: creto::amount(),
        deadline: input.optional("deadline").map(|deadline| deadline.amount()),
        paused: Amount::new(creto::known_paused_ms()),
    };
    input.close();

    require(deal.state().is_none(), "the deal exists");
    require(deal.amount > Amount::ZERO, "the buyer must pay");
    require(creto::balance(&deal.seller).is_some(), "the seller is no account");
    require(deal.seller != context.id, "the seller is the escrow itself");
    require(!creto::is_contract(&deal.seller), "the seller is a contract");
    if let Some(deadline) = deal.deadline {
        require(deadline.get() > context.time_ms, "the deadline (Unix milliseconds) has passed");
    }
    deal.store_terms();
    deal.set_state("open");
    creto::emit("opened", &deal.name);
}

/// `{"deal":NAME}` -> `{"state":"open","amount":250}`
fn show() {
    let deal = Deal::from_input();
    let state = deal.state().unwrap_or_default();
    creto::output(Writer::new().put("state", &state).put("amount", &deal.amount).finish());
}

/// `{"deal":NAME}`: the buyer pays the seller.
fn release() {
    let deal = Deal::from_input();
    require(creto::context().caller == deal.buyer, "only the buyer releases");
    deal.settle(&deal.seller, "released");
}

/// `{"deal":NAME}`: the seller returns the payment.
fn refund() {
    let deal = Deal::from_input();
    require(creto::context().caller == deal.seller, "only the seller refunds");
    deal.settle(&deal.buyer, "refunded");
}

/// `{"deal":NAME}`: from the deadline on, anybody returns the payment to the buyer.
fn close() {
    let deal = Deal::from_input();
    let deadline = deal.deadline.unwrap_or_else(|| fail("the deal has no deadline"));
    let deadline = deadline + Amount::new(creto::known_paused_ms()).saturating_sub(deal.paused);
    require(creto::context().time_ms >= deadline.get(), "the deadline has not passed");
    deal.settle(&deal.buyer, "closed");
}
