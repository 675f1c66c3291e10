/* SPDX-License-Identifier: Apache-2.0 */
/* record.h: what a node has said about one barred author, as the bytes that it keeps on disk
 * (docs/spec/files.md, "Bars"). Each part has a fixed place and a checksum, so a write that is torn
 * spoils only what was not sent yet. */
#ifndef CR_CORE_BAR_RECORD_H
#define CR_CORE_BAR_RECORD_H

#include "wire/bar_message.h"

enum {
    CR_BAR_RECORD_NAME_BYTES = 24, /* at its beginning: enough for cr_bar_record_name */
    CR_BAR_RECORD_BYTES_MAX = 5 * 512 * 1024,
};

/* Which bar a record is about. */
struct cr_bar_name {
    uint64_t epoch;
    uint32_t author, validators_count;
};

struct cr_bar_record {
    struct cr_hash genesis_id;
    struct cr_bar_name name;
    uint8_t *bytes;                  /* [cr_bar_record_bytes], borrowed */
    size_t changed_from, changed_to; /* the bytes that are yet to be written */
};

size_t cr_bar_record_bytes(uint32_t validators_count);
/* False: these bytes begin no record of a known version. */
bool cr_bar_record_name(const uint8_t *bytes, struct cr_bar_name *out);

/* Each `get` returns NULL or false if that part was never put, or is damaged. */
void cr_bar_record_put_proof(struct cr_bar_record *record, const uint8_t *proof, size_t count);
const uint8_t *cr_bar_record_get_proof(const struct cr_bar_record *record, size_t *count);

/* `broadcast`: a sender's seat, or for the author validators_count + round % CR_BAR_ROUNDS. */
void cr_bar_record_put_vote(struct cr_bar_record *record, uint32_t broadcast,
                            const struct cr_bar_vote *vote);
bool cr_bar_record_get_vote(const struct cr_bar_record *record, uint32_t broadcast,
                            enum cr_bar_step step, struct cr_bar_vote *out);

/* The hash in our echo is the checksum of a list. */
const uint8_t *cr_bar_record_put_list(struct cr_bar_record *record, uint32_t sender,
                                      const uint8_t *list);
const uint8_t *cr_bar_record_get_list(const struct cr_bar_record *record, uint32_t sender,
                                      const struct cr_hash *hash);

#endif
