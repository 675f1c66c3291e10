/* SPDX-License-Identifier: Apache-2.0 */
#include "node/peers/log_server.h"

#include <stdlib.h>
#include <sys/resource.h>

#include "host/range_server.h"
#include "node/byz.h"
#include "node/peers/log_source.h"
#include "os/clock.h"
#include "os/thread.h"
#include "os/wake.h"
#include "peer/budget.h"

/* Lower priority than the other threads: consensus comes first if there is too little processor
 * time. */
enum { NICE = 10 };

/* Requests for a snapshot take memory, so few may wait. */
enum { STATE_REQUESTS_MAX = 4 * CR_STATE_SYNC_WINDOW };

struct request {
    struct cr_net_block *state;      /* a STATE_GET, owned; NULL: the request is for the log */
    struct cr_log_position vertex;   /* sequence 0: the request is for a range */
    uint64_t from_commit, to_commit; /* as in SYNC */
    uint32_t skip;
    bool with_slices;
};

/* The requests of a peer, oldest first, and its answer that the main loop has not taken yet. */
struct queue {
    struct request *requests; /* ring of CR_LOG_SERVER_REQUESTS_MAX */
    uint32_t first, count;
    uint32_t connection; /* incremented when the requests are dropped */
    struct cr_budget budget;
    enum cr_net_class class;
    struct cr_net_block *answer;
};

struct cr_log_server {
    struct cr_range_server *ranges; /* used only by the thread */
    struct cr_log_source source;    /* used only by the thread */
    struct cr_snapshot_server snapshots;
    void *memory;
    int wake_fd;
    struct cr_thread thread; /* its lock protects the members below */
    uint32_t turn;           /* the peer that was served last */
    uint32_t taken;          /* the peer whose answer was taken last */
    uint32_t answers;
    bool slow_snapshots;
    struct request *requests; /* memory of all queues; pages that are never used cost nothing */
    struct queue queues[CR_VALIDATORS_MAX];
};

/* ---- the thread ---- */

static uint64_t open_us(const struct queue *queue, uint64_t now_us)
{
    uint64_t latest_us = now_us;
    for (uint32_t cost = 0; cost < CR_COSTS; cost++) {
        const uint64_t at_us = cr_budget_open_us(&queue->budget, (enum cr_cost)cost, now_us);
        if (at_us > latest_us) latest_us = at_us;
    }
    return latest_us;
}

/* Finds the next peer in turn that can be served now. NULL: none before *wake_us. */
static struct queue *next_queue(struct cr_log_server *s, uint64_t now_us, uint64_t *wake_us)
{
    *wake_us = UINT64_MAX;
    for (uint32_t i = 1; i <= CR_VALIDATORS_MAX; i++) {
        const uint32_t peer = (s->turn + i) % CR_VALIDATORS_MAX;
        struct queue *queue = &s->queues[peer];
        if (queue->count == 0 || queue->answer) continue;
        const uint64_t at_us = open_us(queue, now_us);
        if (at_us > now_us) {
            if (at_us < *wake_us) *wake_us = at_us;
            continue;
        }
        s->turn = peer;
        return queue;
    }
    return NULL;
}

/* Waits for a request that can be served. NULL: the thread must end. */
static struct queue *await_queue(struct cr_log_server *s)
{
    while (!s->thread.stopping) {
        uint64_t wake_us;
        struct queue *queue = next_queue(s, cr_now_us(), &wake_us);
        if (queue) return queue;
        (void)cr_thread_wait_until(&s->thread, wake_us);
    }
    return NULL;
}

static struct cr_net_block *frame_of(const struct cr_message *message)
{
    const size_t bytes = cr_message_bytes(message);
    struct cr_net_block *frame = cr_net_block_new(bytes);
    if (frame) cr_message_encode(message, frame->bytes, bytes);
    return frame;
}

/* NULL: out of memory, or there is no answer. */
static struct cr_net_block *read_answer(struct cr_range_server *ranges,
                                        const struct request *request)
{
    struct cr_message answer;
    if (request->vertex.sequence > 0)
        return cr_range_server_vertex(ranges, &request->vertex, &answer) ? frame_of(&answer) : NULL;
    answer =
        cr_range_server_answer(ranges, &(struct cr_message){.type = CR_MESSAGE_SYNC,
                                                            .from_commit = request->from_commit,
                                                            .to_commit = request->to_commit,
                                                            .skip = request->skip,
                                                            .with_slices = request->with_slices});
    return cr_byz_answer(&answer) ? frame_of(&answer) : NULL;
}

/* Frees the request. NULL: out of memory, or there is no answer. */
static struct cr_net_block *read_snapshot(struct cr_log_server *s, struct cr_net_block *request)
{
    uint8_t *bytes = s->ranges->vertices; /* room for a frame */
    size_t count =
        cr_snapshot_server_answer(&s->snapshots, request->bytes, request->bytes_count, bytes);
    cr_net_block_give(request);
    s->ranges->bytes_read += count;
    count = cr_byz_snapshot(bytes, count);
    return count > 0 ? cr_net_block_copy(bytes, count) : NULL;
}

/* Serves the oldest request of a queue. The lock is held, but not while reading. */
static void serve(struct cr_log_server *s, struct queue *queue)
{
    const struct request request = queue->requests[queue->first];
    const uint32_t connection = queue->connection;
    queue->first = (queue->first + 1) % CR_LOG_SERVER_REQUESTS_MAX;
    queue->count--;
    cr_thread_unlock(&s->thread);

    s->snapshots.peer = (uint32_t)(queue - s->queues);
    const uint64_t bytes_before = s->ranges->bytes_read;
    const uint64_t busy_before_us = cr_clock_us(CLOCK_THREAD_CPUTIME_ID);
    struct cr_net_block *answer =
        request.state ? read_snapshot(s, request.state) : read_answer(s->ranges, &request);
    const uint64_t busy_us = cr_clock_us(CLOCK_THREAD_CPUTIME_ID) - busy_before_us;

    cr_thread_lock(&s->thread);
    const uint64_t now_us = cr_now_us();
    const uint64_t weight = request.state && s->slow_snapshots ? 4 : 1;
    cr_budget_charge(&queue->budget, CR_COST_REQUESTS, weight, now_us);
    cr_budget_charge(&queue->budget, CR_COST_BYTES_READ,
                     weight * (s->ranges->bytes_read - bytes_before), now_us);
    cr_budget_charge(&queue->budget, CR_COST_BUSY_US, weight * busy_us, now_us);
    if (answer && connection != queue->connection) {
        cr_net_block_give(answer);
        return;
    }
    if (!answer) return;
    queue->answer = answer;
    queue->class = request.vertex.sequence > 0 ? CR_NET_FETCH : CR_NET_SYNC;
    s->answers++;
    cr_wake(s->wake_fd);
}

static void *work(void *context)
{
    struct cr_log_server *s = context;
    struct queue *queue;
    (void)setpriority(PRIO_PROCESS, 0, NICE); /* on Linux this changes only this thread */
    cr_thread_lock(&s->thread);
    while ((queue = await_queue(s)) != NULL)
        serve(s, queue);
    cr_thread_unlock(&s->thread);
    return NULL;
}

static bool open_ranges(struct cr_log_server *s, struct cr_log *log, struct cr_state_db *db)
{
    static const struct cr_range_limits limits = {.answer_bytes = CR_SYNC_BYTES_MAX,
                                                  .record_bytes = CR_SYNC_RECORD_BYTES_MAX};
    struct cr_arena arena;
    s->source.log = log;
    if (cr_state_reader_open(db, &s->source.reader) != CR_OK) return false;
    s->snapshots.log = log;
    s->snapshots.reader = s->source.reader;
    const struct cr_log_reader reader = cr_log_source_reader(&s->source);
    cr_arena_init_measure(&arena);
    (void)cr_range_server_init(&arena, &reader, &limits);
    s->memory = aligned_alloc(64, arena.bytes_used);
    if (!s->memory) return false;
    cr_arena_init(&arena, s->memory, arena.bytes_used);
    s->ranges = cr_range_server_init(&arena, &reader, &limits);
    return true;
}

static void free_server(struct cr_log_server *s)
{
    cr_state_reader_close(s->source.reader);
    cr_thread_deinit(&s->thread);
    free(s->memory);
    free(s->requests);
    free(s);
}

struct cr_log_server *cr_log_server_start(struct cr_log *log,
                                          const struct cr_snapshot_server *state, int wake_fd)
{
    struct cr_log_server *s = calloc(1, sizeof *s);
    if (!s) return NULL;
    s->requests =
        calloc((size_t)CR_VALIDATORS_MAX * CR_LOG_SERVER_REQUESTS_MAX, sizeof *s->requests);
    for (size_t peer = 0; s->requests && peer < CR_VALIDATORS_MAX; peer++)
        s->queues[peer].requests = s->requests + peer * CR_LOG_SERVER_REQUESTS_MAX;
    s->snapshots = *state;
    s->wake_fd = wake_fd;
    cr_thread_init(&s->thread);
    if (s->requests && open_ranges(s, log, state->db) &&
        cr_thread_start(&s->thread, "cr-log-server", work, s))
        return s;
    free_server(s);
    return NULL;
}

void cr_log_server_stop(struct cr_log_server *s)
{
    if (!s) return;
    cr_thread_stop(&s->thread);
    for (uint32_t peer = 0; peer < CR_VALIDATORS_MAX; peer++)
        cr_log_server_forget(s, peer);
    free_server(s);
}

/* ---- the main loop ---- */

static bool put(struct cr_log_server *s, uint32_t peer, const struct request *request)
{
    struct queue *queue = &s->queues[peer];
    cr_thread_lock(&s->thread);
    const bool room =
        queue->count < (request->state ? (uint32_t)STATE_REQUESTS_MAX : CR_LOG_SERVER_REQUESTS_MAX);
    if (room) {
        queue->requests[(queue->first + queue->count) % CR_LOG_SERVER_REQUESTS_MAX] = *request;
        queue->count++;
        cr_thread_wake(&s->thread);
    }
    cr_thread_unlock(&s->thread);
    return room;
}

bool cr_log_server_request_range(struct cr_log_server *s, uint32_t peer,
                                 const struct cr_message *sync)
{
    return put(s, peer,
               &(struct request){.from_commit = sync->from_commit,
                                 .to_commit = sync->to_commit,
                                 .skip = sync->skip,
                                 .with_slices = sync->with_slices});
}

bool cr_log_server_request_vertex(struct cr_log_server *s, uint32_t peer,
                                  const struct cr_log_position *position)
{
    CR_ASSERT(position->sequence > 0);
    return put(s, peer, &(struct request){.vertex = *position});
}

bool cr_log_server_request_state(struct cr_log_server *s, uint32_t peer, const uint8_t *frame,
                                 size_t count)
{
    const struct request request = {.state = cr_net_block_copy(frame, count)};
    if (!request.state) return true; /* as if it were lost */
    if (put(s, peer, &request)) return true;
    cr_net_block_give(request.state);
    return false;
}

void cr_log_server_forget(struct cr_log_server *s, uint32_t peer)
{
    struct queue *queue = &s->queues[peer];
    cr_thread_lock(&s->thread);
    queue->connection++;
    for (uint32_t i = 0; i < queue->count; i++) {
        const struct request *request =
            &queue->requests[(queue->first + i) % CR_LOG_SERVER_REQUESTS_MAX];
        if (request->state) cr_net_block_give(request->state);
    }
    queue->count = 0;
    if (queue->answer) {
        cr_net_block_give(queue->answer);
        queue->answer = NULL;
        s->answers--;
    }
    cr_thread_unlock(&s->thread);
}

void cr_log_server_slow_snapshots(struct cr_log_server *s, bool slow)
{
    cr_thread_lock(&s->thread);
    s->slow_snapshots = slow;
    cr_thread_unlock(&s->thread);
}

bool cr_log_server_take(struct cr_log_server *s, struct cr_log_answer *out)
{
    bool taken = false;
    cr_thread_lock(&s->thread);
    for (uint32_t i = 1; s->answers > 0 && !taken; i++) {
        const uint32_t peer = (s->taken + i) % CR_VALIDATORS_MAX;
        struct queue *queue = &s->queues[peer];
        if (!queue->answer) continue;
        s->taken = peer;
        *out = (struct cr_log_answer){.peer = peer, .class = queue->class, .frame = queue->answer};
        queue->answer = NULL;
        s->answers--;
        taken = true;
        cr_thread_wake(&s->thread);
    }
    cr_thread_unlock(&s->thread);
    return taken;
}
