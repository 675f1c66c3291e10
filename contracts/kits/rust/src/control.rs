// SPDX-License-Identifier: Apache-2.0
//! Roles and an emergency stop. They use the records that begin with `role/` and `stopped`.
//!
//! A contract exports [`grant`], [`revoke`], [`stop`] and [`resume`] as they are. The *owner* is
//! the one that may upgrade the contract, so one that was deployed as frozen cannot use them.

use crate::json::Object;
use crate::{context, delete, emit, fail, get_amount, has, join, put, put_amount, require};
use crate::{Amount, Context, Id};

/// The role that may stop the contract, besides its owner.
pub const GUARDIAN: &str = "guardian";

fn caller_is_owner(context: &Context) -> bool {
    context.caller == context.owner && context.owner != Id::ZERO
}

pub fn require_owner(context: &Context) {
    require(caller_is_owner(context), "the caller is not the owner")
}

pub fn has_role(role: &str, account: &Id) -> bool {
    has(join(&["role/", role, "/", &account.to_hex()]))
}

pub fn require_role(context: &Context, role: &str) {
    if !has_role(role, &context.caller) {
        fail(join(&["the caller does not have the role ", role]))
    }
}

/// `{"role":NAME,"account":ID}`, by the owner.
pub fn grant() {
    change_role(true)
}

/// `{"role":NAME,"account":ID}`, by the owner. It fails unless the account has the role.
pub fn revoke() {
    change_role(false)
}

fn change_role(grants: bool) {
    require_owner(&context());
    let input = crate::input();
    let mut input = Object::open(&input);
    let (role, account) = (input.take("role").text(), input.take("account").id());
    input.close();
    require(crate::is_label(&role), "the role is not a label");
    let holder = join(&[&role, "/", &account.to_hex()]);
    let record = join(&["role/", &holder]);
    if grants {
        require(crate::balance(&account).is_some(), "there is no such account");
        put(&record, "1");
    } else {
        require(has_role(&role, &account), "the account does not have the role");
        delete(&record);
    }
    emit(if grants { "granted" } else { "revoked" }, holder);
}

pub fn is_stopped() -> bool {
    has("stopped")
}

/// Begin each function with it that the stop must halt.
pub fn require_running() {
    require(!is_stopped(), "the contract is stopped")
}

/// By the owner or a guardian. A second stop changes nothing.
pub fn stop() {
    let context = &context();
    if !caller_is_owner(context) {
        require_role(context, GUARDIAN);
    }
    put_amount("stopped/at", clock_ms(context));
    put("stopped", "1");
    emit("stopped", "");
}

/// Only by the owner, so that a guardian's key can do no more harm than a delay.
pub fn resume() {
    let context = &context();
    require_owner(context);
    require(is_stopped(), "the contract is not stopped");
    put_amount("stopped/for", unpaused_ms(context).saturating_sub(clock_ms(context)));
    delete("stopped");
    emit("resumed", "");
}

fn unpaused_ms(context: &Context) -> Amount {
    Amount::new(context.ledger_time_ms.saturating_sub(crate::known_paused_ms()))
}

/// A clock for deadlines. It stands still while nobody can act: during a stop or an outage, and
/// with the feature `protocol-4` while the network pauses all contracts.
pub fn clock_ms(context: &Context) -> Amount {
    if is_stopped() {
        return get_amount("stopped/at");
    }
    unpaused_ms(context).saturating_sub(get_amount("stopped/for"))
}
