# SPDX-License-Identifier: Apache-2.0
cr_layer(audit SOURCES anchor.c books.c causes.c epoch_chain.c epoch_json.c forensics.c manifest.c roster.c signers.c
    tariffs.c
    TESTS causes_test.c epoch_chain_test.c forensics_test.c
    USES base crypto crypto_ossl wire dag consensus ledger core os json store verify config LIBS cr_dep_jansson)
