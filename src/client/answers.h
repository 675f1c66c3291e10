/* SPDX-License-Identifier: Apache-2.0 */
/* answers.h: what the JSON of a node means. */
#ifndef CR_CLIENT_ANSWERS_H
#define CR_CLIENT_ANSWERS_H

#include <jansson.h>

#include "base/base.h"

/* A string of a node's answer, safe to print: "" if it is missing, and "?" if it could control a
 * terminal. Keys and values of records may have any character, and are not read with these. */
const char *cr_client_word(const json_t *string);
/* A member as such a string or as a number; "" and 0 if it is missing. */
const char *cr_client_text(const json_t *object, const char *name);
uint64_t cr_client_number(const json_t *object, const char *name);

/* The name of the result: an item's "result" member, or the suffix of a problem's "type". */
const char *cr_client_result(const json_t *item);
/* Whether it refuses our token. The status 401 also stands for a bad signature. */
bool cr_client_is_denial(const json_t *problem);

/* What one answer means for the transaction. */
enum cr_delivery {
    CR_DELIVERY_OPEN = 0, /* unknown: the node cannot take it now, or has no useful answer */
    CR_DELIVERY_RECEIVED, /* the node has it and will propose it */
    CR_DELIVERY_REFUSED,  /* the node refuses it, but others may know more */
    CR_DELIVERY_FINAL,
    CR_DELIVERY_REJECTED, /* executed without effect */
    CR_DELIVERY_EXPIRED,  /* it can never execute any more */
    CR_DELIVERY_INVALID,  /* no node of this chain will ever execute it */
};

/* What an answer with this HTTP status means. `answer` is a problem, or an item of the results.
 * Nodes of version 0.1.0 call some open outcomes rejected; these stay open here. */
enum cr_delivery cr_delivery_judge(int status, const json_t *answer);

#endif
