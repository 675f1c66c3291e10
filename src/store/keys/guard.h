/* SPDX-License-Identifier: Apache-2.0 */
/* guard.h: the record of what this validator's key has signed last, kept beside the key and not
 * with the data, so that a lost or restored data folder cannot make it sign a round twice.
 *
 * The file has two 4 KiB slots, written in turn: {magic, version, counter, epoch, round, log
 * sequence, file, vertex digest, owner (the account of the key), checksum}. The valid slot with
 * the greater counter counts; one torn slot is normal, two bad slots are CR_ERR_CORRUPT. The file
 * is preallocated, appears under its name only when it is whole, is never replaced, and is locked
 * while open.
 * Each record names the file that it was written to (inode and time of birth). A record in another
 * file was copied there: its age is unknown. Nor is anything known when there was no file.
 * The guard is written after the log that holds the vertex is synced, and before the next vertex of
 * ours is sent. So it is at most one vertex behind what peers may have seen, and that vertex is
 * of the next round (docs/spec/storage.md, Order of writes).
 *
 * Thread rule: one thread. A failed write is final: every later one returns its error.
 */
#ifndef CR_STORE_KEYS_GUARD_H
#define CR_STORE_KEYS_GUARD_H

#include "store/log/log.h"
#include "wire/guard_record.h"

struct cr_guard;

/* Makes `path` for a key that was made just now and has signed nothing. CR_ERR_EXISTS: the file
 * exists and is left unchanged. */
CR_MUST_CHECK enum cr_err cr_guard_make(const char *path, const struct cr_hash *owner,
                                        struct cr_store_failure *failure);
/* Opens or creates `path` (mode 0600). *found tells whether the file existed. CR_ERR_BUSY: another
 * process uses this key. CR_ERR_MISMATCH: it guards another key. CR_ERR_VERSION: written by a newer
 * program; then nothing is changed. */
CR_MUST_CHECK enum cr_err cr_guard_open(const char *path, const struct cr_hash *owner,
                                        struct cr_guard **out, struct cr_guard_record *record,
                                        bool *found, struct cr_store_failure *failure);
/* Records that the key has signed more than this guard knows. The mark is durable on CR_OK and
 * stays until the next cr_guard_write. */
CR_MUST_CHECK enum cr_err cr_guard_mark_lost(struct cr_guard *guard,
                                             struct cr_store_failure *failure);
/* Call it when the log that the last record refers to was moved away and a new log begins. What was
 * signed stays known, unless a slot is damaged: then the guard is marked as lost. */
CR_MUST_CHECK enum cr_err cr_guard_forget_log(struct cr_guard *guard,
                                              struct cr_store_failure *failure);
/* Accepts a copied guard: the operator vouches that it is the newest copy and that the original
 * will never be used again. CR_ERR_NOT_FOUND: it is not a copy but replaces a missing guard. */
CR_MUST_CHECK enum cr_err cr_guard_adopt(struct cr_guard *guard, struct cr_store_failure *failure);
/* The same for the record of another guard of this key. CR_ERR_EXISTS: `guard` has a later one.
 * CR_ERR_CORRUPT: a slot of `other` is damaged. */
CR_MUST_CHECK enum cr_err cr_guard_adopt_from(struct cr_guard *guard, const struct cr_guard *other,
                                              struct cr_store_failure *failure);
/* The same for a record that was found in `source`. Its log sequence may be of another log, and is
 * left out. */
CR_MUST_CHECK enum cr_err cr_guard_adopt_record(struct cr_guard *guard,
                                                const struct cr_guard_record *record,
                                                const char *source,
                                                struct cr_store_failure *failure);
/* CR_ERR_EXISTS: `guard` has a later record than the one that was found in `source`. */
CR_MUST_CHECK enum cr_err cr_guard_check_newest(const struct cr_guard *guard,
                                                const struct cr_guard_record *record,
                                                const char *source,
                                                struct cr_store_failure *failure);
/* Durable when it returns CR_OK. Clears the lost mark, so the caller must know that nothing above
 * this record was signed. (epoch, round) never decreases; the same round with another vertex is a
 * bug in the caller. */
CR_MUST_CHECK enum cr_err cr_guard_write(struct cr_guard *guard,
                                         const struct cr_guard_record *record,
                                         struct cr_store_failure *failure);
struct cr_guard_record cr_guard_last(const struct cr_guard *guard);
/* Whether `record` may be written after its vertex is sent: true if the guard names a vertex of the
 * same epoch, at most one round earlier. Recovery allows for one round beyond the guard. In any
 * other case that round would not be enough, or would already have been counted. */
bool cr_guard_may_follow(const struct cr_guard *guard, const struct cr_guard_record *record);
/* Whether a slot of this file is bad. One that is being written may look so. From any thread. */
bool cr_guard_is_damaged(const struct cr_files *io, int fd);
void cr_guard_close(struct cr_guard *guard); /* NULL is allowed */

#endif
