/* SPDX-License-Identifier: Apache-2.0 */
/* likeness.h: how the words of two nodes relate (docs/spec/answers.md, Comparing). Pure. */
#ifndef CR_CLIENT_LIKENESS_H
#define CR_CLIENT_LIKENESS_H

#include <jansson.h>

#include "client/rule.h"

enum cr_likeness {
    CR_CONTRARY,
    CR_APART, /* they differ, but both may be true */
    CR_PART,  /* the second says all that the first says */
    CR_SAME,
};

/* Of two answers or problems. `own` lists the members that are not compared, with blanks between
 * them. */
enum cr_likeness cr_likeness_of(json_t *a, json_t *b, const char *own);
/* The same for two queries whose output is an object that ends with the node's clock, in ms. Close
 * clocks count as equal, and others contradict nothing. */
enum cr_likeness cr_likeness_of_clocked(json_t *a, json_t *b, const char *own);
/* The same for the terms of a transaction in two statuses: whether `b` confirms those of `a`. */
enum cr_likeness cr_likeness_of_terms(const json_t *a, const json_t *b);
/* Enters into the poll how `a` relates to `b`, and `b` to `a`. */
void cr_likeness_note(struct cr_poll *poll, uint32_t a, uint32_t b, enum cr_likeness forth,
                      enum cr_likeness back);

#endif
