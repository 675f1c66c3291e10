/* SPDX-License-Identifier: Apache-2.0 */
/* drafts_io.c: the callbacks of the host for drafts, and the wait for a signer process that is
 * away. The main loop never blocks for the signature of a vertex: it goes on following and serving.
 */
#include <string.h>

#include "node/mounts.h"
#include "node/node_internal.h"
#include "os/clock.h"
#include "os/supervisor.h"
#include "wire/draft.h"

enum {
    RETRY_US = 20 * 1000,
    AWAY_US = 1000 * 1000,      /* without an answer */
    QUIET_US = 5 * 1000 * 1000, /* between two questions while there is nothing to sign */
};

static const char *explain_away(const struct cr_consensus_key *key)
{
    if (key->fault == CR_SIGNER_TOKEN_IS_AWAY)
        return "waits for the hardware module of its signer: see "
               "docs/reference/hardware.md#consensus-keys";
    if (key->fault == CR_SIGNER_DISK_IS_FULL)
        return "waits for its signer, whose disk is full: free space or inodes there";
    return "waits for its signer, which does not answer: start it, or check its socket in "
           "keys/consensus.key; see docs/guides/signer.md";
}

static uint8_t *bytes_of(struct cr_node *node, uint32_t body)
{
    return cr_body_get(&node->bodies, body)->block->bytes + 1;
}

/* Returns whether the signer has named a new fault of its token. */
static bool note_token_fault(struct cr_node *node, const struct cr_store_failure *why)
{
    char *known = node->drafts.token_fault;
    const size_t most = sizeof node->drafts.token_fault - 1;
    const char *text = node->consensus_key->fault == CR_SIGNER_TOKEN_IS_AWAY ? why->text : "";
    if (why->err == CR_ERR_BUSY || strncmp(known, text, most) == 0) return false;
    (void)snprintf(known, most + 1, "%.*s", (int)most, text);
    return known[0] != 0;
}

static void say_away(struct cr_node *node, const struct cr_store_failure *why)
{
    char quoted[900];
    if (!note_token_fault(node, why) && node->drafts.has_said_away) return;
    node->drafts.has_said_away = true;
    cr_report(CR_LOG_LEVEL_WARN, "node", "signer-away", "text=%s",
              cr_report_quote(why->text, quoted, sizeof quoted));
}

static void say_back(struct cr_node *node)
{
    if (!node->drafts.has_said_away) return;
    node->drafts.has_said_away = false;
    node->drafts.token_fault[0] = 0;
    cr_report(CR_LOG_LEVEL_INFO, "node", "signer-back", "text=\"the signer answers again\"");
}

bool cr_node_awaits_old_signer(const struct cr_node *node)
{
    const uint64_t epoch = node->rotation.awaited_vote;
    return epoch != 0 && !cr_epochs_has(node->epochs, epoch);
}

const char *cr_node_explain_signer(const struct cr_node *node)
{
    if (cr_node_awaits_old_signer(node))
        return "waits for the signer of its old key to certify it: see docs/guides/signer.md";
    return node->consensus_key->is_away ? explain_away(node->consensus_key) : NULL;
}

/* ---- at the start, and with a new key ---- */

static void show_reason(struct cr_node *node, const char *text)
{
    struct cr_node_status *status = &node->figures.status;
    pthread_mutex_lock(&node->status_lock);
    snprintf(status->not_ready_because, sizeof status->not_ready_because, "%s", text);
    snprintf(status->advice, sizeof status->advice, "%.199s", node->drafts.token_fault);
    status->ready = false;
    pthread_mutex_unlock(&node->status_lock);
}

/* Zeros if it is not needed or not known. An older signer refuses this request. */
static struct cr_hash ask_for_witness(const struct cr_node *node, struct cr_consensus_key *key)
{
    union cr_key_answer answer;
    struct cr_store_failure unreported;
    if (node->signed_by_signer.round == 0 || !cr_guard_names_vertex(&node->guard_record))
        return (struct cr_hash){0};
    const enum cr_err err =
        cr_consensus_key_use(key, CR_KEY_WITNESS, &node->genesis->id, "", 0, &answer, &unreported);
    return err == CR_OK ? answer.witnessed : (struct cr_hash){0};
}

enum cr_err cr_node_ask_signer(struct cr_node *node, struct cr_consensus_key *key)
{
    union cr_key_answer answer = {0};
    key->is_hurried = true;
    key->is_away = false;
    const enum cr_err err = key->secret ? CR_OK
                                        : cr_consensus_key_use(key, CR_KEY_LAST, &node->genesis->id,
                                                               "", 0, &answer, &node->failure);
    node->signed_by_signer.epoch = cr_load_le(answer.last.epoch, 8);
    node->signed_by_signer.round = (uint32_t)cr_load_le(answer.last.round, 4);
    node->signed_by_signer.digest = ask_for_witness(node, key);
    if (err == CR_OK || key->is_away) return CR_OK;
    return node->failure.err = CR_ERR_UNAVAILABLE; /* a later start may work */
}

/* The service of a node may hide a late disk of the signer until the node starts again. */
enum cr_err cr_node_await_signer(struct cr_node *node)
{
    const char *socket = node->consensus_key->signer.sun_path;
    enum cr_err err = cr_node_ask_signer(node, node->consensus_key);
    if (!node->consensus_key->is_away) return err;
    const struct cr_mounted then = cr_mounted_at(socket);
    while (node->consensus_key->is_away) {
        const struct cr_mounted now = cr_mounted_at(socket);
        if (now.count > then.count && now.device == then.device) {
            return cr_store_fail(&node->failure, CR_ERR_IO,
                                 "a disk was mounted above '%s': start again", socket);
        }
        say_away(node, &node->failure);
        show_reason(node, explain_away(node->consensus_key));
        cr_supervisor_turn(cr_now_us());
        cr_node_read_signals(node);
        if (node->stopping) return CR_OK;
        err = cr_node_ask_signer(node, node->consensus_key);
    }
    cr_supervisor_pause();
    show_reason(node, "recovering the log");
    say_back(node);
    return err;
}

/* ---- the callbacks ---- */

static uint32_t restore_draft(void *context, const struct cr_vertex *vertex, const uint8_t *bytes,
                              uint32_t count)
{
    struct cr_node *node = context;
    const uint32_t body = cr_body_new(&node->bodies, 1 + count);
    if (body == CR_BODY_NONE) return CR_HOST_NO_BODY;
    cr_body_get(&node->bodies, body)->block->bytes[0] = CR_MESSAGE_VERTEX;
    cr_draft_make(memcpy(bytes_of(node, body), bytes, count), vertex->header_bytes);
    cr_body_describe_own(cr_body_get(&node->bodies, body), vertex);
    return body;
}

static void sign_draft(void *context, const struct cr_event_vertex *vertex)
{
    struct cr_node *node = context;
    node->drafts.body = vertex->body;
    node->drafts.header_bytes = cr_header_bytes(vertex->header);
    node->drafts.since_us = node->now_us;
    cr_draft_open(bytes_of(node, vertex->body), node->drafts.header_bytes);
}

static void withdraw_draft(void *context)
{
    struct cr_node *node = context;
    node->drafts.header_bytes = 0;
    cr_consensus_key_hang_up(node->consensus_key);
}

void cr_node_add_drafts_io(struct cr_host_io *io)
{
    io->restore_draft = restore_draft;
    io->sign_draft = sign_draft;
    io->withdraw_draft = withdraw_draft;
}

/* ---- asking ---- */

static bool has_draft(const struct cr_node *node)
{
    return node->drafts.header_bytes > 0;
}

static bool is_asking(const struct cr_node *node)
{
    const struct cr_consensus_key *key = node->consensus_key;
    return has_draft(node) || key->is_away || (node->drafts.is_probing && !key->secret);
}

static void finish(struct cr_node *node, const union cr_key_answer *answer)
{
    uint8_t *signature = bytes_of(node, node->drafts.body) + node->drafts.header_bytes + 3;
    memcpy(signature, answer->signature, CR_MLDSA65_SIG_BYTES);
    node->drafts.header_bytes = 0;
    cr_histogram_add(&node->monitor.measures.signer_us, cr_now_us() - node->drafts.since_us);
    cr_host_on_draft_signed(node->host);
}

/* Without a draft, any question shows whether the signer is there. */
static enum cr_err ask(struct cr_node *node, union cr_key_answer *out, struct cr_store_failure *why)
{
    const struct cr_node_drafts *drafts = &node->drafts;
    if (!has_draft(node)) {
        return cr_consensus_key_poll(node->consensus_key, CR_KEY_LAST, &node->genesis->id, "", 0,
                                     out, why);
    }
    return cr_consensus_key_poll(node->consensus_key, CR_KEY_VERTEX, &node->genesis->id,
                                 bytes_of(node, drafts->body), drafts->header_bytes, out, why);
}

void cr_node_run_drafts(struct cr_node *node)
{
    struct cr_consensus_key *key = node->consensus_key;
    struct cr_store_failure why = {0};
    union cr_key_answer answer;
    if (!is_asking(node) && !key->secret && node->now_us >= node->drafts.since_us + QUIET_US) {
        node->drafts.is_probing = true;
        node->drafts.since_us = node->now_us;
    }
    if (!is_asking(node) || node->now_us < node->drafts.retry_us) return;
    const enum cr_err err = ask(node, &answer, &why);
    if (err == CR_ERR_BUSY || err == CR_ERR_UNAVAILABLE) {
        if (err == CR_ERR_UNAVAILABLE) node->drafts.retry_us = node->now_us + RETRY_US;
        key->is_away |= node->now_us - node->drafts.since_us >= AWAY_US;
        if (key->is_away) say_away(node, &why);
    } else if (err == CR_OK) {
        key->is_away = node->drafts.is_probing = false;
        say_back(node);
        if (has_draft(node)) finish(node, &answer);
    } else {
        node->exit_code = cr_node_refuse(CR_EXIT_FAILED, "key", why.text);
        node->stopping = true;
    }
}

uint64_t cr_node_drafts_deadline_us(const struct cr_node *node)
{
    const struct cr_consensus_key *key = node->consensus_key;
    if (!is_asking(node)) return UINT64_MAX;
    if (cr_consensus_key_poll_fd(key) < 0) return node->drafts.retry_us;
    return node->drafts.has_said_away ? UINT64_MAX : node->drafts.since_us + AWAY_US;
}
