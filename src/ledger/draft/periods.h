/* SPDX-License-Identifier: Apache-2.0 */
/* periods.h: the draft counts periods in commits and epochs, where shared code asks for one. */
#ifndef CR_LEDGER_DRAFT_PERIODS_H
#define CR_LEDGER_DRAFT_PERIODS_H

#include "ledger/governance/organisations.h"

/* Windows begin at the multiples of their length. */
static inline struct cr_usage cr_draft_usage_at(const struct cr_usage *usage,
                                                const struct cr_context *context)
{
    const uint64_t index = context->commit_index;
    const uint64_t first = index - index % context->settings->quota_window;
    return usage->since_commit == first ? *usage : (struct cr_usage){.since_commit = first};
}

/* These two are 0 for settings of protocol 2, which store no such numbers. */
static inline uint64_t cr_draft_first_punishable(const struct cr_settings *settings, uint64_t epoch)
{
    return cr_settings_are_draft(settings) ? epoch - cr_min(epoch, settings->unbonding_epochs) : 0;
}

static inline uint64_t cr_draft_jail_epochs(const struct cr_settings *settings)
{
    return settings->jail_epochs;
}

/* An epoch before protocol 2 has no time of its end. It stays punishable for as many epochs as the
 * draft has promised: returns the first one in which it is not. */
static inline uint64_t cr_draft_closes_in(const struct cr_settings *settings, uint64_t epoch)
{
    return epoch + cr_setting_get(settings, cr_setting_named("unbonding_epochs")) + 1;
}

#endif
