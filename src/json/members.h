/* SPDX-License-Identifier: Apache-2.0 */
/* members.h: checks the members of a JSON object and explains what is wrong with them. */
#ifndef CR_JSON_MEMBERS_H
#define CR_JSON_MEMBERS_H

#include "json/value.h"

struct cr_json_member {
    const char *name;
    json_type type;
    bool is_optional;
};

/* Whether `json` is an object that has these members with these types. False: `why` explains it, as
 * in "validators[2].stake is text, not a whole number". `where` is "validators[2]", or "". */
bool cr_json_has(const json_t *json, const char *where, const struct cr_json_member *members,
                 uint32_t count, char why[CR_JSON_WHY_BYTES]);
/* The same, and other members are refused. */
bool cr_json_has_only(json_t *json, const char *where, const struct cr_json_member *members,
                      uint32_t count, char why[CR_JSON_WHY_BYTES]);

/* The first member of an object that is not among `names`, which end with NULL. NULL: none. */
const char *cr_json_find_unknown(const json_t *json, const char *const *names);

#endif
