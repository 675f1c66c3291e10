/* SPDX-License-Identifier: Apache-2.0 */
/* cc follow.c -o follow $(pkg-config --cflags --libs creto-client)
 * ./follow URL,URL,... trust.json 'prefix=invoice/' 0.0
 * Prints what the receipt of each transaction proves, after the id with which to go on. */
#include <creto/client.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int print_proof(struct cr_client *client, const struct cr_event *event)
{
    char id[65], path[128], why[CR_WHY_BYTES], *proven;
    struct cr_receipt_query query = {0};
    struct cr_call *call;
    const char *member = strstr(event->json, "\"id\":"); /* a real program uses a JSON library */
    if (!member || sscanf(member, "\"id\":\"%64[0-9a-f]", id) != 1) return 0;
    snprintf(path, sizeof path, "/v1/transactions/%s/receipt", id);
    if (cr_client_get(client, path, 0, &call)) return puts(cr_client_error(client)), 1;
    if (cr_call_wait(call) || cr_call_status(call) != 200) return puts(cr_call_error(call)), 1;
    query.receipt.bytes = cr_call_body(call, &query.receipt.count);
    if (cr_client_verify(client, &query, &proven, why)) return puts(why), 1;
    printf("%s %s\n", event->id, proven);
    free(proven);
    cr_call_free(call);
    return fflush(stdout);
}

int main(int argc, char **argv)
{
    char why[CR_WHY_BYTES];
    struct cr_client_options options;
    struct cr_client *client;
    struct cr_call *call;
    struct cr_event event;
    if (argc != 5) return puts("usage: follow URLS TRUST FILTER AFTER"), 2;
    cr_client_defaults(&options);
    options.nodes = argv[1];
    options.trust_file = argv[2];
    if (cr_client_open(&options, &client, why)) return puts(why), 1;
    if (cr_client_follow(client, argv[3], argv[4], &call)) return puts(cr_client_error(client)), 1;
    for (;; cr_call_follow_on(call)) {
        const enum cr_err err = cr_call_wait(call);
        const char *trouble = err ? cr_call_error(call) : cr_call_warning(call);
        if (trouble[0]) fprintf(stderr, "%s\n", trouble);
        if (err && err != CR_ERR_UNAVAILABLE) return 1;
        for (uint32_t i = 0; cr_call_event(call, i, &event); i++)
            if (print_proof(client, &event)) return 1;
    }
}
