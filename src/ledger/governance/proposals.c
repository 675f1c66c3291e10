/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/governance/proposals.h"

#include <string.h>

#include "ledger/entry.h"
#include "ledger/epochs/clock.h"
#include "ledger/named_entry.h"

enum { OPEN_LIST = 0 };

_Static_assert(4 + CR_HASH_BYTES + CR_PROPOSAL_BYTES_MAX <= CR_ENTRY_BYTES_MAX &&
                   256 + CR_APPROVALS_MAX * (CR_HASH_BYTES + 9) <= CR_ENTRY_BYTES_MAX,
               "a transaction fits an entry, and its approvals fit another");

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
        cr_named_put_body(state, name, body, sizeof body);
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
uint64_t cr_proposals_push(const struct cr_state *state, uint64_t number, const struct cr_hash *id)
{
    struct list list = read_list(state, number);
    cr_named_put_body(state, name_of_slot(&list, list.count), id->bytes, CR_HASH_BYTES);
    put_counter(state, name_of_count(&list), list.count + 1);
    return list.count;
}

bool cr_proposals_pop(const struct cr_state *state, uint64_t number, struct cr_hash *id)
{
    struct list list = read_list(state, number);
    if (list.count == 0 || !find_slot(&list, list.count - 1, id)) return false;
    cr_named_erase(state, name_of_slot(&list, --list.count));
    put_counter(state, name_of_count(&list), list.count);
    return true;
}

/* ---- reading ---- */

uint64_t cr_proposal_expiry(const struct cr_context *context,
                            const struct cr_group_proposal *proposal)
{
    if (proposal->expires_ms > 0) return proposal->expires_ms;
    return CR_CLOCK_START_MS + context->settings->proposal_ttl_ms;
}

/* In the draft a proposal stays open when it fails, and the time is always 0. */
enum cr_proposal_state cr_proposal_state_of(const struct cr_context *context,
                                            const struct cr_group_proposal *proposal)
{
    if (proposal->executed_at > 0) return CR_PROPOSAL_EXECUTED;
    if (proposal->last_result != CR_RESULT_OK && !cr_settings_are_draft(context->settings))
        return CR_PROPOSAL_FAILED;
    const bool is_over = proposal->valid_until_commit < context->commit_index ||
                         context->now_ms >= cr_proposal_expiry(context, proposal);
    return is_over ? CR_PROPOSAL_EXPIRED : CR_PROPOSAL_OPEN;
}

bool cr_proposals_find(const struct cr_state *state, const struct cr_hash *id,
                       struct cr_group_proposal *out)
{
    struct cr_reader body;
    if (!cr_named_find(state, cr_named_by(CR_ENTRY_APPROVALS, id), &body)) return false;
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
    const bool has_more = cr_named_is_version_2(&body);
    out->expires_ms = has_more ? cr_read_le(&body, 8) : 0;
    for (uint32_t i = 0; i < out->approvals_count; i++)
        out->approvals[i].has_proposed = has_more && cr_read_le(&body, 1) != 0;
    return cr_reader_end(&body) == CR_OK;
}

bool cr_proposals_find_tx(const struct cr_state *state, const struct cr_hash *id,
                          uint8_t bytes[CR_PROPOSAL_BYTES_MAX], struct cr_tx *out)
{
    struct cr_reader body;
    if (!cr_named_find(state, cr_named_by(CR_ENTRY_PROPOSAL, id), &body)) return false;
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
    struct cr_writer entry = cr_named_begin(cr_named_by(CR_ENTRY_APPROVALS, &proposal->id), bytes);
    cr_write_hash(&entry, &proposal->group);
    cr_write_hash(&entry, &proposal->proposer);
    cr_write_le(&entry, proposal->valid_until_commit, 8);
    cr_write_le(&entry, proposal->slot, 8);
    cr_write_le(&entry, proposal->executed_at, 8);
    cr_write_le(&entry, proposal->position, 4);
    cr_write_le(&entry, (uint64_t)proposal->last_result, 1);
    cr_write_le(&entry, proposal->approvals_count, 2);
    for (uint32_t i = 0; i < proposal->approvals_count; i++) {
        cr_write_hash(&entry, &proposal->approvals[i].account);
        cr_write_le(&entry, proposal->approvals[i].commit_index, 8);
    }
    if (proposal->expires_ms > 0) {
        cr_named_set_version_2(&entry);
        cr_write_le(&entry, proposal->expires_ms, 8);
        for (uint32_t i = 0; i < proposal->approvals_count; i++)
            cr_write_le(&entry, proposal->approvals[i].has_proposed, 1);
    }
    cr_named_put(state, &entry);
}

/* False: the account has all its places taken. */
static bool take_place(const struct cr_state *state, const struct cr_hash *proposer)
{
    const struct cr_entry_name counter = cr_named_by(CR_ENTRY_PROPOSER, proposer);
    const uint64_t open = read_counter(state, counter);
    if (open >= CR_OPEN_PER_PROPOSER_MAX) return false;
    put_counter(state, counter, open + 1);
    return true;
}

static void free_place(const struct cr_state *state, const struct cr_hash *proposer)
{
    const struct cr_entry_name counter = cr_named_by(CR_ENTRY_PROPOSER, proposer);
    put_counter(state, counter, read_counter(state, counter) - 1);
}

enum cr_result cr_proposals_create(const struct cr_state *state, const struct cr_hash *proposer,
                                   const struct cr_tx *tx, const uint8_t *bytes,
                                   struct cr_group_proposal *out)
{
    if (!take_place(state, proposer)) return CR_RESULT_TOO_MANY;
    cr_named_put_body(state, cr_named_by(CR_ENTRY_PROPOSAL, &tx->id), bytes, tx->bytes_count);
    *out = (struct cr_group_proposal){.id = tx->id,
                                      .group = tx->account,
                                      .proposer = *proposer,
                                      .valid_until_commit = tx->valid_until_commit,
                                      .slot = cr_proposals_push(state, OPEN_LIST, &tx->id)};
    return CR_RESULT_OK;
}

bool cr_proposals_pass(const struct cr_state *state, struct cr_group_proposal *proposal,
                       const struct cr_hash *heir)
{
    if (!take_place(state, heir)) return false;
    free_place(state, &proposal->proposer);
    proposal->proposer = *heir;
    return true;
}

/* The last open proposal takes the slot. */
static void unlist(const struct cr_state *state, const struct cr_group_proposal *proposal)
{
    struct cr_group_proposal moved __attribute__((uninitialized));
    struct cr_hash id;
    free_place(state, &proposal->proposer);
    if (!cr_proposals_pop(state, OPEN_LIST, &id) || cr_hash_equal(&id, &proposal->id) ||
        !cr_proposals_find(state, &id, &moved))
        return;
    struct list open = read_list(state, OPEN_LIST);
    moved.slot = proposal->slot;
    cr_proposals_put(state, &moved);
    cr_named_put_body(state, name_of_slot(&open, moved.slot), id.bytes, CR_HASH_BYTES);
}

void cr_proposals_close(const struct cr_state *state, struct cr_group_proposal *proposal)
{
    unlist(state, proposal);
    proposal->slot = 0;
    cr_proposals_put(state, proposal);
}

void cr_proposals_delete(const struct cr_state *state, const struct cr_group_proposal *proposal)
{
    unlist(state, proposal);
    cr_named_erase(state, cr_named_by(CR_ENTRY_PROPOSAL, &proposal->id));
    cr_named_erase(state, cr_named_by(CR_ENTRY_APPROVALS, &proposal->id));
}

/* Downwards, because the last proposal moves into a slot that becomes free. */
void cr_proposals_expire(const struct cr_context *context)
{
    struct cr_group_proposal proposal __attribute__((uninitialized));
    const uint64_t count = cr_proposals_count_open(context->state);
    const uint64_t turns = (count + CR_EXPIRY_STEPS_MAX - 1) / CR_EXPIRY_STEPS_MAX;
    const uint64_t first = turns > 0 ? context->epoch->number % turns * CR_EXPIRY_STEPS_MAX : 0;
    for (uint64_t slot = cr_min(count, first + CR_EXPIRY_STEPS_MAX); slot > first;) {
        if (cr_proposals_find_open(context->state, --slot, &proposal) &&
            cr_proposal_state_of(context, &proposal) != CR_PROPOSAL_OPEN)
            cr_proposals_delete(context->state, &proposal);
    }
}
