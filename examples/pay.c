/* SPDX-License-Identifier: Apache-2.0 */
/* cc pay.c -o pay $(pkg-config --cflags --libs creto-client)
 * ./pay network.json client.key RECEIVER 1050 order/17
 *
 * It pays once, however often it runs. Exit codes: 0 paid, 5 run it again, others: failed. */
#include <creto/client.h>
#include <stdio.h>
#include <stdlib.h>

int main(int argc, char **argv)
{
    char why[CR_WHY_BYTES];
    struct cr_client_options options;
    struct cr_client *client;
    struct cr_client_key *key;
    struct cr_written written;
    if (argc != 6) return puts("usage: pay CONTEXT KEY RECEIVER AMOUNT ONCE"), 2;
    cr_client_defaults(&options);
    options.context = argv[1];
    if (cr_client_key_load(argv[2], &key, why) || cr_client_open(&options, &client, why))
        return puts(why), 2;

    const struct cr_write_options once = {.once = argv[5], .timeout_ms = 60000};
    const uint64_t amount = strtoull(argv[4], NULL, 10);
    const enum cr_err err = cr_client_transfer(client, key, argv[3], amount, &once, &written);
    puts(err ? cr_client_error(client) : written.status == CR_DONE ? "paid" : "paid before");
    cr_client_key_free(key);
    cr_client_close(client);
    return err == CR_ERR_OUTCOME_OPEN ? 5 : err != CR_OK;
}
