/* SPDX-License-Identifier: Apache-2.0 */
/* Deploys or calls a contract, and then queries one of its functions.
 *
 * cc call.c -o call $(pkg-config --cflags --libs creto-client)
 * ./call network.json client.key '{"op":"call","contract":"ID","function":"add"}' show */
#include <creto/client.h>
#include <stdio.h>
#include <stdlib.h>

/* A contract can send any bytes, so they do not go to a terminal as they are. */
static void print_run(const char *label, const struct cr_run *run)
{
    printf("%s %s ", label, run->result);
    for (size_t i = 0; i < run->output_count; i++)
        putchar(run->output[i] >= ' ' && run->output[i] <= '~' ? run->output[i] : '?');
    putchar('\n');
}

static int query(struct cr_client *client, const char *contract, const char *function)
{
    struct cr_call *call;
    struct cr_run run;
    if (cr_client_query(client, contract, function, NULL, 0, 0, &call))
        return puts(cr_client_error(client)), 1;
    if (cr_call_wait(call) || !cr_call_run(call, 0, 0, &run)) return puts(cr_call_error(call)), 1;
    print_run("query", &run);
    cr_call_free(call);
    return 0;
}

/* A real program stores the bytes of the transaction first (docs/guides/clients.md). */
static int submit(struct cr_client *client, const struct cr_bytes *tx, const char *function)
{
    struct cr_call *call;
    struct cr_run run;
    if (cr_client_submit(client, tx, 1, 0, &call)) return puts(cr_client_error(client)), 1;
    if (cr_call_wait(call)) printf("open, and may still execute: %s\n", cr_call_error(call));
    int status = cr_call_outcome(call, 0, NULL) != CR_OUTCOME_FINAL;
    for (uint32_t operation = 0; operation < 2; operation++) { /* "code" may come first */
        if (!cr_call_run(call, 0, operation, &run)) continue;
        print_run(run.contract, &run);
        status = status || query(client, run.contract, function);
    }
    cr_call_free(call);
    return status;
}

int main(int argc, char **argv)
{
    char why[CR_WHY_BYTES], *operations = NULL;
    struct cr_client_options options;
    struct cr_client *client = NULL;
    struct cr_client_key *key = NULL;
    struct cr_terms terms;
    struct cr_bytes tx = {0};
    if (argc != 5) return puts("usage: call CONTEXT KEY OPERATIONS FUNCTION"), 2;
    cr_client_defaults(&options);
    options.context = argv[1];
    int status = cr_client_open(&options, &client, why) || cr_client_key_load(argv[2], &key, why) ||
                 cr_client_terms(client, &terms, why) ||
                 cr_client_add_fuel(client, key, &terms, argv[3], &operations, why) ||
                 cr_client_sign(key, &terms, operations, &tx, why);
    if (status)
        puts(why);
    else
        status = submit(client, &tx, argv[4]);
    free(tx.bytes);
    free(operations);
    cr_client_key_free(key);
    cr_client_close(client);
    return status;
}
