/* SPDX-License-Identifier: Apache-2.0 */
/* pages.c: goes through the pages of a list. */
#include <inttypes.h>

#include "cli/query/query.h"

enum { PAGE_MAX = 1000, PATH_MAX_BYTES = 8192 };

struct cr_option cr_cli_limit_option(struct cr_query *query)
{
    return (struct cr_option)CR_OPT_NUMBER("limit", "N", &query->limit, 1, INT64_MAX,
                                           "how many at most; default: all");
}

int cr_cli_visit_pages(struct cr_query *query, const char *path, const char *list,
                       cr_item_visit *visit, void *context)
{
    static char page[PATH_MAX_BYTES];
    char next[PATH_MAX_BYTES / 2] = "";
    uint64_t left = query->limit;
    do {
        json_t *answer = NULL;
        /* A cursor takes the place of the other parameters. */
        const int path_count = (int)(next[0] != 0 ? strcspn(path, "?") : strlen(path));
        (void)snprintf(page, sizeof page, "%.*s%climit=%" PRIu64 "%s%s", path_count, path,
                       memchr(path, '?', (size_t)path_count) != NULL ? '&' : '?',
                       left < PAGE_MAX ? left : PAGE_MAX, next[0] != 0 ? "&cursor=" : "", next);
        int code = cr_cli_get_json(&query->urls, page, &answer);
        if (code == CR_EXIT_OK) code = cr_cli_open_answer(query, answer);
        const json_t *items = json_object_get(answer, list);
        for (size_t i = 0; i < json_array_size(items) && code == CR_EXIT_OK; i++, left--) {
            json_t *item = json_array_get(items, i);
            if (json_object_get(item, "value") != NULL)
                code = cr_cli_check_owner(query, cr_client_text(item, "owner"));
            if (code == CR_EXIT_OK) code = visit(context, item);
        }
        (void)snprintf(next, sizeof next, "%s", cr_client_text(answer, "next"));
        const uint64_t first = cr_client_number(answer, "first_commit");
        if (next[0] == 0 && first > 1) {
            fprintf(stderr,
                    "creto: the history of this node begins with commit %" PRIu64
                    "; an archive node may have more\n",
                    first);
        }
        json_decref(answer);
        if (code != CR_EXIT_OK) return code;
    } while (next[0] != 0 && left > 0);
    return CR_EXIT_OK;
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
    return cr_cli_visit_pages(query, path, list, print_item,
                              &(struct printing){query->json, print});
}
