/* SPDX-License-Identifier: Apache-2.0 */
/* config.h: the configuration of one node: its folders, addresses and limits. Nodes may differ in
 * it; what all validators must agree on is in the genesis file (config/genesis/genesis_file.h).
 *
 * One table (config.c) holds every key with its type, default, range and one line of documentation;
 * `creto config show` and docs/reference/configuration.md are made from it. The file has lines
 * `[section]` and `key = value` (inih). Later sources override earlier ones: default, file,
 * environment variable CRETO_SECTION_KEY, command line. */
#ifndef CR_CONFIG_CONFIG_H
#define CR_CONFIG_CONFIG_H

#include "base/name.h"
#include "os/report.h"
#include "wire/commit.h"

enum {
    CR_PATH_BYTES_MAX = 512,
    CR_CONFIG_PEERS_MAX = CR_VALIDATORS_MAX,
    CR_CONFIG_KEYS_MAX = 48,
    CR_CONFIG_WORKERS_MAX = 64,
    CR_CONFIG_NAME_BYTES = 64, /* of a key; no key has a longer name */
};

/* The source of a value, for `creto config show`. */
enum cr_config_source { CR_CONFIG_DEFAULT = 0, CR_CONFIG_FILE, CR_CONFIG_ENV, CR_CONFIG_FLAG };

struct cr_config {
    char home[CR_PATH_BYTES_MAX];          /* [node] home; the other paths default to be below it */
    char genesis[CR_PATH_BYTES_MAX];       /* [node] genesis        = HOME/genesis.json */
    char data[CR_PATH_BYTES_MAX];          /* [storage] path        = HOME/data   (log/, state/) */
    char keys[CR_PATH_BYTES_MAX];          /* [node] keys           = HOME/keys   (consensus.key,
                                          transport.key, guard) */
    char p2p_listen[CR_ADDRESS_BYTES_MAX]; /* [p2p] listen   = "": address of this validator in
                                                 the genesis */
    char api_listen[CR_ADDRESS_BYTES_MAX]; /* [api] listen   = 127.0.0.1:7080 */
    char api_tls[CR_ADDRESS_BYTES_MAX];    /* [api] tls      = "": off */
    char api_quic[CR_ADDRESS_BYTES_MAX];   /* [api] quic     = auto; "": off */
    char api_origins[CR_PATH_BYTES_MAX];
    char api_hosts[CR_PATH_BYTES_MAX];
    uint32_t api_streams_max;
    bool api_page;
    uint32_t api_dry_run_percent;
    bool api_dry_run_new_modules;
    char api_certificate[CR_PATH_BYTES_MAX], api_key[CR_PATH_BYTES_MAX];
    char api_names[CR_PATH_BYTES_MAX];
    char api_client_ca[CR_PATH_BYTES_MAX], api_tokens[CR_PATH_BYTES_MAX];
    uint32_t api_connections_max;          /* [api] connections_max = 1024 */
    uint64_t state_map_bytes;              /* [storage] map_bytes   = 8GiB; without effect */
    uint64_t memory_bytes;                 /* [storage] memory_bytes = 0: by the memory */
    bool storage_index;                    /* [storage] index       = records,accounts */
    uint32_t log_days;                     /* [storage] log_days    = 7 */
    uint64_t log_bytes;                    /* [storage] log_bytes   = 16GiB */
    uint32_t keep_days;                    /* [storage] keep_days   = 36500 */
    uint64_t keep_bytes;                   /* [storage] keep_bytes  = 1024TiB */
    bool archive;                          /* [storage] archive     = false */
    uint32_t snapshot_seconds;             /* [storage] snapshot_seconds = 300 */
    uint32_t scrub_days;                   /* [storage] scrub_days  = 7 */
    uint64_t recorder_bytes;               /* [recorder] bytes      = 64MiB; 0: off */
    uint64_t mempool_bytes;                /* [mempool] bytes       = 32MiB */
    uint32_t mempool_txs;                  /* [mempool] transactions = 16384 */
    uint32_t mempool_txs_per_account;      /* [mempool] per_account = 4096 */
    uint64_t key_cache_bytes;              /* [node] key_cache_bytes = 0: by the memory */
    uint32_t workers;                      /* [node] workers        = auto (0) */
    uint32_t cross_check;                  /* [node] cross_check    = 4096; 0: none */
    struct cr_trusted_epoch trusted_epoch; /* [node] trusted_epoch  = "": none */
    uint32_t accept_protocol;              /* [node] accept_protocol = 1 */
    bool core_dumps;                       /* [node] core_dumps     = false */
    bool sandbox;
    bool gso;                    /* [p2p] gso             = true */
    enum cr_log_level log_level; /* [log] level           = info */
    uint32_t peers_count;        /* [p2p] peer.NAME = host:port : dial this instead of genesis */
    struct {
        char name[CR_NAME_BYTES_MAX + 1];
        char address[CR_ADDRESS_BYTES_MAX];
    } peers[CR_CONFIG_PEERS_MAX];
    uint8_t sources[CR_CONFIG_KEYS_MAX]; /* enum cr_config_source, in the order of the schema */
};

struct cr_config_failure {
    char text[640]; /* "/x/creto.conf:12: unknown key 'api.listne'; did you mean 'api.listen'?" */
};

enum cr_config_kind {
    CR_CONFIG_PATH = 1, /* absolute, or below the home folder */
    CR_CONFIG_ADDRESS,  /* host:port, [v6]:port */
    CR_CONFIG_INTEGER,
    CR_CONFIG_AUTO,     /* integer or "auto", which is 0 */
    CR_CONFIG_SIZE,     /* bytes: 4096, 32MiB, 8GiB */
    CR_CONFIG_SWITCH,   /* true, false */
    CR_CONFIG_LEVEL,    /* error, warn, info, debug */
    CR_CONFIG_EPOCH,    /* NUMBER:ORIGIN, or nothing */
    CR_CONFIG_PROTOCOL, /* a protocol number that this program knows */
    CR_CONFIG_INDEX,    /* "records,accounts", which is true, or "none" */
    CR_CONFIG_ORIGINS,
    CR_CONFIG_HOSTS,
    CR_CONFIG_NAMES, /* of a certificate */
};

struct cr_config_key {
    const char *name; /* "api.listen" */
    enum cr_config_kind kind;
    const char *preset;   /* default as text; "HOME/..." for paths */
    const char *meaning;  /* one line */
    uint64_t least, most; /* of numbers */
    size_t offset, bytes; /* of the field in struct cr_config */
};
/* The schema, in order. */
const struct cr_config_key *cr_config_keys(uint32_t *count);
const char *cr_config_kind_name(enum cr_config_kind kind);       /* "size" */
const char *cr_config_source_name(enum cr_config_source source); /* "environment" */
/* CRETO_API_LISTEN for "api.listen"; `out` holds CR_CONFIG_NAME_BYTES + 8 bytes. */
void cr_config_env_name(const char *name, char *out);

/* Takes the defaults for a home folder, then HOME/creto.conf if it exists, then the environment.
 * `home` is made absolute. CR_ERR_CONFIG: failure->text names file, line and key, and says how to
 * correct them. */
CR_MUST_CHECK enum cr_err cr_config_load(const char *home, struct cr_config *out,
                                         struct cr_config_failure *failure);
/* Sets one key, such as "api.listen" to "127.0.0.1:9000", with the command line as its source. */
CR_MUST_CHECK enum cr_err cr_config_set(struct cr_config *config, const char *name,
                                        const char *value, struct cr_config_failure *failure);
/* The value of a key as text and its source; false when there is no such key. */
bool cr_config_get(const struct cr_config *config, const char *name, char *out, size_t out_bytes,
                   enum cr_config_source *source);
/* Whether the operator has given this key a value. */
bool cr_config_is_set(const struct cr_config *config, const char *name);

#endif
