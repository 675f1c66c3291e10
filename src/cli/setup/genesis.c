/* SPDX-License-Identifier: Apache-2.0 */
/* creto genesis new|show|id */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cli/account_word.h"
#include "cli/assignments.h"
#include "cli/context/network_file.h"
#include "cli/setup/founding.h"
#include "cli/setup/genesis_accounts.h"
#include "cli/setup/genesis_quotas.h"
#include "cli/shell.h"
#include "cli/validator/member_count.h"
#include "client/context/files.h"
#include "config/genesis/genesis_file.h"
#include "config/quantity.h"
#include "ledger/governance/groups.h"
#include "ledger/governance/settings.h"
#include "os/clock.h"
#include "os/protocol.h"
#include "wire/commit.h"
#include "json/group.h"
#include "json/members.h"

static json_t *founders; /* each validator.json, in the order of the seats before they are sorted */

static int load_founder(const char *path, struct cr_genesis_validator *out)
{
    int code;
    json_array_append_new(founders, cr_cli_validator_open(path, out, &code));
    if (code != CR_EXIT_OK || out->stake > 0) return code;
    return cr_cli_fail(
        CR_EXIT_USAGE,
        "%s: stake is not above 0; for a standby, specify the stake that it gets when it replaces "
        "a validator",
        path);
}

static int add_validators(const struct cr_words *validators, struct cr_genesis *genesis)
{
    if (validators->count > CR_VALIDATORS_MAX) {
        return cr_cli_fail(CR_EXIT_USAGE, "--validator: more than %d", CR_VALIDATORS_MAX);
    }
    genesis->validators_count = validators->count;
    for (uint32_t i = 0; i < validators->count; i++) {
        const int code = load_founder(validators->list[i], &genesis->validators[i]);
        if (code != CR_EXIT_OK) return code;
    }
    return CR_EXIT_OK;
}

/* The stake in the file of a standby is the votes that it gets when it replaces a member. */
static int add_standbys(const struct cr_words *files, struct cr_genesis *genesis)
{
    if (files->count > CR_VALIDATORS_MAX - genesis->validators_count)
        return cr_cli_fail(CR_EXIT_USAGE, "--standby: more than %d seats", CR_VALIDATORS_MAX);
    for (uint32_t i = 0; i < files->count; i++) {
        struct cr_genesis_validator *v = &genesis->validators[genesis->validators_count++];
        const int code = load_founder(files->list[i], v);
        if (code != CR_EXIT_OK) return code;
        v->standby_votes = v->stake;
        v->stake = 0;
    }
    cr_genesis_keep_standbys(genesis);
    return CR_EXIT_OK;
}

/* A minute is more than clocks that are set differ by. */
static void warn_of_future(const struct cr_genesis *genesis)
{
    char time[CR_UTC_TIME_BYTES];
    if (genesis->timestamp_ms <= cr_wall_ms() + 60000) return;
    fprintf(stderr,
            "warning: the time of this genesis, %s, is in the future; until then no epoch ends by "
            "time. Check --timestamp-ms, and the clocks of this machine and of the machine that "
            "created the genesis\n",
            cr_utc_time(genesis->timestamp_ms, time));
}

static int save(struct cr_genesis *genesis, const char *path, bool json)
{
    json_t *result = json_object();
    const int code = cr_cli_save_founding(genesis, path, founders, result);
    if (code != CR_EXIT_OK) {
        json_decref(result);
        return code;
    }
    char id[2 * CR_HASH_BYTES + 1], quoted[CR_SHELL_WORD_BYTES];
    cr_hex_encode(genesis->id.bytes, sizeof genesis->id.bytes, id);
    if (!cr_genesis_is_open(genesis)) {
        fputs("warning: no --decider: the validators of this chain can never change, and a lost "
              "one can never be replaced\n",
              stderr);
    }
    cr_cli_warn_of_owners(genesis);
    cr_cli_warn_of_large_genesis(genesis);
    cr_cli_warn_of_idle_delay(genesis->params.idle_delay_us);
    warn_of_future(genesis);
    json_object_update_new(result, json_pack("{s:s,s:s,s:i}", "file", path, "id", id, "validators",
                                             (int)genesis->validators_count));
    if (json) {
        cr_cli_print_json(result);
        return CR_EXIT_OK;
    }
    const char *network = json_string_value(json_object_get(result, "network"));
    cr_cli_print_founding(genesis, stderr);
    printf("%s  %s\n", id, path);
    if (network != NULL) {
        printf("fingerprint  %s\n", json_string_value(json_object_get(result, "fingerprint")));
        fprintf(stderr,
                "send %s to every member, who confirms this fingerprint with the others and "
                "runs 'creto join'\n",
                network);
    } else {
        fprintf(stderr, "every member compares this id: creto genesis id %s\n",
                cr_shell_word(path, quoted));
    }
    json_decref(result);
    return CR_EXIT_OK;
}

/* The options of 'genesis new'. */
struct new_genesis {
    const char *chain, *profile, *protocol, *operator_key, *registrar;
    bool json;
    uint64_t timestamp_ms, epoch_rounds, epoch_ms;
    struct cr_words out, validators, owners, accounts, settings, groups, organisations, prefixes;
    struct cr_words standbys;
};

/* Protocol 1 has only accounts with keys. */
static int read_account(const char *word, uint32_t protocol, struct cr_hash *out)
{
    struct cr_public_key key;
    if (cr_protocol_has(protocol, CR_FEATURE_GOVERNANCE)) return cr_cli_account_of(word, out);
    const int code = cr_cli_public_key_load(word, &key);
    if (code == CR_EXIT_OK) *out = cr_public_key_account(&key);
    return code;
}

static int add_groups(const struct cr_words *files, struct cr_genesis *genesis)
{
    int code = CR_EXIT_OK;
    if (files->count > CR_GENESIS_GROUPS_MAX)
        return cr_cli_fail(CR_EXIT_USAGE, "--group: more than %d", CR_GENESIS_GROUPS_MAX);
    for (uint32_t i = 0; i < files->count && code == CR_EXIT_OK; i++)
        code = cr_cli_group_load(files->list[i], &genesis->groups[genesis->groups_count++]);
    return code;
}

static int set_deciders(const struct new_genesis *new, struct cr_genesis *genesis)
{
    const uint32_t protocol = genesis->protocol;
    const char *preset =
        cr_protocol_has(protocol, CR_FEATURE_GOVERNANCE) ? CR_VALIDATORS_GROUP_NAME : "none";
    const char *decider = new->operator_key != NULL ? new->operator_key : preset;
    int code = CR_EXIT_OK;
    if (strcmp(decider, "none") != 0)
        code = read_account(decider, protocol, &genesis->operator_account);
    if (code == CR_EXIT_OK && new->registrar != NULL)
        code = read_account(new->registrar, protocol, &genesis->registrar);
    return code;
}

/* Epochs end by time. They also end by rounds, in case the clock of the chain stands still. */
static int set_epochs(const struct new_genesis *new, struct cr_genesis *genesis)
{
    struct cr_params *params = &genesis->params;
    if (new->epoch_ms != UINT64_MAX) {
        const uint64_t rounds = new->epoch_ms * 1000 / params->round_delay_us;
        params->epoch_ms = (uint32_t) new->epoch_ms;
        if (rounds > 0) params->epoch_rounds = rounds < 1u << 30 ? (uint32_t)rounds : 1u << 30;
    }
    if (new->epoch_rounds != UINT64_MAX) params->epoch_rounds = (uint32_t) new->epoch_rounds;
    if (params->epoch_rounds > 0 || params->epoch_ms == 0 ||
        cr_protocol_has(genesis->protocol, CR_FEATURE_AGREED_LIMITS))
        return CR_EXIT_OK;
    return cr_cli_fail(
        CR_EXIT_USAGE,
        "--epoch-rounds 0: if the clocks ever ran ahead, no epoch would end until real time caught "
        "up; leave it out, or add --epoch-time 0 so that epochs never end");
}

static int make_genesis(const struct new_genesis *new)
{
    int code;
    struct cr_genesis *genesis = calloc(1, sizeof *genesis);
    if (genesis == NULL) return cr_cli_fail(CR_EXIT_FAILED, "out of memory");
    founders = json_array();
    genesis->timestamp_ms = new->timestamp_ms > 0 ? new->timestamp_ms : cr_wall_ms();
    if (new->chain == NULL || !cr_name_ok(new->chain)) {
        code = cr_cli_fail(CR_EXIT_USAGE,
                           "--chain NAME is required: 1 to %d letters, digits, '-', '_', '.'",
                           CR_NAME_BYTES_MAX);
    } else if (!cr_genesis_profile(new->profile, &genesis->params)) {
        code = cr_cli_fail(CR_EXIT_USAGE, "--profile: '%s' is neither lan nor wan", new->profile);
    } else if (!cr_genesis_protocol(new->protocol, &genesis->protocol)) {
        code = cr_cli_fail(CR_EXIT_USAGE, "--protocol: '%s' is not a number from 1 to %u",
                           new->protocol, cr_newest_protocol());
    } else {
        memcpy(genesis->chain, new->chain, strlen(new->chain) + 1);
        cr_genesis_profile_settings(new->profile, genesis);
        code = set_epochs(new, genesis);
        if (code == CR_EXIT_OK) code = cr_assignments_apply(&new->settings, genesis);
        cr_genesis_protocol_settings(new->protocol, genesis);
        if (code == CR_EXIT_OK) code = add_validators(&new->validators, genesis);
        if (code == CR_EXIT_OK) code = add_standbys(&new->standbys, genesis);
        if (code == CR_EXIT_OK) code = add_groups(&new->groups, genesis);
        if (code == CR_EXIT_OK) code = cr_cli_add_accounts(&new->accounts, &new->owners, genesis);
        if (code == CR_EXIT_OK) code = cr_cli_add_named_owners(founders, genesis);
        if (code == CR_EXIT_OK)
            code = cr_cli_add_quotas(&new->organisations, &new->prefixes, genesis);
        if (code == CR_EXIT_OK) code = set_deciders(new, genesis);
    }
    if (code < 0 || code == CR_EXIT_OK) code = save(genesis, new->out.list[0], new->json);
    free(genesis);
    return code;
}

static struct new_genesis given = {
    .profile = "wan", .epoch_rounds = UINT64_MAX, .epoch_ms = UINT64_MAX};

static const struct cr_option new_options[] = {
    CR_OPT_TEXT("chain", "NAME", &given.chain, "name of the chain (required)"),
    CR_OPT_TEXT("profile", "lan|wan", &given.profile,
                "timing for one site (lan) or several sites (wan); default wan"),
    CR_OPT_TEXT("protocol", "1|2|3|4", &given.protocol,
                "protocol version (default 4); 2 lacks contracts, and 1 also lacks governance"),
    CR_OPT_LIST("validator", "FILE", &given.validators, "a validator's validator.json; repeatable"),
    CR_OPT_LIST("standby", "FILE", &given.standbys,
                "validator.json of a standby, which replaces a silent validator; repeatable"),
    CR_OPT_LIST("owner", "NAME=FILE", &given.owners,
                "key or group that votes for validator NAME and holds its money; repeatable"),
    CR_OPT_LIST("account", "FILE=AMOUNT", &given.accounts,
                "an account's key and opening balance; repeatable"),
    CR_OPT_TEXT(
        "decider", "ACCOUNT", &given.operator_key,
        "who changes validators and settings, or none; default: validators (protocol 1: none)",
        .alias = "operator"),
    CR_OPT_LIST("group", "FILE", &given.groups,
                "a group, as 'creto group id --json' prints it; repeatable"),
    CR_OPT_TEXT("registrar", "FILE", &given.registrar,
                "key of the account that assigns quotas and prefixes; default: the decider"),
    CR_OPT_LIST("organisation", "FILE=T,B,A", &given.organisations,
                "an account or group with a quota of transactions, bytes and accounts"),
    CR_OPT_LIST("prefix", "PREFIX/=FILE", &given.prefixes,
                "reserve a prefix of record keys for an account or group; repeatable"),
    CR_OPT_NUMBER("timestamp-ms", "N", &given.timestamp_ms, 1, INT64_MAX,
                  "genesis time, in Unix milliseconds; default: now"),
    CR_OPT_NUMBER("epoch-rounds", "N", &given.epoch_rounds, 0, 1u << 30,
                  "rounds per epoch; default: as many as fit into the epoch time"),
    CR_OPT_NUMBER("epoch-time", "TIME", &given.epoch_ms, 0, UINT32_MAX,
                  "epoch duration, or 0 for no time limit; default: set by the profile",
                  .unit_us = 1000, .alias = "epoch-ms"),
};

static int run_genesis_new(const struct cr_command *command, int words, char **word)
{
    struct cr_option list[CR_COUNT_OF(new_options) + 2];
    memcpy(list, new_options, sizeof new_options);
    list[CR_COUNT_OF(new_options)] = cr_assignments_option(&given.settings);
    list[CR_COUNT_OF(new_options) + 1] = (struct cr_option)CR_OPT_JSON(&given.json);
    const int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), &given.out);
    return code >= 0 ? code : make_genesis(&given);
}

/* ---- show, id ---- */

/* What only format 2 has. */
static void add_settings(const struct cr_genesis *genesis, json_t *json)
{
    const struct cr_settings settings = cr_settings_of_genesis(genesis);
    const struct cr_setting *setting;
    char id[2 * CR_HASH_BYTES + 1];
    for (uint32_t i = CR_SETTINGS_OF_PARAMS; (setting = cr_setting_at(i)) != NULL; i++) {
        if (!cr_settings_know(&settings, setting)) continue;
        json_object_set_new(json_object_get(json, "parameters"), setting->name,
                            json_integer((json_int_t)cr_setting_get(&settings, setting)));
    }
    cr_hex_encode(settings.registrar.bytes, CR_HASH_BYTES, id);
    json_object_set_new(json, "registrar",
                        cr_hash_is_zero(&settings.registrar) ? json_null() : json_string(id));
}

static const char *group_id(const struct cr_genesis_group *group, char hex[2 * CR_HASH_BYTES + 1])
{
    const struct cr_op op = cr_groups_op_of(group);
    const struct cr_hash id = cr_groups_id(&op);
    cr_hex_encode(id.bytes, CR_HASH_BYTES, hex);
    return hex;
}

static json_t *groups_json(const struct cr_genesis *genesis)
{
    char id[2 * CR_HASH_BYTES + 1];
    json_t *list = json_array();
    for (uint32_t i = 0; i < genesis->groups_count; i++) {
        json_t *group = cr_group_json(&genesis->groups[i]);
        json_object_set_new(group, "id", json_string(group_id(&genesis->groups[i], id)));
        json_array_append_new(list, group);
    }
    return list;
}

static json_t *genesis_json(const struct cr_genesis *genesis)
{
    char id[2 * CR_HASH_BYTES + 1], account[2 * CR_HASH_BYTES + 1];
    json_t *validators = json_array(), *accounts = json_array();
    for (uint32_t i = 0; i < genesis->validators_count; i++) {
        const struct cr_genesis_validator *v = &genesis->validators[i];
        const struct cr_hash own = cr_public_key_account(&v->consensus_key);
        const struct cr_hash transport = cr_public_key_account(&v->transport_key);
        const struct cr_hash *owner = &genesis->owners[i];
        json_array_append_new(
            validators, json_pack("{s:i,s:s,s:s,s:I,s:o,s:o,s:o}", "index", (int)i, "name", v->name,
                                  "address", v->address, "stake", (json_int_t)v->stake, "validator",
                                  cr_json_id(&own), "transport", cr_json_id(&transport), "owner",
                                  cr_json_id(cr_hash_is_zero(owner) ? &own : owner)));
        if (v->standby_votes == 0) continue;
        json_object_set_new(json_array_get(validators, i), "standby",
                            json_integer((json_int_t)v->standby_votes));
    }
    for (uint32_t i = 0; i < genesis->accounts_count; i++) {
        const struct cr_genesis_account *a = &genesis->accounts[i];
        const struct cr_hash hash = cr_public_key_account(&a->key);
        cr_hex_encode(hash.bytes, sizeof hash.bytes, account);
        json_array_append_new(accounts, json_pack("{s:s,s:s,s:I}", "id", account, "algorithm",
                                                  cr_alg_name(a->key.alg), "balance",
                                                  (json_int_t)a->balance));
    }
    const struct cr_params *p = &genesis->params;
    cr_hex_encode(genesis->id.bytes, sizeof genesis->id.bytes, id);
    cr_hex_encode(genesis->operator_account.bytes, CR_HASH_BYTES, account);
    const bool has_operator = !cr_hash_is_zero(&genesis->operator_account);
    json_t *json = json_pack(
        "{s:s,s:s,s:I,s:I,s:{s:I,s:I,s:I,s:I,s:I,s:I,s:I,s:I,s:I},s:s?,s:o,s:o}", "id", id, "chain",
        genesis->chain, "timestamp_ms", (json_int_t)genesis->timestamp_ms, "protocol",
        (json_int_t)genesis->protocol, "parameters", "gc_depth", (json_int_t)p->gc_depth,
        "round_delay_us", (json_int_t)p->round_delay_us, "idle_delay_us",
        (json_int_t)p->idle_delay_us, "checkpoint_commits", (json_int_t)p->checkpoint_commits,
        "epoch_rounds", (json_int_t)p->epoch_rounds, "epoch_ms", (json_int_t)p->epoch_ms,
        "score_window", (json_int_t)p->score_window, "tx_ttl_max", (json_int_t)p->tx_ttl_max,
        "payload_bytes_max", (json_int_t)p->payload_bytes_max, "operator",
        has_operator ? account : NULL, "validators", validators, "accounts", accounts);
    if (cr_protocol_has(genesis->protocol, CR_FEATURE_GOVERNANCE)) add_settings(genesis, json);
    if (genesis->groups_count > 0) json_object_set_new(json, "groups", groups_json(genesis));
    (void)cr_genesis_encode_organisations(genesis, json);
    return json;
}

static void print_changed_settings(const struct cr_genesis *genesis)
{
    static struct cr_genesis plain;
    plain.protocol = genesis->protocol;
    plain.params = genesis->params;
    const struct cr_settings presets = cr_settings_of_genesis(&plain);
    for (uint32_t i = 0; i < genesis->settings_count; i++) {
        const struct cr_setting *setting = cr_setting_find(genesis->settings[i].id);
        char text[CR_QUANTITY_BYTES];
        if (genesis->settings[i].value == cr_setting_get(&presets, setting)) continue;
        printf(
            "setting   %s=%s\n", setting->name,
            cr_quantity_text(genesis->settings[i].value, cr_quantity_unit_of(setting->name), text));
    }
}

/* Prints the id of an account, and the validators that it owns. */
static void print_account(const struct cr_genesis *genesis, const uint8_t *account,
                          const char *rest)
{
    char id[2 * CR_HASH_BYTES + 1];
    uint32_t owned = 0;
    cr_hex_encode(account, CR_HASH_BYTES, id);
    printf("%s  %s", id, rest);
    for (uint32_t seat = 0; seat < genesis->validators_count; seat++) {
        if (memcmp(genesis->owners[seat].bytes, account, CR_HASH_BYTES) != 0) continue;
        printf("%s%s", owned++ == 0 ? "  (owner of " : ", ", genesis->validators[seat].name);
    }
    puts(owned > 0 ? ")" : "");
}

static void print_group(const struct cr_genesis *genesis, const struct cr_genesis_group *group)
{
    char id[2 * CR_HASH_BYTES + 1], weight[32];
    printf("group     %s  threshold %" PRIu64 "\n", group_id(group, id), group->threshold);
    for (uint32_t i = 0; i < group->count; i++) {
        const uint8_t *member = group->members + (size_t)i * CR_MEMBER_BYTES;
        (void)snprintf(weight, sizeof weight, "weight %" PRIu64,
                       cr_load_le(member + CR_HASH_BYTES, 4));
        fputs("  member  ", stdout);
        print_account(genesis, member, weight);
    }
}

/* A key is shown by its account, as 'creto key list' does for the folder of a validator. */
static void print_validator(const struct cr_genesis *genesis, uint32_t seat)
{
    const struct cr_genesis_validator *v = &genesis->validators[seat];
    const struct cr_hash own = cr_public_key_account(&v->consensus_key);
    const struct cr_hash transport = cr_public_key_account(&v->transport_key);
    char id[2 * CR_HASH_BYTES + 1];
    printf("%-6u %-20s %-28s %" PRIu64 "\n", seat, v->name, v->address, v->stake);
    if (v->standby_votes > 0)
        printf("       standby    with the stake %" PRIu64 "\n", v->standby_votes);
    cr_hex_encode(own.bytes, CR_HASH_BYTES, id);
    printf("       consensus  %s  (its id)\n", id);
    cr_hex_encode(transport.bytes, CR_HASH_BYTES, id);
    printf("       transport  %s\n", id);
    cr_hex_encode(genesis->owners[seat].bytes, CR_HASH_BYTES, id);
    if (!cr_protocol_has(genesis->protocol, CR_FEATURE_GOVERNANCE)) return;
    printf("       owner      %s\n",
           cr_hash_is_zero(&genesis->owners[seat]) ? "its consensus key" : id);
}

static void print_governance(const struct cr_genesis *genesis)
{
    const struct cr_hash validators = cr_validators_group();
    char id[2 * CR_HASH_BYTES + 1];
    const char *nobody =
        cr_genesis_is_open(genesis) ? "none" : "none: the validators can never change";
    cr_hex_encode(genesis->operator_account.bytes, CR_HASH_BYTES, id);
    printf("\ndecider   %s%s\n", cr_hash_is_zero(&genesis->operator_account) ? nobody : id,
           cr_hash_equal(&genesis->operator_account, &validators) ? " (the validators)" : "");
    cr_hex_encode(genesis->registrar.bytes, CR_HASH_BYTES, id);
    if (!cr_hash_is_zero(&genesis->registrar)) printf("registrar %s\n", id);
    for (uint32_t i = 0; i < genesis->groups_count; i++)
        print_group(genesis, &genesis->groups[i]);
    cr_cli_print_quotas(genesis);
    print_changed_settings(genesis);
}

static void print_genesis(const struct cr_genesis *genesis)
{
    char id[2 * CR_HASH_BYTES + 1], time[CR_UTC_TIME_BYTES];
    char text[CR_QUANTITY_BYTES], idle[CR_QUANTITY_BYTES];
    const uint32_t decimals = (uint32_t)cr_settings_of_genesis(genesis).token_decimals;
    const struct cr_params *p = &genesis->params;
    cr_hex_encode(genesis->id.bytes, sizeof genesis->id.bytes, id);
    printf("id      %s\nchain   %s\ntime    %s\n", id, genesis->chain,
           cr_utc_time(genesis->timestamp_ms, time));
    printf("round   %s, idle %s, keeps %u rounds\n", cr_quantity_text(p->round_delay_us, 1, text),
           cr_quantity_text(p->idle_delay_us, 1, idle), p->gc_depth);
    if (cr_protocol_has(genesis->protocol, CR_FEATURE_GOVERNANCE))
        printf("rules   protocol %u\n", genesis->protocol);
    printf("leaders judged every %u commits\n", p->score_window);
    printf("state   checkpoint every %u commits\n", p->checkpoint_commits);
    if (p->epoch_rounds > 0) printf("epoch   ends after %u rounds\n", p->epoch_rounds);
    if (p->epoch_ms > 0)
        printf("epoch   ends after %s\n", cr_quantity_text(p->epoch_ms, 1000, text));
    printf("limits  transaction lives %u commits, payload %u bytes\n", p->tx_ttl_max,
           p->payload_bytes_max);
    cr_cli_print_founding(genesis, stdout);
    putchar('\n');
    printf("%-6s %-20s %-28s %s\n", "index", "validator", "address", "stake");
    for (uint32_t i = 0; i < genesis->validators_count; i++)
        print_validator(genesis, i);
    print_governance(genesis);
    if (genesis->accounts_count > 0) printf("\n%-64s  %s\n", "account", "balance");
    for (uint32_t i = 0; i < genesis->accounts_count; i++) {
        const struct cr_hash hash = cr_public_key_account(&genesis->accounts[i].key);
        print_account(genesis, hash.bytes,
                      cr_amount_text(genesis->accounts[i].balance, decimals, text));
    }
}

static struct cr_user_context network; /* if the file is a network file */

static int load(const struct cr_command *command, int words, char **word,
                const struct cr_option *list, uint32_t count, struct cr_genesis *out)
{
    static struct cr_words files;
    const int code = cr_options_read(command, words, word, list, count, &files);
    if (code >= 0) return code;
    struct cr_config_failure failure;
    const enum cr_err err = cr_genesis_load(files.list[0], out, &failure);
    if (err == CR_OK) return -1;
    if (!cr_network_file_is(files.list[0]))
        return cr_cli_fail(cr_cli_exit_of(err), "%s", failure.text);
    char why[CR_WHY_BYTES];
    const int result = cr_network_file_open(files.list[0], &network);
    if (result != CR_EXIT_OK) return result;
    return cr_context_genesis(&network, out, why) == CR_OK ? -1
                                                           : cr_cli_fail(CR_EXIT_USAGE, "%s", why);
}

static int run_genesis_show(const struct cr_command *command, int words, char **word)
{
    bool json = false;
    struct cr_genesis *genesis = calloc(1, sizeof *genesis);
    if (genesis == NULL) return cr_cli_fail(CR_EXIT_FAILED, "out of memory");
    const struct cr_option list[] = {CR_OPT_JSON(&json)};
    const int code = load(command, words, word, list, CR_COUNT_OF(list), genesis);
    if (code < 0 && json) cr_cli_print_json(genesis_json(genesis));
    if (code < 0 && !json && network.network != NULL) {
        cr_network_file_print("(a network file)", &network, false);
        putchar('\n');
    }
    if (code < 0 && !json) print_genesis(genesis);
    if (code < 0) cr_cli_warn_of_owners(genesis);
    if (code < 0) cr_cli_warn_of_large_genesis(genesis);
    if (code < 0) cr_cli_warn_of_idle_delay(genesis->params.idle_delay_us);
    if (code < 0) warn_of_future(genesis);
    free(genesis);
    return code < 0 ? CR_EXIT_OK : code;
}

static int run_genesis_id(const struct cr_command *command, int words, char **word)
{
    bool json = false;
    char id[2 * CR_HASH_BYTES + 1];
    struct cr_genesis *genesis = calloc(1, sizeof *genesis);
    if (genesis == NULL) return cr_cli_fail(CR_EXIT_FAILED, "out of memory");
    const char *expected = NULL;
    const struct cr_option list[] = {CR_OPT_TEXT("expect", "ID", &expected,
                                                 "exit with code 4 if the file has a different id",
                                                 .repeat = CR_REPEAT_SAME),
                                     CR_OPT_JSON(&json)};
    const int code = load(command, words, word, list, CR_COUNT_OF(list), genesis);
    cr_hex_encode(genesis->id.bytes, sizeof genesis->id.bytes, id);
    free(genesis);
    if (code >= 0) return code;
    if (expected != NULL && strcasecmp(expected, id) != 0) {
        return cr_cli_fail(
            CR_EXIT_VERIFICATION,
            "this genesis has the id %s, not %s; get the file from a validator's operator again",
            id, expected);
    }
    if (json)
        cr_cli_print_json(json_pack("{s:s}", "id", id));
    else
        puts(id);
    return CR_EXIT_OK;
}

const struct cr_command cr_genesis_commands[] = {
    {"genesis new", "OUT", run_genesis_new,
     "Create a chain's genesis from the validators' public files",
     "  $ creto genesis new genesis.json --chain trade-1 --validator a.json --validator b.json\n\n"
     "a.json is a validator.json from 'creto init'. If it contains a URL, the command also writes\n"
     "network.json. A key FILE is a key file, or the output of 'creto key show --json'.\n"
     "Without --decider the validators decide together, each with the key of its owner.\n"
     "Write an AMOUNT with the decimals of --set token_decimals, or without any in "
     "smallest units.\n",
     NULL},
    {"genesis show", "FILE", run_genesis_show,
     "Check a genesis or network file, and show the genesis",
     "  $ creto genesis show genesis.json\n", NULL},
    {"genesis id", "FILE", run_genesis_id,
     "Check a genesis file and print its id, the file's BLAKE3 hash",
     "  $ creto genesis id genesis.json\n", NULL},
    {0},
};
