/* SPDX-License-Identifier: Apache-2.0 */
/* creto recover: makes, shows, signs and applies a recovery manifest (docs/spec/recovery.md). */
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>

#include "cli/passphrase.h"
#include "cli/repair/job.h"
#include "config/config_text.h"
#include "ledger/epochs/validators.h"
#include "os/clock.h"
#include "os/report.h"
#include "repair/abandon.h"
#include "repair/authorship.h"
#include "repair/plan.h"
#include "repair/state_overlay.h"
#include "store/keys/key_folder.h"
#include "wire/features.h"

enum {
    HOUR_MS = 60 * 60 * 1000,
    NUMBERS_AHEAD_MAX = 16, /* a signature uses up all numbers up to its own */
};

struct recovery {
    const char *home, *path, *proof_path, *trusted;
    uint64_t number;
    bool as_json;
    struct cr_config config;
    struct cr_repair_job *job;
    struct cr_stopped_node node;
    json_t *json; /* of the manifest */
    struct cr_recovery_manifest manifest;
    struct cr_epoch_table table;
    struct cr_losses losses;
    struct cr_reached aside;  /* a further loss; commit 0: none */
    bool continues;           /* the head of this node is the commit that counts */
    bool is_applied;          /* it is the recovery commit */
    bool has_unknown_members; /* so its signatures prove nothing */
    uint64_t repair_number;   /* that has set its data aside; 0: none */
    const char *next;         /* what the operator does now */
};

static int refuse_state(void)
{
    return cr_cli_fail(CR_EXIT_IO, "the state cannot be read; run this again, which rebuilds it");
}

static int save(const json_t *json, const char *path,
                enum cr_err (*put)(const char *, const char *))
{
    char *text = json_dumps(json, JSON_COMPACT);
    const enum cr_err err = text ? put(path, text) : CR_ERR_FULL;
    free(text);
    if (err == CR_OK) return CR_EXIT_OK;
    return cr_cli_fail(cr_cli_exit_of(err), "cannot write %s: %s", path, cr_cli_reason(err));
}

/* ---- checks ---- */

static uint64_t own_era(const struct recovery *r)
{
    return cr_max(r->node.head.epoch.number, r->node.signed_epoch) / CR_ERA_EPOCHS;
}

/* Compares the manifest with the newest table of this node. The keys of culprits count, too: they
 * verify the evidence. */
static bool knows_members(struct recovery *r)
{
    const struct cr_stopped_node *node = &r->node;
    const struct cr_epoch_chain *chain = &r->manifest.chain;
    struct cr_genesis_validator *known = r->table.validators;
    uint32_t count = node->genesis->validators_count;
    memcpy(known, node->genesis->validators, count * sizeof *known);
    if (node->head.index > 0) {
        count = cr_validators_list(node->genesis, cr_state_reader_state(node->reader),
                                   node->head.epoch.number, known);
    }
    if (count != chain->committee.validators_count) return false;
    for (uint32_t seat = 0; seat < count; seat++)
        if (cr_authors_has(&r->manifest.commit.excluded, seat)) known[seat].stake = 0;
    const struct cr_hash none = {{0}};
    const struct cr_hash ours = cr_validators_hash(CR_PROTOCOL_1, &none, known, count);
    const struct cr_hash theirs =
        cr_validators_hash(CR_PROTOCOL_1, &none, chain->validators, count);
    return cr_hash_equal(&ours, &theirs);
}

static int check_trust(const struct recovery *r)
{
    const struct cr_epoch_chain *chain = &r->manifest.chain;
    struct cr_trusted_epoch trusted;
    if (!r->trusted) {
        if (!r->has_unknown_members) return CR_EXIT_OK;
        return cr_cli_fail(
            CR_EXIT_VERIFICATION,
            "%s lists validators, keys or stakes that this node does not know, so anybody may have "
            "made it; ask operators whom you trust for the first line of 'creto recover show', and "
            "give it as --trusted NUMBER:ORIGIN",
            r->path);
    }
    if (!cr_config_parse_epoch(r->trusted, &trusted))
        return cr_cli_fail(CR_EXIT_USAGE, "--trusted: not the NUMBER:ORIGIN of a recovery");
    if (trusted.number == chain->epoch && cr_hash_equal(&trusted.origin, &chain->committee.origin))
        return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_VERIFICATION, "%s is not the recovery of --trusted", r->path);
}

static int check_number(const struct recovery *r)
{
    const uint64_t number = r->manifest.chain.epoch / CR_ERA_EPOCHS;
    if (r->number ? number == r->number : number <= own_era(r) + NUMBERS_AHEAD_MAX)
        return CR_EXIT_OK;
    return cr_cli_fail(
        CR_EXIT_CONFLICT,
        "%s has the number %" PRIu64 ", not %" PRIu64
        ", and this key could never sign a lower one; only if the operators have agreed on this "
        "number, give it as --number",
        r->path, number, r->number ? r->number : own_era(r) + 1);
}

static void write_origin(const struct recovery *r, char out[2 * CR_HASH_BYTES + 1])
{
    cr_hex_encode(r->manifest.chain.committee.origin.bytes, CR_HASH_BYTES, out);
}

/* All other nodes take their state from the one that has made the manifest. */
static int check_author(const struct recovery *r)
{
    if (r->continues || r->is_applied) return CR_EXIT_OK;
    if (!cr_authorship_has(r->job, &r->manifest.chain.committee.origin))
        return cr_cli_job_result(r->job);
    return cr_cli_fail(
        CR_EXIT_CONFLICT,
        "this node has made %s, but is no longer at its commit, so perhaps no node has that state: "
        "keep it stopped, and make a new manifest; if validators have signed the old manifest, "
        "give the new one a higher --number",
        r->path);
}

static int note_author(const struct recovery *r)
{
    cr_authorship_add(r->job, &r->manifest.chain.committee.origin);
    return cr_cli_job_result(r->job);
}

/* A chain of protocol 1 cannot bring back a time that was set far ahead. */
static uint64_t choose_time(const struct cr_ledger_head *head)
{
    const bool is_stuck =
        cr_hash_is_zero(&head->results) && head->timestamp_ms > cr_wall_ms() + HOUR_MS;
    return is_stuck ? cr_wall_ms() : head->timestamp_ms;
}

static int recompute(struct recovery *r)
{
    const struct cr_commit *commit = &r->manifest.commit;
    const struct cr_ledger_head *head = &r->node.head;
    const int code = cr_stopped_node_try(&r->node, commit, &r->table);
    if (code != CR_EXIT_OK) return code;
    const struct cr_hash origin = cr_epoch_origin(&r->node.genesis->id, &r->table.epoch);
    const bool time_fits =
        commit->timestamp_ms == head->timestamp_ms ||
        (commit->timestamp_ms < head->timestamp_ms && cr_hash_is_zero(&head->results));
    if (time_fits && cr_hash_equal(&origin, &r->manifest.chain.committee.origin)) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_VERIFICATION,
                       "%s: its time, state or validators do not follow from its commit; "
                       "make it again on another node",
                       r->path);
}

static int examine(struct recovery *r)
{
    struct cr_recovery_manifest *m = &r->manifest;
    const struct cr_ledger_head *head = &r->node.head;
    struct cr_state_reader *reader = r->node.reader;
    if (!cr_recovery_manifest_read(r->node.genesis, r->json, m))
        return cr_cli_fail(CR_EXIT_VERIFICATION, "%s: %s", r->path, m->why);
    const struct cr_hash origin = cr_epoch_origin(&r->node.genesis->id, &head->epoch);
    r->is_applied =
        head->index == m->commit.index && cr_hash_equal(&origin, &m->chain.committee.origin);
    if (r->node.has_lost_records)
        r->node.logged_commit = cr_reach_find(r->job, &r->node.genesis->id, 0).log.commit;
    r->aside = cr_losses_find_aside(r->job, &r->node, &m->commit);
    if (r->is_applied || !cr_repair_ok(r->job)) return cr_cli_job_result(r->job);
    const uint64_t era = own_era(r);
    if (head->epoch.number >= m->chain.epoch || era > m->chain.epoch / CR_ERA_EPOCHS) {
        return cr_cli_fail(CR_EXIT_CONFLICT,
                           "%s is out of date: this node has taken part in recovery %" PRIu64
                           "; a new manifest needs a higher --number",
                           r->path, era);
    }
    if (reader && cr_state_reader_begin(reader) != CR_OK) return refuse_state();
    const bool proven =
        cr_recovery_manifest_check_guilt(m, r->json, reader ? cr_state_reader_state(reader) : NULL);
    r->losses = cr_losses_find(&r->node, &m->commit, r->json);
    r->continues = head->index > 0 && head->index + 1 == m->commit.index &&
                   cr_hash_equal(&head->commit_digest, &m->commit.previous);
    r->has_unknown_members = !r->continues && !knows_members(r);
    if (reader && cr_state_reader_end(reader) != CR_OK) return refuse_state();
    if (!proven) return cr_cli_fail(CR_EXIT_VERIFICATION, "%s: %s", r->path, m->why);
    return r->continues ? recompute(r) : CR_EXIT_OK;
}

/* ---- output ---- */

static void print_aside(const struct cr_reached *aside)
{
    if (aside->commit == 0) return;
    printf("loses       commits up to %" PRIu64 " that ", aside->commit);
    if (aside->repair == 0) {
        puts(
            "the former state in state/aside has\n"
            "            to keep them, run 'creto repair --former-state', and make a new manifest");
        return;
    }
    printf("repair %" PRIu64 " has set aside\n"
           "            to keep them, run 'creto repair --undo %" PRIu64
           "', and make a new manifest\n",
           aside->repair, aside->repair);
}

static void print_losses(const struct recovery *r)
{
    const struct cr_losses *losses = &r->losses;
    const char *source = losses->is_claimed ? ", the author claims" : "";
    char time[CR_UTC_TIME_BYTES];
    if (losses->commits == 0 && r->aside.commit == 0) {
        printf("loses       nothing that this node has%s\n", source);
    } else if (losses->commits > 0) {
        printf("%-11s %s%" PRIu64 " transaction%s of this node, from commit %" PRIu64
               " to commit %" PRIu64 " of %s%s\n",
               losses->is_exact ? "loses" : "may lose", losses->is_partial ? "at least " : "",
               losses->transactions, losses->transactions == 1 ? "" : "s", losses->common + 1,
               losses->common + losses->commits, cr_utc_time(losses->last_ms, time), source);
    }
    if (losses->commits > 0 && !losses->is_exact) {
        puts("            not all of these commits can be compared; without a "
             "fork, those up to the kept one stay");
    }
    print_aside(&r->aside);
    if (r->node.is_ahead_of_log || r->node.has_lost_records)
        puts("warning     this node's log has lost records; see docs/reference/repair.md");
    if (losses->is_log_short)
        puts("warning     this node's log ends before its history; see docs/reference/repair.md");
    if (losses->older_until > 0) {
        printf("warning     the author does not have this node's history up to commit %" PRIu64
               "; see docs/reference/repair.md\n",
               losses->older_until);
    }
}

static void print_members(const struct recovery *r)
{
    const struct cr_epoch_chain *chain = &r->manifest.chain;
    const json_t *guilty = json_object_get(r->json, "guilty");
    const char *vote = r->has_unknown_members ? ", is said to have signed" : ", has signed";
    if (r->has_unknown_members)
        puts("warning     these are not the members, keys and stakes that this node knows");
    for (uint32_t seat = 0; seat < chain->committee.validators_count; seat++) {
        const char *name = chain->validators[seat].name;
        for (size_t i = 0; i < json_array_size(guilty); i++) {
            const json_t *entry = json_array_get(guilty, i);
            if (json_integer_value(json_object_get(entry, "author")) != seat) continue;
            printf("excludes    %s, which has signed twice in epoch %lld\n", name,
                   json_integer_value(json_object_get(entry, "epoch")));
        }
        if (chain->committee.stake[seat] == 0) continue;
        printf("member      %s, stake %" PRIu64 "%s\n", name, chain->committee.stake[seat],
               cr_authors_has(&r->manifest.signers, seat) ? vote : "");
    }
}

static void print_report(const struct recovery *r)
{
    const struct cr_recovery_manifest *m = &r->manifest;
    const struct cr_committee *committee = &m->chain.committee;
    const uint64_t stake = cr_committee_stake_of(committee, &m->signers);
    const bool is_checked = r->continues || r->is_applied;
    char origin[2 * CR_HASH_BYTES + 1], time[CR_UTC_TIME_BYTES];
    write_origin(r, origin);
    if (r->as_json) {
        cr_cli_print_json(json_pack(
            "{s:I,s:s,s:I,s:b,s:I,s:I,s:I,s:b,s:I,s:I,s:b,s:b,s:I,s:I,s:I}", "epoch",
            (json_int_t)m->chain.epoch, "origin", origin, "kept_commit",
            (json_int_t)m->commit.index - 1, "state_checked", is_checked, "common_commit",
            (json_int_t)r->losses.common, "lost_commits", (json_int_t)r->losses.commits,
            "lost_transactions", (json_int_t)r->losses.transactions, "losses_exact",
            (r->losses.is_exact || r->is_applied) && r->aside.commit == 0, "signed_stake",
            (json_int_t)stake, "quorum", (json_int_t)committee->quorum, "members_known",
            !r->has_unknown_members, "losses_claimed", r->losses.is_claimed, "older_history_until",
            (json_int_t)r->losses.older_until, "lost_aside_until", (json_int_t)r->aside.commit,
            "lost_aside_repair", (json_int_t)r->aside.repair));
        return;
    }
    printf("recovery    %" PRIu64 ":%s\n", m->chain.epoch, origin);
    if (!r->next) {
        printf("keeps       all up to commit %" PRIu64 " of %s, and nothing later\n",
               m->commit.index - 1, cr_utc_time(m->commit.timestamp_ms, time));
        print_losses(r);
        printf("state       %s\n", is_checked ? "checked: this node is at that commit"
                                              : "not checked: this node is not at that commit");
        print_members(r);
    } else {
        print_aside(&r->aside);
    }
    printf("signed      stake %" PRIu64 ", and %" PRIu64 " is needed\n", stake, committee->quorum);
    if (r->repair_number > 0)
        printf("set aside   log and state of this node, as repair %" PRIu64 "\n", r->repair_number);
    if (r->next) printf("next        %s\n", r->next);
}

/* ---- the commands ---- */

static int make_manifest(struct recovery *r, const json_t *proof)
{
    const struct cr_ledger_head *head = &r->node.head;
    const uint64_t least = own_era(r) + 1;
    struct cr_commit commit = {.index = head->index + 1,
                               .previous = head->commit_digest,
                               .epoch = cr_max(r->number, least) * CR_ERA_EPOCHS - 1,
                               .row = CR_ROW_CLASSIC,
                               .closing = true,
                               .recovery = true,
                               .timestamp_ms = choose_time(head)};
    if (head->index == 0) {
        return cr_cli_fail(CR_EXIT_NOT_FOUND, "this node has no commit: restore a backup first, or "
                                              "undo the repair that has set its data aside");
    }
    if (least > CR_ERAS_MAX) return cr_cli_fail(CR_EXIT_CONFLICT, "no higher number is left");
    if (!cr_recovery_manifest_excluded(proof, &commit.excluded))
        return cr_cli_fail(CR_EXIT_VERIFICATION, "--proof: not a file of 'creto forensics --out'");
    const int code = cr_stopped_node_try(&r->node, &commit, &r->table);
    if (code != CR_EXIT_OK) return code;
    if (cr_state_reader_begin(r->node.reader) != CR_OK) return refuse_state();
    r->json = cr_recovery_manifest_write(&r->node.genesis->id, &commit, &r->table);
    json_object_set(r->json, "guilty", json_object_get(proof, "guilty"));
    cr_losses_describe_history(&r->node, r->json);
    return cr_state_reader_end(r->node.reader) == CR_OK ? examine(r) : refuse_state();
}

static int plan(struct recovery *r)
{
    int code = CR_EXIT_FAILED;
    json_t *proof =
        r->proof_path ? cr_cli_load_long_json(r->proof_path, &code) : json_pack("{s:[]}", "guilty");
    if (!proof) return code;
    code = make_manifest(r, proof);
    json_decref(proof);
    if (code == CR_EXIT_OK) code = save(r->json, r->path, cr_cli_write_new);
    return code == CR_EXIT_OK ? note_author(r) : code;
}

static int show(struct recovery *r)
{
    int code;
    r->json = cr_cli_load_long_json(r->path, &code);
    return r->json ? examine(r) : code;
}

static bool has_seat(const struct recovery *r, const struct cr_public_key *key)
{
    const struct cr_epoch_chain *chain = &r->manifest.chain;
    for (uint32_t seat = 0; seat < chain->committee.validators_count; seat++)
        if (cr_public_key_equal(&chain->validators[seat].consensus_key, key)) return true;
    return false;
}

static bool has_missed_rotation(const struct recovery *r)
{
    const struct cr_repair_path path = cr_repair_in_keys(r->job, "next/consensus.key");
    struct cr_public_key key;
    return cr_repair_has(r->job, path.text) &&
           cr_cli_node_public_key(path.text, &key) == CR_EXIT_OK && has_seat(r, &key);
}

/* The keys may have been replaced after the commit that counts. `step` follows their restore. */
static struct cr_repair_path explain_unknown_key(const struct recovery *r, const char *step)
{
    const struct cr_epoch_chain *chain = &r->manifest.chain;
    const struct cr_key_folder keys = {&cr_files_system, r->config.keys};
    char path[CR_KEY_PATH_BYTES];
    if (has_seat(r, r->node.key)) {
        return cr_repair_path(
            "this node is no member in %s: it has no votes there, so it does not sign; apply the "
            "file when the validators have signed it",
            r->path);
    }
    if (has_missed_rotation(r)) {
        return cr_repair_path("no member in %s has this node's key, but one has its next key: run "
                              "'creto key restore --replace' with %s/next, and %s",
                              r->path, r->config.keys, step);
    }
    for (uint32_t seat = 0; seat < chain->committee.validators_count; seat++) {
        const struct cr_hash account =
            cr_public_key_account(&chain->validators[seat].consensus_key);
        if (!cr_key_folder_find_old(&keys, &account, path)) continue;
        *strrchr(path, '/') = 0;
        return cr_repair_path("no member in %s has this node's key, but one has a former key: run "
                              "'creto key restore --replace' with %s or its backup, and %s; "
                              "see docs/guides/recovery.md",
                              r->path, path, step);
    }
    return cr_repair_path("no member in %s has this node's key; if the keys were replaced after"
                          " its commit, see docs/guides/recovery.md",
                          r->path);
}

static int add_vote(struct recovery *r)
{
    struct cr_recovery_manifest *m = &r->manifest;
    const struct cr_authors *members = &m->chain.committee.members;
    uint8_t signature[CR_SIG_BYTES_MAX];
    uint32_t seat = cr_authors_next(members, 0), before = 0;
    for (; seat < CR_VALIDATORS_MAX &&
           !cr_public_key_equal(&m->chain.validators[seat].consensus_key, r->node.key);
         seat = cr_authors_next(members, seat + 1))
        before += cr_authors_has(&m->signers, seat);
    if (seat == CR_VALIDATORS_MAX)
        return cr_cli_fail(CR_EXIT_AUTH, "%s", explain_unknown_key(r, "sign again").text);
    /* The epoch of such a manifest may have begun, so a lost guard has to stay lost. */
    if (cr_recovery_manifest_has_quorum(m) || cr_authors_has(&m->signers, seat)) return CR_EXIT_OK;
    const int code = cr_stopped_node_sign(&r->node, m, signature);
    if (code != CR_EXIT_OK) return code;
    json_t *vote = json_pack("{s:i,s:o}", "seat", (int)seat, "signature",
                             cr_json_hex(signature, CR_MLDSA65_SIG_BYTES));
    if (json_array_insert_new(json_object_get(r->json, "votes"), before, vote) != 0)
        return cr_cli_fail(CR_EXIT_FAILED, "out of memory");
    cr_authors_add(&m->signers, seat);
    return save(r->json, r->path, cr_cli_replace_file);
}

static int sign(struct recovery *r)
{
    int code = show(r);
    if (code == CR_EXIT_OK) code = check_trust(r);
    if (code == CR_EXIT_OK) code = check_author(r);
    if (code == CR_EXIT_OK) code = check_number(r);
    if (code == CR_EXIT_OK) code = add_vote(r);
    if (code != CR_EXIT_OK) return code;
    r->next = cr_recovery_manifest_has_quorum(&r->manifest)
                  ? "every node runs 'creto recover apply' with this file"
                  : "pass this file to the next member";
    return CR_EXIT_OK;
}

/* A node without data knows only the peers of the genesis. */
static int install_peers(struct recovery *r)
{
    char path[CR_PATH_BYTES_MAX];
    if (!cr_path_join(path, r->config.home, "epochs.json"))
        return cr_cli_fail(CR_EXIT_USAGE, "--home: the path is too long");
    json_object_del(r->json, "commits");
    json_object_del(r->json, "guilty");
    return save(r->json, path, cr_cli_replace_file);
}

/* Afterwards the node is open again, and has no commit. */
static int abandon_branch(struct recovery *r)
{
    const struct cr_public_key key = *r->node.key;
    cr_stopped_node_close(&r->node);
    r->node = (struct cr_stopped_node){0};
    r->repair_number = cr_abandon_branch(r->job, &key, &r->losses);
    const int code = cr_cli_job_result(r->job);
    return code == CR_EXIT_OK ? cr_stopped_node_open(&r->config, r->job->io, &r->node) : code;
}

static int complete_interrupted(const struct recovery *r)
{
    char path[CR_PATH_BYTES_MAX];
    struct cr_public_key key;
    if (cr_plan_is_interrupted(r->job)) {
        const int code = cr_cli_validator_key(&r->config, "consensus.key", path, &key);
        if (code != CR_EXIT_OK) return code;
        cr_abandon_complete(r->job, &key);
    }
    return cr_cli_job_result(r->job);
}

static int apply(struct recovery *r)
{
    const struct cr_recovery_manifest *m = &r->manifest;
    int code = show(r);
    if (code == CR_EXIT_OK) code = check_trust(r);
    if (code == CR_EXIT_OK) code = check_author(r);
    if (code != CR_EXIT_OK) return code;
    if (!cr_recovery_manifest_has_quorum(m)) {
        return cr_cli_fail(CR_EXIT_VERIFICATION,
                           "%s has too few signatures: stake %" PRIu64 ", and %" PRIu64
                           " is needed; more validators must run 'creto recover sign'",
                           r->path, cr_committee_stake_of(&m->chain.committee, &m->signers),
                           m->chain.committee.quorum);
    }
    const bool has_state = r->continues || r->is_applied;
    const bool may_fetch =
        cr_protocol_has(m->proof.protocol, CR_FEATURE_SUMMARIES) && !r->config.archive;
    if (!has_state && !may_fetch) {
        return cr_cli_fail(CR_EXIT_CONFLICT,
                           "this node is not at the commit that counts: run 'creto repair "
                           "--set-aside data --clear-halt', restore a backup of the node that made "
                           "the manifest, and run this again");
    }
    if (!has_state && r->node.head.index > 0) code = abandon_branch(r);
    if (code != CR_EXIT_OK) return code;
    r->next = has_state ? "start the node" : "start the node; it fetches the state from the others";
    if (!has_seat(r, r->node.key))
        cr_repair_warn(r->job, "warning: %s", explain_unknown_key(r, "then start the node").text);
    if (!has_state) code = install_peers(r);
    return code == CR_EXIT_OK ? cr_stopped_node_apply(&r->node, m) : code;
}

/* After `show`, the version that has written the state can still open it. */
static int run_at_node(struct recovery *r, int (*step)(struct recovery *))
{
    const bool keeps_state = step == show && cr_state_overlay_is_needed(r->job);
    struct cr_overlay *overlay = keeps_state ? cr_state_overlay_new(r->job) : NULL;
    const struct cr_files *state_io = overlay ? cr_overlay_files(overlay) : r->job->io;
    int code = cr_cli_job_result(r->job);
    if (code == CR_EXIT_OK) code = cr_stopped_node_open(&r->config, state_io, &r->node);
    if (code == CR_EXIT_OK) code = step(r);
    if (code != CR_EXIT_OK) cr_state_overlay_keep_verdict(r->job, overlay);
    const struct cr_hash genesis_id =
        code == CR_EXIT_OK ? r->node.genesis->id : (struct cr_hash){0};
    cr_stopped_node_close(&r->node);
    cr_overlay_free(overlay);
    if (code == CR_EXIT_OK && step == plan) cr_losses_warn_of_damage(r->job, &genesis_id);
    return code;
}

static int run(const struct cr_command *command, int words, char **word,
               int (*step)(struct recovery *))
{
    static struct recovery r;
    static struct cr_cli_job job;
    struct cr_words files = {0};
    const struct cr_option of_others[] = {
        CR_OPT_HOME(&r.home),
        CR_OPT_JSON(&r.as_json),
        CR_OPT_TEXT(
            "trusted", "NUMBER:ORIGIN", &r.trusted,
            "the recovery, as confirmed by the operators; required if the validators have changed",
            .repeat = CR_REPEAT_SAME),
        CR_OPT_NUMBER("number", "N", &r.number, 1, CR_ERAS_MAX,
                      "confirm the recovery number; required if it rises by more than 16",
                      .repeat = CR_REPEAT_SAME),
    };
    const struct cr_option of_plan[] = {
        CR_OPT_HOME(&r.home),
        CR_OPT_JSON(&r.as_json),
        CR_OPT_TEXT("proof", "FILE", &r.proof_path,
                    "exclude the culprits in this proof from 'creto forensics'"),
        CR_OPT_NUMBER(
            "number", "N", &r.number, 1, CR_ERAS_MAX,
            "the minimum recovery number; it must be higher than in every earlier manifest",
            .repeat = CR_REPEAT_HIGHEST),
    };
    memset(&r, 0, sizeof r); /* the simulator runs many commands in one process */
    uint32_t count = CR_COUNT_OF(of_plan);
    if (step == show) count = 2;
    if (step == apply) count = 3;
    int code =
        cr_options_read(command, words, word, step == plan ? of_plan : of_others, count, &files);
    if (code >= 0) return code;
    r.path = files.list[0];
    if (step == sign && strcmp(r.path, "-") == 0)
        return cr_cli_fail(CR_EXIT_USAGE, "name a file, because the signature is written into it");
    code = cr_cli_config_load_mounted(r.home, &r.config);
    if (code != CR_EXIT_OK) return code;
    (void)signal(SIGXFSZ, SIG_IGN);
    cr_report_level(CR_LOG_LEVEL_WARN);
    cr_secret_key_unlock_by(cr_passphrase_ask);
    r.job = cr_cli_job_init(&job, &r.config);
    if (step == apply) code = complete_interrupted(&r);
    if (code == CR_EXIT_OK) code = run_at_node(&r, step);
    if (code == CR_EXIT_OK) print_report(&r);
    json_decref(r.json);
    return code;
}

static int run_plan(const struct cr_command *command, int words, char **word)
{
    return run(command, words, word, plan);
}

static int run_show(const struct cr_command *command, int words, char **word)
{
    return run(command, words, word, show);
}

static int run_sign(const struct cr_command *command, int words, char **word)
{
    return run(command, words, word, sign);
}

static int run_apply(const struct cr_command *command, int words, char **word)
{
    return run(command, words, word, apply);
}

const struct cr_command cr_recover_commands[] = {
    {"recover new", "MANIFEST", run_plan,
     "Propose that the chain continues from this node's last commit",
     "  $ creto recover new manifest.json --home /var/lib/creto\n"
     "  $ creto recover new manifest.json --proof proof.json\n"
     "\nThe node must be stopped. docs/guides/recovery.md has all steps.\n",
     NULL},
    {"recover show", "MANIFEST", run_show, "Check a manifest, and show what this node would lose",
     "  $ creto recover show manifest.json --home /var/lib/creto\n", NULL},
    {"recover sign", "MANIFEST", run_sign, "Add this validator's signature to a manifest",
     "  $ creto recover sign manifest.json --home /var/lib/creto\n\n"
     "After signing, the node refuses to start until you apply a manifest.\n",
     NULL},
    {"recover apply", "MANIFEST", run_apply,
     "Put this node on the chain that a signed manifest continues",
     "  $ creto recover apply manifest.json --home /var/lib/creto\n\n"
     "The command sets aside the data that the recovery abandons. If it is interrupted, "
     "rerun it.\n",
     NULL},
    {0},
};
