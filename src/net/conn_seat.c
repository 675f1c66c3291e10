/* SPDX-License-Identifier: Apache-2.0 */
/* conn_seat.c: which seat the peer of a connection has. Its key alone does not tell (conn.h). */
#include "crypto/hash.h"
#include "net/conn.h"

static bool is_key(const struct cr_public_key *key, const struct cr_hash *shown)
{
    const struct cr_hash hash = cr_hash_of(key->bytes, CR_MLDSA65_KEY_BYTES);
    return cr_hash_equal(&hash, shown);
}

bool cr_conn_is_key_of(const struct cr_net_peer *peer, const struct cr_hash *shown)
{
    return is_key(peer->key, shown) || (peer->later_key && is_key(peer->later_key, shown));
}

static bool may_have_seat(const struct cr_conn *conn, uint32_t seat, const struct cr_hash *shown)
{
    const struct cr_net_config *config = conn->shared->config;
    /* The smaller index dials, so an incoming peer's index must be below ours. */
    const bool is_expected = conn->dialled ? seat == conn->peer : seat < config->self;
    return is_expected && seat < config->peers_count &&
           cr_conn_is_key_of(&config->peers[seat], shown);
}

bool cr_conn_judge(void *user_data, const uint8_t *key, size_t key_bytes)
{
    struct cr_conn *conn = user_data;
    const struct cr_hash shown = cr_hash_of(key, key_bytes);
    uint32_t found = CR_CONN_PEER_NONE, count = 0;
    for (uint32_t seat = 0; seat < conn->shared->config->peers_count; seat++) {
        if (!may_have_seat(conn, seat, &shown)) continue;
        found = seat;
        count++;
    }
    conn->refused_key = count == 0;
    if (count == 1) conn->peer = found;
    if (count > 0) conn->shown = shown;
    return count > 0;
}

bool cr_conn_take_seat(struct cr_conn *conn, uint32_t seat)
{
    /* A node that is still in an earlier epoch may not know its seat. It dials nobody. */
    conn->seatless = seat == CR_NET_NOBODY;
    if (conn->dialled) return conn->seatless || seat == conn->peer;
    if (!may_have_seat(conn, seat, &conn->shown)) return false;
    conn->peer = seat;
    return true;
}

void cr_conn_refuse_if_cut_off(struct cr_conn *conn, uint64_t now_us)
{
    if (conn->peer == CR_CONN_PEER_NONE) return;
    if (cr_blame_is_cut(&conn->shared->config->records->items[conn->peer].score, now_us))
        cr_conn_stop(conn, CR_CONN_REFUSED, CR_CONN_CODE_FRAME, "it was cut off, for some time");
}
