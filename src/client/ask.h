/* SPDX-License-Identifier: Apache-2.0 */
/* ask.h: reads. Nodes are asked until rule.h has an end. If none has a useful answer, the call has
 * the failure that says most (docs/spec/client-rules.md). */
#ifndef CR_CLIENT_ASK_H
#define CR_CLIENT_ASK_H

#include "client/call.h"
#include "client/record_key.h"

enum { CR_FRESH_MS = 2 * 60 * 1000 }; /* the newest commit of an idle chain is up to 90 s old */

struct cr_question {
    struct cr_http_request request; /* is copied */
    uint32_t timeout_ms;            /* 0: that of each attempt */
    bool needs_ready;               /* a status is useful only if its node is ready */
    bool is_dated;                  /* the nodes must agree on reply.height, too */
    bool compares_two;              /* a client with two URLs acts as with `agree` */
    bool ignores_times;             /* so none is taken from a single archive, with its warning */
    bool ends_with_clock;           /* a query for cr_likeness_of_clocked */
    bool may_be_old;                /* an internal look-up, which needs no quorum */
    bool is_raw;                    /* for cr_read: the answer is not JSON */
    bool is_pinned;                 /* only `node` is asked */
    uint32_t node;
    struct cr_authors skipped; /* nodes that are not asked */
    /* Each of these is borrowed until the call ends, or NULL. */
    const struct cr_trust *trust;       /* a receipt must prove the answer, if it can have one */
    const struct cr_record_key *prefix; /* of a list of records whose path has a cursor */
    const char *history;    /* the member with a list that one archive may extend, with a warning */
    const char *needs_list; /* a member that nodes prune: enough nodes must have it, or it fails */
    const char *compares_all_but; /* these members, on a route that is not compared itself */
};
bool cr_ask_path_ok(const char *path);
/* NULL: out of memory. */
struct cr_call *cr_ask(struct cr_client *client, const struct cr_question *question);
/* The rule alone, without what vetted.h and proven.h add. */
struct cr_call *cr_ask_nodes(struct cr_client *client, const struct cr_question *question);
uint64_t cr_question_deadline_us(const struct cr_question *question);

/* The status of a node that is ready. The other nodes confirm only the terms of a transaction. */
extern const struct cr_question cr_status_question;
/* Its reply has a present commit that no liar has chosen; 0 from older nodes. */
extern const struct cr_question cr_present_question;

#endif
