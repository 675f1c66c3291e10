# SPDX-License-Identifier: Apache-2.0
cr_layer(node
    SOURCES backend.c bars_io.c crash.c drafts_io.c files.c frames.c halt.c host_io.c host_report.c node.c open.c open_api.c open_state.c
        mounts.c sandbox.c signaller.c start_check.c state_sync_phase.c stop.c tx_message_io.c
        receipts/collector.c receipts/cosigner.c receipts/cosigning.c receipts/key_exchange.c
        recovery/era.c recovery/lost_records.c recovery/stopped_node.c
        metrics/meter.c metrics/metric_table.c metrics/metrics.c metrics/metrics_text.c metrics/monitor.c
        metrics/sample.c metrics/status.c
        log_repair_phase.c peers/backfiller.c peers/epochs_file.c peers/log_repairer.c peers/mend_source.c
        peers/clocks.c peers/listen.c peers/log_server.c peers/log_source.c peers/own_keys.c
        peers/peer_address.c peers/peer_keys.c peers/peer_report.c peers/roll_caller.c peers/snapshot_server.c
        peers/summaries.c
        pipeline/background.c
        pipeline/body.c pipeline/call_timer.c pipeline/checkpoint.c pipeline/disk.c pipeline/executor.c
        pipeline/fuel_guess.c pipeline/mempool.c pipeline/read_pace.c
        pipeline/vertex_signer.c
        signer/consensus_key.c signer/keyring.c signer/pin_mark.c signer/process.c signer/request.c
        signer/signed_headers.c signer/token.c signer/token_label.c signer/token_worker.c
        upkeep/degraded_mode.c upkeep/degraded_text.c upkeep/forecast.c
        upkeep/historian.c upkeep/pruner.c
        upkeep/summarist.c upkeep/recorder.c upkeep/scrubber.c
        upkeep/shortage.c upkeep/space.c upkeep/watch_space.c
    TESTS epoch_state_test.c evidence_reporter_test.c files_test.c frames_test.c host_io_test.c limits_doc_test.c
        lists_test.c open_state_test.c pruned_test.c sandbox_test.c signaller_test.c state_sync_test.c
        statement_test.c trusted_epoch_test.c written_test.c
        metrics/meter_test.c metrics/metric_table_golden_test.c metrics/metrics_text_test.c
        peers/log_server_test.c peers/log_source_test.c peers/peer_address_test.c peers/summaries_test.c
        pipeline/body_test.c pipeline/call_timer_test.c
        pipeline/checkpoint_test.c pipeline/disk_test.c pipeline/executor_test.c
        pipeline/mempool_test.c pipeline/read_pace_test.c pipeline/vertex_signer_test.c
        receipts/collector_test.c receipts/key_exchange_test.c signer/keyring_test.c signer/token_keyring_test.c
        upkeep/forecast_test.c upkeep/recorder_test.c upkeep/scrubber_test.c upkeep/space_test.c
    USES base crypto wasm crypto_ossl wire dag consensus ledger peer core host os json store net verify config audit api
    LIBS cr_dep_jansson cr_dep_seccomp)
cr_test(unit.reference_golden COMMAND ${CMAKE_SOURCE_DIR}/tools/write_reference.py)
target_compile_definitions(limits_doc_test PRIVATE CR_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
# frames_test is the workers, the executor and the host.
target_link_options(frames_test PRIVATE
    LINKER:--wrap=cr_verify_done,--wrap=cr_verify_release,--wrap=cr_verify_clients
    LINKER:--wrap=cr_node_has_room,--wrap=cr_host_on_verified,--wrap=cr_executor_admit_early_verify)
# host_io_test is the network.
target_link_options(host_io_test PRIVATE LINKER:--wrap=cr_net_send,--wrap=cr_net_peer_stats)
# peer_address_test is the resolver.
target_link_options(peer_address_test PRIVATE LINKER:--wrap=getaddrinfo)
# pruned_test prunes the log in the middle of a request, and lists_test stalls it.
target_link_options(lists_test PRIVATE LINKER:--wrap=cr_log_read)
target_link_options(statement_test PRIVATE
    LINKER:--wrap=cr_log_read,--wrap=cr_rows_cursor_seek,--wrap=cr_replay_commit)
target_link_options(written_test PRIVATE LINKER:--wrap=cr_log_read)
target_link_options(pruned_test PRIVATE LINKER:--wrap=cr_log_read)
