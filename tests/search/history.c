/* SPDX-License-Identifier: Apache-2.0 */
/* history.c: the draws of a history, its printed form, and its end. */
#include "tests/search/search.h"

uint32_t draw(struct history *h, uint64_t count)
{
    return (uint32_t)cr_prng_below(&h->prng, count);
}

bool one_in(struct history *h, uint32_t count)
{
    return draw(h, count) == 0;
}

void begin_part(struct history *h, uint32_t part)
{
    h->prng = cr_prng_stream(h->plan->seed, 26, part);
}

void note(const struct history *h, const char *format, ...)
{
    va_list arguments;
    if (!h->plan->is_printed) return;
    va_start(arguments, format);
    vprintf(format, arguments);
    va_end(arguments);
    putchar('\n');
}

bool is_judged(const struct history *h)
{
    return is_protocol(h, h->plan->protocol);
}

void violate(struct history *h, enum oracle oracle, const char *format, ...)
{
    va_list arguments;
    if (!is_judged(h) && oracle != ORACLE_CHECKS) return;
    va_start(arguments, format);
    vsnprintf(h->reason, sizeof h->reason, format, arguments);
    va_end(arguments);
    h->violated = oracle;
    note(h, "VIOLATION of \"%s\": %s", oracle_label(oracle), h->reason);
    longjmp(h->end, 1);
}

const char *oracle_label(enum oracle oracle)
{
#define ORACLE_LABEL(name, label) label,
    static const char *const labels[] = {"none", ORACLES(ORACLE_LABEL)};
    return labels[oracle];
}

/* The periods of the draft promise the times to which a changeover converts them. */
void refresh_view(struct history *h)
{
    const struct cr_settings *settings = &h->view.settings;
    cr_view_init(&h->view, &h->world->genesis, state_of(h), world_head(h->world), h->net.agreed_ms);
    h->promised = cr_settings_are_draft(settings) ? cr_settings_upgrade(settings, CR_PROTOCOL_DRAFT)
                                                  : *settings;
}

void commit_now(struct history *h)
{
    struct world *world = h->world;
    /* The fixture adds this to a time of its own; the difference may wrap. */
    world->waited_ms = h->net.agreed_ms - (1000 + 10 * (world_head(world)->index + 1));
    open_books(h);
    world_commit(world);
    close_books(h);
    CR_ASSERT(world_head(world)->timestamp_ms == h->net.agreed_ms);
    refresh_view(h);
}
