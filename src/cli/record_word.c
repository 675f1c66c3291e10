/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/record_word.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "client/url.h"

bool cr_record_key_read(const char *word, bool is_hex, struct cr_record_key *out)
{
    out->count = is_hex ? (strlen(word) + 1) / 2 : strlen(word);
    if (out->count == 0 || out->count > sizeof out->bytes) {
        (void)cr_cli_fail(CR_EXIT_USAGE, "a key has 1 to %d bytes", CR_STATE_KEY_BYTES_MAX);
        return false;
    }
    if (!is_hex) memcpy(out->bytes, word, out->count);
    if (!is_hex || cr_hex_decode(word, strlen(word), out->bytes, out->count) == CR_OK) return true;
    (void)cr_cli_fail(CR_EXIT_USAGE, "--hex: '%s' is not pairs of hexadecimal digits", word);
    return false;
}

json_t *cr_record_json(const uint8_t *bytes, size_t count)
{
    json_t *text =
        memchr(bytes, 0, count) == NULL ? json_stringn((const char *)bytes, count) : NULL;
    char *hex = text == NULL ? malloc(2 * count + 1) : NULL;
    if (hex == NULL) return text;
    cr_hex_encode(bytes, count, hex);
    text = json_pack("{s:s}", "hex", hex);
    free(hex);
    return text;
}

static int read_file(const char *path, uint8_t *out, size_t *count)
{
    FILE *file = path != NULL ? fopen(path, "rbe") : stdin;
    *count = file != NULL ? fread(out, 1, *count, file) : 0;
    const int number = file == NULL || ferror(file) ? errno : 0;
    if (file != NULL && path != NULL) (void)fclose(file);
    if (number == 0) return CR_EXIT_OK;
    return cr_cli_fail(
        cr_cli_exit_of(cr_path_error(number)), "%s: cannot read: %s%s",
        path != NULL ? path : "standard input", strerror(number),
        number == ENOENT ? "; a value that begins with @ is given as -, on standard input" : "");
}

bool cr_is_secret_key(const uint8_t *bytes, size_t count)
{
    static const char pem[] = "PRIVATE KEY-----", age[] = "AGE-SECRET-KEY-";
    static char text[CR_TEXT_PLAIN_BYTES(CR_STATE_VALUE_BYTES_MAX)];
    if (memchr(bytes, 0, count) != NULL) { /* it may be UTF-16 */
        count = cr_text_plain(bytes, count, text);
        bytes = (const uint8_t *)text;
    }
    if (memchr(bytes, 'K', count) == NULL) return false; /* an import asks for each row */
    return memmem(bytes, count, pem, sizeof pem - 1) || memmem(bytes, count, age, sizeof age - 1);
}

/* `noun` and `holder` are for messages. */
static json_t *read_value(const char *word, const char *noun, const char *holder, int *code)
{
    static uint8_t buffer[CR_STATE_VALUE_BYTES_MAX + 1];
    const bool is_file = word[0] == '@' || strcmp(word, "-") == 0;
    const uint8_t *bytes = is_file ? buffer : (const uint8_t *)word;
    size_t count = is_file ? sizeof buffer : strlen(word);
    *code = is_file ? read_file(word[0] == '@' ? word + 1 : NULL, buffer, &count) : CR_EXIT_OK;
    if (*code != CR_EXIT_OK) return NULL;
    if (count > CR_STATE_VALUE_BYTES_MAX) {
        *code =
            cr_cli_fail(CR_EXIT_USAGE,
                        "the %s is too large: %s has at most %d bytes. Keep the file elsewhere and "
                        "put its hash, as 'creto file add' does",
                        noun, holder, CR_STATE_VALUE_BYTES_MAX);
    } else if (cr_is_secret_key(bytes, count)) {
        *code = cr_cli_fail(
            CR_EXIT_USAGE,
            "the %s is a secret key, and every node would show it for ever; nothing was sent",
            noun);
    }
    return *code == CR_EXIT_OK ? cr_record_json(bytes, count) : NULL;
}

json_t *cr_record_value_read(const char *word, int *code)
{
    return read_value(word, "value", "a record", code);
}

json_t *cr_contract_input_read(const char *word, int *code)
{
    return read_value(word, "input", "that of a contract", code);
}
