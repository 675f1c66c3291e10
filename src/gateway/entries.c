/* SPDX-License-Identifier: Apache-2.0 */
#include "gateway/entries.h"

#include "json/op.h"

json_t *cr_entries_of_write(const struct cr_packed_write *write)
{
    return json_pack("{s:o, s:I, s:o, s:I}", "request", cr_json_id(&write->request), "valid_until",
                     (json_int_t)write->valid_until, "id", cr_json_id(&write->id), "operation",
                     (json_int_t)write->operation);
}

static const char *find_packed(struct cr_packs *packs, const struct cr_hash *name, json_t **entry)
{
    struct cr_packed_write write;
    const char *fault = cr_packs_find(packs, name, &write);
    if (fault || !write.exists) return fault;
    *entry = cr_entries_of_write(&write);
    return *entry ? NULL : "out of memory";
}

const char *cr_entries_find(struct cr_packs *packs, const struct cr_hash *name, json_t **entry)
{
    *entry = NULL;
    const char *fault = cr_journal_begin_reading(packs->journal);
    if (!fault) fault = cr_journal_find_surely(packs->journal, name, entry);
    if (!fault && !*entry) fault = find_packed(packs, name, entry);
    cr_journal_end_reading(packs->journal);
    return fault;
}

const char *cr_entries_expect(struct cr_packs *packs, const struct cr_hash *name,
                              const json_t *entry)
{
    json_t *found;
    const char *fault = cr_journal_find(packs->journal, name, &found);
    if (!fault && !found) fault = find_packed(packs, name, &found);
    if (!fault && found != entry && !json_equal(found, entry)) fault = cr_journal_race;
    json_decref(found);
    return fault;
}

const char *cr_entries_replace(struct cr_packs *packs, const struct cr_hash *name,
                               const json_t *old, json_t *next)
{
    const struct cr_journal_row row = {*name, next};
    const char *fault = cr_entries_expect(packs, name, old);
    return fault ? fault : cr_journal_merge(packs->journal, &row, 1, NULL);
}
