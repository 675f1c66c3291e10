/* SPDX-License-Identifier: Apache-2.0 */
/* creto tlog check: proves that the signed tree heads of all nodes, and that of the last run, are
 * of one log that has only grown. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "cli/audit/receipts.h"
#include "cli/query/query.h"
#include "config/text_file.h"
#include "os/clock.h"

struct seen {
    const char *source;
    char *note;
    struct cr_tree_head head;
    bool is_of_earlier_era;
};

static struct {
    struct cr_query query;
    const char *state;
    struct cr_trust trust;
    uint32_t count;
    struct seen seen[1 + CR_VALIDATORS_MAX]; /* that of the last run first, if there was one */
} the;

static bool read_head(struct cr_reader *in, struct cr_tree_head *out)
{
    const struct cr_tree_head ours = cr_tree_head_of(the.trust.chain, &the.trust.genesis_id,
                                                     CR_TREE_OF_LOG, &(struct cr_summary){0});
    *out = cr_tree_head_read(in);
    return !in->bad && strcmp(out->origin, ours.origin) == 0;
}

/* Its signatures were checked by that run, perhaps with keys that are no longer accepted. */
static int add_last_run(void)
{
    struct cr_text_file file;
    struct cr_quorum quorum;
    char why[CR_JSON_WHY_BYTES];
    if (!cr_text_file_open(the.state, CR_NOTE_BYTES_MAX, &file))
        return errno == ENOENT ? CR_EXIT_OK
                               : cr_cli_fail(CR_EXIT_USAGE, "%s: %s", the.state, strerror(errno));
    struct cr_reader in = cr_reader_of((const uint8_t *)file.text, file.count);
    the.seen[the.count++] = (struct seen){.source = the.state, .note = file.text};
    if (!read_head(&in, &the.seen[0].head))
        return cr_cli_fail(CR_EXIT_USAGE, "%s has no tree head of this chain; name another file",
                           the.state);
    the.seen[0].is_of_earlier_era =
        cr_trust_check(&the.trust, &the.seen[0].head, (struct cr_moment){0}, &in, &quorum, why) ==
            CR_OK &&
        quorum.kept_commit != UINT64_MAX;
    return CR_EXIT_OK;
}

static int add_node(uint32_t node)
{
    struct seen *seen = &the.seen[the.count];
    char fault[CR_JSON_WHY_BYTES] = "it sends no tree head of this chain";
    struct cr_quorum quorum;
    struct cr_read read;
    seen->source = the.query.urls.list[node];
    seen->note = NULL;
    if (cr_cli_read(&the.query.urls, CR_GET_FROM(node, "/tlog/checkpoint", .is_raw = true),
                    &read) == CR_FOUND) {
        struct cr_reader in = cr_reader_of((const uint8_t *)read.body, read.body_bytes);
        const bool is_signed = read_head(&in, &seen->head) &&
                               cr_trust_check(&the.trust, &seen->head, (struct cr_moment){0}, &in,
                                              &quorum, fault) == CR_OK;
        seen->is_of_earlier_era = is_signed && quorum.kept_commit != UINT64_MAX;
        seen->note = is_signed ? strdup(read.body) : NULL;
        (void)cr_client_fail(read.why, CR_OK, "%s: %s", seen->source, fault);
    }
    cr_read_free(&read);
    if (seen->note == NULL)
        return cr_cli_fail(read.err == CR_ERR_PERMISSION ? CR_EXIT_AUTH : CR_EXIT_UNKNOWN, "%s",
                           read.why);
    the.count++;
    return CR_EXIT_OK;
}

/* False: the answer is no path in the tree `large`. */
static bool read_root(const json_t *answer, const struct cr_tree_head *large, uint64_t size,
                      struct cr_hash *out)
{
    const json_t *hashes = json_object_get(answer, "path");
    struct cr_tlog_path path = {.index = size - 1};
    uint8_t leaf[CR_TLOG_LEAF_BYTES];
    if (!cr_json_read_hex(json_object_get(answer, "leaf"), leaf, sizeof leaf)) return false;
    while (path.count < CR_TLOG_ROOTS_MAX &&
           cr_json_read_hex(json_array_get(hashes, path.count), path.siblings[path.count].bytes,
                            CR_HASH_BYTES))
        path.count++;
    const struct cr_hash hash = cr_tlog_hash_leaf(leaf, sizeof leaf);
    if (!cr_tlog_includes(&large->root, large->size, hash, &path)) return false;
    *out = cr_tlog_root_at(large->size, hash, &path);
    return true;
}

/* The root that the tree `large` had at a size. *proof: the answer that shows it. */
static bool find_root(const struct cr_tree_head *large, uint64_t size, struct cr_hash *out,
                      json_t **proof)
{
    char path[80];
    bool is_found = size == 0 || size == large->size;
    *out = size == 0 ? cr_tlog_root(&(struct cr_tlog){0}) : large->root;
    (void)snprintf(path, sizeof path, "/v1/tlog/proof?index=%" PRIu64 "&size=%" PRIu64, size - 1,
                   large->size);
    for (uint32_t node = 0; node < the.query.urls.count && !is_found; node++) {
        struct cr_read read;
        is_found = cr_cli_read(&the.query.urls, CR_GET_FROM(node, path), &read) == CR_FOUND &&
                   read_root(read.json, large, size, out);
        json_decref(*proof);
        *proof = cr_read_take(&read);
    }
    return is_found;
}

static int keep_evidence(const struct seen *earlier, const struct seen *later, json_t *proof)
{
    char path[CR_PATH_BYTES_MAX + 48];
    json_t *json =
        json_pack("{s:[s, s], s:O*}", "tree_heads", earlier->note, later->note, "proof", proof);
    (void)snprintf(path, sizeof path, "%s.evidence-%" PRIu64, the.state, cr_wall_ms());
    const bool is_kept = cr_cli_save_json(path, json, cr_cli_write_new) == CR_EXIT_OK;
    json_decref(json);
    return cr_cli_fail(CR_EXIT_VERIFICATION, "%s: the log of %s does not continue that of %s%s%s",
                       earlier->is_of_earlier_era ? "a recovery has abandoned transactions"
                                                  : "quorums have signed two histories",
                       later->source, earlier->source, is_kept ? "; the evidence is in " : "",
                       is_kept ? path : "");
}

static int compare(const struct seen *small, const struct seen *large)
{
    struct cr_hash root;
    json_t *proof = NULL;
    int code = CR_EXIT_OK;
    if (!find_root(&large->head, small->head.size, &root, &proof)) {
        code = cr_cli_fail(
            CR_EXIT_UNKNOWN,
            "no node proves that the %" PRIu64 " entries of %s continue the %" PRIu64
            " of %s: the nodes are behind, have pruned, or have lost entries; name one with "
            "the whole history",
            large->head.size, large->source, small->head.size, small->source);
    } else if (!cr_hash_equal(&root, &small->head.root)) {
        code = keep_evidence(small, large, proof);
    }
    json_decref(proof);
    return code;
}

struct times {
    uint64_t first_s, last_s;
};

/* Correct signers give the time of the commit. */
static struct times times_of(const struct seen *seen)
{
    struct cr_reader in = cr_reader_of((const uint8_t *)seen->note, strlen(seen->note));
    struct times times = {UINT64_MAX, 0};
    struct cr_cosignature line;
    (void)cr_tree_head_read(&in);
    while (cr_cosignature_next(&in, &line)) {
        const uint64_t time_s = __builtin_bswap64(cr_load_le(line.value.time_s, 8));
        times = (struct times){cr_min(times.first_s, time_s), cr_max(times.last_s, time_s)};
    }
    return times;
}

static int compare_all(uint32_t first_node)
{
    const struct seen *largest = the.seen;
    const uint64_t before = first_node > 0 ? the.seen[0].head.size : 0;
    int code = CR_EXIT_OK;
    for (uint32_t i = 0; i < the.count; i++)
        if (the.seen[i].head.size >= largest->head.size) largest = &the.seen[i];
    for (uint32_t i = 0; i < the.count && code != CR_EXIT_VERIFICATION; i++) {
        const struct seen *seen = &the.seen[i];
        const bool is_later = times_of(seen).first_s > times_of(largest).last_s ||
                              (largest->is_of_earlier_era && !seen->is_of_earlier_era);
        const bool has_shrunk = seen->head.size < largest->head.size && is_later;
        const int one = has_shrunk ? keep_evidence(largest, seen, NULL) : compare(seen, largest);
        if (one != CR_EXIT_OK) code = one;
    }
    if (code == CR_EXIT_OK && largest < the.seen + first_node)
        code = cr_cli_fail(CR_EXIT_UNKNOWN, "no node has all %" PRIu64 " entries of the last run",
                           before);
    if (code == CR_EXIT_OK)
        code = cr_cli_check_written(the.state, cr_cli_replace_file(the.state, largest->note));
    if (code != CR_EXIT_OK) return code;
    if (the.query.json) {
        cr_cli_print_json(
            json_pack("{s:o, s:o, s:o, s:i}", "size", cr_json_number(largest->head.size), "root",
                      cr_json_id(&largest->head.root), "previous_size", cr_json_number(before),
                      "nodes", (int)(the.count - first_node)));
    } else {
        printf("one log at %u of %u nodes: %" PRIu64 " entries, %" PRIu64 " of them new\n",
               the.count - first_node, the.query.urls.count, largest->head.size,
               largest->head.size - before);
    }
    return CR_EXIT_OK;
}

static int run_tlog_check(const struct cr_command *command, int words, char **word)
{
    const char *trust = NULL;
    const struct cr_option more[] = {
        CR_OPT_TEXT("state", "FILE", &the.state, "store the tree head here between runs"),
        CR_OPT_TRUST(&trust)};
    int code = cr_cli_open_query(command, words, word, &the.query, more, CR_COUNT_OF(more));
    if (code >= 0) return code;
    if (the.state == NULL)
        return cr_cli_fail(CR_EXIT_USAGE, "--state FILE is missing; the first run makes it");
    if (cr_cli_trust_load(trust, true, &the.trust, &code)) code = add_last_run();
    if (code != CR_EXIT_OK) return code;
    const uint32_t first_node = the.count;
    for (uint32_t node = 0; node < the.query.urls.count; node++) {
        const int one = add_node(node);
        if (one != CR_EXIT_OK) code = one;
    }
    const int compared = the.count > first_node ? compare_all(first_node) : code;
    return compared != CR_EXIT_OK ? compared : code;
}

const struct cr_command cr_tlog_commands[] = {
    {"tlog check", "", run_tlog_check,
     "Verify that all nodes share one append-only transparency log",
     "  $ creto tlog check --trust trust.json --state last-head\n\n"
     "The exit code is 4 if quorums have signed two histories, and 5 if a node was not checked.\n",
     NULL},
    {0},
};
