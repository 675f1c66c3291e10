/* SPDX-License-Identifier: Apache-2.0 */
#include "http/socket.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <openssl/err.h>
#include <openssl/ssl.h>

enum {
    RECORD_BYTES = 16 * 1024,
    UNSENT_BYTES = 128 * 1024, /* that the kernel holds for a peer that does not read */
};

void cr_socket_fail(struct cr_socket *socket, enum cr_http_end end, const char *why)
{
    struct cr_http_conn *conn = socket->conn;
    if (conn->end) return;
    conn->end = end == CR_HTTP_END_BROKEN && !conn->is_up ? CR_HTTP_END_UNREACHABLE : end;
    (void)snprintf(conn->why, sizeof conn->why, "%s", why);
}

static void append(struct cr_socket *socket, const void *bytes, size_t count)
{
    if (count == 0) return;
    if (count > socket->out_max - socket->out_count) {
        const size_t max = socket->out_count + socket->out_count / 2 + count + 1024;
        uint8_t *grown = realloc(socket->out, max);
        if (!grown) {
            cr_socket_fail(socket, CR_HTTP_END_BROKEN, "out of memory");
            return;
        }
        socket->out = grown;
        socket->out_max = max;
    }
    memcpy(socket->out + socket->out_count, bytes, count);
    socket->out_count += count;
}

/* ---- TLS: it reads from the descriptor, and writes into memory ---- */

static void fail_in_tls(struct cr_socket *socket)
{
    static const char use_https[] =
        "HTTP/1.1 400 Bad Request\r\nContent-Length: 36\r\n"
        "Connection: close\r\n\r\nThis port speaks TLS: use https://.\n";
    const unsigned long error = ERR_peek_error();
    const long verdict = SSL_get_verify_result(socket->conn->tls);
    const char *reason = verdict != X509_V_OK ? X509_verify_cert_error_string(verdict)
                                              : ERR_reason_error_string(error);
    char why[sizeof socket->conn->why];
    if (ERR_GET_REASON(error) == SSL_R_HTTP_REQUEST)
        append(socket, use_https, sizeof use_https - 1);
    if (ERR_GET_REASON(error) == SSL_R_WRONG_VERSION_NUMBER) reason = "this port does not speak it";
    const bool is_old = ERR_GET_REASON(error) == SSL_R_TLSV1_ALERT_PROTOCOL_VERSION ||
                        ERR_GET_REASON(error) == SSL_R_UNSUPPORTED_PROTOCOL;
    if (is_old) reason = "the other side has TLS 1.3 off; see docs/reference/proxies.md";
    (void)snprintf(why, sizeof why, "TLS: %s", reason ? reason : "failed");
    cr_socket_fail(socket, is_old ? CR_HTTP_END_OLD_TLS : CR_HTTP_END_UNTRUSTED, why);
}

/* Evaluates the result of a call of OpenSSL, and queues what it has written. */
static bool end_tls_call(struct cr_socket *socket, int result)
{
    SSL *tls = socket->conn->tls;
    const int error = SSL_get_error(tls, result);
    if (error == SSL_ERROR_ZERO_RETURN) socket->at_end = true;
    if (error == SSL_ERROR_SYSCALL) cr_socket_fail(socket, CR_HTTP_END_BROKEN, strerror(errno));
    if (error == SSL_ERROR_SSL) fail_in_tls(socket);
    if (socket->conn->end) ERR_clear_error();
    char *written = NULL;
    const long count = BIO_get_mem_data(SSL_get_wbio(tls), &written);
    if (count > 0) {
        append(socket, written, (size_t)count);
        (void)BIO_reset(SSL_get_wbio(tls));
    }
    return result > 0;
}

bool cr_socket_handshake(struct cr_socket *socket)
{
    SSL *tls = socket->conn->tls;
    if (!tls) return true;
    ERR_clear_error();
    const bool is_complete = end_tls_call(socket, SSL_do_handshake(tls));
    if (socket->at_end) cr_socket_fail(socket, CR_HTTP_END_BROKEN, "closed during the handshake");
    socket->conn->resumed = is_complete && SSL_session_reused(tls);
    return is_complete && !socket->conn->end;
}

/* ---- bytes ---- */

size_t cr_socket_read(struct cr_socket *socket, char *bytes, size_t max)
{
    CR_ASSERT(max >= RECORD_BYTES); /* so that TLS holds back nothing that epoll cannot see */
    if (socket->conn->tls) {
        size_t count = 0;
        ERR_clear_error();
        return end_tls_call(socket, SSL_read_ex(socket->conn->tls, bytes, max, &count)) ? count : 0;
    }
    const ssize_t count = recv(socket->fd, bytes, max, 0);
    if (count == 0) socket->at_end = true;
    if (count >= 0) return (size_t)count;
    if (errno != EAGAIN) cr_socket_fail(socket, CR_HTTP_END_BROKEN, strerror(errno));
    return 0;
}

void cr_socket_queue(struct cr_socket *socket, const void *bytes, size_t count)
{
    SSL *tls = socket->conn->tls;
    if (!tls && !socket->conn->end) append(socket, bytes, count);
    for (size_t at = 0; tls && at < count && !socket->conn->end; at += RECORD_BYTES) {
        const int part = (int)cr_min(count - at, RECORD_BYTES);
        if (!end_tls_call(socket, SSL_write(tls, (const uint8_t *)bytes + at, part)))
            cr_socket_fail(socket, CR_HTTP_END_BROKEN, "TLS: cannot send");
    }
}

void cr_socket_queue_end(struct cr_socket *socket)
{
    SSL *tls = socket->conn->tls;
    if (!tls || (SSL_get_shutdown(tls) & SSL_SENT_SHUTDOWN)) return;
    (void)end_tls_call(socket, SSL_shutdown(tls) < 0 ? -1 : 1);
}

/* After an error the bytes are dropped. Reading finds the end, and before it what the peer has
 * said about the reason. */
bool cr_socket_flush(struct cr_socket *socket)
{
    if (!socket->out) return false;
    const size_t left = socket->out_count - socket->out_sent;
    const ssize_t count = send(socket->fd, socket->out + socket->out_sent, left, MSG_NOSIGNAL);
    if (count < 0 && errno == EAGAIN) return false;
    if (count < 0) (void)shutdown(socket->fd, SHUT_RDWR);
    socket->out_sent += count < 0 ? left : (size_t)count;
    if (socket->out_sent == socket->out_count) {
        free(socket->out);
        socket->out = NULL;
        socket->out_sent = socket->out_count = socket->out_max = 0;
    }
    return count > 0;
}

void cr_socket_open(struct cr_socket *socket, bool is_server)
{
    const int one = 1, unsent = UNSENT_BYTES;
    SSL *tls = socket->conn->tls;
    /* It works without these two. */
    (void)setsockopt(socket->fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
    (void)setsockopt(socket->fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &unsent, sizeof unsent);
    if (!tls) return;
    SSL_set_bio(tls, BIO_new_socket(socket->fd, BIO_NOCLOSE), BIO_new(BIO_s_mem()));
    if (!SSL_get_rbio(tls) || !SSL_get_wbio(tls))
        cr_socket_fail(socket, CR_HTTP_END_BROKEN, "out of memory");
    SSL_set_mode(tls, SSL_MODE_RELEASE_BUFFERS);
    /* Else a peer that sends key updates without a pause would keep the thread in one read. */
    SSL_clear_mode(tls, SSL_MODE_AUTO_RETRY);
    SSL_set_options(tls, SSL_OP_IGNORE_UNEXPECTED_EOF); /* HTTP knows where a message ends */
    if (is_server)
        SSL_set_accept_state(tls);
    else
        SSL_set_connect_state(tls);
}

void cr_socket_close(struct cr_socket *socket)
{
    struct cr_http_conn *conn = socket->conn;
    if (conn->is_up && conn->end == CR_HTTP_END_CLOSED) cr_socket_queue_end(socket);
    (void)cr_socket_flush(socket);
    if (conn->tls) SSL_set_shutdown(conn->tls, SSL_SENT_SHUTDOWN); /* keeps its ticket usable */
    SSL_free(conn->tls);
    free(socket->out);
    close(socket->fd);
}
