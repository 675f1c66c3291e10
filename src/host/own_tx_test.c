/* SPDX-License-Identifier: Apache-2.0 */
/* What a node sends by itself in protocol 2, and what a member takes from its peers. Method: a host
 * without a core, on the real ledger. Its mempool and its network are the lists below. */
#include "host/host_internal.h"
#include "ledger/testing/staking.h"

enum { MEMBERS = 5, SELF = 0, CULPRIT = 1, VOTES = 1000, LIST_MAX = 16, SECOND_US = 1000 * 1000 };

static struct world *world;
static struct cr_host *host;
static void *memory;
static struct cr_public_key own_key;
static uint64_t clock_us;

static struct {
    struct cr_hash id;
    uint32_t count;
    uint8_t bytes[CR_TX_MESSAGE_BYTES_MAX];
} mempool[LIST_MAX];
static uint32_t mempool_count, receivers[LIST_MAX], receivers_count, taken_count, news_count;
static uint8_t frame[CR_TX_MESSAGE_BYTES_MAX]; /* the last one sent */
static size_t frame_bytes;
static struct cr_host_news news[LIST_MAX];

/* ---- callbacks ---- */

static uint64_t now_us(void *context)
{
    (void)context;
    return clock_us;
}

static enum cr_err begin_or_end(void *context)
{
    (void)context;
    return CR_OK;
}

static const struct cr_state *state_of(void *context)
{
    (void)context;
    return &world->host.state;
}

static const struct cr_ledger_head *head(void *context)
{
    (void)context;
    return world_head(world);
}

static bool sign_tx(void *context, const struct cr_tx_builder *tx, const struct cr_hash *id,
                    uint8_t *signature)
{
    (void)context, (void)tx, (void)id;
    memset(signature, 'V', CR_MLDSA65_SIG_BYTES);
    return true;
}

static bool submit(void *context, const struct cr_tx *tx, const uint8_t *bytes, size_t count)
{
    (void)context;
    assert_true(mempool_count < LIST_MAX);
    mempool[mempool_count].id = tx->id;
    mempool[mempool_count].count = (uint32_t)count;
    memcpy(mempool[mempool_count++].bytes, bytes, count);
    return true;
}

static bool is_pending(void *context, const struct cr_hash *id)
{
    (void)context;
    for (uint32_t i = 0; i < mempool_count; i++)
        if (cr_hash_equal(&mempool[i].id, id)) return true;
    return false;
}

static void send_tx(void *context, uint32_t peer, const uint8_t *bytes, size_t count)
{
    (void)context;
    assert_true(receivers_count < LIST_MAX && cr_tx_message_check(bytes, count));
    receivers[receivers_count++] = peer;
    memcpy(frame, bytes, count);
    frame_bytes = count;
}

static void take_tx(void *context, const struct cr_tx *tx, const uint8_t *bytes)
{
    (void)context;
    assert_memory_equal(bytes, frame + CR_TX_MESSAGE_HEAD_BYTES, tx->bytes_count);
    taken_count++;
}

static void on_news(void *context, const struct cr_host_news *item)
{
    (void)context;
    if (item->kind < CR_HOST_SLASHED) return;
    assert_true(news_count < LIST_MAX);
    news[news_count++] = *item;
}

static bool verify_epoch(void *context, uint64_t epoch, uint32_t seat, const struct cr_hash *origin,
                         const uint8_t *signature)
{
    (void)context, (void)epoch, (void)seat;
    return memcmp(signature, origin, CR_HASH_BYTES) == 0;
}

static size_t get_cert(void *context, uint64_t epoch, uint8_t *out)
{
    (void)context, (void)epoch;
    out[0] = 0;
    return 0;
}

static bool put_cert(void *context, uint64_t epoch, const uint8_t *bytes, size_t count)
{
    (void)context, (void)epoch, (void)bytes, (void)count;
    return true;
}

static void keep_vote(void *context, uint64_t epoch, const uint8_t *bytes, size_t count)
{
    (void)context, (void)epoch, (void)bytes, (void)count;
}

/* ---- the host and its chain ---- */

/* What host/epochs.c does, without a core. */
static void begin_epoch(void)
{
    const struct cr_entry_committee votes = votes_in(world, chain_epoch(world));
    struct cr_host_view *view = &host->view;
    view->epoch = world_head(world)->epoch;
    assert_int_equal(cr_committee_init(&view->committee, &world->genesis.id, view->epoch.number,
                                       votes.stake, votes.count),
                     CR_OK);
    view->committee.protocol = votes.protocol;
    view->params = world->genesis.params;
    cr_evidence_begin_epoch(host->evidence, view->epoch.number, votes.count);
    assert_int_equal(cr_certify_begin(view->certify, &view->epoch, SELF, false), CR_OK);
}

static void next_epochs(uint32_t count)
{
    end_epochs(world, count);
    begin_epoch();
}

static int open_host(void)
{
    own_key = node_key(SELF);
    const struct cr_host_config config = {
        .genesis = &world->genesis, .key = &own_key, .validators = world->genesis.validators};
    const struct cr_host_io io = {
        .now_us = now_us,
        .log = {.begin = begin_or_end, .end = begin_or_end, .state = state_of},
        .head = head,
        .sign_tx = sign_tx,
        .submit = submit,
        .is_pending = is_pending,
        .send_tx = send_tx,
        .take_tx = take_tx,
        .verify_epoch = verify_epoch,
        .get_cert = get_cert,
        .put_cert = put_cert,
        .keep_vote = keep_vote,
        .report = on_news};
    struct cr_arena arena;
    cr_arena_init_measure(&arena);
    assert_null(cr_host_init(&arena, &config, &io));
    memory = aligned_alloc(64, arena.bytes_used);
    cr_arena_init(&arena, memory, arena.bytes_used);
    host = cr_host_init(&arena, &config, &io);
    host->view.self = SELF;
    for (uint32_t peer = 1; peer < MEMBERS; peer++)
        cr_authors_add(&host->view.up, peer);
    clock_us = SECOND_US;
    mempool_count = receivers_count = taken_count = news_count = 0;
    begin_epoch();
    return 0;
}

static int set_up(void **state)
{
    (void)state;
    world = economy_new(MEMBERS, VOTES, 0);
    chain_set(world, "absent_epochs", 1);
    chain_start(world);
    return open_host();
}

static int tear_down(void **state)
{
    (void)state;
    free(memory);
    world_close(world);
    return 0;
}

/* One turn of a host that has caught up; returns how many of its transactions are pending. */
static uint32_t run(void)
{
    cr_evidence_run(host->evidence, true);
    cr_jail_watch_run(&host->jail, &host->sender);
    if (host->jail.request != 0) cr_jail_watch_send(&host->jail, &host->sender);
    return mempool_count;
}

/* Executes the pending transactions; the last operation of each must succeed. */
static void execute(void)
{
    for (uint32_t i = 0; i < mempool_count; i++)
        tx_raw(world, mempool[i].bytes, mempool[i].count);
    world_commit(world);
    for (uint32_t i = 0; i < mempool_count; i++) {
        struct cr_tx tx;
        assert_int_equal(cr_tx_decode(mempool[i].bytes, mempool[i].count, &tx), CR_OK);
        assert_int_equal(world->results[i].ops[tx.ops_count - 1], CR_RESULT_OK);
    }
    mempool_count = 0;
    cr_host_on_evidence(host);
}

static void be_absent(uint32_t seat)
{
    set_running(world, seat, false);
    next_epochs(1);
    set_running(world, seat, true);
}

static void see_vertices(enum cr_conflict conflict)
{
    static uint8_t bytes[CR_EVIDENCE_BYTES_MAX];
    (void)prove_by_vertices((struct misdeed){conflict, chain_epoch(world), CULPRIT, CULPRIT},
                            bytes);
    const size_t first = cr_load_le(bytes + 4, 4);
    cr_host_on_conflict(
        host, &(struct cr_host_conflict){.author = CULPRIT,
                                         .rounds = {7, conflict == CR_CONFLICT_STATEMENT ? 8 : 7},
                                         .vertices = {bytes + 8, bytes + 12 + first},
                                         .bytes = {first, cr_load_le(bytes + 8 + first, 4)}});
}

/* `other`: the vote is for another end of the last epoch than ours. */
static void see_vote(uint32_t seat, bool other)
{
    static struct cr_message message;
    uint8_t vote[CR_EPOCH_VOTE_BYTES] = {0};
    message.type = CR_MESSAGE_EPOCH_VOTE;
    message.epoch_cert = (struct cr_epoch_cert){host->view.epoch, 1, vote};
    message.epoch_cert.epoch.index += other;
    const struct cr_hash origin = cr_epoch_origin(&world->genesis.id, &message.epoch_cert.epoch);
    cr_store_le(vote, seat, 2);
    sign_digest(vote + 2, &origin, node_key(seat).bytes[0]);
    assert_int_equal(cr_certify_receive(host->view.certify, seat, &message), CR_CERTIFY_FINE);
}

static void expect_news(uint32_t i, enum cr_host_news_kind kind, uint32_t seat)
{
    assert_true(i < news_count);
    assert_int_equal(news[i].kind, kind);
    assert_int_equal(news[i].seat, seat);
}

/* ---- evidence ---- */

/* Goal: a small offence does not shield a large one of the same epoch, and none is sent twice. */
static void each_kind_of_offence_is_reported_once(void **state)
{
    (void)state;
    assert_int_equal(run(), 0);
    see_vertices(CR_CONFLICT_STATEMENT);
    assert_int_equal(run(), 1);
    execute();
    see_vertices(CR_CONFLICT_STATEMENT);
    assert_int_equal(run(), 0);
    see_vertices(CR_CONFLICT_EQUIVOCATION);
    see_vertices(CR_CONFLICT_STATEMENT);
    assert_int_equal(run(), 1);
    assert_int_equal(run(), 1);
    execute();
    assert_int_equal(run(), 0);
    assert_int_equal(cr_host_offence(host, CULPRIT)->conflict, CR_CONFLICT_EQUIVOCATION);
    assert_int_equal(receivers_count, 0); /* a member proposes them itself */

    assert_int_equal(news_count, 4);
    expect_news(0, CR_HOST_SLASHED, CULPRIT);
    expect_news(1, CR_HOST_JAILED, CULPRIT);
    expect_news(2, CR_HOST_SLASHED, CULPRIT);
    expect_news(3, CR_HOST_TOMBSTONED, CULPRIT);
    assert_int_equal(news[0].number + news[2].number, VOTES / 10);
}

/* Goal: two kinds that are seen together are both reported. */
static void kinds_do_not_wait_for_each_other(void **state)
{
    (void)state;
    see_vertices(CR_CONFLICT_STATEMENT);
    see_vertices(CR_CONFLICT_EQUIVOCATION);
    assert_int_equal(run(), 2);
    execute();
}

/* Goal: two votes on one end are reported in either order, also after the certificate is complete.
 * A single vote for another end proves nothing. */
static void two_votes_on_an_epoch_are_reported(void **state)
{
    (void)state;
    next_epochs(1);
    see_vote(1, true);
    assert_int_equal(run(), 0);
    see_vote(1, false);
    assert_int_equal(run(), 1);
    execute();
    for (uint32_t seat = 2; seat < MEMBERS; seat++)
        see_vote(seat, false);
    assert_int_equal(run(), 0);
    assert_true(cr_ballot_is_whole(cr_certify_ballot(host->view.certify, chain_epoch(world))));
    see_vote(2, true);
    assert_int_equal(run(), 1);
    execute();
    assert_int_equal(run(), 0);
    assert_int_equal(cr_host_offence(host, 2)->conflict, CR_CONFLICT_EPOCH);
    assert_null(cr_host_offence(host, 3));
}

/* Goal: a report without effect is repeated only after its validity, and not at all once the chain
 * refuses evidence of that epoch. */
static void a_fruitless_report_is_not_repeated_for_ever(void **state)
{
    (void)state;
    see_vertices(CR_CONFLICT_EQUIVOCATION);
    assert_int_equal(run(), 1);
    mempool_count = 0;
    assert_int_equal(run(), 0);
    world_skip_to(world, WORLD_TTL);
    assert_int_equal(run(), 1);
    mempool_count = 0;
    world_skip_to(world, UINT64_C(2) * WORLD_TTL);
    next_epochs(3);
    assert_int_equal(run(), 0);
}

/* ---- jail ---- */

/* Goal: a node without votes sends one UNJAIL, to two connected members at a time. */
static void an_absent_node_asks_members_to_unjail_it(void **state)
{
    (void)state;
    be_absent(SELF);
    assert_false(cr_host_is_member(&host->view));
    cr_authors_remove(&host->view.up, 2);
    assert_int_equal(run(), 1);
    clock_us += SECOND_US;
    assert_int_equal(run(), 1);
    assert_int_equal(receivers_count, 2);
    clock_us += SECOND_US;
    assert_int_equal(run(), 1);
    assert_int_equal(receivers_count, 4);
    assert_memory_equal(receivers, ((uint32_t[]){1, 3, 4, 1}), 4 * sizeof receivers[0]);
    assert_memory_equal(frame + CR_TX_MESSAGE_HEAD_BYTES, mempool[0].bytes, mempool[0].count);

    execute();
    next_epochs(1);
    assert_int_equal(run(), 0);
    assert_true(cr_host_is_member(&host->view));
    assert_int_equal(news_count, 2);
    expect_news(0, CR_HOST_JAILED, SELF);
    expect_news(1, CR_HOST_RETURNED, SELF);
}

static void an_offender_does_not_unjail_itself(void **state)
{
    (void)state;
    assert_int_equal(report(world, SELF, CR_CONFLICT_STATEMENT, 1), CR_RESULT_OK);
    next_epochs(2);
    assert_int_equal(run(), 0);
    assert_int_equal(by_owner(world, CR_OP_UNJAIL, SELF, 0), CR_RESULT_OK); /* it could have */
}

/* Goal: beside two members, a node says READY once it is to get votes, and only once. */
static void a_newcomer_to_a_small_committee_says_that_it_is_ready(void **state)
{
    (void)state;
    world = chain_new(3, VOTES, 0);
    world->genesis.validators[SELF].stake = 0;
    chain_start(world);
    (void)open_host();
    assert_int_equal(run(), 0);
    assert_int_equal(by_decider(world, CR_OP_VALIDATOR, SELF, VOTES), CR_RESULT_OK);
    assert_int_equal(run(), 1);
    execute();
    world_skip_to(world, 2 * (uint64_t)WORLD_TTL);
    assert_int_equal(run(), 0);
    next_epochs(1);
    assert_true(cr_host_is_member(&host->view));
}

/* Goal: it does so also while a seat before it waits for votes, whose node does not run. */
static void a_newcomer_behind_an_absent_one_says_that_it_is_ready(void **state)
{
    enum { ABSENT = 1, BEHIND = 2 };
    (void)state;
    world = chain_new(3, VOTES, 0);
    world->genesis.validators[ABSENT].stake = world->genesis.validators[BEHIND].stake = 0;
    chain_start(world);
    (void)open_host();
    own_key = node_key(BEHIND);
    host->view.self = BEHIND;
    assert_int_equal(by_decider(world, CR_OP_VALIDATOR, ABSENT, VOTES), CR_RESULT_OK);
    assert_int_equal(by_decider(world, CR_OP_VALIDATOR, BEHIND, VOTES), CR_RESULT_OK);
    assert_int_equal(run(), 1);
    execute();
    end_epochs(world, 1);
    EXPECT_VOTES(world, VOTES, 0, VOTES);
}

/* Goal: a standby sends one READY in an epoch and one after each alarm, also after an alarm that
 * directly follows a READY. With fees, a flapping member gets 16 out of it in an epoch, and the
 * last one answers all further alarms. */
static void a_standby_answers_each_alarm_once(void **state)
{
    (void)state;
    world = chain_new(MEMBERS, VOTES, 0);
    world->genesis.validators[SELF].stake = 0;
    world->genesis.validators[SELF].standby_votes = VOTES;
    chain_set(world, "economy", 1);
    chain_set(world, "committee_max", MEMBERS - 1);
    chain_set(world, "fee_transaction", 1);
    chain_start(world);
    (void)open_host();
    assert_int_equal(run(), 1);
    execute();
    world->counts.silence =
        (struct cr_silence){world_head(world)->index + 1, {[1] = CR_SILENCE_MS_MAX}};
    next_epochs(1); /* without an answer */
    for (uint32_t i = 0; i < 16; i++) {
        assert_int_equal(run(), 1);
        execute();
        if (i % 2 == 1) assert_int_equal(run(), 0);
        host->jail.alarm_index = world_head(world)->index + 1;
    }
    assert_int_equal(run(), 0);
    world->counts.silence = (struct cr_silence){host->jail.alarm_index, {[1] = CR_SILENCE_MS_MAX}};
    next_epochs(1);
    assert_int_equal(run(), 0);
    assert_true(cr_host_is_member(&host->view));
    expect_news(0, CR_HOST_NOT_REPLACED, 1);
    expect_news(2, CR_HOST_REPLACED, 1);
}

/* Goal: in protocol 4, also while nobody is watched: after 120 of the 150 s without any commit, and
 * earlier after a jump of the ledger time. Only the first READY carries the key. */
static void a_standby_keeps_its_ready_recent(void **state)
{
    (void)state;
    world = chain_new(MEMBERS, VOTES, 0);
    world->genesis.protocol = world->host.newest_protocol = CR_PROTOCOL_4;
    world->genesis.params.epoch_ms = 600000;
    world->genesis.validators[SELF].stake = 0;
    world->genesis.validators[SELF].standby_votes = VOTES;
    world->genesis.accounts[world->genesis.accounts_count - MEMBERS + SELF].key = node_key(MEMBERS);
    chain_set(world, "replace_ms", 0);
    chain_start(world);
    (void)open_host();
    assert_int_equal(run(), 1);
    const size_t first_bytes = mempool[0].count;
    execute();
    assert_int_equal(run(), 0);
    clock_us += UINT64_C(119) * SECOND_US;
    assert_int_equal(run(), 0);
    clock_us += SECOND_US;
    assert_int_equal(run(), 1);
    assert_true(mempool[0].count < first_bytes - CR_MLDSA65_KEY_BYTES);
    execute();
    assert_int_equal(run(), 0);
    world->waited_ms += 100000;
    world_commit(world);
    assert_int_equal(run(), 0);
    clock_us += UINT64_C(20) * SECOND_US;
    assert_int_equal(run(), 1);
}

/* ---- the message TRANSACTION ---- */

/* Goal: a node without votes passes evidence on, but never where version 0.1 may receive it. */
static void nothing_is_forwarded_in_protocol_1(void **state)
{
    (void)state;
    host->view.committee.stake[SELF] = 0;
    host->view.committee.protocol = CR_PROTOCOL_1;
    see_vertices(CR_CONFLICT_EQUIVOCATION);
    assert_int_equal(run(), 1);
    assert_int_equal(receivers_count, 0);
    host->view.committee.protocol = CR_PROTOCOL_2;
    assert_int_equal(run(), 1);
    assert_int_equal(receivers_count, 2);
}

static uint32_t receive(uint32_t peer, size_t count)
{
    taken_count = 0;
    assert_true(cr_host_on_frame(host, peer, frame, count));
    return taken_count;
}

/* Goal: a member takes one transaction a second from a peer, and only the peer's own, of this chain
 * and not expired. Method: the host makes the frame as seat 0, and then receives it as seat 4. */
static void a_member_takes_one_own_transaction_a_second(void **state)
{
    (void)state;
    enum { CHAIN_AT = CR_TX_MESSAGE_HEAD_BYTES + 8 };
    be_absent(SELF);
    assert_int_equal(run(), 1);
    assert_int_equal(receive(SELF, frame_bytes), 0); /* no member */
    host->view.self = 4;
    assert_int_equal(receive(SELF, frame_bytes), 1);
    clock_us += SECOND_US - 1;
    assert_int_equal(receive(SELF, frame_bytes), 0);
    clock_us += 1;
    assert_int_equal(receive(SELF, frame_bytes), 1);
    assert_int_equal(receive(2, frame_bytes), 0);
    cr_authors_add(&host->had_votes, 2);
    host->view.committee.stake[2] = 0;
    clock_us += SECOND_US;
    for (uint32_t i = 0; i < 12; i++) /* a former member hands over those of its clients */
        assert_int_equal(receive(2, frame_bytes), i < 10);
    clock_us += SECOND_US;
    frame[CHAIN_AT] ^= 1;
    assert_int_equal(receive(SELF, frame_bytes), 0);
    frame[CHAIN_AT] ^= 1;
    clock_us += SECOND_US;
    world_skip_to(world, world_head(world)->index + WORLD_TTL);
    assert_int_equal(receive(SELF, frame_bytes), 0);
    assert_false(cr_blame_is_cut(&host->view.peers.items[SELF].score, clock_us));

    host->config.never_cuts = true;
    assert_int_equal(receive(3, frame_bytes - 1), 0);
    assert_int_equal(receive(3, 1), 0);
    assert_int_equal(host->view.peers.items[3].score.counts[CR_BLAME_FRAME], 2);
}

/* The frame of the host, with another operation. The signature is not verified here. */
static size_t frame_with(struct cr_op op)
{
    static const uint8_t signature[CR_MLDSA65_SIG_BYTES];
    uint8_t *bytes = frame + CR_TX_MESSAGE_HEAD_BYTES;
    struct cr_tx_builder builder;
    struct cr_tx fields;
    assert_int_equal(cr_tx_decode(bytes, frame_bytes - CR_TX_MESSAGE_HEAD_BYTES, &fields), CR_OK);
    fields.flags = 0;
    cr_tx_begin(&builder, bytes, sizeof frame - CR_TX_MESSAGE_HEAD_BYTES, &fields);
    cr_tx_add(&builder, &op);
    assert_int_equal(cr_tx_end(&builder, &fields.id), CR_OK);
    frame_bytes = CR_TX_MESSAGE_HEAD_BYTES +
                  cr_tx_sign_with(&builder, CR_ALG_MLDSA65, signature, sizeof signature);
    return frame_bytes;
}

/* Goal: a peer cannot spend the fuel of this node's budget. */
static void a_member_takes_no_call_from_a_peer(void **state)
{
    (void)state;
    struct cr_op op = {.type = CR_OP_DELETE, .key = (const uint8_t *)"run", .key_bytes = 3};
    be_absent(SELF);
    assert_int_equal(run(), 1);
    host->view.self = 4;
    assert_int_equal(receive(SELF, frame_with(op)), 1);
    clock_us += SECOND_US;
    op.type = CR_OP_CALL;
    assert_int_equal(receive(SELF, frame_with(op)), 0);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(each_kind_of_offence_is_reported_once),
        TEST(kinds_do_not_wait_for_each_other),
        TEST(two_votes_on_an_epoch_are_reported),
        TEST(a_fruitless_report_is_not_repeated_for_ever),
        TEST(an_absent_node_asks_members_to_unjail_it),
        TEST(an_offender_does_not_unjail_itself),
        cmocka_unit_test_teardown(a_newcomer_to_a_small_committee_says_that_it_is_ready, tear_down),
        cmocka_unit_test_teardown(a_newcomer_behind_an_absent_one_says_that_it_is_ready, tear_down),
        cmocka_unit_test_teardown(a_standby_answers_each_alarm_once, tear_down),
        cmocka_unit_test_teardown(a_standby_keeps_its_ready_recent, tear_down),
        TEST(nothing_is_forwarded_in_protocol_1),
        TEST(a_member_takes_one_own_transaction_a_second),
        TEST(a_member_takes_no_call_from_a_peer),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
