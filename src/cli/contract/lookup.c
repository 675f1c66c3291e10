/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/contract/lookup.h"

#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "cli/shell.h"
#include "wire/features.h"

int cr_cli_need_contracts(struct cr_urls *urls)
{
    uint32_t protocol;
    const int code = cr_cli_running_protocol(urls, &protocol);
    if (code != CR_EXIT_OK || cr_protocol_has(protocol, CR_FEATURE_CONTRACTS)) return code;
    return cr_cli_fail(CR_EXIT_FAILED,
                       "contracts need protocol 3, and this chain has protocol %" PRIu32
                       "; see docs/guides/contracts.md",
                       protocol);
}

int cr_cli_need_imports(struct cr_urls *urls, uint32_t needed)
{
    uint32_t protocol;
    if (!cr_protocol_has(needed, CR_FEATURE_CONTRACT_FACTS)) return CR_EXIT_OK;
    const int code = cr_cli_running_protocol(urls, &protocol);
    if (code != CR_EXIT_OK || cr_protocol_reaches(protocol, needed)) return code;
    return cr_cli_fail(CR_EXIT_FAILED,
                       "bad-module: the module needs protocol %u, and this chain has protocol %u; "
                       "upgrade the chain, or write PROTOCOL = %u into the Makefile and build "
                       "anew (contracts/kits/README.md)",
                       needed, protocol, protocol);
}

int cr_cli_contracts_are_paused(struct cr_urls *urls, bool *out)
{
    json_t *answer;
    const int code = cr_cli_get_json(urls, "/v1/settings", &answer);
    const json_t *rate = json_object_get(json_object_get(answer, "settings"), "fuel_per_second");
    *out = json_is_integer(rate) && json_integer_value(rate) == 0;
    json_decref(answer);
    return code;
}

int cr_cli_contract_id(const char *word, char out[CR_ID_TEXT_BYTES])
{
    struct cr_hash id = {{0}};
    int code = CR_EXIT_OK;
    if (cr_hex_decode(word, strlen(word), id.bytes, sizeof id.bytes) != CR_OK &&
        !cr_cli_find_own_name(word, &id, &code)) {
        bool is_key = true;
        const bool exists = access(word, F_OK) == 0;
        json_t *json = exists ? cr_cli_json_or_key(word, &is_key, &code) : NULL;
        if (!cr_json_read_hex(json_object_get(json, "contract"), id.bytes, sizeof id.bytes)) {
            code = cr_cli_fail(exists ? CR_EXIT_USAGE : CR_EXIT_NOT_FOUND,
                               "%s: %s; name a contract by its id of 64 hexadecimal digits, or by "
                               "the file of 'creto contract deploy --out'",
                               word, exists ? "not the file of a contract" : "no such file");
        }
        json_decref(json);
    }
    cr_hex_encode(id.bytes, sizeof id.bytes, out);
    return code;
}

int cr_cli_contract_find(struct cr_urls *urls, const char *word, json_t **out)
{
    char path[32 + CR_ID_TEXT_BYTES] = "/v1/contracts/", *id = path + strlen(path);
    *out = NULL;
    int code = cr_cli_contract_id(word, id);
    if (code == CR_EXIT_OK) code = cr_cli_look_up(urls, path, out);
    if (code != CR_EXIT_OK || *out != NULL) return code;
    code = cr_cli_need_contracts(urls);
    if (code != CR_EXIT_OK) return code;
    return cr_cli_fail(CR_EXIT_NOT_FOUND, "this chain has no contract %s; see: %s contract list",
                       id, cr_shell_program());
}

int cr_cli_contract_save(const char *path, const char *id)
{
    char text[32 + CR_ID_TEXT_BYTES];
    (void)snprintf(text, sizeof text, "{\"contract\":\"%.64s\"}\n", id);
    return cr_cli_check_written(path, cr_cli_write_new(path, text));
}

enum cr_found cr_cli_code_read(const char *hash, struct cr_read *out)
{
    char path[32 + CR_ID_TEXT_BYTES];
    struct cr_hash id;
    if (cr_hex_decode(hash, strlen(hash), id.bytes, sizeof id.bytes) != CR_OK) {
        *out =
            (struct cr_read){.err = CR_ERR_UNAVAILABLE, .why = "the hash of the code is malformed"};
        return CR_FAILED;
    }
    (void)snprintf(path, sizeof path, "/v1/code/%.64s", hash);
    return cr_read(cr_network_client(),
                   CR_GET(path, .request.reply_bytes_max = CR_TX_BYTES_MAX, .is_raw = true), out);
}

/* An id names a contract or a code. */
static int find_code(struct cr_urls *urls, const char *word, char out[CR_ID_TEXT_BYTES])
{
    char path[32 + CR_ID_TEXT_BYTES] = "/v1/contracts/";
    json_t *contract = NULL;
    int code = cr_cli_contract_id(word, out);
    memcpy(path + strlen(path), out, CR_ID_TEXT_BYTES);
    if (code == CR_EXIT_OK) code = cr_cli_look_up(urls, path, &contract);
    if (code == CR_EXIT_OK && contract == NULL) code = cr_cli_need_contracts(urls);
    if (contract != NULL)
        (void)snprintf(out, CR_ID_TEXT_BYTES, "%s", cr_client_text(contract, "code"));
    json_decref(contract);
    return code;
}

int cr_cli_code_download(struct cr_urls *urls, const char *word, char hash[CR_ID_TEXT_BYTES],
                         struct cr_read *out)
{
    *out = (struct cr_read){0};
    const int code = find_code(urls, word, hash);
    if (code != CR_EXIT_OK) return code;
    const enum cr_found found = cr_cli_code_read(hash, out);
    if (found == CR_FOUND) return CR_EXIT_OK;
    if (found == CR_ABSENT)
        return cr_cli_fail(CR_EXIT_NOT_FOUND, "this chain has no contract or code %s", hash);
    return cr_cli_fail(CR_EXIT_UNKNOWN, "no node sends the code %s (%s); try another with --api",
                       hash, out->why);
}
