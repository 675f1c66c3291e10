/* SPDX-License-Identifier: Apache-2.0 */
/* vertices.c: passes vertices of peers through the verifier to the core. */
#include "host/host_internal.h"

enum cr_host_taken cr_host_verify_vertex(struct cr_host *host, uint32_t peer, const uint8_t *bytes,
                                         uint32_t count, uint32_t lane)
{
    const struct cr_host_io *io = &host->io;
    const struct cr_vertex *vertex;
    if (!io->has_room(io->context)) return CR_HOST_NO_ROOM;
    const enum cr_err err = io->decode(io->context, bytes, count, &vertex);
    if (err == CR_ERR_FULL) return CR_HOST_NO_ROOM;
    if (err != CR_OK) {
        cr_host_blame(host, peer, CR_BLAME_FRAME, 1);
        return CR_HOST_REFUSED;
    }
    /* An answer counts even if that of another peer came first. */
    cr_peers_ended(&host->view.peers, peer, CR_REQUEST_FETCH, cr_host_vertex_tag(&vertex->digest),
                   CR_REQUEST_ANSWERED, cr_host_now_us(host));
    const bool requested = lane < CR_SYNC_LANES;
    enum cr_verdict verdict =
        requested ? cr_core_admit_requested(host->view.core, &vertex->header, &vertex->digest)
                  : cr_core_admit(host->view.core, peer, &vertex->header, &vertex->digest);
    const struct cr_ref ref = {vertex->header.round, vertex->header.author, vertex->digest};
    if (verdict == CR_VERDICT_CROWDED && cr_bars_allow(host, &ref, false)) verdict = CR_VERDICT_OK;
    if (verdict != CR_VERDICT_OK) {
        /* Duplicate and late vertices are normal. */
        if (verdict != CR_VERDICT_KNOWN && verdict != CR_VERDICT_OLD)
            cr_host_blame(host, peer, verdict, 1);
        return CR_HOST_REFUSED;
    }
    /* A copy that came unasked reaches the core before its ancestors, and may be dropped there. A
     * range must not depend on it (sim/plans/range-overtaken.plan). */
    if (!requested && io->is_verifying(io->context, &vertex->digest)) return CR_HOST_REFUSED;
    /* Requested vertices need no limit: their number is limited by the requests. */
    if (!requested &&
        !cr_blame_may_check(&host->view.peers.items[peer].score, cr_host_now_us(host))) {
        cr_host_blame(host, peer, CR_BLAME_HELD, 1);
        return CR_HOST_NO_ROOM;
    }
    const uint32_t request = requested ? host->ranges.items[lane].number : 0;
    return io->verify(io->context, peer, lane, request) ? CR_HOST_TAKEN : CR_HOST_NO_ROOM;
}

void cr_host_on_verified(struct cr_host *host, const struct cr_host_verified *verified)
{
    if (verified->fault != 0) cr_host_blame(host, verified->peer, verified->fault, 1);
    const bool is_confirmed = cr_ranges_on_verified(host, verified);
    if (verified->fault != 0) return;
    const struct cr_header *header = verified->vertex.header;
    const struct cr_ref ref = {header->round, header->author, verified->vertex.digest};
    struct cr_event event = {.kind = CR_EVENT_VERTEX,
                             .peer = verified->peer,
                             .vertex = verified->vertex,
                             .listed = cr_bars_allow(host, &ref, is_confirmed)};
    cr_host_step(host, &event);
}
