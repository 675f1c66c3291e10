/* SPDX-License-Identifier: Apache-2.0 */
/* journal_crash.h: LMDB trusts its pages, and crashes on many damaged ones. It can also overwrite
 * the heap, so that the crash comes later and elsewhere. */
#ifndef CR_GATEWAY_JOURNAL_CRASH_H
#define CR_GATEWAY_JOURNAL_CRASH_H

/* From now on, a crash first logs that the journal can be its cause. */
void cr_journal_crash_watch(void);

#endif
