/* SPDX-License-Identifier: Apache-2.0 */
/* Shows each function of the C kit to probe.test. probe.rs does the same for the Rust kit. */
#include "creto.h"

static struct json input;

static struct json *open_input(void)
{
    json_open(&input, creto_input());
    return &input;
}

/* Writes each known member again. "any" is only checked. */
EXPORT(echo)
{
    struct json *in = open_input(), item;
    struct json_writer out = {0}, amounts = {0};
    if (json_has(in, "text")) json_put_text(&out, "text", json_text(in, "text"));
    if (json_has(in, "id")) json_put_id(&out, "id", json_id(in, "id"));
    if (json_has(in, "flag")) json_put_bool(&out, "flag", json_bool(in, "flag"));
    if (json_has(in, "any")) json_raw(in, "any");
    if (json_has(in, "amounts")) {
        struct bytes array = json_raw(in, "amounts");
        for (size_t at = 0; json_next(array, &at, &item);)
            json_put_amount(&amounts, NULL, json_amount(&item, "item"));
        json_put_raw(&out, "amounts", json_array(&amounts));
    }
    if (json_has(in, "inner")) {
        json_open(&item, json_raw(in, "inner"));
        json_put_text(&out, "inner", json_text(&item, "text"));
    }
    json_close(in);
    creto_output(json_object(&out));
}

static void calculate(uint64_t (*operation)(uint64_t, uint64_t))
{
    struct json *in = open_input();
    creto_output(amount_to_text(operation(json_amount(in, "a"), json_amount(in, "b"))));
}

EXPORT(add)
{
    calculate(amount_add);
}

EXPORT(subtract)
{
    calculate(amount_subtract);
}

EXPORT(multiply)
{
    calculate(amount_multiply);
}

/* The input is a key, and also its value. */
EXPORT(insert)
{
    map_put(TEXT("m"), creto_input(), creto_input());
}

EXPORT(remove)
{
    REQUIRE(map_remove(TEXT("m"), creto_input()), "no such key");
}

EXPORT(values)
{
    struct json_writer out = {0};
    for (uint64_t i = 0; map_key_at(TEXT("m"), i).data; i++)
        json_put_text(&out, NULL, map_get(TEXT("m"), map_key_at(TEXT("m"), i)));
    creto_log(amount_to_text(map_count(TEXT("m"))));
    creto_output(json_array(&out));
}

EXPORT(context)
{
    const struct context *context = creto_context();
    struct json_writer out = {0};
    json_put_id(&out, "self", &context->self);
    json_put_id(&out, "owner", &context->owner);
    json_put_id(&out, "caller", &context->caller);
    json_put_id(&out, "organisation", &context->organisation);
    creto_output(json_object(&out));
}

EXPORT(time)
{
    const struct context *context = creto_context();
    struct json_writer out = {0};
    json_put_amount(&out, "time", context->time_ms);
    json_put_amount(&out, "ledger_time", context->ledger_time_ms);
    creto_output(json_object(&out));
}

EXPORT(read)
{
    struct record record;
    REQUIRE(creto_read(creto_input(), &record), "no such record");
    REQUIRE(record.version > 0 && record.version <= creto_context()->commit, "wrong version");
    REQUIRE(id_equal(&record.owner, &record.writer), "wrong writer");
    creto_log(id_to_hex(&record.owner));
    creto_output(record.value);
}

EXPORT(weight)
{
    struct json *in = open_input();
    int64_t weight = creto_weight(json_id(in, "group"), json_id(in, "member"));
    REQUIRE(weight >= 0, "no such group");
    creto_output(amount_to_text((uint64_t)weight));
}

/* Pays back half, and returns the rest of its balance. */
EXPORT(share)
{
    creto_transfer(&creto_context()->caller, creto_amount() / 2);
    creto_output(amount_to_text((uint64_t)creto_balance(&creto_context()->self)));
}

/* Passes its payment on to `share` of another contract. */
EXPORT(forward)
{
    struct json *in = open_input();
    const struct id *code = json_has(in, "code") ? json_id(in, "code") : NULL;
    creto_output(creto_call(json_id(in, "to"), code, TEXT("share"), creto_amount(), TEXT("")));
}

EXPORT(hash)
{
    creto_log(id_to_hex(creto_sha256(creto_input())));
    creto_log(id_to_hex(creto_blake3(NULL, creto_input())));
    creto_log(id_to_hex(creto_blake3((const void *)"whats the Elvish word for friend", TEXT(""))));
}

/* The input is a key of ML-DSA-44, a signature with the context "creto/tx/1", and the message. */
EXPORT(verify)
{
    struct bytes in = creto_input(), key = {in.data, 1312}, signature = {in.data + 1312, 2420};
    struct bytes message = {in.data + 3732, in.count - 3732};
    REQUIRE(creto_verify(key, message, TEXT("creto/tx/1"), signature), "forged");
}

/* Fills as many bytes as "bytes" says. */
EXPORT(allocate)
{
    size_t count = (size_t)json_amount(open_input(), "bytes");
    uint8_t *memory = memset(creto_allocate(count), 'x', count);
    creto_output((struct bytes){memory + count - 1, 1});
}

__attribute__((noinline)) static uint64_t overflow_stack(uint64_t depth)
{
    uint8_t frame[1024] = {0};
    creto_output((struct bytes){frame, 1});
    return depth == 0 ? 0 : overflow_stack(depth - 1) + frame[1];
}

/* Uses a KiB of the stack for each level of "depth". */
EXPORT(recurse)
{
    creto_output(amount_to_text(overflow_stack(json_amount(open_input(), "depth"))));
}

EXPORT(migrate)
{
    creto_put(TEXT("migrated"), creto_input());
}
