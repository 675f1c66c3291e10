# SPDX-License-Identifier: Apache-2.0
#
# One program per question; tools/bench runs them all. suite/ measures real nodes.
cr_rarely_sanitized()
cr_program(ledger_bench SOURCES ledger_bench.c USES ledger os)
cr_program(store_bench SOURCES store_bench.c USES os store)
cr_program(state_bench SOURCES state_bench.c state_stores.c USES os store LIBS cr_dep_lmdb)
find_library(CR_ROCKSDB rocksdb) # optional: librocksdb-dev
if(CR_ROCKSDB)
    target_compile_definitions(state_bench PRIVATE CR_ROCKSDB)
    target_link_libraries(state_bench PRIVATE ${CR_ROCKSDB})
endif()
cr_program(hash_bench SOURCES hash_bench.c USES crypto os)
cr_program(bad_link SOURCES bad_link.c USES base os)
cr_program(peer_bench SOURCES peer_bench.c USES base peer os)
cr_program(net_bench SOURCES net_bench.c USES base crypto crypto_ossl os net)
cr_program(bench-mldsa SOURCES bench_mldsa.c USES base crypto crypto_ossl os)
cr_program(core_bench SOURCES core_bench.c USES base crypto wire dag consensus core os
    LIBS -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc,--wrap=aligned_alloc)
cr_program(latency_bench SOURCES latency_bench.c USES sim)
cr_program(lateness_search SOURCES lateness_search.c USES sim)
cr_program(payload_search SOURCES payload_search.c USES sim)
cr_program(bench-validate SOURCES validate_bench.c USES base crypto crypto_ossl wire ledger os store verify)
cr_program(pool_bench SOURCES pool_bench.c USES client)
cr_program(answers_bench SOURCES answers_bench.c USES client)
cr_program(writer_bench SOURCES writer_bench.c USES client)
cr_program(journal_fill SOURCES journal_fill.c USES gateway)
cr_program(crowd_bench SOURCES crowd_bench.c USES http config)

cr_program(contracts_bench SOURCES contracts_bench.c wasm/patterns.c USES crypto_ossl ledger os store wasm)
cr_program(wasm_bench SOURCES wasm/bench.c wasm/patterns.c USES wasm os)
target_compile_definitions(wasm_bench PRIVATE KERNELS="${CMAKE_CURRENT_BINARY_DIR}")
find_program(CR_WASM_CLANG clang) # optional, like lld
find_program(CR_WASM_LD wasm-ld)
if(CR_WASM_CLANG AND CR_WASM_LD)
    foreach(kernel hash sort parse)
        add_custom_command(OUTPUT ${kernel}.wasm DEPENDS wasm/kernels.c
            COMMAND ${CR_WASM_CLANG} --target=wasm32 -O2 -nostdlib -ffreestanding -DKERNEL=${kernel}
                -Wl,--no-entry,--strip-all,--max-memory=524288 -Wl,-z,stack-size=32768
                ${CMAKE_CURRENT_SOURCE_DIR}/wasm/kernels.c -o ${kernel}.wasm)
        target_sources(wasm_bench PRIVATE ${kernel}.wasm)
    endforeach()
endif()

if(NOT CR_SANITIZE) # the runtime of a sanitizer intercepts the same calls
    add_library(inject MODULE ../tests/e2e/inject.c)
    target_link_libraries(inject PRIVATE ${CMAKE_DL_LIBS})
    set_target_properties(inject PROPERTIES PREFIX "" LIBRARY_OUTPUT_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
endif()

cr_program(costs SOURCES costs.c USES sim crypto_ossl verify LIBS -Wl,--wrap=RAND_priv_bytes_ex) # of tools/costs
cr_program(passes SOURCES passes.c USES node LIBS
    -Wl,--wrap=blake3_compress_in_place,--wrap=blake3_hash_many,--wrap=memcpy,--wrap=memmove,--wrap=__memcpy_chk
    -Wl,--wrap=pwrite,--wrap=pread,--wrap=fdatasync) # of tools/costs, too
