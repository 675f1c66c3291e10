/* SPDX-License-Identifier: Apache-2.0 */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/assignments.h"
#include "cli/localnet/localnet.h"
#include "cli/validator/member_count.h"
#include "config/genesis/genesis_file.h"
#include "ledger/governance/settings.h"
#include "os/clock.h"
#include "wire/commit.h"
#include "wire/features.h"

static int make_nodes(const struct cr_localnet *net, struct cr_genesis *genesis)
{
    for (uint32_t i = 0; i < net->nodes; i++) {
        char folder[CR_PATH_BYTES_MAX], name[32], address[64], api[64], tls[64];
        cr_localnet_folder(net, i, folder);
        (void)snprintf(name, sizeof name, "node%u", i);
        (void)snprintf(address, sizeof address, "127.0.0.1:%u", net->p2p_port + i);
        (void)snprintf(api, sizeof api, "127.0.0.1:%u", net->api_port + i);
        (void)snprintf(tls, sizeof tls, "127.0.0.1:%u", net->tls_port + i);
        const struct cr_validator_plan plan = {.home = folder,
                                               .name = name,
                                               .address = address,
                                               .api_listen = api,
                                               .local_tls = net->tls_port > 0 ? tls : NULL,
                                               .stake = 1,
                                               .genesis_path = "../genesis.json"};
        const int code = cr_cli_make_validator(&plan, &genesis->validators[i]);
        if (code != CR_EXIT_OK) return code;
        if (i < net->nodes - net->standbys) continue;
        genesis->validators[i].standby_votes = plan.stake;
        genesis->validators[i].stake = 0;
    }
    genesis->validators_count = net->nodes;
    cr_genesis_keep_standbys(genesis);
    return CR_EXIT_OK;
}

static int choose_rules(const struct cr_localnet *net, struct cr_genesis *genesis)
{
    genesis->timestamp_ms = cr_wall_ms();
    (void)snprintf(genesis->chain, sizeof genesis->chain, "localnet");
    CR_ASSERT(cr_genesis_profile("lan", &genesis->params));
    if (net->epoch_rounds > 0) genesis->params.epoch_rounds = net->epoch_rounds;
    genesis->protocol = net->protocol;
    cr_genesis_profile_settings("lan", genesis);
    const int code = cr_assignments_apply(net->settings, genesis);
    cr_genesis_protocol_settings(net->protocol_name, genesis);
    struct cr_config_failure failure;
    if (code != CR_EXIT_OK || cr_genesis_check_parameters(genesis, &failure) == CR_OK) return code;
    return cr_cli_fail(CR_EXIT_USAGE, "--set: %s", failure.text);
}

static int make_genesis(const struct cr_localnet *net, struct cr_genesis *genesis)
{
    char path[CR_PATH_BYTES_MAX];
    genesis->accounts_count = 1;
    genesis->accounts[0].balance = CR_LOCALNET_BALANCE;
    int code = cr_cli_make_key(net->home, "client.key", CR_ALG_MLDSA44, &genesis->accounts[0].key);
    if (code == CR_EXIT_OK) code = make_nodes(net, genesis);
    if (code == CR_EXIT_OK && net->tls_port > 0) code = cr_localnet_make_access(net);
    if (code != CR_EXIT_OK) return code;
    genesis->operator_account = cr_public_key_account(&genesis->accounts[0].key);
    cr_cli_warn_of_large_genesis(genesis);
    cr_cli_warn_of_idle_delay(genesis->params.idle_delay_us);

    struct cr_config_failure failure;
    if (!cr_path_join(path, net->home, "genesis.json")) return CR_EXIT_USAGE;
    const enum cr_err err = cr_genesis_save(genesis, path, &failure);
    return err == CR_OK ? CR_EXIT_OK : cr_cli_fail(cr_cli_exit_of(err), "%s", failure.text);
}

/* Written first: it marks the folder as that of a local network. */
static int make_list(const struct cr_localnet *net)
{
    char path[CR_PATH_BYTES_MAX], text[128];
    if (!cr_localnet_home_fits(net) || !cr_path_join(path, net->home, "localnet.json")) {
        return cr_cli_fail(CR_EXIT_USAGE, "--home: the path is too long");
    }
    (void)snprintf(
        text, sizeof text,
        "{\"nodes\":%u,\"api_port\":%u,\"p2p_port\":%u,\"standbys\":%u,\"tls_port\":%u}\n",
        net->nodes, net->api_port, net->p2p_port, net->standbys, net->tls_port);
    const enum cr_err err = cr_cli_write_new(path, text);
    if (err == CR_OK || err == CR_ERR_EXISTS) return CR_EXIT_OK;
    return cr_cli_fail(cr_cli_exit_of(err), "cannot write %s: %s", path, cr_cli_reason(err));
}

int cr_localnet_make(const struct cr_localnet *net)
{
    struct cr_genesis *genesis = calloc(1, sizeof *genesis);
    if (genesis == NULL) return cr_cli_fail(CR_EXIT_FAILED, "out of memory");
    int code = choose_rules(net, genesis);
    if (code == CR_EXIT_OK) code = make_list(net);
    if (code == CR_EXIT_OK) code = make_genesis(net, genesis);
    free(genesis);
    return code;
}

/* ---- a network that exists ---- */

static int refuse_option(const struct cr_localnet *net, const char *option, const char *name)
{
    char command[CR_LOCALNET_COMMAND_BYTES];
    return cr_cli_fail(
        CR_EXIT_CONFLICT,
        "%s holds a network that was made with another %s%s; leave that out, choose another "
        "--home, or stop that network and remove its folder: %s",
        net->home, option, name, cr_localnet_command(net, "down", command));
}

/* Sets the value as for a new network, so that older names of periods are converted as well. */
static int check_setting(const struct cr_localnet *net, const struct cr_genesis *made,
                         const char *name, uint64_t value)
{
    static struct cr_genesis wanted;
    struct cr_config_failure failure;
    const bool has_settings = cr_protocol_has(made->protocol, CR_FEATURE_GOVERNANCE);
    wanted.protocol = has_settings ? made->protocol : CR_PROTOCOL_2;
    wanted.params = made->params;
    wanted.settings_count = 0;
    if (cr_genesis_set(&wanted, name, value, &failure) != CR_OK)
        return cr_cli_fail(CR_EXIT_USAGE, "--set: %s", failure.text);
    bool same = memcmp(&wanted.params, &made->params, sizeof made->params) == 0;
    if (wanted.settings_count > 0) {
        const struct cr_setting *setting = cr_setting_named(name);
        const struct cr_settings before = cr_settings_of_genesis(made);
        const struct cr_settings after = cr_settings_of_genesis(&wanted);
        same = has_settings && cr_setting_get(&before, setting) == cr_setting_get(&after, setting);
    }
    return same ? CR_EXIT_OK : refuse_option(net, "--set ", name);
}

static int compare_rules(const struct cr_localnet *net, json_t *values,
                         const struct cr_genesis *made)
{
    const char *name;
    json_t *value;
    /* `--protocol draft` means 2, and has also made the networks of the draft. */
    const uint32_t chosen = cr_protocol_is_draft(made->protocol) ? CR_PROTOCOL_2 : made->protocol;
    if (net->protocol_name != NULL && net->protocol != chosen)
        return refuse_option(net, "--protocol", "");
    if (net->epoch_rounds != 0 && net->epoch_rounds != made->params.epoch_rounds &&
        json_object_get(values, "epoch_rounds") == NULL)
        return refuse_option(net, "--epoch-rounds", "");
    json_object_foreach(values, name, value)
    {
        const int code = check_setting(net, made, name, (uint64_t)json_integer_value(value));
        if (code != CR_EXIT_OK) return code;
    }
    return CR_EXIT_OK;
}

int cr_localnet_check_rules(const struct cr_localnet *net, const char *path)
{
    static struct cr_genesis made;
    struct cr_config_failure failure;
    if (net->protocol_name == NULL && net->epoch_rounds == 0 && net->settings->count == 0)
        return CR_EXIT_OK;
    const enum cr_err err = cr_genesis_load(path, &made, &failure);
    if (err != CR_OK) return cr_cli_fail(cr_cli_exit_of(err), "%s", failure.text);
    json_t *values = cr_assignments_read(net->settings);
    const int code = values != NULL ? compare_rules(net, values, &made) : CR_EXIT_USAGE;
    json_decref(values);
    return code;
}
