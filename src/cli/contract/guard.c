/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/contract/guard.h"

#include <string.h>

#include "cli/contract/lookup.h"
#include "cli/contract/module.h"
#include "cli/seal/guarded.h"
#include "os/clock.h"

enum { NAMED_MAX = 8 }; /* functions in a message */

struct guard {
    struct cr_urls *urls;
    const struct cr_tx *outer; /* it may store the modules of the proposals in it */
    json_t *called;            /* a set: the ids of the contracts that were looked up for calls */
};

static struct cr_phrase hex_of(const struct cr_hash *id)
{
    struct cr_phrase hex;
    cr_hex_encode(id->bytes, sizeof id->bytes, hex.text);
    return hex;
}

static struct cr_phrase path_of(const struct cr_hash *contract)
{
    struct cr_phrase path;
    (void)snprintf(path.text, sizeof path.text, "/v1/contracts/%.64s", hex_of(contract).text);
    return path;
}

/* ---- the functions of a module ---- */

/* *out is a list of names, or NULL after a warning. */
static int find_functions(const struct guard *guard, const char *hash, json_t **out)
{
    struct cr_op op;
    struct cr_read stored;
    *out = NULL;
    for (size_t at = 0; *out == NULL && cr_tx_op_next(guard->outer, &at, &op);) {
        if (op.type != CR_OP_CODE) continue;
        const struct cr_hash sent = cr_hash_of(op.value, op.value_bytes);
        if (strcmp(hex_of(&sent).text, hash) == 0)
            *out = cr_cli_module_functions(op.value, op.value_bytes);
    }
    if (*out != NULL) return CR_EXIT_OK;
    const enum cr_found found = cr_cli_code_read(hash, &stored);
    if (found != CR_FOUND && found != CR_ABSENT)
        return cr_cli_unknown("which functions the module has", &stored);
    if (found == CR_FOUND)
        *out = cr_cli_module_functions((const uint8_t *)stored.body, stored.body_bytes);
    cr_read_free(&stored);
    if (*out != NULL) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_OK,
                       "warning: the functions of the module %s are not checked: it is not "
                       "stored, or this version cannot load it",
                       hash);
}

static bool has_function(const json_t *functions, const char *name)
{
    for (size_t i = 0; i < json_array_size(functions); i++)
        if (strcmp(json_string_value(json_array_get(functions, i)), name) == 0) return true;
    return false;
}

/* ---- deploy and call ---- */

static int check_deploy(const struct guard *guard, const struct cr_op *op)
{
    json_t *functions;
    if (op->value_bytes == 0) return CR_EXIT_OK;
    const int code = find_functions(guard, hex_of(&op->other).text, &functions);
    if (functions != NULL && !has_function(functions, "init"))
        (void)cr_cli_fail(code, "warning: nothing reads the input: the module has no init");
    json_decref(functions);
    return code;
}

/* Also without an amount, because a call can hand over tokens. It is never refused, because it may
 * be the one by which the user leaves. */
static void check_call(const struct guard *guard, const struct cr_op *op)
{
    char from[CR_UTC_TIME_BYTES];
    const struct cr_phrase id = hex_of(&op->to);
    if (json_object_get(guard->called, id.text) != NULL) return;
    json_object_set_new(guard->called, id.text, json_true());
    json_t *contract = cr_network_detail(path_of(&op->to).text, "whether an upgrade is announced");
    const json_t *upgrade = json_object_get(contract, "upgrade");
    const uint64_t from_ms = cr_client_number(upgrade, "from_ms");
    const bool is_due = from_ms <= cr_wall_ms();
    if (upgrade != NULL) {
        (void)cr_cli_fail(CR_EXIT_OK,
                          "warning: an announced upgrade of the contract %s can take effect %s%s; "
                          "'creto contract show' describes it",
                          cr_network_id(id.text).text,
                          is_due ? "at any moment, so you have no time to leave" : "from about ",
                          is_due ? "" : cr_utc_time(from_ms, from));
    }
    json_decref(contract);
}

/* ---- upgrade ---- */

struct change {
    uint32_t lost, kept; /* of the functions that users can call */
    char names[NAMED_MAX * (CR_CALL_NAME_BYTES_MAX + 1) + 1]; /* of the first lost ones */
    const char *no_migration; /* why `migrate` does not run, or NULL */
};

static void compare_functions(const json_t *before, const json_t *after, struct change *out)
{
    if (!has_function(after, "migrate")) out->no_migration = "the new module has no migrate";
    for (size_t i = 0; i < json_array_size(before); i++) {
        const char *name = json_string_value(json_array_get(before, i));
        const size_t end = strlen(out->names);
        if (strcmp(name, "init") == 0 || strcmp(name, "migrate") == 0) continue;
        if (has_function(after, name))
            out->kept++;
        else if (out->lost++ < NAMED_MAX)
            (void)snprintf(out->names + end, sizeof out->names - end, " %s", name);
    }
}

static int find_change(const struct guard *guard, const char *present, const struct cr_hash *next,
                       struct change *out)
{
    json_t *before = NULL, *after = NULL;
    if (cr_hash_is_zero(next) || strcmp(hex_of(next).text, present) == 0) {
        out->no_migration = "the contract has this code already, so migrate does not run";
        return CR_EXIT_OK;
    }
    int code = find_functions(guard, present, &before);
    if (code == CR_EXIT_OK) code = find_functions(guard, hex_of(next).text, &after);
    if (after != NULL) compare_functions(before, after, out);
    json_decref(before);
    json_decref(after);
    return code;
}

static bool freezes(const struct cr_tx *tx, const struct cr_hash *contract)
{
    struct cr_op op;
    for (size_t at = 0; cr_tx_op_next(tx, &at, &op);)
        if (op.type == CR_OP_UPGRADE && op.flags[0] && cr_hash_equal(&op.to, contract)) return true;
    return false;
}

static int judge_upgrade(const struct guard *guard, const struct cr_tx *tx, const struct cr_op *op,
                         const json_t *contract)
{
    struct change change = {0};
    const int code = find_change(guard, cr_client_text(contract, "code"), &op->other, &change);
    if (code != CR_EXIT_OK) return code;
    const struct cr_phrase name = cr_network_id(hex_of(&op->to).text);
    const bool drops_input = op->value_bytes > 0 && change.no_migration != NULL;
    const bool may_strand =
        change.lost > 0 && (change.kept == 0 || cr_client_number(contract, "balance") > 0);
    if (change.lost > 0) {
        (void)cr_cli_fail(code, "warning: the contract %s loses %u of its %u functions:%s%s",
                          name.text, change.lost, change.lost + change.kept, change.names,
                          change.lost > NAMED_MAX ? " ..." : "");
    }
    if (drops_input)
        (void)cr_cli_fail(code, "warning: nothing reads the input: %s", change.no_migration);
    if (!(drops_input || may_strand) || !freezes(tx, &op->to) || cr_cli_is_unguarded) return code;
    const bool only_announces = tx == guard->outer && cr_client_number(contract, "notice_ms") > 0 &&
                                json_object_get(contract, "upgrade") == NULL;
    if (only_announces)
        return cr_cli_fail(code, "warning: it also freezes, so applying it will need --unguarded");
    return cr_cli_fail(CR_EXIT_USAGE,
                       "this upgrade %s and freezes the contract %s, so nobody could repair it. "
                       "Freeze it when you have tried the new code, or add --unguarded if you "
                       "mean it",
                       may_strand ? "removes functions" : "drops its input", name.text);
}

/* The ledger refuses that of an unknown or frozen contract. */
static int check_upgrade(const struct guard *guard, const struct cr_tx *tx, const struct cr_op *op)
{
    json_t *contract = NULL;
    if (cr_hash_is_zero(&op->other) && op->value_bytes == 0) return CR_EXIT_OK;
    int code = cr_cli_look_up(guard->urls, path_of(&op->to).text, &contract);
    if (contract != NULL && !json_is_true(json_object_get(contract, "frozen")))
        code = judge_upgrade(guard, tx, op, contract);
    json_decref(contract);
    return code;
}

/* ---- a transaction ---- */

/* NOLINTNEXTLINE(misc-no-recursion): CR_PROPOSAL_BYTES_MAX limits the depth */
static int check_tx(const struct guard *guard, const struct cr_tx *tx)
{
    struct cr_op op;
    struct cr_tx proposal;
    int code = CR_EXIT_OK;
    for (size_t at = 0; code == CR_EXIT_OK && cr_tx_op_next(tx, &at, &op);) {
        if (op.type == CR_OP_DEPLOY) code = check_deploy(guard, &op);
        if (op.type == CR_OP_CALL) check_call(guard, &op);
        if (op.type == CR_OP_UPGRADE) code = check_upgrade(guard, tx, &op);
        if (op.type == CR_OP_PROPOSE &&
            cr_tx_decode_unsigned(op.value, op.value_bytes, &proposal) == CR_OK)
            code = check_tx(guard, &proposal);
    }
    return code;
}

int cr_cli_guard_contracts(struct cr_urls *urls, const struct cr_tx *tx)
{
    const struct guard guard = {urls, tx, json_object()};
    const int code = check_tx(&guard, tx);
    json_decref(guard.called);
    return code;
}
