/* SPDX-License-Identifier: Apache-2.0 */
#include "client/context/nodes.h"

#include <stdlib.h>

#include "client/answers.h"

static const char *local_text(const struct cr_user_context *context, const char *member)
{
    return json_string_value(json_object_get(context->local, member));
}

void cr_context_add_defaults(const struct cr_user_context *context,
                             struct cr_client_options *options)
{
    if (!options->token_file) options->token_file = local_text(context, "token_file");
    if (!options->ca_file) options->ca_file = local_text(context, "ca_file");
    if (!options->cert_file) options->cert_file = local_text(context, "cert_file");
}

static bool is_missing(const struct cr_user_context *context, const struct cr_trust *trust,
                       const char *name)
{
    return cr_trust_find_signer(json_object_get(cr_trust_newest(trust), "stakes"), name) &&
           cr_context_weight(trust, cr_context_find_node(context, name)) == 0;
}

static bool uses_tls(const struct cr_user_context *context)
{
    const json_t *nodes = cr_context_nodes(context);
    for (size_t i = 0; i < json_array_size(nodes); i++)
        if (strncmp(cr_client_text(json_array_get(nodes, i), "url"), "https:", 6) == 0) return true;
    return false;
}

/* With TLS, a client also needs the CA certificate. Without TLS, validator.json has no URL. */
static void advise_url(const struct cr_user_context *context, const char *name,
                       char advice[CR_ADVICE_BYTES])
{
    if (uses_tls(context)) {
        (void)snprintf(advice, CR_ADVICE_BYTES,
                       "the context has no current URL of the validator %s; install a new network "
                       "file, or ask the members for that validator's validator.json, and run "
                       "'creto context update --validator FILE'",
                       name);
        return;
    }
    (void)snprintf(advice, CR_ADVICE_BYTES,
                   "the context has no current URL of the validator %s; ask the members for "
                   "it, and run 'creto context update --node %s=URL'",
                   name, name);
}

uint32_t cr_context_count_missing(const struct cr_user_context *context,
                                  char advice[CR_ADVICE_BYTES])
{
    json_t *stakes = json_object_get(cr_trust_newest(&context->trust), "stakes"), *stake;
    const char *signer;
    uint32_t count = 0;
    (void)snprintf(advice, CR_ADVICE_BYTES,
                   "if a validator has moved, run 'creto context update --node NAME=URL'");
    json_object_foreach(stakes, signer, stake)
    {
        char name[CR_NAME_BYTES_MAX + 1];
        cr_trust_name_of(signer, name);
        if (!is_missing(context, &context->trust, name)) continue;
        count++;
        advise_url(context, name, advice);
    }
    return count;
}

bool cr_context_next_warning(const struct cr_user_context *context, json_t *warned,
                             char advice[CR_ADVICE_BYTES])
{
    json_t *stakes = json_object_get(cr_trust_newest(&context->trust), "stakes"), *stake;
    const char *signer;
    char why[CR_JSON_WHY_BYTES], name[CR_NAME_BYTES_MAX + 1];
    struct cr_trust first;
    json_object_foreach(stakes, signer, stake)
    {
        cr_trust_name_of(signer, name);
        if (json_object_get(warned, name) || !is_missing(context, &context->trust, name)) continue;
        if (json_object_set_new(warned, name, json_true()) != 0) return false;
        CR_ASSERT(cr_trust_read(json_object_get(context->network, "trust"), &first, why));
        if (is_missing(context, &first, name)) continue;
        advise_url(context, name, advice);
        return true;
    }
    return false;
}

void cr_context_weigh_nodes(const struct cr_user_context *context, struct cr_pool *pool)
{
    struct cr_credentials *known = &pool->credentials;
    const json_t *keys = json_object_get(context->proven, "transport_keys");
    for (uint32_t i = 0; i < known->seats_count; i++) {
        const json_t *node = json_array_get(cr_context_nodes(context), i);
        struct cr_known_seat *seat = &known->seats[i];
        *seat = (struct cr_known_seat){.stake = cr_context_weight(&context->trust, node)};
        (void)snprintf(seat->name, sizeof seat->name, "%s", cr_client_text(node, "name"));
        (void)cr_json_read_hex(json_object_get(keys, seat->name), seat->key, sizeof seat->key);
    }
    (void)cr_trust_quorum_of(cr_trust_newest(&context->trust), &known->stake_total);
    if (local_text(context, "own")) return;
    pool->context = cr_context_is_narrow(context) ? CR_CONTEXT_NARROW : CR_CONTEXT_WIDE;
    (void)cr_context_count_missing(context, pool->advice);
}

/* `node` is NULL for an own node that the network file does not have. */
static enum cr_err add_node(struct cr_pool *pool, const char *text, const json_t *node, char *why)
{
    const char *authority = json_string_value(json_object_get(node, "authority"));
    struct cr_url url;
    CR_ASSERT(cr_url_parse(text, strlen(text), &url));
    (void)snprintf(url.name, sizeof url.name, "%s", cr_client_text(node, "name"));
    const enum cr_err err = cr_pool_add(pool, &url, why);
    if (err != CR_OK || !authority) return err;
    struct cr_pool_node *added = pool->nodes[pool->nodes_end - 1];
    added->authority = cr_context_authority(authority);
    return added->authority ? CR_OK : cr_client_fail(why, CR_ERR_FULL, "out of memory");
}

/* A client that ends soon gains nothing by trying HTTP/3 first. */
static enum cr_err choose_transport(const struct cr_user_context *context, struct cr_pool *pool,
                                    char *why)
{
    struct cr_client_options *options = &pool->options;
    struct cr_net_failure failure;
    const char *own = local_text(context, "own");
    const bool has_keys = json_object_get(context->proven, "transport_keys") &&
                          (!own || cr_context_find_node(context, own));
    if (options->transport == CR_TRANSPORT_AUTO && !(options->keeps_warm && has_keys))
        options->transport = CR_TRANSPORT_TCP;
    if (options->transport == CR_TRANSPORT_TCP) return CR_OK;
    if (!has_keys)
        return cr_client_fail(why, CR_ERR_CONFIG, "the context has no keys for HTTP/3; use TCP");
    if (cr_tls_open_h3(&pool->credentials.quic, NULL, &failure) == CR_OK) return CR_OK;
    return cr_client_fail(why, failure.err, "%s", failure.text);
}

static enum cr_err use_chain(const struct cr_user_context *context, struct cr_credentials *known,
                             char *why)
{
    char fault[CR_JSON_WHY_BYTES];
    CR_ASSERT(!known->seats);
    if (!known->trust.chain) CR_ASSERT(cr_credentials_use_trust(known, context->proven, fault));
    known->genesis_id = context->trust.genesis_id;
    if (!cr_hash_equal(&known->trust.genesis_id, &known->genesis_id))
        return cr_client_fail(why, CR_ERR_CONFIG,
                              "the trust file does not belong to the context's chain");
    known->seats_count = (uint32_t)json_array_size(cr_context_nodes(context));
    known->seats = calloc(known->seats_count, sizeof *known->seats);
    return known->seats ? CR_OK : cr_client_fail(why, CR_ERR_FULL, "out of memory");
}

enum cr_err cr_context_add_nodes(const struct cr_user_context *context, struct cr_pool *pool,
                                 char why[CR_WHY_BYTES])
{
    const char *own = local_text(context, "own");
    CR_ASSERT(pool->nodes_end == 0);
    enum cr_err err = use_chain(context, &pool->credentials, why);
    if (err == CR_OK) err = choose_transport(context, pool, why);
    if (err != CR_OK) return err;
    pool->options.agree = !own;
    cr_context_weigh_nodes(context, pool);
    if (own) {
        const json_t *node = cr_context_find_node(context, own);
        return add_node(pool, node ? cr_client_text(node, "url") : own, node, why);
    }
    for (uint32_t i = 0; i < pool->credentials.seats_count && err == CR_OK; i++) {
        const json_t *node = json_array_get(cr_context_nodes(context), i);
        err = add_node(pool, cr_client_text(node, "url"), node, why);
    }
    return err;
}
