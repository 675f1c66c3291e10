# SPDX-License-Identifier: Apache-2.0
cr_layer(core
    SOURCES core.c emit.c arrival.c event.c image.c recording.c attest.c backlog.c ballot.c caution.c cert_search.c certify.c copies.c pacemaker.c parents.c patience.c fetch.c
        hash.c holders.c load.c range.c signing_recovery.c stats.c vertex_memory.c waits.c
        bar/bar.c bar/record.c sync/sync.c sync/sync_requests.c sync/sync_peers.c sync/sync_claims.c sync/sync_confirm.c
    TESTS arrival_test.c backlog_test.c caution_test.c load_test.c fast_test.c golden_test.c hostile_test.c idle_test.c parents_test.c attest_test.c ballot_test.c
        certify_test.c signing_recovery_test.c range_test.c recording_test.c sync/sync_test.c sync/sync_peers_test.c twins_test.c
        bar/bar_test.c copies_test.c closing_test.c emit_test.c leaders_test.c liveness_test.c peer_state_test.c restart_test.c
        queues_test.c vertex_memory_test.c
    USES base crypto wire dag consensus)
cr_long(unit.core.twins)
