/* SPDX-License-Identifier: Apache-2.0 */
#include "client/seal/prover.h"

#include <inttypes.h>

#include "client/contents.h"
#include "client/older.h"
#include "client/read.h"
#include "crypto/sha256.h"
#include "os/clock.h"

enum {
    PATH_BYTES = 4096,
    REPLY_BYTES_MAX = 4 << 20,
    WAIT_SECONDS = 5, /* for the signatures of a receipt */
    /* A node or a stranger could make these walks endless. */
    GIVES_MAX = 64,
    PAGES_MAX = 1000,       /* from one node, and again as many that show no progress */
    AGREED_PAGE_ITEMS = 32, /* a node ends a page after 20 ms, so nodes would differ on long ones */
};

#define PRUNED "has pruned the transaction that wrote it"

static enum cr_err blame(struct cr_prover *p, enum cr_err err, const char *text)
{
    return cr_client_fail(p->why, err, "%s %s", p->client->pool.nodes[p->node]->url.origin, text);
}

enum cr_err cr_prove_with_any(struct cr_prover *p, cr_proof *proof, void *context)
{
    const struct cr_pool *pool = &p->client->pool;
    char kept_why[CR_WHY_BYTES] = "the client has no node: add one";
    struct cr_authors asked = {0};
    enum cr_err kept = CR_ERR_CONFIG;
    for (uint32_t count = 0; count < cr_pool_count(pool); count++) {
        p->node = cr_pool_choose(&p->client->pool, &asked, p->client->favourite);
        if (p->node == CR_NO_NODE) break;
        cr_authors_add(&asked, p->node);
        const enum cr_err err = proof(p, context);
        if (err == CR_OK) return err;
        if (count > 0 && (kept != CR_ERR_UNAVAILABLE || err == CR_ERR_UNAVAILABLE)) continue;
        kept = err;
        memcpy(kept_why, p->why, sizeof kept_why);
    }
    memcpy(p->why, kept_why, sizeof kept_why);
    return kept;
}

/* ---- requests ---- */

static void write_path(const char *route, struct cr_state_value key, char out[PATH_BYTES])
{
    char *end = mempcpy(out, route, strlen(route));
    CR_ASSERT(cr_http_escape((const char *)key.bytes, key.count, end, PATH_BYTES / 2));
}

/* What the result of a read means for a proof, which needs each thing that it asks for. */
static enum cr_err judge_read(struct cr_prover *p, enum cr_found found, const struct cr_read *read)
{
    if (found == CR_FOUND) return CR_OK;
    if (found == CR_PRUNED && read->status == 410) return blame(p, CR_ERR_NOT_FOUND, PRUNED);
    return cr_client_fail(p->why, read->err == CR_ERR_PERMISSION ? read->err : CR_ERR_UNAVAILABLE,
                          "%s", read->why);
}

static enum cr_err fetch_receipt(struct cr_prover *p, const char *path, struct cr_receipt *out)
{
    const struct cr_question *question =
        CR_GET_FROM(p->node, path, .request.wait_seconds = WAIT_SECONDS, .is_raw = true);
    struct cr_read read;
    if (p->trust->chain == NULL)
        return cr_client_fail(p->why, CR_ERR_CONFIG,
                              "sealed records need a trust file; 'creto trust new' makes it");
    enum cr_err err = judge_read(p, cr_read(p->client, question, &read), &read);
    if (err == CR_OK) {
        err = cr_receipt_read(out, read.body, read.body_bytes) ? cr_receipt_check(out, p->trust)
                                                               : CR_ERR_SIGNATURE;
        if (err != CR_OK)
            (void)cr_client_fail(p->why, err, "the receipt of %s fails: %s",
                                 p->client->pool.nodes[p->node]->url.origin, out->why);
    }
    cr_read_free(&read);
    if (err != CR_OK || !out->quorum.is_retired) return err;
    return blame(p, CR_ERR_UNAVAILABLE, "sends a receipt whose signers are retired");
}

/* ---- records ---- */

static bool is_same(struct cr_state_value a, const uint8_t *bytes, uint32_t count)
{
    return a.count == count && (count == 0 || memcmp(a.bytes, bytes, count) == 0);
}

enum cr_err cr_prove_record(struct cr_prover *p, struct cr_state_value key)
{
    const struct cr_receipt *r = &p->record;
    char path[PATH_BYTES];
    write_path("/v1/receipts/", key, path);
    const enum cr_err err = fetch_receipt(p, path, &p->record);
    if (err != CR_OK) return err;
    if (!cr_receipt_is_of_record(r) || !is_same(key, r->key.bytes, r->key.count))
        return blame(p, CR_ERR_SIGNATURE, "sends the receipt of something else");
    if (r->quorum.kept_commit != UINT64_MAX)
        return blame(p, CR_ERR_UNAVAILABLE, "sends a receipt from before the last recovery");
    return CR_OK;
}

bool cr_is_fresh(uint64_t timestamp_ms)
{
    return cr_wall_ms() <= timestamp_ms + CR_FRESH_MS;
}

/* ---- authors ---- */

static enum cr_err attach_contents(struct cr_prover *p, const char *id)
{
    char path[PATH_BYTES];
    struct cr_tx tx;
    struct cr_read read;
    (void)snprintf(path, sizeof path, "/v1/transactions/%s/contents", id);
    const enum cr_err err =
        judge_read(p, cr_read(p->client, CR_GET_FROM(p->node, path), &read), &read);
    const bool is_attached = cr_contents_read(read.json, p->put_bytes, &tx) &&
                             cr_receipt_attach(&p->put, p->put_bytes, tx.bytes_count);
    cr_read_free(&read);
    if (err != CR_OK || is_attached) return err;
    return blame(p, CR_ERR_SIGNATURE, "sends other contents than the receipt has");
}

static enum cr_err prove_transaction(struct cr_prover *p, const struct cr_hash *id)
{
    char path[PATH_BYTES], text[2 * CR_HASH_BYTES + 1];
    if (p->has_put && cr_hash_equal(&p->put.leaf.id, id)) return CR_OK;
    cr_hex_encode(id->bytes, CR_HASH_BYTES, text);
    (void)snprintf(path, sizeof path, "/v1/transactions/%s/receipt", text);
    enum cr_err err = fetch_receipt(p, path, &p->put);
    if (err == CR_OK && (p->put.kind != CR_TREE_OF_LOG || !cr_hash_equal(&p->put.leaf.id, id)))
        err = blame(p, CR_ERR_SIGNATURE, "sends the receipt of something else");
    if (err == CR_OK && p->put.tx.ops_count == 0) err = attach_contents(p, text);
    p->has_put = err == CR_OK;
    if (p->has_put) cr_write_cache_add(&p->cache, &p->put);
    return err;
}

static bool is_value_of(const struct cr_claimed_put *written, const uint8_t *value, size_t count)
{
    const struct cr_hash hash = cr_sha256(value, count);
    return cr_hash_equal(&hash, &written->value_sha256);
}

/* Several accounts can have put the same bytes, and one node must not choose among them. */
static bool may_be_author(const struct cr_claimed_put *written, const struct cr_hash *account)
{
    return written->writer == NULL || cr_hash_equal(written->writer, account);
}

/* Looks among the transactions that are proven already. */
static bool recall_put(struct cr_prover *p, const struct cr_claimed_put *written, uint64_t commit,
                       struct cr_proven_put *out)
{
    struct cr_applied put;
    bool is_cached =
        cr_write_cache_take_put(&p->cache, commit, written->key, &written->value_sha256, out) &&
        may_be_author(written, &out->author);
    if (is_cached && out->has_value) return true;
    if (!is_cached && written->writer != NULL &&
        cr_write_cache_knows_put(&p->cache, commit, written->key, &written->value_sha256,
                                 written->writer)) {
        *out = (struct cr_proven_put){*written->writer, .commit = commit};
        is_cached = true;
    }
    if (!p->has_put || p->put.leaf.commit_index != commit ||
        !cr_receipt_find_put(&p->put, written->key, &put) ||
        !may_be_author(written, &put.account) ||
        !is_value_of(written, put.op.value, put.op.value_bytes))
        return is_cached;
    *out = (struct cr_proven_put){put.account, p->put.leaf.id, commit, .has_value = true,
                                  .value_bytes = put.op.value_bytes};
    if (out->value_bytes > 0) memcpy(out->value, put.op.value, out->value_bytes);
    return true;
}

static bool shows_give(const struct cr_receipt *r, struct cr_state_value key)
{
    struct cr_applied applied;
    for (cr_applied_begin(&applied, &r->tx, r->results.bytes, r->trace); cr_applied_next(&applied);)
        if (applied.op.type == CR_OP_GIVE && is_same(key, applied.op.key, applied.op.key_bytes))
            return true;
    return false;
}

struct version {
    uint64_t commit;
    struct cr_hash transaction;
};

/* The newest version before a commit; with 0, the newest of all. */
static enum cr_err find_version(struct cr_prover *p, const struct cr_claimed_put *written,
                                uint64_t before, struct version *out)
{
    char path[PATH_BYTES];
    struct cr_read read;
    write_path("/v1/history/", written->key, path);
    (void)snprintf(path + strlen(path), 16, "?limit=1");
    if (before > 0) (void)snprintf(path + strlen(path), 32, "&cursor=%" PRIu64, before);
    char *hashes = path + strlen(path);
    if (written->needs_value) (void)snprintf(hashes, 16, "&hashes=1");
    enum cr_found found = cr_read(p->client, CR_GET_FROM(p->node, path), &read);
    if (written->needs_value && cr_older_refuses_parameter(read.status)) {
        *hashes = 0;
        cr_read_free(&read);
        found = cr_read(p->client, CR_GET_FROM(p->node, path), &read);
    }
    enum cr_err err = judge_read(p, found, &read);
    json_t *answer = cr_read_take(&read);
    const json_t *version = json_array_get(json_object_get(answer, "versions"), 0);
    out->commit = cr_client_number(version, "version");
    if (err == CR_OK && !cr_json_read_hex(json_object_get(version, "transaction"),
                                          out->transaction.bytes, CR_HASH_BYTES))
        err = blame(p, CR_ERR_NOT_FOUND, PRUNED);
    json_decref(answer);
    return err;
}

static enum cr_err find_put(struct cr_prover *p, const struct cr_claimed_put *written,
                            struct cr_proven_put *out)
{
    struct version version = {0};
    enum cr_err err = CR_OK;
    if (recall_put(p, written, written->version, out)) return CR_OK;
    if (written->transaction != NULL)
        version = (struct version){written->version, *written->transaction};
    else
        err = find_version(p, written, 0, &version);
    if (err == CR_OK && version.commit > written->version)
        err = find_version(p, written, written->version + 1, &version);
    for (uint32_t gives = 0; err == CR_OK && gives <= GIVES_MAX; gives++) {
        const uint64_t commit = version.commit;
        if (gives == 0 ? commit != written->version : commit >= written->version) break;
        if (gives > 0 && recall_put(p, written, commit, out)) return CR_OK;
        if (!cr_write_cache_knows_give(&p->cache, commit, written->key, &version.transaction)) {
            err = prove_transaction(p, &version.transaction);
            if (err != CR_OK || recall_put(p, written, commit, out)) return err;
            if (p->put.leaf.commit_index != commit || !shows_give(&p->put, written->key)) break;
        }
        err = find_version(p, written, commit, &version);
    }
    if (err != CR_OK) return err;
    return blame(p, CR_ERR_SIGNATURE, "shows no transaction that has put this value");
}

/* Fetches a value for which the cache had no room. */
static enum cr_err fetch_value(struct cr_prover *p, const struct cr_claimed_put *written,
                               struct cr_proven_put *put)
{
    char path[PATH_BYTES];
    struct cr_read read;
    write_path("/v1/state/", written->key, path);
    (void)snprintf(path + strlen(path), 32, "?at=%" PRIu64, written->version);
    const enum cr_err err =
        judge_read(p, cr_read(p->client, CR_GET_FROM(p->node, path), &read), &read);
    put->has_value = cr_json_read_bytes(json_object_get(read.json, "value"), put->value,
                                        sizeof put->value, &put->value_bytes) &&
                     is_value_of(written, put->value, put->value_bytes);
    cr_read_free(&read);
    if (err != CR_OK || put->has_value) return err;
    return blame(p, CR_ERR_SIGNATURE, "sends another value than the transaction has");
}

enum cr_err cr_prove_author(struct cr_prover *p, const struct cr_claimed_put *written,
                            struct cr_proven_put *out)
{
    const enum cr_err err = find_put(p, written, out);
    if (err != CR_OK || out->has_value || !written->needs_value) return err;
    return fetch_value(p, written, out);
}

enum cr_err cr_prove_writer(struct cr_prover *p, const struct cr_hash *account)
{
    CR_ASSERT(p->record.has_record);
    const struct cr_entry_record *record = &p->record.record;
    const struct cr_claimed_put written = {
        p->record.key, cr_sha256(record->value, record->value_bytes), .version = record->version};
    struct cr_proven_put put = {.author = record->owner};
    const bool is_owner = cr_hash_equal(&record->owner, account);
    const enum cr_err err = is_owner ? cr_prove_author(p, &written, &put) : CR_OK;
    if (err != CR_OK || (cr_hash_equal(&put.author, account) && put.commit == record->version))
        return err;
    return cr_client_fail(p->why, CR_ERR_SIGNATURE, "another account has written or given it");
}

/* ---- without proof ---- */

static void visit_page(const json_t *page, cr_listed_each *each, void *context)
{
    const json_t *records = json_object_get(page, "records");
    uint8_t value[CR_STATE_VALUE_BYTES_MAX];
    for (size_t i = 0, count; i < json_array_size(records); i++) {
        const json_t *record = json_array_get(records, i);
        const char *key = cr_json_word(json_object_get(record, "key"));
        if (!cr_json_read_bytes(json_object_get(record, "value"), value, sizeof value, &count))
            continue;
        each(context, &(struct cr_listed){{value, (uint32_t)count},
                                          key != NULL ? key : "",
                                          cr_client_number(record, "version")});
    }
}

/* Whether the page begins with a later key than `last`, which then becomes that key. */
static bool advance_key(const json_t *page, uint8_t last[CR_STATE_KEY_BYTES_MAX])
{
    const json_t *record = json_array_get(json_object_get(page, "records"), 0);
    uint8_t key[CR_STATE_KEY_BYTES_MAX] = {0};
    size_t count;
    if (!cr_json_read_bytes(json_object_get(record, "key"), key, sizeof key, &count) ||
        memcmp(key, last, sizeof key) <= 0)
        return false;
    memcpy(last, key, sizeof key);
    return true;
}

/* Strangers can make a list long, but only a node can make it endless. So pages on which nodes
 * agree have no limit while their keys ascend. */
static enum cr_err list_agreed(struct cr_prover *p, struct cr_pages *pages, cr_listed_each *each,
                               void *context)
{
    uint8_t last[CR_STATE_KEY_BYTES_MAX] = {0};
    pages->question.is_pinned = false;
    pages->question.compares_two = true;
    pages->limit = AGREED_PAGE_ITEMS;
    for (uint32_t doubtful = 0; doubtful < PAGES_MAX;) {
        if (cr_pages_next(pages) != CR_FOUND) return judge_read(p, CR_FAILED, &pages->page);
        const bool is_confirmed =
            cr_pool_count(&p->client->pool) > 1 && pages->page.warning[0] == 0;
        doubtful += !is_confirmed || !advance_key(pages->page.json, last);
        visit_page(pages->page.json, each, context);
        if (pages->is_done) return CR_OK;
    }
    return blame(p, CR_ERR_UNAVAILABLE, "sends a list without end, or no other node confirms it");
}

enum cr_err cr_prover_list(struct cr_prover *p, const char *prefix, const struct cr_hash *owner,
                           cr_listed_each *each, void *context)
{
    char path[PATH_BYTES];
    write_path("/v1/state?prefix=", cr_text_value(prefix), path);
    if (owner != NULL)
        cr_hex_encode(owner->bytes, CR_HASH_BYTES, mempcpy(path + strlen(path), "&owner=", 7));
    struct cr_pages pages = {.client = p->client,
                             .question = *CR_GET_FROM(p->node, path),
                             .list = "records",
                             .limit = 1000};
    enum cr_err err = CR_OK;
    const uint32_t alone = owner != NULL && cr_client_compares(p->client) ? 0 : PAGES_MAX;
    for (uint32_t count = 0; count < alone && err == CR_OK && !pages.is_done; count++) {
        err = judge_read(p, cr_pages_next(&pages), &pages.page);
        if (err == CR_OK) visit_page(pages.page.json, each, context);
    }
    if (err == CR_OK && !pages.is_done) err = list_agreed(p, &pages, each, context);
    cr_read_free(&pages.page);
    return err;
}

struct filling {
    json_t *records;
    size_t first;
    char path[PATH_BYTES];
};

/* The values of a page, by their hashes in hexadecimal. */
static json_t *index_values(const json_t *page)
{
    const json_t *records = json_object_get(page, "records");
    uint8_t bytes[CR_STATE_VALUE_BYTES_MAX];
    char name[2 * CR_HASH_BYTES + 1];
    json_t *values = json_object();
    for (size_t i = 0, count; i < json_array_size(records); i++) {
        json_t *value = json_object_get(json_array_get(records, i), "value");
        if (!cr_json_read_bytes(value, bytes, sizeof bytes, &count)) continue;
        cr_hex_encode(cr_sha256(bytes, count).bytes, CR_HASH_BYTES, name);
        json_object_set(values, name, value);
    }
    return values;
}

static enum cr_err fill_at_node(struct cr_prover *p, void *context)
{
    const struct filling *f = context;
    struct cr_read read;
    const enum cr_err err =
        judge_read(p, cr_read(p->client, CR_GET_FROM(p->node, f->path), &read), &read);
    json_t *values = index_values(read.json);
    cr_read_free(&read);
    for (size_t i = f->first; i < json_array_size(f->records); i++) {
        json_t *record = json_array_get(f->records, i);
        json_t *value = json_object_get(values, cr_client_text(record, "value_sha256"));
        if (value != NULL) json_object_set(record, "value", value);
    }
    json_decref(values);
    if (json_object_get(json_array_get(f->records, f->first), "value")) return CR_OK;
    if (err == CR_ERR_NOT_FOUND)
        return blame(p, CR_ERR_UNAVAILABLE, "has pruned the commit of this list; list again");
    return err != CR_OK ? err : blame(p, CR_ERR_SIGNATURE, "sends another value than the list has");
}

enum cr_err cr_prover_add_values(struct cr_prover *p, json_t *page, size_t first)
{
    struct filling f = {json_object_get(page, "records"), .first = first};
    uint8_t key[CR_STATE_KEY_BYTES_MAX];
    char hex[2 * sizeof key + 1];
    size_t count;
    if (!cr_json_read_bytes(json_object_get(json_array_get(f.records, first), "key"), key,
                            sizeof key, &count))
        return cr_client_fail(p->why, CR_ERR_UNAVAILABLE, "the node lists a record without a key");
    cr_hex_encode(key, count, hex);
    /* All nodes have the same cursors: commit, first key, prefix and owner. */
    (void)snprintf(f.path, sizeof f.path, "/v1/state?limit=%zu&cursor=%" PRIu64 ".%s..",
                   json_array_size(f.records) - first, cr_client_number(page, "commit_index"), hex);
    return cr_prove_with_any(p, fill_at_node, &f);
}

enum cr_err cr_prover_peek(struct cr_prover *p, struct cr_state_value key, json_t **out)
{
    char path[PATH_BYTES];
    struct cr_read read;
    write_path("/v1/state/", key, path);
    const enum cr_found found =
        cr_read(p->client, CR_GET(path, .request.reply_bytes_max = REPLY_BYTES_MAX), &read);
    *out = cr_read_take(&read);
    if (found == CR_FOUND || found == CR_ABSENT) return CR_OK;
    return cr_client_fail(p->why, read.err == CR_ERR_CONFIG ? CR_ERR_UNAVAILABLE : read.err, "%s",
                          read.why);
}
