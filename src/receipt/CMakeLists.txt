# SPDX-License-Identifier: Apache-2.0
cr_layer(receipt SOURCES also.c describe.c expect.c lines.c note.c receipt.c trust.c TESTS receipt_test.c
    USES base crypto wire ledger json LIBS cr_dep_jansson)
target_link_libraries(receipt_test PRIVATE cr_crypto_ossl)
cr_program(creto-verify SOURCES main.c USES receipt os)
