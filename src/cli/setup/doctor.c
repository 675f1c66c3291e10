/* SPDX-License-Identifier: Apache-2.0 */
/* creto doctor: checks whether this machine is fit for a validator. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/timex.h>
#include <unistd.h>

#include "api/access.h"
#include "cli/node_key.h"
#include "cli/query/status.h"
#include "cli/requests.h"
#include "node/signer/consensus_key.h"
#include "node/upkeep/forecast.h"
#include "node/upkeep/shortage.h"
#include "os/clock.h"
#include "os/machine.h"
#include "os/protocol.h"

enum { SYNCS = 20, SYNC_US_MAX = 10 * 1000, FILES_MIN = 8192, DAYS_MIN = 30 };

static json_t *findings, *warnings;
static bool has_faults;

/* Takes `found`. */
static void add(const char *check, bool is_ok, json_t *found, const char *advice)
{
    has_faults |= !is_ok;
    json_array_append_new(findings, json_pack("{s:s, s:b, s:o?, s:s*}", "check", check, "ok", is_ok,
                                              "found", found, "advice", is_ok ? NULL : advice));
}

static void check_disk(const char *folder)
{
    static const uint8_t block[4096] = {1};
    char path[CR_PATH_BYTES_MAX + 16];
    (void)snprintf(path, sizeof path, "%s/doctor.XXXXXX", folder);
    const int fd = mkostemp(path, O_CLOEXEC);
    bool works = fd >= 0 && unlink(path) == 0;
    const uint64_t began_us = cr_now_us();
    for (uint32_t i = 0; works && i < SYNCS; i++)
        works = pwrite(fd, block, sizeof block, 0) == sizeof block && fdatasync(fd) == 0;
    const uint64_t us = (cr_now_us() - began_us) / SYNCS;
    if (works) {
        add("disk", us <= SYNC_US_MAX, json_sprintf("%" PRIu64 " us for a sync", us),
            "each round waits for one; put storage.path on a local SSD");
    } else {
        add("disk", false, json_sprintf("%s: %s", folder, strerror(errno)),
            "the user of the node must be able to write there");
    }
    if (fd >= 0) (void)close(fd);
}

static void check_shortage(const struct cr_config *config)
{
    const struct cr_shortage shortage = cr_shortage_find(config);
    if (shortage.level == CR_SPACE_AMPLE) return;
    add("space", shortage.level < CR_SPACE_SHORT, json_string(shortage.text),
        "delete other files on that disk, or enlarge it");
}

/* 0 also if the node has no state yet. */
static uint64_t count_state_files(const struct cr_config *config)
{
    char path[CR_PATH_BYTES_MAX];
    uint64_t count = 0;
    DIR *folder = cr_path_join(path, config->data, "state") ? opendir(path) : NULL;
    if (folder == NULL) return 0;
    while (readdir(folder) != NULL)
        count++;
    (void)closedir(folder);
    return count;
}

/* The files of entries and pages stay open, and clients may take half of the limit. */
static void check_files(const struct cr_config *config)
{
    const uint64_t needed = cr_max(FILES_MIN, 3 * count_state_files(config));
    struct rlimit files = {0};
    char advice[100];
    (void)getrlimit(RLIMIT_NOFILE, &files);
    (void)snprintf(advice, sizeof advice,
                   "raise the hard limit to %" PRIu64 " or more, as the service does", needed);
    add("files", files.rlim_max >= needed,
        json_sprintf("%ju may be open", (uintmax_t)files.rlim_max), advice);
}

static void check_memory(const struct cr_config *config)
{
    const struct cr_memory_plan plan = cr_shortage_of_memory(config);
    add("memory", !plan.is_short,
        json_sprintf("%" PRIu64 " MiB, with a budget of %" PRIu64 " MiB for pages",
                     plan.bytes >> 20, plan.budget_bytes >> 20),
        plan.advice);
    if (plan.advice[0] != 0) { /* also as a warning */
        json_object_set_new(json_array_get(findings, json_array_size(findings) - 1), "advice",
                            json_string(plan.advice));
    }
}

static void check_system(const struct cr_config *config)
{
    const uint32_t cores = cr_machine_cores(), buffer = cr_machine_udp_buffer_bytes();
    const int clock = adjtimex(&(struct timex){0});
    const bool is_synchronised = clock >= 0 && clock != TIME_ERROR;
    add("clock", is_synchronised,
        json_string(is_synchronised ? "synchronised" : "not synchronised"),
        "run an NTP service, such as chrony");
    add("cores", cores >= 2, json_sprintf("%u allowed", cores), "give the node two or more");
    check_files(config);
    add("udp", buffer >= CR_UDP_BUFFER_BYTES, json_sprintf("buffers of %u bytes", buffer),
        CR_UDP_BUFFER_ADVICE);
}

static void check_key(const struct cr_config *config, const char *name)
{
    char path[CR_PATH_BYTES_MAX];
    struct stat file;
    if (!cr_path_join(path, config->keys, name) || stat(path, &file) != 0) {
        add("key", false, json_sprintf("%s: %s", name, strerror(errno)),
            "run this as the user of the node, after 'creto init'");
        return;
    }
    add("key", file.st_uid == geteuid() && (file.st_mode & 0177) == 0,
        json_sprintf("%s has mode %o and owner %u", name, file.st_mode & 0777, file.st_uid),
        "it needs mode 600, and this command must run as its owner");
}

static void check_access(const struct cr_config *config)
{
    struct cr_config_failure failure;
    if (!cr_access_check(config, &failure))
        add("access", false, json_string("TLS or API tokens would stop the next start"),
            failure.text);
}

static void check_signer(const struct cr_config *config)
{
    char path[CR_PATH_BYTES_MAX];
    struct cr_store_failure failure;
    union cr_key_answer answer;
    if (!cr_path_join(path, config->keys, "consensus.key")) return;
    struct cr_consensus_key *key = cr_consensus_key_read_reference(path);
    if (key == NULL) return;
    const bool works = cr_consensus_key_use(key, CR_KEY_LAST, &(struct cr_hash){0}, "", 0, &answer,
                                            &failure) == CR_OK;
    add("signer", works, json_string(works ? "it has the key" : failure.text), "the node needs it");
    cr_consensus_key_free(key);
}

static void check_version(struct cr_urls *urls, uint32_t node, const struct cr_read *status)
{
    struct cr_read protocol = {0};
    if (status->err != CR_OK) {
        add("version", false, json_string(status->why), "check --api");
    } else if (cr_cli_read(urls, CR_GET_FROM(node, "/v1/protocol"), &protocol) == CR_FAILED) {
        add("version", false, json_string(protocol.why), "check --api");
    } else {
        const char *version = cr_client_text(status->json, "version");
        const uint64_t known = cr_client_number(protocol.json, "known");
        char knows[48] = "does not tell its protocol";
        if (known > 0) (void)snprintf(knows, sizeof knows, "knows protocol %" PRIu64, known);
        add("version", strcmp(version, CR_VERSION) == 0 && known == cr_newest_protocol(),
            json_sprintf("%s has %s and %s", urls->list[node], version, knows),
            "this is " CR_VERSION "; see docs/guides/upgrade.md");
    }
    cr_read_free(&protocol);
}

/* False: the node has no such metric. */
static bool read_decimal(const struct cr_read *reply, const char *name, double *out)
{
    char start[64], digits[24] = "";
    const size_t count = (size_t)snprintf(start, sizeof start, "\n%s ", name);
    const char *at = memmem(reply->body, reply->body_bytes, start, count);
    if (at == NULL) return false;
    const size_t left = reply->body_bytes - (size_t)(at - reply->body) - count;
    memcpy(digits, at + count, cr_min(left, sizeof digits - 1));
    *out = strtod(digits, NULL);
    return true;
}

static bool read_metric(const struct cr_read *reply, const char *name, uint64_t *out)
{
    double value;
    if (!read_decimal(reply, name, &value)) return false;
    *out = value >= 0 && value < 0x1p64 ? (uint64_t)value : UINT64_MAX;
    return true;
}

/* A node has this figure when it has signed a vertex. */
static void check_signing_time(const struct cr_config *config, const struct cr_read *metrics,
                               const char *url)
{
    char path[CR_PATH_BYTES_MAX];
    double signing_s, round_s;
    if (!cr_path_join(path, config->keys, "consensus.key") ||
        cr_cli_node_key_label(path).text[0] == 0 ||
        !read_decimal(metrics, "creto_signer_seconds{quantile=\"0.5\"}", &signing_s) ||
        !read_decimal(metrics, "creto_round_delay_seconds", &round_s))
        return;
    add("signing", signing_s <= round_s,
        json_sprintf("%.0f us for a signature at %s, and round_delay_us is %.0f", signing_s * 1e6,
                     url, round_s * 1e6),
        "each round waits for one; use a faster module, or have the decider raise that setting");
}

static void check_room(const struct cr_read *reply, const char *url, const char *what)
{
    char time_name[32], growth_name[40];
    uint64_t seconds, growth;
    (void)snprintf(time_name, sizeof time_name, "creto_%s_full_seconds", what);
    (void)snprintf(growth_name, sizeof growth_name, "creto_%s_growth_bytes", what);
    if (!read_metric(reply, time_name, &seconds) || !read_metric(reply, growth_name, &growth))
        return;
    const uint64_t days = seconds / CR_FORECAST_DAY_S;
    add("capacity", days >= DAYS_MIN,
        json_sprintf("the %s of %s is full in %s%" PRIu64 " days, at %.1f MB a day", what, url,
                     days >= CR_FORECAST_DAYS_MAX ? "more than " : "", days, (double)growth / 1e6),
        "see docs/guides/capacity.md");
}

/* The status has the cause. */
static void check_proofs(struct cr_urls *urls, uint32_t node, const struct cr_read *metrics)
{
    struct cr_read status;
    uint64_t is_failing;
    if (!read_metric(metrics, "creto_proofs_failing", &is_failing) || !is_failing) return;
    const bool is_read =
        cr_cli_read(urls, CR_GET_FROM(node, "/v1/node/status"), &status) == CR_FOUND;
    add("proofs", false,
        json_sprintf("%s: %s", urls->list[node],
                     is_read ? cr_client_text(status.json, "advice") : status.why),
        "see CretoProofsFail in docs/guides/runbooks.md");
    cr_read_free(&status);
}

/* Only a running node knows how fast it grows. */
static void check_capacity(const struct cr_config *config, struct cr_urls *urls, uint32_t node)
{
    struct cr_read metrics;
    if (cr_cli_read(urls, CR_GET_FROM(node, "/metrics", .is_raw = true), &metrics) == CR_FOUND) {
        check_room(&metrics, urls->list[node], "disk");
        check_room(&metrics, urls->list[node], "memory");
        check_proofs(urls, node, &metrics);
        check_signing_time(config, &metrics, urls->list[node]);
    } else if (metrics.err == CR_ERR_UNAVAILABLE) {
        add("capacity", false, json_string(metrics.why), "run this again when the node answers");
    } else { /* another member's proxy need not pass its metrics on */
        (void)cr_cli_fail(CR_EXIT_OK, "warning: the capacity is not checked: %s", metrics.why);
    }
    cr_read_free(&metrics);
}

/* Repeats all that the node says is wrong. The cause may be another machine, or may pass by itself,
 * so these warnings do not change the exit code. */
static void collect_warnings(const json_t *status, const char *url)
{
    json_t *list = cr_status_findings(status);
    for (size_t i = 0; i < json_array_size(list); i++)
        json_object_set_new(json_array_get(list, i), "api", json_string(url));
    json_array_extend(warnings, list);
    json_decref(list);
}

static void check_node(const struct cr_config *config, struct cr_urls *urls, uint32_t node,
                       bool is_named)
{
    struct cr_read status;
    const enum cr_found found = cr_cli_read(urls, CR_GET_FROM(node, "/v1/node/status"), &status);
    if (is_named)
        check_version(urls, node, &status);
    else if (found != CR_FOUND)
        (void)cr_cli_fail(CR_EXIT_OK, "warning: no node says how healthy it is: %s", status.why);
    collect_warnings(status.json, urls->list[node]);
    cr_read_free(&status);
    check_capacity(config, urls, node);
}

static void print_findings(void)
{
    for (size_t i = 0; i < json_array_size(findings); i++) {
        const json_t *one = json_array_get(findings, i);
        const char *advice = cr_client_text(one, "advice");
        const bool is_ok = json_is_true(json_object_get(one, "ok"));
        const char *verdict = !is_ok ? "FIX" : advice[0] ? "WARN" : "ok";
        printf("%-5s %-8s %s%s%s\n", verdict, cr_client_text(one, "check"),
               cr_client_text(one, "found"), advice[0] ? ": " : "", advice);
    }
    for (size_t i = 0; i < json_array_size(warnings); i++) {
        const json_t *one = json_array_get(warnings, i);
        const char *found = cr_client_text(one, "found");
        printf("%-5s %-8s %s: %s%s%s\n", "WARN", "node", cr_client_text(one, "api"), found,
               found[0] ? ": " : "", cr_client_text(one, "advice"));
    }
}

/* By the lock of its data folder. */
static bool is_running(const struct cr_config *config)
{
    char path[CR_PATH_BYTES_MAX];
    const int fd = cr_path_join(path, config->data, "lock") ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    const bool is_locked = fd >= 0 && flock(fd, LOCK_SH | LOCK_NB) != 0;
    if (fd >= 0) (void)close(fd);
    return is_locked;
}

static int run_doctor(const struct cr_command *command, int words, char **word)
{
    static struct cr_config config;
    static struct cr_nodes nodes;
    static struct cr_urls urls;
    bool json = false;
    const struct cr_option list[] = {CR_OPT_JSON(&json), CR_OPT_NODES_WITH(&nodes, NULL)};
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), NULL);
    if (code >= 0) return code;
    code = cr_cli_config_load(nodes.home, &config);
    const bool is_named = nodes.api != NULL || nodes.client.context != NULL;
    if (code == CR_EXIT_OK && !is_named) nodes.home = config.home;
    if (code == CR_EXIT_OK && (is_named || is_running(&config))) code = cr_cli_urls(&nodes, &urls);
    if (code != CR_EXIT_OK) return code;
    findings = json_array();
    warnings = json_array();
    check_disk(access(config.data, F_OK) == 0 ? config.data : dirname(config.data));
    check_shortage(&config);
    check_system(&config);
    check_memory(&config);
    check_key(&config, "consensus.key");
    check_key(&config, "transport.key");
    check_signer(&config);
    check_access(&config);
    for (uint32_t node = 0; node < urls.count; node++)
        check_node(&config, &urls, node, is_named);
    cr_progress_end();
    if (json) {
        cr_cli_print_json(json_pack("{s:b, s:O, s:O}", "ok", !has_faults, "checks", findings,
                                    "warnings", warnings));
    } else {
        print_findings();
    }
    return has_faults ? CR_EXIT_FAILED : CR_EXIT_OK;
}

const struct cr_command cr_doctor_commands[] = {
    {"doctor", "", run_doctor, "Check whether this machine is fit for a validator",
     "  $ creto doctor --home /var/lib/creto --api http://a.example:7080\n\n"
     "A line with FIX is a fault, and the exit code is then 1. A line with WARN does not\n"
     "change the exit code. It names a risk, or repeats what a running node reports.\n",
     NULL},
    {0},
};
