# SPDX-License-Identifier: Apache-2.0
find_package(Threads REQUIRED)
cr_layer(client
    SOURCES agree.c answers.c ask.c attempts.c call.c client.c credentials.c deliver.c follow.c links.c pending.c
        pool.c proxy.c sign.c standing.c subject.c terms.c url.c verify.c
    TESTS ask_test.c deliver_test.c follow_test.c pending_test.c pool_test.c proxy_test.c shared_vectors_test.c
        url_test.c
    USES base crypto wire ledger peer os json receipt store http config audit LIBS cr_dep_jansson Threads::Threads)
