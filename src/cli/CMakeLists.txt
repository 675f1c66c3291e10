# SPDX-License-Identifier: Apache-2.0
#
# Everything but main.c, which the root makes into the program `creto`.
find_package(Threads REQUIRED)
cr_rarely_sanitized()
cr_layer(cli
    SOURCES account_word.c assignments.c cli.c commands.c json_file.c load.c network.c nodes.c options.c
        output.c passphrase.c progress.c public_files.c record_word.c requests.c shell.c signer.c survey.c version.c
        audit/debug.c audit/epoch.c audit/forensics.c audit/policy.c audit/proof.c audit/receipts.c
        audit/replay.c audit/tlog.c audit/trust.c audit/renew.c audit/certificate.c audit/companions.c audit/reconcile.c
        bench/bench.c bench/bench_check.c bench/bench_load.c bench/bench_payers.c bench/bench_report.c bench/bench_sign.c
        contract/bindings.c contract/bindings_python.c contract/bindings_typescript.c contract/build.c
        contract/interface.c contract/interface_changes.c contract/interface_checks.c contract/interface_commands.c
        contract/interface_find.c contract/interface_input.c contract/interface_print.c contract/sections.c
        contract/verify.c
        context/chosen.c context/make.c context/network_file.c context/stored.c
        contract/cost.c contract/module.c contract/new.c contract/sandbox.c contract/script.c contract/script_command.c
        contract/script_expect.c contract/script_show.c contract/script_steps.c contract/script_words.c
        contract/templates.c contract/convert.c
        contract/lookup.c contract/read.c contract/runs.c contract/send.c
        contract/guard.c contract/script_import.c
        gateway.c node_key.c pkcs11.c
        governance/account_keys.c governance/group.c governance/organisation.c governance/proposal.c
        governance/settings_commands.c
        help/completion.c help/help.c help/manual.c help/pages.c
        link/commands.c link/condition.c link/new.c link/refresh.c link/relay_commands.c link/words.c link/writers.c
        localnet/localnet.c localnet/localnet_access.c localnet/localnet_find.c localnet/localnet_make.c
        localnet/localnet_network.c localnet/process.c
        query/history.c query/moment.c query/operations.c query/pages.c query/protocol.c query/query.c query/rewards.c
        query/may_stop.c query/statement.c query/status.c query/transaction.c query/watch.c query/whole_list.c
        recover/recover.c
        repair/job.c repair/repair.c
        seal/collections.c seal/guarded.c seal/proposed.c seal/put.c seal/readers.c seal/show.c
        setup/backup.c setup/backup_home.c setup/config.c setup/doctor.c setup/genesis.c
        setup/access.c setup/founding.c setup/genesis_accounts.c setup/join.c setup/node_files.c
        setup/genesis_quotas.c setup/guard.c setup/init.c setup/key_copies.c setup/keys.c setup/signer.c
        setup/saved_protocol.c setup/signer_folder.c
        setup/signer_token.c setup/token.c
        table/cells.c table/csv.c table/differences.c table/import.c table/read_csv.c table/read_file.c
        table/header.c table/names.c table/short_rows.c
        table/read_json.c table/rows.c table/send.c table/source.c table/write_csv.c
        table/edit.c table/merge.c table/saved.c table/saved_import.c table/show.c table/spelling.c
        tx/group_path.c tx/interrupt.c tx/possession.c tx/proposing.c tx/record.c tx/trial.c
        tx/tx.c tx/tx_pending.c
        tx/dry_run.c tx/file.c tx/offline.c tx/once.c tx/result.c tx/tx_report.c
        tx/submit_actions.c tx/submit_entry.c tx/submit_send.c tx/submit_sign.c
        validator/binaries.c validator/member_count.c
        validator/validator.c validator/validator_join.c validator/validator_list.c validator/validator_name.c
        validator/validator_owner.c validator/validator_profile.c
    TESTS commands_test.c options_test.c shell_test.c
        contract/interface_test.c
        help/manual_golden_test.c
        query/status_test.c
        setup/explain_test.c
        table/table_merge_test.c
        tx/same_runs_test.c
    USES base crypto crypto_ossl wasm wire consensus ledger peer core os json age store config audit client link gateway node repair
    LIBS cr_dep_jansson cr_dep_lmdb cr_dep_openssl Threads::Threads)

# The kits and examples, which contract/templates.c takes into the program as text.
set(contracts ${CMAKE_SOURCE_DIR}/contracts)
file(GLOB templates CONFIGURE_DEPENDS ${contracts}/examples/*/* ${contracts}/templates/* ${contracts}/kits/c/*.*
    ${contracts}/kits/c/libc/* ${contracts}/kits/stamp.sh ${contracts}/kits/rust/*.* ${contracts}/kits/rust/src/*)
set_source_files_properties(contract/templates.c PROPERTIES OBJECT_DEPENDS "${templates}"
    COMPILE_DEFINITIONS CR_CONTRACTS_FOLDER="${contracts}")
