# SPDX-License-Identifier: Apache-2.0
#
# The contract of a link, on a chain in memory. The test builds the module, so that `make build` needs no clang.
cr_program(link_test SOURCES link_test.c USES cli receipt LIBS cr_dep_cmocka)
set_target_properties(link_test PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
set(modules ${CMAKE_BINARY_DIR}/contracts)
file(RELATIVE_PATH out ${CMAKE_SOURCE_DIR}/contracts ${modules}) # a target of make cannot have blanks
set(script ${CMAKE_BINARY_DIR}/tests/link_contract_test) # without arguments, as tools/mutants needs it
file(GENERATE OUTPUT ${script} CONTENT "#!/bin/sh
make -s -C '${CMAKE_SOURCE_DIR}/contracts' OUT='${out}' '${out}/link.wasm' &&
    exec '$<TARGET_FILE:link_test>' '${modules}/link.wasm'
" FILE_PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE)
add_custom_target(link_contract_test)
add_dependencies(link_contract_test link_test)
cr_test(unit.link.contract COMMAND ${script})
