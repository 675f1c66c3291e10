/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/setup/genesis_accounts.h"

#include <string.h>
#include <unistd.h>

#include "cli/account_word.h"
#include "config/quantity.h"
#include "ledger/governance/groups.h"
#include "ledger/governance/settings.h"
#include "wire/features.h"

static const struct cr_genesis_account *find_account(const struct cr_genesis *genesis,
                                                     const struct cr_hash *id)
{
    for (uint32_t i = 0; i < genesis->accounts_count; i++) {
        const struct cr_hash other = cr_public_key_account(&genesis->accounts[i].key);
        if (cr_hash_equal(&other, id)) return &genesis->accounts[i];
    }
    return NULL;
}

static bool has_group(const struct cr_genesis *genesis, const struct cr_hash *id)
{
    for (uint32_t i = 0; i < genesis->groups_count; i++) {
        const struct cr_op op = cr_groups_op_of(&genesis->groups[i]);
        const struct cr_hash other = cr_groups_id(&op);
        if (cr_hash_equal(&other, id)) return true;
    }
    return false;
}

static int append_account(const char *path, uint64_t balance, struct cr_genesis *genesis)
{
    if (genesis->accounts_count == CR_GENESIS_ACCOUNTS_MAX)
        return cr_cli_fail(CR_EXIT_USAGE, "more than %d accounts", CR_GENESIS_ACCOUNTS_MAX);
    struct cr_genesis_account *account = &genesis->accounts[genesis->accounts_count++];
    account->balance = balance;
    return cr_cli_public_key_load(path, &account->key);
}

/* "FILE=AMOUNT". An amount without a point counts the smallest units. */
static int add_account(const char *text, struct cr_genesis *genesis)
{
    const uint32_t wanted = (uint32_t)cr_settings_of_genesis(genesis).token_decimals;
    const char *equals = strrchr(text, '=');
    char path[CR_PATH_BYTES_MAX];
    uint64_t balance;
    uint32_t decimals;
    if (equals == NULL || equals == text || equals[1] < '0' || equals[1] > '9')
        return cr_cli_fail(CR_EXIT_USAGE, "--account: '%s' is not FILE=AMOUNT", text);
    if ((size_t)(equals - text) >= sizeof path)
        return cr_cli_fail(CR_EXIT_USAGE, "--account: the path is too long");
    if (!cr_amount_read(equals + 1, &balance, &decimals))
        return cr_cli_fail(CR_EXIT_USAGE, "--account: %s is not a balance below 2^63", equals + 1);
    if (decimals != 0 && decimals != wanted) {
        return cr_cli_fail(CR_EXIT_USAGE,
                           "--account: %s does not have the %u decimals of this network; change "
                           "it, or --set token_decimals=%u",
                           equals + 1, wanted, decimals);
    }
    char shown[CR_QUANTITY_BYTES];
    if (decimals != wanted && balance > 0) {
        (void)cr_cli_fail(
            CR_EXIT_OK,
            "warning: --account: %s without decimals counts units, so the balance is %s",
            equals + 1, cr_amount_text(balance, wanted, shown));
    }
    (void)snprintf(path, sizeof path, "%.*s", (int)(equals - text), text);
    return append_account(path, balance, genesis);
}

/* The count of the validators if none has that name. */
static uint32_t find_seat(const struct cr_genesis *genesis, const char *name, size_t count)
{
    uint32_t seat = 0;
    while (seat < genesis->validators_count &&
           (strlen(genesis->validators[seat].name) != count ||
            memcmp(genesis->validators[seat].name, name, count) != 0))
        seat++;
    return seat;
}

static bool is_key_file(const char *path)
{
    bool is_key;
    int code;
    json_t *json = cr_cli_json_or_key(path, &is_key, &code);
    const bool is_public = json != NULL && json_object_get(json, "threshold") == NULL;
    json_decref(json);
    return is_public || (is_key && access(path, F_OK) == 0);
}

/* "NAME=FILE" */
static int add_owner(const char *text, struct cr_genesis *genesis)
{
    const size_t count = strcspn(text, "=");
    if (count == 0 || text[count] == 0 || text[count + 1] == 0)
        return cr_cli_fail(CR_EXIT_USAGE, "--owner: '%s' is not NAME=FILE", text);
    const char *path = text + count + 1;
    const uint32_t seat = find_seat(genesis, text, count);
    if (seat == genesis->validators_count) {
        return cr_cli_fail(CR_EXIT_USAGE, "--owner: no --validator has the name '%.*s'", (int)count,
                           text);
    }
    struct cr_hash *owner = &genesis->owners[seat];
    if (!cr_hash_is_zero(owner))
        return cr_cli_fail(CR_EXIT_USAGE, "--owner: '%.*s' is given twice", (int)count, text);
    const int code = cr_cli_account_of(path, owner);
    if (code != CR_EXIT_OK || find_account(genesis, owner) != NULL || has_group(genesis, owner))
        return code;
    if (is_key_file(path)) return append_account(path, 0, genesis);
    return cr_cli_fail(CR_EXIT_USAGE,
                       "--owner: %s is neither a key file nor a group given with --group", path);
}

int cr_cli_add_accounts(const struct cr_words *accounts, const struct cr_words *owners,
                        struct cr_genesis *genesis)
{
    int code = CR_EXIT_OK;
    if (owners->count > 0 && !cr_protocol_has(genesis->protocol, CR_FEATURE_GENESIS_OWNERS))
        return cr_cli_fail(CR_EXIT_USAGE, "--owner needs protocol 2");
    for (uint32_t i = 0; i < accounts->count && code == CR_EXIT_OK; i++)
        code = add_account(accounts->list[i], genesis);
    for (uint32_t i = 0; i < owners->count && code == CR_EXIT_OK; i++)
        code = add_owner(owners->list[i], genesis);
    return code;
}

static int add_named_owner(const json_t *owner, uint32_t seat, struct cr_genesis *genesis)
{
    const char *name = genesis->validators[seat].name;
    struct cr_public_key key;
    if (!cr_protocol_has(genesis->protocol, CR_FEATURE_GENESIS_OWNERS))
        return cr_cli_fail(CR_EXIT_USAGE, "%s has an owner, which needs protocol 2", name);
    const int code = cr_cli_public_key_read(name, owner, &key);
    if (code != CR_EXIT_OK) return code;
    const struct cr_hash id = cr_public_key_account(&key);
    if (!cr_hash_is_zero(&genesis->owners[seat]) && !cr_hash_equal(&genesis->owners[seat], &id))
        return cr_cli_fail(CR_EXIT_USAGE, "--owner: the validator.json of %s names another owner",
                           name);
    genesis->owners[seat] = id;
    if (find_account(genesis, &id) != NULL) return CR_EXIT_OK;
    if (genesis->accounts_count == CR_GENESIS_ACCOUNTS_MAX)
        return cr_cli_fail(CR_EXIT_USAGE, "more than %d accounts", CR_GENESIS_ACCOUNTS_MAX);
    genesis->accounts[genesis->accounts_count++] = (struct cr_genesis_account){.key = key};
    return CR_EXIT_OK;
}

int cr_cli_add_named_owners(const json_t *founders, struct cr_genesis *genesis)
{
    int code = CR_EXIT_OK;
    for (uint32_t seat = 0; seat < genesis->validators_count && code == CR_EXIT_OK; seat++) {
        const json_t *owner = json_object_get(json_array_get(founders, seat), "owner");
        if (owner != NULL) code = add_named_owner(owner, seat, genesis);
    }
    return code;
}

/* ---- warnings ---- */

/* Whether this is the first of several seats of an owner without which there is no quorum. */
static bool owner_can_block(const struct cr_genesis *genesis, uint32_t seat)
{
    uint64_t total = 0, owned = 0;
    for (uint32_t other = 0; other < genesis->validators_count; other++) {
        total += genesis->validators[other].stake;
        if (!cr_hash_equal(&genesis->owners[other], &genesis->owners[seat])) continue;
        if (other < seat) return false;
        owned += genesis->validators[other].stake;
    }
    return owned > genesis->validators[seat].stake && owned > (total - 1) / 3;
}

void cr_cli_warn_of_owners(const struct cr_genesis *genesis)
{
    const struct cr_hash validators = cr_validators_group();
    const struct cr_settings settings = cr_settings_of_genesis(genesis);
    const bool has_fees = settings.fee_transaction || settings.fee_operation || settings.fee_kib;
    const bool they_decide = cr_protocol_has(genesis->protocol, CR_FEATURE_GENESIS_OWNERS) &&
                             cr_hash_equal(&genesis->operator_account, &validators);
    for (uint32_t seat = 0; seat < genesis->validators_count; seat++) {
        const char *name = genesis->validators[seat].name;
        const struct cr_genesis_account *account = find_account(genesis, &genesis->owners[seat]);
        if (cr_hash_is_zero(&genesis->owners[seat])) {
            if (!they_decide) continue;
            fprintf(stderr,
                    "warning: the validators decide, and %s can vote only with the key of its "
                    "node; give it an owner: --owner %s=FILE\n",
                    name, name);
        } else if (owner_can_block(genesis, seat)) {
            fprintf(stderr,
                    "warning: the owner of %s has a third of the stake or more in several "
                    "validators, so it alone can stop the chain\n",
                    name);
        }
        if (has_fees && account != NULL && account->balance == 0) {
            fprintf(stderr,
                    "warning: the owner of %s cannot pay the fee of a vote; give it a balance: "
                    "--account FILE=AMOUNT\n",
                    name);
        }
    }
}
