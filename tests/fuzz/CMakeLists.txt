# SPDX-License-Identifier: Apache-2.0
#
# cr_fuzz(x_fuzz layer... [RUNS n]): x_fuzz.c twice. With libFuzzer where the preset has it (cr_fuzzer), and as
# x_fuzz_replay in every preset: the seeds in corpus/x_fuzz and n mutations of them, 20,000 if nothing is said.
# The test fuzz.x_fuzz.replay has the first quarter of the mutations, and fuzz.x_fuzz.rest the others.

add_library(cr_fuzz_replay OBJECT replay.c)
target_link_libraries(cr_fuzz_replay PUBLIC cr_base)

function(cr_fuzz name)
    cmake_parse_arguments(PARSE_ARGV 1 arg "" RUNS "")
    if(NOT arg_RUNS)
        set(arg_RUNS 20000)
    endif()
    cr_program(${name}_replay SOURCES ${name}.c USES fuzz_replay ${arg_UNPARSED_ARGUMENTS})
    cr_link_as_test(${name}_replay)
    set(corpus ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${name})
    math(EXPR quarter "${arg_RUNS} / 4")
    math(EXPR rest "${arg_RUNS} - ${quarter}")
    cr_test(fuzz.${name}.replay COMMAND ${name}_replay ${corpus} ${quarter})
    cr_test(fuzz.${name}.rest COMMAND ${name}_replay ${corpus} ${rest} ${quarter})
    cr_exhaustive(fuzz.${name}.rest)
    cr_fuzzer(${name} SOURCES ${name}.c USES ${arg_UNPARSED_ARGUMENTS})
endfunction()

cr_fuzz(profile_fuzz wire)
cr_fuzz(text_fuzz base)
cr_fuzz(vertex_fuzz wire)
cr_fuzz(payload_fuzz wire)
cr_fuzz(evidence_fuzz wire)
cr_fuzz(epoch_cert_fuzz wire)
cr_fuzz(epoch_evidence_fuzz wire)
cr_fuzz(tx_fuzz wire)
cr_fuzz(tx_message_fuzz wire)
cr_fuzz(commit_fuzz wire)
cr_fuzz(message_fuzz wire)
cr_fuzz(mldsa_fuzz crypto RUNS 2000) # unit.crypto_ossl.verify has more of its own
cr_fuzz(schedule_fuzz consensus)
cr_fuzz(wasm_load_fuzz wasm)
cr_fuzz(wasm_run_fuzz wasm RUNS 4000) # each may clear pages and run twice
cr_fuzz(entry_fuzz ledger)
cr_fuzz(state_proof_fuzz ledger)
cr_fuzz(tree_page_fuzz ledger)
cr_fuzz(mend_fuzz store)
cr_fuzz(tree_file_fuzz ledger)
cr_fuzz(trial_fuzz ledger RUNS 4000) # each reads 128 seats
cr_fuzz(contract_fuzz ledger RUNS 1000) # each starts a chain
cr_fuzz(trace_fuzz json)
cr_fuzz(event_fuzz core)
cr_fuzz(range_fuzz core)
cr_fuzz(bar_fuzz core RUNS 2000) # each clears a bar
cr_fuzz(state_message_fuzz host)
cr_fuzz(log_fuzz store)
cr_fuzz(floor_fuzz store RUNS 4000)
cr_fuzz(history_fuzz store RUNS 2000) # each starts a thread
cr_fuzz(commit_record_fuzz wire)
cr_fuzz(epochs_fuzz store)
cr_fuzz(epochs_places_fuzz store)
cr_fuzz(epoch_vote_fuzz store)
cr_fuzz(guard_fuzz store)
cr_fuzz(state_fuzz store)
cr_fuzz(state_open_fuzz store RUNS 500) # each opens a state
cr_fuzz(h1_fuzz http)
cr_fuzz(h3_fuzz http)
cr_fuzz(inbox_fuzz net)
cr_fuzz(tx_json_fuzz json)
cr_fuzz(proposal_fuzz json)
cr_fuzz(receipt_fuzz receipt)
cr_fuzz(trust_fuzz receipt)
cr_fuzz(event_data_fuzz receipt)
cr_fuzz(cosign_fuzz store RUNS 2000)
cr_fuzz(event_filter_fuzz api)
cr_fuzz(prefer_fuzz api)
cr_fuzz(request_fuzz api RUNS 4000) # each opens a connection
cr_fuzz(genesis_fuzz config RUNS 4000) # each clears three megabytes
cr_fuzz(context_fuzz client RUNS 4000)
cr_fuzz(epoch_json_fuzz audit)
cr_fuzz(recovery_manifest_fuzz audit RUNS 1000) # each may clear two megabytes
cr_fuzz(config_fuzz config)
cr_fuzz(shape_fuzz client RUNS 4000)
cr_fuzz(url_fuzz client)
cr_fuzz(tokens_fuzz api client)
cr_fuzz(key_file_fuzz cli RUNS 4000) # OpenSSL makes the keys
cr_fuzz(pkcs11_fuzz pkcs11 crypto_ossl)
cr_fuzz(signer_fuzz node RUNS 4000)
cr_fuzz(manifest_fuzz repair)
cr_fuzz(repair_record_fuzz repair RUNS 4000)
cr_fuzz(export_fuzz audit RUNS 4000)
cr_fuzz(proof_file_fuzz cli)
cr_fuzz(contract_script_fuzz cli)
cr_fuzz(interface_fuzz cli RUNS 4000)
cr_fuzz(quantity_fuzz config)
cr_fuzz(pending_fuzz client RUNS 4000)
cr_fuzz(tx_file_fuzz json)
cr_fuzz(sealed_fuzz client)
cr_fuzz(link_json_fuzz link RUNS 4000)
cr_fuzz(table_fuzz cli RUNS 4000) # each makes files

# The sources of a contract count as system headers, because only clang for WebAssembly knows their attributes.
cr_fuzz(link_fuzz ledger)
set(contracts ${CMAKE_SOURCE_DIR}/contracts)
set_source_files_properties(link_fuzz.c PROPERTIES
    COMPILE_OPTIONS "-isystem${contracts};-isystem${contracts}/kits/c;-idirafter${CMAKE_SOURCE_DIR}/src")

cr_program(fuzz_seeds SOURCES seeds.c contract_seeds.c operation_seeds.c tree_seeds.c
    USES wire consensus core json receipt store)
