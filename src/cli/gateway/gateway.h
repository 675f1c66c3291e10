/* SPDX-License-Identifier: Apache-2.0 */
/* gateway.h: serves the routes of a node through a client's pool (docs/guides/gateway.md). It has
 * one thread, and stores nothing.
 *
 *   gateway.c  the command and its loop
 *   forward.c  requests become calls
 *   answers.c  calls become answers, and the gateway's own answers */
#ifndef CR_CLI_GATEWAY_GATEWAY_H
#define CR_CLI_GATEWAY_GATEWAY_H

#include "client/ask.h"
#include "client/deliver.h"
#include "http/server.h"

struct cr_gateway {
    struct cr_client *client;
    bool is_public;
    size_t bodies_bytes; /* of open requests */
};

struct cr_forward {
    struct cr_gateway *gateway;
    struct cr_http_stream *stream;
    uint8_t *body; /* until its call has a copy */
    size_t body_count;
    struct cr_call *call;
    uint32_t txs_count; /* 0: its call is a read */
    bool is_json;
};

struct cr_http_handler cr_gateway_handler(struct cr_gateway *gateway);

/* Its call is done. */
void cr_gateway_answer(struct cr_forward *forward);
/* Answers with a problem. */
void cr_gateway_refuse(struct cr_forward *forward, unsigned status, const char *label,
                       const char *detail);
/* False: the path is not one of health or metrics. */
bool cr_gateway_answer_itself(struct cr_forward *forward, const char *path);

#endif
