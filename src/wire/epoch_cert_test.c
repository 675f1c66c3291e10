/* SPDX-License-Identifier: Apache-2.0 */
#include "base/testing/unit.h"

#include "wire/epoch_cert.h"
#include "wire/testing/sample.h"

enum { VOTES = 3 };

static uint8_t votes[CR_VALIDATORS_MAX * CR_EPOCH_VOTE_BYTES];
static uint8_t bytes[CR_EPOCH_CERT_BYTES_MAX + CR_EPOCH_VOTE_BYTES];

static struct cr_epoch_cert sample(uint32_t count)
{
    struct cr_prng prng = cr_prng_stream(4, 5, 6);
    cr_sample_bytes(&prng, votes, sizeof votes);
    for (uint32_t i = 0; i < count; i++)
        cr_store_le(votes + (size_t)i * CR_EPOCH_VOTE_BYTES, count == VOTES ? 5 * i : i, 2);
    return (struct cr_epoch_cert){.epoch = {.number = 9,
                                            .index = 1234,
                                            .digest = cr_sample_hash(&prng),
                                            .effects_digest = cr_sample_hash(&prng),
                                            .committee = cr_sample_hash(&prng)},
                                  .votes_count = count,
                                  .votes = votes};
}

static size_t write(const struct cr_epoch_cert *cert)
{
    struct cr_writer writer = cr_writer_of(bytes, sizeof bytes);
    cr_epoch_cert_write(&writer, cert);
    assert_int_equal(writer.position, cr_epoch_cert_bytes(cert));
    return writer.position;
}

static enum cr_err read(size_t count, struct cr_epoch_cert *out)
{
    struct cr_epoch_cert untouched;
    struct cr_reader reader = cr_reader_of(bytes, count);
    memset(&untouched, 0xa5, sizeof untouched);
    *out = untouched;
    const enum cr_err err = cr_epoch_cert_read(&reader, out);
    if (err != CR_OK) assert_memory_equal(out, &untouched, sizeof untouched);
    return err;
}

/* Goal: certificates with 0, 1, 3 and the maximum number of votes round-trip. */
static void read_gives_what_was_written(void **state)
{
    (void)state;
    static const uint32_t counts[] = {0, 1, VOTES, CR_VALIDATORS_MAX};
    for (uint32_t i = 0; i < CR_COUNT_OF(counts); i++) {
        const struct cr_epoch_cert cert = sample(counts[i]);
        struct cr_epoch_cert got;
        const size_t count = write(&cert);
        assert_int_equal(read(count, &got), CR_OK);
        assert_memory_equal(&got.epoch, &cert.epoch, sizeof got.epoch);
        assert_int_equal(got.votes_count, counts[i]);
        for (uint32_t vote = 0; vote < counts[i]; vote++) {
            const uint8_t *a, *b;
            assert_int_equal(cr_epoch_cert_vote(&got, vote, &a),
                             cr_epoch_cert_vote(&cert, vote, &b));
            assert_memory_equal(a, b, CR_MLDSA65_SIG_BYTES);
        }
    }
}

/* Goal: every truncation is rejected. */
static void truncated(void **state)
{
    (void)state;
    const struct cr_epoch_cert cert = sample(VOTES);
    struct cr_epoch_cert got;
    const size_t count = write(&cert);
    for (size_t cut = 0; cut < count; cut++)
        assert_int_equal(read(cut, &got), CR_ERR_TRUNCATED);
}

/* Goal: duplicate or unordered signers are rejected, so one vote cannot make a quorum. Epoch 1,
 * commit 0 and seats out of range are rejected too. */
static void form(void **state)
{
    (void)state;
    const struct cr_epoch_cert cert = sample(VOTES);
    struct cr_epoch_cert got;
    const size_t count = write(&cert);
    uint8_t *seat = bytes + CR_EPOCH_CERT_HEAD_BYTES;
    for (uint32_t value = 0; value < 7; value++) { /* the second of 0, 5, 10 */
        cr_store_le(seat + CR_EPOCH_VOTE_BYTES, value, 2);
        assert_int_equal(read(count, &got), value > 0 ? CR_OK : CR_ERR_MALFORMED);
    }
    cr_store_le(seat + CR_EPOCH_VOTE_BYTES, 10, 2);
    assert_int_equal(read(count, &got), CR_ERR_MALFORMED);
    cr_store_le(seat + CR_EPOCH_VOTE_BYTES, 11, 2);
    assert_int_equal(read(count, &got), CR_ERR_MALFORMED);
    cr_store_le(seat + CR_EPOCH_VOTE_BYTES, 5, 2);
    cr_store_le(seat + (size_t)2 * CR_EPOCH_VOTE_BYTES, CR_VALIDATORS_MAX - 1, 2);
    assert_int_equal(read(count, &got), CR_OK);
    cr_store_le(seat + (size_t)2 * CR_EPOCH_VOTE_BYTES, CR_VALIDATORS_MAX, 2);
    assert_int_equal(read(count, &got), CR_ERR_MALFORMED);
    write(&cert);
    cr_store_le(bytes, 1, 8);
    assert_int_equal(read(count, &got), CR_ERR_MALFORMED);
    write(&cert);
    cr_store_le(bytes + 8, 0, 8);
    assert_int_equal(read(count, &got), CR_ERR_MALFORMED);
    write(&cert);
    cr_store_le(bytes + CR_EPOCH_CERT_HEAD_BYTES - 2, CR_VALIDATORS_MAX + 1, 2);
    assert_int_equal(read(sizeof bytes, &got), CR_ERR_TOO_BIG);
}

/* ---- evidence of conflicting epoch votes ---- */

static struct cr_epoch_cert lone_vote(uint32_t seat, uint8_t end)
{
    static uint8_t lone[2][CR_EPOCH_VOTE_BYTES];
    uint8_t *vote = lone[end % 2];
    struct cr_epoch_cert cert = sample(1);
    memcpy(vote, votes, CR_EPOCH_VOTE_BYTES);
    cr_store_le(vote, seat, 2);
    cert.epoch.effects_digest.bytes[31] = end;
    cert.votes = vote;
    return cert;
}

/* Goal: two votes of one seat on one epoch are evidence, in one encoding, if and only if they are
 * for different ends. */
static void evidence_of_two_ends(void **state)
{
    (void)state;
    uint8_t there[CR_EPOCH_EVIDENCE_BYTES], back[CR_EPOCH_EVIDENCE_BYTES];
    struct cr_epoch_evidence got;
    const struct cr_epoch_cert a = lone_vote(7, 1), b = lone_vote(7, 2);
    assert_int_equal(cr_epoch_evidence_encode(&a, &b, there), sizeof there);
    assert_int_equal(cr_epoch_evidence_encode(&b, &a, back), sizeof back);
    assert_memory_equal(there, back, sizeof there);
    assert_int_equal(cr_epoch_evidence_decode(there, sizeof there, &got), CR_OK);
    assert_int_equal(got.votes[0].epoch.effects_digest.bytes[31], 1);
    assert_int_equal(got.votes[1].epoch.effects_digest.bytes[31], 2);

    struct cr_epoch_cert other = b;
    other.epoch = a.epoch; /* a second signature of the same content */
    assert_int_equal(cr_epoch_evidence_encode(&a, &other, back), 0);
    other = b;
    other.epoch.number++;
    assert_int_equal(cr_epoch_evidence_encode(&a, &other, back), 0);
    other = lone_vote(8, 2);
    assert_int_equal(cr_epoch_evidence_encode(&a, &other, back), 0);
    other = sample(0);
    assert_int_equal(cr_epoch_evidence_encode(&a, &other, back), 0);
    other = sample(VOTES);
    assert_int_equal(cr_epoch_evidence_encode(&other, &a, back), 0);
}

/* Goal: no other bytes are evidence. Method: every cut; one byte more; each part wrong. */
static void bad_evidence(void **state)
{
    (void)state;
    enum { LONE = CR_EPOCH_CERT_HEAD_BYTES + CR_EPOCH_VOTE_BYTES };
    static uint8_t good[CR_EPOCH_EVIDENCE_BYTES + 1], bad[CR_EPOCH_EVIDENCE_BYTES + 1];
    struct cr_epoch_evidence got;
    const struct cr_epoch_cert a = lone_vote(7, 1), b = lone_vote(7, 2);
    assert_int_equal(cr_epoch_evidence_encode(&a, &b, good), CR_EPOCH_EVIDENCE_BYTES);
    for (size_t cut = 0; cut < CR_EPOCH_EVIDENCE_BYTES; cut++)
        assert_int_not_equal(cr_epoch_evidence_decode(good, cut, &got), CR_OK);
    assert_int_equal(cr_epoch_evidence_decode(good, sizeof good, &got), CR_ERR_MALFORMED);
    for (size_t at = 0; at < CR_EPOCH_EVIDENCE_BYTES; at++) {
        const size_t in = at < 4 ? 0 : (at - 4) % LONE;
        /* Skip the signed fields: any value is valid as long as the two votes stay ordered. */
        if (at >= 4 && in >= 8 && in < CR_EPOCH_CERT_HEAD_BYTES - 2) continue;
        if (at >= 4 && in >= CR_EPOCH_CERT_HEAD_BYTES + 2) continue;
        memcpy(bad, good, sizeof bad);
        bad[at] ^= 1;
        assert_int_not_equal(cr_epoch_evidence_decode(bad, CR_EPOCH_EVIDENCE_BYTES, &got), CR_OK);
    }
    memcpy(bad, good, 4);
    memcpy(bad + 4, good + 4 + LONE, LONE);
    memcpy(bad + 4 + LONE, good + 4, LONE);
    assert_int_equal(cr_epoch_evidence_decode(bad, CR_EPOCH_EVIDENCE_BYTES, &got),
                     CR_ERR_MALFORMED);
    memcpy(bad + 4, good + 4, LONE);
    assert_int_equal(cr_epoch_evidence_decode(bad, CR_EPOCH_EVIDENCE_BYTES, &got),
                     CR_ERR_MALFORMED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(read_gives_what_was_written),
        cmocka_unit_test(truncated),
        cmocka_unit_test(form),
        cmocka_unit_test(evidence_of_two_ends),
        cmocka_unit_test(bad_evidence),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
