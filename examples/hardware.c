/* SPDX-License-Identifier: Apache-2.0 */
/* hardware CONTEXT KEY ONCE OPERATIONS <PIN: executes operations once, with a key in a hardware
 * module. ONCE is the key of the record that remembers them.
 *
 *     cc hardware.c $(pkg-config --cflags --libs creto-client) -o hardware
 */
#include <stdio.h>
#include <string.h>

#include <creto/client.h>

int main(int count, char **word)
{
    struct cr_client_options options;
    struct cr_client *client = NULL;
    struct cr_client_key *key = NULL;
    struct cr_written written;
    char pin[256], why[CR_WHY_BYTES];
    if (count != 5 || !fgets(pin, sizeof pin, stdin)) {
        fputs("usage: hardware CONTEXT KEY ONCE OPERATIONS <PIN\n", stderr);
        return 2;
    }
    pin[strcspn(pin, "\r\n")] = 0;
    cr_client_defaults(&options);
    options.context = word[1];
    const struct cr_write_options once = {.once = word[3], .timeout_ms = 60000};

    enum cr_err err = cr_client_key_load(word[2], &key, why);
    if (err == CR_OK) err = cr_client_key_login(key, pin, why);
    if (err == CR_OK) err = cr_client_open(&options, &client, why);
    if (err == CR_OK) err = cr_client_write(client, key, word[4], &once, &written);
    if (err == CR_OK)
        puts(written.status == CR_DONE ? "done" : "done before");
    else
        fprintf(stderr, "%s: %s\n", cr_err_name(err), client ? cr_client_error(client) : why);

    cr_client_close(client);
    cr_client_key_free(key);
    return err != CR_OK;
}
