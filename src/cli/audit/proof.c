/* SPDX-License-Identifier: Apache-2.0 */
/* creto proof get, creto proof verify: records with a proof from the state
 * (docs/spec/state-tree.md). */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cli/query/query.h"
#include "ledger/entry.h"
#include "ledger/state_proof.h"
#include "ledger/summary.h"

/* What a file with a proof says. */
struct claim {
    const char *key; /* of the record */
    struct cr_summary summary;
    struct cr_hash effects;
    bool has_entry;
    struct cr_state_value entry;
    size_t proof_bytes;
    uint8_t entry_bytes[CR_ENTRY_BYTES_MAX], proof[CR_STATE_PROOF_BYTES_MAX];
};

/* "" if it contains a zero byte: what follows that would not be checked. */
static const char *read_text(const json_t *json, const char *name)
{
    const char *text = cr_client_text(json, name);
    return strlen(text) == json_string_length(json_object_get(json, name)) ? text : "";
}

/* Hexadecimal digits of at most `max` bytes; returns how many, 0: none. */
static size_t read_hex(const json_t *json, const char *name, uint8_t *out, size_t max)
{
    const char *hex = read_text(json, name);
    const size_t count = strlen(hex) / 2;
    return count <= max && cr_hex_decode(hex, strlen(hex), out, count) == CR_OK ? count : 0;
}

/* Returns the name of a member that is missing or wrong, or NULL. */
static const char *read_claim(const json_t *json, struct claim *out)
{
    uint8_t summary[CR_SUMMARY_BYTES];
    struct cr_hash effects;
    out->key = read_text(json, "key");
    if (out->key[0] == 0 || strlen(out->key) > CR_STATE_KEY_BYTES_MAX) return "key";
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
    const struct cr_hash key =
        cr_entry_key(CR_ENTRY_RECORD, (const uint8_t *)claim->key, strlen(claim->key));
    const struct cr_state_value *entry = claim->has_entry ? &claim->entry : NULL;
    if (cr_state_proof_check(&claim->summary.top, &key, entry, claim->proof, claim->proof_bytes) ==
        CR_OK)
        return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_VERIFICATION, "%s does not prove what it says about '%s'", name,
                       claim->key);
}

static void print_claim(const struct claim *claim)
{
    char effects[2 * CR_HASH_BYTES + 1], owner[2 * CR_HASH_BYTES + 1];
    struct cr_entry_record record;
    cr_hex_encode(claim->effects.bytes, CR_HASH_BYTES, effects);
    printf("commit   %" PRIu64 "\neffects  %s\nkey      %s\n", claim->summary.index, effects,
           claim->key);
    if (!claim->has_entry ||
        cr_entry_decode_record(claim->entry.bytes, claim->entry.count, &record) != CR_OK) {
        printf("there is no record under this key\n");
        return;
    }
    cr_hex_encode(record.owner.bytes, CR_HASH_BYTES, owner);
    printf("owner    %s\nversion  %" PRIu64 "\nvalue    ", owner, record.version);
    (void)fwrite(record.value, 1, record.value_bytes, stdout);
    putchar('\n');
}

/* ---- get ---- */

struct get {
    struct cr_words words;
    struct cr_urls urls;
    const char *api, *out;
};

int cr_cli_proof_get(const struct cr_command *command, int words, char **word)
{
    static struct get get;
    static struct claim claim;
    const struct cr_option list[] = {
        cr_cli_api_option(&get.api),
        {.name = "out",
         .kind = CR_OPTION_TEXT,
         .value = "FILE",
         .out = &get.out,
         .meaning = "write it into a new file"},
    };
    const struct cr_options options = {.command = command,
                                       .list = list,
                                       .count = CR_COUNT_OF(list),
                                       .words_least = 1,
                                       .words_most = 1,
                                       .words = &get.words};
    int code = cr_options_read(&options, words, word);
    if (code >= 0) return code;
    const char *key = get.words.list[0];
    char path[3 * CR_STATE_KEY_BYTES_MAX + 32] = "/v1/proofs/";
    if (!cr_cli_add_key(key, path, sizeof path)) return CR_EXIT_USAGE;
    json_t *json = NULL;
    code = cr_cli_urls(get.api, &get.urls);
    if (code == CR_EXIT_OK) code = cr_cli_get_json(&get.urls, path, &json);
    if (code != CR_EXIT_OK) return code;
    if (json_object_set_new(json, "key", json_string(key)) != 0) {
        code =
            cr_cli_fail(CR_EXIT_USAGE, "the key is not UTF-8, and a file with a proof has it as "
                                       "text: use GET /v1/proofs (docs/reference/http-state.md)");
    }
    if (code == CR_EXIT_OK) code = check_claim(json, "the node's answer", &claim);
    if (code == CR_EXIT_OK && get.out)
        code = cr_cli_save_proof(get.out, json, "proof verify", "--effects DIGEST");
    if (code == CR_EXIT_OK) print_claim(&claim);
    json_decref(json);
    return code;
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

int cr_cli_proof_verify(const struct cr_command *command, int words, char **word)
{
    struct verify verify = {0};
    static struct claim claim;
    const struct cr_option list[] = {
        {.name = "effects",
         .kind = CR_OPTION_TEXT,
         .value = "DIGEST",
         .out = &verify.effects,
         .meaning = "the effects digest of its commit, from nodes that you trust"},
    };
    const struct cr_options options = {.command = command,
                                       .list = list,
                                       .count = CR_COUNT_OF(list),
                                       .words_least = 1,
                                       .words_most = 1,
                                       .words = &verify.words};
    int code = cr_options_read(&options, words, word);
    if (code >= 0) return code;
    const char *path = verify.words.list[0];
    if (!verify.effects)
        return cr_cli_fail(CR_EXIT_USAGE, "name the effects digest of its commit: --effects DIGEST "
                                          "('creto commits --json' shows it)");
    json_t *json = cr_cli_load_json(path, &code);
    if (!json) return code;
    code = check_claim(json, path, &claim);
    if (code == CR_EXIT_OK) code = check_effects(&claim, verify.effects);
    if (code == CR_EXIT_OK) print_claim(&claim);
    json_decref(json);
    return code;
}
