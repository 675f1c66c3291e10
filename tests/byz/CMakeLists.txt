# SPDX-License-Identifier: Apache-2.0
#
# creto-byz: the whole program once more, with a node that breaks the protocol. For tests only: it is
# installed nowhere, and nothing in the product can do what it does.
#
# Only the files with a hook of node/byz.h, or with the version, are compiled again. The linker takes them in place of
# those in the libraries.
cr_rarely_sanitized()
set(again node/host_io.c node/metrics/metrics.c node/node.c node/open.c node/open_api.c node/peers/log_server.c
    cli/main.c cli/version.c)
list(TRANSFORM again PREPEND ${CMAKE_SOURCE_DIR}/src/)
string(APPEND PROJECT_VERSION -byzantine)
cr_program(creto-byz SOURCES byz.c copies.c greedy.c ${CMAKE_SOURCE_DIR}/sim/faults/forge_range.c ${again} USES cli)
target_link_options(creto-byz PRIVATE -Wl,--wrap=cr_load_own_payload_max)
target_compile_definitions(creto-byz PRIVATE CR_BYZANTINE)
target_include_directories(creto-byz PRIVATE ${CMAKE_CURRENT_SOURCE_DIR} ${CMAKE_SOURCE_DIR}/sim)
