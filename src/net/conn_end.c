/* SPDX-License-Identifier: Apache-2.0 */
/* conn_end.c: why a connection ends, in words for the operator. */
#include <stdio.h>

#include "net/conn.h"

void cr_conn_stop(struct cr_conn *conn, enum cr_conn_end end, enum cr_conn_code code,
                  const char *reason)
{
    if (conn->over != CR_CONN_ENDS_NOT) return;
    conn->over = end;
    conn->code = code;
    conn->tell = end == CR_CONN_REPLACED || end == CR_CONN_REFUSED || end == CR_CONN_FAULT ||
                 end == CR_CONN_BYE || code == CR_CONN_CODE_STUCK;
    snprintf(conn->reason, sizeof conn->reason, "%s", reason);
}

void cr_conn_print_genesis(const struct cr_conn *conn, const uint8_t theirs[CR_HASH_BYTES],
                           char *text, size_t text_bytes)
{
    char their_hex[2 * CR_HASH_BYTES + 1], our_hex[2 * CR_HASH_BYTES + 1];
    cr_hex_encode(theirs, CR_HASH_BYTES, their_hex);
    cr_hex_encode(conn->shared->config->genesis_id.bytes, CR_HASH_BYTES, our_hex);
    snprintf(text, text_bytes, "its genesis id is %s, ours is %s", their_hex, our_hex);
}

/* NULL: a later version may have more codes. */
static const char *meaning_of(uint64_t code)
{
    switch (code) {
    case CR_CONN_CODE_BYE: return "it closed the connection";
    case CR_CONN_CODE_REPLACED: return "it has a newer connection with us";
    case CR_CONN_CODE_VERSION: return "it speaks another version of the peer protocol";
    case CR_CONN_CODE_HELLO: return "it does not accept our hello";
    case CR_CONN_CODE_FRAME: return "it says that we have broken the protocol";
    case CR_CONN_CODE_INTERNAL: return "it had a failure of its own";
    case CR_CONN_CODE_STUCK: return "what it sends does not arrive here";
    case CR_CONN_CODE_KEY: return "our transport key was replaced";
    default: return NULL; /* the peer may send any number */
    }
}

/* Explains the peer's CONNECTION_CLOSE. Its reason phrase is not shown, except for a genesis id. */
static void on_closed(struct cr_conn *conn)
{
    const ngtcp2_ccerr *error = ngtcp2_conn_get_ccerr(conn->quic);
    const bool is_ours = error->type == NGTCP2_CCERR_TYPE_APPLICATION;
    const char *meaning = is_ours ? meaning_of(error->error_code) : NULL;
    char text[CR_CONN_REASON_BYTES];
    uint8_t id[CR_HASH_BYTES];
    const char *phrase = (const char *)error->reason;
    enum cr_conn_code code = CR_CONN_CODE_BYE;
    conn->refused_us = error->error_code != 0;
    if (is_ours && error->error_code == CR_CONN_CODE_GENESIS &&
        cr_hex_decode(phrase, error->reasonlen, id, sizeof id) == CR_OK) {
        code = CR_CONN_CODE_GENESIS;
        cr_conn_print_genesis(conn, id, text, sizeof text);
    } else if (error->type == NGTCP2_CCERR_TYPE_TRANSPORT && (error->error_code >> 8) == 1) {
        snprintf(text, sizeof text, "it broke the handshake off (TLS alert %u)%s",
                 (unsigned)(error->error_code & 0xff),
                 conn->phase < CR_CONN_UP ? "; does it know our transport key?" : "");
    } else if (meaning) {
        if (error->error_code == CR_CONN_CODE_KEY) code = CR_CONN_CODE_KEY;
        snprintf(text, sizeof text, "%s", meaning);
    } else {
        snprintf(text, sizeof text, "it closed the connection with %s code %llu",
                 is_ours ? "the unknown" : "QUIC's", (unsigned long long)error->error_code);
    }
    cr_conn_stop(conn, CR_CONN_CLOSED, code, text);
}

void cr_conn_fail(struct cr_conn *conn, int quic_error)
{
    switch (quic_error) {
    case NGTCP2_ERR_DRAINING: on_closed(conn); return;
    case NGTCP2_ERR_RETRY: /* e.g. only part of the first flight arrived: start again */
        conn->wants_retry = true;
        cr_conn_stop(conn, CR_CONN_CLOSED, CR_CONN_CODE_BYE, "it must retry");
        return;
    case NGTCP2_ERR_CLOSING: /* only after cr_conn_tell */
    case NGTCP2_ERR_DROP_CONN:
        cr_conn_stop(conn, CR_CONN_CLOSED, CR_CONN_CODE_BYE, "the first packet is not acceptable");
        return;
    case NGTCP2_ERR_IDLE_CLOSE:
        cr_conn_stop(conn, CR_CONN_LOST, CR_CONN_CODE_BYE, "it has been silent for 10 s");
        return;
    case NGTCP2_ERR_HANDSHAKE_TIMEOUT:
        cr_conn_stop(conn, CR_CONN_LOST, CR_CONN_CODE_BYE, "the handshake took more than 5 s");
        return;
    default: break; /* ngtcp2 has many more errors */
    }
    char text[CR_CONN_REASON_BYTES];
    if (conn->refused_key) {
        cr_conn_stop(conn, CR_CONN_REFUSED, CR_CONN_CODE_BYE,
                     conn->dialled ? "it shows a key that is not the one of this validator"
                                   : "it shows a key of no validator that has to dial us");
    }
    if (conn->over == CR_CONN_ENDS_NOT) conn->quic_error = quic_error;
    snprintf(text, sizeof text, "protocol error: %s", ngtcp2_strerror(quic_error));
    cr_conn_stop(conn, CR_CONN_FAULT, CR_CONN_CODE_INTERNAL, text);
}
