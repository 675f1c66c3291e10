/* SPDX-License-Identifier: Apache-2.0 */
/* body.h: frames, and the vertices in them. They are reference-counted, because one frame can be in
 * flight to several nodes and in several logs at the same time, and they never change. */
#ifndef CR_SIM_BODY_H
#define CR_SIM_BODY_H

#include "disk.h"
#include "wire/message.h"

struct cr_frame {
    uint32_t refs;
    uint32_t bytes_count;
    uint32_t arrival; /* where it was last decoded (cr_arrival_look) */
    uint8_t bytes[];
};

struct cr_frame *cr_frame_take(const struct cr_message *message);       /* encoded; one reference */
struct cr_frame *cr_frame_of_bytes(const uint8_t *bytes, size_t count); /* the same */
struct cr_frame *cr_frame_copy(const struct cr_frame *frame);
struct cr_frame *cr_frame_share(struct cr_frame *frame);
void cr_frame_give(struct cr_frame *frame);

/* What a core's body handle stands for. */
struct cr_sim_body {
    uint32_t refs;
    struct cr_frame *frame; /* holds the bytes below */
    const uint8_t *vertex;  /* encoded */
    uint32_t vertex_bytes;
    struct cr_hash digest;
    uint64_t epoch;
    uint32_t round;
    uint32_t author;
    const uint8_t *payload;
    uint32_t payload_bytes;
    uint32_t payload_count;
    bool checked_for_wire; /* cr_check_wire has checked this own vertex */
    struct cr_frame *push; /* the VERTEX frame, made at the first send */
};

struct cr_sim_body *cr_sim_body_take(struct cr_frame *frame, const struct cr_vertex *vertex,
                                     const uint8_t *vertex_bytes, uint32_t vertex_bytes_count);
struct cr_sim_body *cr_sim_body_share(struct cr_sim_body *body);
void cr_sim_body_give(struct cr_sim_body *body);
/* A new reference to the frame that pushes this vertex. */
struct cr_frame *cr_sim_body_push(struct cr_sim_body *body);
/* A vertex that has arrived, decoded and verified once for all receivers, because the result
 * depends on its bytes alone. What depends on the receiver (does it need the vertex, is it new) is
 * checked at each node. */
struct cr_arrival {
    struct cr_frame *frame; /* one reference */
    const uint8_t *bytes;
    uint32_t bytes_count;
    bool decoded;
    bool valid;               /* payload and signature */
    struct cr_sim_body *body; /* one reference; NULL until a receiver takes it */
    struct cr_vertex vertex;
};

enum { CR_ARRIVALS = 256 };

/* `arrivals` has CR_ARRIVALS places, zeroed before the first call. Valid until the next call. */
struct cr_arrival *cr_arrival_look(struct cr_arrival *arrivals, struct cr_frame *frame,
                                   const uint8_t *bytes, uint32_t bytes_count);
/* A reference to its body. All receivers share one, except the author (`checked_for_wire`). */
struct cr_sim_body *cr_arrival_take_body(struct cr_arrival *arrival, uint32_t receiver);

/* The same for the vertex of a body. */
const struct cr_vertex *cr_sim_body_look(struct cr_arrival *arrivals,
                                         const struct cr_sim_body *body);

/* Decodes the vertex of a body. This cannot fail, because it was decoded before. */
void cr_sim_body_decode(const struct cr_sim_body *body, struct cr_vertex *out);

/* The decoded COMMIT record; its arrays are in static memory until the next call. */
const struct cr_commit *cr_sim_disk_record_commit(const struct cr_sim_disk_record *record);
uint64_t cr_sim_disk_record_commit_index(const struct cr_sim_disk_record *record);

/* The simulation's signatures: a keyed BLAKE3 hash of digest and signer, repeated up to the length
 * that the wire format demands. `signer` is an author or an account. */
void cr_stub_sign(const struct cr_hash *digest, const void *signer, size_t signer_bytes,
                  uint8_t *signature, size_t signature_bytes);
bool cr_stub_verify(const struct cr_hash *digest, const void *signer, size_t signer_bytes,
                    const uint8_t *signature, size_t signature_bytes);
/* Whether a vertex has the stub signature of its author. */
bool cr_stub_vertex_is_signed(const struct cr_vertex *vertex);

#endif
