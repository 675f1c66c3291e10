/* SPDX-License-Identifier: Apache-2.0 */
/* backlog.c: the keys that wait for an import. Another relayer's import may be seen before or after
 * the change that it brings, so the latest imports are remembered. */
#include "link/relay_internal.h"
#include "os/report.h"

enum { SEEN_MAX = 20 * 1000, WISHES_MAX = 10 * 1000, HEX_BYTES = 2 * CR_STATE_KEY_BYTES_MAX + 1 };

struct cr_record_key cr_relay_key_of(const char *hex)
{
    struct cr_record_key key = {.count = strlen(hex) / 2};
    CR_ASSERT(cr_hex_decode(hex, strlen(hex), key.bytes, key.count) == CR_OK);
    return key;
}

struct cr_relay_need cr_relay_need_of(const json_t *value)
{
    struct cr_relay_need need;
    CR_ASSERT(json_string_length(value) == sizeof need);
    memcpy(&need, json_string_value(value), sizeof need);
    return need;
}

bool cr_relay_is_same_record(const struct cr_link_import *held, const struct cr_link_import *listed)
{
    return held->doubt != CR_LINK_UNPROVEN && held->exists == listed->exists &&
           held->version == listed->version && cr_hash_equal(&held->owner, &listed->owner);
}

static bool meets(const struct cr_link_import *import, const struct cr_relay_need *need)
{
    if (need->is_listed && cr_relay_is_same_record(import, &need->listed)) return true;
    return import->doubt != CR_LINK_UNPROVEN && import->commit.index >= need->commit &&
           import->commit.time_ms >= need->time_ms;
}

static bool was_met(const struct cr_relay *relay, const char *hex, const struct cr_relay_need *need)
{
    struct cr_link_import import;
    const char *bytes = json_string_value(json_object_get(relay->seen, hex));
    if (bytes == NULL || need->time_ms > 0) return false;
    memcpy(&import, bytes, sizeof import);
    return meets(&import, need);
}

static void add_need(struct cr_relay_need *need, struct cr_relay_need other)
{
    need->commit = cr_max(need->commit, other.commit);
    need->time_ms = cr_max(need->time_ms, other.time_ms);
    need->is_wish &= other.is_wish;
    need->is_hearsay &= other.is_hearsay;
    need->is_listed &= other.is_listed && cr_relay_is_same_record(&need->listed, &other.listed);
}

static bool waits_as_wish(const struct cr_relay *relay, const char *hex)
{
    const json_t *waiting = json_object_get(relay->changed, hex);
    return waiting != NULL && cr_relay_need_of(waiting).is_wish;
}

void cr_relay_note_change(struct cr_relay *relay, const struct cr_record_key *key,
                          struct cr_relay_need need)
{
    const struct cr_record_key *prefix = &relay->link->prefix;
    char hex[HEX_BYTES];
    if (key->count < prefix->count || memcmp(key->bytes, prefix->bytes, prefix->count) != 0) return;
    cr_hex_encode(key->bytes, key->count, hex);
    if (key->count > CR_LINK_KEY_BYTES_MAX) {
        relay->passed_over++;
        cr_report(CR_LOG_LEVEL_WARN, "link", "key-too-long", "hex=%s", hex);
        return;
    }
    if (was_met(relay, hex, &need)) return;
    const json_t *waiting = json_object_get(relay->changed, hex);
    if (waiting != NULL) add_need(&need, cr_relay_need_of(waiting));
    if (need.is_wish && (relay->ignores_wishes || relay->wishes_count == WISHES_MAX)) return;
    relay->wishes_count -= waits_as_wish(relay, hex);
    json_object_set_new(relay->changed, hex, json_stringn_nocheck((char *)&need, sizeof need));
    relay->wishes_count += waits_as_wish(relay, hex);
    relay->is_wanted |= need.time_ms > 0;
}

size_t cr_relay_count_changes(const struct cr_relay *relay)
{
    CR_ASSERT(relay->wishes_count <= json_object_size(relay->changed));
    return json_object_size(relay->changed) - relay->wishes_count;
}

void cr_relay_forget_change(struct cr_relay *relay, const struct cr_record_key *key)
{
    char hex[HEX_BYTES];
    cr_hex_encode(key->bytes, key->count, hex);
    relay->wishes_count -= waits_as_wish(relay, hex);
    json_object_del(relay->changed, hex);
    if (json_object_size(relay->changed) > 0) return;
    relay->turn.import_us = 0;
    relay->is_wanted = false;
}

void cr_relay_note_import(struct cr_relay *relay, const struct cr_record_key *key,
                          const struct cr_link_import *import, bool is_own)
{
    char hex[HEX_BYTES];
    cr_hex_encode(key->bytes, key->count, hex);
    if (import->doubt == CR_LINK_STRANGER) {
        relay->strangers++;
        cr_report(CR_LOG_LEVEL_WARN, "link", "stranger", "hex=%s", hex);
    }
    json_object_del(relay->seen, hex);
    if (json_object_size(relay->seen) == SEEN_MAX)
        json_object_del(relay->seen, json_object_iter_key(json_object_iter(relay->seen)));
    json_object_set_new(relay->seen, hex,
                        json_stringn_nocheck((const char *)import, sizeof *import));

    const json_t *waiting = json_object_get(relay->changed, hex);
    if (waiting == NULL) return;
    const struct cr_relay_need need = cr_relay_need_of(waiting);
    /* An own import that leaves a wanted key waiting was prepared before the wish. */
    if (!meets(import, &need) || (is_own && need.time_ms > 0)) return;
    /* Wishes, and keys that a node invents, can come without end. So those buy no time. */
    if (!need.is_wish && (import->exists || !need.is_hearsay)) cr_relay_extend_wait(relay);
    cr_relay_forget_change(relay, key);
}
