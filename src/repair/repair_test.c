/* SPDX-License-Identifier: Apache-2.0 */
/* Repairs of a node with a real log, certificates and pieces. Most states are made up. */
#include "repair/testing/sweep.h"

#include "ledger/epochs/validators.h"
#include "repair/abandon.h"
#include "repair/authorship.h"
#include "repair/backup_manifest.h"
#include "repair/members.h"
#include "repair/repair.h"
#include "store/epochs_internal.h"
#include "store/log/log_internal.h"
#include "store/state/state_internal.h"
#include "wire/commit_record.h"

#define SEGMENT  "data/log/00000000.seg"
#define PAGES    "data/state/00000001.pages"
#define PIECE(n) "/history/00000000000" #n "-00000000000" #n ".piece"

static struct cr_genesis genesis;
static struct cr_store_failure failure;

/* ---- the node ---- */

/* One commit a day. */
static struct cr_commit commit_of(uint64_t index, uint64_t era)
{
    static const struct cr_ref ref = {.round = 1};
    return (struct cr_commit){.index = index,
                              .previous = {{index > 1}},
                              .epoch = era * CR_ERA_EPOCHS + 1,
                              .timestamp_ms = index * 24 * 60 * 60 * 1000,
                              .row = CR_ROW_CLASSIC,
                              .leaders_count = 1,
                              .leaders = &ref,
                              .vertices_count = 1,
                              .vertices = &ref};
}

static void put_log(uint64_t first, uint64_t last, uint64_t era)
{
    struct cr_log_options options = cr_log_options_default;
    struct cr_log *log;
    options.io = test_files;
    options.zero_first = false;
    if (has(SEGMENT)) drop(SEGMENT);
    assert_int_equal(cr_log_open_with("data/log", &genesis.id, 0, &options, &log, &failure), CR_OK);
    for (uint64_t index = first; index <= last; index++) {
        const struct cr_commit commit = commit_of(index, era);
        const struct cr_commit_record record = {.scan = cr_log_end(log)};
        struct cr_log_position at;
        uint8_t bytes[512];
        const size_t count = cr_commit_record_encode(&record, &commit, bytes, sizeof bytes);
        assert_int_equal(cr_log_append(log, CR_LOG_COMMIT, bytes, count, NULL, 0, &at, &failure),
                         CR_OK);
    }
    assert_int_equal(cr_log_sync(log, &failure), CR_OK);
    cr_log_close(log);
    /* The zeros at its end would only make the copies of the disk slow. */
    uint8_t head[2 * CR_LOG_PAGE_BYTES];
    const int fd = cr_files_open(test_files, CR_NO_FOLDER, SEGMENT, O_RDONLY);
    assert_int_equal(cr_files_read_all(test_files, fd, head, sizeof head, 0), CR_OK);
    cr_files_close(test_files, fd);
    assert_true(cr_repair_save(test_files, SEGMENT, head, sizeof head, true));
}

/* One piece for each commit up to `last`. */
static void put_pieces(const char *path, uint64_t last, uint8_t branch)
{
    struct cr_summaries chain;
    make_parents(cr_repair_path("%s/", path).text);
    const int fd = cr_files_open(test_files, CR_NO_FOLDER, path, O_RDONLY);
    const struct cr_piece_folder folder = {test_files, fd, path, genesis.id};
    cr_summaries_begin(&chain, &(struct cr_ledger_head){.effects_digest = genesis.id});
    for (uint64_t commit = 1; commit <= last; commit++) {
        const struct cr_commit logged = commit_of(commit, branch - 1u);
        const struct cr_history_item item = {.commit = commit,
                                             .timestamp_ms = logged.timestamp_ms,
                                             .digest = cr_commit_digest(&logged),
                                             .state_root = {{branch}}};
        struct cr_piece_writer *writer = cr_piece_create(&folder, "new", &chain);
        cr_piece_add(writer, &item);
        assert_int_equal(cr_piece_finish(writer, &failure), CR_OK);
        cr_piece_writer_free(writer);
        cr_summaries_add(&chain, &item);
    }
    assert_true(cr_files_sync_folder(test_files, fd));
    cr_files_close(test_files, fd);
}

static struct cr_repair_path path_of_save(uint64_t index, const char *kind)
{
    return cr_repair_path("data/state/%s", cr_save_name(index, kind).text);
}

/* A real state with a snapshot, whose only entry says that the first `members` have a vote. */
static void put_state(uint64_t index, uint32_t members)
{
    const struct cr_state_options options = {.io = test_files,
                                             .file_bytes = 1 << 16,
                                             .rows_bytes = 1 << 20,
                                             .saved_bytes = 1 << 30,
                                             .tree_bytes = 1 << 26,
                                             .budget_bytes = 1,
                                             .no_threads = true};
    const struct cr_commit commit = commit_of(index, 0);
    struct cr_entry_committee committee = {.epoch = 1, .count = members};
    struct cr_ledger_head head;
    struct cr_state_db *db;
    for (uint32_t seat = 0; seat < members; seat++)
        committee.stake[seat] = 1;
    assert_int_equal(cr_state_db_open_with("data/state", &genesis.id, &options, &db, &head,
                                           &(bool){false}, &failure),
                     CR_OK);
    head = (struct cr_ledger_head){.index = index,
                                   .commit_digest = cr_commit_digest(&commit),
                                   .timestamp_ms = commit.timestamp_ms,
                                   .epoch.number = 1};
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
    cr_validators_put(cr_state_db_writer(db), &committee);
    assert_int_equal(cr_state_db_end(db, &head, &failure), CR_OK);
    cr_state_db_close(db);
    put_link(path_of_save(index, ".snapshot").text, path_of_save(index, ".tree").text);
}

/* Epoch N begins after commit N - 1. */
static void put_certificates(const char *path, uint64_t last)
{
    struct cr_epochs *epochs;
    assert_int_equal(cr_epochs_open_with(test_files, path, "vote", &epochs, &failure), CR_OK);
    for (uint64_t number = 2; number <= last; number++) {
        uint8_t bytes[512];
        struct cr_writer out = cr_writer_of(bytes, sizeof bytes);
        cr_epoch_cert_write(
            &out, &(struct cr_epoch_cert){.epoch = {.number = number, .index = number - 1},
                                          .votes = bytes});
        assert_true(cr_epochs_put(epochs, number, bytes, out.position));
    }
    assert_true(cr_files_sync_parent(test_files, path));
    cr_epochs_close(epochs);
}

/* Four validators; commits 1 to 3, of which two are in pieces. */
static int begin(void **state)
{
    (void)begin_with_home(state);
    genesis.id = (struct cr_hash){{1, 2, 3}};
    genesis.validators_count = 4;
    for (uint32_t seat = 0; seat < genesis.validators_count; seat++) {
        struct cr_genesis_validator *validator = &genesis.validators[seat];
        validator->stake = 1;
        validator->consensus_key = validator->transport_key = key_named((char)seat);
    }
    put("keys/transport.key", "secret t");
    put_guard("keys/guard", 'a');
    put("data/log/notes", "of the operator");
    put("data/state/1.dat", "entries");
    put_log(1, 3, 0);
    put_pieces("data/history", 2, 1);
    put_certificates("data/epochs", 3);
    return 0;
}

/* ---- tasks ---- */

static struct cr_repair repair;
static enum cr_part part;
static uint64_t number;

static void complete(void)
{
    const struct cr_public_key key = key_named('a');
    if (cr_plan_is_interrupted(&job)) cr_abandon_complete(&job, &key);
}

static void begin_repair(struct cr_stopped *stopped)
{
    const struct cr_public_key key = key_named('a');
    complete();
    cr_stopped_lock(&job, stopped);
    cr_stopped_open_guard(&job, &key, stopped);
    cr_repair_init(&repair, &job, &genesis, stopped);
}

static void end_repair(struct cr_stopped *stopped)
{
    cr_repair_apply(&repair);
    warnings += repair.needs_operator;
    cr_repair_deinit(&repair);
    cr_stopped_unlock(&job, stopped);
}

static void set_aside(void)
{
    struct cr_stopped stopped;
    begin_repair(&stopped);
    cr_repair_plan_set_aside(&repair, part);
    end_repair(&stopped);
}

static void clear_halt(void)
{
    struct cr_stopped stopped;
    begin_repair(&stopped);
    cr_repair_plan_clear_halt(&repair);
    end_repair(&stopped);
}

static void recall(void)
{
    struct cr_stopped stopped;
    begin_repair(&stopped);
    cr_repair_plan_recall(&repair);
    end_repair(&stopped);
}

static void supply(void)
{
    struct cr_stopped stopped;
    begin_repair(&stopped);
    cr_repair_plan_supply(&repair, "other");
    end_repair(&stopped);
}

static void mend(void)
{
    struct cr_stopped stopped;
    begin_repair(&stopped);
    cr_repair_find(&repair);
    end_repair(&stopped);
}

static void undo(void)
{
    struct cr_stopped stopped;
    begin_repair(&stopped);
    cr_repair_plan_undo(&repair, number);
    end_repair(&stopped);
}

static void discard(void)
{
    struct cr_stopped stopped;
    begin_repair(&stopped);
    cr_repair_plan_discard(&repair, number, NULL, false);
    end_repair(&stopped);
}

static void take_back(void)
{
    struct cr_stopped stopped;
    begin_repair(&stopped);
    cr_repair_plan_take_back(&repair, number);
    end_repair(&stopped);
}

static void set_aside_as_first(enum cr_part chosen)
{
    part = chosen;
    number = 1;
    assert_int_equal(run(set_aside), CR_OK);
}

/* Without the file that keeps a node from starting, no repair is half done. */
static void check_undo(void)
{
    assert_int_equal(run(complete), CR_OK);
    if (has("data/set-aside-1/record.json")) {
        check_files_in_use(&swept.after);
        number = 1;
        assert_int_equal(run(undo), CR_OK);
    }
    check_files_in_use(&swept.before);
}

static void check_guard_and_undo(void)
{
    struct cr_guard_record record;
    cr_guard_close(open_guard("keys/guard", 'a', &record));
    assert_true(record.round == 7 && !record.lost);
    assert_true(has(SEGMENT) || record.log_sequence == 0);
    check_undo();
}

/* ---- moves ---- */

/* The halt and the files of others stay, and the guard forgets only the length of the log. */
static void all_data_is_set_aside_or_none(void **state)
{
    (void)state;
    put("data/halted.json", "halt");
    part = CR_PARTS;
    SWEEP(set_aside, .check = check_guard_and_undo);
    assert_false(has(SEGMENT) || has("data/epochs") || has("data" PIECE(1)));
    ASSERT_TEXT("data/state/set-aside-1/1.dat", "entries");
    assert_true(has("data/log/notes") && has("data/halted.json"));
    SWEEP(clear_halt);
    ASSERT_TEXT("data/set-aside-2/halted.json", "halt");
}

/* The node has made a new log, and an index of it. */
static void an_undo_keeps_what_it_replaces(void **state)
{
    (void)state;
    const struct inventory first = take_inventory();
    set_aside_as_first(CR_PART_LOG);
    put_log(1, 1, 0);
    put("data/index/00000001-00000001.run", "rows");
    SWEEP(undo, .deletes = "*/record.json");
    check_files_in_use(&first);
    assert_false(has("data/set-aside-1"));
    assert_int_equal(warnings, 0);
}

static void an_undo_warns_of_files_that_are_gone(void **state)
{
    (void)state;
    set_aside_as_first(CR_PART_HISTORY);
    drop("data/history/set-aside-1/000000000001-000000000001.piece");
    assert_int_equal(run(undo), CR_OK);
    assert_int_equal(warnings, 1);
}

/* One file of the former state is a hard link of the present one. */
static void the_former_state_comes_back(void **state)
{
    (void)state;
    put_link("data/state/aside/1.dat", "data/state/1.dat");
    put("data/state/2.dat", "present");
    put("data/state/aside/2.dat", "former");
    SWEEP(recall, .result = CR_ERR_NOT_FOUND);
    put("data/state/aside/complete", "");
    SWEEP(recall);
    ASSERT_TEXT("data/state/1.dat", "entries");
    ASSERT_TEXT("data/state/2.dat", "former");
    number = 1;
    assert_int_equal(run(undo), CR_OK);
    assert_int_equal(warnings, 0);
    ASSERT_TEXT("data/state/2.dat", "present");
}

static void files_without_a_record_are_not_taken_for_moved_ones(void **state)
{
    (void)state;
    put("data/state/set-aside-1/1.dat", "older");
    part = CR_PART_STATE;
    SWEEP(set_aside, .result = CR_ERR_EXISTS);
}

/* The first names a key, the second has another number, and the third has lost its parts. */
static void damaged_records_are_refused(void **state)
{
    (void)state;
    static const char *const members[] = {
        "\"number\":1,\"moves\":[[\"epochs\",\"set-aside-1/../../keys/transport.key\"]]",
        "\"number\":3,\"moves\":[]",
        "\"number\":1,\"moves\":[[\"log/0.seg\",\"log/set-aside-1/0.seg\"]]"};
    number = 1;
    for (size_t i = 0; i < CR_COUNT_OF(members); i++) {
        put("data/set-aside-1/record.json", cr_repair_path("{\"format\":1,%s}", members[i]).text);
        assert_int_equal(run(discard), CR_ERR_CHECKSUM);
    }
}

static void set_aside_while_locked(void)
{
    const int fd = cr_files_open(test_files, CR_NO_FOLDER, "data/lock", O_RDWR);
    assert_int_equal(test_files->lock(test_files->context, fd), 0);
    set_aside();
    cr_files_close(test_files, fd);
}

static void a_running_node_is_refused(void **state)
{
    (void)state;
    put("data/lock", "");
    part = CR_PARTS;
    SWEEP(set_aside_while_locked, .result = CR_ERR_BUSY);
}

/* ---- last copies ---- */

static void check_refused_once(const char *reason)
{
    assert_int_equal(run(discard), CR_ERR_EXISTS);
    if (strstr(job.failure.text, reason) == NULL) fail_msg("it says \"%s\"", job.failure.text);
}

static void check_refused(const char *reason)
{
    check_refused_once(reason);
    SWEEP(discard, .result = CR_ERR_EXISTS);
}

static void check_discard_finishes(void)
{
    if (has("data/set-aside-1/record.json")) assert_int_equal(run(discard), CR_OK);
    check_equal(&swept.after, NULL);
}

static void check_discarded(void)
{
    SWEEP(discard, .deletes = "*set-aside-1/*", .check = check_discard_finishes);
    assert_null(find_missing(&swept.after, &(struct inventory){0}, "!(*set-aside*)", false));
}

/* Neither an older state counts, nor a damaged one. */
static void the_newest_state_is_not_discarded(void **state)
{
    (void)state;
    put_state(3, 4);
    set_aside_as_first(CR_PART_STATE);
    put_state(2, 4);
    check_refused("a state of commit 3");
    put_state(4, 4);
    put("data/state/condemned", "");
    check_refused_once("a state");
    drop("data/state/condemned");
    struct cr_memory_disk *original = begin_copy();
    drop("data/state/00000001.dat");
    check_refused_once("a state");
    end_copy(original);
    original = begin_copy();
    drop("data/state/00000002.pages");
    check_refused_once("a state");
    end_copy(original);
    assert_int_equal(run(discard), CR_OK);
}

/* An archive and a lone validator also need the beginning of the log. */
static void the_longest_log_is_not_discarded(void **state)
{
    (void)state;
    set_aside_as_first(CR_PART_LOG);
    put_log(1, 2, 0);
    check_refused("commits 3 to 3");
    put_log(2, 3, 0);
    config.archive = true;
    check_refused_once("commits 1 to 1");
    config.archive = false;
    genesis.validators_count = 1;
    check_refused_once("commits 1 to 1");
    genesis.validators_count = 4;
    check_discarded();
}

/* The record of commit 3 is intact, but the damaged one before it may be one of its vertices. */
static void only_intact_commits_are_a_copy(void **state)
{
    (void)state;
    set_aside_as_first(CR_PART_LOG);
    put_log(2, 3, 0);
    file_write(SEGMENT, CR_SEGMENT_HEADER_BYTES, "damage", 6);
    check_refused_once("commits 3 to 3");
    put_log(3, 3, 0);
    file_write("data" PIECE(2), 150, "damage", 6);
    check_refused_once("commits 2 to 2");
}

/* The next era has other commits with the same numbers, or begins after them. */
static void commits_that_a_recovery_has_abandoned_stay(void **state)
{
    (void)state;
    set_aside_as_first(CR_PART_LOG);
    put_log(3, 5, 1);
    check_refused("to 3 (ending on a branch that the node has left)");
    put_log(4, 5, 1);
    put_pieces("data/history", 3, 1);
    config.archive = true;
    check_discarded();
}

static void put_key_and_evidence(uint32_t source, bool has_evidence)
{
    struct cr_epochs *epochs;
    static const uint8_t vote[CR_EPOCH_CERT_HEAD_BYTES + CR_EPOCH_VOTE_BYTES] = {2};
    assert_int_equal(cr_epochs_open_with(test_files, "data/epochs", "vote", &epochs, &failure),
                     CR_OK);
    assert_true(!has_evidence || cr_epochs_keep(epochs, 2, vote, sizeof vote));
    assert_true(cr_epochs_put_key(epochs, &(struct cr_kept_key){.source = source}));
    cr_epochs_close(epochs);
}

static void the_only_certificates_are_not_discarded(void **state)
{
    (void)state;
    put_key_and_evidence(1, true);
    set_aside_as_first(CR_PART_CERTIFICATES);
    put_certificates("data/epochs", 2);
    check_refused("has certificates (1), keys of cosigners (1), votes");
    put_key_and_evidence(2, false);
    check_refused_once("has certificates (1), votes");
    SWEEP(take_back);
    assert_int_equal(run(discard), CR_OK);
}

static void set_limit(const char *key, const char *value)
{
    assert_int_equal(cr_config_set(&config, key, value, &(struct cr_config_failure){0}), CR_OK);
}

/* It is day 10, and the pieces are of days 1 and 2. An archive has no limit. */
static void only_history_beyond_the_limit_is_discarded(void **state)
{
    (void)state;
    const int piece_bytes = (int)file_bytes("data" PIECE(2));
    set_aside_as_first(CR_PART_HISTORY);
    put_state(10, 4);
    set_limit("storage.keep_days", "9");
    check_refused_once("commits 1 to 2");
    set_limit("storage.keep_days", "8");
    check_refused("commits 2 to 2");
    set_limit("storage.keep_days", "3650");
    set_limit("storage.keep_bytes", cr_repair_path("%d", piece_bytes).text);
    check_refused_once("commits 2 to 2");
    set_limit("storage.keep_bytes", "0");
    config.archive = true;
    check_refused_once("commits 1 to 2");
    config.archive = false;
    assert_int_equal(run(discard), CR_OK);
}

/* The node has another commit 2 by now. */
static void history_of_the_same_branch_is_taken_back(void **state)
{
    (void)state;
    set_aside_as_first(CR_PART_HISTORY);
    put_log(2, 3, 1);
    SWEEP(take_back, .takes_eio_for_damage = true);
    assert_true(has("data" PIECE(1)) && !has("data" PIECE(2)));
    check_refused_once("commits 2 to 2");
}

/* Without its saved indexes the state is that of a node which was killed. */
static void the_validators_are_those_of_the_newest_state(void **state)
{
    (void)state;
    const struct cr_hash member = account_named(0), observer = account_named('a');
    assert_int_equal(run(complete), CR_OK);
    assert_false(cr_members_find(&job, &genesis, &member).is_known);
    for (uint32_t count = 1; count <= 4; count++) {
        put_state(count, count);
        drop(path_of_save(count, ".snapshot").text);
        if (count != 2) drop(path_of_save(count, ".tree").text);
        if (count == 4) set_aside_as_first(CR_PART_STATE);
        const struct cr_members members = cr_members_find(&job, &genesis, &member);
        assert_true(members.is_known && members.count == count);
        assert_true(members.is_alone == (count == 1) && members.others_are_quorum == (count == 4));
        assert_true(cr_members_find(&job, &genesis, &observer).others_are_quorum);
    }
}

/* With real files, for links and for the move of a folder. */
static void a_discard_needs_all_disks_and_follows_no_link(void **state)
{
    (void)state;
    test_root_make();
    test_files = &cr_files_system;
    assert_true(cr_path_copy(config.data, path_of("data").text));
    assert_true(cr_path_copy(config.keys, path_of("keys").text));
    put(path_of("disk/1.dat").text, "entries");
    put(path_of("disk/notes").text, "of the operator");
    put(path_of("data/restoring/log/0.seg").text, "remains");
    assert_int_equal(symlink("../disk", path_of("data/state").text), 0);
    assert_int_equal(symlink("../../../disk", path_of("data/restoring/link").text), 0);
    set_aside_as_first(CR_PART_STATE);
    assert_int_equal(rename(path_of("disk").text, path_of("away").text), 0);
    assert_int_equal(run(discard), CR_ERR_UNAVAILABLE);
    assert_int_equal(run(undo), CR_ERR_UNAVAILABLE);
    assert_int_equal(mkdir(path_of("disk").text, 0700), 0); /* an empty mount point */
    assert_int_equal(run(discard), CR_ERR_UNAVAILABLE);
    assert_int_equal(run(undo), CR_ERR_UNAVAILABLE);
    assert_int_equal(rename(path_of("away").text, path_of("disk").text), 0);
    assert_int_equal(run(discard), CR_OK);
    set_aside_as_first(CR_PART_REST);
    assert_true(has(path_of("data/set-aside-1/restoring/link/notes").text));
    assert_int_equal(run(discard), CR_OK);
    assert_false(has(path_of("data/set-aside-1").text));
    assert_true(has(path_of("disk/notes").text));
    remove_tree(test_root);
}

/* ---- findings ---- */

static void a_failed_read_is_no_damage(void **state)
{
    (void)state;
    put("home/epochs.json", "[]");
    put_reference("keys/next/consensus.key", 'b');
    put_guard("keys/next/guard", 'b');
    put_state(3, 4);
    put("data/epochs.places", "of a node that is some weeks old, and no certificates");
    const size_t torn_bytes = (size_t)file_bytes("data/epochs") - 9;
    assert_true(
        cr_repair_save(test_files, "data/epochs", text_of("data/epochs"), torn_bytes, true));
    SWEEP(mend);
    check_equal(&swept.before, NULL);
    assert_int_equal(warnings, 0);
}

/* The file is damaged, cut short, and missing. The snapshot shares its page. */
static void only_lost_pages_condemn_the_state(void **state)
{
    (void)state;
    put_state(3, 4);
    for (uint32_t harm = 0; harm < 3; harm++) {
        struct cr_memory_disk *original = begin_copy();
        if (harm == 0) file_write(PAGES, 300, "damage", 6);
        if (harm == 1) put(PAGES, "short");
        if (harm == 2) drop(PAGES);
        if (harm == 0 || test_is_exhaustive())
            SWEEP(mend);
        else
            assert_int_equal(run(mend), CR_OK);
        assert_int_equal(has("data/state/condemned"), harm > 0);
        assert_int_equal(has("data/state/suspect"), harm == 0);
        assert_int_equal(has(path_of_save(3, ".snapshot").text), harm == 0);
        end_copy(original);
    }
}

static void damaged_records_of_the_keys_are_kept(void **state)
{
    (void)state;
    put("keys/guard", "damaged");
    put("keys/epoch", "damaged vote");
    put("keys/epoch.forgotten-1", "earlier");
    put("home/epochs.json", "damaged proof");
    SWEEP(mend, .deletes = "keys/guard", .takes_eio_for_damage = true);
    assert_false(has("keys/guard") || has("keys/epoch") || has("home/epochs.json"));
    ASSERT_TEXT("keys/guard.forgotten-1", "damaged");
    ASSERT_TEXT("keys/epoch.forgotten-2", "damaged vote");
}

static void mend_without_operator(void)
{
    mend();
    if (warnings > 0) cr_repair_fail(&job, CR_ERR_CORRUPT, "the operator is needed");
}

static void a_failed_read_hides_no_finding(void **state)
{
    (void)state;
    static const char *const damaged[] = {"data/halted.json", "data/restoring.checked",
                                          "keys/next/transport.key", "keys/transport.key"};
    for (size_t i = 0; i < CR_COUNT_OF(damaged); i++) {
        put(damaged[i], "damaged");
        SWEEP(mend_without_operator, .result = CR_ERR_CORRUPT, .takes_eio_for_damage = true);
        drop(damaged[i]);
    }
}

/* Log, state and a certificate are damaged. The log of an archive or a lone validator stays. */
static void only_what_peers_have_is_given_up(void **state)
{
    (void)state;
    const int64_t certificates = file_bytes("data/epochs");
    file_write(SEGMENT, CR_SEGMENT_HEADER_BYTES, "damage", 6);
    SWEEP(mend_without_operator, .takes_eio_for_damage = true);
    assert_true(has(SEGMENT) && has(SEGMENT ".suspect"));
    put("data/log/unrepaired", "");
    config.archive = true;
    assert_int_equal(run(mend_without_operator), CR_ERR_CORRUPT);
    config.archive = false;
    genesis.validators_count = 1;
    assert_int_equal(run(mend_without_operator), CR_ERR_CORRUPT);
    assert_true(has(SEGMENT));
    genesis.validators_count = 4;
    file_write("data/epochs", 50, "damage", 6);
    put("data/state/3.tree", "damaged");
    SWEEP(mend, .takes_eio_for_damage = true, .check = check_guard_and_undo);
    assert_true(!has(SEGMENT) && has("data/state/condemned"));
    assert_int_equal(file_bytes("data/epochs"), certificates / 2);
}

/* ---- from a backup ---- */

static void put_backup(struct cr_hash chain)
{
    static struct test_file file;
    struct cr_backup backup = {.genesis_id = chain};
    struct cr_backup_job saving = {.io = test_files, .folder = "other"};
    file_load("other/epochs", &file);
    const struct cr_hash digest = cr_hash_of(file.bytes, file.count);
    const struct cr_repair_path chunk =
        cr_repair_path("other/chunks/%s", cr_chunk_name(&digest).text);
    if (!has(chunk.text)) put_link(chunk.text, "other/epochs");
    cr_backup_add(&backup, "epochs", file.count)->chunks[0] = digest;
    assert_int_equal(cr_backup_manifest_save(&saving, 0, &backup), CR_OK);
    cr_backup_free(&backup);
}

/* The node has a damaged piece, and lacks another one and a certificate. */
static void a_backup_of_this_chain_supplies_what_is_missing(void **state)
{
    (void)state;
    put_pieces("other/history", 3, 1);
    put_certificates("other/epochs", 4);
    put("data" PIECE(2), "damaged");
    put_backup((struct cr_hash){{9}});
    SWEEP(supply, .result = CR_ERR_MISMATCH);
    put_backup(genesis.id);
    SWEEP(supply, .takes_eio_for_damage = true, .check = check_undo);
    assert_int_equal(file_bytes("data" PIECE(2)), file_bytes("other" PIECE(2)));
    assert_int_equal(file_bytes("data" PIECE(3)), file_bytes("other" PIECE(3)));
    assert_int_equal(file_bytes("data/epochs"), file_bytes("other/epochs"));
}

static void a_node_of_another_branch_supplies_nothing(void **state)
{
    (void)state;
    put_pieces("other/data/history", 3, 2);
    SWEEP(supply, .result = CR_ERR_MISMATCH, .takes_eio_for_damage = true);
}

/* ---- recoveries ---- */

static struct cr_losses losses;

static void only_abandon(void)
{
    const struct cr_public_key key = key_named('a');
    (void)cr_abandon_branch(&job, &key, &losses);
}

static void abandon(void)
{
    complete();
    only_abandon();
}

static void check_abandoning(void)
{
    if (has("data/" CR_REPAIRING)) assert_int_equal(run(only_abandon), CR_ERR_BUSY);
    check_guard_and_undo();
}

/* Commit 1 counts, and the author of the manifest lacks the history up to commit 2. */
static void a_recovery_keeps_what_counts_and_what_the_author_lacks(void **state)
{
    (void)state;
    const int64_t certificates = file_bytes("data/epochs");
    put("data" PIECE(3), "abandoned");
    put("data/history/tiles", "derived");
    losses = (struct cr_losses){.common = 1, .commits = 2, .older_until = 2};
    SWEEP(abandon, .takes_eio_for_damage = true, .check = check_abandoning);
    assert_true(has("data" PIECE(1)) && has("data" PIECE(2)));
    assert_false(has(SEGMENT) || has("data" PIECE(3)) || has("data/history/tiles"));
    assert_int_equal(file_bytes("data/epochs"), certificates / 2);
}

static void propose(void)
{
    cr_authorship_add(&job, &genesis.id);
}

static void refuse_author(void)
{
    if (cr_authorship_has(&job, &genesis.id)) cr_repair_fail(&job, CR_ERR_EXISTS, "the author");
}

static void check_author(const struct sweep *sweep)
{
    (void)sweep;
    assert_int_equal(run(refuse_author), CR_ERR_EXISTS);
}

/* After a power cut, behind the zeros that one has left, and if the file cannot be read. */
static void the_author_of_a_manifest_stays_known(void **state)
{
    (void)state;
    assert_int_equal(run(refuse_author), CR_OK);
    assert_int_equal(run(propose), CR_OK);
    cut_power(NULL, 0, 8, check_author);
    file_write("data/" CR_PROPOSED, 0, (uint8_t[65]){0}, 65);
    assert_int_equal(run(refuse_author), CR_OK);
    assert_int_equal(run(propose), CR_OK);
    SWEEP(refuse_author, .result = CR_ERR_EXISTS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        REPAIR_TEST(all_data_is_set_aside_or_none),
        REPAIR_TEST(an_undo_keeps_what_it_replaces),
        REPAIR_TEST(an_undo_warns_of_files_that_are_gone),
        REPAIR_TEST(the_former_state_comes_back),
        REPAIR_TEST(files_without_a_record_are_not_taken_for_moved_ones),
        REPAIR_TEST(damaged_records_are_refused),
        REPAIR_TEST(a_running_node_is_refused),
        REPAIR_TEST(the_newest_state_is_not_discarded),
        REPAIR_TEST(the_longest_log_is_not_discarded),
        REPAIR_TEST(only_intact_commits_are_a_copy),
        REPAIR_TEST(commits_that_a_recovery_has_abandoned_stay),
        REPAIR_TEST(the_only_certificates_are_not_discarded),
        REPAIR_TEST(only_history_beyond_the_limit_is_discarded),
        REPAIR_TEST(history_of_the_same_branch_is_taken_back),
        REPAIR_TEST(the_validators_are_those_of_the_newest_state),
        REPAIR_TEST(a_discard_needs_all_disks_and_follows_no_link),
        REPAIR_TEST(a_failed_read_is_no_damage),
        REPAIR_TEST(only_lost_pages_condemn_the_state),
        REPAIR_TEST(damaged_records_of_the_keys_are_kept),
        REPAIR_TEST(a_failed_read_hides_no_finding),
        REPAIR_TEST(only_what_peers_have_is_given_up),
        REPAIR_TEST(a_backup_of_this_chain_supplies_what_is_missing),
        REPAIR_TEST(a_node_of_another_branch_supplies_nothing),
        REPAIR_TEST(a_recovery_keeps_what_counts_and_what_the_author_lacks),
        REPAIR_TEST(the_author_of_a_manifest_stays_known),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
