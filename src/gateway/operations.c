/* SPDX-License-Identifier: Apache-2.0 */
/* operations.c: what a caller asks to have signed, and whether it may. */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "client/fuel.h"
#include "gateway/signer.h"
#include "wire/op_form.h"
#include "json/plain_put.h"

enum { KEY_BYTES_MAX = 255 };

static bool find_no_account(const char *word, struct cr_hash *out)
{
    (void)word;
    (void)out;
    return false;
}

static bool changes_record_below(const struct cr_op *op, const char *prefix)
{
    return (op->type == CR_OP_PUT || op->type == CR_OP_DELETE || op->type == CR_OP_GIVE) &&
           op->key_bytes >= strlen(prefix) && memcmp(op->key, prefix, strlen(prefix)) == 0;
}

/* A caller must not get a power that outlasts its token. A contract can grant one, so the operator
 * chooses the contracts. Returns why the operation is not signed, or NULL. */
static const char *find_objection(const struct cr_gateway_options *options, const struct cr_op *op)
{
    if (options->once && changes_record_below(op, options->once))
        return "the records below the prefix of --once are the gateway's own";
    if (op->type == CR_OP_CALL) {
        for (uint32_t i = 0; i < options->contracts_count; i++)
            if (cr_hash_equal(&options->contracts[i], &op->to)) return NULL;
        return options->calls_any ? NULL
                                  : "this gateway calls only the contracts of its --contract";
    }
    if (op->type == CR_OP_CODE || op->type == CR_OP_DEPLOY)
        return options->calls_any ? NULL : "a gateway deploys only with --contract any";
    return cr_op_has(op->type, CR_TRAIT_GATEWAY_SIGNS)
               ? NULL
               : "a gateway signs only register, transfer, put, delete, check and give, "
                 "and with --contract also call, code and deploy";
}

static void keep_plain_write(struct cr_signing *s, const struct cr_tx *tx)
{
    struct cr_op op;
    CR_ASSERT(cr_tx_op_next(tx, &(size_t){0}, &op));
    if (tx->ops_count > 1 || s->file.independent || !cr_shared_takes(&op)) return;
    s->record = cr_shared_record_of(&op);
    s->write_bytes = tx->ops_bytes;
    CR_ASSERT(s->write_bytes > 0);
    s->write = s->encoded;
}

/* Begins a transaction with the operations of the body, and no other fields. */
static bool read_body(struct cr_forward *forward, struct cr_tx_builder *builder,
                      struct cr_tx_file_failure *failure)
{
    struct cr_gateway_signer *signer = forward->gateway->signer;
    struct cr_signing *s = forward->signing;
    struct cr_plain_put put __attribute__((uninitialized));
    const char *text = forward->body ? (const char *)forward->body : "";
    if (!cr_plain_put_read(text, forward->body_count, &put)) {
        s->root = cr_tx_file_parse(text, forward->body_count, find_no_account, failure);
        if (!s->root || cr_tx_file_read(s->root, &s->file, failure) != CR_OK) return false;
    }
    cr_tx_begin(builder, signer->bytes, sizeof signer->bytes - CR_SIG_BYTES_MAX - 3,
                &(struct cr_tx){.account = signer->account,
                                .flags = s->file.independent ? CR_TX_INDEPENDENT : 0});
    if (s->root) return cr_signing_add_operations(signer, s, NULL, builder, failure);
    cr_tx_add(builder, &put.op);
    return true;
}

bool cr_signing_read_operations(struct cr_forward *forward)
{
    struct cr_gateway_signer *signer = forward->gateway->signer;
    struct cr_signing *s = forward->signing;
    struct cr_tx_file_failure failure;
    struct cr_tx_builder builder = {0};
    struct cr_tx tx = {0};
    struct cr_op op;
    bool is_valid = read_body(forward, &builder, &failure);
    struct cr_tx_builder longer = builder;
    if (is_valid && signer->once && !cr_signing_add_record(s, signer->once, &longer)) {
        is_valid =
            cr_json_refuse(failure.text, "this gateway has --once, so it needs the mode atomic, "
                                         "and room for two more operations");
    }
    if (is_valid && (cr_tx_end(&builder, &s->request) != CR_OK ||
                     cr_tx_decode_unsigned(builder.bytes, builder.bytes_count, &tx) != CR_OK))
        is_valid = cr_json_refuse(failure.text, "these operations do not form a valid transaction");
    if (!is_valid) {
        cr_gateway_refuse(forward, 400, "malformed", failure.text);
        return false;
    }
    CR_ASSERT(tx.ops_bytes > 0);
    s->encoded = malloc(tx.ops_bytes);
    if (!s->encoded) {
        cr_gateway_refuse(forward, 503, "unavailable", "out of memory");
        return false;
    }
    s->encoded_bytes = tx.ops_bytes;
    memcpy(s->encoded, tx.ops, tx.ops_bytes);
    if (s->root && cr_tx_file_find_overwritten(&s->file, &(size_t){0}, &(size_t){0}))
        forward->warning = "two operations put the same key; only the later value is kept";
    s->has_trace = tx.has_trace;
    s->needs_budget = tx.needs_budget;
    if (forward->gateway->options.shares_signatures) keep_plain_write(s, &tx);
    if (cr_fuel_is_missing(&s->file)) /* that is another request than one with the fuel 0 */
        s->request = cr_hash_of(s->request.bytes, sizeof s->request.bytes);
    const char *objection = NULL;
    for (size_t position = 0; !objection && cr_tx_op_next(&tx, &position, &op);)
        objection = find_objection(&forward->gateway->options, &op);
    if (objection) cr_gateway_refuse(forward, 403, "forbidden", objection);
    return !objection;
}

bool cr_signing_has_operation(const struct cr_signing *s, const char *name)
{
    if (!s->root) return !s->is_lookup && strcmp(name, "put") == 0;
    for (size_t i = 0; i < cr_tx_file_count(&s->file); i++)
        if (strcmp(cr_client_text(cr_tx_file_at(&s->file, i), "op"), name) == 0) return true;
    return false;
}

/* The draft of the IETF puts it in quotes, and most programs do not. */
bool cr_signing_read_name(const struct cr_http_head *head, struct cr_hash *out)
{
    const char *key = NULL;
    for (struct cr_http_field field = {0}; cr_http_head_next(head, &field);) {
        if (strcasecmp(field.name, "Idempotency-Key") != 0) continue;
        if (key) return false;
        key = field.value;
    }
    size_t count = key ? strlen(key) : 0;
    if (count >= 2 && key[0] == '"' && key[count - 1] == '"') {
        key++;
        count -= 2;
    }
    if (count == 0 || count > KEY_BYTES_MAX) return false;
    *out = cr_hash_of(key, count);
    return true;
}
