/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/contract/script_import.h"

#include <inttypes.h>
#include <string.h>

#include "cli/account_word.h"
#include "cli/contract/lookup.h"
#include "ledger/accounts.h"
#include "ledger/entry.h"

enum { PATH_BYTES = 160, PAGE_RECORDS = 1000 };

static int fail(struct cr_script_import *import, int code, const char *why)
{
    (void)cr_run_refuse(import->run, "cannot import: %s", why);
    return code;
}

static int fail_malformed(struct cr_script_import *import)
{
    return fail(import, CR_EXIT_UNKNOWN, "no ledger has such a state; ask another node");
}

static void add_commit(const struct cr_script_import *import, char path[PATH_BYTES])
{
    const size_t end = strlen(path);
    if (import->commit == 0) return;
    (void)snprintf(path + end, PATH_BYTES - end, "%cat=%" PRIu64, strchr(path, '?') ? '&' : '?',
                   import->commit);
}

static bool read_id(const json_t *json, const char *name, struct cr_hash *out)
{
    return cr_json_read_hex(json_object_get(json, name), out->bytes, sizeof out->bytes);
}

/* ---- accounts and contracts ---- */

/* The first answer chooses the commit. */
static int fetch(struct cr_script_import *import, const char *kind, const struct cr_hash *id,
                 json_t **out)
{
    char path[PATH_BYTES], hex[CR_ID_TEXT_BYTES];
    struct cr_read read;
    cr_hex_encode(id->bytes, sizeof id->bytes, hex);
    (void)snprintf(path, sizeof path, "/v1/%s/%s", kind, hex);
    add_commit(import, path);
    const enum cr_found found =
        cr_cli_read(import->urls, CR_GET(path, .is_dated = import->commit == 0), &read);
    const int code =
        found == CR_FOUND ? CR_EXIT_OK : fail(import, cr_cli_exit_of_read(&read), read.why);
    if (import->commit == 0) import->commit = read.commit;
    *out = cr_read_take(&read);
    return code;
}

static int copy_contract(struct cr_script_import *import, const struct cr_hash *id)
{
    json_t *json;
    const int code = fetch(import, "contracts", id, &json);
    const uint64_t code_bytes = cr_client_number(json, "code_bytes");
    struct cr_contract contract = {.code_bytes = (uint32_t)code_bytes,
                                   .upgraded_at = cr_client_number(json, "upgraded_at"),
                                   .notice_ms = cr_client_number(json, "notice_ms"),
                                   .is_frozen = json_is_true(json_object_get(json, "frozen"))};
    const bool is_valid = read_id(json, "code", &contract.code) &&
                          (read_id(json, "owner", &contract.owner) || contract.is_frozen) &&
                          code_bytes <= CR_MODULE_BYTES_MAX;
    json_decref(json);
    if (code != CR_EXIT_OK) return code;
    if (!is_valid) return fail_malformed(import);
    cr_contracts_put(cr_sandbox_state(import->run->sandbox), id, &contract);
    return CR_EXIT_OK;
}

/* All but a contract get a key of the sandbox, so that the script can send in their name. */
static int copy_account(struct cr_script_import *import, const struct cr_hash *id)
{
    struct cr_script_run *run = import->run;
    const struct cr_state *state = cr_sandbox_state(run->sandbox);
    const struct cr_hash bank = cr_sandbox_bank();
    json_t *json;
    const int code = fetch(import, "accounts", id, &json);
    const bool is_contract = json_is_true(json_object_get(json, "contract"));
    struct cr_account account = {.balance = cr_client_number(json, "balance")};
    json_decref(json);
    if (code != CR_EXIT_OK) return code;
    if (cr_accounts_debit(state, &bank, account.balance) != CR_RESULT_OK)
        return fail(import, CR_EXIT_USAGE, "all balances together must be below 2^63");
    if (!is_contract) cr_sandbox_key(run->parties[run->parties_count].name, &account.key);
    cr_accounts_put(state, id, &account);
    cr_run_add_party(run, is_contract ? CR_PARTY_CONTRACT : CR_PARTY_ACCOUNT, id);
    return is_contract ? copy_contract(import, id) : CR_EXIT_OK;
}

int cr_import_party(struct cr_script_import *import, const struct cr_statement *statement)
{
    const struct cr_script_word given = statement->words[1];
    char word[CR_PATH_BYTES_MAX];
    struct cr_hash id;
    if (!cr_run_begin_party(import->run, statement->words[0])) return CR_EXIT_USAGE;
    if (given.count >= sizeof word) return fail(import, CR_EXIT_USAGE, "the path is too long");
    (void)snprintf(word, sizeof word, "%.*s", (int)given.count, given.text);
    const int code = cr_cli_account_of(word, &id);
    if (code != CR_EXIT_OK)
        return fail(import, code, "give an id, a file or a name of the context");
    if (cr_accounts_has(cr_sandbox_state(import->run->sandbox), &id))
        return fail(import, CR_EXIT_USAGE, "an earlier line has this id; use its name");
    return copy_account(import, &id);
}

/* ---- code and records ---- */

static int check_room(struct cr_script_import *import)
{
    return cr_sandbox_has_room(import->run->sandbox)
               ? CR_EXIT_OK
               : fail(import, CR_EXIT_USAGE,
                      "the ledger in memory is full; try the call with --dry-run at a node");
}

static int store_code(struct cr_script_import *import, const struct cr_read *module)
{
    struct cr_script_run *run = import->run;
    const struct cr_hash bank = cr_sandbox_bank();
    const struct cr_op op = {.type = CR_OP_CODE,
                             .value = (const uint8_t *)module->body,
                             .value_bytes = (uint32_t)module->body_bytes};
    cr_sandbox_send(run->sandbox, &bank, &op, &run->aside);
    if (run->aside.result == CR_RESULT_OK) return check_room(import);
    return fail(import, CR_EXIT_USAGE, "a module needs a newer protocol; use a newer creto");
}

static int copy_code(struct cr_script_import *import, const struct cr_party *party)
{
    char hash[CR_ID_TEXT_BYTES];
    struct cr_contract contract;
    struct cr_read module;
    int code;
    CR_ASSERT(cr_contracts_find(cr_sandbox_state(import->run->sandbox), &party->id, &contract));
    cr_hex_encode(contract.code.bytes, sizeof contract.code.bytes, hash);
    if (cr_cli_code_read(hash, &module) != CR_FOUND)
        code = fail(import, CR_EXIT_UNKNOWN, module.why);
    else if (module.body_bytes == 0 || module.body_bytes != contract.code_bytes)
        code = fail_malformed(import);
    else
        code = store_code(import, &module);
    cr_read_free(&module);
    return code;
}

static int store_record(struct cr_script_import *import, const json_t *json)
{
    static uint8_t key[CR_STATE_KEY_BYTES_MAX], value[CR_STATE_VALUE_BYTES_MAX];
    static uint8_t entry[CR_ENTRY_BYTES_MAX];
    const struct cr_state *state = cr_sandbox_state(import->run->sandbox);
    struct cr_entry_record record = {
        .version = cr_client_number(json, "version"), .key = key, .value = value};
    size_t key_bytes = 0, value_bytes = 0;
    if (!cr_json_read_bytes(json_object_get(json, "key"), key, sizeof key, &key_bytes) ||
        !cr_json_read_bytes(json_object_get(json, "value"), value, sizeof value, &value_bytes) ||
        !read_id(json, "owner", &record.owner) || key_bytes == 0)
        return fail_malformed(import);
    record.key_bytes = (uint32_t)key_bytes;
    record.value_bytes = (uint32_t)value_bytes;
    const struct cr_hash place = cr_entry_key(CR_ENTRY_RECORD, key, key_bytes);
    state->put(state->context, &place, entry, cr_entry_encode_record(&record, entry));
    import->records_count++;
    return check_room(import);
}

static int copy_records(struct cr_script_import *import, const struct cr_party *party)
{
    char path[PATH_BYTES];
    (void)snprintf(path, sizeof path, "/v1/state?prefix=%s/", party->hex);
    add_commit(import, path);
    struct cr_pages pages = {.client = import->urls->client,
                             .question = *CR_GET(path, .ignores_times = true),
                             .list = "records",
                             .limit = PAGE_RECORDS};
    int code = CR_EXIT_OK;
    while (code == CR_EXIT_OK && !pages.is_done) {
        if (cr_pages_next(&pages) != CR_FOUND) code = fail(import, CR_EXIT_UNKNOWN, pages.page.why);
        cr_network_warn(pages.page.warning);
        if (import->commit == 0) import->commit = cr_client_number(pages.page.json, "commit_index");
        for (size_t i = 0; code == CR_EXIT_OK && i < json_array_size(pages.items); i++)
            code = store_record(import, json_array_get(pages.items, i));
    }
    cr_read_free(&pages.page);
    return code;
}

int cr_import_contents(struct cr_script_import *import)
{
    int code = CR_EXIT_OK;
    for (uint32_t i = 0; code == CR_EXIT_OK && i < import->run->parties_count; i++) {
        const struct cr_party *party = &import->run->parties[i];
        if (party->kind != CR_PARTY_CONTRACT) continue;
        code = copy_code(import, party);
        if (code == CR_EXIT_OK) code = copy_records(import, party);
    }
    return code;
}
