/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/ledger.h"

#include <string.h>

#include "ledger/accounts.h"
#include "ledger/ahead.h"
#include "ledger/check.h"
#include "ledger/contracts/budgets.h"
#include "ledger/contracts/calls.h"
#include "ledger/effects.h"
#include "ledger/entry.h"
#include "ledger/epochs/clock.h"
#include "ledger/epochs/lost.h"
#include "ledger/epochs/protocol.h"
#include "ledger/epochs/recovery.h"
#include "ledger/epochs/validators.h"
#include "ledger/governance/account_keys.h"
#include "ledger/governance/approvals.h"
#include "ledger/governance/rule_cache.h"
#include "ledger/ops.h"
#include "ledger/prepare.h"
#include "ledger/reads.h"
#include "ledger/root.h"
#include "ledger/rules.h"
#include "ledger/staking/movements.h"
#include "ledger/summary.h"
#include "wire/features.h"
#include "wire/payload.h"

enum {
    EXPIRIES_AT_ONCE = 256,
    KNOWN_MAX = 256, /* one slot per value of a byte */
};

/* A cached account that has its first key. Keys change only between epochs. */
struct known {
    struct cr_hash account;
    enum cr_alg alg; /* 0: none */
};

struct cr_ledger {
    const struct cr_genesis *genesis;  /* borrowed */
    const struct cr_ledger_host *host; /* borrowed */
    struct cr_team *team;              /* borrowed; may be NULL */
    struct cr_ahead *ahead;            /* the same */
    struct cr_prepared *prepared;      /* those of the team, or `part` */
    struct cr_prepared part;
    struct cr_ledger_head head;
    uint32_t protocol;                     /* of the current epoch */
    struct cr_settings settings;           /* the same */
    uint64_t epoch_began_ms;               /* in ledger time; 0 before protocol 2 */
    struct cr_context context;             /* of the commit, for the rules of protocol 2 */
    const struct cr_ledger_commit *commit; /* being executed */
    uint32_t position;                     /* of the next transaction in it */
    uint32_t author;                       /* of the payload in execution */
    uint64_t fuel_spent;                   /* in the commit so far */
    uint64_t fuel_taken;       /* from the budgets, by the running transaction and its proposals */
    uint64_t fuel_used;        /* the same, without what modules count */
    struct cr_budgets budgets; /* between check_budget and run_ops */
    struct cr_reads reads;
    uint32_t unnamed_reads;        /* of the contracts and proposals of the running transaction */
    struct cr_public_key signer;   /* of the transaction in execution, once needed */
    struct known known[KNOWN_MAX]; /* by the first byte of the account */
    struct cr_rule_cache cache;
    struct cr_movement_notes movements; /* that the host has not got yet */
    struct cr_hash expired[EXPIRIES_AT_ONCE];
    uint32_t leaves_count; /* of the transparency log, which are hashed together */
    uint8_t leaves[CR_TLOG_MANY][CR_TLOG_LEAF_BYTES];
    struct cr_hash tips[CR_TLOG_MANY];
    struct cr_ledger_effects effects;
    struct cr_ops ops;
    bool is_open;                    /* a checkpoint is open */
    struct cr_ledger_head opened_at; /* the head at that checkpoint */
    struct cr_bucket_set written;    /* buckets written between the last two checkpoints */
    struct cr_root root;             /* owned by the hashing thread */
};

struct cr_ledger *cr_ledger_init(struct cr_arena *arena, const struct cr_genesis *genesis,
                                 const struct cr_ledger_host *host)
{
    struct cr_ledger *ledger = cr_arena_take(arena, 1, sizeof *ledger);
    cr_ops_init(ledger ? &ledger->ops : NULL, arena);
    if (!ledger) return NULL; /* the arena only measures */
    CR_ASSERT(genesis->params.checkpoint_commits > 0);
    CR_ASSERT(genesis->params.tx_ttl_max <= CR_TX_TTL_MAX);
    CR_ASSERT(host->verify != NULL && host->verify_vertex != NULL);
    ledger->genesis = genesis;
    ledger->host = host;
    ledger->prepared = &ledger->part;
    ledger->ops.genesis = genesis;
    ledger->ops.host = host;
    ledger->settings = cr_settings_of_genesis(genesis);
    ledger->context = (struct cr_context){.genesis = genesis,
                                          .host = host,
                                          .state = &host->state,
                                          .settings = &ledger->settings,
                                          .epoch = &ledger->head.epoch,
                                          .cache = &ledger->cache,
                                          .movements = &ledger->movements};
    return ledger;
}

void cr_ledger_use_team(struct cr_ledger *ledger, struct cr_team *team, struct cr_prepared *parts)
{
    ledger->team = team;
    ledger->prepared = team ? parts : &ledger->part;
}

void cr_ledger_use_ahead(struct cr_ledger *ledger, struct cr_ahead *ahead)
{
    ledger->ahead = ahead;
}

/* ---- checkpoints ---- */

bool cr_ledger_is_checkpoint(const struct cr_ledger *ledger, uint64_t index)
{
    return !cr_protocol_has(ledger->protocol, CR_FEATURE_SUMMARIES) &&
           index % ledger->genesis->params.checkpoint_commits == 0;
}

bool cr_ledger_has_open_checkpoint(const struct cr_ledger *ledger)
{
    return ledger->is_open;
}

static void open_checkpoint(struct cr_ledger *ledger)
{
    CR_ASSERT(!ledger->is_open);
    ledger->is_open = true;
    ledger->opened_at = ledger->head;
    ledger->written = ledger->effects.touched;
    ledger->effects.touched = (struct cr_bucket_set){0};
}

void cr_ledger_hash_checkpoint(struct cr_ledger *ledger, const struct cr_state *snapshot)
{
    CR_ASSERT(ledger->is_open);
    (void)cr_root_update(&ledger->root, snapshot, &ledger->written);
}

void cr_ledger_take_checkpoint(struct cr_ledger *ledger)
{
    CR_ASSERT(ledger->is_open);
    ledger->is_open = false;
    if (cr_protocol_has(ledger->protocol, CR_FEATURE_SUMMARIES))
        return; /* obsolete after the protocol upgrade */
    cr_root_cache(&ledger->root, &ledger->host->state, &ledger->effects.touched);
    ledger->head.checkpoint_index = ledger->opened_at.index;
    ledger->head.state_root = cr_root_seal(&ledger->opened_at, &ledger->root.nodes[1]);
}

static void finish_checkpoint(struct cr_ledger *ledger)
{
    cr_ledger_hash_checkpoint(ledger, &ledger->host->state);
    cr_ledger_take_checkpoint(ledger);
}

/* ---- digests of a commit ---- */

static void begin_effects(struct cr_ledger *ledger, const struct cr_ledger_commit *commit)
{
    const struct cr_state *state = &ledger->host->state;
    if (cr_protocol_has(ledger->protocol, CR_FEATURE_SUMMARIES))
        cr_ledger_effects_begin_results(&ledger->effects, state);
    else
        cr_ledger_effects_begin(&ledger->effects, state, &ledger->head.effects_digest, commit);
}

/* The head must already hold the index, digest and timestamp of the commit. */
static void end_effects(struct cr_ledger *ledger)
{
    const struct cr_state *state = &ledger->host->state;
    struct cr_ledger_head *head = &ledger->head;
    struct cr_summary summary;
    const struct cr_hash digest = cr_ledger_effects_end(&ledger->effects);
    if (!cr_protocol_has(ledger->protocol, CR_FEATURE_SUMMARIES)) {
        head->effects_digest = digest;
        return;
    }
    head->previous_effects = head->effects_digest;
    head->results = digest;
    head->checkpoint_index = head->index;
    head->state_root = state->top(state->context);
    const bool has_summary = cr_summary_of(head, &summary);
    CR_ASSERT(has_summary);
    head->effects_digest = cr_summary_digest(&summary);
}

/* ---- epochs ---- */

typedef void put_entry(struct cr_ledger_effects *effects, const struct cr_hash *key,
                       const uint8_t *bytes, uint32_t count);

/* Writes the final committee of an epoch, during the closing commit of the previous epoch. A
 * VALIDATOR operation may have written the same entry already. */
static void fix_committee(struct cr_ledger *ledger, uint64_t epoch, uint32_t protocol,
                          put_entry *put)
{
    const struct cr_state *state = &ledger->host->state;
    const struct cr_hash key = cr_entry_committee_key(epoch);
    struct cr_state_value value;
    struct cr_entry_committee committee;
    uint8_t bytes[CR_ENTRY_BYTES_MAX];
    if (!cr_validators_are_written(ledger->genesis, protocol) && cr_era_start(epoch) == 0) return;
    /* Fails only if the state backend has failed. */
    if (!cr_validators_stakes(ledger->genesis, state, epoch, &committee)) return;
    const struct cr_settings settings = cr_settings_running(ledger->genesis, state);
    committee.protocol = protocol;
    committee.settings = cr_settings_hash(&settings);
    const uint32_t count = cr_entry_encode_committee(&committee, bytes);
    if (state->get(state->context, &key, &value) && value.count == count &&
        memcmp(value.bytes, bytes, count) == 0)
        return;
    put(&ledger->effects, &key, bytes, count);
}

/* Protocols of an epoch and of the next one. */
struct protocols {
    uint32_t running, next;
};

/* At the closing commit `index`, after its transactions. */
static struct protocols find_protocols(const struct cr_ledger *ledger, uint64_t epoch,
                                       uint64_t index)
{
    const struct cr_state *state = &ledger->host->state;
    struct cr_entry_committee running;
    if (!cr_validators_stakes(ledger->genesis, state, epoch, &running)) /* backend failure */
        return (struct protocols){CR_PROTOCOL_1, CR_PROTOCOL_1};
    if (ledger->host->newest_protocol == 0)
        return (struct protocols){running.protocol, running.protocol};
    return (struct protocols){running.protocol,
                              cr_protocol_next(ledger->genesis, state, &running, index)};
}

/* The digests of a commit follow its own protocol, and protocol 1 knows nothing of upgrades. So its
 * last commit writes the protocol 2 committee only after the digests are computed. */
static bool leaves_protocol_1(struct protocols protocols)
{
    return !cr_protocol_has(protocols.running, CR_FEATURE_GOVERNANCE) &&
           cr_protocol_has(protocols.next, CR_FEATURE_GOVERNANCE);
}

static void read_settings(struct cr_ledger *ledger, uint64_t epoch)
{
    const struct cr_state *state = &ledger->host->state;
    ledger->settings = !cr_protocol_has(ledger->protocol, CR_FEATURE_GOVERNANCE)
                           ? cr_settings_of_genesis(ledger->genesis)
                           : cr_settings_running(ledger->genesis, state);
    ledger->epoch_began_ms =
        cr_settings_are_draft(&ledger->settings) ? 0 : cr_clock_at_end(state, epoch - 1);
    ledger->context.now_ms = ledger->epoch_began_ms;
}

static void begin_epoch(struct cr_ledger *ledger, uint64_t number, struct protocols protocols)
{
    struct cr_ledger_head *head = &ledger->head;
    ledger->protocol = protocols.next;
    memset(ledger->known, 0, sizeof ledger->known);
    cr_rule_cache_expire(&ledger->cache);
    if (leaves_protocol_1(protocols)) {
        ledger->context.commit_index = head->index; /* not set yet after a restart */
        cr_rules_upgrade(&ledger->context, protocols.running, protocols.next);
        fix_committee(ledger, number, protocols.next, cr_ledger_effects_put_unhashed);
    }
    read_settings(ledger, number);
    head->epoch = (struct cr_epoch){.number = number,
                                    .index = head->index,
                                    .effects_digest = head->effects_digest,
                                    .timestamp_ms = head->timestamp_ms};
    (void)cr_validators_hash_of(ledger->genesis, &ledger->host->state, number,
                                &head->epoch.committee); /* fails only if the backend has failed */
    if (head->index > 0) head->epoch.digest = head->commit_digest;
}

/* ---- startup ---- */

static void put_genesis_account(struct cr_ledger *ledger, const struct cr_genesis_account *account)
{
    const struct cr_hash name = cr_public_key_account(&account->key);
    const struct cr_hash key = cr_entry_key(CR_ENTRY_ACCOUNT, name.bytes, sizeof name.bytes);
    const struct cr_entry_account entry = {
        .alg = account->key.alg, .key = account->key.bytes, .balance = account->balance};
    uint8_t bytes[CR_ENTRY_BYTES_MAX];
    cr_ledger_effects_put(&ledger->effects, &key, bytes, cr_entry_encode_account(&entry, bytes));
}

static void put_genesis_stakes(struct cr_ledger *ledger)
{
    const struct cr_genesis *genesis = ledger->genesis;
    const struct cr_hash key = cr_entry_committee_key(CR_GENESIS_EPOCH);
    const struct cr_settings settings = cr_settings_of_genesis(genesis);
    struct cr_entry_committee stakes = {.epoch = CR_GENESIS_EPOCH,
                                        .protocol = genesis->protocol,
                                        .count = genesis->validators_count,
                                        .settings = cr_settings_hash(&settings)};
    uint8_t bytes[CR_ENTRY_BYTES_MAX];
    if (!cr_validators_are_written(genesis, genesis->protocol)) return;
    for (uint32_t i = 0; i < stakes.count; i++)
        stakes.stake[i] = genesis->validators[i].stake;
    cr_ledger_effects_put(&ledger->effects, &key, bytes, cr_entry_encode_committee(&stakes, bytes));
}

/* Drops the caches: the state may have been replaced. */
static void forget_state(struct cr_ledger *ledger)
{
    memset(ledger->known, 0, sizeof ledger->known);
    memset(&ledger->cache, 0, sizeof ledger->cache);
    cr_rule_cache_expire(&ledger->cache);
    ledger->root.complete = false;
}

void cr_ledger_start_genesis(struct cr_ledger *ledger)
{
    const struct cr_genesis *genesis = ledger->genesis;
    const struct cr_ledger_commit commit = {.digest = genesis->id,
                                            .timestamp_ms = genesis->timestamp_ms};
    CR_ASSERT(genesis->accounts_count <= CR_GENESIS_ACCOUNTS_MAX);

    forget_state(ledger);
    ledger->protocol = genesis->protocol;
    ledger->head = (struct cr_ledger_head){.commit_digest = genesis->id,
                                           .timestamp_ms = genesis->timestamp_ms};
    begin_effects(ledger, &commit);
    for (uint32_t i = 0; i < genesis->accounts_count; i++)
        put_genesis_account(ledger, &genesis->accounts[i]);
    put_genesis_stakes(ledger);
    ledger->context.commit_index = 0;
    if (cr_protocol_has(ledger->protocol, CR_FEATURE_GOVERNANCE))
        cr_rules_write_genesis(&ledger->context);
    end_effects(ledger);
    if (cr_ledger_is_checkpoint(ledger, 0)) {
        open_checkpoint(ledger);
        finish_checkpoint(ledger);
    }
    begin_epoch(ledger, CR_GENESIS_EPOCH, (struct protocols){genesis->protocol, genesis->protocol});
}

/* An older version that did not know this epoch's protocol may have begun it under the old one. */
static void begin_epoch_again(struct cr_ledger *ledger)
{
    const struct cr_epoch *epoch = &ledger->head.epoch;
    const struct cr_state *state = &ledger->host->state;
    struct cr_entry_committee running;
    ledger->effects.state = state;
    if (cr_validators_stakes(ledger->genesis, state, epoch->number, &running))
        ledger->protocol = running.protocol;
    if (epoch->number == CR_GENESIS_EPOCH || epoch->index != ledger->head.index) return;
    /* After protocol 1 the signals cannot be counted again: the settings have moved on. */
    struct protocols protocols = {ledger->protocol, ledger->protocol};
    if (!cr_protocol_has(ledger->protocol, CR_FEATURE_GOVERNANCE) &&
        !cr_epoch_is_recovery(epoch->number))
        protocols = find_protocols(ledger, epoch->number - 1, epoch->index);
    begin_epoch(ledger, epoch->number, protocols);
}

void cr_ledger_start_at(struct cr_ledger *ledger, const struct cr_ledger_head *head)
{
    CR_ASSERT(head->checkpoint_index <= head->index);
    forget_state(ledger);
    ledger->head = *head;
    ledger->protocol = ledger->genesis->protocol; /* unless the state records an upgrade */
    if (ledger->host->newest_protocol > 0) begin_epoch_again(ledger);
    read_settings(ledger, ledger->head.epoch.number);
}

uint32_t cr_ledger_protocol(const struct cr_ledger *ledger)
{
    return ledger->protocol;
}

uint32_t cr_ledger_unknown_protocol(const struct cr_ledger *ledger)
{
    const uint32_t newest = ledger->host->newest_protocol;
    return newest == 0 || cr_protocol_is_known(ledger->protocol, newest) ? 0 : ledger->protocol;
}

const struct cr_ledger_head *cr_ledger_head(const struct cr_ledger *ledger)
{
    return &ledger->head;
}

/* ---- may this transaction run? ---- */

static struct known *known_of(struct cr_ledger *ledger, const struct cr_hash *account)
{
    return &ledger->known[account->bytes[0]];
}

/* The signature algorithm of a cached account; 0: not cached. */
static enum cr_alg recall(struct cr_ledger *ledger, const struct cr_hash *account)
{
    const struct known *known = known_of(ledger, account);
    return cr_hash_equal(&known->account, account) ? known->alg : (enum cr_alg)0;
}

/* A new key is written by the first transaction that names the account after the key is due,
 * whatever its signature. The account is not in `known` then: each epoch begins without any. */
static void settle_key(struct cr_ledger *ledger, const struct cr_hash *account)
{
    struct cr_account_keys keys __attribute__((uninitialized));
    if (ledger->epoch_began_ms > 0 &&
        cr_rule_cache_is_used(&ledger->context, &ledger->cache.locks, CR_ENTRY_ACCOUNT_KEYS))
        (void)cr_account_keys_settle(&ledger->context, account, &keys);
}

/* Finds the key under which the transaction must be signed: the registered one, or the one that its
 * first operation registers. */
static bool find_signer(struct cr_ledger *ledger, const struct cr_tx *tx, bool *is_first)
{
    settle_key(ledger, &tx->account);
    if (cr_accounts_find_key(&ledger->host->state, &tx->account, &ledger->signer, is_first)) {
        if (*is_first)
            *known_of(ledger, &tx->account) = (struct known){tx->account, ledger->signer.alg};
        return true;
    }
    struct cr_op op;
    size_t position = 0;
    if (!cr_tx_op_next(tx, &position, &op) || op.type != CR_OP_REGISTER) return false;
    const struct cr_hash own = cr_public_key_account(&op.register_key);
    if (!cr_hash_equal(&own, &tx->account)) return false;
    ledger->signer = op.register_key;
    *is_first = true;
    return true;
}

/* With a verdict at hand, the key is not needed. After a change of the key the verdict may be about
 * the old one, depending on how far this node had executed when it was found. */
static enum cr_result check_signature(struct cr_ledger *ledger, const struct cr_tx *tx,
                                      enum cr_sig_verdict verdict)
{
    enum cr_alg alg = verdict == CR_SIG_UNKNOWN ? (enum cr_alg)0 : recall(ledger, &tx->account);
    if (alg == 0) {
        bool is_first;
        if (!find_signer(ledger, tx, &is_first)) return CR_RESULT_UNKNOWN_ACCOUNT;
        if (!is_first) verdict = CR_SIG_UNKNOWN;
        alg = ledger->signer.alg;
    }
    bool valid = tx->sig_alg == alg && verdict != CR_SIG_INVALID;
    if (valid && verdict == CR_SIG_UNKNOWN)
        valid = ledger->host->verify(ledger->host->context, &ledger->signer, tx);
    return valid ? CR_RESULT_OK : CR_RESULT_BAD_SIGNATURE;
}

static bool is_too_long(const struct cr_ledger *ledger, const struct cr_tx *tx)
{
    return tx->valid_until_commit - ledger->commit->index > ledger->settings.tx_ttl_max;
}

static bool may_be_lost(const struct cr_ledger *ledger, const struct cr_tx *tx)
{
    return tx->valid_until_commit - ledger->commit->index <=
           cr_admitted_ttl(ledger->protocol, ledger->head.epoch.number,
                           ledger->settings.tx_ttl_max);
}

/* A node executes a closing commit on the thread of its core, which must not wait for long. */
static enum cr_result check_budget(struct cr_ledger *ledger, const struct cr_tx *tx)
{
    if (!tx->needs_budget) return CR_RESULT_OK;
    if (ledger->settings.fuel_per_second == 0) return CR_RESULT_OVER_FUEL;
    if (ledger->commit->closing && ledger->fuel_spent >= CR_FUEL_MAX) return CR_RESULT_OVER_FUEL;
    cr_budgets_get(&ledger->context, CR_BUDGET_FUEL, &ledger->budgets);
    return cr_budgets_available(&ledger->budgets, ledger->author) > 0 ? CR_RESULT_OK
                                                                      : CR_RESULT_OVER_FUEL;
}

/* CR_RESULT_OK: the operations may run. Cheap checks come first. */
static enum cr_result admit(struct cr_ledger *ledger, const struct cr_tx *tx,
                            const struct cr_hash *recent_key, enum cr_sig_verdict verdict)
{
    const struct cr_state *state = &ledger->host->state;
    const uint64_t index = ledger->commit->index;
    struct cr_state_value value;

    if (memcmp(tx->chain, ledger->genesis->id.bytes, CR_TX_CHAIN_BYTES) != 0) {
        return CR_RESULT_WRONG_CHAIN;
    }
    if (tx->valid_until_commit < index) return CR_RESULT_EXPIRED;
    if (is_too_long(ledger, tx) && !may_be_lost(ledger, tx)) return CR_RESULT_TTL_TOO_LONG;
    if (state->get(state->context, recent_key, &value)) return CR_RESULT_DUPLICATE;
    const enum cr_result result = check_signature(ledger, tx, verdict);
    if (result != CR_RESULT_OK || !cr_protocol_has(ledger->protocol, CR_FEATURE_GOVERNANCE))
        return result;
    if (check_budget(ledger, tx) != CR_RESULT_OK) return CR_RESULT_OVER_FUEL;
    struct cr_context context = ledger->context;
    context.tx = tx;
    return cr_rules_admit(&context);
}

/* ---- execution ---- */

/* After check_budget. No failure gives fuel back, so this is written past the journal. */
static enum cr_result run_ops(struct cr_ledger *ledger, const struct cr_tx *tx,
                              const struct cr_hash *records)
{
    const enum cr_result result =
        cr_ops_run(&ledger->ops, &ledger->effects, tx, records, ledger->commit);
    if (!tx->needs_budget) return result;
    const uint64_t fuel = cr_fuel_spent(tx, ledger->ops.fuel_used);
    ledger->fuel_spent += fuel;
    ledger->fuel_used += ledger->ops.fuel_used;
    const uint64_t taken = fuel - cr_calls_end_tx(ledger->host->runner, &ledger->host->state);
    ledger->fuel_taken += taken;
    ledger->unnamed_reads += ledger->host->runner->reads;
    cr_budgets_take(&ledger->budgets, ledger->author, taken);
    cr_budgets_put(&ledger->host->state, &ledger->budgets);
    return result;
}

/* Writes the RECENT entry that marks copies of the transaction as duplicates until it expires. */
static void remember(struct cr_ledger *ledger, const struct cr_tx *tx, enum cr_result result,
                     const struct cr_hash *key)
{
    const struct cr_state *state = &ledger->host->state;
    struct cr_entry_recent recent = {.id = tx->id, .valid_until_commit = tx->valid_until_commit};
    if (cr_protocol_has(ledger->protocol, CR_FEATURE_SUMMARIES)) {
        recent.commit_index = ledger->commit->index;
        recent.position = ledger->position;
        recent.result = (uint8_t)result;
        recent.ops_count = tx->ops_count;
        recent.ops = ledger->ops.results;
    }
    uint8_t bytes[CR_ENTRY_BYTES_MAX] __attribute__((uninitialized));
    cr_ledger_effects_put(&ledger->effects, key, bytes, cr_entry_encode_recent(&recent, bytes));
    state->expiry_put(state->context, tx->valid_until_commit, key);
}

static void report_result(const struct cr_ledger *ledger, const struct cr_tx *tx,
                          enum cr_result result, bool authentic, const uint8_t *ops)
{
    const struct cr_ledger_tx_result told = {.tx = tx,
                                             .trace =
                                                 ops ? ledger->ops.trace : (struct cr_trace){0},
                                             .commit_index = ledger->commit->index,
                                             .position = ledger->position,
                                             .result = result,
                                             .authentic = authentic,
                                             .ops_count = tx->ops_count,
                                             .ops = ops};
    if (ledger->host->on_result) ledger->host->on_result(ledger->host->context, &told);
}

/* Hands the first `count` movements to the host. */
static void report_movements(struct cr_ledger *ledger, uint32_t position, uint32_t count)
{
    struct cr_movement_notes *notes = &ledger->movements;
    const struct cr_movements list = {notes->bytes, count};
    if (count == 0) return;
    if (ledger->host->on_movements)
        ledger->host->on_movements(ledger->host->context, ledger->commit, position, list);
    notes->count -= count;
    memmove(notes->bytes, notes->bytes + cr_movements_bytes(list),
            (size_t)notes->count * CR_MOVEMENT_BYTES);
}

static void count(struct cr_ledger *ledger, const struct cr_hash *id, enum cr_result result,
                  const uint8_t *ops, uint32_t ops_count)
{
    cr_ledger_effects_result(&ledger->effects, id, result, ops, ops_count);
    ledger->head.txs_count++;
}

static void flush_leaves(struct cr_ledger *ledger)
{
    const struct cr_ledger_host *host = ledger->host;
    const uint32_t count = ledger->leaves_count;
    if (count == 0) return;
    cr_tlog_add_many(&ledger->head.log, (const uint8_t *)ledger->leaves, count, ledger->tips);
    ledger->leaves_count = 0;
    if (host->on_leaves) host->on_leaves(host->context, ledger->head.log.size, ledger->tips, count);
}

static void add_to_log(struct cr_ledger *ledger, const struct cr_tx *tx, enum cr_result result)
{
    const struct cr_ops *ops = &ledger->ops;
    const struct cr_hash results = cr_results_digest(ops->results, tx->ops_count, ops->trace);
    const struct cr_tlog_leaf leaf = {.commit_index = ledger->commit->index,
                                      .position = ledger->position,
                                      .timestamp_ms = ledger->commit->timestamp_ms,
                                      .id = tx->id,
                                      .result = (uint8_t)result,
                                      .results = results};
    cr_tlog_encode(&leaf, ledger->leaves[ledger->leaves_count++]);
    if (ledger->leaves_count == CR_TLOG_MANY) flush_leaves(ledger);
}

/* After the operations have run: publishes the result, and writes what they have changed. */
static void conclude(struct cr_ledger *ledger, const struct cr_tx *tx, enum cr_result result,
                     const struct cr_hash *recent_key)
{
    struct cr_ops *ops = &ledger->ops;
    count(ledger, &tx->id, result, ops->results, tx->ops_count);
    report_result(ledger, tx, result, true, ops->results);
    if (cr_protocol_has(ledger->protocol, CR_FEATURE_SUMMARIES)) add_to_log(ledger, tx, result);
    remember(ledger, tx, result, recent_key);
    cr_ops_write(ops, &ledger->effects);
}

/* Executes the proposals that `tx` has brought to their thresholds, and those that these approve.
 * Each one that succeeds takes the next position. The fee of one that fails counts among the
 * movements of the position before. One without a budget stays open. */
static void execute_proposals(struct cr_ledger *ledger, const struct cr_tx *tx)
{
    const uint64_t remembered_until = ledger->commit->index + ledger->settings.tx_ttl_max;
    uint8_t bytes[CR_PROPOSAL_BYTES_MAX];
    struct cr_approved approved = {0};
    struct cr_tx proposal;
    struct cr_context context = ledger->context;
    context.tx = &proposal;
    cr_approved_add(&approved, tx, ledger->ops.results);
    for (uint32_t i = 0; i < CR_EXECUTIONS_MAX; i++) {
        if (!cr_approved_take_due(&approved, &ledger->context, bytes, &proposal)) return;
        if (check_budget(ledger, &proposal) != CR_RESULT_OK) continue;
        ledger->unnamed_reads += cr_reads_named(&proposal);
        const uint32_t earlier_movements = ledger->movements.count;
        enum cr_result result = cr_rules_admit_proposal(&context);
        if (result == CR_RESULT_OK) result = run_ops(ledger, &proposal, NULL);
        if (result == CR_RESULT_OK) {
            const struct cr_hash recent_key =
                cr_entry_key(CR_ENTRY_RECENT, proposal.id.bytes, sizeof proposal.id.bytes);
            /* Its APPROVALS entry prevents a second execution, so RECENT need not last longer. */
            proposal.valid_until_commit = cr_min(proposal.valid_until_commit, remembered_until);
            report_movements(ledger, ledger->position++, earlier_movements);
            conclude(ledger, &proposal, result, &recent_key);
            cr_approved_add(&approved, &proposal, ledger->ops.results);
        }
        cr_rules_settle_proposal(&context, result, ledger->position);
    }
}

static void execute_tx(struct cr_ledger *ledger, const struct cr_tx *tx,
                       const struct cr_tx_keys *keys, enum cr_sig_verdict verdict)
{
    const enum cr_result admitted = admit(ledger, tx, &keys->recent, verdict);
    if (admitted != CR_RESULT_OK) {
        if (admitted != CR_RESULT_DUPLICATE) count(ledger, &tx->id, admitted, NULL, 0);
        report_result(ledger, tx, admitted, false, NULL);
        return;
    }

    const enum cr_result result = is_too_long(ledger, tx)
                                      ? cr_ops_refuse(&ledger->ops, tx, CR_RESULT_VOIDED)
                                      : run_ops(ledger, tx, keys->records);
    conclude(ledger, tx, result, &keys->recent);
    if (tx->needs_protocol_2) execute_proposals(ledger, tx);
    report_movements(ledger, ledger->position, ledger->movements.count);
}

static void execute_watched(struct cr_ledger *ledger, const struct cr_tx *tx,
                            const struct cr_tx_keys *keys, enum cr_sig_verdict verdict)
{
    const bool may_call = tx->needs_budget || tx->needs_protocol_2; /* by a proposal */
    ledger->fuel_taken = 0;
    if (may_call) cr_ahead_begin_call(ledger->ahead);
    execute_tx(ledger, tx, keys, verdict);
    if (ledger->fuel_taken > 0)
        cr_ahead_end_call(ledger->ahead, &tx->id, ledger->author, ledger->fuel_taken);
}

/* The seat pays whatever the result is, because a duplicate or a forgery is also looked up. */
static void execute_budgeted(struct cr_ledger *ledger, const struct cr_tx *tx,
                             const struct cr_tx_keys *keys, enum cr_sig_verdict verdict)
{
    const int64_t available = cr_reads_available(&ledger->reads, ledger->author);
    if (available <= 0) {
        count(ledger, &tx->id, CR_RESULT_OVER_FUEL, NULL, 0);
        report_result(ledger, tx, CR_RESULT_OVER_FUEL, false, NULL);
        return;
    }
    uint32_t reads = UINT32_MAX;
    ledger->unnamed_reads = 0;
    execute_watched(ledger, tx, keys, verdict);
    if (available != CR_READS_UNLIMITED) {
        reads = cr_reads_named(tx) + ledger->unnamed_reads;
        cr_reads_take(&ledger->reads, ledger->author, reads);
    }
    cr_ahead_earn(ledger->ahead, ledger->fuel_taken, reads);
}

/* How many transactions of the part the budget of reads can admit. No others are read ahead. */
static uint32_t count_covered(struct cr_ledger *ledger, const struct cr_prepared *part)
{
    int64_t left = cr_reads_available(&ledger->reads, ledger->author);
    uint32_t covered = 0;
    if (left == CR_READS_UNLIMITED) return part->count;
    for (; covered < part->count && left > 0; covered++)
        if (part->good[covered]) left -= cr_reads_named(&part->txs[covered]);
    return covered;
}

static void read_ahead(const struct cr_state *state, const struct cr_hash *keys, uint32_t count)
{
    bool known[EXPIRIES_AT_ONCE] = {0};
    CR_ASSERT(count <= CR_COUNT_OF(known));
    if (state->read_ahead) state->read_ahead(state->context, keys, count, NULL, known);
}

/* Asks for the ids and accounts of a part together: the disk fetches them side by side, and they
 * are hashed in lanes. */
static void read_part_ahead(struct cr_ledger *ledger, const struct cr_prepared *part,
                            uint32_t txs_count)
{
    struct cr_hash wanted[3 * CR_TX_MANY] __attribute__((uninitialized));
    uint32_t count = 0;
    for (uint32_t i = 0; i < txs_count; i++) {
        const struct cr_tx_keys *keys = &part->keys[i];
        if (!part->good[i]) continue;
        wanted[count++] = keys->recent;
        if (!cr_hash_is_zero(&keys->receiver)) wanted[count++] = keys->receiver;
        if (recall(ledger, &part->txs[i].account) == 0) wanted[count++] = keys->account;
    }
    if (count > 1) read_ahead(&ledger->host->state, wanted, count);
}

static void execute_part(struct cr_ledger *ledger, const struct cr_prepared *part,
                         const uint8_t *verdicts)
{
    static const struct cr_hash no_id;
    const struct cr_tx *txs = part->txs;
    const uint32_t covered = count_covered(ledger, part);
    cr_ahead_fetch_part(ledger->ahead, &ledger->context, ledger->commit, ledger->author, part,
                        covered);
    read_part_ahead(ledger, part, covered);
    for (uint32_t i = 0; i < part->count; i++, ledger->position++) {
        const uint8_t verdict = verdicts ? verdicts[i] : CR_SIG_UNKNOWN;
        if (part->good[i] && cr_tx_fits_protocol(&txs[i], ledger->protocol))
            execute_budgeted(ledger, &txs[i], &part->keys[i], (enum cr_sig_verdict)verdict);
        else
            count(ledger, &no_id, CR_RESULT_MALFORMED, NULL, 0);
        cr_ahead_make_room(ledger->ahead);
    }
}

/* Malformed payloads are rejected long before execution. If one gets here anyway, every replica
 * handles it identically. */
static void execute_payload(struct cr_ledger *ledger, uint32_t place,
                            const struct cr_ledger_payload *payload)
{
    const struct cr_ledger_host *host = ledger->host;
    const struct cr_hash *ids = host->known_ids ? host->known_ids(host->context, place) : NULL;
    struct cr_payload rest =
        cr_payload_begin(payload->bytes, payload->bytes_count, payload->txs_count);
    uint32_t done = 0, parts;
    CR_ASSERT(payload->author < CR_VALIDATORS_MAX);
    ledger->author = payload->author;
    while ((parts = cr_prepare(ledger->team, &rest, ids ? ids + done : NULL, ledger->prepared)) >
           0) {
        for (uint32_t i = 0; i < parts; done += ledger->prepared[i++].count)
            execute_part(ledger, &ledger->prepared[i],
                         payload->verdicts ? payload->verdicts + done : NULL);
    }
}

static void expire(struct cr_ledger *ledger, uint64_t commit_index)
{
    const struct cr_state *state = &ledger->host->state;
    uint32_t taken;
    while ((taken = state->expiry_take(state->context, commit_index, ledger->expired,
                                       EXPIRIES_AT_ONCE)) > 0) {
        CR_ASSERT(taken <= EXPIRIES_AT_ONCE);
        read_ahead(state, ledger->expired, taken);
        for (uint32_t i = 0; i < taken; i++)
            cr_ledger_effects_erase(&ledger->effects, &ledger->expired[i]);
        cr_ahead_make_room(ledger->ahead);
    }
}

static struct protocols close_epoch(struct cr_ledger *ledger, const struct cr_ledger_commit *commit)
{
    static const struct cr_epoch_counts no_counts;
    const uint64_t epoch = ledger->head.epoch.number;
    if (commit->recovery) {
        cr_recovery_execute(&ledger->context, &ledger->effects, commit->recovery);
        return (struct protocols){ledger->protocol, ledger->protocol};
    }
    const struct protocols protocols = find_protocols(ledger, epoch, commit->index);
    if (cr_protocol_has(ledger->protocol, CR_FEATURE_GOVERNANCE))
        cr_rules_close_epoch(&ledger->context, commit->counts ? commit->counts : &no_counts);
    if (protocols.next != protocols.running && !leaves_protocol_1(protocols))
        cr_rules_upgrade(&ledger->context, protocols.running, protocols.next);
    fix_committee(ledger, epoch + 1,
                  leaves_protocol_1(protocols) ? protocols.running : protocols.next,
                  cr_ledger_effects_put);
    return protocols;
}

void cr_ledger_execute(struct cr_ledger *ledger, const struct cr_ledger_commit *commit)
{
    struct cr_ledger_head *head = &ledger->head;
    CR_ASSERT(commit->index == head->index + 1);
    ledger->commit = commit;
    ledger->position = 0;
    ledger->fuel_spent = 0;
    ledger->fuel_used = 0;
    ledger->ops.epoch = head->epoch.number;
    ledger->context.commit_index = commit->index;
    if (ledger->epoch_began_ms > 0)
        ledger->context.now_ms =
            ledger->epoch_began_ms + cr_clock_elapsed(&ledger->context, commit->timestamp_ms);
    ledger->ops.context =
        cr_protocol_has(ledger->protocol, CR_FEATURE_GOVERNANCE) ? &ledger->context : NULL;

    begin_effects(ledger, commit);
    expire(ledger, commit->index - 1);
    if (cr_protocol_has(ledger->protocol, CR_FEATURE_GOVERNANCE))
        cr_rules_begin_commit(&ledger->context);
    cr_reads_begin_commit(&ledger->reads, &ledger->context, commit->closing);
    for (uint32_t i = 0; i < commit->payloads_count; i++) {
        struct cr_ledger_payload payload = {0};
        if (commit->payloads)
            payload = commit->payloads[i];
        else if (!ledger->host->read_payload(ledger->host->context, i, &payload))
            break;
        if (payload.txs_count > 0) execute_payload(ledger, i, &payload);
    }
    cr_reads_end_commit(&ledger->reads);

    flush_leaves(ledger);
    if (cr_protocol_has(ledger->protocol, CR_FEATURE_GOVERNANCE))
        cr_rules_end_commit(&ledger->context);
    struct protocols protocols = {0};
    if (commit->closing) protocols = close_epoch(ledger, commit);
    report_movements(ledger, UINT32_MAX, ledger->movements.count);
    head->index = commit->index;
    head->commit_digest = commit->digest;
    head->timestamp_ms = commit->timestamp_ms;
    end_effects(ledger);
    ledger->commit = NULL;
    if (!commit->no_checkpoint && cr_ledger_is_checkpoint(ledger, commit->index)) {
        open_checkpoint(ledger);
        if (!commit->later || leaves_protocol_1(protocols)) finish_checkpoint(ledger);
    }
    const uint64_t closed = commit->recovery ? commit->recovery->epoch : head->epoch.number;
    if (commit->closing) begin_epoch(ledger, closed + 1, protocols);
}

uint64_t cr_ledger_fuel_used(const struct cr_ledger *ledger)
{
    return ledger->fuel_used;
}

int64_t cr_ledger_fuel_available(const struct cr_ledger *ledger, uint32_t seat)
{
    struct cr_context context = ledger->context;
    struct cr_budgets budgets __attribute__((uninitialized));
    if (ledger->settings.fuel_per_second == 0) return INT64_MIN;
    context.commit_index = ledger->head.index + 1;
    cr_budgets_get(&context, CR_BUDGET_FUEL, &budgets);
    return cr_budgets_available(&budgets, seat);
}

uint64_t cr_ledger_fuel_wait_us(const struct cr_ledger *ledger, uint32_t seat)
{
    struct cr_context context = ledger->context;
    context.commit_index = ledger->head.index + 1;
    return cr_budgets_wait_us(&context, seat);
}

int64_t cr_ledger_reads_available(const struct cr_ledger *ledger, uint32_t seat)
{
    struct cr_context context = ledger->context;
    struct cr_reads reads __attribute__((uninitialized));
    context.commit_index = ledger->head.index + 1;
    cr_reads_begin_commit(&reads, &context, false);
    return cr_reads_available(&reads, seat);
}

uint64_t cr_ledger_reads_per_second(const struct cr_ledger *ledger)
{
    return ledger->settings.reads_per_second;
}

void cr_ledger_check(const struct cr_ledger *ledger)
{
    cr_ledger_check_state(&ledger->host->state, ledger->genesis, &ledger->head);
}
