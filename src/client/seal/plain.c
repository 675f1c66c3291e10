/* SPDX-License-Identifier: Apache-2.0 */
#include "client/seal/plain.h"

#include <stdlib.h>

#include "client/seal/collection.h"
#include "wire/op_form.h"

enum cr_err cr_seal_protect(struct cr_client *client, const struct cr_seal_pin *pin,
                            char why[CR_WHY_BYTES])
{
    for (size_t i = 0; i < client->sealed_count; i++)
        if (strcmp(client->sealed[i].name, pin->name) == 0) return CR_OK;
    struct cr_seal_pin *more = reallocarray(client->sealed, client->sealed_count + 1, sizeof *pin);
    if (more == NULL) return cr_client_fail(why, CR_ERR_FULL, "out of memory");
    client->sealed = more;
    client->sealed[client->sealed_count++] = *pin;
    return CR_OK;
}

static bool has_plain_value(const struct cr_op *op)
{
    const size_t intro = strlen(CR_AGE_INTRO);
    return (op->type == CR_OP_PUT || (op->type == CR_OP_CHECK && op->value_bytes > 0)) &&
           (op->value_bytes < intro || memcmp(op->value, CR_AGE_INTRO, intro) != 0);
}

/* Returns the name of the collection in which this operation has a plain value, or NULL. */
static const char *find_exposed(const struct cr_client *client, const struct cr_op *op)
{
    for (size_t i = 0; i < client->sealed_count && has_plain_value(op); i++) {
        const struct cr_state_value key = {op->key, op->key_bytes};
        if (cr_seal_place_of(&client->sealed[i], key) == CR_SEAL_VALUE)
            return client->sealed[i].name;
    }
    return NULL;
}

/* The same for a transaction. The size of a proposal bounds the recursion. */
static const char *find_plain(const struct cr_client *client, const struct cr_tx *tx,
                              struct cr_op *op)
{
    const char *name = NULL;
    struct cr_tx proposed;
    for (size_t position = 0; name == NULL && cr_tx_op_next(tx, &position, op);) {
        name = find_exposed(client, op);
        if (op->type == CR_OP_PROPOSE && op->value_bytes <= CR_PROPOSAL_BYTES_MAX &&
            cr_tx_decode_unsigned(op->value, op->value_bytes, &proposed) == CR_OK)
            name = find_plain(client, &proposed, op);
    }
    return name;
}

static enum cr_err refuse_if_named(const char *name, char why[CR_WHY_BYTES])
{
    if (name == NULL) return CR_OK;
    return cr_client_fail(why, CR_ERR_MALFORMED,
                          "a value in the sealed collection %s is plain, and every node would show "
                          "it for ever; nothing was sent. Use cr_collection_seal",
                          name);
}

enum cr_err cr_seal_refuse_plain(const struct cr_client *client, const struct cr_tx *tx,
                                 char why[CR_WHY_BYTES])
{
    if (client->sealed_count == 0) return CR_OK;
    return refuse_if_named(find_plain(client, tx, &(struct cr_op){0}), why);
}

enum cr_err cr_seal_refuse_plain_op(const struct cr_client *client, const struct cr_op *op,
                                    char why[CR_WHY_BYTES])
{
    return refuse_if_named(find_exposed(client, op), why);
}
