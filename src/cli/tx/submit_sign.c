/* SPDX-License-Identifier: Apache-2.0 */
#include <string.h>

#include "cli/contract/guard.h"
#include "cli/contract/lookup.h"
#include "cli/contract/runs.h"
#include "cli/seal/guarded.h"
#include "cli/signer.h"
#include "cli/tx/dry_run.h"
#include "cli/tx/submit.h"
#include "cli/tx/trial.h"
#include "cli/validator/binaries.h"
#include "cli/validator/member_count.h"
#include "client/sign.h"

static int sign(struct cr_submit *s, struct cr_tx_builder *builder)
{
    char why[CR_WHY_BYTES];
    size_t count;
    const enum cr_err err = cr_sign_built(s->key, s->public.alg, builder, &count, why);
    if (err != CR_OK) {
        const bool is_about_key =
            err == CR_ERR_CRYPTO || err == CR_ERR_UNAVAILABLE || err == CR_ERR_PERMISSION;
        return cr_cli_fail(is_about_key ? cr_cli_exit_of(err) : CR_EXIT_USAGE, "%s: %s", s->subject,
                           why);
    }
    CR_ASSERT(cr_tx_decode(s->bytes, count, &s->tx) == CR_OK); /* made by this command */
    return CR_EXIT_OK;
}

/* A module does not fit a proposal, so the member stores it first. */
static int amend(struct cr_submit *s, bool is_proposal, json_t *operations)
{
    struct cr_tx_draft draft = {.operations = operations,
                                .urls = &s->urls,
                                .nodes = &s->nodes,
                                .sender = &s->from,
                                .signer = &s->fields.account,
                                .genesis_id = &s->chain.genesis_id,
                                .trust_flag = s->receipt.trust_flag,
                                .until_us = cr_submit_deadline_us(s),
                                .is_local = cr_cli_is_local_chain(&s->nodes, &s->chain.genesis_id),
                                .is_exact = cr_submit_is_exact(s)};
    int code = s->own->amend(&draft);
    if (code == CR_EXIT_OK && draft.code != NULL && is_proposal && !s->is_dry) {
        code = cr_submit_send_aside(s, draft.code,
                                    "the module is not stored yet, and nothing was proposed");
    } else if (draft.code != NULL) {
        json_array_insert(operations, 0, draft.code);
    }
    json_decref(draft.code);
    return code;
}

static int guard(struct cr_submit *s, const struct cr_tx_builder *built, bool is_proposal)
{
    struct cr_tx tx;
    CR_ASSERT(cr_tx_decode_unsigned(built->bytes, built->bytes_count, &tx) == CR_OK);
    cr_cli_warn_of_more_members(&tx);
    cr_cli_warn_of_old_binaries(&s->urls, &tx);
    const int code = cr_cli_guard_tx(s->urls.client, &tx, is_proposal ? &s->fields.account : NULL);
    return code == CR_EXIT_OK ? cr_cli_guard_contracts(&s->urls, &tx) : code;
}

enum cr_found cr_submit_find_outcome(struct cr_submit *s, const struct cr_hash *id)
{
    char path[32 + 2 * CR_HASH_BYTES] = "/v1/transactions/";
    struct cr_read read;
    cr_hex_encode(id->bytes, CR_HASH_BYTES, path + strlen(path));
    const enum cr_found found = cr_read(s->urls.client, CR_GET(path), &read);
    const enum cr_delivery delivery = cr_delivery_judge(200, read.json);
    cr_read_free(&read);
    if (found != CR_FOUND) return found;
    if (delivery != CR_DELIVERY_FINAL && delivery != CR_DELIVERY_REJECTED) return CR_ABSENT;
    return read.warning[0] == 0 ? CR_FOUND : CR_FAILED;
}

int cr_submit_doubt_refusal(int code, enum cr_found found)
{
    if (code != CR_EXIT_FAILED || found == CR_ABSENT) return code;
    return cr_cli_fail(CR_EXIT_UNKNOWN, "the nodes do not say whether an earlier run of this "
                                        "command was executed; run the same command again");
}

/* A transaction that has executed costs nothing more, whatever the fees are now. */
static int limit_fee(struct cr_submit *s, const struct cr_tx_builder *builder)
{
    struct cr_tx_builder ended = *builder;
    struct cr_hash id;
    enum cr_found found = CR_ABSENT;
    if (s->fee_max != CR_NO_FEE_LIMIT && cr_submit_is_exact(s) && cr_tx_end(&ended, &id) == CR_OK)
        found = cr_submit_find_outcome(s, &id);
    if (found == CR_FOUND) return CR_EXIT_OK;
    return cr_submit_doubt_refusal(cr_dry_run_limit_fee(&s->urls, *builder, s->fee_max), found);
}

static int fail_to_build(const struct cr_submit *s, const struct cr_preparation *p)
{
    return cr_cli_fail(CR_EXIT_USAGE, "%s: %s", s->subject, p->why);
}

/* The member pays for the fuel of a proposal. Its module is stored by another transaction. */
static int try_proposing(struct cr_submit *s, const struct cr_group_path *path,
                         const struct cr_preparation *inner, struct cr_preparation *outer)
{
    json_t *operations = cr_fuel_add(&inner->file, inner->fuel);
    if (s->own->amend != NULL &&
        strcmp(cr_client_text(json_array_get(operations, 0), "op"), "code") == 0)
        json_array_remove(operations, 0);
    *outer = (struct cr_preparation){
        .policy = {.fee_max = s->fee_max, .skips_guard = true, .always_runs_dry = true},
        .file = {operations, inner->file.independent},
        .fields = inner->fields,
        .signer = inner->signer,
        .bytes = inner->bytes};
    int code = cr_prepare_build(outer) == CR_OK ? CR_EXIT_OK : fail_to_build(s, outer);
    if (code == CR_EXIT_OK) code = cr_proposing_wrap(path, &s->fields, &outer->builder);
    if (code == CR_EXIT_OK) code = cr_dry_run_ask(&s->urls, outer);
    if (code == CR_EXIT_OK) json_object_set(inner->answer, "proposing", outer->answer);
    json_decref(operations);
    return code;
}

static int show_dry_run(struct cr_submit *s, const struct cr_group_path *path,
                        const struct cr_preparation *p)
{
    struct cr_preparation outer = {0};
    const bool needs_fee = cr_cli_runs_code(p->file.operations) || s->fee_max != CR_NO_FEE_LIMIT;
    const bool proposes = path->count > 0 && needs_fee && p->verdict == CR_PREPARE_READY;
    int code = proposes ? try_proposing(s, path, p, &outer) : CR_EXIT_OK;
    if (code == CR_EXIT_OK) code = cr_dry_run_show(p->answer, s->json);
    if (code == CR_EXIT_OK) code = cr_dry_run_check_fee(proposes ? &outer : p);
    cr_preparation_free(&outer);
    return code;
}

static int run_dry(struct cr_submit *s, const struct cr_group_path *path, struct cr_preparation *p)
{
    int code = cr_dry_run_ask(&s->urls, p);
    if (code == CR_EXIT_OK)
        code = s->is_dry ? show_dry_run(s, path, p) : cr_dry_run_check(p->answer, path->count > 0);
    const struct cr_tx_outcome outcome = {
        .result = cr_tx_result_named(cr_client_text(p->answer, "result")), .sender = &s->from};
    if (code == CR_EXIT_FAILED && s->own->conclude != NULL) code = s->own->conclude(&outcome, code);
    if (code != CR_EXIT_OK) return code;
    return cr_prepare_build(p) == CR_OK ? CR_EXIT_OK : fail_to_build(s, p);
}

static int allow_missing_fuel(struct cr_submit *s)
{
    if (cr_submit_is_exact(s) && !s->is_dry) {
        return cr_cli_fail(CR_EXIT_USAGE,
                           "--id with --valid-until repeats a transaction only if its fuel is the "
                           "same: name the fuel, which --dry-run measures");
    }
    return s->own->amend == NULL ? cr_cli_need_contracts(&s->urls) : CR_EXIT_OK;
}

/* Builds the operations themselves, before any PROPOSE is put around them. guard() also checks the
 * proposing member, and upgrades. limit_fee() checks the transaction that is signed in the end. */
static int prepare(struct cr_submit *s, const struct cr_group_path *path, const json_t *operations,
                   struct cr_tx_builder *out)
{
    const struct cr_tx fields = cr_proposing_fields(path, 0, &s->fields);
    struct cr_preparation p = {.policy = {.fee_max = s->fee_max,
                                          .defers_fee_limit = !s->is_dry || path->count > 0,
                                          .skips_guard = true,
                                          .always_runs_dry = s->is_dry},
                               .file = {operations, s->sender.file.independent},
                               .fields = &fields,
                               .signer = &s->public,
                               .bytes = s->bytes};
    if (cr_prepare_build(&p) != CR_OK) return fail_to_build(s, &p);
    int code = guard(s, &p.builder, path->count > 0);
    if (code == CR_EXIT_OK && cr_fuel_is_missing(&p.file)) code = allow_missing_fuel(s);
    if (code == CR_EXIT_OK && cr_prepare_needs_dry_run(&p)) code = run_dry(s, path, &p);
    *out = p.builder;
    cr_preparation_free(&p);
    return code;
}

int cr_submit_sign(struct cr_submit *s)
{
    struct cr_tx_builder builder;
    struct cr_group_path path;
    s->fields.valid_until_commit =
        s->valid_until > 0 ? s->valid_until : s->chain.commit_index + s->ttl;
    s->fields.flags = s->sender.file.independent ? CR_TX_INDEPENDENT : 0;
    s->sender.signer = s->fields.account;
    int code = cr_proposing_find_path(&s->urls, &s->sender, &path);
    if (code == CR_EXIT_OK && s->own->withdraws != NULL && *s->own->withdraws) {
        const char *id = cr_client_text(s->sender.file.operations, "proposal");
        code = cr_group_path_check_withdrawal(&s->urls, &path, &s->sender.signer, id);
    }
    if (code != CR_EXIT_OK) return code;
    s->from = cr_proposing_fields(&path, 0, &s->fields).account;
    json_t *operations = json_deep_copy(s->sender.file.operations);
    if (!json_is_array(operations)) operations = json_pack("[o]", operations);
    if (s->own->amend != NULL) code = amend(s, path.count > 0, operations);
    if (code == CR_EXIT_OK) code = prepare(s, &path, operations, &builder);
    json_decref(operations);
    if (code != CR_EXIT_OK || s->is_dry) return code;
    if (path.count > 0 && s->own->check_proposal != NULL) code = s->own->check_proposal(&s->from);
    if (code == CR_EXIT_OK) code = cr_cli_try_out(&s->urls, &builder, path.count > 0);
    if (code == CR_EXIT_OK) code = cr_proposing_wrap(&path, &s->fields, &builder);
    if (code == CR_EXIT_OK) code = limit_fee(s, &builder);
    return code == CR_EXIT_OK ? sign(s, &builder) : code;
}
