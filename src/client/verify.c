/* SPDX-License-Identifier: Apache-2.0 */
/* verify.c: checks a receipt for a program, as creto-verify does. */
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "client/call.h"
#include "os/clock.h"
#include "receipt/expect.h"
#include "receipt/sealed.h"

static enum cr_err read_expectation(const char *const *words, struct cr_expectation *out,
                                    char why[CR_WHY_BYTES])
{
    char fault[CR_JSON_WHY_BYTES];
    bool is_valid = true;
    for (; words && *words && is_valid; words++)
        is_valid = cr_expectation_add(out, *words, fault);
    if (is_valid && cr_expectation_end(out, fault)) return CR_OK;
    return cr_client_fail(why, CR_ERR_CONFIG, "%s", fault);
}

struct verification {
    const char *secret; /* NULL: nothing is disclosed */
    struct cr_plaintext plaintext;
    struct cr_receipt receipt;
};

static enum cr_err check(const struct cr_receipt_query *query, const struct cr_trust *trust,
                         const struct cr_expectation *expected, char *text, struct verification *v)
{
    struct cr_receipt *r = &v->receipt;
    const size_t count = cr_text_plain(query->receipt.bytes, query->receipt.count, text);
    if (!cr_receipt_read(r, text, cr_lines_tidy(text, count)) ||
        !cr_receipt_attach(r, query->transaction.bytes, query->transaction.count))
        return CR_ERR_SIGNATURE;
    const enum cr_err err = cr_receipt_check(r, trust);
    if (err != CR_OK) return err;
    if (r->kind == CR_TREE_OF_LOG && r->tx.ops_count == 0) {
        (void)cr_json_refuse(r->why, "its transaction is too large for it: pass that, too");
        return CR_ERR_CONFIG;
    }
    if (v->secret && !cr_receipt_disclose(r, &trust->genesis_id, v->secret, &v->plaintext))
        return CR_ERR_SIGNATURE;
    if (r->quorum.is_retired && (query->is_strict || expected->texts[CR_EXPECTED_AGE])) {
        (void)cr_json_refuse(r->why, "quorum: " CR_RETIRED_TEXT);
        return CR_ERR_UNAVAILABLE;
    }
    return !query->expected || cr_receipt_meets(r, expected, cr_wall_ms()) ? CR_OK
                                                                           : CR_ERR_MISMATCH;
}

static enum cr_err describe(const struct cr_receipt *receipt, char **out, char why[CR_WHY_BYTES])
{
    json_t *json = cr_receipt_json(receipt);
    *out = json_dumps(json, JSON_COMPACT);
    json_decref(json);
    return *out ? CR_OK : cr_client_fail(why, CR_ERR_FULL, "out of memory");
}

enum cr_err cr_client_verify_disclosure(struct cr_client *client,
                                        const struct cr_receipt_query *query, const char *secret,
                                        char **proven, char why[CR_WHY_BYTES])
{
    const struct cr_trust *trust = &client->pool.credentials.trust;
    struct cr_expectation expected = {0};
    if (proven) *proven = NULL;
    if (!trust->chain) return cr_client_fail(why, CR_ERR_CONFIG, "the client has no trust_file");
    enum cr_err err = read_expectation(query->expected, &expected, why);
    if (err != CR_OK) return err;
    struct verification *v = malloc(sizeof *v);
    char *text = malloc(CR_TEXT_PLAIN_BYTES(query->receipt.count) + 1);
    if (v) v->secret = secret;
    err = v && text ? check(query, trust, &expected, text, v) : CR_ERR_FULL;
    if (err != CR_OK)
        (void)cr_client_fail(why, err, "%s", v && text ? v->receipt.why : "out of memory");
    else if (proven)
        err = describe(&v->receipt, proven, why);
    free(text);
    free(v);
    return err;
}

enum cr_err cr_client_verify(struct cr_client *client, const struct cr_receipt_query *query,
                             char **proven, char why[CR_WHY_BYTES])
{
    return cr_client_verify_disclosure(client, query, NULL, proven, why);
}
