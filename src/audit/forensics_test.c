/* SPDX-License-Identifier: Apache-2.0 */
/* Set up: real keys, logs and files of epoch votes of four validators. Two of them sign two
 * vertices for one round, or two ends of one epoch. Must hold: exactly these two are named. */
#include "audit/forensics.h"

#include "crypto/keys.h"
#include "crypto/verifier.h"
#include "ledger/epochs/validators.h"
#include "store/testing.h"
#include "verify/verify.h"
#include "wire/commit_record.h"
#include "wire/tx.h"

enum { N = 4, ADDED = 4, ROUNDS = 6, FORK = 3, NOBODY = 1000 };

static struct cr_genesis genesis;
static struct cr_roster roster;
static struct cr_secret_key *keys[N + 1]; /* the last key is the added validator's */
static struct cr_epoch_proof proof;
static struct cr_finding finding;
static struct cr_store_failure failure;
static struct {
    uint8_t bytes[2 * CR_EVIDENCE_BYTES_MAX];
    uint32_t count;
} payload; /* of the next vertex: one transaction, or none */

static int setup(void **state)
{
    (void)state;
    cr_verifier_use(cr_verifier_start(NULL));
    memset(&genesis, 0, sizeof genesis);
    genesis.id = (struct cr_hash){{4, 5, 6}};
    genesis.validators_count = N;
    for (uint32_t i = 0; i <= N; i++) {
        const uint8_t seed[32] = {(uint8_t)(i + 1)};
        if (keys[i] == NULL)
            assert_int_equal(cr_secret_key_from_seed(CR_ALG_MLDSA65, seed, &keys[i]), CR_OK);
        if (i == N) break;
        cr_secret_key_public(keys[i], &genesis.validators[i].consensus_key);
        genesis.validators[i].stake = 10;
    }
    assert_true(cr_roster_init(&roster, &genesis));
    test_root_make();
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    cr_finding_free(&finding);
    cr_roster_deinit(&roster);
    remove_tree(test_root);
    return 0;
}

/* Appends variant `copy` of an author's vertex, signed by `signer` or left unsigned. */
static struct cr_ref append_vertex(struct cr_log *log, uint32_t round, uint32_t author,
                                   uint32_t copy, uint32_t signer)
{
    static struct cr_header header;
    static uint8_t bytes[CR_HEADER_BYTES_MAX + CR_SIG_BYTES_MAX];
    uint8_t signature[CR_SIG_BYTES_MAX], context[CR_VERTEX_CONTEXT_BYTES];
    size_t signature_bytes = cr_alg_sig_bytes(CR_ALG_MLDSA65);
    struct cr_log_position at;
    memset(signature, 0, sizeof signature);
    memset(&header, 0, sizeof header);
    header.epoch = 1;
    header.round = round;
    header.author = author;
    header.validators_count = author < N ? N : N + 1;
    header.timestamp_ms = 1000 * round + copy;
    header.payload_root = cr_hash_of(payload.bytes, payload.count);
    header.payload_bytes = payload.count;
    header.payload_count = payload.count > 0;
    for (uint32_t a = 0; a < N; a++) {
        cr_authors_add(&header.parents, a);
        header.parent_digests[a] = (struct cr_hash){{(uint8_t)round, (uint8_t)a, 1}};
    }
    const size_t head = cr_header_encode(&header, bytes, sizeof bytes);
    const struct cr_hash digest = cr_header_digest(bytes, head);
    cr_vertex_context(&genesis.id, context);
    if (signer != NOBODY) {
        assert_int_equal(cr_sign(keys[signer], context, sizeof context, digest.bytes, CR_HASH_BYTES,
                                 signature, &signature_bytes),
                         CR_OK);
    }
    const size_t count = cr_vertex_encode_head(&header, CR_ALG_MLDSA65, signature, signature_bytes,
                                               bytes, sizeof bytes);
    assert_int_equal(cr_log_append(log, CR_LOG_VERTEX, bytes, count, payload.bytes, payload.count,
                                   &at, &failure),
                     CR_OK);
    payload.count = 0;
    return (struct cr_ref){round, author, digest};
}

static void append_commit(struct cr_log *log, uint64_t index, struct cr_hash *previous,
                          const struct cr_ref *leader)
{
    uint8_t bytes[1024];
    struct cr_log_position at;
    const struct cr_commit commit = {.index = index,
                                     .previous = *previous,
                                     .epoch = 1,
                                     .row = CR_ROW_CLASSIC,
                                     .leader_round = leader->round,
                                     .leaders_count = 1,
                                     .leaders = leader,
                                     .vertices_count = 1,
                                     .vertices = leader};
    const struct cr_commit_record record = {.scan = {.sequence = 1}};
    const size_t count = cr_commit_record_encode(&record, &commit, bytes, sizeof bytes);
    assert_int_equal(cr_log_append(log, CR_LOG_COMMIT, bytes, count, NULL, 0, &at, &failure),
                     CR_OK);
    *previous = cr_commit_digest(&commit);
}

/* Writes a log in which the authors in the bit mask `liars` use variant `copy` in round FORK. */
static void write_log(const char *name, uint32_t copy, uint32_t liars, uint32_t rounds)
{
    struct cr_log *log;
    struct cr_hash previous = {{0}};
    assert_int_equal(cr_log_open(path_of(name).text, &genesis.id, 0, &log, &failure), CR_OK);
    for (uint32_t round = 1; round <= rounds; round++) {
        struct cr_ref refs[N];
        for (uint32_t a = 0; a < N; a++) {
            const bool lies = round == FORK && ((liars >> a) & 1);
            refs[a] = append_vertex(log, round, a, lies ? copy : 0, a);
        }
        append_commit(log, round, &previous, &refs[1]);
    }
    assert_int_equal(cr_log_sync(log, &failure), CR_OK);
    cr_log_close(log);
}

static enum cr_err compare(void)
{
    const struct test_path a = path_of("a"), b = path_of("b");
    const struct test_path a_epochs = path_of("a-epochs"), b_epochs = path_of("b-epochs");
    const struct cr_forensics_node nodes[2] = {{a.text, a_epochs.text}, {b.text, b_epochs.text}};
    cr_finding_free(&finding);
    return cr_forensics(&roster, nodes, &finding, &failure);
}

static void all_equivocators_are_named(void **state)
{
    (void)state;
    write_log("a", 1, 0x6, ROUNDS);
    write_log("b", 2, 0x6, ROUNDS + 2);
    assert_int_equal(compare(), CR_OK);
    assert_int_equal(finding.conflict, FORK);
    assert_int_equal(finding.common, FORK - 1);
    assert_int_equal(finding.tips[0], ROUNDS);
    assert_int_equal(finding.tips[1], ROUNDS + 2);
    assert_int_equal(finding.culprits_count, 2);
    assert_int_equal(finding.guilty_stake, 20);
    assert_int_equal(finding.total_stake, 40);
    assert_int_equal(finding.unverified, 0);
    for (uint32_t i = 0; i < 2; i++) {
        struct cr_culprit *culprit = &finding.culprits[i];
        struct cr_culprit again;
        assert_int_equal(culprit->author, i + 1);
        assert_int_equal(culprit->round, FORK);
        assert_true(
            cr_forensics_verify(&roster, culprit->evidence, culprit->evidence_bytes, &again));
        assert_int_equal(again.author, i + 1);
        culprit->evidence[culprit->evidence_bytes - 1] ^= 1; /* of the second signature */
        assert_false(
            cr_forensics_verify(&roster, culprit->evidence, culprit->evidence_bytes, &again));
    }
}

static void equal_logs_accuse_nobody(void **state)
{
    (void)state;
    write_log("a", 1, 0x6, ROUNDS);
    write_log("b", 1, 0x6, ROUNDS - 1); /* the same vertices with other signatures */
    assert_int_equal(compare(), CR_OK);
    assert_int_equal(finding.conflict, 0);
    assert_int_equal(finding.common, ROUNDS - 1);
    assert_int_equal(finding.culprits_count, 0);
    assert_int_equal(finding.unverified, 0);
    assert_int_equal(finding.vertices, N * ROUNDS);
}

static void sign_vote(const struct cr_hash *origin, uint32_t seat, uint32_t signer, uint8_t *out)
{
    uint8_t signature[CR_SIG_BYTES_MAX];
    size_t count;
    assert_int_equal(cr_sign(keys[signer], (const uint8_t *)CR_EPOCH_CONTEXT,
                             CR_EPOCH_CONTEXT_BYTES, origin->bytes, CR_HASH_BYTES, signature,
                             &count),
                     CR_OK);
    cr_store_le(out, seat, 2);
    memcpy(out + 2, signature, CR_MLDSA65_SIG_BYTES);
}

/* The certificate of epoch 2, in which the added validator has as much stake as the others; signed
 * by three of four. */
static void prove_epoch_2(void)
{
    struct cr_genesis_validator table[N + 1];
    static uint8_t votes[3 * CR_EPOCH_VOTE_BYTES];
    memcpy(table, genesis.validators, N * sizeof table[0]);
    memset(&table[ADDED], 0, sizeof table[0]);
    cr_secret_key_public(keys[ADDED], &table[ADDED].consensus_key);
    memcpy(table[ADDED].name, "added", 6);
    table[ADDED].stake = 10;
    proof = (struct cr_epoch_proof){
        .cert = {.epoch = {.number = 2,
                           .index = 1,
                           .committee = cr_validators_hash(CR_PROTOCOL_1, NULL, table, N + 1)},
                 .votes_count = 3,
                 .votes = votes},
        .count = N + 1};
    proof.added[ADDED] = table[ADDED];
    for (uint32_t seat = 0; seat <= N; seat++)
        proof.stake[seat] = 10;
    const struct cr_hash origin = cr_epoch_origin(&genesis.id, &proof.cert.epoch);
    for (uint32_t i = 0; i < 3; i++) {
        sign_vote(&origin, i, i, votes + (size_t)i * CR_EPOCH_VOTE_BYTES);
    }
    assert_true(cr_roster_add(&roster, &proof));
}

/* Set up: before the fork one author has more pairs than are checked altogether. */
static void many_pairs_of_one_author_hide_no_other(void **state)
{
    (void)state;
    enum { CROWD = 32 * CR_VALIDATORS_MAX + 1 };
    struct cr_log *log;
    assert_int_equal(cr_log_open(path_of("a").text, &genesis.id, 0, &log, &failure), CR_OK);
    for (uint32_t i = 0; i < 2 * CROWD; i++)
        append_vertex(log, 100 + i / 2, 3, i % 2, NOBODY);
    assert_int_equal(cr_log_sync(log, &failure), CR_OK);
    cr_log_close(log);
    write_log("a", 1, 0x6, ROUNDS);
    write_log("b", 2, 0x6, ROUNDS);
    assert_int_equal(compare(), CR_OK);
    assert_int_equal(finding.culprits_count, 2);
    assert_int_equal(finding.guilty_stake, 20);
    assert_true(finding.unverified > 0);
}

static void append_copies(const char *name, uint32_t copy)
{
    struct cr_log *log;
    assert_int_equal(cr_log_open(path_of(name).text, &genesis.id, 0, &log, &failure), CR_OK);
    append_vertex(log, 4, ADDED, copy, ADDED);
    assert_int_equal(cr_log_sync(log, &failure), CR_OK);
    cr_log_close(log);
}

/* Must hold: an added validator is named once a certificate proves its key, with its stake in that
 * epoch. Without a certificate, and with a forged one, no other validator is named instead. */
static void added_validators_are_named_once_a_certificate_proves_them(void **state)
{
    (void)state;
    write_log("a", 1, 0x2, ROUNDS);
    write_log("b", 2, 0x2, ROUNDS);
    append_copies("a", 1);
    append_copies("b", 2);
    assert_int_equal(compare(), CR_OK);
    assert_int_equal(finding.culprits_count, 1);
    assert_int_equal(finding.unverified, 1);
    assert_null(cr_roster_find(&roster, 2, ADDED));
    prove_epoch_2();
    proof.cert.epoch.index++;
    assert_false(cr_roster_add(&roster, &proof));
    assert_int_equal(cr_roster_total(&roster, 1), 40);
    assert_int_equal(cr_roster_total(&roster, 2), 50);
    assert_int_equal(cr_roster_total(&roster, 9), 50);
    assert_true(cr_roster_stake(&roster, 1, ADDED) == 0 &&
                cr_roster_stake(&roster, 2, ADDED) == 10);
    assert_int_equal(compare(), CR_OK);
    assert_int_equal(finding.culprits_count, 2);
    assert_int_equal(finding.unverified, 0);
    assert_int_equal(finding.culprits[1].author, ADDED);
    assert_int_equal(finding.epoch, 1); /* the epoch of the fork, before it had stake */
    assert_int_equal(finding.guilty_stake, 10);
    assert_int_equal(finding.total_stake, 40);
}

/* ---- votes ---- */

/* Writes the votes of `seats` for ending `end` of epoch `number` - 1 to an epochs file, as a
 * certificate or as a single stored vote. With `forged`, seat 0 signs the vote of seat 3. */
static void write_votes(const char *name, uint64_t number, uint8_t end, uint32_t seats, bool forged)
{
    static uint8_t votes[(N + 1) * CR_EPOCH_VOTE_BYTES], bytes[CR_EPOCH_CERT_BYTES_MAX];
    struct cr_epochs *epochs;
    struct cr_epoch_cert cert = {.epoch = {.number = number, .index = 40, .digest = {{end}}},
                                 .votes = votes};
    const struct cr_hash origin = cr_epoch_origin(&genesis.id, &cert.epoch);
    for (uint32_t seat = 0; seat <= N; seat++) {
        if (((seats >> seat) & 1) == 0) continue;
        sign_vote(&origin, seat, seat == 3 && forged ? 0 : seat,
                  votes + (size_t)cert.votes_count++ * CR_EPOCH_VOTE_BYTES);
    }
    assert_int_equal(cr_epochs_open(path_of(name).text, path_of("vote").text, &epochs, &failure),
                     CR_OK);
    struct cr_writer writer = cr_writer_of(bytes, sizeof bytes);
    cr_epoch_cert_write(&writer, &cert);
    if (cert.votes_count == 1)
        assert_true(cr_epochs_keep(epochs, number, bytes, writer.position));
    else
        assert_true(cr_epochs_put(epochs, number, bytes, writer.position));
    cr_epochs_close(epochs);
}

/* Set up: two certificates of one epoch, a vote beside a certificate, two votes for the same end,
 * and missing files. Must hold: validators that voted for two ends are named, with evidence that
 * can be checked with the genesis alone. */
static void voters_for_two_ends_of_an_epoch_are_named(void **state)
{
    (void)state;
    write_log("a", 0, 0, ROUNDS);
    write_log("b", 0, 0, ROUNDS);
    write_votes("a-epochs", 5, 1, 0x7, false);
    assert_int_equal(compare(), CR_OK);
    assert_int_equal(finding.culprits_count, 0);
    write_votes("b-epochs", 5, 1, 0xb, false);
    write_votes("b-epochs", 6, 2, 0x7, false);
    assert_int_equal(compare(), CR_OK);
    assert_int_equal(finding.culprits_count, 0);
    write_votes("b-epochs", 5, 2, 0xe, false);
    write_votes("a-epochs", 6, 3, 0x1, false);
    write_votes("a-epochs", 5, 3, 0x4, false); /* a third ending: still named only once */
    assert_int_equal(compare(), CR_OK);
    assert_int_equal(finding.unverified, 0);
    assert_int_equal(finding.vertices, N * ROUNDS);
    assert_int_equal(finding.culprits_count, 4); /* 0 by epoch 6; 3 by both files of b */
    assert_int_equal(finding.guilty_stake, 40);
    for (uint32_t i = 0; i < finding.culprits_count; i++) {
        struct cr_culprit *culprit = &finding.culprits[i], again;
        assert_int_equal(culprit->author, i);
        assert_int_equal(culprit->conflict, CR_CONFLICT_EPOCH);
        assert_int_equal(culprit->epoch, i == 0 ? 5 : 4);
        assert_int_equal(culprit->evidence_bytes, CR_EPOCH_EVIDENCE_BYTES);
        assert_true(
            cr_forensics_verify(&roster, culprit->evidence, culprit->evidence_bytes, &again));
        assert_int_equal(again.author, i);
        assert_int_equal(again.epoch, culprit->epoch);
        for (size_t at = 4; at < culprit->evidence_bytes; at += 211) {
            culprit->evidence[at] ^= 1;
            assert_false(
                cr_forensics_verify(&roster, culprit->evidence, culprit->evidence_bytes, &again));
            culprit->evidence[at] ^= 1;
        }
        culprit->evidence[culprit->evidence_bytes - 1] ^= 1;
        assert_false(
            cr_forensics_verify(&roster, culprit->evidence, culprit->evidence_bytes, &again));
    }
}

/* Set up: a vote in the name of validator 3, and a vote of an unknown seat, which a certificate
 * proves later. Must hold: a vote without a valid signature accuses nobody. */
static void forged_votes_prove_nothing(void **state)
{
    (void)state;
    write_log("a", 0, 0, ROUNDS);
    write_log("b", 0, 0, ROUNDS);
    write_votes("a-epochs", 5, 1, 0x1f, false);
    write_votes("b-epochs", 5, 2, 0x1a, true);
    assert_int_equal(compare(), CR_OK);
    assert_int_equal(finding.culprits_count, 1);
    assert_int_equal(finding.culprits[0].author, 1);
    assert_int_equal(finding.unverified, 2);
    prove_epoch_2();
    assert_int_equal(compare(), CR_OK);
    assert_int_equal(finding.culprits_count, 2);
    assert_int_equal(finding.culprits[1].author, ADDED);
    assert_int_equal(finding.unverified, 1);
}

/* Set up: a forged log whose vertices have invalid signatures. */
static void forged_vertices_accuse_nobody(void **state)
{
    (void)state;
    struct cr_log *log;
    write_log("a", 1, 0x2, ROUNDS);
    write_log("b", 2, 0x2, ROUNDS);
    assert_int_equal(cr_log_open(path_of("b").text, &genesis.id, 0, &log, &failure), CR_OK);
    append_vertex(log, 4, 3, 7, 0); /* author 3, but signed by validator 0 */
    assert_int_equal(cr_log_sync(log, &failure), CR_OK);
    cr_log_close(log);
    assert_int_equal(compare(), CR_OK);
    assert_int_equal(finding.culprits_count, 1);
    assert_int_equal(finding.culprits[0].author, 1);
    assert_int_equal(finding.unverified, 1);
}

static void append_evidence(struct cr_log *log, uint32_t round, const struct cr_culprit *culprit)
{
    static const uint8_t signature[CR_MLDSA44_SIG_BYTES];
    struct cr_tx_builder builder;
    struct cr_hash id;
    cr_tx_begin(&builder, payload.bytes + 4, sizeof payload.bytes - 4, &(struct cr_tx){0});
    cr_tx_add(&builder, &(struct cr_op){.type = CR_OP_EVIDENCE,
                                        .value = culprit->evidence,
                                        .value_bytes = (uint32_t)culprit->evidence_bytes});
    assert_int_equal(cr_tx_end(&builder, &id), CR_OK);
    const size_t count = cr_tx_sign_with(&builder, CR_ALG_MLDSA44, signature, sizeof signature);
    cr_store_le(payload.bytes, count, 4);
    payload.count = 4 + (uint32_t)count;
    append_vertex(log, round, 0, 0, 0);
}

/* Set up: the logs have no pair. Transactions have forged evidence against validators 1 and 2, and
 * then twice the true one against validator 2. */
static void evidence_in_transactions_counts(void **state)
{
    (void)state;
    struct cr_log *log;
    write_log("a", 1, 0x6, FORK);
    write_log("b", 2, 0x6, FORK);
    assert_int_equal(compare(), CR_OK);
    remove_tree(path_of("b").text);
    assert_int_equal(cr_log_open(path_of("b").text, &genesis.id, 0, &log, &failure), CR_OK);
    for (uint32_t i = 0; i < 4; i++) {
        const struct cr_culprit *culprit = &finding.culprits[i > 0];
        if (i < 3) culprit->evidence[culprit->evidence_bytes - 1] ^= 1;
        append_evidence(log, ROUNDS + i, culprit);
    }
    assert_int_equal(cr_log_sync(log, &failure), CR_OK);
    cr_log_close(log);
    assert_int_equal(compare(), CR_OK);
    assert_int_equal(finding.culprits_count, 1);
    assert_int_equal(finding.culprits[0].author, 2);
    assert_int_equal(finding.guilty_stake, 10);
}

static void folders_without_a_log_are_refused(void **state)
{
    (void)state;
    write_log("a", 1, 0, ROUNDS);
    assert_int_equal(compare(), CR_ERR_NOT_FOUND);
    write_log("b", 1, 0, ROUNDS);
    genesis.id.bytes[0] ^= 1;
    assert_int_equal(compare(), CR_ERR_MISMATCH);
}

/* Two logs begin late, at different commits. */
static void pruned_logs_are_compared(void **state)
{
    const uint64_t late = UINT64_C(1) << 34;
    (void)state;
    for (uint32_t side = 0; side < 2; side++) {
        struct cr_log *log;
        assert_int_equal(
            cr_log_open(path_of(side ? "b" : "a").text, &genesis.id, 0, &log, &failure), CR_OK);
        for (uint32_t round = 1 + side; round <= FORK; round++) {
            const struct cr_ref ref = append_vertex(log, round, 1, round == FORK ? side : 0, 1);
            append_commit(log, late + round, &(struct cr_hash){{1}}, &ref);
        }
        assert_int_equal(cr_log_sync(log, &failure), CR_OK);
        cr_log_close(log);
    }
    assert_int_equal(compare(), CR_OK);
    assert_int_equal(finding.firsts[1], late + 2);
    assert_int_equal(finding.common, late + FORK - 1);
    assert_int_equal(finding.conflict, late + FORK);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(all_equivocators_are_named, setup, teardown),
        cmocka_unit_test_setup_teardown(many_pairs_of_one_author_hide_no_other, setup, teardown),
        cmocka_unit_test_setup_teardown(equal_logs_accuse_nobody, setup, teardown),
        cmocka_unit_test_setup_teardown(added_validators_are_named_once_a_certificate_proves_them,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(voters_for_two_ends_of_an_epoch_are_named, setup, teardown),
        cmocka_unit_test_setup_teardown(forged_votes_prove_nothing, setup, teardown),
        cmocka_unit_test_setup_teardown(forged_vertices_accuse_nobody, setup, teardown),
        cmocka_unit_test_setup_teardown(evidence_in_transactions_counts, setup, teardown),
        cmocka_unit_test_setup_teardown(folders_without_a_log_are_refused, setup, teardown),
        cmocka_unit_test_setup_teardown(pruned_logs_are_compared, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
