/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/tx/tx_report.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cli/cli.h"
#include "cli/contract/runs.h"
#include "cli/shell.h"
#include "cli/tx/dry_run.h"
#include "cli/tx/proposing.h"
#include "cli/tx/result.h"
#include "client/trace.h"
#include "json/op.h"

int cr_tx_judge_operations(const json_t *item, bool is_strict)
{
    const size_t count = json_array_size(json_object_get(item, "operations"));
    const uint32_t failed = cr_client_count_failed(item);
    if (failed == 0) return CR_EXIT_OK;
    if (failed == count)
        return cr_cli_fail(CR_EXIT_FAILED, "none of its operations has taken effect");
    return cr_cli_fail(is_strict ? CR_EXIT_FAILED : CR_EXIT_OK,
                       "%s%" PRIu32
                       " of %zu operations have failed, and the others have taken effect",
                       is_strict ? "" : "warning: ", failed, count);
}

/* A long file is hard to search by a number that counts from 0. */
static void name_first_failure(const json_t *item, const json_t *operations)
{
    const json_t *labels = json_object_get(item, "operations");
    for (size_t i = 0;
         json_array_size(operations) > CR_FEW_OPERATIONS && i < json_array_size(labels); i++) {
        const char *label = cr_client_word(json_array_get(labels, i));
        if (strcmp(label, "ok") == 0 || strcmp(label, "aborted") == 0) continue;
        const json_t *op = json_array_get(operations, i), *key = json_object_get(op, "key");
        char *subject = json_dumps(key != NULL ? key : json_object_get(op, "to"), JSON_ENCODE_ANY);
        (void)cr_cli_fail(CR_EXIT_OK, "the first that fails is row %zu: %s %.300s", i + 1,
                          cr_client_text(op, "op"), subject != NULL ? subject : "");
        free(subject);
        return;
    }
}

const char *cr_tx_ask(const struct cr_hash *id, const struct cr_nodes *nodes,
                      char out[CR_TX_ASK_BYTES])
{
    char hex[2 * CR_HASH_BYTES + 1], word[CR_SHELL_WORD_BYTES];
    const char *const options[][2] = {{"context", nodes->client.context},
                                      {"api", nodes->api},
                                      {"home", nodes->api == NULL ? nodes->home : NULL},
                                      {"token-file", nodes->client.token_file},
                                      {"ca-file", nodes->client.ca_file},
                                      {"cert-file", nodes->client.cert_file}};
    cr_hex_encode(id->bytes, CR_HASH_BYTES, hex);
    (void)snprintf(out, CR_TX_ASK_BYTES, "%s tx status %s", cr_shell_program(), hex);
    for (size_t i = 0; i < CR_COUNT_OF(options); i++) {
        const size_t at = strlen(out);
        if (options[i][1] == NULL) continue;
        (void)snprintf(out + at, CR_TX_ASK_BYTES - at, " --%s %s", options[i][0],
                       cr_shell_word(options[i][1], word));
    }
    return out;
}

static void print_next_step(const struct cr_tx_report *r, const char *id, const char *client_id,
                            bool printed)
{
    char ask[CR_TX_ASK_BYTES];
    if (r->end->is_taken_by_none) {
        fprintf(stderr, "creto: no node has accepted the transaction: %s\n", r->end->text);
    } else {
        fprintf(stderr, "creto: the outcome of %s is not %s%s%s\n", id,
                printed ? "known yet" : "printed", r->end->text[0] != 0 ? ": " : "", r->end->text);
    }
    if (r->kept) {
        fputs("       run the same command again: it sends the same transaction, which executes "
              "once at most\n",
              stderr);
    } else if (r->may_differ) {
        fprintf(stderr,
                "       do not repeat the command, which could run it twice; ask:\n       %s\n",
                cr_tx_ask(&r->tx->id, r->nodes, ask));
    } else {
        fprintf(stderr,
                "       run the same command again with --id %s --valid-until %" PRIu64
                ":\n       it sends the same transaction, which executes once at most; or ask:\n"
                "       %s\n",
                client_id, r->tx->valid_until_commit, cr_tx_ask(&r->tx->id, r->nodes, ask));
    }
    if (r->end->is_denied)
        fprintf(stderr, "       before that: %s\n", cr_network_access_advice(r->end->text));
    else if (printed && r->nodes->api == NULL) {
        fputs("       if that node is not ready, or is not a validator yet, name another "
              "with --api\n",
              stderr);
    }
}

static int exit_of(const struct cr_tx_report *r)
{
    switch (r->end->delivery) {
    case CR_DELIVERY_FINAL: return CR_EXIT_OK;
    case CR_DELIVERY_RECEIVED: return r->received_ok ? CR_EXIT_OK : CR_EXIT_UNKNOWN;
    case CR_DELIVERY_OPEN: return r->end->is_denied ? CR_EXIT_AUTH : CR_EXIT_UNKNOWN;
    case CR_DELIVERY_REFUSED:
    case CR_DELIVERY_REJECTED:
    case CR_DELIVERY_EXPIRED:
    case CR_DELIVERY_INVALID: return CR_EXIT_FAILED;
    }
    CR_UNREACHABLE();
}

/* Older programs know only these words, so a transaction that every node refused is called
 * rejected. */
static const char *state_of(const struct cr_delivery_end *end)
{
    const char *state = cr_client_text(end->item, "state");
    if (end->delivery == CR_DELIVERY_REFUSED || end->delivery == CR_DELIVERY_INVALID)
        return "rejected";
    if (end->delivery == CR_DELIVERY_EXPIRED) return "expired";
    if (end->delivery != CR_DELIVERY_OPEN) return state;
    return strcmp(state, "received") == 0 ? state : "unknown";
}

/* Copies a member that `holder` does not have from the status of a transaction. If no node says it,
 * it stays missing, which the caller reports. */
static const json_t *complete_member(const struct cr_tx_report *r, json_t *holder, const char *id,
                                     const char *name)
{
    char path[32 + 2 * CR_HASH_BYTES];
    struct cr_read status;
    if (json_is_array(json_object_get(holder, name))) return json_object_get(holder, name);
    (void)snprintf(path, sizeof path, "/v1/transactions/%.64s", id);
    if (cr_network_read_status(CR_GET(path, .trust = r->trust), name, &status) == CR_FOUND)
        json_object_set(holder, name, json_object_get(status.json, name));
    cr_read_free(&status);
    return json_object_get(holder, name);
}

/* ---- contracts ---- */

struct runs {
    const json_t *trace; /* NULL: no code has run, or no node says what it has done */
    json_t *description; /* of cr_cli_describe_runs */
    bool is_missing;     /* code has taken effect, and no node says how */
};

/* A proposal has no trace. Nor has an outcome, if the nodes that have confirmed it differ in
 * that. */
static struct runs find_runs(const struct cr_tx_report *r, const char *id, json_t *proposal)
{
    const char *state = cr_client_text(proposal, "state");
    const bool is_final = r->end->delivery == CR_DELIVERY_FINAL;
    json_t *operations = NULL;
    struct runs runs = {0};
    if (r->tx->has_trace && (is_final || r->end->delivery == CR_DELIVERY_REJECTED)) {
        operations = cr_json_operations(r->tx);
        runs.trace = complete_member(r, r->end->item, id, "trace");
    } else if (strcmp(state, "executed") == 0 &&
               cr_cli_runs_code(json_object_get(proposal, "operations"))) {
        operations = json_incref(json_object_get(proposal, "operations"));
        json_object_del(proposal, "trace"); /* no honest node sends one */
        runs.trace = complete_member(r, proposal, cr_client_text(proposal, "id"), "trace");
    }
    runs.description = cr_cli_describe_runs(operations, runs.trace);
    runs.is_missing = is_final && operations != NULL && !json_is_array(runs.trace);
    json_decref(operations);
    return runs;
}

/* The ledger's result `not-owner` also covers a prefix that nobody owns. */
static void explain_failure(const char *result, const json_t *operations)
{
    const json_t *op =
        json_array_size(operations) == 1 ? json_array_get(operations, 0) : operations;
    if (cr_tx_result_named(result) != CR_RESULT_NOT_OWNER ||
        strcmp(cr_client_text(op, "op"), "prefix") != 0) {
        cr_tx_explain(result);
        return;
    }
    const char *prefix = cr_client_text(op, "prefix");
    if (strchr(prefix, '/') == strrchr(prefix, '/')) {
        fputs("creto: only the registrar can reserve a free prefix, and only the registrar or the "
              "owner can pass on a reserved one; 'creto settings show' names the registrar\n",
              stderr);
    } else {
        fputs(
            "creto: only the owner of this prefix, or of the one that contains it, can reserve it; "
            "'creto prefix show' names the owner. If there is none, the registrar must first "
            "reserve the part up to the first slash\n",
            stderr);
    }
}

/* In independent mode a step can fail in a transaction with the result "ok". */
static void explain_result(const struct cr_tx_report *r, const char *result, const json_t *trace)
{
    const json_t *step = cr_client_failed_step(trace);
    const char *label = json_object_get(step, "trap") != NULL ? "trapped" : "contract-failed";
    if (step != NULL)
        (void)cr_cli_fail_run(label, step, "");
    else if (r->defers_advice)
        r->outcome->unexplained = cr_tx_result_named(result);
    else
        explain_failure(result, r->operations);
}

/* ---- groups ---- */

/* {"group": ID} for a new group, {"proposal": ...} for a proposal or an approval. */
static json_t *describe_effect(const struct cr_tx_report *r)
{
    struct cr_op op;
    size_t position = 0;
    char hex[2 * CR_HASH_BYTES + 1];
    if (exit_of(r) != CR_EXIT_OK || !cr_tx_op_next(r->tx, &position, &op)) return NULL;
    if (op.type == CR_OP_APPROVE && op.flags[0]) return NULL; /* a withdrawal executes nothing */
    if (op.type != CR_OP_GROUP || op.key == NULL)
        return json_pack("{s:o*}", "proposal", cr_proposing_follow(r->tx));
    const struct cr_hash group = cr_groups_id(&op);
    cr_hex_encode(group.bytes, CR_HASH_BYTES, hex);
    return json_pack("{s:s}", "group", hex);
}

static uint64_t missing_weight(const json_t *proposal)
{
    const uint64_t threshold = cr_client_number(proposal, "threshold");
    return threshold - cr_min(threshold, cr_client_number(proposal, "weight"));
}

static void print_effect(const json_t *effect, const json_t *results)
{
    const json_t *proposal = json_object_get(effect, "proposal");
    const char *state = cr_client_text(proposal, "state");
    if (json_object_get(effect, "group") != NULL)
        printf("group  %s\n", cr_client_text(effect, "group"));
    if (proposal == NULL) return;
    printf("proposal  %s%s%s", cr_client_text(proposal, "id"), state[0] != 0 ? "  " : "", state);
    if (strcmp(state, "open") == 0) {
        printf("  weight=%" PRIu64 "/%" PRIu64 " missing=%" PRIu64,
               cr_client_number(proposal, "weight"), cr_client_number(proposal, "threshold"),
               missing_weight(proposal));
    }
    putchar('\n');
    cr_tx_print_operations(results);
}

/* A failed proposal has no trace. But it has changed nothing, so a dry run usually fails alike. */
static void explain_failed_proposal(const json_t *proposal, const char *failure)
{
    struct cr_urls urls = {.client = cr_network_client()};
    json_t *answer = cr_dry_run_of_proposal(&urls, proposal);
    const json_t *step = cr_client_failed_step(json_object_get(answer, "trace"));
    if (step != NULL)
        (void)cr_cli_fail_run(failure, step, "; this is from a dry run after the failure");
    else if (strcmp(failure, "contract-failed") == 0)
        (void)cr_cli_fail(CR_EXIT_FAILED, "the contract has refused, and no dry run repeats that");
    else
        explain_failure(failure, json_object_get(proposal, "operations"));
    json_decref(answer);
}

/* Says what a proposal needs. Returns the exit code: its execution may have failed. */
static int advise_on_proposal(const json_t *proposal, const struct cr_read *results, bool is_strict)
{
    const char *id = cr_client_text(proposal, "id");
    const char *failure = cr_client_text(proposal, "last_result");
    const char *state = cr_client_text(proposal, "state");
    if (state[0] == 0) {
        return cr_cli_fail(
            CR_EXIT_UNKNOWN,
            "no node says what became of the proposal; run the same command again, or ask: %s "
            "proposal show %s",
            cr_shell_program(), id);
    }
    if (strcmp(state, "gone") == 0 || strcmp(state, "expired") == 0)
        return cr_cli_fail(CR_EXIT_FAILED, "the proposal was withdrawn or has expired");
    if (strcmp(state, "failed") == 0) {
        explain_failed_proposal(proposal, failure);
        return cr_cli_fail(
            CR_EXIT_FAILED,
            "the execution has failed (%s), which ends the proposal; to try again, create a "
            "new proposal",
            failure);
    }
    if (results->err != CR_OK) {
        return cr_cli_fail(CR_EXIT_UNKNOWN,
                           "the proposal is executed, but no node says what its operations have "
                           "done (%s); ask: %s tx status %s",
                           results->why, cr_shell_program(), id);
    }
    if (strcmp(state, "open") != 0) return cr_tx_judge_operations(results->json, is_strict);
    if (cr_proposing_waits_for_fuel(proposal)) {
        return cr_cli_fail(CR_EXIT_UNKNOWN,
                           "the proposal has enough approvals, but the validators have no fuel for "
                           "it now; run the same command again, or: %s proposal approve %s",
                           cr_shell_program(), id);
    }
    if (missing_weight(proposal) > 0 || failure[0] == 0) {
        fprintf(stderr, "creto: not executed yet; members approve it by: %s proposal approve %s\n",
                cr_shell_program(), id);
        return CR_EXIT_OK;
    }
    explain_failure(failure, json_object_get(proposal, "operations"));
    return cr_cli_fail(
        CR_EXIT_FAILED,
        "the execution has failed (%s) and the proposal stays open; to retry it, run: %s proposal "
        "approve %s",
        failure, cr_shell_program(), id);
}

/* ---- the report ---- */

static void print_json(const struct cr_tx_report *r, const char *id, const char *client_id,
                       json_t *effect, const struct runs *runs, bool has_results)
{
    json_t *json = json_pack("{s:s, s:s}", "id", id, "state", state_of(r->end));
    const char *outcome = exit_of(r) == CR_EXIT_UNKNOWN ? "unknown" : "definite";
    if (r->end->delivery == CR_DELIVERY_RECEIVED || !has_results) outcome = "unknown";
    if (r->end->item != NULL) json_object_update_missing(json, r->end->item);
    const json_t *proposal = json_object_get(effect, "proposal");
    if (proposal != NULL && json_object_get(proposal, "state") == NULL) outcome = "unknown";
    json_object_update(json, effect);
    json_object_update(json, runs->description);
    json_object_set_new(json, "outcome", json_string(outcome));
    json_object_set_new(json, "client_id", json_string(client_id));
    json_object_set_new(json, "valid_until_commit",
                        json_integer((json_int_t)r->tx->valid_until_commit));
    json_object_set_new(json, "latency_ms", json_real((double)r->latency_us / 1000.0));
    cr_cli_print_json(json);
}

/* An independent transaction is `ok` whatever its operations do, and an older node does not name
 * their results unless it is asked. Nor does any node say at once which one has failed an atomic
 * one. */
static void add_operations(const struct cr_tx_report *r, const char *id)
{
    const bool may_have_failed =
        r->end->delivery == CR_DELIVERY_FINAL && (r->tx->flags & CR_TX_INDEPENDENT) != 0;
    const bool has_failed = r->end->delivery == CR_DELIVERY_REJECTED && r->tx->ops_count > 1;
    if (!may_have_failed && !has_failed) return;
    if (complete_member(r, r->end->item, id, "operations") == NULL && has_failed)
        cr_network_warn("no node says which operation has failed");
}

/* A guardian's change waits longer than the account's own, so the node is asked. 0: none. */
static uint64_t epoch_of_new_key(const json_t *op)
{
    char path[32 + 2 * CR_HASH_BYTES];
    if (strcmp(cr_client_text(op, "op"), "key") != 0 || json_object_get(op, "key") == NULL)
        return 0;
    (void)snprintf(path, sizeof path, "/v1/accounts/%.64s", cr_client_text(op, "account"));
    json_t *account = cr_network_detail(path, "when the new key takes effect");
    const uint64_t epoch = cr_client_number(json_object_get(account, "change"), "from_epoch");
    json_decref(account);
    return epoch;
}

/* False: these operations have not begun a takeover. */
static bool say_when_takeover_is_due(const json_t *operations)
{
    if (strcmp(cr_client_text(json_array_get(operations, 0), "op"), "decider") != 0) return false;
    json_t *answer = cr_network_detail("/v1/settings", "whether this is a takeover");
    const json_t *takeover = json_object_get(answer, "takeover");
    const bool is_pending = json_is_object(takeover);
    if (is_pending) {
        fprintf(stderr, "creto: this takes effect %s, unless the decider objects\n",
                cr_network_from(takeover, "epoch", "from_ms").text);
    }
    json_decref(answer);
    return is_pending;
}

static void say_from_when(const json_t *operations)
{
    if (say_when_takeover_is_due(operations)) return;
    bool waits = cr_json_op_has(operations, CR_TRAIT_WAITS_FOR_EPOCH);
    for (size_t i = 0; i < json_array_size(operations); i++)
        waits |= cr_json_op_has(json_array_get(operations, i), CR_TRAIT_WAITS_FOR_EPOCH);
    json_t *answer = waits ? cr_network_detail("/v1/validators", "when this takes effect") : NULL;
    const uint64_t epoch =
        answer != NULL ? cr_client_number(answer, "epoch") + 1
                       : epoch_of_new_key(json_is_array(operations) ? json_array_get(operations, 0)
                                                                    : operations);
    json_decref(answer);
    if (epoch == 0) return;
    fprintf(stderr, "creto: this takes effect at the earliest with %s\n",
            cr_network_future_epoch(epoch).text);
}

static int judge_final(const struct cr_tx_report *r)
{
    if ((r->tx->flags & CR_TX_INDEPENDENT) == 0 ||
        json_array_size(json_object_get(r->end->item, "operations")) == r->tx->ops_count)
        return cr_tx_judge_operations(r->end->item, r->is_strict);
    return cr_cli_fail(
        CR_EXIT_UNKNOWN,
        "no node says which of its operations have failed; run the same command again");
}

static void print_line(const struct cr_tx_report *r, const char *id)
{
    const json_t *item = r->end->item;
    const char *result = cr_client_text(item, "result");
    char when[CR_UTC_TIME_BYTES];
    printf("%s  tx=%s", state_of(r->end), id);
    if (json_object_get(item, "commit_index") != NULL) {
        printf("  commit=%" PRIu64 " pos=%" PRIu64, cr_client_number(item, "commit_index"),
               cr_client_number(item, "position"));
    }
    if (result[0] != 0 && strcmp(result, "ok") != 0) printf("  result=%s", result);
    printf("  latency=%" PRIu64 "ms", r->latency_us / 1000);
    if (cr_utc_time(cr_client_number(item, "timestamp_ms"), when)[0] != 0) printf("  %s", when);
    putchar('\n');
    cr_tx_print_operations(item);
}

int cr_tx_report(const struct cr_tx_report *r)
{
    const json_t *item = r->end->item;
    const char *result = cr_client_text(item, "result");
    char id[2 * CR_HASH_BYTES + 1], client_id[2 * CR_TX_CLIENT_ID_BYTES + 1];
    cr_hex_encode(r->tx->id.bytes, CR_HASH_BYTES, id);
    cr_hex_encode(r->tx->client_id, CR_TX_CLIENT_ID_BYTES, client_id);
    add_operations(r, id);
    json_t *effect = describe_effect(r);
    json_t *proposal = json_object_get(effect, "proposal");
    const struct runs runs = find_runs(r, id, proposal);
    struct cr_read results;
    const bool has_results = cr_proposing_read_results(proposal, r->trust, &results);
    const bool is_executed =
        r->end->delivery == CR_DELIVERY_FINAL &&
        (proposal == NULL || strcmp(cr_client_text(proposal, "state"), "executed") == 0);
    if (r->outcome != NULL) {
        const bool has_failed = strcmp(cr_client_text(proposal, "state"), "failed") == 0;
        r->outcome->result =
            cr_tx_result_named(has_failed ? cr_client_text(proposal, "last_result") : result);
        r->outcome->is_executed = is_executed;
        (void)snprintf(r->outcome->contract, sizeof r->outcome->contract, "%s",
                       cr_client_text(runs.description, "contract"));
        (void)snprintf(r->outcome->output, sizeof r->outcome->output, "%s",
                       cr_client_text(cr_client_step(runs.trace, 0), "output"));
    }
    if (r->json) {
        print_json(r, id, client_id, effect, &runs, has_results);
    } else {
        print_line(r, id);
        print_effect(effect, results.json);
        cr_cli_print_runs(runs.description, runs.trace);
    }
    /* Flush before messages on stderr, and before the file of the transaction is removed. */
    const bool printed = cr_cli_printed();
    int code = printed ? exit_of(r) : CR_EXIT_UNKNOWN;
    explain_result(r, result, runs.trace);
    if (code == CR_EXIT_UNKNOWN || r->end->is_denied)
        print_next_step(r, id, client_id, printed);
    else if (result[0] == 0 && code != CR_EXIT_OK)
        fprintf(stderr, "creto: %s\n", r->end->text);
    name_first_failure(item, r->operations);
    if (code == CR_EXIT_OK && r->end->delivery == CR_DELIVERY_FINAL)
        code = proposal != NULL ? advise_on_proposal(proposal, &results, r->is_strict)
                                : judge_final(r);
    if (code == CR_EXIT_OK && is_executed && !r->json)
        say_from_when(proposal != NULL ? json_object_get(proposal, "operations") : r->operations);
    cr_cli_explain_notice(json_object_get(runs.description, "upgrade"));
    if (code == CR_EXIT_OK && runs.is_missing) {
        code = cr_cli_fail(CR_EXIT_UNKNOWN,
                           "it has taken effect, but no node says what its contracts have done; %s",
                           r->kept ? "run the same command again, which sends nothing new; if the "
                                     "nodes have pruned it, name archive nodes with --api"
                                   : "do not repeat the command, but use 'creto tx show'");
    }
    cr_read_free(&results);
    json_decref(runs.description);
    json_decref(effect);
    return code;
}
