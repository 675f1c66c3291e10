/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/link/words.h"

#include "cli/account_word.h"
#include "client/context/nodes.h"

int cr_link_load(struct cr_link *link)
{
    const enum cr_found found = cr_link_read(link);
    if (found == CR_FOUND) return CR_EXIT_OK;
    if (found == CR_ABSENT) return cr_cli_fail(CR_EXIT_FAILED, "%s", link->why);
    return cr_cli_fail(CR_EXIT_UNKNOWN, "the state of the link is unknown: %s", link->why);
}

int cr_link_open(struct cr_link *link, const char *word, const struct cr_nodes *nodes,
                 struct cr_urls *home)
{
    json_t *contract = NULL;
    int code = cr_cli_contract_id(word, link->id);
    if (code == CR_EXIT_OK) code = cr_cli_urls(nodes, home);
    if (code == CR_EXIT_OK) code = cr_cli_contract_find(home, link->id, &contract);
    json_decref(contract);
    if (code != CR_EXIT_OK) return code;
    link->home = home->client;
    return cr_link_load(link);
}

int cr_link_fail_closed(const struct cr_link *link)
{
    if (link->state == CR_LINK_WAITING)
        return cr_cli_fail(CR_EXIT_UNKNOWN, "the link has no table yet; start 'creto link relay'");
    return cr_cli_fail(CR_EXIT_FAILED,
                       "the link is %s; its admin opens it again with 'creto link trust'",
                       cr_client_text(link->status, "state"));
}

bool cr_link_read_key(const struct cr_link *link, const char *word, struct cr_record_key *out)
{
    if (!cr_record_key_read(word, false, out)) return false;
    if (out->count >= link->prefix.count && out->count <= CR_LINK_KEY_BYTES_MAX &&
        memcmp(out->bytes, link->prefix.bytes, link->prefix.count) == 0)
        return true;
    (void)cr_cli_fail(CR_EXIT_USAGE,
                      "'%s': keys of this link begin with '%s', and have at most %d bytes", word,
                      cr_client_text(link->status, "prefix"), CR_LINK_KEY_BYTES_MAX);
    return false;
}

json_t *cr_link_accounts(const struct cr_words *words, int *code)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < words->count && *code == CR_EXIT_OK; i++) {
        char id[CR_ID_TEXT_BYTES] = "";
        *code = cr_cli_account_hex(words->list[i], id);
        json_array_append_new(list, json_string(id));
    }
    if (*code == CR_EXIT_OK) return list;
    json_decref(list);
    return NULL;
}

const struct cr_user_context *cr_source_context(const struct cr_nodes *nodes, int *code)
{
    static struct cr_user_context context;
    *code = CR_EXIT_OK;
    if (nodes->api == NULL || strchr(nodes->api, ':') != NULL) return NULL;
    if (context.network == NULL) *code = cr_cli_context_open(nodes->api, &context);
    return *code == CR_EXIT_OK ? &context : NULL;
}

int cr_source_open(struct cr_nodes *nodes, const struct cr_nodes *home, struct cr_urls *out)
{
    if (nodes->api == NULL)
        return cr_cli_fail(CR_EXIT_USAGE, "--from is missing: the URLs of nodes of the source");
    int code;
    struct cr_client_options *files = &nodes->client;
    const struct cr_user_context *context = cr_source_context(nodes, &code);
    if (code != CR_EXIT_OK) return code;
    if (context != NULL) cr_context_add_defaults(context, files);
    if (files->token_file == NULL) files->token_file = home->client.token_file;
    if (files->ca_file == NULL) files->ca_file = home->client.ca_file;
    if (files->cert_file == NULL) files->cert_file = home->client.cert_file;
    return context != NULL ? cr_cli_urls_of_context(nodes, context, out) : cr_cli_urls(nodes, out);
}
