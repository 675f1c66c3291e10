/* SPDX-License-Identifier: Apache-2.0 */
/* mark.c: lets a writer recognise a value that it has sealed and cannot open
 * (docs/spec/sealed.md#marks). */
#include "client/seal/collection.h"
#include "crypto/hash.h"

#define DOMAIN "creto-sealed-mark-1"

enum { SALT_BYTES = 8 };

/* The nonce has its salt, and gets the tag behind that. The tag covers the current generation,
 * because today's readers may be unable to open a value of another one. */
static void write_tag(const struct cr_collection *c, const struct cr_age_identity *identity,
                      struct cr_state_value key, struct cr_state_value value,
                      struct cr_age_nonce *nonce)
{
    struct cr_hash hash = cr_hash_keyed(identity->seed, DOMAIN, strlen(DOMAIN));
    hash = cr_hash_keyed(hash.bytes, nonce->bytes, SALT_BYTES);
    hash = cr_hash_keyed(hash.bytes, &c->current.head.recipient, sizeof c->current.head.recipient);
    hash = cr_hash_keyed(hash.bytes, key.bytes, key.count);
    hash = cr_hash_keyed(hash.bytes, value.bytes, value.count);
    memcpy(nonce->bytes + SALT_BYTES, hash.bytes, sizeof *nonce - SALT_BYTES);
}

struct cr_age_nonce cr_seal_make_nonce(const struct cr_collection *c, struct cr_state_value key,
                                       struct cr_state_value value)
{
    struct cr_age_nonce nonce;
    cr_cipher_random(&nonce, sizeof nonce);
    if (c->uses_marks && c->identities.count > 0)
        write_tag(c, &c->identities.list[c->identities.count - 1], key, value, &nonce);
    return nonce;
}

bool cr_seal_is_marked(const struct cr_collection *c, const json_t *item,
                       const struct cr_hash *sender, struct cr_state_value key,
                       struct cr_state_value value)
{
    const json_t *mark = json_object_get(item, "mark");
    struct cr_age_nonce found;
    struct cr_hash author;
    if (c == NULL || !cr_json_read_hex(json_object_get(mark, "nonce"), found.bytes, sizeof found) ||
        !cr_json_read_hex(json_object_get(mark, "author"), author.bytes, sizeof author) ||
        !cr_hash_equal(&author, sender))
        return false;
    for (uint32_t i = 0; i < c->identities.count; i++) {
        struct cr_age_nonce expected = found;
        write_tag(c, &c->identities.list[i], key, value, &expected);
        if (memcmp(&expected, &found, sizeof found) == 0) return true;
    }
    return false;
}
