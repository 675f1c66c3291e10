/* SPDX-License-Identifier: Apache-2.0 */
/* creto proof get, creto proof verify: records with a proof from the state
 * (docs/spec/state-tree.md). */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "cli/account_word.h"
#include "cli/audit/receipts.h"
#include "cli/query/query.h"
#include "ledger/entry.h"
#include "ledger/state_proof.h"
#include "ledger/summary.h"

/* What a file with a proof says. */
struct claim {
    struct cr_record_key key;
    struct cr_summary summary;
    struct cr_hash effects;
    bool has_entry;
    struct cr_state_value entry;
    size_t proof_bytes;
    uint8_t entry_bytes[CR_ENTRY_BYTES_MAX], proof[CR_STATE_PROOF_BYTES_MAX];
};

/* Hexadecimal digits of at most `max` bytes; returns how many, 0: none. */
static size_t read_hex(const json_t *json, const char *name, uint8_t *out, size_t max)
{
    const char *hex = cr_client_text(json, name);
    const size_t count = strlen(hex) / 2;
    return count <= max && cr_hex_decode(hex, strlen(hex), out, count) == CR_OK ? count : 0;
}

/* Text, or {"hex": ...}. */
static bool read_key(const json_t *key, struct cr_record_key *out)
{
    out->count = json_string_length(key);
    if (out->count > sizeof out->bytes) return false;
    if (out->count > 0)
        memcpy(out->bytes, json_string_value(key), out->count);
    else
        out->count = read_hex(key, "hex", out->bytes, sizeof out->bytes);
    return out->count > 0;
}

/* Programs read plain text here, so it is quoted only if it could mislead or look quoted. */
static bool is_plain(const json_t *json)
{
    const char *text = cr_client_word(json);
    const size_t count = strlen(text);
    return count > 0 && text == json_string_value(json) && text[0] != '"' && text[0] != ' ' &&
           text[count - 1] != ' ' && strncmp(text, "{\"hex\":", 7) != 0;
}

static void print_bytes(const char *label, const uint8_t *bytes, size_t count)
{
    json_t *json = cr_record_json(bytes, count);
    printf("%-8s ", label);
    if (is_plain(json))
        fputs(json_string_value(json), stdout);
    else
        (void)cr_print_quoted(json);
    putchar('\n');
    json_decref(json);
}

/* Returns the name of a member that is missing or wrong, or NULL. */
static const char *read_claim(const json_t *json, struct claim *out)
{
    uint8_t summary[CR_SUMMARY_BYTES];
    struct cr_hash effects;
    if (!read_key(json_object_get(json, "key"), &out->key)) return "key";
    out->has_entry = json_is_string(json_object_get(json, "entry"));
    const size_t entry_bytes = read_hex(json, "entry", out->entry_bytes, sizeof out->entry_bytes);
    if (out->has_entry && entry_bytes == 0) return "entry";
    out->entry = (struct cr_state_value){.bytes = out->entry_bytes, .count = (uint32_t)entry_bytes};
    out->proof_bytes = read_hex(json, "proof", out->proof, sizeof out->proof);
    if (out->proof_bytes == 0) return "proof";
    if (read_hex(json, "summary", summary, sizeof summary) != sizeof summary ||
        cr_summary_decode(summary, sizeof summary, &out->summary) != CR_OK)
        return "summary";
    out->effects = cr_summary_digest(&out->summary);
    if (read_hex(json, "effects_digest", effects.bytes, CR_HASH_BYTES) != CR_HASH_BYTES ||
        !cr_hash_equal(&effects, &out->effects))
        return "effects_digest";
    return cr_client_number(json, "commit_index") == out->summary.index ? NULL : "commit_index";
}

/* Prints what is wrong, and returns the exit code. */
static int check_claim(const json_t *json, const char *name, struct claim *claim)
{
    const char *wrong = read_claim(json, claim);
    if (wrong != NULL)
        return cr_cli_fail(CR_EXIT_VERIFICATION, "%s is not a proof: '%s' is missing or wrong",
                           name, wrong);
    const struct cr_hash key = cr_entry_key(CR_ENTRY_RECORD, claim->key.bytes, claim->key.count);
    const struct cr_state_value *entry = claim->has_entry ? &claim->entry : NULL;
    if (cr_state_proof_check(&claim->summary.top, &key, entry, claim->proof, claim->proof_bytes) ==
        CR_OK)
        return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_VERIFICATION, "%s does not prove what it says about '%.*s'", name,
                       (int)claim->key.count, (const char *)claim->key.bytes);
}

static void print_claim(const struct claim *claim)
{
    char effects[2 * CR_HASH_BYTES + 1], owner[2 * CR_HASH_BYTES + 1];
    struct cr_entry_record record;
    cr_hex_encode(claim->effects.bytes, CR_HASH_BYTES, effects);
    printf("commit   %" PRIu64 "\neffects  %s\n", claim->summary.index, effects);
    print_bytes("key", claim->key.bytes, claim->key.count);
    if (!claim->has_entry ||
        cr_entry_decode_record(claim->entry.bytes, claim->entry.count, &record) != CR_OK) {
        printf("there is no record under this key\n");
        return;
    }
    cr_hex_encode(record.owner.bytes, CR_HASH_BYTES, owner);
    printf("owner    %s\nversion  %" PRIu64 "\n", owner, record.version);
    print_bytes("value", record.value, record.value_bytes);
}

/* ---- get ---- */

/* A script that knows only FILE leaves the companions of its last run behind. They may be the last
 * proof of that writer, or somebody's own files, so they stay. */
static bool has_room_for_put(const char *path)
{
    static const char *const endings[] = {CR_PUT_ENDING, CR_PUT_ENDING ".tx"};
    char beside[CR_PATH_BYTES_MAX + 8];
    for (size_t i = 0; i < CR_COUNT_OF(endings); i++) {
        (void)snprintf(beside, sizeof beside, "%s%s", path, endings[i]);
        if (lstat(beside, &(struct stat){0}) != 0) continue;
        (void)cr_cli_fail(
            CR_EXIT_OK,
            "warning: %s exists and is left as it is, so this receipt gets no proof of its "
            "writer; for that, move the file away and fetch the receipt again",
            beside);
        return false;
    }
    return true;
}

static int get_receipt(struct cr_query *query, struct cr_receipt_order *order)
{
    int code = cr_cli_receipt_prepare(order);
    if (code == CR_EXIT_OK) code = cr_cli_receipt_fetch_dated(&query->urls, order);
    if (code == CR_EXIT_UNKNOWN) cr_cli_receipt_remove(order);
    if (code == CR_EXIT_OK && order->key != NULL && has_room_for_put(order->path))
        cr_cli_receipt_add_put(&query->urls, order);
    if (code == CR_EXIT_OK && query->json)
        cr_cli_print_json(cr_receipt_json(&order->receipt));
    else if (code == CR_EXIT_OK)
        cr_receipt_print(&order->receipt);
    return code;
}

static int check_owner(const struct cr_query *query, const struct claim *claim)
{
    char owner[2 * CR_HASH_BYTES + 1];
    struct cr_entry_record record;
    if (!claim->has_entry ||
        cr_entry_decode_record(claim->entry.bytes, claim->entry.count, &record) != CR_OK)
        return CR_EXIT_OK;
    cr_hex_encode(record.owner.bytes, CR_HASH_BYTES, owner);
    return cr_cli_check_owner(query, owner);
}

/* No digest covers this member. */
static int name_chain(struct cr_urls *urls, json_t *proof)
{
    struct cr_client_chain chain;
    if (!cr_client_compares(urls->client)) return CR_EXIT_OK;
    const int code = cr_cli_chain(urls, &chain);
    if (code == CR_EXIT_OK) json_object_set_new(proof, "genesis_id", cr_json_id(&chain.genesis_id));
    return code;
}

static int run_proof_get(const struct cr_command *command, int words, char **word)
{
    static struct cr_query query;
    static struct claim claim;
    static struct cr_receipt_order order;
    const char *out = NULL;
    const struct cr_option more[] = {
        CR_OPT_TEXT("out", "FILE", &out, "write the result to a new file"),
        CR_OPT_TEXT("receipt", "FILE", &order.path,
                    "write a receipt instead, which a quorum has signed"),
        CR_OPT_DATED(&order.is_dated),
        CR_OPT_TRUST_FOR(&order.trust_flag, "receipt"),
        CR_OPT_HEX(&query.hex),
        CR_OPT_CONTRACT(&query)};
    char path[3 * CR_STATE_KEY_BYTES_MAX + 32] = "/v1/proofs/";
    struct cr_read read;
    int code = cr_cli_open_query(command, words, word, &query, more, CR_COUNT_OF(more));
    if (code >= 0) return code;
    if (!cr_cli_read_key(&query, &claim.key)) return CR_EXIT_USAGE;
    if (order.path && out) return cr_cli_fail(CR_EXIT_USAGE, "give either --receipt or --out");
    order.key = &claim.key;
    order.owner = query.contract != NULL ? query.contract_id : NULL;
    if (order.path || order.is_dated) return get_receipt(&query, &order);
    cr_record_key_add(&claim.key, path, sizeof path);
    if (cr_cli_read(&query.urls, CR_GET(path), &read) != CR_FOUND)
        return cr_cli_read_failure(&read);
    const bool is_confirmed = !read.is_unconfirmed;
    json_t *json = cr_read_take(&read);
    /* The proof must be for the key that was asked for, whichever the node names. */
    json_object_set_new(json, "key", cr_record_json(claim.key.bytes, claim.key.count));
    code = check_claim(json, "the node's answer", &claim);
    if (code == CR_EXIT_OK) code = check_owner(&query, &claim);
    if (code == CR_EXIT_OK && is_confirmed) code = name_chain(&query.urls, json);
    if (code == CR_EXIT_OK && out)
        code = cr_cli_save_proof(out, json, "proof verify", "--effects DIGEST");
    if (code == CR_EXIT_OK && query.json)
        cr_cli_print_json(json_incref(json));
    else if (code == CR_EXIT_OK)
        print_claim(&claim);
    json_decref(json);
    return code;
}

/* The id of a contract is that of an account, too. */
static int run_receipt_by_id(const struct cr_command *command, int words, char **word,
                             bool is_of_contract)
{
    static struct cr_query query;
    static struct cr_receipt_order order;
    static struct cr_hash account;
    const struct cr_option more[] = {CR_OPT_TEXT("out", "FILE", &order.path, "a new file"),
                                     CR_OPT_TRUST(&order.trust_flag)};
    int code = cr_cli_open_query(command, words, word, &query, more, CR_COUNT_OF(more));
    if (code >= 0) return code;
    if (order.path == NULL) return cr_cli_fail(CR_EXIT_USAGE, "--out FILE is missing");
    if (is_of_contract)
        order.contract = &account;
    else
        order.account = &account;
    code = cr_cli_account_of(query.words.list[0], &account);
    return code == CR_EXIT_OK ? get_receipt(&query, &order) : code;
}

static int run_account_receipt(const struct cr_command *command, int words, char **word)
{
    return run_receipt_by_id(command, words, word, false);
}

static int run_contract_receipt(const struct cr_command *command, int words, char **word)
{
    return run_receipt_by_id(command, words, word, true);
}

/* ---- verify ---- */

struct verify {
    struct cr_words words;
    const char *effects;
};

/* Compares the digest that the file has with the one that is known. */
static int check_effects(const struct claim *claim, const char *text)
{
    struct cr_hash known;
    if (cr_hex_decode(text, strlen(text), known.bytes, CR_HASH_BYTES) != CR_OK)
        return cr_cli_fail(CR_EXIT_USAGE, "--effects: '%.80s' is not a digest of 64 digits", text);
    if (cr_hash_equal(&known, &claim->effects)) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_VERIFICATION,
                       "the proof is not of the state with this effects digest");
}

static int run_proof_verify(const struct cr_command *command, int words, char **word)
{
    struct verify verify = {0};
    static struct claim claim;
    const struct cr_option list[] = {
        CR_OPT_TEXT("effects", "DIGEST", &verify.effects,
                    "the effects digest of its commit, from nodes that you trust",
                    .repeat = CR_REPEAT_SAME),
    };
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), &verify.words);
    if (code >= 0) return code;
    const char *path = verify.words.list[0];
    if (!verify.effects)
        return cr_cli_fail(CR_EXIT_USAGE, "name the effects digest of its commit: --effects DIGEST "
                                          "('creto commit list --json' shows it)");
    json_t *json = cr_cli_load_json(path, &code);
    if (!json) return code;
    code = check_claim(json, path, &claim);
    if (code == CR_EXIT_OK) code = check_effects(&claim, verify.effects);
    if (code == CR_EXIT_OK) print_claim(&claim);
    json_decref(json);
    return code;
}

const struct cr_command cr_proof_commands[] = {
    {"proof get", "KEY", run_proof_get,
     "Fetch a record with a proof that it exists, or a proof of its absence",
     "  $ creto proof get invoice/42 --receipt invoice-42.tlog-proof\n"
     "  $ creto proof get invoice/42 --out invoice-42.json\n\n"
     "With --receipt, the command also writes FILE.put, which proves who wrote the record.\n"
     "The chain must run protocol 2 or later.\n",
     NULL},
    {"account receipt", "ACCOUNT", run_account_receipt,
     "Fetch the receipt of a balance, for creto-verify",
     "  $ creto account receipt shop.json --out shop.tlog-proof\n", NULL},
    {"contract receipt", "CONTRACT", run_contract_receipt,
     "Fetch the receipt of a contract's code, owner and notice, for creto-verify",
     "  $ creto contract receipt token.json --out token.tlog-proof\n", NULL},
    {"proof verify", "FILE", run_proof_verify, "Check the proof of a record, offline",
     "  $ creto proof verify invoice-42.json --effects 098dcf09...\n"
     "\nTake the effects digest of the commit from nodes that you trust: 'creto commit list "
     "--json'.\n",
     NULL},
    {0},
};
