/* SPDX-License-Identifier: Apache-2.0 */
/* creto link relay, creto link import */
#include <inttypes.h>
#include <signal.h>

#include "cli/account_word.h"
#include "cli/link/words.h"
#include "cli/passphrase.h"
#include "cli/pkcs11.h"
#include "cli/signer.h"
#include "client/sign.h"
#include "link/relay.h"
#include "os/clock.h"
#include "os/report.h"

enum { IMPORT_US = 30 * 1000 * 1000, RETRY_US = 250 * 1000 };

static struct {
    struct cr_nodes home, source;
    struct cr_words words;
    const char *key, *account, *scratch, *metrics;
    bool changes_only;
    uint64_t request_budget;
} given;

static struct {
    struct cr_urls home, source;
    struct cr_link link;
    const char *key_path;
    struct cr_client_key *key;
    char account[CR_ID_TEXT_BYTES];
    struct cr_relay *relay;
} the;

static int load_key(const char *path)
{
    struct cr_secret_key *secret;
    struct cr_public_key public;
    const int code = cr_cli_secret_key_read(path, &secret);
    if (code != CR_EXIT_OK) return code;
    cr_secret_key_public(secret, &public);
    cr_hex_encode(cr_public_key_account(&public).bytes, CR_HASH_BYTES, the.account);
    the.key_path = path;
    the.key = cr_client_key_of(secret);
    if (the.key == NULL) return cr_cli_fail(CR_EXIT_FAILED, "out of memory");
    return given.account != NULL ? cr_cli_account_hex(given.account, the.account) : CR_EXIT_OK;
}

/* Makes the client refuse nodes of any other network than the link's source. */
static int pin_source(void)
{
    struct cr_credentials *known = &the.source.client->pool.credentials;
    char chain[sizeof known->chain];
    cr_hex_encode(the.link.genesis_id.bytes, CR_TX_CHAIN_BYTES, chain);
    if (known->chain[0] != 0 && strcmp(known->chain, chain) != 0) {
        return cr_cli_fail(CR_EXIT_USAGE,
                           "--from: this is not the link's source; 'creto link show' names that");
    }
    memcpy(known->chain, chain, sizeof chain);
    return CR_EXIT_OK;
}

/* -1: go on. Else the exit code. */
static int open_relay(const struct cr_command *command, int words, char **word, bool lasts)
{
    const struct cr_option list[] = {
        CR_OPT_SOURCE(&given.source),
        CR_OPT_TEXT("key", "FILE", &given.key, "the signing key; default: $CRETO_KEY"),
        CR_OPT_TEXT("account", "ACCOUNT", &given.account,
                    "the relayer's account, required after a key change"),
        CR_OPT_TEXT("scratch", "PREFIX", &given.scratch,
                    "prefix for temporary records during a large call; default: link/"),
        CR_OPT_PASSPHRASE,
        CR_OPT_NODES(&given.home),
        CR_OPT_TEXT("metrics", "HOST:PORT", &given.metrics, "serve /metrics at this address"),
        CR_OPT_SWITCH("changes-only", &given.changes_only,
                      "do not pay for imports that users request"),
        CR_OPT_NUMBER("request-budget", "UNITS", &given.request_budget, 1, INT64_MAX,
                      "daily fee limit for requested imports; default: 1% of the balance",
                      .repeat = CR_REPEAT_LOWEST),
    };
    given.scratch = "link/";
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list) - (lasts ? 0 : 3),
                               &given.words);
    if (code >= 0) return code;
    given.source.client.keeps_warm = given.home.client.keeps_warm = lasts;
    const char *key = cr_cli_signer(given.key, &given.home, NULL);
    if (key == NULL) return CR_EXIT_USAGE;
    code = load_key(key);
    if (code == CR_EXIT_OK) code = cr_source_open(&given.source, &given.home, &the.source);
    if (code == CR_EXIT_OK)
        code = cr_link_open(&the.link, given.words.list[0], &given.home, &the.home);
    if (code == CR_EXIT_OK) code = pin_source();
    if (code == CR_EXIT_OK && !lasts) code = cr_cli_pkcs11_login(key, the.key->secret, false);
    if (code != CR_EXIT_OK) return code;
    const struct cr_relay_config config = {.link = &the.link,
                                           .source = the.source.client,
                                           .key = the.key,
                                           .account = the.account,
                                           .scratch = given.scratch,
                                           .takes_turns = lasts,
                                           .ignores_wishes = given.changes_only,
                                           .wish_budget = given.request_budget};
    the.relay = cr_relay_open(&config);
    return the.relay != NULL ? -1 : cr_cli_fail(CR_EXIT_FAILED, "out of memory");
}

/* It has no state, so any signal may end it. */
static int run_relay(const struct cr_command *command, int words, char **word)
{
    int code = open_relay(command, words, word, true);
    if (code >= 0) return code;
    const enum cr_err err =
        given.metrics != NULL ? cr_relay_serve_metrics(the.relay, given.metrics) : CR_OK;
    if (err != CR_OK) {
        return cr_cli_fail(err == CR_ERR_BUSY ? CR_EXIT_CONFLICT : CR_EXIT_USAGE,
                           "%s; choose another --metrics", the.link.why);
    }
    code = cr_cli_pkcs11_login(the.key_path, the.key->secret, true);
    if (code == CR_EXIT_OK) code = cr_cli_become_service();
    if (code != CR_EXIT_OK) return code;
    (void)signal(SIGPIPE, SIG_IGN);
    for (;;)
        cr_relay_wait(the.relay, cr_relay_step(the.relay));
}

static void keep_pending(void)
{
    char folder[CR_PATH_BYTES_MAX];
    const bool has_folder =
        cr_cli_data_folder("pending", folder) && cr_cli_make_folder(folder) == CR_OK;
    if (has_folder && cr_relay_keep_pending(the.relay, folder)) return;
    (void)cr_cli_fail(CR_EXIT_OK, "warning: a repetition of this command may pay again: %s",
                      has_folder ? the.link.why : "there is no folder for pending transactions");
}

static int fail_unknown(void)
{
    const char *id = cr_relay_open_transaction(the.relay);
    if (id == NULL) return cr_cli_fail(CR_EXIT_UNKNOWN, "%s", the.link.why);
    return cr_cli_fail(CR_EXIT_UNKNOWN,
                       "%s; run the same command again, which continues with the transaction %s",
                       the.link.why, id);
}

static int run_import(const struct cr_command *command, int words, char **word)
{
    const struct cr_link *link = &the.link;
    const int code = open_relay(command, words, word, false);
    if (code >= 0) return code;
    for (uint32_t i = 1; i < given.words.count; i++) {
        struct cr_record_key key;
        if (!cr_link_read_key(link, given.words.list[i], &key)) return CR_EXIT_USAGE;
        cr_relay_request_key(the.relay, &key);
    }
    keep_pending();
    cr_report_level(CR_LOG_LEVEL_ERROR);
    const uint64_t until_us = cr_now_us() + IMPORT_US;
    uint64_t commit;
    while (!cr_relay_import_now(the.relay, &commit)) {
        if (link->state >= CR_LINK_FROZEN) return cr_link_fail_closed(link);
        if (cr_now_us() >= until_us) return fail_unknown();
        cr_progress("trying again: %s", link->why);
        cr_relay_wait(the.relay, cr_now_us() + RETRY_US);
    }
    printf("imported  as of commit %" PRIu64 " or later\n", commit);
    return CR_EXIT_OK;
}

const struct cr_command cr_link_relay_commands[] = {
    {"link relay", "LINK", run_relay, "Keep a link current: import each change of the source",
     "  $ creto link relay port.json --from https://a.port.example,https://b.port.example\n\n"
     "Anybody may run a relayer, and one honest relayer is enough. The relayer stores no state,\n"
     "and runs until you stop it. With a watcher's key, it freezes the link if the source\n"
     "contradicts the link.\n",
     NULL},
    {"link import", "LINK KEY...", run_import, "Import keys of the source as they are now",
     "  $ creto link import port.json cargo/7 --from https://a.port.example\n\n"
     "A relayer imports only changes. This command also proves that a key is unchanged or "
     "absent.\n",
     NULL},
    {0},
};
