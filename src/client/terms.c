/* SPDX-License-Identifier: Apache-2.0 */
/* terms.c: the chain and the last valid commit of a new transaction. A node that names a low height
 * lets it expire; one that names a high one keeps it open for that long. */
#include <string.h>

#include "client/ask.h"
#include "client/sign.h"

static uint64_t valid_until(const struct cr_client_chain *chain)
{
    return chain->commit_index + cr_client_fit_ttl(chain, CR_TTL_PRESET);
}

/* Of the seats that have named at least this commit. */
static uint64_t stake_from(const struct cr_credentials *known, const uint64_t *named,
                           uint64_t commit)
{
    uint64_t stake = 0;
    for (uint32_t seat = 0; seat < known->seats_count; seat++)
        if (named[seat] >= commit) stake += known->seats[seat].stake;
    return stake;
}

static void take_status(const struct cr_credentials *known, const struct cr_call *call,
                        uint64_t *named, char why[CR_WHY_BYTES])
{
    json_t *status = cr_call_parse(&call->reply);
    struct cr_client_chain chain;
    if (call->err == CR_OK && call->reply.seat != CR_NO_SEAT &&
        cr_client_chain_read(status, &chain) &&
        cr_hash_equal(&chain.genesis_id, &known->genesis_id))
        named[call->reply.seat] = valid_until(&chain);
    else if (call->err != CR_OK)
        (void)cr_client_fail(why, CR_OK, "too few validators say their height: %s",
                             cr_call_error(call));
    json_decref(status);
}

/* Asks all nodes, until more than two thirds of the stake have answered. */
static void ask_all(struct cr_client *client, uint64_t *named, char why[CR_WHY_BYTES])
{
    const struct cr_credentials *known = &client->pool.credentials;
    const uint32_t count = client->pool.nodes_end;
    struct cr_call *calls[CR_VALIDATORS_MAX];
    struct cr_question question = cr_status_question;
    uint32_t open = 0;
    question.is_pinned = true;
    for (question.node = 0; question.node < count; question.node++)
        open += (calls[question.node] = cr_ask(client, &question)) != NULL;
    while (open > 0 && stake_from(known, named, 1) <= known->stake_total / 3 * 2) {
        cr_loop_turn(&client->pool.loop, UINT64_MAX);
        for (uint32_t i = 0; i < count; i++) {
            if (!calls[i] || !calls[i]->is_done) continue;
            take_status(known, calls[i], named, why);
            cr_call_free(calls[i]);
            calls[i] = NULL;
            open--;
        }
    }
    for (uint32_t i = 0; i < count; i++)
        cr_call_free(calls[i]);
}

/* The highest commit that more than a third of the stake names: no liar can raise it, nor lower it
 * if two thirds answer. */
static enum cr_err agree_on_terms(struct cr_client *client, struct cr_terms *out,
                                  char why[CR_WHY_BYTES])
{
    const struct cr_credentials *known = &client->pool.credentials;
    uint64_t named[CR_VALIDATORS_MAX] = {0};
    (void)cr_client_fail(why, CR_OK, CR_TOO_FEW_NODES);
    ask_all(client, named, why);
    for (uint32_t seat = 0; seat < known->seats_count; seat++) {
        if (stake_from(known, named, named[seat]) > known->stake_total / 3)
            out->valid_until_commit = cr_max(out->valid_until_commit, named[seat]);
    }
    memcpy(out->genesis_id, known->genesis_id.bytes, sizeof out->genesis_id);
    return out->valid_until_commit > 0 ? CR_OK : CR_ERR_UNAVAILABLE;
}

enum cr_err cr_client_terms(struct cr_client *client, struct cr_terms *out, char why[CR_WHY_BYTES])
{
    const struct cr_credentials *known = &client->pool.credentials;
    struct cr_client_chain chain;
    *out = (struct cr_terms){0};
    if (client->pool.options.agree) return agree_on_terms(client, out, why);
    const enum cr_err err = cr_ask_chain(client, &chain, why);
    if (err != CR_OK) return err;
    if (known->seats && !cr_hash_equal(&known->genesis_id, &chain.genesis_id))
        return cr_client_fail(why, CR_ERR_MISMATCH,
                              "a node serves another chain than that of the genesis");
    out->valid_until_commit = valid_until(&chain);
    memcpy(out->genesis_id, chain.genesis_id.bytes, sizeof out->genesis_id);
    return CR_OK;
}
