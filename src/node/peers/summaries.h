/* SPDX-License-Identifier: Apache-2.0 */
/* summaries.h: fetches the summaries of epochs whose closing commits are not in the log, as after a
 * state sync (docs/spec/history.md). No peer is trusted: the certificate has the summary's hash. */
#ifndef CR_NODE_PEERS_SUMMARIES_H
#define CR_NODE_PEERS_SUMMARIES_H

#include "base/authors.h"
#include "store/epochs.h"

/* Set the first four members, and zero the rest. A pass goes from the newest epoch down. */
struct cr_summary_fetcher {
    struct cr_epochs *epochs;
    void *context;
    /* The answer is valid until the next call. False: none came in time. */
    bool (*ask)(void *context, uint32_t peer, uint64_t epoch, struct cr_reader request,
                struct cr_reader *answer);
    uint64_t (*now_us)(void);

    uint64_t next;             /* epoch; 0: no pass runs */
    uint64_t due_us, pause_us; /* of the next pass */
    uint32_t peer;             /* that is asked first */
    uint32_t misses;           /* epochs in a row that no peer has supplied */
    struct cr_authors skipped; /* in this pass, after no answer or a false one */
    uint8_t certificate[CR_EPOCH_CERT_BYTES_MAX];
};

/* Works for about a second, if that is due. The log has the commits after `floor`. */
void cr_summary_fetcher_step(struct cr_summary_fetcher *fetcher, struct cr_authors peers,
                             uint64_t floor);

/* The provider's side. False: the summary is not available. */
bool cr_summary_is_request(struct cr_reader request);
bool cr_summary_serve(struct cr_epochs *epochs, uint64_t epoch, struct cr_reader request,
                      struct cr_writer *out);

#endif
