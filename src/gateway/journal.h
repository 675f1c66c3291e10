/* SPDX-License-Identifier: Apache-2.0 */
/* journal.h: what a gateway has signed for each idempotency key, in one file of LMDB
 * (docs/spec/files.md). Several processes may share it. */
#ifndef CR_GATEWAY_JOURNAL_H
#define CR_GATEWAY_JOURNAL_H

#include <jansson.h>

#include "crypto/hash.h"

struct cr_journal;

/* These return NULL, or why they have failed. */
extern const char cr_journal_damage[];
const char *cr_journal_open(const char *path, struct cr_journal **out);
void cr_journal_close(struct cr_journal *journal); /* NULL is allowed */
/* *entry is NULL if there is none. The caller owns it. */
const char *cr_journal_find(struct cr_journal *journal, const struct cr_hash *key, json_t **entry);
/* The same, and it confirms an absence. */
const char *cr_journal_find_surely(struct cr_journal *journal, const struct cr_hash *key,
                                   json_t **entry);
/* As cr_journal_find, for the least key that is not below this one. */
const char *cr_journal_find_from(struct cr_journal *journal, const struct cr_hash *key,
                                 json_t **entry);
/* Shows each entry that is not damaged. */
const char *cr_journal_walk(struct cr_journal *journal,
                            void (*visit)(void *context, const json_t *entry), void *context);
/* Stores `next` durably if the key still has the entry `old`, which is NULL for none. Else it
 * returns cr_journal_race, and changes nothing. A `next` of NULL stands for "out of memory". */
extern const char cr_journal_race[];
const char *cr_journal_replace(struct cr_journal *journal, const struct cr_hash *key,
                               const json_t *old, const json_t *next);

struct cr_journal_row {
    struct cr_hash key;
    json_t *entry;
};
/* Stores each row that `replaces` what its key has, or all if that is NULL, with one sync. */
const char *cr_journal_merge(struct cr_journal *journal, const struct cr_journal_row *rows,
                             size_t count, bool (*replaces)(const json_t *next, const json_t *old));

/* A value that is not JSON. *count is the room in `out`, and then its size, or 0 if there is none.
 * `out` may be NULL. */
const char *cr_journal_get(struct cr_journal *journal, const struct cr_hash *key, uint8_t *out,
                           size_t *count);
const char *cr_journal_put(struct cr_journal *journal, const struct cr_hash *key,
                           const uint8_t *bytes, size_t count);

/* Between these two, no other process writes, and nothing is durable. The end commits all changes
 * together. Given a fault, it discards them and returns that. */
const char *cr_journal_begin_group(struct cr_journal *journal);
const char *cr_journal_end_group(struct cr_journal *journal, const char *fault);

/* Between these two, all reads see the same journal. Within a group they do nothing. */
const char *cr_journal_begin_reading(struct cr_journal *journal);
void cr_journal_end_reading(struct cr_journal *journal);

/* ---- these need a group or a reading ---- */

struct cr_journal_value {
    const uint8_t *bytes; /* valid until the next change, or the end; NULL: there is none */
    size_t count;
};
const char *cr_journal_view(struct cr_journal *journal, const struct cr_hash *key,
                            struct cr_journal_value *out);
/* For a key that was not found: checks that no damaged key hides its row. */
const char *cr_journal_confirm_absence(struct cr_journal *journal, const struct cr_hash *key);
/* It grows with each commit of any process. */
uint64_t cr_journal_version(const struct cr_journal *journal);
/* Only in a group. The key need not exist. */
const char *cr_journal_erase(struct cr_journal *journal, const struct cr_hash *key);

/* ---- the state of the file ---- */

/* Whether another process has it open, or that cannot be told. */
bool cr_journal_is_shared(const struct cr_journal *journal);
/* Why nothing can be stored: a full or failing disk, or a frozen gateway. NULL: the last commit has
 * succeeded. */
const char *cr_journal_obstacle(const struct cr_journal *journal);

bool cr_journal_has_hash(const json_t *entry, const char *name, const struct cr_hash *hash);

#endif
