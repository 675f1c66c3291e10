/* SPDX-License-Identifier: Apache-2.0 */
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <blake3.h>
#include <openssl/crypto.h>

#include "base/text.h"
#include "cli/cli.h"
#include "cli/shell.h"
#include "crypto/verifier.h"
#include "node/crash.h"
#include "os/log_lines.h"

_Noreturn void cr_assert_failed(const char *cond, const char *file, int line)
{
    char text[400];
    (void)snprintf(text, sizeof text, "creto: bug: %.200s is false at %.150s:%d\n", cond, file,
                   line);
    if (cr_log_lines_put(text, strlen(text)))
        cr_log_lines_flush(); /* after the log lines of the node */
    abort();
}

static int run_version(const struct cr_command *command, int words, char **word);

static const struct cr_command commands[] = {
    {"localnet up", "", "Make and start a network of validators on this machine",
     "  $ creto localnet up -n 4\n", cr_cli_localnet_up},
    {"localnet down", "", "End the processes of the local network; its data stays",
     "  $ creto localnet down\n", cr_cli_localnet_down},
    {"localnet status", "", "Say which validators of the local network run and are ready",
     "  $ creto localnet status\n", cr_cli_localnet_status},
    {"localnet kill", "N", "Kill validator N as a crash would (SIGKILL)",
     "  $ creto localnet kill 2\n", cr_cli_localnet_kill},
    {"localnet pause", "N", "Freeze validator N (SIGSTOP)", "  $ creto localnet pause 2\n",
     cr_cli_localnet_pause},
    {"localnet resume", "N", "Let a frozen validator N go on (SIGCONT)",
     "  $ creto localnet resume 2\n", cr_cli_localnet_resume},
    {"localnet restart", "N", "Start validator N again, ending it first when it runs",
     "  $ creto localnet restart 2\n", cr_cli_localnet_restart},
    {"status", "", "Show what a node says about itself",
     "  $ creto status --api http://127.0.0.1:7080 --watch\n"
     "  $ creto status --home /var/lib/creto\n",
     cr_cli_status},
    {"tx submit", "FILE|-", "Sign operations, send them and wait until they are final",
     "  $ echo '{\"op\":\"put\",\"key\":\"invoice/42\",\"value\":\"paid\"}' | creto tx submit -\n"
     "  $ creto tx submit ops.json --key client.key --api http://a:7080,http://b:7080\n\n"
     "FILE holds one operation, a list of them, or\n"
     "  {\"mode\":\"independent\",\"operations\":[...]}\n"
     "  {\"op\":\"put\",\"key\":K,\"value\":V}    K and V: text, or {\"hex\":\"00ff\"}\n"
     "  {\"op\":\"delete\",\"key\":K}\n"
     "  {\"op\":\"check\",\"key\":K,\"version\":N}  or \"value\":V, or \"absent\":true;\n"
     "                                      unless it holds, nothing is executed\n"
     "  {\"op\":\"transfer\",\"to\":HEX,\"amount\":N}\n"
     "  {\"op\":\"register\"}\n"
     "  {\"op\":\"validator-stake\",\"validator\":HEX,\"stake\":N}\n"
     "  {\"op\":\"validator-add\", and what a validator.json has}\n",
     cr_cli_tx_submit},
    {"tx status", "ID", "Say what became of a transaction", "  $ creto tx status 5f1c...\n",
     cr_cli_tx_status},
    {"tx pending", "", "List signed transactions whose outcome was never reported",
     "  $ creto tx pending\n", cr_cli_tx_pending},
    {"tx send", "ID", "Send a pending transaction until its outcome is known",
     "  $ creto tx send 5f1c...\n", cr_cli_tx_send},
    {"tx forget", "ID", "Forget a pending transaction: the same command then signs a new one",
     "  $ creto tx forget 5f1c...\n", cr_cli_tx_forget},
    {"tx list", "ACCOUNT", "List what an account has signed or received, the newest first",
     "  $ creto tx list fc6a... --limit 10\n", cr_cli_tx_list},
    {"get", "KEY", "Print the value of a record",
     "  $ creto get invoice/42\n"
     "  $ creto get invoice/42 --at 118\n",
     cr_cli_get},
    {"list", "[PREFIX]", "List the records whose keys begin with PREFIX",
     "  $ creto list invoice/ --owner fc6a...\n", cr_cli_list},
    {"history", "KEY", "List the versions of a record, the newest first",
     "  $ creto history invoice/42 --limit 10\n", cr_cli_history},
    /* Before "account", which would take their second word for an id. */
    {"account key", "FILE", "Give an account a new key from the next epoch on; its id stays",
     "  $ creto account key new.key --key old.key\n"
     "  $ creto account key proof.json --for fc6a... --lock --key recovery.key\n"
     "\nFILE: the new secret key, or what 'creto account prove' has printed. With --for it takes\n"
     "two ends of epochs. Afterwards sign with --key new.key --account ID.\n",
     cr_cli_account_key},
    {"account lock", "", "Refuse the key of an account at once, until it has a new one",
     "  $ creto account lock --for fc6a... --key recovery.key\n", cr_cli_account_lock},
    {"account cancel", "", "Cancel a change of key or recovery account; with --for also a lock",
     "  $ creto account cancel --key client.key\n", cr_cli_account_cancel},
    {"account recovery", "ACCOUNT|none", "Name the account that may replace a lost or stolen key",
     "  $ creto account recovery safe.json --key client.key\n", cr_cli_account_recovery},
    {"account enrol", "FILE", "As an organisation, create an account that belongs to it",
     "  $ creto account enrol proof.json --as bank-a.json --key admin.key\n"
     "\nFILE: the secret key of the new account, or what 'creto account prove' has printed.\n",
     cr_cli_account_enrol},
    {"account leave", "", "Take an account out of its organisation",
     "  $ creto account leave --for fc6a... --as bank-a.json --key admin.key\n"
     "  $ creto account leave --key clerk.key\n"
     "\nThe organisation can do it at once. The account itself gives notice, and runs the command\n"
     "again when the time of the setting recovery_ms has passed.\n",
     cr_cli_account_leave},
    {"account prove", "KEY ACCOUNT", "Let an account take a key, or an organisation enrol it",
     "  $ creto account prove new.key fc6a... > proof.json\n"
     "\nThe proof has no secret. It is for 'creto account key' and 'creto account enrol'.\n",
     cr_cli_account_prove},
    {"account", "[ID]", "Show an account, by id or by key file",
     "  $ creto account --key client.key\n", cr_cli_account},
    {"organisation set", "ACCOUNT", "As the registrar, give an account a quota or change it",
     "  $ creto organisation set bank-a.json --transactions 5000 --bytes 50000000 --accounts 200\n",
     cr_cli_organisation_set},
    {"organisation show", "ACCOUNT", "Show the quota of an organisation, and how much is used",
     "  $ creto organisation show bank-a.json\n", cr_cli_organisation_show},
    {"prefix set", "PREFIX ACCOUNT", "Reserve the keys that begin with PREFIX for an account",
     "  $ creto prefix set bank-a/ bank-a.json --key registrar.key\n"
     "  $ creto prefix set bank-a/loans/ loans.json --as bank-a.json --key admin.key\n",
     cr_cli_prefix_set},
    {"prefix release", "PREFIX", "End the reservation of a prefix; its records keep their owners",
     "  $ creto prefix release bank-a/ --key registrar.key\n", cr_cli_prefix_release},
    {"prefix show", "KEY", "Show the longest reserved prefix of a key, and its owner",
     "  $ creto prefix show bank-a/loans/42\n", cr_cli_prefix_show},
    {"record give", "KEY ACCOUNT", "Pass a record to another account, as its or its prefix's owner",
     "  $ creto record give invoice/42 fc6a...\n", cr_cli_record_give},
    {"commits", "", "List commits, the newest last", "  $ creto commits --limit 5\n",
     cr_cli_commits},
    {"offences", "", "List the validators that are proven to have equivocated",
     "  $ creto offences --api http://127.0.0.1:7080\n", cr_cli_offences},
    {"proof get", "KEY", "Get a record with a proof that the state has it, or that it has none",
     "  $ creto proof get invoice/42 --out invoice-42.json\n"
     "\nThe newest commit must have the rules of protocol 2.\n",
     cr_cli_proof_get},
    {"proof verify", "FILE", "Check the proof of a record, offline",
     "  $ creto proof verify invoice-42.json --effects 098dcf09...\n"
     "\nTake the effects digest of the commit from nodes that you trust: 'creto commits --json'.\n",
     cr_cli_proof_verify},
    {"protocol", "", "Show the protocol number, and which validators are ready for the next",
     "  $ creto protocol --api http://127.0.0.1:7080\n", cr_cli_protocol},
    {"settings set", "NAME=VALUE...",
     "As the deciding account, change settings from the next epoch on",
     "  $ creto settings set epoch_ms=600000 tx_ttl_max=30000 --key operator.key\n",
     cr_cli_settings_set},
    {"settings", "", "Show who decides, and the settings now and in the next epoch",
     "  $ creto settings --api http://127.0.0.1:7080\n", cr_cli_settings},
    {"decider set", "ACCOUNT", "Name the deciding account of the next epoch",
     "  $ creto decider set validators --key operator.key\n\n"
     "If the deciding account is lost, the validators name another with --as validators.\n"
     "That takes effect after the time of the setting takeover_ms.\n",
     cr_cli_decider_set},
    {"validators", "", "List the validators, their stakes now and in the next epoch",
     "  $ creto validators --api http://127.0.0.1:7080\n", cr_cli_validators},
    {"validator add", "FILE", "As the operator, let a validator join with the next epoch",
     "  $ creto validator add bank-e/validator.json --key operator.key\n"
     "\nWith the economy on this is an invitation, and its owner goes on with 'validator join'.\n",
     cr_cli_validator_add},
    {"validator stake", "NAME N", "As the operator, set the stake that a validator has next",
     "  $ creto validator stake bank-b 20 --key operator.key\n", cr_cli_validator_stake},
    {"validator remove", "NAME", "As the operator, remove a validator (sets its stake to 0)",
     "  $ creto validator remove bank-b --key operator.key\n\n"
     "Its node goes on as an observer; 'creto validator stake' brings it back. With the economy\n"
     "on its money unbonds, and only 'creto validator pardon' lets it bond again.\n",
     cr_cli_validator_remove},
    {"validator rotate", "", "Replace both keys of a running validator with the next epoch",
     "  $ creto validator rotate --home /var/lib/creto\n"
     "\nIts consensus key signs. If another account owns the validator, give --key.\n",
     cr_cli_validator_rotate},
    {"validator profile", "NAME [FILE]", "Change the address, keys or owner of a validator",
     "  $ creto validator profile bank-b /var/lib/creto/validator.json --key owner.key\n"
     "  $ creto validator profile bank-b --owner board.json --key owner.key\n"
     "\nThe operator can do it, too: for keys that are lost.\n",
     cr_cli_validator_profile},
    {"validator standby", "NAME N", "As the operator, give N votes while a member is jailed",
     "  $ creto validator standby bank-e 10 --key operator.key\n", cr_cli_validator_standby},
    {"validator show", "NAME", "Show the state, reputation and money of a validator",
     "  $ creto validator show bank-b\n", cr_cli_validator_show},
    {"validator join", "FILE", "Take a seat and bond money; the sender becomes the owner",
     "  $ creto validator join /var/lib/creto/validator.json --amount 5000 --key owner.key\n"
     "\nFILE: the validator.json in the folder of the node, or what 'validator offer' printed.\n"
     "Unless the setting open_joining is 1, the operator must have run 'validator add' with it.\n",
     cr_cli_validator_join},
    {"validator offer", "", "Print the file with which an owner on another machine can join",
     "  $ creto validator offer --home /var/lib/creto --owner fc6a... > offer.json\n",
     cr_cli_validator_offer},
    {"validator bond", "NAME", "As its owner, put more money behind a validator",
     "  $ creto validator bond bank-e --amount 1000 --key owner.key\n", cr_cli_validator_bond},
    {"validator unbond", "NAME", "As its owner, begin to take money out",
     "  $ creto validator unbond bank-e --amount 1000 --key owner.key\n", cr_cli_validator_unbond},
    {"validator exit", "NAME", "As its owner, unbond everything",
     "  $ creto validator exit bank-e --key owner.key\n"
     "\nLet the node run until 'creto validator show' says that its stake is 0.\n",
     cr_cli_validator_exit},
    {"validator withdraw", "NAME", "As its owner, take the money whose unbonding time is over",
     "  $ creto validator withdraw bank-e --key owner.key\n", cr_cli_validator_withdraw},
    {"validator claim", "NAME", "Move the rewards of a validator to the balance",
     "  $ creto validator claim bank-e --key owner.key\n", cr_cli_validator_claim},
    {"validator commission", "NAME ACCOUNT", "As its owner, give an account a share of the rewards",
     "  $ creto validator commission bank-e host.json --share-bps 500 --key owner.key\n",
     cr_cli_validator_commission},
    {"validator unjail", "NAME", "As its owner, end the jail of a validator",
     "  $ creto validator unjail bank-e --key owner.key\n"
     "\nAfter an absence the node does this by itself.\n",
     cr_cli_validator_unjail},
    {"validator pardon", "NAME", "As the operator, let a tombstoned or removed validator return",
     "  $ creto validator pardon bank-e --key operator.key\n", cr_cli_validator_pardon},
    {"service", "", "Show who took part in an epoch, and how well",
     "  $ creto service --epoch 12\n", cr_cli_service},
    {"rewards", "", "Show how the rewards of an epoch were divided",
     "  $ creto rewards --epoch 12\n", cr_cli_rewards},
    {"group new", "", "Create an account that acts when enough of its members approve",
     "  $ creto group new --threshold 2 --member a.json --member b.json --member c.json\n",
     cr_cli_group_new},
    {"group change", "GROUP", "Propose other members or another threshold for a group",
     "  $ creto group change 77a0... --threshold 2 --member a.json=2 --member d.json --key a.key\n"
     "\nName all members that the group is to have.\n",
     cr_cli_group_change},
    {"group id", "", "Print the id that a group with this first rule has, offline",
     "  $ creto group id --threshold 2 --member a.json --member b.json --json > board.json\n"
     "\nThe file names the group in other commands, and in 'creto genesis new --group'.\n",
     cr_cli_group_id},
    {"proposals", "", "List the open proposals of all groups", "  $ creto proposals\n",
     cr_cli_proposals},
    {"proposal show", "ID", "Show the operations of a proposal, and who has approved it",
     "  $ creto proposal show 9d02...\n", cr_cli_proposal_show},
    {"approve", "ID", "Approve a proposal; at its threshold it is executed",
     "  $ creto approve 9d02... --key b.key\n", cr_cli_approve},
    {"epoch show", "[N]", "Show the certificate of an epoch, the newest without N",
     "  $ creto epoch show 12\n"
     "  $ creto epoch show --chain --out epochs.json\n"
     "  $ creto epoch show --proof --out epochs.json\n",
     cr_cli_epoch_show},
    {"epoch verify", "FILE...", "Check certificates of epochs, from the genesis on and offline",
     "  $ creto epoch verify epochs.json --genesis genesis.json\n"
     "\nThe certificates of epochs 2, 3 and so on, in order, in as many files as you like.\n",
     cr_cli_epoch_verify},
    {"bench", "", "Load a network, measure it and check every node's answer",
     "  $ creto bench --api http://127.0.0.1:7080,http://127.0.0.1:7081 --rate 500 --seconds 10\n",
     cr_cli_bench},
    {"replay", "FILE", "Go through the recorded events of a node again and check its state",
     "  $ creto replay /var/lib/creto/data/recording\n"
     "  $ gdb --args creto replay recording --until 81234 --trace\n",
     cr_cli_replay},
    {"forensics", "A B|PROOF", "Name the validators that made two nodes disagree, and prove it",
     "  $ creto forensics /evidence/node-0 /evidence/node-1 --out proof.json\n"
     "  $ creto forensics proof.json --genesis genesis.json\n"
     "\nA and B: home folders of two nodes, or copies of them; nothing in them is changed.\n"
     "With one word, a file that --out wrote, it is checked: all that takes is the genesis, and\n"
     "--epochs epochs.json (of 'creto epoch show --chain') when a validator was added later.\n",
     cr_cli_forensics},
    {"init", "", "Make the folder of a validator: keys, configuration, validator.json",
     "  $ creto init --home /var/lib/creto --name bank-a --address a.example:7000\n", cr_cli_init},
    {"start", "", "Run the validator of a folder until SIGTERM",
     "  $ creto start --home /var/lib/creto --set log.level=debug\n", cr_cli_start},
    {"keys new", "FILE", "Make a secret key in a new file with mode 0600",
     "  $ creto keys new client.key --alg ml-dsa-44\n", cr_cli_keys_new},
    {"keys show", "FILE", "Show algorithm, account id and public key of a key file",
     "  $ creto keys show client.key --json > client.json\n", cr_cli_keys_show},
    {"keys list", "", "List the keys of a validator's folder",
     "  $ creto keys list --home /var/lib/creto\n", cr_cli_keys_list},
    {"guard show", "", "Show what a validator's key has signed last",
     "  $ creto guard show --home /var/lib/creto\n", cr_cli_guard_show},
    {"guard adopt", "", "Vouch for a guard that was moved here",
     "  $ creto guard adopt --home /var/lib/creto\n"
     "\nOnly for the newest copy, whose original will never be started again: from then on it is\n"
     "the guard. A mistake lets the key sign a round twice.\n",
     cr_cli_guard_adopt},
    {"backup create", "FOLDER", "Back up the data of a node, which may run; keys are not included",
     "  $ creto backup create --home /var/lib/creto /backup/creto\n"
     "\nThe next backup into the same folder writes only what is new.\n",
     cr_cli_backup_create},
    {"backup verify", "FOLDER", "Check that a backup is complete and undamaged",
     "  $ creto backup verify /backup/creto\n", cr_cli_backup_verify},
    {"backup restore", "FOLDER", "Restore a backup into the folder of a node without data",
     "  $ creto backup restore /backup/creto --home /var/lib/creto\n", cr_cli_backup_restore},
    {"genesis new", "OUT", "Write the genesis of a chain from what its members have sent",
     "  $ creto genesis new genesis.json --chain trade-1 --profile wan \\\n"
     "        --validator a.json --validator b.json --account client.json=1000000 \\\n"
     "        --operator operator.json\n"
     "\na.json: validator.json made by 'creto init';\n"
     "client.json, operator.json: what 'creto keys show --json' printed, or a key file.\n"
     "Without --operator the validators decide together.\n",
     cr_cli_genesis_new},
    {"genesis show", "FILE", "Check a genesis file and show what it says",
     "  $ creto genesis show genesis.json\n", cr_cli_genesis_show},
    {"genesis id", "FILE", "Check a genesis file and print its id, the BLAKE3 of its bytes",
     "  $ creto genesis id genesis.json\n", cr_cli_genesis_id},
    {"config check", "", "Check the configuration of a folder",
     "  $ creto config check --home /var/lib/creto\n", cr_cli_config_check},
    {"config show", "", "Show every value in force and where it comes from",
     "  $ creto config show --home /var/lib/creto\n", cr_cli_config_show},
    {"config explain", "[KEY]", "Print the reference of all keys (Markdown), or of one",
     "  $ creto config explain api.listen\n", cr_cli_config_explain},
    {"debug mldsa-verify", "", "Verify ML-DSA signatures, a JSON line each, from stdin",
     "  $ creto debug mldsa-verify --batch < claims.jsonl\n"
     "\nA line: {\"level\":65,\"pk\":HEX,\"msg\":HEX,\"ctx\":HEX,\"sig\":HEX}\n"
     "The answer to each is a line 'accept' or 'reject', as FIPS 204, algorithm 3 says.\n",
     cr_cli_debug_mldsa},
    {"version", "", "Print the version, libraries and kernels in use", "  $ creto version --json\n",
     run_version},
};

static int run_version(const struct cr_command *command, int words, char **word)
{
    bool json = false;
    const struct cr_option list[] = {cr_cli_json_option(&json)};
    const struct cr_options options = {.command = command, .list = list, .count = 1};
    const int code = cr_options_read(&options, words, word);
    if (code >= 0) return code;
    const char *openssl = OpenSSL_version(OPENSSL_VERSION_STRING);
    if (json) {
        cr_cli_print_json(json_pack("{s:s,s:s,s:s,s:s,s:s}", "version", CR_VERSION, "compiler",
                                    __VERSION__, "openssl", openssl, "blake3", blake3_version(),
                                    "mldsa", cr_verifier()->name));
        return CR_EXIT_OK;
    }
    printf("creto %s\nopenssl %s, blake3 %s, jansson %s, compiler %s\nML-DSA is verified by %s\n",
           CR_VERSION, openssl, blake3_version(), JANSSON_VERSION, __VERSION__,
           cr_verifier()->name);
    return CR_EXIT_OK;
}

static void print_help(FILE *out)
{
    fputs("usage: creto COMMAND [options]\n\n"
          "A post-quantum, Byzantine fault tolerant, replicated ledger.\n\n",
          out);
    for (uint32_t i = 0; i < CR_COUNT_OF(commands); i++)
        fprintf(out, "  %-20s %s\n", commands[i].name, commands[i].meaning);
    fprintf(out, "\nCOMMAND --help explains one. To begin: %s localnet up -n 4\n",
            cr_shell_program());
    fputs("Exit: 0 ok, 1 failed, 2 usage or configuration, 3 not found, 4 verification failed,\n"
          "5 outcome unknown (retrying is safe), 6 permission, 7 exists or in use, 8 safety halt;\n"
          "'creto start' also 74 disk, 77 its key signs elsewhere.\n",
          out);
}

/* Prints the commands that begin with this word, for `creto tx`. False: there are none. */
static bool print_group(const char *noun, FILE *out)
{
    const size_t count = strlen(noun);
    bool found = false;
    for (uint32_t i = 0; i < CR_COUNT_OF(commands); i++) {
        const char *name = commands[i].name;
        if (strncmp(name, noun, count) != 0 || name[count] != ' ') continue;
        if (!found) fprintf(out, "usage: creto %s COMMAND [options]\n\n", noun);
        found = true;
        fprintf(out, "  %-20s %s\n", name, commands[i].meaning);
    }
    return found;
}

static const struct cr_command *find(const char *first, const char *second, int *used)
{
    for (uint32_t i = 0; i < CR_COUNT_OF(commands); i++) {
        const char *name = commands[i].name, *space = strchr(name, ' ');
        *used = space == NULL ? 1 : 2;
        if (space == NULL && strcmp(name, first) == 0) return &commands[i];
        if (space == NULL || second == NULL) continue;
        const size_t noun = (size_t)(space - name);
        if (strlen(first) != noun || memcmp(first, name, noun) != 0) continue;
        if (strcmp(space + 1, second) == 0) return &commands[i];
    }
    return NULL;
}

static int unknown(const char *first, const char *second)
{
    char typed[CR_CONFIG_NAME_BYTES];
    const char *nearest = NULL;
    uint32_t best = 4;
    for (uint32_t i = 0; i < CR_COUNT_OF(commands); i++) {
        const bool two = strchr(commands[i].name, ' ') != NULL && second != NULL;
        (void)snprintf(typed, sizeof typed, two ? "%s %s" : "%s", first,
                       second); /* cut if too long */
        const uint32_t distance = cr_text_distance(typed, commands[i].name);
        if (distance >= best) continue;
        best = distance;
        nearest = commands[i].name;
    }
    char noun[CR_CONFIG_NAME_BYTES] = "";
    for (uint32_t i = 0; i < CR_COUNT_OF(commands) && nearest == NULL; i++) {
        (void)snprintf(noun, sizeof noun, "%.*s", (int)strcspn(commands[i].name, " "),
                       commands[i].name);
        if (cr_text_distance(first, noun) <= 2) nearest = noun;
    }
    if (nearest == NULL) {
        return cr_cli_fail(CR_EXIT_USAGE, "unknown command '%s'; this lists all: %s --help", first,
                           cr_shell_program());
    }
    return cr_cli_fail(CR_EXIT_USAGE, "unknown command '%s%s%s'; did you mean: %s %s", first,
                       second ? " " : "", second ? second : "", cr_shell_program(), nearest);
}

static int run(int count, char **word)
{
    const bool help = strcmp(word[1], "--help") == 0 || strcmp(word[1], "-h") == 0;
    if (help || strcmp(word[1], "help") == 0) {
        print_help(stdout);
        return CR_EXIT_OK;
    }
    const bool wants_version = strcmp(word[1], "--version") == 0;
    const char *first = wants_version ? "version" : word[1], *second = count > 2 ? word[2] : NULL;
    int used = 0;
    const struct cr_command *command = find(first, second, &used);
    if (command != NULL) {
        const struct cr_verifier *verifier = cr_verifier_start(NULL);
        if (!verifier) {
            return cr_cli_fail(
                CR_EXIT_USAGE,
                "CR_MLDSA_BACKEND: '%s' is not a back end on this processor; 'scalar' "
                "always is",
                getenv("CR_MLDSA_BACKEND"));
        }
        cr_verifier_use(verifier);
        /* Any command may have a secret key in memory, so core dumps are off. A node follows its
         * configuration instead, and `creto replay` is made for debuggers. */
        if (command->run != cr_cli_start && command->run != cr_cli_replay) cr_crash_forbid_dumps();
        return command->run(command, count - 1 - used, word + 1 + used);
    }
    const bool group_help =
        second != NULL && (strcmp(second, "--help") == 0 || strcmp(second, "-h") == 0);
    if (group_help && print_group(first, stdout)) return CR_EXIT_OK;
    if (second == NULL && print_group(first, stderr)) return CR_EXIT_USAGE;
    return unknown(first, second);
}

/* The parent process may have closed standard descriptors. The next opened file, such as a key,
 * would then receive the output. */
static void open_standard_files(void)
{
    int fd = 0;
    while (fd >= 0 && fd <= STDERR_FILENO)
        fd = open("/dev/null", O_RDWR);
    if (fd >= 0) (void)close(fd); /* the first one after standard error is not needed */
}

int main(int count, char **word)
{
    open_standard_files();
    if (count < 2) {
        print_help(stderr);
        return CR_EXIT_USAGE;
    }
    return cr_cli_finish(run(count, word), count, word);
}
