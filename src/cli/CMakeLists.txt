# SPDX-License-Identifier: Apache-2.0
#
# Everything but main.c, which the root makes into the program `creto`.
find_package(Threads REQUIRED)
cr_layer(cli
    SOURCES account_keys.c account_word.c assignments.c backup.c backup_manifest.c cli.c config.c debug.c
        epoch.c forensics.c genesis.c genesis_quotas.c group.c guard.c history.c init.c interrupt.c
        json_file.c keys.c load.c options.c organisation.c output.c possession.c proof.c proposal.c
        proposing.c protocol.c public_files.c query.c replay.c requests.c rewards.c settings_commands.c
        shell.c status.c trial.c tx.c tx_pending.c tx_report.c validator.c validator_join.c validator_list.c
        validator_name.c validator_owner.c validator_profile.c
        bench/bench.c bench/bench_check.c bench/bench_load.c bench/bench_report.c bench/bench_sign.c
        localnet/localnet.c localnet/localnet_find.c localnet/localnet_make.c localnet/process.c
    TESTS explain_test.c options_test.c shell_test.c status_test.c
    USES base crypto crypto_ossl wire consensus ledger core os store config audit client node
    LIBS cr_dep_jansson cr_dep_openssl Threads::Threads)
