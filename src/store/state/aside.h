/* SPDX-License-Identifier: Apache-2.0 */
/* aside.h: keeps the files of a state in its folder "aside" while a replacement is made: they may
 * be the last copy (docs/spec/state.md). They are hard links, so this takes no time. Internal to
 * store/. */
#ifndef CR_STORE_STATE_ASIDE_H
#define CR_STORE_STATE_ASIDE_H

#include "store/state/state.h"

/* Sets the files of the state aside, unless those of a state that is as new are there. `head`: of
 * an intact state whose log is away; else NULL. */
CR_MUST_CHECK enum cr_err cr_aside_make(struct cr_state_db *db, const struct cr_commit_row *head,
                                        struct cr_store_failure *failure);
/* Call it before this file of the state is changed. If it is also aside, a copy takes its place
 * there. False: errno says why. */
CR_MUST_CHECK bool cr_aside_unshare(const struct cr_files *io, int folder, const char *name,
                                    int fd);
/* Decides, durably, that the files come back. cr_aside_open moves them. */
CR_MUST_CHECK enum cr_err cr_aside_recall(struct cr_state_db *db, struct cr_store_failure *failure);
/* Looks what is aside, before any file of the state is opened. */
CR_MUST_CHECK enum cr_err cr_aside_open(struct cr_state_db *db, struct cr_store_failure *failure);

#endif
