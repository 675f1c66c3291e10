/* SPDX-License-Identifier: Apache-2.0 */
/* Seven validators collect votes on the ends of epochs from each other. Their keys, files, network
 * and state are simple stubs. */
#include "core/certify.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/testing/unit.h"
#include "crypto/hash.h"

enum { NODES = 7, MAIL_MAX = 4096, EPOCHS = 24 };
#define SECOND_US UINT64_C(1000000)

struct kept {
    uint32_t bytes_count;
    uint8_t bytes[CR_EPOCH_CERT_HEAD_BYTES + NODES * CR_EPOCH_VOTE_BYTES];
};

struct node {
    uint32_t self;
    void *memory;
    struct cr_certify *certify;
    struct kept certs[EPOCHS]; /* by epoch */
    uint32_t evidence;         /* votes kept */
    uint64_t decided;          /* commits, all of branch 0 */
    bool disk_full, deaf, signer_down;
    uint64_t kept_epoch; /* the last one before a recovery; 0: there was none */
    uint64_t voted_epoch;
    struct cr_hash voted_origin;
    struct cr_epoch said[EPOCHS]; /* how each epoch began here */
    uint32_t halts;
    uint32_t bad, malformed; /* messages that it has refused */
    uint32_t news[CR_CERTIFY_NOT_SIGNED + 1];
};

static const struct cr_hash genesis_id = {{4, 5, 6}};
static struct node nodes[NODES];
static struct cr_authors everybody;
static struct {
    uint32_t from, to, bytes_count;
    uint8_t *bytes;
} mail[MAIL_MAX];
static uint32_t mail_count;
static uint64_t now_us;

/* ---- a node ---- */

static uint32_t stakes(void *context, uint64_t epoch, uint64_t *stake)
{
    (void)context;
    (void)epoch;
    for (uint32_t i = 0; i < NODES; i++)
        stake[i] = 1;
    return NODES;
}

/* The first era has had `kept_epoch` epochs. */
static uint64_t next_epoch(void *context, uint64_t epoch)
{
    const struct node *node = context;
    return epoch == node->kept_epoch ? CR_ERA_EPOCHS : epoch + 1;
}

static bool serves_batches(void *context, uint32_t peer)
{
    (void)context, (void)peer;
    return true;
}

static bool is_ours(void *context, const struct cr_epoch *epoch)
{
    const struct node *node = context;
    const struct cr_hash a = cr_epoch_origin(&genesis_id, epoch);
    const struct cr_hash b = cr_epoch_origin(&genesis_id, &node->said[epoch->number % EPOCHS]);
    return cr_hash_equal(&a, &b);
}

static bool is_other(void *context, uint64_t index, const struct cr_hash *digest)
{
    const struct node *node = context;
    return index <= node->decided && digest->bytes[0] != 0;
}

static void stub_sign(uint32_t seat, const struct cr_hash *origin, uint8_t *signature)
{
    uint8_t text[CR_HASH_BYTES + 1];
    memcpy(text, origin->bytes, CR_HASH_BYTES);
    text[CR_HASH_BYTES] = (uint8_t)seat;
    const struct cr_hash hash = cr_hash_of(text, sizeof text);
    memset(signature, 0, CR_MLDSA65_SIG_BYTES);
    memcpy(signature + CR_MLDSA65_SIG_BYTES - CR_HASH_BYTES, hash.bytes, CR_HASH_BYTES);
}

static bool sign(void *context, uint64_t epoch, const struct cr_hash *origin, uint8_t *signature)
{
    struct node *node = context;
    if (node->signer_down || epoch < node->voted_epoch) return false;
    if (epoch == node->voted_epoch && !cr_hash_equal(origin, &node->voted_origin)) return false;
    node->voted_epoch = epoch;
    node->voted_origin = *origin;
    stub_sign(node->self, origin, signature);
    return true;
}

static bool verify(void *context, uint32_t seat, const struct cr_hash *origin,
                   const uint8_t *signature)
{
    uint8_t good[CR_MLDSA65_SIG_BYTES];
    (void)context;
    stub_sign(seat, origin, good);
    return memcmp(good, signature, sizeof good) == 0;
}

static bool verify_of_epoch(void *context, uint64_t epoch, uint32_t seat,
                            const struct cr_hash *origin, const uint8_t *signature)
{
    (void)epoch;
    return verify(context, seat, origin, signature);
}

static bool has(void *context, uint64_t epoch)
{
    const struct node *node = context;
    return epoch < EPOCHS && node->certs[epoch].bytes_count > 0;
}

static bool get(void *context, uint64_t epoch, struct cr_epoch_cert *out)
{
    const struct node *node = context;
    if (!has(context, epoch)) return false;
    const struct kept *kept = &node->certs[epoch];
    struct cr_reader reader = cr_reader_of(kept->bytes, kept->bytes_count);
    return cr_epoch_cert_read(&reader, out) == CR_OK;
}

static bool put(void *context, const struct cr_epoch_cert *cert)
{
    struct node *node = context;
    if (node->disk_full) return false;
    struct kept *kept = &node->certs[cert->epoch.number];
    struct cr_writer writer = cr_writer_of(kept->bytes, sizeof kept->bytes);
    cr_epoch_cert_write(&writer, cert);
    kept->bytes_count = (uint32_t)writer.position;
    return true;
}

static void keep(void *context, const struct cr_epoch_cert *vote)
{
    struct node *node = context;
    assert_int_equal(vote->votes_count, 1);
    node->evidence++;
}

static void post(uint32_t from, uint32_t to, const struct cr_message *message)
{
    assert_true(mail_count < MAIL_MAX);
    const size_t count = cr_message_bytes(message);
    mail[mail_count].from = from;
    mail[mail_count].to = to;
    mail[mail_count].bytes_count = (uint32_t)count;
    mail[mail_count].bytes = malloc(count);
    assert_int_equal(cr_message_encode(message, mail[mail_count++].bytes, count), count);
}

static void send_to(void *context, uint32_t peer, const struct cr_message *message)
{
    const struct node *node = context;
    post(node->self, peer, message);
}

static void refuted(void *context)
{
    struct node *node = context;
    node->halts++;
}

static void tell(void *context, enum cr_certify_news news, uint32_t seat, uint64_t epoch)
{
    struct node *node = context;
    assert_true(epoch > 1 && seat <= CR_VALIDATORS_MAX);
    node->news[news]++;
}

static void start(struct node *node)
{
    const struct cr_certify_host host = {.context = node,
                                         .stakes = stakes,
                                         .next_epoch = next_epoch,
                                         .serves_batches = serves_batches,
                                         .is_ours = is_ours,
                                         .is_other = is_other,
                                         .sign = sign,
                                         .verify = verify_of_epoch,
                                         .has = has,
                                         .get = get,
                                         .put = put,
                                         .keep = keep,
                                         .send = send_to,
                                         .refuted = refuted,
                                         .tell = tell};
    struct cr_arena arena;
    cr_arena_init_measure(&arena);
    assert_null(cr_certify_init(&arena, &genesis_id, NODES, &host));
    node->memory = aligned_alloc(64, arena.bytes_used);
    cr_arena_init(&arena, node->memory, arena.bytes_used);
    node->certify = cr_certify_init(&arena, &genesis_id, NODES, &host);
}

static void stop(struct node *node)
{
    free(node->memory);
}

static int begin(void **state)
{
    (void)state;
    memset(nodes, 0, sizeof nodes);
    everybody = (struct cr_authors){0};
    for (uint32_t i = 0; i < NODES; i++) {
        nodes[i].self = i;
        start(&nodes[i]);
        cr_authors_add(&everybody, i);
    }
    mail_count = 0;
    now_us = 1;
    return 0;
}

static int end(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < NODES; i++)
        stop(&nodes[i]);
    for (uint32_t i = 0; i < mail_count; i++)
        free(mail[i].bytes);
    return 0;
}

/* `branch` 0 and 1 are the two sides of a fork. */
static struct cr_epoch epoch_of(uint64_t number, uint8_t branch)
{
    return (struct cr_epoch){.number = number,
                             .index = 100 * number,
                             .digest = {{branch}},
                             .effects_digest = {{(uint8_t)number}},
                             .committee = {{9}}};
}

static void enter(uint32_t i, uint64_t number, uint8_t branch)
{
    const struct cr_epoch epoch = epoch_of(number, branch);
    nodes[i].said[number % EPOCHS] = epoch;
    assert_int_equal(cr_certify_begin(nodes[i].certify, &epoch, i, true), CR_OK);
}

static void enter_all(uint64_t number)
{
    for (uint32_t i = 0; i < NODES; i++)
        enter(i, number, 0);
}

static void receive(uint32_t from, struct node *node, const uint8_t *bytes, size_t count)
{
    struct cr_message message;
    assert_int_equal(cr_message_decode(bytes, count, &message), CR_OK);
    if (node->deaf && message.type == CR_MESSAGE_EPOCH_CERT) return;
    switch (cr_certify_receive(node->certify, from, &message)) {
    case CR_CERTIFY_FINE: break;
    case CR_CERTIFY_FORM: node->malformed++; break;
    case CR_CERTIFY_BAD: node->bad++; break;
    }
}

/* Runs some seconds in which all nodes in `up` are connected with each other. */
static void run(const struct cr_authors *up, uint32_t seconds)
{
    for (uint32_t turn = 0; turn < 4 * seconds; turn++, now_us += SECOND_US / 4) {
        for (uint32_t i = 0; i < NODES; i++) {
            struct cr_authors others = *up;
            if (!cr_authors_has(up, i)) continue;
            cr_authors_remove(&others, i);
            cr_certify_run(nodes[i].certify, &others, now_us);
        }
        for (uint32_t i = 0; i < mail_count; i++) {
            if (cr_authors_has(up, mail[i].to) && cr_authors_has(up, mail[i].from))
                receive(mail[i].from, &nodes[mail[i].to], mail[i].bytes, mail[i].bytes_count);
            free(mail[i].bytes);
            mail[i].bytes = NULL;
        }
        mail_count = 0;
    }
}

static struct cr_authors without(uint32_t a)
{
    struct cr_authors set = everybody;
    cr_authors_remove(&set, a);
    return set;
}

/* Sends a vote of this seat, whatever its node would do. */
static void send_vote(uint32_t seat, uint32_t to, const struct cr_epoch *epoch, bool forged)
{
    uint8_t vote[CR_EPOCH_VOTE_BYTES];
    const struct cr_hash origin = cr_epoch_origin(&genesis_id, epoch);
    cr_store_le(vote, seat, 2);
    stub_sign(forged ? (seat + 1) % NODES : seat, &origin, vote + 2);
    post(seat, to,
         &(struct cr_message){.type = CR_MESSAGE_EPOCH_VOTE, .epoch_cert = {*epoch, 1, vote}});
}

static void expect_halts(const uint32_t halts[NODES])
{
    for (uint32_t i = 0; i < NODES; i++)
        assert_true((nodes[i].halts > 0) == (halts[i] > 0));
}

static const uint32_t no_halts[NODES];

/* ---- tests ---- */

/* Every node gets a certificate that others can verify. A node that was away requests all that
 * it has missed, and a restarted one finds them on its disk. */
static void every_node_gets_all_certificates(void **state)
{
    (void)state;
    const struct cr_authors six = without(6);
    for (uint64_t number = 2; number < 6; number++) {
        for (uint32_t i = 0; i < 6; i++)
            enter(i, number, 0);
        run(&six, 2);
    }
    assert_int_equal(cr_certify_stats(nodes[0].certify).certified, 5);
    for (uint64_t number = 2; number < 6; number++)
        enter(6, number, 0);
    run(&everybody, 8);
    assert_int_equal(cr_certify_stats(nodes[6].certify).certified, 5);
    for (uint32_t i = 0; i < NODES; i++) {
        assert_true(nodes[i].bad == 0 && nodes[i].malformed == 0);
        stop(&nodes[i]);
        start(&nodes[i]);
    }
    struct cr_epoch_cert cert;
    struct cr_committee committee;
    const uint64_t equal[NODES] = {1, 1, 1, 1, 1, 1, 1};
    assert_true(get(&nodes[6], 4, &cert));
    assert_int_equal(cr_committee_init(&committee, &genesis_id, 3, equal, NODES), CR_OK);
    const struct cr_cert_verdict verdict =
        cr_epoch_cert_judge(&genesis_id, &cert, &committee, verify, NULL);
    assert_int_equal(verdict.fault, CR_CERT_GOOD);
    assert_true(verdict.stake >= committee.quorum);
    enter_all(5);
    run(&everybody, 3);
    expect_halts(no_halts);
    assert_int_equal(cr_certify_stats(nodes[0].certify).conflicts, 0);
}

/* Two of seven validators send forged votes, votes for other seats and votes for another end.
 * The forged ones are refused, the others are reported, and no node halts until a third
 * validator does the same. */
static void f_faulty_votes_halt_no_node(void **state)
{
    (void)state;
    const struct cr_epoch ours = epoch_of(2, 0), other = epoch_of(2, 1);
    enter_all(2);
    send_vote(1, 0, &ours, true);
    send_vote(2, 0, &other, true);
    send_vote(5, 0, &other, false);
    send_vote(6, 0, &other, false);
    send_vote(6, 0, &ours, false);
    send_vote(5, 0, &(struct cr_epoch){.number = 9, .index = 1}, false); /* not yet: ignored */
    mail[mail_count - 1].from = 4; /* a vote that another node sends */
    run(&everybody, 3);
    assert_int_equal(nodes[0].bad, 2);
    assert_int_equal(nodes[0].malformed, 1);
    expect_halts(no_halts);
    const struct cr_certify_stats stats = cr_certify_stats(nodes[0].certify);
    assert_true(cr_authors_has(&stats.differed, 5) && cr_authors_has(&stats.differed, 6));
    assert_int_equal(cr_authors_count(&stats.differed), 2);
    assert_int_equal(stats.conflicts, 2);
    assert_int_equal(stats.certified, 2);
    send_vote(4, 0, &other, false);
    run(&everybody, 1);
    expect_halts((const uint32_t[NODES]){1});
}

/* Three faulty validators vote for both branches of a fork, which gives each branch a quorum
 * with its two correct validators. One branch goes on for three epochs before the two sides
 * meet. There they refuse each other's vertices, but not votes. Two correct votes are not more
 * than F, so the certificate of the other branch is needed. All correct nodes halt, and exactly
 * the faulty ones have signed both ends. */
static void forks_in_different_epochs_are_detected(void **state)
{
    (void)state;
    struct cr_authors left = {0}, right = {0};
    for (uint32_t i = 0; i < NODES; i++) /* 0 1 | 2 3; the faulty ones, 4 5 6, are on the left */
        cr_authors_add(i == 2 || i == 3 ? &right : &left, i);
    for (uint32_t i = 0; i < NODES; i++)
        enter(i, 2, i == 2 || i == 3);
    const struct cr_epoch other = epoch_of(2, 1);
    run(&left, 3);
    for (uint32_t liar = 4; liar < NODES; liar++) {
        send_vote(liar, 2, &other, false);
        send_vote(liar, 3, &other, false);
    }
    const uint32_t shown = mail_count; /* answers reach no faulty validator */
    for (uint32_t i = 0; i < shown; i++)
        receive(mail[i].from, &nodes[mail[i].to], mail[i].bytes, mail[i].bytes_count);
    run(&right, 3);
    assert_int_equal(cr_certify_stats(nodes[1].certify).certified, 2);
    assert_int_equal(cr_certify_stats(nodes[3].certify).certified, 2);
    for (uint64_t number = 3; number < 6; number++) {
        for (uint32_t i = 0; i < NODES; i++)
            if (cr_authors_has(&left, i)) enter(i, number, 0);
        run(&left, 2);
    }
    expect_halts(no_halts);

    struct cr_authors correct = {0};
    for (uint32_t i = 0; i < 4; i++)
        cr_authors_add(&correct, i);
    run(&correct, 12);
    expect_halts((const uint32_t[NODES]){1, 1, 1, 1});
    const struct cr_certify_stats seen = cr_certify_stats(nodes[0].certify);
    assert_int_equal(seen.conflicts, 3);
    assert_int_equal(cr_authors_count(&seen.differed), 5); /* the faulty ones and the other side */
}

/* Two correct validators on each side, 0 1 and 2 3, have different certificates of epoch 2, with
 * the votes of three faulty ones. The first two go on up to an epoch. */
static void fork_at_2(uint64_t last)
{
    const struct cr_epoch left = epoch_of(2, 0);
    struct cr_authors right = without(0);
    cr_authors_remove(&right, 1);
    for (uint32_t i = 0; i < NODES; i++)
        enter(i, 2, i >= 2);
    run(&right, 2);
    for (uint32_t liar = 4; liar < NODES; liar++) {
        send_vote(liar, 0, &left, false);
        send_vote(liar, 1, &left, false);
    }
    const uint32_t shown = mail_count; /* answers reach no faulty validator */
    for (uint32_t i = 0; i < shown; i++)
        receive(mail[i].from, &nodes[mail[i].to], mail[i].bytes, mail[i].bytes_count);
    run(&(struct cr_authors){{0x3}}, 2);
    for (uint64_t number = 3; number <= last; number++) {
        enter(0, number, 0);
        enter(1, number, 0);
    }
    for (uint32_t i = 0; i < 4; i++)
        assert_int_equal(cr_certify_stats(nodes[i].certify).certified, 2);
    expect_halts(no_halts);
}

/* The faulty validators stop signing on one branch. It has only two votes on epoch 3, not more
 * than F, and never a certificate. */
static void forks_without_new_certificates_are_detected(void **state)
{
    (void)state;
    fork_at_2(5);
    enter(2, 3, 1);
    enter(3, 3, 1);
    run(&(struct cr_authors){{0xf}}, 3);
    assert_true(nodes[0].halts > 0 && nodes[1].halts > 0);
}

/* The nodes that have gone on meet one node of the other branch and get its certificate. The
 * vote of the second one is in it already, so it must learn of the fork all the same. */
static void every_node_of_a_branch_detects_the_fork(void **state)
{
    (void)state;
    fork_at_2(5);
    run(&(struct cr_authors){{0x7}}, 12);
    expect_halts((const uint32_t[NODES]){1, 1, 1});
    run(&(struct cr_authors){{0xb}}, 12);
    expect_halts((const uint32_t[NODES]){1, 1, 1, 1});
}

/* The same with nodes so far ahead that they do not collect votes on that epoch any more: their
 * own votes are in the certificate (scenario masks, 15 nodes, seed 0x32). */
static void forks_are_detected_far_behind(void **state)
{
    (void)state;
    fork_at_2(3 + CR_CERTIFY_OPEN);
    run(&(struct cr_authors){{0xf}}, 12);
    expect_halts((const uint32_t[NODES]){1, 1, 1, 1});
}

/* Peers vote that the epoch ended at a commit where it did not end for this node. Once the node has
 * decided that commit, votes of more than F stake halt it. Votes of F do not, even if repeated. */
static void votes_on_another_end_halt_the_node(void **state)
{
    (void)state;
    const struct cr_epoch other = epoch_of(2, 1);
    enter_all(1);
    for (uint32_t i = 0; i < 3; i++)
        nodes[i].decided = i == 0 ? other.index - 1 : other.index;
    for (uint32_t round = 0; round < 3; round++) {
        for (uint32_t to = 0; to < 2; to++) {
            send_vote(5, to, &other, false);
            send_vote(6, to, &other, false);
        }
        send_vote(4, 1, &other, true);
        run(&everybody, 2);
    }
    expect_halts(no_halts);
    assert_int_equal(nodes[1].bad, 3);
    assert_int_equal(nodes[1].evidence, 2);
    assert_int_equal(nodes[0].evidence, 0);
    send_vote(4, 0, &other, false);
    send_vote(4, 1, &other, false);
    run(&everybody, 1);
    expect_halts((const uint32_t[NODES]){0, 1});
}

static uint32_t differed(uint32_t i)
{
    const struct cr_certify_stats seen = cr_certify_stats(nodes[i].certify);
    return cr_authors_count(&seen.differed);
}

/* Peers of any epoch claim another commit than is decided here. More than F of them halt the
 * node; F do not, however often they claim it. */
static void other_commits_halt_the_node(void **state)
{
    (void)state;
    const struct cr_hash ours = {{0}}, other = {{1}};
    enter_all(1);
    enter(0, 2, 0);
    enter(1, 2, 0);
    nodes[0].decided = 45;
    nodes[1].decided = 42;
    for (uint32_t to = 0; to < 2; to++) {
        for (uint32_t i = 2; i < NODES; i++) {
            cr_certify_check_commit(nodes[to].certify, i, 43, i < 5 ? &ours : &other);
            cr_certify_check_commit(nodes[to].certify, i, 43, i < 5 ? &ours : &other);
        }
    }
    cr_certify_check_commit(nodes[0].certify, CR_VALIDATORS_MAX - 1, 43, &other); /* no member */
    run(&everybody, 2);
    expect_halts(no_halts);
    assert_int_equal(differed(0), 2);
    assert_int_equal(differed(1), 0);
    for (uint32_t to = 0; to < 2; to++)
        cr_certify_check_commit(nodes[to].certify, 4, 44, &other);
    run(&everybody, 1);
    expect_halts((const uint32_t[NODES]){1});
    nodes[1].decided = 45;
    for (uint32_t i = 4; i < NODES; i++)
        cr_certify_check_commit(nodes[1].certify, i, 43, &other);
    run(&everybody, 1);
    expect_halts((const uint32_t[NODES]){1, 1});
}

/* A validator on another branch counts once, whether by a vote or by a commit. A new epoch
 * starts to count anew. */
static void other_votes_and_commits_count_together(void **state)
{
    (void)state;
    const struct cr_hash other = {{1}};
    const struct cr_epoch end = epoch_of(2, 1);
    enter_all(1);
    nodes[0].decided = nodes[1].decided = 1000;
    for (uint32_t to = 0; to < 2; to++) {
        cr_certify_check_commit(nodes[to].certify, 5, 43, &other);
        send_vote(5, to, &end, false);
        send_vote(6, to, &end, false);
    }
    run(&everybody, 1);
    expect_halts(no_halts);
    enter(1, 2, 0);
    cr_certify_check_commit(nodes[0].certify, 4, 43, &other);
    cr_certify_check_commit(nodes[1].certify, 4, 43, &other);
    run(&everybody, 1);
    expect_halts((const uint32_t[NODES]){1});
}

/* One node has another state than the others have signed. It halts when it gets the certificate,
 * and the others go on. */
static void a_node_with_another_state_halts(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < NODES; i++)
        enter(i, 2, i == 3);
    run(&everybody, 3);
    expect_halts((const uint32_t[NODES]){0, 0, 0, 1});
    for (uint32_t i = 0; i < NODES; i++) {
        const struct cr_certify_stats stats = cr_certify_stats(nodes[i].certify);
        assert_int_equal(cr_authors_has(&stats.differed, 3), i != 3);
        assert_int_equal(stats.conflicts, 0);
    }
}

/* A node restarts with another history. Its key does not vote again, which would be an offence,
 * and it halts because of the certificate on its disk. */
static void restarted_nodes_vote_once(void **state)
{
    (void)state;
    enter_all(2);
    run(&everybody, 2);
    stop(&nodes[1]);
    start(&nodes[1]);
    enter(1, 2, 1);
    run(&everybody, 3);
    for (uint32_t i = 0; i < NODES; i++)
        assert_int_equal(cr_certify_stats(nodes[i].certify).conflicts, 0);
    expect_halts((const uint32_t[NODES]){0, 1});
}

/* A certificate that was not requested is ignored. A wrong one that was requested is blamed on
 * its sender. */
static void wrong_certificates_are_refused(void **state)
{
    (void)state;
    const struct cr_authors one = {{2}};
    struct kept copy;
    struct cr_message message = {.type = CR_MESSAGE_EPOCH_CERT};
    enter_all(2);
    run(&everybody, 2);
    copy = nodes[1].certs[2];
    struct cr_reader reader = cr_reader_of(copy.bytes, copy.bytes_count);
    assert_int_equal(cr_epoch_cert_read(&reader, &message.epoch_cert), CR_OK);

    stop(&nodes[0]);
    nodes[0].certs[2].bytes_count = 0;
    start(&nodes[0]);
    enter(0, 2, 0);
    copy.bytes[copy.bytes_count - 1] ^= 1; /* the last signature */
    assert_int_equal(cr_certify_receive(nodes[0].certify, 1, &message), CR_CERTIFY_FINE);
    assert_false(has(&nodes[0], 2));
    cr_certify_run(nodes[0].certify, &one, now_us);
    assert_int_equal(cr_certify_receive(nodes[0].certify, 1, &message), CR_CERTIFY_BAD);
    assert_false(has(&nodes[0], 2));

    copy.bytes[copy.bytes_count - 1] ^= 1;
    message.epoch_cert.votes_count = 4; /* all good, and one less than a quorum */
    cr_certify_run(nodes[0].certify, &one, now_us += SECOND_US);
    assert_int_equal(cr_certify_receive(nodes[0].certify, 1, &message), CR_CERTIFY_BAD);
    assert_false(has(&nodes[0], 2));
    message.epoch_cert.votes_count = 5;
    cr_certify_run(nodes[0].certify, &one, now_us += SECOND_US);
    assert_int_equal(cr_certify_receive(nodes[0].certify, 1, &message), CR_CERTIFY_FINE);
    assert_true(has(&nodes[0], 2));
    const struct cr_certify_stats stats = cr_certify_stats(nodes[0].certify);
    assert_int_equal(stats.refused[CR_CERTIFY_UNASKED], 1);
    assert_int_equal(stats.refused[CR_CERTIFY_FORGED], 2);
}

/* One node enters the epoch after all others have sent their votes. It gets them again at once. */
static void late_nodes_get_the_votes_again(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < 6; i++)
        enter(i, 2, 0);
    run(&everybody, 1);
    assert_true(has(&nodes[5], 2) && !has(&nodes[6], 2));
    enter(6, 2, 0);
    nodes[6].deaf = true; /* to certificates */
    run(&everybody, 1);
    assert_true(has(&nodes[6], 2));
}

/* One of two peers has the certificate of epoch 3, and no node has that of epoch 2. The node
 * finds the one that exists. */
static void certificates_are_requested_from_every_peer(void **state)
{
    (void)state;
    const struct cr_authors three = {{7}};
    for (uint64_t number = 2; number < 4; number++) {
        enter_all(number);
        run(&everybody, 2);
    }
    for (uint32_t holder = 0; holder < 2; holder++) {
        stop(&nodes[2]);
        start(&nodes[2]);
        for (uint32_t i = 0; i < 3; i++)
            nodes[i].certs[2].bytes_count = 0;
        nodes[2].certs[3].bytes_count = nodes[1 - holder].certs[3].bytes_count = 0;
        nodes[holder].certs[3] = nodes[6].certs[3];
        enter(2, 3, 0);
        run(&three, 8);
        assert_true(has(&nodes[2], 3));
        assert_false(has(&nodes[2], 2));
    }
}

/* A certificate was lost. It is requested again although a new epoch begins each second, whose
 * own certificate is always missing at first. */
static void old_gaps_are_closed_while_epochs_are_short(void **state)
{
    (void)state;
    uint64_t number = 2;
    for (; number < 6; number++) {
        enter_all(number);
        run(&everybody, 2);
    }
    stop(&nodes[0]);
    nodes[0].certs[3].bytes_count = 0;
    start(&nodes[0]);
    nodes[0].deaf = true; /* the first answer is lost */
    for (; number < EPOCHS; number++) {
        enter_all(number);
        run(&everybody, 1);
        nodes[0].deaf = false;
    }
    assert_true(has(&nodes[0], 3));
}

/* While the disk is full the certificate does not count as stored. It is stored when there is
 * room. */
static void certificates_are_stored_when_the_disk_has_room(void **state)
{
    (void)state;
    nodes[0].disk_full = true;
    enter_all(2);
    run(&everybody, 3);
    assert_int_equal(cr_certify_stats(nodes[0].certify).certified, 1);
    assert_int_equal(nodes[0].news[CR_CERTIFY_CERTIFIED], 0);
    nodes[0].disk_full = false;
    run(&everybody, 8);
    assert_int_equal(cr_certify_stats(nodes[0].certify).certified, 2);
}

/* A peer requests certificates without end. It gets some each second, and is not disconnected. */
static void requests_are_limited(void **state)
{
    (void)state;
    const struct cr_authors alone = {{1}};
    const struct cr_message ask = {.type = CR_MESSAGE_EPOCH_CERT,
                                   .epoch_cert.epoch = {.number = 2, .index = 1}};
    enter_all(2);
    run(&everybody, 2);
    const uint32_t served = CR_CERTIFY_SERVED_MAX / 5; /* a certificate has five votes */
    for (uint32_t second = 0; second < 2; second++) {
        const uint32_t before = mail_count;
        for (uint32_t i = 0; i < served + 1000; i++)
            assert_int_equal(cr_certify_receive(nodes[0].certify, 5, &ask), CR_CERTIFY_FINE);
        assert_int_equal(mail_count - before, served);
        now_us += SECOND_US;
        cr_certify_run(nodes[0].certify, &alone, now_us);
    }
    assert_int_equal(cr_certify_stats(nodes[0].certify).refused[CR_CERTIFY_TOO_MANY], 2 * 1000);
}

static void lose_certificates(uint32_t i)
{
    stop(&nodes[i]);
    memset(nodes[i].certs, 0, sizeof nodes[i].certs);
    start(&nodes[i]);
}

/* A node with a new disk says that it is behind, and gets all certificates by one request. One that
 * no member has keeps it behind only until it has asked each of them twice. */
static void a_new_disk_is_behind_until_it_has_what_the_others_have(void **state)
{
    (void)state;
    const struct cr_authors nobody = {0};
    for (uint64_t number = 2; number < EPOCHS; number++) {
        enter_all(number);
        run(&everybody, 1);
    }
    for (uint32_t is_lost = 0; is_lost < 2; is_lost++) {
        for (uint32_t i = 0; is_lost && i < NODES; i++)
            nodes[i].certs[5].bytes_count = 0;
        lose_certificates(0);
        enter(0, EPOCHS - 1, 0);
        cr_certify_run(nodes[0].certify, &nobody, now_us);
        assert_true(cr_certify_stats(nodes[0].certify).is_behind);
        run(&everybody, 3);
        assert_true(has(&nodes[0], 2) && has(&nodes[0], EPOCHS - 1));
        assert_int_equal(cr_certify_stats(nodes[0].certify).is_behind, is_lost);
    }
    const struct cr_authors most = without(3);
    run(&most, 30);
    assert_true(cr_certify_stats(nodes[0].certify).is_behind);
    run(&everybody, 30);
    assert_false(cr_certify_stats(nodes[0].certify).is_behind);
}

/* Epochs 2 and 3 are kept, but the peers have ended epoch 2 on another branch. */
static void certificates_of_an_earlier_era_are_fetched_if_they_are_kept(void **state)
{
    (void)state;
    for (uint64_t number = 2; number < 5; number++) {
        for (uint32_t i = 1; i < NODES; i++)
            enter(i, number, number > 2);
        nodes[0].said[number] = epoch_of(number, 0);
        const struct cr_authors peers = without(0);
        run(&peers, 1);
    }
    nodes[0].kept_epoch = 3;
    enter(0, CR_ERA_EPOCHS, 0);
    run(&everybody, 12);
    assert_true(has(&nodes[0], 2) && !has(&nodes[0], 3) && !has(&nodes[0], 4));
    expect_halts(no_halts);
}

/* Six nodes certify an epoch that node 0 has left out by a recovery. */
static void an_abandoned_branch_halts_nobody(void **state)
{
    (void)state;
    nodes[0].kept_epoch = 1;
    enter(0, CR_ERA_EPOCHS, 0);
    for (uint32_t i = 1; i < NODES; i++)
        enter(i, 2, 1);
    run(&everybody, 12);
    assert_true(has(&nodes[1], 2) && !has(&nodes[0], 2));
    expect_halts(no_halts);
    assert_int_equal(cr_certify_stats(nodes[0].certify).certified, CR_ERA_EPOCHS - 1);
}

/* No key signs for longer than votes are collected. The open epochs are then certified late. */
static void a_gap_is_skipped_when_no_member_can_fill_it(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < NODES; i++)
        nodes[i].signer_down = true;
    for (uint64_t number = 2; number < EPOCHS; number++)
        enter_all(number);
    for (uint32_t i = 0; i < NODES; i++)
        nodes[i].signer_down = false;
    const struct cr_authors most = without(3);
    run(&most, 30);
    assert_true(has(&nodes[0], EPOCHS - 1));
    assert_int_equal(cr_certify_stats(nodes[0].certify).certified, 1);
    run(&everybody, 30);
    assert_int_equal(cr_certify_stats(nodes[0].certify).certified, EPOCHS - 1);
    assert_int_equal(cr_certify_stats(nodes[0].certify).skipped, EPOCHS - 2 - CR_CERTIFY_OPEN);
}

static void a_vote_that_failed_is_signed_later(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < NODES; i++)
        nodes[i].signer_down = true;
    enter_all(2);
    run(&everybody, 2);
    assert_int_equal(cr_certify_stats(nodes[0].certify).certified, 1);
    for (uint32_t i = 0; i < NODES; i++)
        nodes[i].signer_down = false;
    run(&everybody, 11);
    assert_int_equal(cr_certify_stats(nodes[0].certify).certified, 2);
}

static void a_vote_that_failed_comes_before_the_next(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < NODES; i++)
        nodes[i].signer_down = true;
    enter_all(2);
    for (uint32_t i = 0; i < NODES; i++)
        nodes[i].signer_down = false;
    enter_all(3);
    run(&everybody, 2);
    assert_int_equal(cr_certify_stats(nodes[0].certify).certified, 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_vote_that_failed_comes_before_the_next, begin, end),
        cmocka_unit_test_setup_teardown(a_new_disk_is_behind_until_it_has_what_the_others_have,
                                        begin, end),
        cmocka_unit_test_setup_teardown(certificates_of_an_earlier_era_are_fetched_if_they_are_kept,
                                        begin, end),
        cmocka_unit_test_setup_teardown(an_abandoned_branch_halts_nobody, begin, end),
        cmocka_unit_test_setup_teardown(every_node_gets_all_certificates, begin, end),
        cmocka_unit_test_setup_teardown(f_faulty_votes_halt_no_node, begin, end),
        cmocka_unit_test_setup_teardown(forks_in_different_epochs_are_detected, begin, end),
        cmocka_unit_test_setup_teardown(forks_without_new_certificates_are_detected, begin, end),
        cmocka_unit_test_setup_teardown(every_node_of_a_branch_detects_the_fork, begin, end),
        cmocka_unit_test_setup_teardown(forks_are_detected_far_behind, begin, end),
        cmocka_unit_test_setup_teardown(votes_on_another_end_halt_the_node, begin, end),
        cmocka_unit_test_setup_teardown(other_commits_halt_the_node, begin, end),
        cmocka_unit_test_setup_teardown(other_votes_and_commits_count_together, begin, end),
        cmocka_unit_test_setup_teardown(a_node_with_another_state_halts, begin, end),
        cmocka_unit_test_setup_teardown(restarted_nodes_vote_once, begin, end),
        cmocka_unit_test_setup_teardown(wrong_certificates_are_refused, begin, end),
        cmocka_unit_test_setup_teardown(late_nodes_get_the_votes_again, begin, end),
        cmocka_unit_test_setup_teardown(certificates_are_requested_from_every_peer, begin, end),
        cmocka_unit_test_setup_teardown(old_gaps_are_closed_while_epochs_are_short, begin, end),
        cmocka_unit_test_setup_teardown(certificates_are_stored_when_the_disk_has_room, begin, end),
        cmocka_unit_test_setup_teardown(requests_are_limited, begin, end),
        cmocka_unit_test_setup_teardown(a_gap_is_skipped_when_no_member_can_fill_it, begin, end),
        cmocka_unit_test_setup_teardown(a_vote_that_failed_is_signed_later, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
