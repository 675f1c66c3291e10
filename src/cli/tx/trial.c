/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/tx/trial.h"

#include <string.h>

#include "cli/tx/dry_run.h"
#include "cli/tx/tx_report.h"
#include "ledger/context.h"
#include "wire/op_form.h"
#include "json/members.h"
#include "json/op.h"

/* Whether nothing that happens while the members decide can make it succeed. */
static bool is_lasting(enum cr_result result, const struct cr_tx *tx)
{
    switch (result) {
    case CR_RESULT_ALREADY_REGISTERED:
    case CR_RESULT_KEY_MISMATCH:
    case CR_RESULT_NEEDS_PROTOCOL:
    case CR_RESULT_BAD_SETTING:
    case CR_RESULT_BAD_GROUP:
    case CR_RESULT_BAD_PROPOSAL:
    case CR_RESULT_KNOWN_KEY:
    case CR_RESULT_BAD_PROOF:
    case CR_RESULT_BAD_PREFIX:
    case CR_RESULT_ECONOMY_ON:
    case CR_RESULT_ZERO_AMOUNT: return true;
    case CR_RESULT_TOO_MANY: return tx->ops_count > CR_RULE_OPS_MAX;
    default: return false;
    }
}

/* A command that is repeated with its --id may meet the effects of its own proposal. */
static int refuse_if_new(struct cr_urls *urls, const struct cr_tx *tx, const char *label)
{
    char path[32 + 2 * CR_HASH_BYTES] = "/v1/proposals/";
    json_t *proposal = NULL;
    cr_hex_encode(tx->id.bytes, CR_HASH_BYTES, path + strlen(path));
    const int code = cr_cli_look_up(urls, path, &proposal);
    const bool exists = proposal != NULL;
    json_decref(proposal);
    if (code != CR_EXIT_OK || exists) return code;
    cr_tx_explain(label);
    return cr_cli_fail(CR_EXIT_FAILED,
                       "this proposal could never be executed (%s); nothing was signed", label);
}

/* A node of an older version has no trials; then the ledger has the last word. */
static int try_proposal(struct cr_urls *urls, const struct cr_tx_builder *builder,
                        const struct cr_tx *tx)
{
    const struct cr_http_request request = {.method = "POST",
                                            .path = "/v1/trials",
                                            .content_type = "application/octet-stream",
                                            .body = builder->bytes,
                                            .body_bytes = builder->bytes_count};
    struct cr_read read;
    const enum cr_found found = cr_cli_read(urls, &(struct cr_question){.request = request}, &read);
    /* Neither strangers' dry runs nor a node that makes none may block a vote. */
    const bool is_crowded =
        read.status == 429 || strcmp(cr_client_result(read.problem), "no-dry-run") == 0;
    const bool is_declined = found == CR_ABSENT || read.err == CR_ERR_CONFIG || is_crowded;
    if (is_crowded) cr_network_warn("no node says whether this proposal can be executed");
    if (found != CR_FOUND && !is_declined) return cr_cli_read_failure(&read);
    const bool fails_whole = strcmp(cr_client_text(read.json, "result"), "ok") != 0;
    const enum cr_result result =
        is_declined ? CR_RESULT_OK : cr_tx_result_named(cr_dry_run_failure(read.json));
    cr_read_free(&read);
    if (result == CR_RESULT_OK) return CR_EXIT_OK;
    if (fails_whole && is_lasting(result, tx))
        return refuse_if_new(urls, tx, cr_result_label(result));
    fprintf(stderr, "creto: warning: executed now, this proposal would fail (%s): %s\n",
            cr_result_label(result), cr_result_text(result));
    return CR_EXIT_OK;
}

/* Two equal proposals split the votes, and each can be executed. */
static void warn_of_twin(const struct cr_tx *tx)
{
    json_t *answer =
        cr_network_detail("/v1/proposals?state=open", "whether an equal proposal is open");
    json_t *own = cr_json_operations_opened(tx);
    json_t *group = cr_json_id(&tx->account);
    const json_t *list = json_object_get(answer, "proposals");
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *open = json_array_get(list, i);
        if (!json_equal(json_object_get(open, "group"), group) ||
            !json_equal(json_object_get(open, "operations"), own) ||
            strcmp(cr_client_text(open, "state"), "open") != 0)
            continue;
        (void)cr_cli_fail(
            CR_EXIT_OK,
            "warning: an equal proposal is open: %s. To vote for that proposal, approve it, and "
            "withdraw yours: %s proposal approve --withdraw ID",
            cr_client_text(open, "id"), cr_shell_program());
        break;
    }
    json_decref(group);
    json_decref(own);
    json_decref(answer);
}

static int check_protocol(struct cr_urls *urls, const struct cr_tx *tx)
{
    const char *label = cr_result_label(CR_RESULT_NEEDS_PROTOCOL);
    uint32_t protocol;
    const int code = cr_cli_running_protocol(urls, &protocol);
    if (code != CR_EXIT_OK || cr_tx_fits_protocol(tx, protocol)) return code;
    cr_tx_explain(label);
    return cr_cli_fail(CR_EXIT_FAILED, "the chain has protocol %u (%s); nothing was signed",
                       protocol, label);
}

int cr_cli_try_out(struct cr_urls *urls, struct cr_tx_builder *builder, bool is_proposal)
{
    struct cr_hash id;
    struct cr_tx tx;
    if (cr_tx_end(builder, &id) != CR_OK ||
        cr_tx_decode_unsigned(builder->bytes, builder->bytes_count, &tx) != CR_OK)
        return CR_EXIT_OK; /* signing says what is wrong */
    const int code = tx.is_beyond_draft ? check_protocol(urls, &tx) : CR_EXIT_OK;
    if (code == CR_EXIT_OK && is_proposal) warn_of_twin(&tx);
    const bool tries = is_proposal && builder->bytes_count <= CR_PROPOSAL_BYTES_MAX;
    return code == CR_EXIT_OK && tries ? try_proposal(urls, builder, &tx) : code;
}
