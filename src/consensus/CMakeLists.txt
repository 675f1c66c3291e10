# SPDX-License-Identifier: Apache-2.0
cr_layer(consensus SOURCES committee.c schedule.c schedule_state.c score.c validity.c decide.c chain.c
    TESTS committee_test.c schedule_test.c validity_test.c decide_test.c chain_test.c oracle_test.c wave_test.c
        protocol_doc_test.c schedule_state_test.c
    USES base crypto wire dag)
target_compile_definitions(protocol_doc_test PRIVATE CR_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
cr_long(unit.consensus.wave)
