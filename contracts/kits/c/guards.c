/* SPDX-License-Identifier: Apache-2.0 */
/* guards.c: roles, the emergency stop, receivers and deadlines, as in the Rust kit. */
#include "creto.h"
#include "host.h"

static bool owner_calls(void)
{
    const struct context *context = creto_context();
    return !id_is_zero(&context->caller) && id_equal(&context->caller, &context->owner);
}

void creto_require_owner(void)
{
    REQUIRE(owner_calls(), "the caller is not the owner");
}

/* ---- roles ---- */

static struct bytes grant_name(struct bytes role, const struct id *account)
{
    REQUIRE(bytes_are_label(role), "a role's name has 1 to 64 letters, digits, _, - and .");
    return bytes_join(bytes_join(role, TEXT("/")), id_to_hex(account));
}

bool creto_has_role(struct bytes role, const struct id *account)
{
    return creto_get(bytes_join(TEXT("role/"), grant_name(role, account))).data != NULL;
}

void creto_require_role(struct bytes role)
{
    if (!creto_has_role(role, &creto_context()->caller))
        creto_fail(bytes_join(TEXT("the caller does not have the role "), role));
}

void creto_grant(struct bytes role, const struct id *account)
{
    creto_require_owner();
    struct bytes name = grant_name(role, account);
    creto_put(bytes_join(TEXT("role/"), name), TEXT("1"));
    creto_emit(TEXT("granted"), name);
}

void creto_revoke(struct bytes role, const struct id *account)
{
    creto_require_owner();
    struct bytes name = grant_name(role, account);
    creto_delete(bytes_join(TEXT("role/"), name));
    creto_emit(TEXT("revoked"), name);
}

/* ---- the emergency stop ---- */

void creto_stop(void)
{
    if (!owner_calls()) creto_require_role(TEXT("guardian"));
    creto_put(TEXT("stopped"), TEXT("1"));
    creto_emit(TEXT("stopped"), TEXT(""));
}

void creto_resume(void)
{
    creto_require_owner();
    creto_delete(TEXT("stopped"));
    creto_emit(TEXT("resumed"), TEXT(""));
}

void creto_require_running(void)
{
    struct bytes key = TEXT("stopped");
    REQUIRE(host_get(key.data, key.count, NULL, 0) < 0, "the contract is stopped");
}

/* ---- receivers and deadlines ---- */

void creto_mark_contract(void)
{
    creto_put(TEXT("contract"), TEXT("1"));
}

bool creto_is_contract(const struct id *id)
{
    if (CRETO_PROTOCOL >= 4) return host_kind(id) == HOST_KIND_CONTRACT;
    if (id_equal(id, &creto_context()->self)) return true;
    /* Anybody can write this key for an account, and give it the record. So the writer counts. */
    struct record mark;
    return creto_read(bytes_join(id_to_hex(id), TEXT("/contract")), &mark) &&
           id_equal(&mark.writer, id);
}

void creto_require_receiver(const struct id *id)
{
    if (id_equal(id, &creto_context()->caller)) return;
    REQUIRE(creto_balance(id) >= 0, "the receiver is no account");
    REQUIRE(!creto_is_contract(id), "the receiver is a contract");
}

uint64_t creto_running_ms(void)
{
    return creto_context()->ledger_time_ms - (CRETO_PROTOCOL >= 4 ? (uint64_t)host_paused() : 0);
}
