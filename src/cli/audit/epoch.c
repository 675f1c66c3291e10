/* SPDX-License-Identifier: Apache-2.0 */
/* creto epoch show, creto epoch verify: certificates of epochs, fetched and checked
 * (docs/spec/certificates.md 6.8). */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "audit/epoch_json.h"
#include "cli/audit/certificate.h"
#include "cli/audit/epoch.h"
#include "cli/requests.h"
#include "cli/shell.h"
#include "cli/signer.h"
#include "cli/survey.h"
#include "client/trust/gap.h"
#include "config/config_text.h"
#include "config/genesis/genesis_file.h"
#include "crypto/new_file.h"
#include "wire/features.h"
#include "json/stream.h"

/* ---- show ---- */

struct show {
    struct cr_words words;
    struct cr_urls urls;
    struct cr_nodes nodes;
    const char *out;
    uint64_t via;
    bool json, chain, proof;
    const json_t *last; /* the certificate that was asked for */
    int code;           /* of the chain */
};

static int fetch(struct show *show, const char *which, json_t **out)
{
    char path[64];
    struct cr_read read;
    (void)snprintf(path, sizeof path, "/v1/epochs/%.40s", which);
    if (cr_cli_certificate_read(&show->urls, path, &read) != CR_FOUND)
        return cr_cli_read_failure(&read);
    *out = cr_read_take(&read);
    return CR_EXIT_OK;
}

/* *out is NULL if the epoch lies in a gap. *next: the next epoch that may have a certificate. */
static int fetch_number(struct show *show, uint64_t epoch, json_t **out, uint64_t *next)
{
    char path[64];
    struct cr_read read;
    (void)snprintf(path, sizeof path, "/v1/epochs/%" PRIu64, epoch);
    enum cr_found found = cr_cli_certificate_read(&show->urls, path, &read);
    if (found != CR_FOUND && cr_client_compares(show->urls.client)) {
        cr_read_free(&read); /* a single node may have kept it */
        found = cr_cli_read(&show->urls, CR_GET(path), &read);
        if (found == CR_FOUND) cr_network_warn("too few nodes confirm one of the certificates");
    }
    const bool is_needed = epoch == cr_era_start(epoch) || (epoch == show->via && !show->chain);
    const bool is_gap = found == CR_ABSENT && json_object_get(read.problem, "next_epoch");
    const int code =
        found == CR_FOUND || (is_gap && !is_needed) ? CR_EXIT_OK : cr_cli_read_failure(&read);
    *next = cr_gap_next(&read, epoch);
    *out = cr_read_take(&read);
    return code;
}

static const json_t *seat_of(const json_t *certificate, uint64_t seat)
{
    return json_array_get(json_object_get(certificate, "validators"), seat);
}

/* Whether the signers of `certificate` are a quorum of the epoch `proven`. They have the keys of
 * the epoch `before` it. A key that is not shown is that of the genesis. */
static bool is_quorum(const json_t *proven, const json_t *before, const json_t *certificate)
{
    const json_t *votes = json_object_get(certificate, "votes");
    uint64_t stake[CR_VALIDATORS_MAX];
    uint32_t count = 0;
    struct cr_authors signers = {0};
    struct cr_committee committee;
    for (; count < CR_VALIDATORS_MAX && seat_of(proven, count); count++)
        stake[count] = cr_client_number(seat_of(proven, count), "stake");
    for (size_t i = 0; i < json_array_size(votes); i++) {
        const uint64_t seat = cr_client_number(json_array_get(votes, i), "seat");
        if (seat < count && strcmp(cr_client_text(seat_of(proven, seat), "consensus_key"),
                                   cr_client_text(seat_of(before, seat), "consensus_key")) == 0)
            cr_authors_add(&signers, (uint32_t)seat);
    }
    return cr_committee_init(&committee, &(struct cr_hash){{0}}, 1, stake, count) == CR_OK &&
           cr_committee_stake_of(&committee, &signers) >= committee.quorum;
}

static bool may_skip_to(const json_t *certificate)
{
    const uint32_t protocol = (uint32_t)cr_client_number(certificate, "protocol");
    return certificate && cr_protocol_has(protocol, CR_FEATURE_KEY_ROTATION);
}

/* Fetches the certificate of *epoch, which is the one after `proven`. In a gap it fetches the first
 * later one up to `last` that `proven` proves, and sets *epoch. `proven` is NULL for the
 * genesis. */
static int fetch_next(struct show *show, const json_t *proven, uint64_t *epoch, uint64_t last,
                      json_t **out)
{
    const uint64_t missing = *epoch;
    uint64_t next;
    int code = fetch_number(show, missing, out, &next);
    if (code != CR_EXIT_OK || *out) return code;
    for (uint32_t i = 0; i < CR_GAP_TRIES_MAX && next <= last; i++) {
        *epoch = next;
        code = fetch_number(show, *epoch, out, &next);
        if (code != CR_EXIT_OK) return code;
        if (may_skip_to(*out) && (!proven || is_quorum(proven, *out, *out))) return CR_EXIT_OK;
        json_decref(*out);
        *out = NULL;
    }
    return cr_cli_fail(CR_EXIT_FAILED,
                       "the node has no certificate of epoch %" PRIu64 ", and no later one takes "
                       "its place; ask another node, or rely on a later trusted epoch",
                       missing);
}

static double measure_flag(const json_t *status, const void *name)
{
    return json_is_true(json_object_get(status, name));
}

/* A chain leaves out only the certificates that no member has. */
static int accept_gap(struct show *show, uint64_t first, uint64_t last)
{
    const double fetching =
        cr_survey_median(show->urls.client, "whether certificates are being fetched", measure_flag,
                         "lacks_certificates");
    if (fetching < 0) return cr_cli_fail(CR_EXIT_UNKNOWN, "the chain is not complete; try again");
    if (fetching > 0) {
        return cr_cli_fail(CR_EXIT_FAILED,
                           "the node has no certificate of epoch %" PRIu64
                           ", and still asks its peers; try again, or use --proof",
                           first);
    }
    return cr_cli_fail(CR_EXIT_OK,
                       "warning: epochs %" PRIu64 " to %" PRIu64
                       " are left out, because certificates are missing",
                       first, last);
}

/* Writes a list of all certificates from the last recovery on. Those of years are gigabytes, so it
 * holds two at a time. */
static int write_chain(struct show *show, FILE *file)
{
    const uint64_t end = cr_client_number(show->last, "epoch");
    json_t *proven = NULL;
    int code = CR_EXIT_OK;
    (void)fputc('[', file);
    for (uint64_t epoch = cr_max(2, cr_era_start(end));
         epoch < end && code == CR_EXIT_OK && !ferror(file); epoch++) {
        const uint64_t wanted = epoch;
        json_t *one = NULL;
        code = fetch_next(show, proven, &epoch, end, &one);
        if (code == CR_EXIT_OK && epoch > wanted) code = accept_gap(show, wanted, epoch - 1);
        if (code == CR_EXIT_OK && epoch < end &&
            json_dumpf(one, file, JSON_COMPACT | JSON_ENSURE_ASCII) == 0)
            (void)fputs(file == stdout ? "," : ",\n", file);
        json_decref(proven);
        proven = one;
    }
    json_decref(proven);
    if (code == CR_EXIT_OK && json_dumpf(show->last, file, JSON_COMPACT | JSON_ENSURE_ASCII) == 0)
        (void)fputs("]\n", file);
    return code;
}

static int write_chain_file(void *context, int fd)
{
    struct show *show = context;
    FILE *file = fdopen(dup(fd), "w");
    if (file == NULL) return errno;
    show->code = write_chain(show, file);
    const bool has_failed = ferror(file) != 0;
    if (fclose(file) != 0) return errno;
    return has_failed || show->code != CR_EXIT_OK ? EIO : 0;
}

static int save_chain(struct show *show)
{
    if (cr_new_file_with(show->out, write_chain_file, show, CR_READERS_ALL)) {
        cr_cli_name_checker(show->out, "epoch verify", "--genesis FILE");
        return CR_EXIT_OK;
    }
    return show->code != CR_EXIT_OK ? show->code
                                    : cr_cli_check_written(show->out, cr_path_error(errno));
}

/* Appends the certificate of epoch *to if the last one of `list`, of epoch `from`, proves it; else
 * that of the epoch halfway, and so on. Sets *to to its epoch. */
static int append_step(struct show *show, json_t *list, uint64_t from, uint64_t *to)
{
    const json_t *proven = json_array_get(list, json_array_size(list) - 1);
    const uint64_t last = *to;
    json_t *certificate = NULL;
    for (uint64_t next; proven && *to > from + 1; *to = from + (*to - from) / 2) {
        json_t *before = NULL;
        int code = fetch_number(show, *to, &certificate, &next);
        const bool may_skip = may_skip_to(certificate);
        if (may_skip) code = fetch_number(show, *to - 1, &before, &next);
        const bool fits = may_skip && is_quorum(proven, before ? before : certificate, certificate);
        if (code == CR_EXIT_OK && fits) json_array_append(list, certificate);
        json_decref(certificate);
        json_decref(before);
        if (code != CR_EXIT_OK || fits) return code;
    }
    *to = from + 1;
    const int code = fetch_next(show, proven, to, last, &certificate);
    if (code == CR_EXIT_OK) json_array_append_new(list, certificate);
    return code;
}

/* Fetches few certificates that prove `last`. The first is that of epoch 2, because the command
 * does not know the stakes of the genesis; or that of the last recovery. */
static int fetch_proof(struct show *show, const json_t *last, json_t **out)
{
    const uint64_t end = cr_client_number(last, "epoch");
    int code = CR_EXIT_OK;
    *out = json_array();
    const uint64_t first = cr_max(2, cr_era_start(end));
    for (uint64_t from = first - 1; from < end && code == CR_EXIT_OK;) {
        uint64_t to = from < show->via ? cr_min(show->via, end) : end;
        code = append_step(show, *out, from, &to);
        from = to;
    }
    return code;
}

static void print_certificate(const json_t *certificate)
{
    const json_t *table = json_object_get(certificate, "validators");
    const json_t *votes = json_object_get(certificate, "votes");
    printf("epoch       %" PRIu64 "\norigin      %s\nbegins      after commit %" PRIu64 "\n"
           "commit      %s\neffects     %s\nvalidators  %s\nsigned by   ",
           cr_client_number(certificate, "epoch"), cr_client_text(certificate, "origin"),
           cr_client_number(certificate, "commit_index"),
           cr_client_text(certificate, "commit_digest"),
           cr_client_text(certificate, "effects_digest"),
           cr_client_text(certificate, "validators_hash"));
    for (size_t i = 0; i < json_array_size(votes); i++) {
        const uint64_t seat = cr_client_number(json_array_get(votes, i), "seat");
        printf("%s%s", i > 0 ? ", " : "", cr_client_text(json_array_get(table, seat), "name"));
    }
    printf("\n\n%-5s %-20s %14s\n", "seat", "validator", "stake");
    for (size_t i = 0; i < json_array_size(table); i++) {
        const json_t *v = json_array_get(table, i);
        printf("%-5" PRIu64 " %-20s %14" PRIu64 "\n", cr_client_number(v, "seat"),
               cr_client_text(v, "name"), cr_client_number(v, "stake"));
    }
}

static int run_epoch_show(const struct cr_command *command, int words, char **word)
{
    static struct show show;
    const struct cr_option list[] = {
        CR_OPT_NODES(&show.nodes),
        CR_OPT_TEXT("out", "FILE", &show.out, "write the result to a new file"),
        CR_OPT_SWITCH("chain", &show.chain,
                      "include all earlier certificates, so that the genesis proves the epoch",
                      .needs = "out json"),
        CR_OPT_SWITCH("proof", &show.proof,
                      "like --chain, but skip the certificates that are not needed",
                      .needs = "out json", .overridden_by = "chain"),
        CR_OPT_NUMBER("via", "EPOCH", &show.via, 1, INT64_MAX,
                      "with --proof: do not skip this epoch, for 'epoch verify --trusted'",
                      .needs = "proof", .overridden_by = "chain"),
        CR_OPT_JSON(&show.json),
    };
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), &show.words);
    if (code >= 0) return code;
    json_t *certificate = NULL, *chain = NULL;
    code = cr_cli_urls(&show.nodes, &show.urls);
    if (code == CR_EXIT_OK)
        code = fetch(&show, show.words.count > 0 ? show.words.list[0] : "latest", &certificate);
    const uint32_t protocol = (uint32_t)cr_client_number(certificate, "protocol");
    show.chain |= show.proof && !cr_protocol_has(protocol, CR_FEATURE_KEY_ROTATION);
    show.last = certificate;
    if (code == CR_EXIT_OK && show.chain && (show.out || show.json)) {
        if (show.out) code = save_chain(&show);
        if (code == CR_EXIT_OK && show.json) code = write_chain(&show, stdout);
        json_decref(certificate);
        return code;
    }
    if (code == CR_EXIT_OK && show.proof && !show.chain)
        code = fetch_proof(&show, certificate, &chain);
    if (code == CR_EXIT_OK && show.out)
        code = cr_cli_save_proof(show.out, chain ? chain : certificate, "epoch verify",
                                 "--genesis FILE");
    if (code == CR_EXIT_OK && show.json)
        cr_cli_print_json(json_incref(chain ? chain : certificate));
    else if (code == CR_EXIT_OK && !show.out)
        print_certificate(certificate);
    json_decref(chain);
    json_decref(certificate);
    return code;
}

/* ---- verify ---- */

static int read_one(struct cr_roster *roster, struct cr_epoch_proof *proof, const char *path,
                    const json_t *json)
{
    const char *chain = cr_client_text(json, "genesis_id");
    char own[2 * CR_HASH_BYTES + 1];
    cr_hex_encode(roster->chain.genesis->id.bytes, CR_HASH_BYTES, own);
    if (chain[0] != 0 && strcmp(chain, own) != 0)
        return cr_cli_fail(CR_EXIT_VERIFICATION, "%s is of another chain: its genesis is %.64s",
                           path, chain);
    if (!cr_epoch_proof_from_json(json, roster->chain.genesis->validators_count, proof))
        return cr_cli_fail(CR_EXIT_VERIFICATION, "%s is not a certificate: %s", path, proof->text);
    if (cr_roster_add(roster, proof)) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_VERIFICATION,
                       "%s: the certificate of epoch %" PRIu64 " proves nothing: %s", path,
                       proof->cert.epoch.number, roster->chain.text);
}

static int read_all(struct cr_roster *roster, struct cr_epoch_proof *proof, const char *path,
                    const json_t *json)
{
    int code = json_is_array(json) ? CR_EXIT_OK : read_one(roster, proof, path, json);
    for (size_t i = 0; code == CR_EXIT_OK && i < json_array_size(json); i++)
        code = read_one(roster, proof, path, json_array_get(json, i));
    return code;
}

static int read_file(struct cr_roster *roster, struct cr_epoch_proof *proof, const char *path)
{
    struct cr_json_stream stream;
    json_t *json;
    int code = CR_EXIT_OK;
    cr_cli_stream_open(&stream, path);
    while (code == CR_EXIT_OK && (json = cr_json_stream_next(&stream)) != NULL) {
        code = read_one(roster, proof, path, json);
        json_decref(json);
    }
    return cr_cli_stream_close(&stream, path, code);
}

int cr_cli_roster_read(struct cr_roster *roster, const struct cr_words *files)
{
    struct cr_epoch_proof *proof = malloc(sizeof *proof);
    int code = CR_EXIT_OK;
    if (!proof) return cr_cli_fail(CR_EXIT_FAILED, "out of memory");
    for (uint32_t i = 0; code == CR_EXIT_OK && i < files->count; i++)
        code = read_file(roster, proof, files->list[i]);
    free(proof);
    return code;
}

struct check {
    struct cr_words words, trusted;
    struct cr_nodes nodes; /* only their context */
    const char *genesis_path;
    bool json;
    struct cr_genesis genesis;
    struct cr_roster roster;
};

static void print_proved(const struct check *check)
{
    const struct cr_epoch_chain *chain = &check->roster.chain;
    const struct cr_committee *committee = &chain->committee;
    char digest[2 * CR_HASH_BYTES + 1], effects[2 * CR_HASH_BYTES + 1];
    char origin[2 * CR_HASH_BYTES + 1];
    cr_hex_encode(committee->origin.bytes, CR_HASH_BYTES, origin);
    cr_hex_encode(chain->began.digest.bytes, CR_HASH_BYTES, digest);
    cr_hex_encode(chain->began.effects_digest.bytes, CR_HASH_BYTES, effects);
    if (check->json) {
        cr_cli_print_json(json_pack(
            "{s:I,s:s,s:I,s:s,s:s,s:i,s:I,s:I}", "epoch", (json_int_t)chain->epoch, "origin",
            origin, "commit_index", (json_int_t)chain->began.index, "commit_digest", digest,
            "effects_digest", effects, "members", (int)cr_authors_count(&committee->members),
            "total_stake", (json_int_t)committee->total, "quorum", (json_int_t)committee->quorum));
        return;
    }
    printf("proved      epoch %" PRIu64 ", which begins after commit %" PRIu64 "\n"
           "origin      %s\ncommit      %s\neffects     %s\n\n%-5s %-20s %14s\n",
           chain->epoch, chain->began.index, origin, digest, effects, "seat", "validator", "stake");
    for (uint32_t seat = 0; seat < committee->validators_count; seat++)
        printf("%-5" PRIu32 " %-20s %14" PRIu64 "\n", seat, chain->validators[seat].name,
               committee->stake[seat]);
}

/* Verifies the chain from the genesis to the last certificate. It must contain the trusted
 * checkpoint, if there is one. */
static int prove(struct check *check, const char *checkpoint)
{
    struct cr_epoch_chain *chain = &check->roster.chain;
    struct cr_trusted_epoch trusted = {0};
    if (checkpoint && !cr_config_parse_epoch(checkpoint, &trusted)) {
        return cr_cli_fail(CR_EXIT_USAGE,
                           "--trusted: '%.100s' is not NUMBER:ORIGIN; 'creto epoch show' of "
                           "somebody you trust prints both",
                           checkpoint);
    }
    int code = cr_cli_genesis_load(check->genesis_path, &check->nodes, &check->genesis);
    if (code != CR_EXIT_OK) return code;
    if (!cr_roster_init(&check->roster, &check->genesis))
        return cr_cli_fail(CR_EXIT_FAILED, "out of memory");
    chain->trusted = trusted;
    code = cr_cli_roster_read(&check->roster, &check->words);
    if (code != CR_EXIT_OK) return code;
    if (chain->epoch == CR_GENESIS_EPOCH)
        return cr_cli_fail(CR_EXIT_VERIFICATION, "there is no certificate in these files");
    if (chain->epoch >= trusted.number) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_VERIFICATION,
                       "the certificates end with epoch %" PRIu64 ", before the trusted one; "
                       "this fetches all: %s epoch show --chain",
                       chain->epoch, cr_shell_program());
}

static int run_epoch_verify(const struct cr_command *command, int words, char **word)
{
    static struct check check;
    const struct cr_option list[] = {
        CR_OPT_TEXT("genesis", "FILE", &check.genesis_path, "the genesis of the chain"),
        CR_OPT_OFFLINE_CONTEXT(&check.nodes),
        CR_OPT_LIST("trusted", "NUMBER:ORIGIN", &check.trusted,
                    "an epoch from a source you trust; any other history is refused",
                    .repeat = CR_REPEAT_EACH),
        CR_OPT_JSON(&check.json),
    };
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), &check.words);
    if (code >= 0) return code;
    if (!check.genesis_path && cr_cli_context_word() == NULL)
        return cr_cli_fail(CR_EXIT_USAGE, "certificates are checked against a genesis: "
                                          "--genesis FILE");
    code = prove(&check, check.trusted.count > 0 ? check.trusted.list[0] : NULL);
    for (uint32_t i = 1; i < check.trusted.count && code == CR_EXIT_OK; i++) {
        cr_roster_deinit(&check.roster);
        memset(&check.roster, 0, sizeof check.roster);
        code = prove(&check, check.trusted.list[i]);
    }
    if (code == CR_EXIT_OK) print_proved(&check);
    cr_roster_deinit(&check.roster);
    return code;
}

/* ---- init --epochs ---- */

static int check_for_node(const struct cr_config *config, const char *path, const json_t *json)
{
    static struct cr_genesis genesis;
    static struct cr_roster roster;
    static struct cr_epoch_proof proof;
    struct cr_config_failure failure;
    const json_t *first = json_is_array(json) ? json_array_get(json, 0) : json;
    if (!cr_epoch_proof_from_json(first, CR_VALIDATORS_MAX, &proof))
        return cr_cli_fail(CR_EXIT_VERIFICATION, "%s is not a certificate: %s", path, proof.text);
    const enum cr_err err = cr_genesis_load(config->genesis, &genesis, &failure);
    if (err == CR_ERR_NOT_FOUND) return CR_EXIT_OK; /* the node verifies them at each start */
    if (err != CR_OK) return cr_cli_fail(cr_cli_exit_of(err), "%s", failure.text);
    const bool made = cr_roster_init(&roster, &genesis);
    roster.chain.takes_any_recovery = true;
    const int code =
        made ? read_all(&roster, &proof, path, json) : cr_cli_fail(CR_EXIT_FAILED, "out of memory");
    cr_roster_deinit(&roster);
    return code;
}

int cr_cli_install_epochs(const char *home, const char *path)
{
    static struct cr_config config;
    char target[CR_PATH_BYTES_MAX];
    if (!cr_path_join(target, home, "epochs.json"))
        return cr_cli_fail(CR_EXIT_USAGE, "--home: the path is too long");
    int code = cr_cli_config_load(home, &config);
    json_t *json = code == CR_EXIT_OK ? cr_cli_load_long_json(path, &code) : NULL;
    if (!json) return code;
    code = check_for_node(&config, path, json);
    char *text = code == CR_EXIT_OK ? json_dumps(json, JSON_COMPACT) : NULL;
    json_decref(json);
    if (code != CR_EXIT_OK) return code;
    const enum cr_err err = text ? cr_cli_replace_file(target, text) : CR_ERR_FULL;
    if (err != CR_OK)
        code = cr_cli_fail(cr_cli_exit_of(err), "cannot write %s: %s", target, cr_cli_reason(err));
    free(text);
    return code;
}

const struct cr_command cr_epoch_commands[] = {
    {"epoch show", "[N]", run_epoch_show, "Show the certificate of epoch N, or of the newest epoch",
     "  $ creto epoch show 12\n"
     "  $ creto epoch show --chain --out epochs.json\n"
     "  $ creto epoch show --proof --out epochs.json\n",
     NULL},
    {"epoch verify", "FILE...", run_epoch_verify,
     "Verify epoch certificates offline, starting from the genesis",
     "  $ creto epoch verify epochs.json --genesis genesis.json\n\n"
     "Give the certificates of epochs 2, 3 and so on in order, in one or more files.\n",
     NULL},
    {0},
};
