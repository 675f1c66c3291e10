/* SPDX-License-Identifier: Apache-2.0 */
/* batch.h: the format of the files of the state (docs/spec/state.md): a header, then batches of
 * records, one or more for each execution. The checksum of a batch covers that of the batch before
 * it, so old bytes past the end are never mistaken for the next batch. Pure. Internal to store/. */
#ifndef CR_STORE_BATCH_H
#define CR_STORE_BATCH_H

#include "crypto/hash.h"

enum {
    CR_BATCH_VERSION = 1,
    CR_BATCH_CHECK_BYTES = 16,
    CR_BATCH_FILE_HEADER_BYTES = 64,
    CR_BATCH_HEADER_BYTES = 32,
    CR_BATCH_RECORD_HEADER_BYTES = 8,
    CR_BATCH_RECORD_BYTES_MAX = 16 * 1024,
    CR_BATCH_FILE_BYTES = 64 * 1024 * 1024,
};

/* ---- records ---- */

enum cr_batch_kind {
    CR_BATCH_ENTRY = 1, /* entry key; the entry */
    CR_BATCH_ERASED,    /* entry key */
    CR_BATCH_EXPIRY,    /* entry key; the commit u64 after which it is erased */
    CR_BATCH_ROW,       /* table u8 and key; the row of the history */
    CR_BATCH_HEAD,      /* the head of the execution */
    CR_BATCH_KINDS,
};

struct cr_batch_record {
    enum cr_batch_kind kind;
    uint32_t key_bytes, value_bytes;
    const uint8_t *key, *value;
    bool replaces; /* of an entry, also an erased one: its key was in the state; false: not known */
};

/* Size of a record with its padding. */
static inline uint32_t cr_batch_record_bytes(uint32_t key_bytes, uint32_t value_bytes)
{
    return (CR_BATCH_RECORD_HEADER_BYTES + key_bytes + value_bytes + 7) & ~7u;
}
void cr_batch_record_write(const struct cr_batch_record *record, uint8_t *out);
/* A view of the record at `bytes`. Returns its size; 0: it is not valid. */
uint32_t cr_batch_record_read(const uint8_t *bytes, size_t count, struct cr_batch_record *out);

/* ---- the chain of batches ---- */

struct cr_batch_chain {
    struct cr_hasher hasher;              /* has absorbed the genesis id */
    uint8_t newest[CR_BATCH_CHECK_BYTES]; /* the check of the newest batch; zeros: there is none */
};

struct cr_batch_header {
    uint32_t bytes;  /* of the batch, with this header */
    bool last;       /* the last batch of its execution */
    uint64_t commit; /* the last commit of the execution */
};

struct cr_batch_chain cr_batch_chain_begin(const struct cr_hash *genesis_id);
/* Writes the header in front of the records, and appends the batch to the chain. */
void cr_batch_seal(struct cr_batch_chain *chain, const struct cr_batch_header *header,
                   uint8_t *batch);
/* False: `bytes` is not the next batch of the chain. */
bool cr_batch_open(struct cr_batch_chain *chain, const uint8_t *bytes, size_t count,
                   struct cr_batch_header *out);

/* ---- the header of a file ---- */

enum cr_batch_file_form {
    CR_BATCH_FILE_VALID = 1,
    CR_BATCH_FILE_NEWER, /* of a later format */
    CR_BATCH_FILE_OTHER, /* of another genesis */
    CR_BATCH_FILE_BAD,
};

void cr_batch_file_write(const struct cr_hash *genesis_id, uint32_t number,
                         uint8_t out[CR_BATCH_FILE_HEADER_BYTES]);
enum cr_batch_file_form cr_batch_file_read(const struct cr_hash *genesis_id, uint32_t number,
                                           const uint8_t bytes[CR_BATCH_FILE_HEADER_BYTES]);

#endif
