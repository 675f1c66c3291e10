/* SPDX-License-Identifier: Apache-2.0 */
/* creto contract publish, creto contract bindings */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "age/cipher.h"
#include "cli/contract/bindings.h"
#include "cli/contract/interface_find.h"
#include "cli/query/query.h"
#include "cli/tx/tx.h"

static struct cr_interface_file file;
static bool is_copy;

/* ---- publish ---- */

static json_t *make_publish(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    json_t *interface;
    (void)urls;
    *code = cr_interface_load(words->list[0], &file, &interface);
    json_decref(interface);
    if (*code != CR_EXIT_OK) return NULL;
    json_t *list = json_array();
    for (size_t at = 0; at < file.count; at += CR_STATE_VALUE_BYTES_MAX) {
        const size_t part = json_array_size(list);
        /* These operations name the pending file, so choose_keys adds the random word. */
        json_t *key = is_copy ? json_sprintf(CR_INTERFACE_COPY_KEY, file.hash, "", part)
                              : json_sprintf(CR_INTERFACE_KEY, file.hash, part);
        json_t *value = cr_json_bytes((const uint8_t *)file.text + at,
                                      cr_min(file.count - at, CR_STATE_VALUE_BYTES_MAX));
        json_array_append_new(
            list, json_pack("{s:s, s:o, s:o}", "op", "put", "key", key, "value", value));
    }
    return list;
}

static int choose_keys(struct cr_tx_draft *draft)
{
    uint8_t bytes[CR_INTERFACE_COPY_DIGITS / 2];
    char word[CR_INTERFACE_COPY_DIGITS + 1];
    if (!is_copy) return CR_EXIT_OK;
    if (draft->is_exact)
        return cr_cli_fail(CR_EXIT_USAGE, "--copy takes random keys, so leave out --valid-until");
    cr_cipher_random(bytes, sizeof bytes);
    cr_hex_encode(bytes, sizeof bytes, word);
    for (size_t part = 0; part < json_array_size(draft->operations); part++) {
        json_object_set_new(json_array_get(draft->operations, part), "key",
                            json_sprintf(CR_INTERFACE_COPY_KEY, file.hash, word, part));
    }
    return CR_EXIT_OK;
}

static int explain_taken(const struct cr_tx_outcome *outcome, int code)
{
    if (outcome->result != CR_RESULT_NOT_OWNER) return code;
    return cr_cli_fail(code, "another account has written these records; --copy takes other keys");
}

static int run_publish(const struct cr_command *command, int words, char **word)
{
    const struct cr_option option = CR_OPT_SWITCH(
        "copy", &is_copy, "use random record keys, for when another account owns the usual keys");
    const struct cr_tx_command own = {.options = &option,
                                      .options_count = 1,
                                      .make = make_publish,
                                      .amend = choose_keys,
                                      .conclude = explain_taken};
    return cr_tx_submit_with(command, words, word, &own);
}

/* ---- bindings ---- */

static int find_interface(struct cr_urls *urls, const char *word, json_t **out)
{
    json_t *contract;
    *out = NULL;
    if (strstr(word, "interface.json") != NULL) return cr_interface_load(word, &file, out);
    int code = cr_cli_contract_find(urls, word, &contract);
    if (code == CR_EXIT_OK)
        code = cr_interface_of_code(urls, cr_client_text(contract, "code"), out);
    json_decref(contract);
    if (code != CR_EXIT_OK || *out != NULL) return code;
    return cr_cli_fail(CR_EXIT_NOT_FOUND,
                       "%s has no published interface; name its file NAME.interface.json instead",
                       word);
}

static int print_bindings(void (*write)(FILE *, const json_t *), const json_t *interface, bool json)
{
    char why[CR_JSON_WHY_BYTES], *text = NULL;
    size_t count;
    if (!cr_bindings_are_possible(interface, why))
        return cr_cli_fail(CR_EXIT_FAILED, "%s; remove one from a copy of the interface", why);
    if (!json) {
        write(stdout, interface);
        return CR_EXIT_OK;
    }
    FILE *out = open_memstream(&text, &count);
    if (out != NULL) write(out, interface);
    const bool is_written = out != NULL && fclose(out) == 0;
    if (is_written) cr_cli_print_json(json_pack("{s:s}", "source", text));
    free(text);
    return is_written ? CR_EXIT_OK : cr_cli_fail(CR_EXIT_FAILED, "out of memory");
}

static int run_bindings(const struct cr_command *command, int words, char **word)
{
    static struct cr_query query;
    const char *language = NULL;
    const struct cr_option more[] = {
        CR_OPT_TEXT("language", "NAME", &language, "typescript or python")};
    int code = cr_cli_open_query(command, words, word, &query, more, CR_COUNT_OF(more));
    if (code >= 0) return code;
    void (*write)(FILE *, const json_t *) = NULL;
    if (language != NULL && strcasecmp(language, "typescript") == 0) write = cr_bindings_typescript;
    if (language != NULL && strcasecmp(language, "python") == 0) write = cr_bindings_python;
    if (write == NULL)
        return cr_cli_fail(CR_EXIT_USAGE, "choose --language typescript or --language python");

    json_t *interface;
    code = find_interface(&query.urls, query.words.list[0], &interface);
    if (code == CR_EXIT_OK) code = print_bindings(write, interface, query.json);
    json_decref(interface);
    return code;
}

const struct cr_command cr_contract_interface_commands[] = {
    {"contract publish", "FILE", run_publish, "Store the interface of a module on the ledger",
     "  $ creto contract publish escrow/escrow.interface.json\n\n"
     "Afterwards 'show' prints the interface, 'call' validates inputs against it, and 'upgrade'\n"
     "lists what an upgrade removes from it.\n",
     NULL},
    {"contract bindings", "CONTRACT|FILE", run_bindings,
     "Print a typed client for the interface of a contract",
     "  $ creto contract bindings escrow.json --language typescript > escrow.ts\n"
     "  $ creto contract bindings escrow/escrow.interface.json --language python > escrow.py\n",
     NULL},
    {0},
};
