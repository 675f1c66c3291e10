/* SPDX-License-Identifier: Apache-2.0 */
/* chains.h: a relayer with mock nodes. Each node serves both the generated source and the home
 * chain, because mock nodes run on the loop of one client. */
#ifndef CR_LINK_TESTING_CHAINS_H
#define CR_LINK_TESTING_CHAINS_H

#include "client/testing/mock_nodes.h"

#include "client/sign.h"
#include "link/relay_internal.h"
#include "link/testing/source.h"

#define ONES         "1111111111111111111111111111111111111111111111111111111111111111"
#define TWOS         "2222222222222222222222222222222222222222222222222222222222222222"
#define LINK         "3333333333333333333333333333333333333333333333333333333333333333"
#define STATUS_QUERY "/v1/contracts/" LINK "/query/status"
#define SEATS_QUERY  "/v1/contracts/" LINK "/query/seats"
#define NOW_MS       (100 * CR_DAY_MS)

enum { EVERY_NODE = NODES, SEATS = 4, QUORUM = 3, ROUTES_MAX = 128 };

static struct cr_link the_link;
static struct cr_relay *relay;
static struct cr_client_key *relay_key;

/* The last route whose path is the beginning of a request counts. */
static struct route {
    char path[160];
    uint32_t node;
    unsigned status;
    json_t *answer; /* an object, or a string with the text; NULL: requests wait */
} routes[ROUTES_MAX];
static uint32_t routes_count;
static char *last_answer;

/* What the home chain has received. */
static struct {
    char calls[200]; /* the functions, with a space after each */
    uint32_t puts, deletes;
    size_t count;
    uint8_t bundle[CR_LINK_BUNDLE_BYTES_MAX]; /* the values of all puts */
} sent;

static uint64_t source_time_ms(void)
{
    return NOW_MS;
}

/* ---- routes ---- */

/* Takes `answer`. The test may change the route and its answer later. */
static inline struct route *serve(const char *path, json_t *answer)
{
    assert_true(routes_count < ROUTES_MAX);
    struct route *route = &routes[routes_count++];
    *route = (struct route){.node = EVERY_NODE, .status = 200, .answer = answer};
    (void)snprintf(route->path, sizeof route->path, "%s", path);
    return route;
}

static inline struct route *refuse(const char *path, unsigned status)
{
    struct route *route = serve(path, json_pack("{s:s}", "type", "urn:creto:problem:mock"));
    route->status = status;
    return route;
}

static inline void drop_last_route(void)
{
    json_decref(routes[--routes_count].answer);
}

static inline void note_transaction(const struct mock *mock)
{
    struct cr_tx tx;
    struct cr_op op;
    assert_int_equal(cr_tx_decode(mock->body + 4, mock->body_bytes - 4, &tx), CR_OK);
    for (size_t position = 0; cr_tx_op_next(&tx, &position, &op);) {
        const size_t end = strlen(sent.calls);
        if (op.type == CR_OP_CALL)
            (void)snprintf(sent.calls + end, sizeof sent.calls - end, "%.*s ", (int)op.key_bytes,
                           op.key);
        sent.deletes += op.type == CR_OP_DELETE;
        if (op.type != CR_OP_PUT) continue;
        memcpy(sent.bundle + sent.count, op.value, op.value_bytes);
        sent.count += op.value_bytes;
        sent.puts++;
    }
}

/* A slow machine makes the client send a transaction to a second node. */
static inline bool is_repeated(const struct mock *mock)
{
    static struct cr_hash seen[256];
    static uint32_t count;
    const struct cr_hash hash = cr_hash_of(mock->body, mock->body_bytes);
    for (uint32_t i = 0; i < count; i++)
        if (cr_hash_equal(&seen[i], &hash)) return true;
    assert_true(count < CR_COUNT_OF(seen));
    seen[count++] = hash;
    return false;
}

/* The route of epoch 9 is not that of epoch 90. */
static inline bool is_on_route(const char *path, const struct route *route)
{
    const size_t count = strlen(route->path);
    return strncmp(path, route->path, count) == 0 && strspn(path + count - 1, "0123456789") < 2;
}

static inline void answer_by_route(struct mock *mock, const char *path)
{
    const struct route *route = &routes[routes_count - 1];
    while (!is_on_route(path, route) || (route->node != EVERY_NODE && &mocks[route->node] != mock))
        route--;
    if (strstr(path, "/v1/transactions?") && !is_repeated(mock)) note_transaction(mock);
    free(last_answer);
    last_answer = json_dumps(route->answer, JSON_COMPACT);
    mock->is_text = json_is_string(route->answer);
    mock->answer = mock->is_text ? json_string_value(route->answer) : last_answer;
    mock->status = route->status;
}

/* Takes `json`, and returns a string with its text. */
static inline json_t *as_text(json_t *json)
{
    char *text = json_dumps(json, JSON_COMPACT);
    json_t *string = json_string(text);
    assert_non_null(string);
    free(text);
    json_decref(json);
    return string;
}

static inline struct route *serve_height(uint64_t commit)
{
    json_t *status = json_loads(
        "{\"ready\":true,\"epoch\":1,\"genesis_id\":\"" ONES "\"" REST_OF_STATUS "}", 0, NULL);
    json_object_set_new(status, "commit_index", cr_json_number(commit));
    return serve("/v1/node/status", status);
}

/* ---- the home chain ---- */

static inline struct route *serve_query(const char *path, json_t *output)
{
    return serve(path, json_pack("{s:s, s:i, s:[], s:i, s:o}", "result", "ok", "fuel_used", 1,
                                 "logs", "commit_index", 9, "output", output));
}

static inline struct route *serve_trial(const char *result)
{
    return serve("/v1/trials", json_pack("{s:s, s:[]}", "result", result, "operations"));
}

static inline void serve_outcome(const char *state, const char *result)
{
    serve("/v1/transactions", json_pack("{s:[{s:i, s:s, s:s, s:i}]}", "results", "position", 0,
                                        "state", state, "result", result, "commit_index", 9));
}

/* Changes one member of the link's status, and reads the link. A NULL `value` removes it. */
static inline enum cr_found change_status(const char *name, json_t *value)
{
    json_t *status = json_deep_copy(the_link.status);
    json_object_del(status, name);
    json_object_set_new(status, name, value);
    serve_query(STATUS_QUERY, as_text(status));
    return cr_link_read(&the_link);
}

static inline void write_mark(const void *bytes, size_t count, uint8_t out[CR_LINK_MARK_BYTES])
{
    memcpy(out, cr_hash_of(bytes, count).bytes, CR_LINK_MARK_BYTES);
}

/* The link holds the present table of the source, and the cosigner keys from this seat on. */
static inline void serve_seats(uint32_t first_cosigner)
{
    struct cr_link_seat seats[SEATS] = {0};
    for (uint32_t seat = 0; seat < SEATS; seat++) {
        const struct cr_genesis_validator *v = &source.validators[seat];
        struct cr_public_key key;
        cr_secret_key_public(source.cosigner[seat], &key);
        cr_store_le(seats[seat].stake, v->stake, 8);
        write_mark(v->name, strlen(v->name), seats[seat].name_mark);
        write_mark(v->consensus_key.bytes, CR_MLDSA65_KEY_BYTES, seats[seat].consensus_mark);
        if (seat >= first_cosigner)
            write_mark(key.bytes, CR_MLDSA44_KEY_BYTES, seats[seat].cosigner_mark);
    }
    serve_query(SEATS_QUERY, cr_json_bytes((const uint8_t *)seats, sizeof seats));
}

/* ---- the source ---- */

static inline json_t *key_json(const struct cr_public_key *key)
{
    return cr_json_hex(key->bytes, cr_alg_key_bytes(key->alg));
}

static inline json_t *vote_json(uint32_t seat, const struct cr_hash *origin)
{
    write_signature(begin_bundle(), source.consensus[seat], CR_EPOCH_CONTEXT, origin,
                    sizeof *origin);
    return json_pack("{s:i, s:o, s:o}", "seat", seat, "signature",
                     cr_json_hex(bundle.bytes, bundle.out.position), "consensus_key",
                     key_json(&source.validators[seat].consensus_key));
}

/* It is also the latest one. The first `signers` seats vote. Returns the answer. */
static inline json_t *serve_epoch(uint64_t number, uint32_t signers)
{
    const struct certificate c = begin_epoch(number, next_summary());
    const struct cr_hash origin = cr_epoch_origin(&source.genesis_id, &c.epoch), zero = {{0}};
    json_t *validators = json_array(), *votes = json_array();
    char path[48];
    for (uint32_t seat = 0; seat < SEATS; seat++) {
        const struct cr_genesis_validator *v = &source.validators[seat];
        json_array_append_new(validators,
                              json_pack("{s:i, s:i, s:s, s:s, s:o, s:o}", "seat", seat, "stake",
                                        (int)v->stake, "name", v->name, "address", v->address,
                                        "consensus_key", key_json(&v->consensus_key),
                                        "transport_key", key_json(&v->transport_key)));
        if (seat < signers) json_array_append_new(votes, vote_json(seat, &origin));
    }
    json_t *json = json_pack("{s:o, s:o, s:i}", "validators", validators, "votes", votes,
                             "protocol", CR_PROTOCOL_2);
    write_summary(begin_bundle(), &c.summary);
    json_object_set_new(json, "summary", cr_json_hex(bundle.bytes, CR_SUMMARY_BYTES));
    json_object_set_new(json, "epoch", cr_json_number(number));
    json_object_set_new(json, "origin", cr_json_id(&origin));
    json_object_set_new(json, "genesis_id", cr_json_id(&source.genesis_id));
    json_object_set_new(json, "commit_index", cr_json_number(c.epoch.index));
    json_object_set_new(json, "commit_digest", cr_json_id(&c.epoch.digest));
    json_object_set_new(json, "effects_digest", cr_json_id(&c.epoch.effects_digest));
    json_object_set_new(json, "validators_hash", cr_json_id(&c.epoch.committee));
    json_object_set_new(json, "settings", cr_json_id(&zero));
    (void)snprintf(path, sizeof path, "/v1/epochs/%llu", (unsigned long long)number);
    serve(path, json_incref(json));
    return serve("/v1/epochs/latest", json)->answer;
}

/* Returns the list of endorsements. */
static inline json_t *serve_cosigners(void)
{
    const struct cr_endorsement *e = (const struct cr_endorsement *)(bundle.bytes + 2);
    const uint64_t era = cr_era_start(FIRST_EPOCH);
    json_t *list = json_array();
    for (uint32_t seat = 0; seat < SEATS; seat++) {
        write_endorsement(seat, era);
        json_array_append_new(
            list, json_pack("{s:i, s:i, s:o, s:o, s:o}", "seat", seat, "era", (int)era, "key",
                            cr_json_hex(e->key, sizeof e->key), "consensus_key",
                            cr_json_hex(e->consensus_key, sizeof e->consensus_key), "signature",
                            cr_json_hex(e->signature, sizeof e->signature)));
    }
    serve("/v1/cosigners", json_pack("{s:o}", "cosigners", list));
    return list;
}

/* `seats` has a digit for each line of the note. */
static inline void serve_note(const struct fact *f, const char *seats)
{
    const struct cr_tree_head head =
        cr_tree_head_of("port", &source.genesis_id, CR_TREE_OF_STATE, &f->summary);
    cr_tree_head_write(begin_bundle(), &head);
    for (; *seats != 0; seats++) {
        const uint32_t seat = (uint32_t)(*seats - '0');
        char name[CR_NOTE_NAME_BYTES];
        cr_cosigner_name("port", source.validators[seat].name, name);
        const struct cr_cosignature line = cosign(name, seat, &f->summary);
        cr_cosignature_write(&bundle.out, &line);
    }
    serve("/v1/tlog/state", json_stringn((const char *)bundle.bytes, bundle.out.position));
}

static inline struct route *serve_proof(const struct fact *f)
{
    json_t *entry = f->entry.count > 0 ? cr_json_hex(f->entry.bytes, f->entry.count) : json_null();
    json_t *proof = json_pack("{s:s, s:o, s:o}", "key", f->key, "entry", entry, "proof",
                              cr_json_hex(f->proof.bytes, f->proof.count));
    write_summary(begin_bundle(), &f->summary);
    return serve("/v1/proofs",
                 json_pack("{s:s, s:i, s:s, s:o, s:[o]}", "genesis_id", ONES, "commit_index",
                           (int)f->summary.index, "effects_digest", ONES, "summary",
                           cr_json_hex(bundle.bytes, CR_SUMMARY_BYTES), "proofs", proof));
}

/* Serves all that an import of this key needs. A NULL `value` is an absence. */
static inline struct fact *serve_record(const char *key, const char *value)
{
    struct fact *f = prove(key, value);
    serve_cosigners();
    serve_note(f, "0123");
    serve_proof(f);
    return f;
}

/* ---- the relayer ---- */

/* The link is open at FIRST_EPOCH, which has just begun. Transactions succeed. */
static inline void start_relay(uint32_t nodes)
{
    struct cr_secret_key *secret = NULL;
    start(false, CR_TRANSPORT_TCP);
    for (uint32_t node = 0; node < nodes; node++)
        add((uint8_t)node, NULL)->prepare = answer_by_route;
    memset(&pool->credentials.genesis_id, 0x11, CR_HASH_BYTES); /* ONES */
    make_source(SEATS, SEATS);
    source.genesis_id = pool->credentials.genesis_id;
    memset(&sent, 0, sizeof sent);
    refuse("/", 404);
    serve_height(source.commit);
    serve_trial("ok");
    serve_outcome("final", "ok");
    serve_seats(0);

    const json_t *epoch = serve_epoch(FIRST_EPOCH, 0);
    json_t *status =
        json_pack("{s:s, s:i, s:s, s:s, s:s, s:[s], s:o, s:o, s:o}", "state", "open", "generation",
                  1, "chain", "port", "prefix", "cargo/", "admin", ONES, "watchers", TWOS,
                  "period_ms", cr_json_number(PERIOD_MS), "time_ms", cr_json_number(NOW_MS),
                  "expires_ms", cr_json_number(NOW_MS + PERIOD_MS));
    static const char *const held[] = {"genesis_id", "epoch", "origin", "validators_hash"};
    for (size_t i = 0; i < CR_COUNT_OF(held); i++)
        json_object_set(status, held[i], json_object_get(epoch, held[i]));
    serve_query(STATUS_QUERY, as_text(status));
    the_link = (struct cr_link){.home = client, .id = LINK};
    assert_int_equal(cr_link_read(&the_link), CR_FOUND);

    make_key(&secret, CR_ALG_MLDSA44);
    relay_key = cr_client_key_of(secret);
    relay = cr_relay_open(&(struct cr_relay_config){.link = &the_link,
                                                    .source = client,
                                                    .key = relay_key,
                                                    .account = TWOS,
                                                    .scratch = "link/"});
}

static inline int stop_relay(void **state)
{
    (void)state;
    cr_relay_close(relay);
    cr_client_key_free(relay_key);
    json_decref(the_link.status);
    stop();
    while (routes_count > 0)
        drop_last_route();
    return 0;
}

#endif
