/* SPDX-License-Identifier: Apache-2.0 */
/* settings.c: the values that a careless decision or a genesis gives to settings. */
#include "tests/search/search.h"

static bool is_named(const struct cr_setting *setting, const char *name)
{
    return strcmp(setting->name, name) == 0;
}

/* A bound, a value beside one, or a small multiple of the least value. */
uint64_t draw_setting(struct history *h, const struct cr_setting *setting)
{
    const uint64_t unit = is_named(setting, "epoch_rounds") ? CR_EPOCH_ROUNDS_LEAST
                          : is_named(setting, "replace_ms") ? CR_SILENCE_MS_LEAST
                                                            : cr_max(1, setting->least);
    const uint32_t choice = draw(h, 16);
    if (choice < 3) return setting->least;
    if (choice < 6) return setting->most;
    if (choice == 6) return one_in(h, 2) ? setting->most + 1 : setting->least - 1;
    if (choice < 10) return unit;
    return cr_min(setting->most, unit * (1 + draw(h, choice < 14 ? 8 : 200)));
}

void draw_bound(struct history *h, const struct cr_setting *setting, struct cr_settings *settings)
{
    /* A setting that is added to a protocol must not change the histories of earlier ones. */
    if (!cr_protocol_reaches(CR_PROTOCOL_2, setting->since) && !cr_settings_know(settings, setting))
        return;
    if (cr_settings_are_draft(settings) && setting->id > cr_setting_named("emission_ms")->id)
        return;
    uint64_t value = one_in(h, 2) ? setting->least : setting->most;
    if (is_named(setting, "epoch_rounds") && one_in(h, 3)) value = CR_EPOCH_ROUNDS_LEAST;
    if (cr_settings_store(settings, setting) && !is_named(setting, "protocol"))
        cr_setting_set(settings, setting, value);
}

/* Of two settings in conflict either one gives way, as little as it can. */
void remove_conflicts(struct history *h, struct cr_settings *s)
{
    enum { TTL_US_LEAST = 2000000 };
    if (s->tx_ttl_max * s->round_delay_us < TTL_US_LEAST) {
        if (one_in(h, 2))
            s->tx_ttl_max = TTL_US_LEAST / s->round_delay_us + 1;
        else
            s->round_delay_us = TTL_US_LEAST / s->tx_ttl_max + 1;
    }
    if (s->idle_delay_us < s->round_delay_us) {
        if (s->tx_ttl_max * s->idle_delay_us >= TTL_US_LEAST && one_in(h, 2))
            s->round_delay_us = s->idle_delay_us;
        s->idle_delay_us = s->round_delay_us;
    }
    if (s->reads_per_second > 0)
        s->reads_per_second = cr_max(s->reads_per_second, CR_READS_PER_SECOND_LEAST);
    if (s->open_joining && s->admission) *(one_in(h, 2) ? &s->open_joining : &s->admission) = 0;
    if (!s->economy && (s->fee_transaction > 0 || s->fee_operation > 0 || s->fee_kib > 0)) {
        s->economy = one_in(h, 3);
        if (!s->economy) s->fee_transaction = s->fee_operation = s->fee_kib = 0;
    }
}
