/* SPDX-License-Identifier: Apache-2.0 */
/* creto init: makes the folder of a validator. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/audit/epoch.h"
#include "cli/node_key.h"
#include "cli/setup/access.h"
#include "cli/shell.h"
#include "config/address.h"
#include "config/genesis/genesis_file.h"
#include "config/text_file.h"
#include "crypto/hash.h"
#include "repair/job.h"
#include "store/keys/guard.h"

/* NULL: the key keeps its default. */
static const char *planned_value(const struct cr_validator_plan *plan, const char *key)
{
    const char *const of_tls[][2] = {{"api.tls", plan->local_tls},
                                     {"api.certificate", "../tls.crt"},
                                     {"api.key", "../tls.key"},
                                     {"api.tokens", "tokens"}};
    for (size_t i = 0; plan->local_tls != NULL && i < CR_COUNT_OF(of_tls); i++)
        if (strcmp(key, of_tls[i][0]) == 0) return of_tls[i][1];
    const char *const of_url[][2] = {{"api.tls", plan->api_tls},
                                     {"api.names", plan->api_names},
                                     {"api.certificate", plan->api_names ? NULL : "tls.crt"},
                                     {"api.key", plan->api_names ? NULL : "tls.key"},
                                     {"api.tokens", "tokens"}};
    for (size_t i = 0; plan->api_tls != NULL && i < CR_COUNT_OF(of_url); i++)
        if (strcmp(key, of_url[i][0]) == 0) return of_url[i][1];
    if (strcmp(key, "api.listen") == 0) return plan->api_listen;
    if (strcmp(key, "api.hosts") == 0) return "localhost"; /* the default is as released */
    if (strcmp(key, "p2p.listen") == 0) return plan->p2p_listen;
    return strcmp(key, "node.genesis") == 0 ? plan->genesis_path : NULL;
}

/* The text of creto.conf: all keys as comments, and lines for what the plan sets. The caller frees
 * it. */
static char *make_config_text(const struct cr_validator_plan *plan)
{
    char *text = NULL;
    size_t bytes = 0;
    FILE *out = open_memstream(&text, &bytes);
    if (out == NULL) return NULL;
    fputs(
        "# creto.conf: a line without '#' changes a default. 'creto config explain' documents the "
        "keys,\n# 'creto config check' reads this file as 'creto start' would.\n",
        out);
    uint32_t count = 0;
    const struct cr_config_key *keys = cr_config_keys(&count);
    char section[CR_CONFIG_NAME_BYTES] = "";
    for (uint32_t i = 0; i < count; i++) {
        const size_t noun = strcspn(keys[i].name, ".");
        const char *key = keys[i].name + noun + 1;
        if (strncmp(section, keys[i].name, noun) != 0 || section[noun] != 0) {
            memcpy(section, keys[i].name, noun);
            section[noun] = 0;
            fprintf(out, "\n[%s]\n", section);
        }
        if (strcmp(keys[i].name, "node.home") == 0) continue; /* the folder itself */
        /* Relative paths begin in the home folder, so the file needs no HOME. */
        const bool below = strncmp(keys[i].preset, "HOME/", 5) == 0;
        fprintf(out, "# %s\n# %s = %s\n", keys[i].meaning, key, keys[i].preset + (below ? 5 : 0));
        const char *value = planned_value(plan, keys[i].name);
        if (value != NULL) fprintf(out, "%s = %s\n", key, value);
    }
    return fclose(out) == 0 ? text : NULL;
}

int cr_cli_make_key(const char *home, const char *file, enum cr_alg alg, struct cr_public_key *out)
{
    char path[CR_PATH_BYTES_MAX];
    if (!cr_path_join(path, home, file)) return cr_cli_fail(CR_EXIT_USAGE, "%s: too long", home);
    if (access(path, F_OK) == 0) {
        const int code = cr_cli_node_public_key(path, out);
        if (code != CR_EXIT_OK) return code;
    } else {
        struct cr_secret_key *key = NULL;
        enum cr_err err = cr_secret_key_new(alg, &key);
        if (err == CR_OK) err = cr_secret_key_save(key, path);
        if (err == CR_OK) cr_secret_key_public(key, out);
        cr_secret_key_free(key);
        if (err != CR_OK)
            return cr_cli_fail(cr_cli_exit_of(err), "cannot make %s: %s", path, cr_cli_reason(err));
    }
    if (out->alg == alg) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_USAGE, "%s: the key's algorithm is %s, but %s is required", path,
                       cr_alg_name(out->alg), cr_alg_name(alg));
}

int cr_cli_make_consensus_key(const char *home, const char *file, const char *signer,
                              struct cr_public_key *out)
{
    if (signer != NULL) return cr_cli_make_token_key(home, file, signer, out);
    return cr_cli_make_key(home, file, CR_ALG_MLDSA65, out);
}

int cr_cli_make_guard(const char *path, const struct cr_public_key *key)
{
    const struct cr_hash owner = cr_public_key_account(key);
    struct cr_store_failure failure = {0};
    struct cr_guard_record record;
    struct cr_guard *guard = NULL;
    bool found;
    enum cr_err err = cr_guard_make(path, &owner, &failure);
    if (err == CR_ERR_EXISTS) err = cr_guard_open(path, &owner, &guard, &record, &found, &failure);
    cr_guard_close(guard);
    return err == CR_OK ? CR_EXIT_OK : cr_cli_fail(cr_cli_exit_of(err), "%s", failure.text);
}

/* An existing key gets no guard: it may have signed rounds that nobody here knows. So a new one has
 * a name that no node reads until its guard is there, and an interrupted command can go on. */
static int make_consensus_key(const char *keys, const char *signer, struct cr_public_key *out)
{
    char path[CR_PATH_BYTES_MAX], unused[CR_PATH_BYTES_MAX], guard[CR_PATH_BYTES_MAX];
    if (!cr_path_join(path, keys, "consensus.key") ||
        !cr_path_join(unused, keys, "creto-init.key") || !cr_path_join(guard, keys, "guard"))
        return cr_cli_fail(CR_EXIT_USAGE, "%s: too long", keys);
    if (lstat(path, &(struct stat){0}) == 0 || errno != ENOENT)
        return cr_cli_make_consensus_key(keys, "consensus.key", signer, out);
    if (access(guard, F_OK) == 0 && access(unused, F_OK) != 0) {
        return cr_cli_fail(
            CR_EXIT_CONFLICT,
            "%s has a guard but no consensus.key: run 'creto key restore', or choose another "
            "--home",
            keys);
    }
    int code = cr_cli_make_consensus_key(keys, "creto-init.key", signer, out);
    if (code == CR_EXIT_OK) code = cr_cli_make_guard(guard, out);
    if (code != CR_EXIT_OK) return code;
    const bool done = rename(unused, path) == 0 && cr_files_sync_parent(&cr_files_system, path);
    return cr_cli_check_written(path, done ? CR_OK : CR_ERR_IO);
}

static int make_file(const char *home, const char *name, const char *text)
{
    char path[CR_PATH_BYTES_MAX];
    if (text == NULL) return cr_cli_fail(CR_EXIT_FAILED, "out of memory");
    if (!cr_path_join(path, home, name)) return cr_cli_fail(CR_EXIT_USAGE, "%s: too long", home);
    const enum cr_err err = cr_cli_write_new(path, text);
    if (err == CR_OK || err == CR_ERR_EXISTS) return CR_EXIT_OK;
    return cr_cli_fail(cr_cli_exit_of(err), "cannot write %s: %s", path, cr_cli_reason(err));
}

static bool file_equals(const char *home, const char *name, const char *text)
{
    char path[CR_PATH_BYTES_MAX];
    struct cr_text_file file;
    if (!cr_path_join(path, home, name) || !cr_text_file_open(path, strlen(text), &file))
        return false;
    const bool equals = strcmp(file.text, text) == 0;
    cr_text_file_free(&file);
    return equals;
}

static int make_genesis(const char *home, const char *text)
{
    const int code = make_file(home, "genesis.json", text);
    if (code != CR_EXIT_OK || file_equals(home, "genesis.json", text)) return code;
    return cr_cli_fail(CR_EXIT_CONFLICT,
                       "%s has another genesis.json; move it away, or choose another --home", home);
}

static int make_config(const struct cr_validator_plan *plan)
{
    char *text = make_config_text(plan);
    if (text == NULL) return cr_cli_fail(CR_EXIT_FAILED, "out of memory");
    const int code = make_file(plan->home, "creto.conf", text);
    const bool has_ports = plan->api_listen != NULL || plan->p2p_listen != NULL;
    if (code == CR_EXIT_OK && has_ports && !file_equals(plan->home, "creto.conf", text))
        fprintf(stderr, "warning: %s keeps its creto.conf; check listen under [api] and [p2p]\n",
                plan->home);
    free(text);
    return code;
}

/* The text of validator.json, which describes this validator for the genesis. */
static char *validator_text(const struct cr_genesis_validator *v)
{
    char consensus[2 * CR_MLDSA65_KEY_BYTES + 1], transport[2 * CR_MLDSA65_KEY_BYTES + 1];
    cr_hex_encode(v->consensus_key.bytes, CR_MLDSA65_KEY_BYTES, consensus);
    cr_hex_encode(v->transport_key.bytes, CR_MLDSA65_KEY_BYTES, transport);
    json_t *json =
        json_pack("{s:s,s:s,s:I,s:s,s:s}", "name", v->name, "address", v->address, "stake",
                  (json_int_t)v->stake, "consensus_key", consensus, "transport_key", transport);
    char *text = json == NULL ? NULL : json_dumps(json, JSON_INDENT(2));
    json_decref(json);
    return text;
}

int cr_cli_make_validator(const struct cr_validator_plan *plan, struct cr_genesis_validator *out)
{
    char keys[CR_PATH_BYTES_MAX];
    if (!cr_name_ok(plan->name)) {
        return cr_cli_fail(CR_EXIT_USAGE,
                           "'%s' is not a name: 1 to %d letters, digits, '-', '_', '.'", plan->name,
                           CR_NAME_BYTES_MAX);
    }
    const char *const addresses[] = {plan->address, plan->api_listen, plan->p2p_listen};
    for (uint32_t i = 0; i < CR_COUNT_OF(addresses); i++) {
        if (addresses[i] == NULL || cr_address_ok(addresses[i])) continue;
        return cr_cli_fail(CR_EXIT_USAGE, "'%s' is not an address; write it like a.example:7000",
                           addresses[i]);
    }
    if (!cr_path_join(keys, plan->home, "keys")) {
        return cr_cli_fail(CR_EXIT_USAGE, "%s: the path is too long", plan->home);
    }
    const enum cr_err err = cr_cli_make_folder(keys);
    if (err != CR_OK) {
        return cr_cli_fail(cr_cli_exit_of(err), "cannot make %s: %s", keys, cr_cli_reason(err));
    }
    *out = (struct cr_genesis_validator){.stake = plan->stake};
    memcpy(out->name, plan->name, strlen(plan->name) + 1);
    memcpy(out->address, plan->address, strlen(plan->address) + 1);
    int code = plan->genesis != NULL ? make_genesis(plan->home, plan->genesis) : CR_EXIT_OK;
    if (code == CR_EXIT_OK) code = make_consensus_key(keys, plan->signer, &out->consensus_key);
    if (code == CR_EXIT_OK)
        code = cr_cli_make_key(keys, "transport.key", CR_ALG_MLDSA65, &out->transport_key);
    if (code == CR_EXIT_OK) code = make_config(plan);
    if (code != CR_EXIT_OK) return code;
    char *validator = validator_text(out); /* the last file: it says that the folder is complete */
    code = make_file(plan->home, "validator.json", validator);
    free(validator);
    return code;
}

/* The host name without its domain, or "node" if a validator cannot have that name. */
static void host_name(char *out)
{
    char host[CR_NAME_BYTES_MAX + 1] = "";
    if (gethostname(host, sizeof host - 1) != 0) host[0] = 0;
    host[strcspn(host, ".")] = 0;
    (void)snprintf(out, sizeof host, "%s", cr_name_ok(host) ? host : "node");
}

/* If two commands run at the same time, the second one reports that the validator exists. */
static int make_locked(const struct cr_validator_plan *plan, const char *validator_json,
                       struct cr_genesis_validator *made)
{
    const enum cr_err err = cr_cli_make_folder(plan->home);
    if (err != CR_OK) {
        return cr_cli_fail(cr_cli_exit_of(err), "cannot make %s: %s", plan->home,
                           cr_cli_reason(err));
    }
    char net[CR_PATH_BYTES_MAX];
    if (cr_path_join(net, plan->home, "localnet.json") && access(net, F_OK) == 0) {
        return cr_cli_fail(CR_EXIT_CONFLICT, "%s contains a local network; choose another --home",
                           plan->home);
    }
    const int lock = cr_cli_lock(plan->home);
    const int code =
        access(validator_json, F_OK) != 0
            ? cr_cli_make_validator(plan, made)
            : cr_cli_fail(CR_EXIT_CONFLICT, "%s holds a validator already; choose another --home",
                          plan->home);
    (void)close(lock); /* -1 if there is no lock */
    return code;
}

/* ---- the address ---- */

enum reach { REACH_ANYBODY, REACH_THIS_MACHINE, REACH_NOBODY };

static enum reach reach_of(const char *address)
{
    struct cr_addresses found;
    struct sockaddr_in ipv4;
    struct sockaddr_in6 ipv6;
    if (strncmp(address, "localhost:", strlen("localhost:")) == 0) return REACH_THIS_MACHINE;
    cr_address_parse(address, AF_UNSPEC, &found);
    if (found.error != 0) return REACH_ANYBODY; /* a host name */
    memcpy(&ipv4, &found.items[0].storage, sizeof ipv4);
    memcpy(&ipv6, &found.items[0].storage, sizeof ipv6);
    if (found.items[0].storage.ss_family == AF_INET) {
        const uint32_t number = ntohl(ipv4.sin_addr.s_addr);
        if (number == INADDR_ANY) return REACH_NOBODY;
        return number >> 24 == IN_LOOPBACKNET ? REACH_THIS_MACHINE : REACH_ANYBODY;
    }
    if (IN6_IS_ADDR_UNSPECIFIED(&ipv6.sin6_addr)) return REACH_NOBODY;
    return IN6_IS_ADDR_LOOPBACK(&ipv6.sin6_addr) ? REACH_THIS_MACHINE : REACH_ANYBODY;
}

static void warn_of_address(const char *address)
{
    const enum reach reach = reach_of(address);
    if (reach == REACH_ANYBODY) return;
    fprintf(stderr,
            "warning: no other machine can reach %s%s. For a network of several machines, put the "
            "public HOST:PORT into validator.json (--address)\n",
            address, reach == REACH_NOBODY ? ": it is an address to listen on, not to dial" : "");
}

/* A node without a seat has no address in the chain, so it needs p2p.listen. Its public address may
 * be that of a router. Returns `out` or `address`. */
static const char *listen_address_of(const char *address, char out[CR_ADDRESS_BYTES_MAX])
{
    if (!cr_address_ok(address) || reach_of(address) != REACH_ANYBODY) return address;
    (void)snprintf(out, CR_ADDRESS_BYTES_MAX, "%s%s", address[0] == '[' ? "[::]" : "0.0.0.0",
                   strrchr(address, ':'));
    return out;
}

/* ---- the command ---- */

/* Reads a genesis that is valid. Prints a failure and returns the exit code. */
static int read_genesis(const char *path, struct cr_text_file *out)
{
    static struct cr_genesis genesis;
    struct cr_config_failure failure;
    const enum cr_err err = cr_genesis_load(path, &genesis, &failure);
    if (err != CR_OK) return cr_cli_fail(cr_cli_exit_of(err), "%s", failure.text);
    if (cr_text_file_open(path, CR_GENESIS_FILE_BYTES_MAX, out)) {
        const struct cr_hash id = cr_hash_of(out->text, out->count);
        if (cr_hash_equal(&id, &genesis.id)) return CR_EXIT_OK;
        cr_text_file_free(out);
    }
    return cr_cli_fail(CR_EXIT_USAGE, "--genesis: %s cannot be read again; name a regular file",
                       path);
}

static int make_with_genesis(struct cr_validator_plan plan, const char *validator_json,
                             const char *genesis, struct cr_genesis_validator *made)
{
    struct cr_text_file file;
    if (genesis == NULL) return make_locked(&plan, validator_json, made);
    int code = read_genesis(genesis, &file);
    if (code != CR_EXIT_OK) return code;
    plan.genesis = file.text;
    code = make_locked(&plan, validator_json, made);
    cr_text_file_free(&file);
    return code;
}

static void print_made(const char *home, const char *path, const struct cr_genesis_validator *made,
                       bool joins)
{
    char word[CR_SHELL_WORD_BYTES];
    const char *creto = cr_shell_program(), *name = made->name;
    printf("made %s for validator '%s' at %s, stake %" PRIu64 "\n\nnext:\n"
           "  1. make the key with which its owner votes, best on another machine:\n"
           "       %s key new %s.key\n"
           "       %s key show %s.key --json > %s.json\n",
           home, name, made->address, made->stake, creto, name, creto, name, name);
    (void)cr_shell_word(home, word);
    if (joins) {
        printf("  2. register that key at the node of a member, and start this node:\n"
               "       %s account register --key %s.key --api URL\n"
               "       %s start --home %s\n"
               "  3. send %s and %s.json to a member, who runs:\n"
               "       creto validator add validator.json --owner %s.json\n"
               "     the node follows the chain once that is decided\n",
               creto, name, creto, word, path, name, name);
    } else {
        printf("  2. send %s and %s.json to whoever runs:\n"
               "       creto genesis new ... --validator validator.json --owner %s=%s.json\n"
               "  3. put the genesis.json that you get into %s, then:\n"
               "       %s start --home %s\n",
               path, name, name, name, home, creto, word);
    }
}

/* For a folder that has its validator already. */
static int renew_epochs(const char *home, const char *file, bool json)
{
    cr_options_warn_unused("name address api-listen genesis stake signer",
                           "on a folder that already contains a validator");
    const int code = cr_cli_install_epochs(home, file);
    if (code == CR_EXIT_OK && json)
        cr_cli_print_json(json_pack("{s:s}", "home", home));
    else if (code == CR_EXIT_OK)
        printf("wrote %s/epochs.json; the node reads it when it starts\n", home);
    return code;
}

/* ---- with a URL ---- */

static bool differs(const char *option, bool is_equal)
{
    return cr_options_last(option) != NULL && !is_equal;
}

/* The command can be repeated, and gives a URL to an older folder. It renames no validator. */
static int check_existing(const struct cr_validator_plan *plan, const char *path,
                          struct cr_genesis_validator *out)
{
    const int code = cr_cli_validator_load(path, out);
    if (code != CR_EXIT_OK) return code;
    if (!differs("name", strcmp(plan->name, out->name) == 0) &&
        !differs("address", strcmp(plan->address, out->address) == 0) &&
        !differs("stake", plan->stake == out->stake))
        return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_CONFLICT,
                       "%s holds the validator '%s' at %s with stake %" PRIu64
                       "; leave out --name, --address and --stake, or choose another --home",
                       plan->home, out->name, out->address, out->stake);
}

static int make_with_url(struct cr_validator_plan plan, const struct cr_access_plan *access_plan,
                         const char *path, struct cr_genesis_validator *made)
{
    const struct cr_url *url = &access_plan->url;
    char address[CR_URL_BYTES_MAX], p2p[CR_ADDRESS_BYTES_MAX], tls[CR_ADDRESS_BYTES_MAX];
    (void)snprintf(address, sizeof address, strchr(url->host, ':') ? "[%s]:7000" : "%s:7000",
                   url->host);
    if (cr_options_last("address") == NULL) plan.address = address;
    if (cr_options_last("stake") == NULL) plan.stake = 100; /* a stake of 1 could not be raised */
    if (!cr_address_ok(url->authority) || reach_of(url->authority) == REACH_NOBODY) {
        return cr_cli_fail(
            CR_EXIT_USAGE,
            "--url: clients cannot reach %s; use this machine's host name or address", url->origin);
    }
    const char *plain = strrchr(plan.api_listen != NULL ? plan.api_listen : ":7080", ':');
    if (plain != NULL && strcmp(plain + 1, url->port) == 0) {
        return cr_cli_fail(CR_EXIT_USAGE,
                           "--url: port %s is for plain HTTP; choose another, such as 7443",
                           url->port);
    }
    plan.p2p_listen = listen_address_of(plan.address, p2p);
    plan.api_tls = listen_address_of(url->authority, tls);
    plan.api_names = access_plan->authority == NULL ? url->host : NULL;
    const int code = access(path, F_OK) == 0 ? check_existing(&plan, path, made)
                                             : make_locked(&plan, path, made);
    return code == CR_EXIT_OK ? cr_cli_make_access(plan.home, access_plan) : code;
}

static void print_made_with_url(const char *home, const char *path,
                                const struct cr_genesis_validator *made,
                                const struct cr_access_plan *access_plan)
{
    char word[CR_SHELL_WORD_BYTES];
    printf("%s is the folder of validator '%s' at %s, stake %" PRIu64 ", for clients at %s\n\n",
           home, made->name, made->address, made->stake, access_plan->url.origin);
    if (access_plan->authority != NULL)
        printf("the node serves your certificate, by default tls.crt and tls.key in that folder\n");
    if (access(cr_repair_path("%s/genesis.json", home).text, F_OK) == 0) {
        printf("next: send %s to a member, who enters it with 'creto context update --validator'\n",
               path);
        return;
    }
    printf("next:\n"
           "  1. send %s to the member who writes the network file; it contains no secret\n"
           "  2. confirm the fingerprint of that file with the other members, and run:\n"
           "       %s join network.json --fingerprint HEX --home %s\n",
           path, cr_shell_program(), cr_shell_word(home, word));
}

/* ---- the options ---- */

static int run_init(const struct cr_command *command, int words, char **word)
{
    char host[CR_NAME_BYTES_MAX + 1], home[CR_PATH_BYTES_MAX], path[CR_PATH_BYTES_MAX];
    host_name(host);
    const char *flag = NULL, *epochs = NULL, *genesis = NULL;
    const char *url = NULL, *owner = NULL, *authority = NULL;
    static struct cr_access_plan access_plan;
    char listen[CR_ADDRESS_BYTES_MAX];
    bool json = false;
    struct cr_validator_plan plan = {.name = host, .address = "127.0.0.1:7000", .stake = 1};
    const struct cr_option list[] = {
        CR_OPT_HOME(&flag),
        CR_OPT_TEXT("name", "NAME", &plan.name, "the validator's name; default: the host name"),
        CR_OPT_TEXT("url", "URL", &url, "the node's URL for clients; enables TLS and API tokens"),
        CR_OPT_TEXT("owner", "FILE", &owner,
                    "public key of the owner, who votes for the validator and holds its money"),
        CR_OPT_TEXT("authority", "FILE|public", &authority,
                    "CA certificate of your own TLS certificate; default: the node issues its own"),
        CR_OPT_TEXT("address", "HOST:PORT", &plan.address,
                    "for other validators; default: port 7000 at the host of --url, or localhost"),
        CR_OPT_TEXT("api-listen", "HOST:PORT", &plan.api_listen,
                    "the node's HTTP address; default 127.0.0.1:7080"),
        CR_OPT_TEXT("genesis", "FILE", &genesis,
                    "genesis file of a running chain to join; not with --url"),
        CR_OPT_NUMBER("stake", "N", &plan.stake, 0, INT64_MAX,
                      "voting weight, or 0 for an observer; default: 100 with --url, otherwise 1"),
        CR_OPT_TEXT("epochs", "FILE", &epochs,
                    "the newest keys of the peers, from 'epoch show --proof'"),
        CR_OPT_SIGNER(&plan.signer),
        CR_OPT_JSON(&json),
    };
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), NULL);
    if (code >= 0) return code;
    if (!cr_cli_home(flag, home) || !cr_path_join(path, home, "validator.json")) {
        return cr_cli_fail(CR_EXIT_USAGE, "--home: the path is too long");
    }
    if (url == NULL && (owner != NULL || authority != NULL))
        return cr_cli_fail(CR_EXIT_USAGE, "--owner and --authority need --url");
    if (url != NULL && (genesis != NULL || epochs != NULL)) {
        return cr_cli_fail(CR_EXIT_USAGE,
                           "with --url, leave out --genesis and --epochs: 'creto join' "
                           "installs the genesis");
    }
    if (epochs != NULL && access(path, F_OK) == 0) return renew_epochs(home, epochs, json);
    if (genesis != NULL && access(path, F_OK) == 0) {
        return cr_cli_fail(
            CR_EXIT_CONFLICT,
            "%s holds a validator already. To let it join that chain, copy %s there as "
            "genesis.json, and set listen under [p2p] in its creto.conf, such as 0.0.0.0:7000",
            home, genesis);
    }
    plan.home = home;
    struct cr_genesis_validator made = {0};
    if (genesis != NULL) plan.p2p_listen = listen_address_of(plan.address, listen);
    code = url != NULL ? cr_cli_plan_access(url, authority, owner, &access_plan)
                       : make_with_genesis(plan, path, genesis, &made);
    if (code == CR_EXIT_OK && url != NULL) code = make_with_url(plan, &access_plan, path, &made);
    if (code == CR_EXIT_OK && epochs != NULL) code = cr_cli_install_epochs(home, epochs);
    if (code != CR_EXIT_OK) return code;
    warn_of_address(made.address);
    if (json) {
        cr_cli_print_json(
            json_pack("{s:s,s:s,s:s}", "home", home, "name", made.name, "validator", path));
    } else if (url != NULL) {
        print_made_with_url(home, path, &made, &access_plan);
    } else {
        print_made(home, path, &made, genesis != NULL);
    }
    return code;
}

const struct cr_command cr_init_commands[] = {
    {"init", "", run_init, "Create a node's home folder: keys, configuration, validator.json",
     "  $ creto init --home /var/lib/creto --name bank-a --url https://a.example:7443 \\\n"
     "        --owner owner.json\n\n"
     "Send validator.json to the other operators, then run 'creto join' with their network file.\n"
     "Nodes on one machine each need their own --address and --api-listen.\n",
     NULL},
    {0},
};
