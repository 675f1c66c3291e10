# SPDX-License-Identifier: Apache-2.0
cr_layer(ledger
    SOURCES bulk.c check.c effects.c entry.c ledger.c ops.c protocol.c read.c result.c root.c signal.c state_memory.c
        state_proof.c subtree.c summary.c tlog.c tree.c tree_hash.c tree_memory.c tree_proof.c tree_readers.c tree_save.c validators.c
    TESTS bulk_test.c check_test.c digest_test.c entry_test.c ledger_test.c model_test.c ops_test.c offence_test.c
        protocol_test.c signal_test.c validators_test.c state_memory_test.c subtree_test.c summary_test.c tlog_test.c tree_test.c
    USES base crypto wire)
cr_test_libs(economy_oracle_test cr_dep_jansson)
foreach(test digest_test summary_test economy_oracle_test)
    if(TARGET ${test})
        target_compile_definitions(${test} PRIVATE CR_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
    endif()
endforeach()
