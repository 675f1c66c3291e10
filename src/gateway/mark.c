/* SPDX-License-Identifier: Apache-2.0 */
#include "gateway/mark.h"

#include "client/answers.h"

static const struct cr_hash mark_key = {.bytes[CR_HASH_BYTES - 1] = 1};

const char *cr_mark_write(struct cr_journal *journal, const struct cr_mark *mark)
{
    const struct cr_journal_row row = {
        mark_key,
        json_pack("{s:I, s:I, s:I, s:I, s:b}", "era", (json_int_t)mark->era, "commit_index",
                  (json_int_t)mark->commit, "in_use", (json_int_t)mark->in_use, "unchecked",
                  (json_int_t)mark->unchecked, "loss", mark->has_loss)};
    const char *fault = row.entry ? cr_journal_merge(journal, &row, 1, NULL) : "out of memory";
    json_decref(row.entry);
    return fault;
}

static void note_outcome(void *context, const json_t *entry)
{
    struct cr_mark *mark = context;
    const uint64_t era = cr_client_number(entry, "era");
    const uint64_t commit = cr_client_number(json_object_get(entry, "outcome"), "commit_index");
    if (era > mark->era || (era == mark->era && commit > mark->in_use))
        *mark = (struct cr_mark){.era = era, .in_use = commit};
}

const char *cr_mark_read(struct cr_journal *journal, struct cr_mark *out)
{
    json_t *entry;
    const bool is_damaged = cr_journal_find(journal, &mark_key, &entry) != NULL;
    const bool has_mark = entry || is_damaged;
    out->era = cr_client_number(entry, "era");
    out->commit = cr_client_number(entry, "commit_index");
    out->in_use = cr_max(out->commit, cr_client_number(entry, "in_use"));
    out->unchecked = cr_client_number(entry, "unchecked");
    out->has_loss = json_is_true(json_object_get(entry, "loss"));
    json_decref(entry);
    if (has_mark) return NULL;
    /* A journal of version 0.4.0 was in use at its newest outcome. That is stored at once, because
     * the outcome of a finding says nothing of the kind. */
    const char *fault = cr_journal_walk(journal, note_outcome, out);
    return fault ? fault : cr_mark_write(journal, out);
}
