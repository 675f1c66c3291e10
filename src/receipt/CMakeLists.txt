# SPDX-License-Identifier: Apache-2.0
cr_layer(receipt SOURCES also.c context.c describe.c endorsed.c event_data.c expect.c lines.c note.c receipt.c sealed.c trust.c
    TESTS receipt_test.c
    USES base crypto wire ledger json age LIBS cr_dep_jansson)
cr_program(creto-verify SOURCES main.c USES receipt os)
