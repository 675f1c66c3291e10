/* SPDX-License-Identifier: Apache-2.0 */
#include "link/link.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "client/trace.h"

bool cr_link_fail(struct cr_link *link, const char *format, ...)
{
    char why[CR_WHY_BYTES]; /* an argument may be link->why */
    va_list args;
    va_start(args, format);
    (void)vsnprintf(why, sizeof why, format, args);
    va_end(args);
    memcpy(link->why, why, sizeof why);
    return false;
}

bool cr_link_fail_read(struct cr_link *link, struct cr_read *read)
{
    CR_ASSERT(read->err != CR_OK);
    cr_read_free(read);
    return cr_link_fail(link, "%s", read->why);
}

/* ---- the JSON of the contract ---- */

static size_t count_digits(const char *text, size_t count)
{
    size_t digits = 0;
    while (digits < count && text[digits] >= '0' && text[digits] <= '9')
        digits++;
    return digits;
}

static bool is_huge_number(const char *text, size_t count)
{
    static const char most[] = "9223372036854775807";
    if (count < strlen(most) || count_digits(text, count) < count) return false;
    return count > strlen(most) || memcmp(text, most, count) > 0;
}

/* The bytes of the string, number or other character at the beginning. */
static size_t measure_token(const char *text, size_t count)
{
    if (text[0] != '"') return cr_max(count_digits(text, count), 1);
    size_t end = 1;
    while (end < count && text[end] != '"')
        end += text[end] == '\\' ? 2 : 1;
    return cr_min(end + 1, count);
}

json_t *cr_link_parse(const char *text, size_t count)
{
    uint8_t quoted[2 * CR_CALL_BYTES_MAX];
    struct cr_writer out = cr_writer_of(quoted, sizeof quoted);
    if (count > CR_CALL_BYTES_MAX) return NULL;
    for (size_t at = 0; at < count;) {
        const size_t bytes = measure_token(text + at, count - at);
        const bool is_huge = is_huge_number(text + at, bytes);
        if (is_huge) cr_write_le(&out, '"', 1);
        cr_write_bytes(&out, text + at, bytes);
        if (is_huge) cr_write_le(&out, '"', 1);
        at += bytes;
    }
    return json_loadb((const char *)quoted, out.position, JSON_ALLOW_NUL, NULL);
}

/* For a number that the signers of the source choose. */
static bool read_any_number(const json_t *object, const char *name, uint64_t *out)
{
    const char *text = cr_client_text(object, name);
    if (!is_huge_number(text, strlen(text))) return cr_link_read_number(object, name, out);
    *out = strtoull(text, NULL, 10);
    return true;
}

/* ---- members ---- */

bool cr_link_read_number(const json_t *object, const char *name, uint64_t *out)
{
    if (!cr_json_is_count(json_object_get(object, name))) return false;
    *out = cr_client_number(object, name);
    return true;
}

bool cr_link_read_hash(const json_t *object, const char *name, struct cr_hash *out)
{
    return cr_json_read_hex(json_object_get(object, name), out->bytes, sizeof out->bytes);
}

bool cr_link_read_commit(const json_t *object, struct cr_link_commit *out)
{
    if (!read_any_number(object, "commit", &out->index) ||
        !read_any_number(object, "time_ms", &out->time_ms))
        return false;
    out->epoch = 0;
    out->is_impossible = out->index > INT64_MAX || out->time_ms > INT64_MAX;
    return cr_link_read_hash(object, "effects_digest", &out->effects_digest);
}

bool cr_link_read_import(const json_t *value, struct cr_link_import *out)
{
    json_t *at = cr_link_parse(json_string_value(value), json_string_length(value));
    struct cr_link_import import = {.exists = json_object_get(at, "owner") ||
                                              json_object_get(at, "version")};
    const bool is_read = cr_link_read_commit(at, &import.commit) &&
                         (!import.exists || (cr_link_read_hash(at, "owner", &import.owner) &&
                                             read_any_number(at, "version", &import.version)));
    const char *doubt = cr_client_text(at, "doubt");
    if (doubt[0] != 0)
        import.doubt = strcmp(doubt, "unproven") == 0 ? CR_LINK_UNPROVEN : CR_LINK_STRANGER;
    json_decref(at);
    import.commit.is_impossible |= import.version > INT64_MAX;
    if (is_read) *out = import;
    return is_read;
}

/* ---- queries ---- */

struct output {
    uint64_t commit_index;
    size_t count;
    uint8_t bytes[CR_CALL_BYTES_MAX];
};

static enum cr_found take_output(struct cr_link *link, const json_t *answer, struct output *out)
{
    const char *result = cr_client_text(answer, "result");
    if (result[0] != 0 && strcmp(result, "ok") != 0) {
        (void)cr_link_fail(link, "the contract %s does not answer as a link does: %s", link->id,
                           result);
        return CR_ABSENT;
    }
    if (result[0] != 0 && cr_link_read_number(answer, "commit_index", &out->commit_index) &&
        cr_json_read_bytes(json_object_get(answer, "output"), out->bytes, sizeof out->bytes,
                           &out->count))
        return CR_FOUND;
    (void)cr_link_fail(link, "a node of the home chain sends a malformed answer to a query");
    return CR_FAILED;
}

/* CR_ABSENT: the function fails, or the contract does not have it. */
static enum cr_found query(struct cr_link *link, const char *function, struct output *out)
{
    char path[CR_QUERY_PATH_BYTES];
    struct cr_question question;
    struct cr_read read;
    if (cr_query_question(link->id, function, path, &question, link->why) != CR_OK)
        return CR_FAILED;
    question.ends_with_clock = strcmp(function, "status") == 0;
    if (cr_read(link->home, &question, &read) != CR_FOUND) {
        (void)cr_link_fail_read(link, &read);
        return CR_FAILED;
    }
    const enum cr_found found = take_output(link, read.json, out);
    cr_read_free(&read);
    return found;
}

static bool read_state(const json_t *status, enum cr_link_state *out)
{
    static const char *const names[] = {"waiting", "open", "frozen", "expired"};
    for (size_t i = 0; i < CR_COUNT_OF(names); i++) {
        *out = (enum cr_link_state)i;
        if (strcmp(cr_client_text(status, "state"), names[i]) == 0) return true;
    }
    return false;
}

/* Fills the members that link->status has. Only an open link must have a table. */
static bool read_status(struct cr_link *link)
{
    const json_t *status = link->status;
    link->validators_hash = (struct cr_hash){{0}};
    link->expires_ms = 0;
    link->format = cr_client_number(status, "format");
    if (!read_any_number(status, "commit", &link->epoch_commit)) link->epoch_commit = 0;
    const bool has_table = cr_link_read_hash(status, "validators_hash", &link->validators_hash) &&
                           read_any_number(status, "expires_ms", &link->expires_ms);
    return read_state(status, &link->state) && (has_table || link->state != CR_LINK_OPEN) &&
           cr_link_read_number(status, "generation", &link->generation) &&
           read_any_number(status, "epoch", &link->epoch) &&
           cr_link_read_number(status, "period_ms", &link->period_ms) &&
           cr_link_read_number(status, "time_ms", &link->time_ms) &&
           cr_link_read_hash(status, "genesis_id", &link->genesis_id) &&
           cr_link_read_hash(status, "origin", &link->origin) &&
           json_is_string(json_object_get(status, "chain")) &&
           json_is_string(json_object_get(status, "admin")) &&
           json_is_array(json_object_get(status, "watchers")) &&
           cr_json_read_bytes(json_object_get(status, "prefix"), link->prefix.bytes,
                              CR_LINK_KEY_BYTES_MAX, &link->prefix.count);
}

enum cr_found cr_link_read(struct cr_link *link)
{
    struct output output;
    const enum cr_found found = query(link, "status", &output);
    if (found != CR_FOUND) return found;
    struct cr_link next = *link;
    next.status = cr_link_parse((const char *)output.bytes, output.count);
    next.read_at = output.commit_index;
    if (!read_status(&next)) {
        json_decref(next.status);
        (void)cr_link_fail(link, "the contract %s is no link", link->id);
        return CR_ABSENT;
    }
    json_decref(link->status);
    *link = next;
    return CR_FOUND;
}

bool cr_link_read_seats(struct cr_link *link)
{
    struct output output;
    if (query(link, "seats", &output) != CR_FOUND) return false;
    if (output.count > sizeof link->seats || output.count % sizeof link->seats[0] != 0)
        return cr_link_fail(link, "the link's list of seats is malformed");
    memcpy(link->seats, output.bytes, output.count);
    link->seats_count = (uint32_t)(output.count / sizeof link->seats[0]);
    link->total = 0;
    for (uint32_t seat = 0; seat < link->seats_count; seat++)
        link->total += cr_link_stake(link, seat);
    return link->total > 0 || cr_link_fail(link, "the link names no validator with stake");
}

/* ---- keys and marks ---- */

struct cr_record_key cr_link_key(const struct cr_link *link, const char *kind,
                                 const struct cr_record_key *key)
{
    struct cr_record_key whole;
    const int count = snprintf((char *)whole.bytes, sizeof whole.bytes, "%s/%" PRIu32 "/%s/",
                               link->id, (uint32_t)link->generation, kind);
    CR_ASSERT(key->count <= CR_LINK_KEY_BYTES_MAX);
    CR_ASSERT((size_t)count + key->count <= sizeof whole.bytes);
    memcpy(whole.bytes + count, key->bytes, key->count);
    whole.count = (size_t)count + key->count;
    return whole;
}

bool cr_link_has_mark(const void *bytes, size_t count, const uint8_t mark[CR_LINK_MARK_BYTES])
{
    return memcmp(cr_hash_of(bytes, count).bytes, mark, CR_LINK_MARK_BYTES) == 0;
}
