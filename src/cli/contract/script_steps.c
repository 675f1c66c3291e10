/* SPDX-License-Identifier: Apache-2.0 */
/* script_steps.c: the statements of a script that change or ask the sandbox. */
#include <stdlib.h>
#include <string.h>

#include "cli/contract/module.h"
#include "cli/contract/script_run.h"
#include "config/path.h"
#include "ledger/governance/groups.h"
#include "os/exit.h"

enum {
    WITH_KEY = CR_PARTY_ACCOUNT | CR_PARTY_ORGANISATION,
    SENDERS = WITH_KEY | CR_PARTY_GROUP,
    WAIT_YEARS_MAX = 100,
};

/* Sends an operation that must succeed, and leaves the outcome of the last statement alone. */
static bool prepare(struct cr_script_run *run, const struct cr_hash *sender, const struct cr_op *op)
{
    cr_sandbox_send(run->sandbox, sender, op, &run->aside);
    const enum cr_result result = run->aside.result;
    return result == CR_RESULT_OK ||
           cr_run_refuse(run, "%s: %s", cr_result_label(result), cr_result_text(result));
}

static bool prepare_by_bank(struct cr_script_run *run, const struct cr_op *op)
{
    const struct cr_hash bank = cr_sandbox_bank();
    return prepare(run, &bank, op);
}

/* ---- accounts ---- */

/* Gives the new account its name and its balance. */
static bool add_party(struct cr_script_run *run, const struct cr_statement *statement,
                      enum cr_party_kind kind, const struct cr_hash *id)
{
    struct cr_op op = {.type = CR_OP_TRANSFER, .to = *id};
    cr_run_add_party(run, kind, id);
    return cr_run_number(run, statement->options[CR_SCRIPT_BALANCE], 0, &op.amount) &&
           (prepare_by_bank(run, &op) ||
            cr_run_refuse(run, "all balances together must be below 2^63"));
}

static bool enrol(struct cr_script_run *run, struct cr_script_word name,
                  const struct cr_public_key *key)
{
    static const uint8_t proof[CR_SIG_BYTES_MAX];
    uint8_t field[1 + CR_KEY_BYTES_MAX] = {(uint8_t)key->alg};
    memcpy(field + 1, key->bytes, cr_alg_key_bytes(key->alg));
    const struct cr_op op = {.type = CR_OP_ENROL,
                             .value = field,
                             .value_bytes = 1 + (uint32_t)cr_alg_key_bytes(key->alg),
                             .proof = proof,
                             .proof_bytes = (uint32_t)cr_alg_sig_bytes(key->alg)};
    struct cr_hash organisation;
    return cr_run_party(run, name, CR_PARTY_ORGANISATION, &organisation) &&
           prepare(run, &organisation, &op);
}

static bool create_account(struct cr_script_run *run, const struct cr_statement *statement,
                           enum cr_party_kind kind)
{
    if (!cr_run_begin_party(run, statement->words[0])) return false;
    struct cr_op op = {.type = CR_OP_REGISTER};
    cr_sandbox_key(run->parties[run->parties_count].name, &op.register_key);
    const struct cr_hash id = cr_public_key_account(&op.register_key);
    const struct cr_script_word organisation = statement->options[CR_SCRIPT_ORGANISATION];
    return (organisation.text != NULL ? enrol(run, organisation, &op.register_key)
                                      : prepare(run, &id, &op)) &&
           add_party(run, statement, kind, &id);
}

bool cr_run_account(struct cr_script_run *run, const struct cr_statement *statement)
{
    return create_account(run, statement, CR_PARTY_ACCOUNT);
}

bool cr_run_organisation(struct cr_script_run *run, const struct cr_statement *statement)
{
    if (!create_account(run, statement, CR_PARTY_ORGANISATION)) return false;
    const struct cr_op quota = {.type = CR_OP_QUOTA,
                                .to = run->parties[run->parties_count - 1].id,
                                .amount = INT64_MAX,
                                .numbers = {INT64_MAX, INT64_MAX}};
    return prepare_by_bank(run, &quota);
}

/* MEMBER or MEMBER:WEIGHT */
static bool add_member(struct cr_script_run *run, struct cr_script_word word,
                       struct cr_genesis_group *group)
{
    struct cr_hash id;
    uint64_t weight = 1;
    if (!cr_run_number(run, cr_script_split(&word, ':'), 0, &weight) ||
        !cr_run_party(run, word, WITH_KEY, &id))
        return false;
    if (weight > UINT32_MAX) return cr_run_refuse(run, "a weight must be below 2^32");
    uint8_t *member = group->members + (size_t)group->count++ * CR_MEMBER_BYTES;
    memcpy(member, id.bytes, sizeof id.bytes);
    cr_store_le(member + sizeof id.bytes, weight, 4);
    group->threshold += weight;
    return true;
}

static int compare_members(const void *a, const void *b)
{
    return memcmp(a, b, CR_HASH_BYTES);
}

bool cr_run_group(struct cr_script_run *run, const struct cr_statement *statement)
{
    _Static_assert(CR_STATEMENT_WORDS_MAX == 1 + CR_GROUP_MEMBERS_MAX, "the members fit");
    struct cr_genesis_group group = {0};
    if (!cr_run_begin_party(run, statement->words[0])) return false;
    for (uint32_t i = 1; i < statement->words_count; i++)
        if (!add_member(run, statement->words[i], &group)) return false;
    if (!cr_run_number(run, statement->options[CR_SCRIPT_THRESHOLD], 0, &group.threshold))
        return false;
    qsort(group.members, group.count, CR_MEMBER_BYTES, compare_members);
    cr_store_le(group.salt, run->parties_count, 4);
    const struct cr_op op = cr_groups_op_of(&group);
    const struct cr_hash id = cr_groups_id(&op);
    return prepare_by_bank(run, &op) && add_party(run, statement, CR_PARTY_GROUP, &id);
}

bool cr_run_wait(struct cr_script_run *run, const struct cr_statement *statement)
{
    uint64_t ms = 0;
    if (!cr_run_number(run, statement->words[0], 1000, &ms)) return false;
    if (cr_sandbox_time_ms(run->sandbox) - cr_sandbox_start_ms(run->sandbox) + ms >
        WAIT_YEARS_MAX * CR_YEAR_MS)
        return cr_run_refuse(run, "a script waits for at most %d years", WAIT_YEARS_MAX);
    if (statement->kind == CR_STATEMENT_PAUSE)
        cr_sandbox_pause(run->sandbox, ms);
    else
        cr_sandbox_wait(run->sandbox, ms);
    return true;
}

/* ---- operations ---- */

static bool read_value(struct cr_script_run *run, struct cr_script_word word, struct cr_op *op)
{
    if (!cr_run_value(run, word, &run->values[0])) return false;
    op->value_bytes = (uint32_t)run->values[0].count;
    op->value = op->value_bytes > 0 || op->type == CR_OP_PUT ? run->values[0].bytes : NULL;
    return true;
}

/* The options that DEPLOY, CALL and UPGRADE have, and the input. */
static bool read_run(struct cr_script_run *run, const struct cr_statement *statement,
                     struct cr_script_word input, struct cr_op *op)
{
    const struct cr_script_word *options = statement->options;
    op->fuel = CR_FUEL_MAX;
    if (!cr_run_number(run, options[CR_SCRIPT_FUEL], 0, &op->fuel)) return false;
    if (op->fuel > CR_FUEL_MAX) return cr_run_refuse(run, "--fuel is at most %d", CR_FUEL_MAX);
    return cr_run_number(run, options[CR_SCRIPT_PAY], 0, &op->amount) &&
           cr_run_number(run, options[CR_SCRIPT_NOTICE], 1000, &op->numbers[0]) &&
           (options[CR_SCRIPT_OWNER].text == NULL ||
            cr_run_party(run, options[CR_SCRIPT_OWNER], CR_PARTY_ANY, &op->owner)) &&
           read_value(run, input, op);
}

static bool send(struct cr_script_run *run, const struct cr_statement *statement,
                 const struct cr_op *op)
{
    struct cr_hash sender;
    if (!cr_run_party(run, statement->sender, SENDERS, &sender)) return false;
    cr_sandbox_send(run->sandbox, &sender, op, &run->outcome);
    return run->outcome.result != CR_RESULT_MALFORMED ||
           cr_run_refuse(run, "it does not fit a group's proposal of %d bytes",
                         CR_PROPOSAL_BYTES_MAX);
}

bool cr_run_put(struct cr_script_run *run, const struct cr_statement *statement)
{
    struct cr_script_value *key = &run->values[1];
    if (!cr_run_value(run, statement->words[0], key)) return false;
    if (key->count == 0 || key->count > CR_STATE_KEY_BYTES_MAX)
        return cr_run_refuse(run, "a key has 1 to %d bytes", CR_STATE_KEY_BYTES_MAX);
    struct cr_op op = {.type = CR_OP_PUT, .key = key->bytes, .key_bytes = (uint32_t)key->count};
    return read_value(run, statement->words[1], &op) && send(run, statement, &op);
}

static bool store_code(struct cr_script_run *run, struct cr_script_word file, struct cr_hash *code)
{
    char path[CR_PATH_BYTES_MAX];
    const bool is_absolute = file.count > 0 && file.text[0] == '/';
    const int length = snprintf(path, sizeof path, "%s%s%.*s", is_absolute ? "" : run->modules,
                                is_absolute ? "" : "/", (int)file.count, file.text);
    size_t count;
    if ((size_t)length >= sizeof path ||
        cr_cli_module_load(path, run->module, &count) != CR_EXIT_OK)
        return cr_run_refuse(run, "cannot load %.*s; build it, or name its folder with --modules",
                             CR_SCRIPT_WORD(file));
    *code = cr_hash_of(run->module, count);
    return prepare_by_bank(
        run,
        &(struct cr_op){.type = CR_OP_CODE, .value = run->module, .value_bytes = (uint32_t)count});
}

bool cr_run_deploy(struct cr_script_run *run, const struct cr_statement *statement)
{
    struct cr_op op = {.type = CR_OP_DEPLOY};
    if (!cr_run_begin_party(run, statement->words[0]) ||
        !cr_run_party(run, statement->sender, SENDERS, &op.owner) ||
        !read_run(run, statement, statement->words[2], &op) ||
        !store_code(run, statement->words[1], &op.other) || !send(run, statement, &op))
        return false;
    struct cr_reader actions = run->outcome.step.actions;
    struct cr_hash caller;
    struct cr_op start;
    if (run->outcome.result == CR_RESULT_OK && cr_action_next(&actions, &caller, &start))
        cr_run_add_party(run, CR_PARTY_CONTRACT, &start.to);
    return true;
}

static bool read_call(struct cr_script_run *run, const struct cr_statement *statement,
                      struct cr_op *op)
{
    const struct cr_script_word function = statement->words[1];
    *op = (struct cr_op){.type = CR_OP_CALL,
                         .key = (const uint8_t *)function.text,
                         .key_bytes = (uint32_t)function.count};
    if (!cr_label_ok(op->key, op->key_bytes)) {
        return cr_run_refuse(
            run, "invalid function %.*s: a name has 1 to 64 letters, digits, _, - and .",
            CR_SCRIPT_WORD(function));
    }
    return cr_run_party(run, statement->words[0], CR_PARTY_CONTRACT, &op->to) &&
           read_run(run, statement, statement->words[2], op);
}

bool cr_run_call(struct cr_script_run *run, const struct cr_statement *statement)
{
    struct cr_op op;
    return read_call(run, statement, &op) && send(run, statement, &op);
}

bool cr_run_query(struct cr_script_run *run, const struct cr_statement *statement)
{
    struct cr_op op;
    if (!read_call(run, statement, &op)) return false;
    cr_sandbox_query(run->sandbox, &op, &run->outcome);
    return true;
}

bool cr_run_upgrade(struct cr_script_run *run, const struct cr_statement *statement)
{
    const struct cr_script_word file = statement->options[CR_SCRIPT_CODE];
    struct cr_op op = {.type = CR_OP_UPGRADE,
                       .numbers = {CR_NUMBER_STAYS},
                       .flags = {statement->options[CR_SCRIPT_FREEZE].text != NULL}};
    return cr_run_party(run, statement->words[0], CR_PARTY_CONTRACT, &op.to) &&
           read_run(run, statement, statement->words[1], &op) &&
           (file.text == NULL || store_code(run, file, &op.other)) && send(run, statement, &op);
}
