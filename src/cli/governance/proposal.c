/* SPDX-License-Identifier: Apache-2.0 */
/* creto proposal list, creto proposal show, creto proposal approve */
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "cli/contract/guard.h"
#include "cli/link/refresh.h"
#include "cli/query/query.h"
#include "cli/seal/guarded.h"
#include "cli/seal/proposed.h"
#include "cli/tx/dry_run.h"
#include "cli/tx/proposing.h"
#include "cli/tx/tx.h"
#include "cli/validator/binaries.h"
#include "cli/validator/member_count.h"
#include "client/older.h"
#include "os/clock.h"
#include "wire/features.h"
#include "json/op.h"

enum {
    CHECKED_MAX = 1024,       /* proposals for one approval; a proposal holds up to 240 approvals */
    LAG_US = 5 * 1000 * 1000, /* for a node that has yet to execute the PROPOSE */
    LAG_PAUSE_US = 200 * 1000,
};

static int refuse_id(const char *word)
{
    return cr_cli_fail(CR_EXIT_USAGE, "'%s' is not a proposal id of 64 hexadecimal digits", word);
}

/* ---- the list ---- */

static void print_line(const json_t *proposal)
{
    const json_t *operations = json_object_get(proposal, "operations");
    const char *failure = cr_client_text(proposal, "last_result");
    const char *group = cr_client_text(proposal, "group"), *word = cr_network_account_word(group);
    printf("%s  group=%s  weight=%" PRIu64 "/%" PRIu64 "  %s", cr_client_text(proposal, "id"),
           word != group ? word : cr_network_id(group).text, cr_client_number(proposal, "weight"),
           cr_client_number(proposal, "threshold"),
           cr_client_text(json_array_get(operations, 0), "op"));
    if (json_array_size(operations) > 1) printf(" and %zu more", json_array_size(operations) - 1);
    if (strcmp(cr_client_text(proposal, "state"), "expired") == 0) printf("  expired");
    const char *name = cr_client_text(json_array_get(operations, 0), "name");
    if (name[0] != 0) printf("  name=%s", name);
    const char *function = cr_client_text(json_array_get(operations, 0), "function");
    if (function[0] != 0) printf("  function=%s", function);
    printf("%s%s\n", failure[0] != 0 ? "  failed=" : "", failure);
}

static int run_proposals(const struct cr_command *command, int words, char **word)
{
    static struct cr_query query;
    query.limit = INT64_MAX;
    const struct cr_option more[] = {cr_cli_limit_option(&query)};
    const int code = cr_cli_open_query(command, words, word, &query, more, CR_COUNT_OF(more));
    if (code >= 0) return code;
    return cr_cli_print_pages(&query, "/v1/proposals?state=open", "proposals", print_line);
}

/* ---- one proposal ---- */

static void print_state(const json_t *proposal)
{
    const char *failure = cr_client_text(proposal, "last_result");
    char when[CR_UTC_TIME_BYTES];
    if (json_object_get(proposal, "commit_index") != NULL) {
        printf("state       executed in %s, position %" PRIu64 "\n",
               cr_network_commit(proposal, "commit_index").text,
               cr_client_number(proposal, "position"));
        return;
    }
    printf("state       %s", cr_client_text(proposal, "state"));
    if (json_object_get(proposal, "weight") == NULL) {
        printf(": %s\n", failure);
        return;
    }
    if (cr_utc_time(cr_client_number(proposal, "expires_ms"), when)[0] != 0)
        printf(", valid until %s\n", when);
    else
        printf(" until %s\n",
               cr_network_future_commit(cr_client_number(proposal, "valid_until_commit")).text);
    printf("weight      %" PRIu64 " of %" PRIu64 "\n", cr_client_number(proposal, "weight"),
           cr_client_number(proposal, "threshold"));
    if (failure[0] != 0) printf("failed      %s, at its last execution\n", failure);
}

static int print_proposal(const json_t *proposal)
{
    const json_t *approvals = json_object_get(proposal, "approvals");
    printf("proposal    %s\ngroup       %s\nproposer    %s\n", cr_client_text(proposal, "id"),
           cr_network_account(cr_client_text(proposal, "group")).text,
           cr_network_account(cr_client_text(proposal, "proposer")).text);
    print_state(proposal);
    for (size_t i = 0; i < json_array_size(approvals); i++) {
        const json_t *approval = json_array_get(approvals, i);
        printf("approved    %s in %s\n",
               cr_network_account(cr_client_text(approval, "account")).text,
               cr_network_commit(approval, "commit_index").text);
    }
    struct cr_read results;
    const bool is_known = cr_proposing_read_results(proposal, NULL, &results);
    cr_cli_print_operations(proposal, results.json);
    cr_read_free(&results);
    return is_known ? CR_EXIT_OK : cr_cli_unknown("what its operations have done", &results);
}

/* The client has checked the bytes against the id, if there are any. */
static int check_contents(const json_t *proposal)
{
    if (json_object_get(proposal, "transaction") != NULL) return CR_EXIT_OK;
    return cr_cli_fail(
        CR_EXIT_OK,
        "warning: this node does not prove the contents, so it is outdated or faulty; ask "
        "another node");
}

static int run_proposal_show(const struct cr_command *command, int words, char **word)
{
    static struct cr_query query;
    char path[32 + 2 * CR_HASH_BYTES];
    json_t *proposal = NULL;
    int code = cr_cli_open_query(command, words, word, &query, NULL, 0);
    if (code >= 0) return code;
    if (!cr_cli_is_id(query.words.list[0])) return refuse_id(query.words.list[0]);
    (void)snprintf(path, sizeof path, "/v1/proposals/%.64s", query.words.list[0]);
    code = cr_cli_get_json(&query.urls, path, &proposal);
    if (code != CR_EXIT_OK) return code;
    code = check_contents(proposal);
    json_t *dry_run = cr_dry_run_of_proposal(&query.urls, proposal);
    if (dry_run != NULL) json_object_set(proposal, "dry_run", dry_run);
    if (code == CR_EXIT_OK && query.json) cr_cli_print_json(json_incref(proposal));
    if (code == CR_EXIT_OK && !query.json) code = print_proposal(proposal);
    if (code == CR_EXIT_OK && !query.json) cr_dry_run_print(dry_run);
    json_decref(dry_run);
    if (code == CR_EXIT_OK) code = cr_cli_check_proposed_heads(proposal, !query.json);
    json_decref(proposal);
    return code;
}

/* ---- approving ---- */

static bool withdraws;
static const char *approved;

/* *out is NULL if there is no such proposal. */
static int read_proposal(struct cr_urls *urls, const char *id, json_t **out)
{
    char path[32 + 2 * CR_HASH_BYTES];
    (void)snprintf(path, sizeof path, "/v1/proposals/%.64s", id);
    return cr_cli_look_up(urls, path, out);
}

/* A node may hide an unknown proposal, or it may be proposed after the check. So it is refused
 * where records are sealed. A nested one is also refused from protocol 4 on; on older chains,
 * released programs approve such batches. */
static int find_out_if_needed(struct cr_urls *urls, const char *id, bool *is_needed)
{
    uint32_t protocol = CR_PROTOCOL_1;
    const bool is_nested = strcmp(id, approved) != 0;
    const int code = is_nested ? cr_cli_running_protocol(urls, &protocol) : CR_EXIT_OK;
    if (code != CR_EXIT_OK) return code;
    if (!cr_older_is_strict(CR_STRICT_NESTED_PROPOSAL, protocol))
        return cr_cli_may_have_readers(urls->client, is_needed);
    *is_needed = true;
    return CR_EXIT_OK;
}

/* *out is NULL if the proposal is unknown, and the chain shall decide. */
static int fetch_proposal(const struct cr_tx_check *check, const char *id, json_t **out)
{
    const uint64_t until_us = cr_min(cr_now_us() + LAG_US, check->until_us);
    bool is_needed = true;
    int code = read_proposal(check->urls, id, out);
    if (code == CR_EXIT_OK && *out == NULL) code = find_out_if_needed(check->urls, id, &is_needed);
    if (!is_needed) {
        if (strcmp(id, approved) == 0) return CR_EXIT_OK;
        return cr_cli_fail(CR_EXIT_OK,
                           "warning: this approves the unknown proposal %s, which may be "
                           "proposed later and do anything; --withdraw takes your approval back",
                           id);
    }
    while (code == CR_EXIT_OK && *out == NULL && cr_now_us() < until_us) {
        (void)usleep(LAG_PAUSE_US);
        code = read_proposal(check->urls, id, out);
    }
    if (code != CR_EXIT_OK) return code;
    if (*out != NULL) return check_contents(*out);
    if (check->json) /* what the chain would answer */
        cr_cli_print_json(json_pack("{s:s, s:s, s:s}", "state", "rejected", "outcome", "definite",
                                    "result", "no-such-proposal"));
    return cr_cli_fail(CR_EXIT_FAILED,
                       "no-such-proposal: there is no open proposal %s%s; nothing was sent", id,
                       strcmp(id, approved) == 0
                           ? ""
                           : ", which this one would approve: propose it again without that");
}

/* Without its bytes there was a warning. */
static int guard_proposal(const struct cr_tx_check *check, const json_t *proposal)
{
    uint8_t bytes[CR_PROPOSAL_BYTES_MAX];
    const json_t *hex = json_object_get(proposal, "transaction");
    const size_t count = json_string_length(hex) / 2;
    struct cr_tx tx;
    if (count > sizeof bytes || !cr_json_read_hex(hex, bytes, count) ||
        cr_tx_decode_unsigned(bytes, count, &tx) != CR_OK)
        return CR_EXIT_OK;
    cr_cli_warn_of_more_members(&tx);
    cr_cli_warn_of_old_binaries(check->urls, &tx);
    const int code = cr_cli_guard_tx(check->urls->client, &tx, check->signer);
    return code == CR_EXIT_OK ? cr_cli_guard_contracts(check->urls, &tx) : code;
}

/* A failure is only a warning, since the state may change until the last approval. Scripts expect
 * the outcome in the first line. */
static void show_dry_run(const struct cr_tx_check *check, const json_t *proposal)
{
    json_t *answer = cr_dry_run_of_proposal(check->urls, proposal);
    if (!check->json && isatty(STDOUT_FILENO)) cr_dry_run_print(answer);
    cr_dry_run_warn(answer, "executed now, this proposal");
    json_decref(answer);
}

/* Checks the proposal, and all that it approves through nested groups. */
static int check_heads(const struct cr_tx_check *check)
{
    if (withdraws) return CR_EXIT_OK;
    json_t *ids = json_pack("[s]", approved);
    int code = CR_EXIT_OK;
    CR_ASSERT(ids != NULL);
    for (size_t i = 0; i < json_array_size(ids) && code == CR_EXIT_OK; i++) {
        json_t *proposal = NULL;
        code = fetch_proposal(check, json_string_value(json_array_get(ids, i)), &proposal);
        if (code == CR_EXIT_OK) code = cr_cli_check_proposed_heads(proposal, false);
        if (code == CR_EXIT_OK) code = guard_proposal(check, proposal);
        if (code == CR_EXIT_OK) cr_linked_refresh_proposal(check, proposal);
        if (code == CR_EXIT_OK) show_dry_run(check, proposal);
        if (code == CR_EXIT_OK) cr_cli_add_approved(proposal, ids);
        if (json_array_size(ids) > CHECKED_MAX)
            code = cr_cli_fail(CR_EXIT_FAILED, "it approves too many proposals to check them");
        json_decref(proposal);
    }
    json_decref(ids);
    return code;
}

static json_t *make_approve(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    const char *id = approved = words->list[0];
    (void)urls;
    *code = cr_cli_is_id(id) ? CR_EXIT_OK : refuse_id(id);
    if (*code != CR_EXIT_OK) return NULL;
    return json_pack("{s:s, s:s, s:b}", "op", "approve", "proposal", id, "withdraw", withdraws);
}

/* The last member of a vote often comes after its threshold. */
static int explain_late_approval(const struct cr_tx_outcome *outcome, int code)
{
    char path[32 + 2 * CR_HASH_BYTES];
    if (outcome->result != CR_RESULT_NO_SUCH_PROPOSAL) return code;
    (void)snprintf(path, sizeof path, "/v1/proposals/%.64s", approved);
    json_t *proposal = cr_network_detail(path, "whether it was executed before");
    if (strcmp(cr_client_text(proposal, "state"), "executed") == 0) {
        (void)cr_cli_fail(code, "this one was executed in %s, so there is nothing left to do",
                          cr_network_commit(proposal, "commit_index").text);
    }
    json_decref(proposal);
    return code;
}

/* The member may have approved again since the interrupted run whose withdrawal was reported. */
static int check_withdrawn(const struct cr_tx_outcome *outcome)
{
    json_t *proposal = NULL;
    const int code = read_proposal(outcome->urls, approved, &proposal);
    const bool has_approved = cr_proposal_has_approval(proposal, outcome->sender);
    json_decref(proposal);
    if (!has_approved) return code;
    return cr_cli_fail(CR_EXIT_CONFLICT,
                       "the proposal has your approval again since that withdrawal; "
                       "to withdraw it, run the command once more, without --id");
}

static int conclude_approval(const struct cr_tx_outcome *outcome, int code)
{
    if (code == CR_EXIT_OK && withdraws && outcome->resumed != NULL && !outcome->is_stored)
        return check_withdrawn(outcome);
    return explain_late_approval(outcome, code);
}

static int run_approve(const struct cr_command *command, int words, char **word)
{
    const struct cr_option option =
        CR_OPT_SWITCH("withdraw", &withdraws,
                      "withdraw your approval; if you are the proposer, this cancels the proposal");
    const struct cr_tx_command approve = {.options = &option,
                                          .options_count = 1,
                                          .make = make_approve,
                                          .check_new = check_heads,
                                          .withdraws = &withdraws,
                                          .conclude = conclude_approval};
    return cr_tx_submit_with(command, words, word, &approve);
}

const struct cr_command cr_proposal_commands[] = {
    {"proposal list", "", run_proposals, "List the open proposals of all groups",
     "  $ creto proposal list\n", "proposals"},
    {"proposal show", "ID", run_proposal_show,
     "Show the operations of a proposal, and who has approved it",
     "  $ creto proposal show 9d02...\n", NULL},
    {"proposal approve", "ID", run_approve,
     "Approve a proposal, which executes when it reaches its threshold",
     "  $ creto proposal approve 9d02... --key b.key\n", "approve"},
    {0},
};
