/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/table/rows.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

enum { ROWS_MAX = 1 << 26 };

static const char *temporary_folder(void)
{
    const char *folder = getenv("TMPDIR");
    return folder != NULL && folder[0] != 0 ? folder : "/tmp";
}

static int fail_with_file(void)
{
    return cr_cli_fail(CR_EXIT_FAILED,
                       "cannot keep the rows in %s: %s; TMPDIR names another folder",
                       temporary_folder(), strerror(errno));
}

FILE *cr_cli_temporary_file(void)
{
    char path[CR_PATH_BYTES_MAX];
    errno = ENAMETOOLONG;
    const int fd =
        cr_path_join(path, temporary_folder(), "creto.XXXXXX") ? mkostemp(path, O_CLOEXEC) : -1;
    FILE *file = fd >= 0 && unlink(path) == 0 ? fdopen(fd, "w+") : NULL;
    if (file == NULL) (void)fail_with_file();
    if (file == NULL && fd >= 0) close(fd);
    return file;
}

/* The slot that has this hash, or else the free one for it. */
static uint32_t *find_slot(const struct cr_sheet *rows, const uint8_t *key_hash)
{
    const uint32_t mask = 2 * rows->count_max - 1;
    uint32_t at = (uint32_t)cr_load_le(key_hash, 4) & mask;
    while (rows->slots[at] != 0 && memcmp(rows->list[rows->slots[at] - 1].key_hash, key_hash,
                                          sizeof rows->list->key_hash) != 0)
        at = (at + 1) & mask;
    return &rows->slots[at];
}

static int grow(struct cr_sheet *rows)
{
    const uint32_t count_max = cr_max32(1024, 2 * rows->count_max);
    if (count_max > ROWS_MAX)
        return cr_cli_fail(CR_EXIT_USAGE, "there are more than %d rows: split them", ROWS_MAX);
    struct cr_table_row *list = reallocarray(rows->list, count_max, sizeof *list);
    uint32_t *slots = calloc(2 * (size_t)count_max, sizeof *slots);
    if (list != NULL) rows->list = list;
    if (list == NULL || slots == NULL) {
        free(slots);
        return cr_cli_fail(CR_EXIT_FAILED, "out of memory");
    }
    free(rows->slots);
    rows->slots = slots;
    rows->count_max = count_max;
    for (uint32_t i = 0; i < rows->count; i++)
        *find_slot(rows, list[i].key_hash) = i + 1;
    return CR_EXIT_OK;
}

struct cr_table_row *cr_sheet_find(const struct cr_sheet *rows, struct cr_state_value key)
{
    const struct cr_hash hash = cr_hash_of(key.bytes, key.count);
    const uint32_t slot = rows->count > 0 ? *find_slot(rows, hash.bytes) : 0;
    return slot > 0 ? &rows->list[slot - 1] : NULL;
}

static void narrow_common(struct cr_sheet *rows, struct cr_state_value key)
{
    struct cr_record_key *common = &rows->common;
    size_t count = 0;
    if (rows->count == 0) memcpy(common->bytes, key.bytes, common->count = key.count);
    while (count < cr_min(common->count, key.count) && common->bytes[count] == key.bytes[count])
        count++;
    common->count = count;
}

int cr_sheet_set(struct cr_sheet *rows, struct cr_state_value key, struct cr_state_value value,
                 struct cr_table_row **out)
{
    const struct cr_hash hash = cr_hash_of(key.bytes, key.count);
    CR_ASSERT(key.count <= CR_STATE_KEY_BYTES_MAX && value.count <= CR_STATE_VALUE_BYTES_MAX);
    if (rows->file == NULL && (rows->file = cr_cli_temporary_file()) == NULL) return CR_EXIT_FAILED;
    const int code = rows->count == rows->count_max ? grow(rows) : CR_EXIT_OK;
    if (code != CR_EXIT_OK) return code;
    (void)fwrite(key.bytes, 1, key.count, rows->file);
    (void)putc(0, rows->file);
    if (value.count > 0) (void)fwrite(value.bytes, 1, value.count, rows->file);
    if (ferror(rows->file)) return fail_with_file();
    narrow_common(rows, key);
    uint32_t *slot = find_slot(rows, hash.bytes);
    if (*slot == 0) rows->list[(*slot = ++rows->count) - 1] = (struct cr_table_row){0};
    struct cr_table_row *row = *out = &rows->list[*slot - 1];
    memcpy(row->key_hash, hash.bytes, sizeof row->key_hash);
    row->offset = rows->file_bytes;
    row->key_bytes = (uint16_t)key.count;
    row->value_bytes = (uint16_t)value.count;
    rows->file_bytes += key.count + 1 + value.count;
    rows->has_unflushed = true;
    return CR_EXIT_OK;
}

/* Rows are mostly read in their order, so a read that continues the last one takes a whole
 * block. */
static bool load(struct cr_sheet *rows, uint64_t offset, size_t count)
{
    const uint64_t end = rows->block_offset + rows->block_bytes;
    if (offset >= rows->block_offset && offset + count <= end) return true;
    if (rows->has_unflushed && fflush(rows->file) != 0) return false;
    rows->has_unflushed = false;
    const bool continues = offset >= rows->block_offset && offset <= end;
    const ssize_t got = pread(fileno(rows->file), rows->block,
                              continues ? sizeof rows->block : count, (off_t)offset);
    rows->block_offset = offset;
    rows->block_bytes = got > 0 ? (size_t)got : 0;
    return rows->block_bytes >= count;
}

int cr_sheet_read(struct cr_sheet *rows, const struct cr_table_row *row, struct cr_row_bytes *out)
{
    const size_t count = (size_t)row->key_bytes + 1 + row->value_bytes;
    out->key = (struct cr_state_value){out->bytes, row->key_bytes};
    out->value = (struct cr_state_value){out->bytes + row->key_bytes + 1, row->value_bytes};
    out->bytes[count] = 0;
    if (!load(rows, row->offset, count)) return fail_with_file();
    memcpy(out->bytes, rows->block + (row->offset - rows->block_offset), count);
    return CR_EXIT_OK;
}

void cr_sheet_free(struct cr_sheet *rows)
{
    if (rows->file != NULL) (void)fclose(rows->file);
    free(rows->list);
    free(rows->slots);
    *rows = (struct cr_sheet){0};
}
