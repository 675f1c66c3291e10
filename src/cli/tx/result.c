/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/tx/result.h"

#include <stdio.h>
#include <string.h>

const char *cr_tx_way_out(enum cr_result result)
{
    switch (result) {
    case CR_RESULT_UNKNOWN_ACCOUNT:
        return " (--register), or after a key change specify the account with --account";
    case CR_RESULT_BAD_SIGNATURE:
        return "; if the account has a new key, sign with the new key and specify the account with "
               "--account";
    case CR_RESULT_KNOWN_KEY:
        return ". To sign with an account's new key, specify the account with --account";
    case CR_RESULT_UNKNOWN_RECEIVER:
        return "; its holder registers it with: creto account register";
    case CR_RESULT_NEEDS_PROTOCOL: return "; see who is ready for it: creto protocol show";
    case CR_RESULT_NOT_OPERATOR: return "; 'creto validator list' names the decider";
    case CR_RESULT_NOT_INVITED:
        return ": 'creto validator add FILE'. Has it joined already? See: creto validator list";
    case CR_RESULT_ZERO_AMOUNT: return ", or all money of the validator is leaving already";
    case CR_RESULT_BAD_GROUP: return "; or a change does not come from a member of that group";
    case CR_RESULT_NO_SUCH_FUNCTION:
        return "; 'creto contract check' lists the functions of a module";
    case CR_RESULT_OUT_OF_FUEL: return "; a transaction can have up to 10000000 (--fuel)";
    case CR_RESULT_OTHER_CODE: return "; see its code by: creto contract show";
    default: return "";
    }
}

void cr_tx_explain(const char *label)
{
    const enum cr_result result = cr_tx_result_named(label);
    if (result != CR_RESULT_OK)
        fprintf(stderr, "creto: %s%s\n", cr_result_text(result), cr_tx_way_out(result));
}

void cr_tx_print_operations(const json_t *item)
{
    const json_t *labels = json_object_get(item, "operations");
    for (size_t i = 0; i < json_array_size(labels); i++) {
        const char *label = cr_client_word(json_array_get(labels, i));
        const bool is_noise =
            json_array_size(labels) > CR_FEW_OPERATIONS && strcmp(label, "aborted") == 0;
        if (label[0] != 0 && strcmp(label, "ok") != 0 && !is_noise)
            printf("operation %zu: %s\n", i, label);
    }
}
