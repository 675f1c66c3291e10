/* SPDX-License-Identifier: Apache-2.0 */
#include "audit/anchor.h"

/* The roots are the left siblings of the path. */
json_t *cr_anchor_json(const struct cr_tlog_path *path, uint64_t size)
{
    json_t *roots = json_array();
    for (uint32_t height = 0, used = 0; height < CR_TLOG_ROOTS_MAX; height++) {
        const uint64_t sibling = ((path->index >> height) ^ 1) << height; /* its first leaf */
        if (sibling < path->index)
            json_array_insert_new(roots, 0, cr_json_id(&path->siblings[used]));
        used += sibling < size;
    }
    return json_pack("{s:o, s:o}", "size", cr_json_number(path->index), "roots", roots);
}

bool cr_anchor_read(const json_t *json, struct cr_tlog *out)
{
    const json_t *size = json_object_get(json, "size"), *roots = json_object_get(json, "roots");
    *out = (struct cr_tlog){.size = (uint64_t)json_integer_value(size)};
    bool is_read = json_object_size(json) == 2 && cr_json_is_count(size) && json_is_array(roots) &&
                   json_array_size(roots) == cr_tlog_roots_count(out->size);
    for (size_t i = 0; is_read && i < json_array_size(roots); i++)
        is_read = cr_json_read_hex(json_array_get(roots, i), out->roots[i].bytes, CR_HASH_BYTES);
    return is_read;
}
