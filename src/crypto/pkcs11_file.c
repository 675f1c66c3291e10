/* SPDX-License-Identifier: Apache-2.0 */
#include "crypto/pkcs11_file.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/text.h"

#define FIRST_LINE "-----BEGIN CRETO PKCS11 KEY-----"
#define LAST_LINE  "-----END CRETO PKCS11 KEY-----"

/* Whether the text is read back from a line of the file as it was written. */
static bool fits_line(const char *text)
{
    char plain[CR_TEXT_PLAIN_BYTES(CR_PKCS11_TEXT_BYTES)];
    const size_t count = strlen(text);
    for (size_t i = 0; i < count; i += cr_text_visible(text + i)) {
        if (cr_text_visible(text + i) == 0) return false;
    }
    if (count > 0 && (text[0] == ' ' || text[count - 1] == ' ')) return false;
    return cr_text_plain((const uint8_t *)text, count, plain) == count;
}

static bool is_relative(const char *path)
{
    return path[0] != 0 && path[0] != '/';
}

const char *cr_pkcs11_place_fault(const struct cr_pkcs11_place *place)
{
    if (!fits_line(place->module) || !fits_line(place->uri) || !fits_line(place->parameters) ||
        !fits_line(place->program))
        return "module, URI, parameters and program must be visible text without blanks around it";
    if (!place->module[0] && !place->program[0])
        return "--pkcs11-module is missing: the vendor's PKCS#11 library";
    if (is_relative(place->module) || is_relative(place->program))
        return "module and program need absolute paths";
    if (strncmp(place->uri, "pkcs11:", 7) != 0)
        return "name the key as in --pkcs11-uri 'pkcs11:token=LABEL;object=LABEL'";
    if (strchr(place->uri, '?') || strcasestr(place->uri, "pin-value="))
        return "the URI may have no PIN and no '?'; use --passphrase-file and --pkcs11-module";
    if (place->timeout_ms == 0 || place->timeout_ms > CR_PKCS11_TIMEOUT_MS_MAX)
        return "the timeout must be from 1 ms to 10 minutes";
    return NULL;
}

struct lines {
    const char *next, *end;
};

/* Takes the next line if it begins with `name`, and copies the rest of it. */
static bool take_line(struct lines *lines, const char *name, char *out, size_t room)
{
    const char *newline = memchr(lines->next, '\n', (size_t)(lines->end - lines->next));
    const char *end = newline ? newline : lines->end;
    if ((size_t)(end - lines->next) < strlen(name) || memcmp(lines->next, name, strlen(name)) != 0)
        return false;
    const char *rest = lines->next + strlen(name);
    while (rest < end && (*rest == ' ' || *rest == '\t'))
        rest++;
    const size_t count = (size_t)(end - rest);
    if (count >= room || memchr(rest, 0, count)) return false;
    memcpy(out, rest, count);
    out[count] = 0;
    lines->next = newline ? newline + 1 : end;
    return true;
}

static bool take_number(struct lines *lines, const char *name, uint32_t *out)
{
    char digits[10];
    if (!take_line(lines, name, digits, sizeof digits)) return false;
    *out = (uint32_t)strtoul(digits, NULL, 10);
    return digits[0] != 0 && digits[strspn(digits, "0123456789")] == 0;
}

static bool take_hex(struct lines *lines, const char *name, uint8_t *out, size_t count)
{
    char hex[2 * CR_KEY_BYTES_MAX + 1];
    return take_line(lines, name, hex, sizeof hex) &&
           cr_hex_decode(hex, strlen(hex), out, count) == CR_OK;
}

static bool take_place(struct lines *lines, struct cr_pkcs11_place *place)
{
    return take_line(lines, "module:", place->module, sizeof place->module) &&
           take_line(lines, "uri:", place->uri, sizeof place->uri) &&
           take_line(lines, "parameters:", place->parameters, sizeof place->parameters) &&
           take_line(lines, "program:", place->program, sizeof place->program) &&
           take_number(lines, "timeout_ms:", &place->timeout_ms) && !cr_pkcs11_place_fault(place);
}

/* The account is a checksum: money that is sent to a damaged public key would be lost. */
static bool take_key(struct lines *lines, struct cr_public_key *key)
{
    char name[16];
    struct cr_hash named;
    if (!take_line(lines, "algorithm:", name, sizeof name)) return false;
    key->alg = cr_alg_parse(name);
    if (key->alg == 0 || !take_hex(lines, "account:", named.bytes, CR_HASH_BYTES) ||
        !take_hex(lines, "key:", key->bytes, cr_alg_key_bytes(key->alg)))
        return false;
    const struct cr_hash account = cr_public_key_account(key);
    return cr_hash_equal(&account, &named);
}

enum cr_err cr_pkcs11_file_decode(const char *text, size_t count, struct cr_pkcs11_file *out)
{
    struct lines lines = {text, text + count};
    struct cr_pkcs11_file file = {0};
    char nothing[1];
    uint32_t version;
    if (!take_line(&lines, FIRST_LINE, nothing, sizeof nothing)) return CR_ERR_MALFORMED;
    if (!take_number(&lines, "version:", &version)) return CR_ERR_CONFIG;
    if (version != 1) return CR_ERR_VERSION;
    if (!take_place(&lines, &file.place) || !take_key(&lines, &file.public) ||
        !take_hex(&lines, "hmac_check:", file.hmac_check.bytes, CR_HASH_BYTES) ||
        !take_line(&lines, LAST_LINE, nothing, sizeof nothing) || lines.next != lines.end)
        return CR_ERR_CONFIG;
    *out = file;
    return CR_OK;
}

const char *cr_pkcs11_file_fault(enum cr_err err)
{
    if (err == CR_ERR_VERSION)
        return "this file of a key in a hardware module needs a newer version of Creto";
    if (err != CR_ERR_CONFIG) return NULL;
    return "this file of a key in a hardware module is damaged or wrongly edited; "
           "'creto key attach' writes a new one (docs/guides/hardware-keys.md)";
}

size_t cr_pkcs11_file_encode(const struct cr_pkcs11_file *file, char text[CR_PKCS11_FILE_BYTES])
{
    char key[2 * CR_KEY_BYTES_MAX + 1], id[2 * CR_HASH_BYTES + 1], check[2 * CR_HASH_BYTES + 1];
    const struct cr_pkcs11_place *place = &file->place;
    const struct cr_hash account = cr_public_key_account(&file->public);
    cr_hex_encode(file->public.bytes, cr_alg_key_bytes(file->public.alg), key);
    cr_hex_encode(account.bytes, CR_HASH_BYTES, id);
    cr_hex_encode(file->hmac_check.bytes, CR_HASH_BYTES, check);
    const int count =
        snprintf(text, CR_PKCS11_FILE_BYTES,
                 "%s\nversion: 1\nmodule: %s\nuri: %s\nparameters: %s\nprogram: %s\n"
                 "timeout_ms: %u\nalgorithm: %s\naccount: %s\nkey: %s\nhmac_check: %s\n%s\n",
                 FIRST_LINE, place->module, place->uri, place->parameters, place->program,
                 place->timeout_ms, cr_alg_name(file->public.alg), id, key, check, LAST_LINE);
    CR_ASSERT(count > 0 && count < CR_PKCS11_FILE_BYTES);
    return (size_t)count;
}
