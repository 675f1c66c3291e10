/* SPDX-License-Identifier: Apache-2.0 */
/* script_show.c: shows what the statements of a script have done. A contract's bytes never reach
 * the terminal as control characters. */
#include <string.h>

#include "base/text.h"
#include "cli/contract/script_run.h"
#include "ledger/contracts/code.h"
#include "ledger/contracts/runner.h"

enum { HEX_BYTES = 2 * CR_HASH_BYTES };

/* ---- values ---- */

static bool is_visible(const char *text, size_t count)
{
    size_t at = 0;
    for (size_t bytes; at < count && (bytes = cr_text_visible(text + at)) > 0;)
        at += bytes;
    return at == count;
}

/* The party whose id begins the text. */
static const struct cr_party *party_at(const struct cr_script_run *run, const char *text)
{
    for (uint32_t i = 0; i < run->parties_count; i++)
        if (strncmp(text, run->parties[i].hex, HEX_BYTES) == 0) return &run->parties[i];
    return NULL;
}

static const char *quote_for(const char *text)
{
    if (text[0] == '{' || text[0] == '[') return "";
    if (strchr(text, '"') != NULL) return "'";
    return text[0] == 0 || strpbrk(text, " '#") != NULL ? "\"" : "";
}

static void show_text(const struct cr_script_run *run, const char *text, char out[CR_SHOWN_BYTES])
{
    const char *quote = quote_for(text);
    size_t count = (size_t)snprintf(out, CR_SHOWN_BYTES, "%s", quote);
    while (*text != 0 && count + sizeof run->parties[0].name + sizeof "$...'" < CR_SHOWN_BYTES) {
        const struct cr_party *party = party_at(run, text);
        const size_t bytes = party != NULL ? HEX_BYTES : cr_text_visible(text);
        count += (size_t)snprintf(out + count, CR_SHOWN_BYTES - count, "%s%.*s",
                                  party != NULL || *text == '$' ? "$" : "", (int)bytes,
                                  party != NULL ? party->name : text);
        text += bytes;
    }
    (void)snprintf(out + count, CR_SHOWN_BYTES - count, "%s%s", *text != 0 ? "..." : "", quote);
}

const char *cr_run_show(const struct cr_script_run *run, const uint8_t *bytes, size_t count,
                        char out[CR_SHOWN_BYTES])
{
    char text[CR_CALL_BYTES_MAX + 1];
    count = cr_min(count, CR_CALL_BYTES_MAX);
    if (count > 0) memcpy(text, bytes, count);
    text[count] = 0;
    if (is_visible(text, count)) {
        show_text(run, text, out);
        return out;
    }
    char hex[CR_SHOWN_BYTES - sizeof "hex:..."];
    const size_t shown = cr_min(count, (sizeof hex - 1) / 2);
    cr_hex_encode(bytes, shown, hex);
    (void)snprintf(out, CR_SHOWN_BYTES, "hex:%s%s", hex, shown < count ? "..." : "");
    return out;
}

static const char *show_id(const struct cr_script_run *run, const struct cr_hash *id,
                           char out[CR_SHOWN_BYTES])
{
    char hex[HEX_BYTES + 1];
    cr_hex_encode(id->bytes, sizeof id->bytes, hex);
    show_text(run, hex, out);
    return out;
}

/* ---- results ---- */

static void show_trap(struct cr_script_run *run, const struct cr_trap *trap, char *out, size_t room)
{
    const uint32_t count = cr_code_read(cr_sandbox_state(run->sandbox), &trap->code, run->module);
    uint32_t name_bytes = 0;
    const uint8_t *name = cr_wasm_function_name(run->module, count, trap->function, &name_bytes);
    char place[CR_SHOWN_BYTES] = "outside of a function";
    if (name != NULL)
        (void)snprintf(place, sizeof place, "in %.*s", (int)cr_min(name_bytes, 200), name);
    else if (trap->function != UINT32_MAX)
        (void)snprintf(place, sizeof place, "in function %u", trap->function);
    cr_text_make_visible(place);
    (void)snprintf(out, room, "trapped: %s %s: %s", cr_trap_label(trap->reason), place,
                   cr_trap_text(trap->reason));
}

const char *cr_run_show_result(struct cr_script_run *run, char out[2 * CR_SHOWN_BYTES])
{
    enum { ROOM = 2 * CR_SHOWN_BYTES };
    const enum cr_result result = run->outcome.result;
    const struct cr_step *step = &run->outcome.step;
    char message[CR_SHOWN_BYTES];
    struct cr_trap trap;
    if (result == CR_RESULT_OK)
        (void)snprintf(out, ROOM, "ok");
    else if (result == CR_RESULT_TRAPPED && cr_trap_decode(step->output, step->output_bytes, &trap))
        show_trap(run, &trap, out, ROOM);
    else {
        (void)snprintf(out, ROOM, "%s: %s", cr_result_label(result),
                       result == CR_RESULT_CONTRACT_FAILED
                           ? cr_run_show(run, step->output, step->output_bytes, message)
                           : cr_result_text(result));
    }
    return out;
}

static void print_action(const struct cr_script_run *run, const struct cr_hash *account,
                         const struct cr_op *action)
{
    char who[CR_SHOWN_BYTES], to[CR_SHOWN_BYTES], key[CR_SHOWN_BYTES], value[CR_SHOWN_BYTES];
    show_id(run, &action->to, to);
    cr_run_show(run, action->key, action->key_bytes, key);
    cr_run_show(run, action->value, action->value_bytes, value);
    printf("        %s: ", show_id(run, account, who));
    if (action->type == CR_OP_START)
        printf("start %s %s\n", to, key);
    else if (action->type == CR_OP_TRANSFER)
        printf("transfer %s %llu\n", to, (unsigned long long)action->amount);
    else if (action->type == CR_OP_DELETE)
        printf("delete %s\n", key);
    else
        printf("%s %s %s\n", action->type == CR_OP_PUT ? "put" : "event", key, value);
}

void cr_run_print(struct cr_script_run *run, uint32_t line, const struct cr_statement *statement,
                  bool with_actions)
{
    const struct cr_sandbox_outcome *outcome = &run->outcome;
    char head[96], text[2 * CR_SHOWN_BYTES];
    (void)snprintf(head, sizeof head, "%.*s", CR_SCRIPT_WORD(statement->head));
    for (char *tab = head; (tab = strchr(tab, '\t')) != NULL;)
        *tab = ' ';
    cr_text_make_visible(head);
    printf("%4u  %-38s %8u fuel  %s\n", line, head, outcome->step.fuel_used,
           cr_run_show_result(run, text));
    for (uint32_t i = 0; i < outcome->logs_count; i++)
        printf("        log %s\n",
               cr_run_show(run, outcome->logs[i].bytes, outcome->logs[i].count, text));
    if (!with_actions || outcome->result != CR_RESULT_OK) return;
    struct cr_reader actions = outcome->step.actions;
    struct cr_hash account;
    struct cr_op action;
    while (cr_action_next(&actions, &account, &action))
        if (!cr_hash_is_zero(&account)) print_action(run, &account, &action); /* zero: a query */
    if (outcome->step.output_bytes > 0)
        printf("        output %s\n",
               cr_run_show(run, outcome->step.output, outcome->step.output_bytes, text));
}
