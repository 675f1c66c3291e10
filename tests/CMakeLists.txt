# SPDX-License-Identifier: Apache-2.0
#
# Tests with real processes. Each is a ctest of its own and counts its checks.

# Each test has a hundred ports, so that all can run side by side: HTTP from the first one on, and the peers from the
# twentieth. `localnet up --tls` adds 363 to a port of HTTP, so no test uses its own ports 63 to 69.
# Linux shares the processors among sessions, and each node of a local network has one. So has each test, or a node that
# it starts itself would starve beside the unit tests.
set(next_port 10000)

# cr_e2e([LONG] [VARIANT name SET variable=value] [TIMEOUT seconds] SCRIPTS name...)
function(cr_e2e)
    cmake_parse_arguments(PARSE_ARGV 0 E "LONG" "VARIANT;SET;TIMEOUT" "SCRIPTS")
    if(NOT E_TIMEOUT)
        set(E_TIMEOUT 1200)
    endif()
    foreach(script ${E_SCRIPTS})
        string(JOIN . name e2e ${E_VARIANT} ${script})
        math(EXPR p2p_port "${next_port} + 20")
        cr_test(${name} COMMAND setsid --wait ${CMAKE_CURRENT_SOURCE_DIR}/e2e/${script}.sh TIMEOUT ${E_TIMEOUT})
        set_property(TEST ${name} APPEND PROPERTY ENVIRONMENT
            E2E_API_PORT=${next_port} E2E_P2P_PORT=${p2p_port} ${E_SET})
        if(E_LONG)
            cr_long(${name})
        endif()
        math(EXPR next_port "${next_port} + 100")
    endforeach()
    set(next_port ${next_port} PARENT_SCOPE)
endfunction()

if(NOT CR_SANITIZE) # these link or preload code without sanitizers
    cr_e2e(LONG TIMEOUT 1800 SCRIPTS released degraded)
    cr_e2e(SCRIPTS client_failover embed environment hung_disk)
endif()

cr_e2e(SCRIPTS access accounts advice alone amnesia backup backup_history bad_input books catch_up commit_under_load
    conditions connections consortium contracts crash damage debug_mldsa disk_full economy epoch_counts epochs everyday
    gateway gateway_recovery gateway_signing greedy groups halt help history http key_twice kill_all kill_one localnet
    lying_api maintenance metrics mistakes names operations owners partition pay_once preview proofs protocol_1
    protocol_3 pruned receipts recover replace resources retry rotation rows saved_files second_attempt
    second_validator service settings staking state_sync stored trusted_epoch validators)

# Each of these takes about 30 s or more.
cr_e2e(LONG SCRIPTS byzantine contract_history draft flood kept_history last_copy lying_server manual old_age operator
    protocol repair rotation_away signer signers years)

# The day of a contract's author, without a node. The kits need Rust and npm.
cr_e2e(SCRIPTS contract_scripts)
cr_e2e(LONG SCRIPTS contract_kits)

cr_e2e(SCRIPTS sealed_approval second_decoder tables)
if(NOT CR_SANITIZE) # it preloads a clock
    cr_e2e(LONG SCRIPTS sealed)
endif()

# Bridges.
cr_e2e(LONG SCRIPTS link evm)

# The same scripts on networks that begin with another protocol.
cr_e2e(LONG VARIANT protocol_1 SET E2E_PROTOCOL=1 SCRIPTS catch_up commit_under_load kill_one validators)
cr_e2e(LONG VARIANT protocol_2 SET E2E_PROTOCOL=2 SCRIPTS receipts recover state_sync stored)
