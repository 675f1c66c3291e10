/* SPDX-License-Identifier: Apache-2.0 */
#include "wire/epoch_cert.h"

#include <string.h>

static const uint8_t evidence_tag[4] = {'C', 'E', 'V', '2'};

uint32_t cr_epoch_cert_vote(const struct cr_epoch_cert *cert, uint32_t i, const uint8_t **signature)
{
    CR_ASSERT(i < cert->votes_count);
    const uint8_t *vote = cert->votes + (size_t)i * CR_EPOCH_VOTE_BYTES;
    *signature = vote + 2;
    return (uint32_t)cr_load_le(vote, 2);
}

static bool seats_ascend(const struct cr_epoch_cert *cert)
{
    uint32_t least = 0;
    for (uint32_t i = 0; i < cert->votes_count; i++) {
        const uint8_t *signature;
        const uint32_t seat = cr_epoch_cert_vote(cert, i, &signature);
        if (seat < least || seat >= CR_VALIDATORS_MAX) return false;
        least = seat + 1;
    }
    return true;
}

enum cr_err cr_epoch_cert_read(struct cr_reader *reader, struct cr_epoch_cert *out)
{
    struct cr_epoch_cert cert = {.epoch.number = cr_read_le(reader, 8)};
    cert.epoch.index = cr_read_le(reader, 8);
    cert.epoch.digest = cr_read_hash(reader);
    cert.epoch.effects_digest = cr_read_hash(reader);
    cert.epoch.committee = cr_read_hash(reader);
    cert.votes_count = (uint32_t)cr_read_le(reader, 2);
    if (reader->bad) return CR_ERR_TRUNCATED;
    if (cert.epoch.number < 2 || cert.epoch.index < 1) return CR_ERR_MALFORMED;
    if (cert.votes_count > CR_VALIDATORS_MAX) return CR_ERR_TOO_BIG;
    cert.votes = cr_read_bytes(reader, (size_t)cert.votes_count * CR_EPOCH_VOTE_BYTES);
    if (!cert.votes) return CR_ERR_TRUNCATED;
    if (!seats_ascend(&cert)) return CR_ERR_MALFORMED;
    *out = cert;
    return CR_OK;
}

size_t cr_epoch_cert_bytes(const struct cr_epoch_cert *cert)
{
    return CR_EPOCH_CERT_HEAD_BYTES + (size_t)cert->votes_count * CR_EPOCH_VOTE_BYTES;
}

void cr_epoch_cert_write(struct cr_writer *writer, const struct cr_epoch_cert *cert)
{
    CR_ASSERT(cert->epoch.number >= 2 && cert->epoch.index >= 1 && seats_ascend(cert));
    cr_write_le(writer, cert->epoch.number, 8);
    cr_write_le(writer, cert->epoch.index, 8);
    cr_write_hash(writer, &cert->epoch.digest);
    cr_write_hash(writer, &cert->epoch.effects_digest);
    cr_write_hash(writer, &cert->epoch.committee);
    cr_write_le(writer, cert->votes_count, 2);
    cr_write_bytes(writer, cert->votes, (size_t)cert->votes_count * CR_EPOCH_VOTE_BYTES);
}

/* ---- evidence of conflicting epoch votes ---- */

enum { LONE_VOTE_BYTES = CR_EPOCH_CERT_HEAD_BYTES + CR_EPOCH_VOTE_BYTES };

static bool is_lone_vote(const struct cr_epoch_cert *cert, uint32_t *seat)
{
    const uint8_t *signature;
    if (cert->votes_count != 1) return false;
    *seat = cr_epoch_cert_vote(cert, 0, &signature);
    return true;
}

enum cr_err cr_epoch_evidence_decode(const uint8_t *bytes, size_t count,
                                     struct cr_epoch_evidence *out)
{
    struct cr_epoch_evidence evidence;
    uint32_t seats[2];
    if (count < sizeof evidence_tag) return CR_ERR_TRUNCATED;
    if (memcmp(bytes, evidence_tag, sizeof evidence_tag) != 0) return CR_ERR_MALFORMED;
    struct cr_reader reader =
        cr_reader_of(bytes + sizeof evidence_tag, count - sizeof evidence_tag);
    for (uint32_t i = 0; i < 2; i++) {
        const enum cr_err err = cr_epoch_cert_read(&reader, &evidence.votes[i]);
        if (err != CR_OK) return err;
        if (!is_lone_vote(&evidence.votes[i], &seats[i])) return CR_ERR_MALFORMED;
    }
    const uint8_t *first = bytes + sizeof evidence_tag, *second = first + LONE_VOTE_BYTES;
    if (count != CR_EPOCH_EVIDENCE_BYTES || seats[0] != seats[1] ||
        evidence.votes[0].epoch.number != evidence.votes[1].epoch.number)
        return CR_ERR_MALFORMED;
    if (memcmp(first, second, CR_EPOCH_CERT_HEAD_BYTES) >= 0) return CR_ERR_MALFORMED;
    *out = evidence;
    return CR_OK;
}

size_t cr_epoch_evidence_encode(const struct cr_epoch_cert *a, const struct cr_epoch_cert *b,
                                uint8_t out[CR_EPOCH_EVIDENCE_BYTES])
{
    const struct cr_epoch_cert *const both[3] = {a, b, a};
    if (a->votes_count != 1 || b->votes_count != 1) return 0;
    for (uint32_t first = 0; first < 2; first++) {
        struct cr_writer writer = cr_writer_of(out, CR_EPOCH_EVIDENCE_BYTES);
        struct cr_epoch_evidence evidence;
        cr_write_bytes(&writer, evidence_tag, sizeof evidence_tag);
        cr_epoch_cert_write(&writer, both[first]);
        cr_epoch_cert_write(&writer, both[first + 1]);
        if (cr_epoch_evidence_decode(out, writer.position, &evidence) == CR_OK)
            return writer.position;
    }
    return 0;
}
