/* SPDX-License-Identifier: Apache-2.0 */
/* creto forensics: finds equivocators in the folders of two nodes that disagree, and checks such
 * evidence with the genesis alone. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "audit/forensics.h"
#include "cli/audit/epoch.h"
#include "config/config_text.h"
#include "config/genesis/genesis_file.h"

struct wishes {
    const char *genesis;
    const char *out, *trusted;
    bool json;
    struct cr_words words, epochs;
};

/* Finds the first of two places that exists below a folder. */
static bool find_in(const char *given, const char *const places[2], char *out)
{
    struct stat status;
    for (size_t i = 0; i < 2; i++) {
        if (cr_path_join(out, given, places[i]) && stat(out, &status) == 0) return true;
    }
    return false;
}

/* The folder is that of a node, its data folder, or the log itself. */
static bool find_log(const char *given, char *out)
{
    static const char *const places[] = {"data/log", "log"};
    return find_in(given, places, out) || cr_path_copy(out, given);
}

/* The file of epoch votes need not exist. */
static bool find_epochs(const char *given, char *out)
{
    static const char *const places[] = {"data/epochs", "epochs"};
    return find_in(given, places, out) || cr_path_join(out, given, places[1]);
}

/* The genesis of the flag, or else of the configuration of A. */
static bool find_genesis(const struct wishes *wishes, char *out)
{
    static struct cr_config config;
    struct cr_config_failure failure;
    if (wishes->genesis) return cr_path_copy(out, wishes->genesis);
    if (cr_config_load(wishes->words.list[0], &config, &failure) == CR_OK)
        return cr_path_copy(out, config.genesis);
    return cr_path_join(out, wishes->words.list[0], "genesis.json");
}

static json_t *json_hash(const struct cr_hash *hash)
{
    char text[2 * CR_HASH_BYTES + 1];
    cr_hex_encode(hash->bytes, sizeof hash->bytes, text);
    return json_string(text);
}

static json_t *json_culprit(const struct cr_roster *roster, uint64_t epoch,
                            const struct cr_culprit *culprit)
{
    const struct cr_genesis_validator *v = cr_roster_find(roster, culprit->epoch, culprit->author);
    char *hex = malloc(2 * culprit->evidence_bytes + 1);
    if (!hex) return NULL;
    cr_hex_encode(culprit->evidence, culprit->evidence_bytes, hex);
    json_t *json =
        json_pack("{s:s,s:I,s:I,s:s,s:I,s:I,s:s}", "validator", v->name, "author",
                  (json_int_t)culprit->author, "stake",
                  (json_int_t)cr_roster_stake(roster, epoch, culprit->author), "conflict",
                  cr_conflict_name(culprit->conflict), "epoch", (json_int_t)culprit->epoch, "round",
                  (json_int_t)culprit->round, "evidence", hex);
    free(hex);
    return json;
}

static json_t *json_finding(const struct cr_roster *roster, const struct cr_finding *finding)
{
    json_t *guilty = json_array();
    for (uint32_t i = 0; i < finding->culprits_count; i++)
        json_array_append_new(guilty, json_culprit(roster, finding->epoch, &finding->culprits[i]));
    json_t *json = json_pack(
        "{s:o,s:I,s:I,s:[I,I],s:I,s:I,s:I,s:o}", "genesis", json_hash(&roster->chain.genesis->id),
        "common_commit", (json_int_t)finding->common, "conflicting_commit",
        (json_int_t)finding->conflict, "tips", (json_int_t)finding->tips[0],
        (json_int_t)finding->tips[1], "guilty_stake", (json_int_t)finding->guilty_stake,
        "total_stake", (json_int_t)finding->total_stake, "unverified",
        (json_int_t)finding->unverified, "guilty", guilty);
    json_object_set_new(
        json, "first_commits",
        json_pack("[I,I]", (json_int_t)finding->firsts[0], (json_int_t)finding->firsts[1]));
    if (finding->conflict > 0) {
        json_object_set_new(
            json, "digests",
            json_pack("[o,o]", json_hash(&finding->digests[0]), json_hash(&finding->digests[1])));
    }
    return json;
}

static bool is_a_third(const struct cr_finding *finding)
{
    return finding->guilty_stake > (finding->total_stake - 1) / 3;
}

/* Whether a log is pruned, and the two have no equal commit. */
static bool has_no_common_past(const struct cr_finding *finding)
{
    return finding->common == 0 && cr_max(finding->firsts[0], finding->firsts[1]) > 1;
}

static void print_guilty(const struct cr_roster *roster, const struct cr_finding *finding)
{
    for (uint32_t i = 0; i < finding->culprits_count; i++) {
        const struct cr_culprit *culprit = &finding->culprits[i];
        const struct cr_genesis_validator *v =
            cr_roster_find(roster, culprit->epoch, culprit->author);
        printf("guilty  %-20s validator %" PRIu32 ", stake %" PRIu64 ", ", v->name, culprit->author,
               cr_roster_stake(roster, finding->epoch, culprit->author));
        if (culprit->conflict == CR_CONFLICT_EPOCH)
            printf("votes for two ends of epoch %" PRIu64 "\n", culprit->epoch);
        else
            printf("%s in round %" PRIu32 " of epoch %" PRIu64 "\n",
                   cr_conflict_name(culprit->conflict), culprit->round, culprit->epoch);
    }
    printf("guilty stake %" PRIu64 " of %" PRIu64 "\n", finding->guilty_stake,
           finding->total_stake);
}

static void print_finding(const struct cr_roster *roster, const struct cr_finding *finding)
{
    char digests[2][17];
    for (uint32_t i = 0; i < 2; i++) {
        cr_hex_encode(finding->digests[i].bytes, 8, digests[i]);
        printf("%s       %" PRIu64 " records, commits up to %" PRIu64 "%s\n", i == 0 ? "A" : "B",
               finding->surveys[i].records, finding->tips[i],
               finding->surveys[i].damaged > 0 ? ", damaged: what follows is not seen" : "");
        if (finding->firsts[i] > 1)
            printf("        begins with commit %" PRIu64 "\n", finding->firsts[i]);
        printf("        %" PRIu64 " certificates of epochs and votes%s\n",
               finding->epochs[i].records,
               finding->epochs[i].damaged_bytes > 0 ? ", others are damaged" : "");
    }
    if (has_no_common_past(finding) && finding->conflict == 0) {
        puts("no commit is in both logs: compare each with the log of an archive node");
    } else if (has_no_common_past(finding)) {
        printf("commit %" PRIu64 " is %s in A and %s in B; earlier ones are not in both logs\n",
               finding->conflict, digests[0], digests[1]);
    } else if (finding->conflict > 0) {
        printf("commit %" PRIu64 " is %s in A and %s in B; up to %" PRIu64 " they agree\n",
               finding->conflict, digests[0], digests[1], finding->common);
    } else {
        printf("no commit differs; up to %" PRIu64 " they are the same\n", finding->common);
    }
    print_guilty(roster, finding);
    if (finding->unverified > 0) {
        printf("%" PRIu64 " more pairs prove nothing (a signature does not verify, or a key"
               " was added later: --epochs FILE tells whose it is)\n",
               finding->unverified);
    }
    if (finding->conflict > 0 && !is_a_third(finding))
        puts("That is too little for a fork: vertices are missing from these logs, or the machine"
             " of one node is faulty. Compare the logs of other nodes, or undamaged copies.");
}

/* Exit code 0: the nodes agree; 4: they do not; 5: their logs do not overlap. */
static int compare(const struct wishes *wishes, const struct cr_roster *roster)
{
    char logs[2][CR_PATH_BYTES_MAX], epochs[2][CR_PATH_BYTES_MAX];
    struct cr_forensics_node nodes[2];
    for (uint32_t i = 0; i < 2; i++) {
        const char *given = wishes->words.list[i];
        if (!find_log(given, logs[i]) || !find_epochs(given, epochs[i]))
            return cr_cli_fail(CR_EXIT_USAGE, "a path is too long");
        nodes[i] = (struct cr_forensics_node){.log = logs[i], .epochs = epochs[i]};
    }
    struct cr_store_failure failure;
    struct cr_finding *finding = calloc(1, sizeof *finding);
    if (!finding) return cr_cli_fail(CR_EXIT_FAILED, "out of memory");
    int code = CR_EXIT_OK;
    const enum cr_err err = cr_forensics(roster, nodes, finding, &failure);
    if (err != CR_OK) {
        code = cr_cli_fail(cr_cli_exit_of(err), "%s", failure.text);
    } else {
        json_t *json = json_finding(roster, finding);
        if (wishes->out && finding->culprits_count == 0)
            fprintf(stderr, "creto: nobody is named, so %s is not written\n", wishes->out);
        else if (wishes->out)
            code = cr_cli_save_proof(wishes->out, json, "forensics", "--genesis FILE");
        if (!wishes->json) print_finding(roster, finding);
        if (wishes->json)
            cr_cli_print_json(json);
        else
            json_decref(json);
        if (code == CR_EXIT_OK && finding->conflict > 0) code = CR_EXIT_VERIFICATION;
        if (code == CR_EXIT_OK && has_no_common_past(finding)) code = CR_EXIT_UNKNOWN;
    }
    cr_finding_free(finding);
    free(finding);
    return code;
}

/* ---- check of evidence ---- */

/* Checks one entry of "guilty" and adds its validator. False: it proves nothing. */
static bool check_entry(const struct cr_roster *roster, const json_t *entry,
                        struct cr_finding *finding)
{
    const char *hex = json_string_value(json_object_get(entry, "evidence"));
    const size_t count = hex ? strlen(hex) / 2 : 0;
    struct cr_culprit culprit;
    if (count == 0 || count > CR_EVIDENCE_BYTES_MAX) return false;
    uint8_t *bytes = malloc(count);
    const bool proved = bytes && cr_hex_decode(hex, strlen(hex), bytes, count) == CR_OK &&
                        strlen(hex) == 2 * count &&
                        cr_forensics_verify(roster, bytes, count, &culprit);
    free(bytes);
    if (!proved) return false;
    for (uint32_t i = 0; i < finding->culprits_count; i++) {
        if (finding->culprits[i].author == culprit.author) return true; /* already counted */
    }
    finding->culprits[finding->culprits_count++] = culprit;
    if (culprit.epoch > finding->epoch) finding->epoch = culprit.epoch;
    return true;
}

/* The stakes of the last epoch with an offence count. */
static void count_stake(const struct cr_roster *roster, struct cr_finding *finding)
{
    finding->total_stake = cr_roster_total(roster, finding->epoch);
    for (uint32_t i = 0; i < finding->culprits_count; i++)
        finding->guilty_stake +=
            cr_roster_stake(roster, finding->epoch, finding->culprits[i].author);
}

static int check_proof(const struct wishes *wishes, const struct cr_roster *roster)
{
    int code;
    const char *path = wishes->words.list[0];
    json_t *proof = cr_cli_load_long_json(path, &code);
    if (!proof) return code;
    struct cr_finding *finding = calloc(1, sizeof *finding);
    size_t i, bad = 0;
    const json_t *entry, *guilty = json_object_get(proof, "guilty");
    json_array_foreach(guilty, i, entry)
    {
        if (finding && !check_entry(roster, entry, finding)) bad++;
    }
    if (!finding) code = cr_cli_fail(CR_EXIT_FAILED, "out of memory");
    if (finding) count_stake(roster, finding);
    if (finding && wishes->json) {
        cr_cli_print_json(json_pack(
            "{s:I,s:I,s:I,s:I}", "proved", (json_int_t)finding->culprits_count, "not_proved",
            (json_int_t)bad, "guilty_stake", (json_int_t)finding->guilty_stake, "total_stake",
            (json_int_t)finding->total_stake));
    } else if (finding) {
        print_guilty(roster, finding);
    }
    if (bad > 0)
        code = cr_cli_fail(CR_EXIT_VERIFICATION, "%s: %zu of %zu accusations prove nothing", path,
                           bad, json_array_size(guilty));
    if (code == CR_EXIT_OK && finding && finding->culprits_count == 0)
        code = cr_cli_fail(CR_EXIT_VERIFICATION, "%s accuses nobody", path);
    free(finding);
    json_decref(proof);
    return code;
}

static int judge(const struct wishes *wishes, const struct cr_genesis *genesis)
{
    struct cr_roster *roster = calloc(1, sizeof *roster);
    if (!roster) return cr_cli_fail(CR_EXIT_FAILED, "out of memory");
    int code =
        cr_roster_init(roster, genesis) ? CR_EXIT_OK : cr_cli_fail(CR_EXIT_FAILED, "out of memory");
    struct cr_trusted_epoch *trusted = &roster->chain.trusted;
    if (wishes->trusted &&
        !(cr_config_parse_epoch(wishes->trusted, trusted) && cr_epoch_is_recovery(trusted->number)))
        code = cr_cli_fail(CR_EXIT_USAGE, "--trusted: not the NUMBER:ORIGIN of a recovery");
    if (code == CR_EXIT_OK) code = cr_cli_roster_read(roster, &wishes->epochs);
    if (code == CR_EXIT_OK)
        code = wishes->words.count == 2 ? compare(wishes, roster) : check_proof(wishes, roster);
    cr_roster_deinit(roster);
    free(roster);
    return code;
}

static int run_forensics(const struct cr_command *command, int words, char **word)
{
    static struct wishes wishes;
    const struct cr_option list[] = {
        CR_OPT_TEXT("genesis", "FILE", &wishes.genesis, "the genesis file; default: node A's"),
        CR_OPT_LIST("epochs", "FILE", &wishes.epochs,
                    "epoch certificates, for validators and keys added after the genesis"),
        CR_OPT_TEXT("trusted", "NUMBER:ORIGIN", &wishes.trusted,
                    "the recovery with which these certificates begin", .repeat = CR_REPEAT_SAME,
                    .needs = "epochs"),
        CR_OPT_TEXT("out", "FILE", &wishes.out, "write the proof into a new file"),
        CR_OPT_JSON(&wishes.json),
    };
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), &wishes.words);
    if (code >= 0) return code;
    char path[CR_PATH_BYTES_MAX];
    if (wishes.words.count > 1) cr_progress("comparing the logs of the two nodes");
    if (wishes.words.count == 1) cr_options_warn_unused("out", "when a proof is checked");
    if (wishes.genesis == NULL && wishes.words.count == 1)
        return cr_cli_fail(CR_EXIT_USAGE, "a proof is checked against a genesis: --genesis FILE");
    if (!find_genesis(&wishes, path)) return cr_cli_fail(CR_EXIT_USAGE, "the path is too long");
    struct cr_genesis *genesis = calloc(1, sizeof *genesis);
    if (!genesis) return cr_cli_fail(CR_EXIT_FAILED, "out of memory");
    struct cr_config_failure failure;
    const enum cr_err err = cr_genesis_load(path, genesis, &failure);
    code = err == CR_OK ? judge(&wishes, genesis)
                        : cr_cli_fail(cr_cli_exit_of(err), "%s", failure.text);
    free(genesis);
    return code;
}

const struct cr_command cr_forensics_commands[] = {
    {"forensics", "A|PROOF [B]", run_forensics,
     "Identify the validators that made two nodes disagree, with a proof",
     "  $ creto forensics /evidence/node-0 /evidence/node-1 --out proof.json\n"
     "  $ creto forensics proof.json --genesis genesis.json\n\n"
     "A and B are the home folders of two nodes, or copies of them. The command only reads them.\n"
     "Given a single PROOF that --out wrote, the command verifies it. That requires the genesis,\n"
     "and for newer keys --epochs with a file from 'creto epoch show --chain --out FILE'.\n",
     NULL},
    {0},
};
