/* SPDX-License-Identifier: Apache-2.0 */
/* gate.h: admission control for handshakes, and stateless replies (RFC 9000:
 * Retry, 8.1.2; stateless reset, 10.3).
 *
 * A handshake costs about 3 ms of CPU and 70 KiB for 5 s, and addresses can be forged. So the first
 * few are accepted at once; then a dialler must first show, by a Retry, that it receives what is
 * sent to its address; and the number of diallers that have not shown a validator's key yet is
 * bounded.
 */
#ifndef CR_NET_GATE_H
#define CR_NET_GATE_H

#include "base/bucket.h"
#include "net/conn.h"

enum {
    CR_GATE_HALF_OPEN_MAX = 64,
    CR_GATE_HALF_OPEN_EASY = 32, /* more half-open connections require a Retry */
    CR_GATE_HOST_MAX = 16,
    CR_GATE_HOST_EASY = 4,    /* the same, per host */
    CR_GATE_KNOWN_PER_S = 20, /* handshakes from hosts of validators */
    CR_GATE_KNOWN_BURST = CR_VALIDATORS_MAX,
    CR_GATE_STRANGERS_PER_S = 5,
    CR_GATE_STRANGERS_BURST = 16,
    CR_GATE_RESETS_PER_S = 50,
};

struct cr_gate {
    /* By [known host][address validated], so spoofed packets cannot drain the validated buckets. */
    struct cr_bucket handshakes[2][2];
    struct cr_bucket resets;
};

enum cr_gate_verdict {
    CR_GATE_ACCEPT = 1,
    CR_GATE_RETRY,
    CR_GATE_DROP,
};

struct cr_gate_load {
    uint32_t half_open;      /* accepted connections that are not up yet */
    uint32_t half_open_host; /* those from this host */
    bool known;              /* a validator has the address of this host */
};

enum cr_gate_verdict cr_gate_judge(struct cr_gate *gate, const struct cr_gate_load *load,
                                   bool validated, uint64_t now_us);

/* Whether the packet carries a Retry token of ours for this address; *first_id becomes the
 * dialler's original destination id. */
bool cr_gate_has_token(const struct cr_tls *tls, const ngtcp2_pkt_hd *head,
                       const struct cr_udp_address *from, uint64_t now_us, ngtcp2_cid *first_id);
void cr_gate_send_retry(const struct cr_tls *tls, struct cr_udp *udp, const ngtcp2_pkt_hd *head,
                        const struct cr_udp_address *to, uint64_t now_us);
/* Answers a packet of `packet_bytes` for the unknown connection `id` with a stateless reset. */
void cr_gate_send_reset(struct cr_gate *gate, const struct cr_tls *tls, struct cr_udp *udp,
                        const ngtcp2_cid *id, size_t packet_bytes, const struct cr_udp_address *to,
                        uint64_t now_us);

#endif
