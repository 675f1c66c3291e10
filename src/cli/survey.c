/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/survey.h"

#include "cli/cli.h"

static struct {
    const struct cr_client *client; /* whose nodes were asked */
    struct {
        json_t *status;
        uint64_t weight;
    } answers[CR_VALIDATORS_MAX];
    uint32_t count;
    struct cr_authors seats;
    uint64_t weight;
    char why[CR_WHY_BYTES]; /* of the last failure */
} the;

static bool has_enough(void)
{
    if (!cr_client_compares(the.client)) return the.count > 0;
    return the.weight > 2 * (cr_pool_poll(&the.client->pool).needed - 1);
}

static void take_answer(const struct cr_call *call)
{
    json_t *status =
        call->err == CR_OK && call->reply.status == 200 ? cr_call_parse(&call->reply) : NULL;
    if (status == NULL) {
        (void)snprintf(the.why, sizeof the.why, "%s", cr_call_error(call));
        return;
    }
    const uint64_t weight = cr_pool_weigh(&the.client->pool, call->reply.seat, &the.seats);
    the.answers[the.count].status = status;
    the.answers[the.count++].weight = weight;
    the.weight += weight;
}

/* Asks all nodes at once, and does not wait for the last third. A client that believes one node
 * asks any one. */
static void ask_nodes(struct cr_client *client)
{
    struct cr_call *calls[CR_VALIDATORS_MAX] = {0};
    struct cr_authors open = {0};
    const bool asks_all = cr_client_compares(client);
    for (uint32_t i = 0; i < (asks_all ? client->pool.nodes_end : 1); i++) {
        calls[i] = cr_ask_nodes(client, CR_GET("/v1/node/status", .is_pinned = asks_all, .node = i,
                                               .request.reply_bytes_max = CR_STATUS_BYTES_MAX));
        if (calls[i] != NULL) cr_authors_add(&open, i);
    }
    for (;;) {
        CR_FOR_EACH_VOICE (i, &open) {
            if (!calls[i]->is_done) continue;
            take_answer(calls[i]);
            cr_authors_remove(&open, i);
        }
        if (has_enough() || cr_authors_is_empty(&open)) break;
        cr_loop_turn(&client->pool.loop, UINT64_MAX);
    }
    for (uint32_t i = 0; i < CR_VALIDATORS_MAX; i++)
        cr_call_free(calls[i]);
}

static void survey(struct cr_client *client, const char *what)
{
    const uint32_t favourite = client->favourite;
    the.client = client;
    ask_nodes(client);
    client->favourite = favourite; /* the last node to answer has not earned that place */
    if (has_enough()) return;
    (void)cr_cli_fail(CR_EXIT_OK, "warning: %s %s: %s",
                      the.count > 0 ? "too few nodes say" : "no node says", what, the.why);
    if (cr_pool_poll(&client->pool).rigour == CR_RIGOUR_STRICT) the.count = 0;
}

double cr_survey_median(struct cr_client *client, const char *what, cr_survey_measure *measure,
                        const void *subject)
{
    double values[CR_VALIDATORS_MAX], median = -1;
    if (client == NULL) return median;
    if (the.client == NULL) survey(client, what);
    const uint32_t count = the.count;
    for (uint32_t i = 0; i < count; i++)
        values[i] = measure(the.answers[i].status, subject);
    for (uint32_t i = 0; i < count; i++) {
        uint64_t reaching = 0;
        for (uint32_t k = 0; k < count; k++)
            if (values[k] >= values[i]) reaching += the.answers[k].weight;
        if (2 * reaching >= the.weight && values[i] > median) median = values[i];
    }
    return median;
}

double cr_survey_member(const json_t *status, const void *name)
{
    if (json_object_get(status, name) == NULL) return -1;
    return (double)cr_min(cr_client_number(status, name), INT64_MAX);
}
