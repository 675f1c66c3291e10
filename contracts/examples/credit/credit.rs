// SPDX-License-Identifier: Apache-2.0
//! Letters of credit, paid in a token.
//!
//! A bank deposits tokens, and issues credits from these funds. The beneficiary presents documents
//! for a part of the amount or for all of it. The examiner refuses or honours them, and then the
//! beneficiary can withdraw that part. When the credit has expired, the rest returns to the bank.
//!
//! Funds go only to an id that has called the contract, tokens only to the caller, and every credit
//! expires. So a wrong id can delay tokens, but not lose them.
#![no_std]

extern crate alloc;

use alloc::{string::String, vec::Vec};
use creto::control::{self, grant, resume, revoke, stop};
use creto::json::{self, Object};
use creto::{concat, fail, join, require, Amount, Binary, Id, OrderedMap};

creto::export!(init, deposit, withdraw, issue, present, honour, refuse, expire, show, list);
creto::export!(grant, revoke, stop, resume, convert, repay);

const CREDITS: OrderedMap<Credit> = OrderedMap::new("credit");
const DAY_MS: u64 = 24 * 60 * 60 * 1000;
/// So long after the expiry, documents that were presented in time can still be examined.
const EXAMINATION_MS: u64 = 7 * DAY_MS;
const PAGE_NAMES: usize = 100;

struct Terms {
    credit: String,
    beneficiary: Id,
    examiner: Id,
    amount: Amount,
    days: Amount,
    goods: String,
}
creto::json!(Terms { credit, beneficiary, examiner, amount, days, goods });
creto::binary!(Terms { credit, beneficiary, examiner, amount, days, goods });

#[derive(PartialEq)]
struct Claim {
    /// Their hash.
    documents: Id,
    amount: Amount,
}
creto::json!(Claim { documents, amount });
creto::binary!(Claim { documents, amount });

struct Credit {
    terms: Terms,
    issuer: Id,
    /// By `control::clock_ms`.
    expiry_ms: Amount,
    claim: Option<Claim>,
    available: Amount,
    /// What the code of version 1 has paid beyond the amount, until somebody repays it.
    overdrawn: Amount,
}
creto::json!(Credit { terms, issuer, expiry_ms, claim, available, overdrawn });
creto::binary!(Credit { terms, issuer, expiry_ms, claim, available, overdrawn });
creto::version!(Credit = 2, from Credit1);

/// A credit as the code of faulty.patch stores it. It can go when all records are converted.
struct Credit1 {
    terms: Terms,
    issuer: Id,
    expiry_ms: Amount,
    claim: Option<Claim>,
    drawn: Amount,
}
creto::binary!(Credit1 { terms, issuer, expiry_ms, claim, drawn });
creto::version!(Credit1 = 1);

impl From<Credit1> for Credit {
    fn from(Credit1 { terms, issuer, expiry_ms, claim, drawn }: Credit1) -> Credit {
        let available = terms.amount.saturating_sub(drawn);
        let overdrawn = drawn.saturating_sub(terms.amount);
        Credit { terms, issuer, expiry_ms, claim, available, overdrawn }
    }
}

impl Credit {
    fn load(name: &str) -> Credit {
        CREDITS.get(name).unwrap_or_else(|| fail("no such credit"))
    }

    /// Returns whether it is new.
    fn store(&self, event: &str) -> bool {
        creto::emit(event, &self.terms.credit);
        CREDITS.put(&self.terms.credit, self)
    }

    fn draw(&mut self, to: Id, amount: Amount) {
        self.available = self.available - amount;
        add_funds(&to, amount);
    }
}

// ---- inputs ----

struct Presentation {
    credit: String,
    claim: Claim,
}
creto::json!(Presentation { credit, claim });

/// An input with one member.
fn input_member<T: json::FromJson>(name: &str) -> T {
    let input = creto::input();
    let mut input = Object::open(&input);
    let value = T::take(&mut input, name);
    input.close();
    value
}

fn named_credit() -> Credit {
    Credit::load(&input_member::<String>("credit"))
}

fn clock_ms() -> Amount {
    control::clock_ms(&creto::context())
}

fn require_caller(party: &Id, otherwise: &str) {
    require(creto::context().caller == *party, otherwise)
}

// ---- tokens; the record `funds/ID` has those that an id may withdraw ----

fn call_token(function: &str, input: &[&str]) {
    let token = Id::decode(&mut &creto::get("token").unwrap_or_default()[..]);
    creto::call(&token, None, function, Amount::ZERO, join(input));
}

/// The token pays no contract, so one could not withdraw its funds.
fn require_payable(caller: &Id) {
    require(!creto::is_contract(caller), "the caller is a contract")
}

fn add_funds(holder: &Id, amount: Amount) {
    let key: &str = &join(&["funds/", &holder.to_hex()]);
    creto::put_amount(key, creto::get_amount(key) + amount);
}

fn take_funds(holder: &Id, amount: Amount) {
    let key: &str = &join(&["funds/", &holder.to_hex()]);
    let funds = creto::get_amount(key);
    require(amount > Amount::ZERO, "the amount must be above 0");
    require(amount <= funds, "the funds are too low");
    creto::put_amount(key, funds - amount);
}

/// `{"amount":N}`, from the allowance that the caller has given the contract.
fn deposit() {
    control::require_running();
    let (context, amount) = (creto::context(), input_member("amount"));
    require_payable(&context.caller);
    add_funds(&context.caller, amount);
    let (from, to, amount) = (context.caller.to_hex(), context.id.to_hex(), amount.to_text());
    let input = [r#"{"from":""#, &from, r#"","to":""#, &to, r#"","amount":"#, &amount, "}"];
    call_token("transfer_from", &input);
}

/// `{"amount":N}`
fn withdraw() {
    control::require_running();
    let (caller, amount) = (creto::context().caller, input_member("amount"));
    take_funds(&caller, amount);
    let input = [r#"{"to":""#, &caller.to_hex(), r#"","amount":"#, &amount.to_text(), "}"];
    call_token("transfer", &input);
}

// ---- the life of a credit ----

/// `{"token":ID}`. The contract trusts that token, and so its owner.
fn init() {
    let token: Id = input_member("token");
    creto::put("token", token.0);
    creto::mark_contract();
    // This fails unless the id is that of a token.
    call_token("balance", &[r#"{"account":""#, &token.to_hex(), r#""}"#]);
}

/// `Terms`, by an account with the role `issuer`, from its funds.
fn issue() {
    control::require_running();
    let context = &creto::context();
    control::require_role(context, "issuer");
    let terms: Terms = json::input();
    require(creto::is_label(&terms.credit), "the name is not a label");
    require((1..=730).contains(&terms.days.get()), "a credit runs for 1 to 730 days");
    require(terms.goods.len() <= 1000, "the goods have more than 1000 bytes");
    require(terms.examiner != terms.beneficiary, "the beneficiary cannot examine");
    for party in [&terms.beneficiary, &terms.examiner] {
        require(creto::balance(party).is_some(), "a party is no account");
    }
    take_funds(&context.caller, terms.amount);
    let credit = Credit {
        issuer: context.caller,
        expiry_ms: control::clock_ms(context) + Amount::new(terms.days.get() * DAY_MS),
        claim: None,
        available: terms.amount,
        overdrawn: Amount::ZERO,
        terms,
    };
    require(credit.store("issued"), "the credit exists");
}

/// `Presentation`, by the beneficiary. It replaces a claim that is still open.
fn present() {
    control::require_running();
    let Presentation { credit, claim } = json::input();
    let mut credit = Credit::load(&credit);
    require_caller(&credit.terms.beneficiary, "only the beneficiary presents");
    require_payable(&credit.terms.beneficiary);
    require(clock_ms() < credit.expiry_ms, "the credit has expired");
    require(claim.amount <= credit.available, "the claim exceeds the credit");
    credit.claim = Some(claim);
    credit.store("presented");
}

/// The examiner repeats the `Presentation`, so that the beneficiary cannot swap it meanwhile.
fn examine(pays: bool) {
    control::require_running();
    let Presentation { credit, claim } = json::input();
    let mut credit = Credit::load(&credit);
    require_caller(&credit.terms.examiner, "only the examiner decides");
    require(credit.claim.as_ref() == Some(&claim), "no such claim");
    credit.claim = None;
    if pays {
        credit.draw(credit.terms.beneficiary, claim.amount);
    }
    credit.store(if pays { "honoured" } else { "refused" });
}

fn honour() {
    examine(true)
}

fn refuse() {
    examine(false)
}

/// `{"credit":NAME}`: after the expiry, anybody returns the rest to the issuer.
fn expire() {
    control::require_running();
    let mut credit = named_credit();
    let wait_ms = Amount::new(if credit.claim.is_some() { EXAMINATION_MS } else { 0 });
    require(clock_ms() >= credit.expiry_ms + wait_ms, "the credit has not expired");
    require(credit.available > Amount::ZERO, "nothing is left");
    credit.claim = None;
    credit.draw(credit.issuer, credit.available);
    credit.store("expired");
}

/// `{"credit":NAME}` -> `{"clock_ms":N,"credit":Credit}`
fn show() {
    let (clock_ms, credit) = (clock_ms().to_text(), json::to_text(&named_credit()));
    creto::output(join(&[r#"{"clock_ms":"#, &clock_ms, r#","credit":"#, &credit, "}"]));
}

/// `{"after":NAME}` -> the next names in order. The first page comes after `""`.
fn list() {
    let from = join(&[&input_member::<String>("after"), "\0"]);
    let mut names = Vec::new();
    for name in CREDITS.keys_from(from.as_bytes()).take(PAGE_NAMES) {
        // A label needs no escapes.
        names = concat(&[&names, b",\"", &name, b"\""]);
    }
    creto::output(concat(&[b"[", names.get(1..).unwrap_or_default(), b"]"]));
}

// ---- repairs, which also work during a stop ----

/// Anybody may call it, since it does not change what a credit means.
fn convert() {
    creto::convert_step(|step| CREDITS.convert(step))
}

/// `{"credit":NAME}`: the caller gives up funds for what was overdrawn, so all are covered again.
fn repay() {
    let mut credit = named_credit();
    take_funds(&creto::context().caller, core::mem::take(&mut credit.overdrawn));
    credit.store("repaid");
}
