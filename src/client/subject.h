/* SPDX-License-Identifier: Apache-2.0 */
/* subject.h: what a read asks for, and whether an answer is about that
 * (docs/spec/client-rules.md). */
#ifndef CR_CLIENT_SUBJECT_H
#define CR_CLIENT_SUBJECT_H

#include "client/pool.h"
#include "client/record_key.h"
#include "client/routes.h"
#include "ledger/entry.h"

struct cr_subject {
    const struct cr_route *route; /* NULL: nothing is known about its answers */
    bool is_of_node;              /* not of the ledger */
    bool needs_parameter;         /* a proxy could rewrite the key in its path */
    bool is_fixed;                /* the path names its commit */
    bool is_list;       /* of records, whose first page chooses the commit for all others */
    bool is_verifiable; /* its answer is a receipt or a module */
    bool is_comparable; /* all nodes with the same commits give the same answer */
    const char *own;    /* the members that are not compared */
    const struct cr_shape_member *shape; /* that a success must have as a whole, or NULL */
    size_t count;
    uint8_t name[CR_STATE_KEY_BYTES_MAX]; /* a key, a prefix or an id */
    struct cr_record_key prefix;          /* of a list of records */
};

/* False: out of memory. */
CR_MUST_CHECK bool cr_subject_of(const char *path, struct cr_subject *out);
/* The path to send, from malloc: with `needs_parameter` it has the key in its query. */
char *cr_subject_path(const struct cr_subject *subject, const char *path);

/* Whether its route has this path before and after the name. */
bool cr_subject_is(const struct cr_subject *subject, const char *start, const char *end);
/* Checks what needs no other node. After an error, `why` says what is wrong with this success.
 * `json` is its body, or NULL; both get the true contents of a proposal. A receipt is verified if
 * `trust` has a chain. */
CR_MUST_CHECK enum cr_err cr_subject_check(const struct cr_subject *subject,
                                           const struct cr_trust *trust,
                                           struct cr_pool_reply *reply, json_t *json,
                                           char why[CR_JSON_WHY_BYTES]);

#endif
