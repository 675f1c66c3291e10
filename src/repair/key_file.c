/* SPDX-License-Identifier: Apache-2.0 */
#include "repair/key_file.h"

#include <errno.h>

#include "node/signer/consensus_key.h"

enum { KEY_FILE_BYTES_MAX = 16 * 1024 };

struct cr_repair_path cr_key_file_path(const char *folder, enum cr_key_role role)
{
    return cr_repair_path("%s/%s.key", folder,
                          role == CR_ROLE_CONSENSUS ? "consensus" : "transport");
}

bool cr_key_file_public(struct cr_repair_job *job, const char *path, struct cr_public_key *out)
{
    if (!cr_repair_ok(job)) return false;
    if (job->read_public_key(job->context, path, out)) return true;
    cr_repair_fail(job, CR_ERR_CRYPTO, "cannot open the key %s", path);
    return false;
}

/* False: the job has failed, or the file is too large for a key. */
static bool load(struct cr_repair_job *job, const char *path, struct cr_text_file *out)
{
    if (!cr_repair_ok(job)) return false;
    if (cr_repair_load_text(job->io, path, KEY_FILE_BYTES_MAX, out)) return true;
    if (errno != EFBIG) cr_repair_fail_disk(job, "read", path);
    return false;
}

static bool read_reference(struct cr_repair_job *job, const char *path,
                           struct cr_token_label *label)
{
    struct cr_text_file file;
    if (!load(job, path, &file)) return false;
    json_t *json = json_loadb(file.text, file.count, JSON_REJECT_DUPLICATES, NULL);
    struct cr_consensus_key *key = cr_consensus_key_from_reference(json);
    const bool is_reference = key != NULL;
    if (is_reference) *label = key->label;
    cr_consensus_key_free(key);
    json_decref(json);
    cr_text_file_free(&file);
    return is_reference;
}

bool cr_key_file_is_reference(struct cr_repair_job *job, const char *path)
{
    return read_reference(job, path, &(struct cr_token_label){""});
}

struct cr_token_label cr_key_file_label(struct cr_repair_job *job, const char *path)
{
    struct cr_token_label label = {""};
    (void)read_reference(job, path, &label);
    return label;
}

bool cr_key_file_is_damaged(struct cr_repair_job *job, const char *path)
{
    const enum cr_err err = job->check_secret(job->context, path);
    if (err == CR_ERR_IO) cr_repair_fail(job, err, "%s: %s", path, cr_err_text(err));
    return err == CR_ERR_MALFORMED && !cr_key_file_is_reference(job, path);
}

bool cr_key_file_has_same_text(struct cr_repair_job *job, const char *path, const char *other)
{
    struct cr_text_file a = {0}, b = {0};
    const bool are_same = load(job, path, &a) && load(job, other, &b) && a.count == b.count &&
                          memcmp(a.text, b.text, a.count) == 0;
    cr_text_file_free(&a);
    cr_text_file_free(&b);
    return are_same;
}

void cr_key_file_copy(struct cr_repair_job *job, const char *from, const char *to)
{
    struct cr_text_file file;
    if (!load(job, from, &file)) {
        cr_repair_fail_disk(job, "read", from);
        return;
    }
    cr_repair_write(job, to, file.text, file.count, true);
    cr_text_file_free(&file);
}

bool cr_key_file_overwrite(const struct cr_files *io, const char *path)
{
    static const uint8_t zeros[KEY_FILE_BYTES_MAX];
    const int fd = cr_files_open(io, CR_NO_FOLDER, path, O_WRONLY | O_NOFOLLOW);
    if (fd < 0) return false;
    const int64_t bytes = cr_files_size(io, fd);
    const bool is_done =
        bytes >= 0 && cr_files_write(io, fd, zeros, cr_min((size_t)bytes, sizeof zeros), 0) &&
        cr_files_sync(io, fd) && io->resize(io->context, fd, 0) == 0 && cr_files_sync(io, fd);
    cr_files_close(io, fd);
    return is_done;
}
