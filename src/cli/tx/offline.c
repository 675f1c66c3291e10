/* SPDX-License-Identifier: Apache-2.0 */
/* creto tx build, creto tx sign: for a key on a machine without a network. */
#include <inttypes.h>
#include <sys/random.h>

#include "cli/account_word.h"
#include "cli/passphrase.h"
#include "cli/pkcs11.h"
#include "cli/query/query.h"
#include "cli/seal/guarded.h"
#include "cli/signer.h"
#include "client/sign.h"
#include "json/tx.h"

static struct {
    struct cr_words words;
    struct cr_nodes nodes; /* none */
    const char *genesis_path, *account, *key_path;
    bool yes;
    struct cr_genesis genesis;
    struct cr_tx_builder builder;
    struct cr_tx tx;
    uint8_t bytes[CR_TX_BYTES_MAX];
} the;

/* ---- build ---- */

static bool registers(const json_t *operations)
{
    const json_t *first = json_is_array(operations) ? json_array_get(operations, 0) : operations;
    return strcmp(cr_client_text(first, "op"), "register") == 0;
}

static int build(const json_t *root)
{
    struct cr_tx_file file;
    struct cr_tx_file_failure failure = {"the transaction is too large; split its operations"};
    struct cr_public_key key = {0};
    enum cr_err err = cr_tx_file_read(root, &file, &failure);
    if (err != CR_OK) return cr_cli_fail(CR_EXIT_USAGE, "%s: %s", the.words.list[0], failure.text);
    if (registers(file.operations) && cr_cli_public_key_load(the.account, &key) != CR_EXIT_OK) {
        return cr_cli_fail(
            CR_EXIT_USAGE,
            "to register an account, --account names its file of 'creto key show --json'");
    }
    if (getrandom(the.tx.client_id, CR_TX_CLIENT_ID_BYTES, 0) != CR_TX_CLIENT_ID_BYTES)
        return cr_cli_fail(CR_EXIT_FAILED, "no random bytes");
    memcpy(the.tx.chain, the.genesis.id.bytes, sizeof the.tx.chain);
    the.tx.flags = file.independent ? CR_TX_INDEPENDENT : 0;
    cr_tx_begin(&the.builder, the.bytes, sizeof the.bytes, &the.tx);
    err = cr_tx_file_add(&file, &key, &the.builder, &failure);
    if (err == CR_OK) err = cr_tx_end(&the.builder, &the.tx.id);
    if (err == CR_OK) err = cr_tx_decode_unsigned(the.bytes, the.builder.bytes_count, &the.tx);
    if (err != CR_OK) return cr_cli_fail(CR_EXIT_USAGE, "%s: %s", the.words.list[0], failure.text);
    const int code = cr_cli_guard_tx(NULL, &the.tx, NULL);
    if (code == CR_EXIT_OK) cr_cli_print_json(cr_tx_json(&the.tx));
    return code;
}

static int run_tx_build(const struct cr_command *command, int words, char **word)
{
    const struct cr_option list[] = {
        CR_OPT_GENESIS(&the.genesis_path), CR_OPT_OFFLINE_CONTEXT(&the.nodes),
        CR_OPT_TEXT("account", "ACCOUNT", &the.account, "the sender"),
        CR_OPT_NUMBER("valid-until", "N", &the.tx.valid_until_commit, 1, INT64_MAX,
                      "the last commit that may execute the transaction"),
        CR_OPT_UNGUARDED};
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), &the.words);
    if (code >= 0) return code;
    if (the.account == NULL || the.tx.valid_until_commit == 0) {
        return cr_cli_fail(
            CR_EXIT_USAGE,
            "name the sender and the last commit: --account ACCOUNT --valid-until N");
    }
    code = cr_cli_genesis_load(the.genesis_path, &the.nodes, &the.genesis);
    if (code == CR_EXIT_OK) code = cr_cli_account_of(the.account, &the.tx.account);
    json_t *root = code == CR_EXIT_OK
                       ? cr_cli_load_operations(the.words.list[0], cr_cli_find_account, &code)
                       : NULL;
    if (root != NULL) code = build(root);
    json_decref(root);
    return code;
}

/* ---- sign ---- */

static int read_transaction(const char *path)
{
    char why[CR_JSON_WHY_BYTES] = "it is malformed";
    int code;
    json_t *json = cr_cli_load_json(path, &code);
    if (json == NULL) return code;
    const bool is_read =
        cr_tx_json_read_signed_part(json, the.bytes, &the.builder, &the.tx.id, why) &&
        cr_tx_decode_unsigned(the.bytes, the.builder.bytes_count, &the.tx) == CR_OK;
    json_decref(json);
    if (!is_read)
        return cr_cli_fail(CR_EXIT_USAGE, "%s is not a file of 'creto tx build': %s", path, why);
    if (memcmp(the.tx.chain, the.genesis.id.bytes, sizeof the.tx.chain) == 0) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_USAGE,
                       "%s was built for another chain: it does not match the genesis", path);
}

/* A newer program may have built the transaction. */
static int check_protocols(const char *path)
{
    char why[CR_JSON_WHY_BYTES];
    json_t *operations = cr_json_operations(&the.tx);
    bool are_known = true;
    for (size_t i = 0; are_known && i < json_array_size(operations); i++)
        are_known = cr_op_json_check_protocol(json_array_get(operations, i), why);
    json_decref(operations);
    return are_known ? CR_EXIT_OK : cr_cli_fail(CR_EXIT_USAGE, "%s: %s", path, why);
}

/* It shows the bytes that are signed, and not the file. */
static int confirm(void)
{
    char id[2 * CR_HASH_BYTES + 1];
    json_t *json = cr_tx_json(&the.tx);
    cr_hex_encode(the.tx.id.bytes, CR_HASH_BYTES, id);
    printf("transaction %s\nchain       %s\nsender      %s\nvalid until commit %" PRIu64 "\n", id,
           the.genesis.chain, cr_network_id(cr_client_text(json, "account")).text,
           the.tx.valid_until_commit);
    cr_cli_print_operations(json, NULL);
    json_decref(json);
    if (!cr_cli_printed()) return CR_EXIT_FAILED;
    if (the.yes || cr_cli_confirm("Sign it?")) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_FAILED, "nothing was signed; a script confirms with --yes");
}

static int sign(const char *path, const struct cr_secret_key *key)
{
    struct cr_public_key public;
    char why[CR_WHY_BYTES];
    size_t count;
    cr_secret_key_public(key, &public);
    const struct cr_hash own = cr_public_key_account(&public);
    if (!cr_hash_equal(&own, &the.tx.account)) {
        (void)cr_cli_fail(
            CR_EXIT_OK,
            "warning: this is not the sender's first key; that is right only after a change "
            "of its key");
    }
    int code = confirm();
    if (code != CR_EXIT_OK) return code;
    const enum cr_err err = cr_sign_built(key, public.alg, &the.builder, &count, why);
    if (err != CR_OK) return cr_cli_fail(cr_cli_exit_of_signing(err), "%s: %s", path, why);
    CR_ASSERT(cr_tx_decode(the.bytes, count, &the.tx) == CR_OK);
    json_t *json = cr_tx_json(&the.tx);
    code = cr_cli_save_json(path, json, cr_cli_replace_file);
    json_decref(json);
    return code;
}

static int run_tx_sign(const struct cr_command *command, int words, char **word)
{
    struct cr_secret_key *key = NULL;
    const struct cr_option list[] = {
        CR_OPT_GENESIS(&the.genesis_path),
        CR_OPT_OFFLINE_CONTEXT(&the.nodes),
        CR_OPT_TEXT("key", "FILE", &the.key_path, "the signing key; default: $CRETO_KEY"),
        CR_OPT_PASSPHRASE,
        CR_OPT_SWITCH("yes", &the.yes, "do not ask for confirmation"),
        CR_OPT_UNGUARDED};
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), &the.words);
    if (code >= 0) return code;
    const char *path = the.words.list[0], *signer = cr_cli_signer(the.key_path, &the.nodes, NULL);
    if (signer == NULL) return CR_EXIT_USAGE;
    if (strcmp(path, "-") == 0)
        return cr_cli_fail(CR_EXIT_USAGE, "name a file, because the signature is written into it");
    code = cr_cli_genesis_load(the.genesis_path, &the.nodes, &the.genesis);
    if (code == CR_EXIT_OK) code = read_transaction(path);
    if (code == CR_EXIT_OK) code = check_protocols(path);
    if (code == CR_EXIT_OK) code = cr_cli_guard_tx(NULL, &the.tx, NULL);
    if (code == CR_EXIT_OK) code = cr_cli_secret_key_load(signer, &key);
    if (code == CR_EXIT_OK) code = sign(path, key);
    cr_secret_key_free(key);
    return code;
}

const struct cr_command cr_offline_commands[] = {
    {"tx build", "FILE|-", run_tx_build, "Print an unsigned transaction, offline",
     "  $ creto tx build ops.json --account cold.json --valid-until 50000 > tx.json\n\n"
     "FILE has the same format as for 'tx submit'. When you send the transaction, N may be at\n"
     "most tx_ttl_max commits ahead.\n",
     NULL},
    {"tx sign", "FILE", run_tx_sign,
     "Review a transaction from 'tx build', and sign it in its file",
     "  $ creto tx sign tx.json --key cold.key --genesis genesis.json\n", NULL},
    {0},
};
