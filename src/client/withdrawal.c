/* SPDX-License-Identifier: Apache-2.0 */
#include "client/withdrawal.h"

#include <string.h>

#include "json/members.h"
#include "json/op.h"

enum { LOOKUPS_MAX = 256 }; /* for one search; beyond that, its answer is yes */

/* Breadth first, through proposals or through groups. */
struct search {
    struct cr_client *client;
    struct cr_hash goal;
    struct cr_read *failure;
    bool is_found, has_met_deleted, has_failed;
    uint32_t count;
    struct cr_hash seen[LOOKUPS_MAX];
};

static void add_id(struct search *search, const json_t *text)
{
    struct cr_hash id;
    if (!cr_json_read_hex(text, id.bytes, CR_HASH_BYTES)) return;
    for (uint32_t i = 0; i < search->count; i++)
        if (cr_hash_equal(&search->seen[i], &id)) return;
    search->is_found |= cr_hash_equal(&id, &search->goal) || search->count == LOOKUPS_MAX;
    if (!search->is_found) search->seen[search->count++] = id;
}

static bool is_same(const json_t *text, const struct cr_hash *id)
{
    struct cr_hash its;
    return cr_json_read_hex(text, its.bytes, CR_HASH_BYTES) && cr_hash_equal(&its, id);
}

static bool is_open(const json_t *proposal)
{
    return strcmp(cr_client_text(proposal, "state"), "open") == 0;
}

/* The APPROVEs among `operations` and inside each PROPOSE. Those inside get the member "sender". */
static json_t *list_approvals(json_t *operations)
{
    json_t *all = json_array(), *approvals = json_array();
    json_array_extend(all, operations);
    for (size_t i = 0; i < json_array_size(all); i++) {
        json_t *op = json_array_get(all, i);
        const json_t *hex = json_object_get(op, "transaction");
        const size_t count = json_string_length(hex) / 2;
        uint8_t bytes[CR_PROPOSAL_BYTES_MAX];
        struct cr_tx inner;
        if (strcmp(cr_client_text(op, "op"), "approve") == 0) json_array_append(approvals, op);
        if (count > sizeof bytes || !cr_json_read_hex(hex, bytes, count) ||
            cr_tx_decode_unsigned(bytes, count, &inner) != CR_OK)
            continue;
        json_t *more = cr_json_operations(&inner);
        for (size_t k = 0; k < json_array_size(more); k++)
            json_object_set_new(json_array_get(more, k), "sender", cr_json_id(&inner.account));
        json_array_extend(all, more);
        json_decref(more);
    }
    json_decref(all);
    return approvals;
}

static void add_approved(struct search *search, const json_t *proposal)
{
    search->has_met_deleted |= proposal == NULL;
    if (!is_open(proposal)) return;
    json_t *approvals = list_approvals(json_object_get(proposal, "operations"));
    for (size_t i = 0; i < json_array_size(approvals); i++) {
        const json_t *op = json_array_get(approvals, i);
        if (!json_is_true(json_object_get(op, "withdraw")))
            add_id(search, json_object_get(op, "proposal"));
    }
    json_decref(approvals);
}

static void add_members(struct search *search, const json_t *group)
{
    const json_t *members = json_object_get(group, "members");
    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *member = json_array_get(members, i), *id = json_object_get(member, "account");
        if (json_is_true(json_object_get(member, "is_group")) || is_same(id, &search->goal))
            add_id(search, id);
    }
}

static void run_search(struct search *search, const char *folder,
                       void (*expand)(struct search *, const json_t *))
{
    for (uint32_t i = 0; i < search->count && !search->is_found; i++) {
        char path[32 + 2 * CR_HASH_BYTES];
        const int length = snprintf(path, sizeof path, "/v1/%s/", folder);
        cr_hex_encode(search->seen[i].bytes, CR_HASH_BYTES, path + length);
        const enum cr_found found = cr_read(search->client, CR_GET(path), search->failure);
        search->has_failed = found != CR_FOUND && found != CR_ABSENT;
        if (search->has_failed) return;
        expand(search, found == CR_FOUND ? search->failure->json : NULL);
        cr_read_free(search->failure);
    }
}

/* Appends the proposal to `waiting` if it belongs there. False: a read has failed. */
static bool examine_proposal(struct cr_client *client, const struct cr_withdrawal *withdrawal,
                             json_t *proposal, json_t *waiting, struct cr_read *failure)
{
    struct search search = {.client = client, .goal = withdrawal->proposal, .failure = failure};
    const bool is_withdrawn = is_same(json_object_get(proposal, "id"), &withdrawal->proposal);
    if (!is_open(proposal)) return true;
    search.is_found = is_withdrawn;
    add_approved(&search, proposal);
    run_search(&search, "proposals", add_approved);
    if (search.has_failed || (!search.is_found && !search.has_met_deleted))
        return !search.has_failed;
    if (!search.is_found) json_object_set_new(proposal, "is_doubtful", json_true());

    search = (struct search){.client = client, .goal = withdrawal->signer, .failure = failure};
    const json_t *approvals = json_object_get(proposal, "approvals");
    for (size_t i = 0; i < json_array_size(approvals); i++) {
        const json_t *account = json_object_get(json_array_get(approvals, i), "account");
        if (!is_withdrawn || !is_same(account, &withdrawal->sender)) add_id(&search, account);
    }
    run_search(&search, "accounts", add_members);
    if (search.is_found) json_array_append(waiting, proposal);
    return !search.has_failed;
}

json_t *cr_withdrawal_find_waiting(struct cr_client *client, const struct cr_withdrawal *withdrawal,
                                   struct cr_read *failure)
{
    struct cr_pages pages = {.client = client,
                             .question = *CR_GET("/v1/proposals?state=open"),
                             .list = "proposals",
                             .limit = 100};
    json_t *waiting = json_array();
    bool is_known = true;
    while (!pages.is_done && is_known) {
        if (cr_pages_next(&pages) != CR_FOUND) {
            *failure = pages.page;
            json_decref(waiting);
            return NULL;
        }
        for (size_t i = 0; i < json_array_size(pages.items) && is_known; i++) {
            is_known = examine_proposal(client, withdrawal, json_array_get(pages.items, i), waiting,
                                        failure);
        }
    }
    cr_read_free(&pages.page);
    if (is_known) return waiting;
    json_decref(waiting);
    return NULL;
}

static bool may_withdraw(const struct cr_tx *tx)
{
    struct cr_op op;
    for (size_t position = 0; cr_tx_op_next(tx, &position, &op);)
        if (op.type == CR_OP_APPROVE || op.type == CR_OP_PROPOSE) return true;
    return false;
}

static void check_operation(struct cr_client *client, const struct cr_tx *tx, const json_t *op,
                            char warning[CR_WHY_BYTES])
{
    struct cr_withdrawal withdrawal = {.signer = tx->account};
    struct cr_read failure;
    if (!json_is_true(json_object_get(op, "withdraw")) ||
        !cr_json_read_hex(json_object_get(op, "proposal"), withdrawal.proposal.bytes,
                          CR_HASH_BYTES))
        return;
    if (!cr_json_read_hex(json_object_get(op, "sender"), withdrawal.sender.bytes, CR_HASH_BYTES))
        withdrawal.sender = tx->account;
    json_t *waiting = cr_withdrawal_find_waiting(client, &withdrawal, &failure);
    if (waiting == NULL) {
        (void)snprintf(warning, CR_WHY_BYTES,
                       "no node says whether another approval of yours can still count: %.150s",
                       failure.why);
        cr_read_free(&failure);
    } else if (json_array_size(waiting) > 0) {
        (void)snprintf(warning, CR_WHY_BYTES,
                       "an approval by you or your group stays in the proposal %.64s (1 of %zu), "
                       "and can still count; withdraw it there, too",
                       cr_client_text(json_array_get(waiting, 0), "id"), json_array_size(waiting));
    }
    json_decref(waiting);
}

void cr_withdrawal_check(struct cr_client *client, const struct cr_tx *tx,
                         char warning[CR_WHY_BYTES])
{
    warning[0] = 0;
    if (!may_withdraw(tx)) return; /* which spares other writes the JSON */
    json_t *operations = cr_json_operations(tx), *approvals = list_approvals(operations);
    for (size_t i = 0; i < json_array_size(approvals) && warning[0] == 0; i++)
        check_operation(client, tx, json_array_get(approvals, i), warning);
    json_decref(approvals);
    json_decref(operations);
}
