/* SPDX-License-Identifier: Apache-2.0 */
/* script_words.c: what the names, numbers and variables of a script stand for. */
#include <stdarg.h>
#include <string.h>

#include "cli/contract/script_run.h"
#include "config/quantity.h"

bool cr_run_refuse(struct cr_script_run *run, const char *format, ...)
{
    va_list list;
    va_start(list, format);
    (void)vsnprintf(run->why, sizeof run->why, format, list);
    va_end(list);
    return false;
}

static const struct cr_party *find_party(const struct cr_script_run *run,
                                         struct cr_script_word name)
{
    for (uint32_t i = 0; i < run->parties_count; i++)
        if (cr_script_word_is(name, run->parties[i].name)) return &run->parties[i];
    return NULL;
}

static bool is_time(struct cr_script_word name)
{
    return cr_script_word_is(name, "now") || cr_script_word_is(name, "start");
}

bool cr_run_begin_party(struct cr_script_run *run, struct cr_script_word name)
{
    if (!cr_script_is_name(name)) {
        return cr_run_refuse(run,
                             "invalid name \"%.*s\": use a letter, and then up to 63 letters, "
                             "digits and _",
                             CR_SCRIPT_WORD(name));
    }
    if (find_party(run, name) != NULL || is_time(name))
        return cr_run_refuse(run, "the name %.*s is taken", CR_SCRIPT_WORD(name));
    if (run->parties_count == CR_PARTIES_MAX)
        return cr_run_refuse(run, "a script has at most %d names; split it", CR_PARTIES_MAX);
    struct cr_party *party = &run->parties[run->parties_count];
    (void)snprintf(party->name, sizeof party->name, "%.*s", CR_SCRIPT_WORD(name));
    return true;
}

void cr_run_add_party(struct cr_script_run *run, enum cr_party_kind kind, const struct cr_hash *id)
{
    struct cr_party *party = &run->parties[run->parties_count++];
    party->kind = kind;
    party->id = *id;
    cr_hex_encode(id->bytes, sizeof id->bytes, party->hex);
}

static const char *name_kind(enum cr_party_kind kind)
{
    if (kind == CR_PARTY_ACCOUNT) return "an account";
    if (kind == CR_PARTY_ORGANISATION) return "an organisation";
    return kind == CR_PARTY_GROUP ? "a group" : "a contract";
}

bool cr_run_party(struct cr_script_run *run, struct cr_script_word name, uint32_t kinds,
                  struct cr_hash *id)
{
    const struct cr_party *party = find_party(run, name);
    if (party == NULL) {
        return cr_run_refuse(run,
                             "unknown name \"%.*s\"; an earlier account, organisation, group or "
                             "deploy must give it",
                             CR_SCRIPT_WORD(name));
    }
    const enum cr_party_kind first = (enum cr_party_kind)(kinds & -kinds);
    if ((party->kind & kinds) == 0)
        return cr_run_refuse(run, "%s is %s; name %s here", party->name, name_kind(party->kind),
                             name_kind(first));
    *id = party->id;
    return true;
}

bool cr_run_number(struct cr_script_run *run, struct cr_script_word word, uint64_t unit_us,
                   uint64_t *out)
{
    return word.text == NULL || cr_quantity_read(word.text, word.count, unit_us, out) ||
           cr_run_refuse(run, "\"%.*s\" is not %s", CR_SCRIPT_WORD(word),
                         cr_quantity_form(unit_us));
}

/* ---- variables ---- */

static bool write_variable(struct cr_script_run *run, struct cr_script_word name,
                           char out[CR_SCRIPT_VARIABLE_BYTES])
{
    struct cr_script_word base = name;
    const struct cr_script_word later = cr_script_split(&base, '+');
    if (is_time(base)) {
        uint64_t ms = 0;
        if (!cr_run_number(run, later, 1000, &ms)) return false;
        ms += cr_script_word_is(base, "now") ? cr_sandbox_time_ms(run->sandbox)
                                             : cr_sandbox_start_ms(run->sandbox);
        (void)snprintf(out, CR_SCRIPT_VARIABLE_BYTES, "%llu", (unsigned long long)ms);
        return true;
    }
    base = name;
    const bool is_code = cr_script_word_is(cr_script_split(&base, '.'), "code");
    struct cr_hash id;
    struct cr_contract contract;
    if (!cr_run_party(run, is_code ? base : name, is_code ? CR_PARTY_CONTRACT : CR_PARTY_ANY, &id))
        return false;
    if (is_code && cr_contracts_find(cr_sandbox_state(run->sandbox), &id, &contract))
        id = contract.code;
    cr_hex_encode(id.bytes, sizeof id.bytes, out);
    return true;
}

static bool lookup(void *context, struct cr_script_word name, char out[CR_SCRIPT_VARIABLE_BYTES],
                   char why[CR_JSON_WHY_BYTES])
{
    struct cr_script_run *run = context;
    return write_variable(run, name, out) || cr_json_refuse(why, "%s", run->why);
}

bool cr_run_value(struct cr_script_run *run, struct cr_script_word word,
                  struct cr_script_value *out)
{
    char why[CR_JSON_WHY_BYTES];
    return cr_script_expand(word, lookup, run, out, why) || cr_run_refuse(run, "%s", why);
}
