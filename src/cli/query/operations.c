/* SPDX-License-Identifier: Apache-2.0 */
/* operations.c: prints operations for people. Nothing is left out or shortened: a member must see
 * all that it approves. Only a module is shown by its hash. */
#include <string.h>

#include "base/name.h"
#include "cli/contract/runs.h"
#include "cli/query/query.h"
#include "client/trace.h"
#include "config/quantity.h"
#include "wire/op_form.h"
#include "json/members.h"
#include "json/tx.h"

static bool is_one_of(const char *name, const char *const *names)
{
    while (*names != NULL && strcmp(name, *names) != 0)
        names++;
    return *names != NULL;
}

static void print_value(const char *name, const json_t *value)
{
    static const char *const accounts[] = {"to",        "account",   "owner",    "recovery",
                                           "registrar", "validator", "contract", NULL};
    const uint64_t number = (uint64_t)json_integer_value(value);
    char text[CR_QUANTITY_BYTES];
    if (json_is_integer(value) && strcmp(name, "amount") == 0)
        fputs(cr_network_amount(number).text, stdout);
    else if (json_is_integer(value))
        fputs(cr_quantity_text(number, cr_quantity_unit_of(name), text), stdout);
    else if (is_one_of(name, accounts) && cr_cli_is_id(cr_client_word(value))) {
        fputs(strcmp(name, "validator") == 0 ? cr_network_validator(cr_client_word(value)).text
                                             : cr_network_account(cr_client_word(value)).text,
              stdout);
    } else {
        (void)cr_print_quoted(value);
    }
}

static void print_member(int indent, const char *name, const json_t *value)
{
    printf("%*s%-14s ", indent, "", cr_name_ok(name) ? name : "?");
    print_value(name, value);
    putchar('\n');
}

/* Its hash stands for it, as in the operations that use it. */
static void print_module(int indent, const json_t *hex)
{
    static uint8_t bytes[CR_TX_BYTES_MAX];
    char text[2 * CR_HASH_BYTES + 1];
    const size_t count = json_string_length(hex) / 2;
    if (count > sizeof bytes || !cr_json_read_hex(hex, bytes, count)) {
        print_member(indent, "module", hex);
        return;
    }
    const struct cr_hash code = cr_hash_of(bytes, count);
    cr_hex_encode(code.bytes, sizeof code.bytes, text);
    printf("%*s%-14s %zu bytes with the hash %s\n", indent, "", "module", count, text);
}

static void print_members(int indent, json_t *op)
{
    static const char *const flat[] = {"settings", "profile", NULL};
    const char *name, *inner_name;
    json_t *value, *inner;
    json_object_foreach(op, name, value)
    {
        if (is_one_of(name, flat) && json_is_object(value)) {
            json_object_foreach(value, inner_name, inner) print_member(indent, inner_name, inner);
        } else if (strcmp(name, "module") == 0) {
            print_module(indent, value);
        } else if (strcmp(name, "op") != 0) {
            print_member(indent, name, value);
        }
    }
}

/* The transaction of a PROPOSE, with its id. NULL: there is none. */
static json_t *open_proposal(const json_t *op)
{
    static uint8_t bytes[CR_PROPOSAL_BYTES_MAX];
    const char *hex = cr_client_text(op, "transaction");
    const size_t count = strlen(hex) / 2;
    struct cr_tx tx;
    if (strcmp(cr_client_text(op, "op"), "propose") != 0 || count > sizeof bytes ||
        cr_hex_decode(hex, strlen(hex), bytes, count) != CR_OK ||
        cr_tx_decode_unsigned(bytes, count, &tx) != CR_OK)
        return NULL;
    json_t *json = cr_tx_json(&tx);
    json_object_set_new(json, "id", cr_json_id(&tx.id));
    return json;
}

/* NOLINTNEXTLINE(misc-no-recursion): each level has a header within CR_PROPOSAL_BYTES_MAX */
static void print_list(int indent, const json_t *tx, const json_t *status)
{
    const json_t *operations = json_object_get(tx, "operations");
    const json_t *results = json_object_get(status, "operations");
    for (size_t i = 0; i < json_array_size(operations); i++) {
        json_t *op = json_array_get(operations, i), *inner = open_proposal(op);
        const char *result = cr_client_word(json_array_get(results, i));
        const bool failed = result[0] != 0 && strcmp(result, "ok") != 0;
        printf("%*s%s%s%s\n", indent, "", cr_client_text(op, "op"), failed ? ", failed: " : "",
               failed ? result : "");
        if (inner == NULL) {
            const json_t *step = cr_client_step(json_object_get(status, "trace"), i);
            print_members(indent + 2, op);
            if (step != NULL) cr_cli_print_step(indent + 4, step);
            continue;
        }
        printf("%*sproposal       %s\n", indent + 2, "", cr_client_text(inner, "id"));
        print_member(indent + 2, "account", json_object_get(inner, "account"));
        printf("%*soperations     %s\n", indent + 2, "", cr_client_text(inner, "mode"));
        print_list(indent + 4, inner, NULL);
        json_decref(inner);
    }
}

void cr_cli_print_operations(const json_t *tx, const json_t *status)
{
    printf("operations  %s\n", cr_client_text(tx, "mode"));
    print_list(2, tx, status);
    if (json_is_string(json_object_get(status, "trace")) &&
        cr_cli_runs_code(json_object_get(tx, "operations")))
        printf(
            "  (this node has pruned or not yet stored what contracts have done; try another)\n");
}
