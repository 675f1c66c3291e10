/* SPDX-License-Identifier: Apache-2.0 */
/* host_report.c: what the host has to say, as lines in the node's log and as texts of failures. */
#include <inttypes.h>

#include "ledger/staking/stake.h"
#include "node/node_internal.h"
#include "os/clock.h"

enum { PROGRESS_US = 10 * 1000 * 1000 };

/* An equivocator may do it in every round; the metric counts all. */
static void report_conflict(struct cr_node *node, const char *name, const struct cr_host_news *news)
{
    const bool one_round = news->reason != 0;
    if (!cr_report_allowed(&node->equivocation_limit, 1, node->now_us)) return;
    cr_report(CR_LOG_LEVEL_WARN, "consensus", one_round ? "equivocation" : "false-statement",
              "validator=%s round=%" PRIu64 " text=\"%s\"", name, news->number,
              one_round ? "two vertices are signed for one round"
                        : "two vertices say different things about one commit");
}

static void report_offence(const char *name, const struct cr_entry_offence *offence)
{
    cr_report(CR_LOG_LEVEL_WARN, "ledger", "offence",
              "validator=%s conflict=%s epoch=%" PRIu64 " round=%u commit=%" PRIu64
              " text=\"proved on the chain: it has signed two %s that conflict\"",
              name, cr_conflict_name(offence->conflict), offence->epoch, offence->round,
              offence->commit_index, offence->conflict == CR_CONFLICT_EPOCH ? "votes" : "vertices");
}

static void report_replaced(const char *name)
{
    cr_report(CR_LOG_LEVEL_WARN, "ledger", "replaced",
              "validator=%s text=\"it was silent for replace_ms; a standby takes its place\"",
              name);
}

static void report_not_replaced(const char *name)
{
    cr_report(CR_LOG_LEVEL_WARN, "ledger", "not-replaced",
              "validator=%s text=\"it was silent for replace_ms, but no standby was ready\"", name);
}

static void report_jailed(const char *name, uint32_t violation)
{
    cr_report(CR_LOG_LEVEL_WARN, "ledger", "jailed", "validator=%s reason=%s text=\"%s\"", name,
              cr_violation_name(violation),
              violation == CR_VIOLATION_ABSENT
                  ? "it loses its votes; its node asks for them again when it has caught up"
                  : "it loses its votes; its owner must find the cause, and then send "
                    "'creto validator unjail'");
}

/* The twin may be a copy of this node, or a life of it that the guard does not know. */
void cr_node_on_twin(void *context, uint32_t round)
{
    struct cr_node *node = context;
    atomic_store_explicit(&node->accepting, false, memory_order_release);
    if (!node->view->spoken) { /* nothing has happened yet, and nothing shall */
        node->stopping = true;
        node->exit_code = cr_node_refuse(
            CR_EXIT_TWIN, "key",
            "another process signs with consensus.key right now; this process has signed nothing "
            "and exits; stop the other process first, see docs/guides/incidents.md, Key seen "
            "elsewhere");
        return;
    }
    cr_report(
        CR_LOG_LEVEL_ERROR, "consensus", "key-seen-elsewhere",
        "round=%u text=\"another process signs with consensus.key, or this guard is older than "
        "what the key has signed; nothing more is signed, reads continue; stop the other process "
        "and see docs/guides/incidents.md, Key seen elsewhere\"",
        round);
}

/* A long log takes minutes. */
bool cr_node_on_replayed(void *context, uint64_t replayed, const struct cr_log_position *position)
{
    struct cr_node *node = context;
    const uint64_t time_us = cr_now_us();
    node->replayed = replayed;
    if (time_us >= node->replay_told_us + PROGRESS_US) {
        node->replay_told_us = time_us;
        cr_report(CR_LOG_LEVEL_INFO, "store", "recovering",
                  "replayed=%" PRIu64 " log_record=%" PRIu64 " log_records=%" PRIu64, replayed,
                  position->sequence, cr_log_end(node->log).sequence - 1);
    }
    cr_node_read_signals(node);
    return !node->stopping;
}

static void report_epoch(const struct cr_node *node)
{
    const struct cr_host_view *view = node->view;
    cr_report(CR_LOG_LEVEL_INFO, "consensus", "epoch",
              "number=%" PRIu64 " after_commit=%" PRIu64 " members=%u member=%s",
              view->epoch.number, view->epoch.index, cr_authors_count(&view->committee.members),
              cr_host_is_member(view) ? "yes" : "no");
}

static void report_missing_vote(const struct cr_node *node, uint64_t epoch)
{
    char quoted[900];
    const char *why = node->vote_failure.err != CR_OK
                          ? node->vote_failure.text
                          : "another or a later end was signed, or the key cannot sign it now";
    if (cr_node_explain_signer(node)) return; /* it is tried again */
    cr_report(CR_LOG_LEVEL_WARN, "consensus", "epoch-not-signed", "number=%" PRIu64 " text=%s",
              epoch, cr_report_quote(why, quoted, sizeof quoted));
}

void cr_node_on_news(void *context, const struct cr_host_news *news)
{
    struct cr_node *node = context;
    const char *name = node->validators[news->seat].name;
    switch (news->kind) {
    case CR_HOST_PEER_CUT:
        cr_report(CR_LOG_LEVEL_WARN, "net", "peer-cut", "validator=%s reason=%s pause_s=%" PRIu64,
                  name, cr_host_reason_text(news->reason), news->number / 1000000);
        return;
    case CR_HOST_FORGED_RANGE:
        if (!cr_report_allowed(&node->forgery_limit, 1, node->now_us)) return;
        cr_report(CR_LOG_LEVEL_WARN, "consensus", "forged-range",
                  "validator=%s commit=%" PRIu64
                  " text=\"what it sent as old commits is proven wrong\"",
                  name, news->number);
        return;
    case CR_HOST_TRUSTED_REACHED:
        cr_report(CR_LOG_LEVEL_INFO, "consensus", "epoch-trusted", "number=%" PRIu64, news->number);
        return;
    case CR_HOST_EPOCH_BEGINS: report_epoch(node); return;
    case CR_HOST_MEMORY_CHANGED: cr_node_print_memory(node); return;
    case CR_HOST_EPOCH_CERTIFIED:
        cr_report(CR_LOG_LEVEL_INFO, "consensus", "epoch-certified", "number=%" PRIu64,
                  news->number);
        return;
    case CR_HOST_EPOCH_DIFFERS:
        cr_report(
            CR_LOG_LEVEL_WARN, "consensus", "epoch-differs",
            "validator=%s number=%" PRIu64
            " text=\"it has signed an end of the previous epoch that differs from this node's\"",
            name, news->number);
        return;
    case CR_HOST_EPOCH_TWO_VOTES:
        cr_report(CR_LOG_LEVEL_WARN, "consensus", "epoch-two-votes",
                  "validator=%s number=%" PRIu64
                  " text=\"it has signed two different ends of one epoch; both votes are kept\"",
                  name, news->number);
        return;
    case CR_HOST_EPOCH_NOT_SIGNED: report_missing_vote(node, news->number); return;
    case CR_HOST_COMMIT_DIFFERS:
        cr_report(CR_LOG_LEVEL_WARN, "consensus", "commit-differs",
                  "validator=%s commit=%" PRIu64
                  " text=\"it reports a commit that differs from this node's\"",
                  name, news->number);
        return;
    case CR_HOST_CONFLICT: report_conflict(node, name, news); return;
    case CR_HOST_OFFENCE: report_offence(name, news->offence); return;
    case CR_HOST_SLASHED:
        cr_report(CR_LOG_LEVEL_WARN, "ledger", "slashed", "validator=%s amount=%" PRIu64, name,
                  news->number);
        return;
    case CR_HOST_JAILED: report_jailed(name, news->reason); return;
    case CR_HOST_TOMBSTONED:
        cr_report(CR_LOG_LEVEL_WARN, "ledger", "tombstoned",
                  "validator=%s text=\"it loses its votes until it is pardoned\"", name);
        return;
    case CR_HOST_REPLACED: report_replaced(name); return;
    case CR_HOST_NOT_REPLACED: report_not_replaced(name); return;
    case CR_HOST_RETURNED:
        cr_report(CR_LOG_LEVEL_INFO, "ledger", "unjailed", "validator=%s", name);
        return;
    }
    CR_UNREACHABLE();
}
