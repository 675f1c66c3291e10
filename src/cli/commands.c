/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/commands.h"

#include <string.h>

#include "cli/nodes.h"
#include "cli/passphrase.h"

extern const struct cr_command cr_record_commands[], cr_query_commands[], cr_history_commands[],
    cr_tx_commands[], cr_transaction_commands[], cr_tx_pending_commands[], cr_status_commands[],
    cr_may_stop_commands[], cr_protocol_commands[], cr_rewards_commands[], cr_localnet_commands[],
    cr_init_commands[], cr_config_commands[], cr_doctor_commands[], cr_signer_commands[],
    cr_signer_folder_commands[], cr_keys_commands[], cr_genesis_commands[], cr_guard_commands[],
    cr_backup_commands[], cr_recover_commands[], cr_account_keys_commands[],
    cr_organisation_commands[], cr_group_commands[], cr_proposal_commands[], cr_settings_commands[],
    cr_validator_list_commands[], cr_validator_commands[], cr_validator_join_commands[],
    cr_validator_owner_commands[], cr_validator_profile_commands[], cr_proof_commands[],
    cr_epoch_commands[], cr_forensics_commands[], cr_replay_commands[], cr_debug_commands[],
    cr_watch_commands[], cr_offline_commands[], cr_file_commands[], cr_trust_commands[],
    cr_policy_commands[], cr_tlog_commands[], cr_receipt_commands[], cr_reconcile_commands[],
    cr_gateway_commands[], cr_token_commands[], cr_bench_commands[], cr_repair_commands[],
    cr_key_copies_commands[], cr_version_commands[], cr_statement_commands[];
extern const struct cr_command cr_contract_convert_commands[], cr_join_commands[];
extern const struct cr_command cr_contract_new_commands[], cr_contract_test_commands[],
    cr_contract_check_commands[], cr_contract_send_commands[], cr_contract_read_commands[],
    cr_contract_interface_commands[], cr_contract_verify_commands[], cr_link_new_commands[],
    cr_link_relay_commands[], cr_link_commands[], cr_import_commands[], cr_seal_readers_commands[],
    cr_seal_show_commands[], cr_context_stored_commands[], cr_context_make_commands[];

/* In the order of the help. Each ends with a row of zeros. */
static const struct cr_command *const tables[] = {cr_record_commands,
                                                  cr_query_commands,
                                                  cr_history_commands,
                                                  cr_watch_commands,
                                                  cr_statement_commands,
                                                  cr_import_commands,
                                                  cr_seal_readers_commands,
                                                  cr_seal_show_commands,
                                                  cr_contract_send_commands,
                                                  cr_contract_convert_commands,
                                                  cr_contract_read_commands,
                                                  cr_contract_interface_commands,
                                                  cr_contract_verify_commands,
                                                  cr_tx_commands,
                                                  cr_transaction_commands,
                                                  cr_offline_commands,
                                                  cr_tx_pending_commands,
                                                  cr_file_commands,
                                                  cr_contract_new_commands,
                                                  cr_contract_test_commands,
                                                  cr_contract_check_commands,
                                                  cr_link_new_commands,
                                                  cr_link_relay_commands,
                                                  cr_link_commands,
                                                  cr_context_stored_commands,
                                                  cr_context_make_commands,
                                                  cr_status_commands,
                                                  cr_may_stop_commands,
                                                  cr_protocol_commands,
                                                  cr_rewards_commands,
                                                  cr_localnet_commands,
                                                  cr_init_commands,
                                                  cr_join_commands,
                                                  cr_config_commands,
                                                  cr_doctor_commands,
                                                  cr_signer_commands,
                                                  cr_signer_folder_commands,
                                                  cr_token_commands,
                                                  cr_keys_commands,
                                                  cr_key_copies_commands,
                                                  cr_genesis_commands,
                                                  cr_guard_commands,
                                                  cr_backup_commands,
                                                  cr_repair_commands,
                                                  cr_recover_commands,
                                                  cr_account_keys_commands,
                                                  cr_organisation_commands,
                                                  cr_group_commands,
                                                  cr_proposal_commands,
                                                  cr_settings_commands,
                                                  cr_validator_list_commands,
                                                  cr_validator_commands,
                                                  cr_validator_join_commands,
                                                  cr_validator_owner_commands,
                                                  cr_validator_profile_commands,
                                                  cr_trust_commands,
                                                  cr_policy_commands,
                                                  cr_receipt_commands,
                                                  cr_reconcile_commands,
                                                  cr_tlog_commands,
                                                  cr_proof_commands,
                                                  cr_epoch_commands,
                                                  cr_forensics_commands,
                                                  cr_replay_commands,
                                                  cr_debug_commands,
                                                  cr_gateway_commands,
                                                  cr_bench_commands,
                                                  cr_version_commands};

const struct cr_subject cr_subjects[] = {
    {"Records, payments and accounts", "put", NULL},
    {NULL, "get", NULL},
    {NULL, "delete", NULL},
    {NULL, "list", NULL},
    {NULL, "history", NULL},
    {NULL, "watch", NULL},
    {NULL, "import", NULL},
    {NULL, "transfer", NULL},
    {NULL, "statement", NULL},
    {NULL, "tx", "Transactions: send several operations as one, and look them up"},
    {NULL, "record", "Transfer the ownership of a record"},
    {NULL, "seal", "Sealed records: values that only named readers can open"},
    {NULL, "file", "Files stored outside the ledger: record, verify and erase them"},
    {NULL, "contract", "Contracts: shared rules in WebAssembly"},
    {NULL, "link", "Proven records of another Creto network"},
    {NULL, "context", "Saved networks, and your own names for their accounts"},
    {NULL, "key", "Key files"},
    {NULL, "account", "Balances, new keys, locks and recovery"},
    {NULL, "group", "Accounts that several members control together"},
    {NULL, "organisation", "Quotas of organisations"},
    {NULL, "prefix", "Prefixes of record keys, reserved for an account"},
    {"Found a network and run a node", "localnet", "A network of validators on this machine"},
    {NULL, "init", NULL},
    {NULL, "genesis", "The file with which a network begins"},
    {NULL, "join", NULL},
    {NULL, "start", NULL},
    {NULL, "status", NULL},
    {NULL, "may-stop", NULL},
    {NULL, "doctor", NULL},
    {NULL, "config", "The configuration of a node"},
    {NULL, "token", "API tokens: who may read from a node and submit to it"},
    {NULL, "signer", "A separate process that holds a node's consensus key"},
    {NULL, "backup", "Backups of a node's data"},
    {NULL, "repair", NULL},
    {NULL, "recover", "Disaster recovery after a fork, or after most nodes have lost data"},
    {NULL, "guard", "The file that prevents a validator from signing a round twice"},
    {"Govern", "validator", "Who validates: seats, keys, stake and rewards"},
    {NULL, "proposal", "Votes of the validators and of other groups"},
    {NULL, "settings", "The rules that the network can change"},
    {NULL, "decider", "The account that decides on validators and settings"},
    {NULL, "protocol", "The version of the rules"},
    {"Audit and tools", "trust", "The trust file that creto-verify uses to verify receipts"},
    {NULL, "receipt", "Renew receipts whose signers have been replaced"},
    {NULL, "reconcile", NULL},
    {NULL, "tlog", "The transparency log of all transactions"},
    {NULL, "export", NULL},
    {NULL, "proof", "Proofs of records"},
    {NULL, "epoch", "Certificates, service and rewards of epochs"},
    {NULL, "commit", "The agreed order"},
    {NULL, "offence", "Proven equivocations"},
    {NULL, "forensics", NULL},
    {NULL, "gateway", NULL},
    {NULL, "bench", NULL},
    {NULL, "replay", NULL},
    {NULL, "debug", "Self-tests of the binary"},
    {NULL, "version", NULL},
    {0},
};

const struct cr_command *cr_command_at(size_t index)
{
    for (size_t i = 0; i < CR_COUNT_OF(tables); i++) {
        for (const struct cr_command *command = tables[i]; command->name != NULL; command++)
            if (index-- == 0) return command;
    }
    return NULL;
}

static const char *verb_in(const char *name, const char *noun)
{
    const size_t count = strlen(noun);
    if (name == NULL || strncmp(name, noun, count) != 0 || name[count] != ' ') return NULL;
    return name + count + 1;
}

static bool is_called(const char *name, const char *first, const char *second)
{
    const char *last = second != NULL ? verb_in(name, first) : name;
    return last != NULL && strcmp(last, second != NULL ? second : first) == 0;
}

const struct cr_command *cr_command_find(const char *first, const char *second)
{
    const struct cr_command *command;
    for (size_t i = 0; (command = cr_command_at(i)) != NULL; i++) {
        if (is_called(command->name, first, second) || is_called(command->alias, first, second))
            break;
    }
    return command;
}

const char *cr_command_verb(const struct cr_command *command, const char *noun)
{
    const char *verb = verb_in(command->name, noun);
    return verb != NULL ? verb : verb_in(command->alias, noun);
}

bool cr_command_is_noun(const char *word)
{
    const struct cr_command *command;
    for (size_t i = 0; (command = cr_command_at(i)) != NULL; i++)
        if (cr_command_verb(command, word) != NULL) return true;
    return false;
}

int cr_command_run(const struct cr_command *command, int words, char **word)
{
    const int code = command->run(command, words, word);
    cr_cli_stop_trackers();
    if (code != CR_EXIT_OK) return code; /* it may have ended before it needed these options */
    cr_passphrase_warn_if_unused();
    cr_cli_warn_of_unused_certificates();
    return CR_EXIT_OK;
}
