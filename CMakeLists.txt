# SPDX-License-Identifier: Apache-2.0
#
# Usually reached through the Makefile: `make build`, `make test`. The functions that layers, programs
# and tests are declared with are in tools/layers.cmake.

cmake_minimum_required(VERSION 4.4)
project(creto VERSION 0.6.0 LANGUAGES C)

set(least_GNU 16)
set(least_Clang 22)
if(CMAKE_C_COMPILER_VERSION VERSION_LESS "${least_${CMAKE_C_COMPILER_ID}}")
    message(FATAL_ERROR "${CMAKE_C_COMPILER} has version ${CMAKE_C_COMPILER_VERSION}, but Creto needs GCC 16 or "
        "clang 22, or later. Name one in CC, and run `make clean` (docs/internals/build.md).")
endif()

set(CMAKE_C_STANDARD 23)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_C_EXTENSIONS OFF)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
if(NOT CMAKE_BUILD_TYPE)
    set(CMAKE_BUILD_TYPE RelWithDebInfo)
endif()
# CR_ASSERT is always on, so NDEBUG has no meaning here and is not set.
set(CMAKE_C_FLAGS_RELWITHDEBINFO "-O2 -g")
set(CMAKE_C_FLAGS_DEBUG "-O1 -g -fno-omit-frame-pointer")

option(CR_WERROR "treat warnings as errors" $ENV{CR_WERROR})
option(CR_FUZZ "instrument everything for libFuzzer (clang)" OFF)
set(CR_SANITIZE "" CACHE STRING "sanitizers for everything, as in -fsanitize=")
option(CR_BENCH_ED25519 "NOT SECURE, for benchmarks only: Ed25519 in place of ML-DSA" OFF)
if(CR_BENCH_ED25519)
    add_compile_definitions(CR_BENCH_ED25519)
    string(APPEND PROJECT_VERSION +ed25519)
endif()

include(tools/flags.cmake)
include(tools/find.cmake)
include(tools/layers.cmake)

# Bytes flow down this list; a layer may include only what stands above it.
# The pure ones never call the operating system: tools/purity asks the linker.
set(CR_PURE base crypto wire dag consensus wasm ledger peer core host)
set(CR_LAYERS ${CR_PURE} os json age receipt store net http verify config audit api client link gateway node repair cli)

enable_testing()
foreach(layer ${CR_LAYERS})
    add_subdirectory(src/${layer})
endforeach()
cr_program(creto SOURCES src/cli/main.c USES cli)
add_subdirectory(src/pkcs11)
add_subdirectory(clients/js/verifier)

# Programs may supply cr_assert_failed; the rest finds this one behind the base layer.
add_library(cr_assert STATIC tests/assert.c)
target_include_directories(cr_assert PRIVATE ${CMAKE_BINARY_DIR}/views/base)
target_link_libraries(cr_base INTERFACE cr_assert)

if(CR_BENCH_ED25519) # only the target creto works there
    add_subdirectory(bench/ed25519)
    return()
endif()

add_compile_definitions(_GNU_SOURCE)
foreach(folder sim bench examples ops/standalone tests/byz tests tests/fuzz tests/link tests/search tests/wasm)
    add_subdirectory(${folder})
endforeach()
add_dependencies(creto creto-pkcs11 creto-verify)
