/* SPDX-License-Identifier: Apache-2.0 */
/* vectors.h: the files of this folder, for unit tests. */
#ifndef CR_TESTS_VECTORS_VECTORS_H
#define CR_TESTS_VECTORS_VECTORS_H

#include <jansson.h>
#include <stdlib.h>

#include "base/testing/unit.h"

static inline json_t *vectors_load(const char *name)
{
    const char *root = getenv("CRETO_ROOT");
    char path[4096];
    (void)snprintf(path, sizeof path, "%s/tests/vectors/%s.json", root ? root : ".", name);
    json_t *json = json_load_file(path, JSON_ALLOW_NUL, NULL);
    assert_true(json_array_size(json) + json_object_size(json) > 0);
    return json;
}

static inline const char *vector_text(const json_t *vector, const char *name)
{
    return json_string_value(json_object_get(vector, name));
}

#endif
