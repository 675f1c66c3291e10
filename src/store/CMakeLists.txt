# SPDX-License-Identifier: Apache-2.0
find_package(Threads REQUIRED)
cr_layer(store
    SOURCES backup.c backup_create.c batch.c batch_files.c changes.c epochs.c expiries.c files.c
        fingerprint.c guard.c history.c history_builder.c key_folder.c log.c log_floor.c log_open.c
        log_read.c memory_disk.c memtable.c record.c rows.c run.c segment.c snapshot.c
        state_condemn.c state_convert.c state_db.c state_import.c state_index.c state_live.c state_names.c
        state_reader.c state_rows.c state_save.c state_scan.c state_space.c state_writer.c survey.c
    TESTS backup_test.c batch_files_test.c epochs_test.c expiries_test.c fingerprint_test.c guard_test.c
        history_given_test.c history_test.c key_folder_test.c log_test.c log_write_test.c
        memory_disk_test.c protocol_change_test.c rows_test.c
        state_damage_test.c state_recovery_test.c state_rows_test.c state_space_test.c state_start_test.c
        state_test.c survey_test.c
    USES base crypto wire ledger os LIBS cr_dep_lmdb Threads::Threads)
if(TARGET expiries_test)
    target_link_options(expiries_test PRIVATE LINKER:--wrap=malloc)
endif()
