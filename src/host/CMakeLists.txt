# SPDX-License-Identifier: Apache-2.0
cr_layer(host SOURCES host.c effects.c frames.c vertices.c blame.c range_requests.c range_answers.c range_server.c recover.c
        epochs.c trusted_checkpoint.c epoch_votes.c evidence_reporter.c wall_clock.c snapshot_proof.c state_sync.c
    TESTS range_requests_test.c recover_test.c wall_clock_test.c
    USES base crypto wire dag consensus ledger peer core)
