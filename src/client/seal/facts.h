/* SPDX-License-Identifier: Apache-2.0 */
/* facts.h: what the guard has lately read of the ledger (docs/spec/sealed-guard.md#asking). Looking
 * up an unknown fact makes it wanted, and all wanted facts are fetched together. */
#ifndef CR_CLIENT_SEAL_FACTS_H
#define CR_CLIENT_SEAL_FACTS_H

#include "client/read.h"

enum cr_seal_fact {
    CR_FACT_HEAD,     /* false, or {"owner": ID, "writer": ID, "readers": [ID]} */
    CR_FACT_RECORDS,  /* of an account below the name: [{"key": BYTES, "sealed": BOOLEAN}];
                       * false: the nodes have no index */
    CR_FACT_TABLE,    /* whether the name had a plain table before this account's collection */
    CR_FACT_RESERVED, /* false, or the ID that owns the prefix */
    CR_FACT_VALUE,    /* of a key: false, or {"writer": ID, "sealed": BOOLEAN} */
    CR_FACT_ACCOUNT,  /* of an id: false, or {"organisation": ID, "members": [{"account": ID}]} */
    CR_FACT_EXECUTED, /* of the id of a transaction: a boolean */
};

enum { CR_FACTS_READS_MAX = 16 };

/* It begins as all zero. */
struct cr_seal_facts {
    json_t *known, *wanted;
    uint64_t since_us; /* nothing was asked before */
    bool has_no_filter;
    struct cr_facts_read {
        struct cr_call *call; /* NULL: this place is free */
        json_t *subjects;     /* more than one: it asks the filter */
        json_t *records;      /* of the earlier pages of a list */
        uint32_t pages;
        enum { CR_GIFTS_UNSEEN, CR_GIFTS_FILTERED, CR_GIFTS_LISTED } gifts;
        uint64_t plain_since, sealed_since; /* the lowest versions in those pages */
        bool has_passed_head;
    } reads[CR_FACTS_READS_MAX];
    /* Of a read that has failed. Its fact is then JSON's null. */
    enum cr_err err;
    bool may_pass;
    char why[CR_WHY_BYTES];
};

bool cr_seal_is_ciphertext(struct cr_state_value value);
bool cr_seal_is_head(struct cr_state_value value);

/* Borrowed. NULL: it is unknown. Only CR_FACT_RECORDS and CR_FACT_TABLE have an account. */
const json_t *cr_seal_facts_find(const struct cr_seal_facts *facts, enum cr_seal_fact kind,
                                 struct cr_state_value name, const struct cr_hash *account);
void cr_seal_facts_want(struct cr_seal_facts *facts, enum cr_seal_fact kind,
                        struct cr_state_value name, const struct cr_hash *account);
/* Takes the answers that have come, and asks on, with parts of `whole`. False: no read is open. */
bool cr_seal_facts_fetch(struct cr_seal_facts *facts, struct cr_call *whole);
/* Ends the reads, and wants nothing. */
void cr_seal_facts_cancel(struct cr_seal_facts *facts);
/* The same, and it knows nothing. That frees all memory. */
void cr_seal_facts_clear(struct cr_seal_facts *facts);

#endif
