# SPDX-License-Identifier: Apache-2.0
cr_layer(link
    SOURCES advance.c backlog.c budget.c compare.c events.c import.c link.c metrics.c premises.c relay.c
        removal.c review.c sender.c single.c source.c turns.c watch.c
    TESTS relay_test.c relay_duties_test.c relay_selfish_test.c
    USES base crypto wire ledger os json receipt http config audit client
    LIBS cr_dep_jansson)
