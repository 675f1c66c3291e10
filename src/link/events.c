/* SPDX-License-Identifier: Apache-2.0 */
/* events.c: finds the keys to import and the commits to check in the events of both chains. */
#include "client/follow.h"
#include "link/relay_internal.h"

enum { WISH_SLACK_MS = 1000 }; /* the newest commit of an idle source is older than a wish */

static bool has_text(const json_t *object, const char *name, const char *text)
{
    return strcmp(cr_client_text(object, name), text) == 0;
}

static bool read_key(const json_t *op, struct cr_record_key *out)
{
    return cr_json_read_bytes(json_object_get(op, "key"), out->bytes, sizeof out->bytes,
                              &out->count);
}

static bool take_source_operation(struct cr_relay *relay, const json_t *event, const json_t *op)
{
    struct cr_record_key key;
    if (!read_key(op, &key))
        return !has_text(op, "op", "put") && !has_text(op, "op", "delete") &&
               !has_text(op, "op", "give");
    const struct cr_relay_need need = {.commit = cr_follow_place_of(event).commit};
    if (!has_text(op, "op", "check")) cr_relay_note_change(relay, &key, need);
    return true;
}

/* By the id of the transaction, because two relayers may share an account. */
static bool is_own(const struct cr_relay *relay, const json_t *event)
{
    struct cr_hash id;
    return cr_link_read_hash(json_object_get(event, "data"), "id", &id) &&
           cr_relay_has_sent(relay, &id);
}

/* Anybody can import a proof that is some minutes old. If its record was deleted before this
 * relayer began, no change of the source would ever correct that. */
static bool take_link_put(struct cr_relay *relay, const json_t *event, const json_t *op)
{
    const struct cr_record_key folder = cr_link_key(relay->link, "at", &(struct cr_record_key){0});
    struct cr_record_key key;
    struct cr_link_import import;
    if (!read_key(op, &key)) return false;
    if (key.count < folder.count || memcmp(key.bytes, folder.bytes, folder.count) != 0) return true;
    if (!cr_link_read_import(json_object_get(op, "value"), &import)) return false;
    key.count -= folder.count;
    memmove(key.bytes, key.bytes + folder.count, key.count);
    const struct cr_relay_need need = {.commit =
                                           cr_max(relay->feeds.first_commit, import.commit.index),
                                       .is_wish = !import.exists};
    cr_relay_note_import(relay, &key, &import, is_own(relay, event));
    if (import.exists && import.commit.index < relay->feeds.first_commit)
        cr_relay_note_change(relay, &key, need);
    if (import.doubt == CR_LINK_UNPROVEN && !is_own(relay, event))
        cr_relay_note_change(relay, &key, need);
    return true;
}

static bool is_link_event(const struct cr_relay *relay, const json_t *op, const char *name)
{
    return has_text(op, "op", "event") && has_text(op, "name", name) &&
           has_text(op, "account", relay->link->id);
}

static bool take_wish(struct cr_relay *relay, const json_t *event, const json_t *op)
{
    struct cr_record_key key;
    const uint64_t time_ms = cr_client_number(json_object_get(event, "data"), "timestamp_ms");
    const struct cr_relay_need need = {
        .time_ms = cr_max(time_ms, WISH_SLACK_MS + 1) - WISH_SLACK_MS, .is_wish = true};
    if (!cr_json_read_bytes(json_object_get(op, "data"), key.bytes, sizeof key.bytes, &key.count))
        return false;
    cr_relay_note_change(relay, &key, need);
    return true;
}

static bool take_accepted(struct cr_relay *relay, const json_t *event, const json_t *op)
{
    struct cr_link_commit commit;
    uint64_t generation;
    (void)event;
    if (!has_text(op, "op", "event")) return true;
    if (has_text(op, "name", "") || has_text(op, "account", "")) return false;
    if (!is_link_event(relay, op, "accepted")) return true;
    const char *text = cr_client_text(op, "data");
    json_t *data = cr_link_parse(text, strlen(text));
    const bool is_read =
        cr_link_read_number(data, "generation", &generation) && cr_link_read_commit(data, &commit);
    if (is_read && generation == relay->feeds.generation) {
        cr_relay_note_accepted(relay, &commit);
        if (cr_link_read_number(data, "epoch", &commit.epoch) &&
            cr_link_read_hash(data, "origin", &commit.origin))
            cr_relay_note_accepted(relay, &commit);
    }
    json_decref(data);
    return is_read;
}

static bool take_link_operation(struct cr_relay *relay, const json_t *event, const json_t *op)
{
    if (has_text(op, "op", "put")) return take_link_put(relay, event, op);
    if (is_link_event(relay, op, "wanted")) return take_wish(relay, event, op);
    if (is_link_event(relay, op, "accepted") && !is_own(relay, event)) cr_relay_stand_by(relay);
    return take_accepted(relay, event, op);
}

/* Both filters take only transactions. A malformed operation does not hide those after it. */
static bool take_operations(struct cr_relay *relay, const json_t *events,
                            bool (*take)(struct cr_relay *, const json_t *, const json_t *))
{
    bool is_whole = true;
    for (size_t i = 0; i < json_array_size(events); i++) {
        const json_t *data = json_object_get(json_array_get(events, i), "data");
        const json_t *operations = json_object_get(data, "operations");
        if (!json_is_array(operations)) is_whole = false;
        for (size_t k = 0; k < json_array_size(operations); k++) {
            const json_t *op = json_array_get(operations, k);
            if (has_text(op, "op", "") || !take(relay, json_array_get(events, i), op))
                is_whole = false;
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

bool cr_relay_take_past_events(struct cr_relay *relay, const json_t *events)
{
    return take_operations(relay, events, take_accepted) ||
           cr_link_fail(relay->link, "the home chain sends a malformed event of the last period");
}

void cr_relay_take_link_news(struct cr_relay *relay)
{
    struct cr_call *call = relay->feeds.accepted;
    if (relay->feeds.has_home_position && call->is_done && call->err == CR_OK &&
        cr_relay_take_link_events(relay, cr_follow_page_of(call).events))
        cr_follow_again(call, CR_RELAY_FOLLOW_SECONDS);
}
