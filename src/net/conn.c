/* SPDX-License-Identifier: Apache-2.0 */
#include "net/conn.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "net/stream.h"

enum {
    WRITES_PER_TURN = 16, /* each up to CR_UDP_TX_BYTES; then the next connection writes */
    JUMBO_BYTES = 8952,   /* an MTU of 9000 less the IPv6 and UDP headers */
    FIRST_ID_BYTES = 18,
    ACK_DELAY_US_MAX = 5000, /* promised to the peer */
    /* ngtcp2 acknowledges after an eighth of the round-trip time. With a near peer each vertex
     * would cost a timer and a second packet, so our next frame acknowledges small ones. */
    NEAR_RTT_US = 8000,
    HOLD_US = ACK_DELAY_US_MAX - NEAR_RTT_US / 8,
    HELD_BYTES_MAX = 8192,
    BRAKE_STEP_US = 1000,        /* so that a fast connection writes several packets at once */
    LOSSY_US = 10 * 1000 * 1000, /* after a lost packet */
};

static const uint16_t path_probes[] = {1452, JUMBO_BYTES};

static ngtcp2_tstamp ns(uint64_t us)
{
    return us * NGTCP2_MICROSECONDS;
}

/* --- ngtcp2's callbacks ----------------------------------------------------------------------- */

static ngtcp2_conn *quic_of(ngtcp2_crypto_conn_ref *ref)
{
    const struct cr_conn *conn = ref->user_data;
    return conn->quic;
}

static void make_id(const struct cr_conn *conn, ngtcp2_cid *out)
{
    uint8_t bytes[CR_CONN_ID_BYTES];
    cr_store_le(bytes, conn->slot, 2);
    memcpy(bytes + 2, conn->tag, CR_CONN_TAG_BYTES);
    cr_tls_random(bytes + 2 + CR_CONN_TAG_BYTES, sizeof bytes - 2 - CR_CONN_TAG_BYTES);
    ngtcp2_cid_init(out, bytes, sizeof bytes);
}

bool cr_conn_reset_token(const struct cr_tls *tls, const ngtcp2_cid *id,
                         ngtcp2_stateless_reset_token *out)
{
    return ngtcp2_crypto_generate_stateless_reset_token(out->data, tls->reset_secret,
                                                        sizeof tls->reset_secret, id) == 0;
}

static int on_new_id(ngtcp2_conn *quic, ngtcp2_cid *id, ngtcp2_stateless_reset_token *token,
                     size_t id_bytes, void *context)
{
    (void)quic;
    const struct cr_conn *conn = context;
    if (id_bytes != CR_CONN_ID_BYTES) return NGTCP2_ERR_CALLBACK_FAILURE;
    make_id(conn, id);
    return cr_conn_reset_token(&conn->shared->tls, id, token) ? 0 : NGTCP2_ERR_CALLBACK_FAILURE;
}

static int on_handshake(ngtcp2_conn *quic, void *context)
{
    struct cr_conn *conn = context;
    if (!cr_tls_alpn_agreed(conn->tls)) {
        cr_conn_stop(conn, CR_CONN_REFUSED, CR_CONN_CODE_VERSION,
                     "it speaks none of creto/3, creto/2 and creto/1 (ALPN)");
        return NGTCP2_ERR_CALLBACK_FAILURE;
    }
    if (!cr_stream_open_all(conn)) return NGTCP2_ERR_CALLBACK_FAILURE;
    ngtcp2_conn_set_keep_alive_timeout(quic, 750 * NGTCP2_MILLISECONDS);
    conn->phase = CR_CONN_HELLO;
    /* Before our hello goes out: with it the dialler would count the connection as up. */
    if (!conn->dialled) cr_conn_refuse_if_cut_off(conn, conn->opened_us);
    return 0;
}

static int on_reset(ngtcp2_conn *quic, const ngtcp2_pkt_stateless_reset2 *reset, void *context)
{
    (void)quic, (void)reset;
    cr_conn_stop(context, CR_CONN_FORGOTTEN, CR_CONN_CODE_BYE, "it has been started again");
    return 0;
}

static void make_callbacks(ngtcp2_callbacks *callbacks, bool dial)
{
    *callbacks = cr_tls_callbacks(dial);
    callbacks->get_new_connection_id2 = on_new_id;
    callbacks->handshake_completed = on_handshake;
    callbacks->recv_stateless_reset2 = on_reset;
    cr_stream_callbacks(callbacks);
}

/* --- making and freeing ----------------------------------------------------------------------- */

static void make_settings(ngtcp2_settings *settings, const struct cr_net_config *config,
                          uint64_t now_us)
{
    ngtcp2_settings_default(settings);
    settings->initial_ts = ns(now_us);
    /* CUBIC takes each loss for congestion, and needs many round trips to recover. BBR does not,
     * but every 5 s it lets only half a round trip of data be in flight, which stalls near
     * peers. */
    settings->cc_algo = config->is_wide ? NGTCP2_CC_ALGO_BBR : NGTCP2_CC_ALGO_CUBIC;
    settings->initial_rtt = 30 * NGTCP2_MILLISECONDS;
    settings->handshake_timeout = ns(CR_CONN_HANDSHAKE_US);
    settings->ack_thresh = 10;
    settings->max_tx_udp_payload_size = JUMBO_BYTES;
    settings->pmtud_probes = path_probes;
    settings->pmtud_probeslen = CR_COUNT_OF(path_probes);
}

static void make_params(ngtcp2_transport_params *params)
{
    ngtcp2_transport_params_default(params);
    params->initial_max_streams_uni = CR_NET_CLASSES;
    params->initial_max_stream_data_uni = CR_CONN_STREAM_WINDOW;
    params->initial_max_data = CR_CONN_WINDOW;
    params->max_idle_timeout = 10 * NGTCP2_SECONDS;
    params->max_ack_delay = ns(ACK_DELAY_US_MAX);
    params->disable_active_migration = 1;
}

static struct cr_conn *new_conn(struct cr_conn_shared *shared, const struct cr_conn_place *place,
                                bool dialled)
{
    struct cr_conn *conn = calloc(1, sizeof *conn);
    if (!conn) return NULL;
    conn->shared = shared;
    conn->slot = place->slot;
    conn->remote = *place->remote;
    conn->dialled = dialled;
    conn->dirty = true;
    conn->phase = CR_CONN_HANDSHAKE;
    conn->peer = conn->own_seat = CR_CONN_PEER_NONE;
    conn->opened_us = place->now_us;
    conn->expiry_us = place->now_us;
    conn->ref = (ngtcp2_crypto_conn_ref){.get_conn = quic_of, .user_data = conn};
    cr_tls_random(conn->tag, sizeof conn->tag);
    conn->tls = cr_tls_session(&shared->tls, dialled, &conn->ref);
    if (conn->tls && ngtcp2_crypto_ossl_ctx_new(&conn->ossl, conn->tls) == 0) return conn;
    cr_conn_free(conn);
    return NULL;
}

static ngtcp2_path path_to(struct cr_conn_shared *shared, struct cr_udp_address *remote)
{
    struct cr_udp_address *local = &shared->udp.local;
    return (ngtcp2_path){
        .local = {.addr = (ngtcp2_sockaddr *)&local->storage, .addrlen = local->bytes},
        .remote = {.addr = (ngtcp2_sockaddr *)&remote->storage, .addrlen = remote->bytes}};
}

static struct cr_udp_address address_of(const ngtcp2_addr *address)
{
    struct cr_udp_address out = {.bytes = address->addrlen};
    memcpy(&out.storage, address->addr, address->addrlen);
    return out;
}

struct cr_conn *cr_conn_dial(struct cr_conn_shared *shared, const struct cr_conn_place *place,
                             uint32_t peer)
{
    struct cr_conn *conn = new_conn(shared, place, true);
    if (!conn) return NULL;
    conn->peer = peer;
    ngtcp2_callbacks callbacks;
    ngtcp2_settings settings;
    ngtcp2_transport_params params;
    make_callbacks(&callbacks, conn->dialled);
    make_settings(&settings, shared->config, place->now_us);
    make_params(&params);
    uint8_t bytes[FIRST_ID_BYTES];
    cr_tls_random(bytes, sizeof bytes);
    ngtcp2_cid theirs, ours;
    ngtcp2_cid_init(&theirs, bytes, sizeof bytes);
    make_id(conn, &ours);
    const ngtcp2_path path = path_to(shared, &conn->remote);
    if (ngtcp2_conn_client_new(&conn->quic, &theirs, &ours, &path, NGTCP2_PROTO_VER_V1, &callbacks,
                               &settings, &params, NULL, conn) != 0) {
        cr_conn_free(conn);
        return NULL;
    }
    ngtcp2_conn_set_tls_native_handle(conn->quic, conn->ossl);
    return conn;
}

struct cr_conn *cr_conn_accept(struct cr_conn_shared *shared, const struct cr_conn_place *place,
                               const ngtcp2_pkt_hd *head, const ngtcp2_cid *retried_id)
{
    struct cr_conn *conn = new_conn(shared, place, false);
    if (!conn) return NULL;
    conn->first_id = head->dcid;
    ngtcp2_callbacks callbacks;
    ngtcp2_settings settings;
    ngtcp2_transport_params params;
    make_callbacks(&callbacks, conn->dialled);
    make_settings(&settings, shared->config, place->now_us);
    make_params(&params);
    params.original_dcid = retried_id ? *retried_id : head->dcid;
    params.original_dcid_present = 1;
    if (retried_id) {
        params.retry_scid = head->dcid;
        params.retry_scid_present = 1;
        settings.token = head->token;
        settings.tokenlen = head->tokenlen;
        settings.token_type = NGTCP2_TOKEN_TYPE_RETRY;
    }
    ngtcp2_cid ours;
    make_id(conn, &ours);
    ngtcp2_stateless_reset_token token;
    if (cr_conn_reset_token(&shared->tls, &ours, &token)) {
        memcpy(params.stateless_reset_token, token.data, sizeof token.data);
        params.stateless_reset_token_present = 1;
    }
    const ngtcp2_path path = path_to(shared, &conn->remote);
    if (ngtcp2_conn_server_new(&conn->quic, &head->scid, &ours, &path, NGTCP2_PROTO_VER_V1,
                               &callbacks, &settings, &params, NULL, conn) != 0) {
        cr_conn_free(conn);
        return NULL;
    }
    ngtcp2_conn_set_tls_native_handle(conn->quic, conn->ossl);
    return conn;
}

void cr_conn_free(struct cr_conn *conn)
{
    if (!conn) return;
    conn->shared->has_new_rate = true;
    if (conn->tls) {
        SSL_set_app_data(conn->tls, NULL); /* OpenSSL calls back while it frees */
        SSL_free(conn->tls);
    }
    if (conn->ossl) ngtcp2_crypto_ossl_ctx_del(conn->ossl);
    if (conn->quic) ngtcp2_conn_del(conn->quic);
    for (uint32_t class = 0; class < CR_NET_CLASSES; class ++) {
        cr_outbox_deinit(&conn->outbox[class]); /* after QUIC, which points into the blocks */
        cr_inbox_deinit(&conn->inbox[class]);
    }
    free(conn);
}

/* --- the end ---------------------------------------------------------------------------------- */

void cr_conn_tell(struct cr_conn *conn, uint64_t now_us)
{
    if (!conn->tell) return;
    conn->tell = false;
    ngtcp2_ccerr error;
    ngtcp2_ccerr_default(&error);
    char hex[2 * CR_HASH_BYTES + 1];
    const struct cr_hash *genesis_id = &conn->shared->config->genesis_id;
    if (ngtcp2_conn_get_tls_alert(conn->quic) != 0) {
        ngtcp2_ccerr_set_tls_alert(&error, ngtcp2_conn_get_tls_alert(conn->quic), NULL, 0);
    } else if (conn->quic_error != 0) {
        ngtcp2_ccerr_set_liberr(&error, conn->quic_error, NULL, 0);
    } else if (conn->code == CR_CONN_CODE_GENESIS) {
        cr_hex_encode(genesis_id->bytes, CR_HASH_BYTES, hex);
        ngtcp2_ccerr_set_application_error(&error, conn->code, (const uint8_t *)hex,
                                           sizeof hex - 1);
    } else {
        ngtcp2_ccerr_set_application_error(&error, conn->code, NULL, 0);
    }
    uint8_t bytes[NGTCP2_MAX_UDP_PAYLOAD_SIZE];
    ngtcp2_path_storage path;
    ngtcp2_path_storage_zero(&path);
    ngtcp2_pkt_info info;
    const ngtcp2_ssize count = ngtcp2_conn_write_connection_close(
        conn->quic, &path.path, &info, bytes, sizeof bytes, &error, ns(now_us));
    if (count <= 0) return;
    struct cr_udp_address to = address_of(&path.path.remote);
    to.ours = conn->remote.ours;
    cr_udp_send_now(&conn->shared->udp, &to, bytes, (size_t)count);
}

/* --- running ---------------------------------------------------------------------------------- */

static void begin_hold(struct cr_conn *conn, uint64_t now_us)
{
    if (conn->phase == CR_CONN_UP && conn->shared->stats[conn->peer].rtt_us < NEAR_RTT_US)
        conn->hold_until_us = now_us + HOLD_US;
}

static bool has_unwritten(const struct cr_conn *conn)
{
    bool has = false;
    for (uint32_t class = 0; class < CR_NET_CLASSES; class ++)
        has = has || cr_outbox_has_unwritten(&conn->outbox[class]);
    return has;
}

static bool is_held(const struct cr_conn *conn)
{
    return conn->hold_until_us != 0 && conn->held_bytes <= HELD_BYTES_MAX && !has_unwritten(conn);
}

static bool has_bulk(const struct cr_conn *conn)
{
    for (uint32_t i = 0; i < CR_NET_CLASSES; i++)
        if (cr_inbox_has_bulk(&conn->inbox[i])) return true;
    return false;
}

bool cr_conn_read(struct cr_conn *conn, const struct cr_udp_address *from, const uint8_t *bytes,
                  size_t count, uint64_t now_us)
{
    if (conn->over != CR_CONN_ENDS_NOT) return true;
    struct cr_udp_address remote = *from;
    const ngtcp2_path path = path_to(conn->shared, &remote);
    const ngtcp2_pkt_info info = {0};
    const int error = ngtcp2_conn_read_pkt(conn->quic, &path, &info, bytes, count, ns(now_us));
    if (conn->held_bytes > 0 && !conn->dirty && now_us >= conn->hold_until_us)
        begin_hold(conn, now_us);
    if (conn->phase == CR_CONN_UP && has_bulk(conn))
        conn->arriving_until_us =
            now_us + cr_traffic_pause_us(conn->shared->stats[conn->peer].rtt_us);
    conn->dirty = true;
    if (error != 0) cr_conn_fail(conn, error);
    return error == 0;
}

uint64_t cr_conn_discarded(const struct cr_conn *conn)
{
    ngtcp2_conn_info info;
    ngtcp2_conn_get_conn_info(conn->quic, &info);
    return info.pkt_discarded;
}

void cr_conn_resume(struct cr_conn *conn)
{
    conn->resume = false;
    if (conn->over != CR_CONN_ENDS_NOT) return;
    cr_stream_resume_all(conn);
    conn->dirty = true;
}

static uint64_t silence_max(const struct cr_conn *conn)
{
    if (conn->patience_us > 0 && conn->silent_packets_in == 0) return conn->patience_us;
    const bool unanswered = conn->phase == CR_CONN_HANDSHAKE && conn->silent_packets_in == 0;
    return unanswered ? CR_CONN_UNANSWERED_US : CR_CONN_SILENCE_US;
}

static void judge_silence(struct cr_conn *conn, uint64_t now_us)
{
    if (conn->silent_since_us == 0 || now_us < conn->silent_since_us + silence_max(conn)) return;
    ngtcp2_conn_info info;
    ngtcp2_conn_get_conn_info(conn->quic, &info);
    if (info.pkt_recv != conn->silent_packets_in) {
        conn->silent_packets_in = info.pkt_recv;
        conn->silent_since_us = now_us;
        return;
    }
    cr_conn_stop(conn, CR_CONN_LOST, CR_CONN_CODE_BYE, "it does not answer");
}

/* QUIC raises its packet size but never lowers it. If the path MTU shrinks, acknowledgements still
 * pass but frames do not. Reconnecting discovers the new size. */
static void judge_progress(struct cr_conn *conn, uint64_t now_us)
{
    if (conn->stuck_since_us == 0 || now_us < conn->stuck_since_us + CR_CONN_STUCK_US) return;
    cr_conn_stop(conn, CR_CONN_LOST, CR_CONN_CODE_STUCK, "it receives none of our frames");
}

static void read_expiry(struct cr_conn *conn)
{
    const ngtcp2_tstamp expiry = ngtcp2_conn_get_expiry(conn->quic);
    conn->expiry_us = expiry == UINT64_MAX ? UINT64_MAX : expiry / NGTCP2_MICROSECONDS + 1;
}

/* Every authentic packet is a heartbeat. Without traffic QUIC sends a PING, which the peer
 * acknowledges, whatever its version. A suspected peer is probed more often. */
static void keep_heartbeat(struct cr_conn *conn, uint64_t now_us)
{
    struct cr_peers *peers = conn->shared->config->records;
    ngtcp2_conn_info info;
    ngtcp2_conn_get_conn_info(conn->quic, &info);
    if (info.pkt_recv != conn->heard_packets_in) cr_peers_heard(peers, conn->peer, now_us);
    conn->heard_packets_in = info.pkt_recv;
    uint64_t heartbeat_us = cr_peers_measured(peers, conn->shared->config->self, conn->peer,
                                              info.smoothed_rtt / NGTCP2_MICROSECONDS);
    if (peers->items[conn->peer].state == CR_PEER_SUSPECTED) heartbeat_us /= 2;
    ngtcp2_conn_set_keep_alive_timeout(conn->quic, ns(heartbeat_us));
}

void cr_conn_tick(struct cr_conn *conn, uint64_t now_us, bool all_read)
{
    if (conn->over != CR_CONN_ENDS_NOT) return;
    if (conn->hold_until_us <= now_us) conn->hold_until_us = 0;
    if (conn->expiry_us <= now_us) {
        const int error = ngtcp2_conn_handle_expiry(conn->quic, ns(now_us));
        if (error != 0) cr_conn_fail(conn, error);
        read_expiry(conn); /* a busy socket may not let us write for a while */
        conn->dirty = true;
    }
    if (conn->phase == CR_CONN_HELLO && now_us >= conn->opened_us + CR_CONN_HELLO_US) {
        cr_conn_stop(conn, CR_CONN_REFUSED, CR_CONN_CODE_HELLO, "it sends no hello");
    }
    if (conn->phase == CR_CONN_UP && conn->dirty) keep_heartbeat(conn, now_us);
    if (!all_read) return;
    judge_silence(conn, now_us);
    judge_progress(conn, now_us);
}

uint64_t cr_conn_deadline_us(const struct cr_conn *conn)
{
    if (conn->over != CR_CONN_ENDS_NOT || conn->resume) return 0;
    uint64_t deadline = conn->expiry_us;
    if (is_held(conn)) deadline = cr_max(conn->dirty ? 0 : deadline, conn->hold_until_us);
    if (conn->silent_since_us != 0)
        deadline = cr_min(deadline, conn->silent_since_us + silence_max(conn));
    if (conn->stuck_since_us != 0)
        deadline = cr_min(deadline, conn->stuck_since_us + CR_CONN_STUCK_US);
    return deadline;
}

static bool awaits_ack(const struct cr_conn *conn)
{
    bool awaits = false;
    for (uint32_t class = 0; class < CR_NET_CLASSES; class ++)
        awaits = awaits || cr_outbox_awaits_ack(&conn->outbox[class]);
    return awaits;
}

/* A congested path has a queue, here or on the way, which shows in its round-trip time. */
static bool is_lossy(struct cr_conn *conn, const ngtcp2_conn_info *info, uint64_t now_us)
{
    if (info->pkt_lost > conn->lost_packets) conn->lossy_until_us = now_us + LOSSY_US;
    conn->lost_packets = info->pkt_lost;
    return now_us < conn->lossy_until_us && info->min_rtt >= ns(NEAR_RTT_US) &&
           info->smoothed_rtt < info->min_rtt + info->min_rtt / 4 && !has_unwritten(conn) &&
           conn->shared->rate == 0;
}

static void after_write(struct cr_conn *conn, uint64_t now_us)
{
    ngtcp2_conn_info info;
    read_expiry(conn);
    if (now_us < conn->brake.open_us && has_unwritten(conn))
        conn->expiry_us = cr_min(conn->expiry_us, conn->brake.open_us + BRAKE_STEP_US);
    ngtcp2_conn_get_conn_info(conn->quic, &info);
    if (info.bytes_in_flight == 0) {
        conn->silent_since_us = 0;
    } else if (conn->silent_since_us == 0 || info.pkt_recv != conn->silent_packets_in) {
        conn->silent_since_us = now_us;
    }
    conn->silent_packets_in = info.pkt_recv;
    if (!awaits_ack(conn)) {
        conn->stuck_since_us = 0;
    } else if (conn->stuck_since_us == 0) {
        conn->stuck_since_us = now_us;
    }
    if (conn->phase != CR_CONN_UP) return;
    if (conn->shared->config->is_wide)
        conn->shared->has_new_rate |= cr_brake_update(&conn->brake, &info, now_us);
    conn->bytes_per_s = cr_brake_bytes_per_s(&conn->brake, &info);
    conn->shared->stats[conn->peer].is_lossy = is_lossy(conn, &info, now_us);
    conn->shared->stats[conn->peer].rtt_us = info.smoothed_rtt / NGTCP2_MICROSECONDS;
}

/* Writes as much as QUIC's pacer lets go at once. False: nothing was written, or the connection is
 * over. */
static bool write_group(struct cr_conn *conn, uint64_t now_us)
{
    struct cr_udp *udp = &conn->shared->udp;
    ngtcp2_path_storage path;
    ngtcp2_path_storage_zero(&path);
    ngtcp2_pkt_info info;
    size_t segment_bytes = 0;
    /* BBR would spread a small vertex over a whole round, because that is its average rate. */
    const size_t burst =
        cr_max(ngtcp2_conn_get_send_quantum(conn->quic), CR_NET_SMALL_BYTES + JUMBO_BYTES);
    const ngtcp2_ssize count = ngtcp2_conn_write_aggregate_pkt2(
        conn->quic, &path.path, &info, udp->tx, cr_min(burst, CR_UDP_TX_BYTES), &segment_bytes,
        cr_stream_write, 0, ns(now_us));
    if (count < 0) cr_conn_fail(conn, (int)count);
    if (count <= 0) return false;
    ngtcp2_conn_update_pkt_tx_time(conn->quic, ns(now_us));
    struct cr_udp_address to = address_of(&path.path.remote);
    to.ours = conn->remote.ours;
    cr_udp_send(udp, &to, (size_t)count, segment_bytes > 0 ? segment_bytes : (size_t)count);
    return true;
}

bool cr_conn_wants_write(const struct cr_conn *conn)
{
    return conn->dirty && !is_held(conn);
}

void cr_conn_write(struct cr_conn *conn, uint64_t now_us)
{
    const struct cr_udp *udp = &conn->shared->udp;
    conn->hold_until_us = conn->held_bytes = 0;
    /* A peer that catches up needs more than the others. */
    conn->brake.rate = cr_outbox_has_unwritten(&conn->outbox[CR_NET_SYNC]) && conn->shared->rate > 0
                           ? conn->brake.wanted_rate
                           : conn->shared->rate;
    if (has_unwritten(conn)) begin_hold(conn, now_us);
    for (uint32_t turn = 0; turn < WRITES_PER_TURN && conn->dirty && !cr_udp_is_busy(udp); turn++)
        conn->dirty = conn->over == CR_CONN_ENDS_NOT && write_group(conn, now_us);
    if (conn->over == CR_CONN_ENDS_NOT) after_write(conn, now_us);
}

enum cr_err cr_conn_send(struct cr_conn *conn, enum cr_net_class class, struct cr_net_block *block)
{
    const enum cr_err err = cr_outbox_put(&conn->outbox[class], block);
    if (err == CR_OK) conn->dirty = true;
    return err;
}
