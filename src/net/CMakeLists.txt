# SPDX-License-Identifier: Apache-2.0
cr_layer(net SOURCES net.c conn.c conn_end.c conn_seat.c stream.c gate.c tls.c udp.c inbox.c
        outbox.c block.c brake.c
    TESTS brake_test.c net_test.c path_test.c inbox_test.c outbox_test.c gate_test.c seat_test.c
    USES base crypto crypto_ossl peer os LIBS cr_dep_ngtcp2 cr_dep_openssl)
# path_test makes sends fail.
target_link_options(path_test PRIVATE LINKER:--wrap=sendmsg,--wrap=sendmmsg)
