/* SPDX-License-Identifier: Apache-2.0 */
#include "node/peers/log_source.h"

#include "store/log/hole.h"

static enum cr_err next(void *context, struct cr_log_position *position, enum cr_log_kind *kind,
                        uint8_t *buffer, size_t buffer_bytes, size_t *count)
{
    const struct cr_log_source *source = context;
    return cr_log_next(source->log, position, kind, buffer, buffer_bytes, count);
}

static enum cr_err peek(void *context, struct cr_log_position *position, enum cr_log_kind *kind,
                        uint8_t *buffer, size_t buffer_bytes, size_t *count)
{
    const struct cr_log_source *source = context;
    return cr_log_peek(source->log, position, kind, buffer, buffer_bytes, count);
}

static struct cr_log_floor find_floor(void *context)
{
    const struct cr_log_source *source = context;
    return cr_log_floor(source->log);
}

static bool skip(void *context, struct cr_log_position *position)
{
    struct cr_log_source *source = context;
    struct cr_store_failure ignored; /* the caller reports the failed read */
    struct cr_log_hole hole;
    if (cr_log_find_hole(source->log, position, &hole, &ignored) != CR_OK) return false;
    if (source->first_skipped == 0) source->first_skipped = hole.first.sequence;
    source->last_skipped = hole.next.sequence - 1;
    *position = hole.next;
    return true;
}

static enum cr_err begin(void *context)
{
    const struct cr_log_source *source = context;
    return cr_state_reader_begin(source->reader);
}

static enum cr_err end(void *context)
{
    const struct cr_log_source *source = context;
    return cr_state_reader_end(source->reader);
}

static bool find_commit(void *context, uint64_t index, struct cr_commit_place *out)
{
    const struct cr_log_source *source = context;
    struct cr_commit_row row;
    if (!cr_state_reader_commit(source->reader, index, &row)) return false;
    *out = (struct cr_commit_place){
        .position = row.position, .digest = row.digest, .effects_digest = row.effects_digest};
    return true;
}

static bool find_vertex(void *context, const struct cr_hash *digest, struct cr_log_position *out)
{
    const struct cr_log_source *source = context;
    return cr_state_reader_vertex(source->reader, digest, out);
}

static const struct cr_state *state(void *context)
{
    const struct cr_log_source *source = context;
    return cr_state_reader_state(source->reader);
}

struct cr_log_reader cr_log_source_reader(struct cr_log_source *source)
{
    return (struct cr_log_reader){.context = source,
                                  .next = next,
                                  .peek = peek,
                                  .floor = source->log ? find_floor : NULL,
                                  .skip = source->skips_holes ? skip : NULL,
                                  .begin = begin,
                                  .end = end,
                                  .find_commit = find_commit,
                                  .find_vertex = find_vertex,
                                  .state = state};
}
