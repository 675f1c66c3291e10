/* SPDX-License-Identifier: Apache-2.0 */
/* cc pay_once.c -o pay_once $(pkg-config --cflags --libs creto-client)
 * ./pay_once network.json client.key payments order-4711 '{"op":"transfer","to":"ID","amount":5}'
 *
 * It pays once, however often it runs. Unlike pay.c, it remembers the payment in a folder, and not
 * in a record. Exit codes: 0 paid, 1 rejected, 5 run it again, 2 others. */
#include <creto/client.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

int main(int argc, char **argv)
{
    char why[CR_WHY_BYTES];
    struct cr_client_options options;
    struct cr_client *client = NULL;
    struct cr_client_key *key = NULL;
    struct cr_keyed_result result;
    if (argc != 6) {
        fputs("usage: pay_once CONTEXT|URLS KEY FOLDER IDEMPOTENCY_KEY OPERATIONS\n", stderr);
        return 2;
    }
    const struct cr_keyed_request request = {
        .folder = argv[3], .idempotency_key = argv[4], .operations = argv[5], .timeout_ms = 30000};
    cr_client_defaults(&options);
    if (strstr(argv[1], "://"))
        options.nodes = argv[1];
    else
        options.context = argv[1];
    enum cr_err err = cr_client_open(&options, &client, why);
    if (err == CR_OK) err = cr_client_key_load(argv[2], &key, why);
    if (err == CR_OK) err = cr_client_submit_once(client, key, &request, &result, why);
    cr_client_key_free(key);
    cr_client_close(client);
    if (err != CR_OK) {
        fprintf(stderr, "%s: %s\n", cr_err_name(err), why);
        return err == CR_ERR_UNAVAILABLE || err == CR_ERR_BUSY ? 5 : 2;
    }
    puts(result.json);
    free(result.json);
    return result.outcome != CR_OUTCOME_FINAL || result.transaction.operations_failed > 0;
}
