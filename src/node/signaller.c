/* SPDX-License-Identifier: Apache-2.0 */
#include "node/signaller.h"

#include <inttypes.h>

#include "ledger/governance/settings.h"
#include "os/report.h"

enum {
    LOOK_EVERY_US = 10 * 1000 * 1000, /* about 2 ms for 100 validators */
    WARN_EVERY_US = 600 * 1000 * 1000,
};

void cr_signaller_init(struct cr_signaller *signaller, const struct cr_signaller_config *config)
{
    *signaller = (struct cr_signaller){.config = *config};
}

/* ---- own signals ---- */

static bool is_known(const struct cr_signaller *s, const struct cr_hash *id)
{
    bool carried;
    return cr_mempool_find(s->config.mempool, id, &carried) ||
           cr_signal_is_executed(cr_state_reader_state(s->config.reader), id);
}

static void send(const struct cr_signaller *s, struct cr_tx_builder *builder)
{
    uint8_t signature[CR_MLDSA65_SIG_BYTES];
    struct cr_tx tx;
    if (!cr_consensus_key_sign_tx(s->config.key, builder->bytes, builder->bytes_count, signature))
        return;
    const size_t count = cr_tx_sign_with(builder, CR_ALG_MLDSA65, signature, sizeof signature);
    if (count == 0 || cr_tx_decode(builder->bytes, count, &tx) != CR_OK) return;
    (void)!cr_mempool_add(s->config.mempool, &tx, builder->bytes); /* or in the next run */
    cr_mempool_mark_urgent(s->config.mempool, &tx.id);
}

/* Sends the signal for this window of commits, unless it was sent. The caller has opened a
 * snapshot. */
static void renew(const struct cr_signaller *s, const struct cr_ledger_head *head,
                  uint32_t protocol)
{
    const struct cr_params params = cr_settings_params(
        s->config.genesis, cr_state_reader_state(s->config.reader), s->outlook.running);
    uint8_t bytes[CR_SIGNAL_BYTES_MAX];
    struct cr_tx_builder builder;
    const struct cr_hash id =
        cr_signal_build(s->config.genesis, &s->config.key->public, protocol,
                        cr_signal_valid_until(params.tx_ttl_max, head->index), &builder, bytes);
    if (!is_known(s, &id)) send(s, &builder);
}

/* ---- signals of other validators ---- */

static void warn(struct cr_signaller *s, uint64_t now_us)
{
    const struct cr_protocol_outlook *outlook = &s->outlook;
    if (!outlook->too_old) return;
    if (s->warned_us > 0 && now_us < s->warned_us + WARN_EVERY_US) return;
    s->warned_us = now_us;
    cr_report(CR_LOG_LEVEL_WARN, "node", "program-too-old",
              "protocol=%u known=%u stake=%" PRIu64 " quorum=%" PRIu64
              " text=\"validators are ready for a protocol that this program does not know; "
              "install a newer one before an epoch begins with it\"",
              outlook->next, s->config.newest, outlook->signals.stake, outlook->quorum);
}

void cr_signaller_run(struct cr_signaller *s, uint64_t now_us, bool may_send)
{
    struct cr_ledger_head head;
    const struct cr_state *state = cr_state_reader_state(s->config.reader);
    if (cr_state_reader_begin(s->config.reader) != CR_OK) return;
    if (cr_state_reader_head(s->config.reader, &head)) {
        if (s->looked_us == 0 || now_us >= s->looked_us + LOOK_EVERY_US) {
            s->outlook = cr_protocol_look(s->config.genesis, state, &head, s->config.newest);
            s->looked_us = now_us;
        }
        const uint32_t protocol =
            cr_protocol_to_signal(&s->outlook, s->config.accept, s->config.newest);
        if (may_send && protocol != 0) renew(s, &head, protocol);
    }
    if (cr_state_reader_end(s->config.reader) != CR_OK) return;
    warn(s, now_us);
}
