# SPDX-License-Identifier: Apache-2.0
#
# Programs that embed the core. Here they are built like everything else; tests/e2e/embed.sh builds them against
# an installed library, as others do.
cr_program(embed SOURCES embed.c USES core)
cr_test(unit.examples.embed COMMAND embed)

# tests/e2e/client_failover.sh does the same for these programs of the client library.
cr_program(pay SOURCES pay.c USES client)
file(CREATE_LINK ${CMAKE_SOURCE_DIR}/src/client ${CMAKE_CURRENT_BINARY_DIR}/creto SYMBOLIC)
cr_program(follow SOURCES follow.c USES client)
cr_program(changes SOURCES changes.c USES client)
target_include_directories(changes PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
cr_program(call SOURCES call.c USES client) # tests/e2e/contracts.sh runs this one
cr_program(sealed SOURCES sealed.c USES client) # and tests/e2e/sealed.sh this one
cr_program(pay_once SOURCES pay_once.c USES client) # and tests/e2e/idempotency.sh this one
cr_program(audit_log SOURCES audit_log.c USES client) # and tests/e2e/audit_log.sh this one
cr_program(hardware SOURCES hardware.c USES client) # and tests/e2e/hardware_keys.sh this one
cr_program(rules_client SOURCES ../tests/interop/rules/client.c USES client) # for tests/interop/rules.sh
cr_program(lies_client SOURCES ../tests/sweep/lies/client.c USES client) # and for tests/interop/lies.sh
cr_program(failover_client SOURCES ../tests/e2e/failover_client.c USES client)
foreach(program pay pay_once follow call sealed audit_log hardware rules_client lies_client failover_client)
    target_include_directories(${program} PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
endforeach()
