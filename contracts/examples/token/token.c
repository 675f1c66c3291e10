/* SPDX-License-Identifier: Apache-2.0 */
/* A token with a fixed supply. Its records are decimal amounts, and a missing one is 0:
 *
 *   supply                    all tokens
 *   balance/ACCOUNT           what an account holds
 *   allowance/OWNER/SPENDER   what the spender may still take from the owner */
#include "creto.h"

static struct bytes balance_key(const struct id *account)
{
    return bytes_join(TEXT("balance/"), id_to_hex(account));
}

static struct bytes allowance_key(const struct id *owner, const struct id *spender)
{
    struct bytes prefix = bytes_join(TEXT("allowance/"), id_to_hex(owner));
    return bytes_join(bytes_join(prefix, TEXT("/")), id_to_hex(spender));
}

static void credit(const struct id *account, uint64_t amount)
{
    struct bytes key = balance_key(account);
    uint64_t held = creto_get_amount(key);
    /* Tokens sent to a mistyped id would be lost. A holder has passed this check before. */
    REQUIRE(held > 0 || creto_balance(account) >= 0, "the receiver is no account");
    creto_put_amount(key, amount_add(held, amount));
}

/* The receiver's balance is read after the sender's is written, because they may be the same. */
static void move(const struct id *from, const struct id *to, uint64_t amount)
{
    REQUIRE(amount > 0, "the amount must be above 0");
    struct bytes key = balance_key(from);
    uint64_t held = creto_get_amount(key);
    REQUIRE(amount <= held, "the balance is too low");
    creto_put_amount(key, held - amount);
    credit(to, amount);

    struct json_writer event = {0};
    json_put_id(&event, "from", from);
    json_put_id(&event, "to", to);
    json_put_amount(&event, "amount", amount);
    creto_emit(TEXT("transferred"), json_object(&event));
}

/* {"supply":N}: the deployer gets all tokens. */
EXPORT(init)
{
    struct json input;
    json_open(&input, creto_input());
    uint64_t supply = json_amount(&input, "supply");
    json_close(&input);

    creto_put_amount(TEXT("supply"), supply);
    credit(&creto_context()->caller, supply);
}

/* {"to":ID,"amount":N} */
EXPORT(transfer)
{
    struct json input;
    json_open(&input, creto_input());
    const struct id *to = json_id(&input, "to");
    uint64_t amount = json_amount(&input, "amount");
    json_close(&input);

    move(&creto_context()->caller, to, amount);
}

/* {"spender":ID,"amount":N,"was":N}: sets an allowance. Unless the amount is 0, the present one
 * must be "was", by default 0. Otherwise a spender could take the old allowance just before the
 * change, and the new one after it. */
EXPORT(approve)
{
    struct json input;
    json_open(&input, creto_input());
    const struct id *spender = json_id(&input, "spender");
    uint64_t amount = json_amount(&input, "amount");
    uint64_t was = json_has(&input, "was") ? json_amount(&input, "was") : 0;
    json_close(&input);

    struct bytes key = allowance_key(&creto_context()->caller, spender);
    REQUIRE(amount == 0 || creto_get_amount(key) == was, "the allowance differs from \"was\"");
    creto_put_amount(key, amount);
}

/* {"from":ID,"to":ID,"amount":N}: the caller spends from its allowance. */
EXPORT(transfer_from)
{
    struct json input;
    json_open(&input, creto_input());
    const struct id *from = json_id(&input, "from");
    const struct id *to = json_id(&input, "to");
    uint64_t amount = json_amount(&input, "amount");
    json_close(&input);

    struct bytes key = allowance_key(from, &creto_context()->caller);
    uint64_t allowed = creto_get_amount(key);
    REQUIRE(amount <= allowed, "the allowance is too low");
    creto_put_amount(key, allowed - amount);
    move(from, to, amount);
}

/* {"account":ID} -> N */
EXPORT(balance)
{
    struct json input;
    json_open(&input, creto_input());
    const struct id *account = json_id(&input, "account");
    json_close(&input);

    creto_output(amount_to_text(creto_get_amount(balance_key(account))));
}

/* {"owner":ID,"spender":ID} -> N */
EXPORT(allowance)
{
    struct json input;
    json_open(&input, creto_input());
    const struct id *owner = json_id(&input, "owner");
    const struct id *spender = json_id(&input, "spender");
    json_close(&input);

    creto_output(amount_to_text(creto_get_amount(allowance_key(owner, spender))));
}
