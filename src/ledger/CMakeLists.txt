# SPDX-License-Identifier: Apache-2.0
cr_layer(ledger
    SOURCES accounts.c ahead.c authorship.c bulk.c check.c effects.c entry.c journal.c ledger.c named_entry.c ops.c
        postings.c prepare.c read.c reads.c quote.c result.c root.c rules.c state_memory.c state_proof.c summary.c
        tlog.c trial.c view.c
        contracts/budgets.c contracts/calls.c contracts/code.c contracts/contract.c contracts/contract_entry.c
        contracts/contract_rules.c
        contracts/imports.c contracts/loaded.c contracts/runner.c contracts/steps.c contracts/writers.c
        draft/account_rules.c draft/decisions.c draft/elections.c draft/members.c
        epochs/clock.c epochs/eras.c epochs/protocol.c epochs/recovery.c epochs/signal.c epochs/validators.c
        governance/account_keys.c governance/admission.c governance/allowance.c governance/approvals.c
        governance/decider.c governance/groups.c governance/key_rules.c governance/organisations.c
        governance/prefixes.c governance/profile_rule.c governance/proposals.c governance/seats.c
        governance/settings.c governance/used_keys.c
        staking/amounts.c staking/economy.c staking/epoch_end.c staking/evidence_rule.c staking/fees.c
        staking/goals.c staking/invariants.c staking/member_rules.c staking/money_rules.c staking/movements.c staking/offences.c
        staking/replacement.c staking/reputation.c staking/rewards.c staking/service.c staking/slashing.c
        staking/stake.c staking/target.c staking/vacancy.c staking/votes.c
        tree/subtree.c tree/tree.c tree/tree_hash.c tree/tree_memory.c tree/tree_proof.c tree/tree_readers.c
        tree/tree_file.c tree/tree_mend.c tree/tree_page.c tree/tree_save.c tree/tree_unload.c
    TESTS bulk_test.c check_test.c conditions_test.c digest_test.c entry_test.c journal_test.c ledger_test.c
        ledger_time_test.c model_test.c offence_test.c ops_test.c released_digests_test.c state_memory_test.c
        reads_test.c state_proof_test.c summary_test.c tlog_test.c trial_test.c
        contracts/budgets_test.c contracts/calls_test.c contracts/code_cache_test.c contracts/contract_rules_test.c
        contracts/facts_test.c contracts/host_checks_test.c contracts/loaded_test.c
        draft/changeover_test.c draft/draft_digests_test.c
        epochs/features_test.c epochs/protocol_test.c epochs/recovery_test.c epochs/signal_test.c
        epochs/validators_test.c
        governance/account_keys_test.c governance/admission_test.c governance/allowance_test.c
        governance/approvals_model_test.c governance/approvals_test.c governance/decider_test.c
        governance/groups_test.c governance/prefixes_test.c governance/random_operations_test.c
        governance/rule_cost_test.c governance/seats_test.c
        staking/economy_oracle_test.c staking/invariants_test.c staking/quorum_test.c staking/replacement_test.c
        staking/reputation_test.c staking/rewards_test.c staking/slashing_test.c staking/votes_test.c
        tree/subtree_test.c tree/tree_memory_test.c tree/tree_page_test.c tree/tree_test.c
    USES base crypto wire wasm)
cr_long(unit.ledger.draft_digests unit.ledger.released_digests unit.ledger.model)
target_link_libraries(calls_test PRIVATE cr_crypto_ossl)
target_link_libraries(economy_oracle_test PRIVATE cr_dep_jansson)
foreach(test digest_test summary_test economy_oracle_test)
    target_compile_definitions(${test} PRIVATE CR_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
endforeach()
