/* SPDX-License-Identifier: Apache-2.0 */
/* redo.c: after a recovery, all writes wait until the undone shared transactions have an outcome
 * again. The journal has the progress, so any gateway on it can go on. */
#include "client/fate.h"
#include "gateway/signer.h"

bool cr_redo_is_due(const struct cr_gateway_signer *signer)
{
    return signer->redone_era < cr_signer_era(signer);
}

static void fail_writes(struct cr_gateway_signer *signer, const char *fault)
{
    cr_signings_resume(&signer->redoing, fault);
    cr_signings_resume(&signer->packing, fault);
}

static const char *rewind_sequence(struct cr_journal *journal, uint64_t era, uint64_t kept)
{
    const char *fault = cr_journal_begin_group(journal);
    return fault ? fault : cr_journal_end_group(journal, cr_sequence_rewind(journal, era, kept));
}

static const char *ask_for_kept_commit(struct cr_gateway_signer *signer, uint64_t era)
{
    char path[CR_KEPT_PATH_BYTES];
    const struct cr_question question = {
        .request = {.method = "GET", .path = cr_fate_kept_path(era, path)}};
    signer->kept = cr_ask(signer->client, &question);
    return signer->kept ? NULL : "out of memory";
}

/* Without a confirmed answer, all that may not have expired counts as undone. */
void cr_redo_take_kept_commit(struct cr_gateway_signer *signer)
{
    json_t *problem = cr_call_parse(&signer->kept->reply);
    const uint64_t era = cr_signer_era(signer), height = signer->chain.commit_index;
    const char *fault = "no node says which of its transactions the recovery has undone";
    if (signer->kept->err == CR_OK && signer->chain.era == era) {
        const uint64_t kept =
            signer->kept->is_unconfirmed ? 0 : cr_client_number(problem, "kept_commit");
        const uint64_t expired = height - cr_min(height, CR_TTL_PRESET + 1);
        fault = rewind_sequence(signer->journal, era, kept > 0 ? kept : expired);
    }
    json_decref(problem);
    cr_call_free(signer->kept);
    signer->kept = NULL;
    if (fault) fail_writes(signer, fault);
}

static bool is_awaited(const struct cr_gateway_signer *signer)
{
    return !TAILQ_EMPTY(&signer->redoing) ||
           (cr_redo_is_due(signer) && !TAILQ_EMPTY(&signer->packing));
}

static const char *open_next_wave(struct cr_journal *journal, bool protects_all)
{
    const char *fault = cr_journal_begin_group(journal);
    return fault ? fault : cr_journal_end_group(journal, cr_sequence_reopen(journal, protects_all));
}

/* A wave leaves only while a request waits. Opened earlier, it would rely on an old search. */
void cr_redo_take_newer_writes(struct cr_gateway_signer *signer)
{
    const enum cr_search state = cr_newer_writes_take_answer(&signer->newer);
    const char *fault = NULL;
    if (!is_awaited(signer))
        cr_newer_writes_stop(&signer->newer);
    else if (state == CR_SEARCH_FAILED)
        fault = signer->newer.fault;
    else if (state != CR_SEARCH_RUNS)
        fault = open_next_wave(signer->journal, state == CR_SEARCH_TOO_LATE);
    if (fault) fail_writes(signer, fault);
}

static const char *take_step(struct cr_gateway_signer *signer)
{
    struct cr_journal *journal = signer->journal;
    const uint64_t era = cr_signer_era(signer);
    struct cr_sequence sequence;
    const char *fault = cr_sequence_read(journal, &sequence);
    if (!fault && sequence.era < era) {
        if (sequence.count > 0) return ask_for_kept_commit(signer, sequence.era);
        fault = rewind_sequence(journal, era, 0);
    }
    bool has_ended = false;
    if (!fault) fault = cr_sequence_has_wave_ended(journal, &sequence, &has_ended);
    if (fault) return fault;
    if (!has_ended) {
        (void)cr_flights_adopt(signer);
        return NULL;
    }
    if (sequence.next < sequence.end)
        return cr_newer_writes_search(&signer->newer, &sequence) ? NULL : "out of memory";
    fault = open_next_wave(journal, false); /* an empty one, which marks the end */
    if (!fault) signer->redone_era = era;
    return fault;
}

bool cr_redo_advance(struct cr_gateway_signer *signer)
{
    if (!is_awaited(signer) || signer->kept || signer->newer.call) return false;
    const char *fault = take_step(signer);
    if (fault) fail_writes(signer, fault);
    if (cr_redo_is_due(signer)) return false;
    cr_signings_resume(&signer->redoing, NULL);
    return true;
}
