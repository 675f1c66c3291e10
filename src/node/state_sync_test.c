/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: snapshots, their proofs and the state sync lead to exactly the provider's state, whatever
 * peers and disks do. Method: the product's ledger, state, server and receiver on disks in memory,
 * in virtual time. Four peers answer from one provider and spoil the answers as a seed says. Only
 * signatures are a stub. CR_SEEDS in the environment asks for more seeds. */
#include "store/testing/disk.h"

#include "consensus/committee.h"
#include "host/state_sync.h"
#include "ledger/epochs/validators.h"
#include "ledger/testing.h"
#include "node/peers/snapshot_server.h"
#include "store/epochs_internal.h"
#include "store/state/state_internal.h"
#include "store/testing/budgets.h"

enum { PEERS = 4, SECOND_US = 1000 * 1000, ROTATIONS = 4 };

static struct cr_store_failure failure;
static uint8_t frame[CR_FRAME_BYTES_MAX];

/* ---- a node that executes a chain ---- */

struct replica {
    struct cr_memory_disk *disk;
    struct cr_state_db *db;
    struct cr_epochs *epochs;
    struct world *world;
    uint64_t seed;     /* decides the chain */
    struct cr_hash id; /* of its newest transaction */
};

static struct cr_hash signature_of(const struct cr_hash *origin, const struct cr_public_key *key)
{
    const struct cr_hash parts[2] = {*origin, cr_public_key_account(key)};
    return cr_hash_of(parts, sizeof parts);
}

static bool verify(const struct cr_hash *origin, const struct cr_public_key *key,
                   const uint8_t *signature)
{
    const struct cr_hash expected = signature_of(origin, key);
    return memcmp(signature, &expected, sizeof expected) == 0 &&
           cr_is_zero(signature + sizeof expected, CR_MLDSA65_SIG_BYTES - sizeof expected);
}

static void begin(struct replica *r)
{
    assert_int_equal(cr_state_db_begin(r->db, &failure), CR_OK);
}

static void end(struct replica *r)
{
    assert_int_equal(cr_state_db_end(r->db, world_head(r->world), &failure), CR_OK);
    cr_state_save_cancel(r->db); /* waits, so that a seed always gives the same run */
}

static void open_state(struct replica *r)
{
    const struct cr_state_options options = {.io = cr_memory_disk_files(r->disk),
                                             .file_bytes = 32 * 1024,
                                             .rows_bytes = 64 * 1024,
                                             .budget_bytes = test_budget,
                                             .saved_bytes = UINT64_C(24) * 1024};
    struct cr_ledger_head head;
    bool rebuilt;
    assert_int_equal(cr_state_db_open_with("state", &r->world->genesis.id, &options, &r->db, &head,
                                           &rebuilt, &failure),
                     CR_OK);
    cr_snapshots_schedule(r->db, r->world->genesis.timestamp_ms, 1);
    r->world->host.state = *cr_state_db_writer(r->db);
    begin(r);
    if (r->db->has_head)
        cr_ledger_start_at(r->world->ledger, &head);
    else
        cr_ledger_start_genesis(r->world->ledger);
    end(r);
}

static void restart(struct replica *r)
{
    cr_state_db_close(r->db);
    open_state(r);
}

static struct replica open_replica(uint64_t seed, struct cr_memory_disk *disk)
{
    struct replica r = {.disk = disk, .world = world_new(), .seed = seed};
    r.world->unchecked = true; /* the tests compare state roots */
    world_set_validators(r.world, PEERS, 1);
    world_set_protocol(r.world, CR_PROTOCOL_2); /* only a committee that is live can change */
    r.world->epoch_ms = 0;                      /* the time follows from the commit alone */
    r.world->host.newest_protocol = CR_PROTOCOL_2;
    r.world->genesis.operator_account = test_account(0);
    assert_int_equal(
        cr_epochs_open_with(cr_memory_disk_files(disk), "epochs", "vote", &r.epochs, &failure),
        CR_OK);
    open_state(&r);
    return r;
}

static void close_replica(struct replica *r)
{
    cr_state_db_close(r->db);
    cr_epochs_close(r->epochs);
    cr_memory_disk_free(r->disk);
    world_close(r->world);
}

static void read_epoch(struct replica *r, uint64_t number, struct cr_proven_epoch *out)
{
    begin(r);
    out->number = number;
    out->count =
        cr_validators_list(&r->world->genesis, &r->world->host.state, number, out->validators);
    cr_state_db_cancel(r->db);
}

/* All members of the epoch before sign. */
static void certify(struct replica *r)
{
    static struct cr_proven_epoch signers;
    static uint8_t votes[CR_VALIDATORS_MAX][CR_EPOCH_VOTE_BYTES];
    struct cr_epoch_cert cert = {.epoch = world_head(r->world)->epoch, .votes = votes[0]};
    const struct cr_hash origin = cr_epoch_origin(&r->world->genesis.id, &cert.epoch);
    struct cr_writer writer = cr_writer_of(frame, sizeof frame);
    read_epoch(r, cert.epoch.number - 1, &signers);
    for (uint32_t seat = 0; seat < signers.count; seat++) {
        const struct cr_hash signature =
            signature_of(&origin, &signers.validators[seat].consensus_key);
        if (signers.validators[seat].stake == 0) continue;
        cr_store_le(votes[cert.votes_count], seat, 2);
        memcpy(votes[cert.votes_count++] + 2, &signature, sizeof signature);
    }
    cr_epoch_cert_write(&writer, &cert);
    assert_true(cr_epochs_put(r->epochs, cert.epoch.number, frame, writer.position));
}

/* Puts and deletes of 2,000 records. In chains of odd seeds, the first epochs replace all
 * validators. */
static void execute_commit(struct replica *r, bool closing)
{
    static const uint8_t value[CR_STATE_VALUE_BYTES_MAX];
    struct world *world = r->world;
    const uint32_t epoch = (uint32_t)world_head(world)->epoch.number;
    struct cr_prng prng = cr_prng_stream(r->seed, 1, world_head(world)->index);
    world->client_id = world_head(world)->index;
    tx_begin(world, 0, CR_TX_INDEPENDENT);
    for (uint64_t left = epoch == 1 ? 400 : 1 + cr_prng_below(&prng, 40); left > 0; left--) {
        char key[16];
        snprintf(key, sizeof key, "%u", (uint32_t)cr_prng_below(&prng, 2000));
        if (cr_prng_below(&prng, 3) == 0)
            tx_delete(world, key);
        else
            tx_put_bytes(world, key, value, cr_prng_below(&prng, 100) == 0 ? sizeof value : 20);
    }
    if (closing && r->seed % 2 == 1 && epoch <= ROTATIONS) {
        const struct cr_profile profile = test_validator(PEERS + epoch - 1);
        tx_end(world); /* it may have more than CR_RULE_OPS_MAX operations */
        tx_begin(world, 0, 0);
        tx_add_validator(world, &profile, 1);
        tx_set_stake(world, epoch - 1, 0);
    }
    r->id = tx_end(world);
    world->closing = closing;
    begin(r);
    world_commit(world);
    cr_state_db_put_commit(r->db, &(struct cr_commit_row){.index = world_head(world)->index});
    end(r);
    if (closing) certify(r);
}

/* An epoch has three commits. */
static void execute_to(struct replica *r, uint64_t index)
{
    while (world_head(r->world)->index < index)
        execute_commit(r, world_head(r->world)->index % 3 == 2);
}

static struct replica replica_at(uint64_t seed, uint64_t index)
{
    struct replica r = open_replica(seed, cr_memory_disk_new());
    execute_to(&r, index);
    return r;
}

/* Goes on until all recent transactions have expired. */
static void expect_same_future(struct replica *a, struct replica *b)
{
    const uint64_t index = world_head(a->world)->index + WORLD_TTL + 2;
    execute_to(a, index);
    execute_to(b, index);
    expect_same_head(world_head(a->world), world_head(b->world));
    assert_int_equal(cr_expiries_count(a->db->expiries), cr_expiries_count(b->db->expiries));
}

static void expect_result(struct replica *r, const struct cr_hash *id, uint64_t commit)
{
    struct cr_state_reader *reader;
    struct cr_tx_row row;
    assert_int_equal(cr_state_reader_open(r->db, &reader), CR_OK);
    assert_int_equal(cr_state_reader_begin(reader), CR_OK);
    assert_true(cr_state_reader_tx(reader, id, &row));
    assert_int_equal(row.commit_index, commit);
    cr_state_reader_close(reader);
}

/* Into `frame`. */
static size_t answer(const struct replica *r, const uint8_t *request, size_t count)
{
    struct cr_snapshot_server server = {
        .genesis = &r->world->genesis, .db = r->db, .epochs = r->epochs};
    assert_int_equal(cr_state_reader_open(r->db, &server.reader), CR_OK);
    count = cr_snapshot_server_answer(&server, request, count, frame);
    cr_state_reader_close(server.reader);
    return count;
}

/* ---- the network ---- */

enum manner { HONEST, SILENT, SLOW, FLAPS, VANISHES, DENIES, FLIPS, SHORTENS, EMPTIES, MANNERS };

struct network {
    struct replica *providers[PEERS], *receiver;
    enum manner manners[PEERS];
    struct cr_trusted_epoch trusted;
    uint32_t subtrees_max;
    uint32_t moves_at;      /* after so many answers, provider 0 replaces both of its snapshots */
    uint64_t delay_us;      /* of all peers but 0 */
    bool is_too_old;        /* the receiver does not know the protocol */
    bool is_uneven;         /* peer 0 has a little more stake than each other */
    uint32_t quota, served; /* peer 0 answers only so many requests after each offer; 0: all */
    struct cr_prng prng;
    uint64_t now_us, end_us;
    struct flight {
        uint32_t peer, count;
        uint64_t due_us;
        uint8_t bytes[CR_STATE_GET_BYTES_MAX];
    } flights[128];
    uint32_t flights_count, answers;
    bool refused[PEERS], untrusted[PEERS];
    struct cr_state_sync_view view;
    struct cr_peers peers;
};
static struct network net;

static void connect_to(struct replica *provider, struct replica *receiver, uint64_t seed)
{
    net = (struct network){.providers = {provider, provider, provider, provider},
                           .receiver = receiver,
                           .subtrees_max = 4096,
                           .end_us = UINT64_C(20) * SECOND_US,
                           .prng = cr_prng_stream(seed, 2, 0)};
}

static void send_request(void *context, uint32_t peer, const uint8_t *bytes, size_t count)
{
    const bool slow = net.manners[peer] == SLOW && bytes[1] == CR_STATE_SUBTREES;
    (void)context;
    assert_true(net.flights_count < CR_COUNT_OF(net.flights));
    assert_false(net.refused[peer]);
    struct flight *flight = &net.flights[net.flights_count++];
    flight->peer = peer;
    flight->count = (uint32_t)count;
    flight->due_us = net.now_us + (slow ? 3900000 : cr_prng_below(&net.prng, 10000));
    if (peer > 0) flight->due_us += net.delay_us;
    memcpy(flight->bytes, bytes, count);
}

static struct cr_hash digest(void *db, const struct cr_subtree_path *path)
{
    return cr_import_digest(db, path);
}

static void replace(void *db, const struct cr_subtree_path *path, const struct cr_subtree *subtree)
{
    cr_import_subtree(db, path, subtree);
}

static void refuse(void *context, uint32_t peer, bool untrusted)
{
    (void)context;
    net.refused[peer] = true;
    net.untrusted[peer] = untrusted;
}

static size_t spoil(enum manner manner, size_t count)
{
    if (count == CR_STATE_HEAD_BYTES) return count;
    const size_t at = CR_STATE_HEAD_BYTES + cr_prng_below(&net.prng, count - CR_STATE_HEAD_BYTES);
    const bool now = cr_prng_below(&net.prng, frame[1] == CR_STATE_EPOCH ? 8 : 2) == 0;
    if (manner == SILENT && frame[1] == CR_STATE_SUBTREES) return 0;
    if (now && manner == DENIES) return CR_STATE_HEAD_BYTES;
    if (now && manner == SHORTENS) return at;
    if (now && manner == FLIPS) frame[at] ^= (uint8_t)(1u << cr_prng_below(&net.prng, 8));
    if (!now || manner != EMPTIES) return count;
    frame[CR_STATE_HEAD_BYTES] = 0; /* a smaller state: this subtree has no entries */
    return CR_STATE_HEAD_BYTES + 1;
}

static void deliver(struct cr_state_sync *sync, const struct flight *flight)
{
    struct cr_state_message message;
    const enum manner manner = net.manners[flight->peer];
    if (++net.answers == net.moves_at)
        execute_to(net.providers[0], world_head(net.providers[0]->world)->index + 6);
    if (flight->peer == 0 && net.quota > 0) {
        net.served = flight->bytes[1] == CR_STATE_EPOCH ? 0 : net.served + 1;
        if (net.served > net.quota) return;
    }
    if (manner == FLAPS && flight->bytes[1] == CR_STATE_SUBTREES) {
        cr_state_sync_on_peer(sync, flight->peer, false);
        cr_state_sync_on_peer(sync, flight->peer, true);
        return;
    }
    if (manner == VANISHES && cr_prng_below(&net.prng, 3) == 0) {
        cr_state_sync_on_peer(sync, flight->peer, false);
        if (cr_prng_below(&net.prng, 2) == 0) cr_state_sync_on_peer(sync, flight->peer, true);
        return;
    }
    const size_t count =
        spoil(manner, answer(net.providers[flight->peer], flight->bytes, flight->count));
    if (cr_state_message_decode(frame, count, &message))
        cr_state_sync_on_answer(sync, flight->peer, &message, net.now_us);
}

static enum cr_err exchange(struct cr_state_sync *sync)
{
    enum cr_err err = CR_OK;
    while (err == CR_OK && !cr_state_sync_view(sync)->done) {
        net.now_us += 2000;
        if (net.now_us > net.end_us) return CR_ERR_UNAVAILABLE;
        for (uint32_t i = net.flights_count; i-- > 0;) {
            if (net.flights[i].due_us > net.now_us) continue;
            deliver(sync, &net.flights[i]);
            net.flights[i] = net.flights[--net.flights_count];
        }
        err = cr_import_flush(net.receiver->db, &failure);
        if (err == CR_OK) cr_state_sync_run(sync, net.now_us);
    }
    return err;
}

static enum cr_err sync_state(void)
{
    static struct cr_proven_epoch own;
    struct replica *r = net.receiver;
    struct cr_arena arena;
    read_epoch(r, r->db->head.epoch.number, &own);
    for (uint32_t peer = 0; net.is_uneven && peer < PEERS; peer++)
        own.validators[peer].stake = peer == 0 ? 11 : 10;
    const struct cr_state_sync_config config = {
        .checker = {r->world->genesis.id, net.trusted, verify},
        .own = &own,
        .peers = &net.peers,
        .commit_min = r->db->head.index + 1,
        .subtrees_max = net.subtrees_max,
        .newest_protocol = net.is_too_old ? CR_PROTOCOL_1 : CR_PROTOCOL_2,
        .context = r->db,
        .send = send_request,
        .digest = digest,
        .replace = replace,
        .refuse = refuse};
    cr_arena_init_measure(&arena);
    (void)cr_state_sync_init(&arena, &config);
    cr_arena_init(&arena, aligned_alloc(64, arena.bytes_used), arena.bytes_used);
    struct cr_state_sync *sync = cr_state_sync_init(&arena, &config);
    net.peers.count = PEERS;
    for (uint32_t peer = 0; peer < PEERS; peer++)
        cr_state_sync_on_peer(sync, peer, true);
    const enum cr_err err = exchange(sync);
    net.view = *cr_state_sync_view(sync);
    free(arena.memory);
    return err == CR_OK ? cr_import_end(r->db, &net.view.target, &failure) : err;
}

/* ---- syncs ---- */

/* The tests of proofs with several steps depend on this. */
static void odd_seeds_replace_all_validators(void **state)
{
    static struct cr_proven_epoch last;
    struct replica r = replica_at(1, 21);
    (void)state;
    read_epoch(&r, r.db->head.epoch.number, &last);
    assert_int_equal(last.count, PEERS + ROTATIONS);
    for (uint32_t seat = 0; seat < last.count; seat++)
        assert_int_equal(last.validators[seat].stake, seat >= PEERS);
    close_replica(&r);
}

/* One honest peer is enough, no honest one is refused, and the node then executes like the
 * others. */
static void any_older_state_reaches_the_snapshot(void **state)
{
    const char *seeds = getenv("CR_SEEDS");
    uint32_t refusals = 0;
    (void)state;
    for (uint64_t seed = 0; seed < (seeds ? strtoull(seeds, NULL, 10) : 16); seed++) {
        struct cr_prng prng = cr_prng_stream(seed, 3, 0);
        struct replica provider = replica_at(seed, 21 + cr_prng_below(&prng, 3));
        struct replica receiver = replica_at(seed, seed % 3 == 0 ? 0 : cr_prng_below(&prng, 18));
        connect_to(&provider, &receiver, seed);
        for (uint32_t peer = 0; peer < PEERS; peer++)
            net.manners[peer] = (enum manner)cr_prng_below(&prng, MANNERS);
        net.manners[cr_prng_below(&prng, PEERS)] = HONEST;
        net.subtrees_max = 1u << cr_prng_below(&prng, 12);
        net.moves_at = (uint32_t)cr_prng_below(&prng, 60);
        if (sync_state() != CR_OK) fail_msg("seed %u does not end", (uint32_t)seed);
        for (uint32_t peer = 0; peer < PEERS; peer++) {
            assert_true(!net.refused[peer] || net.manners[peer] >= FLIPS);
            refusals += net.refused[peer];
        }
        restart(&receiver);
        assert_true(world_head(receiver.world)->index >= 21);
        expect_same_future(&provider, &receiver);
        close_replica(&provider);
        close_replica(&receiver);
    }
    assert_true(refusals > 0);
}

static void only_differences_travel_and_stragglers_are_passed(void **state)
{
    struct replica provider = replica_at(2, 9), receiver = replica_at(2, 8);
    (void)state;
    connect_to(&provider, &receiver, 0);
    net.manners[0] = SLOW;
    net.manners[2] = SILENT;
    assert_int_equal(sync_state(), CR_OK);
    assert_in_range(net.view.entries, 1, 2 * 42 /* twice what a commit writes */);
    assert_in_range(net.now_us, 0, 2 * SECOND_US);
    restart(&receiver);
    expect_result(&receiver, &provider.id, 9);
    close_replica(&provider);
    close_replica(&receiver);
}

static void expect_sync_with(enum manner first, enum manner others)
{
    struct replica provider = replica_at(2, 9), receiver = replica_at(2, 0);
    connect_to(&provider, &receiver, 0);
    for (uint32_t peer = 0; peer < PEERS; peer++)
        net.manners[peer] = peer == 0 ? first : others;
    net.subtrees_max = 64;
    net.end_us = UINT64_C(600) * SECOND_US;
    assert_int_equal(sync_state(), CR_OK);
    close_replica(&provider);
    close_replica(&receiver);
}

/* It always looks idle, so the others would always look like stragglers. */
static void a_peer_that_reconnects_does_not_displace_slow_ones(void **state)
{
    (void)state;
    expect_sync_with(FLAPS, SLOW);
}

/* A read can fail for a moment, and a quiet network has its next snapshot a day later. */
static void a_peer_that_offers_a_denied_snapshot_is_asked_again(void **state)
{
    (void)state;
    expect_sync_with(DENIES, DENIES);
}

/* A node gives up without progress, and a proof over many changes of validators takes long. */
static void only_new_steps_of_a_proof_are_progress(void **state)
{
    struct replica provider = replica_at(1, 21), receiver = replica_at(1, 0);
    (void)state;
    connect_to(&provider, &receiver, 0);
    for (uint32_t peer = 0; peer < PEERS; peer++)
        net.manners[peer] = SILENT;
    assert_int_equal(sync_state(), CR_ERR_UNAVAILABLE);
    assert_in_range(net.view.progress_us, 1, SECOND_US);
    close_replica(&provider);
    close_replica(&receiver);
}

/* Peers with different snapshots come and go, so the choice changes in both directions. */
static void changes_of_the_choice_leave_no_trace(void **state)
{
    const char *seeds = getenv("CR_SEEDS");
    struct replica providers[PEERS], ahead = replica_at(2, 24 + WORLD_TTL);
    (void)state;
    for (uint32_t peer = 0; peer < PEERS; peer++)
        providers[peer] = replica_at(2, 3 + 6 * peer);
    for (uint64_t seed = 0; seed < (seeds ? strtoull(seeds, NULL, 10) : 4); seed++) {
        struct replica receiver = replica_at(2, seed % 3);
        connect_to(NULL, &receiver, seed);
        for (uint32_t peer = 0; peer < PEERS; peer++) {
            net.providers[peer] = &providers[peer];
            net.manners[peer] = peer == seed % PEERS ? HONEST : VANISHES;
        }
        assert_int_equal(sync_state(), CR_OK);
        restart(&receiver);
        execute_to(&receiver, ahead.db->head.index);
        expect_same_head(&receiver.db->head, &ahead.db->head);
        close_replica(&receiver);
    }
    for (uint32_t peer = 0; peer < PEERS; peer++)
        close_replica(&providers[peer]);
    close_replica(&ahead);
}

static void any_request_gets_an_answer(void **state)
{
    struct replica provider = replica_at(1, 21);
    struct cr_prng prng = cr_prng_stream(1, 4, 0);
    uint32_t served[2] = {0};
    (void)state;
    for (uint32_t i = 0; i < 4000; i++) {
        uint8_t request[CR_STATE_GET_BYTES_MAX] = {CR_STATE_GET, i % 2};
        const uint64_t count = cr_prng_below(&prng, i % 7 == 0 ? 4083 : 12);
        cr_store_le(request + 6, i % 4 == 1 ? 21 : cr_prng_below(&prng, 24) - 2, 8);
        for (uint64_t left = cr_prng_below(&prng, 3); left > 0 && count > 0; left--)
            request[CR_STATE_HEAD_BYTES + cr_prng_below(&prng, count)] =
                (uint8_t)cr_prng_below(&prng, i % 3 == 0 ? 256 : 16);
        const size_t bytes = answer(&provider, request, CR_STATE_HEAD_BYTES + count);
        assert_in_range(bytes, CR_STATE_HEAD_BYTES, CR_FRAME_BYTES_MAX);
        served[i % 2] += bytes > CR_STATE_HEAD_BYTES;
    }
    assert_true(served[0] > 0 && served[1] > 0 && !provider.db->condemned);
    close_replica(&provider);
}

/* Three peers have the keys of the first validators, and have signed a longer history with them. */
static void the_trusted_epoch_tells_histories_apart(void **state)
{
    struct replica real = replica_at(1, 6), forged = replica_at(2, 18), receiver = replica_at(1, 0);
    const struct cr_epoch *epoch = &world_head(real.world)->epoch;
    (void)state;
    connect_to(&forged, &receiver, 0);
    net.trusted =
        (struct cr_trusted_epoch){epoch->number, cr_epoch_origin(&real.world->genesis.id, epoch)};
    execute_to(&real, 15);
    net.providers[3] = &real;
    assert_int_equal(sync_state(), CR_OK);
    assert_true(net.untrusted[0] && net.untrusted[1] && net.untrusted[2]);
    expect_same_head(&receiver.db->head, world_head(real.world));
    close_replica(&real);
    close_replica(&forged);
    close_replica(&receiver);
}

static void trust_newest_epoch(const struct replica *r)
{
    const struct cr_epoch *epoch = &world_head(r->world)->epoch;
    net.trusted =
        (struct cr_trusted_epoch){epoch->number, cr_epoch_origin(&r->world->genesis.id, epoch)};
}

/* At first no peer has reached the trusted epoch, so none can show its validators. */
static void an_older_snapshot_waits_for_the_trusted_validators(void **state)
{
    struct replica ahead = replica_at(1, 21), behind = replica_at(1, 21),
                   receiver = replica_at(1, 0);
    (void)state;
    cr_snapshots_schedule(ahead.db, 0, 0);
    execute_to(&ahead, 27);
    connect_to(&behind, &receiver, 0);
    trust_newest_epoch(&ahead);
    assert_int_equal(sync_state(), CR_ERR_UNAVAILABLE);
    assert_true(net.view.has_unvouched_offer && net.view.entries == 0);
    connect_to(&behind, &receiver, 0);
    trust_newest_epoch(&ahead);
    net.providers[3] = &ahead;
    assert_int_equal(sync_state(), CR_OK);
    expect_same_head(&receiver.db->head, world_head(behind.world));
    close_replica(&ahead);
    close_replica(&behind);
    close_replica(&receiver);
}

/* Ends the epoch of a replica whose schedule takes no snapshots. True: it has taken one. */
static bool epoch_ends_with_snapshot(struct replica *r)
{
    cr_snapshots_schedule(r->db, r->world->genesis.timestamp_ms, UINT64_MAX);
    execute_to(r, r->db->head.index + 3);
    return r->db->snapshots.items[0].head.index == r->db->head.index;
}

/* The first receiver can use the old snapshot. Then it is too new for that one. */
static void only_a_node_without_a_usable_offer_gets_a_new_snapshot(void **state)
{
    struct replica provider = replica_at(2, 6), receiver = replica_at(2, 0);
    (void)state;
    assert_false(epoch_ends_with_snapshot(&provider));
    connect_to(&provider, &receiver, 0);
    assert_int_equal(sync_state(), CR_OK);
    assert_false(epoch_ends_with_snapshot(&provider));
    connect_to(&provider, &receiver, 0);
    assert_int_equal(sync_state(), CR_ERR_UNAVAILABLE);
    assert_true(epoch_ends_with_snapshot(&provider));
    connect_to(&provider, &receiver, 0);
    assert_int_equal(sync_state(), CR_OK);
    expect_same_head(&receiver.db->head, world_head(provider.world));
    assert_false(epoch_ends_with_snapshot(&provider));
    close_replica(&provider);
    close_replica(&receiver);
}

/* One peer asks in every epoch. That does not use up the share of another peer. */
static void a_peer_gets_few_snapshots_a_day(void **state)
{
    struct replica r = replica_at(2, 6);
    uint32_t taken = 0;
    (void)state;
    for (uint32_t i = 0; i < 4 * CR_SNAPSHOT_REQUESTS_PER_DAY; i++) {
        cr_snapshots_request(r.db, 1, 0);
        cr_snapshots_request(r.db, 1, 0);
        taken += epoch_ends_with_snapshot(&r);
    }
    assert_int_equal(taken, CR_SNAPSHOT_REQUESTS_PER_DAY);
    cr_snapshots_request(r.db, 2, r.db->head.epoch.number + 1);
    assert_false(epoch_ends_with_snapshot(&r));
    cr_snapshots_request(r.db, 2, r.db->head.epoch.number);
    assert_true(epoch_ends_with_snapshot(&r));
    close_replica(&r);
}

static void a_reader_of_the_older_snapshot_delays_a_request_for_a_while(void **state)
{
    struct replica r = replica_at(2, 6);
    struct cr_reader no_paths = cr_reader_of(frame, 0);
    struct cr_writer out = cr_writer_of(frame, sizeof frame);
    (void)state;
    assert_false(epoch_ends_with_snapshot(&r));
    cr_snapshots_request(r.db, 1, 0);
    for (uint32_t i = 0; i <= CR_SNAPSHOT_DELAY_EPOCHS_MAX; i++) {
        assert_true(cr_snapshot_read(r.db, 3, &no_paths, &out));
        assert_int_equal(epoch_ends_with_snapshot(&r), i == CR_SNAPSHOT_DELAY_EPOCHS_MAX);
    }
    close_replica(&r);
}

/* One after the other, the four voters have another key in the trusted epoch. */
static void retired_keys_vouch_for_no_snapshot(void **state)
{
    static struct cr_proven_epoch trusted;
    struct replica r = replica_at(2, 9);
    const struct cr_snapshot_checker checker = {r.world->genesis.id, {0}, verify};
    const struct cr_reader step = cr_reader_of(frame, cr_epochs_get(r.epochs, 3, frame));
    (void)state;
    read_epoch(&r, 4, &trusted);
    for (uint32_t retired = 1; retired <= PEERS; retired++) {
        trusted.validators[retired - 1].consensus_key.bytes[0] ^= 1;
        assert_int_equal(cr_snapshot_is_vouched_for(&checker, &trusted, step), retired <= 2);
    }
    close_replica(&r);
}

/* Before the trusted epoch the offer may be forged, so it must not end the node. */
static void a_snapshot_of_an_unknown_protocol_is_not_fetched(void **state)
{
    struct replica provider = replica_at(2, 9), receiver = replica_at(2, 0);
    (void)state;
    for (uint64_t trusted = 0; trusted <= 1000; trusted += 1000) {
        connect_to(&provider, &receiver, 0);
        net.is_too_old = true;
        net.trusted.number = trusted;
        assert_int_equal(sync_state(), CR_ERR_UNAVAILABLE);
        assert_int_equal(net.view.entries, 0);
        assert_int_equal(net.view.unknown_protocol, trusted == 0 ? CR_PROTOCOL_2 : 0);
    }
    close_replica(&provider);
    close_replica(&receiver);
}

static void recover(struct replica *r)
{
    const struct cr_commit recovery = {.epoch = CR_ERA_EPOCHS - 1};
    r->world->recovery = &recovery;
    r->world->closing = true;
    begin(r);
    world_commit(r->world);
    end(r);
    certify(r);
    r->world->recovery = NULL;
}

/* The only snapshot is that of the recovery. The status of a waiting node names this way out. */
static void an_earlier_checkpoint_ends_the_wait_after_a_recovery(void **state)
{
    struct replica real = replica_at(2, 4), receiver = replica_at(2, 0);
    (void)state;
    recover(&real);
    trust_newest_epoch(&real);
    const struct cr_trusted_epoch earlier = net.trusted;
    cr_snapshots_schedule(real.db, 0, 0);
    execute_to(&real, 9);
    connect_to(&real, &receiver, 0);
    trust_newest_epoch(&real);
    assert_int_equal(sync_state(), CR_ERR_UNAVAILABLE);
    connect_to(&real, &receiver, 0);
    net.trusted = earlier;
    assert_int_equal(sync_state(), CR_OK);
    close_replica(&real);
    close_replica(&receiver);
}

/* Peer 0 has stayed on that branch, and is the first to answer. */
static void an_abandoned_branch_is_not_fetched(void **state)
{
    struct replica real = replica_at(2, 4), left = replica_at(2, 9), receiver = replica_at(2, 0);
    (void)state;
    recover(&real);
    connect_to(&real, &receiver, 0);
    trust_newest_epoch(&real);
    net.providers[0] = &left;
    net.delay_us = 600000;
    assert_int_equal(sync_state(), CR_OK);
    assert_int_equal(receiver.db->head.epoch.number, CR_ERA_EPOCHS);
    close_replica(&real);
    close_replica(&left);
    close_replica(&receiver);
}

/* Peer 0 outweighs the only honest provider, and serves a part of an old snapshot. */
static void more_stake_cannot_undo_the_work_for_ever(void **state)
{
    struct replica real = replica_at(2, 60), old = replica_at(2, 3), receiver = replica_at(2, 0);
    (void)state;
    connect_to(&real, &receiver, 0);
    net.providers[0] = &old;
    net.providers[2] = net.providers[3] = &receiver; /* they have none */
    net.is_uneven = true;
    net.quota = 12;
    net.delay_us = 100000;
    net.subtrees_max = 32;
    net.end_us = UINT64_C(600) * SECOND_US;
    assert_int_equal(sync_state(), CR_OK);
    close_replica(&real);
    close_replica(&old);
    close_replica(&receiver);
}

static enum cr_proof_step check_step(const struct replica *r, const struct cr_proven_epoch *from,
                                     size_t count)
{
    static struct cr_proven_epoch to;
    const struct cr_snapshot_checker checker = {.genesis_id = r->world->genesis.id,
                                                .verify = verify};
    struct cr_reader step = cr_reader_of(frame + CR_STATE_HEAD_BYTES, count - CR_STATE_HEAD_BYTES);
    struct cr_ledger_head head;
    return cr_snapshot_proof_check(&checker, from, &step, &to, &head);
}

/* Each byte at both ends of a proof is changed, and some of its keys and signatures. */
static void a_changed_proof_is_refused(void **state)
{
    static struct cr_proven_epoch first;
    const uint8_t request[CR_STATE_HEAD_BYTES + 8] = {CR_STATE_GET, CR_STATE_EPOCH, [6] = 1};
    struct replica provider = replica_at(2, 9);
    (void)state;
    read_epoch(&provider, 1, &first);
    const size_t count = answer(&provider, request, sizeof request);
    assert_int_equal(check_step(&provider, &first, count), CR_PROOF_COMPLETE);
    for (size_t at = CR_STATE_HEAD_BYTES; at < count; at += at < 200 || at > count - 400 ? 1 : 97) {
        frame[at] ^= 1;
        const bool is_of_later_era =
            cr_era_start(cr_load_le(frame + CR_STATE_HEAD_BYTES, 8)) != cr_era_start(1);
        assert_int_equal(check_step(&provider, &first, count),
                         is_of_later_era ? CR_PROOF_UNTRUSTED : CR_PROOF_FORGED);
        frame[at] ^= 1;
    }
    for (; first.count < PEERS + 2; first.count++) /* four signers of six are no quorum */
        first.validators[first.count].stake = 1;
    assert_int_equal(check_step(&provider, &first, count), CR_PROOF_FORGED);
    close_replica(&provider);
}

/* ---- disks ---- */

static struct cr_memory_disk *images[256];
static uint32_t images_count;

static void keep_image(void)
{
    CR_ASSERT(images_count < CR_COUNT_OF(images));
    images[images_count++] = cr_memory_disk_copy(net.receiver->disk);
}

/* The process is killed, or the power fails, after each call to the disk. */
static void an_interrupted_sync_leaves_the_old_state_or_the_new(void **state)
{
    struct replica provider = replica_at(4, 9), receiver = replica_at(4, 3);
    const struct cr_ledger_head heads[2] = {*world_head(receiver.world),
                                            *world_head(provider.world)};
    uint32_t seen[2] = {0};
    (void)state;
    connect_to(&provider, &receiver, 0);
    images_count = 0;
    cr_memory_disk_faults(receiver.disk)->after = keep_image;
    assert_int_equal(sync_state(), CR_OK);
    cr_memory_disk_faults(receiver.disk)->after = NULL;
    for (uint32_t i = 0; i < 2 * images_count; i++) {
        struct cr_memory_disk *disk =
            i % 2 == 0 ? cr_memory_disk_copy(images[i / 2]) : images[i / 2];
        if (i % 2 == 1) cr_memory_disk_crash(disk, &net.prng);
        struct replica r = open_replica(4, disk);
        const bool is_new = r.db->head.index == heads[1].index;
        const struct cr_hash top = cr_tree_top(r.db->tree);
        expect_same_head(&r.db->head, &heads[is_new]);
        assert_true(cr_hash_equal(&top, &heads[is_new].state_root));
        assert_int_equal(cr_state_verify(r.db, &failure), CR_OK);
        seen[is_new]++;
        close_replica(&r);
    }
    assert_true(seen[0] > 0 && seen[1] > 0);
    close_replica(&provider);
    close_replica(&receiver);
}

static void a_full_disk_ends_the_sync_and_keeps_the_state(void **state)
{
    struct replica provider = replica_at(4, 18), receiver = replica_at(4, 3);
    struct cr_disk_faults *faults = cr_memory_disk_faults(receiver.disk);
    (void)state;
    connect_to(&provider, &receiver, 0);
    net.subtrees_max = 1;
    faults->bytes_max = cr_memory_disk_bytes(receiver.disk) + 16384;
    assert_int_equal(sync_state(), CR_ERR_NO_SPACE);
    faults->bytes_max = 0;
    restart(&receiver);
    assert_int_equal(world_head(receiver.world)->index, 3);
    expect_same_future(&provider, &receiver);
    close_replica(&provider);
    close_replica(&receiver);
}

/* A long epoch overwrites most entries, with saves and a restart in between. */
static void a_snapshot_outlives_compaction(void **state)
{
    struct replica provider = replica_at(6, 3), receiver = replica_at(6, 0);
    (void)state;
    restart(&provider);
    for (uint32_t i = 0; i < 300; i++)
        execute_commit(&provider, false);
    assert_int_equal(provider.db->space.live[2], 0);
    connect_to(&provider, &receiver, 0);
    assert_int_equal(sync_state(), CR_OK);
    for (uint32_t i = 0; i <= CR_SNAPSHOTS; i++)
        execute_commit(&provider, true);
    assert_false(cr_batch_files_has(provider.db->files, 2));
    close_replica(&provider);
    close_replica(&receiver);
}

static void damage(struct replica *r, const char *folder, const char *name, uint64_t byte)
{
    cr_state_db_condemn(r->db);
    cr_state_db_close(r->db);
    cr_memory_disk_flip(r->disk, path_in(folder, name).text, 8 * byte);
    cr_memory_disk_flip(r->disk, path_in(folder, name).text, 8 * byte + 1); /* one is corrected */
    open_state(r);
}

static void damage_entry(struct replica *r, uint64_t epoch)
{
    const struct cr_hash key = cr_entry_committee_key(epoch);
    const struct cr_tree_view now = cr_tree_now(r->db->tree);
    const uint64_t place = cr_tree_find(&now, &key, NULL);
    char name[16];
    snprintf(name, sizeof name, "%08u.dat", cr_place_file(place));
    damage(r, "state", name, cr_place_offset(place) + 60);
}

static void a_damaged_state_goes_back_only_as_far_as_it_must(void **state)
{
    struct replica r = replica_at(8, 9), other = replica_at(8, 9);
    (void)state;
    execute_to(&r, 11);
    cr_state_db_condemn(r.db);
    restart(&r);
    assert_int_equal(r.db->head.index, 9);
    use_disk(r.disk);
    damage(&r, "state/history", names_with("state/history", ".run").names[0], 100);
    assert_int_equal(r.db->head.index, 9);
    assert_int_equal(cr_rows_verify(r.db->rows), CR_OK);
    expect_result(&r, &other.id, 9);
    damage(&r, "state", cr_save_name(9, CR_STATE_SNAPSHOT).text, 200);
    assert_int_equal(r.db->head.index, 6);
    execute_to(&r, 10);
    damage_entry(&r, 4); /* only the newer snapshot has it */
    assert_int_equal(r.db->head.index, 6);
    expect_same_future(&other, &r);
    damage_entry(&r, r.db->head.epoch.number - 1);
    assert_int_equal(r.db->head.index, 0);
    close_replica(&r);
    close_replica(&other);
}

static int open_no_index(void *disk, int folder, const char *name, int flags)
{
    errno = EACCES;
    if (strstr(name, CR_STATE_SAVE) || strstr(name, CR_STATE_SNAPSHOT)) return -1;
    return cr_files_open(cr_memory_disk_files(disk), folder, name, flags);
}

/* As after a run by another user. */
static void indexes_that_may_not_be_read_are_not_deleted(void **state)
{
    struct replica r = replica_at(8, 7);
    struct cr_files files = *cr_memory_disk_files(r.disk);
    struct cr_state_options options = r.db->options;
    struct cr_ledger_head head;
    bool rebuilt;
    (void)state;
    files.open = open_no_index;
    options.io = &files;
    cr_state_db_close(r.db);
    assert_int_not_equal(cr_state_db_open_with("state", &r.world->genesis.id, &options, &r.db,
                                               &head, &rebuilt, &failure),
                         CR_OK);
    open_state(&r);
    assert_true(r.db->head.index == 7 && r.db->snapshots.count == CR_SNAPSHOTS);
    close_replica(&r);
}

/* Peer 0 is suspected, and the breaker of peer 1 is open. */
static void failing_peers_are_asked_only_if_no_other_serves(void **state)
{
    (void)state;
    for (uint32_t others_serve = 0; others_serve < 2; others_serve++) {
        struct replica provider = replica_at(2, 9), receiver = replica_at(2, 0);
        const struct cr_peer_record *records = net.peers.items;
        connect_to(&provider, &receiver, 0);
        net.peers.items[0].suspected_us = 1;
        net.peers.items[1].requests[CR_REQUEST_STATE].breaker =
            (struct cr_breaker){.state = CR_BREAKER_OPEN, .pause_us = net.end_us};
        net.manners[2] = net.manners[3] = others_serve ? HONEST : FLAPS;
        assert_int_equal(sync_state(), CR_OK);
        const uint32_t answers = records[0].requests[CR_REQUEST_STATE].times.count +
                                 records[1].requests[CR_REQUEST_STATE].times.count;
        assert_int_equal(answers == 0, others_serve);
        close_replica(&provider);
        close_replica(&receiver);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(failing_peers_are_asked_only_if_no_other_serves),
        cmocka_unit_test(odd_seeds_replace_all_validators),
        cmocka_unit_test(any_older_state_reaches_the_snapshot),
        cmocka_unit_test(only_differences_travel_and_stragglers_are_passed),
        cmocka_unit_test(a_peer_that_reconnects_does_not_displace_slow_ones),
        cmocka_unit_test(a_peer_that_offers_a_denied_snapshot_is_asked_again),
        cmocka_unit_test(only_new_steps_of_a_proof_are_progress),
        cmocka_unit_test(changes_of_the_choice_leave_no_trace),
        cmocka_unit_test(any_request_gets_an_answer),
        cmocka_unit_test(the_trusted_epoch_tells_histories_apart),
        cmocka_unit_test(an_older_snapshot_waits_for_the_trusted_validators),
        cmocka_unit_test(only_a_node_without_a_usable_offer_gets_a_new_snapshot),
        cmocka_unit_test(a_peer_gets_few_snapshots_a_day),
        cmocka_unit_test(a_reader_of_the_older_snapshot_delays_a_request_for_a_while),
        cmocka_unit_test(retired_keys_vouch_for_no_snapshot),
        cmocka_unit_test(an_earlier_checkpoint_ends_the_wait_after_a_recovery),
        cmocka_unit_test(an_abandoned_branch_is_not_fetched),
        cmocka_unit_test(a_snapshot_of_an_unknown_protocol_is_not_fetched),
        cmocka_unit_test(more_stake_cannot_undo_the_work_for_ever),
        cmocka_unit_test(a_changed_proof_is_refused),
        cmocka_unit_test(an_interrupted_sync_leaves_the_old_state_or_the_new),
        cmocka_unit_test(a_full_disk_ends_the_sync_and_keeps_the_state),
        cmocka_unit_test(a_snapshot_outlives_compaction),
        cmocka_unit_test(a_damaged_state_goes_back_only_as_far_as_it_must),
        cmocka_unit_test(indexes_that_may_not_be_read_are_not_deleted),
    };
    const struct CMUnitTest paged[] = {
        cmocka_unit_test(only_differences_travel_and_stragglers_are_passed),
        cmocka_unit_test(an_interrupted_sync_leaves_the_old_state_or_the_new),
        cmocka_unit_test(a_full_disk_ends_the_sync_and_keeps_the_state),
        cmocka_unit_test(a_snapshot_outlives_compaction),
        cmocka_unit_test(a_damaged_state_goes_back_only_as_far_as_it_must),
    };
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    return failed + run_with_budgets(paged, CR_COUNT_OF(paged), 10000);
}
