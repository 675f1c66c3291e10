/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/setup/founding.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/context/network_file.h"
#include "client/context/files.h"
#include "config/genesis/genesis_file.h"
#include "config/quantity.h"
#include "ledger/governance/settings.h"
#include "receipt/endorsed.h"
#include "repair/job.h"
#include "json/members.h"

/* ---- the files ---- */

static int save_genesis(struct cr_genesis *genesis, const char *path)
{
    struct cr_config_failure failure;
    const enum cr_err err = cr_genesis_save(genesis, path, &failure);
    return err == CR_OK ? CR_EXIT_OK : cr_cli_fail(cr_cli_exit_of(err), "%s", failure.text);
}

/* Whether an earlier run has written this genesis, which then differs only in its time. */
static bool is_saved(struct cr_genesis *genesis, const char *path)
{
    static struct cr_genesis earlier;
    struct cr_config_failure failure;
    if (access(path, F_OK) != 0 || cr_genesis_load(path, &earlier, &failure) != CR_OK) return false;
    genesis->timestamp_ms = earlier.timestamp_ms;
    return cr_genesis_identify(genesis, &failure) == CR_OK &&
           cr_hash_equal(&genesis->id, &earlier.id);
}

static int list_nodes(const json_t *founders, json_t *nodes)
{
    char why[CR_JSON_WHY_BYTES];
    const struct cr_user_context context = {.network = json_pack("{s:O}", "nodes", nodes)};
    int code = CR_EXIT_OK;
    for (size_t i = 0; i < json_array_size(founders) && code == CR_EXIT_OK; i++) {
        const json_t *node = cr_network_file_set_node(nodes, json_array_get(founders, i));
        if (node == NULL || cr_context_check_urls(&context, why)) continue;
        code = cr_cli_fail(
            CR_EXIT_USAGE,
            "the validator.json of %s does not fit a network file: %s; ask its operator to repeat "
            "'creto init --url'",
            json_string_value(json_object_get(node, "name")), why);
    }
    json_decref(context.network);
    return code;
}

static int save_network_file(const char *path, const struct cr_user_context *context)
{
    struct cr_user_context earlier = {0};
    char why[CR_WHY_BYTES];
    const bool is_there = cr_context_open(path, &earlier, why) == CR_OK &&
                          cr_hash_equal(&earlier.fingerprint, &context->fingerprint);
    cr_context_free(&earlier);
    return is_there ? CR_EXIT_OK : cr_cli_save_json(path, context->network, cr_cli_write_new);
}

static int save_both(struct cr_genesis *genesis, const char *path, json_t *nodes, json_t *result)
{
    const char *slash = strrchr(path, '/');
    const struct cr_repair_path beside =
        cr_repair_path("%.*snetwork.json", slash != NULL ? (int)(slash + 1 - path) : 0, path);
    struct cr_user_context context = {0};
    char why[CR_JSON_WHY_BYTES];
    json_t *file = NULL;
    int code = CR_EXIT_OK;
    if (strcmp(path, beside.text) == 0) {
        return cr_cli_fail(CR_EXIT_USAGE,
                           "name the genesis, such as genesis.json; %s is written "
                           "beside it",
                           path);
    }
    if (!is_saved(genesis, path)) {
        code = cr_cli_check_free(beside.text, "");
        if (code == CR_EXIT_OK) code = save_genesis(genesis, path);
    }
    if (code == CR_EXIT_OK) code = cr_network_file_begin(path, genesis, &file);
    json_object_set(file, "nodes", nodes);
    json_object_set_new(json_object_get(file, "trust"), CR_ENDORSEMENTS, json_array());
    if (code == CR_EXIT_OK && !cr_context_read(json_incref(file), &context, why))
        code = cr_cli_fail(CR_EXIT_USAGE, "%s", why);
    if (code == CR_EXIT_OK) code = save_network_file(beside.text, &context);
    json_object_set_new(result, "network", json_string(beside.text));
    json_object_set_new(result, "fingerprint", cr_json_id(&context.fingerprint));
    cr_context_free(&context);
    json_decref(file);
    return code;
}

int cr_cli_save_founding(struct cr_genesis *genesis, const char *path, const json_t *founders,
                         json_t *result)
{
    json_t *nodes = json_array();
    int code = list_nodes(founders, nodes);
    const size_t count = json_array_size(nodes);
    if (code == CR_EXIT_OK)
        code = count > 0 ? save_both(genesis, path, nodes, result) : save_genesis(genesis, path);
    if (code == CR_EXIT_OK && count > 0 && count < json_array_size(founders)) {
        (void)cr_cli_fail(code, "warning: a validator.json has no URL, so the network file lacks "
                                "that node; 'creto init --url' adds one");
    }
    json_decref(nodes);
    return code;
}

/* ---- what the founders should know ---- */

static int descending(const void *a, const void *b)
{
    const uint64_t left = *(const uint64_t *)a, right = *(const uint64_t *)b;
    return (left < right) - (left > right);
}

/* In the worst case the largest validators fail. */
static void print_tolerance(const struct cr_genesis *genesis, FILE *out)
{
    uint64_t stakes[CR_VALIDATORS_MAX], total = 0, failed = 0;
    uint32_t count = 0, faults = 0;
    for (uint32_t seat = 0; seat < genesis->validators_count; seat++) {
        if (genesis->validators[seat].stake == 0) continue;
        stakes[count++] = genesis->validators[seat].stake;
        total += genesis->validators[seat].stake;
    }
    qsort(stakes, count, sizeof stakes[0], descending);
    while (faults < count && (failed += stakes[faults]) <= (total - 1) / 3)
        faults++;
    if (faults > 0) {
        fprintf(out, "faults  any %u of the %u validators may fail\n", faults, count);
    } else {
        fputs("faults  none: the chain stalls while one validator is down; four equal ones "
              "tolerate one fault\n",
              out);
    }
}

void cr_cli_print_founding(const struct cr_genesis *genesis, FILE *out)
{
    char text[CR_QUANTITY_BYTES];
    uint64_t supply = 0;
    print_tolerance(genesis, out);
    for (uint32_t i = 0; i < genesis->accounts_count; i++)
        supply += genesis->accounts[i].balance;
    fprintf(out,
            "money   %s in all accounts; apart from staking rewards, there will never be more\n",
            cr_amount_text(supply, (uint32_t)cr_settings_of_genesis(genesis).token_decimals, text));
}
