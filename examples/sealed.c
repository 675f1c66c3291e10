/* SPDX-License-Identifier: Apache-2.0 */
/* sealed.c: one account makes a collection, seals a value, reads it, and discloses it. It writes
 * the files example.age and example.json.
 *
 *   cc sealed.c $(pkg-config --cflags --libs creto-client) -o sealed
 *   ./sealed http://127.0.0.1:7080 trust.json client.key ACCOUNT */
#include <creto/client.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct cr_client *client;
static struct cr_client_key *key;
static char why[CR_WHY_BYTES];

static void must(enum cr_err err)
{
    if (err == CR_OK) return;
    fprintf(stderr, "sealed: %s\n", why[0] != 0 ? why : cr_err_text(err));
    exit(1);
}

/* Frees the operations. */
static void send_operations(char *operations)
{
    struct cr_terms terms;
    struct cr_bytes tx;
    struct cr_call *call;
    struct cr_call_result result;
    must(cr_client_terms(client, &terms, why));
    must(cr_client_sign(key, &terms, operations, &tx, why));
    must(cr_client_submit(client, &tx, 1, 30000, &call));
    must(cr_call_wait(call));
    const enum cr_outcome outcome = cr_call_outcome(call, 0, &result);
    (void)snprintf(why, sizeof why, "%s", outcome == CR_OUTCOME_FINAL ? "" : result.result);
    must(outcome == CR_OUTCOME_FINAL ? CR_OK : CR_ERR_MISMATCH);
    cr_call_free(call);
    free(tx.bytes);
    free(operations);
}

static struct cr_collection *make_collection(const char *account)
{
    const struct cr_collection_options files = {.file = "example.json",
                                                .identity_file = "example.age"};
    const char *const readers[] = {account, NULL};
    const struct cr_readers_change change = {.maker = account, .added = readers, .is_first = true};
    struct cr_collection *collection;
    struct cr_change_operations steps;
    char *operations;
    must(cr_client_reader_key(files.identity_file, account, &operations, why));
    send_operations(operations);
    must(cr_collection_make_file(client, files.file, "example", account, why));
    must(cr_collection_open(client, &files, &collection, why));
    must(cr_collection_change(collection, &change, &steps, why));
    send_operations(steps.grants);
    send_operations(steps.head);
    return collection;
}

/* The caller frees the call. */
static struct cr_call *fetch(const char *path)
{
    struct cr_call *call;
    must(cr_client_get(client, path, 30000, &call));
    must(cr_call_wait(call));
    return call;
}

static void list_values(struct cr_collection *collection)
{
    struct cr_call *call = fetch("/v1/state?prefix=example/");
    char *page;
    must(cr_collection_open_answer(collection, (const char *)cr_call_body(call, NULL), &page, why));
    puts(page);
    free(page);
    cr_call_free(call);
}

/* The reader hands over the receipt and the secret. The auditor needs no node. */
static void disclose(const struct cr_opened *opened)
{
    const char *const expected[] = {"key=example/17", "value=price 41.50", NULL};
    struct cr_receipt_query query = {.expected = expected};
    char path[128];
    (void)snprintf(path, sizeof path, "/v1/transactions/%s/receipt", opened->transaction);
    struct cr_call *call = fetch(path);
    query.receipt.bytes = cr_call_body(call, &query.receipt.count);
    must(cr_client_verify_disclosure(client, &query, opened->secret, NULL, why));
    printf("an auditor sees: %s\n", (const char *)opened->value);
    cr_call_free(call);
}

int main(int count, char **word)
{
    static struct cr_opened opened;
    struct cr_client_options options;
    char *operations;
    if (count != 5) {
        fputs("usage: sealed URL[,URL] TRUST-FILE KEY-FILE ACCOUNT\n", stderr);
        return 2;
    }
    cr_client_defaults(&options);
    options.nodes = word[1];
    options.trust_file = word[2];
    must(cr_client_open(&options, &client, why));
    must(cr_client_key_load(word[3], &key, why));
    struct cr_collection *collection = make_collection(word[4]);

    const char *name = "example/17", *value = "price 41.50";
    const struct cr_plain_record record = {name, value, strlen(name), strlen(value)};
    must(cr_collection_seal(collection, word[4], &record, &operations, why));
    send_operations(operations);
    list_values(collection);
    must(cr_collection_get(collection, name, strlen(name), &opened, why));
    disclose(&opened);

    cr_collection_close(collection);
    cr_client_key_free(key);
    cr_client_close(client);
    return 0;
}
