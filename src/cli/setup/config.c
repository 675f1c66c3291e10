/* SPDX-License-Identifier: Apache-2.0 */
/* creto config check|show|explain, creto start */
#include <errno.h>
#include <inttypes.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/cli.h"
#include "cli/passphrase.h"
#include "cli/setup/saved_protocol.h"
#include "cli/shell.h"
#include "config/genesis/genesis_file.h"
#include "node/mounts.h"
#include "node/start_check.h"
#include "os/report.h"
#include "store/keys/key_folder.h"
#include "wire/features.h"

struct home_flags {
    const char *home;
    bool json, expects_disks;
    struct cr_words *sets;
};

/* `name_bytes` includes the equals sign. */
static bool is_set_later(const struct cr_words *sets, uint32_t index, size_t name_bytes)
{
    for (uint32_t i = index + 1; i < sets->count; i++)
        if (strncmp(sets->list[i], sets->list[index], name_bytes) == 0) return true;
    return false;
}

/* With --late-disks, a path that cannot be reached is not a mistake in the configuration. */
static bool is_late(const char *path, int mode)
{
    if (access(path, mode) == 0) return false;
    (void)cr_cli_fail(CR_EXIT_IO, "%s: %s; is its disk mounted?", path, strerror(errno));
    return true;
}

static bool has_late_path(const struct cr_config *config)
{
    char key[CR_PATH_BYTES_MAX], data[CR_PATH_BYTES_MAX];
    memcpy(data, config->data, sizeof data);
    return is_late(config->genesis, F_OK) || is_late(dirname(data), X_OK) ||
           (cr_path_join(key, config->keys, "consensus.key") && is_late(key, F_OK));
}

/* Reads the flags and loads the configuration; -1: go on. */
static int load(const struct cr_command *command, int words, char **word, struct home_flags *flags,
                struct cr_config *config)
{
    char home[CR_PATH_BYTES_MAX];
    const bool starts = strcmp(command->name, "start") == 0; /* its output is its log */
    const struct cr_option json = CR_OPT_JSON(&flags->json);
    const struct cr_option late_disks = CR_OPT_SWITCH(
        "late-disks", &flags->expects_disks,
        "exit with code 74 instead of 2 if a folder, the genesis or the key is missing");
    const struct cr_option list[] = {
        CR_OPT_HOME(&flags->home),
        CR_OPT_LIST("set", "KEY=VALUE", flags->sets,
                    "override one configuration value, as section.key=value"),
        CR_OPT_KEPT_PASSPHRASE,
        starts ? late_disks : json,
    };
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), NULL);
    if (code >= 0) return code;
    if (flags->expects_disks && cr_cli_home(flags->home, home) && is_late(home, X_OK))
        return CR_EXIT_IO;
    code = cr_cli_config_load(flags->home, config);
    if (code != CR_EXIT_OK) return code;
    struct cr_config_failure failure;
    for (uint32_t i = 0; i < flags->sets->count; i++) {
        const char *text = flags->sets->list[i], *equals = strchr(text, '=');
        char name[2 * CR_CONFIG_NAME_BYTES];
        if (equals == NULL || (size_t)(equals - text) >= sizeof name) {
            return cr_cli_fail(CR_EXIT_USAGE, "--set: '%s' is not section.key=value", text);
        }
        memcpy(name, text, (size_t)(equals - text));
        name[equals - text] = 0;
        if (is_set_later(flags->sets, i, strlen(name) + 1)) {
            (void)cr_cli_fail(
                CR_EXIT_OK, "warning: --set %s is given more than once; only the last value counts",
                name);
        }
        if (cr_config_set(config, name, equals + 1, &failure) != CR_OK) {
            return cr_cli_fail(CR_EXIT_USAGE, "%s", failure.text);
        }
    }
    if (!starts && flags->home == NULL) return -1; /* without a folder, defaults apply */
    code = cr_cli_find_home(config->home, starts ? CR_EXIT_USAGE : CR_EXIT_NOT_FOUND);
    return code == CR_EXIT_OK ? -1 : code;
}

static int run_start(const struct cr_command *command, int words, char **word)
{
    static struct cr_words sets;
    static struct cr_config config;
    struct home_flags flags = {.sets = &sets};
    const int code = load(command, words, word, &flags, &config);
    if (code >= 0) return code;
    struct cr_config_failure failure;
    char quoted[900];
    if (!cr_mounts_check(&config, &failure)) {
        cr_report(CR_LOG_LEVEL_ERROR, "node", "failed", "what=storage text=%s",
                  cr_report_quote(failure.text, quoted, sizeof quoted));
        return CR_EXIT_IO;
    }
    if (flags.expects_disks && has_late_path(&config)) return CR_EXIT_IO;
    cr_mounts_remember(&config);
    return cr_passphrase_keep() ? cr_node_run(&config) : CR_EXIT_USAGE;
}

/* ---- check ---- */

/* The validator of the genesis whose key was rotated in this folder; NULL: none. */
static const struct cr_genesis_validator *find_rotated(const struct cr_config *config,
                                                       const struct cr_genesis *genesis)
{
    const struct cr_key_folder keys = {&cr_files_system, config->keys};
    char path[CR_KEY_PATH_BYTES];
    for (uint32_t i = 0; i < genesis->validators_count; i++) {
        const struct cr_hash account = cr_public_key_account(&genesis->validators[i].consensus_key);
        if (cr_key_folder_find_old(&keys, &account, path)) return &genesis->validators[i];
    }
    return NULL;
}

static bool knows_later_epochs(const struct cr_config *config)
{
    char path[CR_PATH_BYTES_MAX];
    return (cr_path_join(path, config->data, "epochs") && access(path, F_OK) == 0) ||
           (cr_path_join(path, config->home, "epochs.json") && access(path, F_OK) == 0);
}

/* Finds this validator in the genesis by its key, and its address there ("": none). Every peer.NAME
 * must be the name of another validator. */
static int check_genesis(const struct cr_config *config, const struct cr_public_key *consensus,
                         const struct cr_public_key *transport, const struct cr_genesis *genesis,
                         const char **address)
{
    const struct cr_genesis_validator *own = NULL;
    for (uint32_t i = 0; i < genesis->validators_count; i++) {
        if (cr_public_key_equal(&genesis->validators[i].consensus_key, consensus))
            own = &genesis->validators[i];
    }
    const struct cr_genesis_validator *first = own != NULL ? own : find_rotated(config, genesis);
    *address = first != NULL ? first->address : "";
    if (own == NULL && first != NULL) return CR_EXIT_OK;
    const bool may_change = cr_protocol_has(genesis->protocol, CR_FEATURE_KEY_ROTATION);
    const bool may_join = may_change || cr_genesis_is_open(genesis);
    if (own == NULL && may_join && config->p2p_listen[0] == 0 && !knows_later_epochs(config)) {
        return cr_cli_fail(
            CR_EXIT_USAGE,
            "this validator joins a running chain: set p2p.listen to the UDP address where the "
            "others will reach it, such as 0.0.0.0:7000");
    }
    if (own == NULL && may_join) return CR_EXIT_OK;
    if (own == NULL) {
        return cr_cli_fail(CR_EXIT_USAGE, "%s/consensus.key is not a validator of %s", config->keys,
                           config->genesis);
    }
    if (!cr_public_key_equal(&own->transport_key, transport)) {
        const bool may_be_right = may_change && knows_later_epochs(config);
        const int code = cr_cli_fail(
            may_be_right ? CR_EXIT_OK : CR_EXIT_USAGE,
            "%s/transport.key is not that of validator '%s' in %s%s", config->keys, own->name,
            config->genesis,
            may_be_right ? "; the node starts only if the chain has accepted this key since then"
                         : "");
        if (code != CR_EXIT_OK) return code;
    }
    for (uint32_t i = 0; i < config->peers_count; i++) {
        bool known = false;
        for (uint32_t j = 0; j < genesis->validators_count; j++)
            known |= strcmp(config->peers[i].name, genesis->validators[j].name) == 0;
        if (known || may_join) continue; /* the genesis does not have validators added later */
        return cr_cli_fail(CR_EXIT_USAGE, "p2p.peer.%s: no validator of %s has this name",
                           config->peers[i].name, config->genesis);
    }
    return CR_EXIT_OK;
}

static int load_keys(const struct cr_config *config, struct cr_public_key *consensus,
                     struct cr_public_key *transport)
{
    char path[CR_PATH_BYTES_MAX];
    const int code = cr_cli_validator_key(config, "consensus.key", path, consensus);
    return code == CR_EXIT_OK ? cr_cli_validator_key(config, "transport.key", path, transport)
                              : code;
}

static int check_with_keys(const struct cr_config *config, const struct cr_genesis *genesis,
                           const struct cr_public_key *consensus,
                           const struct cr_public_key *transport)
{
    struct cr_config_failure failure;
    const char *address = NULL;
    int code = check_genesis(config, consensus, transport, genesis, &address);
    if (code != CR_EXIT_OK) return code;
    code = (int)cr_start_check(config, genesis, consensus, address, &failure);
    if (code != CR_EXIT_OK) return cr_cli_fail(code, "%s", failure.text);
    return cr_cli_check_saved_protocol(config, CR_EXIT_PROTOCOL);
}

int cr_cli_check_node(const struct cr_config *config, const struct cr_genesis *genesis)
{
    struct cr_public_key consensus = {0}, transport = {0};
    const int code = load_keys(config, &consensus, &transport);
    return code == CR_EXIT_OK ? check_with_keys(config, genesis, &consensus, &transport) : code;
}

static int run_config_check(const struct cr_command *command, int words, char **word)
{
    static struct cr_words sets;
    static struct cr_config config;
    struct home_flags flags = {.sets = &sets};
    int code = load(command, words, word, &flags, &config);
    if (code >= 0) return code;
    struct cr_public_key consensus = {0}, transport = {0};
    code = load_keys(&config, &consensus, &transport);
    if (code != CR_EXIT_OK) return code;

    if (access(config.genesis, F_OK) != 0 && errno == ENOENT) {
        return cr_cli_fail(
            CR_EXIT_NOT_FOUND,
            "there is no %s; put the genesis.json there that all validators use, or run 'creto "
            "join' with the network file",
            config.genesis);
    }
    struct cr_genesis *genesis = calloc(1, sizeof *genesis);
    if (genesis == NULL) return cr_cli_fail(CR_EXIT_FAILED, "out of memory");
    struct cr_config_failure failure;
    const enum cr_err err = cr_genesis_load(config.genesis, genesis, &failure);
    code = err == CR_OK ? check_with_keys(&config, genesis, &consensus, &transport)
                        : cr_cli_fail(cr_cli_exit_of(err), "%s", failure.text);
    if (code == CR_EXIT_OK && flags.json) {
        cr_cli_print_json(
            json_pack("{s:b,s:s,s:s}", "ok", 1, "home", config.home, "chain", genesis->chain));
    } else if (code == CR_EXIT_OK) {
        printf("ok: %s, a validator of chain '%s'\n", config.home, genesis->chain);
    }
    free(genesis);
    return code;
}

/* ---- show ---- */

static void show_json(const struct cr_config *config)
{
    json_t *all = json_object();
    uint32_t count = 0;
    const struct cr_config_key *keys = cr_config_keys(&count);
    for (uint32_t i = 0; i < count; i++) {
        char value[CR_PATH_BYTES_MAX];
        enum cr_config_source source = CR_CONFIG_DEFAULT;
        CR_ASSERT(cr_config_get(config, keys[i].name, value, sizeof value, &source));
        json_object_set_new(
            all, keys[i].name,
            json_pack("{s:s,s:s}", "value", value, "source", cr_config_source_name(source)));
    }
    json_t *peers = json_object();
    for (uint32_t i = 0; i < config->peers_count; i++)
        json_object_set_new(peers, config->peers[i].name, json_string(config->peers[i].address));
    json_object_set_new(all, "p2p.peer", peers);
    cr_cli_print_json(all);
}

static int run_config_show(const struct cr_command *command, int words, char **word)
{
    static struct cr_words sets;
    static struct cr_config config;
    struct home_flags flags = {.sets = &sets};
    const int code = load(command, words, word, &flags, &config);
    if (code >= 0) return code;
    if (flags.json) {
        show_json(&config);
        return CR_EXIT_OK;
    }
    uint32_t count = 0;
    const struct cr_config_key *keys = cr_config_keys(&count);
    for (uint32_t i = 0; i < count; i++) {
        char value[CR_PATH_BYTES_MAX];
        enum cr_config_source source = CR_CONFIG_DEFAULT;
        CR_ASSERT(cr_config_get(&config, keys[i].name, value, sizeof value, &source));
        const bool is_home = strcmp(keys[i].name, "node.home") == 0;
        const char *absent =
            strcmp(keys[i].name, "p2p.listen") != 0 ? "(none)" : "(from the genesis)";
        printf("%-22s %-32s %s\n", keys[i].name, value[0] ? value : absent,
               is_home ? "" : cr_config_source_name(source));
    }
    for (uint32_t i = 0; i < config.peers_count; i++)
        printf("p2p.peer.%-13s %s\n", config.peers[i].name, config.peers[i].address);
    return CR_EXIT_OK;
}

/* ---- explain ---- */

static void explain_range(const struct cr_config_key *key, FILE *out)
{
    static const char *const suffixes[] = {"", " KiB", " MiB", " GiB", " TiB"};
    const uint64_t bounds[2] = {key->least, key->most};
    if (key->most == 0 || key->kind == CR_CONFIG_SWITCH) return;
    for (uint32_t i = 0; i < 2; i++) {
        uint64_t value = bounds[i];
        uint32_t unit = 0;
        while (key->kind == CR_CONFIG_SIZE && value > 0 && value % 1024 == 0 &&
               unit + 1 < CR_COUNT_OF(suffixes)) {
            value /= 1024;
            unit++;
        }
        fprintf(out, "%s%" PRIu64 "%s", i == 0 ? "" : " to ", value, suffixes[unit]);
    }
}

void cr_cli_explain(FILE *out)
{
    fputs(
        "# Configuration\n\n"
        "`creto config explain` prints this page.\n\n"
        "A node reads `creto.conf` in its home folder. The file consists of `[section]` lines and\n"
        "`key = value` lines. A comment begins with `#`, on a line of its own or after a "
        "value and a\n"
        "space. Values may be in double quotes. An unknown key is an error. Relative paths "
        "begin at the\n"
        "home folder. Keys in seconds or days also accept a time such as `10m` or `7d`.\n\n"
        "Each source overrides those above it:\n\n"
        "| source | example |\n"
        "|---|---|\n"
        "| default | the table below |\n"
        "| file | `creto.conf` |\n"
        "| environment | `CRETO_API_LISTEN` for `api.listen` |\n"
        "| command line | `creto start --set api.listen=127.0.0.1:9000` |\n\n"
        "`creto config check` checks the configuration as `creto start` does, with its "
        "folders and\n"
        "addresses. `creto config show` prints the source of each value.\n\n"
        "Values that all validators must agree on are in the genesis file.\n",
        out);
    uint32_t count = 0;
    const struct cr_config_key *keys = cr_config_keys(&count);
    fputs("\n| Key | Kind | Default | Range | Meaning |\n|---|---|---|---|---|\n", out);
    for (uint32_t i = 0; i < count; i++) {
        fprintf(out, "| `%s` | %s | %s%s%s | ", keys[i].name, cr_config_kind_name(keys[i].kind),
                keys[i].preset[0] ? "`" : "", keys[i].preset, keys[i].preset[0] ? "`" : "");
        explain_range(&keys[i], out);
        fprintf(out, " | %s |\n", keys[i].meaning);
    }
    fputs("| `p2p.peer.NAME` | address | |  | address of validator NAME, instead of the one in the "
          "genesis; only in the file and with `--set` |\n",
          out);
}

static json_t *key_json(const struct cr_config_key *key)
{
    char env[CR_CONFIG_NAME_BYTES + 8];
    cr_config_env_name(key->name, env);
    return json_pack("{s:s,s:s,s:s,s:s,s:s}", "key", key->name, "kind",
                     cr_config_kind_name(key->kind), "default", key->preset, "environment", env,
                     "meaning", key->meaning);
}

static int run_config_explain(const struct cr_command *command, int words, char **word)
{
    bool json = false;
    static struct cr_words names;
    const struct cr_option list[] = {
        CR_OPT_JSON(&json),
    };
    const int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), &names);
    if (code >= 0) return code;
    if (names.count == 0 && !json) {
        cr_cli_explain(stdout);
        return CR_EXIT_OK;
    }
    uint32_t count = 0;
    json_t *all = json_array();
    const struct cr_config_key *keys = cr_config_keys(&count);
    for (uint32_t i = 0; i < count; i++) {
        if (names.count > 0 && strcmp(keys[i].name, names.list[0]) != 0) continue;
        json_array_append_new(all, key_json(&keys[i]));
    }
    const json_t *first = json_array_get(all, 0);
    if (first != NULL && json) {
        cr_cli_print_json(json_pack("{s:O}", "keys", all));
    } else if (first != NULL) {
        printf("%s (%s, default '%s', environment %s)\n  %s\n", names.list[0],
               json_string_value(json_object_get(first, "kind")),
               json_string_value(json_object_get(first, "default")),
               json_string_value(json_object_get(first, "environment")),
               json_string_value(json_object_get(first, "meaning")));
    }
    json_decref(all);
    if (first != NULL) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_NOT_FOUND, "no key '%s'; this lists all: %s config explain",
                       names.list[0], cr_shell_program());
}

const struct cr_command cr_config_commands[] = {
    {"start", "", run_start, "Run a node until SIGTERM",
     "  $ creto start --home /var/lib/creto --set log.level=debug\n", NULL},
    {"config check", "", run_config_check, "Check a node's configuration",
     "  $ creto config check --home /var/lib/creto\n", NULL},
    {"config show", "", run_config_show, "Show every effective configuration value and its source",
     "  $ creto config show --home /var/lib/creto\n", NULL},
    {"config explain", "[KEY]", run_config_explain,
     "Explain one configuration key, or all of them in Markdown",
     "  $ creto config explain api.listen\n", NULL},
    {0},
};
