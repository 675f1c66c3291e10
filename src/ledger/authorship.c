/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/authorship.h"

#include "crypto/hash.h"
#include "ledger/named_entry.h"

enum { ID_DIGITS = 2 * CR_HASH_BYTES };

/* Whether the key begins with an id in lower case, and a slash. */
static bool read_id(struct cr_state_value key, struct cr_hash *out)
{
    if (key.count <= ID_DIGITS || key.bytes[ID_DIGITS] != '/') return false;
    *out = (struct cr_hash){{0}};
    for (uint32_t i = 0; i < ID_DIGITS; i++) {
        const uint8_t c = key.bytes[i];
        const bool is_letter = c >= 'a' && c <= 'f';
        if (!is_letter && (c < '0' || c > '9')) return false;
        const int digit = is_letter ? c - 'a' + 10 : c - '0';
        out->bytes[i / 2] = (uint8_t)(out->bytes[i / 2] * 16 + digit);
    }
    return true;
}

/* The first prefix says how many slashes a reserved one below it can have. */
static struct cr_hash find_keeper(const struct cr_state *state, struct cr_state_value key)
{
    struct cr_hash keeper = {{0}}, id;
    struct cr_reader body;
    uint64_t slashes = 0, depth = 1;
    if (read_id(key, &id) && cr_named_find(state, cr_named_by(CR_ENTRY_CONTRACT, &id), &body))
        return id;
    for (uint32_t count = 1; count <= key.count && slashes < depth; count++) {
        if (key.bytes[count - 1] != '/') continue;
        slashes++;
        if (!cr_named_find(state, (struct cr_entry_name){CR_ENTRY_PREFIX, key.bytes, count}, &body))
            continue;
        keeper = cr_read_hash(&body);
        if (slashes == 1) depth = cr_read_le(&body, 1);
    }
    return keeper;
}

/* docs/spec/contracts.md#entries. Zeros: it is unknown. */
static struct cr_hash find_writer(const struct cr_state *state, struct cr_state_value key,
                                  const struct cr_entry_record *record, bool keeps_writers)
{
    struct cr_reader body;
    if (cr_named_find(state, (struct cr_entry_name){CR_ENTRY_WRITER, key.bytes, key.count},
                      &body)) {
        const struct cr_hash writer = cr_read_hash(&body);
        const uint64_t version = cr_read_le(&body, 8);
        const struct cr_hash given = cr_read_hash(&body);
        const struct cr_hash value = cr_hash_of(record->value, record->value_bytes);
        if (version == record->version && cr_hash_equal(&given, &value)) return writer;
    }
    const bool has_changed_protocol =
        cr_named_find(state, (struct cr_entry_name){CR_ENTRY_WRITER, NULL, 0}, &body);
    const bool is_kept =
        has_changed_protocol ? record->version > cr_read_le(&body, 8) : keeps_writers;
    return is_kept ? record->owner : (struct cr_hash){{0}};
}

/* Only a new account is enrolled, so it has written nothing before. */
static struct cr_hash find_organisation(const struct cr_state *state, const struct cr_hash *account,
                                        uint64_t version)
{
    const struct cr_hash none = {{0}};
    struct cr_reader body;
    if (!cr_named_find(state, cr_named_by(CR_ENTRY_ENROLMENT, account), &body)) return none;
    const struct cr_hash organisation = cr_read_hash(&body);
    const bool had_left = cr_named_is_version_2(&body) && cr_read_le(&body, 8) <= version;
    return had_left ? none : organisation;
}

struct cr_authorship cr_authorship_find(const struct cr_state *state, struct cr_state_value key,
                                        const struct cr_entry_record *record, bool keeps_writers)
{
    struct cr_authorship found = {.keeper = find_keeper(state, key)};
    if (record == NULL) return found;
    const struct cr_hash writer = find_writer(state, key, record, keeps_writers);
    found.is_writer = !cr_hash_is_zero(&writer);
    found.author = found.is_writer ? writer : record->owner;
    found.organisation = find_organisation(state, &found.author, record->version);
    return found;
}
