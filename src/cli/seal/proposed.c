/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/seal/proposed.h"

#include <inttypes.h>

#include "cli/network.h"
#include "cli/query/query.h"
#include "json/op.h"

#define HEAD_ENDING "/.seal"

enum { READER_KEY_BYTES = 8 + 64 + 1 + 32 }; /* readers/ACCOUNT/KEYNAME */

static bool read_head(const json_t *op, struct cr_seal_head *out)
{
    uint8_t bytes[CR_SEAL_HEAD_BYTES_MAX];
    size_t count;
    const char *key = cr_json_word(json_object_get(op, "key"));
    const char *ending = key != NULL ? strrchr(key, '/') : NULL;
    return strcmp(cr_client_text(op, "op"), "put") == 0 && ending != NULL &&
           strcmp(ending, HEAD_ENDING) == 0 &&
           cr_json_read_bytes(json_object_get(op, "value"), bytes, sizeof bytes, &count) &&
           cr_seal_head_decode(bytes, count, out);
}

static bool has_reader(const struct cr_seal_head *head, const json_t *ids)
{
    struct cr_hash account;
    for (size_t i = 0; i < json_array_size(ids); i++) {
        if (cr_json_read_hex(json_array_get(ids, i), account.bytes, CR_HASH_BYTES) &&
            cr_seal_head_find(head, &account))
            return true;
    }
    return false;
}

static void print_readers(const struct cr_seal_head *head)
{
    char id[2 * CR_HASH_BYTES + 1];
    printf("sealed      generation %" PRIu32 " of a collection\n", head->generation);
    for (uint32_t i = 0; i < head->readers_count; i++) {
        cr_hex_encode(head->readers[i].account.bytes, CR_HASH_BYTES, id);
        printf("reader      %s\n", cr_network_account(id).text);
    }
}

/* Takes over `operations` and `makers`. */
static void add_operations(json_t *all, json_t *operations, json_t *makers)
{
    CR_ASSERT(json_array_extend(all, operations) == 0 || !json_is_array(operations));
    for (size_t i = 0; i < json_array_size(operations); i++)
        json_object_set(json_array_get(operations, i), "makers", makers);
    json_decref(operations);
    json_decref(makers);
}

/* Also those inside each PROPOSE. Each has "makers": the proposer and the groups it acts for. */
static json_t *all_operations(const json_t *proposal)
{
    uint8_t bytes[CR_PROPOSAL_BYTES_MAX];
    json_t *all = json_array();
    add_operations(all, json_deep_copy(json_object_get(proposal, "operations")),
                   json_pack("[s, s]", cr_client_text(proposal, "proposer"),
                             cr_client_text(proposal, "group")));
    for (size_t i = 0; i < json_array_size(all); i++) {
        const json_t *op = json_array_get(all, i), *hex = json_object_get(op, "transaction");
        const size_t count = json_string_length(hex) / 2;
        struct cr_tx tx;
        if (strcmp(cr_client_text(op, "op"), "propose") != 0 || count > sizeof bytes ||
            !cr_json_read_hex(hex, bytes, count) ||
            cr_tx_decode_unsigned(bytes, count, &tx) != CR_OK)
            continue;
        json_t *makers = json_copy(json_object_get(op, "makers"));
        json_array_append_new(makers, cr_json_id(&tx.account));
        add_operations(all, cr_json_operations(&tx), makers);
    }
    return all;
}

int cr_cli_check_proposed_heads(const json_t *proposal, bool prints)
{
    json_t *operations = all_operations(proposal);
    struct cr_seal_head head;
    bool is_allowed = true;
    for (size_t i = 0; i < json_array_size(operations) && is_allowed; i++) {
        const json_t *op = json_array_get(operations, i);
        if (!read_head(op, &head)) continue;
        if (prints) print_readers(&head);
        is_allowed = has_reader(&head, json_object_get(op, "makers"));
    }
    json_decref(operations);
    if (is_allowed) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_VERIFICATION,
                       "do not approve this: the proposer of %s knows the secret of the new "
                       "generation, but is none of its readers. Let a reader propose it; if that "
                       "acts through a subgroup, the subgroup must be a reader, too",
                       cr_client_text(proposal, "id"));
}

static bool find_head(const json_t *proposal, struct cr_seal_head *out)
{
    json_t *operations = all_operations(proposal);
    bool has_head = false;
    for (size_t i = 0; i < json_array_size(operations) && !has_head; i++)
        has_head = read_head(json_array_get(operations, i), out);
    json_decref(operations);
    return has_head;
}

bool cr_cli_proposes_head(const json_t *proposal)
{
    struct cr_seal_head head;
    return find_head(proposal, &head);
}

bool cr_cli_find_head(const struct cr_tx *tx, struct cr_seal_head *out)
{
    json_t *contents = json_pack("{s:o}", "operations", cr_json_operations(tx));
    const bool has_head = find_head(contents, out);
    json_decref(contents);
    return has_head;
}

void cr_cli_add_approved(const json_t *proposal, json_t *ids)
{
    json_t *operations = all_operations(proposal);
    for (size_t i = 0; i < json_array_size(operations); i++) {
        const json_t *op = json_array_get(operations, i);
        json_t *id = json_object_get(op, "proposal");
        bool is_new = strcmp(cr_client_text(op, "op"), "approve") == 0 &&
                      !json_is_true(json_object_get(op, "withdraw")) &&
                      cr_cli_is_id(cr_client_word(id));
        for (size_t k = 0; k < json_array_size(ids) && is_new; k++)
            is_new = !json_equal(json_array_get(ids, k), id);
        if (is_new) CR_ASSERT(json_array_append(ids, id) == 0);
    }
    json_decref(operations);
}

int cr_cli_may_have_readers(struct cr_client *client, bool *out)
{
    static const char path[] = "/v1/state?prefix=readers/&limit=1000&values=0";
    struct cr_read page;
    const enum cr_found found = cr_read(client, CR_GET(path, .compares_two = true), &page);
    if (found == CR_FAILED && page.err == CR_ERR_UNAVAILABLE)
        return cr_cli_unknown("whether anybody seals records, so nothing was sent", &page);
    const json_t *records = json_object_get(page.json, "records");
    *out = found != CR_FOUND || json_object_get(page.json, "next") != NULL;
    for (size_t i = 0; i < json_array_size(records) && !*out; i++)
        *out = strlen(cr_client_text(json_array_get(records, i), "key")) == READER_KEY_BYTES;
    cr_read_free(&page);
    return CR_EXIT_OK;
}
