/* SPDX-License-Identifier: Apache-2.0 */
/* genesis.h: what every node of a chain agrees on before the first commit. The file is canonical
 * JSON (docs/reference/genesis.md); its BLAKE3 is the genesis id. This is the decoded form. Pure
 * data. */
#ifndef CR_LEDGER_GENESIS_H
#define CR_LEDGER_GENESIS_H

#include "crypto/mldsa.h"

enum {
    CR_GENESIS_ACCOUNTS_MAX = 1024,
    CR_GENESIS_SETTINGS_MAX = 32,
    CR_GENESIS_GROUPS_MAX = 64,
    CR_GENESIS_ORGANISATIONS_MAX = 64,
    CR_GENESIS_PREFIXES_MAX = 64,
    CR_GENESIS_EPOCH = 1, /* the epoch of the genesis validators */
};

/* Maximum balance of an account. It fits a signed 64-bit integer in any client language, and the
 * sum of two balances fits 64 bits. */
#define CR_BALANCE_MAX UINT64_C(0x7fffffffffffffff)

/* Consensus parameters: identical on all nodes, never taken from the local configuration. */
struct cr_params {
    uint32_t gc_depth;           /* rounds, 8..CR_GC_DEPTH */
    uint32_t round_delay_us;     /* least average time between two vertices of a validator */
    uint32_t idle_delay_us;      /* the same while there is nothing to order */
    uint32_t checkpoint_commits; /* commits between state checkpoints */
    uint32_t score_window;       /* commits between evaluations of the leaders */
    uint32_t tx_ttl_max;         /* commits, <= CR_TX_TTL_MAX */
    uint32_t epoch_rounds;       /* an epoch ends after this many rounds ... */
    uint32_t epoch_ms;           /* ... or after this time; 0: no time limit */
    uint32_t payload_bytes_max;  /* of one vertex, <= CR_PAYLOAD_BYTES_MAX */
};

struct cr_genesis_validator {
    char name[CR_NAME_BYTES_MAX + 1];
    char address[CR_ADDRESS_BYTES_MAX]; /* where peers dial; a node's configuration may override */
    uint64_t stake;
    struct cr_public_key consensus_key; /* ML-DSA-65: signs vertices */
    struct cr_public_key transport_key; /* ML-DSA-65: the QUIC certificate */
    uint64_t standby_votes; /* only in a genesis of protocol 2, in the place of `stake` */
};

struct cr_genesis_account {
    struct cr_public_key key; /* unique among the accounts */
    uint64_t balance;         /* <= CR_BALANCE_MAX */
};

struct cr_genesis_setting {
    uint32_t id; /* ledger/governance/settings.h */
    uint64_t value;
};

/* The fields of a GROUP operation (wire/op_form.h). */
struct cr_genesis_group {
    uint8_t salt[16];
    uint64_t threshold;
    uint32_t count;
    uint8_t members[64 * (CR_HASH_BYTES + 4)];
};

/* Of an organisation: transactions and bytes in one window of commits, and enrolled accounts. */
struct cr_quota {
    uint64_t transactions, bytes, accounts;
};

struct cr_genesis_organisation {
    struct cr_hash account;
    struct cr_quota quota;
};

struct cr_genesis_prefix {
    char text[CR_STATE_KEY_BYTES_MAX + 1]; /* its only slash is at its end */
    struct cr_hash account;
};

struct cr_genesis {
    struct cr_hash id; /* BLAKE3 of the canonical JSON */
    char chain[CR_NAME_BYTES_MAX + 1];
    uint32_t protocol; /* enum cr_protocol, of the first epoch */
    uint64_t timestamp_ms;
    struct cr_params params;
    uint32_t validators_count; /* >= 1; sorted by consensus key, the index is the seat */
    struct cr_genesis_validator validators[CR_VALIDATORS_MAX];
    struct cr_hash operator_account; /* may change the validators; zero: nobody may */
    uint32_t accounts_count;
    struct cr_genesis_account accounts[CR_GENESIS_ACCOUNTS_MAX];
    /* Only with protocol 2. */
    struct cr_hash registrar; /* zero: the operator */
    uint32_t settings_count;  /* of those beyond `params` that differ from their defaults */
    struct cr_genesis_setting settings[CR_GENESIS_SETTINGS_MAX];
    uint32_t groups_count;
    struct cr_genesis_group groups[CR_GENESIS_GROUPS_MAX];
    uint32_t organisations_count, prefixes_count;
    struct cr_genesis_organisation organisations[CR_GENESIS_ORGANISATIONS_MAX];
    struct cr_genesis_prefix prefixes[CR_GENESIS_PREFIXES_MAX];
    struct cr_hash owners[CR_VALIDATORS_MAX]; /* by seat; zero: the account of the consensus key */
};

#endif
