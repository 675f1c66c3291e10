/* SPDX-License-Identifier: Apache-2.0 */
/* creto seal show|disclose|forget: the commands of sealed records that send nothing. */
#include <inttypes.h>

#include "cli/query/query.h"

static struct cr_query query;

/* ---- show ---- */

static json_t *head_json(const struct cr_collection *c)
{
    const struct cr_seal_head *head = &c->current.head;
    json_t *readers = json_array();
    for (uint32_t i = 0; i < head->readers_count; i++) {
        const struct cr_seal_reader *reader = &head->readers[i];
        json_array_append_new(
            readers, json_pack("{s:o, s:s}", "account", cr_json_id(&reader->account), "key",
                               cr_reader_key_record(&reader->account, &reader->key_hash).text));
    }
    return json_pack("{s:s, s:o, s:I, s:o, s:o, s:o}", "name", c->pin.name, "manager",
                     cr_json_id(&c->pin.manager), "generation", (json_int_t)head->generation, "era",
                     cr_json_number(head->era), "version", cr_json_number(c->current.version),
                     "readers", readers);
}

static void print_head(const json_t *head)
{
    const json_t *readers = json_object_get(head, "readers");
    printf("collection  %s\nmanager     %s\ngeneration  %" PRIu64 ", since commit %" PRIu64 "\n",
           cr_client_text(head, "name"), cr_network_account(cr_client_text(head, "manager")).text,
           cr_client_number(head, "generation"), cr_client_number(head, "version"));
    for (size_t i = 0; i < json_array_size(readers); i++) {
        const json_t *reader = json_array_get(readers, i);
        printf("reader      %s  key %s\n",
               cr_network_account(cr_client_text(reader, "account")).text,
               strrchr(cr_client_text(reader, "key"), '/') + 1);
    }
}

static int run_show(const struct cr_command *command, int words, char **word)
{
    static struct cr_seal_words given;
    const struct cr_option more[] = {CR_OPT_TRUST(&given.trust), CR_OPT_UNPROVEN(&given)};
    int code = cr_cli_open_query(command, words, word, &query, more, CR_COUNT_OF(more));
    if (code >= 0) return code;
    given.file = query.words.list[0];
    code = cr_cli_collection_open(&query.urls, &given, NULL, &query.collection);
    if (code == CR_EXIT_OK)
        code = cr_cli_collection_check(query.collection,
                                       cr_seal_prove_head(query.collection, CR_SEAL_READER));
    if (code != CR_EXIT_OK) return code;
    json_t *head = head_json(query.collection);
    if (query.json)
        cr_cli_print_json(json_incref(head));
    else
        print_head(head);
    json_decref(head);
    return code;
}

/* ---- disclose ---- */

struct secret {
    char text[2 * (sizeof(struct cr_age_file_key) + CR_HASH_BYTES) + 3];
};

/* The receipt of a record has no sender, so its secret names the account of the binding. */
static struct secret write_secret(const struct cr_unsealed *opened)
{
    char key[2 * sizeof opened->file_key + 1], account[2 * CR_HASH_BYTES + 1];
    struct secret secret;
    cr_hex_encode(opened->file_key.bytes, sizeof opened->file_key, key);
    cr_hex_encode(opened->sender.bytes, CR_HASH_BYTES, account);
    if (query.seal.is_unproven)
        (void)snprintf(secret.text, sizeof secret, "%s\n%s\n", key, account);
    else
        (void)snprintf(secret.text, sizeof secret, "%s\n", key);
    return secret;
}

/* The value was read without proof, so the receipt may show another one. */
static int fetch_record_receipt(struct cr_receipt_order *order, const char *secret)
{
    static struct cr_record_key key;
    static struct cr_plaintext plaintext;
    if (!cr_cli_read_key(&query, &key)) return CR_EXIT_USAGE;
    order->key = &key;
    const int code = cr_cli_receipt_fetch_dated(&query.urls, order);
    if (code != CR_EXIT_OK ||
        cr_receipt_disclose_record(&order->receipt, &query.collection->pin.genesis_id, secret,
                                   &plaintext))
        return code;
    cr_cli_receipt_remove(order);
    return cr_cli_fail(CR_EXIT_CONFLICT, "the record has changed meanwhile; run the command again");
}

static int report_disclosure(const char *name, const struct cr_unsealed *opened, bool is_large)
{
    char more[CR_PATH_BYTES_MAX + 32] = "";
    if (query.json && query.seal.is_unproven) {
        cr_cli_print_json(json_pack("{s:b}", "unproven", true));
    } else if (query.json) {
        cr_cli_print_json(json_pack("{s:o, s:o}", "transaction", cr_json_id(&opened->transaction),
                                    "sender", cr_json_id(&opened->sender)));
    }
    if (is_large) (void)snprintf(more, sizeof more, " --transaction %s.tlog-proof.tx", name);
    return cr_cli_fail(
        CR_EXIT_OK, "an auditor runs: creto-verify %s.tlog-proof --open %s.secret%s --trust FILE",
        name, name, query.seal.is_unproven ? " --unproven" : more);
}

static int save_disclosure(const char *name, const struct cr_unsealed *opened)
{
    static struct cr_receipt_order order;
    static char receipt_path[CR_PATH_BYTES_MAX + 16];
    char secret_path[CR_PATH_BYTES_MAX + 16];
    if (opened->is_sender_unknown) {
        return cr_cli_fail(CR_EXIT_VERIFICATION,
                           "a copy would disclose another record; ask an archive node, or "
                           "let the owner write the value again");
    }
    const struct secret secret = write_secret(opened);
    (void)snprintf(receipt_path, sizeof receipt_path, "%s.tlog-proof", name);
    (void)snprintf(secret_path, sizeof secret_path, "%s.secret", name);
    order.path = receipt_path;
    order.trust = *query.collection->prover.trust;
    order.id = query.seal.is_unproven ? NULL : &opened->transaction;
    int code = cr_cli_check_free(name, ".secret");
    if (code == CR_EXIT_OK) code = cr_cli_check_free(name, ".tlog-proof");
    if (code != CR_EXIT_OK) return code;
    code = order.id != NULL ? cr_cli_receipt_fetch(&query.urls, &order)
                            : fetch_record_receipt(&order, secret.text);
    if (code == CR_EXIT_OK)
        code = cr_cli_check_written(secret_path, cr_cli_write_secret(secret_path, secret.text));
    return code == CR_EXIT_OK ? report_disclosure(name, opened, order.is_large) : code;
}

static int run_disclose(const struct cr_command *command, int words, char **word)
{
    static struct cr_unsealed opened;
    const char *out = NULL;
    json_t *record = NULL;
    const struct cr_option more[] = {
        CR_OPT_TEXT("out", "NAME", &out, "write NAME.tlog-proof and NAME.secret"),
        CR_OPT_SEAL(&query.seal),
        CR_OPT_IDENTITY(&query.seal),
        CR_OPT_TRUST(&query.seal.trust),
        CR_OPT_UNPROVEN(&query.seal),
        CR_OPT_AT(&query),
        CR_OPT_HEX(&query.hex)};
    int code = cr_cli_open_query(command, words, word, &query, more, CR_COUNT_OF(more));
    if (code >= 0) return code;
    if (out == NULL || query.collection == NULL)
        return cr_cli_fail(CR_EXIT_USAGE,
                           "name the collection and the files: --seal FILE --out NAME");
    if (query.seal.is_unproven && query.at != NULL) {
        return cr_cli_fail(
            CR_EXIT_USAGE,
            "--unproven discloses only the current value; for --at, ask an archive node");
    }
    code = cr_cli_fetch_record(&query, &record);
    if (code == CR_EXIT_OK) {
        code = cr_cli_collection_check(
            query.collection,
            cr_seal_open_record(query.collection, json_object_get(record, "key"), record, &opened));
    }
    json_decref(record);
    return code == CR_EXIT_OK ? save_disclosure(out, &opened) : code;
}

/* ---- forget ---- */

static int run_forget(const struct cr_command *command, int words, char **word)
{
    struct cr_seal_pin pin;
    int code = cr_options_read(command, words, word, NULL, 0, &query.words);
    if (code >= 0) return code;
    code = cr_cli_pin_load(query.words.list[0], &pin);
    return code == CR_EXIT_OK ? cr_cli_collection_forget(&pin) : code;
}

const struct cr_command cr_seal_show_commands[] = {
    {"seal show", "FILE", run_show, "Show the proven readers of a collection",
     "  $ creto seal show ab.json --trust trust.json\n", NULL},
    {"seal disclose", "KEY", run_disclose, "Let an auditor open one record, and verify it",
     "  $ creto seal disclose deals/ab/17 --seal ab.json --identity a.age --out 17\n"
     "\nThe secret opens no other record. With --unproven the auditor sees what the record holds\n"
     "today, but not who sent it.\n",
     NULL},
    {"seal forget", "FILE", run_forget, "Delete this user's cached state of a collection",
     "  $ creto seal forget ab.json\n\n"
     "Until you use the collection again, the CLI relies on the ledger alone to decide whether\n"
     "to refuse plaintext values in it.\n",
     NULL},
    {0},
};
