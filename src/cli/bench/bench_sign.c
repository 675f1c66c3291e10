/* SPDX-License-Identifier: Apache-2.0 */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/prng.h"
#include "cli/bench/bench.h"
#include "crypto/hash.h"
#include "os/clock.h"
#include "os/thread.h"

enum {
    REGISTER_BATCH = 128, /* 4 kB each: half a request's limit */
    REGISTER_WAIT_S = 30,
    OVERLOADED_PAUSE_US = 50000,
    KEY_TEXT_BYTES = 96,
    SIGN_PAUSE_US = 10000,
    SIGN_OVERHEAD = 4 + 76 + 3 + CR_MLDSA44_SIG_BYTES, /* frame, fixed part, signature */
};

/* Appends a slash and a number. Faster than snprintf: signers share the CPU with the nodes. */
static char *add_number(char *at, uint64_t number)
{
    char digits[20];
    size_t count = 0;
    do
        digits[count++] = (char)('0' + number % 10);
    while ((number /= 10) > 0);
    *at++ = '/';
    while (count > 0)
        *at++ = digits[--count];
    return at;
}

/* The key of a record, bench/RUN/CLIENT/TURN/OPERATION. With --keys: bench/RUN/CLIENT/NUMBER. */
static uint32_t key_text(const struct cr_bench *bench, uint64_t index, uint64_t op,
                         struct cr_prng *prng, char out[KEY_TEXT_BYTES])
{
    const struct cr_bench_plan *plan = &bench->plan;
    const uint64_t turn = index / plan->clients;
    char *at = mempcpy(out, "bench/", strlen("bench/"));
    cr_hex_encode(bench->run_id, sizeof bench->run_id, at);
    at = add_number(at + 2 * sizeof bench->run_id, index % plan->clients);
    if (plan->keys > 0)
        at = add_number(at, cr_prng_below(prng, plan->keys / plan->clients));
    else
        at = add_number(add_number(at, plan->rewrite > 0 ? turn % plan->rewrite : turn), op);
    return (uint32_t)(at - out);
}

uint64_t cr_bench_tx_bytes(const struct cr_bench_plan *plan)
{
    const uint64_t op = 1 + 2 + 48 + 4 + plan->op_bytes; /* keys are shorter than 48 bytes here */
    const uint64_t bytes = SIGN_OVERHEAD + plan->ops_per_tx * op;
    return bytes <= CR_TX_BYTES_MAX ? bytes : 0;
}

static void client_seed(struct cr_bench *bench, uint32_t client)
{
    static const char tag[] = "creto/bench/2";
    struct cr_hasher hasher;
    cr_hasher_init(&hasher);
    cr_hasher_add(&hasher, tag, sizeof tag);
    cr_hasher_add(&hasher, bench->secret, sizeof bench->secret);
    cr_hasher_add_le(&hasher, client, 4);
    const struct cr_hash seed = bench->key_seed ? *bench->key_seed : cr_hasher_end(&hasher);
    memcpy(bench->clients[client].seed, seed.bytes, sizeof bench->clients[client].seed);
}

void cr_bench_tx_begin(const struct cr_bench *bench, const struct cr_secret_key *key,
                       uint64_t number, struct cr_tx_builder *builder, uint8_t *bytes)
{
    struct cr_public_key public;
    cr_secret_key_public(key, &public);
    struct cr_tx fields = {.account = cr_public_key_account(&public),
                           .valid_until_commit = bench->chain.commit_index + bench->plan.ttl};
    memcpy(fields.chain, bench->chain.chain, sizeof fields.chain);
    memcpy(fields.client_id, bench->run_id, sizeof bench->run_id);
    cr_store_le(fields.client_id + sizeof bench->run_id, number, 8);
    cr_tx_begin(builder, bytes, CR_TX_BYTES_MAX, &fields);
}

bool cr_bench_tx_end(const struct cr_secret_key *key, struct cr_tx_builder *builder,
                     struct cr_bench_tx *out)
{
    uint8_t signature[CR_SIG_BYTES_MAX];
    size_t signature_bytes = 0;
    if (cr_tx_end(builder, &out->id) != CR_OK) return false;
    if (cr_sign(key, (const uint8_t *)CR_TX_CONTEXT, CR_TX_CONTEXT_BYTES, out->id.bytes,
                sizeof out->id.bytes, signature, &signature_bytes) != CR_OK) {
        return false;
    }
    const size_t count = cr_tx_sign_with(builder, CR_ALG_MLDSA44, signature, signature_bytes);
    out->bytes = count == 0 ? NULL : malloc(count + 4);
    if (out->bytes == NULL) return false;
    cr_store_le(out->bytes, count, 4);
    memcpy(out->bytes + 4, builder->bytes, count);
    out->bytes_count = (uint32_t)count + 4;
    /* Release: the loop, which loads it with acquire, sees the transaction. */
    atomic_store_explicit(&out->ready, true, memory_order_release);
    return true;
}

/* ---- load transactions ---- */

static bool make_tx(struct cr_bench_signer *signer, uint64_t index)
{
    struct cr_bench *bench = signer->bench;
    const uint64_t client = index % bench->plan.clients;
    if (signer->keys[client] == NULL &&
        cr_secret_key_from_seed(CR_ALG_MLDSA44, bench->clients[client].seed,
                                &signer->keys[client]) != CR_OK) {
        return false;
    }
    struct cr_tx_builder builder;
    cr_bench_tx_begin(bench, signer->keys[client], index, &builder, signer->bytes);

    struct cr_prng prng = cr_prng_stream(cr_load_le(bench->run_id, 8), 1, index);
    uint8_t value[CR_STATE_VALUE_BYTES_MAX + 8];
    for (uint64_t op_index = 0; op_index < bench->plan.ops_per_tx; op_index++) {
        char key[KEY_TEXT_BYTES];
        if (bench->plan.operation != NULL) {
            cr_tx_add(&builder, bench->plan.operation);
            continue;
        }
        for (uint64_t at = 0; at < bench->plan.op_bytes; at += 8)
            cr_store_le(value + at, cr_prng_next(&prng), 8);
        const struct cr_op op = {.type = CR_OP_PUT,
                                 .key = (const uint8_t *)key,
                                 .key_bytes = key_text(bench, index, op_index, &prng, key),
                                 .value = value,
                                 .value_bytes = (uint32_t)bench->plan.op_bytes};
        cr_tx_add(&builder, &op);
    }
    return cr_bench_tx_end(signer->keys[client], &builder, &bench->txs[index]);
}

static bool is_stopped(const struct cr_bench *bench)
{
    return atomic_load_explicit(&bench->stop_signing, memory_order_relaxed);
}

static bool sign_all(struct cr_bench_signer *signer)
{
    const struct cr_bench *bench = signer->bench;
    for (uint64_t i = signer->index; i < bench->plan.txs_count && !is_stopped(bench);
         i += bench->signers_count)
        if (!make_tx(signer, i)) return false;
    return true;
}

/* Stays a little ahead of what each of its clients has sent, so a run can be long. */
static bool sign_live(struct cr_bench_signer *signer)
{
    struct cr_bench *bench = signer->bench;
    const struct cr_bench_plan *plan = &bench->plan;
    const uint64_t ahead = plan->rate > 0 ? plan->rate / plan->clients + 1 : 2 * plan->in_flight;
    while (!is_stopped(bench)) {
        bool made = false;
        for (uint64_t i = signer->index; i < plan->clients; i += bench->signers_count) {
            struct cr_bench_client *client = &bench->clients[i];
            const uint64_t issued = atomic_load_explicit(&client->issued, memory_order_relaxed);
            const uint64_t index = client->made * plan->clients + i;
            if (client->made >= issued + ahead || index >= plan->txs_count) continue;
            if (!make_tx(signer, index)) return false;
            client->made++;
            made = true;
        }
        if (!made) (void)usleep(SIGN_PAUSE_US); /* after an early wake-up it only looks sooner */
    }
    return true;
}

bool cr_bench_sign_puts(struct cr_bench_signer *signer)
{
    return signer->bench->plan.sign_live ? sign_live(signer) : sign_all(signer);
}

static void *run_signer(void *context)
{
    struct cr_bench_signer *signer = context;
    struct cr_bench *bench = signer->bench;
    signer->keys = calloc(bench->plan.clients, sizeof(struct cr_secret_key *));
    const bool ok = signer->keys != NULL && signer->sign(signer);
    if (!ok) atomic_store(&bench->signing_failed, true);
    for (uint64_t i = 0; signer->keys != NULL && i < bench->plan.clients; i++)
        cr_secret_key_free(signer->keys[i]);
    free(signer->keys);
    free(signer);
    return NULL;
}

bool cr_bench_sign_start(struct cr_bench *bench, bool (*sign)(struct cr_bench_signer *signer))
{
    const uint32_t wanted = bench->signers_count;
    for (uint32_t i = 0; i < wanted; i++) {
        struct cr_bench_signer *signer = calloc(1, sizeof *signer);
        if (signer != NULL) {
            signer->bench = bench;
            signer->index = i;
            signer->sign = sign;
            if (cr_thread_create(&bench->signers[i], "cr-bench-sign", run_signer, signer)) continue;
        }
        free(signer);
        atomic_store(&bench->stop_signing, true);
        for (uint32_t j = 0; j < i; j++)
            (void)pthread_join(bench->signers[j], NULL); /* started here, and joined only once */
        return false;
    }
    return true;
}

bool cr_bench_sign_join(struct cr_bench *bench)
{
    for (uint32_t i = 0; i < bench->signers_count; i++)
        (void)pthread_join(bench->signers[i], NULL); /* started here, and joined only once */
    return !atomic_load(&bench->signing_failed);
}

/* ---- registration ---- */

bool cr_bench_sign_registration(const struct cr_bench *bench, const struct cr_secret_key *key,
                                uint8_t *bytes, struct cr_bench_tx *out)
{
    struct cr_op op = {.type = CR_OP_REGISTER};
    struct cr_tx_builder builder;
    cr_secret_key_public(key, &op.register_key);
    cr_bench_tx_begin(bench, key, UINT64_MAX, &builder, bytes);
    cr_tx_add(&builder, &op);
    return cr_bench_tx_end(key, &builder, out);
}

enum { SEND_AGAIN = -1 };

/* Returns an exit code, or SEND_AGAIN. */
static int judge(const json_t *answer, enum cr_bench_step step, uint32_t count, uint64_t end_us)
{
    const json_t *results = json_object_get(answer, "results");
    for (uint32_t i = 0; i < count; i++) {
        const json_t *item = json_array_get(results, i);
        const char *state = cr_client_text(item, "state"), *result = cr_client_text(item, "result");
        /* An interrupted run leaves payers without money. Only a second REGISTER has a fee. */
        const bool exists =
            strcmp(result, "already-registered") == 0 || strcmp(result, "fee-unpaid") == 0;
        if (strcmp(state, "final") == 0 || (step == CR_BENCH_REGISTER && exists)) continue;
        if (strcmp(result, "overloaded") == 0 && cr_now_us() < end_us) return SEND_AGAIN;
        const int code = strcmp(state, "rejected") == 0 ? CR_EXIT_FAILED : CR_EXIT_UNKNOWN;
        if (step == CR_BENCH_REGISTER)
            return cr_cli_fail(code, "a client account could not be registered: %s %s", state,
                               result);
        return cr_cli_fail(code,
                           "the payers could not be funded: %s %s; the account of --key needs "
                           "--payer-funds for each of them, and fees",
                           state, result);
    }
    return CR_EXIT_OK;
}

int cr_bench_set_up(struct cr_bench *bench, enum cr_bench_step step, struct cr_bench_tx *txs,
                    uint32_t count)
{
    static uint8_t body[1024 * 1024];
    const uint64_t end_us = cr_now_us() + UINT64_C(1000000) * REGISTER_WAIT_S;
    struct cr_http_request request = {.method = "POST",
                                      .path = "/v1/transactions",
                                      .content_type = "application/octet-stream",
                                      .body = body,
                                      .wait_seconds = REGISTER_WAIT_S};
    for (uint32_t i = 0; i < count; i++) {
        CR_ASSERT(txs[i].bytes_count <= sizeof body - request.body_bytes);
        memcpy(body + request.body_bytes, txs[i].bytes, txs[i].bytes_count);
        request.body_bytes += txs[i].bytes_count;
        free(txs[i].bytes);
        txs[i].bytes = NULL;
    }
    for (;;) {
        struct cr_read read;
        int code;
        if (cr_cli_read(&bench->urls, &(struct cr_question){.request = request}, &read) == CR_FOUND)
            code = judge(read.json, step, count, end_us);
        else if (read.status == 202)
            code = judge(read.problem, step, count, end_us);
        else
            code = cr_cli_read_failure(&read);
        cr_read_free(&read);
        if (code != SEND_AGAIN) return code;
        (void)usleep(OVERLOADED_PAUSE_US);
    }
}

/* Registers clients [from, from + count) by one request. */
static int register_some(struct cr_bench *bench, uint32_t from, uint32_t count)
{
    static uint8_t bytes[CR_TX_BYTES_MAX];
    struct cr_bench_tx txs[REGISTER_BATCH] = {0};
    bool ok = true;
    for (uint32_t i = 0; ok && i < count; i++) {
        struct cr_secret_key *key = NULL;
        ok =
            cr_secret_key_from_seed(CR_ALG_MLDSA44, bench->clients[from + i].seed, &key) == CR_OK &&
            cr_bench_sign_registration(bench, key, bytes, &txs[i]);
        cr_secret_key_free(key);
    }
    if (ok) return cr_bench_set_up(bench, CR_BENCH_REGISTER, txs, count);
    for (uint32_t i = 0; i < count; i++)
        free(txs[i].bytes);
    return cr_cli_fail(CR_EXIT_FAILED, "cannot make client accounts");
}

int cr_bench_register(struct cr_bench *bench)
{
    const uint32_t count = (uint32_t)bench->plan.clients;
    int code = CR_EXIT_OK;
    for (uint32_t i = 0; i < count; i++)
        client_seed(bench, i);
    if (bench->key_seed != NULL) return CR_EXIT_OK;
    for (uint32_t i = 0; code == CR_EXIT_OK && i < count; i += REGISTER_BATCH)
        code = register_some(bench, i, count - i < REGISTER_BATCH ? count - i : REGISTER_BATCH);
    return code;
}
