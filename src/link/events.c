/* SPDX-License-Identifier: Apache-2.0 */
/* events.c: finds the keys to import and the commits to check in the events of both chains. */
#include "link/relay_internal.h"

static bool has_text(const json_t *object, const char *name, const char *text)
{
    return strcmp(cr_client_text(object, name), text) == 0;
}

static bool read_key(const json_t *op, struct cr_record_key *out)
{
    return cr_json_read_bytes(json_object_get(op, "key"), out->bytes, sizeof out->bytes,
                              &out->count);
}

static bool take_source_operation(struct cr_relay *relay, const json_t *op)
{
    struct cr_record_key key;
    if (!read_key(op, &key))
        return !has_text(op, "op", "put") && !has_text(op, "op", "delete") &&
               !has_text(op, "op", "give");
    if (!has_text(op, "op", "check")) cr_relay_note_change(relay, &key, false);
    return true;
}

/* Anybody can import a proof that is some minutes old. If its record was deleted before this
 * relayer began, no change of the source would ever correct that. */
static bool take_link_put(struct cr_relay *relay, const json_t *op)
{
    const struct cr_record_key folder = cr_link_key(relay->link, "at", &(struct cr_record_key){0});
    struct cr_record_key key;
    struct cr_link_import import;
    if (!read_key(op, &key)) return false;
    if (key.count < folder.count || memcmp(key.bytes, folder.bytes, folder.count) != 0) return true;
    if (!cr_link_read_import(json_object_get(op, "value"), &import)) return false;
    key.count -= folder.count;
    memmove(key.bytes, key.bytes + folder.count, key.count);
    if (import.exists && import.commit.index < relay->feeds.first_commit)
        cr_relay_note_change(relay, &key, false);
    return true;
}

static bool take_link_operation(struct cr_relay *relay, const json_t *op)
{
    struct cr_link_commit commit;
    uint64_t generation;
    if (has_text(op, "op", "put")) return take_link_put(relay, op);
    if (!has_text(op, "op", "event")) return true;
    if (has_text(op, "name", "") || has_text(op, "account", "")) return false;
    if (!has_text(op, "name", "accepted") || !has_text(op, "account", relay->link->id)) return true;
    const char *text = cr_client_text(op, "data");
    json_t *data = cr_link_parse(text, strlen(text));
    const bool is_read =
        cr_link_read_number(data, "generation", &generation) && cr_link_read_commit(data, &commit);
    json_decref(data);
    if (is_read && generation == relay->feeds.generation) cr_relay_note_accepted(relay, &commit);
    return is_read;
}

/* Both filters take only transactions. A malformed operation does not hide those after it. */
static bool take_operations(struct cr_relay *relay, const json_t *events,
                            bool (*take)(struct cr_relay *, const json_t *))
{
    bool is_whole = true;
    for (size_t i = 0; i < json_array_size(events); i++) {
        const json_t *data = json_object_get(json_array_get(events, i), "data");
        const json_t *operations = json_object_get(data, "operations");
        if (!json_is_array(operations)) is_whole = false;
        for (size_t k = 0; k < json_array_size(operations); k++) {
            const json_t *op = json_array_get(operations, k);
            if (has_text(op, "op", "") || !take(relay, op)) is_whole = false;
        }
    }
    return is_whole;
}

bool cr_relay_take_source_events(struct cr_relay *relay, const json_t *events)
{
    return take_operations(relay, events, take_source_operation) ||
           cr_link_fail(relay->link,
                        "the source sends a malformed event; comparing all records again");
}

bool cr_relay_take_link_events(struct cr_relay *relay, const json_t *events)
{
    return take_operations(relay, events, take_link_operation) ||
           cr_link_fail(relay->link,
                        "the home chain sends a malformed event; comparing all records again");
}
