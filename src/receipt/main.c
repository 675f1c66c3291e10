/* SPDX-License-Identifier: Apache-2.0 */
/* creto-verify: checks a receipt offline. It has no network and no storage, and uses OpenSSL only
 * for the ciphers of --open. tools/windows builds it for Windows, without that option. */
#include <errno.h>
#include <getopt.h>
#include <stdlib.h>

#include "base/text.h"
#include "crypto/mldsa/verify.h"
#include "os/clock.h"
#include "os/exit.h"
#include "receipt/context.h"
#include "receipt/expect.h"
#include "receipt/sealed.h"
#include "json/parse.h"
#include "json/print.h"

enum { RECEIPT_MIB_MAX = 4, TRUST_MIB_MAX = 64, ALSO_MAX = 8 };

#ifdef _WIN32
#define HAS_CIPHERS false
#define OPEN_HELP   "not on Windows: show a sealed value"
#else
#define HAS_CIPHERS true
#define OPEN_HELP   "also show a sealed value, using the secret from 'creto seal disclose'"
#endif

static const char usage[] =
    "Check the receipt of a transaction, record, balance or contract, offline.\n\n"
    "usage: creto-verify RECEIPT --trust FILE [--expect NAME=VALUE]... [--strict]\n"
    "                    [--also RECEIPT]... [--transaction FILE] [--open FILE] [--unproven]\n"
    "                    [--fingerprint HEX] [--json]\n\n"
    "  --trust FILE         the network file, or a trust file from 'creto trust new'\n"
    "  --fingerprint HEX    refuse a network file with a different fingerprint\n"
    "  --context NAME|FILE  instead of --trust; default: $CRETO_CONTEXT, or the current context\n"
    "  --expect NAME=VALUE  a fact that the receipt must prove. NAME is id, sender, key, value,\n"
    "                       owner, receiver, amount (in units), account (of a balance), age\n"
    "                       (maximum, in seconds) or state (default: final or present).\n"
    "                       For a call: contract, code, function, event or data.\n"
    "                       With state=contract: contract, code, owner or notice\n"
    "  --strict             refuse a receipt whose signers are retired; implied by --expect age\n"
    "  --also RECEIPT       a second receipt: FILE.date proves a time by which the first existed,\n"
    "                       and FILE.put proves who wrote a record\n"
    "  --transaction FILE   the transaction, if it is too large for the receipt (45,000 bytes)\n"
    "  --open FILE          " OPEN_HELP "\n"
    "  --unproven           let --open accept a record receipt, which does not prove the sender\n"
    "  --json               print what is proven as JSON\n\n"
    "Exit codes:\n"
    "  0  the printed facts are proven; without --expect, they may describe a rejection\n"
    "  1  the receipt is valid, but does not prove what you expect\n"
    "  2  wrong usage\n"
    "  4  the receipt is invalid\n"
    "  5  the trust file does not show that the receipt's signers are a quorum\n";

static struct {
    const char *receipt, *trust, *context, *fingerprint, *transaction, *secret, *also[ALSO_MAX];
    uint32_t also_count;
    bool json, expects, is_strict, is_unproven, is_transaction_used;
    struct cr_expectation expected;
} given;

static void print_json(json_t *json)
{
    (void)cr_print_quoted(json);
    putchar('\n');
    json_decref(json);
}

/* The sender of a receipt may have chosen the name of its file. */
static _Noreturn void fail(enum cr_exit code, const char *path, const char *why)
{
    char text[1024];
    (void)snprintf(text, sizeof text, "%.500s: %s", path, why);
    cr_text_make_visible(text);
    fprintf(stderr, "creto-verify: %s\n", text);
    if (given.json) print_json(json_pack("{s:s, s:i}", "error", text, "exit_code", code));
    exit((int)code);
}

/* ---- ML-DSA ---- */

static struct cr_prepared_key *prepare(const struct cr_public_key *key)
{
    struct cr_prepared_key *prepared = aligned_alloc(64, cr_mldsa_key_bytes(key->alg));
    CR_ASSERT(prepared != NULL);
    cr_mldsa_prepare(cr_mldsa_kernels("scalar"), 1, &key, &prepared);
    return prepared;
}

static void forget(struct cr_prepared_key *key)
{
#ifdef _WIN32
    _aligned_free(key);
#else
    free(key);
#endif
}

static void verify(struct cr_verify_item *items, uint32_t count)
{
    cr_mldsa_verify(cr_mldsa_kernels("scalar"), items, count);
}

/* ---- files ---- */

struct file {
    uint8_t *bytes;
    size_t count;
};

static struct file read_file(const char *path, size_t mib_max)
{
    const size_t max = mib_max << 20;
    struct file file = {.bytes = malloc(max + 1)};
    FILE *stream = strcmp(path, "-") == 0 ? stdin : fopen(path, "re");
    if (!stream && strpbrk(path, "*?") && (errno == ENOENT || errno == EINVAL))
        fail(CR_EXIT_USAGE, path, "no such file; give the name of one file, without wildcards");
    if (!stream || !file.bytes) fail(CR_EXIT_USAGE, path, strerror(errno));
    file.count = fread(file.bytes, 1, max + 1, stream);
    if (ferror(stream)) fail(CR_EXIT_USAGE, path, strerror(errno));
    if (file.count > max) fail(CR_EXIT_USAGE, path, "it is too large to be the right file");
    if (stream != stdin) (void)fclose(stream);
    return file;
}

/* With room for one more byte. */
static struct file read_text(const char *path, size_t mib_max)
{
    const struct file file = read_file(path, mib_max);
    struct file text = {.bytes = calloc(CR_TEXT_PLAIN_BYTES(file.count) + 1, 1)};
    CR_ASSERT(text.bytes != NULL);
    text.count = cr_text_plain(file.bytes, file.count, (char *)text.bytes);
    free(file.bytes);
    return text;
}

static json_t *parse_file(const char *path, char why[CR_JSON_WHY_BYTES])
{
    const struct file text = read_text(path, TRUST_MIB_MAX);
    json_t *json = cr_json_parse((const char *)text.bytes, text.count, 0, why);
    free(text.bytes);
    return json;
}

static void check_fingerprint(const struct cr_user_context *context)
{
    const char *why;
    if (!given.fingerprint) return;
    const enum cr_err err = cr_context_check_fingerprint(context, given.fingerprint, &why);
    if (err == CR_OK) return;
    fail(err == CR_ERR_CONFIG ? CR_EXIT_USAGE : CR_EXIT_VERIFICATION,
         given.context ? given.context : given.trust, why);
}

static json_t *read_trust(struct cr_trust *out)
{
    static struct cr_user_context context;
    char why[CR_CONTEXT_WHY_BYTES];
    if (given.context) {
        if (cr_context_load(given.context, parse_file, &context, why) != CR_OK)
            fail(CR_EXIT_USAGE, "context", why);
    } else {
        json_t *json = parse_file(given.trust, why);
        if (json && !cr_is_network_file(json) && cr_trust_read(json, out, why)) {
            if (!given.fingerprint) return json;
            fail(CR_EXIT_USAGE, given.trust,
                 "--fingerprint needs a network file, not a trust file");
        }
        if (!cr_is_network_file(json) || !cr_context_read(json, &context, why))
            fail(CR_EXIT_USAGE, given.trust, why);
    }
    check_fingerprint(&context);
    *out = context.trust;
    return json_incref(context.proven);
}

static void choose_context(void)
{
    static char current[CR_OWN_NAME_BYTES_MAX + 1];
    if (given.trust && given.context) fail(CR_EXIT_USAGE, "usage", "give --trust or --context");
    if (given.trust || given.context) return;
    given.context = cr_context_of_environment();
    if (!given.context && cr_context_current(current)) given.context = current;
}

static void warn_if_repeated(bool is_repeated, const char *option)
{
    if (!is_repeated) return;
    fprintf(stderr, "creto-verify: warning: %s is given more than once; only the last one counts\n",
            option);
}

static void set_path(const char **out, const char *option)
{
    warn_if_repeated(*out != NULL, option);
    *out = optarg;
}

static void set_switch(bool *out, const char *option)
{
    warn_if_repeated(*out, option);
    *out = true;
}

static void read_options(int count, char **word)
{
    static const struct option options[] = {{"trust", required_argument, NULL, 't'},
                                            {"transaction", required_argument, NULL, 'x'},
                                            {"json", no_argument, NULL, 'j'},
                                            {"version", no_argument, NULL, 'v'},
                                            {"help", no_argument, NULL, 'h'},
                                            {"expect", required_argument, NULL, 'e'},
                                            {"strict", no_argument, NULL, 's'},
                                            {"also", required_argument, NULL, 'a'},
                                            {"open", required_argument, NULL, 'o'},
                                            {"unproven", no_argument, NULL, 'u'},
                                            {"context", required_argument, NULL, 'c'},
                                            {"fingerprint", required_argument, NULL, 'f'},
                                            {0}};
    char why[CR_JSON_WHY_BYTES];
    for (int option; (option = getopt_long(count, word, "h", options, NULL)) != -1;) {
        switch (option) {
        case 't': set_path(&given.trust, "--trust"); break;
        case 'c': set_path(&given.context, "--context"); break;
        case 'f':
            if (given.fingerprint) fail(CR_EXIT_USAGE, "--fingerprint", "it is given twice");
            given.fingerprint = optarg;
            break;
        case 'x': set_path(&given.transaction, "--transaction"); break;
        case 'o': set_path(&given.secret, "--open"); break;
        case 'e':
            given.expects = true;
            if (!cr_expectation_add(&given.expected, optarg, why))
                fail(CR_EXIT_USAGE, "--expect", why);
            break;
        case 'a':
            if (given.also_count == ALSO_MAX)
                fail(CR_EXIT_USAGE, "--also", "it is given too often");
            given.also[given.also_count++] = optarg;
            break;
        case 's': set_switch(&given.is_strict, "--strict"); break;
        case 'u': set_switch(&given.is_unproven, "--unproven"); break;
        case 'j': set_switch(&given.json, "--json"); break;
        case 'v':
        case 'h':
            /* A receipt whose file is called --help must not pass. */
            fputs(option == 'h' ? usage : "creto-verify " CR_VERSION "\n", stdout);
            exit(count == 2 ? CR_EXIT_OK : CR_EXIT_USAGE);
        default: fail(CR_EXIT_USAGE, "usage", "see --help");
        }
    }
    choose_context();
    if (optind + 1 != count || (!given.trust && !given.context))
        fail(CR_EXIT_USAGE, "usage", "creto-verify RECEIPT --trust FILE; see --help");
    if (given.secret && !HAS_CIPHERS) {
        fail(CR_EXIT_USAGE, "--open",
             "the Windows binary cannot open sealed values; use creto-verify for Linux, or check "
             "the receipt without this option");
    }
    if (given.is_unproven && !given.secret) fail(CR_EXIT_USAGE, "usage", "--unproven needs --open");
    if (!cr_expectation_end(&given.expected, why)) fail(CR_EXIT_USAGE, "--expect", why);
    given.is_strict |= given.expected.texts[CR_EXPECTED_AGE] != NULL; /* a thief writes any time */
    given.receipt = word[optind];
}

static bool lacks_transaction(const struct cr_receipt *receipt)
{
    return receipt->kind == CR_TREE_OF_LOG && receipt->tx.ops_count == 0;
}

/* `tx` may be empty. If there are several receipts, it belongs to the one without its own. */
static void check_receipt(const char *path, struct file tx, const struct cr_trust *trust,
                          struct cr_receipt *out)
{
    struct file text = read_text(path, RECEIPT_MIB_MAX);
    text.count = cr_lines_tidy((char *)text.bytes, text.count);
    if (!cr_receipt_read(out, text.bytes, text.count)) fail(CR_EXIT_VERIFICATION, path, out->why);
    const bool takes_it = given.also_count == 0 || lacks_transaction(out);
    given.is_transaction_used |= takes_it && out->kind == CR_TREE_OF_LOG;
    if (takes_it && !cr_receipt_attach(out, tx.bytes, tx.count))
        fail(CR_EXIT_VERIFICATION, path, out->why);
    const enum cr_err err = cr_receipt_check(out, trust);
    if (err != CR_OK)
        fail(err == CR_ERR_UNAVAILABLE ? CR_EXIT_UNKNOWN : CR_EXIT_VERIFICATION, path, out->why);
    if (lacks_transaction(out))
        fail(CR_EXIT_USAGE, path, "its transaction is a file of its own: add --transaction FILE");
    free(text.bytes);
}

static void disclose(struct cr_receipt *receipt, const struct cr_trust *trust)
{
    static struct cr_plaintext plaintext;
    const struct file secret = read_text(given.secret, 1);
    const char *text = (const char *)secret.bytes;
    const bool is_record = receipt->kind == CR_TREE_OF_STATE;
    if (is_record && !given.is_unproven)
        fail(CR_EXIT_VERIFICATION, given.secret,
             "secret: it needs the receipt of a transaction; --unproven does without the sender");
    const bool is_open =
        is_record ? cr_receipt_disclose_record(receipt, &trust->genesis_id, text, &plaintext)
                  : cr_receipt_disclose(receipt, &trust->genesis_id, text, &plaintext);
    if (!is_open) fail(CR_EXIT_VERIFICATION, given.secret, receipt->why);
    free(secret.bytes);
}

int main(int count, char **word)
{
    static const struct cr_verifier verifier = {"scalar", 1, prepare, forget, verify};
    static struct cr_receipt receipt, other;
    struct cr_trust trust;
    struct file tx = {0};
    read_options(count, word);
    cr_verifier_use(&verifier);
    json_t *trust_json = read_trust(&trust);
    if (given.transaction) tx = read_file(given.transaction, RECEIPT_MIB_MAX);
    check_receipt(given.receipt, tx, &trust, &receipt);
    for (uint32_t i = 0; i < given.also_count; i++) {
        check_receipt(given.also[i], tx, &trust, &other);
        if (!cr_receipt_add(&receipt, &other))
            fail(CR_EXIT_VERIFICATION, given.also[i], receipt.why);
    }
    if (given.transaction && !given.is_transaction_used)
        fputs("creto-verify: warning: --transaction has no effect: no receipt needs it\n", stderr);
    if (HAS_CIPHERS && given.secret) disclose(&receipt, &trust);
    if (given.is_strict && receipt.quorum.is_retired)
        fail(CR_EXIT_UNKNOWN, given.receipt, "quorum: " CR_RETIRED_TEXT);
    if (given.expects && !cr_receipt_meets(&receipt, &given.expected, cr_wall_ms()))
        fail(CR_EXIT_FAILED, given.receipt, receipt.why);
    if (given.json)
        print_json(cr_receipt_json(&receipt));
    else
        cr_receipt_print(&receipt);
    if (fflush(stdout) != 0 || ferror(stdout))
        fail(CR_EXIT_USAGE, "standard output", strerror(errno));
    json_decref(trust_json);
    free(tx.bytes);
    return CR_EXIT_OK;
}
