# SPDX-License-Identifier: Apache-2.0
cr_layer(host
    SOURCES bar_list.c bar_upkeep.c bars.c blame.c drafts.c effects.c epoch_votes.c epochs.c evidence_reporter.c frames.c freshness.c health.c host.c jail_watch.c own_tx.c
        peer_tx.c range_answers.c range_records.c range_requests.c range_server.c recover.c snapshot_proof.c state_sync.c
        level.c stand_ins.c trusted_checkpoint.c traffic.c vertices.c wall_clock.c
    TESTS own_tx_test.c range_requests_test.c recover_holes_test.c recover_test.c
        payload_room_test.c snapshot_proof_test.c wall_clock_test.c
    USES base crypto wire dag consensus ledger peer core)
