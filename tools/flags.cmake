# SPDX-License-Identifier: Apache-2.0
#
# Warnings, hardening and sanitizers, for every file of ours. Flags that depend on the
# processor or on the compiler are tried first.

include(CheckCCompilerFlag)
include(CheckCSourceCompiles)
include(CheckLinkerFlag)
include(CheckPIESupported)
check_pie_supported(LANGUAGES C)

function(cr_try_flags)
    foreach(flag ${ARGN})
        string(MAKE_C_IDENTIFIER "CR_HAS${flag}" known)
        check_c_compiler_flag("-Werror ${flag}" ${known})
        if(${known})
            add_compile_options(${flag})
        endif()
    endforeach()
endfunction()

set(CMAKE_REQUIRED_QUIET ON)
add_compile_options(-Wall -Wextra -Wpedantic -Wconversion -Wsign-conversion -Wshadow -Wvla -Wundef
    -Wstrict-prototypes -Wmissing-prototypes -Wold-style-definition -Wcast-align -Wcast-qual
    -Wpointer-arith -Wwrite-strings -Wformat=2 -Wdouble-promotion -Wimplicit-fallthrough
    -fno-common -fstack-protector-strong "-fmacro-prefix-map=${CMAKE_SOURCE_DIR}/=")
if(CMAKE_C_COMPILER_ID STREQUAL GNU)
    # Limits are unnamed enums, and comparing two of them is fine; clang minds only the named ones.
    add_compile_options(-Wlogical-op -Wduplicated-cond -Wduplicated-branches -Wjump-misses-init
        -Wno-enum-compare)
    # Without this, `{0}` clears only the first member of a union. clang clears all of it.
    add_compile_options(-fzero-init-padding-bits=all)
else()
    # A double holds each of these constants exactly.
    add_compile_options(-Wno-enum-float-conversion)
endif()
if(CR_WERROR)
    add_compile_options(-Werror)
endif()
add_link_options(-Wl,-z,relro,-z,now,-z,noexecstack,--build-id)
check_linker_flag(C -fuse-ld=lld CR_HAS_LLD) # it links the hundreds of test programs much sooner

# What every x86 server has had since 2009; POPCNT counts votes. Kernels for more than that are
# chosen at run time.
cr_try_flags(-march=x86-64-v2)
# gcc copies and clears with REP MOVS and REP STOS, which are slow for small blocks. The C library
# knows the processor.
cr_try_flags(-mstringop-strategy=libcall)

if(CR_SANITIZE OR CR_FUZZ)
    set(sanitizers ${CR_SANITIZE})
    if(CR_FUZZ)
        string(JOIN "," sanitizers ${CR_SANITIZE} fuzzer-no-link)
    endif()
    # With sanitizers on, the optimiser sees null pointers in the checks themselves and
    # fortified calls would hide memory errors from them: so neither is asked for.
    add_compile_options(-fsanitize=${sanitizers} -fno-sanitize-recover=all)
    # Their reports need only lines, and types take long to compile and link.
    add_compile_options(-g1)
    add_link_options(-fsanitize=${sanitizers})
    if(CR_HAS_LLD) # each program takes in the sanitizers' library
        add_link_options(-fuse-ld=lld)
    endif()
else()
    # Where it was built does not change the program. In gdb: set substitute-path /usr/src/creto .
    add_compile_options(
        $<$<NOT:$<CONFIG:Debug>>:-fdebug-prefix-map=${CMAKE_SOURCE_DIR}=/usr/src/creto>)
    add_compile_options(-Wnull-dereference -U_FORTIFY_SOURCE)
    # Level 3 also checks sizes that are known only at run time. It needs glibc 2.35.
    set(CMAKE_REQUIRED_FLAGS "-O2 -Werror -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=3")
    check_c_source_compiles("#include <string.h>\nint main(void) { return 0; }" CR_HAS_FORTIFY_3)
    unset(CMAKE_REQUIRED_FLAGS)
    add_compile_options(
        $<$<NOT:$<CONFIG:Debug>>:-D_FORTIFY_SOURCE=$<IF:$<BOOL:${CR_HAS_FORTIFY_3}>,3,2>>)
    add_compile_options(-fstack-clash-protection -fstrict-flex-arrays=3 -ftrivial-auto-var-init=zero
        -fno-delete-null-pointer-checks)
    cr_try_flags(-fcf-protection=full)
endif()
