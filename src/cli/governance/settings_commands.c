/* SPDX-License-Identifier: Apache-2.0 */
/* creto settings show, creto settings set, creto decider set */
#include <inttypes.h>
#include <string.h>

#include "cli/account_word.h"
#include "cli/assignments.h"
#include "cli/query/query.h"
#include "cli/shell.h"
#include "cli/tx/tx.h"
#include "config/quantity.h"
#include "ledger/governance/settings.h"
#include "os/protocol.h"

/* ---- the list ---- */

static const char *account_of(const json_t *json, const char *name)
{
    const char *text = cr_network_account_word(cr_client_text(json, name));
    return text[0] != 0 ? text : "nobody";
}

static void print_account(const json_t *answer, const char *name)
{
    const char *now = account_of(answer, name);
    const char *next = account_of(json_object_get(answer, "next"), name);
    printf("%-11s %s\n", name, now);
    if (strcmp(now, next) != 0) printf("%-11s %s\n", " next epoch", next);
}

static void print_takeover(const json_t *answer)
{
    const json_t *takeover = json_object_get(answer, "takeover");
    if (!json_is_object(takeover)) return;
    printf("\nThe validators replace the decider by %s %s.\nThe present one can object: %s decider "
           "set %s\n",
           account_of(takeover, "decider"), cr_network_from(takeover, "epoch", "from_ms").text,
           cr_shell_program(), account_of(answer, "decider"));
}

/* Protocol 2 still answers to the names that it has replaced by times. */
static bool is_replaced(const json_t *values, const char *name)
{
    const struct cr_setting *setting = cr_setting_named(name);
    return setting != NULL && setting->successor != 0 &&
           json_object_get(values, cr_setting_find(setting->successor)->name) != NULL;
}

static void print_settings(const json_t *answer)
{
    const json_t *next = json_object_get(json_object_get(answer, "next"), "settings");
    json_t *running = json_object_get(answer, "settings"), *value;
    const char *name;
    printf("%-11s %" PRIu64 "\n", "epoch", cr_client_number(answer, "epoch"));
    print_account(answer, "decider");
    print_account(answer, "registrar");
    print_takeover(answer);
    printf("\n%-18s %20s %20s\n", "setting", "now", "next epoch");
    json_object_foreach(running, name, value)
    {
        if (!cr_name_ok(name) || is_replaced(running, name)) continue;
        const bool changes = !json_equal(value, json_object_get(next, name));
        const uint64_t unit_us = cr_quantity_unit_of(name);
        char text[CR_QUANTITY_BYTES];
        printf("%-18s %20" PRIu64, name, cr_client_number(running, name));
        if (changes) printf(" %20" PRIu64, cr_client_number(next, name));
        if (unit_us > 0)
            printf("  (%s", cr_quantity_text(cr_client_number(running, name), unit_us, text));
        if (unit_us > 0 && changes)
            printf(", then %s", cr_quantity_text(cr_client_number(next, name), unit_us, text));
        puts(unit_us > 0 ? ")" : "");
    }
}

/* The shape of the answer does not name the settings. But every protocol with settings has
 * token_decimals, and a later one only adds some. */
static bool is_complete(const json_t *answer)
{
    const json_t *running = json_object_get(answer, "settings");
    const json_t *next = json_object_get(json_object_get(answer, "next"), "settings");
    return json_object_get(running, "token_decimals") != NULL &&
           json_object_size(running) <= json_object_size(next);
}

static int run_settings(const struct cr_command *command, int words, char **word)
{
    static struct cr_query query;
    json_t *answer;
    int code = cr_cli_open_query(command, words, word, &query, NULL, 0);
    if (code >= 0) return code;
    code = cr_cli_get_json(&query.urls, "/v1/settings", &answer);
    if (code != CR_EXIT_OK) return code;
    if (!is_complete(answer))
        code = cr_cli_fail(CR_EXIT_UNKNOWN, "the node's answer lacks a setting; ask another node");
    else if (query.json)
        cr_cli_print_json(json_incref(answer));
    else
        print_settings(answer);
    json_decref(answer);
    return code;
}

/* ---- changing settings ---- */

/* The result bad-setting does not say what is wrong, so the command checks what it can. */
static int check_bounds(json_t *values, uint32_t protocol)
{
    const char *name;
    json_t *value;
    json_object_foreach(values, name, value)
    {
        const struct cr_setting *setting = cr_setting_named(name);
        if (setting == NULL) {
            return cr_cli_fail(CR_EXIT_USAGE,
                               "'%s' is not a setting that can change; see: %s settings show", name,
                               cr_shell_program());
        }
        if (cr_setting_allows(setting, protocol, cr_client_number(values, name))) continue;
        char least[CR_QUANTITY_BYTES], most[CR_QUANTITY_BYTES];
        return cr_cli_fail(
            CR_EXIT_USAGE, "%s is out of range; it must be %s to %s", name,
            cr_quantity_text(setting->least, cr_quantity_unit_of(name), least),
            cr_quantity_text(cr_setting_most(setting, protocol), cr_quantity_unit_of(name), most));
    }
    return CR_EXIT_OK;
}

static void copy_values(const json_t *values, struct cr_settings *out)
{
    const struct cr_setting *setting;
    for (uint32_t i = 0; (setting = cr_setting_at(i)) != NULL; i++) {
        if (json_object_get(values, setting->name) != NULL && !is_replaced(values, setting->name))
            cr_setting_set(out, setting, cr_client_number(values, setting->name));
    }
}

static int check_known(const struct cr_settings *running, const json_t *values)
{
    const struct cr_setting *setting;
    for (uint32_t i = 0; (setting = cr_setting_at(i)) != NULL; i++) {
        if (json_object_get(values, setting->name) == NULL || cr_settings_know(running, setting))
            continue;
        return cr_cli_fail(CR_EXIT_USAGE, "%s needs protocol %u; see: %s protocol show",
                           setting->name, setting->since, cr_shell_program());
    }
    return CR_EXIT_OK;
}

/* The two exclude each other, and scripts for the draft do not know `open_joining`. */
static void close_joining_for_admission(json_t *values, struct cr_settings *next)
{
    if (!next->admission || !next->open_joining || json_object_get(values, "admission") == NULL ||
        json_object_get(values, "open_joining") != NULL)
        return;
    next->open_joining = 0;
    json_object_set_new(values, "open_joining", json_integer(0));
    (void)cr_cli_fail(
        CR_EXIT_OK, "admission=1 also sets open_joining=0: new validators then need an invitation");
}

static void warn_of_much_fuel(const json_t *values)
{
    enum { BUSY_FUEL = 200 * 1000 * 1000 }; /* the slowest code takes about 5 ns for a unit */
    if (cr_client_number(values, "fuel_per_second") < BUSY_FUEL) return;
    (void)cr_cli_fail(CR_EXIT_OK,
                      "warning: from fuel_per_second=%d on, one caller can keep every node "
                      "busy, and delay all transactions until an epoch ends with a "
                      "lower setting",
                      BUSY_FUEL);
}

static int check_together(json_t *values, struct cr_urls *urls)
{
    json_t *answer = NULL;
    uint32_t protocol; /* the setting of this name may be a choice that still waits */
    int code = cr_cli_running_protocol(urls, &protocol);
    if (code == CR_EXIT_OK) code = check_bounds(values, protocol);
    if (code == CR_EXIT_OK) code = cr_cli_get_json(urls, "/v1/settings", &answer);
    if (code != CR_EXIT_OK) return code;
    struct cr_settings running = {.rules = protocol};
    struct cr_settings next = running;
    copy_values(json_object_get(answer, "settings"), &running);
    copy_values(json_object_get(json_object_get(answer, "next"), "settings"), &next);
    copy_values(values, &next);
    close_joining_for_admission(values, &next);
    warn_of_much_fuel(values);
    cr_cli_warn_of_idle_delay(cr_client_number(values, "idle_delay_us"));
    json_decref(answer);
    if (json_object_get(values, "protocol") != NULL &&
        next.protocol == cr_protocol_after(protocol)) {
        (void)cr_cli_fail(
            CR_EXIT_OK,
            "warning: each member and standby whose binary does not support this protocol stops "
            "when the protocol begins, which can be within seconds; 'creto doctor --api URL,URL' "
            "shows their versions");
    }
    const char *conflict = cr_settings_conflict(&running, &next);
    return conflict == NULL ? check_known(&running, values)
                            : cr_cli_fail(CR_EXIT_USAGE, "%s", conflict);
}

static json_t *make_settings(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    json_t *values = cr_assignments_read(words);
    *code = values != NULL ? check_bounds(values, cr_newest_protocol()) : CR_EXIT_USAGE;
    if (*code == CR_EXIT_OK) *code = check_together(values, urls);
    if (*code == CR_EXIT_OK) return json_pack("{s:s,s:o}", "op", "settings", "settings", values);
    json_decref(values);
    return NULL;
}

static int run_settings_set(const struct cr_command *command, int words, char **word)
{
    const struct cr_tx_command own = {.make = make_settings};
    return cr_tx_submit_with(command, words, word, &own);
}

/* ---- changing who decides ---- */

static const char *registrar;

static int add_account(json_t *op, const char *name, const char *word)
{
    char text[2 * CR_HASH_BYTES + 1];
    const int code = cr_cli_account_hex(word, text);
    json_object_set_new(op, name, json_string(text));
    return code;
}

static json_t *make_decider(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    (void)urls;
    json_t *op = json_pack("{s:s}", "op", "decider");
    *code = add_account(op, "account", words->list[0]);
    if (*code == CR_EXIT_OK && registrar != NULL) *code = add_account(op, "registrar", registrar);
    if (*code == CR_EXIT_OK) return op;
    json_decref(op);
    return NULL;
}

static int run_decider_set(const struct cr_command *command, int words, char **word)
{
    const struct cr_option option = CR_OPT_TEXT(
        "registrar", "ACCOUNT", &registrar,
        "assigns quotas and prefixes; default: unchanged, or the new decider if it was the old");
    const struct cr_tx_command own = {.options = &option, .options_count = 1, .make = make_decider};
    return cr_tx_submit_with(command, words, word, &own);
}

const struct cr_command cr_settings_commands[] = {
    {"settings set", "NAME=VALUE...", run_settings_set,
     "As the decider, change settings from the next epoch on",
     "  $ creto settings set epoch_ms=10m tx_ttl_max=30000 --key decider.key\n", NULL},
    {"settings show", "", run_settings,
     "Show who decides, and the settings now and in the next epoch",
     "  $ creto settings show --api http://127.0.0.1:7080\n", "settings"},
    {"decider set", "ACCOUNT", run_decider_set, "Set the decider from the next epoch on",
     "  $ creto decider set validators --key decider.key\n\n"
     "If the decider is lost, the validators can appoint a new one with --as validators.\n"
     "Such a takeover takes effect after the time in the setting takeover_ms.\n",
     NULL},
    {0},
};
