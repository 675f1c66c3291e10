/* SPDX-License-Identifier: Apache-2.0 */
#include "client/pay_once.h"

static bool is_final(enum cr_fate fate)
{
    return fate == CR_FATE_FINAL || fate == CR_FATE_ALL_FAILED;
}

static bool is_executed(enum cr_fate fate)
{
    return is_final(fate) || fate == CR_FATE_REJECTED;
}

static bool is_past_lifetime(const struct cr_pay *pay)
{
    return pay->height > pay->entry.valid_until;
}

bool cr_pay_was_sent(const struct cr_pay *pay)
{
    return !pay->has_signed && pay->entry.outcome != CR_FATE_REFUSED;
}

bool cr_pay_is_reopened(const struct cr_pay *pay)
{
    if (!is_executed(pay->entry.outcome) || pay->entry.era == pay->era) return false;
    return pay->entry.outcome == CR_FATE_FINAL || pay->options.retries_rejected;
}

bool cr_pay_is_repeated(const struct cr_pay *pay)
{
    return cr_pay_was_sent(pay) || (!pay->has_signed && is_past_lifetime(pay));
}

enum cr_pay_action cr_pay_closing(const struct cr_pay *pay)
{
    const struct cr_pay_options *options = &pay->options;
    const enum cr_pay_action failed = options->closes_failures ? CR_PAY_FORGET : CR_PAY_DONE;
    if (pay->verdict != CR_PAY_AS_ANSWERED) return CR_PAY_DONE;
    /* The next run asks again. Without a key, though, a success makes that a new request. */
    if (pay->is_unconfirmed && !(options->has_no_key && pay->answer == CR_FATE_FINAL))
        return CR_PAY_DONE;
    switch (pay->answer) {
    case CR_FATE_UNKNOWN:
    case CR_FATE_PRUNED: return CR_PAY_DONE;
    case CR_FATE_RECEIVED: return options->has_no_key ? CR_PAY_FORGET : CR_PAY_DONE;
    case CR_FATE_REFUSED: /* the next run must send the same payment */
        return options->closes_failures && pay->entry.moves_money ? CR_PAY_STORE_OUTCOME : failed;
    case CR_FATE_INVALID: /* an earlier run may have reached other nodes */
        return pay->has_signed ? failed : CR_PAY_DONE;
    case CR_FATE_TOO_EARLY:
    case CR_FATE_EXPIRED: return failed;
    case CR_FATE_REJECTED:
    case CR_FATE_ALL_FAILED:
    case CR_FATE_FINAL: return options->has_no_key ? CR_PAY_FORGET : CR_PAY_STORE_OUTCOME;
    }
    CR_UNREACHABLE();
}

static bool needs_new_transaction(const struct cr_pay *pay, enum cr_fate fate)
{
    if (pay->has_signed) return false; /* so that each run ends */
    if (pay->is_unconfirmed && fate != CR_FATE_FINAL) return false;
    if (fate == CR_FATE_EXPIRED) return true;
    if (fate == CR_FATE_REJECTED) return pay->options.retries_rejected && is_past_lifetime(pay);
    if (!is_final(fate) || !pay->options.has_no_key) return false;
    if (pay->options.wants_new) return cr_pay_is_repeated(pay);
    return is_past_lifetime(pay) && !pay->entry.moves_money;
}

static enum cr_pay_action replace_entry(const struct cr_pay *pay)
{
    return pay->options.closes_failures ? CR_PAY_FORGET : CR_PAY_SIGN;
}

static enum cr_pay_action report_verdict(struct cr_pay *pay, enum cr_pay_verdict verdict)
{
    pay->verdict = verdict;
    const enum cr_pay_action closing = cr_pay_closing(pay);
    return closing == CR_PAY_STORE_OUTCOME && !pay->options.reports_first ? closing : CR_PAY_REPORT;
}

static enum cr_pay_action judge_entry(struct cr_pay *pay)
{
    const struct cr_pay_entry *entry = &pay->entry;
    if (!entry->exists) return CR_PAY_SIGN;
    /* A stored refusal says that no honest node has the transaction, which is about to change. */
    if (entry->outcome == CR_FATE_REFUSED) return CR_PAY_STORE;
    if (!is_executed(entry->outcome) || cr_pay_is_reopened(pay)) return CR_PAY_SEND;
    if (needs_new_transaction(pay, entry->outcome)) return replace_entry(pay);
    return report_verdict(pay, CR_PAY_AS_STORED);
}

static enum cr_pay_action judge_answer(struct cr_pay *pay)
{
    const bool has_outcome = is_executed(pay->entry.outcome);
    /* A failure on an abandoned branch says nothing about the present one. */
    if (has_outcome && pay->era < pay->entry.era && pay->answer != pay->entry.outcome)
        return report_verdict(pay, CR_PAY_NODES_BEHIND);
    if (has_outcome && pay->answer == CR_FATE_PRUNED) return CR_PAY_ASK_KEPT;
    if (needs_new_transaction(pay, pay->answer)) return replace_entry(pay);
    const bool is_late = is_final(pay->answer) && !pay->has_signed && is_past_lifetime(pay);
    if (is_late && pay->options.has_no_key) return report_verdict(pay, CR_PAY_PAID_EARLIER);
    return report_verdict(pay, CR_PAY_AS_ANSWERED);
}

static enum cr_pay_action judge_recovery(struct cr_pay *pay)
{
    const uint64_t commit_index = pay->entry.commit_index;
    const bool is_kept = commit_index > 0 && commit_index <= pay->kept_commit;
    return report_verdict(pay, is_kept ? CR_PAY_AS_STORED : CR_PAY_AS_ANSWERED);
}

static enum cr_pay_action choose_action(struct cr_pay *pay)
{
    switch (pay->action) {
    case CR_PAY_BEGIN: return judge_entry(pay);
    case CR_PAY_SIGN:
        CR_ASSERT(pay->entry.exists);
        CR_ASSERT(pay->entry.outcome == CR_FATE_UNKNOWN);
        return CR_PAY_STORE;
    case CR_PAY_STORE: return CR_PAY_SEND;
    case CR_PAY_SEND: return judge_answer(pay);
    case CR_PAY_ASK_KEPT: return judge_recovery(pay);
    case CR_PAY_STORE_OUTCOME: return pay->has_reported ? CR_PAY_DONE : CR_PAY_REPORT;
    case CR_PAY_REPORT: return pay->options.reports_first ? cr_pay_closing(pay) : CR_PAY_DONE;
    case CR_PAY_FORGET: return pay->has_reported ? CR_PAY_DONE : CR_PAY_SIGN;
    case CR_PAY_DONE: break;
    }
    CR_UNREACHABLE();
}

enum cr_pay_action cr_pay_next(struct cr_pay *pay)
{
    const bool forgets = pay->options.has_no_key || pay->options.closes_failures;
    CR_ASSERT(!forgets || pay->options.reports_first);
    pay->action = choose_action(pay);
    pay->has_signed |= pay->action == CR_PAY_SIGN;
    pay->has_reported |= pay->action == CR_PAY_REPORT;
    return pay->action;
}
