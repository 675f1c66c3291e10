/* SPDX-License-Identifier: Apache-2.0 */
/* script_expect.c: the expectations of a script. Values are compared byte for byte. */
#include <string.h>

#include "cli/contract/script_run.h"

static bool unmet(struct cr_script_run *run, const char *what, const char *expected,
                  const char *got)
{
    run->is_unmet = true;
    return cr_run_refuse(run, "expected %s %s, but got %s", what, expected, got);
}

/* The same, with a word of the script as the expected value. */
static bool word_unmet(struct cr_script_run *run, const char *what, struct cr_script_word word,
                       const char *got)
{
    char expected[CR_SHOWN_BYTES];
    const bool has_space = memchr(word.text, ' ', word.count) != NULL;
    (void)snprintf(expected, sizeof expected, has_space ? "\"%.*s\"" : "%.*s",
                   CR_SCRIPT_WORD(word));
    return unmet(run, what, expected, got);
}

static bool number_unmet(struct cr_script_run *run, const char *what, struct cr_script_word word,
                         uint64_t number)
{
    char got[24];
    (void)snprintf(got, sizeof got, "%llu", (unsigned long long)number);
    return word_unmet(run, what, word, got);
}

static bool is_equal(const struct cr_script_value *value, const uint8_t *bytes, size_t count)
{
    return value->count == count && (count == 0 || memcmp(value->bytes, bytes, count) == 0);
}

static bool compare(struct cr_script_run *run, const char *what, struct cr_script_word word,
                    const uint8_t *bytes, size_t count)
{
    struct cr_script_value *value = &run->values[0];
    if (!cr_run_value(run, word, value)) return false;
    if (is_equal(value, bytes, count)) return true;
    char expected[CR_SHOWN_BYTES], got[CR_SHOWN_BYTES];
    cr_run_show(run, value->bytes, value->count, expected);
    if (strcmp(expected, cr_run_show(run, bytes, count, got)) != 0)
        return unmet(run, what, expected, got);
    size_t same = 0; /* Both were cut before their difference. */
    while (same < cr_min(count, value->count) && bytes[same] == value->bytes[same])
        same++;
    (void)snprintf(got, sizeof got, "one that differs after %zu bytes", same);
    return unmet(run, what, expected, got);
}

/* ---- of the last run ---- */

bool cr_expect_result(struct cr_script_run *run, const struct cr_statement *statement)
{
    char got[2 * CR_SHOWN_BYTES];
    return cr_script_word_is(statement->words[0], cr_result_label(run->outcome.result)) ||
           word_unmet(run, "the result", statement->words[0], cr_run_show_result(run, got));
}

bool cr_expect_message(struct cr_script_run *run, const struct cr_statement *statement)
{
    const struct cr_step *step = &run->outcome.step;
    char got[2 * CR_SHOWN_BYTES];
    if (run->outcome.result != CR_RESULT_CONTRACT_FAILED)
        return word_unmet(run, "the message", statement->words[0], cr_run_show_result(run, got));
    return compare(run, "the message", statement->words[0], step->output, step->output_bytes);
}

bool cr_expect_trap(struct cr_script_run *run, const struct cr_statement *statement)
{
    const struct cr_step *step = &run->outcome.step;
    char got[2 * CR_SHOWN_BYTES];
    struct cr_trap trap;
    return (run->outcome.result == CR_RESULT_TRAPPED &&
            cr_trap_decode(step->output, step->output_bytes, &trap) &&
            cr_script_word_is(statement->words[0], cr_trap_label(trap.reason))) ||
           word_unmet(run, "the trap", statement->words[0], cr_run_show_result(run, got));
}

bool cr_expect_output(struct cr_script_run *run, const struct cr_statement *statement)
{
    const struct cr_step *step = &run->outcome.step;
    char got[2 * CR_SHOWN_BYTES];
    if (run->outcome.result != CR_RESULT_OK)
        return word_unmet(run, "the output", statement->words[0], cr_run_show_result(run, got));
    return compare(run, "the output", statement->words[0], step->output, step->output_bytes);
}

/* Goes on to the next event with this name. False: there is none. */
static bool next_event(struct cr_reader *actions, struct cr_script_word name, struct cr_op *out)
{
    struct cr_hash account;
    while (cr_action_next(actions, &account, out)) {
        if (out->type == CR_OP_EVENT && out->key_bytes == name.count &&
            memcmp(out->key, name.text, name.count) == 0)
            return true;
    }
    return false;
}

bool cr_expect_event(struct cr_script_run *run, const struct cr_statement *statement)
{
    const struct cr_script_word name = statement->words[0], data = statement->words[1];
    struct cr_reader actions = run->outcome.step.actions;
    struct cr_op first, event;
    if (!next_event(&actions, name, &first)) return word_unmet(run, "the event", name, "none");
    if (data.text == NULL) return true;
    if (!cr_run_value(run, data, &run->values[0])) return false;
    while (next_event(&actions, name, &event))
        if (is_equal(&run->values[0], event.value, event.value_bytes)) return true;
    return compare(run, "an event with", data, first.value, first.value_bytes);
}

bool cr_expect_no_event(struct cr_script_run *run, const struct cr_statement *statement)
{
    struct cr_reader actions = run->outcome.step.actions;
    struct cr_op event;
    return !next_event(&actions, statement->words[0], &event) ||
           word_unmet(run, "no event", statement->words[0], "one");
}

bool cr_expect_log(struct cr_script_run *run, const struct cr_statement *statement)
{
    const struct cr_sandbox_outcome *outcome = &run->outcome;
    if (!cr_run_value(run, statement->words[0], &run->values[0])) return false;
    for (uint32_t i = 0; i < outcome->logs_count; i++)
        if (is_equal(&run->values[0], outcome->logs[i].bytes, outcome->logs[i].count)) return true;
    return word_unmet(run, "the log", statement->words[0], "no such line");
}

bool cr_expect_fuel(struct cr_script_run *run, const struct cr_statement *statement)
{
    uint64_t most = 0;
    const uint32_t used = run->outcome.step.fuel_used;
    return cr_run_number(run, statement->words[0], 0, &most) &&
           (used <= most || number_unmet(run, "fuel of at most", statement->words[0], used));
}

/* ---- of the state ---- */

/* `record->value` is NULL if there is none. */
static bool find_record(struct cr_script_run *run, const struct cr_statement *statement,
                        struct cr_record *record)
{
    struct cr_script_value *own = &run->values[0];
    struct cr_hash contract;
    if (!cr_run_party(run, statement->words[0], CR_PARTY_CONTRACT, &contract) ||
        !cr_run_value(run, statement->words[1], own))
        return false;
    if (own->count == 0 || own->count > CR_OWN_KEY_BYTES_MAX)
        return cr_run_refuse(run, "a contract's key has 1 to %d bytes", CR_OWN_KEY_BYTES_MAX);
    uint8_t key[CR_STATE_KEY_BYTES_MAX];
    cr_contract_prefix(&contract, key);
    memcpy(key + CR_CONTRACT_PREFIX_BYTES, own->bytes, own->count);
    if (!cr_ledger_find_record(cr_sandbox_state(run->sandbox), key,
                               CR_CONTRACT_PREFIX_BYTES + (uint32_t)own->count, record))
        record->value = NULL;
    return true;
}

bool cr_expect_record(struct cr_script_run *run, const struct cr_statement *statement)
{
    struct cr_record record = {0};
    if (!find_record(run, statement, &record)) return false;
    if (record.value == NULL) return word_unmet(run, "the record", statement->words[1], "none");
    return compare(run, "the value", statement->words[2], record.value, record.value_bytes);
}

bool cr_expect_no_record(struct cr_script_run *run, const struct cr_statement *statement)
{
    struct cr_record record = {0};
    char got[CR_SHOWN_BYTES];
    return find_record(run, statement, &record) &&
           (record.value == NULL ||
            word_unmet(run, "no record", statement->words[1],
                       cr_run_show(run, record.value, record.value_bytes, got)));
}

bool cr_expect_balance(struct cr_script_run *run, const struct cr_statement *statement)
{
    struct cr_hash id;
    struct cr_account account;
    uint64_t balance = 0;
    if (!cr_run_party(run, statement->words[0], CR_PARTY_ANY, &id) ||
        !cr_run_number(run, statement->words[1], 0, &balance))
        return false;
    const bool exists = cr_ledger_find_account(cr_sandbox_state(run->sandbox), &id, &account);
    CR_ASSERT(exists);
    return account.balance == balance ||
           number_unmet(run, "the balance", statement->words[1], account.balance);
}
