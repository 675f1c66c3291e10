/* SPDX-License-Identifier: Apache-2.0 */
#include "gateway/open_list.h"

static const struct cr_hash list_key = {.bytes[CR_HASH_BYTES - 1] = 2};

bool cr_open_list_has(const struct cr_open_list *list, const struct cr_hash *id)
{
    for (uint32_t i = 0; i < list->count; i++)
        if (cr_hash_equal(&list->ids[i], id)) return true;
    return false;
}

bool cr_open_list_add(struct cr_open_list *list, const struct cr_hash *id)
{
    if (list->count == CR_OPEN_LIST_MAX) return false;
    list->ids[list->count++] = *id;
    return true;
}

const char *cr_open_list_read(struct cr_journal *journal, const struct cr_open_list *ended,
                              struct cr_open_list *out)
{
    size_t bytes = sizeof out->ids;
    const char *fault = cr_journal_get(journal, &list_key, (uint8_t *)out->ids, &bytes);
    out->count = 0;
    for (size_t i = 0; !fault && i < bytes / sizeof *out->ids; i++)
        if (!cr_open_list_has(ended, &out->ids[i])) out->ids[out->count++] = out->ids[i];
    return fault;
}

const char *cr_open_list_update(struct cr_journal *journal, const struct cr_open_list *ended,
                                const struct cr_hash *added)
{
    struct cr_open_list list;
    if (ended->count == 0 && !added) return NULL;
    const char *fault = cr_open_list_read(journal, ended, &list);
    if (fault) return fault;
    if (added && !cr_open_list_add(&list, added)) return "too many shared transactions are open";
    return cr_journal_put(journal, &list_key, (const uint8_t *)list.ids,
                          list.count * sizeof *list.ids);
}
