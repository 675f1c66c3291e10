/* SPDX-License-Identifier: Apache-2.0 */
/* fuzz_seeds FOLDER: writes the seeds of all binary formats to FOLDER/<target>/. Run by hand when a
 * format changes: build/release/bin/fuzz_seeds tests/fuzz/corpus. They are small, for they are
 * committed: ML-DSA-44, signatures of zeros. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "consensus/schedule.h"
#include "core/event.h"
#include "core/testing/range_sample.h"
#include "crypto/hash.h"
#include "seeds.h"
#include "state_sample.h"
#include "store/history/piece.h"
#include "store/keys/guard_internal.h"
#include "store/log/record.h"
#include "store/state/state_internal.h"
#include "wire/bar_message.h"
#include "wire/evidence.h"
#include "wire/profile.h"
#include "wire/testing/sample.h"

enum { TX_BYTES_MAX = 32 * 1024 };

static const uint8_t signature[CR_MLDSA44_SIG_BYTES];
static uint8_t bytes[64 * 1024];
static const char *root;

void cr_seeds_write(const char *target, const char *name, const uint8_t *content, size_t count)
{
    char path[4096];
    (void)snprintf(path, sizeof path, "%s/%s", root, target);
    if (mkdir(path, 0777) != 0 && errno != EEXIST) exit(EXIT_FAILURE);
    (void)snprintf(path, sizeof path, "%s/%s/%s", root, target, name);
    FILE *file = fopen(path, "wb");
    if (!file || fwrite(content, 1, count, file) != count || fclose(file) != 0) {
        perror(path);
        exit(EXIT_FAILURE);
    }
}

static void put(const char *target, const char *name, size_t count)
{
    cr_seeds_write(target, name, bytes, count);
}

static void put_vertices(struct cr_prng *prng)
{
    static struct cr_header header;
    cr_sample_header(prng, 1, &header);
    put("vertex_fuzz", "one",
        cr_vertex_encode_head(&header, CR_ALG_MLDSA44, signature, sizeof signature, bytes,
                              sizeof bytes));
    cr_sample_header(prng, 13, &header);
    header.payload_count = 1;
    header.payload_bytes = 3;
    const size_t count = cr_vertex_encode_head(&header, CR_ALG_MLDSA44, signature, sizeof signature,
                                               bytes, sizeof bytes);
    memcpy(bytes + count, "abc", 3);
    put("vertex_fuzz", "thirteen", count + 3);
}

/* Returns the count of bytes at `out`. */
static size_t make_tx(struct cr_prng *prng, enum cr_op_type first, uint32_t ops, uint8_t *out)
{
    struct cr_tx_builder builder;
    const struct cr_tx fields = {.account = cr_sample_hash(prng), .valid_until_commit = 1000};
    cr_tx_begin(&builder, out, TX_BYTES_MAX, &fields);
    for (uint32_t i = 0; i < ops; i++) {
        struct cr_op op;
        uint8_t space[CR_SAMPLE_SPACE_BYTES];
        cr_sample_op(prng, (enum cr_op_type)((uint32_t)first + i), space, &op);
        op.register_key.alg = op.type == CR_OP_REGISTER ? CR_ALG_MLDSA44 : (enum cr_alg)0;
        op.key_bytes = op.key_bytes % 20 + (op.key_bytes > 0 ? 1 : 0);
        if (op.type != CR_OP_VALIDATOR && op.value_bytes > 0)
            op.value_bytes = 1 + op.value_bytes % 20;
        cr_tx_add(&builder, &op);
    }
    struct cr_hash id;
    if (cr_tx_end(&builder, &id) != CR_OK) exit(EXIT_FAILURE);
    return cr_tx_sign_with(&builder, CR_ALG_MLDSA44, signature, sizeof signature);
}

static void put_txs(struct cr_prng *prng)
{
    put("tx_fuzz", "register", make_tx(prng, CR_OP_REGISTER, 1, bytes));
    put("tx_fuzz", "others", make_tx(prng, CR_OP_TRANSFER, 3, bytes));
    const size_t tx = make_tx(prng, CR_OP_PUT, 2, bytes + 6);
    cr_store_le(bytes, 1, 2);
    cr_store_le(bytes + 2, tx, 4);
    put("payload_fuzz", "one", 6 + tx);
    memset(bytes, 0, 2);
    put("payload_fuzz", "none", 2);
}

static void put_commits(struct cr_prng *prng)
{
    struct cr_ref refs[8];
    struct cr_commit commit = cr_sample_commit(prng, 1, 1, refs);
    put("commit_fuzz", "small", cr_commit_encode(&commit, bytes, sizeof bytes));
    commit = cr_sample_commit(prng, 2, 5, refs);
    put("commit_fuzz", "larger", cr_commit_encode(&commit, bytes, sizeof bytes));
}

static void put_message(const char *name, const struct cr_message *message)
{
    put("message_fuzz", name, cr_message_encode(message, bytes, sizeof bytes));
}

static void put_messages(struct cr_prng *prng)
{
    struct cr_message message = {.type = CR_MESSAGE_VERTEX};
    message.vertex = (const uint8_t *)"v";
    message.vertex_bytes = 1;
    put_message("vertex", &message);
    message.type = CR_MESSAGE_STATUS;
    message.status = (struct cr_status){8, 7, 6, 5, 4, {{3}}, 2};
    put_message("status", &message);
    message.type = CR_MESSAGE_FETCH;
    message.refs_count = 2;
    message.refs[0] = cr_sample_ref(prng);
    message.refs[1] = cr_sample_ref(prng);
    put_message("fetch", &message);
    message.type = CR_MESSAGE_HAVE;
    put_message("have", &message);
    message.type = CR_MESSAGE_SYNC;
    message.from_commit = 10;
    message.to_commit = 20;
    put_message("sync", &message);
    message.type = CR_MESSAGE_RANGE;
    message.range = (const uint8_t *)"\1\0\0\0a\2\0\0\0bc";
    message.range_bytes = 11;
    message.range_count = 2;
    message.records = (const uint8_t *)"\3\0\0\0rec";
    message.records_bytes = 7;
    message.records_count = 1;
    put_message("range", &message);
    message.to_commit = 9;
    message.range_bytes = message.range_count = 0;
    message.records_bytes = message.records_count = 0;
    put_message("refusal", &message);
    message = (struct cr_message){.type = CR_MESSAGE_PROBE, .probe = {9, 1, 40}};
    put_message("probe", &message);
    message =
        (struct cr_message){.type = CR_MESSAGE_PROBE_REPLY, .probe_reply = {9, 1, 41, 39, true}};
    put_message("probe_reply", &message);
}

static void put_evidence(struct cr_prng *prng)
{
    static uint8_t copies[2 * CR_HEADER_BYTES_MAX];
    size_t first;
    const size_t both = cr_sample_copies(prng, 4, copies, &first);
    put("evidence_fuzz", "copies",
        cr_evidence_encode(copies, first, copies + first, both - first, bytes));
    put("tx_fuzz", "evidence", make_tx(prng, CR_OP_EVIDENCE, 1, bytes));
}

static size_t add_bar_frame(size_t at, uint8_t peer, const struct cr_bar_message *message)
{
    const size_t count = cr_bar_message_encode(message, bytes + at + 3);
    bytes[at] = peer;
    cr_store_le(bytes + at + 1, count, 2);
    return at + 3 + count;
}

/* Frames as bar_fuzz.c reads them, about author 3. */
static void put_bars(void)
{
    uint8_t list[CR_BAR_LIST_BYTES_MAX] = {0}, votes[4 * CR_BAR_VOTE_BYTES];
    cr_bar_list_append(list, 5, &(struct cr_hash){{5}});
    cr_bar_list_append(list, 7, &(struct cr_hash){{7}});
    for (enum cr_bar_step step = CR_BAR_ECHO; step <= CR_BAR_READY; step++) {
        cr_bar_vote_store(votes, step, &(struct cr_bar_vote){step, 1, 0, cr_bar_list_hash(list)});
        cr_bar_vote_store(votes, 2 + step, &(struct cr_bar_vote){step, 3, 9, {{9}}});
    }
    const struct cr_bar_message voted = {CR_BAR_VOTES, 0, 3, 0, votes, sizeof votes};
    size_t at = add_bar_frame(
        0, 1, &(struct cr_bar_message){CR_BAR_LIST, 0, 3, 1, list, cr_bar_list_bytes(list)});
    for (uint8_t peer = 1; peer <= 3; peer++)
        at = add_bar_frame(at, peer, &voted);
    put("bar_fuzz", "broadcasts", at);
    put("bar_fuzz", "proof",
        add_bar_frame(0, 1, &(struct cr_bar_message){CR_BAR_PROOF, 0, 3, 0, list, 40}));
}

/* The PRNG picks validator-add or validator-stake; three seeds cover both. */
static void put_validators(struct cr_prng *prng)
{
    static const char *const names[] = {"validator-a", "validator-b", "validator-c"};
    for (uint32_t i = 0; i < CR_COUNT_OF(names); i++)
        put("tx_fuzz", names[i], make_tx(prng, CR_OP_VALIDATOR, 1, bytes));
}

static void put_ranges(struct cr_prng *prng)
{
    static struct cr_sample_range range;
    cr_sample_range(&range, prng, 7, 2);
    put("range_fuzz", "two", cr_message_encode(&range.message, bytes, sizeof bytes));
    cr_sample_range(&range, prng, 7, 1);
    range.commits[0].closing = true;
    cr_sample_chain(&range, 1);
    range.message.to_commit = 6;
    range.message.skip = 1;
    range.message.range_count = 1;
    range.message.range_bytes = 4 + (uint32_t)cr_load_le(range.vertices, 4);
    range.message.range = range.vertices;
    put("range_fuzz", "part", cr_message_encode(&range.message, bytes, sizeof bytes));
}

static void put_event(const char *name, const struct cr_event *event)
{
    put("event_fuzz", name, cr_event_encode(event, bytes, sizeof bytes));
}

static void put_events(struct cr_prng *prng)
{
    static struct cr_header header;
    const struct cr_core_head head = {.commit_index = 9, .leader_round = 20, .gc_round = 7};
    const struct cr_ref refs[2] = {cr_sample_ref(prng), cr_sample_ref(prng)};
    cr_sample_header(prng, 4, &header);
    struct cr_event event = {.kind = CR_EVENT_RESTORE_HEAD, .now_us = 1, .head = &head};
    put_event("restore_head", &event);
    event = (struct cr_event){.kind = CR_EVENT_RESTORE_VERTEX,
                              .vertex = {.header = &header, .body = 3},
                              .committed = true};
    put_event("restore_vertex", &event);
    event = (struct cr_event){.kind = CR_EVENT_FETCH, .peer = 2, .refs = refs, .refs_count = 2};
    put_event("fetch", &event);
    event = (struct cr_event){.kind = CR_EVENT_PEER, .peer = 1, .up = true};
    put_event("peer", &event);
    event =
        (struct cr_event){.kind = CR_EVENT_STATUS, .peer = 1, .status = {1, 7, 6, 5, 4, {{3}}, 2}};
    put_event("status", &event);
    event = (struct cr_event){.kind = CR_EVENT_START,
                              .signed_round = 4,
                              .memory = CR_MEMORY_LOST,
                              .nonce = 9,
                              .listen_us = 10};
    put_event("start", &event);
    event = (struct cr_event){.kind = CR_EVENT_PROBE, .peer = 1, .probe = {9, 1, 40}};
    put_event("probe", &event);
    event = (struct cr_event){
        .kind = CR_EVENT_PROBE_REPLY, .peer = 1, .probe_reply = {9, 1, 41, 39, false}};
    put_event("probe_reply", &event);
    event = (struct cr_event){.kind = CR_EVENT_EXECUTED, .executed = {.index = 5}};
    put_event("executed", &event);
    const struct cr_claim claim = {.from = 3, .count = 2, .epoch = 1};
    event = (struct cr_event){.kind = CR_EVENT_RANGE,
                              .peer = 1,
                              .range = {.from_commit = 3, .to_commit = 4, .claim = &claim}};
    put_event("range", &event);
    event = (struct cr_event){.kind = CR_EVENT_GIVEN, .range = {.lane = 1}};
    put_event("given", &event);
    event = (struct cr_event){.kind = CR_EVENT_REFUTED};
    put_event("refuted", &event);
    event = (struct cr_event){.kind = CR_EVENT_PEER_STATE,
                              .health = {true, false, true, 200000, true, false, true, false}};
    put_event("peer_state", &event);
}

/* ---- certificates of epochs ---- */

static size_t put_text(size_t at, const char *text)
{
    memcpy(bytes + at, text, strlen(text));
    return at + strlen(text);
}

static size_t put_zeros(size_t at, const char *name, size_t count)
{
    at = put_text(at, ",\"");
    at = put_text(put_text(at, name), "\":\"");
    memset(bytes + at, '0', 2 * count);
    return put_text(at + 2 * count, "\"");
}

/* Two seats, of which the genesis knows one, and one vote. */
static void put_epoch_json(void)
{
    size_t at = put_text(0, "{\"epoch\":2,\"commit_index\":9");
    at = put_zeros(at, "commit_digest", CR_HASH_BYTES);
    at = put_zeros(at, "effects_digest", CR_HASH_BYTES);
    at = put_zeros(at, "validators_hash", CR_HASH_BYTES);
    at = put_text(at, ",\"validators\":[{\"seat\":0,\"stake\":1},{\"seat\":1,\"stake\":1,"
                      "\"name\":\"b\",\"address\":\"b:1\"");
    at = put_zeros(at, "consensus_key", CR_MLDSA65_KEY_BYTES);
    at = put_zeros(at, "transport_key", CR_MLDSA65_KEY_BYTES);
    at = put_text(at, "}],\"votes\":[{\"seat\":0");
    at = put_zeros(at, "signature", CR_MLDSA65_SIG_BYTES);
    put("epoch_json_fuzz", "one.json", put_text(at, "}]}\n"));
}

/* Writes a certificate as a message, by itself, and in an epochs file. */
static void put_epochs(struct cr_prng *prng)
{
    static uint8_t votes[2 * CR_EPOCH_VOTE_BYTES];
    struct cr_message message = {.type = CR_MESSAGE_EPOCH_CERT,
                                 .epoch_cert = {.epoch = {.number = 5,
                                                          .index = 77,
                                                          .digest = cr_sample_hash(prng),
                                                          .effects_digest = cr_sample_hash(prng),
                                                          .committee = cr_sample_hash(prng)},
                                                .votes_count = 2,
                                                .votes = votes}};
    cr_store_le(votes + CR_EPOCH_VOTE_BYTES, 3, 2);
    put_message("epoch_cert", &message);
    const size_t count = cr_epoch_cert_bytes(&message.epoch_cert);
    memmove(bytes, bytes + 1, count);
    put("epoch_cert_fuzz", "two", count);
    memmove(bytes + 16, bytes, count); /* each check covers what lies around it */
    memcpy(bytes, "CEC1", 4);
    cr_store_le(bytes + 4, count, 4);
    cr_store_le(bytes + 8, 5, 8);
    const struct cr_hash check = cr_hash_of(bytes, 16 + count);
    memmove(bytes + 32, bytes + 16, count);
    memcpy(bytes + 16, check.bytes, 8);
    const struct cr_hash head = cr_hash_of(bytes, 24);
    memcpy(bytes + 24, head.bytes, 8);
    put("epochs_fuzz", "one", 32 + count);
    message.type = CR_MESSAGE_EPOCH_VOTE;
    message.epoch_cert.votes_count = 1;
    put_message("epoch_vote", &message);
    struct cr_epoch_cert other = message.epoch_cert;
    other.epoch.effects_digest.bytes[0]++;
    put("epoch_evidence_fuzz", "two", cr_epoch_evidence_encode(&message.epoch_cert, &other, bytes));
    put_epoch_json();
}

/* ---- what a node keeps on its disk ---- */

/* The example of docs/spec/log.md: segment 0 with one record. */
static void put_segment(void)
{
    const struct cr_hash genesis_id = {{1, 2, 3}};
    const struct cr_hasher hasher = cr_record_hasher(&genesis_id);
    const struct cr_segment_header segment = {.version = CR_LOG_VERSION_UNSALTED,
                                              .genesis_id = genesis_id,
                                              .first_sequence = 1,
                                              .segment_bytes = CR_LOG_SEGMENT_BYTES};
    const struct cr_record_header record = {.sequence = 1, .bytes = 3, .kind = CR_LOG_COMMIT};
    uint8_t *at = bytes + CR_SEGMENT_HEADER_BYTES;
    cr_segment_header_encode(&segment, bytes);
    cr_record_encode(&hasher, &record, (const uint8_t *)"abc", NULL, 0, at);
    memcpy(at + CR_RECORD_HEADER_BYTES, "abc", 3);
    put("log_fuzz", "record", CR_SEGMENT_HEADER_BYTES + CR_RECORD_HEADER_BYTES + 3);
}

/* A guard file after two writes, with the owner that guard_fuzz.c uses. */
static void put_guard(void)
{
    const struct cr_hash owner = {{1}};
    memset(bytes, 0, (size_t)CR_GUARD_SLOTS * CR_GUARD_SLOT_BYTES);
    for (uint32_t i = 0; i < CR_GUARD_SLOTS; i++) {
        uint8_t *slot = bytes + (size_t)i * CR_GUARD_SLOT_BYTES;
        struct cr_writer writer = cr_writer_of(slot, CR_GUARD_SLOT_BYTES);
        cr_write_bytes(&writer, "CRETOGRD", 8);
        cr_write_le(&writer, CR_GUARD_VERSION, 4);
        cr_write_le(&writer, 7 + i, 4); /* round */
        cr_write_le(&writer, 2 + i, 8); /* counter */
        cr_write_le(&writer, 1, 8);     /* epoch */
        cr_write_le(&writer, 40 + i, 8);
        cr_write_le(&writer, 3, 8); /* another file */
        cr_write_hash(&writer, &owner);
        cr_write_hash(&writer, &owner);
        const struct cr_hash check = cr_hash_of(slot, CR_GUARD_CHECKSUM_AT);
        cr_write_hash(&writer, &check);
    }
    put("guard_fuzz", "two", (size_t)CR_GUARD_SLOTS * CR_GUARD_SLOT_BYTES);
}

static void put_vote(void)
{
    struct cr_writer writer = cr_writer_of(bytes, sizeof bytes);
    const struct cr_hash origin = {{5}};
    cr_write_bytes(&writer, "CRETOEPV", 8);
    cr_write_le(&writer, 9, 8);
    cr_write_hash(&writer, &origin);
    const struct cr_hash check = cr_hash_of(bytes, writer.position);
    cr_write_bytes(&writer, check.bytes, 8);
    put("epoch_vote_fuzz", "nine", writer.position);
}

static void put_state(struct cr_prng *prng)
{
    static const uint8_t results[2] = {0, 1};
    struct cr_ledger_head head = {.index = 9, .commit_digest = cr_sample_hash(prng)};
    const struct cr_commit_row commit = {.index = 9, .digest = cr_sample_hash(prng)};
    const struct cr_log_position position = {.sequence = 8, .segment = 1, .offset = 80};
    const struct cr_ledger_tx_result tx = {.commit_index = 9, .ops_count = 2, .ops = results};
    put("state_fuzz", "head", cr_row_encode_head(&head, bytes));
    head.results = cr_sample_hash(prng);
    head.log = (struct cr_tlog){.size = 5, .roots = {cr_sample_hash(prng), cr_sample_hash(prng)}};
    put("state_fuzz", "head-2", cr_row_encode_head(&head, bytes));
    cr_row_encode_commit(&commit, bytes);
    put("state_fuzz", "commit", CR_COMMIT_ROW_BYTES);
    cr_row_encode_vertex(9, &position, bytes);
    put("state_fuzz", "vertex", CR_VERTEX_ROW_BYTES);
    put("state_fuzz", "tx", cr_row_encode_tx(&tx, bytes));
}

/* Reads a file of the state into `bytes`, and deletes it. */
static size_t take_file(const char *folder, const char *name)
{
    char path[128];
    (void)snprintf(path, sizeof path, "%s/%s", folder, name); /* fits */
    FILE *file = fopen(path, "rb");
    const size_t count = file ? fread(bytes, 1, sizeof bytes, file) : 0;
    if (count == 0 || fclose(file) != 0 || unlink(path) != 0) exit(EXIT_FAILURE);
    return count;
}

/* The seeds index-1 and index-3 are from programs that wrote those versions. */
static void put_state_files(void)
{
    char folder[] = "/tmp/creto-seeds.XXXXXX", history[sizeof folder + 8];
    if (!mkdtemp(folder)) exit(EXIT_FAILURE);
    write_sample_state(&cr_files_system, folder);
    put("state_open_fuzz", "pages", take_file(folder, "00000001.pages"));
    size_t count = take_file(folder, "00000001.dat");
    put("state_open_fuzz", "entries", count);
    count -= CR_BATCH_FILE_HEADER_BYTES;
    memmove(bytes, bytes + CR_BATCH_FILE_HEADER_BYTES, count);
    put("state_fuzz", "batch", count);
    put("state_open_fuzz", "index", take_file(folder, "0000000000000009.tree"));
    (void)snprintf(history, sizeof history, "%s/history", folder); /* fits */
    count = take_file(history, "00000001-00000001.run");
    put("state_open_fuzz", "run", count);
    put("state_fuzz", "run", count);
    (void)take_file(folder, "secret");
    if (rmdir(history) != 0 || rmdir(folder) != 0) exit(EXIT_FAILURE);
}

/* The schedule of four validators that have committed nothing; the rest of the state is zero. */
static void put_schedule(const char *name, uint32_t protocol)
{
    static _Alignas(64) uint8_t memory[256 * 1024];
    static const uint64_t stake[4] = {1, 1, 1, 1};
    static const struct cr_hash genesis_id;
    struct cr_schedule_state state;
    struct cr_committee committee;
    struct cr_schedule schedule;
    struct cr_score score;
    struct cr_arena arena;
    cr_arena_init(&arena, memory, sizeof memory);
    if (cr_committee_init(&committee, &genesis_id, 1, stake, 4) != CR_OK) exit(EXIT_FAILURE);
    committee.protocol = protocol;
    cr_schedule_init(&schedule, &committee);
    cr_score_init(&score, &arena, &committee, 100, 128);
    cr_schedule_save(&schedule, &score, &state);
    memcpy(bytes, state.bytes, 256);
    put("schedule_fuzz", name, 256);
}

static void put_profile(void)
{
    static const uint8_t keys[2][CR_MLDSA65_KEY_BYTES] = {{1}, {2}};
    struct cr_profile profile = {.name = "bank-a",
                                 .address = "a.example:7000",
                                 .consensus_key = keys[0],
                                 .transport_key = keys[1]};
    put("profile_fuzz", "bank", cr_profile_encode(&profile, bytes));
    profile.is_long = true;
    put("profile_fuzz", "long", cr_profile_encode(&profile, bytes));
}

/* A valid signature, and variants that change a bit of z, a hint, the hint count or the length. */
static void put_signatures(void)
{
    static const struct {
        const char *name;
        uint8_t head[5];
    } seeds[] = {{"valid", {1, 0, 0, 0, 0}},
                 {"z", {0, 200, 4, 0, 1}},
                 {"hint", {1, 180, 12, 0, 3}},
                 {"hints", {5, 0x12, 0x12, 0, 0x80}},
                 {"short", {2, 0, 0, 3, 0}}};
    for (uint32_t i = 0; i < CR_COUNT_OF(seeds); i++) {
        memcpy(bytes, seeds[i].head, sizeof seeds[i].head);
        put("mldsa_fuzz", seeds[i].name, sizeof seeds[i].head);
    }
}

/* One key that exists, one whose place has another entry, and one whose place is empty. */
static void put_state_proofs(void)
{
    static const char *const names[] = {"present", "other", "empty"};
    for (uint32_t i = 0; i < CR_COUNT_OF(names); i++) {
        memset(bytes, 0, 200);
        bytes[0] = (uint8_t)(12 * i);
        put("state_proof_fuzz", names[i], 200);
    }
}

/* Two commits with one transaction, as a provider's answer and as a piece. */
static void put_history(struct cr_history_item item, const char *answer, const char *stored)
{
    char path[] = "/tmp/creto-seeds.XXXXXX", name[CR_PIECE_NAME_BYTES];
    struct cr_store_failure failure;
    struct cr_summaries chain;
    CR_ASSERT(mkdtemp(path) != NULL);
    const struct cr_piece_folder folder = {
        .io = &cr_files_system, .fd = open(path, O_RDONLY), .path = path};
    cr_summaries_begin(&chain, &(struct cr_ledger_head){0});
    struct cr_piece_writer *piece = cr_piece_create(&folder, "new", &chain);
    cr_piece_add(piece, &item);
    cr_piece_add(piece,
                 &(struct cr_history_item){.commit = 1, .state_root = {{1}}, .txs_count = 2});
    cr_piece_add(piece, &(struct cr_history_item){.commit = 2, .effects = {{1}}});
    cr_store_le(bytes, (uint64_t)piece->block.out.position << 32, 8);
    memcpy(bytes + 8, piece->block.out.bytes, piece->block.out.position);
    put("history_fuzz", answer, 8 + piece->block.out.position);
    CR_ASSERT(cr_piece_finish(piece, &failure) == CR_OK);
    cr_piece_writer_free(piece);
    cr_piece_name((struct cr_commit_range){1, 2}, name);
    put("history_fuzz", stored, take_file(path, name));
    CR_ASSERT(close(folder.fd) == 0 && rmdir(path) == 0);
}

static void put_histories(void)
{
    static const uint8_t results[2];
    const struct cr_ledger_tx_result call = cr_seeds_contract_result();
    struct cr_prng prng = cr_prng_stream(1, 7, 2);
    struct cr_history_item item = {.commit = 1, .timestamp_ms = 5, .is_tx = true, .ops = results};
    CR_ASSERT(cr_tx_decode(bytes, make_tx(&prng, CR_OP_PUT, 2, bytes), &item.tx) == CR_OK);
    put_history(item, "answer", "piece");
    item.tx = *call.tx;
    item.ops = call.ops;
    item.trace = call.trace;
    put_history(item, "answer-with-trace", "piece-with-trace");
}

int main(int argc, char **argv)
{
    if (argc != 2) return EXIT_FAILURE;
    root = argv[1];
    struct cr_prng prng = cr_prng_stream(1, 7, 1);
    put_vertices(&prng);
    put_txs(&prng);
    put_commits(&prng);
    put_messages(&prng);
    put_evidence(&prng);
    put_bars();
    put_events(&prng);
    put_ranges(&prng);
    put_validators(&prng);
    put_epochs(&prng);
    put_signatures();
    put_segment();
    put_guard();
    put_vote();
    put_state(&prng);
    put_state_files();
    put_schedule("fresh", CR_PROTOCOL_1);
    put_schedule("draft", CR_PROTOCOL_DRAFT);
    put_schedule("counts", CR_PROTOCOL_2);
    put_profile();
    put_state_proofs();
    put_histories();
    cr_seeds_write_contracts();
    cr_seeds_write_operations();
    cr_seeds_write_trees();
    return EXIT_SUCCESS;
}
