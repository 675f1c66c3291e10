/* SPDX-License-Identifier: Apache-2.0 */
#include "fuzz.h"

#include <stdlib.h>
#include <string.h>

#include "client/ask.h"
#include "client/subject.h"

/* The path that is sent asks for the same thing, and needs no further change. */
static void check_path(const char *path)
{
    struct cr_subject subject, again;
    if (!cr_ask_path_ok(path)) return;
    CR_ASSERT(cr_subject_of(path, &subject));
    char *sent = cr_subject_path(&subject, path);
    CR_ASSERT(sent && cr_client_is_word(sent) && cr_subject_of(sent, &again));
    CR_ASSERT(again.route == subject.route && !again.needs_parameter);
    CR_ASSERT(!subject.route ||
              (again.count == subject.count && memcmp(again.name, subject.name, again.count) == 0));
    free(sent);
}

/* As the value of both variables. */
static void check_proxy(const char *text)
{
    struct cr_url node;
    struct cr_proxy proxy;
    CR_ASSERT(cr_url_parse("https://10.0.0.1", 16, &node));
    if (cr_proxy_choose(&node, text, text, &proxy) && proxy.is_used)
        CR_ASSERT(cr_client_is_word(proxy.url.authority) && !strpbrk(proxy.authorization, "\r\n"));
}

/* The origin of a URL is safe in a header, and names the same node. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    struct cr_url url, again;
    char *text = calloc(1, bytes_count + 1), *path;
    CR_ASSERT(text != NULL);
    if (bytes_count > 0) memcpy(text, bytes, bytes_count);
    CR_ASSERT(asprintf(&path, "/v1/state/%s", text) > 0);
    check_path(text);
    check_path(path);
    check_proxy(text);
    free(path);
    free(text);
    if (!cr_url_parse((const char *)bytes, bytes_count, &url)) return 0;
    CR_ASSERT(url.host[0] != 0 && url.port[0] != 0 && cr_client_is_word(url.origin));
    CR_ASSERT(cr_url_parse(url.origin, strlen(url.origin), &again) && cr_url_equal(&url, &again));
    return 0;
}
