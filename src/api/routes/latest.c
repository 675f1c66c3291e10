/* SPDX-License-Identifier: Apache-2.0 */
/* latest.c: the executed transactions, the newest first. Commits can only be read forward, so this
 * reads a window of positions at a time and reverses it. */
#include <inttypes.h>
#include <stdio.h>

#include "api/paging.h"
#include "api/request.h"
#include "store/history/commit_set.h"

/* These bound the work between two looks at the clock. */
enum { WINDOW_POSITIONS = 32, SKIPPED_COMMITS = 64 };

struct window {
    uint32_t start, end; /* positions; `start` rises when the oldest items do not fit */
    size_t count_max, bytes;
    json_t *items; /* the oldest first */
};

struct page {
    struct cr_place before; /* the list continues before this place */
    uint64_t limit, after;  /* it ends above the commit `after` */
    uint64_t gap_first;     /* of the gap at which it ends; 0: nothing before a gap is wanted */
    struct cr_paging *paging;
};

/* Duplicates take positions, so a window at the end of a commit may have more items than
 * planned. */
static bool add_to_window(void *context, const struct cr_history_item *item)
{
    struct window *window = context;
    if (!item->is_tx || item->position >= window->end) return false;
    json_t *json = cr_executed_json(item);
    window->bytes += cr_json_size(json);
    json_array_append_new(window->items, json);
    while (json_array_size(window->items) > window->count_max ||
           (json_array_size(window->items) > 1 && window->bytes > CR_BODY_BYTES_MAX)) {
        json_t *oldest = json_array_get(window->items, 0);
        window->start = (uint32_t)json_integer_value(json_object_get(oldest, "position")) + 1;
        window->bytes -= cr_json_size(oldest);
        json_array_remove(window->items, 0);
    }
    return true;
}

static bool count_txs(struct cr_replay *replay, uint64_t commit, uint32_t *out)
{
    struct cr_commit_row row;
    if (cr_state_reader_commit(replay->walk.reader, commit, &row))
        *out = row.txs_count;
    else if (cr_history_seek(&replay->cursor, commit, CR_COMMIT_END) == CR_OK)
        *out = replay->cursor.item.txs_count;
    else
        return false;
    return true;
}

/* The first of the empty commits that end with `empty`, as far as one step finds them. A piece of
 * the history loads its block again for each step back, so these commits are read forward. */
static uint64_t skip_empty(struct cr_replay *replay, uint64_t empty, uint64_t after)
{
    uint64_t first = empty - cr_min(empty - after - 1, SKIPPED_COMMITS);
    for (uint64_t commit = first; commit < empty; commit++) {
        uint32_t count;
        if (!count_txs(replay, commit, &count) || count > 0) first = commit + 1;
    }
    return first;
}

/* The commit in which the list continues. */
static uint64_t next_commit(const struct page *page)
{
    return page->before.commit - (page->before.position == 0);
}

/* False: the commit is pruned or damaged. */
static bool add_window(struct cr_replay *replay, struct page *page)
{
    const uint64_t commit = next_commit(page);
    const uint32_t wanted = (uint32_t)cr_min(page->limit - page->paging->count, WINDOW_POSITIONS);
    uint32_t count;
    if (!count_txs(replay, commit, &count)) return false;
    if (count == 0) {
        page->before = (struct cr_place){skip_empty(replay, commit, page->after), 0};
        page->paging->skipped += commit + 1 - page->before.commit;
        return true;
    }
    const uint32_t end = page->before.position > 0 ? page->before.position : CR_COMMIT_END;
    struct window window = {.start = cr_max32(end < count ? end : count, wanted) - wanted,
                            .end = end,
                            .count_max = wanted,
                            .items = json_array()};
    const enum cr_err err =
        cr_replay_commit(replay, (struct cr_place){commit, window.start}, add_to_window, &window);
    const bool is_read = err == CR_OK || err == CR_ERR_EXISTS;
    for (size_t i = json_array_size(window.items); is_read && i > 0; i--)
        cr_paging_add(page->paging, json_incref(json_array_get(window.items, i - 1)));
    json_decref(window.items);
    if (is_read) page->before = (struct cr_place){commit, window.start};
    return is_read;
}

static bool fill_page(struct cr_request *request, struct page *page)
{
    struct cr_replay *replay = cr_read_replay(request);
    while (next_commit(page) > page->after) {
        if (!replay || !add_window(replay, page)) return false;
        if (next_commit(page) > page->after && !cr_paging_step(page->paging)) break;
    }
    return true;
}

static enum cr_served answer_page(struct cr_request *request, struct page *page, uint64_t floor)
{
    char next[48];
    (void)snprintf(next, sizeof next, "%" PRIu64 ".%" PRIu32, page->before.commit,
                   page->before.position);
    const bool is_at_gap = next_commit(page) <= page->after && page->gap_first > 0;
    return cr_paging_answer(
        request, "transactions",
        json_pack("{s:[], s:s*, s:o*, s:o*}", "transactions", "next",
                  next_commit(page) > page->after ? next : NULL, "first_commit",
                  floor > 0 ? cr_json_number(floor + 1) : NULL, "gap",
                  is_at_gap ? cr_gap_json(page->gap_first, floor, ".0") : NULL));
}

/* Without a cursor, `before` stays zero. */
static bool read_params(struct cr_request *request, struct page *page)
{
    struct cr_param params[] = {{.name = "limit"}, {.name = "cursor"}, {.name = "after"}};
    const struct cr_param *cursor = &params[1], *after = &params[2];
    return cr_request_params(request, params, CR_COUNT_OF(params)) &&
           cr_param_limit(&params[0], &page->limit) &&
           (!cursor->text || (cr_param_place(cursor, &page->before) && page->before.commit > 0)) &&
           (!after->text || cr_param_number(after->text, after->count, INT64_MAX, &page->after));
}

/* Lowers *floor if the cursor is before a gap. False: the node does not have that commit. */
static bool find_range(struct cr_request *request, struct page *page, uint64_t *floor)
{
    struct cr_commit_set earlier;
    cr_commit_set_of_history(request->api->config.backend.history, *floor, &earlier);
    if (page->before.commit > 0 && *floor > 0 && next_commit(page) <= *floor) {
        const struct cr_commit_range range = cr_commit_set_find(&earlier, next_commit(page));
        if (range.last == 0 || range.last < next_commit(page)) return false;
        *floor = range.first - 1;
    }
    const uint64_t older = cr_commit_set_find(&earlier, *floor).last;
    if (older > page->after && older < *floor) page->gap_first = older + 1;
    return true;
}

enum cr_served cr_serve_latest(struct cr_request *request)
{
    enum cr_served served;
    struct page page = {0};
    if (!read_params(request, &page))
        return cr_answer_malformed(request, "the parameters are 'limit', from 1 to 1000, 'after', "
                                            "a commit, and 'cursor', the 'next' of an answer");
    const struct cr_request_moment *moment = &request->moment;
    const bool has_cursor = page.before.commit > 0;
    if (moment->has_at && (!has_cursor || page.before.commit > moment->at))
        page.before = (struct cr_place){moment->at + 1, 0};
    if (has_cursor && !cr_moment_await(request, next_commit(&page), &served)) return served;
    if (!cr_paging_begin(request, page.limit, &page.before, sizeof page.before))
        return CR_NOT_SERVED;
    page.paging = request->paging;
    uint64_t floor = cr_request_floor(request);
    /* A node that has pruned all commits up to `at` has an empty list, as it had at that time. */
    if (!has_cursor && moment->has_at && moment->at == floor) page.before.commit = 0;
    if (!find_range(request, &page, &floor)) return cr_answer_pruned(request, floor + 1);
    if (!cr_read_begin(request)) return CR_NOT_SERVED;
    if (page.before.commit == 0) page.before = (struct cr_place){moment->commit + 1, 0};
    page.after = cr_max(page.after, floor);
    const bool is_read = fill_page(request, &page);
    if (!cr_read_end(request)) return CR_NOT_SERVED;
    if (!is_read && page.paging->count == 0) return cr_answer_lost(request, next_commit(&page));
    return cr_paging_yield(request, &page.before) ? CR_SERVED : answer_page(request, &page, floor);
}
