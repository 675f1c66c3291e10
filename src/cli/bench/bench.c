/* SPDX-License-Identifier: Apache-2.0 */
/* creto bench */
#include "cli/bench/bench.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#include "cli/pkcs11.h"
#include "cli/seal/guarded.h"
#include "os/clock.h"
#include "os/machine.h"
#include "json/op.h"

enum {
    MAX_TXS_PER_SECOND = 2000, /* closed loop: transactions to sign in advance for each second */
    REQUEST_BYTES_MAX = 1024 * 1024,
    KEYS_MAX = 1000 * 1000 * 1000,
};
#define MEMORY_MAX (UINT64_C(4) << 30)

static int read_rate(const char *text, uint64_t *out)
{
    char *end = NULL;
    if (strcmp(text, "max") == 0) {
        *out = 0;
        return CR_EXIT_OK;
    }
    const unsigned long rate = strtoul(text, &end, 10);
    if (text[0] < '0' || text[0] > '9' || *end != 0 || rate == 0 || rate > 1000000) {
        return cr_cli_fail(CR_EXIT_USAGE, "--rate: '%s' is neither max nor 1 to 1000000", text);
    }
    *out = rate;
    return CR_EXIT_OK;
}

/* A number, in thousands with k, in millions with M. */
static int read_keys(const char *text, struct cr_bench_plan *plan)
{
    char *end = NULL;
    const uint64_t number = strtoull(text, &end, 10);
    const uint64_t unit = *end == 'M' ? 1000000 : *end == 'k' ? 1000 : 1;
    if (plan->rewrite > 0) return cr_cli_fail(CR_EXIT_USAGE, "give either --keys or --rewrite");
    if (text[0] < '0' || text[0] > '9' || end[unit > 1] != 0 || number > KEYS_MAX / unit ||
        number * unit < plan->clients) {
        return cr_cli_fail(CR_EXIT_USAGE,
                           "--keys: '%s' is not a number from %" PRIu64 " (--clients) to 1000M",
                           text, plan->clients);
    }
    plan->keys = number * unit;
    return CR_EXIT_OK;
}

static int read_operation(const char *path, struct cr_bench_plan *plan)
{
    static struct cr_json_op read;
    char why[CR_JSON_WHY_BYTES];
    int code = CR_EXIT_OK;
    json_t *json = cr_cli_load_json(path, &code);
    if (json == NULL) return code;
    const bool ok = cr_op_json_read(json, NULL, 0, &read, why);
    json_decref(json);
    if (!ok) return cr_cli_fail(CR_EXIT_USAGE, "--operation: %s", why);
    plan->operation = &read.op;
    plan->op_bytes = read.op.value_bytes;
    return CR_EXIT_OK;
}

static struct cr_hash sender; /* of --key; otherwise zero, for accounts without records */

static int read_key(const char *path, struct cr_bench *out)
{
    static struct cr_hash seed;
    struct cr_secret_key *key = NULL;
    struct cr_public_key public;
    const int code = cr_cli_secret_key_read(path, &key);
    if (code != CR_EXIT_OK) return code;
    cr_secret_key_public(key, &public);
    sender = cr_public_key_account(&public);
    const bool fits = public.alg == CR_ALG_MLDSA44 && cr_secret_key_seed(key, &seed);
    const bool is_in_module = cr_pkcs11_file_of(key) != NULL;
    cr_secret_key_free(key);
    out->key_seed = &seed;
    if (fits) return CR_EXIT_OK;
    if (is_in_module) {
        return cr_cli_fail(CR_EXIT_USAGE,
                           "--key: %s is in a hardware module, but the benchmark needs the secret "
                           "itself; use an ordinary key file",
                           path);
    }
    return cr_cli_fail(CR_EXIT_USAGE, "--key: %s is no ML-DSA-44 key of 'creto key new'", path);
}

/* Computes how many transactions to sign, and whether they fit into memory. */
static int size_plan(struct cr_bench_plan *plan)
{
    uint64_t each = cr_bench_tx_bytes(plan);
    if (each == 0 || each + 4 > REQUEST_BYTES_MAX) {
        return cr_cli_fail(CR_EXIT_USAGE,
                           "a transaction of %" PRIu64 " operations of %" PRIu64
                           " B exceeds %d bytes; lower --ops-per-tx or --op-bytes",
                           plan->ops_per_tx, plan->op_bytes, CR_TX_BYTES_MAX);
    }
    /* Those that are signed live have their bytes only until they are settled. */
    if (plan->sign_live) each = sizeof(struct cr_bench_tx);
    if (plan->pause_s > 0) {
        plan->rate = 1;
        plan->seconds = cr_max(plan->seconds, plan->pause_s);
        plan->txs_count = plan->seconds / plan->pause_s;
        plan->clients = cr_min(plan->clients, plan->txs_count);
    } else if (plan->rate > 0) {
        plan->txs_count = plan->rate * plan->seconds;
    } else if (plan->txs_count == 0) {
        const uint64_t fits = MEMORY_MAX / 2 / each;
        plan->txs_count = plan->seconds * MAX_TXS_PER_SECOND;
        if (plan->txs_count > fits) plan->txs_count = fits;
    }
    if (plan->txs_count < plan->clients) plan->txs_count = plan->clients;
    if (plan->txs_count <= MEMORY_MAX / each) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_USAGE,
                       "%" PRIu64 " transactions of %" PRIu64
                       " B exceed 4 GiB of memory; lower --seconds or --rate",
                       plan->txs_count, each);
}

static struct cr_bench bench;
static struct cr_nodes nodes;
static const char *keys, *key_path, *operation_path, *rate = "100";
static bool json;

static const struct cr_option list[] = {
    CR_OPT_NODES_WITH(&nodes, "api"),
    CR_OPT_HTTP3(&nodes),
    CR_OPT_TEXT("rate", "N|max", &rate, "transactions per second, or max; default 100",
                .overridden_by = "pause"),
    CR_OPT_SECONDS("pause", &bench.plan.pause_s, 1, 86400,
                   "instead of a rate: one transaction after each such pause"),
    CR_OPT_SECONDS("seconds", &bench.plan.seconds, 1, 86400,
                   "how long to submit transactions; default 10s"),
    CR_OPT_NUMBER("clients", "C", &bench.plan.clients, 1, 4096, "accounts that sign; default 16"),
    CR_OPT_NUMBER("ops-per-tx", "N", &bench.plan.ops_per_tx, 1, CR_OPS_MAX,
                  "puts or payments under one signature; default 1"),
    CR_OPT_NUMBER("op-bytes", "B", &bench.plan.op_bytes, 0, CR_STATE_VALUE_BYTES_MAX,
                  "bytes of each value; default 128", .overridden_by = "operation"),
    CR_OPT_NUMBER("rewrite", "N", &bench.plan.rewrite, 1, 10000000,
                  "after N transactions a client writes its first records again; default: never",
                  .overridden_by = "operation"),
    CR_OPT_TEXT("keys", "N[k|M]", &keys,
                "each put writes one of N records at random; default: a new record",
                .overridden_by = "operation"),
    CR_OPT_TEXT("operation", "FILE", &operation_path,
                "send this operation, such as a call, in place of each put"),
    CR_OPT_UNGUARDED,
    CR_OPT_TEXT("key", "FILE", &key_path,
                "all clients sign with this registered key; default: new keys"),
    CR_OPT_NUMBER("payers", "N", &bench.plan.payers, 2, 1000000,
                  "send payments among N accounts, which --key funds once"),
    CR_OPT_NUMBER("payer-funds", "N", &bench.plan.payer_funds, 1, UINT64_C(1) << 40,
                  "smallest units that each new payer gets; default 10000", .needs = "payers"),
    CR_OPT_NUMBER("in-flight", "N", &bench.plan.in_flight, 1, 4096,
                  "with --rate max: pending transactions per client; default 32",
                  .needs = "rate=max", .overridden_by = "pause"),
    CR_OPT_NUMBER("txs", "N", &bench.plan.txs_count, 1, 10000000,
                  "with --rate max: transactions to sign; default 2000/s", .needs = "rate=max",
                  .overridden_by = "pause"),
    CR_OPT_NUMBER("batch", "N", &bench.plan.batch_txs, 1, 4096,
                  "maximum transactions per request; default 64"),
    CR_OPT_NUMBER("connections", "N", &bench.plan.connections, 1, 1000,
                  "maximum connections per node; default 200"),
    CR_OPT_NUMBER("ttl", "N", &bench.plan.ttl, 16, CR_TX_TTL_MAX,
                  "last valid commit of all transactions, counted from the start; default 60000"),
    CR_OPT_SWITCH("sign-live", &bench.plan.sign_live,
                  "sign during the measurement instead of before it"),
    CR_OPT_JSON(&json),
};

static int plan_payments(struct cr_bench_plan *plan)
{
    if (key_path == NULL)
        return cr_cli_fail(CR_EXIT_USAGE, "--payers needs --key, whose account funds them");
    if (plan->sign_live || plan->rewrite > 0 || keys || operation_path) {
        return cr_cli_fail(
            CR_EXIT_USAGE,
            "--payers signs payments in advance; leave out --sign-live, --rewrite, --keys and "
            "--operation");
    }
    plan->op_bytes = 0;
    return CR_EXIT_OK;
}

static int read_plan(const struct cr_command *command, int words, char **word)
{
    bench.plan = (struct cr_bench_plan){.clients = 16,
                                        .ops_per_tx = 1,
                                        .op_bytes = 128,
                                        .seconds = 10,
                                        .payer_funds = 10000,
                                        .in_flight = 32,
                                        .batch_txs = 64,
                                        .connections = 200};
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), NULL);
    if (code >= 0) return code;
    code = read_rate(rate, &bench.plan.rate);
    if (code == CR_EXIT_OK && bench.plan.payers > 0) code = plan_payments(&bench.plan);
    if (code == CR_EXIT_OK && keys != NULL) code = read_keys(keys, &bench.plan);
    if (code == CR_EXIT_OK && operation_path) code = read_operation(operation_path, &bench.plan);
    if (code == CR_EXIT_OK && key_path) code = read_key(key_path, &bench);
    if (code == CR_EXIT_OK) code = size_plan(&bench.plan);
    nodes.client.tcp_per_node = (uint32_t)bench.plan.connections;
    nodes.client.connections_max = UINT32_MAX;
    if (code == CR_EXIT_OK) code = cr_cli_urls(&nodes, &bench.urls);
    return code == CR_EXIT_OK ? -1 : code;
}

static int guard_operation(void)
{
    struct cr_seal_check check = {.guard = cr_cli_guard(bench.urls.client),
                                  .chain = bench.chain.chain};
    cr_seal_check_add_op(&check, bench.plan.operation, &sender);
    return cr_cli_guard_decide(bench.urls.client, &check);
}

static int prepare(void)
{
    bench.signers_count = (uint32_t)cr_min(cr_machine_cores(), CR_BENCH_SIGNERS_MAX);
    bench.clients = calloc(bench.plan.clients, sizeof *bench.clients);
    bench.txs = calloc(bench.plan.txs_count, sizeof *bench.txs);
    if (bench.clients == NULL || bench.txs == NULL) {
        return cr_cli_fail(CR_EXIT_FAILED, "out of memory");
    }
    for (uint64_t i = 0; i < bench.plan.txs_count; i++)
        bench.txs[i].state = CR_BENCH_MADE;
    if (getrandom(bench.run_id, sizeof bench.run_id, 0) != sizeof bench.run_id ||
        getrandom(bench.secret, sizeof bench.secret, 0) != sizeof bench.secret) {
        return cr_cli_fail(CR_EXIT_FAILED, "no random bytes");
    }
    int code = cr_cli_chain(&bench.urls, &bench.chain);
    if (bench.plan.ttl == 0) bench.plan.ttl = cr_client_fit_ttl(&bench.chain, 60000);
    if (code == CR_EXIT_OK && bench.plan.operation != NULL) code = guard_operation();
    if (code != CR_EXIT_OK) return code;
    return bench.plan.payers > 0 ? cr_bench_set_up_payers(&bench) : cr_bench_register(&bench);
}

static int run(void)
{
    int code = prepare();
    if (code != CR_EXIT_OK) return code;
    const uint64_t begin_us = cr_now_us();
    cr_progress("signing %" PRIu64 " transactions", bench.plan.txs_count);
    if (!cr_bench_sign_start(&bench, bench.payers ? cr_bench_sign_payments : cr_bench_sign_puts))
        return cr_cli_fail(CR_EXIT_FAILED, "cannot start threads");
    if (!bench.plan.sign_live) {
        if (!cr_bench_sign_join(&bench)) return cr_cli_fail(CR_EXIT_FAILED, "cannot sign");
        fprintf(stderr, "creto: signed %" PRIu64 " transactions in %.1f s\n", bench.plan.txs_count,
                (double)(cr_now_us() - begin_us) / 1e6);
    }
    cr_progress("sending them");
    code = cr_bench_load(&bench);
    if (bench.plan.sign_live) {
        atomic_store(&bench.stop_signing, true);
        if (!cr_bench_sign_join(&bench)) return cr_cli_fail(CR_EXIT_FAILED, "cannot sign");
    }
    cr_progress("checking the answers of all nodes");
    if (code == CR_EXIT_OK) code = cr_bench_check(&bench);
    if (code != CR_EXIT_OK || bench.unknown == 0) return code;
    return cr_cli_fail(CR_EXIT_UNKNOWN, "the outcome of %" PRIu64 " transactions is unknown",
                       bench.unknown);
}

static int run_bench(const struct cr_command *command, int words, char **word)
{
    int code = read_plan(command, words, word);
    if (code >= 0) return code;
    code = run();
    if (bench.submitted > 0) cr_bench_report(&bench, json);
    for (uint64_t i = 0; bench.txs != NULL && i < bench.plan.txs_count; i++)
        free(bench.txs[i].bytes);
    free(bench.txs);
    free(bench.clients);
    free(bench.payers);
    free(bench.registrations);
    return code;
}

const struct cr_command cr_bench_commands[] = {
    {"bench", "", run_bench, "Benchmark a network, and check every node's answer",
     "  $ creto bench --api http://127.0.0.1:7080,http://127.0.0.1:7081 --rate 500 --seconds 10\n",
     NULL},
    {0},
};
