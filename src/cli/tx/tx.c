/* SPDX-License-Identifier: Apache-2.0 */
/* creto tx submit, and other commands that sign. Until the outcome is known, running a command
 * again continues with the same transaction. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#include "cli/account_word.h"
#include "cli/audit/receipts.h"
#include "cli/contract/lookup.h"
#include "cli/passphrase.h"
#include "cli/seal/collections.h"
#include "cli/shell.h"
#include "cli/signer.h"
#include "cli/tx/dry_run.h"
#include "cli/tx/interrupt.h"
#include "cli/tx/proposing.h"
#include "cli/tx/trial.h"
#include "cli/tx/tx.h"
#include "cli/tx/tx_report.h"
#include "client/fuel.h"
#include "client/pending.h"
#include "client/sign.h"
#include "config/quantity.h"
#include "ledger/ledger.h"
#include "os/clock.h"
#include "wire/features.h"
#include "json/tx_file.h"

enum {
    TIMEOUT_PRESET_S = 30,
    ATTEMPT_US = 500 * 1000, /* send for at least so long */
    LOCK_RETRY_US = 20 * 1000,
    APPROVAL_PAUSE_US = 100 * 1000, /* the first one; it doubles */
    APPROVAL_PAUSE_MAX_US = 3200 * 1000,
};

enum { WITHOUT_FILE = -1, LOOK_AGAIN = -2 }; /* in place of an exit code */

struct submit {
    const struct cr_tx_command *own;
    struct cr_nodes nodes;
    const char *key_path, *wait, *client_id, *folder, *as, *account, *lifetime;
    const char *subject;                          /* of messages: the first word, or the command */
    uint64_t ttl, ttl_ms, valid_until, timeout_s; /* 0: not given */
    bool registers, again, json, is_strict;
    bool keeps; /* saved in a file until the outcome is known */
    bool folder_given, key_is_local, is_dry;
    char name[CR_PENDING_NAME_BYTES];
    struct cr_words words;
    struct cr_urls urls;

    struct cr_secret_key *key;
    struct cr_public_key public;
    struct cr_path_query sender;
    struct cr_hash from; /* the sender of the operations; zero: an earlier run has signed them */
    struct cr_client_chain chain;
    uint64_t begin_us;
    uint32_t further_approvals;
    struct cr_tx fields;
    struct cr_pending pending;
    struct cr_receipt_order receipt;
    size_t bytes_count;
    uint8_t bytes[CR_TX_BYTES_MAX];
};

static struct submit running; /* a process runs one command */

enum { OWN_OPTIONS_MAX = 8 };

static bool read_lifetime(struct submit *s)
{
    const size_t count = strlen(s->lifetime);
    if (cr_quantity_read(s->lifetime, count, 0, &s->ttl))
        return s->ttl > 0 && s->ttl <= CR_TX_TTL_MAX;
    return cr_quantity_read(s->lifetime, count, 1000, &s->ttl_ms) && s->ttl_ms > 0;
}

static int read_options(const struct cr_command *command, int words, char **word,
                        const struct cr_tx_command *own, struct submit *s)
{
    struct cr_option shared[] = {
        CR_OPT_JSON(&s->json),
        CR_OPT_NODES_WITH(&s->nodes, own->amend != NULL ? NULL : CR_HOME_OVERRIDDEN_BY),
        CR_OPT_TEXT("key", "FILE", &s->key_path,
                    "the key that signs; default: $CRETO_KEY, or client.key of the local network"),
        CR_OPT_PASSPHRASE,
        CR_OPT_TEXT("account", "ACCOUNT", &s->account,
                    "the account, if its key has changed; default: the hash of the key"),
        CR_OPT_TEXT("as", "GROUP", &s->as,
                    "propose it for this group; default: the group that must send it, if any"),
        CR_OPT_SWITCH("register", &s->registers, "register the account first when it is new",
                      .overridden_by = "dry-run"),
        CR_OPT_SWITCH("strict", &s->is_strict, "end with 1 if any independent operation fails",
                      .overridden_by = "dry-run wait=accepted wait=none"),
        CR_OPT_TEXT("wait", "UNTIL", &s->wait, "final (default), accepted or none",
                    .overridden_by = "dry-run"),
        CR_OPT_SECONDS("timeout", &s->timeout_s, 1, 86400, "how long to try; default 30s",
                       .overridden_by = "dry-run"),
        CR_OPT_TEXT("id", "HEX", &s->client_id,
                    "16 bytes of your own, kept for a retry; default: random"),
        CR_OPT_NUMBER(
            "valid-until", "N", &s->valid_until, 1, INT64_MAX,
            "last commit that may execute it; a proposal then stays open for its own time"),
        CR_OPT_TEXT(
            "ttl", "N|TIME", &s->lifetime,
            "the same in commits from now, or as a time at their recent pace; default 20000",
            .overridden_by = "valid-until"),
        CR_OPT_SWITCH("new", &s->again,
                      "sign a new one, although an earlier run of this command was executed",
                      .overridden_by = "id dry-run"),
        CR_OPT_TEXT("receipt", "FILE", &s->receipt.path, "write its receipt into this new file",
                    .overridden_by = "dry-run"),
        CR_OPT_DATED(&s->receipt.is_dated),
        CR_OPT_TRUST_FOR(&s->receipt.trust_flag, own->uses_trust ? NULL : "receipt seal"),
        CR_OPT_TEXT("pending", "DIR", &s->folder,
                    "where transactions are kept until their outcome is known",
                    .overridden_by = "dry-run"),
    };
    struct cr_option list[OWN_OPTIONS_MAX + CR_COUNT_OF(shared)];
    CR_ASSERT(own->options_count <= OWN_OPTIONS_MAX);
    for (size_t i = 1; i < CR_COUNT_OF(shared); i++) /* those after --json */
        if (shared[i].group == CR_OPTIONS_OWN) shared[i].group = CR_OPTIONS_SIGNING;
    for (uint32_t i = 0; i < own->options_count; i++)
        list[i] = own->options[i];
    memcpy(list + own->options_count, shared, sizeof shared);
    int code = cr_options_read(command, words, word, list, own->options_count + CR_COUNT_OF(shared),
                               &s->words);
    if (code >= 0) return code;
    if (strcmp(s->wait, "final") != 0 && strcmp(s->wait, "accepted") != 0 &&
        strcmp(s->wait, "none") != 0) {
        return cr_cli_fail(CR_EXIT_USAGE, "--wait: '%s' is none of final, accepted, none", s->wait);
    }
    if (s->lifetime != NULL && !read_lifetime(s)) {
        return cr_cli_fail(CR_EXIT_USAGE,
                           "--ttl: '%s' is neither 1 to %d commits nor a time such as 10m",
                           s->lifetime, CR_TX_TTL_MAX);
    }
    s->subject = s->words.count > 0 ? s->words.list[0] : command->name;
    code = s->as != NULL ? cr_cli_account_of(s->as, &s->sender.as) : CR_EXIT_OK;
    if (own->home != NULL && !own->home_may_be_down) s->nodes.home = *own->home;
    if (code == CR_EXIT_OK) code = cr_cli_urls(&s->nodes, &s->urls);
    if (code == CR_EXIT_OK && own->home != NULL && own->home_may_be_down)
        cr_cli_prefer_home(&s->nodes, *own->home, &s->urls);
    return code == CR_EXIT_OK ? -1 : code;
}

static int load_key(struct submit *s)
{
    const char *chosen = cr_cli_signer(s->key_path, &s->nodes, &s->key_is_local);
    if (chosen == NULL) return CR_EXIT_USAGE;
    const int code = cr_cli_secret_key_load(chosen, &s->key);
    if (code != CR_EXIT_OK) return code;
    cr_secret_key_public(s->key, &s->public);
    s->fields.account = cr_public_key_account(&s->public);
    return s->account != NULL ? cr_cli_account_of(s->account, &s->fields.account) : CR_EXIT_OK;
}

static int set_client_id(struct submit *s)
{
    uint8_t *id = s->fields.client_id;
    if (s->client_id == NULL) {
        const ssize_t got = getrandom(id, CR_TX_CLIENT_ID_BYTES, 0);
        return got == CR_TX_CLIENT_ID_BYTES ? CR_EXIT_OK
                                            : cr_cli_fail(CR_EXIT_FAILED, "no random bytes");
    }
    if (cr_hex_decode(s->client_id, strlen(s->client_id), id, CR_TX_CLIENT_ID_BYTES) == CR_OK) {
        return CR_EXIT_OK;
    }
    return cr_cli_fail(CR_EXIT_USAGE, "--id: not 16 bytes in hexadecimal");
}

/* Whether the user has asked for a transaction that the same command makes again. */
static bool is_exact(const struct submit *s)
{
    return s->client_id != NULL && s->valid_until > 0;
}

/* Whether the operations are completed by what the nodes say. */
static bool depends_on_state(const struct submit *s)
{
    return s->own->amend != NULL || cr_fuel_is_missing(&s->sender.file);
}

/* ---- signing ---- */

static int sign(struct submit *s, struct cr_tx_builder *builder)
{
    char why[CR_WHY_BYTES];
    const enum cr_err err = cr_sign_built(s->key, s->public.alg, builder, &s->bytes_count, why);
    if (err == CR_OK) return CR_EXIT_OK;
    return cr_cli_fail(err == CR_ERR_CRYPTO ? CR_EXIT_FAILED : CR_EXIT_USAGE, "%s: %s", s->subject,
                       why);
}

/* The key of the account may have changed since the pending transaction was signed. The id stays.
 * Returns the bytes of *tx, the old ones if signing fails. */
static const uint8_t *sign_again(struct submit *s, struct cr_tx *tx)
{
    struct cr_tx_builder builder;
    struct cr_op op;
    cr_tx_begin(&builder, s->bytes, CR_TX_BYTES_MAX, tx);
    for (size_t position = 0; cr_tx_op_next(tx, &position, &op);)
        cr_tx_add(&builder, &op);
    struct cr_tx again;
    if (sign(s, &builder) != CR_EXIT_OK ||
        cr_tx_decode(s->bytes, s->bytes_count, &again) != CR_OK ||
        !cr_hash_equal(&again.id, &tx->id))
        return s->pending.bytes;
    *tx = again;
    return s->bytes;
}

/* ---- sending ---- */

static void deliver(struct submit *s, const struct cr_tx *tx, const uint8_t *bytes,
                    bool sent_before, struct cr_delivery_end *end)
{
    const uint64_t least_us = cr_now_us() + ATTEMPT_US;
    const uint64_t until_us = s->begin_us + s->timeout_s * 1000000;
    const struct cr_parcel parcel = cr_parcel_of(tx, bytes, tx->bytes_count);
    const struct cr_delivery_order order = {.parcels = &parcel,
                                            .count = 1,
                                            .deadline_us = cr_max(until_us, least_us),
                                            .received_ok_us =
                                                strcmp(s->wait, "final") != 0 ? s->begin_us : 0,
                                            .sent_before = sent_before};
    cr_progress("waiting for the outcome of the transaction");
    cr_deliver(s->urls.client, &order, end);
}

/* Sends operations of the signer in a transaction of their own, and waits for the outcome. */
static int send_aside(struct submit *s, const json_t *op, struct cr_delivery_end *end)
{
    static uint8_t bytes[CR_TX_BYTES_MAX];
    struct cr_tx_file_failure failure;
    struct cr_tx_builder builder;
    struct cr_tx tx = s->fields;
    char why[CR_WHY_BYTES];
    size_t count;
    tx.flags = 0;
    tx.valid_until_commit = s->chain.commit_index + cr_client_fit_ttl(&s->chain, CR_TTL_PRESET);
    cr_tx_begin(&builder, bytes, sizeof bytes, &tx);
    if (cr_tx_file_add(&(struct cr_tx_file){.operations = op}, &s->public, &builder, &failure) !=
        CR_OK)
        return cr_cli_fail(CR_EXIT_USAGE, "%s: %s", s->subject, failure.text);
    if (cr_sign_built(s->key, s->public.alg, &builder, &count, why) != CR_OK)
        return cr_cli_fail(CR_EXIT_FAILED, "%s: %s", s->subject, why);
    CR_ASSERT(cr_tx_decode(bytes, count, &tx) == CR_OK); /* made by this command */
    const char *wait = s->wait;
    s->wait = "final";
    deliver(s, &tx, bytes, false, end);
    s->wait = wait;
    return CR_EXIT_OK;
}

static bool waits_for_approval(const json_t *proposal, const struct cr_tx *tx)
{
    return cr_proposing_waits_for_fuel(proposal) &&
           cr_proposing_has_approved(proposal, &tx->account);
}

static bool send_approval(struct submit *s, const json_t *proposal)
{
    struct cr_delivery_end end = {0};
    json_t *op =
        json_pack("{s:s, s:s}", "op", "approve", "proposal", cr_client_text(proposal, "id"));
    (void)!getrandom(s->fields.client_id, CR_TX_CLIENT_ID_BYTES, 0); /* a new transaction */
    (void)send_aside(s, op, &end);
    s->further_approvals++;
    json_decref(end.item);
    json_decref(op);
    return end.delivery == CR_DELIVERY_FINAL;
}

/* A due proposal that has met `over-fuel` stays open until its next approval. During a pause that
 * would only cost a fee. */
static void approve_again(struct submit *s, const struct cr_tx *tx)
{
    const uint64_t until_us = s->begin_us + s->timeout_s * 1000000;
    bool goes_on = strcmp(s->wait, "final") == 0;
    for (uint64_t pause_us = APPROVAL_PAUSE_US; goes_on && cr_now_us() + pause_us < until_us;
         pause_us = cr_min(2 * pause_us, APPROVAL_PAUSE_MAX_US)) {
        json_t *proposal = cr_proposing_follow(tx);
        goes_on = waits_for_approval(proposal, tx);
        if (goes_on) {
            cr_progress("the proposal waits for fuel");
            (void)usleep((useconds_t)pause_us);
            bool are_paused;
            goes_on = cr_cli_contracts_are_paused(&s->urls, &are_paused) == CR_EXIT_OK &&
                      (are_paused || send_approval(s, proposal));
        }
        json_decref(proposal);
    }
    if (s->further_approvals == 0) return;
    (void)cr_cli_fail(CR_EXIT_OK,
                      "the proposal had found no fuel; further approvals sent, each with the "
                      "usual fee: %" PRIu32,
                      s->further_approvals);
}

/* Without its receipt the outcome is not closed, so the same command goes on with it. */
static int add_receipt(struct submit *s, const struct cr_tx *tx, const struct cr_delivery_end *end,
                       int code)
{
    const bool is_final = end->delivery == CR_DELIVERY_FINAL;
    if (s->receipt.path == NULL || (!is_final && end->delivery != CR_DELIVERY_REJECTED))
        return code;
    if (s->receipt.path == s->own->receipt && (!is_final || tx->ops[0] == CR_OP_PROPOSE))
        return code; /* its place is kept for one that shows the effect */
    s->receipt.id = &tx->id;
    s->receipt.state = end->delivery;
    if (cr_cli_receipt_fetch_dated(&s->urls, &s->receipt) == CR_EXIT_OK) return code;
    if (s->receipt.is_found && s->receipt.is_dated) {
        return cr_cli_fail(CR_EXIT_UNKNOWN,
                           "its receipt has no date yet; do not repeat the command, but use "
                           "'creto tx receipt --dated'");
    }
    return cr_cli_fail(CR_EXIT_UNKNOWN, "there is no receipt for this outcome yet; %s",
                       s->pending.fd >= 0
                           ? "run the same command again, which sends nothing new"
                           : "do not repeat the command, but use 'creto tx receipt'");
}

static int report(struct submit *s, const struct cr_tx *tx, const struct cr_delivery_end *end)
{
    if (end->delivery == CR_DELIVERY_FINAL) approve_again(s, tx);
    const bool is_new = !cr_hash_is_zero(&s->from);
    const struct cr_hash *named = s->as != NULL ? &s->sender.as : &tx->account;
    struct cr_tx_outcome outcome = {.sender = is_new ? &s->from : named, .prints = !s->json};
    int code =
        cr_tx_report(&(struct cr_tx_report){.tx = tx,
                                            .operations = s->sender.file.operations,
                                            .outcome = &outcome,
                                            .end = end,
                                            .latency_us = cr_now_us() - s->begin_us,
                                            .json = s->json,
                                            .received_ok = strcmp(s->wait, "final") != 0,
                                            .is_strict = s->is_strict,
                                            .kept = s->pending.fd >= 0,
                                            .may_differ = depends_on_state(s) && !is_exact(s),
                                            .nodes = &s->nodes});
    outcome.is_executed &= is_new;
    code = add_receipt(s, tx, end, code);
    return s->own->conclude != NULL && code != CR_EXIT_UNKNOWN && !end->is_denied
               ? s->own->conclude(&outcome, code)
               : code;
}

static int judge_registration(const struct cr_delivery_end *end)
{
    const char *result = cr_client_text(end->item, "result");
    if (end->delivery == CR_DELIVERY_FINAL || strcmp(result, "already-registered") == 0)
        return CR_EXIT_OK;
    if (strcmp(result, "known-key") == 0 || strcmp(result, "not-admitted") == 0) {
        cr_tx_explain(result); /* another attempt would end the same way */
        return cr_cli_fail(CR_EXIT_FAILED, "the account cannot be registered: %s", result);
    }
    if (end->is_denied) return cr_network_fail(CR_ERR_PERMISSION, end->text);
    const char *why = result[0] != 0 ? result : end->text;
    return cr_cli_fail(end->delivery == CR_DELIVERY_OPEN ? CR_EXIT_UNKNOWN : CR_EXIT_FAILED,
                       "the account is not registered yet%s%s; run the same command again",
                       why[0] != 0 ? ": " : "", why);
}

/* Registers the account in a separate transaction. So the user's transaction has the same bytes
 * whether the account is new or not. */
static int register_account(struct submit *s)
{
    char path[32 + 2 * CR_HASH_BYTES] = "/v1/accounts/";
    struct cr_delivery_end end = {0};
    json_t *answer = NULL;
    cr_hex_encode(s->fields.account.bytes, CR_HASH_BYTES, path + strlen(path));
    int code = cr_cli_look_up(&s->urls, path, &answer);
    const bool exists = answer != NULL;
    json_decref(answer);
    if (code != CR_EXIT_OK || exists) return code;

    json_t *op = json_pack("{s:s}", "op", "register");
    code = send_aside(s, op, &end);
    if (code == CR_EXIT_OK) code = judge_registration(&end);
    json_decref(op);
    json_decref(end.item);
    return code;
}

/* ---- the transaction ---- */

struct cr_hash cr_tx_keyed_hash(const void *bytes, size_t count)
{
    const struct cr_hash purpose = {"creto/pending/1"};
    struct cr_hash key;
    CR_ASSERT(cr_secret_key_derive(running.key, &purpose, &key) == CR_OK);
    return cr_hash_keyed(key.bytes, bytes, count);
}

int cr_tx_send_aside(const json_t *operations, const char *otherwise)
{
    struct cr_delivery_end end = {0};
    int code = send_aside(&running, operations, &end);
    const char *result = cr_client_result(end.item);
    if (code == CR_EXIT_OK && end.is_denied) {
        code = cr_network_fail(CR_ERR_PERMISSION, end.text);
    } else if (code == CR_EXIT_OK && end.delivery != CR_DELIVERY_FINAL) {
        cr_tx_explain(result);
        code = cr_cli_fail(end.delivery == CR_DELIVERY_OPEN ? CR_EXIT_UNKNOWN : CR_EXIT_FAILED,
                           "%s: %s", otherwise, result[0] != 0 ? result : end.text);
    }
    json_decref(end.item);
    return code;
}

/* A module does not fit a proposal, so the member stores it first. */
static int amend(struct submit *s, bool is_proposal, json_t *operations)
{
    struct cr_tx_draft draft = {.operations = operations,
                                .urls = &s->urls,
                                .nodes = &s->nodes,
                                .sender = &s->from,
                                .signer = &s->fields.account,
                                .genesis_id = &s->chain.genesis_id,
                                .trust_flag = s->receipt.trust_flag,
                                .is_local = cr_cli_is_local_chain(&s->nodes, &s->chain.genesis_id),
                                .is_exact = is_exact(s)};
    int code = s->own->amend(&draft);
    if (code == CR_EXIT_OK && draft.code != NULL && is_proposal && !s->is_dry) {
        code =
            cr_tx_send_aside(draft.code, "the module is not stored yet, and nothing was proposed");
    } else if (draft.code != NULL) {
        json_array_insert(operations, 0, draft.code);
    }
    json_decref(draft.code);
    return code;
}

/* Makes a dry run if the user wants one, or has left out fuel. Replaces *operations. */
static int try_and_add_fuel(struct submit *s, const struct cr_tx *fields, bool is_proposal,
                            json_t **operations)
{
    const struct cr_tx_file file = {*operations, s->sender.file.independent};
    const bool lacks_fuel = cr_fuel_is_missing(&file);
    struct cr_tx_builder builder;
    json_t *answer = NULL;
    if (!lacks_fuel && !s->is_dry) return CR_EXIT_OK;
    if (is_exact(s) && !s->is_dry) {
        return cr_cli_fail(CR_EXIT_USAGE,
                           "--id with --valid-until repeats a transaction only if its fuel is the "
                           "same: name the fuel, which --dry-run measures");
    }
    int code = lacks_fuel && s->own->amend == NULL ? cr_cli_need_contracts(&s->urls) : CR_EXIT_OK;
    cr_tx_begin(&builder, s->bytes, CR_TX_BYTES_MAX, fields);
    if (code == CR_EXIT_OK) code = cr_dry_run_ask(&s->urls, &file, &s->public, &builder, &answer);
    if (code == CR_EXIT_OK)
        code = s->is_dry ? cr_dry_run_show(answer, s->json) : cr_dry_run_check(answer, is_proposal);
    const struct cr_tx_outcome outcome = {
        .result = cr_tx_result_named(cr_client_text(answer, "result")), .sender = &s->from};
    if (code == CR_EXIT_FAILED && s->own->conclude != NULL) code = s->own->conclude(&outcome, code);
    json_t *amounts = cr_fuel_choose(&file, json_object_get(answer, "trace"));
    json_t *fuelled = cr_fuel_add(&file, amounts);
    json_decref(*operations);
    *operations = fuelled;
    json_decref(amounts);
    json_decref(answer);
    return code;
}

/* With --dry-run it signs nothing. */
static int build(struct submit *s)
{
    struct cr_tx_builder builder;
    struct cr_tx_file_failure failure;
    struct cr_group_path path;
    s->fields.valid_until_commit =
        s->valid_until > 0 ? s->valid_until : s->chain.commit_index + s->ttl;
    s->fields.flags = s->sender.file.independent ? CR_TX_INDEPENDENT : 0;
    s->sender.signer = s->fields.account;
    int code = cr_proposing_find_path(&s->urls, &s->sender, &path);
    if (code != CR_EXIT_OK) return code;
    const struct cr_tx fields = cr_proposing_fields(&path, 0, &s->fields);
    s->from = fields.account;
    json_t *operations = json_deep_copy(s->sender.file.operations);
    if (s->own->amend != NULL) code = amend(s, path.count > 0, operations);
    if (code == CR_EXIT_OK) code = try_and_add_fuel(s, &fields, path.count > 0, &operations);
    const struct cr_tx_file file = {operations, s->sender.file.independent};
    cr_tx_begin(&builder, s->bytes, CR_TX_BYTES_MAX, &fields);
    if (code == CR_EXIT_OK && cr_tx_file_add(&file, &s->public, &builder, &failure) != CR_OK)
        code = cr_cli_fail(CR_EXIT_USAGE, "%s: %s", s->subject, failure.text);
    json_decref(operations);
    if (code != CR_EXIT_OK || s->is_dry) return code;
    if (path.count > 0 && s->own->check_proposal != NULL) code = s->own->check_proposal(&s->from);
    if (code == CR_EXIT_OK) code = cr_cli_try_out(&s->urls, &builder, path.count > 0);
    if (code == CR_EXIT_OK) code = cr_proposing_wrap(&path, &s->fields, &builder);
    return code == CR_EXIT_OK ? sign(s, &builder) : code;
}

/* ---- the file of an earlier run ---- */

/* A contract can pay, so running one counts as a payment. */
static bool is_payment(const json_t *op)
{
    const char *name = cr_client_text(op, "op");
    return strcmp(name, "call") == 0 || strcmp(name, "deploy") == 0 ||
           strcmp(name, "transfer") == 0 || strcmp(name, "bond") == 0 ||
           strcmp(name, "unbond") == 0;
}

static bool moves_money(const json_t *root)
{
    const json_t *operations = json_object_get(root, "operations");
    const json_t *list = operations != NULL ? operations : root;
    for (size_t i = 0; i < json_array_size(list); i++)
        if (is_payment(json_array_get(list, i))) return true;
    return is_payment(list);
}

/* The same operations for another group are another command. */
static void name_file(const struct submit *s, const char *client_id, const json_t *root,
                      char name[CR_PENDING_NAME_BYTES])
{
    struct cr_tx fields = s->fields;
    const struct cr_hash senders[] = {fields.account, s->sender.as, s->sender.from};
    if (s->as != NULL || !cr_hash_is_zero(&s->sender.from))
        fields.account = cr_hash_of(senders, sizeof senders);
    json_t *without_proof = json_object_get(root, "proof") != NULL ? json_deep_copy(root) : NULL;
    json_object_del(without_proof, "proof"); /* a signature differs in each run */
    cr_pending_name(&fields, client_id, without_proof != NULL ? without_proof : root, name);
    json_decref(without_proof);
}

static void finish(struct submit *s, const struct cr_delivery_end *end)
{
    const enum cr_err err = cr_pending_finish(&s->pending, end, s->chain.era);
    if (err == CR_OK) return;
    (void)cr_cli_fail(0, "%s/%s: %s; %s", s->pending.folder, s->pending.name, cr_err_text(err),
                      s->client_id != NULL
                          ? "leave it: the same command with this --id pays once all the same"
                          : "remove this file before you run the same command again");
}

static int send_and_report(struct submit *s, const struct cr_tx *tx, const uint8_t *bytes)
{
    struct cr_delivery_end end;
    char ask[CR_TX_ASK_BYTES];
    cr_interrupt_watch(&tx->id, cr_tx_ask(&tx->id, &s->nodes, ask), s->pending.fd >= 0);
    deliver(s, tx, bytes, false, &end);
    const int code = report(s, tx, &end);
    if (code != CR_EXIT_UNKNOWN && !end.is_denied) finish(s, &end);
    cr_interrupt_end();
    json_decref(end.item);
    return code;
}

/* Another process holds the file. With --id it has the same transaction, and will leave its outcome
 * there. Without, a script means a second payment, and a person may have typed the command
 * twice. */
static int meet_another(struct submit *s, const json_t *root)
{
    cr_pending_close(&s->pending);
    if (s->client_id == NULL && !(moves_money(root) && cr_cli_is_person())) return WITHOUT_FILE;
    if (s->client_id != NULL && cr_now_us() < s->begin_us + s->timeout_s * 1000000) {
        cr_progress("waiting for another process with this --id");
        (void)usleep(LOCK_RETRY_US);
        return LOOK_AGAIN;
    }
    return cr_cli_fail(CR_EXIT_CONFLICT,
                       "another process runs the same command at this moment: wait for it, or give "
                       "this one an --id of its own");
}

/* The folder cannot be used. That is a failure only if the user has chosen it. */
static int cannot_keep(struct submit *s, const char *why)
{
    cr_pending_close(&s->pending);
    s->keeps = false;
    if (s->folder_given)
        return cr_cli_fail(CR_EXIT_USAGE, "--pending: cannot write into '%s': %s; nothing was sent",
                           s->folder, why);
    (void)cr_cli_fail(0,
                      "cannot write into '%s': %s. If this command is interrupted, it cannot go on "
                      "with the same transaction; --pending names another folder",
                      s->folder, why);
    return WITHOUT_FILE;
}

/* True: it has an outcome that one node of three cannot have invented. The caller frees that. */
static bool find_outcome(struct submit *s, const struct cr_tx *tx, struct cr_delivery_end *out)
{
    char path[32 + 2 * CR_HASH_BYTES] = "/v1/transactions/";
    cr_hex_encode(tx->id.bytes, CR_HASH_BYTES, path + strlen(path));
    const struct cr_question question = {.request = {.method = "GET", .path = path},
                                         .needs_second = s->urls.count >= 3};
    char warning[CR_WHY_BYTES];
    json_t *item = NULL;
    int status = 0;
    if (cr_ask_json(s->urls.client, &question, &status, &item, warning) != CR_OK) return false;
    *out = (struct cr_delivery_end){.delivery = cr_delivery_judge(200, item), .item = item};
    const bool is_decided =
        out->delivery == CR_DELIVERY_FINAL || out->delivery == CR_DELIVERY_REJECTED;
    if (status == 200 && is_decided && warning[0] == 0) return true;
    json_decref(item);
    return false;
}

static int check_new(struct submit *s)
{
    return s->own->check_new(&(struct cr_tx_check){
        .urls = &s->urls, .until_us = s->begin_us + s->timeout_s * 1000000, .json = s->json});
}

/* What was refused counts as new, unless the node has submitted it all the same. */
static int check_refused(struct submit *s)
{
    struct cr_delivery_end end;
    if (!s->pending.was_refused || s->own->check_new == NULL) return CR_EXIT_OK;
    if (!find_outcome(s, &s->pending.tx, &end)) return check_new(s);
    json_decref(end.item);
    return CR_EXIT_OK;
}

static int sign_and_send(struct submit *s, const json_t *root)
{
    struct cr_tx tx;
    int code = s->receipt.may_exist ? cr_cli_receipt_check_free(&s->receipt) : CR_EXIT_OK;
    if (code == CR_EXIT_OK) code = build(s);
    if (code != CR_EXIT_OK) return code;
    CR_ASSERT(cr_tx_decode(s->bytes, s->bytes_count, &tx) == CR_OK); /* made by this command */
    if (s->own->check_new != NULL) {
        struct cr_delivery_end end;
        if (is_exact(s) && find_outcome(s, &tx, &end)) { /* a retry without its file */
            code = report(s, &tx, &end);
            json_decref(end.item);
            return code;
        }
        code = check_new(s);
        if (code != CR_EXIT_OK) return code;
    }
    if (s->keeps) {
        const enum cr_err err = cr_pending_create(s->folder, s->name, &tx, s->bytes, root,
                                                  s->client_id != NULL, &s->pending);
        code = err == CR_ERR_BUSY ? meet_another(s, root) : WITHOUT_FILE;
        if (err != CR_OK && err != CR_ERR_BUSY) code = cannot_keep(s, cr_err_text(err));
        if (code != WITHOUT_FILE) return code;
    }
    return send_and_report(s, &tx, s->bytes);
}

static int start_anew(struct submit *s, const json_t *root)
{
    const enum cr_err err = cr_pending_remove(&s->pending);
    if (err != CR_OK)
        return cr_cli_fail(cr_cli_exit_of(err), "%s/%s: %s; nothing was sent", s->folder, s->name,
                           cr_err_text(err));
    cr_pending_close(&s->pending);
    return sign_and_send(s, root);
}

/* The receipt of an earlier run must not keep the command from asking again after a recovery. */
static int free_receipt_path(struct submit *s, bool is_reopened)
{
    if (!s->receipt.may_exist) return CR_EXIT_OK;
    const int code = is_reopened
                         ? cr_cli_receipt_set_aside(&s->receipt, &s->pending.tx.id, s->chain.era)
                         : CR_EXIT_OK;
    return code == CR_EXIT_OK ? cr_cli_receipt_check_free(&s->receipt) : code;
}

#define ASKING_AGAIN \
    "creto: a recovery may have undone the earlier outcome; asking again with the same bytes\n"
#define NOTHING_NEW \
    "creto: this is the outcome of an earlier run of the same command; nothing new was sent\n"

/* Continues with the transaction that an earlier run has signed: its outcome was not reported, or
 * --id says that it is the same one. */
static int resume(struct submit *s, const json_t *root)
{
    static struct cr_tx tx; /* a copy, because start_anew closes the file */
    char ask[CR_TX_ASK_BYTES];
    struct cr_delivery_end end;
    const bool is_reopened = cr_pending_reopen(&s->pending, s->chain.era);
    int code = free_receipt_path(s, is_reopened);
    if (code == CR_EXIT_OK) code = check_refused(s);
    if (code != CR_EXIT_OK) return code;
    if (is_reopened) fputs(ASKING_AGAIN, stderr);
    json_t *outcome = json_object_get(s->pending.json, "outcome");
    tx = s->pending.tx;
    const bool passed = s->chain.commit_index > tx.valid_until_commit;
    if (outcome == NULL && s->valid_until > 0 && s->valid_until != tx.valid_until_commit) {
        (void)cr_cli_fail(0,
                          "warning: an earlier run has signed this, valid until commit %" PRIu64
                          "; give that as --valid-until in each further attempt",
                          tx.valid_until_commit);
    }
    cr_interrupt_watch(&tx.id, cr_tx_ask(&tx.id, &s->nodes, ask), true);
    if (outcome != NULL) {
        end = (struct cr_delivery_end){.delivery = cr_delivery_judge(200, outcome),
                                       .item = json_incref(outcome)};
    } else {
        const bool may_have_other_key = s->account != NULL || s->pending.was_refused;
        const uint8_t *bytes = may_have_other_key ? sign_again(s, &tx) : s->pending.bytes;
        deliver(s, &tx, bytes, !s->pending.was_refused, &end);
    }
    cr_interrupt_end();
    const bool final = end.delivery == CR_DELIVERY_FINAL;
    const bool late = final && passed && s->client_id == NULL; /* a retry, or a second payment? */
    const bool proposes = tx.ops[0] == CR_OP_PROPOSE;
    const bool is_first = s->pending.was_refused && !passed; /* attempt that can have executed */
    if (end.delivery == CR_DELIVERY_EXPIRED || (end.delivery == CR_DELIVERY_REJECTED && passed) ||
        (final && s->again && s->client_id == NULL && !is_first) ||
        (late && !moves_money(root) && !proposes)) {
        code = start_anew(s, root);
    } else {
        code = report(s, &tx, &end);
        if (late) {
            code = cr_cli_fail(CR_EXIT_CONFLICT,
                               "an earlier run of this command has made this %s, and nothing "
                               "was sent now; to %s once more, run it with --new",
                               proposes       ? "proposal"
                               : tx.has_trace ? "transaction"
                                              : "payment",
                               proposes       ? "propose"
                               : tx.has_trace ? "send it"
                                              : "pay");
        } else if (code != CR_EXIT_UNKNOWN && !end.is_denied) {
            if (outcome == NULL) finish(s, &end);
            if (!is_reopened && !is_first && s->further_approvals == 0) fputs(NOTHING_NEW, stderr);
        }
    }
    json_decref(end.item);
    return code;
}

/* An earlier run without --id may have left a transaction that has this id. This command continues
 * with it, even if its --valid-until is another one. */
static enum cr_err take_over(struct submit *s, const json_t *root)
{
    static struct cr_pending left;
    char name[CR_PENDING_NAME_BYTES];
    name_file(s, NULL, root, name);
    enum cr_err err = cr_pending_open(s->folder, name, &left);
    const bool same = err == CR_OK &&
                      memcmp(left.tx.client_id, s->fields.client_id, sizeof left.tx.client_id) == 0;
    if (same)
        err = cr_pending_create(s->folder, s->name, &left.tx, left.bytes, root, true, &s->pending);
    if (same && err == CR_OK)
        (void)!cr_pending_remove(&left); /* if this fails, the outcome is reported once more */
    else if (same)
        memcpy(s->name, name, sizeof name); /* the message names this file */
    cr_pending_close(&left);
    return same ? err : CR_ERR_NOT_FOUND;
}

static int find_folder(struct submit *s, char folder[CR_PATH_BYTES_MAX])
{
    const bool fits =
        s->folder != NULL ? cr_path_copy(folder, s->folder) : cr_cli_data_folder("pending", folder);
    const enum cr_err err = fits ? cr_cli_make_folder(folder) : CR_ERR_TOO_BIG;
    s->folder_given = s->folder != NULL;
    s->folder = folder;
    s->keeps = err == CR_OK && access(folder, R_OK | W_OK | X_OK) == 0;
    if (s->keeps) {
        cr_pending_sweep(folder);
        return CR_EXIT_OK;
    }
    const int code = cannot_keep(s, cr_cli_reason(err == CR_OK ? CR_ERR_IO : err));
    return code == WITHOUT_FILE ? CR_EXIT_OK : code;
}

/* With --id the name depends on what the operations are, not on how the JSON spells them. */
static enum cr_err open_by_id(struct submit *s, const json_t *root)
{
    char hex[2 * CR_HASH_BYTES + 1];
    struct cr_tx_builder builder;
    struct cr_tx_file_failure failure;
    const struct cr_tx fields = {.flags = s->sender.file.independent ? CR_TX_INDEPENDENT : 0};
    if (json_object_get(root, "proof") != NULL) return CR_ERR_NOT_FOUND; /* a command has made it */
    cr_tx_begin(&builder, s->bytes, CR_TX_BYTES_MAX, &fields);
    if (cr_tx_file_add(&s->sender.file, &s->public, &builder, &failure) != CR_OK)
        return CR_ERR_NOT_FOUND; /* build will say why */
    const struct cr_hash hash = cr_hash_of(s->bytes, builder.bytes_count);
    cr_hex_encode(hash.bytes, CR_HASH_BYTES, hex);
    json_t *operations = json_pack("[s]", hex);
    if (cr_hash_equal(&s->sender.as, &s->fields.account)) { /* as itself: the same command */
        s->as = NULL;
        s->sender.as = (struct cr_hash){{0}};
    }
    name_file(s, s->client_id, operations, s->name);
    json_decref(operations);
    return cr_pending_open(s->folder, s->name, &s->pending);
}

static int use_folder(struct submit *s, const json_t *root)
{
    name_file(s, s->client_id, root, s->name);
    enum cr_err err = cr_pending_open(s->folder, s->name, &s->pending);
    if (err == CR_ERR_NOT_FOUND && s->client_id != NULL) err = open_by_id(s, root);
    if (err == CR_ERR_NOT_FOUND && s->client_id != NULL) err = take_over(s, root);
    if (err == CR_OK) return resume(s, root);
    if (err == CR_ERR_BUSY) {
        const int code = meet_another(s, root);
        if (code != WITHOUT_FILE) return code;
        s->keeps = false;
        return sign_and_send(s, root);
    }
    cr_pending_close(&s->pending);
    if (err == CR_ERR_NOT_FOUND) return sign_and_send(s, root);
    return cr_cli_fail(CR_EXIT_USAGE,
                       "%s/%s: %s; an earlier run of this command has left it, and may have been "
                       "executed. Nothing was sent: look whether it was, then remove the file",
                       s->folder, s->name, cr_pending_error_text(err));
}

static int go_on(struct submit *s, const json_t *root)
{
    static char folder[CR_PATH_BYTES_MAX];
    int code = find_folder(s, folder);
    if (code != CR_EXIT_OK) return code;
    do
        code = s->keeps ? use_folder(s, root) : sign_and_send(s, root);
    while (code == LOOK_AGAIN);
    return code;
}

/* ---- the command ---- */

static json_t *read_file(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    (void)urls;
    return cr_cli_load_operations(words->list[0], cr_cli_find_account, code);
}

static int prepare_receipt(struct submit *s)
{
    uint32_t protocol;
    if (strcmp(s->wait, "final") != 0)
        return cr_cli_fail(CR_EXIT_USAGE, "a receipt needs --wait final");
    int code = cr_cli_running_protocol(&s->urls, &protocol);
    if (code == CR_EXIT_OK && !cr_protocol_has(protocol, CR_FEATURE_RECEIPTS))
        return cr_cli_fail(CR_EXIT_USAGE,
                           "receipts need protocol 2 (docs/guides/upgrade.md); nothing was sent");
    s->receipt.may_exist = s->client_id != NULL && s->chain.era > 0 && !s->is_dry &&
                           s->receipt.path != NULL && access(s->receipt.path, F_OK) == 0;
    if (code == CR_EXIT_OK) code = cr_cli_receipt_prepare(&s->receipt);
    if (code == CR_EXIT_OK && s->receipt.trust.chain != NULL &&
        !cr_hash_equal(&s->receipt.trust.genesis_id, &s->chain.genesis_id))
        return cr_cli_fail(CR_EXIT_USAGE, "the trust file is of another chain; nothing was sent");
    return code;
}

static int take_own_key(struct submit *s)
{
    cr_secret_key_free(s->key);
    s->key = NULL;
    s->key_path = s->own->key;
    s->registers = true;
    s->as = s->account = NULL;
    s->sender.as = (struct cr_hash){{0}};
    return load_key(s);
}

static int run(struct submit *s, const struct cr_tx_command *own, json_t *root)
{
    struct cr_tx_file_failure failure;
    if (cr_tx_file_read(root, &s->sender.file, &failure) != CR_OK) {
        return cr_cli_fail(CR_EXIT_USAGE, "%s: %s", s->subject, failure.text);
    }
    int code = load_key(s);
    if (code == CR_EXIT_OK) code = set_client_id(s);
    if (code == CR_EXIT_OK && own->complete != NULL)
        code = own->complete(root, &s->urls, s->as != NULL ? &s->sender.as : &s->fields.account);
    if (code == CR_TX_NEEDS_OWN_KEY) code = take_own_key(s);
    if (code != CR_EXIT_OK) return code;
    /* Unknown, not failed: the transaction of an earlier run may have been executed. */
    code = cr_cli_chain(&s->urls, &s->chain);
    if (code != CR_EXIT_OK) return code == CR_EXIT_AUTH ? code : CR_EXIT_UNKNOWN;
    if (s->key_is_local) code = cr_cli_check_local_signer(&s->nodes, &s->chain.genesis_id);
    if (code == CR_EXIT_OK) code = cr_cli_check_sealed(&s->chain.genesis_id, &s->sender.file);
    if (code == CR_EXIT_OK && (s->receipt.path != NULL || s->receipt.is_dated))
        code = prepare_receipt(s);
    if (code != CR_EXIT_OK) return code;
    uint64_t by_time = 0;
    if (s->ttl_ms > 0) code = cr_network_commits_in(s->ttl_ms, &by_time);
    if (code != CR_EXIT_OK) return code;
    if (s->ttl == 0)
        s->ttl = cr_client_fit_ttl(&s->chain,
                                   by_time > 0 ? cr_min(by_time, CR_TX_TTL_MAX) : CR_TTL_PRESET);
    memcpy(s->fields.chain, s->chain.chain, sizeof s->fields.chain);
    if (s->is_dry) return build(s);
    if (s->registers) code = register_account(s);
    return code == CR_EXIT_OK ? go_on(s, root) : code;
}

int cr_tx_submit_with(const struct cr_command *command, int words, char **word,
                      const struct cr_tx_command *own)
{
    struct submit *s = &running;
    s->own = own;
    s->wait = "final";
    s->timeout_s = TIMEOUT_PRESET_S;
    s->pending.fd = -1;
    int code = read_options(command, words, word, own, s);
    if (code >= 0) return code;
    s->is_dry = own->is_dry != NULL && *own->is_dry;
    json_t *root = own->make(&s->words, &s->urls, &code);
    if (root == NULL) return code;
    if (s->receipt.path == NULL) s->receipt.path = own->receipt;
    if (own->from != NULL) s->sender.from = *own->from;
    if (s->key_path == NULL && own->key != NULL && own->key[0] != 0) {
        s->key_path = own->key;
        s->registers = true;
    }
    s->begin_us = cr_now_us();
    code = run(s, own, root);
    cr_pending_close(&s->pending);
    json_decref(root);
    cr_secret_key_free(s->key);
    return code;
}

int cr_tx_submit(const struct cr_command *command, int words, char **word, cr_tx_make *make)
{
    return cr_tx_submit_with(command, words, word, &(struct cr_tx_command){.make = make});
}

static int run_tx_submit(const struct cr_command *command, int words, char **word)
{
    static bool is_dry;
    const struct cr_option option = CR_OPT_DRY_RUN(&is_dry);
    const struct cr_tx_command own = {
        .options = &option, .options_count = 1, .make = read_file, .is_dry = &is_dry};
    return cr_tx_submit_with(command, words, word, &own);
}

const struct cr_command cr_tx_commands[] = {
    {"tx submit", "FILE|-", run_tx_submit,
     "Sign operations, send them and wait until they are final",
     "  $ echo '{\"op\":\"put\",\"key\":\"invoice/42\",\"value\":\"paid\"}' | creto tx submit -\n"
     "  $ creto tx submit ops.json --key client.key --api http://a:7080,http://b:7080\n\n"
     "FILE holds one operation, a list of them, or\n"
     "  {\"mode\":\"independent\",\"operations\":[...]}\n"
     "  {\"op\":\"put\",\"key\":K,\"value\":V}    K and V: text, or {\"hex\":\"00ff\"}\n"
     "  {\"op\":\"delete\",\"key\":K}\n"
     "  {\"op\":\"check\",\"key\":K,\"version\":N}  or \"value\":V, or \"absent\":true;\n"
     "                                      unless it holds, nothing is executed\n"
     "  {\"op\":\"transfer\",\"to\":HEX,\"amount\":N}\n"
     "  {\"op\":\"call\",\"contract\":HEX,\"function\":F,\"input\":V}\n"
     "  {\"op\":\"register\"}\n"
     "  {\"op\":\"validator-stake\",\"validator\":HEX,\"stake\":N}\n"
     "  {\"op\":\"validator-add\", and what a validator.json has}\n",
     NULL},
    {0},
};
