/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/requests.h"

enum cr_found cr_cli_read(struct cr_urls *urls, const struct cr_question *question,
                          struct cr_read *out)
{
    const uint32_t node = question->node;
    if (question->is_pinned && urls->count > 1 && cr_authors_has(&urls->silent, node)) {
        *out = (struct cr_read){0};
        out->err =
            cr_client_fail(out->why, CR_ERR_UNAVAILABLE, "no answer from %s", urls->list[node]);
        return CR_FAILED;
    }
    cr_progress("asking for %s", question->request.path);
    const enum cr_found found = cr_read(urls->client, question, out);
    if (question->is_pinned && urls->client->pool.nodes[node]->standing.is_suspected)
        cr_authors_add(&urls->silent, node);
    return found;
}

int cr_cli_call_failure(const struct cr_call *call)
{
    struct cr_read read;
    cr_read_failure_of(call, &read);
    return cr_cli_read_failure(&read);
}

int cr_cli_chain(struct cr_urls *urls, struct cr_client_chain *out)
{
    struct cr_read read;
    cr_progress("looking for a node that is ready");
    return cr_read_chain(urls->client, out, &read) == CR_OK ? CR_EXIT_OK
                                                            : cr_cli_read_failure(&read);
}

int cr_cli_look_up(struct cr_urls *urls, const char *path, json_t **out)
{
    struct cr_read read;
    const enum cr_found found = cr_cli_read(urls, CR_GET(path), &read);
    const int code =
        found == CR_FOUND || found == CR_ABSENT ? CR_EXIT_OK : cr_cli_read_failure(&read);
    *out = cr_read_take(&read);
    return code;
}

int cr_cli_running_protocol(struct cr_urls *urls, uint32_t *out)
{
    json_t *answer = NULL;
    const int code = cr_cli_look_up(urls, "/v1/protocol", &answer);
    *out = cr_max32((uint32_t)cr_client_number(answer, "protocol"), CR_PROTOCOL_1);
    json_decref(answer);
    return code;
}

int cr_cli_get_json(struct cr_urls *urls, const char *path, json_t **out)
{
    struct cr_read read;
    const enum cr_found found = cr_cli_read(urls, CR_GET(path), &read);
    const int code = found == CR_FOUND ? CR_EXIT_OK : cr_cli_read_failure(&read);
    *out = cr_read_take(&read);
    return code;
}

int cr_cli_show(struct cr_urls *urls, const char *path, bool json,
                void (*print)(const json_t *answer))
{
    json_t *answer = NULL;
    const int code = cr_cli_get_json(urls, path, &answer);
    if (code != CR_EXIT_OK) return code;
    if (json) {
        cr_cli_print_json(answer);
        return CR_EXIT_OK;
    }
    print(answer);
    json_decref(answer);
    return CR_EXIT_OK;
}
