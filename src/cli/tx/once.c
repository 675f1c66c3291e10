/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/tx/once.h"

#include "cli/requests.h"
#include "cli/shell.h"
#include "client/once.h"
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

int cr_once_check_delete(const struct cr_record_key *deleted)
{
    for (uint32_t i = 0; i < cr_once_words.count; i++) {
        const struct cr_record_key key = key_of(cr_once_words.list[i]);
        if (key.count != deleted->count || memcmp(key.bytes, deleted->bytes, key.count) != 0)
            continue;
        return cr_cli_fail(CR_EXIT_USAGE,
                           "a command must not delete the record of --once; choose another key");
    }
    return CR_EXIT_OK;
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

/* ---- who has used the key ---- */

static int explain_user(enum cr_once_user user, const char *name, const struct cr_read *record)
{
    char quoted[CR_SHELL_WORD_BYTES];
    const char *word = cr_shell_word(name, quoted);
    switch (user) {
    case CR_ONCE_NOBODY: return CR_EXIT_OK;
    case CR_ONCE_SENDER:
        return cr_cli_fail(
            CR_EXIT_CONFLICT,
            "--once: this key was used in %s, so nothing was done now; see: %s history %s",
            cr_network_commit(record->json, "version").text, cr_shell_program(), word);
    case CR_ONCE_OTHER:
        return cr_cli_fail(
            CR_EXIT_FAILED,
            "--once: nothing was done now. The key is taken, but another account has written it; "
            "see: %s history %s",
            cr_shell_program(), word);
    case CR_ONCE_UNNAMED:
        return cr_cli_fail(
            CR_EXIT_UNKNOWN,
            "--once: nothing was done now. The key is taken, but no node says who has written it; "
            "run the same command again, or name an archive node that has an index with --api");
    case CR_ONCE_UNREAD:
        return cr_cli_fail(record->err == CR_ERR_PERMISSION ? CR_EXIT_AUTH : CR_EXIT_UNKNOWN,
                           "--once: nothing was done now, and it is not known whether this key "
                           "was used: %s; run the same command again",
                           record->why);
    }
    CR_UNREACHABLE();
}

static int check_key(const char *name, const struct cr_hash *sender)
{
    struct cr_read record;
    const struct cr_record_key key = key_of(name);
    const enum cr_once_user user = cr_once_find_user(cr_network_client(), &key, sender, &record);
    const int code = explain_user(user, name, &record);
    cr_read_free(&record);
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

int cr_once_explain_failure(const struct cr_tx_outcome *outcome, int code)
{
    if (code != CR_EXIT_FAILED || outcome->result == CR_RESULT_OK) return code;
    for (uint32_t i = 0; i < cr_once_words.count && code != CR_EXIT_CONFLICT; i++) {
        struct cr_read record;
        const struct cr_record_key key = key_of(cr_once_words.list[i]);
        const enum cr_once_user user =
            cr_once_find_user(cr_network_client(), &key, outcome->sender, &record);
        /* An executed transaction has passed the checks of its keys, so a doubt does not matter. */
        const bool is_doubt = user == CR_ONCE_UNREAD || user == CR_ONCE_UNNAMED;
        if (user == CR_ONCE_SENDER || (is_doubt && !outcome->is_executed))
            code = explain_user(user, cr_once_words.list[i], &record);
        cr_read_free(&record);
    }
    return code;
}

bool cr_once_may_explain(enum cr_result result)
{
    return cr_once_words.count > 0 && result != CR_RESULT_OK && result != CR_RESULT_CHECK_FAILED &&
           result != CR_RESULT_CONTRACT_FAILED;
}

int cr_once_fail_unseen(int code)
{
    if (cr_once_words.count == 0) return code;
    return cr_cli_fail(CR_EXIT_UNKNOWN,
                       "--once: nothing was done now. The key was taken, but the node does not"
                       " show its record; run the same command again, after 'creto tx forget' "
                       "if the record was deleted");
}
