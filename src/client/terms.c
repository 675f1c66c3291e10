/* SPDX-License-Identifier: Apache-2.0 */
/* terms.c: the chain and the last valid commit of a new transaction. */
#include <string.h>

#include "client/heights.h"
#include "client/read.h"
#include "os/clock.h"

/* A node that is starting does not know its chain yet, and one that catches up is behind. */
const struct cr_question cr_status_question = {
    .request = {.method = "GET", .path = "/v1/node/status"}, .needs_ready = true};

enum cr_err cr_read_chain(struct cr_client *client, struct cr_client_chain *out,
                          struct cr_read *read)
{
    const bool is_read = cr_read(client, &cr_status_question, read) == CR_FOUND &&
                         cr_client_chain_read(read->json, out);
    const char *detail = cr_client_text(read->problem, "detail");
    if (!is_read && read->status != 0) {
        read->status = 0;
        read->err =
            cr_client_fail(read->why, CR_ERR_UNAVAILABLE, "no node says which chain it serves; %s",
                           detail[0] != 0 ? detail : "try again when one has started");
    }
    cr_read_free(read);
    return read->err;
}

enum cr_err cr_terms_of_chain(const struct cr_client *client, const struct cr_client_chain *chain,
                              struct cr_terms *out, char why[CR_WHY_BYTES])
{
    const struct cr_credentials *known = &client->pool.credentials;
    if (known->seats && !client->pool.options.agree &&
        !cr_hash_equal(&known->genesis_id, &chain->genesis_id))
        return cr_client_fail(why, CR_ERR_MISMATCH,
                              "a node serves another chain than the one in the genesis");
    *out = (struct cr_terms){.valid_until_commit = cr_client_valid_until(chain)};
    memcpy(out->genesis_id, (known->seats ? known->genesis_id : chain->genesis_id).bytes,
           sizeof out->genesis_id);
    return CR_OK;
}

enum cr_err cr_client_terms(struct cr_client *client, struct cr_terms *out, char why[CR_WHY_BYTES])
{
    /* The loop may not have run for a while, so its time is of no use. */
    struct cr_client_chain chain = {.commit_index = cr_heights_recall(&client->pool, cr_now_us())};
    *out = (struct cr_terms){0};
    why[0] = 0;
    if (chain.commit_index > 0) return cr_terms_of_chain(client, &chain, out, why);
    struct cr_read read;
    const enum cr_err err = cr_read_chain(client, &chain, &read);
    (void)snprintf(why, CR_WHY_BYTES, "%s", err == CR_OK ? read.warning : read.why);
    return err == CR_OK ? cr_terms_of_chain(client, &chain, out, why) : err;
}
