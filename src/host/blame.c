/* SPDX-License-Identifier: Apache-2.0 */
/* blame.c: counts the faults of peers and cuts them off. */
#include "host/host_internal.h"

_Static_assert((uint32_t)CR_BLAME_FRAME == CR_VERDICTS_COUNT,
               "the other reasons follow the verdicts");

const char *cr_host_reason_text(uint32_t reason)
{
    return reason < CR_VERDICTS_COUNT ? cr_verdict_text((enum cr_verdict)reason)
                                      : cr_blame_text(reason);
}

void cr_host_blame(struct cr_host *host, uint32_t peer, uint32_t reason, uint32_t count)
{
    struct cr_peer_score *score = &host->view.peers.items[peer].score;
    if (host->config.never_cuts) {
        score->counts[reason] += count;
        return;
    }
    const uint64_t pause_us = cr_blame(score, reason, count, cr_host_now_us(host));
    if (pause_us == 0) return;
    cr_host_tell(host,
                 &(struct cr_host_news){
                     .kind = CR_HOST_PEER_CUT, .seat = peer, .reason = reason, .number = pause_us});
    host->io.cut(host->io.context, peer, reason);
}

void cr_host_on_bad_transactions(struct cr_host *host, uint32_t author, uint32_t count)
{
    if (author != host->view.self) cr_host_blame(host, author, CR_BLAME_CLIENT, count);
}

void cr_host_report_conflict(struct cr_host *host, uint64_t epoch,
                             const struct cr_host_conflict *conflict)
{
    cr_evidence_add(host->evidence, epoch, conflict);
    cr_host_tell(host,
                 &(struct cr_host_news){.kind = CR_HOST_CONFLICT,
                                        .seat = conflict->author,
                                        .number = conflict->rounds[0],
                                        .epoch = epoch,
                                        .reason = conflict->rounds[0] == conflict->rounds[1]});
}
