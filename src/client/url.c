/* SPDX-License-Identifier: Apache-2.0 */
#include "client/url.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/name.h"

static bool copy(char *out, size_t out_bytes, const char *text, size_t count)
{
    if (count >= out_bytes) return false;
    memcpy(out, text, count);
    out[count] = 0;
    return true;
}

static bool parse_authority(const char *text, size_t count, struct cr_url *url)
{
    static const char known[] =
        "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-_:";
    const char *host = text, *end = text + count, *port = NULL;
    if (count > 0 && text[0] == '[') {
        const char *bracket = memchr(text, ']', count);
        if (bracket == NULL) return false;
        host = text + 1;
        if (bracket + 1 < end) port = bracket + 1;
        end = bracket;
    } else if ((port = memchr(text, ':', count)) != NULL) {
        end = port;
    }
    const size_t host_bytes = (size_t)(end - host);
    if (host_bytes == 0 || !copy(url->host, sizeof url->host, host, host_bytes)) return false;
    if (strspn(url->host, known) != host_bytes) return false;
    if (port != NULL) {
        const size_t port_bytes = (size_t)(text + count - port) - 1;
        if (*port != ':' || port_bytes == 0) return false;
        if (!copy(url->port, sizeof url->port, port + 1, port_bytes)) return false;
        if (strspn(url->port, "0123456789") != port_bytes) return false;
        if (strtoul(url->port, NULL, 10) > UINT16_MAX) return false;
    }
    const bool six = strchr(url->host, ':') != NULL;
    (void)snprintf(url->authority, sizeof url->authority, six ? "[%s]:%s" : "%s:%s", url->host,
                   url->port);
    return true;
}

static bool parse_path(const char *text, size_t count, struct cr_url *url)
{
    static const char known[] =
        "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-_~%/";
    while (count > 0 && text[count - 1] == '/')
        count--;
    return copy(url->path, sizeof url->path, text, count) && strspn(url->path, known) == count;
}

bool cr_url_parse(const char *text, size_t count, struct cr_url *out)
{
    const bool is_https = count >= 8 && memcmp(text, "https://", 8) == 0;
    const char *scheme = is_https ? "https://" : "http://";
    const size_t begin = strlen(scheme);
    struct cr_url url = {.is_https = is_https};
    if (count < begin || memcmp(text, scheme, begin) != 0) return false;
    const char *mark = memchr(text, '#', count);
    const size_t end = mark ? (size_t)(mark - text) : count;
    if (mark &&
        !(copy(url.name, sizeof url.name, mark + 1, count - end - 1) && cr_name_ok(url.name)))
        return false;
    (void)snprintf(url.port, sizeof url.port, is_https ? "443" : "80");
    const char *slash = memchr(text + begin, '/', end - begin);
    const size_t path = slash ? (size_t)(slash - text) : end;
    if (!parse_authority(text + begin, path - begin, &url) ||
        !parse_path(text + path, end - path, &url))
        return false;
    (void)snprintf(url.origin, sizeof url.origin, "%s%s%s", scheme, url.authority, url.path);
    *out = url;
    return true;
}

bool cr_url_equal(const struct cr_url *a, const struct cr_url *b)
{
    return strcasecmp(a->origin, b->origin) == 0 && strcmp(a->path, b->path) == 0;
}

bool cr_http_escape(const char *text, size_t count, char *out, size_t out_bytes)
{
    static const char plain[] = "-._~/";
    static const char digits[] = "0123456789ABCDEF";
    size_t at = 0;
    for (size_t i = 0; i < count; i++) {
        const unsigned char c = (unsigned char)text[i];
        const bool alnum =
            (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
        if (at + 4 > out_bytes) return false;
        if (alnum || (c != 0 && strchr(plain, c) != NULL)) {
            out[at++] = (char)c;
            continue;
        }
        out[at++] = '%';
        out[at++] = digits[c >> 4];
        out[at++] = digits[c & 15];
    }
    if (at >= out_bytes) return false;
    out[at] = 0;
    return true;
}
