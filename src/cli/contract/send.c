/* SPDX-License-Identifier: Apache-2.0 */
/* creto contract deploy, creto contract call, creto contract upgrade.
 *
 * The operations of `make` name the pending file, so they have only what the user has written.
 * `amend` adds what depends on the chain: the module, the code that a call pins, and defaults. */
#include "cli/contract/send.h"

#include <stdlib.h>
#include <string.h>

#include "cli/account_word.h"
#include "cli/contract/interface_checks.h"
#include "cli/contract/lookup.h"
#include "cli/contract/module.h"
#include "cli/contract/runs.h"
#include "cli/contract/sections.h"
#include "cli/query/query.h"
#include "cli/tx/dry_run.h"
#include "cli/tx/once.h"
#include "wire/op_form.h"

#define NOT_GIVEN UINT64_MAX
enum { NOTICE_PRESET_MS = 24 * 60 * 60 * 1000 };

static struct {
    const char *owner, *pay, *out, *code;
    uint64_t notice_ms, fuel;
    bool is_dry, freezes, cancels;
    char contract[CR_ID_TEXT_BYTES];
    json_t *module; /* in hexadecimal; NULL: the command has none */
    const char *module_path;
    json_t *stamp;
    bool is_unchecked;
    uint32_t module_protocol;
} given = {.notice_ms = NOT_GIVEN, .fuel = NOT_GIVEN};

#define OPT_PAY CR_OPT_TEXT("pay", "AMOUNT", &given.pay, "pay this amount to the contract")
#define OPT_FUEL                                            \
    CR_OPT_NUMBER("fuel", "N", &given.fuel, 0, CR_FUEL_MAX, \
                  "the fuel limit, which skips the dry run; default: twice what a dry run uses")
#define OPT_NOTICE(meaning) \
    CR_OPT_NUMBER("notice", "TIME", &given.notice_ms, 0, INT64_MAX, meaning, .unit_us = 1000)

/* ---- the operation ----
 * These functions add a member if the user has given it. They print a failure and return the exit
 * code. */

static int add_module(json_t *op, const char *path)
{
    static uint8_t bytes[CR_MODULE_BYTES_MAX];
    size_t count;
    const int code = cr_cli_module_load(path, bytes, &count);
    if (code != CR_EXIT_OK) return code;
    const struct cr_hash hash = cr_hash_of(bytes, count);
    given.module_path = path;
    given.stamp = cr_module_stamp(bytes, count);
    given.module = cr_json_hex(bytes, count);
    given.module_protocol = cr_cli_module_protocol(bytes, count);
    json_object_set_new(op, "code", cr_json_id(&hash));
    return CR_EXIT_OK;
}

static int add_input(json_t *op, const struct cr_words *words, uint32_t index)
{
    int code = CR_EXIT_OK;
    if (index < words->count)
        json_object_set_new(op, "input", cr_contract_input_read(words->list[index], &code));
    return code;
}

void cr_cli_set_input(json_t *op, const json_t *input)
{
    char *text = json_dumps(input, JSON_COMPACT);
    json_object_set_new(op, "input", text != NULL ? json_string(text) : NULL);
    free(text);
}

static int add_amount(json_t *op)
{
    uint64_t amount = 0;
    const int code = given.pay ? cr_network_read_amount(given.pay, false, &amount) : CR_EXIT_OK;
    if (amount > 0) json_object_set_new(op, "amount", cr_json_number(amount));
    return code;
}

static int add_owner_and_notice(json_t *op)
{
    char owner[CR_ID_TEXT_BYTES];
    if (given.notice_ms != NOT_GIVEN)
        json_object_set_new(op, "notice_ms", cr_json_number(given.notice_ms));
    if (given.owner == NULL) return CR_EXIT_OK;
    const int code = cr_cli_account_hex(given.owner, owner);
    json_object_set_new(op, "owner", json_string(owner));
    return code;
}

static int add_contract(json_t *op, const char *word)
{
    const int code = cr_cli_contract_id(word, given.contract);
    json_object_set_new(op, "contract", json_string(given.contract));
    return code;
}

/* Takes `op`, which becomes the last one of the list. */
static json_t *make_list(json_t *op, int *code)
{
    json_t *list = json_array();
    if (*code == CR_EXIT_OK) *code = cr_once_add_check(list);
    if (*code == CR_EXIT_OK) cr_once_add_put(list, cr_client_text(op, "op"));
    json_array_append_new(list, op);
    if (*code == CR_EXIT_OK) return list;
    json_decref(list);
    return NULL;
}

static json_t *operation_of(const struct cr_tx_draft *draft)
{
    return json_array_get(draft->operations, json_array_size(draft->operations) - 1);
}

/* Adds the fuel, and the module unless the chain has it. */
static int amend_shared(struct cr_tx_draft *draft)
{
    json_t *op = operation_of(draft);
    if (given.fuel != NOT_GIVEN) json_object_set_new(op, "fuel", cr_json_number(given.fuel));
    if (given.module == NULL) return CR_EXIT_OK;
    struct cr_read stored = {0};
    const enum cr_found found =
        draft->is_exact ? CR_ABSENT : cr_cli_code_read(cr_client_text(op, "code"), &stored);
    if (found != CR_FOUND && found != CR_ABSENT)
        return cr_cli_unknown("whether the chain has this module", &stored);
    if (found == CR_ABSENT)
        draft->code = json_pack("{s:s, s:O}", "op", "code", "module", given.module);
    cr_read_free(&stored);
    return cr_cli_need_imports(draft->urls, given.module_protocol);
}

static int explain_once(const struct cr_tx_outcome *outcome, int code)
{
    if (outcome->result != CR_RESULT_CHECK_FAILED) return cr_once_explain_failure(outcome, code);
    const int once_code = cr_once_check(outcome->sender);
    return once_code != CR_EXIT_OK ? once_code : cr_once_fail_unseen(code);
}

/* ---- deploy ---- */

static json_t *make_deploy(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    (void)urls;
    if (given.freezes && (given.owner != NULL || given.notice_ms != NOT_GIVEN)) {
        *code =
            cr_cli_fail(CR_EXIT_USAGE, "a contract that is --frozen has no --owner or --notice");
        return NULL;
    }
    json_t *op = json_pack("{s:s}", "op", "deploy");
    if (given.freezes)
        json_object_update_new(op, json_pack("{s:o, s:i}", "owner",
                                             cr_json_id(&(struct cr_hash){{0}}), "notice_ms", 0));
    *code = given.out != NULL ? cr_cli_check_free(given.out, "") : CR_EXIT_OK;
    if (*code == CR_EXIT_OK) *code = add_module(op, words->list[0]);
    if (*code == CR_EXIT_OK) *code = add_input(op, words, 1);
    if (*code == CR_EXIT_OK) *code = add_owner_and_notice(op);
    if (*code == CR_EXIT_OK) *code = add_amount(op);
    return make_list(op, code);
}

json_t *cr_deploy_make(const char *module_path, const char *owner, const char *out, int *code)
{
    static struct cr_words words = {.count = 1};
    words.list[0] = module_path;
    given.owner = owner;
    given.out = out;
    return make_deploy(&words, NULL, code);
}

int cr_deploy_amend(struct cr_tx_draft *draft)
{
    json_t *defaults = json_pack("{s:o, s:i}", "owner", cr_json_id(draft->sender), "notice_ms",
                                 draft->is_local ? 0 : NOTICE_PRESET_MS);
    json_object_update_missing(operation_of(draft), defaults);
    json_decref(defaults);
    const int code = cr_cli_need_contracts(draft->urls);
    return code == CR_EXIT_OK ? amend_shared(draft) : code;
}

int cr_deploy_conclude(const struct cr_tx_outcome *outcome, int code)
{
    if (outcome->result == CR_RESULT_NOT_OPERATOR) {
        return cr_cli_fail(code, "a member of the deciding group adds --as GROUP; the decider lets "
                                 "others deploy by: creto settings set deployers=0");
    }
    if (code != CR_EXIT_OK || given.out == NULL) return explain_once(outcome, code);
    if (outcome->contract[0] != 0) {
        if (cr_cli_contract_save(given.out, outcome->contract) == CR_EXIT_OK) return CR_EXIT_OK;
        return cr_cli_fail(
            CR_EXIT_UNKNOWN,
            "the contract is deployed; 'creto contract show %s --out FILE' writes its "
            "file",
            outcome->contract);
    }
    return cr_cli_fail(CR_EXIT_OK,
                       "%s is not written, because the contract has no id yet; when it has one, "
                       "'creto contract show ID --out FILE' writes it",
                       given.out);
}

static int run_deploy(const struct cr_command *command, int words, char **word)
{
    const struct cr_option options[] = {
        CR_OPT_TEXT("out", "FILE", &given.out,
                    "write a contract file, which identifies the contract"),
        CR_OPT_TEXT("owner", "ACCOUNT", &given.owner,
                    "who may upgrade the contract; default: the sender"),
        CR_OPT_SWITCH("frozen", &given.freezes, "forbid all upgrades, permanently"),
        OPT_NOTICE("how long an upgrade waits; default: 1d, and 0 on the local network"),
        OPT_PAY,
        OPT_FUEL,
        CR_OPT_DRY_RUN(&given.is_dry),
        CR_OPT_ONCE};
    const struct cr_tx_command own = {.options = options,
                                      .options_count = CR_COUNT_OF(options),
                                      .make = make_deploy,
                                      .amend = cr_deploy_amend,
                                      .is_dry = &given.is_dry,
                                      .check_proposal = cr_once_check,
                                      .conclude = cr_deploy_conclude};
    return cr_tx_submit_with(command, words, word, &own);
}

/* ---- call ---- */

static int add_function(json_t *op, const char *name)
{
    if (!cr_label_ok((const uint8_t *)name, strlen(name))) {
        return cr_cli_fail(
            CR_EXIT_USAGE,
            "'%s': the name of a function has 1 to %d letters, digits, '_', '-' and '.'", name,
            CR_CALL_NAME_BYTES_MAX);
    }
    json_object_set_new(op, "function", json_string(name));
    return CR_EXIT_OK;
}

static json_t *make_call(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    json_t *op = json_pack("{s:s}", "op", "call");
    (void)urls;
    *code = add_contract(op, words->list[0]);
    if (*code == CR_EXIT_OK) *code = add_function(op, words->list[1]);
    if (*code == CR_EXIT_OK && given.code != NULL && !cr_cli_is_id(given.code)) {
        *code = cr_cli_fail(CR_EXIT_USAGE,
                            "--code: '%s' is not 64 hexadecimal digits; 'creto contract check' "
                            "prints the hash of a module",
                            given.code);
    }
    if (*code == CR_EXIT_OK) *code = add_input(op, words, 2);
    if (*code == CR_EXIT_OK) *code = add_amount(op);
    return make_list(op, code);
}

/* The dry run pins the same code, so an upgrade cannot come between what was tried and signed. */
static int amend_call(struct cr_tx_draft *draft)
{
    json_t *contract, *op = operation_of(draft);
    int code = cr_cli_contract_find(draft->urls, given.contract, &contract);
    if (given.code != NULL)
        json_object_set_new(op, "code", json_string(given.code));
    else if (!draft->is_exact)
        json_object_set(op, "code", json_object_get(contract, "code"));
    json_decref(contract);
    /* An exact call may have executed before, under another interface. */
    if (code == CR_EXIT_OK && !draft->is_exact && !given.is_unchecked)
        code = cr_interface_check_call(draft->urls, op);
    return code == CR_EXIT_OK ? amend_shared(draft) : code;
}

static int run_call(const struct cr_command *command, int words, char **word)
{
    const struct cr_option options[] = {
        OPT_PAY,
        OPT_FUEL,
        CR_OPT_TEXT("code", "HASH", &given.code,
                    "only if the contract has this code; default: its current code",
                    .repeat = CR_REPEAT_SAME),
        CR_OPT_SWITCH("unchecked", &given.is_unchecked, "do not compare INPUT with the interface"),
        CR_OPT_DRY_RUN(&given.is_dry),
        CR_OPT_ONCE};
    const struct cr_tx_command own = {.options = options,
                                      .options_count = CR_COUNT_OF(options),
                                      .make = make_call,
                                      .amend = amend_call,
                                      .is_dry = &given.is_dry,
                                      .check_proposal = cr_once_check,
                                      .conclude = explain_once};
    return cr_tx_submit_with(command, words, word, &own);
}

/* ---- upgrade ---- */

static json_t *make_upgrade(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    const bool changes =
        words->count > 1 || given.owner != NULL || given.notice_ms != NOT_GIVEN || given.freezes;
    (void)urls;
    if (changes == given.cancels) {
        *code = cr_cli_fail(CR_EXIT_USAGE,
                            "name what changes by a module, --owner, --notice or --freeze; or else "
                            "give --cancel alone");
        return NULL;
    }
    json_t *op = json_pack("{s:s}", "op", "upgrade");
    if (given.freezes) json_object_set_new(op, "freeze", json_true());
    *code = add_contract(op, words->list[0]);
    if (*code == CR_EXIT_OK && words->count > 1) *code = add_module(op, words->list[1]);
    if (*code == CR_EXIT_OK) *code = add_input(op, words, 2);
    if (*code == CR_EXIT_OK) *code = add_owner_and_notice(op);
    return make_list(op, code);
}

static int amend_upgrade(struct cr_tx_draft *draft)
{
    json_t *contract;
    int code = cr_cli_contract_find(draft->urls, given.contract, &contract);
    if (code == CR_EXIT_OK && given.module != NULL)
        code = cr_interface_check_upgrade(draft->urls, cr_client_text(contract, "code"),
                                          given.module_path, given.stamp);
    json_decref(contract);
    return code == CR_EXIT_OK ? amend_shared(draft) : code;
}

static int explain_too_early(const struct cr_tx_outcome *outcome, int code)
{
    char path[32 + CR_ID_TEXT_BYTES];
    if (outcome->result != CR_RESULT_TOO_EARLY) return code;
    (void)snprintf(path, sizeof path, "/v1/contracts/%s", given.contract);
    json_t *contract = cr_network_detail(path, "when the upgrade can take effect");
    cr_cli_explain_notice(json_object_get(contract, "upgrade"));
    json_decref(contract);
    return code;
}

static int run_upgrade(const struct cr_command *command, int words, char **word)
{
    const struct cr_option options[] = {
        CR_OPT_TEXT("owner", "ACCOUNT", &given.owner, "the new owner"),
        OPT_NOTICE("how long later upgrades wait"),
        CR_OPT_SWITCH("freeze", &given.freezes, "forbid all further upgrades, permanently"),
        CR_OPT_SWITCH("cancel", &given.cancels, "cancel the announced upgrade"),
        OPT_FUEL,
        CR_OPT_DRY_RUN(&given.is_dry)};
    const struct cr_tx_command own = {.options = options,
                                      .options_count = CR_COUNT_OF(options),
                                      .make = make_upgrade,
                                      .amend = amend_upgrade,
                                      .is_dry = &given.is_dry,
                                      .conclude = explain_too_early};
    return cr_tx_submit_with(command, words, word, &own);
}

const struct cr_command cr_contract_send_commands[] = {
    {"contract deploy", "FILE.wasm [INPUT]", run_deploy, "Create a contract from a module",
     "  $ creto contract deploy escrow.wasm --owner board.json --notice 2d --out escrow.json\n\n"
     "INPUT is passed to the function init. Other commands accept the --out file as CONTRACT.\n",
     NULL},
    {"contract call", "CONTRACT FUNCTION [INPUT]", run_call, "Call a function of a contract",
     "  $ creto contract call escrow.json open @deal.json --pay 250\n"
     "  $ creto contract call escrow.json release '{\"deal\":\"7\"}' --receipt r.tlog-proof\n\n"
     "As INPUT, @FILE reads a file and - reads standard input.\n"
     "If the dry run fails, nothing is signed.\n",
     NULL},
    {"contract upgrade", "CONTRACT [FILE.wasm] [INPUT]", run_upgrade,
     "Change the code, owner or notice of a contract, or freeze it",
     "  $ creto contract upgrade escrow.json v2.wasm\n"
     "  $ creto contract upgrade escrow.json --cancel\n\n"
     "With a notice, the command only announces the upgrade. Run it again when the notice has\n"
     "passed. INPUT is passed to the new code's function migrate.\n",
     NULL},
    {0},
};
