/* SPDX-License-Identifier: Apache-2.0 */
/* compare.c: finds what has changed while no relayer ran. It walks through two sorted lists: the
 * records of the source, and the link's records "at", which have their version and owner. */
#include <inttypes.h>

#include "link/relay_internal.h"
#include "os/clock.h"

enum { PAGE = 1000, SLICE_US = 1000 * 1000 };

struct list {
    struct cr_relay *relay;
    uint32_t node; /* of the source; CR_VALIDATORS_MAX: it is the list of the link */
    size_t skip;   /* bytes before the key of the source */
    json_t *page;
    size_t index;         /* of the next record in it */
    bool is_ready;        /* else `record` has been used */
    const json_t *record; /* NULL: it has ended */
    struct cr_record_key key;
};

/* Each node has its own, and they go on in slices. So a list without end holds up nothing. */
static struct walk {
    struct list source, link;
} walks[CR_VALIDATORS_MAX];

static json_t *fetch(const struct list *list, const char *path)
{
    struct cr_link *link = &list->relay->link;
    const struct cr_question question = {
        .request = {.method = "GET", .path = path, .reply_bytes_max = 4 << 20}};
    json_t *page = NULL;
    int status = 0;
    if (list->node < CR_VALIDATORS_MAX)
        return cr_source_get(&list->relay->source, list->node, path, link->why);
    if (cr_ask_json(link->home.client, &question, &status, &page, link->why) != CR_OK) return NULL;
    if (status == 200) return page;
    (void)cr_link_fail(link, "the link's records cannot be listed: %s", cr_client_result(page));
    json_decref(page);
    return NULL;
}

static bool turn_page(struct list *list)
{
    char path[2048] = "/v1/state?cursor=";
    const char *next = cr_client_text(list->page, "next");
    const bool fits =
        cr_http_escape(next, strlen(next), path + strlen(path), sizeof path - strlen(path) - 32);
    (void)snprintf(path + strlen(path), 32, "&limit=%d%s", PAGE, list->skip ? "" : "&values=0");
    json_decref(list->page);
    list->page = fits ? fetch(list, path) : NULL;
    list->index = 0;
    return list->page != NULL;
}

static int compare_keys(const struct cr_record_key *a, const struct cr_record_key *b)
{
    const int order = memcmp(a->bytes, b->bytes, cr_min(a->count, b->count));
    return order != 0 ? order : (a->count > b->count) - (a->count < b->count);
}

/* Takes the next record, or else turns one page. A list that repeats keys would cost fees. */
static bool step(struct list *list)
{
    struct cr_record_key key;
    list->record = json_array_get(json_object_get(list->page, "records"), list->index++);
    if (list->record == NULL && json_object_get(list->page, "next") != NULL) return turn_page(list);
    list->is_ready = true;
    if (list->record == NULL) return true;
    if (!cr_json_read_bytes(json_object_get(list->record, "key"), key.bytes, sizeof key.bytes,
                            &key.count) ||
        key.count < list->skip)
        key.count = list->skip;
    key.count -= list->skip;
    memmove(key.bytes, key.bytes + list->skip, key.count);
    if (compare_keys(&key, &list->key) <= 0) {
        return cr_link_fail(&list->relay->link, "%s lists keys out of order",
                            list->skip ? "the home chain" : list->relay->source.list[list->node]);
    }
    list->key = key;
    return true;
}

static bool open_list(struct list *list, const struct cr_record_key *prefix)
{
    char path[64 + 3 * sizeof prefix->bytes];
    (void)snprintf(path, sizeof path, "/v1/state?limit=%d%s&prefix=", PAGE,
                   list->skip ? "" : "&values=0");
    cr_record_key_add(prefix, path, sizeof path);
    list->page = fetch(list, path);
    return list->page != NULL;
}

/* `record` is NULL if the source does not list this key. */
static void compare_import(struct cr_relay *relay, const struct list *link, const json_t *record)
{
    const json_t *text = json_object_get(link->record, "value");
    json_t *at = json_is_string(text) ? json_loads(json_string_value(text), 0, NULL) : NULL;
    if (cr_client_number(at, "version") != cr_client_number(record, "version") ||
        strcmp(cr_client_text(at, "owner"), cr_client_text(record, "owner")) != 0)
        cr_relay_note_change(relay, &link->key, json_object_get(at, "owner") == NULL);
    if (cr_client_number(at, "time_ms") + relay->link.period_ms > relay->link.time_ms)
        cr_relay_note_accepted(relay, at);
    json_decref(at);
}

/* A watcher looks first, because an import would replace the traces of a forgery. */
static bool catch_up(struct cr_relay *relay)
{
    return cr_relay_watch(relay) && relay->link.state == CR_LINK_OPEN && cr_relay_import(relay);
}

/* The list with the lesser key moves on. One that has ended comes last. */
static void compare_next(struct cr_relay *relay, struct list *source, struct list *link)
{
    int order = source->record == NULL ? 1 : -1;
    if (source->record != NULL && link->record != NULL)
        order = compare_keys(&source->key, &link->key);
    if (order < 0) cr_relay_note_change(relay, &source->key, true);
    if (order >= 0) compare_import(relay, link, order == 0 ? source->record : NULL);
    source->is_ready = order > 0;
    link->is_ready = order < 0;
}

static bool begin_walk(struct cr_relay *relay, struct walk *walk, uint32_t node)
{
    const struct cr_record_key *prefix = &relay->link.prefix;
    const struct cr_record_key own_prefix = cr_link_key(&relay->link, "at", prefix);
    walk->source = (struct list){.relay = relay, .node = node};
    walk->link = (struct list){
        .relay = relay, .node = CR_VALIDATORS_MAX, .skip = own_prefix.count - prefix->count};
    if (!open_list(&walk->source, prefix)) return false;
    if (cr_client_number(walk->source.page, "commit_index") < relay->commit_least)
        return cr_link_fail(&relay->link, "%s is behind the other nodes", relay->source.list[node]);
    return open_list(&walk->link, &own_prefix);
}

/* Returns false, for a caller that has failed. */
static bool end_walk(struct walk *walk)
{
    json_decref(walk->source.page);
    json_decref(walk->link.page);
    *walk = (struct walk){0};
    return false;
}

bool cr_relay_compare(struct cr_relay *relay, uint32_t node)
{
    const uint64_t until_us = cr_now_us() + SLICE_US;
    struct walk *walk = &walks[node];
    struct list *source = &walk->source, *link = &walk->link;
    if (source->page == NULL && !begin_walk(relay, walk, node)) return end_walk(walk);
    do {
        const size_t work = json_object_size(relay->changed) + json_array_size(relay->unchecked);
        if (work >= CR_LINK_RECORDS_MAX && !catch_up(relay)) return false;
        if (!source->is_ready || !link->is_ready) {
            if (!step(source->is_ready ? link : source)) return end_walk(walk);
        } else if (source->record != NULL || link->record != NULL) {
            compare_next(relay, source, link);
        } else {
            if (!catch_up(relay)) return false;
            cr_authors_add(&relay->compared, node);
            (void)end_walk(walk);
            return true;
        }
    } while (cr_now_us() < until_us);
    return catch_up(relay);
}

void cr_relay_forget_comparisons(struct cr_relay *relay)
{
    relay->compared = (struct cr_authors){0};
    for (uint32_t node = 0; node < relay->source.count; node++)
        (void)end_walk(&walks[node]);
}
