/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/ahead.h"

#include <string.h>

#include "ledger/accounts.h"
#include "ledger/contracts/calls.h"
#include "ledger/governance/rule_cache.h"

enum {
    WANTED_MAX = 1024,
    ROUNDS_MAX = 4,       /* each finds the keys that depend on the entries of the one before */
    FEW_MISSES = 16,      /* a call with more has run far without its entries: once is enough */
    CREDIT_PER_FUEL = 3,  /* that calls have really spent */
    FUEL_PER_MISS = 2000, /* on top of the price of the read */
    /* A miss is worth so much fuel of rehearsals. More is waste, and takes more credit, so that
     * contracts that only compute run at most a quarter longer. */
    USEFUL_PER_MISS = 50 * 1000,
    CREDIT_PER_WASTE = 4 * CREDIT_PER_FUEL - 1,
    CREDIT_MAX = 4 * CR_FUEL_MAX,
};

struct cr_ahead {
    struct cr_fetcher fetcher;
    struct cr_call_watch watch;
    uint32_t wanted_count;
    struct cr_hash wanted[WANTED_MAX];
    /* Fuel for rehearsals. Nobody pays for them, and a contract can tell one by a missing entry.
     * So only real work earns it. */
    int64_t credit;
    /* Of the part. */
    const struct cr_context *context;
    const struct cr_ledger_commit *commit;
    int64_t wasted_fuel;
    /* What a rehearsal sees. Its cache may hold wrong items, so it is not that of the ledger. */
    struct cr_state state;
    struct cr_rule_cache cache;
    uint32_t misses; /* of the transaction, in this round */
};

static void fetch_wanted(struct cr_ahead *ahead)
{
    ahead->fetcher.fetch(ahead->fetcher.context, ahead->wanted, ahead->wanted_count);
    ahead->wanted_count = 0;
}

static void want_entry(struct cr_ahead *ahead, struct cr_hash key)
{
    ahead->wanted[ahead->wanted_count++] = key;
    if (ahead->wanted_count == WANTED_MAX) fetch_wanted(ahead);
}

/* ---- what transactions name ---- */

static void want_page(const struct cr_ahead *ahead, struct cr_hash key)
{
    ahead->fetcher.request_page(ahead->fetcher.context, &key);
}

static struct cr_hash named_key(enum cr_named_kind kind, const uint8_t *name, uint32_t count)
{
    return cr_named_key((struct cr_entry_name){kind, name, count});
}

/* The page tells who owns a record, so a put or delete does not need the entry. */
static void want_record(struct cr_ahead *ahead, const struct cr_op *op, bool has_prefixes)
{
    want_page(ahead, cr_entry_key(CR_ENTRY_RECORD, op->key, op->key_bytes));
    if (op->type == CR_OP_DELETE) {
        want_page(ahead, named_key(CR_ENTRY_WRITER, op->key, op->key_bytes));
        if (has_prefixes) want_page(ahead, named_key(CR_ENTRY_CUSTODY, op->key, op->key_bytes));
        return;
    }
    const uint8_t *slash = has_prefixes ? memchr(op->key, '/', op->key_bytes) : NULL;
    if (slash != NULL)
        want_entry(ahead, named_key(CR_ENTRY_PREFIX, op->key, (uint32_t)(slash - op->key) + 1));
}

static void want_operations(struct cr_ahead *ahead, const struct cr_tx *tx, bool has_prefixes)
{
    struct cr_op op __attribute__((uninitialized));
    for (size_t position = 0; cr_tx_op_next(tx, &position, &op);) {
        if (op.type == CR_OP_PUT || op.type == CR_OP_DELETE)
            want_record(ahead, &op, has_prefixes);
        else if (op.type == CR_OP_CHECK)
            want_entry(ahead, cr_entry_key(CR_ENTRY_RECORD, op.key, op.key_bytes));
        else if (op.type == CR_OP_TRANSFER)
            want_entry(ahead, cr_entry_key(CR_ENTRY_ACCOUNT, op.to.bytes, CR_HASH_BYTES));
        else if (op.type == CR_OP_REGISTER)
            want_page(ahead, named_key(CR_ENTRY_USED_KEY, tx->account.bytes, CR_HASH_BYTES));
        else if (op.type == CR_OP_CALL)
            want_entry(ahead, named_key(CR_ENTRY_CONTRACT, op.to.bytes, CR_HASH_BYTES));
    }
}

static void fetch_named(struct cr_ahead *ahead, const struct cr_prepared *part, uint32_t txs_count)
{
    const struct cr_state *state = ahead->context->state;
    const bool has_prefixes = cr_marker_is_set(state, CR_ENTRY_PREFIX);
    const struct cr_account_parts parts = {.keys = cr_marker_is_set(state, CR_ENTRY_ACCOUNT_KEYS),
                                           .quota = cr_marker_is_set(state, CR_ENTRY_ENROLMENT),
                                           .used_key = ahead->context->settings->admission};
    for (uint32_t i = 0; i < txs_count; i++) {
        struct cr_hash keys[CR_ACCOUNT_ENTRIES_MAX];
        if (!part->good[i]) continue;
        want_entry(ahead, part->keys[i].recent);
        want_entry(ahead, part->keys[i].account);
        const uint32_t count = cr_accounts_list_keys(&part->txs[i].account, parts, keys);
        for (uint32_t k = 0; k < count; k++)
            want_entry(ahead, keys[k]);
        want_operations(ahead, &part->txs[i], has_prefixes);
    }
    fetch_wanted(ahead);
}

/* ---- rehearsals ---- */

static bool get_from_memory(void *context, const struct cr_hash *key, struct cr_state_value *out)
{
    struct cr_ahead *ahead = context;
    const struct cr_state *below = ahead->context->state;
    if (ahead->fetcher.try_fetch(ahead->fetcher.context, key))
        return below->get(below->context, key, out);
    ahead->misses++;
    ahead->wasted_fuel -= USEFUL_PER_MISS;
    ahead->credit -= FUEL_PER_MISS;
    want_entry(ahead, *key);
    return false;
}

static void ignore_put(void *context, const struct cr_hash *key, const uint8_t *bytes,
                       uint32_t count)
{
    (void)context, (void)key, (void)bytes, (void)count;
}

static void ignore_erase(void *context, const struct cr_hash *key)
{
    (void)context, (void)key;
}

static void rehearse_call(struct cr_ahead *ahead, const struct cr_tx *tx, const struct cr_op *op)
{
    struct cr_context context = *ahead->context;
    struct cr_runner *runner = context.host->runner;
    struct cr_contract contract;
    const struct cr_call call = {.caller = tx->account,
                                 .contract = op->to,
                                 .function = {op->key, op->key_bytes},
                                 .amount = op->amount,
                                 .input = {op->value, op->value_bytes}};
    if (cr_calls_find(context.state, &op->to, &op->other, &contract) != CR_RESULT_OK) return;
    const uint64_t loading = (uint64_t)contract.code_bytes * CR_FUEL_PER_CODE_BYTE;
    if (op->fuel < loading) return;
    cr_calls_begin_tx(runner, ahead->commit);
    runner->is_rehearsal = true;
    cr_calls_use_list(runner, &context);
    /* This may wait. Otherwise each part of a cold module would take a round. */
    (void)cr_calls_load(runner, &context, &contract.code);
    context.state = &ahead->state;
    context.cache = &ahead->cache;
    context.tx = tx;
    (void)cr_calls_run(&context, &contract, &call, op->fuel);
    ahead->credit -= (int64_t)(runner->steps.fuel_used - runner->listed_fuel);
    ahead->wasted_fuel +=
        (int64_t)runner->steps.fuel_used - (int64_t)cr_max(loading, runner->listed_fuel);
}

/* Returns how many entries were not in memory. */
static uint32_t rehearse_tx(struct cr_ahead *ahead, const struct cr_tx *tx)
{
    struct cr_op op __attribute__((uninitialized));
    ahead->misses = 0;
    for (size_t position = 0; ahead->credit > 0 && cr_tx_op_next(tx, &position, &op);)
        if (op.type == CR_OP_CALL) rehearse_call(ahead, tx, &op);
    return ahead->misses;
}

/* The calls wait together, so the time counts for the one with the most misses. */
static void rehearse_part(struct cr_ahead *ahead, const struct cr_prepared *part,
                          uint32_t txs_count, uint32_t author)
{
    const struct cr_tx *open[CR_TX_MANY], *worst = NULL;
    uint32_t count = 0, most_misses = 0;
    for (uint32_t i = 0; i < txs_count; i++)
        if (part->good[i] && part->txs[i].fuel > 0) open[count++] = &part->txs[i];
    if (count == 0) return;
    cr_ahead_begin_call(ahead);
    ahead->wasted_fuel = 0;
    cr_rule_cache_begin_commit(&ahead->cache);
    for (uint32_t round = 0; round < ROUNDS_MAX && count > 0; round++) {
        uint32_t left = 0;
        for (uint32_t i = 0; i < count; i++) {
            const uint32_t misses = rehearse_tx(ahead, open[i]);
            if (worst == NULL || misses > most_misses) {
                worst = open[i];
                most_misses = misses;
            }
            if (misses > 0 && misses <= FEW_MISSES * open[i]->ops_count) open[left++] = open[i];
        }
        fetch_wanted(ahead);
        count = left;
    }
    if (ahead->wasted_fuel > 0) ahead->credit -= ahead->wasted_fuel * CREDIT_PER_WASTE;
    cr_ahead_end_call(ahead, &worst->id, author, 0);
}

/* ---- the interface ---- */

struct cr_ahead *cr_ahead_init(struct cr_arena *arena, struct cr_fetcher fetcher,
                               struct cr_call_watch watch)
{
    struct cr_ahead *ahead = cr_arena_take(arena, 1, sizeof *ahead);
    if (!ahead) return NULL; /* the arena only measures */
    ahead->fetcher = fetcher;
    ahead->watch = watch;
    ahead->credit = CREDIT_MAX;
    ahead->state = (struct cr_state){
        .context = ahead, .get = get_from_memory, .put = ignore_put, .erase = ignore_erase};
    return ahead;
}

void cr_ahead_fetch_part(struct cr_ahead *ahead, const struct cr_context *context,
                         const struct cr_ledger_commit *commit, uint32_t author,
                         const struct cr_prepared *part, uint32_t count)
{
    if (!ahead || count == 0 || !ahead->fetcher.is_cold(ahead->fetcher.context)) return;
    ahead->context = context;
    ahead->commit = commit;
    fetch_named(ahead, part, count);
    if (cr_context_has_contracts(context) && context->settings->fuel_per_second > 0)
        rehearse_part(ahead, part, count, author);
}

void cr_ahead_make_room(const struct cr_ahead *ahead)
{
    if (ahead) ahead->fetcher.make_room(ahead->fetcher.context);
}

void cr_ahead_begin_call(const struct cr_ahead *ahead)
{
    if (ahead && ahead->watch.begin) ahead->watch.begin(ahead->watch.context);
}

void cr_ahead_end_call(const struct cr_ahead *ahead, const struct cr_hash *id, uint32_t author,
                       uint64_t fuel)
{
    if (ahead && ahead->watch.end) ahead->watch.end(ahead->watch.context, id, author, fuel);
}

/* A miss takes at least twice FUEL_PER_MISS. So a read earns at most CREDIT_PER_FUEL misses. */
void cr_ahead_earn(struct cr_ahead *ahead, uint64_t fuel, uint32_t reads)
{
    if (!ahead) return;
    ahead->credit += (int64_t)cr_min(fuel, (uint64_t)reads * 2 * FUEL_PER_MISS) * CREDIT_PER_FUEL;
    if (ahead->credit > CREDIT_MAX) ahead->credit = CREDIT_MAX;
}
