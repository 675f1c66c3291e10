/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/table/opened.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>

#include "crypto/hash.h"

enum { PRINT_BYTES = 8, PRINTS_MAX = 1 << 21, ROW_BYTES_MIN = 6, LONE_CELL_BYTES_MIN = 12 };

/* ---- fingerprints: a sum, so that the names and the order of columns do not matter ---- */

static uint64_t hash_cell(const void *bytes, size_t count)
{
    const struct cr_hash hash = cr_hash_of(bytes, count);
    return cr_load_le(hash.bytes, PRINT_BYTES);
}

/* 0: the value is so short that a public table may well have it too. */
static uint64_t fingerprint_of(struct cr_state_value value)
{
    json_t *cells = cr_cells_of(value, NULL);
    uint64_t sum = cells == NULL ? hash_cell(value.bytes, value.count) : 0;
    size_t bytes = cells == NULL ? value.count : 0, filled = 0;
    for (void *i = json_object_iter(cells); i != NULL; i = json_object_iter_next(cells, i)) {
        const json_t *cell = json_object_iter_value(i);
        if (json_string_length(cell) == 0) continue;
        sum += hash_cell(json_string_value(cell), json_string_length(cell));
        bytes += json_string_length(cell);
        filled++;
    }
    json_decref(cells);
    return bytes >= (filled > 1 ? ROW_BYTES_MIN : LONE_CELL_BYTES_MIN) ? sum : 0;
}

/* ---- their file ---- */

struct memory {
    char folder[CR_PATH_BYTES_MAX], path[CR_PATH_BYTES_MAX];
    FILE *file;
    uint8_t *prints; /* those that it had when it was opened, sorted */
    size_t count, added;
};

static int compare_prints(const void *a, const void *b)
{
    return memcmp(a, b, PRINT_BYTES);
}

static bool find_path(struct memory *m)
{
    return cr_cli_data_folder("opened", m->folder) && cr_path_join(m->path, m->folder, "rows-1");
}

/* False: see errno. close_memory follows in either case. */
static bool open_memory(struct memory *m, bool writes)
{
    const int fd = open(m->path, O_CLOEXEC | (writes ? O_RDWR | O_CREAT : O_RDONLY), 0600);
    if (fd < 0) return false;
    m->file = fdopen(fd, writes ? "r+" : "r");
    m->prints = calloc(PRINTS_MAX, PRINT_BYTES);
    CR_ASSERT(m->file != NULL && m->prints != NULL);
    if (writes && flock(fd, LOCK_EX) != 0) return false;
    m->count = fread(m->prints, PRINT_BYTES, PRINTS_MAX, m->file);
    qsort(m->prints, m->count, PRINT_BYTES, compare_prints);
    /* The next fingerprint overwrites one that a crash has cut. */
    return !ferror(m->file) && fseek(m->file, (long)(m->count * PRINT_BYTES), SEEK_SET) == 0;
}

static void close_memory(struct memory *m)
{
    if (m->file != NULL) (void)fclose(m->file);
    free(m->prints);
}

static bool has_print(const struct memory *m, uint64_t print)
{
    uint8_t bytes[PRINT_BYTES];
    cr_store_le(bytes, print, PRINT_BYTES);
    return print != 0 && bsearch(bytes, m->prints, m->count, PRINT_BYTES, compare_prints) != NULL;
}

/* False: see errno. */
static bool add_print(struct memory *m, uint64_t print)
{
    uint8_t bytes[PRINT_BYTES];
    if (has_print(m, print)) return true;
    if (m->count + m->added == PRINTS_MAX) {
        errno = EFBIG;
        return false;
    }
    m->added++;
    cr_store_le(bytes, print, PRINT_BYTES);
    return fwrite(bytes, PRINT_BYTES, 1, m->file) == 1;
}

static bool add_rows(struct memory *m, struct cr_sheet *rows)
{
    static struct cr_row_bytes bytes;
    for (uint32_t i = 0; i < rows->count; i++) {
        if (cr_sheet_read(rows, &rows->list[i], &bytes) != CR_EXIT_OK) return false;
        const uint64_t print = fingerprint_of(bytes.value);
        /* Without the name of its column, the key becomes one more cell. */
        const uint64_t with_key = print + hash_cell(bytes.key.bytes, bytes.key.count);
        if (print != 0 && (!add_print(m, print) || !add_print(m, with_key))) return false;
    }
    return fflush(m->file) == 0;
}

void cr_opened_remember(struct cr_sheet *rows)
{
    struct memory m = {0};
    errno = ENOENT;
    if (!find_path(&m) || cr_cli_make_folder(m.folder) != CR_OK || !open_memory(&m, true) ||
        !add_rows(&m, rows)) {
        (void)cr_cli_fail(CR_EXIT_OK,
                          "warning: cannot write '%s' (%s), so an import without --seal may not be "
                          "refused; delete that file, or set XDG_DATA_HOME to another folder",
                          m.path, strerror(errno));
    }
    close_memory(&m);
}

int cr_opened_recognise(struct cr_sheet *rows)
{
    static struct cr_row_bytes bytes;
    struct memory m = {0};
    int code = CR_EXIT_OK;
    if (!find_path(&m) || access(m.path, F_OK) != 0) return code;
    if (!open_memory(&m, false)) {
        code = cr_cli_fail(CR_EXIT_FAILED,
                           "cannot read '%s' (%s), which says what was sealed; repair or delete it",
                           m.path, strerror(errno));
    }
    for (uint32_t i = 0; i < rows->count && code == CR_EXIT_OK; i++) {
        struct cr_table_row *row = &rows->list[i];
        if (row->state != CR_TABLE_PENDING || row->deletes) continue;
        code = cr_sheet_read(rows, row, &bytes);
        if (code == CR_EXIT_OK && has_print(&m, fingerprint_of(bytes.value)))
            row->was_sealed = true;
    }
    close_memory(&m);
    return code;
}
