/* SPDX-License-Identifier: Apache-2.0 */
/* compare.c: finds what has changed while no relayer ran. It walks through two sorted lists: the
 * records of the source, and the link's records "at", which have their version and owner. */
#include <inttypes.h>

#include "link/relay_internal.h"
#include "os/clock.h"

enum { PAGE = 1000, SLICE_US = 1000 * 1000 };

struct list {
    struct cr_pages pages;
    char path[32 + 3 * CR_STATE_KEY_BYTES_MAX];
    const char *server; /* for messages */
    size_t skip;        /* bytes before the key of the source; 0: it is the list of the source */
    size_t index;       /* of the next record in the page */
    bool is_ready;      /* else `record` has been used */
    bool has_ended;
    bool is_unreadable, has_unreadable; /* `record`; any record so far. Only of the link */
    struct cr_record_key key;
    struct cr_link_import record; /* a record of the source has no commit */
};

/* Each node has its own, and they go on in slices. So a list without end holds up nothing. */
struct cr_relay_walk {
    struct list source, link;
    bool only_watches; /* imports have failed, so it notes no more changes */
};

static bool turn_page(struct cr_relay *relay, struct list *list)
{
    list->index = 0;
    if (cr_pages_next(&list->pages) == CR_FOUND) return true;
    return cr_link_fail(relay->link, "the records of %s cannot be listed: %s", list->server,
                        list->pages.page.why);
}

static int compare_keys(const struct cr_record_key *a, const struct cr_record_key *b)
{
    const int order = memcmp(a->bytes, b->bytes, cr_min(a->count, b->count));
    return order != 0 ? order : (a->count > b->count) - (a->count < b->count);
}

/* A list that repeats keys would cost fees. */
static bool take_key(struct list *list, const json_t *record)
{
    struct cr_record_key key;
    if (!cr_json_read_bytes(json_object_get(record, "key"), key.bytes, sizeof key.bytes,
                            &key.count) ||
        key.count < list->skip)
        return false;
    key.count -= list->skip;
    memmove(key.bytes, key.bytes + list->skip, key.count);
    if (compare_keys(&key, &list->key) <= 0) return false;
    list->key = key;
    return true;
}

static bool take_version(struct list *list, const json_t *record)
{
    if (list->skip > 0) {
        list->is_unreadable = !cr_link_read_import(json_object_get(record, "value"), &list->record);
        list->has_unreadable |= list->is_unreadable;
        return true; /* a forgery may come after it */
    }
    list->record.exists = true;
    return cr_link_read_hash(record, "owner", &list->record.owner) &&
           cr_link_read_number(record, "version", &list->record.version);
}

/* Takes the next record, or else turns one page. */
static bool step(struct cr_relay *relay, struct list *list)
{
    const json_t *record = json_array_get(list->pages.items, list->index++);
    if (record == NULL && !list->pages.is_done) return turn_page(relay, list);
    list->is_ready = true;
    list->has_ended = record == NULL;
    if (list->has_ended || (take_key(list, record) && take_version(list, record))) return true;
    return cr_link_fail(relay->link, "%s lists records that are malformed or out of order",
                        list->server);
}

static bool open_list(struct cr_relay *relay, struct list *list, const struct cr_record_key *prefix)
{
    (void)snprintf(list->path, sizeof list->path, "/v1/state?prefix=");
    cr_record_key_add(prefix, list->path, sizeof list->path);
    list->pages.list = "records";
    list->pages.limit = PAGE;
    return turn_page(relay, list);
}

static void compare_import(struct cr_relay *relay, const struct cr_record_key *key,
                           const struct cr_link_import *held, const struct cr_link_import *listed)
{
    const struct cr_relay_need need = {.commit = relay->commit_least,
                                       .is_wish = !held->exists && !listed->exists,
                                       .is_hearsay = !held->exists && listed->exists,
                                       .is_listed = true,
                                       .listed = *listed};
    if (!cr_relay_is_same_record(held, listed)) cr_relay_note_change(relay, key, need);
}

static void watch_import(struct cr_relay *relay, const struct cr_link_commit *commit)
{
    if (commit->is_impossible || commit->time_ms + relay->link->period_ms > relay->link->time_ms)
        cr_relay_note_accepted(relay, commit);
}

/* A watcher looks first, because an import would replace the traces of a forgery. */
static bool catch_up(struct cr_relay *relay)
{
    if (!cr_relay_watch(relay)) return false;
    if (relay->link->state != CR_LINK_OPEN) return cr_link_fail(relay->link, "the link has closed");
    return cr_relay_import(relay);
}

/* Bounds the work that waits. A forger can make all imports fail, so a watcher goes on without. */
static bool make_room(struct cr_relay *relay, struct cr_relay_walk *walk)
{
    const size_t changes = walk->only_watches ? 0 : cr_relay_count_changes(relay);
    if (changes + relay->unchecked_count < CR_LINK_RECORDS_MAX) return true;
    if (walk->only_watches) return cr_relay_watch(relay);
    if (catch_up(relay)) return true;
    walk->only_watches = relay->is_watcher;
    return false;
}

/* The list with the lesser key moves on. One that has ended comes last. */
static void compare_next(struct cr_relay *relay, struct cr_relay_walk *walk)
{
    struct list *source = &walk->source, *link = &walk->link;
    const struct cr_link_import absent = {0};
    int order = source->has_ended ? 1 : -1;
    if (!source->has_ended && !link->has_ended) order = compare_keys(&source->key, &link->key);
    if (order < 0 && !walk->only_watches)
        compare_import(relay, &source->key, &absent, &source->record);
    if (order >= 0 && !link->is_unreadable) {
        if (!walk->only_watches)
            compare_import(relay, &link->key, &link->record,
                           order == 0 ? &source->record : &absent);
        watch_import(relay, &link->record.commit);
    }
    source->is_ready = order > 0;
    link->is_ready = order < 0;
}

static bool open_source_list(struct cr_relay *relay, struct list *list, uint32_t node)
{
    uint64_t commit;
    list->server = cr_source_url(relay->source, node);
    list->pages.client = relay->source;
    list->pages.question = *CR_SOURCE_GET(node, list->path);
    list->pages.parameters = "&values=0";
    if (!open_list(relay, list, &relay->link->prefix)) return false;
    if (!cr_link_read_number(list->pages.page.json, "commit_index", &commit))
        return cr_link_fail(relay->link, "%s lists records without their commit", list->server);
    if (commit >= relay->commit_least) return true;
    return cr_link_fail(relay->link, "%s is behind the other nodes", list->server);
}

static bool open_link_list(struct cr_relay *relay, struct list *list)
{
    const struct cr_record_key prefix = cr_link_key(relay->link, "at", &relay->link->prefix);
    list->server = "the home chain";
    list->skip = prefix.count - relay->link->prefix.count;
    list->pages.client = relay->link->home;
    list->pages.question = *CR_GET(list->path, .request.reply_bytes_max = 4 << 20);
    return open_list(relay, list, &prefix);
}

static bool begin_walk(struct cr_relay *relay, uint32_t node)
{
    struct cr_relay_walk *walk = relay->walks[node] = calloc(1, sizeof *walk);
    if (walk == NULL) (void)cr_link_fail(relay->link, "out of memory");
    return walk != NULL && open_source_list(relay, &walk->source, node) &&
           open_link_list(relay, &walk->link);
}

/* Returns false, for a caller that has failed. */
static bool end_walk(struct cr_relay *relay, uint32_t node)
{
    struct cr_relay_walk *walk = relay->walks[node];
    if (walk == NULL) return false;
    cr_read_free(&walk->source.pages.page);
    cr_read_free(&walk->link.pages.page);
    free(walk);
    relay->walks[node] = NULL;
    return false;
}

/* A walk that has left something out is made again. */
static bool finish_walk(struct cr_relay *relay, uint32_t node)
{
    const bool is_read = !relay->walks[node]->link.has_unreadable;
    if (is_read && !relay->walks[node]->only_watches) cr_authors_add(&relay->compared, node);
    (void)end_walk(relay, node);
    return is_read || cr_link_fail(relay->link, "the home chain lists records that are malformed");
}

bool cr_relay_compare(struct cr_relay *relay, uint32_t node)
{
    const uint64_t until_us = cr_now_us() + SLICE_US;
    if (relay->walks[node] == NULL && !begin_walk(relay, node)) return end_walk(relay, node);
    struct list *source = &relay->walks[node]->source, *link = &relay->walks[node]->link;
    do {
        if (!make_room(relay, relay->walks[node])) return false;
        if (!relay->walks[node]->only_watches &&
            cr_relay_count_changes(relay) >= CR_LINK_RECORDS_MAX)
            return true; /* it is another relayer's turn */
        if (!source->is_ready || !link->is_ready) {
            if (!step(relay, source->is_ready ? link : source)) return end_walk(relay, node);
        } else if (!source->has_ended || !link->has_ended) {
            compare_next(relay, relay->walks[node]);
        } else {
            return catch_up(relay) && finish_walk(relay, node);
        }
    } while (cr_now_us() < until_us);
    return catch_up(relay);
}

void cr_relay_forget_comparisons(struct cr_relay *relay)
{
    relay->compared = (struct cr_authors){0};
    for (uint32_t node = 0; node < cr_source_count(relay->source); node++)
        (void)end_walk(relay, node);
}
