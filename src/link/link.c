/* SPDX-License-Identifier: Apache-2.0 */
#include "link/link.h"

#include <inttypes.h>
#include <stdarg.h>

#include "cli/account_word.h"
#include "client/trace.h"

bool cr_link_fail(struct cr_link *link, const char *format, ...)
{
    char why[CR_WHY_BYTES]; /* an argument may be link->why */
    va_list args;
    va_start(args, format);
    /* NOLINTNEXTLINE(clang-analyzer-valist.Uninitialized): false positive of clang 14 */
    (void)vsnprintf(why, sizeof why, format, args);
    va_end(args);
    memcpy(link->why, why, sizeof why);
    return false;
}

static bool query(struct cr_link *link, const char *function, uint8_t out[CR_CALL_BYTES_MAX],
                  size_t *count)
{
    char path[CR_QUERY_PATH_BYTES];
    struct cr_question question;
    json_t *answer = NULL;
    int status = 0;
    if (cr_query_question(link->id, function, path, &question, link->why) != CR_OK ||
        cr_ask_json(link->home.client, &question, &status, &answer, link->why) != CR_OK)
        return false;
    const bool is_read = (status == 200 && cr_json_read_bytes(json_object_get(answer, "output"),
                                                              out, CR_CALL_BYTES_MAX, count)) ||
                         cr_link_fail(link, "the contract %s does not answer as a link does: %s",
                                      link->id, cr_client_result(answer));
    link->read_at = cr_client_number(answer, "commit_index");
    json_decref(answer);
    return is_read;
}

static bool read_hash(const json_t *status, const char *name, struct cr_hash *out)
{
    *out = (struct cr_hash){{0}};
    return cr_json_read_hex(json_object_get(status, name), out->bytes, sizeof out->bytes);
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

bool cr_link_read(struct cr_link *link)
{
    uint8_t text[CR_CALL_BYTES_MAX];
    size_t count;
    if (!query(link, "status", text, &count)) return false;
    json_decref(link->status);
    const json_t *status = link->status = json_loadb((char *)text, count, JSON_ALLOW_NUL, NULL);
    link->generation = cr_client_number(status, "generation");
    link->epoch = cr_client_number(status, "epoch");
    link->period_ms = cr_client_number(status, "period_ms");
    link->expires_ms = cr_client_number(status, "expires_ms");
    link->time_ms = cr_client_number(status, "time_ms");
    (void)read_hash(status, "validators_hash", &link->validators_hash); /* none while it waits */
    return (read_state(status, &link->state) &&
            read_hash(status, "genesis_id", &link->genesis_id) &&
            read_hash(status, "origin", &link->origin) &&
            cr_json_read_bytes(json_object_get(status, "prefix"), link->prefix.bytes,
                               CR_LINK_KEY_BYTES_MAX, &link->prefix.count)) ||
           cr_link_fail(link, "the contract %s is no link", link->id);
}

bool cr_link_read_seats(struct cr_link *link)
{
    uint8_t bytes[CR_CALL_BYTES_MAX];
    size_t count;
    if (!query(link, "seats", bytes, &count)) return false;
    if (count > sizeof link->seats) return cr_link_fail(link, "the link names too many seats");
    memcpy(link->seats, bytes, count);
    link->seats_count = (uint32_t)(count / sizeof link->seats[0]);
    link->total = 0;
    for (uint32_t seat = 0; seat < link->seats_count; seat++)
        link->total += cr_link_stake(link, seat);
    return true;
}

int cr_link_open(struct cr_link *link, const char *word, const struct cr_nodes *nodes)
{
    json_t *contract = NULL;
    int code = cr_cli_contract_id(word, link->id);
    if (code == CR_EXIT_OK) code = cr_cli_urls(nodes, &link->home);
    if (code == CR_EXIT_OK) code = cr_cli_contract_find(&link->home, link->id, &contract);
    json_decref(contract);
    if (code != CR_EXIT_OK || cr_link_read(link)) return code;
    return cr_cli_fail(CR_EXIT_FAILED, "%s", link->why);
}

int cr_link_fail_closed(const struct cr_link *link)
{
    if (link->state == CR_LINK_WAITING)
        return cr_cli_fail(CR_EXIT_UNKNOWN, "the link has no table yet; start 'creto link relay'");
    return cr_cli_fail(CR_EXIT_FAILED,
                       "the link is %s; its admin opens it again with 'creto link trust'",
                       cr_client_text(link->status, "state"));
}

bool cr_link_read_key(const struct cr_link *link, const char *word, struct cr_record_key *out)
{
    if (!cr_record_key_read(word, false, out)) return false;
    if (out->count >= link->prefix.count && out->count <= CR_LINK_KEY_BYTES_MAX &&
        memcmp(out->bytes, link->prefix.bytes, link->prefix.count) == 0)
        return true;
    (void)cr_cli_fail(CR_EXIT_USAGE,
                      "'%s': keys of this link begin with '%s', and have at most %d bytes", word,
                      cr_client_text(link->status, "prefix"), CR_LINK_KEY_BYTES_MAX);
    return false;
}

json_t *cr_link_watchers(const struct cr_words *words, int *code)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < words->count && *code == CR_EXIT_OK; i++) {
        char id[CR_ID_TEXT_BYTES] = "";
        *code = cr_cli_account_hex(words->list[i], id);
        json_array_append_new(list, json_string(id));
    }
    if (*code == CR_EXIT_OK) return list;
    json_decref(list);
    return NULL;
}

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
