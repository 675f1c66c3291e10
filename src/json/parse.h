/* SPDX-License-Identifier: Apache-2.0 */
/* parse.h: parses JSON that people have written, and explains their usual mistakes. The text is in
 * its plain form (base/text.h). */
#ifndef CR_JSON_PARSE_H
#define CR_JSON_PARSE_H

#include "json/value.h"

struct cr_json_parser {
    const char *text;
    size_t count;
    size_t flags; /* of jansson; duplicate members are always refused */
    size_t at;    /* where the next value begins; `count` after the last */
    size_t line;  /* of `at`, from 1 */
};

/* False: the text is empty, or has so many small values that they would exhaust the memory. */
bool cr_json_parse_begin(struct cr_json_parser *parser, const char *text, size_t count,
                         size_t flags, char why[CR_JSON_WHY_BYTES]);
/* The next object or list, as in JSON Lines. NULL: `why` names the line and the mistake. */
json_t *cr_json_parse_next(struct cr_json_parser *parser, char why[CR_JSON_WHY_BYTES]);

/* A text that is one object or list. */
json_t *cr_json_parse(const char *text, size_t count, size_t flags, char why[CR_JSON_WHY_BYTES]);

/* The place after the string whose opening quotation mark is at `at`; `count` if it has no end. */
size_t cr_json_skip_string(const char *text, size_t count, size_t at);

#endif
