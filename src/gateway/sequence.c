/* SPDX-License-Identifier: Apache-2.0 */
#include "gateway/sequence.h"

#include <stdlib.h>

#include "client/answers.h"
#include "gateway/packs.h"
#include "os/report.h"
#include "json/op.h"

enum { WAVE_MAX = 32 };

static const struct cr_hash head_key = {.bytes[CR_HASH_BYTES - 1] = 3};
static const struct cr_open_list no_ids;

struct row {
    struct cr_hash id; /* or the name of a request with its own transaction, if `commit` is 0 */
    uint64_t era, commit;
    uint64_t reach; /* the highest commit up to this row */
};

/* ---- in the journal ---- */

/* Takes `entry`. */
static const char *store(struct cr_journal *journal, struct cr_hash key, json_t *entry)
{
    const char *fault = cr_journal_merge(journal, &(struct cr_journal_row){key, entry}, 1, NULL);
    json_decref(entry);
    return fault;
}

const char *cr_sequence_read(struct cr_journal *journal, struct cr_sequence *out)
{
    json_t *entry;
    const char *fault = cr_journal_find(journal, &head_key, &entry);
    *out = (struct cr_sequence){.count = cr_client_number(entry, "count"),
                                .reach = cr_client_number(entry, "reach"),
                                .era = cr_client_number(entry, "era"),
                                .kept = cr_client_number(entry, "kept"),
                                .wave = cr_client_number(entry, "wave"),
                                .next = cr_client_number(entry, "next"),
                                .end = cr_client_number(entry, "end")};
    json_decref(entry);
    return fault;
}

bool cr_sequence_is_empty(struct cr_journal *journal)
{
    struct cr_sequence head;
    return cr_sequence_read(journal, &head) == NULL && head.count == 0;
}

static const char *write_head(struct cr_journal *journal, const struct cr_sequence *head)
{
    return store(journal, head_key,
                 json_pack("{s:I, s:I, s:I, s:I, s:I, s:I, s:I}", "count", (json_int_t)head->count,
                           "reach", (json_int_t)head->reach, "era", (json_int_t)head->era, "kept",
                           (json_int_t)head->kept, "wave", (json_int_t)head->wave, "next",
                           (json_int_t)head->next, "end", (json_int_t)head->end));
}

static struct cr_hash numbered_key(uint8_t kind, uint64_t number)
{
    struct cr_hash key = {.bytes[CR_HASH_BYTES - 9] = kind};
    for (int i = 0; i < 8; i++)
        key.bytes[CR_HASH_BYTES - 1 - i] = (uint8_t)(number >> (8 * i));
    return key;
}

static struct cr_hash row_key(uint64_t number)
{
    return numbered_key(1, number);
}

static struct cr_hash protection_key(uint64_t record)
{
    return numbered_key(2, record);
}

static const char *read_row(struct cr_journal *journal, uint64_t number, struct row *out)
{
    const struct cr_hash key = row_key(number);
    json_t *entry;
    const char *fault = cr_journal_find(journal, &key, &entry);
    *out = (struct row){.era = cr_client_number(entry, "era"),
                        .commit = cr_client_number(entry, "commit_index"),
                        .reach = cr_client_number(entry, "reach")};
    if (!fault && !cr_json_read_hex(json_object_get(entry, "id"), out->id.bytes, CR_HASH_BYTES))
        fault = "a row of its sequence is missing; name a copy or a new file";
    json_decref(entry);
    return fault;
}

/* `records` may be NULL. */
static const char *append_row(struct cr_journal *journal, struct cr_sequence *head,
                              const struct cr_hash *id, struct cr_height end, json_t *records)
{
    head->reach = cr_max(head->reach, end.commit);
    json_t *entry = json_pack("{s:o, s:I, s:I, s:I, s:O*}", "id", cr_json_id(id), "era",
                              (json_int_t)end.era, "commit_index", (json_int_t)end.commit, "reach",
                              (json_int_t)head->reach, "records", records);
    const char *fault = store(journal, row_key(head->count++), entry);
    return fault ? fault : write_head(journal, head);
}

static struct cr_hash withheld_key(struct cr_hash id)
{
    id.bytes[CR_HASH_BYTES - 1] ^= 2;
    return id;
}

const char *cr_sequence_withhold(struct cr_journal *journal, const struct cr_hash *id, uint64_t era)
{
    return store(journal, withheld_key(*id), json_pack("{s:I}", "withheld", (json_int_t)era));
}

const char *cr_sequence_is_withheld(struct cr_journal *journal, const struct cr_hash *id,
                                    uint64_t era, bool *out)
{
    const struct cr_hash key = withheld_key(*id);
    json_t *entry;
    const char *fault = cr_journal_find(journal, &key, &entry);
    *out = entry && era >= cr_client_number(entry, "withheld");
    json_decref(entry);
    return fault;
}

/* A recovery can make an expired transaction valid again, after its writes were signed anew. */
const char *cr_sequence_add(struct cr_journal *journal, struct cr_open_list *ended,
                            const struct cr_height *ends)
{
    struct cr_sequence head;
    struct cr_open_list open;
    const uint32_t count = ended->count;
    if (count == 0) return NULL;
    const char *fault = cr_sequence_read(journal, &head);
    if (!fault) fault = cr_open_list_read(journal, &no_ids, &open);
    ended->count = 0;
    for (uint32_t i = 0; i < count && !fault; i++) {
        const struct cr_hash id = ended->ids[i];
        if (ends[i].era < head.era || !cr_open_list_has(&open, &id)) continue;
        ended->ids[ended->count++] = id;
        fault = ends[i].commit > 0 ? append_row(journal, &head, &id, ends[i], NULL)
                                   : cr_sequence_withhold(journal, &id, ends[i].era + 1);
    }
    return fault;
}

const char *cr_sequence_add_own(struct cr_journal *journal, const struct cr_hash *name,
                                uint64_t era, json_t *records)
{
    struct cr_sequence head;
    const char *fault = records ? cr_sequence_read(journal, &head) : "out of memory";
    if (!fault && json_array_size(records) > 0) {
        fault = era < head.era && head.wave < head.end
                    ? "the writes that a recovery has undone come first"
                    : append_row(journal, &head, name, (struct cr_height){era, 0}, records);
    }
    json_decref(records);
    return fault;
}

/* ---- the records of several transactions ---- */

struct records {
    size_t count;
    uint64_t *sorted;
};

static const char *add_writes(struct records *set, const struct cr_tx *tx)
{
    struct cr_op op;
    uint64_t *grown = realloc(set->sorted, (set->count + tx->ops_count) * sizeof *grown);
    if (!grown) return "out of memory";
    set->sorted = grown;
    for (size_t i = 0, position = 0; i + 1 < tx->ops_count; i++) {
        CR_ASSERT(cr_tx_op_next(tx, &position, &op));
        grown[set->count++] = cr_shared_record_of(&op);
    }
    qsort(grown, set->count, sizeof *grown, cr_shared_compare_records);
    return NULL;
}

static const char *add_records(struct cr_journal *journal, const struct cr_hash *id,
                               struct records *set)
{
    const struct cr_hash key = cr_shared_bytes_key(journal, id);
    size_t count = CR_TX_BYTES_MAX;
    struct cr_tx tx;
    uint8_t *bytes = malloc(count);
    const char *fault = bytes ? cr_journal_get(journal, &key, bytes, &count) : "out of memory";
    if (!fault && cr_tx_decode_unsigned(bytes, count, &tx) != CR_OK)
        fault = "a shared transaction is missing; name a copy or a new file";
    if (!fault) fault = add_writes(set, &tx);
    free(bytes);
    return fault;
}

static const char *add_own_records(struct cr_journal *journal, uint64_t number, struct records *set)
{
    const struct cr_hash key = row_key(number);
    json_t *row;
    const char *fault = cr_journal_find(journal, &key, &row);
    if (fault) return fault;
    const json_t *list = json_object_get(row, "records");
    const size_t count = json_array_size(list);
    uint64_t *grown = realloc(set->sorted, (set->count + count + 1) * sizeof *grown);
    if (grown) {
        set->sorted = grown;
        for (size_t i = 0; i < count; i++)
            grown[set->count++] = (uint64_t)json_integer_value(json_array_get(list, i));
        qsort(grown, set->count, sizeof *grown, cr_shared_compare_records);
    }
    json_decref(row);
    return grown ? NULL : "out of memory";
}

static const char *writes_any(struct cr_journal *journal, const struct cr_hash *id,
                              const struct records *set, bool *out)
{
    struct records own = {0};
    *out = false;
    if (set->count == 0) return NULL;
    const char *fault = add_records(journal, id, &own);
    for (size_t i = 0; i < own.count && !*out; i++) {
        *out = bsearch(&own.sorted[i], set->sorted, set->count, sizeof *set->sorted,
                       cr_shared_compare_records) != NULL;
    }
    free(own.sorted);
    return fault;
}

/* ---- after a recovery ---- */

/* Its callers had a success, and may never ask again. */
static const char *withhold_undone(struct cr_journal *journal, const struct cr_hash *id,
                                   uint64_t era)
{
    char hex[2 * CR_HASH_BYTES + 1];
    cr_hex_encode(id->bytes, CR_HASH_BYTES, hex);
    cr_report(CR_LOG_LEVEL_WARN, "gateway", "writes-withheld",
              "id=%s text=\"after the recovery this transaction could overwrite a newer value, so "
              "it is not sent again; its callers must repeat what they still need\"",
              hex);
    return cr_sequence_withhold(journal, id, era);
}

/* For the row of a request's own transaction. A damaged entry counts as an open one. */
static bool has_ended_before(struct cr_journal *journal, const struct row *row, uint64_t era)
{
    json_t *entry;
    (void)cr_journal_find(journal, &row->id, &entry);
    const uint64_t end = cr_max(cr_client_number(entry, "era"), cr_client_number(entry, "end_era"));
    const bool has_ended = json_object_get(entry, "outcome") && row->era <= end && end < era;
    json_decref(entry);
    return has_ended;
}

/* Moves head->next back to the first undone row. A transaction that was open during the recovery
 * may have executed since, so no older write of its records may follow. */
static const char *find_undone(struct cr_journal *journal, struct cr_sequence *head)
{
    struct records newer = {0};
    struct cr_open_list open;
    const char *fault = cr_open_list_read(journal, &no_ids, &open);
    for (uint32_t i = 0; i < open.count && !fault; i++)
        fault = add_records(journal, &open.ids[i], &newer);
    for (head->next = head->count; head->next > 0 && !fault; head->next--) {
        struct row row;
        bool is_overtaken = false;
        fault = read_row(journal, head->next - 1, &row);
        if (fault || row.reach <= head->kept) break;
        if (row.commit == 0 && !has_ended_before(journal, &row, head->era))
            fault = add_own_records(journal, head->next - 1, &newer);
        else if (row.era >= head->era)
            fault = add_records(journal, &row.id, &newer);
        else if (row.commit > head->kept)
            fault = writes_any(journal, &row.id, &newer, &is_overtaken);
        if (is_overtaken) fault = withhold_undone(journal, &row.id, head->era);
    }
    free(newer.sorted);
    return fault;
}

const char *cr_sequence_rewind(struct cr_journal *journal, uint64_t era, uint64_t kept)
{
    struct cr_sequence head;
    const char *fault = cr_sequence_read(journal, &head);
    if (fault || head.era >= era) return fault;
    const bool is_interrupted = head.wave < head.end;
    head.kept = is_interrupted ? cr_min(head.kept, kept) : kept;
    head.era = era;
    fault = find_undone(journal, &head);
    head.wave = head.next;
    head.end = head.count;
    return fault ? fault : write_head(journal, &head);
}

const char *cr_sequence_protect(struct cr_journal *journal, uint64_t record, uint64_t era)
{
    return store(journal, protection_key(record), json_pack("{s:I}", "protected", (json_int_t)era));
}

static const char *writes_protected(struct cr_journal *journal, const struct cr_hash *id,
                                    uint64_t era, bool *out)
{
    struct records own = {0};
    const char *fault = add_records(journal, id, &own);
    *out = false;
    for (size_t i = 0; i < own.count && !fault && !*out; i++) {
        const struct cr_hash key = protection_key(own.sorted[i]);
        json_t *entry;
        fault = cr_journal_find(journal, &key, &entry);
        *out = cr_client_number(entry, "protected") == era;
        json_decref(entry);
    }
    free(own.sorted);
    return fault;
}

static const char *open_wave(struct cr_journal *journal, struct cr_sequence *head,
                             bool protects_all)
{
    struct records held = {0};
    const char *fault = NULL;
    head->wave = head->next;
    for (uint32_t count = 0; head->next < head->end && count < WAVE_MAX && !fault; head->next++) {
        struct row row;
        bool is_withheld = false, is_protected = protects_all, must_wait;
        fault = read_row(journal, head->next, &row);
        if (!fault) fault = cr_sequence_is_withheld(journal, &row.id, head->era, &is_withheld);
        if (fault || is_withheld || row.era >= head->era || row.commit <= head->kept) continue;
        if (!is_protected) fault = writes_protected(journal, &row.id, head->era, &is_protected);
        if (is_protected) fault = withhold_undone(journal, &row.id, head->era);
        if (fault || is_protected) continue;
        fault = writes_any(journal, &row.id, &held, &must_wait);
        if (fault || must_wait) break;
        fault = add_records(journal, &row.id, &held);
        if (!fault) fault = cr_open_list_update(journal, &no_ids, &row.id);
        count++;
    }
    if (held.count == 0) head->wave = head->next;
    free(held.sorted);
    return fault ? fault : write_head(journal, head);
}

const char *cr_sequence_has_wave_ended(struct cr_journal *journal, const struct cr_sequence *head,
                                       bool *out)
{
    struct cr_open_list open;
    const char *fault = cr_open_list_read(journal, &no_ids, &open);
    *out = !fault;
    for (uint64_t number = head->wave; number < head->next && *out; number++) {
        struct row row;
        fault = read_row(journal, number, &row);
        *out = !fault && !cr_open_list_has(&open, &row.id);
    }
    return fault;
}

const char *cr_sequence_reopen(struct cr_journal *journal, bool protects_all)
{
    struct cr_sequence head;
    bool has_ended = false;
    const char *fault = cr_sequence_read(journal, &head);
    if (!fault && head.wave < head.end)
        fault = cr_sequence_has_wave_ended(journal, &head, &has_ended);
    return has_ended ? open_wave(journal, &head, protects_all) : fault;
}
