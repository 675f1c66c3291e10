# SPDX-License-Identifier: Apache-2.0
find_package(Threads REQUIRED)
cr_layer(store
    SOURCES batch.c cosigned.c direct_buffer.c endorsements.c epochs.c epochs_places.c files.c testing/memory_disk.c
        backup/backup.c backup/backup_create.c backup/backup_restore.c backup/backup_state.c backup/backup_verify.c backup/chunks.c
        backup/copy_epochs.c backup/copy_file.c backup/copy_floor.c backup/copy_history.c backup/copy_log.c
        backup/backup_merge.c backup/backup_signatures.c backup/pieces.c backup/segments.c backup/view.c
        history/backfill.c history/block.c history/commit_walk.c history/history.c history/history_ids.c
        history/history_open.c history/history_read.c history/history_upkeep.c history/piece.c
        history/history_merge.c history/leaves.c history/merge.c history/replay.c history/tiles.c history/transcriber.c
        history/backfill_serve.c history/handover.c history/piece_mark.c history/commit_set.c
        log/correct.c log/hole_walk.c log/length.c log/salt.c state/downgrade.c
        index/index.c index/index_builder.c index/index_earlier.c index/money.c index/replaced.c
        keys/guard.c keys/key_folder.c
        log/hole.c log/log.c log/log_floor.c log/log_open.c log/log_read.c log/record.c log/segment.c log/survey.c
        repair/inspect.c repair/parts.c repair/patient_disk.c repair/supply.c
        repair/packing.c repair/records.c repair/records_executed.c repair/records_fetch.c
        repair/records_pending.c repair/records_serve.c repair/genuine.c repair/supply_log.c
        rows/memtable.c rows/merge.c rows/rows.c rows/run.c rows/run_name.c rows/gain.c rows/tail.c state/spill.c
        rows/run_format.c rows/run_mend.c state/aside.c state/state_memory.c state/state_scrub.c
        state/correct.c state/mend.c state/mend_message.c state/mend_leaves.c state/mend_serve.c
        state/patches.c state/state_entry.c state/state_record.c
        state/batch_files.c state/changes.c state/expiries.c state/fingerprint.c state/hot_entries.c state/snapshot.c
        state/page_files.c state/state_pages.c state/state_fetcher.c
        state/state_progress.c state/state_page_space.c state/state_index_write.c
        state/past.c state/state_check.c state/state_peek.c
        state/state_condemn.c state/state_convert.c state/state_db.c state/state_import.c state/state_index.c
        state/state_live.c state/state_names.c state/state_reader.c state/state_rows.c state/state_save.c
        state/state_apply.c state/state_scan.c state/state_space.c state/state_writer.c
    TESTS epochs_test.c testing/memory_disk_test.c protocol_change_test.c repair/inspect_test.c
        backup/backup_test.c backup/backup_history_test.c backup/backup_state_test.c
        history/commit_walk_test.c history/handover_test.c history/history_test.c history/commit_set_test.c
        index/index_given_test.c index/index_test.c
        keys/guard_test.c keys/key_folder_test.c
        log/hole_test.c log/log_floor_test.c log/log_test.c log/log_write_test.c log/survey_test.c
        repair/records_fetch_test.c rows/rows_test.c rows/rows_budget_test.c rows/run_mend_test.c shares_test.c
        state/batch_files_test.c state/expiries_test.c state/fingerprint_test.c state/state_damage_test.c
        state/state_recovery_test.c state/state_rows_test.c state/state_space_test.c state/state_start_test.c
        state/state_test.c state/aside_test.c state/state_convert_test.c state/past_test.c
        state/state_pages_test.c state/state_page_damage_test.c state/state_old_index_test.c
        state/state_fetcher_test.c state/large_commit_test.c state/hot_entries_test.c state/mend_test.c
    USES base crypto wire ledger os receipt LIBS cr_dep_lmdb Threads::Threads)
target_link_options(expiries_test PRIVATE LINKER:--wrap=malloc)
target_link_libraries(state_convert_test PRIVATE cr_dep_lmdb)
