# SPDX-License-Identifier: Apache-2.0
find_package(Threads REQUIRED)
cr_layer(client SOURCES attempts.c client.c deliver.c http.c pending.c
    TESTS deliver_test.c http_test.c pending_test.c
    USES base crypto wire ledger os json config LIBS cr_dep_jansson Threads::Threads)
