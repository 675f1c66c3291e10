/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/audit/receipts.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "client/contents.h"
#include "config/text_file.h"

enum { PASSES = 3 };               /* over all nodes, while one waits for its quorum */
enum { FILE_BYTES_MAX = 4 << 20 }; /* of a receipt, in every verifier */

/* A command may ask twice, but a pipe can be read only once. */
static json_t *load_once(const char *path, int *code)
{
    static json_t *by_path;
    json_t *json = json_object_get(by_path, path);
    if (json != NULL) return json;
    json = cr_cli_load_long_json(path, code);
    if (json == NULL) return NULL;
    if (by_path == NULL) by_path = json_object();
    (void)json_object_set_nocheck(by_path, path, json);
    return json;
}

json_t *cr_cli_trust_load(const char *flag, bool is_needed, struct cr_trust *out, int *code)
{
    const char *path = flag != NULL ? flag : getenv("CRETO_TRUST");
    char why[CR_JSON_WHY_BYTES];
    *code = CR_EXIT_OK;
    if (flag == NULL && (path == NULL || cr_options_last("context") != NULL)) {
        const struct cr_user_context *context = cr_cli_context(code);
        if (context != NULL) *out = context->trust;
        if (context != NULL) return json_incref(context->proven);
        if (*code != CR_EXIT_OK) return NULL;
    }
    if (path == NULL && is_needed) {
        *code = cr_cli_fail(
            CR_EXIT_USAGE,
            "--trust FILE is missing; name the network file, or a trust file from 'creto "
            "trust new'");
    }
    json_t *json = path != NULL ? load_once(path, code) : NULL;
    if (json == NULL) return NULL;
    static json_t *taken; /* so that each lasts */
    json_t *trust = cr_trust_take(json, out, why);
    if (taken == NULL) taken = json_array();
    if (trust != NULL && json_array_append_new(taken, trust) == 0) return trust;
    *code = cr_cli_fail(CR_EXIT_USAGE, "%s: %s", path, why);
    return NULL;
}

int cr_cli_receipt_load(const char *path, const struct cr_trust *trust, struct cr_receipt *out)
{
    struct cr_text_file file;
    if (!cr_text_file_open(path, FILE_BYTES_MAX, &file))
        return cr_cli_fail(CR_EXIT_USAGE, "%s: %s", path, strerror(errno));
    enum cr_err err = CR_ERR_SIGNATURE;
    if (cr_receipt_read(out, file.text, cr_lines_tidy(file.text, file.count)))
        err = trust != NULL ? cr_receipt_check(out, trust) : CR_OK;
    cr_text_file_free(&file);
    return err == CR_OK ? CR_EXIT_OK : cr_cli_fail(cr_cli_exit_of(err), "%s: %s", path, out->why);
}

int cr_cli_receipt_prepare(struct cr_receipt_order *order)
{
    int code;
    if (order->is_dated && order->path == NULL)
        return cr_cli_fail(CR_EXIT_USAGE, "--dated needs a file for the receipt");
    (void)cr_cli_trust_load(order->trust_flag, false, &order->trust, &code);
    return code != CR_EXIT_OK || order->may_exist ? code : cr_cli_receipt_check_free(order);
}

int cr_cli_receipt_check_free(const struct cr_receipt_order *order)
{
    if (order->path == NULL) return CR_EXIT_OK;
    const int code = cr_cli_check_free(order->path, "");
    return code == CR_EXIT_OK && order->is_dated ? cr_cli_check_free(order->path, CR_DATE_ENDING)
                                                 : code;
}

static bool has_other_owner(const struct cr_receipt_order *order)
{
    char owner[2 * CR_HASH_BYTES + 1];
    if (order->owner == NULL || !order->receipt.has_record) return false;
    cr_hex_encode(order->receipt.record.owner.bytes, CR_HASH_BYTES, owner);
    return strcmp(owner, order->owner) != 0;
}

static bool is_ordered(const struct cr_receipt_order *order)
{
    const struct cr_receipt *r = &order->receipt;
    if (order->state ==
            (r->leaf.result == CR_RESULT_OK ? CR_DELIVERY_REJECTED : CR_DELIVERY_FINAL) ||
        (order->puts != NULL && r->tx.ops_count > 0 && !cr_receipt_puts(r, order->puts, NULL)))
        return false;
    if (order->id != NULL)
        return r->kind == CR_TREE_OF_LOG && cr_hash_equal(&r->leaf.id, order->id);
    if (order->account != NULL) return r->has_balance && cr_hash_equal(&r->account, order->account);
    if (order->contract != NULL)
        return r->has_contract && cr_hash_equal(&r->account, order->contract);
    return order->renews != NULL ||
           (cr_receipt_is_of_record(r) && r->key.count == order->key->count &&
            memcmp(r->key.bytes, order->key->bytes, r->key.count) == 0);
}

/* It may go to a terminal, so even without a trust file its last lines must be signatures. */
static bool has_signatures(struct cr_reader in)
{
    struct cr_cosignature line;
    do
        cr_cosignature_read(&in, &line);
    while (!in.bad && in.position < in.count);
    return !in.bad;
}

/* The node sends only the signed tree head of an old state. The text lasts until the next call. */
static struct cr_reader text_of(const struct cr_receipt_order *order, const struct cr_read *reply)
{
    static uint8_t text[CR_RECEIPT_BYTES_MAX];
    struct cr_writer out = cr_writer_of(text, sizeof text);
    if (order->renews == NULL || order->id != NULL || reply->body_bytes > CR_NOTE_BYTES_MAX)
        return cr_reader_of((const uint8_t *)reply->body, reply->body_bytes);
    cr_receipt_claim_write(&out, &order->renews->claim);
    cr_write_bytes(&out, reply->body, reply->body_bytes);
    return cr_reader_of(text, out.position);
}

static int judge(struct cr_receipt_order *order, struct cr_reader text)
{
    struct cr_receipt *receipt = &order->receipt;
    if (!cr_receipt_read(receipt, text.bytes, text.count)) return CR_EXIT_VERIFICATION;
    (void)cr_json_refuse(receipt->why,
                         "it is about something else, shows another outcome, or has no signatures");
    if (!is_ordered(order) || !has_signatures(receipt->signatures)) return CR_EXIT_VERIFICATION;
    if (has_other_owner(order)) {
        (void)cr_json_refuse(receipt->why, "the record does not belong to the contract");
        return CR_EXIT_VERIFICATION;
    }
    if (cr_receipt_moment(receipt).commit < order->commit_least) {
        (void)cr_json_refuse(receipt->why, "the chain has not reached commit %" PRIu64,
                             order->commit_least);
        return CR_EXIT_UNKNOWN;
    }
    if (order->renews != NULL && order->id != NULL &&
        memcmp(receipt->claim.extra, order->renews->claim.extra, CR_TLOG_LEAF_BYTES) != 0) {
        (void)cr_json_refuse(receipt->why,
                             "the history has this transaction with another commit, time or "
                             "outcome; 'creto tx receipt' fetches that");
        return CR_EXIT_VERIFICATION;
    }
    if (order->trust.chain == NULL) return CR_EXIT_OK;
    const int code = cr_cli_exit_of(cr_receipt_check(receipt, &order->trust));
    if (code != CR_EXIT_OK || order->renews == NULL || !receipt->quorum.is_retired) return code;
    (void)cr_json_refuse(receipt->why, "its signers are retired, too; try again, or another node");
    return CR_EXIT_UNKNOWN;
}

static void write_path(const struct cr_receipt_order *order, const char *part, char *out,
                       size_t bytes)
{
    uint8_t summary[CR_SUMMARY_BYTES];
    char hex[2 * CR_SUMMARY_BYTES + 1];
    if (order->id != NULL || order->account != NULL) {
        cr_hex_encode((order->id != NULL ? order->id : order->account)->bytes, CR_HASH_BYTES, hex);
        (void)snprintf(out, bytes, "/v1/%s/%.64s/%s",
                       order->id != NULL ? "transactions" : "accounts", hex, part);
    } else if (order->contract != NULL) {
        cr_hex_encode(order->contract->bytes, CR_HASH_BYTES, hex);
        (void)snprintf(out, bytes, "/v1/contracts/%.64s/receipt", hex);
    } else if (order->renews != NULL) {
        cr_summary_encode(&order->renews->summary, summary);
        cr_hex_encode(summary, sizeof summary, hex);
        (void)snprintf(out, bytes, "/v1/tlog/state?summary=%s", hex);
    } else {
        (void)snprintf(out, bytes, "/v1/receipts/");
        cr_record_key_add(order->key, out, bytes);
    }
}

/* A large transaction becomes a file beside its receipt. */
static int save_transaction(struct cr_urls *urls, struct cr_receipt_order *order)
{
    static uint8_t bytes[CR_TX_BYTES_MAX];
    char path[CR_PATH_BYTES_MAX + 2 * CR_SUMMARY_BYTES];
    struct cr_tx tx;
    json_t *answer;
    if (order->path == NULL)
        return cr_cli_fail(CR_EXIT_USAGE,
                           "this large transaction needs a second file: add --out FILE");
    write_path(order, "contents", path, sizeof path);
    int code = cr_cli_get_json(urls, path, &answer);
    if (code != CR_EXIT_OK) return code;
    const bool is_read = cr_contents_read(answer, bytes, &tx);
    json_decref(answer);
    if (!is_read || !cr_receipt_attach(&order->receipt, bytes, cr_tx_signed_bytes(&tx)))
        return cr_cli_fail(CR_EXIT_VERIFICATION, "the node sends other contents; ask another one");
    (void)snprintf(path, sizeof path, "%s.tx", order->path);
    code = cr_cli_save(path, bytes, cr_tx_signed_bytes(&tx));
    return code != CR_EXIT_OK
               ? code
               : cr_cli_fail(CR_EXIT_OK,
                             "the transaction is large: verify its receipt with --transaction %s",
                             path);
}

static int save(struct cr_urls *urls, struct cr_receipt_order *order, struct cr_reader text)
{
    order->is_large = order->id != NULL && order->receipt.tx.ops_count == 0;
    const int code = order->is_large ? save_transaction(urls, order) : CR_EXIT_OK;
    if (code != CR_EXIT_OK) return code;
    if (order->path != NULL) return cr_cli_save(order->path, text.bytes, text.count);
    (void)fwrite(text.bytes, 1, text.count, stdout);
    return CR_EXIT_OK;
}

/* Which failure the user gets to see. */
static int weight_of(int status)
{
    return status == 200 || status == 202 || status == 409 ? 3
           : status == 404                                 ? 1
           : status > 0                                    ? 2
                                                           : 0;
}

/* Whether the node is stale, and some other one has not just hung. */
static bool may_have_fresher(const struct cr_urls *urls, uint32_t node)
{
    const struct cr_pool *pool = &urls->client->pool;
    for (uint32_t other = 0; other < urls->count && pool->nodes[node]->standing.is_stale; other++)
        if (other != node && !cr_pool_is_avoided(pool->nodes[other])) return true;
    return false;
}

static uint32_t choose_first(struct cr_client *client)
{
    if (!cr_pool_is_avoided(client->pool.nodes[client->favourite])) return client->favourite;
    return cr_pool_choose(&client->pool, &(struct cr_authors){0}, client->favourite);
}

int cr_cli_receipt_fetch(struct cr_urls *urls, struct cr_receipt_order *order)
{
    char path[3 * CR_STATE_KEY_BYTES_MAX + 32], told[CR_WHY_BYTES] = "";
    char warning[CR_WHY_BYTES] = "";
    if (order->trust.chain != NULL)
        cr_hex_encode(order->trust.genesis_id.bytes, CR_TX_CHAIN_BYTES,
                      urls->client->pool.credentials.chain);
    cr_network_prefer_ready(urls);
    const uint32_t first = choose_first(urls->client);
    int failure = CR_EXIT_UNKNOWN, told_status = 0;
    write_path(order, "receipt", path, sizeof path);
    uint32_t turns = urls->count; /* a stale node gets a second one, after all others */
    for (uint32_t i = 0; i < (told_status == 202 ? urls->count * PASSES : turns); i++) {
        const uint32_t node = (first + i) % urls->count;
        struct cr_read read;
        const enum cr_found found =
            cr_cli_read(urls, CR_GET_FROM(node, path, .is_raw = true), &read);
        if (found == CR_FOUND && i + 1 < urls->count && may_have_fresher(urls, node)) {
            turns = urls->count + i + 1;
            cr_read_free(&read);
            continue;
        }
        const int status = read.status;
        int code = CR_EXIT_UNKNOWN; /* also for a server that is no node */
        if (found == CR_FOUND) {
            code = judge(order, text_of(order, &read));
            (void)cr_client_fail(read.why, CR_OK, "the receipt of %s fails: %s", urls->list[node],
                                 order->receipt.why);
        } else if (status != 0 || read.err == CR_ERR_PERMISSION) {
            code = cr_cli_exit_of_read(&read);
        }
        if (status == 409) code = CR_EXIT_VERIFICATION; /* another history */
        order->is_found = status == 200 && code == CR_EXIT_OK;
        if (order->is_found && order->renews == NULL) cr_network_warn(read.warning);
        if (order->is_found) code = save(urls, order, text_of(order, &read));
        cr_read_free(&read);
        if (order->is_found) return code;
        if (weight_of(status) < weight_of(told_status)) continue;
        memcpy(warning, read.warning, sizeof warning);
        memcpy(told, read.why, sizeof told);
        told_status = status;
        failure = code;
    }
    if (!order->is_optional) cr_network_warn(warning);
    return order->is_optional ? failure : cr_cli_fail(failure, "%s", told);
}
