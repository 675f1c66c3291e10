/* SPDX-License-Identifier: Apache-2.0 */
/* creto settings, creto settings set, creto decider set */
#include <inttypes.h>
#include <string.h>

#include "cli/account_word.h"
#include "cli/assignments.h"
#include "cli/query/query.h"
#include "cli/shell.h"
#include "cli/tx/tx.h"
#include "ledger/governance/settings.h"

/* ---- the list ---- */

static const char *account_of(const json_t *json, const char *name)
{
    const struct cr_hash validators = cr_validators_group();
    char id[2 * CR_HASH_BYTES + 1];
    const char *text = cr_client_text(json, name);
    cr_hex_encode(validators.bytes, CR_HASH_BYTES, id);
    if (strcmp(text, id) == 0) return CR_VALIDATORS_GROUP_NAME;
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
    char when[CR_CLI_TIME_BYTES];
    if (!json_is_object(takeover)) return;
    (void)cr_cli_time(cr_client_number(takeover, "from_ms"), when);
    printf("\nFrom epoch %" PRIu64 " on%s%s, the validators replace the decider by %s.\n"
           "The present one can object: %s decider set %s\n",
           cr_client_number(takeover, "epoch"), when[0] != 0 ? ", not before " : "", when,
           account_of(takeover, "decider"), cr_shell_program(), account_of(answer, "decider"));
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
        if (is_replaced(running, name)) continue;
        printf("%-18s %20" PRIu64, name, cr_client_number(running, name));
        if (!json_equal(value, json_object_get(next, name)))
            printf(" %20" PRIu64, cr_client_number(next, name));
        putchar('\n');
    }
}

int cr_cli_settings(const struct cr_command *command, int words, char **word)
{
    static struct cr_query query;
    const int code = cr_cli_open_query(command, words, word, &query, NULL, 0, 0);
    return code >= 0 ? code : cr_cli_show(&query.urls, "/v1/settings", query.json, print_settings);
}

/* ---- changing settings ---- */

/* The result bad-setting does not say what is wrong, so the command checks what it can. */
static int check_bounds(json_t *values)
{
    const char *name;
    json_t *value;
    json_object_foreach(values, name, value)
    {
        const struct cr_setting *setting = cr_setting_named(name);
        if (setting == NULL) {
            return cr_cli_fail(CR_EXIT_USAGE,
                               "'%s' is not a setting that can change; see: %s settings", name,
                               cr_shell_program());
        }
        if (cr_setting_allows(setting, cr_client_number(values, name))) continue;
        return cr_cli_fail(CR_EXIT_USAGE, "%s is out of range; it must be %" PRIu64 " to %" PRIu64,
                           name, setting->least, setting->most);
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
        return cr_cli_fail(CR_EXIT_USAGE, "%s needs protocol %u; see: %s protocol", setting->name,
                           setting->since, cr_shell_program());
    }
    return CR_EXIT_OK;
}

static int check_together(const json_t *values, struct cr_urls *urls)
{
    json_t *answer = NULL;
    const int code = cr_cli_get_json(urls, "/v1/settings", &answer);
    if (code != CR_EXIT_OK) return code;
    struct cr_settings running = {
        .rules = cr_client_number(json_object_get(answer, "settings"), "protocol")};
    struct cr_settings next = running;
    copy_values(json_object_get(answer, "settings"), &running);
    copy_values(json_object_get(json_object_get(answer, "next"), "settings"), &next);
    copy_values(values, &next);
    json_decref(answer);
    const char *conflict = cr_settings_conflict(&running, &next);
    return conflict == NULL ? check_known(&running, values)
                            : cr_cli_fail(CR_EXIT_USAGE, "%s", conflict);
}

static json_t *make_settings(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    json_t *values = cr_assignments_read(words);
    *code = values != NULL ? check_bounds(values) : CR_EXIT_USAGE;
    if (*code == CR_EXIT_OK) *code = check_together(values, urls);
    if (*code == CR_EXIT_OK) return json_pack("{s:s,s:o}", "op", "settings", "settings", values);
    json_decref(values);
    return NULL;
}

int cr_cli_settings_set(const struct cr_command *command, int words, char **word)
{
    const struct cr_tx_command own = {
        .words_least = 1, .words_most = CR_WORDS_MAX, .make = make_settings};
    return cr_tx_submit_with(command, words, word, &own);
}

/* ---- changing who decides ---- */

static const char *registrar;

static int add_account(json_t *op, const char *name, const char *word)
{
    char text[2 * CR_HASH_BYTES + 1];
    struct cr_hash id;
    const int code = cr_cli_account_of(word, &id);
    if (code != CR_EXIT_OK) return code;
    cr_hex_encode(id.bytes, CR_HASH_BYTES, text);
    json_object_set_new(op, name, json_string(text));
    return CR_EXIT_OK;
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

int cr_cli_decider_set(const struct cr_command *command, int words, char **word)
{
    const struct cr_option option = {
        .name = "registrar",
        .kind = CR_OPTION_TEXT,
        .value = "ACCOUNT",
        .out = &registrar,
        .meaning = "gives quotas and prefixes; default: it stays, or follows if it is the decider"};
    const struct cr_tx_command own = {.words_least = 1,
                                      .words_most = 1,
                                      .options = &option,
                                      .options_count = 1,
                                      .make = make_decider};
    return cr_tx_submit_with(command, words, word, &own);
}
