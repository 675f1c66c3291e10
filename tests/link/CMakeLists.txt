# SPDX-License-Identifier: Apache-2.0
#
# The contract of a link, on a chain in memory. The test builds the module, so that `make build` needs no clang.
cr_program(link_test SOURCES link_test.c USES cli receipt LIBS cr_dep_cmocka)
set_target_properties(link_test PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
set(modules ${CMAKE_BINARY_DIR}/contracts)
cr_test(unit.link.contract COMMAND sh -c "make -s -C \"$0/contracts\" OUT=\"$1\" \"$1/link.wasm\" && \"$2\" \"$1/link.wasm\""
    ${CMAKE_SOURCE_DIR} ${modules} $<TARGET_FILE:link_test>)
