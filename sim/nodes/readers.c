/* SPDX-License-Identifier: Apache-2.0 */
#include "readers.h"

#include <inttypes.h>
#include <stdio.h>

#include "api/transport.h"

enum { COMMITS_PER_READ = 50 };

struct hex {
    char text[2 * CR_HASH_BYTES + 1];
};

static struct hex hex_of(struct cr_hash hash)
{
    struct hex hex;
    cr_hex_encode(hash.bytes, CR_HASH_BYTES, hex.text);
    return hex;
}

/* ---- comparing ---- */

static const char *text_of(const json_t *json)
{
    return json ? json_dumps(json, JSON_COMPACT | JSON_ENCODE_ANY) : "nothing";
}

static _Noreturn void fail_answer(const struct cr_reply *reply, const json_t *got,
                                  const json_t *right)
{
    cr_world_fail("ANSWER: node%u after commit %" PRIu64
                  ", %s: %u\n  got      %.900s\n  expected %.900s",
                  reply->machine, reply->executed, reply->target, reply->status, text_of(got),
                  text_of(right));
}

/* Takes `right`. False: a member is missing. */
static bool compare_members(const struct cr_reply *reply, const json_t *got, json_t *right)
{
    bool is_whole = true;
    if (!got != !right) fail_answer(reply, got, right);
    for (void *at = json_object_iter(right); at; at = json_object_iter_next(right, at)) {
        const json_t *member = json_object_get(got, json_object_iter_key(at));
        if (member && !json_equal(member, json_object_iter_value(at)))
            fail_answer(reply, got, right);
        is_whole = is_whole && member;
    }
    json_decref(right);
    return is_whole;
}

/* Compares all items with those of `right` from `first` on. */
static bool compare_items(const struct cr_reply *reply, const json_t *items, const json_t *right,
                          size_t first)
{
    bool is_whole = true;
    for (size_t i = 0; i < json_array_size(items); i++)
        is_whole &= compare_members(reply, json_array_get(items, i),
                                    json_incref(json_array_get(right, first + i)));
    return is_whole;
}

static bool says_absent(const struct cr_reply *reply)
{
    return cr_member_is(reply->json, "type", "urn:creto:problem:no-such-key");
}

/* False: the node has refused, in a way that lets the client ask again. */
static bool is_answered(const struct cr_reply *reply)
{
    if (reply->status == CR_HTTP_OK || says_absent(reply)) return true;
    if (reply->status != 0 && !cr_member_is(reply->json, "outcome", "unknown"))
        fail_answer(reply, reply->json, NULL);
    return false;
}

/* ---- transactions and commits ---- */

bool cr_readers_check_outcome(const struct cr_reply *reply, const struct cr_naive_tx *tx)
{
    if (!cr_member_is(reply->json, "outcome", "definite")) return false;
    if (cr_member_is(reply->json, "type", "urn:creto:problem:expired"))
        json_object_set_new(reply->json, "state", json_string("expired"));
    else if (reply->status != CR_HTTP_OK && !cr_member_is(reply->json, "state", "expired"))
        fail_answer(reply, reply->json, cr_naive_outcome(tx));
    json_t *right = cr_naive_outcome(tx);
    if (tx->trace) json_object_set(right, "trace", tx->trace);
    if (cr_member_is(reply->json, "trace", "unavailable")) json_object_del(reply->json, "trace");
    return compare_members(reply, reply->json, right);
}

/* Nodes need not know a transaction that was never executed. */
static bool read_result(struct cr_reply *reply, uint32_t number)
{
    const struct cr_naive_tx *tx = cr_naive_tx(number);
    cr_http_get(reply, "/v1/transactions/%s", hex_of(tx->id).text);
    return cr_readers_check_outcome(reply, tx) || tx->commit == 0;
}

static bool read_contents(struct cr_reply *reply, uint32_t number)
{
    const struct cr_naive_tx *tx = cr_naive_tx(number);
    cr_http_get(reply, "/v1/transactions/%s/contents", hex_of(tx->id).text);
    const bool is_whole = cr_readers_check_outcome(reply, tx);
    if (reply->status != CR_HTTP_OK) return tx->commit == 0;
    return compare_members(reply, json_object_get(reply->json, "transaction"),
                           json_incref(tx->json)) &&
           is_whole;
}

static bool send_again(struct cr_reply *reply, uint32_t number)
{
    const struct cr_naive_tx *tx = cr_naive_tx(number);
    cr_http_submit(reply, tx->json);
    return cr_readers_check_outcome(reply, tx);
}

static bool read_commits(struct cr_reply *reply, uint32_t page)
{
    const uint64_t from = 1 + (uint64_t)page * COMMITS_PER_READ;
    bool is_whole = true;
    cr_http_get(reply, "/v1/commits?from=%" PRIu64 "&limit=%d", from, COMMITS_PER_READ);
    if (!is_answered(reply)) return false;
    const json_t *items = json_object_get(reply->json, "commits");
    for (uint64_t i = 0; i < COMMITS_PER_READ; i++) {
        const json_t *item = json_array_get(items, i);
        if (!item && from + i > reply->executed) break;
        if (!item && from + i == cr_member_number(reply->json, "next")) return false;
        is_whole &= compare_members(reply, item, cr_naive_commit(from + i));
    }
    return is_whole;
}

/* ---- the state ---- */

/* The node may have executed further commits during the request. */
static bool read_balance(struct cr_reply *reply, uint32_t account)
{
    cr_http_get(reply, "/v1/accounts/%s", hex_of(cr_naive_account(account)).text);
    if (reply->executed < cr_naive_created_at(account) || !is_answered(reply)) return false;
    const uint64_t balance = cr_member_number(reply->json, "balance");
    for (uint64_t commit = reply->executed; commit <= cr_naive_newest(); commit++)
        if (cr_naive_state_at(commit)->balances[account] == balance) return true;
    fail_answer(reply, reply->json, NULL);
}

static bool read_record(struct cr_reply *reply, uint32_t key)
{
    cr_http_get(reply, "/v1/state/%s", cr_naive_key(key));
    if (!is_answered(reply)) return false;
    uint64_t commit = cr_max(reply->executed, cr_member_number(reply->json, "version"));
    while (says_absent(reply) && commit < cr_naive_newest() &&
           cr_naive_record_at(key, commit).value)
        commit++;
    return compare_members(reply, says_absent(reply) ? NULL : reply->json,
                           cr_naive_record(key, commit));
}

static bool read_old_record(struct cr_reply *reply, uint32_t key)
{
    const uint64_t commit = cr_draw(cr_naive_newest() + 1);
    cr_http_get(reply, "/v1/state/%s?at=%" PRIu64, cr_naive_key(key), commit);
    return is_answered(reply) && compare_members(reply, says_absent(reply) ? NULL : reply->json,
                                                 cr_naive_record(key, commit));
}

static bool read_ballast(struct cr_reply *reply, uint32_t batch)
{
    return read_record(reply, cr_ballast_key(batch, cr_draw(CR_BALLAST_BATCH)));
}

/* ---- lists ---- */

/* Returns the items of all pages, and leaves the last page in `reply`. NULL: one was refused. */
static json_t *read_pages(struct cr_reply *reply, const char *path, const char *query,
                          const char *member)
{
    const uint32_t limit = 2u << cr_draw(7);
    json_t *items = json_array();
    cr_http_get(reply, "%s?limit=%u%s", path, limit, query);
    const uint64_t executed = reply->executed;
    while (is_answered(reply)) {
        const char *next = json_string_value(json_object_get(reply->json, "next"));
        json_array_extend(items, json_object_get(reply->json, member));
        reply->executed = executed;
        if (!next) return items;
        cr_threads_sleep(cr_draw(2 * CR_MS));
        cr_http_get(reply, "%s?limit=%u&cursor=%s", path, limit, next);
    }
    json_decref(items);
    return NULL;
}

/* The subject CR_NAIVE_ACCOUNTS stands for any owner, and the contracts follow it. */
static bool read_list(struct cr_reply *reply, uint32_t subject)
{
    uint32_t owner = subject < CR_NAIVE_ACCOUNTS ? subject : subject - 1;
    if (subject == CR_NAIVE_ACCOUNTS) owner = CR_NAIVE_ANYBODY;
    static const char *const prefixes[] = {"", "", "a/", "b/1"};
    const char *prefix = prefixes[cr_draw(CR_COUNT_OF(prefixes))];
    char query[100];
    const bool has_ballast = owner == CR_BALLAST_OWNER || owner == CR_NAIVE_ANYBODY;
    if (has_ballast && cr_world.setup.ballast_batches > 0 && prefix[0] == 0) prefix = "b/";
    if (owner == CR_NAIVE_ANYBODY)
        snprintf(query, sizeof query, "&prefix=%s", prefix);
    else
        snprintf(query, sizeof query, "&prefix=%s&owner=%s", prefix,
                 hex_of(cr_naive_account(owner)).text);
    json_t *items = read_pages(reply, "/v1/state", query, "records");
    if (!items) return false;
    const uint64_t commit = cr_max(reply->executed, cr_member_number(reply->json, "commit_index"));
    json_t *right = cr_naive_list(prefix, owner, commit);
    const bool is_whole = compare_items(reply, items, right, 0);
    if (json_array_size(items) != json_array_size(right)) fail_answer(reply, items, right);
    json_decref(items);
    json_decref(right);
    return is_whole;
}

/* Takes two lists with the newest item first, in which the member `commit` is its age. Only items
 * that the node has not executed yet, or that are before its first_commit, may be missing. */
static bool compare_history(const struct cr_reply *reply, json_t *items, json_t *right,
                            const char *commit)
{
    const uint64_t newest =
        cr_max(reply->executed, cr_member_number(json_array_get(items, 0), commit));
    size_t first = 0;
    while (cr_member_number(json_array_get(right, first), commit) > newest)
        first++;
    const bool is_whole = compare_items(reply, items, right, first);
    const json_t *missing = json_array_get(right, first + json_array_size(items));
    if (missing &&
        cr_member_number(missing, commit) >= cr_member_number(reply->json, "first_commit"))
        fail_answer(reply, reply->json, missing);
    json_decref(items);
    json_decref(right);
    return is_whole && !missing;
}

static bool read_versions(struct cr_reply *reply, uint32_t key)
{
    char path[100];
    snprintf(path, sizeof path, "/v1/history/%s", cr_naive_key(key));
    json_t *items = read_pages(reply, path, "", "versions");
    return items && compare_history(reply, items, cr_naive_versions(key), "version");
}

static bool read_account_txs(struct cr_reply *reply, uint32_t account)
{
    char path[100];
    snprintf(path, sizeof path, "/v1/accounts/%s/transactions",
             hex_of(cr_naive_account(account)).text);
    json_t *items = read_pages(reply, path, "", "transactions");
    return items && compare_history(reply, items, cr_naive_account_txs(account), "commit_index");
}

/* ---- the clients ---- */

enum { KINDS = 11 };

struct kind {
    bool (*read)(struct cr_reply *reply, uint32_t subject); /* false: the answer is incomplete */
    uint32_t subjects;
};

static struct kind kind_of(uint32_t number)
{
    const struct kind kinds[KINDS] = {
        {read_commits, (uint32_t)(cr_naive_newest() / COMMITS_PER_READ) + 1},
        {read_result, cr_naive_txs_count()},
        {read_contents, cr_naive_txs_count()},
        {read_balance, cr_naive_accounts_count()},
        {read_record, cr_naive_keys_count()},
        {read_old_record, cr_naive_keys_count()},
        {read_list, cr_naive_accounts_count() + 1},
        {read_versions, cr_naive_keys_count()},
        {read_account_txs, cr_naive_accounts_count()},
        {send_again, cr_naive_txs_count()},
        {read_ballast, cr_world.setup.ballast_batches},
    };
    return kinds[number];
}

/* An audit only reads. */
static struct kind audited_kind_of(uint32_t number)
{
    const struct kind kind = kind_of(number);
    return kind.read == send_again ? (struct kind){0} : kind;
}

void *cr_readers_run(void *unused)
{
    struct cr_reply reply = {0};
    for (;;) {
        cr_threads_sleep(cr_draw(40 * CR_MS));
        const struct kind kind = kind_of(cr_draw(KINDS - (cr_world.setup.ballast_batches == 0)));
        if (kind.subjects == 0) continue;
        reply.machine = cr_draw(CR_MACHINES);
        if (kind.read(&reply, cr_draw(kind.subjects)))
            cr_world.counts.whole_reads++;
        else
            cr_world.counts.partial_reads++;
    }
    return unused;
}

static void read_until_complete(struct cr_reply *reply, const struct kind *kind, uint32_t subject,
                                uint64_t until_us)
{
    while (!kind->read(reply, subject)) {
        if (cr_world.now_us >= until_us) {
            cr_world_fail("LOST: node%u has no complete answer to %s: %u %.900s", reply->machine,
                          reply->target, reply->status, text_of(reply->json));
        }
        cr_threads_sleep(100 * CR_MS);
    }
    cr_world.counts.whole_reads++;
}

void cr_readers_audit(uint32_t machine, uint64_t until_us)
{
    struct cr_reply reply = {.machine = machine};
    for (uint32_t i = 0; i < KINDS; i++) {
        const struct kind kind = audited_kind_of(i);
        for (uint32_t subject = 0; subject < kind.subjects; subject++)
            read_until_complete(&reply, &kind, subject, until_us);
    }
    json_decref(reply.json);
}

static bool may_need_gap(const struct cr_reply *reply, const struct kind *kind, uint32_t subject,
                         struct cr_commit_range gap)
{
    if (gap.last == 0 || kind->read == read_balance) return false;
    if (kind->read == read_record || kind->read == read_ballast)
        return reply->status == CR_HTTP_OK; /* without its time */
    if (kind->read != read_result && kind->read != read_contents) return true;
    return gap.first <= cr_naive_tx(subject)->commit && cr_naive_tx(subject)->commit <= gap.last;
}

bool cr_readers_find_all(struct cr_reply *reply, struct cr_commit_range gap)
{
    for (uint32_t i = 0; i < KINDS; i++) {
        const struct kind kind = audited_kind_of(i);
        for (uint32_t subject = 0; subject < kind.subjects; subject++) {
            if (kind.read(reply, subject))
                cr_world.counts.whole_reads++;
            else if (may_need_gap(reply, &kind, subject, gap))
                cr_world.counts.partial_reads++;
            else
                return false;
        }
    }
    return true;
}
