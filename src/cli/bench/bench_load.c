/* SPDX-License-Identifier: Apache-2.0 */
/* The loop: one thread, and the pool of the client. It chooses the nodes itself.
 *
 * Open loop: transaction i is due at start + i / rate, whatever the network does, and its latency
 * counts from there. Closed loop: a client has at most `in_flight` open and sends the next one when
 * one is settled. Due transactions of a node share requests, gathered for TICK_US. A transaction
 * whose request breaks goes to another node: the same bytes may arrive twice and count once. */
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "cli/bench/bench.h"
#include "os/clock.h"

enum {
    TICK_US = 2000,
    BODY_BYTES_MAX = 1024 * 1024, /* what a node takes in one request */
    WAIT_S = 30,
    DOWN_US = 500000,   /* pause after a node has refused a connection */
    REFUSED_US = 50000, /* pause after a node has reported overload */
    /* For a second after that, after requests with room for CAREFUL_TXS. Sending the whole queue
     * again each time would offer a hundred times the chosen rate. */
    CAREFUL_US = 20000,
    CAREFUL_TXS = 64,
};

/* The transactions of an open request. */
struct batch {
    struct node *node;
    uint64_t sent_us;
    uint32_t count;
    uint64_t txs[];
};

struct node {
    uint64_t requests;         /* open ones */
    uint64_t head, tail;       /* queue of due transactions: index + 1 */
    uint64_t blocked_until_us; /* overloaded, or down */
    uint64_t careful_until_us;
    bool down;
};

struct slot {
    uint64_t turn, open;
};

struct load {
    struct cr_bench *bench;
    struct cr_client *client;
    uint8_t *body; /* BODY_BYTES_MAX */
    uint32_t nodes_count;
    struct node *nodes;
    struct slot *slots; /* closed loop, per client */
    uint64_t next;      /* open loop: the next to become due */
    uint64_t begin_us, end_us, now_us, last_final_us;
    uint64_t next_tick_us;
    bool slots_changed, told;
};

/* ---- queues ---- */

/* Whether the node has refused a connection recently. */
static bool is_down(const struct load *load, const struct node *node)
{
    return node->down && node->blocked_until_us > load->now_us;
}

static void push(struct load *load, uint64_t index)
{
    const uint64_t client = index % load->bench->plan.clients;
    struct node *node = &load->nodes[client % load->nodes_count];
    for (uint32_t i = 1; is_down(load, node) && i < load->nodes_count; i++)
        node = &load->nodes[(client + i) % load->nodes_count];
    load->bench->txs[index].next = 0;
    if (node->tail > 0)
        load->bench->txs[node->tail - 1].next = index + 1;
    else
        node->head = index + 1;
    node->tail = index + 1;
}

static uint64_t pop(struct load *load, struct node *node)
{
    CR_ASSERT(node->head > 0);
    const uint64_t index = node->head - 1;
    node->head = load->bench->txs[index].next;
    if (node->head == 0) node->tail = 0;
    return index;
}

static uint64_t outstanding(const struct cr_bench *bench)
{
    return bench->submitted - bench->final - bench->rejected;
}

static void issue(struct load *load, uint64_t index, uint64_t due_us)
{
    struct cr_bench_tx *tx = &load->bench->txs[index];
    tx->due_us = due_us;
    tx->state = CR_BENCH_SENT;
    load->bench->submitted++;
    atomic_fetch_add_explicit(&load->bench->clients[index % load->bench->plan.clients].issued, 1,
                              memory_order_relaxed);
    push(load, index);
}

static bool is_made(const struct load *load, uint64_t index)
{
    /* Pairs with the release of the signer. */
    return atomic_load_explicit(&load->bench->txs[index].ready, memory_order_acquire);
}

/* Lone transactions all follow a pause, the first one too. */
static uint64_t due_us_of(const struct load *load, uint64_t index)
{
    const struct cr_bench_plan *plan = &load->bench->plan;
    if (plan->pause_s > 0) return load->begin_us + (index + 1) * plan->pause_s * 1000000;
    return load->begin_us + index * 1000000 / plan->rate;
}

/* Open loop: queues every transaction that is due. If one is not signed in time, the delay counts
 * as latency. */
static void issue_due(struct load *load)
{
    const struct cr_bench_plan *plan = &load->bench->plan;
    while (load->next < plan->txs_count) {
        const uint64_t due_us = due_us_of(load, load->next);
        if (due_us > load->now_us || !is_made(load, load->next)) return;
        issue(load, load->next++, due_us);
    }
}

/* Closed loop: queues transactions until every client has `in_flight` open ones. */
static void issue_free(struct load *load)
{
    const struct cr_bench_plan *plan = &load->bench->plan;
    if (load->now_us >= load->end_us) return;
    if (!load->slots_changed && !plan->sign_live) return;
    load->slots_changed = false;
    for (uint64_t client = 0; client < plan->clients; client++) {
        struct slot *slot = &load->slots[client];
        while (slot->open < plan->in_flight) {
            const uint64_t index = slot->turn * plan->clients + client;
            if (index >= plan->txs_count || !is_made(load, index)) break;
            slot->turn++;
            slot->open++;
            issue(load, index, load->now_us);
        }
    }
}

/* ---- requests ---- */

/* Sends a request with as many due transactions as fit. False: out of memory. */
static bool send_some(struct load *load, struct node *node)
{
    const struct cr_bench *bench = load->bench;
    struct batch *batch = malloc(sizeof *batch + bench->plan.batch_txs * sizeof batch->txs[0]);
    size_t bytes = 0;
    if (batch == NULL) return false;
    *batch = (struct batch){.node = node, .sent_us = load->now_us};
    while (node->head > 0 && batch->count < bench->plan.batch_txs) {
        const struct cr_bench_tx *tx = &bench->txs[node->head - 1];
        if (bytes + tx->bytes_count > BODY_BYTES_MAX) break;
        memcpy(load->body + bytes, tx->bytes, tx->bytes_count);
        bytes += tx->bytes_count;
        batch->txs[batch->count++] = pop(load, node);
    }
    const struct cr_question question = {.request = {.method = "POST",
                                                     .path = "/v1/transactions",
                                                     .content_type = "application/octet-stream",
                                                     .body = load->body,
                                                     .body_bytes = bytes,
                                                     .wait_seconds = WAIT_S},
                                         .is_pinned = true,
                                         .node = (uint32_t)(node - load->nodes)};
    struct cr_call *call = cr_ask(load->client, &question);
    if (call == NULL) {
        free(batch); /* its transactions count as unknown */
        return false;
    }
    cr_call_set_user(call, batch);
    node->requests++;
    return true;
}

static void flush_node(struct load *load, struct node *node)
{
    if (node->head == 0) return;
    if (node->blocked_until_us > load->now_us) {
        bool other = false;
        for (uint32_t i = 0; i < load->nodes_count; i++)
            other |= !is_down(load, &load->nodes[i]);
        /* Moves the transactions that wait for a node that is down to the next node, once. */
        for (uint64_t last = node->tail; node->down && other && node->head > 0;) {
            const uint64_t index = pop(load, node);
            push(load, index);
            if (index + 1 == last) break;
        }
        return;
    }
    for (uint64_t room = 0; node->head > 0 && node->blocked_until_us <= load->now_us;) {
        if (node->requests >= load->bench->plan.connections || !send_some(load, node)) return;
        room += load->bench->plan.batch_txs;
        if (load->now_us < node->careful_until_us && room >= CAREFUL_TXS)
            node->blocked_until_us = load->now_us + CAREFUL_US;
    }
}

/* ---- answers ---- */

static void complain(struct load *load, const char *what, const char *why)
{
    if (!load->told) fprintf(stderr, "creto: %s: %s (told once)\n", what, why);
    load->told = true;
}

static void settle(struct load *load, uint64_t index, const json_t *item, uint64_t sent_us)
{
    struct cr_bench *bench = load->bench;
    struct cr_bench_tx *tx = &bench->txs[index];
    const char *state = cr_client_text(item, "state");
    if (tx->state != CR_BENCH_SENT) return; /* settled by an earlier copy */
    if (strcmp(state, "final") == 0) {
        tx->state = CR_BENCH_FINAL;
        tx->commit_index = cr_client_number(item, "commit_index");
        tx->position = (uint32_t)cr_client_number(item, "position");
        bench->final++;
        load->last_final_us = load->now_us;
        cr_histogram_add(&bench->latency_us, load->now_us - tx->due_us);
        cr_histogram_add(&bench->accepted_us, load->now_us - sent_us);
    } else if (strcmp(state, "rejected") == 0 || strcmp(state, "expired") == 0) {
        tx->state = CR_BENCH_REJECTED;
        bench->rejected++;
        complain(load, "a transaction is rejected", cr_client_text(item, "result"));
    } else { /* not final yet, or refused: send it again */
        if (strcmp(cr_client_text(item, "result"), "fee-unpaid") == 0)
            complain(load, "an account cannot pay its fee", "see --key and --payer-funds");
        push(load, index);
        return;
    }
    free(tx->bytes);
    tx->bytes = NULL;
    if (load->slots == NULL) return;
    load->slots[index % bench->plan.clients].open--;
    load->slots_changed = true;
}

static void take_answer(struct load *load, struct cr_call *call)
{
    struct batch *batch = cr_call_user(call);
    struct node *node = batch->node;
    json_t *answer = cr_call_parse(&call->reply);
    const json_t *results = json_object_get(answer, "results");
    const int status = cr_call_status(call);
    const bool refused = status == 429 || status == 503;
    node->requests--;
    node->down = status == 0 && call->err != CR_ERR_IO;
    if (node->down) node->blocked_until_us = load->now_us + DOWN_US;
    if (status >= 300 && !refused)
        complain(load, "a request is refused", cr_client_text(answer, "detail"));
    for (uint32_t i = 0; i < batch->count; i++) {
        const json_t *item = json_array_get(results, i);
        const bool full = strcmp(cr_client_text(item, "state"), "unknown") == 0;
        load->bench->refusals += full || refused;
        if (full || refused) node->careful_until_us = load->now_us + 1000000;
        if (full || status >= 300) node->blocked_until_us = load->now_us + REFUSED_US;
        settle(load, batch->txs[i], item, batch->sent_us);
    }
    json_decref(answer);
    free(batch);
    cr_call_free(call);
}

/* ---- the loop ---- */

static bool is_over(const struct load *load)
{
    const struct cr_bench *bench = load->bench;
    const bool all_issued = bench->submitted == bench->plan.txs_count;
    const bool open_loop = bench->plan.rate > 0;
    if (load->now_us > load->end_us + UINT64_C(1000000) * CR_BENCH_DRAIN_S) return true;
    if (atomic_load(&load->bench->signing_failed)) return true;
    if (outstanding(bench) > 0) return false;
    return all_issued || (!open_loop && load->now_us >= load->end_us);
}

/* ppoll, because the whole milliseconds of epoll_wait would count as latency. */
static void sleep_until_work(const struct load *load)
{
    const struct cr_bench_plan *plan = &load->bench->plan;
    struct pollfd events = {.fd = cr_client_fd(load->client), .events = POLLIN};
    uint64_t until_us = cr_min(load->now_us + 10000, cr_client_deadline_us(load->client));
    if (plan->rate > 0 && load->next < plan->txs_count)
        until_us = cr_min(until_us, cr_max(due_us_of(load, load->next), load->next_tick_us));
    const uint64_t now_us = cr_now_us();
    const struct timespec timeout = cr_timespec_of_us(until_us > now_us ? until_us - now_us : 0);
    (void)ppoll(&events, 1, &timeout, NULL); /* after an error the loop only looks sooner */
}

static void run(struct load *load)
{
    load->now_us = load->begin_us = load->last_final_us = cr_now_us();
    load->end_us = load->begin_us + load->bench->plan.seconds * 1000000;
    load->slots_changed = true;
    while (!is_over(load)) {
        if (load->slots != NULL)
            issue_free(load);
        else if (load->now_us >= load->next_tick_us)
            issue_due(load);
        if (load->now_us >= load->next_tick_us) load->next_tick_us = load->now_us + TICK_US;
        for (uint32_t i = 0; i < load->nodes_count; i++)
            flush_node(load, &load->nodes[i]);
        sleep_until_work(load);
        cr_client_run(load->client);
        load->now_us = cr_now_us();
        for (struct cr_call *call; (call = cr_client_next_done(load->client)) != NULL;)
            take_answer(load, call);
    }
    load->bench->elapsed_us = load->last_final_us - load->begin_us;
    load->bench->unknown = outstanding(load->bench);
}

static bool open_load(struct load *load)
{
    const struct cr_bench *bench = load->bench;
    load->body = malloc(BODY_BYTES_MAX);
    load->nodes_count = bench->urls.count;
    load->nodes = calloc(load->nodes_count, sizeof *load->nodes);
    if (bench->plan.rate == 0) load->slots = calloc(bench->plan.clients, sizeof *load->slots);
    return load->body != NULL && load->nodes != NULL &&
           (bench->plan.rate > 0 || load->slots != NULL);
}

/* Open transactions stay unknown; bench_check.c queries them. */
static void close_load(struct load *load)
{
    for (struct cr_call *call; (call = TAILQ_FIRST(&load->client->open)) != NULL;) {
        free(cr_call_user(call));
        cr_call_free(call);
    }
    free(load->body);
    free(load->nodes);
    free(load->slots);
}

int cr_bench_load(struct cr_bench *bench)
{
    struct load load = {.bench = bench, .client = bench->urls.client};
    const bool ok = open_load(&load);
    if (ok) run(&load);
    close_load(&load);
    return ok ? CR_EXIT_OK : cr_cli_fail(CR_EXIT_FAILED, "out of memory");
}
