/* SPDX-License-Identifier: Apache-2.0 */
/* hardware URLS KEY FOLDER ORDER OPERATIONS <PIN: executes operations once for an order, with a key
 * in a hardware module. FOLDER remembers the orders.
 *
 *     cc hardware.c $(pkg-config --cflags --libs creto-client) -o hardware
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <creto/client.h>

int main(int count, char **word)
{
    struct cr_client_options options;
    struct cr_client *client = NULL;
    struct cr_client_key *key = NULL;
    struct cr_keyed_result result = {0};
    char pin[256], why[CR_WHY_BYTES];
    if (count != 6 || !fgets(pin, sizeof pin, stdin)) {
        fputs("usage: hardware URLS KEY FOLDER ORDER OPERATIONS <PIN\n", stderr);
        return 2;
    }
    pin[strcspn(pin, "\r\n")] = 0;
    cr_client_defaults(&options);
    options.nodes = word[1];
    const struct cr_keyed_request request = {
        .folder = word[3], .idempotency_key = word[4], .operations = word[5], .timeout_ms = 60000};

    enum cr_err err = cr_client_key_load(word[2], &key, why);
    if (err == CR_OK) err = cr_client_key_login(key, pin, why);
    if (err == CR_OK) err = cr_client_open(&options, &client, why);
    if (err == CR_OK) err = cr_client_submit_once(client, key, &request, &result, why);
    if (err == CR_OK)
        puts(result.json);
    else
        fprintf(stderr, "%s: %s\n", cr_err_name(err), why);

    free(result.json);
    if (client) cr_client_close(client);
    cr_client_key_free(key);
    return err == CR_OK && result.outcome == CR_OUTCOME_FINAL ? 0 : 1;
}
