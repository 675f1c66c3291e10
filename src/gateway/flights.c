/* SPDX-License-Identifier: Apache-2.0 */
/* flights.c: a flight is one delivery, with the requests that wait for it. It carries either their
 * own transactions, and ends when the last of them leaves, or one shared transaction. That goes on
 * without them, because later writes of its records must wait for its outcome. */
#include <stdlib.h>
#include <string.h>

#include "gateway/signer.h"

enum {
    PARCELS_MAX = 64,
    SHARED_AWAITED_MAX = 2, /* beyond these, writes gather until they fill a transaction */
    FULL_AWAITED_MAX = 16,
    SHARED_MAX = 64, /* with those that are sent again, or whose requests have left */
    REVIEW_US = 100 * 1000,
    REST_US = 1000 * 1000,
};
#define SHARED_US (30 * UINT64_C(86400000000)) /* it expires long before that */

struct cr_flight {
    struct cr_gateway_signer *signer;
    struct cr_flights *list;
    TAILQ_ENTRY(cr_flight) in_list;
    struct cr_call *call; /* NULL: it rests until its review, and only holds its records */
    struct cr_signings requests;
    struct cr_timer review;
    /* Of a shared transaction. */
    struct cr_hash id;
    uint64_t valid_until;
    bool is_resent;
    uint32_t records_count;
    uint64_t records[]; /* sorted */
};

/* ---- its requests ---- */

static void fail_request(struct cr_signing *s, const char *why)
{
    json_decref(s->end.item);
    s->end = (struct cr_delivery_end){0};
    (void)snprintf(s->end.text, sizeof s->end.text, "%.399s", why);
    cr_signing_resume(s);
}

static void release_request(const struct cr_flight *flight, struct cr_signing *s)
{
    json_decref(s->end.item);
    cr_delivery_end_of(flight->call, s->parcel, &s->end);
    if (!s->end.text[0])
        (void)snprintf(s->end.text, sizeof s->end.text, "%s", cr_call_error(flight->call));
    cr_signing_resume(s);
}

static void free_flight(struct cr_flight *flight)
{
    CR_ASSERT(TAILQ_EMPTY(&flight->requests));
    TAILQ_REMOVE(flight->list, flight, in_list);
    cr_timer_stop(&flight->signer->client->pool.loop, &flight->review);
    cr_call_free(flight->call);
    free(flight);
}

/* No request waits for the transaction or the deadline of another. */
static void review_flight(void *context)
{
    struct cr_flight *flight = context;
    struct cr_loop *loop = &flight->signer->client->pool.loop;
    for (struct cr_signing *s = TAILQ_FIRST(&flight->requests), *next; s; s = next) {
        next = TAILQ_NEXT(s, in_queue);
        if (cr_delivery_outcome(flight->call, s->parcel) || s->deadline_us < loop->now_us)
            release_request(flight, s);
    }
    if (TAILQ_EMPTY(&flight->requests) && (flight->records_count == 0 || !flight->call))
        free_flight(flight);
    else
        cr_timer_set(loop, &flight->review, loop->now_us + REVIEW_US);
}

/* ---- the start ---- */

/* NULL: out of memory. */
static struct cr_flight *start_flight(struct cr_gateway_signer *signer,
                                      const struct cr_delivery_order *order, uint32_t records_count)
{
    struct cr_loop *loop = &signer->client->pool.loop;
    struct cr_flight *flight = malloc(sizeof *flight + records_count * sizeof *flight->records);
    struct cr_call *call = flight ? cr_delivery_start(signer->client, order) : NULL;
    if (!call) {
        free(flight);
        return NULL;
    }
    *flight =
        (struct cr_flight){.signer = signer,
                           .list = records_count > 0 ? &signer->shared_flights : &signer->flights,
                           .call = call,
                           .review = {.fire = review_flight, .context = flight},
                           .id = order->parcels[0].id,
                           .is_resent = order->sent_before,
                           .records_count = records_count};
    TAILQ_INIT(&flight->requests);
    TAILQ_INSERT_TAIL(flight->list, flight, in_list);
    cr_timer_set(loop, &flight->review, loop->now_us + REVIEW_US);
    return flight;
}

/* A node answers a batch as a whole, and keeps code waiting until its budget covers that. */
static bool may_be_batched(const struct cr_signing *s)
{
    return !s->is_shared && !s->needs_budget && !cr_pay_was_sent(&s->pay);
}

/* Sends the first request's own transaction, with those that follow it. False: the next
 * request waits for its signature. */
static bool send_batch(struct cr_gateway_signer *signer)
{
    struct cr_signings batch = TAILQ_HEAD_INITIALIZER(batch);
    struct cr_signing *s = TAILQ_FIRST(&signer->sending);
    struct cr_parcel parcels[PARCELS_MAX];
    struct cr_delivery_order order = {.parcels = parcels, .sent_before = cr_pay_was_sent(&s->pay)};
    const uint32_t count_max = may_be_batched(s) ? PARCELS_MAX : 1;
    size_t bytes = 0;
    char why[CR_WHY_BYTES];
    enum cr_err err;
    do {
        struct cr_parcel *parcel = &parcels[order.count];
        err = cr_signing_sign(signer, s, parcel, why);
        if (err != CR_OK) {
            if (err != CR_ERR_BUSY) fail_request(s, why);
            break;
        }
        parcel->bytes = memcpy(signer->batch + bytes, parcel->bytes, parcel->count);
        bytes += parcel->count;
        order.deadline_us = cr_max(order.deadline_us, s->deadline_us);
        s->parcel = order.count++;
        cr_signing_move(s, &batch);
        s = TAILQ_FIRST(&signer->sending);
    } while (s && may_be_batched(s) && order.count < count_max &&
             bytes + CR_TX_BYTES_MAX <= sizeof signer->batch);
    struct cr_flight *flight = order.count > 0 ? start_flight(signer, &order, 0) : NULL;
    while ((s = TAILQ_FIRST(&batch)) != NULL) {
        if (flight)
            cr_signing_move(s, &flight->requests);
        else
            fail_request(s, "out of memory");
    }
    return err != CR_ERR_BUSY;
}

static enum cr_err start_shared(struct cr_gateway_signer *signer, const struct cr_hash *id,
                                bool was_sent, char why[CR_WHY_BYTES])
{
    struct cr_tx tx;
    struct cr_op op;
    const enum cr_err err = cr_signing_load_shared(signer, id, &tx, why);
    if (err != CR_OK) return err;
    const struct cr_parcel parcel = cr_parcel_of(&tx, cr_tx_bytes(&tx), tx.bytes_count);
    const struct cr_delivery_order order = {.parcels = &parcel,
                                            .count = 1,
                                            .deadline_us =
                                                signer->client->pool.loop.now_us + SHARED_US,
                                            .sent_before = was_sent};
    struct cr_flight *flight = start_flight(signer, &order, tx.ops_count - 1);
    if (!flight) return cr_client_fail(why, CR_ERR_FULL, "out of memory");
    flight->valid_until = tx.valid_until_commit;
    for (size_t i = 0, position = 0; i < flight->records_count; i++) {
        CR_ASSERT(cr_tx_op_next(&tx, &position, &op));
        flight->records[i] = cr_shared_record_of(&op);
    }
    qsort(flight->records, flight->records_count, sizeof *flight->records,
          cr_shared_compare_records);
    return CR_OK;
}

static struct cr_flight *find_by_id(const struct cr_flights *list, const struct cr_hash *id)
{
    struct cr_flight *flight = TAILQ_FIRST(list);
    while (flight && !cr_hash_equal(&flight->id, id))
        flight = TAILQ_NEXT(flight, in_list);
    return flight;
}

static uint32_t count_flights(const struct cr_flights *list)
{
    uint32_t count = 0;
    for (const struct cr_flight *f = TAILQ_FIRST(list); f; f = TAILQ_NEXT(f, in_list))
        count++;
    return count;
}

/* The commit that follows reports a fault of the list. A damaged transaction cannot be sent. */
bool cr_flights_adopt(struct cr_gateway_signer *signer)
{
    struct cr_open_list open;
    char why[CR_WHY_BYTES];
    for (struct cr_signing *s = TAILQ_FIRST(&signer->sending); s; s = TAILQ_NEXT(s, in_queue))
        if (s->is_shared) return false; /* its request starts the flight */
    (void)cr_open_list_read(signer->journal, &signer->ended, &open);
    for (const struct cr_hash *id = open.ids; id < open.ids + open.count; id++) {
        if (find_by_id(&signer->shared_flights, id)) continue;
        const enum cr_err err = start_shared(signer, id, true, why);
        if (err == CR_ERR_BUSY || err == CR_ERR_UNAVAILABLE) return false;
    }
    return true;
}

/* False: the request waits for its signature. */
static bool send_shared(struct cr_gateway_signer *signer, struct cr_signing *s)
{
    struct cr_flight *flight = find_by_id(&signer->shared_flights, &s->shared_id);
    char why[CR_WHY_BYTES] = "too many shared transactions are open";
    const bool has_room = flight || count_flights(&signer->shared_flights) < SHARED_MAX;
    if (flight && !flight->call) {
        free_flight(flight);
        flight = NULL;
    }
    s->parcel = 0;
    if (!flight && has_room) {
        if (start_shared(signer, &s->shared_id, cr_pay_was_sent(&s->pay), why) == CR_ERR_BUSY)
            return false;
        flight = find_by_id(&signer->shared_flights, &s->shared_id);
    }
    if (flight)
        cr_signing_move(s, &flight->requests);
    else
        fail_request(s, why);
    return true;
}

/* The pool wakes the loop twice a second. */
static void fail_overdue(struct cr_gateway_signer *signer)
{
    for (struct cr_signing *s = TAILQ_FIRST(&signer->sending), *next; s; s = next) {
        next = TAILQ_NEXT(s, in_queue);
        if (s->deadline_us < signer->client->pool.loop.now_us)
            fail_request(s, "the hardware module has not signed in time");
    }
}

void cr_flights_send(struct cr_gateway_signer *signer)
{
    for (struct cr_signing *s; (s = TAILQ_FIRST(&signer->sending)) != NULL;) {
        const bool has_left = s->is_shared ? send_shared(signer, s) : send_batch(signer);
        if (!has_left) break;
    }
    fail_overdue(signer);
}

/* ---- the end ---- */

static struct cr_flight *find_by_call(const struct cr_flights *list, const struct cr_call *call)
{
    struct cr_flight *flight = TAILQ_FIRST(list);
    while (flight && flight->call != call)
        flight = TAILQ_NEXT(flight, in_list);
    return flight;
}

/* Without an outcome, the repetition of any of its requests could still execute it. If the nodes
 * have pruned the outcome, only the height shows that it cannot. */
static void end_shared(struct cr_flight *flight)
{
    struct cr_gateway_signer *signer = flight->signer;
    struct cr_loop *loop = &signer->client->pool.loop;
    struct cr_delivery_end end;
    char why[CR_WHY_BYTES];
    cr_delivery_end_of(flight->call, 0, &end);
    if (end.delivery == CR_DELIVERY_REFUSED) {
        cr_quota_watch_note_refusal(&signer->quota, cr_client_result(end.item));
        (void)start_shared(signer, &flight->id, true, why);
        free_flight(flight);
    } else if (end.delivery != CR_DELIVERY_OPEN ||
               signer->chain.commit_index > flight->valid_until) {
        const uint64_t commit =
            end.delivery == CR_DELIVERY_FINAL ? cr_client_number(end.item, "commit_index") : 0;
        if (cr_open_list_add(&signer->ended, &flight->id)) /* else it is adopted once more */
            signer->ends[signer->ended.count - 1] =
                (struct cr_height){cr_signer_era(signer), commit};
        free_flight(flight);
    } else {
        cr_call_free(flight->call);
        flight->call = NULL;
        cr_timer_set(loop, &flight->review, loop->now_us + REST_US);
    }
    json_decref(end.item);
}

bool cr_flights_take(struct cr_gateway_signer *signer, const struct cr_call *call)
{
    struct cr_flight *flight = find_by_call(&signer->shared_flights, call);
    if (!flight) flight = find_by_call(&signer->flights, call);
    if (!flight) return false;
    while (!TAILQ_EMPTY(&flight->requests))
        release_request(flight, TAILQ_FIRST(&flight->requests));
    if (flight->records_count > 0)
        end_shared(flight);
    else
        free_flight(flight);
    return true;
}

void cr_flights_close(struct cr_gateway_signer *signer)
{
    CR_ASSERT(TAILQ_EMPTY(&signer->flights));
    for (struct cr_flight *f = TAILQ_FIRST(&signer->shared_flights), *next; f; f = next) {
        next = TAILQ_NEXT(f, in_list);
        CR_ASSERT(!f->call);
        free_flight(f);
    }
}

/* ---- what may be packed ---- */

static bool would_be_full(const struct cr_gateway_signer *signer)
{
    size_t count = 0, bytes = CR_SHARED_FRAME_BYTES + cr_alg_sig_bytes(signer->public.alg);
    for (struct cr_signing *s = TAILQ_FIRST(&signer->packing); s; s = TAILQ_NEXT(s, in_queue)) {
        bytes += s->write_bytes + CR_TX_CLIENT_ID_BYTES;
        if (++count == CR_SHARED_WRITES_MAX || bytes > CR_SHARED_BYTES_MAX) return true;
    }
    return false;
}

bool cr_flights_have_room(const struct cr_gateway_signer *signer)
{
    uint32_t count = 0, awaited = 0;
    for (struct cr_flight *f = TAILQ_FIRST(&signer->shared_flights); f;
         f = TAILQ_NEXT(f, in_list)) {
        count++;
        awaited += !f->is_resent && !TAILQ_EMPTY(&f->requests);
    }
    if (count >= SHARED_MAX || awaited >= FULL_AWAITED_MAX) return false;
    return awaited < SHARED_AWAITED_MAX || would_be_full(signer);
}

bool cr_flights_have_record(const struct cr_gateway_signer *signer, uint64_t record)
{
    for (struct cr_flight *f = TAILQ_FIRST(&signer->shared_flights); f;
         f = TAILQ_NEXT(f, in_list)) {
        if (bsearch(&record, f->records, f->records_count, sizeof record,
                    cr_shared_compare_records))
            return true;
    }
    return false;
}
