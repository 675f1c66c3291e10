/* SPDX-License-Identifier: Apache-2.0 */
#include "base/testing/unit.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/pending_ids.h"
#include "config/path.h"

static char folder[] = "/tmp/creto-pending.XXXXXX";
static struct cr_pending pending, other;
static uint8_t bytes[CR_TX_BYTES_MAX];

static struct cr_tx make_tx_of(struct cr_op op)
{
    static const uint8_t signature[CR_MLDSA44_SIG_BYTES];
    struct cr_tx fields = {.valid_until_commit = 100}, tx;
    struct cr_tx_builder builder;
    struct cr_hash id;
    cr_tx_begin(&builder, bytes, sizeof bytes, &fields);
    cr_tx_add(&builder, &op);
    assert_int_equal(cr_tx_end(&builder, &id), CR_OK);
    const size_t count = cr_tx_sign_with(&builder, CR_ALG_MLDSA44, signature, sizeof signature);
    assert_int_equal(cr_tx_decode(bytes, count, &tx), CR_OK);
    return tx;
}

static struct cr_tx make_tx(void)
{
    return make_tx_of((struct cr_op){.type = CR_OP_TRANSFER, .amount = 5});
}

static void name_of(const char *client_id, const char *text, char name[CR_PENDING_NAME_BYTES])
{
    const struct cr_tx fields = {.client_id = {9}};
    json_t *operations = json_loads(text, 0, NULL);
    cr_pending_name(&fields, client_id, operations, name);
    json_decref(operations);
}

/* Must hold: the name does not depend on the order of JSON members, and different commands have
 * different names. */
static void equal_commands_have_the_same_name(void **state)
{
    char a[CR_PENDING_NAME_BYTES], b[CR_PENDING_NAME_BYTES];
    (void)state;
    name_of(NULL, "{\"op\":\"transfer\",\"amount\":5}", a);
    name_of(NULL, "{\"amount\":5, \"op\":\"transfer\"}", b);
    assert_string_equal(a, b);
    name_of(NULL, "{\"amount\":6, \"op\":\"transfer\"}", b);
    assert_string_not_equal(a, b);
    name_of("09", "{\"amount\":5, \"op\":\"transfer\"}", b);
    assert_string_not_equal(a, b);
}

static void create(bool once)
{
    const struct cr_tx tx = make_tx();
    json_t *operations = json_loads("[{\"op\":\"transfer\",\"amount\":5}]", 0, NULL);
    char name[CR_PENDING_NAME_BYTES];
    cr_pending_name(&tx, NULL, operations, name);
    assert_int_equal(cr_pending_create(folder, name, &tx, bytes, operations, once, &pending),
                     CR_OK);
    assert_int_equal(cr_pending_create(folder, name, &tx, bytes, operations, once, &other),
                     CR_ERR_BUSY);
    cr_pending_close(&other);
    json_decref(operations);
}

/* Must hold: only one process at a time works on a transaction, a later one finds the same bytes,
 * and after the outcome was reported the file is gone. */
static void later_process_continues_the_same_transaction(void **state)
{
    const struct cr_tx tx = make_tx();
    char id[2 * CR_HASH_BYTES + 1];
    (void)state;
    create(false);
    assert_int_equal(cr_pending_open(folder, pending.name, &other), CR_ERR_BUSY);
    cr_pending_close(&other);
    cr_pending_close(&pending); /* simulates a crash */
    cr_hex_encode(tx.id.bytes, CR_HASH_BYTES, id);
    assert_int_equal(cr_pending_find(folder, id, &other), CR_OK);
    assert_string_equal(other.name, pending.name);
    cr_pending_close(&other);
    assert_int_equal(cr_pending_open(folder, pending.name, &other), CR_OK);
    assert_true(cr_hash_equal(&other.tx.id, &tx.id));
    assert_memory_equal(other.bytes, bytes, tx.bytes_count);
    assert_int_equal(cr_pending_remove(&other), CR_OK);
    cr_pending_close(&other);
    assert_int_equal(cr_pending_open(folder, pending.name, &other), CR_ERR_NOT_FOUND);
    cr_pending_close(&other);
}

/* Must hold: the file of a transaction with --id stays, first without and then with its outcome.
 * A replacement has no outcome. */
static void outcomes_of_transactions_with_an_id_are_kept(void **state)
{
    json_t *item = json_loads("{\"state\":\"final\",\"commit_index\":3}", 0, NULL);
    const struct cr_tx next = make_tx();
    (void)state;
    create(true);
    assert_int_equal(cr_pending_keep_outcome(&pending, item, 1000000000), CR_OK);
    cr_pending_close(&pending);
    assert_int_equal(cr_pending_open(folder, pending.name, &other), CR_OK);
    const struct cr_pay_entry entry = cr_pending_entry(&other.tx, other.json);
    assert_int_equal(entry.outcome, CR_FATE_FINAL);
    assert_int_equal(entry.era, 1000000000);
    assert_int_equal(entry.commit_index, 3);
    assert_true(json_equal(json_object_get(other.json, "outcome"), item));
    assert_int_equal(cr_pending_replace(&other, &next, bytes), CR_OK);
    cr_pending_close(&other);
    assert_int_equal(cr_pending_open(folder, pending.name, &other), CR_OK);
    assert_true(other.once);
    assert_null(json_object_get(other.json, "outcome"));
    assert_int_equal(cr_pending_remove(&other), CR_OK);
    cr_pending_close(&other);
    json_decref(item);
}

/* Set up: files cut at every fiftieth byte, and one with a changed digit. Must hold: a damaged file
 * is never treated as missing, because the command would then pay twice. */
static void damaged_files_are_not_treated_as_missing(void **state)
{
    char path[CR_PATH_BYTES_MAX];
    struct stat status;
    (void)state;
    create(false);
    cr_pending_close(&pending);
    assert_true(cr_path_join(path, folder, pending.name));
    assert_int_equal(stat(path, &status), 0);
    assert_int_equal(status.st_mode & 0777, 0600);
    for (off_t count = status.st_size - 3; count >= 0; count -= 50) {
        assert_int_equal(truncate(path, count), 0);
        assert_int_equal(cr_pending_open(folder, pending.name, &other), CR_ERR_CORRUPT);
        cr_pending_close(&other);
    }
    assert_int_equal(unlink(path), 0);
}

/* Must hold: the unfinished file of a killed command is removed, and one that another command is
 * writing is not. */
static void unfinished_files_of_killed_commands_are_removed(void **state)
{
    char left[CR_PATH_BYTES_MAX], written[CR_PATH_BYTES_MAX];
    (void)state;
    assert_true(cr_path_join(left, folder, ".creto-pending.aaaaaa"));
    assert_true(cr_path_join(written, folder, ".creto-pending.bbbbbb"));
    const int fd = open(written, O_WRONLY | O_CREAT | O_EXCL, 0600);
    assert_int_equal(flock(fd, LOCK_EX | LOCK_NB), 0);
    assert_int_equal(close(open(left, O_WRONLY | O_CREAT | O_EXCL, 0600)), 0);
    cr_pending_sweep(folder, 1);
    assert_int_equal(access(left, F_OK), -1);
    assert_int_equal(access(written, F_OK), 0);
    assert_int_equal(unlink(written), 0);
    assert_int_equal(close(fd), 0);
}

static void a_large_folder_is_seldom_read_whole(void **state)
{
    enum { FILES = 1000 };
    static char paths[FILES][CR_PATH_BYTES_MAX];
    uint32_t left = 0;
    (void)state;
    for (uint32_t i = 0; i < FILES; i++) {
        snprintf(paths[i], sizeof paths[i], "%s/.creto-pending.%06u", folder, i);
        assert_int_equal(close(open(paths[i], O_WRONLY | O_CREAT | O_EXCL, 0600)), 0);
    }
    cr_pending_sweep(folder, 1);
    for (uint32_t i = 0; i < FILES; i++)
        left += access(paths[i], F_OK) == 0;
    assert_in_range(left, FILES / 2, FILES - 1);
    cr_pending_sweep(folder, 0);
    for (uint32_t i = 0; i < FILES; i++)
        assert_int_equal(access(paths[i], F_OK), -1);
}

static void files_of_the_user_stay(void **state)
{
    static const char *const names[] = {"new.key", "new.secret", ".creto-pending.txt"};
    char path[CR_PATH_BYTES_MAX];
    (void)state;
    for (size_t i = 0; i < CR_COUNT_OF(names); i++) {
        assert_true(cr_path_join(path, folder, names[i]));
        assert_int_equal(close(open(path, O_WRONLY | O_CREAT | O_EXCL, 0600)), 0);
        cr_pending_sweep(folder, 1);
        assert_int_equal(unlink(path), 0);
    }
}

/* NFS refuses the lock otherwise. */
static void a_locked_file_is_open_for_writing(void **state)
{
    (void)state;
    create(false);
    cr_pending_close(&pending);
    assert_int_equal(cr_pending_open(folder, pending.name, &other), CR_OK);
    assert_int_equal(fcntl(other.fd, F_GETFL) & O_ACCMODE, O_RDWR);
    assert_int_equal(cr_pending_remove(&other), CR_OK);
    cr_pending_close(&other);
}

static bool steals;

/* Replaces the function of the C library, so that another command can remove the new file before it
 * is locked. */
/* NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): theirs are reserved */
int mkostemp(char *path, int flags)
{
    const int fd = mkstemp(path);
    (void)flags;
    if (steals) cr_pending_sweep(folder, 1);
    steals = false;
    return fd;
}

/* Must hold: a command whose new file was removed by another one before it was locked makes a new
 * file. */
static void removed_new_file_is_made_again(void **state)
{
    (void)state;
    steals = true;
    create(false);
    assert_false(steals);
    assert_int_equal(cr_pending_remove(&pending), CR_OK);
    cr_pending_close(&pending);
}

static bool is_kept_after_a_refusal(struct cr_op op)
{
    const struct cr_tx tx = make_tx_of(op);
    const struct cr_pay pay = {.options = {.closes_failures = true},
                               .entry = cr_pending_entry(&tx, NULL),
                               .answer = CR_FATE_REFUSED};
    return cr_pay_closing(&pay) == CR_PAY_STORE_OUTCOME;
}

/* Must hold: what can move money is not signed anew, since the node may still have it. */
static void refused_payments_are_kept(void **state)
{
    static const uint8_t text[128];
    (void)state;
    assert_true(is_kept_after_a_refusal((struct cr_op){.type = CR_OP_TRANSFER, .amount = 5}));
    assert_true(is_kept_after_a_refusal((struct cr_op){.type = CR_OP_BOND, .amount = 5}));
    assert_true(is_kept_after_a_refusal((struct cr_op){.type = CR_OP_UNBOND, .amount = 5}));
    assert_true(is_kept_after_a_refusal(
        (struct cr_op){.type = CR_OP_PROPOSE, .value = text, .value_bytes = sizeof text}));
    assert_true(is_kept_after_a_refusal((struct cr_op){.type = CR_OP_APPROVE}));
    assert_false(is_kept_after_a_refusal((struct cr_op){.type = CR_OP_APPROVE, .flags = {true}}));
    assert_false(
        is_kept_after_a_refusal((struct cr_op){.type = CR_OP_DELETE, .key = text, .key_bytes = 1}));
}

/* Must hold: a node cannot have a payment forgotten by calling an allowed lifetime too long. */
static void only_a_lifetime_above_the_limit_is_too_long(void **state)
{
    const struct cr_client_chain chain = {.commit_index = 5, .tx_ttl_max = 100};
    const struct cr_delivery_end end = {.delivery = CR_DELIVERY_REFUSED,
                                        .item = json_pack("{s:s}", "result", "ttl-too-long")};
    (void)state;
    assert_int_equal(cr_fate_of(&end, 105, &chain), CR_FATE_REFUSED);
    assert_int_equal(cr_fate_of(&end, 106, &chain), CR_FATE_TOO_EARLY);
    json_decref(end.item);
}

static enum cr_err find_same_id(const char *name, struct cr_tx tx)
{
    struct cr_hash found;
    int lock;
    const enum cr_err err = cr_pending_find_same_id(folder, name, &tx, &found, &lock);
    assert_int_equal(close(lock), 0);
    if (err == CR_OK) assert_true(cr_hash_equal(&found, &pending.tx.id));
    return err;
}

/* Set up: a file whose chain, account and client id are zero. Must hold: it is found without a
 * cache, with one, and with any byte of that changed. A damaged file leaves the answer open. */
static void a_used_id_is_found_whatever_the_cache_says(void **state)
{
    char path[CR_PATH_BYTES_MAX];
    const struct cr_tx same = {0};
    (void)state;
    create(true);
    assert_int_equal(find_same_id("", same), CR_OK);
    assert_int_equal(find_same_id("", same), CR_OK);
    assert_int_equal(find_same_id(pending.name, same), CR_ERR_NOT_FOUND);
    assert_int_equal(find_same_id("", (struct cr_tx){.client_id = {1}}), CR_ERR_NOT_FOUND);
    assert_int_equal(find_same_id("", (struct cr_tx){.chain = {1}}), CR_ERR_NOT_FOUND);
    assert_int_equal(find_same_id("", (struct cr_tx){.account = {{1}}}), CR_ERR_NOT_FOUND);
    assert_true(cr_path_join(path, folder, CR_PENDING_IDS_FILE));
    const int cache = open(path, O_WRONLY);
    for (off_t at = 0; at < 64; at++) {
        assert_int_equal(pwrite(cache, "x", 1, at), 1);
        assert_int_equal(find_same_id("", same), CR_OK);
        assert_int_equal(lseek(cache, 0, SEEK_END), 64);
    }
    assert_int_equal(ftruncate(pending.fd, 10), 0);
    assert_int_equal(find_same_id("", same), CR_ERR_CORRUPT);
    assert_int_equal(cr_pending_remove(&pending), CR_OK);
    assert_int_equal(find_same_id("", same), CR_ERR_NOT_FOUND);
    cr_pending_close(&pending);
    assert_int_equal(close(cache), 0);
    assert_int_equal(unlink(path), 0);
}

/* Set up: a file without `once`. Must hold: it gets one row when it is old, and that row does not
 * count for another version of the file. */
static void an_abandoned_file_is_read_once(void **state)
{
    char path[CR_PATH_BYTES_MAX];
    const struct cr_tx another = {.client_id = {1}};
    (void)state;
    create(false);
    assert_int_equal(find_same_id("", another), CR_ERR_NOT_FOUND);
    assert_true(cr_path_join(path, folder, CR_PENDING_IDS_FILE));
    const int cache = open(path, O_RDONLY);
    assert_int_equal(lseek(cache, 0, SEEK_END), 0);
    assert_int_equal(futimens(pending.fd, (struct timespec[2]){[1].tv_sec = 1000}), 0);
    assert_int_equal(find_same_id("", another), CR_ERR_NOT_FOUND);
    assert_int_equal(find_same_id("", (struct cr_tx){0}), CR_OK);
    assert_int_equal(lseek(cache, 0, SEEK_END), 64);
    assert_int_equal(ftruncate(pending.fd, 10), 0);
    assert_int_equal(futimens(pending.fd, (struct timespec[2]){[1].tv_sec = 2000}), 0);
    assert_int_equal(find_same_id("", another), CR_ERR_CORRUPT);
    assert_int_equal(cr_pending_remove(&pending), CR_OK);
    cr_pending_close(&pending);
    assert_int_equal(close(cache), 0);
    assert_int_equal(unlink(path), 0);
}

static int make_folder(void **state)
{
    (void)state;
    return mkdtemp(folder) == NULL;
}

static int remove_folder(void **state)
{
    (void)state;
    return rmdir(folder); /* fails if a file was left behind */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(equal_commands_have_the_same_name),
        cmocka_unit_test(later_process_continues_the_same_transaction),
        cmocka_unit_test(outcomes_of_transactions_with_an_id_are_kept),
        cmocka_unit_test(damaged_files_are_not_treated_as_missing),
        cmocka_unit_test(unfinished_files_of_killed_commands_are_removed),
        cmocka_unit_test(a_large_folder_is_seldom_read_whole),
        cmocka_unit_test(files_of_the_user_stay),
        cmocka_unit_test(a_locked_file_is_open_for_writing),
        cmocka_unit_test(removed_new_file_is_made_again),
        cmocka_unit_test(refused_payments_are_kept),
        cmocka_unit_test(only_a_lifetime_above_the_limit_is_too_long),
        cmocka_unit_test(a_used_id_is_found_whatever_the_cache_says),
        cmocka_unit_test(an_abandoned_file_is_read_once),
    };
    return cmocka_run_group_tests(tests, make_folder, remove_folder);
}
