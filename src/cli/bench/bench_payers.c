/* SPDX-License-Identifier: Apache-2.0 */
/* Payments among many accounts. Their keys are derived from the key that funds them, so a later run
 * finds the accounts again. A secret key takes about 100 KB, so none is kept: a signer makes a key,
 * signs all transactions of its account, and frees it. */
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/prng.h"
#include "cli/bench/bench.h"
#include "crypto/hash.h"

enum {
    REGISTRATIONS_MAX = 256, /* of 3.8 KB, in one request */
    GRANTS_MAX = 500,        /* transfers in one transaction */
};

/* NULL: out of memory. */
static struct cr_secret_key *make_key(const struct cr_bench *bench, uint64_t payer)
{
    static const char tag[] = "creto/bench/payer";
    struct cr_secret_key *key = NULL;
    struct cr_hasher hasher;
    cr_hasher_init(&hasher);
    cr_hasher_add(&hasher, tag, sizeof tag);
    cr_hasher_add(&hasher, bench->key_seed, sizeof *bench->key_seed);
    cr_hasher_add_le(&hasher, payer, 4);
    const struct cr_hash seed = cr_hasher_end(&hasher);
    return cr_secret_key_from_seed(CR_ALG_MLDSA44, seed.bytes, &key) == CR_OK ? key : NULL;
}

static struct cr_hash account_of(const struct cr_secret_key *key)
{
    struct cr_public_key public;
    cr_secret_key_public(key, &public);
    return cr_public_key_account(&public);
}

static bool make_account(const struct cr_bench *bench, uint64_t payer, struct cr_hash *out)
{
    struct cr_secret_key *key = make_key(bench, payer);
    if (key == NULL) return false;
    *out = account_of(key);
    cr_secret_key_free(key);
    return true;
}

/* ---- setting the accounts up ---- */

static int read_has_money(struct cr_bench *bench, uint64_t payer, bool *out)
{
    char path[sizeof "/v1/accounts/" + 2 * sizeof(struct cr_hash)] = "/v1/accounts/";
    const struct cr_question question = {.request = {.method = "GET", .path = path}};
    struct cr_hash account;
    struct cr_read read;
    if (!make_account(bench, payer, &account)) return cr_cli_fail(CR_EXIT_FAILED, "out of memory");
    cr_hex_encode(account.bytes, sizeof account.bytes, path + strlen(path));
    const enum cr_found found = cr_cli_read(&bench->urls, &question, &read);
    const int code =
        found == CR_FOUND || found == CR_ABSENT ? CR_EXIT_OK : cr_cli_read_failure(&read);
    *out = found == CR_FOUND && cr_client_number(read.json, "balance") > 0;
    cr_read_free(&read);
    return code;
}

/* Payers are funded in order, so a binary search finds where earlier runs have ended. */
static int count_old_payers(struct cr_bench *bench)
{
    for (uint64_t end = bench->plan.payers; bench->old_payers < end;) {
        const uint64_t middle = (bench->old_payers + end) / 2;
        bool has_money = false;
        const int code = read_has_money(bench, middle, &has_money);
        if (code != CR_EXIT_OK) return code;
        if (has_money)
            bench->old_payers = middle + 1;
        else
            end = middle;
    }
    return CR_EXIT_OK;
}

static bool find_old_accounts(struct cr_bench_signer *signer)
{
    const struct cr_bench *bench = signer->bench;
    for (uint64_t i = signer->index; i < bench->old_payers; i += bench->signers_count)
        if (!make_account(bench, i, &bench->payers[i].account)) return false;
    return true;
}

static bool sign_registrations(struct cr_bench_signer *signer)
{
    const struct cr_bench *bench = signer->bench;
    bool ok = true;
    for (uint64_t i = bench->old_payers + signer->index;
         ok && i < bench->plan.payers && !bench->stop_signing; i += bench->signers_count) {
        struct cr_secret_key *key = make_key(bench, i);
        if (key == NULL) return false;
        bench->payers[i].account = account_of(key);
        ok = cr_bench_sign_registration(bench, key, signer->bytes, &bench->registrations[i]);
        cr_secret_key_free(key);
    }
    return ok;
}

static int send_registrations(struct cr_bench *bench, uint64_t first)
{
    const uint32_t count = (uint32_t)cr_min(bench->plan.payers - first, REGISTRATIONS_MAX);
    struct cr_bench_tx *txs = bench->registrations + first;
    cr_progress("registering payer %" PRIu64 " of %" PRIu64, first + 1, bench->plan.payers);
    for (uint32_t i = 0; i < count; i++) {
        while (!txs[i].ready) {
            if (bench->signing_failed) return cr_cli_fail(CR_EXIT_FAILED, "cannot sign");
            (void)usleep(1000);
        }
    }
    return cr_bench_set_up(bench, CR_BENCH_REGISTER, txs, count);
}

static int register_payers(struct cr_bench *bench)
{
    int code = CR_EXIT_OK;
    if (!cr_bench_sign_start(bench, sign_registrations))
        return cr_cli_fail(CR_EXIT_FAILED, "cannot start threads");
    for (uint64_t i = bench->old_payers; code == CR_EXIT_OK && i < bench->plan.payers;
         i += REGISTRATIONS_MAX)
        code = send_registrations(bench, i);
    bench->stop_signing = code != CR_EXIT_OK;
    (void)cr_bench_sign_join(bench); /* the loop has noticed a failure */
    for (uint64_t i = bench->old_payers; i < bench->plan.payers; i++)
        free(bench->registrations[i].bytes);
    return code;
}

static int fund_payers(struct cr_bench *bench)
{
    static uint8_t bytes[CR_TX_BYTES_MAX];
    struct cr_op grant = {.type = CR_OP_TRANSFER, .amount = bench->plan.payer_funds};
    struct cr_secret_key *key = NULL;
    int code = CR_EXIT_OK;
    if (cr_secret_key_from_seed(CR_ALG_MLDSA44, bench->key_seed->bytes, &key) != CR_OK)
        return cr_cli_fail(CR_EXIT_FAILED, "out of memory");
    cr_progress("funding the payers");
    for (uint64_t i = bench->old_payers; code == CR_EXIT_OK && i < bench->plan.payers;) {
        struct cr_tx_builder builder;
        struct cr_bench_tx tx = {0};
        cr_bench_tx_begin(bench, key, i, &builder, bytes);
        for (const uint64_t end = cr_min(i + GRANTS_MAX, bench->plan.payers); i < end; i++) {
            grant.to = bench->payers[i].account;
            cr_tx_add(&builder, &grant);
        }
        code = cr_bench_tx_end(key, &builder, &tx) ? cr_bench_set_up(bench, CR_BENCH_FUND, &tx, 1)
                                                   : cr_cli_fail(CR_EXIT_FAILED, "cannot sign");
    }
    cr_secret_key_free(key);
    return code;
}

static void draw_payers(struct cr_bench *bench)
{
    struct cr_prng prng = cr_prng_stream(cr_load_le(bench->run_id, 8), 2, 0);
    for (uint64_t i = 0; i < bench->plan.txs_count; i++) {
        struct cr_bench_payer *payer = &bench->payers[cr_prng_below(&prng, bench->plan.payers)];
        bench->txs[i].next = payer->first_tx;
        payer->first_tx = i + 1;
    }
}

int cr_bench_set_up_payers(struct cr_bench *bench)
{
    bench->payers = calloc(bench->plan.payers, sizeof *bench->payers);
    bench->registrations = calloc(bench->plan.payers, sizeof *bench->registrations);
    if (bench->payers == NULL || bench->registrations == NULL)
        return cr_cli_fail(CR_EXIT_FAILED, "out of memory");
    draw_payers(bench);
    int code = count_old_payers(bench);
    if (code == CR_EXIT_OK) code = register_payers(bench);
    if (code == CR_EXIT_OK) code = fund_payers(bench);
    if (code == CR_EXIT_OK && bench->plan.ops_per_tx > 1 &&
        !(cr_bench_sign_start(bench, find_old_accounts) && cr_bench_sign_join(bench)))
        code = cr_cli_fail(CR_EXIT_FAILED, "out of memory or threads");
    /* The lifetime of the payments begins now. */
    return code == CR_EXIT_OK ? cr_cli_chain(&bench->urls, &bench->chain) : code;
}

/* ---- the payments ---- */

static void add_batch(const struct cr_bench *bench, uint64_t tx, struct cr_tx_builder *builder)
{
    struct cr_prng prng = cr_prng_stream(cr_load_le(bench->run_id, 8), 3, tx);
    struct cr_op payment = {.type = CR_OP_TRANSFER, .amount = 1};
    for (uint64_t i = 0; i < bench->plan.ops_per_tx; i++) {
        payment.to = bench->payers[cr_prng_below(&prng, bench->plan.payers)].account;
        cr_tx_add(builder, &payment);
    }
}

/* With single payments, each payer pays the one whose key was made before its own. Payers are
 * drawn at random, so the receivers are random too, and need no keys of their own. */
bool cr_bench_sign_payments(struct cr_bench_signer *signer)
{
    const struct cr_bench *bench = signer->bench;
    const struct cr_bench_plan *plan = &bench->plan;
    struct cr_op payment = {.type = CR_OP_TRANSFER, .amount = 1};
    bool ok = true;
    for (uint64_t i = signer->index; ok && i < plan->payers; i += bench->signers_count) {
        if (bench->payers[i].first_tx == 0) continue;
        if (cr_hash_is_zero(&payment.to) &&
            !make_account(bench, (i + 1) % plan->payers, &payment.to))
            return false;
        struct cr_secret_key *key = make_key(bench, i);
        if (key == NULL) return false;
        for (uint64_t at = bench->payers[i].first_tx; ok && at > 0; at = bench->txs[at - 1].next) {
            struct cr_tx_builder builder;
            cr_bench_tx_begin(bench, key, at - 1, &builder, signer->bytes);
            if (plan->ops_per_tx > 1)
                add_batch(bench, at - 1, &builder);
            else
                cr_tx_add(&builder, &payment);
            ok = cr_bench_tx_end(key, &builder, &bench->txs[at - 1]);
        }
        payment.to = account_of(key);
        cr_secret_key_free(key);
    }
    return ok;
}
