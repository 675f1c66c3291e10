/* SPDX-License-Identifier: Apache-2.0 */
#include "audit/forensics.h"

#include <stdlib.h>
#include <string.h>

#include "verify/verify.h"
#include "wire/commit_record.h"
#include "wire/draft.h"
#include "wire/payload.h"
#include "wire/tx.h"

enum {
    PAIRS_OF_ONE = 32, /* pairs checked per author: some may have invalid signatures */
    PAIRS_MAX = PAIRS_OF_ONE * CR_VALIDATORS_MAX,
    VOTE_ROUND = 0, /* marks a vote on an epoch: no vertex has this round */
    LONE_VOTE_BYTES = CR_EPOCH_CERT_HEAD_BYTES + CR_EPOCH_VOTE_BYTES,
};

/* The first vertex that an author has signed for a round, or its first vote on an epoch. */
struct slot {
    uint64_t epoch;
    uint32_t round;
    uint32_t author;       /* seat + 1; 0: the slot is free */
    struct cr_hash digest; /* of the vertex; of a vote: the origin */
    uint32_t pair;         /* index + 1 of the conflicting pair; 0: no conflict */
};

struct pair {
    struct cr_hash digests[2];
    uint8_t *heads[2]; /* encoded vertices, or certificates of one vote, from the second pass */
    size_t bytes[2];
    bool of_votes;
};

struct known_commit {
    struct cr_hash digest; /* zero: not in the log */
    uint64_t epoch;
};

struct commits {
    struct known_commit *list; /* by index, from `first` on */
    uint64_t first, count, count_max;
};

struct search {
    const struct cr_roster *roster;
    struct cr_finding *finding;
    struct slot *slots; /* open addressing */
    size_t slots_mask, slots_used;
    struct commits commits[2];
    uint32_t side;
    bool memory_out;
    bool has_reports; /* a transaction has an EVIDENCE operation */
    struct cr_vertex vertex;
    uint32_t pairs_of[CR_VALIDATORS_MAX], pairs_count;
    struct pair pairs[PAIRS_MAX];
    uint8_t evidence[CR_EVIDENCE_BYTES_MAX];
};

/* ---- slots ---- */

static size_t place_of(const struct search *search, uint64_t epoch, uint32_t round, uint32_t author)
{
    uint64_t mixed = (epoch << 40) ^ ((uint64_t)round << 8) ^ author;
    mixed *= UINT64_C(0x9e3779b97f4a7c15);
    return (size_t)(mixed >> 20) & search->slots_mask;
}

static struct slot *slot_at(const struct search *search, const struct slot *key)
{
    size_t at = place_of(search, key->epoch, key->round, key->author - 1);
    for (;; at = (at + 1) & search->slots_mask) {
        struct slot *slot = &search->slots[at];
        if (slot->author == 0) return slot;
        if (slot->author == key->author && slot->round == key->round && slot->epoch == key->epoch)
            return slot;
    }
}

static struct slot slot_of_vertex(const struct cr_vertex *vertex)
{
    return (struct slot){.epoch = vertex->header.epoch,
                         .round = vertex->header.round,
                         .author = vertex->header.author + 1,
                         .digest = vertex->digest};
}

/* The slot of vote `i` of a certificate. `lone` becomes a certificate with only this vote. */
static struct slot slot_of_vote(const struct search *search, const struct cr_epoch_cert *cert,
                                uint32_t i, struct cr_epoch_cert *lone)
{
    const uint8_t *signature;
    const uint32_t seat = cr_epoch_cert_vote(cert, i, &signature);
    *lone = (struct cr_epoch_cert){.epoch = cert->epoch,
                                   .votes_count = 1,
                                   .votes = cert->votes + (size_t)i * CR_EPOCH_VOTE_BYTES};
    return (struct slot){.epoch = cert->epoch.number,
                         .round = VOTE_ROUND,
                         .author = seat + 1,
                         .digest =
                             cr_epoch_origin(&search->roster->chain.genesis->id, &cert->epoch)};
}

static bool grow_slots(struct search *search)
{
    struct search larger = {.slots_mask = search->slots ? 2 * search->slots_mask + 1 : 0xffff};
    larger.slots = calloc(larger.slots_mask + 1, sizeof *larger.slots);
    if (!larger.slots) return false;
    for (size_t i = 0; search->slots && i <= search->slots_mask; i++) {
        const struct slot *slot = &search->slots[i];
        if (slot->author == 0) continue;
        size_t at = place_of(&larger, slot->epoch, slot->round, slot->author - 1);
        while (larger.slots[at].author != 0)
            at = (at + 1) & larger.slots_mask;
        larger.slots[at] = *slot;
    }
    free(search->slots);
    search->slots = larger.slots;
    search->slots_mask = larger.slots_mask;
    return true;
}

/* ---- first pass: find pairs and different commits ---- */

/* False: out of memory. */
static bool note_signed(struct search *search, const struct slot *seen)
{
    const bool of_votes = seen->round == VOTE_ROUND;
    if (search->slots_used * 2 > search->slots_mask && !grow_slots(search)) return false;
    struct slot *slot = slot_at(search, seen);
    if (slot->author == 0) {
        *slot = *seen;
        search->slots_used++;
        search->finding->vertices += !of_votes;
    } else if (slot->pair == 0 && !cr_hash_equal(&slot->digest, &seen->digest)) {
        search->finding->vertices += !of_votes;
        const uint32_t author = seen->author - 1;
        if (author >= CR_VALIDATORS_MAX || search->pairs_of[author] == PAIRS_OF_ONE) return true;
        search->pairs_of[author]++;
        search->pairs[search->pairs_count++] =
            (struct pair){.digests = {slot->digest, seen->digest}, .of_votes = of_votes};
        slot->pair = search->pairs_count;
    }
    return true;
}

static bool note_commit(struct commits *commits, const struct cr_commit_view *view)
{
    const struct cr_commit *commit = &view->head;
    /* A log has consecutive indices, but for a state sync. After a wide gap, only what follows is
     * kept: the gap would need too much memory. */
    if (commit->index < commits->first) return true;
    if (commits->count == 0 || commit->index - commits->first > commits->count + (1u << 20)) {
        free(commits->list);
        *commits = (struct commits){.first = commit->index};
    }
    const uint64_t at = commit->index - commits->first;
    if (at >= commits->count_max) {
        const uint64_t wanted = 2 * at + 1024;
        struct known_commit *more = realloc(commits->list, wanted * sizeof *more);
        if (!more) return false;
        memset(more + commits->count_max, 0, (wanted - commits->count_max) * sizeof *more);
        commits->list = more;
        commits->count_max = wanted;
    }
    commits->list[at] = (struct known_commit){cr_commit_view_digest(view), commit->epoch};
    if (at >= commits->count) commits->count = at + 1;
    return true;
}

static bool is_vertex(struct search *search, enum cr_log_kind kind, const uint8_t *body,
                      size_t bytes)
{
    return kind == CR_LOG_VERTEX && cr_vertex_decode(body, bytes, &search->vertex) == CR_OK &&
           cr_draft_epoch(&search->vertex) == 0;
}

/* Visits the EVIDENCE operations in the transactions of search->vertex. */
static void visit_reports(struct search *search,
                          void (*visit)(struct search *search, const struct cr_op *op))
{
    const struct cr_vertex *vertex = &search->vertex;
    struct cr_payload payload = cr_payload_begin(vertex->payload, vertex->header.payload_bytes,
                                                 vertex->header.payload_count);
    const uint8_t *bytes;
    struct cr_tx tx;
    struct cr_op op;
    for (uint32_t count; cr_payload_next(&payload, &bytes, &count);) {
        if (cr_tx_decode(bytes, count, &tx) != CR_OK) continue;
        for (size_t position = 0; cr_tx_op_next(&tx, &position, &op);)
            if (op.type == CR_OP_EVIDENCE) visit(search, &op);
    }
}

static void note_report(struct search *search, const struct cr_op *op)
{
    (void)op;
    search->has_reports = true;
}

static bool first_pass(void *context, enum cr_log_kind kind, const uint8_t *body, size_t bytes)
{
    struct search *search = context;
    bool enough_memory = true;
    if (is_vertex(search, kind, body, bytes)) {
        const struct slot seen = slot_of_vertex(&search->vertex);
        enough_memory = note_signed(search, &seen);
        if (!search->has_reports) visit_reports(search, note_report);
    } else if (kind == CR_LOG_COMMIT) {
        struct cr_commit_record record;
        struct cr_commit_view commit;
        if (cr_commit_record_open(body, bytes, &record, &commit) == CR_OK)
            enough_memory = note_commit(&search->commits[search->side], &commit);
    }
    search->memory_out = !enough_memory;
    return enough_memory;
}

static bool note_votes(void *context, const struct cr_epoch_cert *cert)
{
    struct search *search = context;
    for (uint32_t i = 0; i < cert->votes_count && !search->memory_out; i++) {
        struct cr_epoch_cert lone;
        const struct slot seen = slot_of_vote(search, cert, i, &lone);
        search->memory_out = !note_signed(search, &seen);
    }
    return !search->memory_out;
}

static void compare_commits(const struct search *search, struct cr_finding *out)
{
    const struct commits *a = &search->commits[0], *b = &search->commits[1];
    const uint64_t both = cr_min(a->first + a->count, b->first + b->count);
    for (uint32_t side = 0; side < 2; side++) {
        const struct commits *commits = &search->commits[side];
        out->firsts[side] = commits->first;
        out->tips[side] = commits->count > 0 ? commits->first + commits->count - 1 : 0;
    }
    out->epoch = CR_GENESIS_EPOCH;
    for (uint64_t i = cr_max(a->first, b->first); i < both; i++) {
        const struct known_commit *in_a = &a->list[i - a->first], *in_b = &b->list[i - b->first];
        if (cr_hash_is_zero(&in_a->digest) || cr_hash_is_zero(&in_b->digest)) continue;
        /* If only one node has ended an epoch, the stakes of the last common epoch count. */
        if (in_a->epoch == in_b->epoch) out->epoch = in_a->epoch;
        if (!cr_hash_equal(&in_a->digest, &in_b->digest)) {
            out->conflict = i;
            out->digests[0] = in_a->digest;
            out->digests[1] = in_b->digest;
            return;
        }
        out->common = i;
    }
}

/* ---- second pass: collect the evidence ---- */

static bool keep_signed(struct search *search, const struct slot *seen, const uint8_t *body,
                        size_t bytes)
{
    const struct slot *slot = slot_at(search, seen);
    if (slot->pair == 0) return true;
    struct pair *pair = &search->pairs[slot->pair - 1];
    for (uint32_t i = 0; i < 2; i++) {
        if (pair->heads[i] || !cr_hash_equal(&pair->digests[i], &seen->digest)) continue;
        pair->heads[i] = malloc(bytes);
        search->memory_out = !pair->heads[i];
        if (search->memory_out) return false;
        memcpy(pair->heads[i], body, bytes);
        pair->bytes[i] = bytes;
    }
    return true;
}

static bool second_pass(void *context, enum cr_log_kind kind, const uint8_t *body, size_t bytes)
{
    struct search *search = context;
    if (!is_vertex(search, kind, body, bytes)) return true;
    const struct slot seen = slot_of_vertex(&search->vertex);
    return keep_signed(search, &seen, body, bytes);
}

static bool keep_votes(void *context, const struct cr_epoch_cert *cert)
{
    struct search *search = context;
    for (uint32_t i = 0; i < cert->votes_count; i++) {
        uint8_t bytes[LONE_VOTE_BYTES];
        struct cr_writer writer = cr_writer_of(bytes, sizeof bytes);
        struct cr_epoch_cert lone;
        const struct slot seen = slot_of_vote(search, cert, i, &lone);
        cr_epoch_cert_write(&writer, &lone);
        if (!keep_signed(search, &seen, bytes, writer.position)) return false;
    }
    return true;
}

static size_t encode_vote_evidence(const struct pair *pair, uint8_t *out)
{
    struct cr_epoch_cert votes[2];
    for (uint32_t i = 0; i < 2; i++) {
        struct cr_reader reader = cr_reader_of(pair->heads[i], pair->bytes[i]);
        if (cr_epoch_cert_read(&reader, &votes[i]) != CR_OK) return 0;
    }
    return cr_epoch_evidence_encode(&votes[0], &votes[1], out);
}

/* Encodes the evidence of a pair. 0: the pair proves nothing. */
static size_t encode_evidence(const struct pair *pair, uint8_t *out)
{
    if (!pair->heads[0] || !pair->heads[1]) return 0;
    return pair->of_votes ? encode_vote_evidence(pair, out)
                          : cr_evidence_encode(pair->heads[0], pair->bytes[0], pair->heads[1],
                                               pair->bytes[1], out);
}

static bool is_named(const struct cr_finding *finding, uint32_t author)
{
    for (uint32_t i = 0; i < finding->culprits_count; i++) {
        if (finding->culprits[i].author == author) return true;
    }
    return false;
}

static void add_culprit(struct search *search, struct cr_culprit found, const uint8_t *evidence,
                        size_t count)
{
    struct cr_finding *finding = search->finding;
    if (is_named(finding, found.author)) return;
    found.evidence = malloc(count);
    search->memory_out |= !found.evidence;
    if (!found.evidence) return;
    memcpy(found.evidence, evidence, count);
    found.evidence_bytes = count;
    finding->guilty_stake += cr_roster_stake(search->roster, finding->epoch, found.author);
    finding->culprits[finding->culprits_count++] = found;
}

static void check_pair(struct search *search, const struct pair *pair)
{
    struct cr_culprit found;
    const size_t count = encode_evidence(pair, search->evidence);
    if (count > 0 && cr_forensics_verify(search->roster, search->evidence, count, &found))
        add_culprit(search, found, search->evidence, count);
    else
        search->finding->unverified++;
}

static int by_author(const void *a, const void *b)
{
    const struct cr_culprit *first = a, *second = b;
    return (first->author > second->author) - (first->author < second->author);
}

static bool verify_votes(const struct cr_roster *roster, const struct cr_epoch_evidence *evidence,
                         struct cr_culprit *out)
{
    for (uint32_t i = 0; i < 2; i++) {
        const struct cr_epoch_cert *vote = &evidence->votes[i];
        const struct cr_hash origin = cr_epoch_origin(&roster->chain.genesis->id, &vote->epoch);
        const uint8_t *signature;
        const uint32_t seat = cr_epoch_cert_vote(vote, 0, &signature);
        const struct cr_genesis_validator *validator =
            cr_roster_find(roster, vote->epoch.number - 1, seat);
        if (!validator || !cr_epoch_vote_valid(&origin, &validator->consensus_key, signature))
            return false;
        *out = (struct cr_culprit){
            .author = seat, .conflict = CR_CONFLICT_EPOCH, .epoch = vote->epoch.number - 1};
    }
    return true;
}

bool cr_forensics_verify(const struct cr_roster *roster, const uint8_t *evidence, size_t bytes,
                         struct cr_culprit *out)
{
    struct cr_epoch_evidence votes;
    if (cr_epoch_evidence_decode(evidence, bytes, &votes) == CR_OK)
        return verify_votes(roster, &votes, out);
    struct cr_evidence *decoded = malloc(sizeof *decoded);
    bool proved = false;
    if (decoded && cr_evidence_decode(evidence, bytes, decoded) == CR_OK) {
        const struct cr_header *header = &decoded->vertices[0].header;
        const struct cr_genesis_validator *validator =
            cr_roster_find(roster, header->epoch, header->author);
        if (header->epoch >= CR_GENESIS_EPOCH && validator) {
            const struct cr_hash *id = &roster->chain.genesis->id;
            struct cr_prepared_key *key = cr_verifier()->prepare(&validator->consensus_key);
            proved = cr_verify_vertex(&decoded->vertices[0], key, id) &&
                     cr_verify_vertex(&decoded->vertices[1], key, id);
            cr_verifier()->forget(key);
            *out = (struct cr_culprit){.author = header->author,
                                       .conflict =
                                           cr_header_conflict(header, &decoded->vertices[1].header),
                                       .epoch = header->epoch,
                                       .round = header->round};
        }
    }
    free(decoded);
    return proved;
}

/* ---- third pass: evidence in transactions, whose vertices these nodes may never have had ---- */

/* Any client can send such an operation. So a false one is not counted, and the former key of a
 * seat does not accuse its holder at the time of the fork. */
static void check_report(struct search *search, const struct cr_op *op)
{
    const struct cr_roster *roster = search->roster;
    struct cr_culprit found;
    if (cr_forensics_verify(roster, op->value, op->value_bytes, &found) &&
        cr_roster_find(roster, found.epoch, found.author) ==
            cr_roster_find(roster, search->finding->epoch, found.author))
        add_culprit(search, found, op->value, op->value_bytes);
}

static bool third_pass(void *context, enum cr_log_kind kind, const uint8_t *body, size_t bytes)
{
    struct search *search = context;
    if (is_vertex(search, kind, body, bytes)) visit_reports(search, check_report);
    return !search->memory_out;
}

/* ---- all passes ---- */

static enum cr_err survey(struct search *search, const struct cr_forensics_node nodes[2],
                          cr_log_visit *visit, cr_epochs_visit *visit_epochs,
                          struct cr_store_failure *failure)
{
    struct cr_finding *finding = search->finding;
    for (search->side = 0; search->side < 2; search->side++) {
        const struct cr_forensics_node *node = &nodes[search->side];
        enum cr_err err = cr_log_survey(node->log, &search->roster->chain.genesis->id, visit,
                                        search, &finding->surveys[search->side], failure);
        if (err == CR_OK && !search->memory_out && visit_epochs)
            err = cr_epochs_survey(node->epochs, visit_epochs, search,
                                   &finding->epochs[search->side], failure);
        if (err != CR_OK) return err;
        if (search->memory_out) {
            *failure = (struct cr_store_failure){.err = CR_ERR_FULL, .text = "memory is out"};
            return CR_ERR_FULL;
        }
    }
    return CR_OK;
}

static void free_search(struct search *search)
{
    for (uint32_t i = 0; i < search->pairs_count; i++) {
        free(search->pairs[i].heads[0]);
        free(search->pairs[i].heads[1]);
    }
    free(search->slots);
    free(search->commits[0].list);
    free(search->commits[1].list);
    free(search);
}

enum cr_err cr_forensics(const struct cr_roster *roster, const struct cr_forensics_node nodes[2],
                         struct cr_finding *out, struct cr_store_failure *failure)
{
    memset(out, 0, sizeof *out);
    struct search *search = calloc(1, sizeof *search);
    if (!search || !grow_slots(search)) {
        free(search);
        *failure = (struct cr_store_failure){.err = CR_ERR_FULL, .text = "memory is out"};
        return CR_ERR_FULL;
    }
    search->roster = roster;
    search->finding = out;
    enum cr_err err = survey(search, nodes, first_pass, note_votes, failure);
    if (err == CR_OK) compare_commits(search, out);
    out->total_stake = cr_roster_total(roster, out->epoch);
    if (err == CR_OK && search->pairs_count > 0)
        err = survey(search, nodes, second_pass, keep_votes, failure);
    for (uint32_t i = 0; err == CR_OK && i < search->pairs_count; i++)
        check_pair(search, &search->pairs[i]);
    if (err == CR_OK && search->has_reports) err = survey(search, nodes, third_pass, NULL, failure);
    qsort(out->culprits, out->culprits_count, sizeof out->culprits[0], by_author);
    if (search->memory_out) err = CR_ERR_FULL;
    free_search(search);
    return err;
}

void cr_finding_free(struct cr_finding *finding)
{
    for (uint32_t i = 0; i < finding->culprits_count; i++)
        free(finding->culprits[i].evidence);
    finding->culprits_count = 0;
}
