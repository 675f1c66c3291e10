/* SPDX-License-Identifier: Apache-2.0 */
#include "audit/tariffs.h"

void cr_tariffs_add(struct cr_tariffs *tariffs, struct cr_tariff running, struct cr_tariff next)
{
    const struct cr_tariff_pair pair = {running, next};
    if (tariffs->is_unknown) return;
    for (uint32_t i = 0; i < tariffs->count; i++)
        if (memcmp(&tariffs->list[i], &pair, sizeof pair) == 0) return;
    tariffs->is_unknown = tariffs->count == CR_TARIFFS_MAX;
    if (!tariffs->is_unknown) tariffs->list[tariffs->count++] = pair;
}

void cr_tariffs_begin_commit(struct cr_tariffs *tariffs)
{
    for (uint32_t i = 0, count = tariffs->count; i < count; i++)
        cr_tariffs_add(tariffs, tariffs->list[i].next, tariffs->list[i].next);
}

static struct cr_settings apply(struct cr_tariff tariff, const struct cr_op *op)
{
    struct cr_settings settings = {.rules = CR_PROTOCOL_DRAFT,
                                   .fee_transaction = tariff.transaction,
                                   .fee_operation = tariff.operation,
                                   .fee_kib = tariff.kib};
    struct cr_reader reader = cr_reader_of(op->value, op->value_bytes);
    while (!reader.bad && reader.position < reader.count) {
        const struct cr_setting *setting = cr_setting_find((uint32_t)cr_read_le(&reader, 2));
        const uint64_t value = cr_read_le(&reader, 8);
        if (setting != NULL && cr_settings_store(&settings, setting) &&
            cr_setting_allows(setting, CR_PROTOCOL_DRAFT, value))
            cr_setting_set(&settings, setting, value);
    }
    return settings;
}

void cr_tariffs_change(struct cr_tariffs *tariffs, const struct cr_op *op)
{
    const struct cr_tariffs before = *tariffs;
    tariffs->may_have_economy |= apply((struct cr_tariff){0}, op).economy != 0;
    tariffs->count = 0;
    for (const struct cr_tariff_pair *pair = before.list; pair < before.list + before.count;
         pair++) {
        const struct cr_settings next = apply(pair->next, op);
        const struct cr_settings after_drop = apply(pair->running, op);
        cr_tariffs_add(tariffs, pair->running, cr_tariff_of(&next));
        cr_tariffs_add(tariffs, pair->running, cr_tariff_of(&after_drop));
    }
}
