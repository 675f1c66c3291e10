/* SPDX-License-Identifier: Apache-2.0 */
#include "receipt/note.h"

#include <inttypes.h>
#include <stdio.h>

#include "crypto/sha256.h"

#define DASH "\xe2\x80\x94 "
enum { LEAF_OF_STATE = 2 };

struct cr_public_key cr_public_key_of(enum cr_alg alg, const uint8_t *bytes)
{
    struct cr_public_key key = {.alg = alg};
    memcpy(key.bytes, bytes, cr_alg_key_bytes(alg));
    return key;
}

static bool is_signed(const struct cr_public_key *key, const char *context, const uint8_t *message,
                      size_t count, const uint8_t *signature)
{
    struct cr_prepared_key *prepared = cr_verifier()->prepare(key);
    struct cr_verify_item item = {.key = prepared,
                                  .context = (const uint8_t *)context,
                                  .context_bytes = strlen(context),
                                  .message = message,
                                  .message_bytes = count,
                                  .signature = signature,
                                  .signature_bytes = cr_alg_sig_bytes(key->alg)};
    cr_verifier()->verify(&item, 1);
    cr_verifier()->forget(prepared);
    return item.valid;
}

/* Names are printed, so they have only visible ASCII. */
static void read_name(struct cr_reader *in, char end, char out[CR_NOTE_NAME_BYTES])
{
    size_t count = 0;
    for (uint64_t byte; (byte = cr_read_le(in, 1)) != (uint8_t)end && !in->bad;) {
        in->bad = byte <= ' ' || byte > '~' || count + 1 == CR_NOTE_NAME_BYTES;
        if (!in->bad) out[count++] = (char)byte;
    }
    in->bad |= count == 0;
    out[count] = 0;
}

/* ---- tree heads ---- */

void cr_state_leaf_encode(const struct cr_summary *summary, uint8_t out[CR_STATE_LEAF_BYTES])
{
    struct cr_writer leaf = cr_writer_of(out, CR_STATE_LEAF_BYTES);
    const struct cr_hash effects = cr_summary_digest(summary);
    cr_write_le(&leaf, LEAF_OF_STATE, 1);
    cr_write_le(&leaf, summary->index, 8);
    cr_write_hash(&leaf, &effects);
}

struct cr_tree_head cr_tree_head_of(const char *chain, const struct cr_hash *genesis_id,
                                    enum cr_tree_kind kind, const struct cr_summary *summary)
{
    struct cr_tree_head head = {.size = summary->log_size, .root = summary->log_root};
    char id[2 * CR_HASH_BYTES + 1], state[32] = "";
    if (kind == CR_TREE_OF_STATE) {
        uint8_t leaf[CR_STATE_LEAF_BYTES];
        cr_state_leaf_encode(summary, leaf);
        head.size = 1;
        head.root = cr_tlog_hash_leaf(leaf, sizeof leaf);
        (void)snprintf(state, sizeof state, "/state/%" PRIu64, summary->index);
    }
    cr_hex_encode(genesis_id->bytes, CR_HASH_BYTES, id);
    (void)snprintf(head.origin, sizeof head.origin, "creto/%s/%s%s", chain, id, state);
    return head;
}

void cr_tree_head_write(struct cr_writer *out, const struct cr_tree_head *head)
{
    cr_line_write_text(out, head->origin);
    cr_line_write_text(out, "\n");
    cr_line_write_number(out, head->size);
    cr_line_write_base64(out, &head->root, sizeof head->root);
    cr_line_write_text(out, "\n");
}

struct cr_tree_head cr_tree_head_read(struct cr_reader *in)
{
    struct cr_tree_head head;
    read_name(in, '\n', head.origin);
    head.size = cr_line_read_number(in);
    head.root = cr_line_read_hash(in);
    cr_line_expect(in, "\n");
    return head;
}

/* ---- cosignatures ---- */

void cr_cosigner_name(const char *chain, const char *validator, char out[CR_NOTE_NAME_BYTES])
{
    (void)snprintf(out, CR_NOTE_NAME_BYTES, "creto/%s/%s", chain, validator);
}

void cr_cosigner_key_id(const char *name, const struct cr_public_key *key, uint8_t out[4])
{
    uint8_t bytes[CR_NOTE_NAME_BYTES + 2 + CR_MLDSA44_KEY_BYTES];
    struct cr_writer hashed = cr_writer_of(bytes, sizeof bytes);
    cr_line_write_text(&hashed, name);
    cr_line_write_text(&hashed, "\n\x06"); /* the type of the key */
    cr_write_bytes(&hashed, key->bytes, CR_MLDSA44_KEY_BYTES);
    memcpy(out, cr_sha256(bytes, hashed.position).bytes, 4);
}

void cr_cosignature_begin(struct cr_cosignature *out, const char *name,
                          const struct cr_public_key *key, uint64_t time_s)
{
    (void)snprintf(out->name, sizeof out->name, "%s", name);
    cr_cosigner_key_id(name, key, out->value.key_id);
    cr_store_be(out->value.time_s, time_s, sizeof out->value.time_s);
}

size_t cr_cosignature_message(const struct cr_cosignature *line, const struct cr_tree_head *head,
                              uint8_t out[CR_COSIGNED_BYTES_MAX])
{
    static const char label[] = "subtree/v1\n";
    struct cr_writer message = cr_writer_of(out, CR_COSIGNED_BYTES_MAX);
    uint8_t range[16] = {0};
    cr_store_be(range + 8, head->size, 8);
    cr_write_bytes(&message, label, sizeof label);
    cr_write_le(&message, strlen(line->name), 1);
    cr_line_write_text(&message, line->name);
    cr_write_bytes(&message, line->value.time_s, sizeof line->value.time_s);
    cr_write_le(&message, strlen(head->origin), 1);
    cr_line_write_text(&message, head->origin);
    cr_write_bytes(&message, range, sizeof range);
    cr_write_hash(&message, &head->root);
    return message.position;
}

bool cr_cosignature_is_valid(const struct cr_cosignature *line, const struct cr_tree_head *head,
                             const struct cr_public_key *key)
{
    uint8_t message[CR_COSIGNED_BYTES_MAX];
    const size_t count = cr_cosignature_message(line, head, message);
    return is_signed(key, "", message, count, line->value.signature);
}

void cr_cosignature_write(struct cr_writer *out, const struct cr_cosignature *line)
{
    cr_line_write_text(out, DASH);
    cr_line_write_text(out, line->name);
    cr_line_write_text(out, " ");
    cr_line_write_base64(out, &line->value, sizeof line->value);
}

/* Also takes what the dash becomes in ASCII or as one byte of a code page, and if its UTF-8 is read
 * as Windows-1252 or as the code page 437, 850 or 866 of a console. */
static bool skip_dash(struct cr_reader *in)
{
    static const char *const spellings[] = {DASH,
                                            "- ",
                                            "-- ",
                                            "? ",
                                            "??? ",
                                            "\ufffd ",
                                            "\u00e2\u20ac\u201d ",
                                            "\u0393\u00c7\u00f6 ",
                                            "\u00d4\u00c7\u00f6 ",
                                            "\u0442\u0410\u0424 "};
    for (size_t i = 0; i < CR_COUNT_OF(spellings); i++)
        if (cr_line_skip(in, spellings[i])) return true;
    struct cr_reader after = *in;
    if (cr_read_le(&after, 1) < 0x80 || !cr_line_skip(&after, " ")) return false;
    *in = after;
    return true;
}

void cr_cosignature_read(struct cr_reader *in, struct cr_cosignature *out)
{
    if (!skip_dash(in)) cr_line_expect(in, DASH);
    read_name(in, ' ', out->name);
    if (cr_line_read_base64(in, (uint8_t *)&out->value, sizeof out->value) != sizeof out->value)
        in->bad = true;
}

/* Takes the next line if it is a name and a signature, and the name is none of Creto. */
static bool skip_foreign(struct cr_reader *in)
{
    struct cr_reader after = *in, line = cr_line_read(&after);
    size_t spaces = 0;
    if (!skip_dash(&line) || cr_line_skip(&line, "creto/")) return false;
    for (size_t i = line.position; i < line.count; i++) {
        const bool is_inside = i > line.position && i + 1 < line.count;
        if (line.bytes[i] < ' ' || (line.bytes[i] == ' ' && !is_inside)) return false;
        spaces += line.bytes[i] == ' ';
    }
    if (spaces == 1) *in = after;
    return spaces == 1;
}

bool cr_cosignature_next(struct cr_reader *in, struct cr_cosignature *out)
{
    while (in->position < in->count && skip_foreign(in))
        ;
    if (in->position == in->count) return false;
    cr_cosignature_read(in, out);
    return !in->bad;
}

/* ---- endorsements ---- */

struct cr_hash cr_endorsement_digest(const struct cr_endorsement *endorsement,
                                     const struct cr_hash *genesis_id)
{
    struct cr_hasher hasher;
    cr_hasher_init(&hasher);
    cr_hasher_add(&hasher, genesis_id, sizeof *genesis_id);
    cr_hasher_add(&hasher, endorsement->era, sizeof endorsement->era);
    cr_hasher_add(&hasher, endorsement->key, sizeof endorsement->key);
    return cr_hasher_end(&hasher);
}

bool cr_endorsement_is_valid(const struct cr_endorsement *endorsement,
                             const struct cr_hash *genesis_id)
{
    const struct cr_public_key key = cr_public_key_of(CR_ALG_MLDSA65, endorsement->consensus_key);
    const struct cr_hash digest = cr_endorsement_digest(endorsement, genesis_id);
    return is_signed(&key, CR_COSIGNER_CONTEXT, digest.bytes, sizeof digest,
                     endorsement->signature);
}
