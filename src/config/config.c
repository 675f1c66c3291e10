/* SPDX-License-Identifier: Apache-2.0 */
/* config.c: the table of keys, and their values from file, environment and command line. */
#include "config/config.h"

#include <errno.h>
#include <ini.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "config/config_text.h"
#include "config/quantity.h"
#include "config/text_file.h"
#include "ledger/epochs/protocol.h"
#include "os/machine.h"
#include "os/protocol.h"

enum { FILE_BYTES_MAX = 1024 * 1024 };
#define INDEX_ON "records,accounts"

#define FIELD(member) offsetof(struct cr_config, member), sizeof(((struct cr_config *)0)->member)

static const struct cr_config_key keys[] = {
    {"node.home", CR_CONFIG_PATH, "HOME", "home folder of this node; --home sets it", 0, 0,
     FIELD(home)},
    {"node.genesis", CR_CONFIG_PATH, "HOME/genesis.json", "the genesis file of the chain", 0, 0,
     FIELD(genesis)},
    {"node.keys", CR_CONFIG_PATH, "HOME/keys",
     "folder with consensus.key, transport.key and the guard", 0, 0, FIELD(keys)},
    {"node.workers", CR_CONFIG_AUTO, "auto",
     "threads that verify and execute; auto: the number of cores minus one, at most 16", 0,
     CR_CONFIG_WORKERS_MAX, FIELD(workers)},
    {"node.key_cache_bytes", CR_CONFIG_SIZE, "0",
     "cache for prepared client keys, 23 KiB or more each; 0: a sixteenth of the available memory, "
     "at most 256 MiB",
     0, 64 * CR_GIB, FIELD(key_cache_bytes)},
    {"node.cross_check", CR_CONFIG_INTEGER, "4096",
     "OpenSSL verifies every Nth signature a second time; 0: none", 0, 1000000000,
     FIELD(cross_check)},
    {"node.trusted_epoch", CR_CONFIG_EPOCH, "",
     "trusted checkpoint: a recent epoch as NUMBER:ORIGIN (creto epoch show) from a source that "
     "you trust; empty: none",
     0, 0, FIELD(trusted_epoch)},
    {"node.accept_protocol", CR_CONFIG_PROTOCOL, "1",
     "protocol number that this validator accepts; the network changes to it when a quorum of "
     "stake does",
     0, 0, FIELD(accept_protocol)},
    {"node.core_dumps", CR_CONFIG_SWITCH, "false",
     "allow core dumps and debuggers; a dump contains the secret keys", 0, 1, FIELD(core_dumps)},
    {"node.sandbox", CR_CONFIG_SWITCH, "true", "confine the process by Landlock and seccomp", 0, 1,
     FIELD(sandbox)},
    {"p2p.listen", CR_CONFIG_ADDRESS, "",
     "UDP address for other validators; empty: the address in the genesis, or all local addresses "
     "if the genesis gives a host name or another machine's address",
     0, 0, FIELD(p2p_listen)},
    {"p2p.gso", CR_CONFIG_SWITCH, "true", "pass UDP packets to the kernel in batches (GSO)", 0, 1,
     FIELD(gso)},
    {"api.listen", CR_CONFIG_ADDRESS, "127.0.0.1:7080",
     "TCP address of the HTTP interface, without TLS", 0, 0, FIELD(api_listen)},
    {"api.tls", CR_CONFIG_ADDRESS, "",
     "TCP address for HTTP with TLS, such as 0.0.0.0:7443; empty: off", 0, 0, FIELD(api_tls)},
    {"api.names", CR_CONFIG_NAMES, "",
     "host names or IP addresses for which the node issues its own certificate for api.tls", 0, 0,
     FIELD(api_names)},
    {"api.certificate", CR_CONFIG_PATH, "",
     "your own PEM certificate chain for api.tls, instead of api.names; RSA, ECDSA or ML-DSA", 0, 0,
     FIELD(api_certificate)},
    {"api.key", CR_CONFIG_PATH, "", "PEM private key for api.certificate", 0, 0, FIELD(api_key)},
    {"api.client_ca", CR_CONFIG_PATH, "",
     "CA certificates for mutual TLS; if set, api.tls requires a client certificate, and "
     "HTTP/3 is off",
     0, 0, FIELD(api_client_ca)},
    {"api.tokens", CR_CONFIG_PATH, "",
     "file in which 'creto token new' stores API tokens; empty: everybody may read and submit", 0,
     0, FIELD(api_tokens)},
    {"api.quic", CR_CONFIG_ADDRESS, "auto",
     "UDP address for HTTP/3; auto: the same as api.tls if set, otherwise api.listen; empty: off",
     0, 0, FIELD(api_quic)},
    {"api.connections_max", CR_CONFIG_INTEGER, "1024",
     "maximum concurrent HTTP connections per port; with less than 896 MiB of memory, the default "
     "drops to a quarter",
     4, 65536, FIELD(api_connections_max)},
    {"api.streams_max", CR_CONFIG_INTEGER, "256",
     "maximum concurrent event streams; streams may use at most a quarter of a port's connections",
     0, 65536, FIELD(api_streams_max)},
    {"api.origins", CR_CONFIG_ORIGINS, "",
     "web sites whose pages may call this node, such as https://app.example; *: all", 0, 0,
     FIELD(api_origins)},
    {"api.hosts", CR_CONFIG_HOSTS, "",
     "host names that HTTP requests from this machine may use if the node has no API tokens; * or "
     "empty: any",
     0, 0, FIELD(api_hosts)},
    {"api.page", CR_CONFIG_SWITCH, "true", "serve the live page at /", 0, 1, FIELD(api_page)},
    {"api.dry_run_percent", CR_CONFIG_INTEGER, "50",
     "share of one processor for dry runs and queries of contracts; 0: they are refused", 0, 100,
     FIELD(api_dry_run_percent)},
    {"api.dry_run_new_modules", CR_CONFIG_SWITCH, "true",
     "allow modules in dry runs that the ledger does not store; never during a pause", 0, 1,
     FIELD(api_dry_run_new_modules)},
    {"storage.path", CR_CONFIG_PATH, "HOME/data", "folder of log and state", 0, 0, FIELD(data)},
    {"storage.map_bytes", CR_CONFIG_SIZE, "8GiB", "without effect: the state has no maximum size",
     16 * CR_MIB, 1024 * CR_GIB, FIELD(state_map_bytes)},
    {"storage.memory_bytes", CR_CONFIG_SIZE, "0",
     "memory budget for cached state pages; 0: a quarter of the memory of the machine or "
     "control group",
     16 * CR_MIB, 1024 * CR_GIB, FIELD(memory_bytes)},
    {"storage.index", CR_CONFIG_INDEX, INDEX_ON,
     "indexes to build: records (versions and lists), accounts (their transactions), or none", 0, 0,
     FIELD(storage_index)},
    {"storage.log_days", CR_CONFIG_INTEGER, "7",
     "commits older than this are pruned from the log, but stay in the history", 0, 36500,
     FIELD(log_days)},
    {"storage.log_bytes", CR_CONFIG_SIZE, "16GiB",
     "above this size, the oldest commits are pruned from the log, but stay in the history", 0,
     CR_MIB *CR_GIB, FIELD(log_bytes)},
    {"storage.keep_days", CR_CONFIG_INTEGER, "36500",
     "commits older than this are deleted from the history, too; ignored in protocol 1", 0, 36500,
     FIELD(keep_days)},
    {"storage.keep_bytes", CR_CONFIG_SIZE, "1024TiB",
     "size limit for log and history together, above which the oldest commits are deleted; ignored "
     "in protocol 1",
     0, CR_MIB *CR_GIB, FIELD(keep_bytes)},
    {"storage.archive", CR_CONFIG_SWITCH, "false",
     "keep the whole log: never prune commits, and never skip them by a state sync", 0, 1,
     FIELD(archive)},
    {"storage.snapshot_seconds", CR_CONFIG_INTEGER, "300",
     "time between two snapshots of a busy state; use the same value on all nodes", 1, 86400,
     FIELD(snapshot_seconds)},
    {"storage.scrub_days", CR_CONFIG_INTEGER, "7",
     "time in which the node reads all entries and its log once, to find damage", 1, 36500,
     FIELD(scrub_days)},
    {"recorder.bytes", CR_CONFIG_SIZE, "64MiB", "size of the recording for creto replay; 0: none",
     0, 64 * CR_GIB, FIELD(recorder_bytes)},
    {"mempool.bytes", CR_CONFIG_SIZE, "32MiB",
     "maximum total size of pending transactions; with less than 896 MiB of memory, the default "
     "drops to a quarter",
     CR_MIB, 4 * CR_GIB, FIELD(mempool_bytes)},
    {"mempool.transactions", CR_CONFIG_INTEGER, "16384", "maximum number of pending transactions",
     64, 1048576, FIELD(mempool_txs)},
    {"mempool.per_account", CR_CONFIG_INTEGER, "4096",
     "maximum number of pending transactions per account", 1, 1048576,
     FIELD(mempool_txs_per_account)},
    {"log.level", CR_CONFIG_LEVEL, "info", "error, warn, info or debug", 0, 0, FIELD(log_level)},
};
_Static_assert(CR_COUNT_OF(keys) <= CR_CONFIG_KEYS_MAX, "every key has a place for its source");

#define PEER_PREFIX "p2p.peer."
#define ENV_PREFIX  "CRETO_"

static const char *const levels[] = {NULL, "error", "warn", "info", "debug"};

struct origin {
    enum cr_config_source source;
    const char *where; /* prefix of messages: "creto.conf:12: " */
};

const struct cr_config_key *cr_config_keys(uint32_t *count)
{
    *count = CR_COUNT_OF(keys);
    return keys;
}

const char *cr_config_kind_name(enum cr_config_kind kind)
{
    static const char *const names[] = {NULL,    "path",    "address", "integer", "integer or auto",
                                        "size",  "switch",  "level",   "epoch",   "protocol",
                                        "index", "origins", "hosts",   "names"};
    CR_ASSERT(kind > 0 && kind < CR_COUNT_OF(names));
    return names[kind];
}

const char *cr_config_source_name(enum cr_config_source source)
{
    static const char *const names[] = {"default", "file", "environment", "flag"};
    CR_ASSERT(source < CR_COUNT_OF(names));
    return names[source];
}

__attribute__((format(printf, 2, 3))) static enum cr_err fail(struct cr_config_failure *failure,
                                                              const char *format, ...)
{
    va_list list;
    va_start(list, format);
    (void)vsnprintf(failure->text, sizeof failure->text, format, list); /* truncation is harmless */
    va_end(list);
    return CR_ERR_CONFIG;
}

/* Copies; false when it does not fit. */
static bool copy_text(char *out, size_t out_bytes, const char *text)
{
    const size_t bytes = strlen(text);
    if (bytes >= out_bytes) return false;
    memcpy(out, text, bytes + 1);
    return true;
}

void cr_config_env_name(const char *name, char *out)
{
    memcpy(out, ENV_PREFIX, sizeof ENV_PREFIX);
    char *at = out + sizeof ENV_PREFIX - 1;
    for (uint32_t i = 0; name[i] != 0 && i < CR_CONFIG_NAME_BYTES - 1; i++) {
        const char c = name[i];
        *at++ = c == '.' ? '_' : (c >= 'a' && c <= 'z') ? (char)(c - 'a' + 'A') : c;
    }
    *at = 0;
}

static const struct cr_config_key *find_key(const char *name)
{
    for (uint32_t i = 0; i < CR_COUNT_OF(keys); i++) {
        if (strcmp(keys[i].name, name) == 0) return &keys[i];
    }
    return NULL;
}

static enum cr_err refuse_unknown_key(const struct origin *from, const char *name,
                                      struct cr_config_failure *failure)
{
    char shown[CR_CONFIG_NAME_BYTES + 8] = "";
    uint32_t best = UINT32_MAX;
    for (uint32_t i = 0; i < CR_COUNT_OF(keys); i++) {
        char candidate[CR_CONFIG_NAME_BYTES + 8] = "";
        (void)copy_text(candidate, sizeof candidate, keys[i].name); /* our own names fit */
        if (from->source == CR_CONFIG_ENV) cr_config_env_name(keys[i].name, candidate);
        const uint32_t distance = cr_text_distance(name, candidate);
        if (distance >= best) continue;
        best = distance;
        memcpy(shown, candidate, sizeof shown);
    }
    if (best <= 2 || best <= strlen(name) / 4) {
        return fail(failure, "%sunknown key '%s'; did you mean '%s'?", from->where, name, shown);
    }
    return fail(failure, "%sunknown key '%s'; 'creto config explain' lists all keys", from->where,
                name);
}

/* ---- values ---- */

static void print_number(const struct cr_config_key *key, uint64_t number, char *out,
                         size_t out_bytes)
{
    if (key->kind == CR_CONFIG_SIZE) {
        cr_config_print_size(number, out, out_bytes);
    } else if (key->kind == CR_CONFIG_AUTO && number == 0) {
        (void)snprintf(out, out_bytes, "auto");
    } else {
        (void)snprintf(out, out_bytes, "%llu", (unsigned long long)number);
    }
}

static enum cr_err set_path(struct cr_config *config, const struct cr_config_key *key,
                            const char *value, const struct origin *from,
                            struct cr_config_failure *failure)
{
    char *out = (char *)config + key->offset;
    const bool absolute = value[0] == '/';
    const size_t home = absolute || value[0] == 0 ? 0 : strlen(config->home) + 1;
    if (value[0] == 0 && key->preset[0] != 0)
        return fail(failure, "%s%s: the path is empty", from->where, key->name);
    if (home + strlen(value) >= key->bytes) {
        return fail(failure, "%s%s: the path is longer than %zu bytes", from->where, key->name,
                    key->bytes - 1);
    }
    if (home > 0) {
        memcpy(out, config->home, home - 1);
        out[home - 1] = '/';
    }
    memcpy(out + home, value, strlen(value) + 1);
    return CR_OK;
}

/* NULL: it is read. Else the form that `value` should have. */
static const char *read_number(const struct cr_config_key *key, const char *value, uint64_t *out)
{
    const uint64_t unit_us = cr_quantity_unit_of(key->name);
    if (key->kind == CR_CONFIG_AUTO && strcmp(value, "auto") == 0) value = "0";
    if (key->kind == CR_CONFIG_SIZE)
        return cr_config_parse_size(value, out) ? NULL
                                                : "a size; write it like 4096, 32MiB or 8GiB";
    if (cr_quantity_read(value, strlen(value), unit_us, out)) return NULL;
    return unit_us != 0 ? cr_quantity_form(unit_us) : "a whole number";
}

static enum cr_err set_number(struct cr_config *config, const struct cr_config_key *key,
                              const char *value, const struct origin *from,
                              struct cr_config_failure *failure)
{
    uint64_t number = 0;
    const char *form = read_number(key, value, &number);
    if (form != NULL)
        return fail(failure, "%s%s: '%s' is not %s", from->where, key->name, value, form);
    const bool is_automatic = number == 0 && strcmp(key->preset, "0") == 0;
    if (!is_automatic && (number < key->least || number > key->most)) {
        char least[32], most[32];
        print_number(key, key->least, least, sizeof least);
        print_number(key, key->most, most, sizeof most);
        return fail(failure, "%s%s: %s is out of range; it must be %s%s%s", from->where, key->name,
                    value, least, key->kind == CR_CONFIG_AUTO ? " or 1 to " : " to ", most);
    }
    char *out = (char *)config + key->offset;
    if (key->bytes == sizeof(uint32_t)) {
        const uint32_t small = (uint32_t)number;
        memcpy(out, &small, sizeof small);
    } else {
        CR_ASSERT(key->bytes == sizeof number);
        memcpy(out, &number, sizeof number);
    }
    return CR_OK;
}

static enum cr_err set_level(struct cr_config *config, const char *value, const struct origin *from,
                             struct cr_config_failure *failure)
{
    for (uint32_t i = CR_LOG_LEVEL_ERROR; i <= CR_LOG_LEVEL_DEBUG; i++) {
        if (strcasecmp(levels[i], value) != 0) continue;
        config->log_level = (enum cr_log_level)i;
        return CR_OK;
    }
    return fail(failure, "%slog.level: '%s' is none of error, warn, info, debug", from->where,
                value);
}

static enum cr_err set_address(struct cr_config *config, const struct cr_config_key *key,
                               const char *value, const struct origin *from,
                               struct cr_config_failure *failure)
{
    const bool is_special =
        !cr_address_ok(key->preset) && (value[0] == 0 || strcmp(value, key->preset) == 0);
    if (!is_special && !cr_address_ok(value)) {
        return fail(failure, "%s%s: '%s' is no address; write it like 127.0.0.1:7000 or [::1]:7000",
                    from->where, key->name, value);
    }
    (void)copy_text((char *)config + key->offset, key->bytes,
                    value); /* cr_address_ok has checked it */
    return CR_OK;
}

static enum cr_err set_switch(struct cr_config *config, const struct cr_config_key *key,
                              const char *value, const struct origin *from,
                              struct cr_config_failure *failure)
{
    const bool on = strcasecmp(value, "true") == 0 || strcasecmp(value, "on") == 0;
    if (!on && strcasecmp(value, "false") != 0 && strcasecmp(value, "off") != 0) {
        return fail(failure, "%s%s: '%s' is neither true nor false", from->where, key->name, value);
    }
    memcpy((char *)config + key->offset, &on, sizeof on);
    return CR_OK;
}

static enum cr_err set_epoch(struct cr_config *config, const struct cr_config_key *key,
                             const char *value, const struct origin *from,
                             struct cr_config_failure *failure)
{
    struct cr_trusted_epoch epoch = {0};
    if (value[0] != 0 && !cr_config_parse_epoch(value, &epoch)) {
        return fail(failure,
                    "%s%s: '%.100s' is not NUMBER:ORIGIN, an epoch from 2 on and 64 hexadecimal "
                    "digits; 'creto epoch show' prints both, ask somebody you trust",
                    from->where, key->name, value);
    }
    memcpy((char *)config + key->offset, &epoch, sizeof epoch);
    return CR_OK;
}

static enum cr_err set_protocol(struct cr_config *config, const struct cr_config_key *key,
                                const char *value, const struct origin *from,
                                struct cr_config_failure *failure)
{
    uint64_t number = 0;
    const bool parsed = cr_config_parse_digits(value, strlen(value), &number);
    if (!parsed || number == 0 || number > UINT32_MAX ||
        !cr_protocol_is_known((uint32_t)number, cr_newest_protocol())) {
        return fail(failure,
                    "%s%s: '%s' is not a protocol that this binary supports; the newest is %u",
                    from->where, key->name, value, cr_newest_protocol());
    }
    config->accept_protocol =
        cr_protocol_is_draft((uint32_t)number) ? CR_PROTOCOL_2 : (uint32_t)number;
    return CR_OK;
}

static enum cr_err set_index(struct cr_config *config, const char *value, const struct origin *from,
                             struct cr_config_failure *failure)
{
    config->storage_index = strcmp(value, INDEX_ON) == 0;
    if (config->storage_index || strcmp(value, "none") == 0) return CR_OK;
    return fail(failure, "%sstorage.index: '%s' is neither " INDEX_ON " nor none", from->where,
                value);
}

static enum cr_err set_origins(struct cr_config *config, const char *value,
                               const struct origin *from, struct cr_config_failure *failure)
{
    static const char host[] = "abcdefghijklmnopqrstuvwxyz0123456789.-_:[]";
    bool is_good = copy_text(config->api_origins, sizeof config->api_origins, value);
    for (const char *at = value; is_good && *at != 0 && strcmp(value, "*") != 0;
         at += strspn(at, ", ")) {
        const size_t scheme = strncmp(at, "https://", 8) == 0  ? 8
                              : strncmp(at, "http://", 7) == 0 ? 7
                                                               : 0;
        const size_t count = strspn(at + scheme, host);
        is_good = scheme > 0 && count > 0;
        at += scheme + count;
    }
    if (is_good) return CR_OK;
    return fail(
        failure,
        "%sapi.origins: write * or a list like https://app.example, http://localhost:3000; in "
        "lower case, without paths",
        from->where);
}

static enum cr_err set_hosts(struct cr_config *config, const char *value, const struct origin *from,
                             struct cr_config_failure *failure)
{
    const bool is_list = value[strspn(value, "abcdefghijklmnopqrstuvwxyz0123456789.-_, ")] == 0;
    if ((is_list || strcmp(value, "*") == 0) &&
        copy_text(config->api_hosts, sizeof config->api_hosts, value))
        return CR_OK;
    return fail(failure,
                "%sapi.hosts: write * or a list like localhost, ledger.example; in lower case, "
                "without ports",
                from->where);
}

static enum cr_err set_names(struct cr_config *config, const char *value, const struct origin *from,
                             struct cr_config_failure *failure)
{
    const bool is_list = value[strspn(value, "abcdefghijklmnopqrstuvwxyz0123456789.-_:, ")] == 0 &&
                         (value[0] == 0 || value[strspn(value, ", ")] != 0);
    if (is_list && copy_text(config->api_names, sizeof config->api_names, value)) return CR_OK;
    return fail(failure,
                "%sapi.names: write a list like ledger.example, 192.0.2.7; in lower case, "
                "without ports",
                from->where);
}

static enum cr_err set_key(struct cr_config *config, const struct cr_config_key *key,
                           const char *value, const struct origin *from,
                           struct cr_config_failure *failure)
{
    switch (key->kind) {
    case CR_CONFIG_PATH: return set_path(config, key, value, from, failure);
    case CR_CONFIG_ADDRESS: return set_address(config, key, value, from, failure);
    case CR_CONFIG_INTEGER:
    case CR_CONFIG_AUTO:
    case CR_CONFIG_SIZE: return set_number(config, key, value, from, failure);
    case CR_CONFIG_SWITCH: return set_switch(config, key, value, from, failure);
    case CR_CONFIG_LEVEL: return set_level(config, value, from, failure);
    case CR_CONFIG_EPOCH: return set_epoch(config, key, value, from, failure);
    case CR_CONFIG_PROTOCOL: return set_protocol(config, key, value, from, failure);
    case CR_CONFIG_HOSTS: return set_hosts(config, value, from, failure);
    case CR_CONFIG_NAMES: return set_names(config, value, from, failure);
    case CR_CONFIG_ORIGINS: return set_origins(config, value, from, failure);
    case CR_CONFIG_INDEX: return set_index(config, value, from, failure);
    }
    CR_UNREACHABLE();
}

static enum cr_err set_peer(struct cr_config *config, const char *name, const char *value,
                            const struct origin *from, struct cr_config_failure *failure)
{
    if (!cr_name_ok(name)) {
        return fail(failure, "%s" PEER_PREFIX "%s: the part after the prefix is no validator name",
                    from->where, name);
    }
    if (!cr_address_ok(value)) {
        return fail(failure, "%s" PEER_PREFIX "%s: '%s' is no address; write it like 10.0.0.7:7000",
                    from->where, name, value);
    }
    uint32_t i = 0;
    while (i < config->peers_count && strcmp(config->peers[i].name, name) != 0)
        i++;
    if (i == CR_CONFIG_PEERS_MAX) {
        return fail(failure, "%smore than %d peers", from->where, CR_CONFIG_PEERS_MAX);
    }
    (void)copy_text(config->peers[i].name, sizeof config->peers[i].name, name);        /* checked */
    (void)copy_text(config->peers[i].address, sizeof config->peers[i].address, value); /* checked */
    if (i == config->peers_count) config->peers_count++;
    return CR_OK;
}

static enum cr_err set_value(struct cr_config *config, const char *name, const char *value,
                             const struct origin *from, struct cr_config_failure *failure)
{
    if (strncmp(name, PEER_PREFIX, sizeof PEER_PREFIX - 1) == 0) {
        return set_peer(config, name + sizeof PEER_PREFIX - 1, value, from, failure);
    }
    const struct cr_config_key *key = find_key(name);
    if (key == NULL) return refuse_unknown_key(from, name, failure);
    if (key == &keys[0]) {
        return fail(failure, "%s%s is chosen by --home or CRETO_NODE_HOME", from->where, name);
    }
    const enum cr_err err = set_key(config, key, value, from, failure);
    if (err == CR_OK) config->sources[key - keys] = (uint8_t)from->source;
    return err;
}

/* ---- the file ---- */

struct file {
    struct cr_config *config;
    struct cr_config_failure *failure;
    const char *path;
    const char *at; /* the next line */
    uint32_t line;
    bool failed;
};

/* The length of a line without its comment. A comment begins with '#' or ';' at the beginning of
 * the line or after a space, but not inside double quotes. */
static size_t length_without_comment(const char *line, size_t count)
{
    bool quoted = false;
    for (size_t i = 0; i < count; i++) {
        const bool may_begin = i == 0 || line[i - 1] == ' ' || line[i - 1] == '\t';
        if (line[i] == '"') quoted = !quoted;
        if ((line[i] == '#' || line[i] == ';') && may_begin && !quoted) return i;
    }
    return count;
}

/* Reads a line for inih. inih does not pass the line number to its handler, so lines are counted
 * here. Indentation and comments are removed here, because inih treats an indented line as a
 * continuation of the previous value, and a '#' behind a value as a part of it. */
static char *read_line(char *text, int text_bytes, void *context)
{
    struct file *file = context;
    if (file->failed || file->at[0] == 0) return NULL;
    const char *line = file->at + strspn(file->at, " \t");
    const size_t whole = strcspn(line, "\n"), count = length_without_comment(line, whole);
    file->at = line + whole + (line[whole] == '\n' ? 1 : 0);
    file->line++;
    if (count >= (size_t)text_bytes) {
        file->failed = true;
        (void)fail(file->failure, "%s:%u: the line is longer than %d bytes", file->path, file->line,
                   text_bytes - 1);
        return NULL;
    }
    memcpy(text, line, count);
    text[count] = 0;
    return text;
}

static bool is_set_twice(const struct file *file, const char *name)
{
    const struct cr_config_key *key = find_key(name);
    if (key != NULL) return file->config->sources[key - keys] == CR_CONFIG_FILE;
    if (strncmp(name, PEER_PREFIX, sizeof PEER_PREFIX - 1) != 0) return false;
    for (uint32_t i = 0; i < file->config->peers_count; i++) {
        if (strcmp(file->config->peers[i].name, name + sizeof PEER_PREFIX - 1) == 0) return true;
    }
    return false;
}

/* Strips the surrounding quotes. False: the closing quote is missing. */
static bool remove_quotes(char *text)
{
    const size_t bytes = strlen(text);
    if (bytes < 2 || text[bytes - 1] != '"') return false;
    memmove(text, text + 1, bytes - 2);
    text[bytes - 2] = 0;
    return true;
}

static int on_pair(void *context, const char *section, const char *name, const char *value)
{
    struct file *file = context;
    if (file->failed) return 0;

    char where[CR_PATH_BYTES_MAX + 64], full[2 * CR_CONFIG_NAME_BYTES], text[CR_PATH_BYTES_MAX];
    (void)snprintf(where, sizeof where, "%s:%u: ", file->path, file->line);
    const int count = snprintf(full, sizeof full, "%s.%s", section, name);
    const struct origin from = {CR_CONFIG_FILE, where};
    file->failed = true; /* until the pair is accepted */
    if (section[0] == 0) {
        (void)fail(file->failure, "%s'%s' stands in no section; is a '[section]' line missing?",
                   where, name);
        return 0;
    }
    if (count < 0 || (size_t)count >= sizeof full || !copy_text(text, sizeof text, value)) {
        (void)fail(file->failure, "%sa name or value of this length is not known here", where);
        return 0;
    }
    if (is_set_twice(file, full)) {
        (void)fail(file->failure, "%s'%s' is set twice; remove one of the lines", where, full);
        return 0;
    }
    const bool quoted = text[0] == '"';
    if (quoted && !remove_quotes(text)) {
        (void)fail(file->failure,
                   "%s%s: '%s' has a quotation mark at its beginning and none at its end", where,
                   full, text);
        return 0;
    }
    if (set_value(file->config, full, text, &from, file->failure) != CR_OK) return 0;
    file->failed = false;
    return 1;
}

static enum cr_err load_file(struct cr_config *config, struct cr_config_failure *failure)
{
    char path[CR_PATH_BYTES_MAX + 16];
    struct cr_text_file text;
    (void)snprintf(path, sizeof path, "%s/creto.conf", config->home);
    if (!cr_text_file_open(path, FILE_BYTES_MAX, &text)) {
        if (errno == ENOENT) return CR_OK;
        if (errno == EFBIG)
            return fail(failure, "%s is too large: it may have %d MiB", path, FILE_BYTES_MAX >> 20);
        return fail(failure, "cannot read %s: %s", path, strerror(errno));
    }
    struct file file = {.config = config, .failure = failure, .path = path, .at = text.text};
    enum cr_err err = CR_OK;
    if (strlen(text.text) != text.count) {
        err = fail(failure, "%s has bytes that are zero: it is damaged, or no text", path);
    } else {
        const int bad_line = ini_parse_stream(read_line, &file, on_pair, &file);
        if (file.failed)
            err = CR_ERR_CONFIG;
        else if (bad_line != 0)
            err = fail(failure, "%s:%d: expected 'key = value' or '[section]'", path, bad_line);
    }
    cr_text_file_free(&text);
    return err;
}

/* ---- the environment ---- */

static bool begins_with_section(const char *env)
{
    for (uint32_t i = 0; i < CR_COUNT_OF(keys); i++) {
        char name[CR_CONFIG_NAME_BYTES + 8];
        cr_config_env_name(keys[i].name, name);
        const size_t section = sizeof ENV_PREFIX + strcspn(keys[i].name, ".");
        if (strncmp(env, name, section) == 0) return true;
    }
    return false;
}

static enum cr_err load_variable(struct cr_config *config, const char *variable,
                                 struct cr_config_failure *failure)
{
    const char *equals = strchr(variable, '=');
    if (equals == NULL || strncmp(variable, ENV_PREFIX, sizeof ENV_PREFIX - 1) != 0) return CR_OK;
    char name[2 * CR_CONFIG_NAME_BYTES];
    const size_t name_bytes = (size_t)(equals - variable);
    if (name_bytes >= sizeof name) return CR_OK;
    memcpy(name, variable, name_bytes);
    name[name_bytes] = 0;

    const struct origin from = {CR_CONFIG_ENV, "environment: "};
    for (uint32_t i = 1; i < CR_COUNT_OF(keys); i++) {
        char env[CR_CONFIG_NAME_BYTES + 8];
        cr_config_env_name(keys[i].name, env);
        if (strcmp(env, name) == 0)
            return set_value(config, keys[i].name, equals + 1, &from, failure);
    }
    /* Variables like CRETO_BIN_DIR belong to other programs. One that begins with the name of a
     * section is meant for this configuration, so an unknown key there is a mistake. */
    if (strcmp(name, "CRETO_NODE_HOME") == 0 || !begins_with_section(name)) return CR_OK;
    return refuse_unknown_key(&from, name, failure);
}

static enum cr_err set_home(struct cr_config *config, const char *home,
                            struct cr_config_failure *failure)
{
    char absolute[PATH_MAX];
    if (home[0] == 0) return fail(failure, "the home folder has no name; give --home DIR");
    if (realpath(home, absolute) == NULL) {
        char here[PATH_MAX] = "";
        const bool relative = home[0] != '/';
        if (relative && getcwd(here, sizeof here) == NULL) {
            return fail(failure, "cannot tell the working folder: %s", strerror(errno));
        }
        const size_t before = relative ? strlen(here) + 1 : 0;
        if (before + strlen(home) >= sizeof absolute) return fail(failure, "home: too long");
        if (relative) {
            memcpy(absolute, here, before - 1);
            absolute[before - 1] = '/';
        }
        memcpy(absolute + before, home, strlen(home) + 1);
    }
    /* The default paths below the home folder must fit, too. */
    if (!copy_text(config->home, sizeof config->home - 32, absolute)) {
        return fail(failure, "the path of the home folder is longer than %zu bytes",
                    sizeof config->home - 33);
    }
    return CR_OK;
}

static enum cr_err set_presets(struct cr_config *config, struct cr_config_failure *failure)
{
    static const char below[] = "HOME/";
    const struct origin from = {CR_CONFIG_DEFAULT, ""};
    for (uint32_t i = 1; i < CR_COUNT_OF(keys); i++) {
        const char *preset = keys[i].preset;
        if (strncmp(preset, below, sizeof below - 1) == 0) preset += sizeof below - 1;
        const enum cr_err err = set_key(config, &keys[i], preset, &from, failure);
        if (err != CR_OK) return err;
    }
    config->mempool_bytes = cr_machine_fit(config->mempool_bytes);
    config->api_connections_max = (uint32_t)cr_machine_fit(config->api_connections_max);
    return CR_OK;
}

enum cr_err cr_config_load(const char *home, struct cr_config *out,
                           struct cr_config_failure *failure)
{
    struct cr_config config = {0};
    enum cr_err err = set_home(&config, home, failure);
    if (err == CR_OK) err = set_presets(&config, failure);
    if (err == CR_OK) err = load_file(&config, failure);
    for (char **variable = environ; err == CR_OK && *variable != NULL; variable++)
        err = load_variable(&config, *variable, failure);
    if (err == CR_OK) *out = config;
    return err;
}

enum cr_err cr_config_set(struct cr_config *config, const char *name, const char *value,
                          struct cr_config_failure *failure)
{
    const struct origin from = {CR_CONFIG_FLAG, "--set: "};
    return set_value(config, name, value, &from, failure);
}

/* ---- values as text ---- */

static void print_epoch(const struct cr_trusted_epoch *epoch, char *out, size_t out_bytes)
{
    char origin[2 * CR_HASH_BYTES + 1];
    cr_hex_encode(epoch->origin.bytes, CR_HASH_BYTES, origin);
    out[0] = 0;
    if (epoch->number > 0)
        (void)snprintf(out, out_bytes, "%llu:%s", (unsigned long long)epoch->number, origin);
}

static void print_key(const struct cr_config *config, const struct cr_config_key *key, char *out,
                      size_t out_bytes)
{
    const char *field = (const char *)config + key->offset;
    uint32_t small = 0;
    uint64_t number = 0;
    if (key->bytes == sizeof small) {
        memcpy(&small, field, sizeof small);
        number = small;
    } else if (key->bytes == sizeof number) {
        memcpy(&number, field, sizeof number);
    }
    switch (key->kind) {
    case CR_CONFIG_PATH:
    case CR_CONFIG_ADDRESS: (void)snprintf(out, out_bytes, "%s", field); return;
    case CR_CONFIG_INTEGER:
    case CR_CONFIG_PROTOCOL:
    case CR_CONFIG_AUTO:
    case CR_CONFIG_SIZE: print_number(key, number, out, out_bytes); return;
    case CR_CONFIG_SWITCH: (void)snprintf(out, out_bytes, *field ? "true" : "false"); return;
    case CR_CONFIG_LEVEL: (void)snprintf(out, out_bytes, "%s", levels[config->log_level]); return;
    case CR_CONFIG_EPOCH: print_epoch(&config->trusted_epoch, out, out_bytes); return;
    case CR_CONFIG_HOSTS: (void)snprintf(out, out_bytes, "%s", config->api_hosts); return;
    case CR_CONFIG_NAMES: (void)snprintf(out, out_bytes, "%s", config->api_names); return;
    case CR_CONFIG_ORIGINS: (void)snprintf(out, out_bytes, "%s", config->api_origins); return;
    case CR_CONFIG_INDEX: (void)snprintf(out, out_bytes, *field ? INDEX_ON : "none"); return;
    }
    CR_UNREACHABLE();
}

bool cr_config_get(const struct cr_config *config, const char *name, char *out, size_t out_bytes,
                   enum cr_config_source *source)
{
    const struct cr_config_key *key = find_key(name);
    if (key == NULL) return false;
    print_key(config, key, out, out_bytes);
    *source = (enum cr_config_source)config->sources[key - keys];
    return true;
}

bool cr_config_is_set(const struct cr_config *config, const char *name)
{
    const struct cr_config_key *key = find_key(name);
    CR_ASSERT(key != NULL);
    return config->sources[key - keys] != CR_CONFIG_DEFAULT;
}
