/* SPDX-License-Identifier: Apache-2.0 */
#include "net/udp.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/udp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "os/machine.h"

/* Room for the control messages that we use, aligned as the kernel wants it: the size of the
 * datagrams in a group, and our address. */
struct control {
    _Alignas(struct cmsghdr)
        uint8_t bytes[CMSG_SPACE(sizeof(int)) + CMSG_SPACE(sizeof(struct in6_pktinfo))];
};

static const struct sockaddr_in *as_ipv4(const struct cr_udp_address *address)
{
    return (const struct sockaddr_in *)(const void *)&address->storage;
}

static const struct sockaddr_in6 *as_ipv6(const struct cr_udp_address *address)
{
    return (const struct sockaddr_in6 *)(const void *)&address->storage;
}

static in_port_t port_of(const struct cr_udp_address *address)
{
    if (address->storage.ss_family == AF_INET) return as_ipv4(address)->sin_port;
    if (address->storage.ss_family == AF_INET6) return as_ipv6(address)->sin6_port;
    return 0;
}

bool cr_udp_host_equal(const struct cr_udp_address *a, const struct cr_udp_address *b)
{
    if (a->storage.ss_family != b->storage.ss_family) return false;
    if (a->storage.ss_family == AF_INET) {
        return as_ipv4(a)->sin_addr.s_addr == as_ipv4(b)->sin_addr.s_addr;
    }
    if (a->storage.ss_family != AF_INET6) return false;
    return memcmp(&as_ipv6(a)->sin6_addr, &as_ipv6(b)->sin6_addr, sizeof(struct in6_addr)) == 0;
}

bool cr_udp_address_equal(const struct cr_udp_address *a, const struct cr_udp_address *b)
{
    return cr_udp_host_equal(a, b) && port_of(a) == port_of(b);
}

void cr_udp_address_print(const struct cr_udp_address *address, char text[CR_UDP_TEXT_BYTES])
{
    char host[INET6_ADDRSTRLEN] = "?";
    const unsigned port = ntohs(port_of(address));
    if (address->storage.ss_family == AF_INET) {
        inet_ntop(AF_INET, &as_ipv4(address)->sin_addr, host, sizeof host);
        snprintf(text, CR_UDP_TEXT_BYTES, "%s:%u", host, port);
        return;
    }
    if (address->storage.ss_family == AF_INET6) {
        const struct in6_addr *bytes = &as_ipv6(address)->sin6_addr;
        if (IN6_IS_ADDR_V4MAPPED(bytes)) {
            inet_ntop(AF_INET, &bytes->s6_addr[12], host, sizeof host);
            snprintf(text, CR_UDP_TEXT_BYTES, "%s:%u", host, port);
            return;
        }
        inet_ntop(AF_INET6, bytes, host, sizeof host);
    }
    snprintf(text, CR_UDP_TEXT_BYTES, "[%s]:%u", host, port);
}

struct cr_udp_address cr_udp_reachable(const struct cr_udp *udp, const struct sockaddr_storage *to,
                                       socklen_t to_bytes)
{
    struct cr_udp_address address = {.storage = *to, .bytes = to_bytes};
    if (udp->local.storage.ss_family != AF_INET6 || to->ss_family != AF_INET) return address;
    struct sockaddr_in6 mapped = {.sin6_family = AF_INET6, .sin6_port = port_of(&address)};
    mapped.sin6_addr.s6_addr[10] = mapped.sin6_addr.s6_addr[11] = 0xff;
    memcpy(&mapped.sin6_addr.s6_addr[12], &as_ipv4(&address)->sin_addr, 4);
    memset(&address.storage, 0, sizeof address.storage);
    memcpy(&address.storage, &mapped, sizeof mapped);
    address.bytes = sizeof mapped;
    return address;
}

static bool set(int fd, int level, int option, int value)
{
    return setsockopt(fd, level, option, &value, sizeof value) == 0;
}

static bool is_any(const struct cr_udp_address *address)
{
    if (address->storage.ss_family == AF_INET)
        return as_ipv4(address)->sin_addr.s_addr == htonl(INADDR_ANY);
    return IN6_IS_ADDR_UNSPECIFIED(&as_ipv6(address)->sin6_addr);
}

static void set_options(struct cr_udp *udp, bool gso)
{
    const bool ipv6 = udp->local.storage.ss_family == AF_INET6;
    (void)cr_machine_grow_buffers(udp->fd);
    /* A peer drops an answer that comes from another address than the one that it has dialled. */
    if (is_any(&udp->local)) {
        (void)(ipv6 ? set(udp->fd, IPPROTO_IPV6, IPV6_RECVPKTINFO, 1)
                    : set(udp->fd, IPPROTO_IP, IP_PKTINFO, 1));
    }
    /* Set "do not fragment" and ignore ICMP: QUIC probes the path MTU itself. */
    if (ipv6) {
        (void)set(udp->fd, IPPROTO_IPV6, IPV6_MTU_DISCOVER, IPV6_PMTUDISC_PROBE);
    }
    (void)set(udp->fd, IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_PROBE);
    udp->gro = set(udp->fd, IPPROTO_UDP, UDP_GRO, 1);
    udp->gso = gso && set(udp->fd, IPPROTO_UDP, UDP_SEGMENT, 0);
}

static enum cr_err fail(struct cr_net_failure *failure, const char *what,
                        const struct cr_udp_address *address)
{
    char text[CR_UDP_TEXT_BYTES];
    const int error = errno;
    cr_udp_address_print(address, text);
    failure->err = error == EADDRINUSE                               ? CR_ERR_BUSY
                   : error == EADDRNOTAVAIL || error == EAFNOSUPPORT ? CR_ERR_UNAVAILABLE
                                                                     : CR_ERR_IO;
    snprintf(failure->text, sizeof failure->text, "cannot %s %s: %s", what, text, strerror(error));
    return failure->err;
}

enum cr_err cr_udp_open(struct cr_udp *udp, const struct cr_udp_address *listen, bool gso,
                        struct cr_net_failure *failure)
{
    memset(udp, 0, sizeof *udp);
    udp->fd = socket(listen->storage.ss_family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (udp->fd < 0) return fail(failure, "make a UDP socket for", listen);
    udp->local = *listen;
    udp->tx = malloc(CR_UDP_TX_BYTES);
    udp->rx = malloc((size_t)CR_UDP_RX_MESSAGES * CR_UDP_RX_BYTES);
    if (!udp->tx || !udp->rx) return fail(failure, "find memory for", listen);

    set_options(udp, gso);
    if (listen->storage.ss_family == AF_INET6) {
        (void)set(udp->fd, IPPROTO_IPV6, IPV6_V6ONLY, 0);
    }
    const struct sockaddr *name = (const struct sockaddr *)&listen->storage;
    if (bind(udp->fd, name, listen->bytes) != 0) return fail(failure, "bind", listen);
    udp->local.bytes = sizeof udp->local.storage;
    if (getsockname(udp->fd, (struct sockaddr *)&udp->local.storage, &udp->local.bytes) != 0) {
        return fail(failure, "learn the address of", listen);
    }
    return CR_OK;
}

void cr_udp_close(struct cr_udp *udp)
{
    if (udp->fd >= 0) close(udp->fd);
    free(udp->tx);
    free(udp->rx);
    memset(udp, 0, sizeof *udp);
    udp->fd = -1;
}

static void add_control(struct msghdr *message, struct control *control, int level, int type,
                        const void *value, size_t value_bytes)
{
    const size_t before = message->msg_control ? message->msg_controllen : 0;
    struct cmsghdr *head = (struct cmsghdr *)(void *)(control->bytes + before);
    head->cmsg_level = level;
    head->cmsg_type = type;
    head->cmsg_len = CMSG_LEN(value_bytes);
    memcpy(CMSG_DATA(head), value, value_bytes);
    message->msg_control = control;
    message->msg_controllen = before + CMSG_SPACE(value_bytes);
}

/* Sets the source address to the one that the peer knows. */
static void add_source(const struct cr_udp *udp, const struct cr_udp_address *to,
                       struct msghdr *message, struct control *control)
{
    if (IN6_IS_ADDR_UNSPECIFIED(&to->ours)) return;
    if (udp->local.storage.ss_family == AF_INET6) {
        const struct in6_pktinfo source = {.ipi6_addr = to->ours};
        add_control(message, control, IPPROTO_IPV6, IPV6_PKTINFO, &source, sizeof source);
    } else {
        struct in_pktinfo source = {.ipi_ifindex = 0};
        memcpy(&source.ipi_spec_dst, &to->ours.s6_addr[12], sizeof source.ipi_spec_dst);
        add_control(message, control, IPPROTO_IP, IP_PKTINFO, &source, sizeof source);
    }
}

/* Sends the rest in one call, segmented by the kernel. Returns 0 or an errno. */
static int send_segmented(struct cr_udp *udp)
{
    struct iovec part = {.iov_base = udp->tx + udp->pending.offset,
                         .iov_len = udp->pending.count - udp->pending.offset};
    struct control control = {.bytes = {0}};
    struct msghdr message = {.msg_name = &udp->pending.to.storage,
                             .msg_namelen = udp->pending.to.bytes,
                             .msg_iov = &part,
                             .msg_iovlen = 1};
    const uint16_t segment_bytes = (uint16_t)udp->pending.segment_bytes;
    add_control(&message, &control, IPPROTO_UDP, UDP_SEGMENT, &segment_bytes, sizeof segment_bytes);
    add_source(udp, &udp->pending.to, &message, &control);

    udp->syscalls_out++;
    if (sendmsg(udp->fd, &message, 0) < 0) return errno;
    udp->datagrams_out += (part.iov_len + segment_bytes - 1) / segment_bytes;
    udp->pending.offset = udp->pending.count;
    return 0;
}

/* Sends the rest datagram by datagram. 0 or the errno of the first one not taken. */
static int send_each(struct cr_udp *udp)
{
    struct control control = {.bytes = {0}};
    struct msghdr head = {.msg_name = &udp->pending.to.storage,
                          .msg_namelen = udp->pending.to.bytes,
                          .msg_iovlen = 1};
    add_source(udp, &udp->pending.to, &head, &control);
    while (udp->pending.offset < udp->pending.count) {
        struct mmsghdr messages[CR_UDP_SEGMENTS_MAX];
        struct iovec parts[CR_UDP_SEGMENTS_MAX];
        unsigned count = 0;
        for (size_t at = udp->pending.offset;
             at < udp->pending.count && count < CR_UDP_SEGMENTS_MAX; count++) {
            size_t bytes = udp->pending.count - at;
            if (bytes > udp->pending.segment_bytes) bytes = udp->pending.segment_bytes;
            parts[count] = (struct iovec){.iov_base = udp->tx + at, .iov_len = bytes};
            messages[count] = (struct mmsghdr){.msg_hdr = head};
            messages[count].msg_hdr.msg_iov = &parts[count];
            at += bytes;
        }
        udp->syscalls_out++;
        const int sent = sendmmsg(udp->fd, messages, count, 0);
        if (sent < 0) return errno;
        for (int i = 0; i < sent; i++)
            udp->pending.offset += parts[i].iov_len;
        udp->datagrams_out += (uint64_t)sent;
    }
    return 0;
}

/* Some network cards and virtual machines refuse segmentation only when it is used (EIO). EINVAL
 * may also be the fault of the address, which is why a plain send has to succeed first. */
static int send_without_gso(struct cr_udp *udp, int refusal)
{
    const size_t before = udp->pending.offset;
    const int error = send_each(udp);
    if (refusal == EIO || (refusal == EINVAL && udp->pending.offset > before)) udp->gso = false;
    return error;
}

bool cr_udp_send_pending(struct cr_udp *udp)
{
    while (udp->pending.offset < udp->pending.count) {
        const bool many = udp->pending.count - udp->pending.offset > udp->pending.segment_bytes;
        int error = udp->gso && many ? send_segmented(udp) : send_each(udp);
        if (udp->gso && many && (error == EIO || error == EINVAL || error == EMSGSIZE)) {
            error = send_without_gso(udp, error);
        }
        if (error == 0 || error == EINTR) continue;
        if (error == EAGAIN) return false;
        if (error == ECONNREFUSED) udp->is_refused = true;
        /* Unreachable, too big for the interface (a probe of the path), refused by a firewall. */
        udp->lost_out++;
        udp->pending.offset += udp->pending.segment_bytes;
    }
    udp->pending.count = udp->pending.offset = 0;
    return true;
}

void cr_udp_send(struct cr_udp *udp, const struct cr_udp_address *to, size_t count,
                 size_t segment_bytes)
{
    CR_ASSERT(!cr_udp_is_busy(udp));
    CR_ASSERT(count <= CR_UDP_TX_BYTES);
    CR_ASSERT(segment_bytes > 0);
    udp->pending.to = *to;
    udp->pending.offset = 0;
    udp->pending.count = count;
    udp->pending.segment_bytes = segment_bytes;
    (void)cr_udp_send_pending(udp); /* what is left waits for cr_net_wants_write */
}

void cr_udp_send_now(struct cr_udp *udp, const struct cr_udp_address *to, const uint8_t *bytes,
                     size_t count)
{
    struct control control = {.bytes = {0}};
    struct cr_udp_address address = *to;
    struct iovec part = {.iov_len = count};
    memcpy(&part.iov_base, &bytes, sizeof bytes); /* sendmsg only reads there */
    struct msghdr message = {.msg_name = &address.storage,
                             .msg_namelen = address.bytes,
                             .msg_iov = &part,
                             .msg_iovlen = 1};
    add_source(udp, to, &message, &control);
    udp->syscalls_out++;
    if (sendmsg(udp->fd, &message, 0) >= 0) {
        udp->datagrams_out++;
    } else {
        udp->lost_out++;
    }
}

/* Reads the control messages. Returns the size of the datagrams that GRO has coalesced, or 0 for a
 * single datagram. */
static size_t read_control(struct msghdr *message, struct in6_addr *ours)
{
    int bytes = 0;
    for (struct cmsghdr *head = CMSG_FIRSTHDR(message); head; head = CMSG_NXTHDR(message, head)) {
        if (head->cmsg_level == IPPROTO_UDP && head->cmsg_type == UDP_GRO) {
            memcpy(&bytes, CMSG_DATA(head), sizeof bytes);
        } else if (head->cmsg_level == IPPROTO_IPV6 && head->cmsg_type == IPV6_PKTINFO) {
            memcpy(ours, CMSG_DATA(head) + offsetof(struct in6_pktinfo, ipi6_addr), sizeof *ours);
        } else if (head->cmsg_level == IPPROTO_IP && head->cmsg_type == IP_PKTINFO) {
            ours->s6_addr[10] = ours->s6_addr[11] = 0xff;
            memcpy(&ours->s6_addr[12], CMSG_DATA(head) + offsetof(struct in_pktinfo, ipi_spec_dst),
                   sizeof(struct in_addr));
        }
    }
    return bytes > 0 ? (size_t)bytes : 0;
}

static void split(struct cr_udp *udp, struct msghdr *message, size_t count,
                  const struct cr_udp_sink *sink, struct cr_udp_address *from)
{
    const uint8_t *bytes = message->msg_iov->iov_base;
    /* Drop datagrams from port 0: a reply would fail with an error that looks like a GSO
     * failure. */
    if ((message->msg_flags & MSG_TRUNC) || count == 0 || port_of(from) == 0) {
        udp->truncated++;
        return;
    }
    size_t segment_bytes = read_control(message, &from->ours);
    if (segment_bytes == 0) segment_bytes = count;
    for (size_t at = 0; at < count; at += segment_bytes) {
        const size_t rest = count - at;
        udp->datagrams_in++;
        sink->take(sink->context, from, bytes + at, rest < segment_bytes ? rest : segment_bytes);
    }
}

bool cr_udp_receive(struct cr_udp *udp, const struct cr_udp_sink *sink)
{
    struct mmsghdr messages[CR_UDP_RX_MESSAGES];
    struct iovec parts[CR_UDP_RX_MESSAGES];
    struct cr_udp_address from[CR_UDP_RX_MESSAGES];
    struct control controls[CR_UDP_RX_MESSAGES];
    for (size_t i = 0; i < CR_UDP_RX_MESSAGES; i++) {
        memset(&from[i], 0, sizeof from[i]);
        parts[i] =
            (struct iovec){.iov_base = udp->rx + i * CR_UDP_RX_BYTES, .iov_len = CR_UDP_RX_BYTES};
        messages[i] = (struct mmsghdr){.msg_hdr = {.msg_name = &from[i].storage,
                                                   .msg_namelen = sizeof from[i].storage,
                                                   .msg_iov = &parts[i],
                                                   .msg_iovlen = 1,
                                                   .msg_control = &controls[i],
                                                   .msg_controllen = sizeof controls[i]}};
    }
    udp->syscalls_in++;
    const int count = recvmmsg(udp->fd, messages, CR_UDP_RX_MESSAGES, 0, NULL);
    if (count < 0 && errno == ECONNREFUSED) udp->is_refused = true;
    if (count <= 0) return false;
    for (int i = 0; i < count; i++) {
        from[i].bytes = messages[i].msg_hdr.msg_namelen;
        split(udp, &messages[i].msg_hdr, messages[i].msg_len, sink, &from[i]);
    }
    return count == CR_UDP_RX_MESSAGES;
}
