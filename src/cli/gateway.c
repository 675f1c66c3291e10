/* SPDX-License-Identifier: Apache-2.0 */
/* creto gateway */
#include <limits.h>
#include <signal.h>
#include <string.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "cli/account_word.h"
#include "cli/contract/lookup.h"
#include "cli/nodes.h"
#include "cli/passphrase.h"
#include "cli/pkcs11.h"
#include "cli/seal/guarded.h"
#include "gateway/gateway.h"
#include "gateway/journal_crash.h"
#include "node/files.h"
#include "os/log_lines.h"

enum { CONNECTIONS_MAX = 4096 };

static struct {
    const char *key, *account;
    struct cr_words contracts;
} given;

static void on_signal(void *stopping, uint32_t events)
{
    (void)events;
    *(bool *)stopping = true;
}

static int serve_until_stop(struct cr_gateway *gateway, struct cr_loop *loop)
{
    bool stopping = false;
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGTERM);
    sigaddset(&signals, SIGINT);
    pthread_sigmask(SIG_BLOCK, &signals, NULL);
    signal(SIGHUP, SIG_IGN);
    signal(SIGPIPE, SIG_IGN);
    struct cr_watch watch = {
        .fd = signalfd(-1, &signals, SFD_CLOEXEC), .ready = on_signal, .context = &stopping};
    if (!cr_watch_set(loop, &watch, EPOLLIN))
        return cr_cli_fail(CR_EXIT_FAILED, "out of memory or file descriptors");
    while (!stopping)
        cr_gateway_turn(gateway, UINT64_MAX);
    cr_watch_stop(loop, &watch);
    return CR_EXIT_OK;
}

static int exit_code_of(enum cr_err err)
{
    if (err == CR_ERR_BUSY) return CR_EXIT_CONFLICT;
    return err == CR_ERR_CONFIG ? CR_EXIT_USAGE : CR_EXIT_FAILED;
}

static int serve(struct cr_client *client, const struct cr_gateway_options *options,
                 struct cr_secret_key *key, const char *address)
{
    struct cr_gateway *gateway = NULL;
    char why[CR_WHY_BYTES];
    int code = cr_cli_become_service();
    if (code != CR_EXIT_OK) return code;
    if (options->journal_file) cr_journal_crash_watch();
    enum cr_err err = cr_gateway_open(client, options, &gateway, why);
    if (err == CR_OK) {
        cr_node_raise_files_limit();
        const uint32_t max = cr_node_connections(CONNECTIONS_MAX, 1);
        err = cr_gateway_listen(gateway, address, cr_max32(max, CR_GATEWAY_CONNECTIONS_MIN), why);
    }
    if (err != CR_OK) code = cr_cli_fail(exit_code_of(err), "%s", why);
    if (key && cr_pkcs11_file_of(key) && isatty(STDERR_FILENO))
        cr_log_lines_flush(); /* before the question for a PIN */
    if (code == CR_EXIT_OK && key) code = cr_cli_pkcs11_login(given.key, key, true);
    if (code == CR_EXIT_OK) code = serve_until_stop(gateway, &client->pool.loop);
    cr_gateway_close(gateway);
    return code;
}

static int read_contracts(struct cr_gateway_options *options)
{
    char id[CR_ID_TEXT_BYTES];
    if (given.contracts.count > 0 && !given.key)
        return cr_cli_fail(CR_EXIT_USAGE, "--contract needs --key");
    if (given.contracts.count > CR_GATEWAY_CONTRACTS_MAX)
        return cr_cli_fail(CR_EXIT_USAGE, "--contract: more than %d of them",
                           CR_GATEWAY_CONTRACTS_MAX);
    for (uint32_t i = 0; i < given.contracts.count; i++) {
        if (strcmp(given.contracts.list[i], "any") == 0) {
            options->calls_any = true;
            continue;
        }
        const int code = cr_cli_contract_id(given.contracts.list[i], id);
        if (code != CR_EXIT_OK) return code;
        uint8_t *bytes = options->contracts[options->contracts_count++].bytes;
        CR_ASSERT(cr_hex_decode(id, strlen(id), bytes, CR_HASH_BYTES) == CR_OK);
    }
    return CR_EXIT_OK;
}

static int check_signing_options(const struct cr_gateway_options *options)
{
    if (given.key && (!options->callers_file || !options->journal_file)) {
        return cr_cli_fail(
            CR_EXIT_USAGE,
            "--key needs --callers, with tokens from 'creto token new --file', and --journal, a "
            "file on persistent storage");
    }
    if (!given.key && (options->journal_file || given.account))
        return cr_cli_fail(CR_EXIT_USAGE, "--journal and --account need --key");
    if (!given.key && options->accepted_gap > 0)
        return cr_cli_fail(CR_EXIT_USAGE, "--accept-gap needs --key");
    if (!given.key && options->shares_signatures)
        return cr_cli_fail(CR_EXIT_USAGE, "--share-signatures needs --key");
    if (!given.key && cr_cli_is_unguarded)
        return cr_cli_fail(CR_EXIT_USAGE, "--unguarded needs --key");
    if (!options->once) return CR_EXIT_OK;
    if (options->shares_signatures) {
        return cr_cli_fail(CR_EXIT_USAGE, "--once needs a transaction for each request, so it "
                                          "excludes --share-signatures; leave out one of them");
    }
    if (!given.key) return cr_cli_fail(CR_EXIT_USAGE, "--once needs --key");
    if (!options->once[0] || strlen(options->once) > CR_GATEWAY_ONCE_BYTES_MAX ||
        !cr_client_is_word(options->once)) {
        return cr_cli_fail(CR_EXIT_USAGE,
                           "--once: write 1 to %d visible ASCII characters, such as bank-a/paid/",
                           CR_GATEWAY_ONCE_BYTES_MAX);
    }
    return CR_EXIT_OK;
}

/* NULL: it cannot be made. */
static const char *make_stamps_folder(void)
{
    static char path[PATH_MAX];
    return cr_cli_data_folder("stamps", path) && cr_cli_make_folder(path) == CR_OK ? path : NULL;
}

static int run_gateway(const struct cr_command *command, int words, char **word)
{
    static struct cr_urls urls;
    struct cr_nodes nodes = {.client.keeps_warm = true};
    struct cr_gateway_options options = {0};
    uint64_t fee_max = UINT64_MAX;
    struct cr_secret_key *key = NULL;
    struct cr_hash account;
    const char *address = "127.0.0.1:8080";
    const struct cr_option list[] = {
        CR_OPT_TEXT("listen", "HOST:PORT", &address,
                    "the gateway's HTTP address; default 127.0.0.1:8080"),
        CR_OPT_SWITCH("public", &options.is_public,
                      "allow a listen address other than localhost, and any host name"),
        CR_OPT_TEXT("callers", "FILE", &options.callers_file,
                    "require one of the API tokens in this file; see 'creto token new'"),
        CR_OPT_TEXT("key", "FILE", &given.key, "sign the operations of callers with this key"),
        CR_OPT_PASSPHRASE,
        CR_OPT_TEXT("account", "ACCOUNT", &given.account,
                    "the relayer's account, required after a key change"),
        CR_OPT_TEXT("journal", "FILE", &options.journal_file,
                    "stores what the gateway has signed; created if missing"),
        CR_OPT_NUMBER("accept-gap", "COMMIT", &options.accepted_gap, 1, INT64_MAX,
                      "sign even if idempotency keys in pruned commits up to COMMIT may be lost"),
        CR_OPT_TEXT("once", "PREFIX", &options.once,
                    "write a record per idempotency key, so that several gateways pay only once"),
        CR_OPT_SWITCH("share-signatures", &options.shares_signatures,
                      "batch waiting single puts and deletes into one transaction"),
        CR_OPT_LIST("contract", "CONTRACT", &given.contracts,
                    "also sign calls of this contract; 'any' allows all calls and deployments"),
        CR_OPT_NUMBER("max-fee", "UNITS", &fee_max, 0, INT64_MAX,
                      "refuse to sign a request with a higher fee", .repeat = CR_REPEAT_LOWEST,
                      .needs = "key"),
        CR_OPT_UNGUARDED,
        CR_OPT_TEXT("trust", "FILE", &nodes.client.trust_file,
                    "skip nodes whose receipts do not verify against this file"),
        CR_OPT_HTTP3(&nodes),
        CR_OPT_NODES_WITH(&nodes, "api"),
    };
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), NULL);
    if (code >= 0) return code;
    code = cr_cli_urls(&nodes, &urls);
    if (code == CR_EXIT_OK) code = read_contracts(&options);
    if (code == CR_EXIT_OK) code = check_signing_options(&options);
    if (code == CR_EXIT_OK && given.key) code = cr_cli_secret_key_read(given.key, &key);
    if (code == CR_EXIT_OK && given.account) code = cr_cli_account_of(given.account, &account);
    options.key = key;
    options.fee_max = fee_max < UINT64_MAX ? &fee_max : NULL;
    if (code == CR_EXIT_OK && key) options.stamps_folder = make_stamps_folder();
    options.account = given.account ? &account : NULL;
    cr_progress_end();
    if (code == CR_EXIT_OK) {
        if (!key || !cr_pkcs11_file_of(key)) cr_passphrase_warn_if_unused();
        cr_cli_warn_of_unused_certificates();
        if (key) (void)cr_cli_guard(urls.client);
        code = serve(urls.client, &options, key, address);
    }
    cr_secret_key_free(key);
    cr_cli_urls_close(&urls);
    return code;
}

const struct cr_command cr_gateway_commands[] = {
    {"gateway", "", run_gateway, "Serve the HTTP API locally, and forward requests to the nodes",
     "  $ creto gateway --api https://a.example:7443,https://b.example:7443\n\n"
     "The gateway handles TLS, API tokens and failover for programs in any language. With --key,\n"
     "it also signs their operations, once for each Idempotency-Key. It runs until SIGTERM.\n",
     NULL},
    {0},
};
