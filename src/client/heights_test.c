/* SPDX-License-Identifier: Apache-2.0 */
/* Recent heights pass the vectors that all clients share. */
#include "client/heights.h"

#include "tests/vectors/vectors.h"

enum { NODES = 4, NOW_US = 10 };

static uint64_t number_at(const json_t *list, size_t index)
{
    return (uint64_t)json_integer_value(json_array_get(list, index));
}

static void sightings_confirm_the_shared_heights(void **state)
{
    static struct cr_pool pool = {.nodes_end = NODES, .credentials.stake_total = NODES};
    static struct cr_pool_node nodes[NODES];
    (void)state;
    json_t *vectors = vectors_load("heights");
    for (size_t i = 0; i < json_array_size(vectors); i++) {
        const json_t *vector = json_array_get(vectors, i),
                     *usual = json_object_get(vector, "usual");
        for (size_t k = 0; k < NODES; k++) {
            const json_t *seen = json_array_get(json_object_get(vector, "sightings"), k);
            pool.nodes[k] = &nodes[k];
            nodes[k].usual_epoch = usual ? number_at(usual, k) : number_at(seen, 0);
            nodes[k].sighting =
                (struct cr_sighting){.epoch = number_at(seen, 0),
                                     .commit = number_at(seen, 1),
                                     .until_us = json_array_size(seen) == 2 ? NOW_US + 1 : NOW_US};
        }
        const uint64_t wanted = (uint64_t)json_integer_value(json_object_get(vector, "height"));
        if (cr_heights_recall(&pool, NOW_US) != wanted) fail_msg("%s", vector_text(vector, "name"));
    }
    json_decref(vectors);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(sightings_confirm_the_shared_heights)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
