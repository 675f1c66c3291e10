/* SPDX-License-Identifier: Apache-2.0 */
/* grant URL TRUST-FILE COLLECTION-FILE IDENTITY-FILE READER: prints the operations that
 * cr_collection_grant makes, one transaction in a line. For sealed.sh. */
#include <stdio.h>
#include <stdlib.h>

#include "client/client.h"

static enum cr_err print_grants(struct cr_collection *collection, const char *reader, char *why)
{
    for (uint32_t part = 0;; part++) {
        char *operations;
        const enum cr_err err = cr_collection_grant(collection, reader, part, &operations, why);
        if (err != CR_OK || operations == NULL) return err;
        puts(operations);
        free(operations);
    }
}

int main(int count, char **word)
{
    struct cr_client_options options;
    struct cr_client *client = NULL;
    struct cr_collection *collection = NULL;
    char why[CR_WHY_BYTES];
    if (count != 6) return 2;
    cr_client_defaults(&options);
    options.nodes = word[1];
    options.trust_file = word[2];
    const struct cr_collection_options files = {.file = word[3], .identity_file = word[4]};
    enum cr_err err = cr_client_open(&options, &client, why);
    if (err == CR_OK) err = cr_collection_open(client, &files, &collection, why);
    if (err == CR_OK) err = print_grants(collection, word[5], why);
    if (err != CR_OK) fprintf(stderr, "grant: %s\n", why);
    cr_collection_close(collection);
    cr_client_close(client);
    return err != CR_OK;
}
