/* SPDX-License-Identifier: Apache-2.0 */
#include "node/peers/snapshot_server.h"

#include "host/snapshot_proof.h"
#include "node/peers/summaries.h"
#include "store/history/backfill.h"
#include "store/repair/records.h"
#include "store/state/mend.h"
#include "store/state/snapshot.h"
#include "wire/state_message.h"

static size_t get_cert(void *context, uint64_t epoch, uint8_t *out)
{
    return cr_epochs_get(context, epoch, out);
}

/* Offers the newest snapshot that has its certificate. */
static bool write_proof(const struct cr_snapshot_server *server, struct cr_state_message *request,
                        struct cr_writer *out)
{
    const struct cr_snapshot_prover prover = {.genesis = server->genesis,
                                              .state = cr_state_reader_state(server->reader),
                                              .context = server->epochs,
                                              .get_cert = get_cert};
    const uint64_t trusted = cr_read_le(&request->body, 8);
    const uint64_t wish = cr_read_le(&request->body, 1);
    const bool wants_trusted = wish == CR_WISH_TRUSTED_STEP;
    struct cr_ledger_head heads[CR_SNAPSHOTS];
    const uint32_t count = cr_snapshots_list(server->db, heads);
    uint32_t i = 0;
    while (i < count && !cr_epochs_has(server->epochs, heads[i].epoch.number))
        i++;
    /* While the newest snapshot has no certificate, a third one would replace the only offer. */
    if (wish == CR_WISH_NEW_SNAPSHOT && (i == 0 || i == count))
        cr_snapshots_request(server->db, server->peer, trusted);
    if (i == count || cr_state_reader_begin(server->reader) != CR_OK) return false;
    const bool written =
        wants_trusted ? cr_snapshot_proof_write_trusted(&prover, trusted, out)
                      : cr_snapshot_proof_write(&prover, &heads[i], request->number, trusted, out);
    return cr_state_reader_end(server->reader) == CR_OK && written;
}

static bool write_body(const struct cr_snapshot_server *server, struct cr_state_message *request,
                       struct cr_writer *out)
{
    switch (request->what) {
    case CR_STATE_EPOCH: return write_proof(server, request, out);
    case CR_STATE_SUBTREES:
        return cr_snapshot_read(server->db, request->number, &request->body, out);
    case CR_STATE_HISTORY:
        if (cr_summary_is_request(request->body))
            return cr_summary_serve(server->epochs, request->number, request->body, out);
        if (cr_mend_is_request(request->body))
            return cr_mend_serve(server->db, request->number, request->body, out);
        if (cr_records_is_request(request->body))
            return cr_records_serve(server->log, server->reader, server->peer, request->number,
                                    request->body, out);
        return cr_backfill_serve(server->history, request->number, request->body, out);
    }
    CR_UNREACHABLE();
}

size_t cr_snapshot_server_answer(const struct cr_snapshot_server *server, const uint8_t *frame,
                                 size_t count, uint8_t *out)
{
    struct cr_writer answer = cr_writer_of(out, CR_FRAME_BYTES_MAX);
    struct cr_state_message message;
    if (!cr_state_message_decode(frame, count, &message)) return 0;
    message.type = CR_STATE_ANSWER;
    cr_state_message_begin(&answer, &message);
    return write_body(server, &message, &answer) ? answer.position : CR_STATE_HEAD_BYTES;
}
