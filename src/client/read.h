/* SPDX-License-Identifier: Apache-2.0 */
/* read.h: blocking reads of one thing, and of the pages of a list. A read has four results, so that
 * no caller can take "I could not find out" for "no". ask.h chooses the nodes. */
#ifndef CR_CLIENT_READ_H
#define CR_CLIENT_READ_H

#include "client/ask.h"

enum cr_found {
    CR_FAILED = 0, /* no usable answer: nothing is known about the thing */
    CR_FOUND,
    CR_ABSENT, /* the node says that there is no such thing */
    CR_PRUNED, /* the node has deleted that history, or has no index; another may have it */
};

/* The question for a path; further members of cr_question may follow the path. */
#define CR_GET(...) (&(struct cr_question){.request.method = "GET", .request.path = __VA_ARGS__})
/* The same for a single node, whose answer the caller verifies. */
#define CR_GET_FROM(index, ...) \
    CR_GET(__VA_ARGS__, .request.reply_bytes_max = 4 << 20, .is_pinned = true, .node = (index))

struct cr_read {
    json_t *json;    /* an object if the thing is found, unless the question `is_raw`; else NULL */
    json_t *problem; /* what a node has answered instead, or NULL */
    char *body;      /* of a raw answer, with a zero byte after it; else NULL */
    size_t body_bytes;
    int status; /* of HTTP; 0: no node has given a usable answer */
    /* CR_OK: found. CR_ERR_NOT_FOUND: absent. CR_ERR_PERMISSION: one side refuses the other.
     * CR_ERR_CONFIG: the node refuses the request as it is. CR_ERR_MALFORMED: the server is no
     * node. CR_ERR_MISMATCH: the answer is false. CR_ERR_UNAVAILABLE: pruned, or any other failure.
     */
    enum cr_err err;
    bool is_unconfirmed; /* too few nodes stand behind it: store nothing as settled */
    /* The state is that after this commit or a later one; exactly that if the question `is_dated`.
     * 0: the nodes name none. */
    uint64_t commit;
    bool needs_access;          /* another token or certificate may help */
    bool is_of_later_era;       /* the context lacks a recovery, and `why` says how to add it */
    char why[CR_WHY_BYTES];     /* unless it is found */
    char warning[CR_WHY_BYTES]; /* the answer is stale or unconfirmed; else empty */
};

/* Fills all of *out, which the caller releases with cr_read_free after any result. */
CR_MUST_CHECK enum cr_found cr_read(struct cr_client *client, const struct cr_question *question,
                                    struct cr_read *out);
/* Releases `json`, `problem` and `body`. The other members stay valid. */
void cr_read_free(struct cr_read *read);
/* The same, but hands `json` to the caller. */
CR_MUST_CHECK json_t *cr_read_take(struct cr_read *read);
/* Describes a call of any kind that has ended with an error, as a read that has failed. */
void cr_read_failure_of(const struct cr_call *call, struct cr_read *out);

/* The chain and its height, by cr_status_question. Returns read->err; *read needs no release. */
CR_MUST_CHECK enum cr_err cr_read_chain(struct cr_client *client, struct cr_client_chain *out,
                                        struct cr_read *read);
/* The terms of a new transaction on it. CR_ERR_MISMATCH: the client has another genesis. */
CR_MUST_CHECK enum cr_err cr_terms_of_chain(const struct cr_client *client,
                                            const struct cr_client_chain *chain,
                                            struct cr_terms *out, char why[CR_WHY_BYTES]);

/* ---- lists ---- */

enum { CR_PAGES_PATH_BYTES = 8192 };

/* The caller sets the first members and zeroes the rest. It may change `question`, `limit` and
 * `parameters` between pages. At the end it calls cr_read_free on `page`. */
struct cr_pages {
    struct cr_client *client;
    struct cr_question question; /* its path is borrowed until the first page is read */
    const char *list;            /* the member that has the items */
    uint32_t limit;              /* items of a page */
    const char *parameters;      /* for each page, like "&values=0"; or NULL */

    struct cr_read page;         /* the last one, or the reason why it was not read */
    const json_t *items;         /* its array; valid until the next page */
    bool is_done;                /* it is the last page of the list */
    struct cr_record_key prefix; /* of the first page */
    char next[CR_PAGES_PATH_BYTES];
};

/* Reads the next page; the list must not be done. Only a first page can be absent. After a failure
 * the same page can be tried again. */
CR_MUST_CHECK enum cr_found cr_pages_next(struct cr_pages *pages);
/* Goes on at this cursor, also if the list is done. The path of `question` must still be valid.
 * False: the cursor is unusable. */
CR_MUST_CHECK bool cr_pages_resume(struct cr_pages *pages, const json_t *cursor);

#endif
