# SPDX-License-Identifier: Apache-2.0
#
# Tests with real processes. Each is a ctest of its own and counts its checks.

# Each test has a hundred ports, so that all can run side by side: HTTP from the first one on, and the peers from the
# twentieth. `localnet up --tls` adds 363 to a port of HTTP, so no test uses its own ports 63 to 69.
# Linux shares the processors among sessions, and each node of a local network has one. So has each test, or a node that
# it starts itself would starve beside the unit tests.
set(next_port 10000)
set(packages ${CMAKE_SOURCE_DIR}/build/packages)

# cr_e2e([LONG | EXHAUSTIVE] [INTEROP] [VARIANT name] [SET variable=value...] [ARGS word...] [TIMEOUT seconds]
#        SCRIPTS name...)
# An INTEROP test is named interop.*, and runs in the folder where interop.packages has installed the libraries for
# JavaScript and Python. Its script is in the folder interop, unless it is a variant of an end-to-end test.
function(cr_e2e)
    cmake_parse_arguments(PARSE_ARGV 0 E "LONG;EXHAUSTIVE;INTEROP" "VARIANT;TIMEOUT" "SET;ARGS;SCRIPTS")
    set(kind e2e)
    set(folder ${CMAKE_CURRENT_SOURCE_DIR}/e2e)
    if(NOT E_TIMEOUT)
        set(E_TIMEOUT 1200)
    endif()
    if(E_INTEROP)
        set(kind interop)
        list(APPEND E_SET PYTHON=${CMAKE_SOURCE_DIR}/.deps/python/bin/python PYTHONPATH=${packages}/site E2E_ANSWERS=)
        if(NOT E_VARIANT)
            set(folder ${CMAKE_CURRENT_SOURCE_DIR}/interop)
        endif()
    endif()
    foreach(script ${E_SCRIPTS})
        string(JOIN . name ${kind} ${E_VARIANT} ${script})
        math(EXPR p2p_port "${next_port} + 20")
        cr_test(${name} COMMAND setsid --wait ${folder}/${script}.sh ${E_ARGS} TIMEOUT ${E_TIMEOUT})
        set_property(TEST ${name} APPEND PROPERTY ENVIRONMENT
            E2E_API_PORT=${next_port} E2E_P2P_PORT=${p2p_port} ${E_SET})
        if(E_INTEROP)
            set_tests_properties(${name} PROPERTIES FIXTURES_REQUIRED packages WORKING_DIRECTORY ${packages})
        endif()
        if(E_LONG)
            cr_long(${name})
        elseif(E_EXHAUSTIVE)
            cr_exhaustive(${name})
        endif()
        math(EXPR next_port "${next_port} + 100")
        if(next_port EQUAL 24800) # the stored networks of released.sh have 25200 to 25499, and TLS must not reach them
            set(next_port 25500)
        elseif(next_port GREATER 32300)
            message(FATAL_ERROR "the ports of ${name} reach those that Linux gives to clients, from 32768 on")
        endif()
    endforeach()
    set(next_port ${next_port} PARENT_SCOPE)
endfunction()

# lib.sh preloads it into all programs, also into those without sanitizers.
add_library(roomy MODULE e2e/roomy.c)
target_compile_options(roomy PRIVATE -fno-sanitize=all)
target_link_options(roomy PRIVATE -fno-sanitize=all)
target_link_libraries(roomy PRIVATE ${CMAKE_DL_LIBS})
set_target_properties(roomy PROPERTIES PREFIX "" LIBRARY_OUTPUT_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})

cr_test(unit.tools.count_tests COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/count_tests.sh)

if(NOT CR_SANITIZE) # these link or preload code without sanitizers
    cr_e2e(LONG TIMEOUT 1800 SCRIPTS released degraded)
    cr_e2e(LONG SCRIPTS client_failover embed hung_disk installed_manual)
    cr_e2e(SCRIPTS backup_home environment)
endif()

cr_e2e(LONG SCRIPTS accounting next_keys restored_keys)
cr_e2e(SCRIPTS dry_run_limits group_paths given_seat recovered_index)
cr_e2e(SCRIPTS access alone books commit_under_load conditions connections
    crash debug_mldsa disk_full epoch_counts everyday gateway gateway_recovery greedy
    groups halt help history http key_twice kill_one localnet lying_api maintenance mistakes names owners partition
    dry_runs payers preview proofs protocol_1 protocol_4 receipts resources retry rows saved_files second_attempt
    contexts full_keys gap one_liar second_validator service settings staking stored)

# Each of these takes about 30 s or more.
cr_e2e(LONG SCRIPTS amnesia backup backup_history bad_input contexts_current contracts epochs pay_once
    pruned replace sealing validators)
cr_e2e(LONG SCRIPTS accounts advice byzantine catch_up consortium contract_history damage economy flood
    kept_history kill_all last_copy lying_server manual metrics operator protocol_3 recover
    repair rotation rotation_away sealed_approval signer signers state_sync trusted_epoch years)
cr_e2e(EXHAUSTIVE SCRIPTS draft old_age protocol) # e2e.released, years and protocol_3 stand for these in the sample

cr_e2e(LONG SCRIPTS same_answers)
cr_e2e(LONG SCRIPTS drill large_vertices)
if(NOT CR_SANITIZE) # it measures and limits memory
    cr_e2e(LONG SCRIPTS large_state many_approvals)
endif()

# The day of a contract's author. The kits need Rust and npm.
cr_e2e(SCRIPTS contract_interfaces contract_scripts)
cr_e2e(LONG SCRIPTS contract_builds contract_convert contract_kits)

cr_e2e(LONG SCRIPTS backup_replay last_history log_repair lost_records lost_sectors pages_repair stranded_log)
cr_e2e(LONG SCRIPTS state_mend)
cr_e2e(LONG SCRIPTS discard)
cr_e2e(SCRIPTS contract_care)

cr_e2e(LONG SCRIPTS gateway_log gateway_upgrade)
cr_e2e(SCRIPTS gateway_pair gateway_shared late_disks)
if(NOT CR_SANITIZE) # it preloads a clock
    cr_e2e(SCRIPTS gateway_ready)
endif()
cr_e2e(LONG SCRIPTS may_stop)
cr_e2e(SCRIPTS idempotency options sealed_guard second_decoder tables)
cr_e2e(SCRIPTS table_shapes)
cr_e2e(SCRIPTS sealed_tables)
cr_program(sealed_list SOURCES e2e/sealed_list.c USES client)
set_target_properties(sealed_list PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
if(NOT CR_SANITIZE) # it preloads a clock
    cr_e2e(LONG SCRIPTS sealed)
    cr_program(grant SOURCES e2e/grant.c USES client)
    set_target_properties(grant PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
endif()

cr_e2e(LONG SCRIPTS audit_log founder key_files many_members)

cr_e2e(SCRIPTS manual_shape writers)

# Founding a network with TLS and tokens.
cr_e2e(SCRIPTS join own_ca)
if(NOT CR_SANITIZE) # it preloads a clock
    cr_e2e(LONG SCRIPTS founding)
endif()

# Each request of each command fails.
cr_e2e(LONG TIMEOUT 10800 SCRIPTS sweep)

# Each command runs after a recovery, a rotation, a restore and pruning, and with nodes of the last release.
cr_e2e(LONG TIMEOUT 10800 SCRIPTS situations)

# An import is a merge.
cr_e2e(SCRIPTS table_edits)
cr_e2e(LONG TIMEOUT 7200 SCRIPTS spreadsheet)

# Keys in hardware modules.
cr_e2e(LONG SCRIPTS hardware_keys hardware_gateway)
cr_e2e(LONG SCRIPTS token_signer)
cr_e2e(EXHAUSTIVE SCRIPTS token_members)
add_library(faulty_pkcs11 MODULE e2e/faulty_pkcs11.c)
target_link_libraries(faulty_pkcs11 PRIVATE cr_pkcs11)
target_compile_definitions(faulty_pkcs11 PRIVATE CR_NSS_FOLDER="${CMAKE_SOURCE_DIR}/.deps/nss/lib")
set_target_properties(faulty_pkcs11 PROPERTIES PREFIX "" LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)

# Bridges.
cr_e2e(LONG SCRIPTS link link_relayers link_writers)
cr_e2e(LONG TIMEOUT 10800 SCRIPTS evm)
if(NOT CR_SANITIZE) # it preloads a clock
    cr_e2e(EXHAUSTIVE TIMEOUT 7200 SCRIPTS link_life)
endif()

if(NOT CR_SANITIZE) # it links the objects of the release build
    cr_e2e(LONG SCRIPTS standalone)
endif()

# The same scripts on networks that begin with another protocol.
cr_e2e(LONG VARIANT protocol_1 SET E2E_PROTOCOL=1 SCRIPTS commit_under_load)
cr_e2e(EXHAUSTIVE VARIANT protocol_1 SET E2E_PROTOCOL=1 SCRIPTS catch_up kill_one validators)
cr_e2e(LONG VARIANT protocol_2 SET E2E_PROTOCOL=2 SCRIPTS stored)
cr_e2e(EXHAUSTIVE VARIANT protocol_2 SET E2E_PROTOCOL=2 SCRIPTS receipts recover state_sync)
cr_e2e(LONG VARIANT protocol_3 SET E2E_PROTOCOL=3 SCRIPTS stored)
cr_e2e(EXHAUSTIVE VARIANT protocol_3 SET E2E_PROTOCOL=3 SCRIPTS log_repair replace table_edits)

cr_e2e(LONG SCRIPTS build_needs)

# These take minutes. They begin first, so that they do not run alone at the end.
set_tests_properties(e2e.evm e2e.link e2e.situations e2e.sweep PROPERTIES COST 2000)

if(CR_SANITIZE) # the other tests use files of the release build
    return()
endif()

# The libraries for JavaScript and Python, and programs that others have written, as clients.
cr_test(interop.packages COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/interop/packages.sh TIMEOUT 1800)
set_tests_properties(interop.packages PROPERTIES FIXTURES_SETUP packages COST 3000)
cr_e2e(LONG INTEROP TIMEOUT 28800 SCRIPTS lies)
cr_e2e(LONG INTEROP SCRIPTS clients contracts fixtures libraries mirror page rules sealed vectors verifier_page verifiers)
cr_e2e(LONG INTEROP SCRIPTS nats)
cr_e2e(LONG INTEROP VARIANT libraries ARGS --libraries
    SCRIPTS contract_interfaces gap manual operations writers)
cr_e2e(EXHAUSTIVE INTEROP VARIANT libraries ARGS --libraries SCRIPTS sealed_tables sealing) # beyond interop.sealed
cr_program(history_client SOURCES histories/client.c USES client)
cr_e2e(LONG INTEROP TIMEOUT 7200 SCRIPTS histories)
cr_e2e(LONG INTEROP SCRIPTS one_call)
cr_e2e(LONG INTEROP VARIANT examples ARGS --examples SCRIPTS gateway_signing)
cr_e2e(LONG VARIANT http3 SET E2E_HTTP3=1 SCRIPTS http proofs)
cr_e2e(EXHAUSTIVE VARIANT http3 SET E2E_HTTP3=1 SCRIPTS conditions groups history pruned)
set_tests_properties(interop.lies interop.libraries PROPERTIES COST 2000)
set_tests_properties(interop.rules PROPERTIES RUN_SERIAL ON) # its clients take a node that is 1 s late for a bad one
set_tests_properties(e2e.evm e2e.released PROPERTIES DEPENDS interop.packages) # they read what it installs

# These three install the site if its tools are there, so it must not get them meanwhile.
cr_test(interop.site COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/site/run TIMEOUT 1200)
set_tests_properties(interop.site PROPERTIES DEPENDS "e2e.client_failover;e2e.embed;e2e.installed_manual")

# What the end-to-end tests have fetched must fit docs/openapi.json, so this test is the last one.
get_property(fetching DIRECTORY PROPERTY TESTS)
list(FILTER fetching INCLUDE REGEX "^e2e")
cr_test(interop.answers COMMAND node ${CMAKE_SOURCE_DIR}/clients/js/test/live/answers.js)
set_tests_properties(interop.answers PROPERTIES FIXTURES_REQUIRED packages DEPENDS "${fetching}")
cr_long(interop.packages interop.site interop.answers)
