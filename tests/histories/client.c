/* SPDX-License-Identifier: Apache-2.0 */
/* history_client KEY_FILE: makes the calls that clients.py sends, with the C library. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/client.h"

enum { TIMEOUT_MS = 30 * 1000, WORD_BYTES = 512 };

static char why[CR_WHY_BYTES];
static struct cr_client *client;
static struct cr_client_key *key;

static void open_context(const char *path)
{
    struct cr_client_options options;
    cr_client_close(client);
    cr_client_defaults(&options);
    options.context = path;
    puts(cr_client_open(&options, &client, why) == CR_OK ? "ok" : why);
}

/* False: it has printed an error or a warning. */
static bool await_call(struct cr_call *call)
{
    if (cr_call_wait(call) == CR_OK && !cr_call_warning(call)[0]) return true;
    printf("error %s%s\n", cr_call_error(call), cr_call_warning(call));
    return false;
}

static void get(const char *name)
{
    char path[WORD_BYTES + 16], value[WORD_BYTES] = "";
    struct cr_call *call;
    (void)snprintf(path, sizeof path, "/v1/state/%s", name);
    if (cr_client_get(client, path, TIMEOUT_MS, &call) != CR_OK) abort();
    if (await_call(call)) {
        const char *body = (const char *)cr_call_body(call, NULL);
        const char *field = strstr(body, "\"value\":");
        const bool is_found = field && sscanf(field, "\"value\":\"%511[^\"]", value) == 1;
        printf("%s %s\n", is_found || strstr(body, "no-such-key") ? "ok" : "error", value);
    }
    cr_call_free(call);
}

/* An empty value deletes the record. */
static void set(const char *name, const char *value)
{
    char json[3 * WORD_BYTES];
    struct cr_terms terms;
    struct cr_bytes tx;
    struct cr_call *call;
    struct cr_call_result outcome;
    if (value[0]) {
        (void)snprintf(json, sizeof json, "{\"op\":\"put\",\"key\":\"%s\",\"value\":\"%s\"}", name,
                       value);
    } else {
        (void)snprintf(json, sizeof json, "{\"op\":\"delete\",\"key\":\"%s\"}", name);
    }
    if (cr_client_terms(client, &terms, why) != CR_OK ||
        cr_client_sign(key, &terms, json, &tx, why) != CR_OK) {
        puts(why);
        return;
    }
    if (cr_client_submit(client, &tx, 1, TIMEOUT_MS, &call) != CR_OK) abort();
    if (await_call(call)) {
        (void)cr_call_outcome(call, 0, &outcome);
        puts(strcmp(outcome.result, "no-such-key") == 0 ? "ok" : outcome.result);
    }
    cr_call_free(call);
    free(tx.bytes);
}

int main(int count, char **word)
{
    char line[3 * WORD_BYTES];
    if (count != 2 || cr_client_key_load(word[1], &key, why) != CR_OK) return 2;
    while (fgets(line, sizeof line, stdin)) {
        char verb[8], subject[WORD_BYTES], value[WORD_BYTES] = "";
        if (sscanf(line, "%7s %511s %511s", verb, subject, value) < 2) return 2;
        if (strcmp(verb, "open") == 0)
            open_context(subject);
        else if (strcmp(verb, "get") == 0)
            get(subject);
        else
            set(subject, value);
        (void)fflush(stdout);
    }
    cr_client_close(client);
    cr_client_key_free(key);
    return 0;
}
