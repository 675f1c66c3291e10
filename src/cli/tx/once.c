/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/tx/once.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cli/requests.h"
#include "cli/shell.h"
#include "json/op.h"

struct cr_words cr_once_words;

int cr_once_add_check(json_t *operations)
{
    for (uint32_t i = 0; i < cr_once_words.count; i++) {
        struct cr_record_key key;
        if (!cr_record_key_read(cr_once_words.list[i], false, &key)) return CR_EXIT_USAGE;
        json_array_append_new(operations,
                              json_pack("{s:s, s:o, s:b}", "op", "check", "key",
                                        cr_record_json(key.bytes, key.count), "absent", true));
    }
    return CR_EXIT_OK;
}

static struct cr_record_key key_of(const char *word)
{
    struct cr_record_key key;
    CR_ASSERT(cr_record_key_read(word, false, &key)); /* cr_once_add_check has read it */
    return key;
}

void cr_once_add_put(json_t *operations, const char *value)
{
    for (uint32_t i = 0; i < cr_once_words.count; i++) {
        const struct cr_record_key key = key_of(cr_once_words.list[i]);
        json_array_append_new(operations,
                              json_pack("{s:s, s:o, s:s}", "op", "put", "key",
                                        cr_record_json(key.bytes, key.count), "value", value));
    }
}

/* ---- who has used the key ----
 * Anybody can write a free key, and give that record to the sender. So its owner does not tell. */

enum writer { WRITER_UNKNOWN, WRITER_SENDER, WRITER_OTHER };

enum { PAGES_MAX = 1000, PAGE_BYTES_MAX = 4 << 20 };

/* Reads the path that has the key between these two texts. */
static enum cr_found read_with_key(const char *before, const struct cr_record_key *key,
                                   const char *after, struct cr_read *out)
{
    char path[3 * CR_STATE_KEY_BYTES_MAX + 160];
    (void)snprintf(path, sizeof path, "%s", before);
    cr_record_key_add(key, path, sizeof path);
    (void)snprintf(path + strlen(path), sizeof path - strlen(path), "%s", after);
    return cr_read(cr_network_client(), CR_GET(path, .request.reply_bytes_max = PAGE_BYTES_MAX),
                   out);
}

/* Of a version that a PUT has made. */
static enum writer writer_of(const json_t *version, const struct cr_hash *sender)
{
    struct cr_hash owner;
    if (!cr_json_read_hex(json_object_get(version, "owner"), owner.bytes, CR_HASH_BYTES))
        return WRITER_UNKNOWN;
    return cr_hash_equal(&owner, sender) ? WRITER_SENDER : WRITER_OTHER;
}

/* Of the newest version that is not a GIVE. A PUT that was given away in its own commit has left no
 * version, so the value tells whether this is still the same record. */
static enum writer judge_version(const json_t *version, const json_t *record,
                                 const struct cr_hash *sender)
{
    if (json_object_get(version, "transaction") == NULL) return WRITER_UNKNOWN; /* pruned */
    const bool is_same =
        json_equal(json_object_get(version, "value"), json_object_get(record, "value"));
    return is_same ? writer_of(version, sender) : WRITER_OTHER;
}

/* History that too few nodes have must not overturn what the record itself suggests. */
static enum writer if_credible(enum writer writer, bool is_unconfirmed, const json_t *record,
                               const struct cr_hash *sender)
{
    return is_unconfirmed && writer != writer_of(record, sender) ? WRITER_UNKNOWN : writer;
}

static enum writer walk_history(struct cr_pages *pages, const json_t *record,
                                const struct cr_hash *sender)
{
    bool is_unconfirmed = false;
    for (uint32_t count = 0; count < PAGES_MAX && cr_pages_next(pages) == CR_FOUND; count++) {
        is_unconfirmed |= pages->page.is_unconfirmed;
        const json_t *newest = json_object_get(json_array_get(pages->items, 0), "version");
        if (count == 0 && !json_equal(newest, json_object_get(record, "version"))) break;
        for (size_t i = 0; i < json_array_size(pages->items); i++) {
            const json_t *version = json_array_get(pages->items, i);
            if (json_object_get(version, "given") == NULL)
                return if_credible(judge_version(version, record, sender), is_unconfirmed, record,
                                   sender);
        }
        const bool is_pruned = cr_client_number(pages->page.json, "first_commit") > 1;
        if (pages->is_done)
            return is_pruned ? WRITER_UNKNOWN
                             : if_credible(WRITER_OTHER, is_unconfirmed, record, sender);
    }
    return WRITER_UNKNOWN;
}

static enum writer ask_history(const struct cr_record_key *key, const json_t *record,
                               const struct cr_hash *sender)
{
    char path[3 * CR_STATE_KEY_BYTES_MAX + 32] = "/v1/history/";
    cr_record_key_add(key, path, sizeof path);
    struct cr_pages pages = {.client = cr_network_client(),
                             .question = *CR_GET(path, .request.reply_bytes_max = PAGE_BYTES_MAX),
                             .list = "versions",
                             .limit = 100};
    const enum writer writer = walk_history(&pages, record, sender);
    cr_read_free(&pages.page);
    return writer;
}

/* Updates whether the last change of the record in its commit is a PUT. */
static void note_event(const json_t *data, const json_t *record, bool *is_put)
{
    const json_t *operations = json_object_get(data, "operations");
    if (cr_client_number(data, "commit_index") != cr_client_number(record, "version")) return;
    for (size_t i = 0; i < json_array_size(operations); i++) {
        const json_t *op = json_array_get(operations, i);
        const char *name = cr_client_text(op, "op");
        if (strcmp(name, "check") != 0 &&
            json_equal(json_object_get(op, "key"), json_object_get(record, "key")))
            *is_put = strcmp(name, "put") == 0;
    }
}

/* A node without an index has no history of records, but it has the events of each commit. */
static enum writer ask_events(const struct cr_record_key *key, const json_t *record,
                              const struct cr_hash *sender)
{
    const uint64_t commit = cr_client_number(record, "version");
    char after[64];
    bool is_put = false;
    (void)snprintf(after, sizeof after, "&after=%" PRIu64, commit - 1);
    for (uint32_t page = 0; page < PAGES_MAX; page++) {
        struct cr_read read;
        const enum cr_found found =
            read_with_key("/v1/events?limit=100&prefix=", key, after, &read);
        const json_t *events = json_object_get(read.json, "events");
        const char *next = cr_client_text(read.json, "next");
        const bool is_page = found == CR_FOUND && json_is_array(events) && next[0] != 0 &&
                             next[strspn(next, "0123456789.")] == 0;
        const bool is_last =
            strtoull(next, NULL, 10) > commit || json_is_false(json_object_get(read.json, "more"));
        for (size_t i = 0; i < json_array_size(events); i++)
            note_event(json_object_get(json_array_get(events, i), "data"), record, &is_put);
        (void)snprintf(after, sizeof after, "&after=%.48s", next);
        cr_read_free(&read);
        if (!is_page) break;
        if (is_last) return is_put ? writer_of(record, sender) : WRITER_UNKNOWN;
    }
    return WRITER_UNKNOWN;
}

static int explain_record(const char *name, const json_t *record, const struct cr_hash *sender)
{
    const struct cr_record_key key = key_of(name);
    char quoted[CR_SHELL_WORD_BYTES];
    const char *word = cr_shell_word(name, quoted);
    enum writer writer = ask_history(&key, record, sender);
    if (writer == WRITER_UNKNOWN) writer = ask_events(&key, record, sender);
    switch (writer) {
    case WRITER_SENDER:
        return cr_cli_fail(
            CR_EXIT_CONFLICT,
            "--once: this key was used in %s, so nothing was done now; see: %s history %s",
            cr_network_commit(record, "version").text, cr_shell_program(), word);
    case WRITER_OTHER:
        return cr_cli_fail(
            CR_EXIT_FAILED,
            "--once: nothing was done now. The key is taken, but another account has written it; "
            "see: %s history %s",
            cr_shell_program(), word);
    case WRITER_UNKNOWN:
        return cr_cli_fail(
            CR_EXIT_UNKNOWN,
            "--once: nothing was done now. The key is taken, but no node says who has written it; "
            "run the same command again, or name an archive node that has an index with --api");
    }
    CR_UNREACHABLE();
}

static int check_key(const char *name, const struct cr_hash *sender)
{
    struct cr_read read;
    const struct cr_record_key key = key_of(name);
    const enum cr_found found = read_with_key("/v1/state/", &key, "", &read);
    int code = CR_EXIT_OK;
    if (found == CR_FOUND) {
        code = explain_record(name, read.json, sender);
    } else if (found != CR_ABSENT || read.warning[0] != 0) {
        code = cr_cli_fail(read.err == CR_ERR_PERMISSION ? CR_EXIT_AUTH : CR_EXIT_UNKNOWN,
                           "--once: nothing was done now, and it is not known whether this key "
                           "was used: %s; run the same command again",
                           found == CR_ABSENT ? read.warning : read.why);
    }
    cr_read_free(&read);
    return code;
}

/* "Paid before" goes before "unknown", and that before "refused". */
int cr_once_check(const struct cr_hash *sender)
{
    int code = CR_EXIT_OK;
    for (uint32_t i = 0; i < cr_once_words.count; i++) {
        const int one = check_key(cr_once_words.list[i], sender);
        if (one == CR_EXIT_CONFLICT) return one;
        if (one != CR_EXIT_OK && (code == CR_EXIT_OK || code == CR_EXIT_FAILED)) code = one;
    }
    return code;
}

int cr_once_fail_unseen(int code)
{
    if (cr_once_words.count == 0) return code;
    return cr_cli_fail(CR_EXIT_UNKNOWN,
                       "--once: nothing was done now. The key was taken, but the node does not"
                       " show its record; run the same command again, after 'creto tx forget' "
                       "if the record was deleted");
}
