/* SPDX-License-Identifier: Apache-2.0 */
/* creto tx pending, creto tx send, creto tx forget: transactions of earlier commands without an
 * outcome */
#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "cli/contract/guard.h"
#include "cli/query/query.h"
#include "cli/seal/guarded.h"
#include "cli/shell.h"
#include "cli/tx/submit.h"
#include "cli/validator/binaries.h"
#include "cli/validator/member_count.h"
#include "client/pending.h"
#include "os/clock.h"
#include "json/tx.h"

enum { TIMEOUT_PRESET_S = 30 };

struct kept {
    struct cr_words words;
    struct cr_nodes nodes;
    const char *folder;
    uint64_t timeout_s;
    bool json, is_strict;
    char path[CR_PATH_BYTES_MAX];
    struct cr_pending pending;
};

static struct cr_option folder_option(struct kept *kept)
{
    return (struct cr_option)CR_OPT_TEXT("pending", "DIR", &kept->folder,
                                         "folder that stores the pending transactions");
}

static bool find_folder(struct kept *kept)
{
    return kept->folder != NULL ? cr_path_copy(kept->path, kept->folder)
                                : cr_cli_data_folder("pending", kept->path);
}

static int is_name(const struct dirent *entry)
{
    uint8_t bytes[CR_HASH_BYTES];
    return cr_hex_decode(entry->d_name, strlen(entry->d_name), bytes, sizeof bytes) == CR_OK;
}

/* ---- outcomes from before a disaster recovery ---- */

/* The nodes are asked only when a file has a success to check. */
struct review {
    const struct cr_nodes *nodes;
    struct cr_urls urls;
    struct cr_client_chain chain;
    bool has_asked, has_chain;
    json_t *kept_commits; /* by era */
    uint64_t unchecked, reopened;
};

static uint64_t find_kept_commit(struct review *review, uint64_t era)
{
    char name[24];
    (void)snprintf(name, sizeof name, "%" PRIu64, era);
    if (json_object_get(review->kept_commits, name) == NULL) {
        json_object_set_new(review->kept_commits, name,
                            cr_json_number(cr_fate_ask_kept(review->urls.client, era)));
    }
    return cr_client_number(review->kept_commits, name);
}

static bool is_final_now(struct review *review, const struct cr_tx *tx)
{
    char path[32 + 2 * CR_HASH_BYTES] = "/v1/transactions/";
    struct cr_read read;
    cr_hex_encode(tx->id.bytes, CR_HASH_BYTES, path + strlen(path));
    const bool is_final = cr_read(review->urls.client, CR_GET(path), &read) == CR_FOUND &&
                          read.warning[0] == 0 &&
                          cr_delivery_judge(200, read.json) == CR_DELIVERY_FINAL;
    cr_read_free(&read);
    return is_final;
}

/* Whether the file has a success that a recovery has not kept, and that was not repeated since. */
static bool is_reopened(struct review *review, const struct cr_pending *pending)
{
    const struct cr_pay_entry entry = cr_pending_entry(&pending->tx, pending->json);
    const struct cr_client_chain *chain = &review->chain;
    if (entry.outcome != CR_FATE_FINAL) return false;
    if (!review->has_asked) {
        review->has_asked = true;
        review->has_chain = cr_cli_urls(review->nodes, &review->urls) == CR_EXIT_OK &&
                            cr_cli_chain(&review->urls, &review->chain) == CR_EXIT_OK;
    }
    if (!review->has_chain || chain->era < entry.era ||
        memcmp(chain->chain, pending->tx.chain, sizeof chain->chain) != 0) {
        review->unchecked++;
        return false;
    }
    if (entry.era == chain->era) return false;
    const bool is_kept =
        entry.commit_index > 0 && entry.commit_index <= find_kept_commit(review, entry.era);
    return !is_kept && !is_final_now(review, &pending->tx);
}

static void report_review(const struct review *review)
{
    if (review->reopened > 0) {
        (void)cr_cli_fail(CR_EXIT_OK,
                          "a disaster recovery may have undone %" PRIu64 " of these transactions; "
                          "repeat each command with its --id, which pays at most once",
                          review->reopened);
    }
    if (review->unchecked > 0) {
        (void)cr_cli_fail(CR_EXIT_OK,
                          "warning: for %" PRIu64 " of the final transactions in this folder, no "
                          "node says whether a disaster recovery has undone them; specify current "
                          "nodes of their network with --context or --api",
                          review->unchecked);
    }
}

/* ---- the list ---- */

static json_t *describe(const char *name, enum cr_err err, const struct cr_pending *pending)
{
    const json_t *json = pending->json;
    if (err != CR_OK)
        return json_pack("{s:s, s:s}", "file", name, "state", cr_pending_error_text(err));
    return json_pack("{s:s, s:O, s:s, s:O, s:I, s:O}", "file", name, "id",
                     json_object_get(json, "id"), "state",
                     json_object_get(json, "outcome") != NULL ? "settled" : "open", "signed_at",
                     json_object_get(json, "signed_at"), "valid_until_commit",
                     (json_int_t)pending->tx.valid_until_commit, "operations",
                     json_object_get(json, "operations"));
}

static void print_one(const json_t *item)
{
    char when[CR_UTC_TIME_BYTES];
    if (json_object_get(item, "operations") == NULL) {
        printf("%s: %s\n", cr_client_text(item, "file"), cr_client_text(item, "state"));
        return;
    }
    printf("%s  %s  ", cr_client_text(item, "id"),
           cr_utc_time(cr_client_number(item, "signed_at") * 1000, when));
    if (json_object_get(item, "reopened") != NULL) printf("reopened  ");
    (void)cr_print_quoted(json_object_get(item, "operations"));
    putchar('\n');
}

static int run_tx_pending(const struct cr_command *command, int words, char **word)
{
    static struct kept kept;
    static struct review review = {.nodes = &kept.nodes};
    const struct cr_option list[] = {
        CR_OPT_NODES(&kept.nodes),
        folder_option(&kept),
        CR_OPT_JSON(&kept.json),
    };
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), NULL);
    if (code >= 0) return code;
    struct dirent **entries = NULL;
    const int count = find_folder(&kept) ? scandir(kept.path, &entries, is_name, alphasort) : 0;
    if (count < 0 && errno != ENOENT) { /* an empty list would say that no payment is open */
        const int error = errno;
        return cr_cli_fail(cr_cli_exit_of(cr_path_error(error)), "cannot read %s: %s", kept.path,
                           strerror(error));
    }
    json_t *all = json_array();
    review.kept_commits = json_object();
    for (int i = 0; i < count; i++) {
        const enum cr_err err = cr_pending_look(kept.path, entries[i]->d_name, &kept.pending);
        json_t *item = describe(entries[i]->d_name, err, &kept.pending);
        if (err == CR_OK && is_reopened(&review, &kept.pending)) {
            json_object_update_new(item,
                                   json_pack("{s:s, s:b}", "state", "open", "reopened", true));
            review.reopened++;
        }
        cr_pending_close(&kept.pending);
        /* Files of commands with --id stay for ever; list only those without an outcome. */
        const bool done = strcmp(cr_client_text(item, "state"), "settled") == 0;
        if (!done && !kept.json) print_one(item);
        if (!done) json_array_append(all, item);
        json_decref(item);
        free(entries[i]);
    }
    free(entries);
    if (kept.json)
        cr_cli_print_json(json_pack("{s:o}", "pending", all));
    else
        json_decref(all);
    json_decref(review.kept_commits);
    (void)cr_cli_printed(); /* before the messages */
    report_review(&review);
    return CR_EXIT_OK;
}

/* ---- one of them ---- */

/* Opens the file of a transaction. Prints a failure and returns the exit code. */
static int open_id(struct kept *kept, const char *id)
{
    char word[CR_SHELL_WORD_BYTES];
    const enum cr_err err =
        find_folder(kept) ? cr_pending_find(kept->path, id, &kept->pending) : CR_ERR_TOO_BIG;
    if (err == CR_OK || err == CR_ERR_CORRUPT)
        return CR_EXIT_OK; /* a damaged one can be forgotten */
    if (err == CR_ERR_BUSY)
        return cr_cli_fail(CR_EXIT_CONFLICT, "another process sends '%s' at this moment", id);
    return cr_cli_fail(CR_EXIT_NOT_FOUND,
                       "no transaction '%s' is kept here; see: %s tx pending%s%s", id,
                       cr_shell_program(), kept->folder != NULL ? " --pending " : "",
                       kept->folder != NULL ? cr_shell_word(kept->folder, word) : "");
}

static int run_tx_forget(const struct cr_command *command, int words, char **word)
{
    static struct kept kept = {.pending.fd = -1};
    const struct cr_option list[] = {folder_option(&kept)};
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), &kept.words);
    if (code >= 0) return code;
    code = open_id(&kept, kept.words.list[0]);
    if (code == CR_EXIT_OK) {
        const enum cr_err err = cr_pending_remove(&kept.pending);
        if (err != CR_OK)
            code =
                cr_cli_fail(cr_cli_exit_of(err), "%s: %s", kept.path, cr_pending_error_text(err));
    }
    cr_pending_close(&kept.pending);
    return code;
}

/* Without --api the command asks the local network, which may be another chain. */
static int check_chain(const struct cr_tx *tx, struct cr_urls *urls, struct cr_client_chain *chain)
{
    const int code = cr_cli_chain(urls, chain);
    if (code != CR_EXIT_OK) return code == CR_EXIT_AUTH ? code : CR_EXIT_UNKNOWN;
    if (memcmp(chain->chain, tx->chain, sizeof chain->chain) == 0) return CR_EXIT_OK;
    return cr_cli_fail(
        CR_EXIT_USAGE,
        "%s serves another chain than the transaction's; specify the right nodes with --api",
        urls->list[urls->client->favourite]);
}

/* A stored outcome is left to the command that has stored it. */
static enum cr_err close_entry(struct cr_pending *p, const struct cr_delivery_end *end,
                               const struct cr_client_chain *chain)
{
    const struct cr_pay pay = {.options = cr_submit_pay_options(p->once),
                               .entry = cr_pending_entry(&p->tx, p->json),
                               .answer = cr_fate_of(end, p->tx.valid_until_commit, chain),
                               .is_unconfirmed = end->is_unconfirmed};
    const enum cr_pay_action action = cr_pay_closing(&pay);
    if (action == CR_PAY_DONE || pay.entry.outcome != CR_FATE_UNKNOWN) return CR_OK;
    return action == CR_PAY_FORGET ? cr_pending_remove(p)
                                   : cr_pending_keep_outcome(p, end->item, chain->era);
}

static int send_kept(struct kept *kept, struct cr_urls *urls)
{
    const struct cr_tx *tx = &kept->pending.tx;
    const uint64_t begin_us = cr_now_us();
    struct cr_delivery_end end;
    if (kept->pending.bytes_count == 0 || tx->bytes_count == 0)
        return cr_cli_fail(CR_EXIT_USAGE, "%s/%s: %s", kept->path, kept->pending.name,
                           cr_err_text(CR_ERR_CORRUPT));
    struct cr_client_chain chain;
    const int chain_code = check_chain(tx, urls, &chain);
    if (chain_code != CR_EXIT_OK) return chain_code;
    /* A pending one has passed the guard before it was signed. */
    struct cr_seal_check check = {.guard = cr_cli_guard(urls->client), .chain = tx->chain};
    if (kept->pending.fd < 0) cr_seal_check_add_signed(&check, tx);
    int guard_code = cr_cli_guard_decide(urls->client, &check);
    if (guard_code == CR_EXIT_OK && kept->pending.fd < 0)
        guard_code = cr_cli_guard_contracts(urls, tx);
    if (guard_code != CR_EXIT_OK) return guard_code;
    if (kept->pending.fd < 0) {
        cr_cli_warn_of_more_members(tx);
        cr_cli_warn_of_old_binaries(urls, tx);
    }
    const struct cr_parcel parcel = cr_parcel_of(tx, kept->pending.bytes, tx->bytes_count);
    const struct cr_delivery_order order = {.parcels = &parcel,
                                            .count = 1,
                                            .deadline_us = begin_us + kept->timeout_s * 1000000,
                                            .sent_before = true};
    cr_progress("waiting for the outcome of the transaction");
    cr_deliver(urls->client, &order, &end);
    const int code = cr_tx_report(&(struct cr_tx_report){.tx = tx,
                                                         .end = &end,
                                                         .latency_us = cr_now_us() - begin_us,
                                                         .json = kept->json,
                                                         .is_strict = kept->is_strict,
                                                         .kept = true,
                                                         .nodes = &kept->nodes});
    const enum cr_err err =
        cr_submit_is_unfinished(code, &end) ? CR_OK : close_entry(&kept->pending, &end, &chain);
    if (err != CR_OK)
        (void)cr_cli_fail(0, "%s/%s: %s", kept->path, kept->pending.name, cr_err_text(err));
    json_decref(end.item);
    return code;
}

/* The user's file takes the place of a pending one. */
static int open_signed(struct kept *kept, const char *path)
{
    struct cr_pending *p = &kept->pending;
    char why[CR_JSON_WHY_BYTES] = "it is malformed";
    int code;
    json_t *json = cr_cli_load_json(path, &code);
    if (json == NULL) return code;
    p->bytes_count = cr_tx_json_read(json, p->bytes, why);
    json_decref(json);
    if (cr_tx_decode(p->bytes, p->bytes_count, &p->tx) == CR_OK) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_USAGE, "%s is not a file of 'creto tx sign': %s", path, why);
}

static int run_tx_send(const struct cr_command *command, int words, char **word)
{
    static struct kept kept = {.pending.fd = -1, .timeout_s = TIMEOUT_PRESET_S};
    static struct cr_urls urls;
    const struct cr_option list[] = {
        CR_OPT_NODES(&kept.nodes),
        CR_OPT_SECONDS("timeout", &kept.timeout_s, 1, 86400,
                       "how long to keep trying; default 30s"),
        CR_OPT_SWITCH("strict", &kept.is_strict,
                      "exit with code 1 if any independent operation fails"),
        CR_OPT_UNGUARDED,
        folder_option(&kept),
        CR_OPT_JSON(&kept.json),
    };
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), &kept.words);
    if (code >= 0) return code;
    code = cr_cli_urls(&kept.nodes, &urls);
    const char *named = kept.words.list[0];
    const bool is_file =
        !cr_cli_is_id(named) && (strpbrk(named, "./-") || access(named, F_OK) == 0);
    if (is_file) cr_options_warn_unused("pending", "when a signed file is sent");
    if (code == CR_EXIT_OK) code = (is_file ? open_signed : open_id)(&kept, named);
    if (code != CR_EXIT_OK) return code;
    code = send_kept(&kept, &urls);
    cr_pending_close(&kept.pending);
    return code;
}

const struct cr_command cr_tx_pending_commands[] = {
    {"tx pending", "", run_tx_pending,
     "List transactions without an outcome, or undone by a disaster recovery",
     "  $ creto tx pending\n", NULL},
    {"tx send", "ID|FILE", run_tx_send,
     "Send a pending or signed transaction until its outcome is known",
     "  $ creto tx send 5f1c...\n  $ creto tx send tx.json\n", NULL},
    {"tx forget", "ID", run_tx_forget,
     "Forget a pending transaction, so that its command signs a new one",
     "  $ creto tx forget 5f1c...\n", NULL},
    {0},
};
