# SPDX-License-Identifier: Apache-2.0
#
# The search for faults in the rules (README.md).
cr_unit_test(ledger search_test.c)
target_sources(search_test PRIVATE cast.c choices.c contracts.c describe.c genesis.c history.c network.c operations.c
    seat_trials.c send.c settings.c steps.c theft.c trials.c watch_books.c watch_contracts.c watch_epoch.c
    watch_fuel.c watch_tx.c)
cr_unit_test(ledger standby_search_test.c)
