/* SPDX-License-Identifier: Apache-2.0 */
/* sealed_list URLS PREFIX proven|unproven|small-cache|full-cache: prints the pages of a list as
 * the library opens them. For sealed_tables.sh. */
#include <stdio.h>
#include <stdlib.h>

#include "client/seal/collection.h"

enum { QUERY_BYTES = 1024 };

/* `query` becomes that of the next page, or empty. */
static void print_page(struct cr_client *client, struct cr_collection *collection,
                       char query[QUERY_BYTES])
{
    char path[2 * QUERY_BYTES], why[CR_WHY_BYTES], *opened;
    struct cr_call *call;
    size_t count;
    (void)snprintf(path, sizeof path, "/v1/state?%s&hashes=1", query);
    CR_ASSERT(cr_client_get(client, path, 0, &call) == CR_OK && cr_call_wait(call) == CR_OK);
    const char *body = (const char *)cr_call_body(call, &count);
    CR_ASSERT(cr_collection_open_answer(collection, body, &opened, why) == CR_OK);
    puts(opened);
    json_t *page = json_loads(opened, 0, NULL);
    const char *next = json_string_value(json_object_get(page, "next"));
    query[0] = 0;
    if (next != NULL) (void)snprintf(query, QUERY_BYTES, "cursor=%s", next);
    json_decref(page);
    free(opened);
    cr_call_free(call);
}

int main(int count, char **word)
{
    struct cr_client_options options;
    struct cr_client *client;
    struct cr_collection *collection;
    char why[CR_WHY_BYTES], query[QUERY_BYTES];
    if (count != 4) return 2;
    cr_client_defaults(&options);
    options.nodes = word[1];
    options.trust_file = "trust.json";
    const struct cr_collection_options files = {.file = "deals.json",
                                                .identity_file = "a.age",
                                                .is_unproven = strcmp(word[3], "unproven") == 0};
    CR_ASSERT(cr_client_open(&options, &client, why) == CR_OK);
    CR_ASSERT(cr_collection_open(client, &files, &collection, why) == CR_OK);
    if (strstr(word[3], "-cache")) cr_write_cache_open(&collection->prover.cache, 1);
    if (strcmp(word[3], "full-cache") == 0) collection->prover.cache.entries_max = 0;
    (void)snprintf(query, sizeof query, "prefix=%s", word[2]);
    while (query[0] != 0)
        print_page(client, collection, query);
    cr_collection_close(collection);
    cr_client_close(client);
    return 0;
}
