/* SPDX-License-Identifier: Apache-2.0 */
/* requests.c: times requests to peers, and feeds their results to breakers and timeouts. */
#include "peer/peers.h"

#define MS 1000u

static const struct class_rule {
    const char *name;
    uint32_t least_us, first_us, most_us; /* of the timeout */
} rules[CR_REQUEST_CLASSES] = {
    [CR_REQUEST_FETCH] = {"fetch", 20 * MS, 200 * MS, 2000 * MS},
    [CR_REQUEST_RANGE] = {"range", 200 * MS, 200 * MS, 4000 * MS},
    [CR_REQUEST_STATE] = {"state", 200 * MS, 4000 * MS, 64000 * MS},
};

const char *cr_request_class_name(uint32_t class)
{
    return rules[class].name;
}

/* ---- timeouts ---- */

uint32_t cr_peers_timeout_us(const struct cr_peers *peers, uint32_t peer,
                             enum cr_request_class class)
{
    const struct cr_peer_record *record = &peers->items[peer];
    const struct class_rule *rule = &rules[class];
    const uint32_t learned_us = record->requests[class].times.timeout_us;
    const uint64_t least_us = cr_max(rule->least_us, 2 * (uint64_t)record->detector.rtt_us);
    return (uint32_t)cr_min(cr_max(learned_us > 0 ? learned_us : rule->first_us, least_us),
                            rule->most_us);
}

uint32_t cr_peers_median_timeout_us(const struct cr_peers *peers, enum cr_request_class class)
{
    uint32_t sorted_us[CR_VALIDATORS_MAX], count = 0;
    for (uint32_t peer = 0; peer < peers->count; peer++) {
        if (peers->items[peer].requests[class].times.count == 0) continue;
        const uint32_t us = cr_peers_timeout_us(peers, peer, class);
        uint32_t at = count++;
        for (; at > 0 && sorted_us[at - 1] > us; at--)
            sorted_us[at] = sorted_us[at - 1];
        sorted_us[at] = us;
    }
    return count > 0 ? sorted_us[(count - 1) / 2] : rules[class].first_us;
}

/* ---- results ---- */

/* If more than F stake fails, the fault is probably ours, and trying is better than asking
 * nobody. */
static void limit_open_breakers(struct cr_peers *peers, enum cr_request_class class)
{
    for (;;) {
        struct cr_breaker *oldest = NULL;
        uint64_t stake = 0;
        for (uint32_t peer = 0; peer < peers->count; peer++) {
            struct cr_breaker *breaker = &peers->items[peer].requests[class].breaker;
            if (breaker->state != CR_BREAKER_OPEN || peers->stake[peer] == 0) continue;
            stake += peers->stake[peer];
            if (!oldest || breaker->since_us < oldest->since_us) oldest = breaker;
        }
        if (stake <= peers->faulty) return;
        cr_breaker_try(oldest);
    }
}

void cr_peers_asked(struct cr_peers *peers, uint32_t peer, enum cr_request_class class,
                    uint64_t tag, uint64_t now_us)
{
    struct cr_peer_requests *requests = &peers->items[peer].requests[class];
    if (requests->due_us != 0) return;
    requests->tag = tag;
    requests->asked_us = now_us;
    requests->due_us = now_us + cr_peers_timeout_us(peers, peer, class);
    peers->changed = true;
}

void cr_peers_ended(struct cr_peers *peers, uint32_t peer, enum cr_request_class class,
                    uint64_t tag, enum cr_request_end end, uint64_t now_us)
{
    struct cr_peer_requests *requests = &peers->items[peer].requests[class];
    if (requests->due_us == 0 || requests->tag != tag) return;
    const uint64_t took_us = now_us - requests->asked_us;
    requests->due_us = 0;
    if (end == CR_REQUEST_ANSWERED) cr_answer_times_add(&requests->times, took_us);
    if (end == CR_REQUEST_TIMED_OUT) cr_answer_times_add_timeout(&requests->times, took_us);
    cr_breaker_add(&requests->breaker, end >= CR_REQUEST_TIMED_OUT, &peers->prng, now_us);
    if (requests->breaker.state == CR_BREAKER_OPEN) limit_open_breakers(peers, class);
    peers->ends_total[class][end]++;
    peers->changed = true;
}

void cr_peers_excuse(struct cr_peers *peers, uint32_t peer)
{
    for (uint32_t c = 0; c < CR_REQUEST_CLASSES; c++)
        peers->items[peer].requests[c].due_us = 0;
    peers->changed = true;
}

void cr_peers_begin_epoch(struct cr_peers *peers, const uint64_t *stake, uint32_t count,
                          uint64_t faulty)
{
    peers->count = cr_max32(peers->count, count);
    peers->faulty = faulty;
    for (uint32_t peer = 0; peer < count; peer++) {
        peers->stake[peer] = stake[peer];
        peers->items[peer].requests[CR_REQUEST_FETCH].due_us = 0;
    }
    for (uint32_t c = 0; c < CR_REQUEST_CLASSES; c++)
        limit_open_breakers(peers, (enum cr_request_class)c);
    peers->changed = true;
}
