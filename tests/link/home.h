/* SPDX-License-Identifier: Apache-2.0 */
/* home.h: a chain in memory that has a link to the generated source. */
#ifndef CR_TESTS_LINK_HOME_H
#define CR_TESTS_LINK_HOME_H

#include "cli/contract/sandbox.h"
#include "link/testing/source.h"

static struct {
    struct cr_sandbox *sandbox;
    struct cr_hash admin, watcher, stranger, link;
    struct cr_sandbox_outcome outcome;
} home;

static uint64_t source_time_ms(void)
{
    return cr_sandbox_time_ms(home.sandbox);
}

/* "ok", the message of the contract, or the label of another result. */
static inline const char *send_op(const struct cr_hash *sender, struct cr_op op)
{
    static char message[CR_SANDBOX_LOG_BYTES_MAX + 1];
    const struct cr_step *step = &home.outcome.step;
    cr_sandbox_send(home.sandbox, sender, &op, &home.outcome);
    if (home.outcome.result != CR_RESULT_CONTRACT_FAILED)
        return cr_result_label(home.outcome.result);
    (void)snprintf(message, sizeof message, "%.*s", (int)step->output_bytes, step->output);
    return message;
}

static inline const char *call_with(const struct cr_hash *sender, const char *function,
                                    const void *input, size_t count)
{
    return send_op(sender, (struct cr_op){.type = CR_OP_CALL,
                                          .to = home.link,
                                          .key = (const uint8_t *)function,
                                          .key_bytes = (uint32_t)strlen(function),
                                          .value = input,
                                          .value_bytes = (uint32_t)count,
                                          .fuel = CR_FUEL_MAX});
}

static inline const char *call(const struct cr_hash *sender, const char *function, const char *json)
{
    return call_with(sender, function, json, strlen(json));
}

/* A stranger sends the bundle. What exceeds the input lies in its records. */
static inline const char *send_bundle(const char *function)
{
    uint8_t input[CR_CALL_BYTES_MAX];
    struct cr_writer out = cr_writer_of(input, sizeof input);
    size_t sent = 0, parts = 0;
    for (; bundle.out.position - sent > sizeof input - 3; parts++) {
        char key[24];
        const size_t count = cr_min(bundle.out.position - sent, CR_STATE_VALUE_BYTES_MAX);
        const struct cr_op put = {.type = CR_OP_PUT,
                                  .key = (const uint8_t *)key,
                                  .key_bytes = (uint32_t)snprintf(key, sizeof key, "p%zu", parts),
                                  .value = bundle.bytes + sent,
                                  .value_bytes = (uint32_t)count};
        assert_string_equal(send_op(&home.stranger, put), "ok");
        sent += count;
    }
    cr_write_le(&out, parts, 1);
    cr_write_le(&out, parts > 0, 1);
    cr_write_bytes(&out, "p", parts > 0);
    cr_write_bytes(&out, bundle.bytes + sent, bundle.out.position - sent);
    return call_with(&home.stranger, function, input, out.position);
}

static inline const char *hex_of(const struct cr_hash *hash)
{
    static char texts[4][2 * CR_HASH_BYTES + 1];
    static uint32_t next;
    char *text = texts[next++ % CR_COUNT_OF(texts)];
    cr_hex_encode(hash->bytes, CR_HASH_BYTES, text);
    return text;
}

static inline struct cr_hash add_account(const char *name)
{
    struct cr_op op = {.type = CR_OP_REGISTER};
    cr_sandbox_key(name, &op.register_key);
    const struct cr_hash account = cr_public_key_account(&op.register_key);
    assert_string_equal(send_op(&account, op), "ok");
    return account;
}

/* Returns the epoch that the link trusts. It has no table yet. */
static inline struct certificate deploy_link(const char *module_path)
{
    static uint8_t module[CR_MODULE_BYTES_MAX];
    char input[512];
    struct cr_op start;
    struct cr_hash actor;
    FILE *file = fopen(module_path, "rbe");
    assert_non_null(file);
    const uint32_t count = (uint32_t)fread(module, 1, sizeof module, file);
    (void)fclose(file);
    if (home.sandbox != NULL) cr_sandbox_close(home.sandbox);
    home.sandbox = cr_sandbox_open();
    home.admin = cr_sandbox_bank();
    home.watcher = add_account("watcher");
    home.stranger = add_account("stranger");

    const struct certificate first = begin_epoch(FIRST_EPOCH, next_summary());
    const struct cr_hash origin = cr_epoch_origin(&source.genesis_id, &first.epoch);
    const int input_count = snprintf(
        input, sizeof input,
        "{\"genesis_id\":\"%s\",\"chain\":\"port\",\"prefix\":\"cargo/\",\"period_ms\":%llu,"
        "\"watchers\":[\"%s\"],\"epoch\":%d,\"origin\":\"%s\"}",
        hex_of(&source.genesis_id), (unsigned long long)PERIOD_MS, hex_of(&home.watcher),
        FIRST_EPOCH, hex_of(&origin));
    const struct cr_op code = {.type = CR_OP_CODE, .value = module, .value_bytes = count};
    const struct cr_op deploy = {.type = CR_OP_DEPLOY,
                                 .other = cr_hash_of(module, count),
                                 .owner = home.admin,
                                 .value = (const uint8_t *)input,
                                 .value_bytes = (uint32_t)input_count,
                                 .fuel = CR_FUEL_MAX};
    assert_string_equal(send_op(&home.admin, code), "ok");
    assert_string_equal(send_op(&home.admin, deploy), "ok");
    assert_true(cr_action_next(&home.outcome.step.actions, &actor, &start));
    home.link = start.to;
    return first;
}

#endif
