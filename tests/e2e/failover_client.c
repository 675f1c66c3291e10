/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: the client of client_failover.sh, which can submit while half of the nodes are paused.
 * Method: it names only the running nodes, and signs and submits without a timeout. */
#include <creto/client.h>
#include <stdio.h>

int main(int argc, char **argv)
{
    char why[CR_WHY_BYTES];
    struct cr_client_options options;
    struct cr_client *client;
    struct cr_client_key *key;
    struct cr_terms terms;
    struct cr_bytes tx;
    struct cr_call *call;
    struct cr_call_result result;
    if (argc != 5) return puts("usage: failover_client URLS GENESIS KEY OPERATIONS"), 2;
    cr_client_defaults(&options);
    options.nodes = argv[1];
    options.genesis = argv[2];
    options.agree = true; /* trust no single node; HTTP/3 proves which one answers */
    if (cr_client_open(&options, &client, why) || cr_client_key_load(argv[3], &key, why) ||
        cr_client_terms(client, &terms, why) || cr_client_sign(key, &terms, argv[4], &tx, why))
        return puts(why), 1;
    if (cr_client_submit(client, &tx, 1, 0, &call)) return puts(cr_client_error(client)), 1;
    if (cr_call_wait(call)) printf("open, and may still execute: %s\n", cr_call_error(call));
    const enum cr_outcome outcome = cr_call_outcome(call, 0, &result);
    printf("%s %s\n", result.id, result.result);
    return outcome != CR_OUTCOME_FINAL || result.operations_failed > 0;
}
