# SPDX-License-Identifier: Apache-2.0
#
# Tests with real processes. Each script is a ctest of its own and counts its checks.
foreach(name commit_under_load kill_one kill_all catch_up partition advice bad_input saved_files disk_full damage crash
    halt epochs proofs history key_twice pay_once pruned retry names validators amnesia backup backup_history
    maintenance mistakes lying_api second_attempt
    trusted_epoch debug_mldsa http resources last_copy alone everyday help localnet)
    cr_test(e2e.${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/e2e/${name}.sh TIMEOUT 180)
endforeach()
# Governance and economy mostly wait for epochs, so they run beside the others, on ports of their own.
foreach(name rotation rotation_away settings staking epoch_counts groups consortium accounts metrics economy
    conditions second_validator protocol_1 draft owners manual replace operator recover access gateway receipts
    service signer stored)
    cr_test(e2e.${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/e2e/${name}.sh TIMEOUT 180)
    set_tests_properties(e2e.${name} PROPERTIES RESOURCE_LOCK e2e_2)
    set_property(TEST e2e.${name} APPEND PROPERTY ENVIRONMENT E2E_API_PORT=7680 E2E_P2P_PORT=7730)
endforeach()
# These run once more with protocol 1, in that second group.
foreach(name commit_under_load kill_one catch_up validators)
    cr_test(e2e.protocol_1.${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/e2e/${name}.sh TIMEOUT 180)
    set_tests_properties(e2e.protocol_1.${name} PROPERTIES RESOURCE_LOCK e2e_2)
    set_property(TEST e2e.protocol_1.${name} APPEND PROPERTY ENVIRONMENT
        E2E_API_PORT=7680 E2E_P2P_PORT=7730 E2E_PROTOCOL=1)
endforeach()
foreach(name byzantine greedy kept_history lying_server operations preview protocol protocol_3 state_sync)
    cr_test(e2e.${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/e2e/${name}.sh TIMEOUT 180)
endforeach()
if(NOT CR_SANITIZE) # others link without sanitizers
    cr_test(e2e.released COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/e2e/released.sh TIMEOUT 300)
    set_tests_properties(e2e.released PROPERTIES RESOURCE_LOCK released) # it has ports of its own
    cr_test(e2e.hung_disk COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/e2e/hung_disk.sh TIMEOUT 180)
    cr_test(e2e.environment COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/e2e/environment.sh TIMEOUT 180)
    cr_test(e2e.degraded COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/e2e/degraded.sh TIMEOUT 300)
    set_tests_properties(e2e.degraded PROPERTIES RESOURCE_LOCK e2e_2)
    set_property(TEST e2e.degraded APPEND PROPERTY ENVIRONMENT E2E_API_PORT=7680 E2E_P2P_PORT=7730)
    cr_test(e2e.client_failover COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/e2e/client_failover.sh TIMEOUT 180)
    cr_test(e2e.embed COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/e2e/embed.sh)
endif()
