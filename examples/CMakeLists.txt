# SPDX-License-Identifier: Apache-2.0
#
# Programs that embed the core. Here they are built like everything else; tests/e2e/embed.sh builds them against
# an installed library, as others do.
cr_program(embed SOURCES embed.c USES core)
cr_test(unit.examples.embed COMMAND embed)

# tests/e2e/client_failover.sh does the same for this program of the client library.
cr_program(pay SOURCES pay.c USES client)
file(CREATE_LINK ${CMAKE_SOURCE_DIR}/src/client ${CMAKE_CURRENT_BINARY_DIR}/creto SYMBOLIC)
target_include_directories(pay PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
