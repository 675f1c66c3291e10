/* SPDX-License-Identifier: Apache-2.0 */
/* source.h: a generated source for the tests of a link and its relayer, and the bundles that the
 * contract takes. */
#ifndef CR_LINK_TESTING_SOURCE_H
#define CR_LINK_TESTING_SOURCE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "crypto/keys.h"
#include "ledger/epochs/validators.h"
#include "ledger/governance/settings.h"
#include "ledger/state_proof.h"
#include "ledger/testing/naive_tree.h"
#include "receipt/receipt.h"
#include "wire/epoch_cert.h"
#include "wire/link_format.h"

#define PERIOD_MS (14 * CR_DAY_MS)
enum { FIRST_EPOCH = 5, DEPTH = 20 };

struct bundle {
    struct cr_writer out;
    uint8_t bytes[CR_LINK_BUNDLE_BYTES_MAX];
};

static struct {
    struct cr_hash genesis_id;
    uint32_t seats;
    struct cr_genesis_validator validators[CR_VALIDATORS_MAX];
    struct cr_secret_key *consensus[CR_VALIDATORS_MAX], *cosigner[CR_VALIDATORS_MAX];
    uint64_t commit;
} source;

/* The test defines it: the time of the next commit of the source. */
static uint64_t source_time_ms(void);

static struct bundle bundle;

/* ---- the source ---- */

static inline void make_key(struct cr_secret_key **key, enum cr_alg alg)
{
    static uint64_t made;
    made++;
    cr_secret_key_free(*key);
    assert_int_equal(cr_secret_key_from_seed(alg, cr_hash_of(&made, sizeof made).bytes, key),
                     CR_OK);
}

static inline void rotate(uint32_t seat)
{
    struct cr_genesis_validator *v = &source.validators[seat];
    make_key(&source.consensus[seat], CR_ALG_MLDSA65);
    make_key(&source.cosigner[seat], CR_ALG_MLDSA44);
    cr_secret_key_public(source.consensus[seat], &v->consensus_key);
    v->transport_key = v->consensus_key;
}

/* The last `members` of the seats have equal stakes. */
static inline void make_source(uint32_t seats, uint32_t members)
{
    source.genesis_id = cr_hash_of("port", 4);
    source.seats = seats;
    source.commit = 1000;
    for (uint32_t seat = 0; seat < seats; seat++) {
        struct cr_genesis_validator *v = &source.validators[seat];
        (void)snprintf(v->name, sizeof v->name, "member-%u", seat);
        (void)snprintf(v->address, sizeof v->address, "member-%u.example:7000", seat);
        v->stake = seat >= seats - members ? 10 : 0;
        rotate(seat);
    }
}

static inline void write_signature(struct cr_writer *out, const struct cr_secret_key *key,
                                   const char *context, const void *message, size_t count)
{
    uint8_t signature[CR_SIG_BYTES_MAX];
    size_t bytes;
    assert_int_equal(
        cr_sign(key, (const uint8_t *)context, strlen(context), message, count, signature, &bytes),
        CR_OK);
    cr_write_bytes(out, signature, bytes);
}

static inline struct cr_writer *begin_bundle(void)
{
    bundle.out = cr_writer_of(bundle.bytes, sizeof bundle.bytes);
    return &bundle.out;
}

static inline void write_summary(struct cr_writer *out, const struct cr_summary *summary)
{
    uint8_t bytes[CR_SUMMARY_BYTES];
    cr_summary_encode(summary, bytes);
    cr_write_bytes(out, bytes, sizeof bytes);
}

static inline struct cr_summary next_summary(void)
{
    return (struct cr_summary){.index = ++source.commit, .timestamp_ms = source_time_ms()};
}

/* ---- certificates ---- */

struct certificate {
    struct cr_epoch epoch;
    struct cr_summary summary;
};

static inline struct certificate begin_epoch(uint64_t number, struct cr_summary summary)
{
    const struct cr_hash settings = {{0}};
    return (struct certificate){
        .epoch = {.number = number,
                  .index = summary.index,
                  .effects_digest = cr_summary_digest(&summary),
                  .committee = cr_validators_hash(CR_PROTOCOL_2, &settings, source.validators,
                                                  source.seats)},
        .summary = summary};
}

/* The last `signers` seats vote. */
static inline void write_certificate(const struct certificate *c, uint32_t signers)
{
    const struct cr_hash origin = cr_epoch_origin(&source.genesis_id, &c->epoch);
    struct cr_writer *out = begin_bundle();
    cr_write_le(out, c->epoch.number, 8);
    cr_write_le(out, c->epoch.index, 8);
    cr_write_hash(out, &c->epoch.digest);
    cr_write_hash(out, &c->epoch.effects_digest);
    cr_write_hash(out, &c->epoch.committee);
    write_summary(out, &c->summary);
    cr_write_le(out, signers, 2);
    for (uint32_t seat = source.seats - signers; seat < source.seats; seat++) {
        cr_write_le(out, seat, 2);
        cr_write_bytes(out, source.validators[seat].consensus_key.bytes, CR_MLDSA65_KEY_BYTES);
        write_signature(out, source.consensus[seat], CR_EPOCH_CONTEXT, &origin, sizeof origin);
    }
}

static inline void add_table(void)
{
    cr_validators_write(&bundle.out, CR_PROTOCOL_2, &(struct cr_hash){{0}}, source.validators,
                        source.seats);
}

static inline void write_endorsement(uint32_t seat, uint64_t era)
{
    struct cr_endorsement e;
    struct cr_public_key key;
    struct cr_writer *out = begin_bundle();
    cr_secret_key_public(source.cosigner[seat], &key);
    cr_store_le(e.era, era, sizeof e.era);
    memcpy(e.key, key.bytes, sizeof e.key);
    memcpy(e.consensus_key, source.validators[seat].consensus_key.bytes, sizeof e.consensus_key);
    const struct cr_hash digest = cr_endorsement_digest(&e, &source.genesis_id);
    cr_write_le(out, seat, 2);
    cr_write_bytes(out, &e, offsetof(struct cr_endorsement, signature));
    write_signature(out, source.consensus[seat], CR_COSIGNER_CONTEXT, &digest, sizeof digest);
}

/* ---- records ---- */

/* One record or absence, in a state whose other entries are only digests. */
struct fact {
    const char *key;
    struct cr_summary summary;
    struct cr_state_value entry, proof;
    uint8_t entry_bytes[CR_ENTRY_BYTES_MAX], proof_bytes[CR_STATE_PROOF_BYTES_MAX];
};

/* `value` NULL: the key is absent. It is valid until the next call. */
static inline struct fact *prove(const char *key, const char *value)
{
    static struct fact f;
    const struct cr_hash name = cr_entry_key(CR_ENTRY_RECORD, (const uint8_t *)key, strlen(key));
    struct cr_hash top = {{0}};
    f = (struct fact){.key = key, .summary = next_summary(), .entry = {f.entry_bytes, 0}};
    if (value != NULL) {
        const struct cr_entry_record record = {.version = source.commit,
                                               .key = (const uint8_t *)key,
                                               .key_bytes = (uint32_t)strlen(key),
                                               .value = (const uint8_t *)value,
                                               .value_bytes = (uint32_t)strlen(value)};
        f.entry.count = cr_entry_encode_record(&record, f.entry_bytes);
        top = naive_entry(&name, f.entry_bytes, f.entry.count).leaf;
    }
    cr_state_proof_head(value ? CR_STATE_PROOF_PRESENT : CR_STATE_PROOF_EMPTY, DEPTH,
                        f.proof_bytes);
    struct cr_writer proof = {f.proof_bytes, sizeof f.proof_bytes, CR_STATE_PROOF_HEAD_BYTES};
    for (uint32_t depth = DEPTH; depth-- > 0;) {
        const struct cr_hash other = cr_hash_of(&depth, sizeof depth);
        cr_write_hash(&proof, &other);
        top = cr_state_key_bit(&name, depth) ? naive_node(&other, &top, false)
                                             : naive_node(&top, &other, false);
    }
    f.proof = (struct cr_state_value){f.proof_bytes, (uint32_t)proof.position};
    f.summary.top = top;
    return &f;
}

/* As a node makes it. */
static inline struct cr_cosignature cosign(const char *name, uint32_t seat,
                                           const struct cr_summary *summary)
{
    const struct cr_tree_head head =
        cr_tree_head_of("port", &source.genesis_id, CR_TREE_OF_STATE, summary);
    uint8_t message[CR_COSIGNED_BYTES_MAX];
    struct cr_cosignature line;
    struct cr_public_key key;
    cr_secret_key_public(source.cosigner[seat], &key);
    cr_cosignature_begin(&line, name, &key, summary->timestamp_ms / 1000);
    struct cr_writer out = cr_writer_of(line.value.signature, sizeof line.value.signature);
    write_signature(&out, source.cosigner[seat], "", message,
                    cr_cosignature_message(&line, &head, message));
    return line;
}

static inline void write_sized(struct cr_writer *out, const void *bytes, size_t count)
{
    cr_write_le(out, count, 2);
    cr_write_bytes(out, bytes, count);
}

/* The last `signers` seats cosign. The record is there `copies` times. */
static inline void write_import(const struct fact *f, uint32_t signers, uint32_t copies)
{
    struct cr_writer *out = begin_bundle();
    write_summary(out, &f->summary);
    cr_write_le(out, signers, 2);
    for (uint32_t seat = source.seats - signers; seat < source.seats; seat++) {
        char name[CR_NOTE_NAME_BYTES];
        cr_cosigner_name("port", source.validators[seat].name, name);
        const struct cr_cosignature line = cosign(name, seat, &f->summary);
        cr_write_le(out, seat, 2);
        cr_write_bytes(out, line.value.signature, sizeof line.value.signature);
    }
    cr_write_le(out, copies, 1);
    for (uint32_t i = 0; i < copies; i++) {
        write_sized(out, f->key, strlen(f->key));
        write_sized(out, f->proof.bytes, f->proof.count);
        write_sized(out, f->entry.bytes, f->entry.count);
    }
}

#endif
