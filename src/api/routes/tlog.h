/* SPDX-License-Identifier: Apache-2.0 */
/* tlog.h: what the routes of receipts and of the transparency log share. */
#ifndef CR_API_ROUTES_TLOG_H
#define CR_API_ROUTES_TLOG_H

#include "api/request.h"

#define CR_TEXT_TYPE "text/plain; charset=utf-8"
enum { CR_SIGNED_WAIT_S = 2 }; /* for a signed tree head, without the header Prefer */

/* The summary of the newest commit. False: there is none, and the request is answered. */
bool cr_tlog_newest(struct cr_request *request, struct cr_summary *out, enum cr_served *served);
/* After that: calls `read` with a snapshot of the state. */
enum cr_err cr_tlog_read(struct cr_request *request,
                         enum cr_err (*read)(struct cr_leaves *leaves, void *context),
                         void *context);
/* For its errors. `commit`: the first that it has needed, if that is known; else 1. */
enum cr_served cr_tlog_fail(struct cr_request *request, enum cr_err err, uint64_t commit);

/* The path after /tlog/tile/. */
struct cr_tile {
    bool has_leaves; /* and not their hashes */
    uint32_t height, count;
    uint64_t first; /* of the nodes of that height */
};
bool cr_tile_parse(const char *text, size_t count, struct cr_tile *out);

#endif
