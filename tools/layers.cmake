# SPDX-License-Identifier: Apache-2.0
#
# How layers, programs and tests are declared.
#
#   cr_layer(dag SOURCES vertex.c ancestry.c TESTS vertex_test.c USES base crypto wire)
#   cr_layer(crypto_ossl FOLDER crypto SOURCES sign.c USES base crypto LIBS cr_dep_openssl)
#   cr_program(creto-sim SOURCES sim.c disk.c USES core crypto_ossl LIBS m)
#   cr_test(sim.calm COMMAND creto-sim calm 1 TIMEOUT 120)
#   cr_fuzzer(vertex_fuzz SOURCES vertex_fuzz.c USES wire)

# cr_view(folder): a folder whose only entry is a link to FOLDER. On the include path it makes
# "name/file.h" reachable for this one name, and for no other.
function(cr_view out folder)
    get_filename_component(name ${folder} NAME)
    set(view ${CMAKE_BINARY_DIR}/views/${name})
    file(MAKE_DIRECTORY ${view})
    file(CREATE_LINK ${folder} ${view}/${name} SYMBOLIC)
    set(${out} ${view} PARENT_SCOPE)
endfunction()

function(cr_check_order name folder uses)
    list(FIND CR_LAYERS ${folder} own)
    if(own EQUAL -1)
        return()
    endif()
    foreach(used ${uses})
        list(FIND CR_LAYERS ${used} other)
        if(other GREATER_EQUAL own AND NOT used STREQUAL folder)
            message(FATAL_ERROR "layer ${name} uses ${used}, which stands below it: ${CR_LAYERS}")
        endif()
        if(name IN_LIST CR_PURE AND NOT used IN_LIST CR_PURE)
            message(FATAL_ERROR "pure layer ${name} uses ${used}, which is not pure")
        endif()
    endforeach()
endfunction()

# One folder, one library: cr_<name>. Its compile line sees only the layers it uses.
function(cr_layer name)
    cmake_parse_arguments(L "" "FOLDER" "SOURCES;TESTS;USES;LIBS" ${ARGN})
    if(L_UNPARSED_ARGUMENTS)
        message(FATAL_ERROR "cr_layer(${name}): what is ${L_UNPARSED_ARGUMENTS}?")
    endif()
    if(NOT L_FOLDER)
        set(L_FOLDER ${name})
    endif()
    cr_check_order(${name} ${L_FOLDER} "${L_USES}")
    list(TRANSFORM L_USES PREPEND cr_)
    cr_view(view ${CMAKE_CURRENT_SOURCE_DIR})
    if(L_SOURCES)
        add_library(cr_${name} STATIC ${L_SOURCES})
        target_include_directories(cr_${name} PUBLIC ${view})
        target_link_libraries(cr_${name} PUBLIC ${L_USES} ${L_LIBS})
        if(NOT name IN_LIST CR_PURE)
            target_compile_definitions(cr_${name} PRIVATE _GNU_SOURCE CR_VERSION="${PROJECT_VERSION}")
        endif()
    else() # headers only
        add_library(cr_${name} INTERFACE)
        target_include_directories(cr_${name} INTERFACE ${view})
        target_link_libraries(cr_${name} INTERFACE ${L_USES} ${L_LIBS})
    endif()
    foreach(test ${L_TESTS})
        cr_unit_test(${name} ${test})
    endforeach()
endfunction()

# cr_layers_again(covered LAYERS dag core DEFINE X): the sources of these layers in one more library,
# compiled with a definition that the product does not have.
function(cr_layers_again name)
    cmake_parse_arguments(A "" "" "LAYERS;DEFINE" ${ARGN})
    set(sources "")
    set(uses "")
    set(views "")
    foreach(layer ${A_LAYERS})
        get_target_property(folder cr_${layer} SOURCE_DIR)
        get_target_property(files cr_${layer} SOURCES)
        get_target_property(libs cr_${layer} LINK_LIBRARIES)
        get_target_property(view cr_${layer} INTERFACE_INCLUDE_DIRECTORIES)
        list(TRANSFORM files PREPEND ${folder}/)
        list(APPEND sources ${files})
        list(APPEND uses ${libs})
        list(APPEND views ${view})
    endforeach()
    list(TRANSFORM A_LAYERS PREPEND cr_)
    list(REMOVE_ITEM uses ${A_LAYERS})
    list(REMOVE_DUPLICATES uses)
    add_library(cr_${name} STATIC ${sources})
    target_compile_definitions(cr_${name} PRIVATE ${A_DEFINE})
    target_include_directories(cr_${name} PUBLIC ${views})
    target_link_libraries(cr_${name} PUBLIC ${uses})
endfunction()

# For the hundreds of test programs. The debug information of the layers would take 500 MB in them; PRESET=debug
# keeps it.
function(cr_link_as_test program)
    set_target_properties(${program} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
    target_link_options(${program} PRIVATE $<$<NOT:$<CONFIG:Debug>>:LINKER:--strip-debug>)
    if(CR_HAS_LLD)
        target_link_options(${program} PRIVATE -fuse-ld=lld)
    endif()
endfunction()

# src/dag/vertex_test.c becomes build/<preset>/tests/vertex_test and the ctest unit.dag.vertex.
function(cr_unit_test layer source)
    get_filename_component(program ${source} NAME_WE)
    string(REGEX REPLACE "_test$" "" short ${program})
    add_executable(${program} ${source})
    cr_link_as_test(${program})
    target_compile_definitions(${program} PRIVATE _GNU_SOURCE)
    target_compile_options(${program} PRIVATE $<$<NOT:$<CONFIG:Debug>>:-g1>) # it compiles sooner
    target_link_libraries(${program} PRIVATE cr_${layer} cr_dep_cmocka)
    if(CMAKE_C_COMPILER_ID STREQUAL GNU)
        # expect_assert_failure() is a setjmp: gcc then imagines paths that do not exist.
        target_compile_options(${program} PRIVATE -Wno-clobbered -Wno-use-after-free)
    endif()
    cr_view(view ${CMAKE_SOURCE_DIR}/tests) # "tests/..." holds what unit tests share
    target_include_directories(${program} PRIVATE ${view})
    cr_test(unit.${layer}.${short} COMMAND ${program})
endfunction()

function(cr_program name)
    cmake_parse_arguments(P "" "" "SOURCES;USES;LIBS" ${ARGN})
    if(P_UNPARSED_ARGUMENTS)
        message(FATAL_ERROR "cr_program(${name}): what is ${P_UNPARSED_ARGUMENTS}?")
    endif()
    list(TRANSFORM P_USES PREPEND cr_)
    add_executable(${name} ${P_SOURCES})
    target_compile_definitions(${name} PRIVATE _GNU_SOURCE CR_VERSION="${PROJECT_VERSION}")
    target_link_libraries(${name} PRIVATE ${P_USES} ${P_LIBS})
endfunction()

# cr_rarely_sanitized(): the sanitized tests of `make check` run little or nothing of this folder. With sanitizers it
# compiles five times as fast if it is not optimised, and clang gives the same warnings.
function(cr_rarely_sanitized)
    if(CR_SANITIZE AND NOT CR_FUZZ)
        add_compile_options(-O0)
    endif()
endfunction()

# cr_test(label.rest COMMAND ... [TIMEOUT seconds]): the first part of the name is
# the label: unit, sim, e2e, interop or fuzz. e2e and interop tests mostly wait, and the others compute; tests/slots.json
# says how many of each kind run at once. A test can find the programs in $CRETO_BIN_DIR. A test that cannot run prints
# "skipped: WHY" and exits with 77.
function(cr_test name)
    cmake_parse_arguments(PARSE_ARGV 1 T "" "TIMEOUT" "COMMAND")
    string(REGEX MATCH "^[a-z0-9]+" label ${name})
    if(NOT T_TIMEOUT)
        set(T_TIMEOUT 900)
    endif()
    if(CR_SANITIZE) # everything takes longer there
        math(EXPR T_TIMEOUT "${T_TIMEOUT} * 5")
    endif()
    add_test(NAME ${name} COMMAND ${T_COMMAND})
    set_tests_properties(${name} PROPERTIES LABELS ${label} TIMEOUT ${T_TIMEOUT} SKIP_RETURN_CODE 77
        ENVIRONMENT "CRETO_BIN_DIR=${CMAKE_RUNTIME_OUTPUT_DIRECTORY};CRETO_ROOT=${CMAKE_SOURCE_DIR}")
    if(label MATCHES "^(e2e|interop)$")
        set_tests_properties(${name} PROPERTIES RESOURCE_GROUPS waiting:1 COST 1000)
    else()
        set_tests_properties(${name} PROPERTIES RESOURCE_GROUPS computing:1)
    endif()
endfunction()

# cr_long(test...): `make test-long` runs these, and `make test` does not.
function(cr_long)
    set_property(TEST ${ARGN} APPEND PROPERTY LABELS long)
endfunction()

# cr_exhaustive(test...): more seeds or variants of other tests. Only `make test-all` runs these.
function(cr_exhaustive)
    set_property(TEST ${ARGN} APPEND PROPERTY LABELS exhaustive)
endfunction()

# A libFuzzer target, in the preset fuzz. `ctest -L fuzz` replays tests/fuzz/corpus/<name>; `make fuzz`
# searches for new inputs.
function(cr_fuzzer name)
    if(NOT CR_FUZZ)
        return()
    endif()
    cr_program(${name} ${ARGN})
    set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/fuzz)
    target_compile_options(${name} PRIVATE -fsanitize=fuzzer-no-link -Wno-missing-prototypes)
    target_link_options(${name} PRIVATE -fsanitize=fuzzer)
    set(corpus ${CMAKE_SOURCE_DIR}/tests/fuzz/corpus/${name})
    if(IS_DIRECTORY ${corpus})
        cr_test(fuzz.${name} COMMAND ${name} -runs=0 ${corpus})
    else()
        cr_test(fuzz.${name} COMMAND ${name} -runs=1000 -seed=1)
    endif()
endfunction()
