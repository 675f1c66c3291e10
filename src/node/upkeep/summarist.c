/* SPDX-License-Identifier: Apache-2.0 */
#include "node/upkeep/summarist.h"

#include "store/epochs_summaries.h"

enum {
    EPOCHS_PER_STEP = 64,
    LATE_EPOCHS = 1024, /* passes overlap, because certificates may arrive out of order */
};

/* CR_ERR_NOT_FOUND: the node does not have the commit. */
static enum cr_err copy_summary(struct cr_summarist *s, struct cr_epochs *epochs,
                                struct cr_history *history, struct cr_state_reader *reader)
{
    struct cr_epoch_cert cert;
    struct cr_summary summary;
    struct cr_ledger_head head;
    struct cr_reader in =
        cr_reader_of(s->certificate, cr_epochs_get(epochs, s->next, s->certificate));
    if (cr_epoch_cert_read(&in, &cert) != CR_OK) return CR_OK; /* it will be fetched again */
    if (cr_state_reader_begin(reader) != CR_OK) return CR_ERR_UNAVAILABLE;
    const bool is_executed = cr_state_reader_head(reader, &head) && head.index >= cert.epoch.index;
    const bool is_found =
        is_executed && cr_history_summary(history, reader, cert.epoch.index, &summary);
    if (cr_state_reader_end(reader) != CR_OK) return CR_ERR_UNAVAILABLE;
    if (!is_executed) return CR_OK; /* the next pass takes it */
    if (!is_found) return CR_ERR_NOT_FOUND;
    return cr_epochs_put_summary(epochs, &cert.epoch, &summary) ? CR_OK : CR_ERR_FULL;
}

bool cr_summarist_step(struct cr_summarist *s, struct cr_epochs *epochs, struct cr_history *history,
                       struct cr_state_reader *reader)
{
    const uint64_t latest = cr_epochs_latest(epochs, UINT64_MAX);
    if (s->next <= s->floor && latest > s->newest) {
        s->floor = s->newest - cr_min(s->newest, LATE_EPOCHS);
        s->next = s->newest = latest;
    }
    for (uint32_t copied = 0; s->next > s->floor && copied < EPOCHS_PER_STEP;) {
        const bool is_missing = !cr_epochs_has_summary(epochs, s->next);
        const enum cr_err err = is_missing ? copy_summary(s, epochs, history, reader) : CR_OK;
        if (err != CR_OK && err != CR_ERR_NOT_FOUND) return false; /* the next step tries again */
        s->next = err == CR_OK ? cr_epochs_latest(epochs, s->next - 1) : 0;
        copied += is_missing;
    }
    return s->next > s->floor;
}
