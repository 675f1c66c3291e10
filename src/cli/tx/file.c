/* SPDX-License-Identifier: Apache-2.0 */
/* creto file add|check|compare|erase: a keyed hash in the ledger; the file and its key stay
 * outside. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <openssl/evp.h>
#include <stdlib.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/audit/receipts.h"
#include "cli/query/query.h"
#include "cli/seal/put.h"
#include "cli/tx/tx.h"
#include "crypto/openssl.h"
#include "store/files.h"
#include "wire/applied.h"

static struct {
    struct cr_words words;
    const char *path;
    char key_path[CR_PATH_BYTES_MAX + 16], receipt_path[CR_PATH_BYTES_MAX + 16];
    json_t *key_file; /* {"hmac_key": HEX, "value": TEXT} */
    struct cr_hash key;
    char value[128];
} the;

static void name_files(const char *path)
{
    the.path = path;
    (void)snprintf(the.key_path, sizeof the.key_path, "%s.creto", path);
    (void)snprintf(the.receipt_path, sizeof the.receipt_path, "%s.tlog-proof", path);
}

static int fail_to_use(const char *path)
{
    const int number = errno;
    return cr_cli_fail(cr_cli_exit_of(cr_path_error(number)), "%s: %s", path, strerror(number));
}

static int hash_stream(FILE *file, EVP_MD_CTX *hmac)
{
    uint8_t bytes[64 * 1024];
    char hex[2 * CR_HASH_BYTES + 1];
    uint64_t total = 0;
    bool is_good = true;
    cr_progress("reading the file");
    for (size_t count; is_good && (count = fread(bytes, 1, sizeof bytes, file)) > 0; total += count)
        is_good = EVP_DigestSignUpdate(hmac, bytes, count) == 1;
    if (ferror(file)) return fail_to_use(the.path);
    if (!is_good || EVP_DigestSignFinal(hmac, bytes, &(size_t){sizeof bytes}) != 1)
        return cr_cli_fail(CR_EXIT_FAILED, "OpenSSL cannot compute an HMAC");
    cr_hex_encode(bytes, CR_HASH_BYTES, hex);
    (void)snprintf(the.value, sizeof the.value, "{\"hmac-sha256\":\"%s\",\"bytes\":%" PRIu64 "}",
                   hex, total);
    return CR_EXIT_OK;
}

/* Sets the.value. */
static int hash_file(void)
{
    struct stat status;
    if (stat(the.path, &status) == 0 && !S_ISREG(status.st_mode))
        return cr_cli_fail(CR_EXIT_USAGE, "%s is not a regular file", the.path);
    FILE *file = fopen(the.path, "re");
    if (file == NULL) return fail_to_use(the.path);
    EVP_PKEY *key = EVP_PKEY_new_raw_private_key_ex(cr_openssl_context(), "HMAC", NULL,
                                                    the.key.bytes, sizeof the.key);
    EVP_MD_CTX *hmac = EVP_MD_CTX_new();
    const bool is_ready =
        key && hmac &&
        EVP_DigestSignInit_ex(hmac, NULL, "SHA256", cr_openssl_context(), NULL, key, NULL) == 1;
    const int code = is_ready ? hash_stream(file, hmac)
                              : cr_cli_fail(CR_EXIT_FAILED, "OpenSSL cannot compute an HMAC");
    EVP_MD_CTX_free(hmac);
    EVP_PKEY_free(key);
    (void)fclose(file);
    return code;
}

static int load_key(void)
{
    int code;
    if (access(the.key_path, F_OK) != 0 && errno == ENOENT)
        return cr_cli_fail(CR_EXIT_NOT_FOUND, "there is no %s: the file was erased, or never added",
                           the.key_path);
    the.key_file = cr_cli_load_json(the.key_path, &code);
    if (the.key_file == NULL) return code;
    if (cr_json_read_hex(json_object_get(the.key_file, "hmac_key"), the.key.bytes, sizeof the.key))
        return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_USAGE, "%s is not a key of 'creto file add'", the.key_path);
}

static int check_unchanged(const char *advice)
{
    const int code = hash_file();
    if (code != CR_EXIT_OK || strcmp(the.value, cr_client_text(the.key_file, "value")) == 0)
        return code;
    return cr_cli_fail(CR_EXIT_VERIFICATION, "%s has changed since it was added%s", the.path,
                       advice);
}

/* ---- add ---- */

static int make_key(void)
{
    if (getrandom(&the.key, sizeof the.key, 0) != sizeof the.key)
        return cr_cli_fail(CR_EXIT_FAILED, "no random bytes");
    if (access(the.receipt_path, F_OK) == 0)
        return cr_cli_check_written(the.receipt_path, CR_ERR_EXISTS);
    int code = hash_file();
    the.key_file = json_pack("{s:o, s:s}", "hmac_key", cr_json_id(&the.key), "value", the.value);
    if (code == CR_EXIT_OK)
        code = cr_cli_save_json(the.key_path, the.key_file, cr_cli_write_secret);
    return code != CR_EXIT_OK || cr_files_sync_parent(&cr_files_system, the.key_path)
               ? code
               : fail_to_use(the.key_path);
}

/* The key of an interrupted run is used again, so that the command goes on with its transaction. */
static json_t *make_put(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    struct cr_record_key record;
    (void)urls;
    name_files(words->list[0]);
    const bool has_key = access(the.key_path, F_OK) == 0;
    *code = cr_record_key_read(words->list[1], false, &record) ? CR_EXIT_OK : CR_EXIT_USAGE;
    if (*code == CR_EXIT_OK) *code = has_key ? load_key() : make_key();
    if (*code == CR_EXIT_OK && has_key)
        *code = check_unchanged("; add the new version under another file name");
    if (*code != CR_EXIT_OK) return NULL;
    json_t *put = json_pack("{s:s, s:o, s:s}", "op", "put", "key",
                            cr_record_json(record.bytes, record.count), "value", the.value);
    if (cr_sealed_put.file == NULL) return put;
    char *with_key = json_dumps(the.key_file, JSON_COMPACT); /* so that readers can check it */
    json_object_set_new(put, "value", json_string(with_key));
    free(with_key);
    return json_pack("[o]", put);
}

static int run_file_add(const struct cr_command *command, int words, char **word)
{
    const struct cr_option option = CR_OPT_SEAL(&cr_sealed_put);
    const struct cr_tx_command own = cr_sealed_put_add_hooks(
        words, word, (struct cr_tx_command){&option, 1, make_put, .receipt = the.receipt_path});
    return cr_tx_submit_with(command, words, word, &own);
}

/* ---- check ---- */

static bool is_value(const uint8_t *bytes, size_t count)
{
    return count == strlen(the.value) && memcmp(bytes, the.value, count) == 0;
}

static bool has_value(const struct cr_receipt *r)
{
    struct cr_applied applied;
    if (r->kind == CR_TREE_OF_STATE)
        return r->has_record && is_value(r->record.value, r->record.value_bytes);
    for (cr_applied_begin(&applied, &r->tx, r->results.bytes, r->trace);
         cr_applied_next(&applied);) {
        const struct cr_op *op = &applied.op;
        if (op->type == CR_OP_PUT && is_value(op->value, op->value_bytes)) return true;
    }
    return false;
}

/* Adds the receipt beside this one, if there is any. The file is proven without it. */
static void add_companion(const char *path, const char *ending, const struct cr_trust *trust,
                          struct cr_receipt *receipt)
{
    static struct cr_receipt other;
    char beside[CR_PATH_BYTES_MAX + 32];
    (void)snprintf(beside, sizeof beside, "%s%s", path, ending);
    if (access(beside, F_OK) != 0) return;
    if (cr_cli_receipt_load(beside, trust, &other) != CR_EXIT_OK ||
        !cr_receipt_add(receipt, &other))
        (void)cr_cli_fail(CR_EXIT_OK, "warning: %s proves nothing, and is left out", beside);
}

static int check_receipt(const char *path, const struct cr_trust *trust, struct cr_receipt *out)
{
    if (access(path, F_OK) != 0) {
        return cr_cli_fail(CR_EXIT_USAGE,
                           "%s: %s; 'creto proof get KEY --receipt FILE' fetches a receipt", path,
                           strerror(errno));
    }
    int code = cr_cli_receipt_load(path, trust, out);
    if (code == CR_EXIT_OK && !has_value(out)) {
        return cr_cli_fail(CR_EXIT_VERIFICATION,
                           "%s does not show that this file was recorded; if its record is "
                           "sealed, run 'creto file compare'",
                           path);
    }
    if (code != CR_EXIT_OK) return code;
    add_companion(path, CR_PUT_ENDING, trust, out);
    add_companion(path, CR_DATE_ENDING, trust, out);
    return CR_EXIT_OK;
}

static int run_file_check(const struct cr_command *command, int words, char **word)
{
    static struct cr_receipt receipt;
    const char *trust_path = NULL, *receipt_path = the.receipt_path;
    struct cr_trust trust;
    bool json = false;
    const struct cr_option list[] = {CR_OPT_TRUST(&trust_path),
                                     CR_OPT_TEXT("receipt", "FILE", &receipt_path,
                                                 "the receipt; default: the one beside the file"),
                                     CR_OPT_JSON(&json)};
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), &the.words);
    if (code >= 0) return code;
    name_files(the.words.list[0]);
    code = load_key();
    if (code == CR_EXIT_OK) code = check_unchanged("");
    if (code == CR_EXIT_OK && cr_cli_trust_load(trust_path, true, &trust, &code))
        code = check_receipt(receipt_path, &trust, &receipt);
    if (code == CR_EXIT_OK && json)
        cr_cli_print_json(cr_receipt_json(&receipt));
    else if (code == CR_EXIT_OK)
        cr_receipt_print(&receipt);
    return code;
}

/* ---- compare ---- */

static int run_file_compare(const struct cr_command *command, int words, char **word)
{
    static struct cr_query query;
    static struct cr_unsealed opened;
    char sender[2 * CR_HASH_BYTES + 1];
    struct cr_record_key key;
    const struct cr_option more[] = {CR_OPT_READER(&query.seal)};
    int code = cr_cli_open_query(command, words, word, &query, more, CR_COUNT_OF(more));
    if (code >= 0) return code;
    if (query.collection == NULL) return cr_cli_fail(CR_EXIT_USAGE, "--seal FILE is missing");
    if (!cr_record_key_read(query.words.list[1], false, &key)) return CR_EXIT_USAGE;
    code = cr_cli_collection_check(
        query.collection,
        cr_seal_get(query.collection, (struct cr_state_value){key.bytes, (uint32_t)key.count},
                    &opened));
    if (code != CR_EXIT_OK) return code;
    name_files(query.words.list[0]);
    the.key_file = json_loadb((const char *)opened.value.bytes, opened.value.count, 0, NULL);
    if (!cr_json_read_hex(json_object_get(the.key_file, "hmac_key"), the.key.bytes, sizeof the.key))
        return cr_cli_fail(CR_EXIT_VERIFICATION, "the record is not one of 'creto file add'");
    code = check_unchanged(", or is another file");
    cr_hex_encode((query.seal.is_unproven ? &opened.owner : &opened.sender)->bytes, CR_HASH_BYTES,
                  sender);
    const char *role = query.seal.is_unproven ? "owner" : "sender";
    if (code == CR_EXIT_OK && query.json)
        cr_cli_print_json(json_pack("{s:s}", role, sender));
    else if (code == CR_EXIT_OK)
        printf("the record is of this file; its %s is account %s\n", role, sender);
    return code;
}

/* ---- erase ---- */

static int refuse_links(const char *path)
{
    struct stat status;
    if (lstat(path, &status) != 0 || (S_ISREG(status.st_mode) && status.st_nlink == 1))
        return CR_EXIT_OK;
    return cr_cli_fail(
        CR_EXIT_USAGE,
        "%s is a link or has other names, so its data would stay; nothing was erased", path);
}

/* The key goes last, so that an interrupted command can be repeated. */
static int run_file_erase(const struct cr_command *command, int words, char **word)
{
    static const uint8_t zeros[512];
    int code = cr_options_read(command, words, word, NULL, 0, &the.words);
    if (code >= 0) return code;
    name_files(the.words.list[0]);
    code = load_key();
    if (code == CR_EXIT_OK) code = refuse_links(the.path);
    if (code == CR_EXIT_OK) code = refuse_links(the.key_path);
    if (code == CR_EXIT_OK && access(the.path, F_OK) == 0)
        code = check_unchanged("; delete or move it yourself, then run this again");
    if (code != CR_EXIT_OK) return code;
    if (unlink(the.path) != 0 && errno != ENOENT) return fail_to_use(the.path);
    const int fd = open(the.key_path, O_WRONLY | O_SYNC | O_NOFOLLOW | O_CLOEXEC);
    if (unlink(the.key_path) != 0 || !cr_files_sync_parent(&cr_files_system, the.key_path))
        code = fail_to_use(the.key_path);
    if (fd >= 0 && code == CR_EXIT_OK)
        (void)!write(fd, zeros, sizeof zeros); /* helps on some disks */
    if (fd >= 0) close(fd);
    return code != CR_EXIT_OK
               ? code
               : cr_cli_fail(CR_EXIT_OK,
                             "erased %s and its key; erase their copies and backups, too",
                             the.path);
}

const struct cr_command cr_file_commands[] = {
    {"file add", "FILE KEY", run_file_add, "Record a keyed hash of a file",
     "  $ creto file add contract.pdf contracts/17\n\n"
     "The command writes the secret FILE.creto and the receipt FILE.tlog-proof.\n"
     "Keep both with the file.\n",
     NULL},
    {"file check", "FILE", run_file_check, "Prove offline that this file was recorded, and when",
     "  $ creto file check contract.pdf --trust trust.json\n\n"
     "The exit code is 4 if the file has changed, and 3 if it was erased.\n",
     NULL},
    {"file compare", "FILE KEY", run_file_compare,
     "Check a file against the record of 'creto file add --seal'",
     "  $ creto file compare contract.pdf deals/ab/18 --seal ab.json --identity b.age\n\n"
     "The exit code is 4 if the file does not match the record.\n",
     NULL},
    {"file erase", "FILE", run_file_erase,
     "Delete a file and its key, so that nobody can match its record",
     "  $ creto file erase contract.pdf\n", NULL},
    {0},
};
