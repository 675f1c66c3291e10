/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: the history gives back what was executed, or says that it cannot, whatever disks and peers
 * do.
 * Method: a real ledger executes one chain. The provider transcribes it from its log. The newcomer
 * has only the last head, as after a state sync. Both keep their pieces on disks in memory. */
#include "store/testing.h"
#include "store/testing/history.h"

#include <errno.h>

#include "os/report.h"
#include "store/history/backfill.h"
#include "store/history/history_internal.h"
#include "store/history/leaves.h"
#include "store/history/merge.h"
#include "store/history/transcriber.h"
#include "store/testing/two_sides.h"

/* ---- histories ---- */

/* Takes `disk`. */
static void start(struct side *side, struct cr_memory_disk *disk)
{
    const struct cr_history_options options = {
        cr_memory_disk_files(disk), side->piece_bytes, 1 << 20, COMMITS, 0, NULL};
    cr_history_close(side->history);
    if (disk != side->disk) cr_memory_disk_free(side->disk);
    side->disk = disk;
    OK(cr_history_open("history", &world->genesis, &options, side->log, &side->history, &failure));
    assert_false(cr_history_trim(side->history, (struct cr_history_limits){.bytes = UINT64_MAX}));
}

static enum cr_err transcribe(void)
{
    struct cr_transcriber *transcriber = cr_transcriber_new(provider.history, provider.db);
    const enum cr_err err = cr_transcriber_drain(transcriber, &failure);
    cr_transcriber_free(transcriber);
    return err;
}

static void provide(uint32_t piece_bytes)
{
    provider.piece_bytes = piece_bytes;
    start(&provider, cr_memory_disk_new());
    OK(transcribe());
}

static void check(const struct side *side)
{
    enum cr_err err = CR_OK;
    while (err == CR_OK)
        err = cr_history_check(side->history, side->reader, COMMITS, &failure);
    assert_int_equal(err, CR_ERR_NOT_FOUND);
}

/* What can be read is right. Returns how many commits and transactions cannot be. */
static uint32_t count_missing(const struct side *side)
{
    struct cr_summaries chain;
    struct cr_history_cursor cursor = {.history = side->history, .chain = &chain};
    const struct cr_history_item *item = &cursor.item;
    uint32_t found = 0;
    for (uint32_t i = 1; i <= COMMITS; i++) {
        if (cr_history_seek(&cursor, i, CR_COMMIT_END) != CR_OK) continue;
        assert_memory_equal(&chain.effects, &heads[i].effects_digest, CR_HASH_BYTES);
        assert_false(chain.is_broken);
        found++;
    }
    for (uint32_t i = 0; i < txs_count; i++) {
        if (cr_history_seek(&cursor, txs[i].commit, txs[i].position) != CR_OK) continue;
        assert_true(item->is_tx);
        const struct cr_hash bytes = cr_hash_of(cr_tx_bytes(&item->tx), item->tx.bytes_count);
        assert_memory_equal(&bytes, &txs[i].bytes, CR_HASH_BYTES);
        assert_int_equal(item->result, txs[i].result);
        found++;
    }
    cr_history_cursor_close(&cursor);
    return COMMITS + txs_count - found;
}

static struct cr_tx_lookup look_up(const struct cr_hash *id)
{
    struct cr_tx_lookup tx;
    OK(cr_state_reader_begin(newcomer.reader));
    cr_history_look_up(newcomer.history, newcomer.reader, id, 0, &tx);
    OK(cr_state_reader_end(newcomer.reader));
    return tx;
}

static void expect_whole(void)
{
    check(&newcomer);
    assert_int_equal(cr_history_floor(newcomer.history), 0);
    assert_int_equal(count_missing(&newcomer), 0);
    assert_int_equal(newcomer.history->damaged, 0);
    for (uint32_t i = 0; i < txs_count; i += 7) {
        const struct cr_tx_lookup tx = look_up(&txs[i].id);
        assert_true(tx.found && tx.row.commit_index == txs[i].commit);
        assert_true(tx.row.position == txs[i].position && tx.row.result == txs[i].result);
    }
}

/* A negative byte counts from the end of the piece. */
static void flip(const struct side *side, uint64_t commit, int64_t byte)
{
    struct cr_piece_entry entry;
    char name[CR_PIECE_NAME_BYTES];
    assert_true(cr_history_find(side->history, commit, &entry));
    cr_piece_name(entry.range, name);
    const uint64_t at = (entry.bytes + (uint64_t)byte) % entry.bytes;
    cr_memory_disk_flip(side->disk, path_in("history", name).text, 8 * at + at % 8);
}

/* ---- peers ---- */

enum manner { AWAY, HONEST, SILENT, EMPTY, FLIPS, CUTS, HIDES, STATES, STATES_LESS, INVENTS };

static struct {
    enum manner manners[PEERS];
    bool has_old_keys; /* no signature can be verified */
    size_t at;         /* for FLIPS and CUTS */
    uint32_t peer, block, requests[PEERS], named[PEERS];
    uint64_t commit;
    uint64_t silent_us; /* how long the last wait for a SILENT peer would have taken */
    bool takes_unconfirmed;
    struct cr_history *histories[PEERS]; /* NULL: that of the provider */
    bool changes_start;                  /* for INVENTS */
} net;

static void request(void *context, uint32_t peer, uint64_t commit, uint32_t block,
                    bool takes_unconfirmed)
{
    (void)context;
    net.takes_unconfirmed = takes_unconfirmed;
    net.peer = peer;
    net.commit = commit;
    net.block = block;
    net.requests[peer]++;
}

/* Writes the last piece, which is one block, again. HIDES moves its first transaction into the edge
 * of the tree. INVENTS changes a result and states the right digests. STATES begins without an
 * edge, as a node does whose commits an older version has executed. */
static void rewrite(enum manner manner, struct cr_writer *answer)
{
    static uint8_t bytes[CR_BLOCK_BYTES_MAX];
    struct cr_block_reader in;
    struct cr_block_writer out;
    struct cr_history_item item;
    struct cr_summaries chain;
    assert_true(cr_block_open(&in, answer->bytes + 8, answer->position - 8, &chain));
    if (manner == HIDES) {
        assert_true(cr_block_next(&in, &item) == CR_OK && item.is_tx);
        cr_summaries_add(&chain, &item);
    }
    if (manner == STATES || manner == STATES_LESS) chain.log = (struct cr_tlog){0};
    while (manner == STATES_LESS && chain.last.index < COMMITS - 3) {
        OK(cr_block_next(&in, &item));
        item.effects = heads[item.commit].effects_digest;
        cr_summaries_add(&chain, &item);
    }
    if (manner == INVENTS) chain.effects.bytes[0] ^= net.changes_start;
    cr_block_begin(&out, bytes, &chain);
    while (cr_block_next(&in, &item) == CR_OK) {
        item.effects = heads[item.commit].effects_digest;
        if (manner == INVENTS) item.result = CR_RESULT_OVERDRAFT;
        cr_block_add(&out, &chain, &item);
    }
    answer->position = 4;
    cr_write_le(answer, out.out.position, 4);
    cr_write_bytes(answer, bytes, out.out.position);
}

static bool await(void *context, uint64_t until_us, struct cr_reader *answer)
{
    static uint8_t bytes[8 + CR_BLOCK_BYTES_MAX]; /* one block at a time */
    const enum manner manner = net.manners[net.peer];
    struct cr_writer out = cr_writer_of(bytes, sizeof bytes);
    struct cr_history *history =
        net.histories[net.peer] ? net.histories[net.peer] : provider.history;
    const struct cr_files *io = newcomer.history->options.io;
    (void)context;
    if (manner == SILENT) net.silent_us = until_us - io->now_us(io->context);
    uint8_t request[] = {0, 0, 0, 0, CR_BACKFILL_KNOWS_MOVEMENTS, net.takes_unconfirmed};
    cr_store_le(request, net.block, 4);
    if (manner == EMPTY || (manner == STATES_LESS && net.commit == LAST_PIECE) ||
        !cr_backfill_serve(history, net.commit, cr_reader_of(request, sizeof request), &out))
        out.position = 0;
    else if (manner == FLIPS)
        bytes[net.at % out.position] ^= (uint8_t)(1 << net.at % 8);
    else if (manner == CUTS)
        out.position = net.at % out.position;
    else if (manner >= HIDES &&
             (net.commit == COMMITS || net.commit == LAST_PIECE || net.changes_start))
        rewrite(manner, &out);
    *answer = cr_reader_of(bytes, out.position);
    return manner != SILENT;
}

static struct cr_authors peers(void *context)
{
    struct cr_authors up = {0};
    (void)context;
    for (uint32_t i = 0; i < PEERS; i++)
        if (net.manners[i] != AWAY) cr_authors_add(&up, i);
    return up;
}

static bool has_correct(void *context, const struct cr_authors *some)
{
    (void)context;
    return cr_authors_count(some) > 1;
}

static enum cr_signatures verify(void *context, const struct cr_tx *list, uint32_t count)
{
    uint32_t valid = 0;
    (void)context;
    if (net.has_old_keys) return CR_SIGNATURES_UNKNOWN;
    for (uint32_t i = 0; i < count; i++) {
        const struct cr_hash bytes = cr_hash_of(cr_tx_bytes(&list[i]), list[i].bytes_count);
        for (uint32_t k = 0; k < txs_count; k++)
            valid += cr_hash_equal(&bytes, &txs[k].bytes);
    }
    return valid == count ? CR_SIGNATURES_VALID : CR_SIGNATURES_FORGED;
}

static void on_forged(void *context, uint32_t peer)
{
    (void)context;
    assert_int_not_equal(net.manners[peer], HONEST);
    net.named[peer]++;
}

/* Peer 1 is asked first. */
static enum cr_err fetch(enum manner first, enum manner second, enum manner third)
{
    const struct cr_backfill_io io = {NULL, request, await, peers, has_correct, verify, on_forged};
    struct cr_backfill *backfill = cr_backfill_new(newcomer.history, newcomer.reader, &io);
    struct cr_backfill_result result;
    memcpy(net.manners, (enum manner[]){third, first, second}, sizeof net.manners);
    const enum cr_err err = cr_backfill_run(backfill, &result, &failure);
    cr_backfill_free(backfill);
    return err == CR_OK && result.missing.last > 0 ? CR_ERR_NOT_FOUND : err;
}

static int begin(void **state)
{
    (void)state;
    memset(&net, 0, sizeof net);
    newcomer.piece_bytes = 1 << 20;
    provide(1 << 20);
    start(&newcomer, cr_memory_disk_new());
    return 0;
}

/* ---- tests ---- */

static void the_log_gives_way_only_to_checked_pieces(void **state)
{
    (void)state;
    assert_int_equal(cr_history_secured(provider.history), 0);
    flip(&provider, LARGE, 1000);
    check(&provider);
    assert_int_equal(cr_history_secured(provider.history), EPOCH);
    OK(transcribe());
    check(&provider);
    start(&provider, provider.disk);
    assert_int_equal(cr_history_secured(provider.history), COMMITS);
    assert_int_equal(count_missing(&provider), 0);
}

static void flip_in_log(uint64_t commit)
{
    struct cr_commit_row row;
    uint8_t byte = 0;
    OK(cr_state_reader_begin(provider.reader));
    assert_true(cr_state_reader_commit(provider.reader, commit, &row));
    OK(cr_state_reader_end(provider.reader));
    const int fd = open(path_of("log/00000000.seg").text, O_RDWR);
    assert_int_equal(pread(fd, &byte, 1, row.position.offset), 1);
    byte ^= 1;
    assert_int_equal(pwrite(fd, &byte, 1, row.position.offset), 1);
    close(fd);
}

/* Goal: a lost record costs only the transactions of its commit, and does not stop the pruning. */
static void a_lost_record_is_passed(void **state)
{
    (void)state;
    enum { WITHOUT_TXS = 3, WITH_TWO_TXS = 2 };
    struct cr_piece_entry entry;
    flip_in_log(WITHOUT_TXS);
    flip_in_log(WITH_TWO_TXS);
    provide(1 << 20);
    check(&provider);
    flip_in_log(WITHOUT_TXS);
    flip_in_log(WITH_TWO_TXS);
    for (uint64_t commit = 1; commit <= COMMITS; commit++)
        assert_int_equal(cr_history_find(provider.history, commit, &entry), commit != WITH_TWO_TXS);
    assert_int_equal(cr_history_secured(provider.history), COMMITS);
}

static void one_honest_provider_is_enough(void **state)
{
    (void)state;
    OK(fetch(SILENT, EMPTY, HONEST));
    expect_whole();
    assert_int_equal(net.requests[1], 1);
    assert_int_equal(net.named[1] + net.named[2], 0);
}

static void no_changed_or_missing_byte_of_an_answer_is_stored(void **state)
{
    (void)state;
    for (net.at = 0; net.at < 70000; net.at += net.at < 420 ? 7 : 3001) {
        start(&newcomer, cr_memory_disk_new());
        OK(fetch(FLIPS, CUTS, HONEST));
        expect_whole();
    }
    assert_true(net.named[1] > 40 && net.named[2] > 40);
}

static void the_right_last_digest_alone_proves_nothing(void **state)
{
    (void)state;
    assert_int_equal(fetch(HIDES, INVENTS, STATES), CR_ERR_NOT_FOUND);
    assert_int_equal(cr_history_floor(newcomer.history), COMMITS);
    OK(fetch(INVENTS, STATES, STATES));
    check(&newcomer);
    assert_int_equal(look_up(&txs[txs_count - 1].id).row.result, txs[txs_count - 1].result);
}

static void unproven_pieces_confirm_their_common_part(void **state)
{
    (void)state;
    OK(fetch(STATES, STATES_LESS, AWAY));
    assert_int_equal(cr_history_floor(newcomer.history), 0);
}

static void signatures_of_old_keys_are_compared(void **state)
{
    (void)state;
    net.has_old_keys = true;
    net.at = 2000;
    OK(fetch(FLIPS, HONEST, HONEST));
    expect_whole();
    start(&newcomer, cr_memory_disk_new());
    OK(fetch(HONEST, EMPTY, AWAY));
    expect_whole();
}

static void a_flipped_bit_costs_one_block_until_it_is_repaired(void **state)
{
    uint64_t now_ms = 0;
    (void)state;
    OK(fetch(HONEST, AWAY, AWAY));
    for (int64_t byte = -200; byte < 200; byte += 9) {
        flip(&newcomer, LARGE, byte);
        for (uint32_t i = 0; i < 4; i++, now_ms += 1000)
            assert_true(cr_history_scrub(newcomer.history, now_ms, 4000));
        assert_int_equal(newcomer.history->damaged, 1);
        assert_true(count_missing(&newcomer) < 30 + 2 * EPOCH);
        OK(fetch(HONEST, AWAY, AWAY));
        expect_whole();
    }
}

static void providers_may_end_their_pieces_elsewhere(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < 2; i++) {
        start(&newcomer, cr_memory_disk_new());
        OK(fetch(HONEST, AWAY, AWAY));
        provide(i == 0 ? 1 : 1 << 20);
        flip(&newcomer, LARGE, -500);
        check(&newcomer);
        OK(fetch(HONEST, AWAY, AWAY));
        expect_whole();
    }
}

static void a_provider_with_damage_is_not_named(void **state)
{
    (void)state;
    flip(&provider, LARGE, -500);
    assert_int_equal(fetch(HONEST, AWAY, AWAY), CR_ERR_NOT_FOUND);
    assert_int_equal(cr_history_floor(newcomer.history), 2 * EPOCH);
    OK(transcribe());
    OK(fetch(HONEST, AWAY, AWAY));
    expect_whole();
}

static void absence_is_certain_only_with_all_ids(void **state)
{
    const struct cr_hash unknown = {{7}};
    struct cr_hash similar = txs[0].id;
    (void)state;
    OK(fetch(HONEST, AWAY, AWAY));
    assert_true(look_up(&txs[0].id).is_unavailable);
    flip(&newcomer, 1, 1000);
    check(&newcomer);
    assert_true(look_up(&txs[0].id).is_unavailable);
    assert_int_equal(look_up(&txs[0].id).floor, COMMITS);
    OK(fetch(HONEST, AWAY, AWAY));
    expect_whole();
    assert_int_equal(look_up(&unknown).floor, 0);
    similar.bytes[CR_HASH_BYTES - 1]++;
    assert_false(look_up(&similar).found);
    start(&newcomer, newcomer.disk);
    cr_memory_disk_flip(newcomer.disk, "history/ids/00000001-00000001.run", 1000);
    const struct cr_files *io = newcomer.history->options.io;
    cr_files_close(io, cr_files_open(io, CR_NO_FOLDER, "history/ids/notes", O_RDWR | O_CREAT));
    assert_true(look_up(&txs[0].id).is_unavailable);
    expect_whole();
    assert_true(cr_files_has(io, CR_NO_FOLDER, "history/ids/notes"));
}

static void only_limits_delete_pieces(void **state)
{
    const struct cr_history_limits age = {UINT64_MAX, heads[LARGE].timestamp_ms}, nothing = {0};
    (void)state;
    OK(fetch(HONEST, AWAY, AWAY));
    check(&newcomer);
    assert_true(cr_history_trim(newcomer.history, age));
    assert_false(cr_history_trim(newcomer.history, age));
    OK(fetch(HONEST, AWAY, AWAY));
    assert_int_equal(cr_history_floor(newcomer.history), EPOCH);
    assert_int_equal(look_up(&txs[0].id).floor, COMMITS); /* it may have been valid until then */
    assert_false(cr_history_trim(provider.history, nothing)); /* the log gives way first */
    start(&newcomer, newcomer.disk);
    OK(fetch(HONEST, AWAY, AWAY));
    expect_whole();
}

static void add_other_branch(const struct side *side, uint64_t first, uint64_t last)
{
    struct cr_summaries chain;
    cr_summaries_begin(&chain, &heads[first - 1]);
    struct cr_piece_writer *other = cr_piece_create(&side->history->folder, "other", &chain);
    for (; first <= last; first++)
        cr_piece_add(other, &(struct cr_history_item){.commit = first, .state_root = {{1}}});
    OK(cr_history_add(side->history, other, CR_FROM_LOG, &failure));
    cr_piece_writer_free(other);
}

static bool count_aside(void *count, const char *name)
{
    *(uint32_t *)count += strstr(name, ".other-") != NULL;
    return true;
}

static void a_piece_of_another_branch_is_set_aside(void **state)
{
    uint32_t aside = 0;
    (void)state;
    add_other_branch(&newcomer, COMMITS, COMMITS);
    check(&newcomer);
    assert_int_equal(cr_history_floor(newcomer.history), COMMITS);
    OK(fetch(HONEST, AWAY, AWAY));
    expect_whole();
    assert_true(cr_files_list(newcomer.history->options.io, newcomer.history->folder.fd,
                              count_aside, &aside));
    assert_int_equal(aside, 1);
}

/* First it lies beyond a gap, then it contains a true piece. */
static void another_branch_is_never_served(void **state)
{
    (void)state;
    add_other_branch(&newcomer, EPOCH - 2, EPOCH);
    OK(fetch(HONEST, AWAY, AWAY));
    assert_int_equal(count_missing(&newcomer), 0);
    add_other_branch(&newcomer, EPOCH + 1, COMMITS - 2);
    start(&newcomer, newcomer.disk);
    OK(cr_history_sort_out(newcomer.history, newcomer.reader, &failure));
    assert_int_equal(count_missing(&newcomer), 0);
}

static void an_overlong_piece_is_passed_over(void **state)
{
    (void)state;
    newcomer.piece_bytes = 1024;
    start(&newcomer, newcomer.disk);
    assert_int_equal(fetch(HONEST, AWAY, AWAY), CR_ERR_NOT_FOUND);
    provide(1024);
    OK(fetch(HONEST, AWAY, AWAY));
}

/* Goal: honest peers whose pieces are too long do not give a silent one more and more time. */
static void long_pieces_do_not_prolong_the_wait_for_a_silent_peer(void **state)
{
    const struct cr_backfill_io io = {NULL, request, await, peers, has_correct, verify, on_forged};
    struct cr_backfill_result result;
    uint32_t runs = 0;
    (void)state;
    newcomer.piece_bytes = 1024;
    start(&newcomer, newcomer.disk);
    memcpy(net.manners, (enum manner[]){HONEST, SILENT, AWAY}, sizeof net.manners);
    struct cr_backfill *backfill = cr_backfill_new(newcomer.history, newcomer.reader, &io);
    do {
        OK(cr_backfill_run(backfill, &result, &failure));
        assert_in_range(net.silent_us, 1, 10 * 1000 * 1000);
    } while (result.missing.last > 0 && ++runs < 10);
    cr_backfill_free(backfill);
    assert_in_range(runs, 2, 9);
    expect_whole();
}

/* Each call of the disk fails once, and then the power does. A piece that was listed stays. */
static void a_full_disk_and_a_power_failure_lose_nothing(void **state)
{
    struct cr_prng prng = cr_prng_stream(29, 0, 0);
    (void)state;
    for (uint32_t i = 0, call = 1; i < 2; call++) {
        struct side *side = i == 0 ? &provider : &newcomer;
        start(side, cr_memory_disk_new());
        struct cr_disk_faults *faults = cr_memory_disk_faults(side->disk);
        faults->fail_at = faults->calls + call;
        faults->error = ENOSPC;
        const enum cr_err err = i == 0 ? transcribe() : fetch(HONEST, AWAY, AWAY);
        const bool was_hit = faults->hit;
        assert_int_equal(err, was_hit ? CR_ERR_NO_SPACE : CR_OK);
        const uint32_t missing = count_missing(side);
        struct cr_memory_disk *copy = cr_memory_disk_copy(side->disk);
        cr_memory_disk_crash(copy, &prng);
        start(side, copy);
        assert_true(count_missing(side) <= missing);
        assert_int_equal(side->history->damaged, 0);
        OK(i == 0 ? transcribe() : fetch(HONEST, AWAY, AWAY));
        assert_int_equal(count_missing(side), 0);
        if (!was_hit) i++, call = 0;
    }
}

static int create_nothing(void *disk, int folder, const char *name, int flags)
{
    errno = ENOSPC;
    return flags & O_CREAT ? -1 : cr_files_open(cr_memory_disk_files(disk), folder, name, flags);
}

static void a_full_disk_confirms_no_forgery(void **state)
{
    static struct cr_files full;
    (void)state;
    OK(fetch(HONEST, AWAY, AWAY));
    flip(&newcomer, COMMITS, 1000);
    const uint32_t missing = count_missing(&newcomer);
    full = *cr_memory_disk_files(newcomer.disk);
    full.open = create_nothing;
    newcomer.history->folder.io = &full;
    net.has_old_keys = net.changes_start = true;
    assert_int_equal(fetch(HONEST, INVENTS, AWAY), CR_ERR_NO_SPACE);
    assert_int_equal(count_missing(&newcomer), missing);
}

/* ---- merging ---- */

static bool count_piece(void *count, const char *name)
{
    *(uint32_t *)count += cr_piece_parse_name(name, &(struct cr_commit_range){0});
    return true;
}

static uint32_t count_files(const struct side *side)
{
    uint32_t count = 0;
    assert_true(
        cr_files_list(side->history->options.io, side->history->folder.fd, count_piece, &count));
    return count;
}

static enum cr_err merge(void)
{
    enum cr_err err = CR_OK;
    while (err == CR_OK)
        err = cr_history_merge(newcomer.history, 0, &failure);
    return err;
}

/* One piece for each commit. */
static void fetch_small_pieces(void)
{
    provide(1);
    start(&newcomer, cr_memory_disk_new());
    OK(fetch(HONEST, AWAY, AWAY));
    check(&newcomer);
}

static void small_pieces_are_merged_below_the_log(void **state)
{
    (void)state;
    fetch_small_pieces();
    assert_int_equal(count_files(&newcomer), COMMITS);
    assert_int_equal(merge(), CR_ERR_NOT_FOUND);
    assert_int_equal(count_files(&newcomer), 1);
    start(&newcomer, newcomer.disk);
    assert_true(look_up(&txs[0].id).found && !look_up(&(struct cr_hash){{7}}).is_unavailable);
    expect_whole();
    check(&provider);
    provider.history->is_settled = true;
    provider.history->options.piece_bytes = 1 << 20;
    assert_int_equal(cr_history_merge(provider.history, 0, &failure), CR_ERR_NOT_FOUND);
}

/* As in an archive. The log also repairs the merged piece. */
static void aged_pieces_are_merged_beside_a_whole_log(void **state)
{
    (void)state;
    provide(1);
    check(&provider);
    provider.history->is_settled = true;
    provider.history->options.piece_bytes = 1 << 20;
    assert_int_equal(cr_history_merge(provider.history, COMMITS - 1, &failure), CR_ERR_NOT_FOUND);
    OK(cr_history_merge(provider.history, COMMITS, &failure));
    start(&provider, provider.disk);
    assert_int_equal(count_missing(&provider), 0);
    flip(&provider, LARGE, -500);
    assert_true(count_missing(&provider) > 0);
    OK(transcribe());
    assert_int_equal(count_missing(&provider), 0);
    assert_int_equal(count_files(&provider), 1);
}

static void a_start_reports_damaged_ids(void **state)
{
    (void)state;
    fetch_small_pieces();
    start(&newcomer, newcomer.disk);
    cr_memory_disk_flip(newcomer.disk, "history/ids/00000001-00000001.run", 1000);
    const int log = logged_begin();
    cr_report_level(CR_LOG_LEVEL_WARN);
    start(&newcomer, newcomer.disk);
    cr_report_level(CR_LOG_LEVEL_ERROR);
    assert_true(logged_end(log, "event=index-rebuilt"));
    expect_whole();
}

static void a_merge_stops_at_unnoticed_damage(void **state)
{
    (void)state;
    fetch_small_pieces();
    flip(&newcomer, LARGE, -500);
    const uint32_t missing = count_missing(&newcomer);
    start(&newcomer, newcomer.disk);
    newcomer.history->is_settled = true;
    assert_int_equal(merge(), CR_ERR_NOT_FOUND);
    assert_int_equal(count_files(&newcomer), 3);
    assert_int_equal(count_missing(&newcomer), missing);
}

/* Each call of the disk fails once, and then the power does. */
static void an_interrupted_merge_loses_and_leaves_nothing(void **state)
{
    struct cr_prng prng = cr_prng_stream(49, 0, 0);
    (void)state;
    OK(fetch(HONEST, AWAY, AWAY));
    check(&newcomer);
    start(&newcomer, newcomer.disk);
    struct cr_memory_disk *before = cr_memory_disk_copy(newcomer.disk);
    bool was_hit = true;
    for (uint64_t call = 1; was_hit; call++) {
        start(&newcomer, cr_memory_disk_copy(before));
        newcomer.history->is_settled = true;
        struct cr_disk_faults *faults = cr_memory_disk_faults(newcomer.disk);
        faults->fail_at = faults->calls + call;
        faults->error = ENOSPC;
        (void)merge();
        was_hit = faults->hit;
        faults->fail_at = 0;
        assert_int_equal(count_missing(&newcomer), 0);
        struct cr_memory_disk *copy = cr_memory_disk_copy(newcomer.disk);
        cr_memory_disk_crash(copy, &prng);
        start(&newcomer, copy);
        expect_whole();
        newcomer.history->is_settled = true;
        assert_int_equal(merge(), CR_ERR_NOT_FOUND);
        assert_int_equal(count_files(&newcomer), 1);
    }
    cr_memory_disk_free(before);
}

static void a_merged_piece_does_not_prolong_old_commits(void **state)
{
    const struct cr_history_limits age = {UINT64_MAX, heads[LATE].timestamp_ms};
    (void)state;
    fetch_small_pieces();
    assert_int_equal(merge(), CR_ERR_NOT_FOUND);
    assert_true(cr_history_trim(newcomer.history, age));
    assert_false(cr_history_trim(newcomer.history, age));
    start(&newcomer, newcomer.disk);
    assert_int_equal(cr_history_floor(newcomer.history), LATE - 1);
    assert_false(look_up(&txs[0].id).found);
    assert_true(look_up(&txs[txs_count - 1].id).found);
    OK(fetch(HONEST, AWAY, AWAY));
    expect_whole();
}

static bool serves(const struct side *side, uint8_t block, bool takes_unconfirmed)
{
    static uint8_t bytes[8 + CR_BLOCK_BYTES_MAX];
    const uint8_t request[] = {block, 0, 0, 0, CR_BACKFILL_KNOWS_MOVEMENTS, takes_unconfirmed};
    struct cr_writer out = cr_writer_of(bytes, sizeof bytes);
    return cr_backfill_serve(side->history, LARGE, cr_reader_of(request, sizeof request), &out);
}

static void a_transfer_does_not_go_on_in_a_merged_piece(void **state)
{
    (void)state;
    fetch_small_pieces();
    assert_int_equal(merge(), CR_ERR_NOT_FOUND);
    assert_true(serves(&newcomer, 0, false));
    assert_false(serves(&newcomer, 1, false));
    start(&newcomer, newcomer.disk);
    assert_true(serves(&newcomer, 1, false));
}

/* Of the one piece that the newcomer has after a merge. */
static void write_part(uint64_t first, uint64_t last)
{
    OK(cr_merge_write_part(&newcomer.history->folder, (struct cr_commit_range){1, COMMITS},
                           (struct cr_commit_range){first, last}, &failure));
}

static void a_damaged_piece_gives_way_to_intact_parts(void **state)
{
    (void)state;
    fetch_small_pieces();
    assert_int_equal(merge(), CR_ERR_NOT_FOUND);
    write_part(1, LATE);
    write_part(LATE + 1, COMMITS);
    flip(&newcomer, LARGE, 1000);
    start(&newcomer, newcomer.disk);
    OK(cr_history_sort_out(newcomer.history, newcomer.reader, &failure));
    expect_whole();
}

static void a_piece_is_not_cut_if_the_next_one_has_its_rest(void **state)
{
    const struct cr_history_limits age = {UINT64_MAX, heads[LATE].timestamp_ms};
    (void)state;
    fetch_small_pieces();
    assert_int_equal(merge(), CR_ERR_NOT_FOUND);
    write_part(1, LATE + 2);
    write_part(EPOCH + 1, COMMITS);
    assert_true(cr_history_set_aside(newcomer.history, newcomer.history->entries));
    start(&newcomer, newcomer.disk);
    check(&newcomer);
    while (cr_history_trim(newcomer.history, age))
        continue;
    check(&newcomer);
    assert_int_equal(cr_history_floor(newcomer.history), LATE - 1);
    assert_int_equal(newcomer.history->count + newcomer.history->damaged, 1);
}

static void others_confirm_a_merged_piece_as_a_whole(void **state)
{
    (void)state;
    fetch_small_pieces();
    assert_int_equal(merge(), CR_ERR_NOT_FOUND);
    start(&newcomer, newcomer.disk);
    struct side merged = newcomer;
    newcomer.history = NULL;
    newcomer.disk = NULL;
    start(&newcomer, cr_memory_disk_new());
    memset(&net, 0, sizeof net);
    net.has_old_keys = true;
    net.histories[1] = merged.history;
    OK(fetch(HONEST, HONEST, AWAY));
    assert_true(count_files(&newcomer) == 1 && net.requests[1] < 5);
    cr_history_close(merged.history);
    cr_memory_disk_free(merged.disk);
}

/* ---- what too few peers have ---- */

static void spoiled_signatures_do_not_spread_and_are_replaced(void **state)
{
    (void)state;
    net.has_old_keys = true;
    net.at = 2000;
    OK(fetch(FLIPS, AWAY, AWAY));
    check(&newcomer);
    start(&newcomer, newcomer.disk);
    assert_true(!serves(&newcomer, 0, false) && serves(&newcomer, 0, true));
    OK(fetch(FLIPS, HONEST, AWAY));
    assert_int_equal(merge(), CR_ERR_NOT_FOUND);
    assert_false(serves(&newcomer, 0, false));
    OK(fetch(FLIPS, HONEST, HONEST));
    start(&newcomer, newcomer.disk);
    expect_whole();
    assert_true(serves(&newcomer, 0, false));
}

static void a_liar_does_not_confirm_itself_through_an_honest_peer(void **state)
{
    (void)state;
    net.has_old_keys = true;
    net.at = 2000;
    OK(fetch(FLIPS, AWAY, AWAY));
    struct side honest = newcomer;
    newcomer.history = NULL;
    newcomer.disk = NULL;
    start(&newcomer, cr_memory_disk_new());
    net.histories[2] = honest.history;
    OK(fetch(EMPTY, HONEST, AWAY));
    OK(fetch(FLIPS, HONEST, AWAY));
    assert_false(serves(&newcomer, 0, false));
    cr_history_close(honest.history);
    cr_memory_disk_free(honest.disk);
}

static void a_silent_peer_delays_the_confirmation_once(void **state)
{
    (void)state;
    net.has_old_keys = true;
    provide(1);
    OK(fetch(HONEST, AWAY, AWAY));
    OK(fetch(HONEST, SILENT, AWAY));
    assert_int_equal(net.requests[2], 1);
}

static void a_second_peer_confirms_a_lone_provider(void **state)
{
    (void)state;
    net.has_old_keys = true;
    OK(fetch(HONEST, AWAY, AWAY));
    OK(fetch(AWAY, HONEST, AWAY));
    assert_true(serves(&newcomer, 0, false));
}

static void a_gap_hides_only_what_nothing_confirms(void **state)
{
    struct side *side = &newcomer;
    (void)state;
    check(&provider);
    flip(&provider, LARGE, -500);
    assert_int_equal(fetch(HONEST, AWAY, AWAY), CR_ERR_NOT_FOUND);
    assert_int_equal(count_files(side), 1); /* it knows no digest there, so one peer is too few */
    assert_int_equal(fetch(HONEST, HONEST, AWAY), CR_ERR_NOT_FOUND);
    check(side);
    assert_int_equal(cr_history_floor(side->history), 2 * EPOCH);
    assert_true(cr_history_has(side->history, EPOCH) && look_up(&txs[0].id).found);
    add_other_branch(side, EPOCH + 1, EPOCH + 2);
    check(side);
    assert_false(cr_history_has(side->history, EPOCH + 1));
}

static void prove_in_all_trees(struct cr_leaves *leaves, const struct executed *tx)
{
    struct cr_history_item item;
    struct cr_tlog before;
    struct cr_tlog_path path;
    uint8_t leaf[CR_TLOG_LEAF_BYTES];
    OK(cr_leaves_find(leaves, (struct cr_place){tx->commit, tx->position}, &before, &item));
    cr_history_item_leaf(&item, leaf);
    struct cr_tlog after = before;
    cr_tlog_add(&after, leaf, sizeof leaf);
    const struct cr_hash hash = cr_tlog_hash_leaf(leaf, sizeof leaf), then = cr_tlog_root(&after);
    for (const struct cr_ledger_head *head = heads + tx->commit; head <= heads + COMMITS; head++) {
        const struct cr_hash root = cr_tlog_root(&head->log);
        OK(cr_leaves_prove(leaves, &before, head->log.size, &path));
        assert_true(cr_tlog_includes(&root, head->log.size, hash, &path));
        const struct cr_hash earlier = cr_tlog_root_at(head->log.size, hash, &path);
        assert_memory_equal(&earlier, &then, sizeof then);
    }
}

static void each_leaf_is_proven_in_each_later_tree(void **state)
{
    (void)state;
    static struct cr_replay replay;
    provide(16 * 1024);
    replay.cursor.history = provider.history;
    replay.walk.log = provider.log;
    replay.walk.reader = provider.reader;
    struct cr_leaves *leaves = cr_leaves_new(&replay);
    OK(cr_state_reader_begin(provider.reader));
    cr_leaves_begin(leaves, UINT64_MAX);
    for (uint32_t i = 0; i < txs_count; i++) {
        if (i % 4 == 0) cr_leaves_forget(leaves);
        prove_in_all_trees(leaves, &txs[i]);
    }
    OK(cr_state_reader_end(provider.reader));
    cr_history_cursor_close(&replay.cursor);
    free(leaves);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_leaf_is_proven_in_each_later_tree),
        cmocka_unit_test_setup(the_log_gives_way_only_to_checked_pieces, begin),
        cmocka_unit_test_setup(a_lost_record_is_passed, begin),
        cmocka_unit_test_setup(one_honest_provider_is_enough, begin),
        cmocka_unit_test_setup(no_changed_or_missing_byte_of_an_answer_is_stored, begin),
        cmocka_unit_test_setup(the_right_last_digest_alone_proves_nothing, begin),
        cmocka_unit_test_setup(unproven_pieces_confirm_their_common_part, begin),
        cmocka_unit_test_setup(signatures_of_old_keys_are_compared, begin),
        cmocka_unit_test_setup(a_flipped_bit_costs_one_block_until_it_is_repaired, begin),
        cmocka_unit_test_setup(providers_may_end_their_pieces_elsewhere, begin),
        cmocka_unit_test_setup(a_provider_with_damage_is_not_named, begin),
        cmocka_unit_test_setup(absence_is_certain_only_with_all_ids, begin),
        cmocka_unit_test_setup(only_limits_delete_pieces, begin),
        cmocka_unit_test_setup(a_piece_of_another_branch_is_set_aside, begin),
        cmocka_unit_test_setup(another_branch_is_never_served, begin),
        cmocka_unit_test_setup(a_full_disk_confirms_no_forgery, begin),
        cmocka_unit_test_setup(an_overlong_piece_is_passed_over, begin),
        cmocka_unit_test_setup(long_pieces_do_not_prolong_the_wait_for_a_silent_peer, begin),
        cmocka_unit_test_setup(a_full_disk_and_a_power_failure_lose_nothing, begin),
        cmocka_unit_test_setup(small_pieces_are_merged_below_the_log, begin),
        cmocka_unit_test_setup(aged_pieces_are_merged_beside_a_whole_log, begin),
        cmocka_unit_test_setup(a_start_reports_damaged_ids, begin),
        cmocka_unit_test_setup(a_merge_stops_at_unnoticed_damage, begin),
        cmocka_unit_test_setup(an_interrupted_merge_loses_and_leaves_nothing, begin),
        cmocka_unit_test_setup(a_merged_piece_does_not_prolong_old_commits, begin),
        cmocka_unit_test_setup(a_transfer_does_not_go_on_in_a_merged_piece, begin),
        cmocka_unit_test_setup(spoiled_signatures_do_not_spread_and_are_replaced, begin),
        cmocka_unit_test_setup(a_damaged_piece_gives_way_to_intact_parts, begin),
        cmocka_unit_test_setup(a_piece_is_not_cut_if_the_next_one_has_its_rest, begin),
        cmocka_unit_test_setup(others_confirm_a_merged_piece_as_a_whole, begin),
        cmocka_unit_test_setup(a_liar_does_not_confirm_itself_through_an_honest_peer, begin),
        cmocka_unit_test_setup(a_silent_peer_delays_the_confirmation_once, begin),
        cmocka_unit_test_setup(a_second_peer_confirms_a_lone_provider, begin),
        cmocka_unit_test_setup(a_gap_hides_only_what_nothing_confirms, begin),
    };
    return cmocka_run_group_tests(tests, make_chain, end_chain);
}
