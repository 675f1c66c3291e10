# SPDX-License-Identifier: Apache-2.0
find_package(Threads REQUIRED)
cr_layer(store
    SOURCES files.c memory_disk.c epochs.c record.c segment.c log.c log_floor.c log_open.c log_read.c guard.c
            state_condemn.c state_db.c state_index.c state_convert.c state_save.c state_space.c state_reader.c state_scan.c state_rows.c state_writer.c changes.c
            snapshot.c state_import.c state_live.c state_names.c survey.c backup.c backup_create.c batch.c batch_files.c expiries.c memtable.c run.c rows.c history.c history_builder.c
    TESTS memory_disk_test.c batch_files_test.c history_test.c rows_test.c state_rows_test.c log_test.c guard_test.c state_test.c state_recovery_test.c
        state_damage_test.c state_space_test.c state_start_test.c expiries_test.c epochs_test.c survey_test.c backup_test.c
    USES base crypto wire ledger os LIBS cr_dep_lmdb Threads::Threads)
if(TARGET expiries_test)
    target_link_options(expiries_test PRIVATE LINKER:--wrap=malloc)
endif()
