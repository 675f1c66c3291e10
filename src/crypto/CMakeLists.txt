# SPDX-License-Identifier: Apache-2.0
#
# Two libraries: `crypto` is pure (sizes, names, BLAKE3, SHA-256, the verifier of ML-DSA), and `crypto_ossl` keeps
# keys, signs, and has OpenSSL's verifier beside ours.
cr_layer(crypto
    SOURCES crc32c.c hash.c sha256.c
        mldsa.c mldsa/params.c mldsa/reference.c mldsa/kernels.c mldsa/keccak_rc.c mldsa/scalar.c
        mldsa/neon.c mldsa/xof.c mldsa/prepare.c mldsa/verify.c mldsa/sign.c mldsa/known.c mldsa/known_cases.c
    TESTS crc32c_test.c hash_test.c sha256_test.c
        mldsa_test.c mldsa/kernels_test.c mldsa/known_test.c mldsa/streams_test.c mldsa/bounds_test.c
    USES base LIBS cr_dep_blake3)
cr_layer(crypto_ossl FOLDER crypto SOURCES keys.c key_file.c new_file.c openssl.c pinning.c verifier.c
        pkcs11_file.c pkcs11_key.c pkcs11_line.c pkcs11_pipe.c pkcs11_session.c
    TESTS keys_test.c key_file_test.c new_file_test.c sigver_test.c oom_test.c pkcs11_key_test.c
        mldsa/verify_test.c mldsa/sign_test.c verifier_test.c
    USES base crypto LIBS cr_dep_openssl)
target_link_options(new_file_test PRIVATE LINKER:--wrap=linkat,--wrap=renameat2,--wrap=fsync)
target_compile_definitions(sigver_test PRIVATE CR_SOURCE_DIR="${CMAKE_SOURCE_DIR}")

# BLAKE3 of many short inputs at once needs functions that its header does not show; an archive has them.
include(CheckCSourceCompiles)
set(CMAKE_REQUIRED_LIBRARIES PkgConfig::CR_blake3)
check_c_source_compiles("#include <stddef.h>
    void blake3_hash_many(void); void blake3_compress_in_place(void); size_t blake3_simd_degree(void);
    int main(void) { blake3_hash_many(); blake3_compress_in_place(); return (int)blake3_simd_degree(); }"
    CR_BLAKE3_LANES)
unset(CMAKE_REQUIRED_LIBRARIES)
if(CR_BLAKE3_LANES)
    target_compile_definitions(cr_crypto PRIVATE CR_BLAKE3_LANES)
endif()

# cr_simd(file flag...): a file for instructions that not every processor has. Without the flags, on
# another architecture, it compiles to nothing. clang 22 makes faster code of these files than gcc 16 does
# (by 5 to 10 % with AVX2), so that where it is there, it compiles them in a build by gcc, too. Scheduling
# before registers are given out is worth 5 % to gcc.
find_program(CR_CLANG clang-22)
function(cr_simd file)
    set(source ${CMAKE_CURRENT_SOURCE_DIR}/${file})
    if(NOT CMAKE_SYSTEM_PROCESSOR MATCHES "x86_64|amd64|AMD64")
        target_sources(cr_crypto PRIVATE ${source})
        return()
    endif()
    if(CMAKE_C_COMPILER_ID MATCHES Clang OR CR_SANITIZE OR NOT CR_CLANG)
        if(CMAKE_C_COMPILER_ID STREQUAL GNU)
            list(APPEND ARGN -fschedule-insns -fsched-pressure)
        endif()
        target_sources(cr_crypto PRIVATE ${source})
        set_source_files_properties(${source} PROPERTIES COMPILE_OPTIONS "-O3;${ARGN}")
        return()
    endif()
    get_filename_component(name ${file} NAME_WE)
    set(object ${CMAKE_CURRENT_BINARY_DIR}/${name}.clang.o)
    if(CR_WERROR)
        set(werror -Werror)
    endif()
    add_custom_command(OUTPUT ${object}
        COMMAND ${CR_CLANG} -std=c23 -O3 -g -fPIC -Wall -Wextra -Wconversion ${werror} -fno-common
            -fstack-protector-strong -fcf-protection=full -D_FORTIFY_SOURCE=2
            -fmacro-prefix-map=${CMAKE_SOURCE_DIR}/= -fdebug-prefix-map=${CMAKE_SOURCE_DIR}=/usr/src/creto
            -I${CMAKE_BINARY_DIR}/views/base -I${CMAKE_BINARY_DIR}/views/crypto ${ARGN}
            -MD -MF ${object}.d -MQ ${object} -c ${source} -o ${object}
        DEPENDS ${source} DEPFILE ${object}.d VERBATIM)
    set_source_files_properties(${object} PROPERTIES EXTERNAL_OBJECT TRUE GENERATED TRUE)
    target_sources(cr_crypto PRIVATE ${object})
endfunction()
# The self-test of each start runs the reference, whose Keccak is twice as fast if its loops are unrolled.
if(CMAKE_C_COMPILER_ID STREQUAL GNU AND CMAKE_BUILD_TYPE STREQUAL RelWithDebInfo)
    set_source_files_properties(mldsa/reference.c PROPERTIES COMPILE_OPTIONS "-O3;--param=max-completely-peel-times=24")
endif()
# Hexadecimal text of 9 KB; ISO C promises 4 KB.
set_source_files_properties(mldsa/known_cases.c PROPERTIES COMPILE_OPTIONS -Wno-overlength-strings)
cr_simd(hash_tails.c -mavx2)
cr_simd(mldsa/avx2.c -mavx2 -mbmi -mbmi2)
cr_simd(mldsa/avx512.c -mavx2 -mbmi -mbmi2 -mavx512f -mavx512bw -mavx512vl -mavx512dq
    -mprefer-vector-width=512)
