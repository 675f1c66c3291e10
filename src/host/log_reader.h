/* SPDX-License-Identifier: Apache-2.0 */
/* log_reader.h: the callbacks with which the host reads the log and the executed state. */
#ifndef CR_HOST_LOG_READER_H
#define CR_HOST_LOG_READER_H

#include "ledger/ledger.h"
#include "wire/log_record.h"

struct cr_commit_place {
    struct cr_log_position position; /* of the COMMIT record */
    struct cr_hash digest, effects_digest;
};

struct cr_log_reader {
    void *context; /* the first argument of every call */

    /* Reads the durable record at *position and moves *position to the next one; on an error it
     * stays. *count: length of the body. CR_ERR_NOT_FOUND: the end of the log. CR_ERR_TOO_BIG: the
     * buffer is too small. */
    enum cr_err (*next)(void *context, struct cr_log_position *position, enum cr_log_kind *kind,
                        uint8_t *buffer, size_t buffer_bytes, size_t *count);
    /* The same, but reads at most the first `buffer_bytes` of the body and does not verify the
     * checksum. */
    enum cr_err (*peek)(void *context, struct cr_log_position *position, enum cr_log_kind *kind,
                        uint8_t *buffer, size_t buffer_bytes, size_t *count);
    struct cr_log_floor (*floor)(void *context); /* NULL: the log is never pruned */
    /* Moves *position, at which `next` has failed, behind that hole. False: there is no hole. NULL:
     * every hole fails a recovery. */
    bool (*skip)(void *context, struct cr_log_position *position);

    /* Opens and closes a snapshot of the executed state. Use the calls below only between a `begin`
     * that returned CR_OK and `end`. If that returns an error, what was not found may exist:
     * CR_ERR_FULL means out of memory, all others a damaged state. */
    enum cr_err (*begin)(void *context);
    CR_MUST_CHECK enum cr_err (*end)(void *context);
    bool (*find_commit)(void *context, uint64_t index, struct cr_commit_place *out);
    /* The position of a vertex. False: no executed commit contains it. */
    bool (*find_vertex)(void *context, const struct cr_hash *digest, struct cr_log_position *out);
    const struct cr_state *(*state)(void *context);
};

static inline struct cr_log_floor cr_log_reader_floor(const struct cr_log_reader *reader)
{
    if (reader->floor) return reader->floor(reader->context);
    return (struct cr_log_floor){.position.sequence = 1};
}

static inline enum cr_err cr_log_reader_read(const struct cr_log_reader *reader,
                                             const struct cr_log_position *position,
                                             enum cr_log_kind *kind, uint8_t *buffer,
                                             size_t buffer_bytes, size_t *count)
{
    struct cr_log_position at = *position;
    return reader->next(reader->context, &at, kind, buffer, buffer_bytes, count);
}

#endif
