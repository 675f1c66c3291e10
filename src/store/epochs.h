/* SPDX-License-Identifier: Apache-2.0 */
/* epochs.h: the certificates of epochs, the cosigner keys of their validators, and what our key has
 * signed about an epoch's end.
 *
 * `epochs` in the data folder, appended to, and synced after each record:
 *   "CEC1" | bytes u32 | epoch u64 | check u64 | check of the head u64
 *          | certificate (wire/epoch_cert.h)
 *   "CEX1" | the same: a certificate with one vote, for another end of the epoch than ours or by
 *            a validator that has voted for both; evidence, for cr_epochs_survey
 *   "CEK1" | the same, with seat u16 | source u16 | 0 u32 in place of the epoch, and an endorsement
 *            (receipt/note.h)
 * `epoch` beside the key, synced before a vote is sent, replaced as a whole:
 *   "CRETOEPV" | epoch u64 | origin[32] | check u64
 * check: the first 8 bytes of the BLAKE3 of the record's other bytes, except the check of the
 * head, which covers the 24 bytes before it. */
#ifndef CR_STORE_EPOCHS_H
#define CR_STORE_EPOCHS_H

#include "receipt/note.h"
#include "store/log/log.h"
#include "wire/epoch_cert.h"

struct cr_epochs;

/* Truncates a torn record at the end; skips damaged ones before it. CR_ERR_IO, CR_ERR_CORRUPT
 * (the vote), CR_ERR_FULL. */
CR_MUST_CHECK enum cr_err cr_epochs_open(const char *certs_path, const char *vote_path,
                                         struct cr_epochs **out, struct cr_store_failure *failure);
/* The epoch of the last vote; 0: none. Fails if cr_epochs_open would, and changes nothing. */
CR_MUST_CHECK enum cr_err cr_epochs_read_vote(const char *vote_path, uint64_t *epoch,
                                              struct cr_store_failure *failure);
void cr_epochs_close(struct cr_epochs *epochs); /* NULL is allowed */

/* Whether our key may sign this origin of an epoch: nothing else was signed for it or for a later
 * one. The vote is durable before this returns true. Main loop only. */
bool cr_epochs_may_sign(struct cr_epochs *epochs, uint64_t epoch, const struct cr_hash *origin);
/* The same for a node that does not run. CR_ERR_EXISTS, without a text: it may not. */
CR_MUST_CHECK enum cr_err cr_epochs_record_vote(const char *vote_path, uint64_t epoch,
                                                const struct cr_hash *origin,
                                                struct cr_store_failure *failure);
/* Why cr_epochs_may_sign has just returned false; it reads errno. CR_ERR_EXISTS as above. */
enum cr_err cr_epochs_explain_refusal(const struct cr_epochs *epochs, uint64_t epoch,
                                      struct cr_store_failure *failure);
/* These take the space for the first vote, if the disk has it. Later votes need none. */
void cr_epochs_reserve_vote(struct cr_epochs *epochs); /* main loop only */
void cr_epochs_reserve_vote_at(const char *vote_path);

/* Any thread. `out` holds CR_EPOCH_CERT_BYTES_MAX; returns the count of bytes, 0: not here. */
size_t cr_epochs_get(struct cr_epochs *epochs, uint64_t epoch, uint8_t *out);
bool cr_epochs_has(struct cr_epochs *epochs, uint64_t epoch);
uint64_t cr_epochs_latest(struct cr_epochs *epochs, uint64_t epoch_max); /* that it has; 0: none */
uint64_t cr_epochs_next(struct cr_epochs *epochs, uint64_t epoch);       /* that it has; 0: none */
/* The result of the last write of a certificate, a key or a kept vote. */
enum cr_err cr_epochs_last_append(struct cr_epochs *epochs, struct cr_store_failure *failure);
/* Main loop only. False: the disk or memory has failed; the certificate can be fetched again. */
bool cr_epochs_put(struct cr_epochs *epochs, uint64_t epoch, const uint8_t *bytes, size_t count);
/* Keeps a vote as evidence. Main loop only; false as above. */
bool cr_epochs_keep(struct cr_epochs *epochs, uint64_t epoch, const uint8_t *bytes, size_t count);

/* One thread, which may be another one than the main loop. Spares later starts the reading of some
 * more records. False: there is nothing to do now. */
bool cr_epochs_note_places(struct cr_epochs *epochs);

struct cr_kept_key {
    uint32_t seat;
    uint32_t source; /* the peer that has sent it */
    struct cr_endorsement endorsement;
};
/* Any thread. Keys are numbered from 0, as they were stored. False: the record is damaged. */
uint32_t cr_epochs_keys_count(struct cr_epochs *epochs);
uint32_t cr_epochs_key_seat(struct cr_epochs *epochs, uint32_t number);
bool cr_epochs_get_key(struct cr_epochs *epochs, uint32_t number, struct cr_kept_key *out);
/* One thread, which may be another one than the main loop. It waits until the key is durable. */
bool cr_epochs_put_key(struct cr_epochs *epochs, const struct cr_kept_key *key);

/* Reads a file of certificates that may be damaged, of a node that may be running, and changes
 * nothing. The contents are not trusted: the caller must verify signatures. A missing file
 * counts as empty. CR_ERR_IO, CR_ERR_FULL. */
struct cr_epochs_survey {
    uint64_t records; /* whole ones: certificates, keys, and votes that were kept */
    uint64_t damaged_bytes;
};
/* False ends the survey. The certificate is valid during the call. */
typedef bool cr_epochs_visit(void *context, const struct cr_epoch_cert *cert);
CR_MUST_CHECK enum cr_err cr_epochs_survey(const char *path, cr_epochs_visit *visit, void *context,
                                           struct cr_epochs_survey *out,
                                           struct cr_store_failure *failure);

#endif
