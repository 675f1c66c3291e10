/* SPDX-License-Identifier: Apache-2.0 */
#include "gateway/newer_writes.h"

#include <stdlib.h>

#include "client/record_key.h"
#include "gateway/packs.h"
#include "json/op.h"

/* The sequence orders what this journal has packed. A shared transaction of another journal is
 * missing here, or is stored with its signature. */
static const char *is_packed_here(struct cr_journal *journal, const json_t *event, bool *out)
{
    struct cr_hash id;
    struct cr_tx tx;
    size_t count = CR_TX_BYTES_MAX;
    *out = false;
    if (!cr_json_read_hex(json_object_get(event, "id"), id.bytes, sizeof id)) return NULL;
    const struct cr_hash key = cr_shared_bytes_key(journal, &id);
    uint8_t *bytes = malloc(count);
    const char *fault = bytes ? cr_journal_get(journal, &key, bytes, &count) : "out of memory";
    *out = !fault && cr_tx_decode_unsigned(bytes, count, &tx) == CR_OK;
    free(bytes);
    return fault;
}

static const char *protect_records(const struct cr_newer_writes *newer, const json_t *event)
{
    const json_t *operations = json_object_get(event, "operations");
    bool is_ordered;
    const char *fault = is_packed_here(newer->journal, event, &is_ordered);
    for (size_t i = 0; i < json_array_size(operations) && !fault && !is_ordered; i++) {
        const json_t *operation = json_array_get(operations, i);
        const json_t *name = json_object_get(operation, "key");
        struct cr_record_key key;
        if (strcmp(cr_client_text(operation, "op"), "check") == 0) continue;
        if (!cr_json_read_bytes(name, key.bytes, sizeof key.bytes, &key.count)) continue;
        const struct cr_op write = {.key = key.bytes, .key_bytes = (uint16_t)key.count};
        fault =
            cr_sequence_protect(newer->journal, cr_shared_record_of(&write), newer->searched.era);
    }
    return fault;
}

static const char *store_events(const struct cr_newer_writes *newer, const json_t *events)
{
    const char *fault = cr_journal_begin_group(newer->journal);
    if (fault) return fault;
    for (size_t i = 0; i < json_array_size(events) && !fault; i++)
        fault = protect_records(newer, json_object_get(json_array_get(events, i), "data"));
    return cr_journal_end_group(newer->journal, fault);
}

/* The first call of a search only finds the present. */
static bool start_call(struct cr_newer_writes *newer)
{
    char account[2 * CR_HASH_BYTES + 1], query[128];
    cr_hex_encode(newer->account.bytes, CR_HASH_BYTES, account);
    (void)snprintf(query, sizeof query, "limit=1000&type=put,delete,give&account=%s", account);
    const struct cr_follow_order order = {
        .query = query, .has_after = newer->has_present, .after = newer->searched};
    cr_call_free(newer->call);
    newer->call = cr_follow_start(newer->client, &order);
    return newer->call != NULL;
}

static enum cr_search fail_search(struct cr_newer_writes *newer, const char *fault)
{
    newer->fault = fault;
    return CR_SEARCH_FAILED;
}

static enum cr_search take_present(struct cr_newer_writes *newer, struct cr_place present)
{
    if (present.commit > newer->expired_commit) return CR_SEARCH_TOO_LATE;
    newer->present = present;
    newer->has_present = true;
    return start_call(newer) ? CR_SEARCH_RUNS : fail_search(newer, "out of memory");
}

static enum cr_search take_page(struct cr_newer_writes *newer)
{
    const struct cr_follow_page page = cr_follow_page_of(newer->call);
    if (newer->call->err == CR_ERR_NOT_FOUND) return CR_SEARCH_TOO_LATE;
    if (newer->call->err != CR_OK || page.stale || page.after.era != newer->searched.era)
        return fail_search(newer, "no node says which records were written since the recovery");
    if (!newer->has_present) return take_present(newer, page.after.place);
    const char *fault = store_events(newer, page.events);
    if (fault) return fail_search(newer, fault);
    newer->searched = page.after;
    if (!cr_place_is_before(page.searched, newer->present)) return CR_SEARCH_COMPLETE;
    cr_follow_again(newer->call, 0);
    return CR_SEARCH_RUNS;
}

bool cr_newer_writes_search(struct cr_newer_writes *newer, const struct cr_sequence *sequence)
{
    CR_ASSERT(!newer->call);
    /* The commit after the kept one is the recovery itself, which has no transactions. */
    const struct cr_place recovery = {sequence->kept + 1, CR_POSITION_LAST};
    if (newer->searched.era != sequence->era)
        newer->searched = (struct cr_event_id){recovery, true, sequence->era};
    newer->expired_commit = sequence->reach + CR_TTL_PRESET;
    newer->has_present = false;
    return start_call(newer);
}

enum cr_search cr_newer_writes_take_answer(struct cr_newer_writes *newer)
{
    const enum cr_search state = take_page(newer);
    if (state != CR_SEARCH_RUNS) cr_newer_writes_stop(newer);
    return state;
}

void cr_newer_writes_stop(struct cr_newer_writes *newer)
{
    cr_call_free(newer->call);
    newer->call = NULL;
}
