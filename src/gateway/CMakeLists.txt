# SPDX-License-Identifier: Apache-2.0
cr_layer(gateway
    SOURCES answers.c completion.c entries.c fee_limit.c feeds.c flights.c followers.c forward.c gateway.c
        group_commit.c guarding.c hardware.c journal.c journal_crash.c mark.c newer_writes.c once_record.c open_list.c
        operations.c owner.c packs.c queue.c quota.c redo.c sequence.c shared.c signer.c signing.c stamp.c transaction.c
        trials.c
    TESTS callers_test.c feeds_test.c followers_test.c forward_test.c gateway_journal_test.c
        gateway_once_test.c gateway_rule_test.c gateway_sharing_test.c packs_test.c
    USES base crypto crypto_ossl wire ledger os json store http config api client
    LIBS cr_dep_jansson cr_dep_lmdb)
