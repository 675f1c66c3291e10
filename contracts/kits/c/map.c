/* SPDX-License-Identifier: Apache-2.0 */
/* map.c: a map that can be iterated, in the same records as the map of the Rust kit. */
#include "creto.h"

static struct bytes value_record(struct bytes map, struct bytes key)
{
    return bytes_join(bytes_join(map, TEXT("/is/")), key);
}

/* It has the position + 1, because an amount of 0 is no record. */
static struct bytes place_record(struct bytes map, struct bytes key)
{
    return bytes_join(bytes_join(map, TEXT("/of/")), key);
}

static struct bytes key_record(struct bytes map, uint64_t position)
{
    return bytes_join(bytes_join(map, TEXT("/at/")), amount_to_text(position));
}

static struct bytes count_record(struct bytes map)
{
    return bytes_join(map, TEXT("/count"));
}

static void place_key(struct bytes map, struct bytes key, uint64_t position)
{
    creto_put(key_record(map, position), key);
    creto_put_amount(place_record(map, key), position + 1);
}

struct bytes map_get(struct bytes map, struct bytes key)
{
    return creto_get(value_record(map, key));
}

uint64_t map_count(struct bytes map)
{
    return creto_get_amount(count_record(map));
}

struct bytes map_key_at(struct bytes map, uint64_t position)
{
    return creto_get(key_record(map, position));
}

void map_put(struct bytes map, struct bytes key, struct bytes value)
{
    if (creto_get_amount(place_record(map, key)) == 0) {
        uint64_t count = map_count(map);
        place_key(map, key, count);
        creto_put_amount(count_record(map), count + 1);
    }
    creto_put(value_record(map, key), value);
}

bool map_remove(struct bytes map, struct bytes key)
{
    uint64_t place = creto_get_amount(place_record(map, key));
    if (place == 0) return false;
    uint64_t last = map_count(map) - 1;
    if (place - 1 != last) place_key(map, map_key_at(map, last), place - 1);
    creto_delete(key_record(map, last));
    creto_delete(place_record(map, key));
    creto_delete(value_record(map, key));
    creto_put_amount(count_record(map), last);
    return true;
}
