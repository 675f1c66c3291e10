/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: a backup has all commits of the one before it, or that one stays. Its pieces are of one
 * branch, and merging and restoring them loses none. */
#include "store/testing/backup.h"

/* The node is behind, then has a snapshot, then the piece that the backup is missing. */
static void a_new_disk_erases_no_history(void **state)
{
    (void)state;
    new_disk();
    save_at(2);
    assert_int_equal(create(), CR_ERR_EXISTS);
    end_segment_at(5);
    save_at(6);
    prune(5);
    assert_int_equal(create(), CR_ERR_EXISTS);
    assert_non_null(strstr(job.failure.text, "commits 2 to 3"));
    write_piece("data/history", 2, 5);
    create_and_restore();
    assert_true(is_there("new/history" PIECE(1, 1)) && is_there("new/history" PIECE(2, 5)));
}

static void a_damaged_piece_does_not_replace_the_log(void **state)
{
    (void)state;
    flip("backup/history" PIECE(1, 1), 200);
    remove_tree(path_of("data/history" PIECE(1, 1)).text);
    prune(1);
    assert_int_equal(create(), CR_ERR_EXISTS);
    write_piece("data/history", 1, 1);
    create_and_restore();
}

static void only_a_gap_keeps_the_former_backup(void **state)
{
    (void)state;
    job.allows_gaps = true;
    for (uint64_t floor = 1; floor <= 2; floor++) {
        prune(floor);
        assert_int_equal(create(), CR_OK);
        assert_int_equal(job.needs_older, floor == 2);
    }
}

/* The other branch begins with commit 3. The node shows it in its log, then in a piece, then only
 * by its recovery. */
static void another_branch_is_not_mixed_in(void **state)
{
    (void)state;
    job.allows_gaps = true;
    new_disk();
    commit_until(2);
    node.time_ms = 1;
    end_segment_at(4);
    save_at(5);
    assert_int_equal(create(), CR_ERR_EXISTS);
    prune(4);
    write_piece("data/history", 2, 4);
    assert_int_equal(create(), CR_ERR_EXISTS);
    assert_false(is_there("backup/history" PIECE(2, 4)));
    remove_tree(path_of("data/history").text);
    node.epoch = CR_ERA_EPOCHS;
    save_at(6);
    assert_int_equal(create(), CR_ERR_EXISTS);
    assert_non_null(strstr(job.failure.text, "recovered"));
}

static void pieces_must_continue_each_other(void **state)
{
    (void)state;
    new_disk();
    node.has_wrong_root = true;
    commit_until(3);
    write_piece("data/history", 2, 2);
    assert_int_equal(create(), CR_ERR_EXISTS);
    write_piece("backup/history", 2, 2);
    assert_int_equal(verify(), CR_ERR_CORRUPT);
    remove_tree(path_of("backup/history" PIECE(2, 2)).text);
    write_piece("backup/history", 3, 3); /* it has no neighbour, but ends with the state */
    assert_int_equal(verify(), CR_ERR_CORRUPT);
}

static void a_repair_sets_aside_pieces_of_another_branch(void **state)
{
    (void)state;
    const uint64_t last = node.commit;
    new_disk();
    node.time_ms = 1;
    commit_until(3);
    write_piece("backup/history", 2, 3);
    new_disk();
    save_at(last);
    assert_int_equal(verify(), CR_ERR_CORRUPT);
    job.repairs = true;
    job.damaged = 0;
    create_and_restore();
    assert_true(is_there("backup/history/other" PIECE(2, 3)));
}

/* Then the parts come back, as if the merge had been interrupted. */
static void small_pieces_are_merged_but_not_into_a_former_backup(void **state)
{
    (void)state;
    end_segment_at(8);
    save_at(9);
    for (uint64_t commit = 2; commit <= 9; commit++)
        write_piece("data/history", commit, commit);
    write_piece("data/history", 1, 1);
    prune(8);
    assert_int_equal(create(), CR_OK);
    for (uint32_t i = 0; i < 2; i++) {
        assert_int_equal(cr_backup_merge(&job, &backup, 2, 4), CR_OK);
        assert_true(is_there("backup/history" PIECE(2, 2)) &&
                    is_there("backup/history" PIECE(9, 9)));
        assert_true(is_there("backup/history" PIECE(3, 4)) &&
                    is_there("backup/history" PIECE(5, 8)));
        assert_false(is_there("backup/history" PIECE(5, 5)) ||
                     is_there("backup/history" PIECE(7, 7)));
        create_and_restore();
        write_piece("backup/history", 5, 5);
        write_piece("backup/history", 7, 7);
    }
}

static void a_piece_stays_unconfirmed_until_the_node_has_a_confirmed_one(void **state)
{
    const struct cr_commit_range range = {2, 2};
    const struct cr_piece_folder folder = {test_files, open(path_of("data/history").text, O_RDONLY),
                                           "", genesis};
    (void)state;
    write_piece("data/history", 2, 2);
    remove_tree(path_of("backup/history").text);
    job.repairs = true;
    assert_true(cr_piece_mark(&folder, range, 1));
    create_and_restore();
    assert_true(is_there("new/history" PIECE(2, 2) ".unconfirmed"));
    cr_piece_unmark(&folder, range);
    create_and_restore();
    assert_false(is_there("new/history" PIECE(2, 2) ".unconfirmed"));
    close(folder.fd);
}

static struct cr_prepared_key *prepare(const struct cr_public_key *key)
{
    (void)key;
    return malloc(1);
}

static void forget(struct cr_prepared_key *key)
{
    free(key);
}

static const char *forged_context; /* signatures under all others are valid */

static void verify_items(struct cr_verify_item *items, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        items[i].valid = !memmem(items[i].context, items[i].context_bytes, forged_context,
                                 strlen(forged_context));
}

/* A vertex, a certificate, and a transaction of an account that the state has. */
static void add_signed_objects(struct world *world)
{
    static uint8_t bytes[CR_EPOCH_CERT_BYTES_MAX], vote[CR_EPOCH_VOTE_BYTES];
    static struct cr_header header = {.epoch = 1, .round = 1, .validators_count = 1};
    static const uint8_t results[1];
    append(CR_LOG_VERTEX, bytes,
           cr_vertex_encode_head(&header, CR_ALG_MLDSA65, vote, CR_MLDSA65_SIG_BYTES, bytes,
                                 sizeof bytes));
    struct cr_writer writer = cr_writer_of(bytes, sizeof bytes);
    cr_epoch_cert_write(&writer, &(struct cr_epoch_cert){.epoch = {.number = 2, .index = 1},
                                                         .votes_count = 1,
                                                         .votes = vote});
    struct cr_epochs *epochs = open_epochs("data/epochs");
    assert_true(cr_epochs_put(epochs, 2, bytes, writer.position));
    cr_epochs_close(epochs);
    struct cr_history_item item = {.commit = 1, .is_tx = true, .ops = results};
    tx_begin(world, 0, 0);
    tx_put(world, "key", "value");
    tx_end(world);
    assert_int_equal(cr_tx_decode(world->payload + 4, world->payload_bytes - 4, &item.tx), CR_OK);
    node.tx = item;
}

static void verify_finds_wrong_signatures(void **state)
{
    static const struct cr_verifier verifier = {"test", 1, prepare, forget, verify_items};
    static const char *const cases[][2] = {{CR_EPOCH_CONTEXT, "certificates"},
                                           {"creto/vertex/1", "vertices"},
                                           {CR_TX_CONTEXT, "transactions"}};
    struct world *world = world_new();
    (void)state;
    cr_verifier_use(&verifier);
    world->genesis.id = genesis;
    job.genesis = &world->genesis;
    cr_backup_free(&backup);
    backup.genesis_id = genesis;
    remove_tree(path_of("backup/history").text);
    new_disk();
    add_signed_objects(world);
    save_at(2);
    write_piece("data/history", 1, 1);
    assert_int_equal(create(), CR_OK);
    forged_context = "none";
    assert_int_equal(verify(), CR_OK);
    for (size_t i = 0; i < CR_COUNT_OF(cases); i++) {
        forged_context = cases[i][0];
        assert_int_equal(verify(), CR_ERR_CORRUPT);
        assert_non_null(strstr(reports, cases[i][1]));
    }
    world_close(world);
}

static void the_log_of_an_archive_is_not_replaced(void **state)
{
    (void)state;
    job.is_archive = true;
    assert_int_equal(create(), CR_OK);
    job.is_archive = false;
    assert_int_equal(create(), CR_OK); /* another node, which has not pruned yet */
    prune(1);
    assert_int_equal(create(), CR_ERR_EXISTS);
    assert_int_equal(verify(), CR_OK);
}

static void a_backup_without_state_has_an_intact_log(void **state)
{
    (void)state;
    job.reread_bytes = 1;
    flip_text(chunk_of("log/00000000.seg").text, "vertex 1;");
    cr_state_db_condemn(node.db);
    assert_int_equal(create(), CR_OK);
    assert_int_equal(verify(), CR_OK);
}

static void a_log_that_ends_before_the_state_is_reported(void **state)
{
    (void)state;
    save_at(6);
    assert_int_equal(truncate(path_of("data/log/00000001.seg").text, node.begins[6].offset), 0);
    assert_int_equal(create(), CR_OK);
    assert_non_null(strstr(reports, "ends before its saved state"));
}

static void a_lost_floor_is_salvaged(void **state)
{
    (void)state;
    prune(1);
    assert_int_equal(create(), CR_OK);
    flip(chunk_of("log/floor").text, 20);
    job.salvages = true;
    assert_int_equal(restore(), CR_OK);
    check_restored();
}

static void a_restore_deletes_only_the_files_of_the_index(void **state)
{
    (void)state;
    static const char run[] = "new/index/00000001-00000001.run", notes[] = "new/index/notes";
    remove_tree(path_of("new").text);
    assert_int_equal(mkdir(path_of("new").text, 0700), 0);
    assert_int_equal(mkdir(path_of("new/index").text, 0700), 0);
    file_write(path_of(run).text, 0, "x", 1);
    file_write(path_of(notes).text, 0, "x", 1);
    assert_int_equal(cr_backup_restore(job_for("new"), &backup, NULL), CR_OK);
    assert_true(is_there(notes) && !is_there(run));
}

/* Piece 1 is damaged in the backup, piece 2 at the node, piece 3 in both. */
static void only_a_damaged_piece_makes_way_for_an_intact_one(void **state)
{
    (void)state;
    write_piece("data/history", 2, 2);
    write_piece("data/history", 3, 3);
    assert_int_equal(create(), CR_OK);
    assert_int_equal(mkdir(path_of("new").text, 0700), 0);
    assert_int_equal(symlink("../data/history", path_of("new/history").text), 0);
    file_write(path_of("new/history" PIECE(2, 2)).text, 0, "spoiled", 7);
    file_write(path_of("new/history" PIECE(3, 3)).text, 0, "spoiled", 7);
    flip("backup/history" PIECE(1, 1), 0);
    flip("backup/history" PIECE(3, 3), 0);
    job.salvages = true;
    assert_int_equal(cr_backup_restore(job_for("new"), &backup, NULL), CR_OK);
    assert_null(strstr(reports, PIECE(1, 1))); /* it was not copied */
    assert_false(is_there("data/history" PIECE(1, 1) ".damaged"));
    assert_int_equal(find_text("data/history" PIECE(2, 2), "spoiled"), -1);
    assert_int_equal(find_text("data/history" PIECE(2, 2) ".damaged", "spoiled"), 0);
    assert_int_equal(find_text("data/history" PIECE(3, 3), "spoiled"), 0);
    assert_int_equal(unlink(path_of("new/history").text), 0);
}

static void the_history_may_have_a_disk_of_its_own(void **state)
{
    (void)state;
    char disk[] = "/dev/shm/store_test_XXXXXX";
    if (mkdtemp(disk) == NULL) test_skip("there is no second file system at /dev/shm");
    assert_int_equal(mkdir(path_of("new").text, 0700), 0);
    assert_int_equal(symlink(disk, path_of("new/history").text), 0);
    const enum cr_err err = cr_backup_restore(job_for("new"), &backup, NULL);
    const bool has_piece = is_there("new/history" PIECE(1, 1));
    remove_tree(disk);
    assert_int_equal(err, CR_OK);
    assert_true(has_piece);
}

static void interrupt_the_move(void)
{
    for (uint64_t call = 1; !is_there("new/" CR_BACKUP_RESTORED); call++) {
        fill_disk_at(call);
        assert_int_equal(restore(), CR_ERR_NO_SPACE);
    }
}

static void a_restore_is_not_completed_without_its_history(void **state)
{
    (void)state;
    interrupt_the_move();
    assert_int_equal(rename(path_of("new/history").text, path_of("disk").text), 0);
    assert_int_equal(mkdir(path_of("new/history").text, 0700), 0);
    assert_int_equal(cr_backup_restore(&job, &backup, NULL), CR_ERR_NOT_FOUND);
    assert_int_equal(rename(path_of("disk").text, path_of("new/history").text), 0);
    assert_int_equal(cr_backup_restore(&job, &backup, NULL), CR_OK);
    assert_true(is_there("new/history" PIECE(1, 1)));
}

static void completing_another_backup_is_no_success(void **state)
{
    (void)state;
    interrupt_the_move();
    save_at(4);
    assert_int_equal(create(), CR_OK);
    assert_int_equal(cr_backup_restore(job_for("new"), &backup, NULL), CR_ERR_EXISTS);
    cr_state_db_close(open_state("new/state", 3));
}

static void a_history_that_is_not_mounted_is_noticed(void **state)
{
    (void)state;
    cr_backup_free(&backup);
    prune(2);
    remove_tree(path_of("data/history").text);
    assert_int_equal(create(), CR_OK);
    assert_non_null(strstr(reports, "commits 2 to 2"));
    assert_int_equal(symlink("nowhere", path_of("data/history").text), 0);
    assert_int_equal(create(), CR_ERR_IO);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        BACKUP_TEST(a_new_disk_erases_no_history),
        BACKUP_TEST(a_damaged_piece_does_not_replace_the_log),
        BACKUP_TEST(only_a_gap_keeps_the_former_backup),
        BACKUP_TEST(another_branch_is_not_mixed_in),
        BACKUP_TEST(pieces_must_continue_each_other),
        BACKUP_TEST(a_repair_sets_aside_pieces_of_another_branch),
        BACKUP_TEST(small_pieces_are_merged_but_not_into_a_former_backup),
        BACKUP_TEST(a_piece_stays_unconfirmed_until_the_node_has_a_confirmed_one),
        BACKUP_TEST(verify_finds_wrong_signatures),
        BACKUP_TEST(the_log_of_an_archive_is_not_replaced),
        BACKUP_TEST(a_backup_without_state_has_an_intact_log),
        BACKUP_TEST(a_log_that_ends_before_the_state_is_reported),
        BACKUP_TEST(a_lost_floor_is_salvaged),
        BACKUP_TEST(a_restore_deletes_only_the_files_of_the_index),
        BACKUP_TEST(only_a_damaged_piece_makes_way_for_an_intact_one),
        BACKUP_TEST(the_history_may_have_a_disk_of_its_own),
        BACKUP_TEST(a_restore_is_not_completed_without_its_history),
        BACKUP_TEST(completing_another_backup_is_no_success),
        BACKUP_TEST(a_history_that_is_not_mounted_is_noticed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
