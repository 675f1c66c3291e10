/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/governance/proposals.h"

#include <string.h>

#include "ledger/entry.h"
#include "ledger/named_entry.h"

enum { OPEN_LIST = 0 }; /* no proposal expires with commit 0 */

_Static_assert(4 + CR_HASH_BYTES + CR_PROPOSAL_BYTES_MAX <= CR_ENTRY_BYTES_MAX &&
                   256 + CR_APPROVALS_MAX * (CR_HASH_BYTES + 8) <= CR_ENTRY_BYTES_MAX,
               "a transaction fits an entry, and its approvals fit another");

static struct cr_entry_name name_of(enum cr_named_kind kind, const struct cr_hash *id)
{
    return (struct cr_entry_name){kind, id->bytes, CR_HASH_BYTES};
}

static void put_body(const struct cr_state *state, struct cr_entry_name name, const void *body,
                     size_t count)
{
    uint8_t bytes[CR_ENTRY_BYTES_MAX] __attribute__((uninitialized));
    struct cr_writer entry = cr_named_begin(name, bytes);
    cr_write_bytes(&entry, body, count);
    cr_named_put(state, &entry);
}

/* ---- counters: 0 has no entry ---- */

static uint64_t read_counter(const struct cr_state *state, struct cr_entry_name name)
{
    struct cr_reader body;
    return cr_named_find(state, name, &body) ? cr_read_le(&body, 8) : 0;
}

static void put_counter(const struct cr_state *state, struct cr_entry_name name, uint64_t count)
{
    uint8_t body[8];
    cr_store_le(body, count, sizeof body);
    if (count > 0)
        put_body(state, name, body, sizeof body);
    else
        cr_named_erase(state, name);
}

/* ---- lists of ids ---- */

struct list {
    const struct cr_state *state;
    uint64_t count;
    uint8_t name[16]; /* its number, then a slot */
};

static struct cr_entry_name name_of_count(const struct list *list)
{
    return (struct cr_entry_name){CR_ENTRY_PROPOSALS, list->name, 8};
}

/* Valid until the next call for this list. */
static struct cr_entry_name name_of_slot(struct list *list, uint64_t slot)
{
    cr_store_le(list->name + 8, slot, 8);
    return (struct cr_entry_name){CR_ENTRY_PROPOSALS, list->name, sizeof list->name};
}

static struct list read_list(const struct cr_state *state, uint64_t number)
{
    struct list list = {.state = state};
    cr_store_le(list.name, number, 8);
    list.count = read_counter(state, name_of_count(&list));
    return list;
}

static bool find_slot(struct list *list, uint64_t slot, struct cr_hash *id)
{
    struct cr_reader body;
    if (!cr_named_find(list->state, name_of_slot(list, slot), &body)) return false;
    *id = cr_read_hash(&body);
    return true;
}

/* Returns the slot. */
static uint64_t push_id(const struct cr_state *state, uint64_t number, const struct cr_hash *id)
{
    struct list list = read_list(state, number);
    put_body(state, name_of_slot(&list, list.count), id->bytes, CR_HASH_BYTES);
    put_counter(state, name_of_count(&list), list.count + 1);
    return list.count;
}

/* False: the list is empty. */
static bool pop_id(struct list *list, struct cr_hash *id)
{
    if (list->count == 0 || !find_slot(list, list->count - 1, id)) return false;
    cr_named_erase(list->state, name_of_slot(list, --list->count));
    put_counter(list->state, name_of_count(list), list->count);
    return true;
}

/* ---- reading ---- */

bool cr_proposals_find(const struct cr_state *state, const struct cr_hash *id,
                       struct cr_group_proposal *out)
{
    struct cr_reader body;
    if (!cr_named_find(state, name_of(CR_ENTRY_APPROVALS, id), &body)) return false;
    out->id = *id;
    out->group = cr_read_hash(&body);
    out->proposer = cr_read_hash(&body);
    out->valid_until_commit = cr_read_le(&body, 8);
    out->slot = cr_read_le(&body, 8);
    out->executed_at = cr_read_le(&body, 8);
    out->position = (uint32_t)cr_read_le(&body, 4);
    out->last_result = (enum cr_result)cr_read_le(&body, 1);
    out->approvals_count = (uint32_t)cr_min(cr_read_le(&body, 2), CR_APPROVALS_MAX);
    for (uint32_t i = 0; i < out->approvals_count; i++) {
        out->approvals[i].account = cr_read_hash(&body);
        out->approvals[i].commit_index = cr_read_le(&body, 8);
    }
    return cr_reader_end(&body) == CR_OK;
}

bool cr_proposals_find_tx(const struct cr_state *state, const struct cr_hash *id,
                          uint8_t bytes[CR_PROPOSAL_BYTES_MAX], struct cr_tx *out)
{
    struct cr_reader body;
    if (!cr_named_find(state, name_of(CR_ENTRY_PROPOSAL, id), &body)) return false;
    const size_t count = body.count - body.position;
    if (count > CR_PROPOSAL_BYTES_MAX) return false;
    memcpy(bytes, body.bytes + body.position, count);
    return cr_tx_decode_unsigned(bytes, count, out) == CR_OK;
}

uint64_t cr_proposals_count_open(const struct cr_state *state)
{
    return read_list(state, OPEN_LIST).count;
}

bool cr_proposals_find_open(const struct cr_state *state, uint64_t slot,
                            struct cr_group_proposal *out)
{
    struct list open = read_list(state, OPEN_LIST);
    struct cr_hash id;
    return find_slot(&open, slot, &id) && cr_proposals_find(state, &id, out);
}

/* ---- writing ---- */

void cr_proposals_put(const struct cr_state *state, const struct cr_group_proposal *proposal)
{
    uint8_t bytes[CR_ENTRY_BYTES_MAX] __attribute__((uninitialized));
    struct cr_writer entry = cr_named_begin(name_of(CR_ENTRY_APPROVALS, &proposal->id), bytes);
    cr_write_hash(&entry, &proposal->group);
    cr_write_hash(&entry, &proposal->proposer);
    cr_write_le(&entry, proposal->valid_until_commit, 8);
    cr_write_le(&entry, proposal->executed_at == 0 ? proposal->slot : 0, 8);
    cr_write_le(&entry, proposal->executed_at, 8);
    cr_write_le(&entry, proposal->position, 4);
    cr_write_le(&entry, (uint64_t)proposal->last_result, 1);
    cr_write_le(&entry, proposal->approvals_count, 2);
    for (uint32_t i = 0; i < proposal->approvals_count; i++) {
        cr_write_hash(&entry, &proposal->approvals[i].account);
        cr_write_le(&entry, proposal->approvals[i].commit_index, 8);
    }
    cr_named_put(state, &entry);
}

enum cr_result cr_proposals_create(const struct cr_state *state, const struct cr_hash *proposer,
                                   const struct cr_tx *tx, const uint8_t *bytes,
                                   struct cr_group_proposal *out)
{
    const struct cr_entry_name counter = name_of(CR_ENTRY_PROPOSER, proposer);
    const uint64_t open = read_counter(state, counter);
    if (open >= CR_OPEN_PER_PROPOSER_MAX) return CR_RESULT_TOO_MANY;
    put_counter(state, counter, open + 1);
    put_body(state, name_of(CR_ENTRY_PROPOSAL, &tx->id), bytes, tx->bytes_count);
    (void)push_id(state, tx->valid_until_commit, &tx->id);
    *out = (struct cr_group_proposal){.id = tx->id,
                                      .group = tx->account,
                                      .proposer = *proposer,
                                      .valid_until_commit = tx->valid_until_commit,
                                      .slot = push_id(state, OPEN_LIST, &tx->id)};
    cr_proposals_put(state, out);
    return CR_RESULT_OK;
}

/* The last open proposal takes the slot. */
static void free_slot(const struct cr_state *state, uint64_t slot)
{
    struct list open = read_list(state, OPEN_LIST);
    struct cr_group_proposal moved __attribute__((uninitialized));
    struct cr_hash id;
    if (!pop_id(&open, &id) || slot == open.count || !cr_proposals_find(state, &id, &moved)) return;
    moved.slot = slot;
    cr_proposals_put(state, &moved);
    put_body(state, name_of_slot(&open, slot), id.bytes, CR_HASH_BYTES);
}

void cr_proposals_close(const struct cr_state *state, const struct cr_group_proposal *proposal)
{
    const struct cr_entry_name counter = name_of(CR_ENTRY_PROPOSER, &proposal->proposer);
    put_counter(state, counter, read_counter(state, counter) - 1);
    free_slot(state, proposal->slot);
    if (proposal->executed_at > 0) {
        cr_proposals_put(state, proposal);
        return;
    }
    cr_named_erase(state, name_of(CR_ENTRY_PROPOSAL, &proposal->id));
    cr_named_erase(state, name_of(CR_ENTRY_APPROVALS, &proposal->id));
}

/* False: the steps have run out before the list was empty. */
static bool empty_list(const struct cr_state *state, uint64_t number, uint32_t *steps)
{
    struct cr_group_proposal proposal __attribute__((uninitialized));
    struct cr_hash id;
    for (struct list due = read_list(state, number); *steps < CR_EXPIRY_STEPS_MAX;) {
        ++*steps;
        if (!pop_id(&due, &id)) return true;
        if (cr_proposals_find(state, &id, &proposal) && proposal.executed_at == 0)
            cr_proposals_close(state, &proposal);
    }
    return false;
}

void cr_proposals_expire(const struct cr_state *state, uint64_t commit_index)
{
    static const struct cr_entry_name backlog = {CR_ENTRY_PROPOSALS, "", 0};
    if (commit_index == OPEN_LIST) return;
    const uint64_t unfinished = read_counter(state, backlog);
    uint64_t number = unfinished > 0 ? unfinished : commit_index;
    uint32_t steps = 0;
    while (number <= commit_index && empty_list(state, number, &steps))
        number++;
    if (number <= commit_index)
        put_counter(state, backlog, number);
    else if (unfinished > 0)
        cr_named_erase(state, backlog);
}
