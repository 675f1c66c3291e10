/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: the C library as a client of the sweep of lies.
 * Method: `lies_client FUNCTION WORD...` calls one function, prints its result, and exits. It takes
 * the variables of the command. A collection is named by its file and an identity file. The calls
 * that write take their options from WRITE_ONCE, WRITE_ACCOUNT and WRITE_TIMEOUT_MS. */
#include <creto/client.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { TIMEOUT_MS = 60 * 1000 };

static struct cr_client *client;
static struct cr_client_key *key;
static struct cr_call *call;
static char why[CR_WHY_BYTES], *text;

static void must(enum cr_err err)
{
    if (err == CR_OK) return;
    printf("error %d: %s\n", (int)err, call ? cr_call_error(call) : why);
    exit(1);
}

static void await_call(void)
{
    must(cr_call_wait(call));
    (void)fprintf(stderr, "%s\n%s\n", cr_call_warning(call), cr_call_overruled(call));
}

/* Only the log names a node that has lied in a read which the library makes for itself. */
static void print_warning(void *, enum cr_client_log_level level, const char *line)
{
    if (level == CR_CLIENT_LOG_WARNING) (void)fprintf(stderr, "%s\n", line);
}

static struct cr_terms ask_terms(void)
{
    struct cr_terms terms;
    must(cr_client_terms(client, &terms, why));
    return terms;
}

static void print_result(enum cr_outcome outcome, const struct cr_call_result *r)
{
    printf("outcome %d %s %s commit %" PRIu64 " position %u failed %u\n", (int)outcome, r->id,
           r->result, r->commit_index, r->position, r->operations_failed);
}

static void print_run(void)
{
    struct cr_run run;
    if (cr_call_run(call, 0, 0, &run)) printf("%s %s %s\n", run.result, run.contract, run.json);
}

static void submit(const char *operations)
{
    const struct cr_terms terms = ask_terms();
    struct cr_bytes tx;
    struct cr_call_result result;
    must(cr_client_sign(key, &terms, operations, &tx, why));
    must(cr_client_submit(client, &tx, 1, TIMEOUT_MS, &call));
    free(tx.bytes);
    await_call();
    print_result(cr_call_outcome(call, 0, &result), &result);
    printf("%s %s\n", cr_call_operation(call, 0, 0), cr_call_operation(call, 0, 1));
    print_run();
}

static void submit_once(const char *name, const char *operations)
{
    const struct cr_keyed_request request = {
        .folder = ".", .idempotency_key = name, .operations = operations, .timeout_ms = TIMEOUT_MS};
    struct cr_keyed_result result;
    must(cr_client_submit_once(client, key, &request, &result, why));
    print_result(result.outcome, &result.transaction);
    (void)fprintf(stderr, "%s\n", result.overruled);
    text = result.json;
}

/* As tests/interop/one_call expects it. */
static void print_written(enum cr_err err, const struct cr_written *w)
{
    const char *status = err == CR_ERR_REJECTED       ? "rejected"
                         : err == CR_ERR_OUTCOME_OPEN ? "open"
                         : err == CR_ERR_MALFORMED    ? "invalid"
                         : err != CR_OK               ? cr_err_name(err)
                         : w->status == CR_DONE       ? "done"
                                                      : "done before";
    printf("{\"status\": \"%s\", \"id\": \"%s\", \"commit_index\": %" PRIu64
           ", \"result\": \"%s\", \"operation\": %d, \"transaction\": \"",
           status, w->id, w->commit_index, w->result, w->operation);
    for (size_t i = 0; i < w->transaction.count; i++)
        printf("%02x", w->transaction.bytes[i]);
    puts("\"}");
    free(w->transaction.bytes);
    (void)fprintf(stderr, "%s\n%s\n", w->warning, w->overruled);
    (void)snprintf(why, sizeof why, "%s", cr_client_error(client));
    must(err);
}

static void write_in_one_call(const char *name, char **word)
{
    const char *timeout = getenv("WRITE_TIMEOUT_MS"), *account = getenv("WRITE_ACCOUNT");
    const struct cr_write_options options = {
        .once = getenv("WRITE_ONCE"),
        .timeout_ms = timeout ? (uint32_t)strtoul(timeout, NULL, 10) : TIMEOUT_MS};
    struct cr_written written;
    enum cr_err err;
    if (account) must(cr_client_key_set_account(key, account, why));
    if (strcmp(name, "put") == 0) {
        err = cr_client_put(client, key, word[0], word[1], &options, &written);
    } else if (strcmp(name, "delete") == 0) {
        err = cr_client_delete(client, key, word[0], &options, &written);
    } else if (strcmp(name, "transfer") == 0) {
        const uint64_t amount = strtoull(word[1], NULL, 10);
        err = cr_client_transfer(client, key, word[0], amount, &options, &written);
    } else {
        err = cr_client_write(client, key, word[0], &options, &written);
    }
    print_written(err, &written);
}

/* The two writes share a transaction, in which the second one fails. */
static void write_shared(const char *name, const char *absent)
{
    const struct cr_shared_writer_options options = {.timeout_ms = TIMEOUT_MS};
    struct cr_shared_writer *writer;
    struct cr_call *calls[2];
    must(cr_shared_writer_open(client, key, &options, &writer, why));
    must(cr_shared_writer_put(writer, name, strlen(name), "x", 1, &calls[0]));
    must(cr_shared_writer_delete(writer, absent, strlen(absent), &calls[1]));
    cr_shared_writer_close(writer);
    for (int i = 0; i < 2; i++) {
        struct cr_write_result r;
        call = calls[i];
        await_call();
        const enum cr_outcome outcome = cr_call_write_outcome(call, &r);
        printf("outcome %d %s %s commit %" PRIu64 " position %u operation %u\n", (int)outcome, r.id,
               r.result, r.commit_index, r.position, r.operation);
        cr_call_free(call);
    }
}

static void follow_to_an_event(const char *filter, const char *after)
{
    struct cr_event event;
    must(cr_client_follow(client, filter, after, &call));
    for (await_call(); !cr_call_event(call, 0, &event); await_call())
        cr_call_follow_on(call);
    printf("\"%s\" %s %s\n", event.id, event.type, event.json);
}

static void call_client(const char *name, char **word)
{
    if (strcmp(name, "terms") == 0) {
        const struct cr_terms terms = ask_terms();
        printf("chain %d until %" PRIu64 "\n", terms.genesis_id[0], terms.valid_until_commit);
    } else if (strcmp(name, "submit") == 0) {
        submit(word[0]);
    } else if (strcmp(name, "submit_once") == 0) {
        submit_once(word[0], word[1]);
    } else if (strcmp(name, "get") == 0) {
        must(cr_client_get(client, word[0], TIMEOUT_MS, &call));
        await_call();
        printf("%s", (const char *)cr_call_body(call, NULL));
    } else if (strcmp(name, "follow") == 0) {
        follow_to_an_event(word[0], word[1]);
    } else if (strcmp(name, "add_fuel") == 0) {
        const struct cr_terms terms = ask_terms();
        must(cr_client_add_fuel(client, key, &terms, word[0], &text, why));
        submit(text);
    } else if (strcmp(name, "dry_run") == 0) {
        const struct cr_terms terms = ask_terms();
        const struct cr_dry_run_request request = {.operations = word[0]};
        struct cr_dry_run_result result;
        must(cr_client_dry_run(client, key, &terms, &request, &result, why));
        printf("fee %llu\n", (unsigned long long)result.fee);
        submit(text = result.operations);
    } else if (strcmp(name, "query") == 0) {
        must(cr_client_query(client, word[0], word[1], "", 0, TIMEOUT_MS, &call));
        await_call();
        print_run();
    } else if (strcmp(name, "update_trust") == 0) {
        must(cr_client_update_trust(client, word[0], &text, why));
        (void)fprintf(stderr, "%s\n", why);
    } else {
        write_in_one_call(name, word);
    }
}

static void call_collection(const char *name, const char *file, const char *identity, char **word)
{
    static struct cr_collection *collection;
    static struct cr_opened opened;
    static struct cr_change_operations operations;
    const struct cr_collection_options options = {
        .file = file, .identity_file = identity, .memory_file = "remembered"};
    must(cr_collection_open(client, &options, &collection, why));
    if (strcmp(name, "seal") == 0) {
        const struct cr_plain_record record = {word[1], "x", strlen(word[1]), 1};
        must(cr_collection_seal(collection, word[0], &record, &text, why));
        submit(text);
    } else if (strcmp(name, "get") == 0) {
        must(cr_collection_get(collection, word[0], strlen(word[0]), &opened, why));
        printf("%s %s %s\n", (const char *)opened.value, opened.sender, opened.transaction);
    } else if (strcmp(name, "open_answer") == 0) {
        must(cr_collection_open_answer(collection, word[0], &text, why));
    } else if (strcmp(name, "change") == 0) {
        const struct cr_readers_change change = {.maker = word[0]};
        must(cr_collection_change(collection, &change, &operations, why));
        printf("%s\n%s\n", operations.grants, operations.head);
    } else if (strcmp(name, "grant") == 0) {
        must(cr_collection_grant(collection, word[0], 0, &text, why));
    }
}

int main(int count, char **word)
{
    struct cr_client_options options;
    if (count < 2) return 2;
    cr_client_defaults(&options);
    options.keeps_warm = false; /* so it asks the liars first */
    options.nodes = getenv("CRETO_API");
    options.context = getenv("CRETO_CONTEXT");
    options.trust_file = getenv("CRETO_TRUST");
    must(cr_client_open(&options, &client, why));
    must(cr_client_key_load(getenv("CRETO_KEY"), &key, why));
    if (!strstr(word[1], "cr_client_")) cr_client_set_log(client, print_warning, NULL);
    if (strstr(word[1], "cr_client_"))
        call_client(word[1] + strlen("cr_client_"), word + 2);
    else if (strcmp(word[1], "cr_shared_writer_open") == 0)
        write_shared(word[2], word[3]);
    else
        call_collection(word[1] + strlen("cr_collection_"), word[2], word[3], word + 4);
    if (text) puts(text);
    return 0;
}
