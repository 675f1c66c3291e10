# SPDX-License-Identifier: Apache-2.0
#
# creto-byz: the whole program once more, with a node that breaks the protocol. For tests only: it is
# installed nowhere, and nothing in the product can do what it does.
find_package(Threads REQUIRED)
cr_layers_again(byzantine LAYERS node cli
    DEFINE CR_BYZANTINE _GNU_SOURCE CR_VERSION="${PROJECT_VERSION}-byzantine")
target_sources(cr_byzantine PRIVATE byz.c greedy.c ${CMAKE_SOURCE_DIR}/sim/faults/forge_range.c)
target_include_directories(cr_byzantine PRIVATE ${CMAKE_CURRENT_SOURCE_DIR} ${CMAKE_SOURCE_DIR}/sim)
cr_program(creto-byz SOURCES ${CMAKE_SOURCE_DIR}/src/cli/main.c USES byzantine)
