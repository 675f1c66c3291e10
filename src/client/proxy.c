/* SPDX-License-Identifier: Apache-2.0 */
#include "client/proxy.h"

#include <arpa/inet.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "http/target.h"

/* `network` is an address, perhaps with "/BITS". */
static bool is_in_network(const char *host, const char *network)
{
    const int family = strchr(host, ':') ? AF_INET6 : AF_INET;
    const size_t all_bits = family == AF_INET6 ? 128 : 32, count = strcspn(network, "/");
    const size_t bits = network[count] ? strtoul(network + count + 1, NULL, 10) : all_bits;
    uint8_t own[16], other[16];
    char address[INET6_ADDRSTRLEN];
    (void)snprintf(address, sizeof address, "%.*s", (int)count, network);
    if (bits > all_bits || inet_pton(family, host, own) != 1 ||
        inet_pton(family, address, other) != 1)
        return false;
    for (size_t i = 0; i < bits; i++)
        if ((own[i / 8] ^ other[i / 8]) & (0x80 >> i % 8)) return false;
    return true;
}

/* Without a port or a final dot. */
static size_t host_bytes_of(const char *name)
{
    const size_t count = strcspn(name, ":");
    return count - (count > 0 && name[count - 1] == '.');
}

static bool is_in_domain(const struct cr_url *node, const char *domain)
{
    const char *name = node->host, *port = strchr(domain, ':');
    if (strchr(name, ':')) return strcasecmp(node->authority, domain) == 0;
    if (port && strcmp(port + 1, node->port) != 0) return false;
    domain += strspn(domain, "*.");
    const size_t count = host_bytes_of(name), domain_count = host_bytes_of(domain);
    return domain_count > 0 && domain_count <= count &&
           strncasecmp(name + count - domain_count, domain, domain_count) == 0 &&
           (domain_count == count || name[count - domain_count - 1] == '.');
}

static bool is_excepted(const struct cr_url *node, const char *list)
{
    char entry[CR_URL_BYTES_MAX];
    for (size_t count; *(list += strspn(list, ", ")); list += count) {
        count = strcspn(list, ", ");
        (void)snprintf(entry, sizeof entry, "%.*s", (int)count, list);
        if (strcmp(entry, "*") == 0 || is_in_network(node->host, entry) ||
            is_in_domain(node, entry))
            return true;
    }
    return false;
}

static bool write_authorization(const char *user, size_t count, struct cr_proxy *out)
{
    char plain[256];
    _Static_assert(sizeof "Basic " + (sizeof plain + 2) / 3 * 4 <= sizeof out->authorization,
                   "fits");
    if (count >= sizeof plain) return false;
    (void)snprintf(plain, sizeof plain, "%.*s", (int)count, user);
    const size_t plain_count = cr_http_unescape(plain, false);
    const int at = snprintf(out->authorization, sizeof out->authorization, "Basic ");
    (void)EVP_EncodeBlock((uint8_t *)out->authorization + at, (uint8_t *)plain, (int)plain_count);
    return true;
}

bool cr_proxy_choose(const struct cr_url *node, const char *address, const char *exceptions,
                     struct cr_proxy *out)
{
    char url[CR_URL_BYTES_MAX];
    *out = (struct cr_proxy){0};
    out->is_used = node->is_https && address && address[0] &&
                   !is_excepted(node, "localhost,127.0.0.0/8,::1") &&
                   !is_excepted(node, exceptions ? exceptions : "");
    if (!out->is_used) return true;
    if (strncasecmp(address, "http://", 7) == 0) address += 7;
    const char *mark = strrchr(address, '@');
    if (strstr(address, "://") ||
        (mark && !write_authorization(address, (size_t)(mark - address), out)))
        return false;
    const int count = snprintf(url, sizeof url, "http://%s", mark ? mark + 1 : address);
    return (size_t)count < sizeof url && cr_url_parse(url, (size_t)count, &out->url);
}
