/* SPDX-License-Identifier: Apache-2.0 */
/* pages.h: the memory budget of the state, and proof that pages leave the memory and return. */
#ifndef CR_SIM_NODES_PAGES_H
#define CR_SIM_NODES_PAGES_H

#include <stdint.h>

/* For a state that the calling process is about to open. */
uint64_t cr_pages_draw_budget(void);
/* Fails a run with ballast in which no node has read a page again that it had evicted. */
void cr_pages_judge(void);

#endif
