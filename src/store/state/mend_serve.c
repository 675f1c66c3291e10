/* SPDX-License-Identifier: Apache-2.0 */
/* mend_serve.c: finds the subtree that a peer needs for a repair. It repairs nothing itself,
 * because two nodes could wait for each other. */
#include "store/state/mend.h"
#include "store/state/mend_message.h"
#include "store/state/state_internal.h"

static bool serve_present(struct cr_state_db *db, const struct cr_tree_part *part,
                          struct cr_tree_leaf *leaves, struct cr_writer *out)
{
    struct cr_tree_view view;
    pthread_mutex_lock(&db->publishing);
    const bool has_view = cr_tree_reader_begin(db->tree, &view);
    pthread_mutex_unlock(&db->publishing);
    if (!has_view) return false;
    view.source = cr_mend_sound_pages(db);
    const bool is_served =
        cr_mend_answer(db, part, leaves, cr_tree_read_part(&view, part, leaves), out);
    cr_tree_reader_end(db->tree, &view);
    return is_served;
}

bool cr_mend_serve(struct cr_state_db *db, uint64_t number, struct cr_reader request,
                   struct cr_writer *out)
{
    struct cr_tree_leaf leaves[CR_TREE_PAGE_LEAVES_MAX] __attribute__((uninitialized));
    const struct cr_tree_part part = cr_mend_read_request(number, request);
    return serve_present(db, &part, leaves, out) || cr_snapshots_serve_part(db, &part, leaves, out);
}
