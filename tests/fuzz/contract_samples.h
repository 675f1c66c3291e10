/* SPDX-License-Identifier: Apache-2.0 */
/* contract_samples.h: the input of contract_fuzz.c: a byte, then encoded operations. The lowest bit
 * of the byte makes them independent. The others choose the protocol: 0 is the newest, 1 is
 * protocol 3, and so on. The marks of trial_samples.h stand for these ids. */
#ifndef CR_FUZZ_CONTRACT_SAMPLES_H
#define CR_FUZZ_CONTRACT_SAMPLES_H

#include "trial_samples.h"

enum {
    SAMPLE_PROTOCOL_3 = 2, /* in the first byte */
    SAMPLE_ACCOUNTS = 2,   /* the first one sends, and owns the contracts */
    SAMPLE_CODES = 2,
    SAMPLE_CONTRACTS = 5, /* enough to nest too deep; the last one has a notice */
    SAMPLE_FIRST_CODE = SAMPLE_ACCOUNTS,
    SAMPLE_FIRST_CONTRACT = SAMPLE_FIRST_CODE + SAMPLE_CODES,
    SAMPLE_IDS = SAMPLE_FIRST_CONTRACT + SAMPLE_CONTRACTS,
};

#endif
