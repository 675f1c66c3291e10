/* SPDX-License-Identifier: Apache-2.0 */
#include "naive.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "keys.h"
#include "store/state/state_internal.h"
#include "threads.h"
#include "json/trace.h"

enum { TXS_MAX = 1 << 16, COMMITS_MAX = 1 << 19 };

static struct cr_naive_tx txs[TXS_MAX];
static uint32_t txs_count;
static const struct cr_naive_tx *last; /* that was executed */
static struct cr_commit_row commits[COMMITS_MAX];
static struct rebuilt contracts; /* for their ids and keys */
static uint64_t created_at[CR_NAIVE_ALL_ACCOUNTS];

uint32_t cr_naive_accounts_count(void)
{
    return CR_NAIVE_ACCOUNTS + contracts.count;
}

uint32_t cr_naive_keys_count(void)
{
    return CR_NAIVE_KEYS + contracts.count * SCRIPT_KEYS;
}

uint64_t cr_naive_created_at(uint32_t account)
{
    return created_at[account];
}

struct cr_hash cr_naive_account(uint32_t account)
{
    static struct cr_hash ids[CR_NAIVE_ACCOUNTS];
    if (account >= CR_NAIVE_ACCOUNTS) return contracts.contracts[account - CR_NAIVE_ACCOUNTS].id;
    if (cr_hash_is_zero(&ids[account])) {
        const struct cr_secret_key key = cr_stub_key(CR_ROLE_CLIENT, account);
        ids[account] = cr_public_key_account(&key.public);
    }
    return ids[account];
}

const char *cr_naive_key(uint32_t key)
{
    static const char *const names[CR_NAIVE_KEYS] = {"a/0", "a/1", "a/10", "a/11", "a/2",  "a/3",
                                                     "a/4", "a/5", "b/0",  "b/1",  "b/10", "b/11",
                                                     "b/2", "b/3", "b/4",  "b/5"};
    static struct rebuilt_key whole[CR_NAIVE_ALL_KEYS];
    static char ballast[CR_BALLAST_BATCHES_MAX * CR_BALLAST_BATCH][16];
    if (key < CR_NAIVE_KEYS) return names[key];
    if (key >= CR_NAIVE_ALL_KEYS) {
        snprintf(ballast[key - CR_NAIVE_ALL_KEYS], sizeof ballast[0], "z/%u", key);
        return ballast[key - CR_NAIVE_ALL_KEYS];
    }
    const uint32_t own = key - CR_NAIVE_KEYS;
    whole[key] = rebuilt_key(&contracts.contracts[own / SCRIPT_KEYS], own % SCRIPT_KEYS);
    return whole[key].text;
}

const struct cr_naive_tx *cr_naive_add(const struct cr_naive_tx *tx)
{
    CR_ASSERT(txs_count < TXS_MAX);
    txs[txs_count] = *tx;
    return &txs[txs_count++];
}

uint32_t cr_naive_rewind(uint64_t kept)
{
    uint32_t lost = 0;
    CR_ASSERT(kept <= cr_naive_newest());
    for (; last && last->commit > kept; last = last->previous, lost++) {
        txs[last - txs].commit = 0;
        txs[last - txs].result = CR_RESULT_OK;
    }
    cr_world.counts.commits = kept;
    return lost;
}

uint32_t cr_naive_txs_count(void)
{
    return txs_count;
}

const struct cr_naive_tx *cr_naive_tx(uint32_t number)
{
    return &txs[number];
}

uint64_t cr_naive_newest(void)
{
    return cr_world.counts.commits;
}

const struct cr_naive_state *cr_naive_state_at(uint64_t commit)
{
    static const struct cr_naive_state first = {
        .balances = {CR_NAIVE_BALANCE, CR_NAIVE_BALANCE, CR_NAIVE_BALANCE}};
    const struct cr_naive_tx *tx = last;
    while (tx && tx->commit > commit)
        tx = tx->previous;
    return tx ? &tx->after : &first;
}

struct cr_naive_record cr_naive_record_at(uint32_t key, uint64_t commit)
{
    if (key < CR_NAIVE_ALL_KEYS) return cr_naive_state_at(commit)->records[key];
    const uint32_t batch = (key - CR_NAIVE_ALL_KEYS) / CR_BALLAST_BATCH;
    const struct cr_naive_tx *tx = last;
    while (tx && (tx->commit > commit || tx->ballast_type == 0 || tx->ballast_batch != batch))
        tx = tx->previous;
    if (!tx || tx->ballast_type == CR_OP_DELETE) return (struct cr_naive_record){.writer = tx};
    const char *value = tx->ops[0].value;
    return (struct cr_naive_record){tx, value, (uint32_t)strlen(value), CR_BALLAST_OWNER};
}

/* ---- executing ---- */

static enum cr_result execute_op(struct cr_naive_tx *tx, const struct cr_naive_op *op)
{
    struct cr_naive_record *record = &tx->after.records[op->key];
    if (op->type == CR_OP_TRANSFER) {
        if (tx->after.balances[tx->signer] < op->amount) return CR_RESULT_OVERDRAFT;
        tx->after.balances[tx->signer] -= op->amount;
        tx->after.balances[op->to] += op->amount;
        return CR_RESULT_OK;
    }
    if (!record->value && op->type != CR_OP_PUT) return CR_RESULT_NO_SUCH_KEY;
    if (record->value && record->owner != tx->signer) return CR_RESULT_NOT_OWNER;
    record->writer = tx;
    record->owner = op->type == CR_OP_GIVE ? op->to : tx->signer;
    if (op->type == CR_OP_GIVE) return CR_RESULT_OK;
    record->value = op->type == CR_OP_PUT ? op->value : NULL;
    record->value_bytes = (uint32_t)strlen(op->value);
    return CR_RESULT_OK;
}

static uint32_t number_of(const struct cr_hash *id)
{
    for (uint32_t account = 0; account < cr_naive_accounts_count(); account++) {
        const struct cr_hash known = cr_naive_account(account);
        if (cr_hash_equal(&known, id)) return account;
    }
    cr_world_fail("LEDGER: an action names an account that no script has named");
}

static void apply_action(struct cr_naive_tx *tx, const struct cr_applied *applied)
{
    const struct cr_op *op = &applied->op;
    const uint32_t actor = number_of(&applied->account);
    if (op->type == CR_OP_START || op->type == CR_OP_TRANSFER)
        tx->concerned |= 1u << number_of(&op->to);
    if (op->type == CR_OP_TRANSFER) {
        tx->after.balances[actor] -= op->amount;
        tx->after.balances[number_of(&op->to)] += op->amount;
    }
    if (op->type != CR_OP_PUT && op->type != CR_OP_DELETE) return;
    const uint32_t contract = actor - CR_NAIVE_ACCOUNTS;
    const uint32_t own = rebuilt_key_number(&contracts.contracts[contract], op->key, op->key_bytes);
    char *value = op->type == CR_OP_PUT ? cr_world_take(op->value_bytes + 1) : NULL;
    if (value && op->value_bytes > 0) memcpy(value, op->value, op->value_bytes);
    tx->after.records[CR_NAIVE_KEYS + contract * SCRIPT_KEYS + own] =
        (struct cr_naive_record){tx, value, op->value_bytes, actor};
}

static void apply_trace(struct cr_naive_tx *tx, const struct cr_ledger_tx_result *result)
{
    const uint32_t first_new = cr_naive_accounts_count();
    const char *wrong = rebuilt_follow(&contracts, result);
    struct cr_applied applied;
    if (wrong) cr_world_fail("LEDGER: in commit %" PRIu64 " %s", tx->commit, wrong);
    CR_ASSERT(contracts.count <= CR_NAIVE_CONTRACTS);
    if (first_new < cr_naive_accounts_count()) created_at[first_new] = tx->commit;
    cr_world.counts.contracts = contracts.count;
    cr_world.counts.actions = contracts.actions;
    tx->result = result->result;
    tx->trace = cr_json_trace(result->trace, result->ops, result->ops_count);
    cr_applied_begin(&applied, result->tx, result->ops, result->trace);
    while (cr_applied_next(&applied))
        if (applied.number >= CR_FIRST_ACTION) apply_action(tx, &applied);
}

static void execute_tx(struct cr_naive_tx *tx, const struct cr_ledger_tx_result *result)
{
    const uint64_t commit = result->commit_index;
    const struct cr_naive_state *before = cr_naive_state_at(commit);
    if (commit != cr_naive_newest() + 1 || commit > tx->valid_until)
        cr_world_fail("LEDGER: commit %" PRIu64 " executes a transaction out of its time", commit);
    tx->commit = commit;
    tx->position = result->position;
    tx->after = *before;
    for (uint32_t i = 0; i < tx->ops_count && tx->result == CR_RESULT_OK; i++)
        tx->result = execute_op(tx, &tx->ops[i]);
    if (tx->result != CR_RESULT_OK) tx->after = *before;
    if (tx->ops_count == 0) apply_trace(tx, result);
    tx->previous = last;
    last = tx;
}

static void check_result(const struct cr_ledger_tx_result *result)
{
    for (uint32_t i = txs_count; i-- > 0;) {
        struct cr_naive_tx *tx = &txs[i];
        if (!cr_hash_equal(&tx->id, &result->tx->id)) continue;
        if (tx->commit == 0) execute_tx(tx, result);
        if (tx->commit == result->commit_index && tx->position == result->position &&
            tx->result == result->result)
            return;
        cr_world_fail("LEDGER: transaction %u is %s in commit %" PRIu64
                      ", but %s in commit %" PRIu64 " at node%u",
                      i, cr_result_label(tx->result), tx->commit, cr_result_label(result->result),
                      result->commit_index, cr_threads_process()->machine);
    }
}

/* An execution that has met damage or an error is undone before anybody sees it. */
static bool is_visible(const struct cr_state_db *db)
{
    return !cr_threads_process()->is_killed && !db->condemned && db->failed.err == CR_OK;
}

CR_ORIGINAL(cr_state_db_put_tx, cr_original_put_tx);
static void watch_tx(struct cr_state_db *db, const struct cr_ledger_tx_result *result)
{
    if (result->authentic && is_visible(db)) check_result(result);
    cr_original_put_tx(db, result);
}
CR_REPLACE(cr_state_db_put_tx, watch_tx);

CR_ORIGINAL(cr_state_db_put_commit, cr_original_put_commit);
static void watch_commit(struct cr_state_db *db, const struct cr_commit_row *row)
{
    if (is_visible(db)) {
        CR_ASSERT(row->index < COMMITS_MAX);
        if (row->index == cr_naive_newest() + 1) commits[++cr_world.counts.commits] = *row;
        if (!cr_hash_equal(&row->effects_digest, &commits[row->index].effects_digest))
            cr_world_fail("FORK: commit %" PRIu64 " differs at node%u", row->index,
                          cr_threads_process()->machine);
    }
    cr_original_put_commit(db, row);
}
CR_REPLACE(cr_state_db_put_commit, watch_commit);

/* ---- answers ---- */

static json_int_t time_of(const struct cr_naive_tx *tx)
{
    return (json_int_t)commits[tx->commit].timestamp_ms;
}

json_t *cr_naive_commit(uint64_t index)
{
    const struct cr_commit_row *row = &commits[index];
    return json_pack("{s:I, s:o, s:o, s:I, s:i}", "index", (json_int_t)index, "digest",
                     cr_json_id(&row->digest), "effects_digest", cr_json_id(&row->effects_digest),
                     "timestamp_ms", (json_int_t)row->timestamp_ms, "transactions",
                     (int)row->txs_count);
}

json_t *cr_naive_outcome(const struct cr_naive_tx *tx)
{
    if (tx->commit == 0)
        return tx->valid_until <= cr_naive_newest() ? json_pack("{s:s}", "state", "expired") : NULL;
    return json_pack("{s:o, s:s, s:s, s:I, s:i, s:I}", "id", cr_json_id(&tx->id), "state",
                     tx->result == CR_RESULT_OK ? "final" : "rejected", "result",
                     cr_result_label(tx->result), "commit_index", (json_int_t)tx->commit,
                     "position", (int)tx->position, "timestamp_ms", time_of(tx));
}

static json_t *version_json(const struct cr_naive_record *record)
{
    const struct cr_hash owner = cr_naive_account(record->owner);
    json_t *value = record->value ? json_stringn(record->value, record->value_bytes) : NULL;
    return json_pack("{s:I, s:I, s:o*, s:o}", "version", (json_int_t)record->writer->commit,
                     "timestamp_ms", time_of(record->writer), "value", value,
                     record->value ? "owner" : "deleted",
                     record->value ? cr_json_id(&owner) : json_true());
}

json_t *cr_naive_record(uint32_t key, uint64_t commit)
{
    const struct cr_naive_record record = cr_naive_record_at(key, commit);
    if (!record.value) return NULL;
    json_t *json = version_json(&record);
    json_object_set_new(json, "key", json_string(cr_naive_key(key)));
    return json;
}

static int compare_keys(const void *a, const void *b)
{
    return strcmp(cr_naive_key(*(const uint32_t *)a), cr_naive_key(*(const uint32_t *)b));
}

json_t *cr_naive_list(const char *prefix, uint32_t owner, uint64_t commit)
{
    json_t *list = json_array();
    uint32_t keys[CR_NAIVE_ALL_KEYS];
    for (uint32_t i = 0; i < CR_NAIVE_ALL_KEYS; i++)
        keys[i] = i;
    qsort(keys, cr_naive_keys_count(), sizeof keys[0], compare_keys);
    for (uint32_t i = 0; i < cr_naive_keys_count(); i++) {
        const uint32_t key = keys[i];
        const struct cr_naive_record *record = &cr_naive_state_at(commit)->records[key];
        if (!record->value || strncmp(cr_naive_key(key), prefix, strlen(prefix)) != 0) continue;
        if (owner == CR_NAIVE_ANYBODY || owner == record->owner)
            json_array_append_new(list, cr_naive_record(key, commit));
    }
    return list;
}

json_t *cr_naive_versions(uint32_t key)
{
    json_t *list = json_array();
    const struct cr_naive_record *record = &cr_naive_state_at(cr_naive_newest())->records[key];
    for (; record->writer; record = &cr_naive_state_at(record->writer->commit - 1)->records[key]) {
        json_t *json = version_json(record);
        json_object_set_new(json, "transaction", cr_json_id(&record->writer->id));
        json_array_append_new(list, json);
    }
    return list;
}

static bool concerns(const struct cr_naive_tx *tx, uint32_t account)
{
    for (uint32_t i = 0; i < tx->ops_count && tx->result == CR_RESULT_OK; i++) {
        const struct cr_naive_op *op = &tx->ops[i];
        if ((op->type == CR_OP_TRANSFER || op->type == CR_OP_GIVE) && op->to == account)
            return true;
    }
    return tx->signer == account || (tx->concerned >> account & 1);
}

json_t *cr_naive_account_txs(uint32_t account)
{
    json_t *list = json_array();
    for (const struct cr_naive_tx *tx = last; tx; tx = tx->previous)
        if (concerns(tx, account)) json_array_append_new(list, cr_naive_outcome(tx));
    return list;
}
