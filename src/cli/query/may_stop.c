/* SPDX-License-Identifier: Apache-2.0 */
/* creto may-stop */
#include "peer/may_stop.h"

#include <inttypes.h>
#include <time.h>

#include "cli/requests.h"
#include "client/older.h"
#include "os/clock.h"

enum { ASK_MS = 15 * 1000, PAUSE_US = 500 * 1000 };

static bool has_reason(const json_t *answer, enum cr_stop_reason reason)
{
    return strcmp(cr_client_text(answer, "reason"), cr_stop_reason_name(reason)) == 0;
}

static int exit_code_of(const json_t *answer)
{
    if (json_is_true(json_object_get(answer, "may_stop"))) return CR_EXIT_OK;
    return has_reason(answer, CR_STOP_UNKNOWN) ? CR_EXIT_UNKNOWN : CR_EXIT_FAILED;
}

static void print_answer(FILE *out, const char *verdict, const json_t *answer)
{
    const json_t *missing = json_object_get(answer, "missing");
    fprintf(out, "%-8s %s\n", verdict, cr_client_text(answer, "text"));
    if (missing == NULL) return;
    fprintf(out, "votes    %" PRIu64 " without %s; a quorum needs %" PRIu64 "\n",
            cr_client_number(answer, "stake_remaining"), cr_client_text(answer, "validator"),
            cr_client_number(answer, "stake_quorum"));
    for (size_t i = 0; i < json_array_size(missing); i++)
        fprintf(out, "missing  %s\n", cr_client_word(json_array_get(missing, i)));
}

/* Whether waiting can turn this result into a yes. */
static bool may_change(const struct cr_read *read)
{
    if (read->json == NULL) return read->err == CR_ERR_UNAVAILABLE && read->status != 404;
    return exit_code_of(read->json) != CR_EXIT_OK && !has_reason(read->json, CR_STOP_ALWAYS_NEEDED);
}

enum verdict { NO_VERDICT, YES, NOT_NOW, NEVER, WRONG_NAME, VERDICTS };

static enum verdict verdict_of(const struct cr_read *read)
{
    if (read->json == NULL) return read->status == 400 ? WRONG_NAME : NO_VERDICT;
    if (exit_code_of(read->json) == CR_EXIT_OK) return YES;
    if (has_reason(read->json, CR_STOP_UNKNOWN)) return NO_VERDICT;
    return has_reason(read->json, CR_STOP_ALWAYS_NEEDED) ? NEVER : NOT_NOW;
}

/* A false yes stalls the chain, so a verdict needs more than a third of the weight. Only verdicts
 * are compared, because each node makes its own roll call. If no node has a verdict, *read has the
 * reason of the last one. */
static enum cr_found ask_nodes(struct cr_client *client, const char *path, struct cr_read *read)
{
    if (!cr_client_compares(client))
        return cr_read(client, CR_GET(path, .timeout_ms = ASK_MS), read);
    const struct cr_pool *pool = &client->pool;
    struct cr_authors counted = {0};
    uint64_t weights[VERDICTS] = {0};
    enum cr_found found = CR_FAILED;
    bool has_verdict = false;
    *read = (struct cr_read){0};
    for (uint32_t i = 0; i < pool->nodes_end; i++) {
        cr_read_free(read);
        found = cr_read(client, CR_GET_FROM(i, path, .timeout_ms = ASK_MS), read);
        const enum verdict verdict = verdict_of(read);
        if (verdict == NO_VERDICT) continue;
        has_verdict = true;
        if (pool->nodes[i]->is_impostor) continue;
        weights[verdict] += cr_pool_weigh(pool, pool->nodes[i]->named_seat, &counted);
        if (weights[verdict] >= cr_pool_poll(pool).needed) return found;
    }
    if (!has_verdict) return found;
    cr_read_free(read);
    *read = (struct cr_read){0};
    read->err =
        cr_client_fail(read->why, CR_ERR_UNAVAILABLE,
                       "too few nodes agree; ask a node that you trust, with --home or --api");
    return CR_FAILED;
}

/* Leaves the last result in *read. While it waits, it prints each new reason. */
static enum cr_found ask_until(struct cr_client *client, const char *path, uint64_t until_us,
                               struct cr_read *read)
{
    const struct timespec pause = cr_timespec_of_us(PAUSE_US);
    json_t *told = NULL;
    enum cr_found found = ask_nodes(client, path, read);
    for (bool is_first = true; may_change(read) && cr_now_us() < until_us; is_first = false) {
        if (read->json == NULL && (is_first || told != NULL))
            fprintf(stderr, "waiting  %s\n", read->why);
        if (read->json != NULL && !json_equal(read->json, told))
            print_answer(stderr, "waiting", read->json);
        json_decref(told);
        told = cr_read_take(read);
        (void)nanosleep(&pause, NULL);
        found = ask_nodes(client, path, read);
    }
    json_decref(told);
    return found;
}

static int report_failure(struct cr_read *read)
{
    if (read->err == CR_ERR_PERMISSION) return cr_cli_read_failure(read);
    if (read->status == 400) { /* the name is wrong */
        (void)cr_cli_read_failure(read);
        return CR_EXIT_USAGE;
    }
    if (read->status != 404) return cr_cli_unknown("whether the node may stop", read);
    cr_read_free(read);
    char why[CR_WHY_BYTES];
    return cr_cli_fail(CR_EXIT_UNKNOWN, "%s; ask a member: creto may-stop NAME --api URL",
                       cr_older_refusal("/v1/node/may-stop", "this server cannot tell; that", why));
}

static int run_may_stop(const struct cr_command *command, int words, char **word)
{
    static struct cr_words name;
    static struct cr_urls urls;
    struct cr_nodes named = {0};
    struct cr_read read;
    char path[64 + CR_NAME_BYTES_MAX];
    uint64_t wait_s = 0;
    bool json = false;
    const struct cr_option list[] = {
        CR_OPT_NODES_WITH(&named, NULL),
        CR_OPT_SECONDS("wait", &wait_s, 0, 86400,
                       "keep asking for up to this time, until the answer is yes"),
        CR_OPT_JSON(&json),
    };
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), &name);
    if (code >= 0) return code;
    if (name.count > 0 && !cr_name_ok(name.list[0]))
        return cr_cli_fail(CR_EXIT_USAGE, "'%s' is not the name of a validator", name.list[0]);
    if (named.api != NULL && named.home != NULL)
        return cr_cli_fail(CR_EXIT_USAGE, "name the node by --api or by --home, not by both");
    code = cr_cli_urls(&named, &urls);
    if (code != CR_EXIT_OK) return code;
    if (name.count == 0 && urls.count > 1)
        return cr_cli_fail(CR_EXIT_USAGE, "there are several nodes: name the validator to stop");
    (void)snprintf(path, sizeof path, "/v1/node/may-stop%s%s", name.count > 0 ? "?validator=" : "",
                   name.count > 0 ? name.list[0] : "");
    if (urls.count > 1) cr_network_prefer_ready(&urls);
    if (ask_until(urls.client, path, cr_now_us() + wait_s * 1000000, &read) != CR_FOUND)
        return report_failure(&read);
    code = exit_code_of(read.json);
    const char *refusal = code == CR_EXIT_UNKNOWN ? "unknown" : "no";
    if (json)
        cr_cli_print_json(json_incref(read.json));
    else
        print_answer(stdout, code == CR_EXIT_OK ? "yes" : refusal, read.json);
    cr_read_free(&read);
    return code;
}

const struct cr_command cr_may_stop_commands[] = {
    {"may-stop", "[NAME]", run_may_stop, "Check whether the chain can continue if a node stops now",
     "  $ creto may-stop --home /var/lib/creto --wait 1h\n\n"
     "The command checks the validator NAME, or without NAME the node that it asks.\n"
     "The exit code is 0 for yes, 1 for no, and 5 if the answer is unknown.\n",
     NULL},
    {0},
};
