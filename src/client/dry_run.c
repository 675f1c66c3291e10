/* SPDX-License-Identifier: Apache-2.0 */
/* dry_run.c: the dry runs of the library, which return operations with their fuel. */
#include <stdlib.h>

#include "client/prepare.h"
#include "client/sign.h"

/* NULL: out of memory. */
static char *write_with_fuel(const struct cr_preparation *p)
{
    json_t *root = json_pack("{s:s, s:o}", "mode", p->file.independent ? "independent" : "atomic",
                             "operations", cr_fuel_add(&p->file, p->fuel));
    char *text = json_dumps(root, JSON_COMPACT);
    json_decref(root);
    return text;
}

static enum cr_err run_dry(struct cr_client *client, const struct cr_client_key *key,
                           const struct cr_terms *terms, const char *operations,
                           struct cr_prepare_policy policy, struct cr_dry_run_result *out,
                           char why[CR_WHY_BYTES])
{
    struct cr_tx fields;
    struct cr_preparation p = {.policy = policy,
                               .fields = &fields,
                               .signer = &key->public,
                               .bytes = malloc(CR_TX_BYTES_MAX)};
    json_t *root;
    enum cr_err err = cr_sign_fields(key, terms, &fields, p.why);
    if (cr_sign_parse(operations, &root, &p.file, p.why) != CR_OK) err = CR_ERR_MALFORMED;
    if (!p.bytes) err = cr_client_fail(p.why, CR_ERR_FULL, "out of memory");
    if (err == CR_OK) err = cr_prepare_tx(client, &p);
    out->fee = p.fee;
    out->operations = err == CR_OK ? write_with_fuel(&p) : NULL;
    if (err == CR_OK && !out->operations) err = cr_client_fail(p.why, CR_ERR_FULL, "out of memory");
    cr_preparation_free(&p);
    json_decref(root);
    free(p.bytes);
    return cr_client_fail(why, err, "%s", p.why);
}

/* It always sets a limit, so that an answer without a quote fails. */
enum cr_err cr_client_dry_run(struct cr_client *client, const struct cr_client_key *key,
                              const struct cr_terms *terms,
                              const struct cr_dry_run_request *request,
                              struct cr_dry_run_result *out, char why[CR_WHY_BYTES])
{
    const struct cr_prepare_policy policy = {
        .fee_max = request->max_fee ? cr_min(*request->max_fee, INT64_MAX) : INT64_MAX,
        .always_runs_dry = true,
        .skips_notice = request->skips_notice};
    return run_dry(client, key, terms, request->operations, policy, out, why);
}

enum cr_err cr_client_add_fuel(struct cr_client *client, const struct cr_client_key *key,
                               const struct cr_terms *terms, const char *operations, char **out,
                               char why[CR_WHY_BYTES])
{
    const struct cr_prepare_policy policy = {.fee_max = CR_NO_FEE_LIMIT, .always_runs_dry = true};
    struct cr_dry_run_result result;
    const enum cr_err err = run_dry(client, key, terms, operations, policy, &result, why);
    *out = result.operations;
    return err;
}
