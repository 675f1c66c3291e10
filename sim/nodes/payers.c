/* SPDX-License-Identifier: Apache-2.0 */
#include "payers.h"

#include <stdio.h>
#include <string.h>

#include "keys.h"
#include "ledger/governance/settings.h"
#include "machine.h"
#include "readers.h"
#include "wire/profile.h"
#include "json/tx.h"

enum { PAYERS = 4, CALLERS = 2, FUEL = 200 * 1000, LOSE_EVERY = 5, LONG_PAUSE_EVERY = 8 };

static uint32_t running;
static bool is_stopping;

/* Keys with greater numbers are written seldom, so that their values are older than the log. */
static struct cr_naive_tx draw_payment(void)
{
    static const enum cr_op_type types[] = {CR_OP_PUT, CR_OP_PUT, CR_OP_PUT, CR_OP_DELETE,
                                            CR_OP_GIVE};
    const struct cr_naive_state *state = cr_naive_state_at(cr_naive_newest());
    const uint32_t key = cr_draw(1 + cr_draw(CR_NAIVE_KEYS));
    struct cr_naive_tx tx = {.ops_count = 1 + cr_draw(CR_NAIVE_OPS_MAX)};
    tx.signer = state->records[key].value ? state->records[key].owner : cr_draw(CR_NAIVE_ACCOUNTS);
    for (uint32_t i = 0; i < tx.ops_count; i++) {
        struct cr_naive_op *op = &tx.ops[i];
        op->type = i == 1 ? CR_OP_TRANSFER : types[cr_draw(CR_COUNT_OF(types))];
        op->key = i == 0 ? key : cr_draw(key + 1);
        op->to = (tx.signer + 1 + cr_draw(CR_NAIVE_ACCOUNTS - 1)) % CR_NAIVE_ACCOUNTS;
        op->amount = cr_draw(CR_NAIVE_BALANCE / 4);
        snprintf(op->value, sizeof op->value, "v%u", cr_draw(1000000));
    }
    return tx;
}

/* `others` follow the operations that the naive ledger executes itself. */
static const struct cr_naive_tx *sign_payment(struct cr_naive_tx *tx, const struct cr_op *others,
                                              size_t others_count)
{
    const struct cr_secret_key key = cr_stub_key(CR_ROLE_CLIENT, tx->signer);
    uint8_t bytes[32 * 1024], signature[CR_SIG_BYTES_MAX];
    size_t count;
    struct cr_tx_builder builder;
    tx->valid_until = cr_naive_newest() + (cr_world.is_sweep ? 512 : 4u << cr_draw(8));
    struct cr_tx fields = {.account = cr_naive_account(tx->signer),
                           .valid_until_commit = tx->valid_until};
    memcpy(fields.chain, cr_machines_genesis()->id.bytes, sizeof fields.chain);
    cr_store_le(fields.client_id, cr_naive_txs_count(), 8);
    cr_tx_begin(&builder, bytes, sizeof bytes, &fields);
    for (const struct cr_naive_op *op = tx->ops; op < tx->ops + tx->ops_count; op++) {
        const char *name = cr_naive_key(op->key);
        cr_tx_add(&builder, &(struct cr_op){.type = op->type,
                                            .to = cr_naive_account(op->to),
                                            .amount = op->amount,
                                            .key = (const uint8_t *)name,
                                            .key_bytes = (uint32_t)strlen(name),
                                            .value = (const uint8_t *)op->value,
                                            .value_bytes = (uint32_t)strlen(op->value)});
    }
    for (size_t i = 0; i < others_count; i++)
        cr_tx_add(&builder, &others[i]);
    CR_ASSERT(cr_tx_end(&builder, &tx->id) == CR_OK);
    CR_ASSERT(cr_sign(&key, (const uint8_t *)CR_TX_CONTEXT, CR_TX_CONTEXT_BYTES, tx->id.bytes,
                      CR_HASH_BYTES, signature, &count) == CR_OK);
    count = cr_tx_sign_with(&builder, key.public.alg, signature, count);
    CR_ASSERT(cr_tx_decode(bytes, count, &fields) == CR_OK);
    tx->json = cr_tx_json(&fields);
    return cr_naive_add(tx);
}

/* Sends the same bytes to one node after the other until an outcome arrives. False: it has expired.
 * A client that has lost an answer may come back after the commit has left all logs. */
static bool send_until_definite(const struct cr_naive_tx *tx)
{
    struct cr_reply reply = {.machine = cr_draw(cr_world.founders)};
    for (;; reply.machine = (reply.machine + 1) % cr_world.founders) {
        cr_threads_sleep(cr_draw(100 * CR_MS));
        if (cr_draw(LOSE_EVERY) == 0) continue;
        cr_http_submit(&reply, tx->json);
        (void)cr_readers_check_outcome(&reply, tx);
        if (cr_draw(LOSE_EVERY) == 0) {
            cr_world.counts.lost_answers++;
            if (!is_stopping && cr_draw(LONG_PAUSE_EVERY) == 0)
                cr_threads_sleep(cr_draw(6 * CR_SECOND));
        } else if (cr_member_is(reply.json, "outcome", "definite")) {
            break;
        }
    }
    const bool has_expired = cr_member_is(reply.json, "state", "expired");
    json_decref(reply.json);
    return !has_expired;
}

static void pay(struct cr_naive_tx payment, const struct cr_op *others, size_t others_count)
{
    while (!send_until_definite(sign_payment(&payment, others, others_count)))
        cr_world.counts.expired++;
    cr_world.counts.payments++;
    cr_threads_sleep(cr_draw(500 * CR_MS));
}

bool cr_payers_pay_at(uint32_t machine)
{
    struct cr_naive_tx payment = draw_payment();
    const struct cr_naive_tx *tx = sign_payment(&payment, NULL, 0);
    struct cr_reply reply = {.machine = machine};
    cr_http_submit(&reply, tx->json);
    const bool is_final = cr_readers_check_outcome(&reply, tx);
    cr_world.counts.payments += is_final;
    json_decref(reply.json);
    return is_final;
}

static void *run_payer(void *unused)
{
    while (!is_stopping)
        pay(draw_payment(), NULL, 0);
    running--;
    return unused;
}

void cr_payers_add_validators(void)
{
    uint8_t bytes[CR_PROFILE_BYTES_MAX];
    for (uint32_t i = cr_world.founders; i < cr_world.machines; i++) {
        const struct cr_secret_key consensus = cr_stub_key(CR_ROLE_CONSENSUS, i);
        const struct cr_secret_key transport = cr_stub_key(CR_ROLE_TRANSPORT, i);
        struct cr_profile profile = {.consensus_key = consensus.public.bytes,
                                     .transport_key = transport.public.bytes};
        snprintf(profile.name, sizeof profile.name, "node%u", i);
        snprintf(profile.address, sizeof profile.address, "127.0.0.1:%u", 7000 + i);
        const struct cr_op op = {.type = CR_OP_VALIDATOR,
                                 .amount = 1,
                                 .value = bytes,
                                 .value_bytes = cr_profile_encode(&profile, bytes)};
        pay((struct cr_naive_tx){.ops_count = 1, .ops = {{.type = CR_OP_PUT, .value = "joined"}}},
            &op, 1);
    }
}

void cr_payers_choose_protocol(void)
{
    uint8_t bytes[CR_SETTING_BYTES];
    cr_store_le(bytes, cr_setting_named("protocol")->id, 2);
    cr_store_le(bytes + 2, cr_world.setup.protocol, 8);
    pay((struct cr_naive_tx){.ops_count = 1, .ops = {{.type = CR_OP_TRANSFER, .to = 1}}},
        &(struct cr_op){.type = CR_OP_SETTINGS, .value = bytes, .value_bytes = sizeof bytes}, 1);
}

void cr_payers_await_protocol(void)
{
    const uint64_t until_us = cr_world.now_us + 300 * CR_SECOND;
    struct cr_reply reply = {0};
    while (!is_stopping && cr_member_number(reply.json, "protocol") != cr_world.setup.protocol) {
        if (cr_world.now_us > until_us) cr_world_fail("STUCK: the protocol does not change");
        cr_threads_sleep(100 * CR_MS);
        cr_http_get(&reply, "/v1/protocol");
    }
    json_decref(reply.json);
}

/* ---- ballast ---- */

/* A transfer of nothing cannot fail, so the other operations always take effect. */
static void change_ballast(uint32_t batch, enum cr_op_type type)
{
    struct cr_op ops[CR_BALLAST_BATCH];
    struct cr_naive_tx tx = {.signer = CR_BALLAST_OWNER,
                             .ops_count = 1,
                             .ops = {{.type = CR_OP_TRANSFER, .to = CR_BALLAST_OWNER + 1}},
                             .ballast_type = type,
                             .ballast_batch = batch};
    char *value = tx.ops[0].value;
    snprintf(value, sizeof tx.ops[0].value, "v%u", cr_draw(1000000));
    for (uint32_t i = 0; i < CR_BALLAST_BATCH; i++) {
        const char *key = cr_naive_key(cr_ballast_key(batch, i));
        ops[i] = (struct cr_op){.type = type,
                                .key = (const uint8_t *)key,
                                .key_bytes = (uint32_t)strlen(key),
                                .value = (const uint8_t *)value,
                                .value_bytes = (uint32_t)strlen(value)};
    }
    pay(tx, ops, CR_BALLAST_BATCH);
}

static void *run_ballast_writer(void *unused)
{
    while (!is_stopping) {
        const uint32_t batch = cr_draw(cr_world.setup.ballast_batches);
        const bool exists = cr_naive_record_at(cr_ballast_key(batch, 0), cr_naive_newest()).value;
        change_ballast(batch, exists && cr_draw(4) == 0 ? CR_OP_DELETE : CR_OP_PUT);
        cr_threads_sleep(cr_draw(10 * CR_SECOND));
    }
    running--;
    return unused;
}

void cr_payers_write_ballast(void)
{
    for (uint32_t batch = 0; batch < cr_world.setup.ballast_batches; batch++)
        change_ballast(batch, CR_OP_PUT);
    if (running == 0 || cr_world.setup.ballast_batches == 0) return;
    running++;
    (void)cr_threads_start(NULL, run_ballast_writer, NULL);
}

/* ---- contracts ---- */

static uint32_t count_contracts(void)
{
    return cr_naive_accounts_count() - CR_NAIVE_ACCOUNTS;
}

/* One call in eight traps with all fuel, so that later ones wait for a budget. */
static void send_script(struct cr_op *ops, size_t count)
{
    struct script_cast cast = {.accounts_count = CR_NAIVE_ACCOUNTS,
                               .contracts_count = count_contracts()};
    struct script script = {0};
    struct cr_op *op = &ops[count - 1];
    for (uint32_t i = 0; i < cast.accounts_count; i++)
        cast.accounts[i] = cr_naive_account(i);
    for (uint32_t i = 0; i < cast.contracts_count; i++)
        cast.contracts[i] = cr_naive_account(CR_NAIVE_ACCOUNTS + i);
    op->fuel = cr_draw(8) == 0 ? CR_FUEL_MAX : FUEL;
    if (op->fuel == CR_FUEL_MAX) DO(&script, DO_TRAP);
    script_draw(&script, &cr_world.prng, &cast, true, 0);
    op->amount = cr_draw(4);
    op->value = script.bytes;
    op->value_bytes = script.count;
    pay((struct cr_naive_tx){.signer = cr_draw(CR_NAIVE_ACCOUNTS)}, ops, count);
    op->value = NULL; /* the script ends here */
}

static void *run_deployer(void *unused)
{
    cr_payers_await_protocol();
    while (!is_stopping && count_contracts() < CR_NAIVE_CONTRACTS) {
        const struct puppet_module module = puppet_module((int32_t)count_contracts());
        struct cr_op ops[] = {
            {.type = CR_OP_CODE, .value = module.bytes, .value_bytes = module.count},
            {.type = CR_OP_DEPLOY, .other = cr_hash_of(module.bytes, module.count)}};
        send_script(ops, CR_COUNT_OF(ops));
    }
    running--;
    return unused;
}

static void *run_caller(void *unused)
{
    while (!is_stopping) {
        struct cr_op op = {.type = CR_OP_CALL, .key = (const uint8_t *)"run", .key_bytes = 3};
        if (count_contracts() == 0) {
            cr_threads_sleep(100 * CR_MS);
            continue;
        }
        op.to = cr_naive_account(CR_NAIVE_ACCOUNTS + cr_draw(count_contracts()));
        send_script(&op, 1);
    }
    running--;
    return unused;
}

/* ---- all clients ---- */

void cr_payers_start(void)
{
    for (; running < PAYERS; running++)
        (void)cr_threads_start(NULL, run_payer, NULL);
    for (uint32_t i = 0; cr_world.has_contracts && i < 1 + CALLERS; i++, running++)
        (void)cr_threads_start(NULL, i == 0 ? run_deployer : run_caller, NULL);
}

void cr_payers_stop(uint64_t until_us)
{
    uint64_t executed = 0;
    is_stopping = true;
    while (running > 0) {
        if (cr_world.now_us >= until_us)
            cr_world_fail("STUCK: no node tells a client the outcome of its payment");
        cr_threads_sleep(100 * CR_MS);
    }
    for (uint32_t i = 0; i < cr_naive_txs_count(); i++)
        executed += cr_naive_tx(i)->commit > 0;
    if (cr_world.has_contracts && cr_world.counts.contracts == 0)
        cr_world_fail("STUCK: no contract was deployed");
    if (executed != cr_world.counts.payments)
        cr_world_fail("ONCE: not each payment was executed exactly once");
}
