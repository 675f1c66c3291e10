/* SPDX-License-Identifier: Apache-2.0 */
/* pages.c: goes through the pages of a list. */
#include <inttypes.h>

#include "cli/query/query.h"
#include "cli/query/whole_list.h"
#include "client/older.h"

enum { PAGE_MAX = 1000 };

struct cr_option cr_cli_limit_option(struct cr_query *query)
{
    return (struct cr_option)CR_OPT_NUMBER("limit", "N", &query->limit, 1, INT64_MAX,
                                           "list at most N entries; default: all");
}

/* The shape of a page allows records without values, for clients that ask for none. */
static bool has_all_values(const struct cr_pages *pages)
{
    const json_t *records = json_object_get(pages->page.json, "records");
    for (size_t i = 0; i < json_array_size(records); i++) {
        const json_t *record = json_array_get(records, i);
        if (pages->parameters != NULL && json_object_get(record, "value_sha256")) continue;
        if (!json_object_get(record, "value") && !json_object_get(record, "pruned")) return false;
    }
    return true;
}

static void note_origin(struct cr_listing *listing, const json_t *origin)
{
    if (!listing->is_unconfirmed && json_object_get(origin, "unconfirmed") != NULL) {
        listing->is_unconfirmed = true;
        (void)fflush(stdout);
        (void)cr_cli_fail(CR_EXIT_OK,
                          "warning: from item %" PRIu64
                          " on, this list is unconfirmed: too few nodes "
                          "have that history, so it may be invented",
                          listing->count + 1);
    }
}

void cr_cli_count_row(struct cr_listing *listing, const json_t *origin, json_t *row)
{
    note_origin(listing, origin);
    listing->count++;
    if (listing->is_unconfirmed) json_object_set_new(row, "unconfirmed", json_true());
}

static int visit_page(struct cr_query *query, const struct cr_pages *pages,
                      struct cr_listing *listing, cr_item_visit *visit, void *context)
{
    if (!has_all_values(pages))
        return cr_cli_fail(CR_EXIT_UNKNOWN,
                           "the node lists a record without its value; ask another node");
    query->listed_commit = cr_client_number(pages->page.json, "commit_index");
    int code = cr_cli_open_answer(query, pages->page.json);
    const json_t *items = json_object_get(pages->page.json, pages->list);
    for (size_t i = 0; i < json_array_size(items) && code == CR_EXIT_OK; i++) {
        json_t *item = json_array_get(items, i);
        bool matches;
        code = cr_cli_match_writer(query, item, &matches);
        if (!matches) {
            note_origin(listing, item);
            continue;
        }
        cr_cli_count_row(listing, item, item);
        if (json_object_get(item, "value") != NULL)
            code = cr_cli_check_owner(query, cr_client_text(item, "owner"));
        if (code == CR_EXIT_OK) code = visit(context, item);
    }
    const uint64_t first = cr_client_number(pages->page.json, "first_commit");
    if (pages->is_done && first > 1 && !json_object_get(pages->page.json, "gap")) {
        fprintf(stderr,
                "creto: the history of this node begins with commit %" PRIu64
                "; an archive node may have more\n",
                first);
    }
    return code;
}

/* Names the gap at which `answer` ends, if any, and lets the list go on before it. */
static bool cross_gap(struct cr_pages *pages, const json_t *answer, uint64_t *crossed)
{
    const json_t *gap = json_object_get(answer, "gap");
    const uint64_t first = cr_client_number(gap, "first_commit");
    if (gap == NULL) return false;
    fprintf(stderr,
            "creto: warning: commits %" PRIu64 " to %" PRIu64
            " are missing at this node, so this list may be incomplete\n",
            first, cr_client_number(gap, "last_commit"));
    if (first >= *crossed) return false; /* a faulty node must not lead in a circle */
    *crossed = first;
    return cr_pages_resume(pages, json_object_get(gap, "cursor"));
}

static enum cr_found read_page(struct cr_pages *pages)
{
    const enum cr_found found = cr_pages_next(pages);
    if (pages->parameters == NULL || !cr_older_refuses_parameter(pages->page.status)) return found;
    pages->parameters = NULL; /* older nodes list no hashes */
    return cr_pages_next(pages);
}

static int fail_page(const struct cr_query *query, struct cr_read *page)
{
    char why[CR_WHY_BYTES];
    if (query->writer == NULL || !cr_older_refuses_parameter(page->status))
        return cr_cli_read_failure(page);
    cr_read_free(page);
    return cr_cli_fail(CR_EXIT_UNKNOWN, "%s (%s)",
                       cr_older_refusal("/v1/state?writer", "--writer", why), page->why);
}

int cr_cli_visit_pages(struct cr_query *query, const char *path, const char *list,
                       cr_item_visit *visit, void *context)
{
    struct cr_pages pages = {.client = query->urls.client, .question = *CR_GET(path), .list = list};
    pages.question.history = list;
    /* Sealed values come with the transactions that prove their senders, or from one node. */
    if (query->collection != NULL &&
        (!query->collection->is_unproven || cr_client_compares(pages.client)) &&
        strcmp(list, "records") == 0)
        pages.parameters = "&hashes=1";
    struct cr_listing listing = {0};
    int code = CR_EXIT_OK;
    uint64_t crossed = UINT64_MAX;
    bool is_newest_known = true;
    for (uint64_t left = query->limit; left > 0 && !pages.is_done && code == CR_EXIT_OK;) {
        pages.limit = (uint32_t)cr_min(left, PAGE_MAX);
        cr_progress("asking for %s", path);
        if (read_page(&pages) != CR_FOUND) {
            if (!cross_gap(&pages, pages.page.problem, &crossed))
                return fail_page(query, &pages.page);
            is_newest_known = false;
            continue;
        }
        cr_network_warn(pages.page.warning);
        code = visit_page(query, &pages, &listing, visit, context);
        left = query->limit - cr_min(listing.count, query->limit);
        if (pages.is_done) (void)cross_gap(&pages, pages.page.json, &crossed);
    }
    cr_read_free(&pages.page);
    if (code != CR_EXIT_OK || is_newest_known) return code;
    return cr_cli_fail(
        CR_EXIT_UNKNOWN,
        "the newest version may be in the missing commits; ask a node that has them");
}

struct printing {
    bool is_json;
    void (*print)(const json_t *item);
};

static int print_item(void *context, json_t *item)
{
    const struct printing *printing = context;
    if (printing->is_json)
        cr_cli_print_json(json_incref(item));
    else
        printing->print(item);
    return CR_EXIT_OK;
}

int cr_cli_print_pages(struct cr_query *query, const char *path, const char *list,
                       void (*print)(const json_t *item))
{
    cr_list_begin(query->json ? CR_LIST_JSON : CR_LIST_TEXT);
    return cr_cli_visit_pages(query, path, list, print_item,
                              &(struct printing){query->json, print});
}
