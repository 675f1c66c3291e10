# SPDX-License-Identifier: Apache-2.0
find_package(Threads REQUIRED)
cr_layer(client
    SOURCES agree.c answers.c ask.c attempts.c call.c client.c credentials.c deliver.c links.c pending.c
        pool.c sign.c terms.c url.c
    TESTS deliver_test.c pending_test.c pool_test.c shared_vectors_test.c url_test.c
    USES base crypto wire ledger peer os json http config audit LIBS cr_dep_jansson Threads::Threads)
