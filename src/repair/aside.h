/* SPDX-License-Identifier: Apache-2.0 */
/* aside.h: what earlier repairs have set aside, and their records (docs/spec/repairs.md).
 *
 * Repair N keeps a file in the folder set-aside-N on the file's own disk. Names are relative to the
 * data folder. Failures stay in the job. */
#ifndef CR_REPAIR_ASIDE_H
#define CR_REPAIR_ASIDE_H

#include <jansson.h>

#include "repair/job.h"

enum { CR_ASIDE_FORMAT = 1 };

#define CR_ASIDE_RECORD "record.json"

struct cr_aside_name {
    char text[2 * CR_PART_NAME_BYTES];
};

/* Where repair `number` keeps the file `name`, and where it prepares a new one. */
struct cr_aside_name cr_aside_kept_name(uint64_t number, const char *name);
struct cr_aside_name cr_aside_staged_name(uint64_t number, const char *name);
/* The folder in which it keeps the files of the folder `name`, such as "log/" or "", and its whole
 * path. Number 0 stands for the files in use. */
struct cr_aside_name cr_aside_kept_folder(uint64_t number, const char *name);
struct cr_repair_path cr_aside_folder(const struct cr_repair_job *job, uint64_t number,
                                      const char *name);

/* ---- a record ---- */

struct cr_aside_move {
    const char *from, *to; /* borrowed from the record */
};

uint64_t cr_aside_number(const json_t *record);
bool cr_aside_has_part(const json_t *record, enum cr_part part); /* as a whole */
size_t cr_aside_moves_count(const json_t *record);
struct cr_aside_move cr_aside_move(const json_t *record, size_t index);
/* Whether the name is in a folder of this repair. */
bool cr_aside_owns(const json_t *record, const char *name);

/* ---- on the disk ---- */

/* The caller owns the result. NULL: the job has failed. */
json_t *cr_aside_load(struct cr_repair_job *job, const char *name);
uint64_t cr_aside_highest_number(struct cr_repair_job *job);
/* All records, ascending. Each gets the member `bytes`: how much it keeps. */
json_t *cr_aside_list(struct cr_repair_job *job);
/* Fails if a folder that the record names may belong to a disk that is not mounted. */
void cr_aside_check_mounted(struct cr_repair_job *job, const json_t *record);

struct cr_aside_files {
    uint64_t moved;          /* how many the repair has left in its folders */
    uint64_t present, bytes; /* of those that are still there */
};
struct cr_aside_files cr_aside_count(struct cr_repair_job *job, const json_t *record);
/* Deletes what the repair has set aside, and then its record. Ask last_copy.h first. */
void cr_aside_discard(struct cr_repair_job *job, const json_t *record);

#endif
