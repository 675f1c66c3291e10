/* SPDX-License-Identifier: Apache-2.0 */
/* shape.h: the members that an answer must have, and their types. Further members and unknown words
 * are allowed, because later versions add them. */
#ifndef CR_CLIENT_SHAPE_H
#define CR_CLIENT_SHAPE_H

#include "json/value.h"

enum cr_shape_type {
    CR_TYPE_NONE, /* no value has it */
    CR_TYPE_ANY,
    CR_TYPE_NULL,
    CR_TYPE_FLAG,
    CR_TYPE_COUNT,
    CR_TYPE_INTEGER,
    CR_TYPE_NUMBER,
    CR_TYPE_TEXT,
    CR_TYPE_HEX,
    CR_TYPE_HASH,
    CR_TYPE_BYTES,  /* text, or {"hex": ...} */
    CR_TYPE_COUNTS, /* an object with any names */
    CR_TYPE_OBJECT,
};

/* About another member of the same object. */
struct cr_shape_condition {
    const char *name; /* NULL: it always holds */
    const char *word; /* NULL: any value */
    bool is_negated;
};

/* A shape is a list of these, which ends with zeros. */
struct cr_shape_member {
    const char *name;
    bool is_required, is_list;
    enum cr_shape_type type;                 /* with `is_list`: of each item */
    enum cr_shape_type other_type;           /* that the member may have instead */
    const struct cr_shape_member *shape;     /* of an object; NULL: any */
    struct cr_shape_condition conditions[3]; /* the row counts if all hold */
};

/* `answer` may be NULL. False: `why` names the first member that is missing or mistyped. */
CR_MUST_CHECK bool cr_shape_check(const struct cr_shape_member *shape, const json_t *answer,
                                  char why[CR_JSON_WHY_BYTES]);

#endif
