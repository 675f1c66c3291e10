/* SPDX-License-Identifier: Apache-2.0 */
/* record_word.h: keys and values of records, as users give them. The functions print a failure. */
#ifndef CR_CLI_RECORD_WORD_H
#define CR_CLI_RECORD_WORD_H

#include "cli/cli.h"
#include "client/record_key.h"

#define CR_OPT_HEX(to) CR_OPT_SWITCH("hex", to, "the record key is given in hexadecimal")

/* False: the exit code is CR_EXIT_USAGE. */
bool cr_record_key_read(const char *word, bool is_hex, struct cr_record_key *out);
/* Text, or {"hex": ...} if the bytes are no text. */
json_t *cr_record_json(const uint8_t *bytes, size_t count);
/* Whether a value has the text of a key file or of an identity. It prints nothing. */
bool cr_is_secret_key(const uint8_t *bytes, size_t count);
/* The word itself, or the bytes of "@FILE" or of "-", standard input. NULL: it has set *code. */
json_t *cr_record_value_read(const char *word, int *code);
/* The same for the input of a contract. */
json_t *cr_contract_input_read(const char *word, int *code);

#endif
