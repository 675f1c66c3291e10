# SPDX-License-Identifier: Apache-2.0
cr_layer(link
    SOURCES advance.c compare.c events.c import.c link.c metrics.c relay.c sender.c source.c watch.c
    TESTS relay_test.c
    USES base crypto wire ledger os json receipt http audit client
    LIBS cr_dep_jansson)
