/* SPDX-License-Identifier: Apache-2.0 */
#include "store/rows/merge.h"

static int compare_keys(const struct cr_run_cursor *a, const struct cr_run_cursor *b)
{
    return cr_row_compare(a->row.key, a->row.key_bytes, b->row.key, b->row.key_bytes);
}

static bool precedes(const struct cr_run_merge *m, const struct cr_run_cursor *a,
                     const struct cr_run_cursor *b)
{
    const int order = compare_keys(a, b);
    if (order != 0) return order < 0;
    if (m->weigh == NULL || m->weigh(&a->row) == m->weigh(&b->row)) return a > b;
    return m->weigh(&a->row) > m->weigh(&b->row);
}

/* Moves the cursor at this place to its next row, and then to its place among the later ones. */
static enum cr_err advance(struct cr_run_merge *m, uint32_t at)
{
    struct cr_run_cursor *cursor = m->open[at];
    const enum cr_err err = cr_run_next(cursor);
    if (err != CR_OK && err != CR_ERR_NOT_FOUND) return err;
    for (; at + 1 < m->open_count && (err != CR_OK || precedes(m, m->open[at + 1], cursor)); at++)
        m->open[at] = m->open[at + 1];
    m->open[at] = cursor;
    m->open_count -= err != CR_OK;
    return CR_OK;
}

static enum cr_err begin(struct cr_run_merge *m)
{
    enum cr_err err = CR_OK;
    m->has_begun = true;
    m->open_count = m->count;
    for (uint32_t i = m->count; err == CR_OK && i-- > 0;) {
        m->open[i] = &m->cursors[i];
        err = advance(m, i);
    }
    return err;
}

enum cr_err cr_run_merge_next(struct cr_run_merge *m, const struct cr_batch_record **out)
{
    enum cr_err err = m->has_begun ? advance(m, 0) : begin(m);
    while (err == CR_OK && m->open_count > 1 && compare_keys(m->open[0], m->open[1]) == 0)
        err = advance(m, 1);
    if (err != CR_OK) return err;
    if (m->open_count == 0) return CR_ERR_NOT_FOUND;
    *out = &m->open[0]->row;
    return CR_OK;
}
