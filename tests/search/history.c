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
    return is_protocol(h, h->plan->protocol) || (plans_contracts(h) && has_revised_rules(h));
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

static void take_ledger(struct world *world, struct cr_arena *arena)
{
    world->host.runner = cr_runner_init(arena);
    world->ledger = cr_ledger_init(arena, &world->genesis, &world->host);
}

static void restart(struct world *world)
{
    static void *memory;
    const struct cr_ledger_head head = *world_head(world);
    struct cr_arena arena;
    cr_arena_init_measure(&arena);
    take_ledger(world, &arena);
    if (memory == NULL) memory = aligned_alloc(64, arena.bytes_used);
    assert_non_null(memory);
    cr_arena_init(&arena, memory, arena.bytes_used);
    take_ledger(world, &arena);
    cr_ledger_start_at(world->ledger, &head);
}

void commit_now(struct history *h)
{
    struct world *world = h->world;
    if (h->plan->restarts && world_head(world)->index % 2 == 1) restart(world);
    /* The fixture adds this to a time of its own; the difference may wrap. */
    world->waited_ms = h->net.agreed_ms - (1000 + 10 * (world_head(world)->index + 1));
    open_books(h);
    world_commit(world);
    close_books(h);
    CR_ASSERT(world_head(world)->timestamp_ms == h->net.agreed_ms);
    refresh_view(h);
}
