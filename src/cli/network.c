/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/network.h"

#include <inttypes.h>
#include <string.h>

#include "cli/cli.h"
#include "cli/context/chosen.h"
#include "cli/survey.h"
#include "config/quantity.h"
#include "ledger/governance/settings.h"
#include "os/clock.h"

enum { DECIMALS_MAX = 9, PACE_COMMITS = 64 };

static struct cr_urls *nodes; /* NULL: the command works offline */
static json_t *settings;

void cr_network_use(struct cr_urls *urls)
{
    nodes = urls;
}

struct cr_client *cr_network_client(void)
{
    return nodes != NULL ? nodes->client : NULL;
}

void cr_network_prefer_ready(struct cr_urls *urls)
{
    struct cr_read read;
    if (urls->count == 1 || urls->chosen) return;
    urls->chosen = true;
    (void)!cr_read(urls->client, &cr_status_question, &read); /* if it fails, later reads say why */
    cr_read_free(&read);
}

void cr_network_warn(const char *warning)
{
    static char last[CR_WHY_BYTES];
    if (warning[0] == 0 || strcmp(warning, last) == 0) return;
    (void)snprintf(last, sizeof last, "%s", warning);
    (void)cr_cli_fail(CR_EXIT_OK, "warning: %s", warning);
}

int cr_cli_exit_of_read(const struct cr_read *read)
{
    CR_ASSERT(read->err != CR_OK);
    if (read->err == CR_ERR_UNAVAILABLE) return CR_EXIT_UNKNOWN; /* also 404 not-indexed */
    if (read->status == 404) return CR_EXIT_NOT_FOUND;
    if (read->err == CR_ERR_PERMISSION) return CR_EXIT_AUTH;
    return read->status == 409 ? CR_EXIT_CONFLICT : CR_EXIT_FAILED;
}

/* Such a node is verified only with its CA certificate in the context, whatever --ca-file says. */
static bool names_pinned_node(const char *why)
{
    const struct cr_client *client = cr_network_client();
    for (uint32_t i = 0; client != NULL && i < client->pool.nodes_end; i++) {
        const struct cr_pool_node *node = client->pool.nodes[i];
        if (node != NULL && node->authority != NULL && strstr(why, node->url.origin)) return true;
    }
    return false;
}

/* All access failures share one error code, so the advice is chosen by the error message, which may
 * come from OpenSSL. The first row that matches counts. */
const char *cr_network_access_advice(const char *why)
{
    static const char general[] =
        "see --token-file, --ca-file and --cert-file in 'creto help options'";
    static const char own[] = "give a client certificate that the node accepts with --cert-file";
    static const struct {
        const char *sign, *advice;
    } rows[] = {
        {"not as a creto node", general},
        {"answers 401",
         "give an API token with --token-file; the node's operator creates one with 'creto "
         "token new'"},
        {"answers 403", "give an API token that may write with --token-file; the node's operator "
                        "creates one with 'creto token new NAME --right write'"},
        {"does not speak it", "use the node's TLS port, or http:// for its HTTP port"},
        {"alert unknown ca", own},
        {" mismatch", "use a host name or address that the node's TLS certificate contains"},
        {"has expired", "check this machine's clock, or ask the operator to renew the certificate"},
        {"not yet valid", "check the clocks of this machine and of the node"},
    };
    for (size_t i = 0; i < CR_COUNT_OF(rows); i++)
        if (strstr(why, rows[i].sign) != NULL) return rows[i].advice;
    if (strstr(why, "TLS: ") == NULL || strstr(why, "certificate") == NULL) return general;
    if (strstr(why, " alert ") != NULL) return own; /* the node has sent the refusal */
    if (!names_pinned_node(why)) return "give the node's CA certificate with --ca-file";
    return "the context pins another CA certificate for that node. If its operator has replaced "
           "it, run 'creto context update --authority NAME=FILE', or ask for a new network file";
}

static const char *advice_on(const struct cr_read *read)
{
    const bool is_denied = read->needs_access || read->status == 401 || read->status == 403;
    return is_denied ? cr_network_access_advice(read->why) : "";
}

int cr_cli_read_failure(struct cr_read *read)
{
    const int code = cr_cli_exit_of_read(read);
    const char *title = cr_client_text(read->problem, "title");
    const char *detail =
        json_string_value(json_object_get(read->problem, "detail")); /* may quote a key */
    const char *advice = advice_on(read);
    if (detail == NULL) detail = "";
    if (read->status == 0) {
        (void)cr_cli_fail(code, "%s%s%s", read->why, advice[0] ? "; " : "", advice);
    } else {
        (void)cr_cli_fail(code, "the node answers %d%s%s%s%s%s%s", read->status,
                          title[0] ? ": " : "", title, detail[0] ? ": " : "", detail,
                          advice[0] ? "; " : "", advice);
    }
    cr_read_free(read);
    return code;
}

enum cr_found cr_network_read_status(const struct cr_question *question, const char *list,
                                     struct cr_read *out)
{
    const enum cr_found found = cr_read(cr_network_client(), question, out);
    if (found != CR_FOUND || list == NULL || json_is_array(json_object_get(out->json, list)) ||
        json_object_get(out->json, "timestamp_ms") != NULL)
        return found;
    struct cr_read fuller;
    struct cr_question again = *question;
    again.needs_list = list;
    if (cr_read(cr_network_client(), &again, &fuller) == CR_FOUND) {
        cr_read_free(out);
        *out = fuller;
    } else {
        cr_read_free(&fuller);
    }
    return CR_FOUND;
}

int cr_cli_unknown(const char *what, struct cr_read *read)
{
    const char *advice = advice_on(read);
    cr_read_free(read);
    return cr_cli_fail(CR_EXIT_UNKNOWN, "no node says %s: %s%s%s", what, read->why,
                       advice[0] ? "; " : "", advice);
}

/* ---- the commits that the nodes have ---- */

static enum cr_err read_height(struct cr_client *client, struct cr_client_chain *chain,
                               struct cr_read *read)
{
    if (!cr_client_compares(client)) return CR_OK;
    const enum cr_found found = cr_read(client, &cr_present_question, read);
    cr_read_free(read);
    if (found == CR_FOUND && read->commit > 0) chain->commit_index = read->commit;
    return found == CR_ABSENT ? CR_OK : read->err;
}

int cr_network_confirm_height(struct cr_client *client, struct cr_client_chain *chain)
{
    struct cr_read read;
    return read_height(client, chain, &read) == CR_OK ? CR_EXIT_OK
                                                      : cr_cli_unknown("the present commit", &read);
}

/* Only the reads that follow decide a result, so this one has no warning. */
static bool has_commit(struct cr_client *client, uint64_t index)
{
    char path[64];
    (void)snprintf(path, sizeof path, "/v1/commits?from=%" PRIu64 "&limit=1", index);
    struct cr_call *call = cr_ask_nodes(client, CR_GET(path));
    const bool is_found = call != NULL && cr_call_wait(call) == CR_OK && call->reply.status == 200;
    cr_call_free(call);
    return is_found;
}

enum cr_err cr_network_read_history(struct cr_client *client, struct cr_client_chain *out,
                                    struct cr_read *read)
{
    enum cr_err err = cr_read_chain(client, out, read);
    if (err == CR_OK) err = read_height(client, out, read);
    if (err != CR_OK || !cr_client_compares(client)) return err;
    uint64_t missing = 0, first = cr_max(cr_min(out->first_commit, out->commit_index), 1);
    if (!has_commit(client, first)) {
        missing = first;
        first = cr_max(out->commit_index, first);
    } else if (first > 1 && !has_commit(client, first - 1)) {
        missing = first - 1;
    }
    while (missing + 1 < first) {
        const uint64_t middle = missing + (first - missing) / 2;
        *(has_commit(client, middle) ? &first : &missing) = middle;
    }
    out->first_commit = first;
    return CR_OK;
}

/* ---- details ---- */

/* What the protocol of the chain does not have is absent, like the settings in protocol 1. */
static enum cr_found read_feature(const char *path, struct cr_read *out)
{
    const enum cr_found found = cr_read(nodes->client, CR_GET(path), out);
    return strcmp(cr_client_result(out->problem), "needs-protocol") == 0 ? CR_ABSENT : found;
}

static enum cr_found read_detail(const char *path, const char *what, json_t **out)
{
    struct cr_read read = {0};
    const enum cr_found found = nodes != NULL ? read_feature(path, &read) : CR_FAILED;
    if (nodes != NULL && found != CR_FOUND && found != CR_ABSENT)
        (void)cr_cli_fail(CR_EXIT_OK, "warning: no node says %s: %s", what, read.why);
    *out = cr_read_take(&read);
    return found;
}

json_t *cr_network_detail(const char *path, const char *what)
{
    json_t *answer;
    (void)read_detail(path, what, &answer);
    return answer;
}

/* Asks once. The JSON is false if no node has answered, and null if there is no such thing. */
static const json_t *ask_once(const char *path, const char *what, json_t **kept)
{
    if (*kept != NULL) return *kept;
    const enum cr_found found = read_detail(path, what, kept);
    if (found != CR_FOUND) *kept = found == CR_ABSENT ? json_null() : json_false();
    return *kept;
}

static uint64_t setting(const char *name)
{
    const json_t *answer = ask_once("/v1/settings", "which settings the chain has", &settings);
    return cr_client_number(json_object_get(answer, "settings"), name);
}

/* ---- amounts ---- */

/* Only a chain of protocol 1, which has no settings, names none. */
static bool are_decimals_known(void)
{
    return json_is_null(settings) ||
           json_object_get(json_object_get(settings, "settings"), "token_decimals") != NULL;
}

static uint32_t decimals(void)
{
    return (uint32_t)cr_min(setting("token_decimals"), DECIMALS_MAX);
}

bool cr_network_knows_decimals(void)
{
    (void)decimals();
    return are_decimals_known();
}

struct cr_phrase cr_network_amount(uint64_t units)
{
    struct cr_phrase phrase;
    (void)cr_amount_text(units, decimals(), phrase.text);
    if (!are_decimals_known())
        (void)snprintf(phrase.text, sizeof phrase.text, "%" PRIu64 " units", units);
    return phrase;
}

struct cr_phrase cr_network_money(const json_t *json, const char *name)
{
    return cr_network_amount(cr_client_number(json, name));
}

int cr_network_read_amount(const char *word, bool or_units, uint64_t *units)
{
    uint32_t written = 0;
    struct cr_read read;
    if (!cr_amount_read(word, units, &written)) {
        return cr_cli_fail(
            CR_EXIT_USAGE,
            "'%s' is not an amount: write digits, such as 250, or 10.50 on a network with decimals",
            word);
    }
    if (written == 0 && or_units) return CR_EXIT_OK;
    cr_progress("looking for a node that is ready");
    CR_ASSERT(nodes != NULL);
    const enum cr_found found = read_feature("/v1/settings", &read);
    if (read.err == CR_ERR_PERMISSION) return cr_cli_read_failure(&read);
    if (found != CR_FOUND && found != CR_ABSENT)
        return cr_cli_unknown("how many decimals an amount has", &read);
    json_decref(settings);
    settings = cr_read_take(&read);
    if (found == CR_ABSENT) settings = json_null();
    if (!are_decimals_known())
        return cr_cli_fail(CR_EXIT_UNKNOWN,
                           "the node's settings have no token_decimals; ask another node");
    if (written == decimals()) return CR_EXIT_OK;
    if (decimals() == 0)
        return cr_cli_fail(CR_EXIT_USAGE, "'%s': amounts on this network are whole numbers", word);
    return cr_cli_fail(CR_EXIT_USAGE,
                       "'%s': amounts on this network have exactly %u decimals, as in 10.%.*s",
                       word, decimals(), (int)decimals(), "500000000");
}

/* ---- names ---- */

const char *cr_network_account_word(const char *id)
{
    const struct cr_hash group = cr_validators_group();
    char hex[2 * CR_HASH_BYTES + 1];
    cr_hex_encode(group.bytes, CR_HASH_BYTES, hex);
    return strcmp(id, hex) == 0 ? CR_VALIDATORS_GROUP_NAME : id;
}

static const json_t *validators(void)
{
    static json_t *answer;
    return ask_once("/v1/validators", "which names the ids have", &answer);
}

/* Of the first validator that has this id as its `member`, and how many more do; or "". */
static struct cr_phrase name_by(const char *member, const char *id)
{
    const json_t *list = json_object_get(validators(), "validators");
    const char *name = "";
    uint32_t count = 0;
    struct cr_phrase phrase;
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *item = json_array_get(list, i);
        if (strcmp(id, cr_client_text(item, member)) == 0 && count++ == 0)
            name = cr_client_text(item, "name");
    }
    (void)snprintf(phrase.text, sizeof phrase.text, count > 1 ? "%s and %u more" : "%s", name,
                   count - 1);
    return phrase;
}

static struct cr_phrase named(const char *id, const char *name)
{
    struct cr_phrase phrase;
    const bool has_name = id[0] != 0 && name[0] != 0;
    (void)snprintf(phrase.text, sizeof phrase.text, has_name ? "%.64s (%.90s)" : "%.64s", id, name);
    return phrase;
}

struct cr_phrase cr_network_validator(const char *id)
{
    return named(id, name_by("validator", id).text);
}

/* Only an id stands where the user's name would, so that no node can pass a text off as one. */
struct cr_phrase cr_network_id(const char *id)
{
    struct cr_phrase phrase;
    struct cr_hash hash;
    const char *own = cr_cli_own_name_of(id);
    const bool is_id = cr_hex_decode(id, strlen(id), hash.bytes, CR_HASH_BYTES) == CR_OK;
    if (own != NULL)
        (void)snprintf(phrase.text, sizeof phrase.text, "%s (%.64s)", own, id);
    else
        (void)snprintf(phrase.text, sizeof phrase.text, "%s", is_id || id[0] == 0 ? id : "?");
    return phrase;
}

static struct cr_phrase role_name(const char *role, const char *name)
{
    struct cr_phrase phrase = {""};
    if (name[0] != 0) (void)snprintf(phrase.text, sizeof phrase.text, "%.20s%.70s", role, name);
    return phrase;
}

struct cr_phrase cr_network_name(const char *id)
{
    const char *own = cr_cli_own_name_of(id);
    if (own != NULL) return role_name("", own);
    const struct cr_phrase owned = name_by("owner", id);
    if (cr_network_account_word(id) != id) return role_name("", CR_VALIDATORS_GROUP_NAME);
    if (owned.text[0] != 0) return role_name("owner of ", owned.text);
    if (strcmp(id, cr_client_text(validators(), "operator")) == 0) return role_name("", "decider");
    return role_name("consensus key of ", name_by("signer", id).text);
}

struct cr_phrase cr_network_account(const char *id)
{
    const struct cr_phrase plain = cr_network_id(id);
    return strcmp(plain.text, id) != 0 ? plain : named(id, cr_network_name(id).text);
}

/* ---- dates ---- */

static struct cr_phrase dated(const char *noun, uint64_t number, const char *link, uint64_t unix_ms)
{
    char when[CR_UTC_TIME_BYTES];
    struct cr_phrase phrase;
    const bool is_known = cr_utc_time(unix_ms, when)[0] != 0;
    (void)snprintf(phrase.text, sizeof phrase.text, "%s %" PRIu64 "%s%s", noun, number,
                   is_known ? link : "", when);
    return phrase;
}

/* The Unix time after so long. 0: not in this century. */
static uint64_t from_now(double ms)
{
    return ms >= 0 && ms < 100 * 366 * 86400e3 ? cr_wall_ms() + (uint64_t)ms : 0;
}

struct cr_phrase cr_network_commit(const json_t *json, const char *name)
{
    return dated("commit", cr_client_number(json, name), " at ",
                 cr_client_number(json, "timestamp_ms"));
}

struct pace {
    uint64_t newest; /* commit */
    double ms;       /* between the recent commits; negative if there are too few */
};

/* False: *read says why it has failed. It needs no release. */
static bool read_pace(struct pace *out, struct cr_read *read)
{
    struct cr_client_chain chain;
    char path[96];
    if (cr_network_read_history(nodes->client, &chain, read) != CR_OK) return false;
    const uint64_t from = chain.commit_index > PACE_COMMITS ? chain.commit_index - PACE_COMMITS : 1;
    (void)snprintf(path, sizeof path, "/v1/commits?from=%" PRIu64 "&limit=%d",
                   cr_max(from, chain.first_commit), PACE_COMMITS);
    const bool is_found = cr_read(nodes->client, CR_GET(path), read) == CR_FOUND;
    const json_t *list = json_object_get(read->json, "commits");
    const size_t count = json_array_size(list);
    const uint64_t first_ms = cr_client_number(json_array_get(list, 0), "timestamp_ms");
    const uint64_t last_ms = cr_client_number(json_array_get(list, count - 1), "timestamp_ms");
    cr_read_free(read);
    out->newest = chain.commit_index;
    out->ms = last_ms > first_ms ? (double)(last_ms - first_ms) / (double)(count - 1) : -1;
    return is_found;
}

int cr_network_commits_in(uint64_t ms, uint64_t *out)
{
    struct pace pace;
    struct cr_read read;
    if (!read_pace(&pace, &read))
        return cr_cli_unknown("how many commits the time of --ttl has", &read);
    const double commits = (double)ms / pace.ms + 1;
    *out = pace.ms < 0 ? 0 : commits < UINT32_MAX ? (uint64_t)commits : UINT32_MAX;
    return CR_EXIT_OK;
}

struct cr_phrase cr_network_future_commit(uint64_t index)
{
    struct pace pace;
    struct cr_read read;
    const bool is_to_come = nodes != NULL && read_pace(&pace, &read) && index > pace.newest;
    return dated("commit", index, ", about ",
                 is_to_come ? from_now((double)(index - pace.newest) * pace.ms) : 0);
}

/* An epoch ends by time or by rounds, whichever comes first; a negative limit is none. Rounds are
 * taken to be idle ones, as they mostly are. */
static double earlier_ms(double ms, double rounds)
{
    const double by_rounds = rounds * (double)setting("idle_delay_us") / 1000;
    return ms < 0 || rounds == 0 || (by_rounds > 0 && by_rounds < ms) ? by_rounds : ms;
}

static double measure_ms_until(const json_t *status, const void *subject)
{
    const uint64_t epoch = *(const uint64_t *)subject;
    const uint64_t running = cr_client_number(status, "epoch"), ms = setting("epoch_ms");
    const double rounds = cr_survey_member(status, "next_epoch_rounds");
    const double left_ms = earlier_ms(1000 * cr_survey_member(status, "next_epoch_s"), rounds);
    const double each_ms = earlier_ms(ms > 0 ? (double)ms : -1, (double)setting("epoch_rounds"));
    /* A chain of protocol 1 has no settings that tell the pace of its rounds. */
    const bool has_pace = setting("idle_delay_us") > 0 || rounds < 0;
    if (epoch <= running || left_ms < 0 || !has_pace) return -1;
    return left_ms + (double)(epoch - running - 1) * each_ms;
}

struct cr_phrase cr_network_future_epoch(uint64_t epoch)
{
    const double ms = cr_survey_median(cr_network_client(), "when the next epoch begins",
                                       measure_ms_until, &epoch);
    return dated("epoch", epoch, ", about ", from_now(ms));
}

struct cr_phrase cr_network_from(const json_t *json, const char *epoch, const char *time)
{
    char when[CR_UTC_TIME_BYTES];
    struct cr_phrase phrase;
    const uint64_t number = cr_client_number(json, epoch);
    if (cr_utc_time(cr_client_number(json, time), when)[0] != 0) {
        (void)snprintf(phrase.text, sizeof phrase.text, "after %s, from about epoch %" PRIu64, when,
                       number);
    } else {
        (void)snprintf(phrase.text, sizeof phrase.text, "from %.100s",
                       cr_network_future_epoch(number).text);
    }
    return phrase;
}
