/* SPDX-License-Identifier: Apache-2.0 */
#include "store/state/mend.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "os/clock.h"
#include "os/report.h"
#include "store/state/correct.h"
#include "store/state/mend_leaves.h"
#include "store/state/mend_message.h"

/* A page takes a search of all entries, and an entry one of all pages. With more of that in an
 * hour, a new state is the faster way. */
enum { EFFORT_MAX = 1024, EFFORT_OF_PAGE = 16, EFFORT_OF_ENTRY = 1 };
#define HOUR_US (UINT64_C(3600) * 1000 * 1000)

struct cr_state_mender {
    struct cr_state_db *db;
    _Atomic uint64_t mended, failed;
    pthread_mutex_t lock; /* for one repair at a time, and for all that follows */
    struct cr_mend_peers peers;
    uint64_t effort, effort_since_us;
    uint64_t hopeless; /* the place that was not corrected last */
    uint64_t reported; /* the place whose failed repair was logged last */

    /* During a repair. */
    struct cr_tree_view view;
    struct cr_batch_point end; /* of the files of that view */
    uint64_t commit;           /* of that view */
    struct cr_tree_part part;
    const struct cr_found_leaves *found;
    uint64_t place, fetched_bytes;
    uint32_t leaves_count;
    struct cr_tree_page page;
    uint8_t record[CR_BATCH_RECORD_BYTES_MAX];
};

struct cr_state_mender *cr_mender_new(struct cr_state_db *db)
{
    struct cr_state_mender *m = calloc(1, sizeof *m);
    if (m == NULL) return NULL;
    m->db = db;
    pthread_mutex_init(&m->lock, NULL);
    return m;
}

void cr_mender_free(struct cr_state_mender *m)
{
    if (m != NULL) pthread_mutex_destroy(&m->lock);
    free(m);
}

uint64_t cr_mender_count(const struct cr_state_mender *m)
{
    return m->mended;
}

uint64_t cr_mend_damage_count(const struct cr_state_db *db)
{
    return db->mender->mended + db->mender->failed + db->damaged_runs;
}

void cr_mend_use_peers(struct cr_state_db *db, struct cr_mend_peers peers)
{
    pthread_mutex_lock(&db->mender->lock);
    db->mender->peers = peers;
    pthread_mutex_unlock(&db->mender->lock);
}

/* ---- the damaged bytes ---- */

struct file_name {
    char text[24];
};

static struct file_name name_of(uint64_t place, const char *suffix)
{
    struct file_name name;
    (void)snprintf(name.text, sizeof name.text, "%08" PRIu32 "%s", cr_place_file(place), suffix);
    return name;
}

/* What cannot be read is zeros. False: the file does not have that place. */
static bool read_remains(const struct cr_state_mender *m, const char *suffix, void *out)
{
    const struct cr_files *io = m->db->options.io;
    const uint32_t offset = cr_place_offset(m->place), count = cr_place_bytes(m->place);
    const int fd = cr_files_open(io, m->db->folder, name_of(m->place, suffix).text, O_RDONLY);
    if (fd < 0) return false;
    const bool has_place = cr_files_size(io, fd) >= (int64_t)offset + count;
    if (cr_files_read_all(io, fd, out, count, offset) != CR_OK) memset(out, 0, count);
    cr_files_close(io, fd);
    return has_place;
}

static void report(struct cr_state_mender *m, const char *suffix)
{
    m->mended++;
    cr_report(CR_LOG_LEVEL_WARN, "store", "state-repaired",
              "file=%s offset=%" PRIu32 " bytes=%" PRIu32 " fetched_bytes=%" PRIu64
              " text=\"a damaged page or entry was written again; check the disk\"",
              name_of(m->place, suffix).text, cr_place_offset(m->place), cr_place_bytes(m->place),
              m->fetched_bytes);
}

/* A read for a peer does not end the node, so nothing else would say why that peer waits. */
static void report_failure(struct cr_state_mender *m, const char *suffix)
{
    if (m->reported == m->place) return;
    m->reported = m->place;
    m->failed++;
    cr_report(CR_LOG_LEVEL_ERROR, "store", "state-not-repaired",
              "file=%s offset=%" PRIu32 " bytes=%" PRIu32
              " text=\"a page or entry is damaged; if the node does not rebuild its "
              "state, stop it and run 'creto repair'\"",
              name_of(m->place, suffix).text, cr_place_offset(m->place), cr_place_bytes(m->place));
}

/* ---- more than one bit ---- */

/* What another damaged page has looks absent, which only makes a search fail. */
static bool read_sound_page(void *context, uint64_t place, const struct cr_hash *digest,
                            struct cr_tree_page *out)
{
    const struct cr_state_db *db = context;
    return cr_page_files_read(db->pages.files, place, digest, true, out) == CR_OK;
}

struct cr_tree_source cr_mend_sound_pages(struct cr_state_db *db)
{
    return (struct cr_tree_source){.context = db, .read_page = read_sound_page};
}

/* If it returns true, end the reading of the view. */
static bool begin_search(struct cr_state_mender *m, uint32_t effort)
{
    struct cr_state_db *db = m->db;
    if (cr_now_us() - m->effort_since_us > HOUR_US) m->effort = 0;
    if (m->effort == 0) m->effort_since_us = cr_now_us();
    if (m->effort + effort > EFFORT_MAX || atomic_load(&db->condemned)) return false;
    m->effort += effort;
    pthread_mutex_lock(&db->publishing);
    const bool has_view = cr_tree_reader_begin(db->tree, &m->view);
    m->end = db->point;
    m->commit = db->head.index;
    pthread_mutex_unlock(&db->publishing);
    m->view.source = cr_mend_sound_pages(db);
    return has_view;
}

static bool ask(struct cr_state_mender *m, bool (*accepts)(void *argument, struct cr_reader answer))
{
    uint8_t request[CR_MEND_REQUEST_BYTES];
    const uint64_t number = cr_mend_write_request(&m->part, request);
    return m->peers.ask != NULL && m->peers.ask(m->peers.context, number, request, accepts, m);
}

static bool accept_leaves(void *argument, struct cr_reader answer)
{
    struct cr_state_mender *m = argument;
    struct cr_tree_leaf *leaves = m->page.leaves + m->leaves_count;
    const uint32_t count =
        cr_mend_read_leaves(answer, &m->part, leaves, CR_TREE_PAGE_LEAVES_MAX - m->leaves_count);
    m->fetched_bytes += answer.count - answer.position;
    for (uint32_t i = 0; i < count; i++)
        if (!cr_found_leaves_complete(m->found, &leaves[i])) return false;
    m->leaves_count += count;
    return count > 0;
}

static bool add_part(struct cr_state_mender *m, const struct cr_tree_part *part)
{
    const uint32_t count = cr_found_leaves_of_part(m->found, part, m->page.leaves + m->leaves_count,
                                                   CR_TREE_PAGE_LEAVES_MAX - m->leaves_count);
    m->part = *part;
    m->leaves_count += count;
    return count > 0 || ask(m, accept_leaves);
}

static bool remake_page(struct cr_state_mender *m, const struct cr_hash *digest)
{
    if (!begin_search(m, EFFORT_OF_PAGE)) return false;
    const struct cr_tree_page_parts lost = cr_tree_find_page(&m->view, m->place);
    struct cr_found_leaves *found =
        lost.count > 0 ? cr_found_leaves_search(m->db, &lost, m->end, m->commit) : NULL;
    bool is_good = found != NULL;
    m->found = found;
    m->leaves_count = 0;
    for (uint32_t i = 0; is_good && i < lost.count; i++)
        is_good = add_part(m, &lost.parts[i]);
    free(found);
    cr_tree_reader_end(m->db->tree, &m->view);
    return is_good && cr_tree_complete_page(&m->page, m->leaves_count, lost.depth, digest) &&
           cr_tree_page_bytes(&m->page) == cr_place_bytes(m->place);
}

static bool accept_entry(void *argument, struct cr_reader answer)
{
    struct cr_state_mender *m = argument;
    m->fetched_bytes += answer.count - answer.position;
    return cr_mend_read_entry(answer, &m->part, m->record, cr_place_bytes(m->place));
}

static bool fetch_entry(struct cr_state_mender *m, const struct cr_hash *digest)
{
    enum { REPLACES_AT = 1 };
    if (m->peers.ask == NULL || !begin_search(m, EFFORT_OF_ENTRY)) return false;
    const uint8_t replaces = m->record[REPLACES_AT] == 1; /* so that the check of its batch holds */
    const uint64_t guess = cr_tree_prefix_of(m->record + CR_BATCH_RECORD_HEADER_BYTES);
    const bool is_known = cr_tree_find_leaf(&m->view, digest, guess, &m->part);
    cr_tree_reader_end(m->db->tree, &m->view);
    if (!is_known || !ask(m, accept_entry)) return false;
    m->record[REPLACES_AT] = replaces;
    return true;
}

/* ---- one repair. Another thread may have done it while this one has waited for the lock ---- */

static bool mend_page(struct cr_state_mender *m, const struct cr_hash *digest)
{
    struct cr_page_files *files = m->db->pages.files;
    const uint32_t count = cr_place_bytes(m->place);
    if (count > sizeof m->page || !read_remains(m, CR_STATE_PAGES, &m->page)) return false;
    if (cr_tree_page_is_intact(&m->page, count, digest)) return true;
    const bool is_corrected = m->place != m->hopeless && cr_correct_page(&m->page, count, digest);
    if (!is_corrected) m->hopeless = m->place;
    if (!is_corrected && !remake_page(m, digest)) return false;
    if (!cr_page_files_rewrite(files, m->place, &m->page)) return false;
    report(m, CR_STATE_PAGES);
    return true;
}

static bool mend_entry(struct cr_state_mender *m, const struct cr_hash *digest)
{
    const uint32_t count = cr_place_bytes(m->place);
    if (cr_hash_is_zero(digest) || !read_remains(m, ".dat", m->record)) return false;
    if (cr_record_is_entry(m->record, count, digest->bytes)) return true;
    const bool is_corrected =
        m->place != m->hopeless && cr_correct_entry(m->record, count, digest->bytes);
    if (!is_corrected) m->hopeless = m->place;
    if (!is_corrected && !fetch_entry(m, digest)) return false;
    if (!cr_batch_files_rewrite(m->db->files, m->place, m->record)) return false;
    report(m, ".dat");
    return true;
}

static bool mend(const struct cr_state_db *db, uint64_t place, const struct cr_hash *digest,
                 bool (*mend_one)(struct cr_state_mender *, const struct cr_hash *))
{
    struct cr_state_mender *m = db->mender;
    pthread_mutex_lock(&m->lock);
    m->place = place;
    m->fetched_bytes = 0;
    const bool is_mended = mend_one(m, digest);
    if (is_mended) m->hopeless = 0;
    if (m->hopeless == place) report_failure(m, mend_one == mend_page ? CR_STATE_PAGES : ".dat");
    pthread_mutex_unlock(&m->lock);
    return is_mended;
}

bool cr_state_mend_entry(const struct cr_state_db *db, enum cr_err err, uint64_t place,
                         const struct cr_hash *digest)
{
    return (err == CR_ERR_CORRUPT || err == CR_ERR_IO) && mend(db, place, digest, mend_entry);
}

enum cr_err cr_state_read_stored_page(const struct cr_state_db *db, uint64_t place,
                                      const struct cr_hash *digest, bool may_wait,
                                      struct cr_tree_page *out)
{
    const enum cr_err err = cr_page_files_read(db->pages.files, place, digest, may_wait, out);
    if (err != CR_ERR_CORRUPT || !mend(db, place, digest, mend_page)) return err;
    return cr_page_files_read(db->pages.files, place, digest, true, out);
}

/* ---- answers to peers ---- */

bool cr_mend_answer(const struct cr_state_db *db, const struct cr_tree_part *part,
                    const struct cr_tree_leaf *leaves, uint32_t count, struct cr_writer *out)
{
    struct cr_state_entry entry __attribute__((uninitialized));
    if (part->bits < CR_TREE_PART_BITS_MAX) {
        cr_mend_write_leaves(leaves, count, out);
        return count > 0;
    }
    if (count != 1 || cr_state_read_record(db, leaves->place, true, &entry) != CR_OK) return false;
    cr_mend_write_entry((struct cr_tree_entry){&entry.key, entry.value}, out);
    return true; /* the receiver checks it */
}
