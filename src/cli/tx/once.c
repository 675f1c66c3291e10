/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/tx/once.h"

#include <string.h>

#include "cli/network.h"
#include "cli/shell.h"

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

/* Anybody can write a free key, and give that record to the sender. Only its history tells. */
static bool has_written(const struct cr_record_key *key, const json_t *record,
                        const struct cr_hash *sender)
{
    char own[2 * CR_HASH_BYTES + 1];
    json_t *history = cr_record_fetch("history", key, "?limit=1");
    const json_t *newest = json_array_get(json_object_get(history, "versions"), 0);
    cr_hex_encode(sender->bytes, CR_HASH_BYTES, own);
    const bool has =
        json_equal(json_object_get(newest, "version"), json_object_get(record, "version")) &&
        json_object_get(newest, "transaction") != NULL &&
        json_object_get(newest, "given") == NULL &&
        strcmp(cr_client_text(newest, "owner"), own) == 0;
    json_decref(history);
    return has;
}

static int check_key(const char *name, const struct cr_hash *sender)
{
    const struct cr_record_key key = key_of(name);
    char word[CR_SHELL_WORD_BYTES];
    json_t *record = cr_record_fetch("state", &key, "");
    if (record == NULL) return CR_EXIT_OK;
    const struct cr_phrase written = cr_network_commit(record, "version");
    const bool is_own = has_written(&key, record, sender);
    json_decref(record);
    if (is_own) {
        return cr_cli_fail(
            CR_EXIT_CONFLICT,
            "--once: this key was used in %s, so nothing was done now; see: %s history %s",
            written.text, cr_shell_program(), cr_shell_word(name, word));
    }
    return cr_cli_fail(
        CR_EXIT_FAILED,
        "--once: nothing was done now. The key is taken, but another account has written it, or "
        "this node no longer knows who; see: %s history %s",
        cr_shell_program(), cr_shell_word(name, word));
}

int cr_once_check(const struct cr_hash *sender)
{
    int code = CR_EXIT_OK;
    for (uint32_t i = 0; i < cr_once_words.count && code == CR_EXIT_OK; i++)
        code = check_key(cr_once_words.list[i], sender);
    return code;
}
