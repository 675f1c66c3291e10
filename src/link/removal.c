/* SPDX-License-Identifier: Apache-2.0 */
/* removal.c: has the link delete the records of earlier generations, and absences that are older
 * than its period. Only the active relayer does so. */
#include <inttypes.h>

#include "link/relay_internal.h"
#include "os/clock.h"
#include "os/report.h"

enum {
    PAGE = 256,
    KEYS_PER_CALL = 32, /* the longest ones fit its input and its trace */
    PAUSE_MS = 60 * 60 * 1000,
    RETRY_MS = 60 * 1000,
};

static const char list_path[] = "/v1/state?prefix=";

static void begin_list(struct cr_relay *relay, uint64_t generation)
{
    char *path = relay->removal.path;
    (void)snprintf(path, sizeof relay->removal.path, "%s%s/%" PRIu64 "/at/", list_path,
                   relay->link->id, generation);
    relay->removal.generation = generation;
    relay->removal.pages = (struct cr_pages){
        .client = relay->link->home, .question = *CR_GET(path), .list = "records", .limit = PAGE};
}

static bool is_useless(const struct cr_relay *relay, const json_t *record)
{
    const struct cr_link *link = relay->link;
    struct cr_link_import import;
    if (relay->removal.generation < link->generation) return true;
    return cr_link_read_import(json_object_get(record, "value"), &import) && !import.exists &&
           import.commit.time_ms + link->period_ms < link->time_ms &&
           import.commit.index <= link->epoch_commit;
}

/* Makes at most one call, for records of the page from *next on. */
static bool remove_next(struct cr_relay *relay, size_t *next)
{
    const json_t *records = relay->removal.pages.items;
    const size_t skip = strlen(relay->removal.path) - strlen(list_path);
    uint8_t bytes[8 + 1 + KEYS_PER_CALL * (2 + CR_LINK_KEY_BYTES_MAX)], *count = &bytes[8];
    struct cr_writer bundle = cr_writer_of(bytes, sizeof bytes);
    cr_write_le(&bundle, relay->removal.generation, 8);
    cr_write_le(&bundle, 0, 1);
    while (*next < json_array_size(records) && *count < KEYS_PER_CALL) {
        const json_t *record = json_array_get(records, (*next)++);
        struct cr_record_key key;
        if (!cr_json_read_bytes(json_object_get(record, "key"), key.bytes, sizeof key.bytes,
                                &key.count) ||
            key.count < skip || key.count > skip + CR_LINK_KEY_BYTES_MAX)
            return cr_link_fail(relay->link, "the home chain lists records that are malformed");
        if (!is_useless(relay, record)) continue;
        cr_write_le(&bundle, key.count - skip, 2);
        cr_write_bytes(&bundle, key.bytes + skip, key.count - skip);
        ++*count;
    }
    if (*count == 0) return true;
    if (!cr_relay_call(relay, json_array(), "remove", &bundle)) return false;
    relay->removed += *count;
    cr_report(CR_LOG_LEVEL_INFO, "link", "removed", "records=%d generation=%" PRIu64, *count,
              relay->removal.generation);
    return true;
}

static bool remove_page(struct cr_relay *relay)
{
    struct cr_pages *pages = &relay->removal.pages;
    if (cr_pages_next(pages) != CR_FOUND)
        return cr_link_fail(relay->link, "old records cannot be listed: %s", pages->page.why);
    for (size_t next = 0; next < json_array_size(pages->items);)
        if (!remove_next(relay, &next)) return false;
    return true;
}

bool cr_relay_remove_some(struct cr_relay *relay)
{
    const struct cr_link *link = relay->link;
    if (link->format == 0 || relay->turn.role != CR_RELAY_ACTIVE ||
        cr_now_us() < relay->removal.due_us)
        return true;
    if (relay->removal.generation == 0) begin_list(relay, 1);
    const bool is_done = remove_page(relay);
    cr_read_free(&relay->removal.pages.page);
    if (is_done && !relay->removal.pages.is_done) return true;
    if (is_done && relay->removal.generation < link->generation) {
        begin_list(relay, relay->removal.generation + 1);
        return true;
    }
    relay->removal.generation = 0;
    relay->removal.due_us =
        cr_now_us() + 1000 * cr_min(link->period_ms, is_done ? PAUSE_MS : RETRY_MS);
    return is_done;
}
