/* SPDX-License-Identifier: Apache-2.0 */
/* localnet_network.c: the network file of a local network. */
#include <unistd.h>

#include "cli/context/network_file.h"
#include "cli/localnet/localnet.h"
#include "node/signer/request.h"
#include "receipt/trust.h"

/* So that the file verifies receipts at once. A client fetches the keys that this leaves out. */
static void add_cosigner_key(const char *folder, const struct cr_genesis *genesis, const char *name,
                             json_t *keys)
{
    static const uint8_t era[8];
    const struct cr_key_request request = {
        .use = CR_KEY_COSIGNER, .genesis_id = genesis->id, .body = era, .count = sizeof era};
    const char *signer = cr_trust_find_signer(keys, name);
    char path[CR_PATH_BYTES_MAX], id[2 * CR_HASH_BYTES + 1];
    struct cr_secret_key *secret;
    struct cr_public_key public;
    union cr_key_answer answer;
    if (signer == NULL || !cr_path_join(path, folder, "keys/consensus.key") ||
        cr_secret_key_load(path, &secret) != CR_OK)
        return;
    cr_secret_key_public(secret, &public);
    cr_hex_encode(cr_public_key_account(&public).bytes, CR_HASH_BYTES, id);
    if (strstr(signer, id) != NULL && cr_key_request_sign(&request, secret, &answer) == CR_OK) {
        json_array_append_new(json_object_get(keys, signer),
                              cr_json_hex(answer.cosigner.endorsement.key, CR_MLDSA44_KEY_BYTES));
    }
    explicit_bzero(&answer, sizeof answer);
    cr_secret_key_free(secret);
}

static int add_node(const struct cr_localnet *net, uint32_t i, const struct cr_genesis *genesis,
                    json_t *file)
{
    char name[32], url[CR_URL_BYTES_MAX], path[CR_PATH_BYTES_MAX];
    (void)snprintf(name, sizeof name, "node%u", i);
    cr_localnet_url(net, i, url);
    cr_localnet_folder(net, i, path);
    add_cosigner_key(path, genesis, name, json_object_get(json_object_get(file, "trust"), "keys"));
    json_t *node = json_pack("{s:s, s:s}", "name", name, "url", url);
    CR_ASSERT(json_array_append_new(json_object_get(file, "nodes"), node) == 0);
    CR_ASSERT(cr_path_join(path, net->home, CR_LOCALNET_CERTIFICATE)); /* the home fits */
    return net->tls_port > 0 ? cr_network_file_set_authority(node, path) : CR_EXIT_OK;
}

void cr_localnet_write_network(const struct cr_localnet *net)
{
    static struct cr_genesis genesis;
    char path[CR_PATH_BYTES_MAX], genesis_path[CR_PATH_BYTES_MAX];
    json_t *file;
    if (!cr_path_join(path, net->home, "network.json") || access(path, F_OK) == 0 ||
        !cr_path_join(genesis_path, net->home, "genesis.json"))
        return;
    int code = cr_network_file_begin(genesis_path, &genesis, &file);
    for (uint32_t i = 0; i < net->nodes && code == CR_EXIT_OK; i++)
        code = add_node(net, i, &genesis, file);
    if (code == CR_EXIT_OK) (void)cr_cli_save_json(path, file, cr_cli_write_new);
    json_decref(file);
}
