/* SPDX-License-Identifier: Apache-2.0 */
/* log_source.h: log and state database, as host/log_reader.h wants to read them. */
#ifndef CR_NODE_PEERS_LOG_SOURCE_H
#define CR_NODE_PEERS_LOG_SOURCE_H

#include "host/log_reader.h"
#include "store/state/state.h"

/* Of one thread; both are borrowed. */
struct cr_log_source {
    struct cr_log *log;
    struct cr_state_reader *reader;
    bool skips_holes;
    uint64_t first_skipped, last_skipped; /* records; 0: none */
};

/* `source` outlives the result. */
struct cr_log_reader cr_log_source_reader(struct cr_log_source *source);

#endif
