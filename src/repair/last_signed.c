/* SPDX-License-Identifier: Apache-2.0 */
#include "repair/last_signed.h"

#include <stdlib.h>
#include <string.h>

#include "consensus/committee.h"
#include "repair/job.h"
#include "store/log/segment.h"
#include "store/log/survey.h"
#include "wire/vertex.h"

/* The signature tells which seat is ours, so the state is not needed. */
struct search {
    struct cr_vertex vertex;
    uint64_t epoch;
    uint64_t signed_ms; /* of our newest vertex, or else of the last one of the log */
    struct newest {
        struct cr_guard_record record;
        uint64_t signed_ms;
        uint8_t signature[CR_SIG_BYTES_MAX];
    } seats[CR_VALIDATORS_MAX];
};

static bool note_vertex(void *context, enum cr_log_kind kind, const uint8_t *body, size_t bytes)
{
    struct search *search = context;
    const struct cr_vertex *vertex = &search->vertex;
    const struct cr_header *header = &vertex->header;
    if (kind != CR_LOG_VERTEX || cr_vertex_decode(body, bytes, &search->vertex) != CR_OK)
        return true;
    if (header->epoch < search->epoch || header->author >= CR_VALIDATORS_MAX) return true;
    struct newest *seat = &search->seats[header->author];
    search->epoch = header->epoch;
    if (seat->record.epoch == header->epoch && seat->record.round >= header->round) return true;
    seat->record = (struct cr_guard_record){
        .epoch = header->epoch, .round = header->round, .digest = vertex->digest};
    search->signed_ms = seat->signed_ms = header->timestamp_ms;
    memcpy(seat->signature, vertex->signature,
           cr_min(vertex->signature_bytes, sizeof seat->signature));
    return true;
}

static struct cr_guard_record find_own(struct search *search, const struct cr_hash *genesis_id,
                                       const struct cr_public_key *key)
{
    uint8_t context[CR_VERTEX_CONTEXT_BYTES];
    cr_vertex_context(genesis_id, context);
    for (uint32_t i = 0; i < CR_VALIDATORS_MAX; i++) {
        const struct newest *seat = &search->seats[i];
        if (seat->record.epoch == search->epoch &&
            cr_signature_is_valid(key, context, sizeof context, &seat->record.digest,
                                  seat->signature)) {
            search->signed_ms = seat->signed_ms;
            return seat->record;
        }
    }
    return (struct cr_guard_record){.epoch = search->epoch};
}

struct births {
    const char *path;
    uint64_t first_ms; /* 0: the file system does not tell */
};

static bool note_birth(void *context, const char *name)
{
    struct births *births = context;
    struct statx status;
    if (!cr_segment_parse_name(name, &(uint32_t){0})) return true;
    const struct cr_repair_path path = cr_repair_path("%s/%s", births->path, name);
    const bool is_known = statx(AT_FDCWD, path.text, 0, STATX_BTIME, &status) == 0 &&
                          (status.stx_mask & STATX_BTIME) != 0;
    if (!is_known) status.stx_btime = (struct statx_timestamp){0};
    births->first_ms = cr_min(births->first_ms, (uint64_t)status.stx_btime.tv_sec * 1000 +
                                                    status.stx_btime.tv_nsec / 1000000);
    return true;
}

/* If all segments are younger than the vertex, it was first written to another log. */
static enum cr_err check_is_original(const char *path, uint64_t signed_ms,
                                     struct cr_store_failure *failure)
{
    const struct cr_files *io = &cr_files_system;
    struct births births = {.path = path, .first_ms = UINT64_MAX};
    const int folder = cr_files_open(io, CR_NO_FOLDER, path, O_RDONLY | O_DIRECTORY);
    const bool is_listed = folder >= 0 && cr_files_list(io, folder, note_birth, &births);
    if (folder >= 0) cr_files_close(io, folder);
    if (!is_listed) return cr_store_fail_errno(failure, "list", path);
    if (births.first_ms <= signed_ms) return CR_OK;
    return cr_store_fail(failure, CR_ERR_EXISTS,
                         "the log '%s' was copied or fetched again, so the key may have signed "
                         "more; see 'Lost guards' in docs/guides/incidents.md",
                         path);
}

enum cr_err cr_last_signed_find(const char *path, const struct cr_hash *genesis_id,
                                const struct cr_public_key *key, struct cr_guard_record *out,
                                struct cr_store_failure *failure)
{
    struct cr_log_survey survey;
    struct search *search = calloc(1, sizeof *search);
    if (search == NULL) return cr_store_fail(failure, CR_ERR_FULL, "out of memory");
    enum cr_err err = cr_log_survey(path, genesis_id, note_vertex, search, &survey, failure);
    if (err == CR_OK && (survey.damaged > 0 || survey.may_miss_end)) {
        err = cr_store_fail(failure, CR_ERR_CORRUPT,
                            "the log '%s' is damaged, so it cannot tell what the key has signed; "
                            "see 'Lost guards' in docs/guides/incidents.md",
                            path);
    } else if (err == CR_OK && search->epoch == 0) {
        err = cr_store_fail(failure, CR_ERR_NOT_FOUND,
                            "the log '%s' is empty, so it cannot tell what the key has signed; "
                            "see 'Lost guards' in docs/guides/incidents.md",
                            path);
    }
    if (err == CR_OK) {
        const struct cr_guard_record own = find_own(search, genesis_id, key);
        err = check_is_original(path, search->signed_ms, failure);
        if (err == CR_OK) *out = own;
    }
    free(search);
    return err;
}
