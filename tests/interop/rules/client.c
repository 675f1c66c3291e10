/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: the C library as a client of tests/interop/rules.sh.
 * Method: the protocol of clients.mjs. One process has all clients, each in a thread. */
#include <creto/client.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { LINE_BYTES = 4096, WORDS_MAX = 8, CLIENTS_MAX = 10000 };

static _Thread_local const char *name;
static _Thread_local struct cr_client *client;
static _Thread_local uint32_t timeout_ms;

static void say(const char *kind, const char *text)
{
    flockfile(stdout);
    printf("%s\t%s\t", name, kind);
    for (; *text; text++)
        putchar(*text == '\n' ? '\t' : *text);
    putchar('\n');
    (void)fflush(stdout);
    funlockfile(stdout);
}

static const char *path_of(const char *start, const char *text, const char *end)
{
    static _Thread_local char path[4 * LINE_BYTES];
    size_t at = (size_t)snprintf(path, sizeof path, "%s", start);
    for (; *text; text++) {
        if (strchr(":;?#%&+ ", *text))
            at += (size_t)snprintf(path + at, sizeof path - at, "%%%02X", (unsigned)*text);
        else
            path[at++] = *text;
    }
    (void)snprintf(path + at, sizeof path - at, "%s", end);
    return path;
}

static const char *given(const char *word)
{
    return strcmp(word, "-") == 0 ? NULL : word;
}

static void open_client(char **word)
{
    char why[CR_WHY_BYTES];
    struct cr_client_options options;
    cr_client_defaults(&options);
    options.keeps_warm = false; /* so it meets the first node first; the gateway has a warm pool */
    options.nodes = word[0];
    options.agree = given(word[1]) != NULL;
    timeout_ms = 1000 * (uint32_t)strtoul(word[2], NULL, 10);
    options.trust_file = given(word[3]);
    options.token_file = given(word[4]);
    options.ca_file = given(word[5]);
    if (cr_client_open(&options, &client, why) != CR_OK)
        say("error", why);
    else
        say("done", "");
}

static enum cr_err await(struct cr_call *call)
{
    const enum cr_err err = cr_call_wait(call);
    if (cr_call_warning(call)[0]) say("warning", cr_call_warning(call));
    return err;
}

static void submit(const struct cr_bytes *tx)
{
    struct cr_call *call;
    struct cr_call_result result;
    if (cr_client_submit(client, tx, 1, timeout_ms, &call) != CR_OK) {
        say("error", cr_client_error(client));
        return;
    }
    (void)await(call);
    const bool is_open = cr_call_outcome(call, 0, &result) == CR_OUTCOME_OPEN;
    if (!is_open) say("item", result.result);
    say(is_open ? "error" : "done", cr_call_error(call));
    cr_call_free(call);
}

static void write_record(const char *key, const char *key_file)
{
    char why[CR_WHY_BYTES], operation[2 * LINE_BYTES];
    struct cr_client_key *signer = NULL;
    struct cr_terms terms;
    struct cr_bytes tx = {0};
    (void)snprintf(operation, sizeof operation, "{\"op\":\"put\",\"key\":\"%s\",\"value\":\"x\"}",
                   key);
    if (cr_client_key_load(key_file, &signer, why) || cr_client_terms(client, &terms, why) ||
        cr_client_sign(signer, &terms, operation, &tx, why))
        say("error", why);
    else
        submit(&tx);
    free(tx.bytes);
    cr_client_key_free(signer);
}

/* Returns the path of the next page, or NULL. */
static const char *get_page(const char *path)
{
    struct cr_call *call;
    char cursor[1024];
    if (cr_client_get(client, path, timeout_ms, &call) != CR_OK) {
        say("error", cr_client_error(client));
        return NULL;
    }
    const int status = await(call) == CR_OK ? cr_call_status(call) : 0;
    const char *body = status == 200 ? (const char *)cr_call_body(call, NULL) : "";
    const char *next = strstr(body, "\"next\":\"");
    const bool has_next = next && sscanf(next, "\"next\":\"%1023[^\"]", cursor) == 1;
    if (status == 200) say("item", body);
    if (!has_next) say(status == 200 || status == 404 ? "done" : "error", cr_call_error(call));
    cr_call_free(call);
    return has_next ? path_of("/v1/state?cursor=", cursor, "") : NULL;
}

static void get(const char *path)
{
    while (path)
        path = get_page(path);
}

/* Ends after the round in which `input` is closed. */
static void follow(const char *prefix, const char *after, int input)
{
    struct cr_call *call;
    struct cr_event event;
    if (cr_client_follow(client, path_of("prefix=", prefix, ""), after, &call) != CR_OK) {
        say("error", cr_client_error(client));
        return;
    }
    for (enum cr_err err; (err = await(call)) == CR_OK || err == CR_ERR_UNAVAILABLE;) {
        if (err != CR_OK) say("warning", cr_call_error(call));
        for (uint32_t i = 0; cr_call_event(call, i, &event); i++)
            say("item", event.json);
        if (poll(&(struct pollfd){.fd = input, .events = POLLIN}, 1, 0) > 0) break;
        cr_call_follow_on(call);
    }
    say("error", cr_call_error(call));
    cr_call_free(call);
}

/* Serves the lines of one client, until its pipe is closed. */
static void *serve(void *input)
{
    char line[LINE_BYTES];
    while (fgets(line, sizeof line, input)) {
        char *word[WORDS_MAX], *rest = line, none[] = "-";
        for (size_t i = 0; i < WORDS_MAX; i++) {
            word[i] = strtok_r(i == 0 ? line : NULL, "\t\n", &rest);
            if (!word[i]) word[i] = none;
        }
        name = word[0];
        if (strcmp(word[1], "open") == 0) open_client(word + 2);
        if (strcmp(word[1], "write") == 0) write_record(word[2], word[3]);
        if (strcmp(word[1], "read") == 0) get(path_of("/v1/state/", word[2], ""));
        if (strcmp(word[1], "list") == 0) get(path_of("/v1/state?prefix=", word[2], ""));
        if (strcmp(word[1], "follow") == 0) follow(word[2], word[3], fileno(input));
        if (strcmp(word[1], "receipt") == 0) get(path_of("/v1/transactions/", word[2], "/receipt"));
    }
    cr_client_close(client);
    (void)fclose(input);
    return NULL;
}

/* Returns the pipe to a new thread, or -1. */
static int start_thread(void)
{
    int ends[2];
    pthread_t thread;
    FILE *input = pipe(ends) == 0 ? fdopen(ends[0], "r") : NULL;
    if (!input || pthread_create(&thread, NULL, serve, input) != 0) return -1;
    (void)pthread_detach(thread);
    return ends[1];
}

int main(void)
{
    static int pipes[CLIENTS_MAX];
    char line[LINE_BYTES], *call;
    while (fgets(line, sizeof line, stdin)) {
        const unsigned long number = strtoul(line, &call, 10);
        if (number >= CLIENTS_MAX) _exit(1);
        if (strncmp(call, "\topen", 5) == 0) pipes[number] = start_thread();
        if (strncmp(call, "\tclose", 6) == 0)
            (void)close(pipes[number]);
        else if (write(pipes[number], line, strlen(line)) < 0)
            _exit(1);
    }
    _exit(0); /* followers may still run */
}
