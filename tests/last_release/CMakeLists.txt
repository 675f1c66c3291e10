# SPDX-License-Identifier: Apache-2.0
#
# The tests of the last release, as a project that compiles nothing. `run` sets TREE and BIN_DIR.
cmake_minimum_required(VERSION 4.4)
project(last_release NONE)
enable_testing()

# The release's own list of tests calls these functions.
function(cr_test name)
    cmake_parse_arguments(PARSE_ARGV 1 T "" "TIMEOUT" "COMMAND")
    add_test(NAME ${name} COMMAND ${CMAKE_SOURCE_DIR}/judge ${name} ${T_COMMAND})
    set_tests_properties(${name} PROPERTIES TIMEOUT ${T_TIMEOUT} SKIP_RETURN_CODE 77 RESOURCE_GROUPS waiting:1
        ENVIRONMENT "CRETO_BIN_DIR=${BIN_DIR};CRETO_ROOT=${TREE}")
endfunction()

function(cr_long)
    set_property(TEST ${ARGN} APPEND PROPERTY LABELS long)
endfunction()

function(cr_exhaustive)
    set_property(TEST ${ARGN} APPEND PROPERTY LABELS exhaustive)
endfunction()

# The list also declares programs, which come from today's build.
foreach(command cr_program add_library set_target_properties target_compile_definitions target_link_libraries)
    function(${command})
    endfunction()
endforeach()

add_subdirectory(${TREE}/tests e2e)

# These share their ports, and run in this order. `libraries` installs the tools of npm, and runs the tests of JavaScript
# and Python and the other scripts of its folder.
set(before "")
foreach(script libraries clients rules lies mirror verifiers)
    cr_test(interop.${script} COMMAND ${TREE}/tests/interop/${script}.sh TIMEOUT 3600)
    cr_long(interop.${script})
    set_tests_properties(interop.${script} PROPERTIES RUN_SERIAL ON DEPENDS "${before}")
    set(before interop.${script})
endforeach()

# Today's only test here: nodes of this version and of 0.4.0, whose state has no pages, in one network.
cr_test(e2e.mixed COMMAND ${CMAKE_SOURCE_DIR}/mixed.sh TIMEOUT 3600)
set_property(TEST e2e.mixed PROPERTY ENVIRONMENT CRETO_BIN_DIR=${BIN_DIR} CRETO_ROOT=${CMAKE_SOURCE_DIR}/../..)
set_tests_properties(e2e.mixed PROPERTIES RUN_SERIAL ON)
cr_long(e2e.mixed)
