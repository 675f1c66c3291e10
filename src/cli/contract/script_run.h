/* SPDX-License-Identifier: Apache-2.0 */
/* script_run.h: one run of a script of `creto contract test`. A function that returns false has
 * written `why`, and the run ends. */
#ifndef CR_CLI_CONTRACT_SCRIPT_RUN_H
#define CR_CLI_CONTRACT_SCRIPT_RUN_H

#include "cli/contract/sandbox.h"
#include "cli/contract/script.h"
#include "ledger/contracts/contract.h"

enum {
    CR_PARTIES_MAX = 1024,
    CR_SHOWN_BYTES = 320, /* of a value in a message */
};

/* The kinds are bits, so that a statement can accept several. */
enum cr_party_kind {
    CR_PARTY_ACCOUNT = 1,
    CR_PARTY_ORGANISATION = 2,
    CR_PARTY_GROUP = 4,
    CR_PARTY_CONTRACT = 8,
    CR_PARTY_ANY = 15,
};

/* What a name in a script stands for. */
struct cr_party {
    char name[64 + 1];
    enum cr_party_kind kind;
    struct cr_hash id;
    char hex[2 * CR_HASH_BYTES + 1];
};

struct cr_script_run {
    struct cr_sandbox *sandbox;
    const char *modules; /* the folder in which the script's files are */
    uint32_t parties_count;
    struct cr_party parties[CR_PARTIES_MAX];
    struct cr_sandbox_outcome outcome; /* of the last put, deploy, call, upgrade or query */
    struct cr_sandbox_outcome aside;   /* of a transaction that only prepares something */
    struct cr_script_value values[2];
    uint8_t module[CR_MODULE_BYTES_MAX];
    bool is_unmet; /* `why` is about an expectation, and not about a mistake in the script */
    char why[3 * CR_SHOWN_BYTES];
};

/* ---- names and values (script_words.c) ---- */

bool cr_run_refuse(struct cr_script_run *run, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Whether the word can name a new party. It writes the name to the place behind the last party. */
bool cr_run_begin_party(struct cr_script_run *run, struct cr_script_word name);
void cr_run_add_party(struct cr_script_run *run, enum cr_party_kind kind, const struct cr_hash *id);
/* `kinds` is a set of enum cr_party_kind. */
bool cr_run_party(struct cr_script_run *run, struct cr_script_word name, uint32_t kinds,
                  struct cr_hash *id);
/* `unit_us` as in config/quantity.h. A missing word leaves *out as it is. */
bool cr_run_number(struct cr_script_run *run, struct cr_script_word word, uint64_t unit_us,
                   uint64_t *out);
bool cr_run_value(struct cr_script_run *run, struct cr_script_word word,
                  struct cr_script_value *out);

/* ---- telling what has happened (script_show.c) ---- */

/* Any bytes as a script would write them, with names for ids. Long ones are cut. Returns `out`. */
const char *cr_run_show(const struct cr_script_run *run, const uint8_t *bytes, size_t count,
                        char out[CR_SHOWN_BYTES]);
/* The result of `outcome`, with its message or trap. Returns `out`. */
const char *cr_run_show_result(struct cr_script_run *run, char out[2 * CR_SHOWN_BYTES]);
/* Prints a statement and its `outcome`. */
void cr_run_print(struct cr_script_run *run, uint32_t line, const struct cr_statement *statement,
                  bool with_actions);

/* ---- statements (script_steps.c, script_expect.c) ---- */

typedef bool cr_run_statement(struct cr_script_run *run, const struct cr_statement *statement);

cr_run_statement cr_run_account, cr_run_organisation, cr_run_group, cr_run_wait, cr_run_put,
    cr_run_deploy, cr_run_call, cr_run_upgrade, cr_run_query;
cr_run_statement cr_expect_result, cr_expect_message, cr_expect_trap, cr_expect_output,
    cr_expect_event, cr_expect_no_event, cr_expect_log, cr_expect_fuel, cr_expect_record,
    cr_expect_no_record, cr_expect_balance;

#endif
