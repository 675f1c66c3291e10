# SPDX-License-Identifier: Apache-2.0
cr_layer(node
    SOURCES backend.c body.c checkpoint.c clocks.c crash.c disk.c executor.c files.c frames.c halt.c host_io.c
        host_report.c listen.c log_server.c log_source.c mempool.c metrics.c metrics_text.c monitor.c node.c
        open.c open_state.c own_keys.c peer_address.c peer_keys.c pruner.c recorder.c scrubber.c signaller.c
        snapshot_server.c space.c start_check.c state_sync_phase.c status.c stop.c tx_message_io.c
        vertex_signer.c watch_space.c
        economy/meter.c economy/metric_table.c economy/sample.c
    TESTS body_test.c checkpoint_test.c disk_test.c epoch_state_test.c evidence_reporter_test.c executor_test.c
        files_test.c limits_doc_test.c log_server_test.c log_source_test.c mempool_test.c open_state_test.c
        peer_address_test.c pruned_test.c recorder_test.c scrubber_test.c signaller_test.c space_test.c state_sync_test.c
        trusted_epoch_test.c vertex_signer_test.c
        economy/meter_test.c economy/metric_table_golden_test.c
    USES base crypto crypto_ossl wire dag consensus ledger peer core host os store net verify config audit api
    LIBS cr_dep_jansson)
if(TARGET limits_doc_test)
    target_compile_definitions(limits_doc_test PRIVATE CR_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
endif()
if(TARGET peer_address_test) # it is the resolver
    target_link_options(peer_address_test PRIVATE LINKER:--wrap=getaddrinfo)
endif()
cr_test_libs(pruned_test cr_dep_mhd cr_dep_jansson)
if(TARGET pruned_test) # it prunes the log in the middle of a request
    target_link_options(pruned_test PRIVATE LINKER:--wrap=cr_log_read)
endif()
