/* SPDX-License-Identifier: Apache-2.0 */
#include "store/testing/disk.h"

#include "store/epochs_internal.h"

enum { HEAD_BYTES = 32 };

static uint8_t body[CR_EPOCH_CERT_BYTES_MAX], got[CR_EPOCH_CERT_BYTES_MAX];

static enum cr_err try_open(struct cr_epochs **out)
{
    struct cr_store_failure failure = {0};
    static const char certs[] = "epochs", vote[] = "epoch";
    const enum cr_err err = cr_epochs_open_with(test_files, certs, vote, out, &failure);
    assert_int_equal(failure.err, err);
    return err;
}

static struct cr_epochs *open_both(void)
{
    struct cr_epochs *epochs = NULL;
    assert_int_equal(try_open(&epochs), CR_OK);
    return epochs;
}

/* Body number n, of n bytes and a few. */
static size_t make(uint32_t n)
{
    for (uint32_t i = 0; i < n + 40; i++)
        body[i] = (uint8_t)(i * 7 + n);
    return n + 40;
}

static void expect(struct cr_epochs *epochs, uint64_t epoch, uint32_t n)
{
    const size_t count = make(n);
    assert_true(cr_epochs_has(epochs, epoch));
    assert_int_equal(cr_epochs_get(epochs, epoch, got), count);
    assert_memory_equal(got, body, count);
}

/* Goal: certificates stored in any order are found, also after a restart. Evidence votes stored
 * between them are never returned as certificates. */
static void certificates(void **state)
{
    (void)state;
    struct cr_epochs *epochs = open_both();
    assert_false(cr_epochs_has(epochs, 2));
    assert_int_equal(cr_epochs_get(epochs, 2, got), 0);
    assert_true(cr_epochs_put(epochs, 700, body, make(700)));
    assert_true(cr_epochs_keep(epochs, 3, body, make(9)));
    assert_true(cr_epochs_put(epochs, 2, body, make(2)));
    for (uint32_t life = 0; life < 2; life++) {
        expect(epochs, 2, 2);
        expect(epochs, 700, 700);
        assert_false(cr_epochs_has(epochs, 3));
        assert_false(cr_epochs_has(epochs, 701));
        assert_false(cr_epochs_has(epochs, UINT64_MAX));
        cr_epochs_close(epochs);
        epochs = open_both();
    }
    cr_epochs_close(epochs);
}

/* Goal: a torn end is cut off wherever it tears, damage loses only the record that it hits, and
 * what is put afterwards is found. Method: every length of a file of three records; then every byte
 * of it damaged. */
static void torn_tail(void **state)
{
    (void)state;
    static struct test_file whole, torn;
    static const char path[] = "epochs";
    struct cr_epochs *epochs = open_both();
    size_t ends[4] = {0};
    for (uint32_t n = 2; n < 5; n++) {
        ends[n - 1] = ends[n - 2] + HEAD_BYTES + make(n);
        assert_true(cr_epochs_put(epochs, n, body, make(n)));
    }
    cr_epochs_close(epochs);
    file_load(path, &whole);
    assert_int_equal(whole.count, ends[3]);
    for (size_t cut = 0; cut < 2 * whole.count; cut++) {
        torn = whole;
        if (cut < whole.count)
            torn.count = cut;
        else
            torn.bytes[cut - whole.count] ^= 1;
        const size_t damaged = cut % whole.count;
        file_save(path, &torn);
        epochs = open_both();
        for (uint32_t n = 2; n < 5; n++)
            assert_true(cr_epochs_has(epochs, n) ==
                        (damaged >= ends[n - 1] || (cut >= whole.count && damaged < ends[n - 2])));
        assert_true(cr_epochs_put(epochs, 9, body, make(9)));
        cr_epochs_close(epochs);
        epochs = open_both();
        expect(epochs, 9, 9);
        cr_epochs_close(epochs);
    }
}

/* Goal: damage far before the end, which start-up does not check, is found on reading, and the
 * certificate can then be stored again. Method: append enough certificates of the largest size. */
static void old_damage(void **state)
{
    (void)state;
    static const uint8_t other = 0xff;
    static const char path[] = "epochs";
    struct cr_epochs *epochs = open_both();
    for (uint64_t n = 2; n < 44; n++)
        assert_true(cr_epochs_put(epochs, n, body, sizeof body));
    cr_epochs_close(epochs);
    file_write(path, HEAD_BYTES + 1000, &other, 1);
    epochs = open_both();
    assert_true(cr_epochs_has(epochs, 2));
    assert_int_equal(cr_epochs_get(epochs, 2, got), 0);
    assert_false(cr_epochs_has(epochs, 2));
    assert_int_equal(cr_epochs_get(epochs, 3, got), sizeof body);
    assert_true(cr_epochs_put(epochs, 2, body, make(2)));
    expect(epochs, 2, 2);
    cr_epochs_close(epochs);
    epochs = open_both();
    expect(epochs, 2, 2);
    cr_epochs_close(epochs);
}

/* ---- what others read ---- */

struct seen {
    uint64_t epochs[8];
    uint32_t count, most;
};

static bool see(void *context, const struct cr_epoch_cert *cert)
{
    struct seen *seen = context;
    assert_true(seen->count < CR_COUNT_OF(seen->epochs));
    assert_int_equal(cert->votes_count, 1);
    seen->epochs[seen->count++] = cert->epoch.number;
    return seen->count < seen->most;
}

static struct cr_epochs_survey survey(struct seen *seen)
{
    struct cr_epochs_survey out;
    struct cr_store_failure failure;
    seen->count = 0;
    assert_int_equal(cr_epochs_survey_with(test_files, "epochs", see, seen, &out, &failure), CR_OK);
    return out;
}

/* A certificate with one vote. */
static size_t make_vote(uint64_t epoch)
{
    static uint8_t vote[CR_EPOCH_VOTE_BYTES];
    struct cr_writer writer = cr_writer_of(body, sizeof body);
    cr_epoch_cert_write(&writer, &(struct cr_epoch_cert){.epoch = {.number = epoch, .index = 1},
                                                         .votes_count = 1,
                                                         .votes = vote});
    return writer.position;
}

static uint32_t survey_reads, failing_read;

static ssize_t read_bytes(void *disk, int fd, void *bytes, size_t count, uint64_t offset)
{
    if (++survey_reads != failing_read) return test_files->read(disk, fd, bytes, count, offset);
    errno = ESTALE;
    return -1;
}

/* Goal: a certificate that cannot be read now ends a survey, and does not count as damaged.
 * Method: each read fails in turn. */
static void an_unread_certificate_is_no_damage(void **state)
{
    (void)state;
    struct cr_epochs *epochs = open_both();
    assert_true(cr_epochs_put(epochs, 2, body, make_vote(2)));
    cr_epochs_close(epochs);
    struct cr_files files = *test_files;
    files.read = read_bytes;
    enum cr_err err = CR_ERR_IO;
    for (failing_read = 1; err != CR_OK; failing_read++) {
        struct cr_epochs_survey found;
        struct cr_store_failure failure;
        struct seen seen = {.most = 8};
        survey_reads = 0;
        err = cr_epochs_survey_with(&files, "epochs", see, &seen, &found, &failure);
        assert_int_equal(err != CR_OK, survey_reads >= failing_read);
    }
}

/* Goal: a survey finds every certificate and every kept vote that is whole, and none else.
 * Method: one of each kind; the file is damaged in the middle, torn, and gone. */
static void surveys(void **state)
{
    (void)state;
    static struct test_file whole, other;
    static const char path[] = "epochs";
    struct seen seen = {.most = 8};
    assert_int_equal(survey(&seen).records, 0); /* there is no such file */
    struct cr_epochs *epochs = open_both();
    const size_t bytes = HEAD_BYTES + make_vote(2);
    assert_true(cr_epochs_put(epochs, 2, body, make_vote(2)));
    assert_true(cr_epochs_keep(epochs, 2, body, make_vote(2)));
    assert_true(cr_epochs_put(epochs, 3, body, make_vote(3)));
    assert_true(cr_epochs_put(epochs, 4, body, make(4))); /* this is no certificate */
    assert_int_equal(survey(&seen).records, 3);
    assert_int_equal(seen.epochs[0] + 10 * seen.epochs[1] + 100 * seen.epochs[2], 322);
    assert_int_equal(survey(&seen).damaged_bytes, HEAD_BYTES + make(4));
    seen.most = 2;
    assert_int_equal(survey(&seen).records, 2);
    cr_epochs_close(epochs);

    seen.most = 8;
    file_load(path, &whole);
    for (size_t at = bytes; at < 2 * bytes; at += at < bytes + HEAD_BYTES ? 1 : 97) {
        other = whole;
        other.bytes[at] ^= 1;
        file_save(path, &other);
        const struct cr_epochs_survey found = survey(&seen);
        assert_int_equal(found.records, 2);
        assert_int_equal(seen.epochs[1], 3);
        assert_int_equal(found.damaged_bytes, bytes + HEAD_BYTES + make(4));
        other.count = 2 * bytes + 100;
        file_save(path, &other);
        assert_int_equal(survey(&seen).records, 1);
    }
    file_load(path, &other);
    assert_int_equal(other.count, 2 * bytes + 100); /* a survey changes nothing */
}

/* Goal: the key signs one origin per epoch and none for an earlier epoch, across restarts. */
static void one_vote(void **state)
{
    (void)state;
    const struct cr_hash a = {{1}}, b = {{2}};
    struct cr_epochs *epochs = open_both();
    assert_true(cr_epochs_may_sign(epochs, 5, &a));
    for (uint32_t life = 0; life < 2; life++) {
        assert_false(cr_epochs_may_sign(epochs, 5, &b));
        assert_true(cr_epochs_may_sign(epochs, 5, &a));
        assert_false(cr_epochs_may_sign(epochs, 4, &a));
        cr_epochs_close(epochs);
        epochs = open_both();
    }
    assert_true(cr_epochs_may_sign(epochs, 6, &b));
    assert_false(cr_epochs_may_sign(epochs, 5, &a));
    cr_epochs_close(epochs);
}

/* Goal: a vote that cannot be stored is not signed, and a damaged vote file is refused. */
static void vote_that_cannot_be_kept(void **state)
{
    (void)state;
    static struct test_file file;
    const struct cr_hash a = {{1}};
    static const char vote[] = "epoch";
    struct cr_epochs *epochs = open_both();
    bool may_sign = false;
    for (uint64_t n = 1; !may_sign; n++) {
        fault_reset();
        fault->fail_at = n;
        fault->error = EIO;
        may_sign = cr_epochs_may_sign(epochs, 5, &a);
        assert_true(may_sign != fault->hit);
    }
    fault_reset();
    cr_epochs_close(epochs);
    file_load(vote, &file);
    for (size_t i = 0; i < 2 * file.count; i++) {
        struct cr_epochs *damaged = NULL;
        static struct test_file copy;
        copy = file;
        if (i < file.count)
            copy.bytes[i] ^= 1;
        else
            copy.count = i - file.count;
        file_save(vote, &copy);
        assert_int_equal(try_open(&damaged), CR_ERR_CORRUPT);
    }
}

static bool accept_record(void *context, const uint8_t *record, size_t count)
{
    (void)record;
    *(int64_t *)context += (int64_t)count;
    return true;
}

/* The bytes of the file that belong to no intact record. */
static int64_t stray_bytes(void)
{
    int64_t intact = 0;
    const int fd = cr_files_open(test_files, CR_NO_FOLDER, "epochs", O_RDONLY);
    assert_int_equal(cr_epochs_each_record(test_files, fd, accept_record, &intact), CR_OK);
    cr_files_close(test_files, fd);
    return file_bytes("epochs") - intact;
}

static uint64_t stored_epoch; /* the last one whose put has returned */

static void expect_a_sound_file_after_power_losses(void)
{
    for (uint64_t seed = 1; seed <= 64; seed++) {
        struct cr_memory_disk *original = begin_copy();
        cr_memory_disk_crash(test_disk, &(struct cr_prng){seed});
        struct cr_epochs *epochs = open_both();
        assert_int_equal(stray_bytes(), 0);
        assert_true(cr_epochs_latest(epochs, UINT64_MAX) >= stored_epoch);
        cr_epochs_close(epochs);
        end_copy(original);
    }
}

/* Goal: a power loss takes no certificate that was stored, and leaves nothing that looks like
 * damage. Method: the power fails after each system call. The process before the last one is killed
 * between a write and its sync. */
static void a_power_loss_tears_only_the_last_record(void **state)
{
    (void)state;
    struct cr_epochs *epochs = open_both();
    fault->ignores_syncs = true;
    assert_true(cr_epochs_put(epochs, 2, body, make(3000)));
    fault->ignores_syncs = false;
    cr_epochs_close(epochs);
    epochs = open_both();
    fault->after = expect_a_sound_file_after_power_losses;
    for (uint64_t epoch = 3; epoch < 8; epoch++) {
        assert_true(cr_epochs_put(epochs, epoch, body, make(600)));
        stored_epoch = epoch;
        assert_true(cr_epochs_keep(epochs, epoch, body, make(9)));
    }
    fault_reset();
    cr_epochs_close(epochs);
}

static void a_failed_write_leaves_nothing_that_looks_like_damage(void **state)
{
    (void)state;
    struct cr_epochs *epochs = open_both();
    for (uint64_t call = 1; call <= 3; call++) { /* the head, the certificate, the sync */
        fault_reset();
        fault->fail_at = call;
        fault->error = EIO;
        assert_false(cr_epochs_put(epochs, 2, body, make(600)));
        assert_false(cr_epochs_has(epochs, 2));
        assert_int_equal(file_bytes("epochs"), 0);
    }
    cr_epochs_close(epochs);
}

static void a_synced_certificate_in_a_new_file_survives_a_crash(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 16; seed++) {
        struct cr_epochs *epochs = open_both();
        assert_true(cr_epochs_put(epochs, 2, body, make(2)));
        cr_epochs_close(epochs);
        cr_memory_disk_crash(test_disk, &(struct cr_prng){seed});
        assert_true(file_bytes("epochs") > 0);
        cr_memory_disk_remove_folder(test_disk, "epochs");
    }
}

static void fill_disk(void)
{
    fault->bytes_max = cr_memory_disk_bytes(test_disk);
}

/* The first vote takes the reserved file, and later ones overwrite it. Each survives a crash. */
static void a_vote_needs_no_free_space(void **state)
{
    (void)state;
    const struct cr_hash a = {{1}}, b = {{2}};
    struct cr_prng prng = {1};
    struct cr_epochs *epochs = open_both();
    cr_epochs_reserve_vote(epochs);
    for (uint64_t epoch = 2; epoch < 20; epoch++) {
        fill_disk();
        assert_true(cr_epochs_may_sign(epochs, epoch, &a));
        cr_epochs_close(epochs);
        cr_memory_disk_crash(test_disk, &prng);
        epochs = open_both();
        assert_false(cr_epochs_may_sign(epochs, epoch, &b));
    }
    cr_epochs_close(epochs);
}

/* The disk is full before the file of the vote was reserved. */
static void a_failed_write_names_its_file_and_cause(void **state)
{
    (void)state;
    struct cr_store_failure failure;
    struct cr_epochs *epochs = open_both();
    assert_true(cr_epochs_put(epochs, 2, body, make(2)));
    fill_disk();
    assert_false(cr_epochs_may_sign(epochs, 3, &(struct cr_hash){{1}}));
    assert_int_equal(cr_epochs_explain_refusal(epochs, 3, &failure), CR_ERR_NO_SPACE);
    assert_non_null(strstr(failure.text, "'epoch'"));
    assert_false(cr_epochs_put(epochs, 3, body, make(3)));
    assert_int_equal(cr_epochs_last_append(epochs, &failure), CR_ERR_NO_SPACE);
    assert_non_null(strstr(failure.text, "'epochs'"));
    fault->bytes_max = 0;
    assert_true(cr_epochs_put(epochs, 4, body, make(4)));
    assert_int_equal(cr_epochs_last_append(epochs, &failure), CR_OK);
    assert_int_equal(cr_epochs_next(epochs, 2), 4);
    assert_int_equal(cr_epochs_next(epochs, 4), 0);
    cr_epochs_close(epochs);
}

enum { OLD_EPOCHS = 2400, OLD_BYTES = 12000 }; /* 11 MB more than a start checks */

static uint64_t reads;

static ssize_t count_read(void *disk, int file, void *bytes, size_t count, uint64_t offset)
{
    reads++;
    return cr_memory_disk_files(disk)->read(disk, file, bytes, count, offset);
}

/* Returns the reads of a start. */
static uint64_t expect_old(uint32_t salt)
{
    static struct cr_files counting;
    counting = *cr_memory_disk_files(test_disk);
    counting.read = count_read;
    test_files = &counting;
    reads = 0;
    struct cr_epochs *epochs = open_both();
    const uint64_t used = reads;
    for (uint32_t n = 1; n <= OLD_EPOCHS; n++)
        expect(epochs, n, OLD_BYTES + n % 100 + salt);
    while (cr_epochs_note_places(epochs))
        continue;
    cr_epochs_close(epochs);
    return used;
}

/* The newest first, as a node with a new disk gets them, and the first of them twice. */
static void put_old(uint32_t salt)
{
    struct cr_epochs *epochs = open_both();
    assert_true(cr_epochs_put(epochs, OLD_EPOCHS, body, make(1)));
    for (uint32_t n = OLD_EPOCHS; n > 0; n--)
        assert_true(cr_epochs_put(epochs, n, body, make(OLD_BYTES + n % 100 + salt)));
    cr_epochs_close(epochs);
}

/* Goal: a start skips the records whose places are noted, and places that are damaged or of other
 * contents hide nothing. */
static void places(void **state)
{
    (void)state;
    put_old(0);
    const uint64_t without = expect_old(0), with = expect_old(0);
    assert_true(with + 700 < without);
    cr_memory_disk_flip(test_disk, "epochs.places", UINT64_C(8) * 6000);
    assert_true(expect_old(0) > with + 500);
    assert_int_equal(expect_old(0), with);
    cr_files_close(test_files, cr_files_open(test_files, CR_NO_FOLDER, "epochs", O_RDWR | O_TRUNC));
    put_old(1);
    assert_true(expect_old(1) >= without);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        DISK_TEST(certificates),
        DISK_TEST(torn_tail),
        DISK_TEST(old_damage),
        DISK_TEST(places),
        DISK_TEST(an_unread_certificate_is_no_damage),
        DISK_TEST(surveys),
        DISK_TEST(one_vote),
        DISK_TEST(a_synced_certificate_in_a_new_file_survives_a_crash),
        DISK_TEST(a_vote_needs_no_free_space),
        DISK_TEST(a_failed_write_names_its_file_and_cause),
        DISK_TEST(vote_that_cannot_be_kept),
        DISK_TEST(a_power_loss_tears_only_the_last_record),
        DISK_TEST(a_failed_write_leaves_nothing_that_looks_like_damage),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
