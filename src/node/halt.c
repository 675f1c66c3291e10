/* SPDX-License-Identifier: Apache-2.0 */
/* halt.c: the safety halt (docs/spec/decisions.md 5.4, docs/guides/incidents.md). The node
 * signs nothing more and writes what it knows of the reason to DATA/halted.json. While that file
 * exists, the node does not start, so an operator has to read it first. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "ledger/epochs/validators.h"
#include "node/halt.h"
#include "store/state/state_on.h"
#include "wire/evidence.h"
#include "wire/features.h"
#include "json/value.h"

enum {
    COMMITS_SHOWN = 8,
    RECORD_BYTES_SHOWN = 64 * 1024, /* the file has only the digest of a larger record */
};

static json_t *hex(const uint8_t *bytes, size_t count)
{
    json_t *json = cr_json_hex(bytes, count);
    return json ? json : json_null();
}

static json_t *hash(const struct cr_hash *digest)
{
    return hex(digest->bytes, sizeof digest->bytes);
}

static json_t *number(uint64_t value)
{
    return json_integer((json_int_t)value);
}

/* The signed head of a vertex above the horizon, as JSON. null: the vertex is gone or cannot be
 * read. */
static json_t *signed_head(struct cr_node *node, const struct cr_hash *digest)
{
    for (uint32_t i = 0; i < node->bodies.fresh_first; i++) {
        const struct cr_body *body = &node->bodies.items[i];
        if (body->references == 0 || !cr_hash_equal(&body->ref.digest, digest)) continue;
        struct cr_net_block *block = cr_body_read(&node->bodies, i);
        if (!block) break;
        json_t *head = hex(cr_block_vertex(block), body->payload_offset - 1);
        cr_net_block_give(block);
        return head;
    }
    return json_null();
}

static json_t *contradictions(struct cr_node *node)
{
    static const char *const about[CR_ATTESTED_COUNT] = {"commit", "effects", "state-root"};
    json_t *list = json_array();
    struct cr_contradiction said;
    for (uint32_t kind = 0; kind < CR_ATTESTED_COUNT; kind++) {
        for (uint32_t author = 0; author < node->view->committee.validators_count; author++) {
            if (!cr_core_contradiction(node->view->core, (enum cr_attested)kind, author, &said))
                continue;
            json_array_append_new(
                list, json_pack("{s:s, s:s, s:o, s:o, s:o, s:o, s:o}", "validator",
                                node->validators[author].name, "about", about[kind], "index",
                                number(said.index), "ours", hash(&said.own), "theirs",
                                hash(&said.claimed), "vertex", hash(&said.vertex.digest), "signed",
                                signed_head(node, &said.vertex.digest)));
        }
    }
    return list;
}

/* Encodes two vertices as evidence. Returns 0 if they do not conflict or cannot be read. */
static size_t encode_evidence(struct cr_node *node, uint32_t a, uint32_t b, uint8_t *out)
{
    struct cr_net_block *first = cr_body_read(&node->bodies, a);
    struct cr_net_block *second = cr_body_read(&node->bodies, b);
    size_t count = 0;
    if (first && second)
        count = cr_evidence_encode(cr_block_vertex(first), cr_block_vertex_bytes(first),
                                   cr_block_vertex(second), cr_block_vertex_bytes(second), out);
    if (first) cr_net_block_give(first);
    if (second) cr_net_block_give(second);
    return count;
}

/* Lists all pairs of vertices above the horizon with the same author and round. */
static json_t *equivocations(struct cr_node *node)
{
    const uint32_t slots = CR_VALIDATORS_MAX * CR_ROUND_WINDOW;
    uint32_t *first = calloc(slots, sizeof *first); /* body + 1, by author and round */
    uint8_t *evidence = malloc(CR_EVIDENCE_BYTES_MAX);
    json_t *list = json_array();
    for (uint32_t i = 0; first && evidence && i < node->bodies.fresh_first; i++) {
        const struct cr_body *body = &node->bodies.items[i];
        if (body->references == 0 || cr_hash_is_zero(&body->ref.digest)) continue;
        const uint32_t slot =
            body->ref.author * CR_ROUND_WINDOW + body->ref.round % CR_ROUND_WINDOW;
        if (first[slot] == 0) {
            first[slot] = i + 1;
            continue;
        }
        const uint32_t other = first[slot] - 1;
        if (node->bodies.items[other].ref.round != body->ref.round) continue;
        const size_t count = encode_evidence(node, i, other, evidence);
        if (count == 0) continue;
        json_array_append_new(
            list, json_pack("{s:s, s:o, s:o}", "validator", node->validators[body->ref.author].name,
                            "round", number(body->ref.round), "evidence", hex(evidence, count)));
    }
    free(first);
    free(evidence);
    return list;
}

static json_t *commits(struct cr_node *node)
{
    json_t *list = json_array();
    struct cr_ledger_head head;
    struct cr_commit_row row;
    if (cr_state_reader_begin(node->reader) != CR_OK) return list;
    const uint64_t last = cr_state_reader_head(node->reader, &head) ? head.index : 0;
    uint64_t index = last > COMMITS_SHOWN ? last - COMMITS_SHOWN + 1 : 1;
    index = cr_max(index, cr_log_floor(node->log).commit + 1);
    for (; index <= last && cr_state_reader_commit(node->reader, index, &row); index++) {
        enum cr_log_kind kind;
        size_t count = 0;
        const bool read = cr_log_read(node->log, &row.position, &kind, node->record_scratch,
                                      RECORD_BYTES_SHOWN, &count) == CR_OK;
        json_array_append_new(
            list, json_pack("{s:o, s:o, s:o, s:i, s:o}", "index", number(index), "digest",
                            hash(&row.digest), "effects_digest", hash(&row.effects_digest),
                            "leader_round", (int)row.leader_round, "record",
                            read ? hex(node->record_scratch, count) : json_null()));
    }
    (void)!cr_state_reader_end(node->reader); /* what could be read helps */
    return list;
}

static json_t *describe(struct cr_node *node, const char *reason)
{
    struct cr_core_stats *stats = malloc(sizeof *stats);
    if (!stats) return NULL;
    cr_core_stats(node->view->core, stats);
    json_t *json = json_pack(
        "{s:s, s:s, s:o, s:o, s:o, s:o, s:o, s:o}", "reason", reason, "validator",
        cr_node_name(node), "genesis_id", hash(&node->genesis->id), "commit_index",
        number(stats->commit_index), "commit_digest", hash(&stats->commit_digest), "contradictions",
        contradictions(node), "equivocations", equivocations(node), "commits", commits(node));
    free(stats);
    return json;
}

static bool write_all(int fd, const char *text)
{
    const size_t count = strlen(text);
    size_t done = 0;
    while (done < count) {
        const ssize_t now = write(fd, text + done, count - done);
        if (now < 0 && errno == EINTR) continue;
        if (now <= 0) return false;
        done += (size_t)now;
    }
    return true;
}

static void path_of(const struct cr_node *node, char path[CR_HALT_PATH_BYTES])
{
    (void)snprintf(path, CR_HALT_PATH_BYTES, "%s/halted.json", node->config->data);
}

static bool save(struct cr_node *node, const char *reason, const char *path)
{
    json_t *json = describe(node, reason);
    char *text = json ? json_dumps(json, JSON_INDENT(1) | JSON_PRESERVE_ORDER) : NULL;
    const int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    /* Without memory or space the file may stay empty; it still prevents a start. */
    const bool saved = fd >= 0 && text && write_all(fd, text) && fsync(fd) == 0;
    if (fd >= 0) close(fd);
    free(text);
    json_decref(json);
    return saved;
}

void cr_node_halt(struct cr_node *node, const char *reason)
{
    char path[CR_HALT_PATH_BYTES];
    atomic_store_explicit(&node->accepting, false, memory_order_release);
    path_of(node, path);
    const bool saved = save(node, reason, path);
    cr_report(CR_LOG_LEVEL_ERROR, "consensus", "halt",
              "reason=\"%s\" evidence=\"%s\" saved=%s text=\"this node signs nothing more but "
              "answers queries; keep the data folder\"",
              reason, path, saved ? "yes" : "no");
}

bool cr_node_was_halted(const struct cr_node *node, char path[CR_HALT_PATH_BYTES])
{
    path_of(node, path);
    return access(path, F_OK) == 0;
}

/* The protocol that a new epoch should have, if the state has another one. 0: they agree. */
static uint32_t protocol_missed(const struct cr_genesis *genesis, struct cr_state_reader *reader,
                                bool *is_state_wrong)
{
    const struct cr_state *state = cr_state_reader_state(reader);
    struct cr_ledger_head head;
    struct cr_entry_committee before, running;
    if (!cr_state_reader_head(reader, &head) || head.epoch.index != head.index ||
        !cr_validators_stakes(genesis, state, head.epoch.number - 1, &before) ||
        !cr_validators_stakes(genesis, state, head.epoch.number, &running))
        return 0;
    const uint32_t due = cr_protocol_next(genesis, state, &before, head.index);
    *is_state_wrong = cr_protocol_has(before.protocol, CR_FEATURE_GOVERNANCE);
    return due == running.protocol ? 0 : due;
}

uint32_t cr_node_halted_before_protocol(const struct cr_node *node, bool *is_state_wrong)
{
    char path[CR_PATH_BYTES_MAX + 32];
    struct cr_state_db *db;
    struct cr_state_reader *reader;
    struct cr_ledger_head head;
    struct cr_store_failure failure;
    bool rebuilt;
    uint32_t protocol = 0;
    (void)snprintf(path, sizeof path, "%s/state", node->config->data);
    const struct cr_state_machine machine = {&cr_files_system, node->config->memory_bytes};
    if (cr_state_db_open_on(machine, path, &node->genesis->id, &db, &head, &rebuilt, &failure) !=
        CR_OK)
        return 0;
    if (cr_state_reader_open(db, &reader) == CR_OK) {
        if (cr_state_reader_begin(reader) == CR_OK) {
            protocol = protocol_missed(node->genesis, reader, is_state_wrong);
            if (cr_state_reader_end(reader) != CR_OK) protocol = 0;
        }
        cr_state_reader_close(reader);
    }
    cr_state_db_close(db);
    return protocol;
}
