/* SPDX-License-Identifier: Apache-2.0 */
#include "node/peers/summaries.h"

#include <string.h>

#include "store/epochs_summaries.h"

/* A request has this in place of a block of history, and then the effects digest. */
#define SUMMARY_BLOCK (UINT32_MAX - 5)
#define SECOND_US     (UINT64_C(1000) * 1000)
#define PAUSE_US_MAX  (3600 * SECOND_US)

enum {
    REQUEST_BYTES = 4 + CR_HASH_BYTES,
    MISSES_MAX = 64, /* end a pass: no node has the summaries that all have pruned with 0.4.0 */
};

static bool ask_peer(struct cr_summary_fetcher *f, const struct cr_epoch *epoch,
                     struct cr_summary *out)
{
    uint8_t request[REQUEST_BYTES];
    struct cr_reader answer;
    cr_store_le(request, SUMMARY_BLOCK, 4);
    memcpy(request + 4, epoch->effects_digest.bytes, CR_HASH_BYTES);
    if (f->ask(f->context, f->peer, epoch->number, cr_reader_of(request, sizeof request),
               &answer)) {
        if (answer.count == 0) return false;
        const struct cr_hash digest = cr_hash_of(answer.bytes, answer.count);
        if (cr_hash_equal(&digest, &epoch->effects_digest))
            return cr_summary_decode(answer.bytes, answer.count, out) == CR_OK;
    }
    cr_authors_add(&f->skipped, f->peer);
    return false;
}

static void fetch_next(struct cr_summary_fetcher *f, struct cr_authors peers, uint64_t floor)
{
    struct cr_epoch_cert cert;
    struct cr_summary summary;
    struct cr_reader in =
        cr_reader_of(f->certificate, cr_epochs_get(f->epochs, f->next, f->certificate));
    if (cr_epoch_cert_read(&in, &cert) != CR_OK || cert.epoch.index > floor) return;
    peers = cr_authors_without(peers, &f->skipped);
    for (uint32_t i = 0; i < CR_VALIDATORS_MAX; i++) {
        if (cr_authors_has(&peers, f->peer) && ask_peer(f, &cert.epoch, &summary)) {
            if (!cr_epochs_put_summary(f->epochs, &cert.epoch, &summary)) break;
            f->misses = 0;
            f->pause_us = 0; /* further certificates may be arriving */
            return;
        }
        f->peer = (f->peer + 1) % CR_VALIDATORS_MAX;
    }
    f->misses++;
}

void cr_summary_fetcher_step(struct cr_summary_fetcher *f, struct cr_authors peers, uint64_t floor)
{
    const uint64_t began_us = f->now_us();
    if (floor == 0 || cr_authors_is_empty(&peers) || began_us < f->due_us) return;
    if (f->next == 0) f->next = cr_epochs_latest(f->epochs, UINT64_MAX);
    f->peer = (f->peer + 1) % CR_VALIDATORS_MAX; /* a slow peer keeps its turn for one step */
    while (f->next > 0 && f->misses < MISSES_MAX) {
        if (f->now_us() >= began_us + SECOND_US) return;
        if (!cr_epochs_has_summary(f->epochs, f->next)) fetch_next(f, peers, floor);
        f->next = cr_epochs_latest(f->epochs, f->next - 1);
    }
    f->next = f->misses = 0;
    f->skipped = (struct cr_authors){0};
    f->pause_us = cr_min(2 * f->pause_us + SECOND_US, PAUSE_US_MAX);
    f->due_us = f->now_us() + f->pause_us;
}

bool cr_summary_is_request(struct cr_reader request)
{
    return request.count == REQUEST_BYTES && cr_load_le(request.bytes, 4) == SUMMARY_BLOCK;
}

bool cr_summary_serve(struct cr_epochs *epochs, uint64_t epoch, struct cr_reader request,
                      struct cr_writer *out)
{
    struct cr_epoch wanted = {.number = epoch};
    struct cr_summary summary;
    uint8_t bytes[CR_SUMMARY_BYTES];
    CR_ASSERT(cr_summary_is_request(request));
    memcpy(wanted.effects_digest.bytes, request.bytes + 4, CR_HASH_BYTES);
    if (!cr_epochs_get_summary(epochs, &wanted, &summary)) return false;
    cr_summary_encode(&summary, bytes);
    cr_write_bytes(out, bytes, sizeof bytes);
    return true;
}
