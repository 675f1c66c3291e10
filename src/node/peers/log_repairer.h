/* SPDX-License-Identifier: Apache-2.0 */
/* log_repairer.h: when a node tries to repair its log (store/repair/records.h), and what it reports
 * about that. It runs on the thread of the backfiller. */
#ifndef CR_NODE_PEERS_LOG_REPAIRER_H
#define CR_NODE_PEERS_LOG_REPAIRER_H

#include "store/repair/records.h"

struct cr_log_repairer {
    struct cr_records_job job; /* its results are those of the last attempt */
    struct cr_state_db *db;
    enum cr_err err;
    uint64_t attempts, repaired; /* in all */
    uint32_t failures;           /* attempts in a row that have repaired nothing */
    uint64_t tried_us, told_lost;
    uint32_t suspects; /* that the last attempt has left */
};

/* Makes an attempt if one is due. */
void cr_log_repairer_run(struct cr_log_repairer *repairer, bool has_new_peers);

#endif
