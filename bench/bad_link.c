/* SPDX-License-Identifier: Apache-2.0 */
/* bad_link.c: a network with delay, jitter, loss, a rate and partitions. Many kernels lack netem.
 *
 * It reads IPv4 packets from the TUN device "bad", and writes them back with their two addresses
 * exchanged, which keeps the checksums. The last five bits of a port are the number of a node. Each
 * line of the input sets the conditions, and is answered with the packets passed and dropped:
 *
 *      DELAY_US JITTER_US LOSS_PPM MEGABITS SIDE
 *
 * MEGABITS limits what each node sends, unless it is 0. Nodes whose bit is set in SIDE reach only
 * each other. Packets between two nodes stay in order. */
#include <fcntl.h>
#include <inttypes.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/queue.h>
#include <unistd.h>

#include "base/prng.h"
#include "os/clock.h"

enum { NODES = 32, MTU = 1500, BUFFER_US = 100 * 1000, READS_MAX = 64 };
enum { IPV4 = 0x45, ADDRESSES_AT = 12, FROM_AT = 21, TO_AT = 23 };

struct packet {
    STAILQ_ENTRY(packet) next;
    uint64_t due_us;
    size_t count;
    uint8_t bytes[];
};

static STAILQ_HEAD(path, packet) paths[NODES * NODES];
static uint64_t busy_until_us[NODES];
static uint64_t delay_us, jitter_us, loss_ppm, megabits, side, passed, dropped;
static struct cr_prng prng = {1};

static bool read_conditions(void)
{
    uint64_t *const values[] = {&delay_us, &jitter_us, &loss_ppm, &megabits, &side};
    char line[128], *at = line;
    if (!fgets(line, sizeof line, stdin)) return false;
    for (size_t i = 0; i < CR_COUNT_OF(values); i++)
        *values[i] = strtoull(at, &at, 10);
    printf("%" PRIu64 " %" PRIu64 "\n", passed, dropped);
    return fflush(stdout) == 0;
}

static bool admit(const uint8_t *bytes, size_t count, uint64_t now_us)
{
    const uint32_t from = bytes[FROM_AT] % NODES, to = bytes[TO_AT] % NODES;
    if (((side >> from) ^ (side >> to)) & 1) return false;
    if (cr_prng_below(&prng, 1000000) < loss_ppm) return false;
    if (busy_until_us[from] > now_us + BUFFER_US) return false;
    busy_until_us[from] =
        cr_max(busy_until_us[from], now_us) + (megabits ? 8 * count / megabits : 0);
    struct packet *packet = malloc(sizeof *packet + count);
    CR_ASSERT(packet != NULL);
    packet->due_us = busy_until_us[from] + delay_us + cr_prng_below(&prng, jitter_us + 1);
    packet->count = count;
    memcpy(packet->bytes, bytes, count);
    memcpy(packet->bytes + ADDRESSES_AT, bytes + ADDRESSES_AT + 4, 4);
    memcpy(packet->bytes + ADDRESSES_AT + 4, bytes + ADDRESSES_AT, 4);
    STAILQ_INSERT_TAIL(&paths[from * NODES + to], packet, next);
    return true;
}

static void receive(int device)
{
    uint8_t bytes[MTU];
    ssize_t count;
    for (uint32_t i = 0; i < READS_MAX && (count = read(device, bytes, MTU)) > TO_AT; i++)
        dropped += bytes[0] == IPV4 && !admit(bytes, (size_t)count, cr_now_us());
}

/* Returns when the next packet is due. */
static uint64_t deliver(int device, struct path *path, uint64_t now_us)
{
    struct packet *packet;
    while ((packet = STAILQ_FIRST(path)) != NULL && packet->due_us <= now_us) {
        passed += write(device, packet->bytes, packet->count) > 0;
        STAILQ_REMOVE_HEAD(path, next);
        free(packet);
    }
    return packet ? packet->due_us : UINT64_MAX;
}

int main(void)
{
    struct ifreq request = {.ifr_name = "bad", .ifr_flags = IFF_TUN | IFF_NO_PI};
    const int device = open("/dev/net/tun", O_RDWR | O_NONBLOCK | O_CLOEXEC);
    struct pollfd watched[] = {{STDIN_FILENO, POLLIN, 0}, {device, POLLIN, 0}};
    if (device < 0 || ioctl(device, TUNSETIFF, &request) != 0) return perror("/dev/net/tun"), 1;
    for (size_t i = 0; i < CR_COUNT_OF(paths); i++)
        STAILQ_INIT(&paths[i]);
    while (watched[0].revents == 0 || read_conditions()) {
        receive(device);
        const uint64_t now_us = cr_now_us();
        uint64_t due_us = now_us + 1000000;
        for (size_t i = 0; i < CR_COUNT_OF(paths); i++)
            due_us = cr_min(due_us, deliver(device, &paths[i], now_us));
        const struct timespec wait = cr_timespec_of_us(due_us - cr_min(due_us, cr_now_us()));
        (void)ppoll(watched, 2, &wait, NULL);
    }
    return 0;
}
