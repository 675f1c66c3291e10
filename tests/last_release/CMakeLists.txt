# SPDX-License-Identifier: Apache-2.0
#
# The tests of the last release, as a project that compiles nothing. `run` sets TREE and BIN_DIR.
cmake_minimum_required(VERSION 3.25)
project(last_release NONE)
enable_testing()

# The release's own list of tests calls these two.
function(cr_test name)
    cmake_parse_arguments(PARSE_ARGV 1 T "" "TIMEOUT" "COMMAND")
    add_test(NAME ${name} COMMAND ${CMAKE_SOURCE_DIR}/judge ${name} ${T_COMMAND})
    set_tests_properties(${name} PROPERTIES TIMEOUT ${T_TIMEOUT} SKIP_RETURN_CODE 77 RESOURCE_GROUPS waiting:1
        ENVIRONMENT "CRETO_BIN_DIR=${BIN_DIR};CRETO_ROOT=${TREE}")
endfunction()

function(cr_long)
    set_property(TEST ${ARGN} APPEND PROPERTY LABELS long)
endfunction()

add_subdirectory(${TREE}/tests e2e)

# These share their ports. `libraries` runs the tests of JavaScript and Python, and the other scripts of its folder.
foreach(script clients libraries rules mirror)
    cr_test(interop.${script} COMMAND ${TREE}/tests/interop/${script}.sh TIMEOUT 3600)
    cr_long(interop.${script})
    set_tests_properties(interop.${script} PROPERTIES RUN_SERIAL ON)
endforeach()

# Today's only test here: nodes of both versions in one network. It builds the release's program.
cr_test(e2e.mixed COMMAND ${CMAKE_SOURCE_DIR}/mixed.sh TIMEOUT 3600)
set_property(TEST e2e.mixed PROPERTY ENVIRONMENT CRETO_BIN_DIR=${BIN_DIR} CRETO_ROOT=${CMAKE_SOURCE_DIR}/../..)
set_tests_properties(e2e.mixed PROPERTIES RUN_SERIAL ON)
cr_long(e2e.mixed)
