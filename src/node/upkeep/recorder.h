/* SPDX-License-Identifier: Apache-2.0 */
/* recorder.h: the flight recorder. It writes the events of the core to DATA/recording, a file of
 * fixed size (core/recording.h). Events are buffered until a flush, and nothing waits for a sync.
 * Its errors do not stop the node. */
#ifndef CR_NODE_UPKEEP_RECORDER_H
#define CR_NODE_UPKEEP_RECORDER_H

#include "core/recording.h"

struct cr_recorder;

/* NULL: no recording, because `bytes` is 0 or because of a failure, which is logged. */
struct cr_recorder *cr_recorder_open(const char *path, uint64_t bytes);
/* Records this core from now on. Call it with every new core before its first step. The core must
 * exist until the next call or until the recorder is closed. A NULL recorder is allowed. */
void cr_recorder_begin(struct cr_recorder *recorder, const struct cr_core *core,
                       const struct cr_core_config *config);
void cr_recorder_close(struct cr_recorder *recorder); /* NULL is allowed */
/* Call it before each step. NULL is allowed. */
void cr_recorder_add(struct cr_recorder *recorder, const struct cr_event *event);
void cr_recorder_flush(struct cr_recorder *recorder); /* NULL is allowed */
/* The same for the handler of a fatal signal. */
void cr_recorder_flush_in_crash(const struct cr_recorder *recorder);

#endif
