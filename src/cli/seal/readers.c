/* SPDX-License-Identifier: Apache-2.0 */
/* creto seal key|new|add|remove|renew|grant: who can open the records of a collection. */
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "cli/account_word.h"
#include "cli/seal/proposed.h"
#include "cli/seal/put.h"
#include "cli/signer.h"
#include "client/record_key.h"

enum { PROOF_ATTEMPTS = 6, PROOF_PAUSE_US = 200 * 1000, GRANT_PAGES_MAX = 100 };

static struct {
    struct cr_seal_words words;
    struct cr_words readers;
    const char *out;
    bool with_history, yes, asks;
    struct cr_seal_pin pin;
    struct cr_hash reader; /* of `recipient` */
    struct cr_age_recipient recipient;
    struct cr_seal_change change;
    struct cr_seal_head next;
    struct cr_collection *collection;
    char earlier_signer[2 * CR_HASH_BYTES + 1]; /* of the run that this one continues, or empty */
} the;

/* ---- key ---- */

static json_t *make_key(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    char why[CR_WHY_BYTES];
    (void)urls;
    if (cr_identities_provide(words->list[0], &the.recipient, why) == CR_OK)
        return cr_reader_key_put(&(struct cr_hash){{0}}, &the.recipient);
    *code = cr_cli_fail(CR_EXIT_USAGE, "%s", why);
    return NULL;
}

static int name_account(json_t *root, struct cr_urls *urls, const struct cr_hash *sender)
{
    (void)urls;
    the.reader = *sender;
    json_object_update_new(root, cr_reader_key_put(sender, &the.recipient));
    return CR_EXIT_OK;
}

static bool has_other_key(struct cr_urls *urls, const struct cr_hash *account)
{
    char path[2 * CR_STATE_KEY_BYTES_MAX], owner[2 * CR_HASH_BYTES + 1];
    struct cr_read keys;
    const struct cr_hash key_hash = cr_seal_key_hash(&the.recipient);
    const struct cr_seal_key own = cr_reader_key_record(account, &key_hash);
    cr_hex_encode(account->bytes, CR_HASH_BYTES, owner);
    (void)snprintf(path, sizeof path, "/v1/state?prefix=readers/%s/&owner=%s&values=0&limit=2",
                   owner, owner);
    if (cr_read(urls->client, CR_GET(path), &keys) != CR_FOUND) {
        (void)cr_cli_unknown("whether this secret replaces an earlier one", &keys);
        return the.asks; /* in doubt, a person decides */
    }
    bool has_other = false;
    const json_t *records = json_object_get(keys.json, "records");
    for (size_t i = 0; i < json_array_size(records); i++)
        has_other |= strcmp(cr_client_text(json_array_get(records, i), "key"), own.text) != 0;
    cr_read_free(&keys);
    return has_other;
}

/* A second secret is not one for a second collection. */
#define REPLACES                                                                              \
    "this secret replaces any earlier one of the account in all its collections, from their " \
    "next change of readers. "

static int confirm_key(const struct cr_tx_check *check)
{
    the.asks = !the.yes && cr_cli_is_person();
    if (!the.asks || !has_other_key(check->urls, &the.reader)) return CR_EXIT_OK;
    (void)cr_cli_fail(CR_EXIT_OK, REPLACES "A further collection needs no further secret");
    if (cr_cli_confirm("Replace it?")) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_FAILED, "nothing was published; keep using the earlier secret");
}

static int warn_of_former_key(const struct cr_tx_outcome *outcome, int code)
{
    if (code != CR_EXIT_OK || !has_other_key(outcome->urls, outcome->sender)) return code;
    return cr_cli_fail(
        code, "warning: " REPLACES
              "To read old and new values, append this file to the earlier one. To go back, "
              "run 'creto seal key' with the earlier file instead");
}

static int run_key(const struct cr_command *command, int words, char **word)
{
    const struct cr_option option =
        CR_OPT_SWITCH("yes", &the.yes, "do not ask before an earlier secret is replaced");
    const struct cr_tx_command own = {.options = &option,
                                      .options_count = 1,
                                      .make = make_key,
                                      .complete = name_account,
                                      .check_new = confirm_key,
                                      .conclude = warn_of_former_key};
    return cr_tx_submit_with(command, words, word, &own);
}

/* ---- what the words say ---- */

static int read_accounts(const struct cr_words *words, uint32_t first, struct cr_hash *out,
                         uint32_t *count)
{
    int code = CR_EXIT_OK;
    if (words->count - first > CR_SEAL_READERS_MAX)
        return cr_cli_fail(CR_EXIT_USAGE, "a collection has at most %d readers",
                           CR_SEAL_READERS_MAX);
    for (uint32_t i = first; i < words->count && code == CR_EXIT_OK; i++)
        code = cr_cli_account_of(words->list[i], &out[(*count)++]);
    return code;
}

/* The real operations are random. This one stands for them in the name of the pending file. */
static json_t *describe(const char *verb, int code)
{
    const struct cr_seal_change *change = &the.change;
    if (code != CR_EXIT_OK) return NULL;
    const struct cr_hash accounts[] = {cr_hash_of(change->added, sizeof change->added),
                                       cr_hash_of(change->removed, sizeof change->removed)};
    return json_pack("[{s:s, s:o, s:{s:o}}]", "op", "put", "key",
                     json_sprintf("%s/.%s", the.pin.name, verb), "value", "hex",
                     cr_json_hex((const uint8_t *)accounts, sizeof accounts));
}

static json_t *make_new(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    char why[CR_WHY_BYTES];
    (void)urls;
    the.change.is_first = true;
    if (the.out == NULL || the.readers.count == 0) {
        *code = cr_cli_fail(CR_EXIT_USAGE, "name the readers and the new file of the collection: "
                                           "--reader ACCOUNT... --out FILE");
    } else if (cr_seal_pin_name(&the.pin, words->list[0], why) != CR_OK) {
        *code = cr_cli_fail(CR_EXIT_USAGE, "%s", why);
    } else {
        *code = read_accounts(&the.readers, 0, the.change.added, &the.change.added_count);
    }
    return describe("seal", *code);
}

static int load_file(const struct cr_words *words)
{
    the.words.file = words->list[0];
    return cr_cli_pin_load(the.words.file, &the.pin);
}

static int need_identity(void)
{
    if (the.words.identity == NULL) the.words.identity = getenv("CRETO_IDENTITY");
    if (the.words.identity != NULL) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_USAGE, "--identity FILE is missing, which opens the history");
}

static json_t *make_add(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    (void)urls;
    *code = load_file(words);
    if (*code == CR_EXIT_OK && the.with_history) *code = need_identity();
    if (*code == CR_EXIT_OK)
        *code = read_accounts(words, 1, the.change.added, &the.change.added_count);
    return describe("seal", *code);
}

static json_t *make_remove(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    (void)urls;
    *code = load_file(words);
    if (*code == CR_EXIT_OK)
        *code = read_accounts(words, 1, the.change.removed, &the.change.removed_count);
    return describe("seal", *code);
}

static json_t *make_grant(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    the.with_history = true;
    json_decref(make_add(words, urls, code));
    return describe("grant", *code);
}

/* ---- grants of earlier generations ---- */

/* The bytes of a grant's key before its random end. They name the reader and the generation. */
static size_t measure_stem(const char *key)
{
    const char *slash = strrchr(key, '/');
    return slash != NULL ? (size_t)(slash - key) : 0;
}

/* Adds to the set `stems` the grants that an earlier run has written. Only those after the head
 * count: an older one may have the secret of a change that was never completed. */
static int list_earlier_grants(json_t *stems)
{
    char path[3 * CR_STATE_KEY_BYTES_MAX + 128];
    struct cr_record_key prefix;
    prefix.count =
        (size_t)snprintf((char *)prefix.bytes, sizeof prefix.bytes, "%s/.grant/", the.pin.name);
    (void)snprintf(path, sizeof path, "/v1/state?owner=%s&prefix=", the.earlier_signer);
    cr_record_key_add(&prefix, path, sizeof path);
    struct cr_pages pages = {.client = the.collection->prover.client,
                             .question = *CR_GET(path, .ignores_times = true),
                             .list = "records",
                             .limit = 1000,
                             .parameters = "&values=0"};
    for (uint32_t count = 0; count < GRANT_PAGES_MAX && !pages.is_done; count++) {
        if (cr_pages_next(&pages) != CR_FOUND)
            return cr_cli_unknown("what an earlier run has granted", &pages.page);
        for (size_t i = 0; i < json_array_size(pages.items); i++) {
            const json_t *record = json_array_get(pages.items, i);
            const char *key = cr_client_text(record, "key");
            if (measure_stem(key) > 0 &&
                strcmp(cr_client_text(record, "writer"), the.earlier_signer) == 0 &&
                cr_client_number(record, "version") > the.collection->current.version)
                json_object_setn_new(stems, key, measure_stem(key), json_true());
        }
    }
    cr_read_free(&pages.page);
    return CR_EXIT_OK;
}

static int drop_earlier_grants(json_t *transactions)
{
    json_t *stems = json_object();
    const int code = list_earlier_grants(stems);
    for (size_t i = json_array_size(transactions); i-- > 0;) {
        json_t *operations = json_array_get(transactions, i);
        for (size_t k = json_array_size(operations); k-- > 0;) {
            const char *key = cr_client_text(json_array_get(operations, k), "key");
            if (json_object_getn(stems, key, measure_stem(key))) json_array_remove(operations, k);
        }
        if (json_array_size(operations) == 0) json_array_remove(transactions, i);
    }
    json_decref(stems);
    return code;
}

/* With `last`, it leaves the operations of the last transaction there. */
static int send_grants(const struct cr_hash *reader, json_t *last)
{
    json_t *transactions = json_array();
    int code = cr_cli_collection_check(the.collection,
                                       cr_seal_grant(the.collection, reader, transactions));
    if (code == CR_EXIT_OK && the.earlier_signer[0] != 0) code = drop_earlier_grants(transactions);
    for (size_t i = 0; i < json_array_size(transactions) && code == CR_EXIT_OK; i++) {
        json_t *operations = json_array_get(transactions, i);
        if (last != NULL && i + 1 == json_array_size(transactions))
            json_array_extend(last, operations);
        else
            code = cr_tx_send_aside(operations, "the history is not granted yet");
    }
    json_decref(transactions);
    uint32_t lacking = the.collection->current.head.generation;
    for (uint32_t i = 0; i < the.collection->generations_count; i++)
        lacking -= the.collection->generations[i].identity != NULL;
    if (code != CR_EXIT_OK || lacking == 0) return code;
    return cr_cli_fail(
        code, "generations that your identity does not open, and cannot grant: %" PRIu32, lacking);
}

static int amend_grant(struct cr_tx_draft *draft)
{
    const int code = cr_cli_collection_open_to_send(draft, the.words, &the.pin, &the.collection);
    json_array_clear(draft->operations);
    return code == CR_EXIT_OK ? send_grants(&the.change.added[0], draft->operations) : code;
}

/* ---- a new generation ---- */

static void name_changed_keys(void)
{
    char id[2 * CR_HASH_BYTES + 1], old_name[CR_KEY_NAME_BYTES], name[CR_KEY_NAME_BYTES];
    for (uint32_t i = 0; i < the.next.readers_count; i++) {
        const struct cr_seal_reader *reader = &the.next.readers[i];
        const struct cr_seal_reader *old =
            cr_seal_head_find(&the.collection->current.head, &reader->account);
        if (old == NULL || cr_hash_equal(&old->key_hash, &reader->key_hash)) continue;
        cr_hex_encode(reader->account.bytes, CR_HASH_BYTES, id);
        (void)cr_cli_fail(
            CR_EXIT_OK,
            "reader %s has changed its key from %s to %s. It will need the new secret for new "
            "values; 'creto seal grant' lets that open the earlier ones",
            id, cr_seal_key_name(&old->key_hash, old_name),
            cr_seal_key_name(&reader->key_hash, name));
    }
}

static int amend_change(struct cr_tx_draft *draft)
{
    char why[CR_WHY_BYTES], manager[2 * CR_HASH_BYTES + 1];
    if (the.change.is_first) {
        the.pin.genesis_id = *draft->genesis_id;
        the.pin.manager = *draft->sender;
    }
    cr_hex_encode(the.pin.manager.bytes, CR_HASH_BYTES, manager);
    if (!cr_hash_equal(draft->sender, &the.pin.manager))
        return cr_cli_fail(CR_EXIT_AUTH, "only its manager, account %s, changes the readers of %s",
                           manager, the.pin.name);
    int code = cr_cli_collection_open_to_send(draft, the.words, &the.pin, &the.collection);
    if (code != CR_EXIT_OK) return code;
    json_t *grants = json_array();
    json_array_clear(draft->operations);
    the.change.maker = *draft->signer;
    code =
        cr_cli_collection_check(the.collection, cr_seal_change(the.collection, &the.change, grants,
                                                               draft->operations, &the.next));
    if (code == CR_EXIT_OK) name_changed_keys();
    if (code == CR_EXIT_OK) code = cr_tx_send_aside(grants, "the readers have not changed");
    json_t *gives = cr_seal_gives(the.collection, draft->signer, grants);
    if (code == CR_EXIT_OK && gives != NULL)
        code = cr_tx_send_aside(gives, "the readers have not changed");
    json_decref(gives);
    json_decref(grants);
    const enum cr_err err =
        code == CR_EXIT_OK && the.out != NULL ? cr_seal_pin_save(the.out, &the.pin, why) : CR_OK;
    if (err != CR_OK) code = cr_cli_fail(cr_cli_exit_of(err), "%s", why);
    if (code != CR_EXIT_OK && the.change.is_first && the.collection->remembered.version == 0)
        (void)cr_cli_collection_forget(&the.pin); /* there is none */
    return code;
}

static void print_readers(void)
{
    char id[2 * CR_HASH_BYTES + 1], name[CR_KEY_NAME_BYTES];
    printf("generation %" PRIu32 " of %s\n", the.next.generation, the.pin.name);
    for (uint32_t i = 0; i < the.next.readers_count; i++) {
        cr_hex_encode(the.next.readers[i].account.bytes, CR_HASH_BYTES, id);
        printf("reader     %s  key %s\n", cr_network_account(id).text,
               cr_seal_key_name(&the.next.readers[i].key_hash, name));
    }
    (void)fflush(stdout); /* advice follows on stderr */
}

/* Whether a later head still has the readers as this command has left them. */
static bool keeps_change(const struct cr_seal_head *head)
{
    for (uint32_t i = 0; i < the.change.added_count; i++)
        if (cr_seal_head_find(head, &the.change.added[i]) == NULL) return false;
    for (uint32_t i = 0; i < the.change.removed_count; i++)
        if (cr_seal_head_find(head, &the.change.removed[i]) != NULL) return false;
    return true;
}

/* One node could pretend that a reader was removed. The proof also makes this user remember it. */
static int prove_next(bool may_be_superseded)
{
    struct cr_collection *c = the.collection;
    for (uint32_t i = 0; i < PROOF_ATTEMPTS; i++) {
        (void)usleep(i * PROOF_PAUSE_US);
        if (cr_seal_prove_head(c, CR_SEAL_MANAGER) != CR_OK) continue;
        if (cr_seal_head_equal(&c->current.head, &the.next)) return CR_EXIT_OK;
        if (c->current.head.generation <= the.next.generation) continue;
        if (may_be_superseded || keeps_change(&c->current.head)) return CR_EXIT_OK;
        return cr_cli_fail(CR_EXIT_CONFLICT,
                           "the readers have changed again since; look at 'creto seal show'");
    }
    return cr_cli_fail(CR_EXIT_UNKNOWN, "no receipt shows the new head, so do not rely on it yet; "
                                        "look at 'creto seal show', also with other nodes");
}

/* Goes on where an earlier run has stopped, so that the change is still proven and granted. */
static int resume_change(const struct cr_tx_outcome *outcome)
{
    if (!cr_cli_find_head(outcome->resumed, &the.next))
        return cr_cli_fail(CR_EXIT_FAILED,
                           "the pending transaction changes no readers; look at 'creto seal show'");
    cr_hex_encode(outcome->resumed->account.bytes, CR_HASH_BYTES, the.earlier_signer);
    the.words.trust = outcome->trust_flag;
    if (the.change.is_first) the.words.file = the.out;
    return cr_cli_collection_open(outcome->urls, &the.words, the.change.is_first ? NULL : &the.pin,
                                  &the.collection);
}

/* The current head is proven, and is not older than the change. */
static int grant_history(void)
{
    char id[2 * CR_HASH_BYTES + 1];
    int code = CR_EXIT_OK;
    for (uint32_t i = 0; i < the.change.added_count && code == CR_EXIT_OK; i++) {
        const struct cr_hash *reader = &the.change.added[i];
        cr_hex_encode(reader->bytes, CR_HASH_BYTES, id);
        if (cr_seal_head_find(&the.collection->current.head, reader) != NULL)
            code = send_grants(reader, NULL);
        else
            (void)cr_cli_fail(code, "reader %s was removed since, and gets no grant now", id);
    }
    if (code == CR_EXIT_OK) return code;
    return cr_cli_fail(code, "the readers have changed, but 'creto seal grant' must still give "
                             "them the history");
}

static int conclude_change(const struct cr_tx_outcome *outcome, int code)
{
    if (outcome->result == CR_RESULT_CHECK_FAILED)
        return cr_cli_fail(CR_EXIT_CONFLICT, "the head or the key of a reader has changed "
                                             "meanwhile; run the command again");
    if (outcome->is_stored && !the.with_history) return code; /* no step is left */
    const bool is_executed = outcome->is_executed || outcome->resumed != NULL;
    if (code == CR_EXIT_OK && outcome->resumed != NULL) code = resume_change(outcome);
    if (code == CR_EXIT_OK && is_executed) code = prove_next(outcome->is_stored);
    if (code != CR_EXIT_OK) return code;
    if (outcome->prints && !outcome->is_stored && the.next.generation > 0) print_readers();
    if (!is_executed && the.with_history)
        return cr_cli_fail(code, "the history is not granted yet: once the account is a reader, "
                                 "run 'creto seal grant'");
    if (!is_executed) return code;
    if (the.with_history) return grant_history();
    if (!the.change.is_first) return code;
    return cr_cli_fail(code,
                       "give %s to writers and readers. If all readers lose their secrets, the "
                       "values are lost: add a reader whose secret stays offline",
                       the.out);
}

static int change(const struct cr_command *command, int words, char **word, cr_tx_make *make,
                  const struct cr_option *options, uint32_t options_count)
{
    const struct cr_tx_command own = {.options = options,
                                      .options_count = options_count,
                                      .make = make,
                                      .from = &the.pin.manager,
                                      .amend = amend_change,
                                      .conclude = conclude_change};
    return cr_tx_submit_with(command, words, word, &own);
}

static int run_new(const struct cr_command *command, int words, char **word)
{
    const struct cr_option options[] = {
        CR_OPT_LIST("reader", "ACCOUNT", &the.readers,
                    "a reader; repeat for up to 32 readers, who must include the signer"),
        CR_OPT_TEXT("out", "FILE", &the.out, "the collection file to create")};
    return change(command, words, word, make_new, options, CR_COUNT_OF(options));
}

static int run_add(const struct cr_command *command, int words, char **word)
{
    const struct cr_option options[] = {
        CR_OPT_SWITCH("history", &the.with_history, "also let them open the earlier values"),
        CR_OPT_IDENTITY_FOR(&the.words, "history")};
    return change(command, words, word, make_add, options, CR_COUNT_OF(options));
}

static int run_remove(const struct cr_command *command, int words, char **word)
{
    return change(command, words, word, make_remove, NULL, 0);
}

static int run_renew(const struct cr_command *command, int words, char **word)
{
    const struct cr_option option = CR_OPT_UNPROVEN(&the.words);
    return change(command, words, word, make_add, &option, 1);
}

static int run_grant(const struct cr_command *command, int words, char **word)
{
    const struct cr_option option = CR_OPT_IDENTITY(&the.words);
    const struct cr_tx_command own = {
        .options = &option, .options_count = 1, .make = make_grant, .amend = amend_grant};
    return cr_tx_submit_with(command, words, word, &own);
}

const struct cr_command cr_seal_readers_commands[] = {
    {"seal key", "FILE", run_key, "Generate a reader's secret, and publish its public key",
     "  $ creto seal key b.age --key b.key\n\n"
     "If FILE exists, the command publishes its last identity's key. Keep a copy of FILE.\n"
     "One secret serves all collections of an account, and a new secret replaces it everywhere.\n",
     NULL},
    {"seal new", "NAME", run_new, "Create a collection, which seals the records under NAME/",
     "  $ creto seal new deals/ab --reader a.json --reader b.json --out ab.json\n"
     "\nThe signer, or the group of --as, becomes its manager.\n",
     NULL},
    {"seal add", "FILE ACCOUNT...", run_add, "Let accounts open the values that are sealed later",
     "  $ creto seal add ab.json c.json --history --identity a.age\n", NULL},
    {"seal remove", "FILE ACCOUNT...", run_remove,
     "Remove readers, so that they cannot open later values",
     "  $ creto seal remove ab.json b.json\n\n"
     "Removed readers can still open the earlier values.\n",
     NULL},
    {"seal renew", "FILE", run_renew, "Start a new key generation with the readers' newest keys",
     "  $ creto seal renew ab.json\n"
     "\nWriters need this after a recovery, and when the nodes have pruned the last change.\n",
     NULL},
    {"seal grant", "FILE ACCOUNT", run_grant, "Let a reader open every value that you can open",
     "  $ creto seal grant ab.json b.json --identity a.age\n\n"
     "Any reader can run this command, for example for a reader who has replaced a lost secret.\n",
     NULL},
    {0},
};
