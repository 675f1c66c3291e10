/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/seal/proposed.h"

#include <inttypes.h>

#include "cli/network.h"
#include "client/seal/head.h"

#define HEAD_ENDING "/.seal"

static bool read_head(const json_t *op, struct cr_seal_head *out)
{
    uint8_t bytes[CR_SEAL_HEAD_BYTES_MAX];
    size_t count;
    const char *key = cr_json_word(json_object_get(op, "key"));
    const char *ending = key != NULL ? strrchr(key, '/') : NULL;
    return strcmp(cr_client_text(op, "op"), "put") == 0 && ending != NULL &&
           strcmp(ending, HEAD_ENDING) == 0 &&
           cr_json_read_bytes(json_object_get(op, "value"), bytes, sizeof bytes, &count) &&
           cr_seal_head_decode(bytes, count, out);
}

static bool has_reader(const struct cr_seal_head *head, const json_t *id)
{
    struct cr_hash account;
    return cr_json_read_hex(id, account.bytes, CR_HASH_BYTES) && cr_seal_head_find(head, &account);
}

static void print_readers(const struct cr_seal_head *head)
{
    char id[2 * CR_HASH_BYTES + 1];
    printf("sealed      generation %" PRIu32 " of a collection\n", head->generation);
    for (uint32_t i = 0; i < head->readers_count; i++) {
        cr_hex_encode(head->readers[i].account.bytes, CR_HASH_BYTES, id);
        printf("reader      %s\n", cr_network_account(id).text);
    }
}

int cr_cli_check_proposed_heads(const json_t *proposal, bool prints)
{
    const json_t *operations = json_object_get(proposal, "operations");
    struct cr_seal_head head;
    for (size_t i = 0; i < json_array_size(operations); i++) {
        if (!read_head(json_array_get(operations, i), &head)) continue;
        if (prints) print_readers(&head);
        if (!has_reader(&head, json_object_get(proposal, "proposer")) &&
            !has_reader(&head, json_object_get(proposal, "group"))) {
            return cr_cli_fail(CR_EXIT_VERIFICATION,
                               "do not approve this: its proposer knows the secret of the new "
                               "generation, but is none of its readers. Let a reader propose it");
        }
    }
    return CR_EXIT_OK;
}
