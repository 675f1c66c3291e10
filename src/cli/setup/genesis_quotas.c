/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/setup/genesis_quotas.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cli/account_word.h"

/* Reads a number after the character at *text, which `end` must follow. cr_genesis_save refuses one
 * that is too large. */
static bool take_amount(const char **text, char end, uint64_t *out)
{
    char *rest = NULL;
    if ((*text)[1] < '0' || (*text)[1] > '9') return false;
    *out = strtoull(*text + 1, &rest, 10);
    *text = rest;
    return *rest == end;
}

static int read_organisation(const char *word, struct cr_genesis_organisation *out)
{
    char account[CR_PATH_BYTES_MAX];
    const char *equals = strrchr(word, '='), *at = equals;
    if (equals == NULL || (size_t)(equals - word) >= sizeof account ||
        !take_amount(&at, ',', &out->quota.transactions) ||
        !take_amount(&at, ',', &out->quota.bytes) || !take_amount(&at, 0, &out->quota.accounts)) {
        return cr_cli_fail(CR_EXIT_USAGE,
                           "--organisation: '%s' is not ACCOUNT=TRANSACTIONS,BYTES,ACCOUNTS", word);
    }
    (void)snprintf(account, sizeof account, "%.*s", (int)(equals - word), word);
    return cr_cli_account_of(account, &out->account);
}

static int read_prefix(const char *word, struct cr_genesis_prefix *out)
{
    const char *end = strstr(word, "/=");
    if (end == NULL || end - word >= CR_STATE_KEY_BYTES_MAX) {
        return cr_cli_fail(
            CR_EXIT_USAGE,
            "--prefix: '%s' is not PREFIX/=ACCOUNT with a prefix of at most %d bytes", word,
            CR_STATE_KEY_BYTES_MAX);
    }
    (void)snprintf(out->text, sizeof out->text, "%.*s", (int)(end - word) + 1, word);
    return cr_cli_account_of(end + 2, &out->account);
}

int cr_cli_add_quotas(const struct cr_words *organisations, const struct cr_words *prefixes,
                      struct cr_genesis *genesis)
{
    int code = CR_EXIT_OK;
    if (organisations->count > CR_GENESIS_ORGANISATIONS_MAX)
        return cr_cli_fail(CR_EXIT_USAGE, "--organisation: more than %d",
                           CR_GENESIS_ORGANISATIONS_MAX);
    if (prefixes->count > CR_GENESIS_PREFIXES_MAX)
        return cr_cli_fail(CR_EXIT_USAGE, "--prefix: more than %d", CR_GENESIS_PREFIXES_MAX);
    genesis->organisations_count = organisations->count;
    genesis->prefixes_count = prefixes->count;
    for (uint32_t i = 0; i < organisations->count && code == CR_EXIT_OK; i++)
        code = read_organisation(organisations->list[i], &genesis->organisations[i]);
    for (uint32_t i = 0; i < prefixes->count && code == CR_EXIT_OK; i++)
        code = read_prefix(prefixes->list[i], &genesis->prefixes[i]);
    return code;
}

void cr_cli_print_quotas(const struct cr_genesis *genesis)
{
    char id[2 * CR_HASH_BYTES + 1];
    for (uint32_t i = 0; i < genesis->organisations_count; i++) {
        const struct cr_quota *quota = &genesis->organisations[i].quota;
        cr_hex_encode(genesis->organisations[i].account.bytes, CR_HASH_BYTES, id);
        printf("quota     %s  %" PRIu64 " transactions, %" PRIu64 " bytes, %" PRIu64 " accounts\n",
               id, quota->transactions, quota->bytes, quota->accounts);
    }
    for (uint32_t i = 0; i < genesis->prefixes_count; i++) {
        json_t *text = json_string(genesis->prefixes[i].text);
        char *quoted = json_dumps(text, JSON_ENCODE_ANY | JSON_ENSURE_ASCII);
        cr_hex_encode(genesis->prefixes[i].account.bytes, CR_HASH_BYTES, id);
        printf("prefix    %s  %s\n", id, quoted != NULL ? quoted : "");
        free(quoted);
        json_decref(text);
    }
}
