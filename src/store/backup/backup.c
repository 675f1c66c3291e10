/* SPDX-License-Identifier: Apache-2.0 */
/* backup.c: the lists that a backup consists of, and its messages. */
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "store/backup/backup_internal.h"

/* ---- the list ---- */

/* Names come from an untrusted file, so they must not escape the folder. */
static bool is_name(const char *name)
{
    static const char *const folders[] = {"log/", "state/history/", "state/"};
    if (strcmp(name, "epochs") == 0) return true;
    for (uint32_t i = 0; i < CR_COUNT_OF(folders); i++) {
        const size_t count = strlen(folders[i]);
        if (strncmp(name, folders[i], count) != 0) continue;
        const char *file = name + count;
        const size_t good = strspn(file, "0123456789abcdefghijklmnopqrstuvwxyz-.");
        return good > 0 && file[good] == 0 && file[0] != '.' && strlen(name) < CR_BACKUP_NAME_BYTES;
    }
    return false;
}

struct cr_backup_file *cr_backup_add(struct cr_backup *backup, const char *name, uint64_t bytes)
{
    if (!is_name(name)) return NULL;
    if (backup->files_count == backup->files_max) {
        const uint32_t max = backup->files_max == 0 ? 64 : 2 * backup->files_max;
        struct cr_backup_file *files = realloc(backup->files, max * sizeof *files);
        if (files == NULL) return NULL;
        backup->files = files;
        backup->files_max = max;
    }
    struct cr_backup_file file = {.bytes = bytes};
    (void)snprintf(file.name, sizeof file.name, "%s", name);
    file.chunks = calloc(cr_backup_chunks(&file) + 1, sizeof *file.chunks);
    if (file.chunks == NULL) return NULL;
    backup->files[backup->files_count] = file;
    return &backup->files[backup->files_count++];
}

void cr_backup_free(struct cr_backup *backup)
{
    for (uint32_t i = 0; i < backup->files_count; i++)
        free(backup->files[i].chunks);
    free(backup->files);
    free(backup->history.list);
    *backup = (struct cr_backup){.genesis_id = backup->genesis_id};
}

uint64_t cr_backup_commit(const struct cr_backup *backup)
{
    uint64_t commit = 0;
    for (uint32_t i = 0; i < backup->files_count; i++)
        commit = cr_max(commit, backup->files[i].commit);
    return commit;
}

uint64_t cr_backup_bytes(const struct cr_backup *backup)
{
    uint64_t bytes = 0;
    for (uint32_t i = 0; i < backup->files_count; i++)
        bytes += backup->files[i].bytes;
    return bytes;
}

static int compare_names(const void *a, const void *b)
{
    const struct cr_backup_file *first = a, *second = b;
    return strcmp(first->name, second->name);
}

void cr_backup_sort(struct cr_backup *backup)
{
    if (backup->files_count > 0)
        qsort(backup->files, backup->files_count, sizeof *backup->files, compare_names);
}

const struct cr_backup_file *cr_backup_find(const struct cr_backup *backup, const char *name)
{
    struct cr_backup_file wanted = {0};
    (void)snprintf(wanted.name, sizeof wanted.name, "%s", name);
    if (backup == NULL || backup->files_count == 0) return NULL;
    return bsearch(&wanted, backup->files, backup->files_count, sizeof wanted, compare_names);
}

bool cr_backup_file_is(const struct cr_backup_file *file, const char *suffix)
{
    const char *dot = strrchr(file->name, '.');
    return dot != NULL && strcmp(dot, suffix) == 0;
}

const char *cr_home_file_name(enum cr_home_file file)
{
    static const char *const names[CR_HOME_FILES] = {"genesis.json", "creto.conf", "validator.json",
                                                     "epochs.json", "tokens"};
    CR_ASSERT(file < CR_HOME_FILES);
    return names[file];
}

/* ---- ranges of commits ---- */

bool cr_commit_ranges_add(struct cr_commit_ranges *ranges, struct cr_commit_range range)
{
    if (ranges->count == ranges->max) {
        const size_t max = 2 * ranges->max + 16;
        struct cr_commit_range *list = realloc(ranges->list, max * sizeof *list);
        if (list == NULL) return false;
        ranges->list = list;
        ranges->max = max;
    }
    ranges->list[ranges->count++] = range;
    return true;
}

static int compare_ranges(const void *left, const void *right)
{
    const struct cr_commit_range *a = left, *b = right;
    if (a->first != b->first) return a->first < b->first ? -1 : 1;
    return (a->last > b->last) - (a->last < b->last);
}

void cr_commit_ranges_sort(struct cr_commit_ranges *ranges)
{
    if (ranges->count > 0) qsort(ranges->list, ranges->count, sizeof *ranges->list, compare_ranges);
}

void cr_commit_ranges_join(struct cr_commit_ranges *ranges)
{
    struct cr_commit_range *list = ranges->list;
    size_t count = 0;
    cr_commit_ranges_sort(ranges);
    for (size_t i = 0; i < ranges->count; i++) {
        if (count > 0 && list[i].first <= list[count - 1].last + 1)
            list[count - 1].last = cr_max(list[count - 1].last, list[i].last);
        else
            list[count++] = list[i];
    }
    ranges->count = count;
}

bool cr_commit_ranges_miss(const struct cr_commit_ranges *ranges, struct cr_commit_range *wanted)
{
    size_t i = 0;
    for (; i < ranges->count && ranges->list[i].first <= wanted->first; i++)
        wanted->first = cr_max(wanted->first, ranges->list[i].last + 1);
    if (i < ranges->count) wanted->last = cr_min(wanted->last, ranges->list[i].first - 1);
    return wanted->first <= wanted->last;
}

/* ---- messages ---- */

void cr_backup_report(struct cr_backup_job *job, bool is_damage, const char *format, ...)
{
    char text[sizeof job->failure.text];
    va_list list;
    va_start(list, format);
    (void)vsnprintf(text, sizeof text, format, list);
    va_end(list);
    job->damaged += is_damage;
    job->report(text);
}

enum cr_err cr_backup_out_of_memory(struct cr_backup_job *job)
{
    return cr_store_fail(&job->failure, CR_ERR_FULL, "out of memory");
}

enum cr_err cr_backup_cannot_read(struct cr_backup_job *job)
{
    return cr_store_fail_errno(&job->failure, "read the backup", job->folder);
}

enum cr_err cr_backup_cannot_write(struct cr_backup_job *job)
{
    return cr_store_fail_errno(&job->failure, "write to the backup", job->folder);
}
