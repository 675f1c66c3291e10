# SPDX-License-Identifier: Apache-2.0
find_package(Threads REQUIRED)
cr_layer(verify
    SOURCES keycache.c verify.c workers.c
    TESTS batch_test.c keycache_changed_test.c keycache_test.c park_test.c pipeline_test.c recent_test.c
        workers_test.c
    USES base crypto crypto_ossl wire ledger os store LIBS Threads::Threads)
