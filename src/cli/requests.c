/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/requests.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/localnet/localnet.h"

static int add_url(struct cr_urls *urls, const char *text, size_t count)
{
    struct cr_url url;
    if (urls->count == CR_VALIDATORS_MAX) {
        return cr_cli_fail(CR_EXIT_USAGE, "--api: more than %d URLs", CR_VALIDATORS_MAX);
    }
    if (count >= CR_URL_BYTES_MAX || !cr_url_parse(text, count, &url)) {
        return cr_cli_fail(CR_EXIT_USAGE, "invalid node URL '%.*s'; write it like %s",
                           (int)(count < 200 ? count : 200), text, CR_API_PRESET);
    }
    char *out = urls->list[urls->count++];
    memcpy(out, text, count);
    out[count] = 0;
    return CR_EXIT_OK;
}

/* Adds the nodes of a local network, if there is one. `flag` as for cr_cli_localnet_home. */
static void add_localnet(const char *flag, struct cr_urls *urls)
{
    struct cr_localnet net = {0};
    char path[CR_PATH_BYTES_MAX];
    if (!cr_cli_localnet_home(flag, net.home) || !cr_path_join(path, net.home, "localnet.json") ||
        access(path, R_OK) != 0 || cr_localnet_read(&net) != CR_EXIT_OK) {
        return;
    }
    for (uint32_t i = 0; i < net.nodes; i++) {
        (void)snprintf(urls->list[urls->count++], CR_URL_BYTES_MAX, "http://127.0.0.1:%u",
                       net.api_port + i);
    }
}

/* From the creto.conf of a home folder. `flag` as for cr_cli_home. */
static int add_home(const char *flag, struct cr_urls *out)
{
    static const struct {
        const char *all, *here; /* a node on all addresses is reached at this one */
    } hosts[] = {{"0.0.0.0:", "127.0.0.1:"}, {"[::]:", "[::1]:"}};
    static struct cr_config config;
    char url[CR_URL_BYTES_MAX];
    const char *host = "";
    int code = cr_cli_config_load(flag, &config);
    if (code == CR_EXIT_OK && flag != NULL) code = cr_cli_find_home(config.home, CR_EXIT_NOT_FOUND);
    if (code != CR_EXIT_OK) return code;
    const char *rest = config.api_listen;
    for (uint32_t i = 0; i < CR_COUNT_OF(hosts); i++) {
        if (strncmp(rest, hosts[i].all, strlen(hosts[i].all)) != 0) continue;
        host = hosts[i].here;
        rest += strlen(hosts[i].all);
        break;
    }
    const int count = snprintf(url, sizeof url, "http://%s%s", host, rest);
    return add_url(out, url, (size_t)count);
}

int cr_cli_urls(const struct cr_nodes *nodes, struct cr_urls *out)
{
    *out = (struct cr_urls){.count = 0};
    cr_network_use(out);
    const char *at = nodes->api != NULL || nodes->home != NULL ? nodes->api : getenv("CRETO_API");
    if (at == NULL) {
        const char *home = getenv("CRETO_NODE_HOME");
        if (nodes->home != NULL || home == NULL || home[0] == 0) add_localnet(nodes->home, out);
        return out->count > 0 ? CR_EXIT_OK : add_home(nodes->home, out);
    }
    for (;;) {
        const size_t count = strcspn(at, ",");
        const int code = add_url(out, at, count);
        if (code != CR_EXIT_OK || at[count] == 0) return code;
        at += count + 1;
    }
}

void cr_cli_prefer_home(const struct cr_nodes *nodes, const char *home, struct cr_urls *urls)
{
    static struct cr_urls own;
    if (home == NULL || nodes->api != NULL || getenv("CRETO_API") != NULL) return;
    if (access(home, F_OK) != 0 || add_home(home, &own) != CR_EXIT_OK) return;
    cr_network_use(&own);
    json_t *status = cr_network_ask("/v1/node/status");
    if (status != NULL && !json_is_true(json_object_get(status, "syncing"))) *urls = own;
    cr_network_use(urls);
    json_decref(status);
}

static int fail(enum cr_err err, const struct cr_client_failure *failure)
{
    return cr_cli_fail(err == CR_ERR_UNAVAILABLE ? CR_EXIT_UNKNOWN : CR_EXIT_FAILED, "%s",
                       failure->text);
}

int cr_cli_call(struct cr_urls *urls, const struct cr_http_request *request, int *status,
                json_t **out)
{
    struct cr_client_failure failure;
    cr_progress("asking for %s", request->path);
    const enum cr_err err = cr_client_call(urls, request, status, out, &failure);
    return err == CR_OK ? CR_EXIT_OK : fail(err, &failure);
}

int cr_cli_chain(struct cr_urls *urls, struct cr_client_chain *out)
{
    struct cr_client_failure failure;
    cr_progress("looking for a node that is ready");
    const enum cr_err err = cr_client_chain(urls, out, &failure);
    return err == CR_OK ? CR_EXIT_OK : fail(err, &failure);
}

int cr_cli_problem(int status, json_t *problem)
{
    const char *title = cr_client_text(problem, "title");
    const char *detail =
        json_string_value(json_object_get(problem, "detail")); /* may quote a key */
    if (detail == NULL) detail = "";
    const bool both = title[0] != 0 && detail[0] != 0;
    int code = CR_EXIT_FAILED;
    if (status == 401 || status == 403) code = CR_EXIT_AUTH;
    if (status == 404) code = CR_EXIT_NOT_FOUND;
    if (status == 409) code = CR_EXIT_CONFLICT;
    if (status == 408 || status == 410 || status == 429 || status >= 500) code = CR_EXIT_UNKNOWN;
    return cr_cli_fail(code, "the node answers %d%s%s%s%s", status,
                       title[0] || detail[0] ? ": " : "", title, both ? ": " : "", detail);
}

int cr_cli_look_up(struct cr_urls *urls, const char *path, json_t **out)
{
    const struct cr_http_request request = {.method = "GET", .path = path};
    int status = 0;
    *out = NULL;
    int code = cr_cli_call(urls, &request, &status, out);
    if (code == CR_EXIT_OK && status == 200) return code;
    if (code == CR_EXIT_OK && status != 404) code = cr_cli_problem(status, *out);
    json_decref(*out);
    *out = NULL;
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
    struct cr_client_failure failure;
    int status = 0;
    *out = NULL;
    if (!urls->chosen) cr_progress("looking for a node that is ready");
    const enum cr_err err = cr_client_prefer_ready(urls, &failure);
    if (err != CR_OK) return fail(err, &failure);
    const struct cr_http_request request = {.method = "GET", .path = path};
    int code = cr_cli_call(urls, &request, &status, out);
    if (code == CR_EXIT_OK && status != 200) code = cr_cli_problem(status, *out);
    if (code == CR_EXIT_OK) return code;
    json_decref(*out);
    *out = NULL;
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
