/* SPDX-License-Identifier: Apache-2.0 */
/* public.c: updates the trust file of a client, for creto/client.h. */
#include <stdlib.h>

#include "client/call.h"
#include "client/trust/update.h"
#include "config/genesis/genesis_file.h"

static void add_warning(void *context, enum cr_trust_event event, const char *text)
{
    char *why = context;
    const size_t count = strlen(why);
    if (event != CR_TRUST_REQUEST)
        (void)snprintf(why + count, CR_WHY_BYTES - count, "%s%s", count > 0 ? "\n" : "", text);
}

static enum cr_err use_file(struct cr_credentials *known, json_t *file, char **out,
                            char why[CR_WHY_BYTES])
{
    char fault[CR_JSON_WHY_BYTES];
    char *text = json_dumps(file, JSON_INDENT(1) | JSON_ENSURE_ASCII);
    if (!text) return cr_client_fail(why, CR_ERR_FULL, "out of memory");
    if (!cr_credentials_use_trust(known, file, fault)) {
        free(text);
        return cr_client_fail(why, CR_ERR_CONFIG, "the new trust file: %s", fault);
    }
    *out = text;
    return CR_OK;
}

static enum cr_err update_client(struct cr_client *client, const struct cr_genesis *genesis,
                                 char **text, char why[CR_WHY_BYTES])
{
    struct cr_credentials *known = &client->pool.credentials;
    json_t *before = json_incref(known->trust_json), *after = NULL;
    const struct cr_trust_order order = {.genesis = genesis,
                                         .file = before,
                                         .name = "the trust file",
                                         .on_event = add_warning,
                                         .context = why};
    why[0] = 0;
    enum cr_err err = cr_trust_update(client, &order, &after, why);
    /* The pool reads a changed file again. That one may drop validators, which must not return. */
    if (err == CR_OK && known->trust_json != before)
        err = cr_client_fail(why, CR_ERR_UNAVAILABLE, "the trust file has just changed; try again");
    if (err == CR_OK) err = use_file(known, after, text, why);
    json_decref(before);
    json_decref(after);
    return err;
}

enum cr_err cr_client_update_trust(struct cr_client *client, const char *genesis_file, char **text,
                                   char why[CR_WHY_BYTES])
{
    struct cr_config_failure failure;
    struct cr_genesis *genesis = calloc(1, sizeof *genesis);
    if (!genesis) return cr_client_fail(why, CR_ERR_FULL, "out of memory");
    const enum cr_err err = cr_genesis_load(genesis_file, genesis, &failure) == CR_OK
                                ? update_client(client, genesis, text, why)
                                : cr_client_fail(why, CR_ERR_CONFIG, "%s", failure.text);
    free(genesis);
    return err;
}
