# SPDX-License-Identifier: Apache-2.0
cr_layer(http
    SOURCES h1.c h3.c head.c issuer.c quic.c quic_conn.c quic_listener.c server.c socket.c target.c tcp.c
        tcp_listener.c tls.c
    TESTS issuer_test.c quic_test.c server_test.c target_test.c tcp_test.c
    USES base crypto crypto_ossl os net
    LIBS cr_dep_llhttp cr_dep_nghttp3 cr_dep_ngtcp2 cr_dep_openssl)
