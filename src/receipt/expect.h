/* SPDX-License-Identifier: Apache-2.0 */
/* expect.h: compares what a receipt proves with what its reader expects (docs/spec/receipts.md). */
#ifndef CR_RECEIPT_EXPECT_H
#define CR_RECEIPT_EXPECT_H

#include "receipt/receipt.h"

enum cr_expected {
    CR_EXPECTED_STATE = 0,
    CR_EXPECTED_ID,
    CR_EXPECTED_SENDER,
    CR_EXPECTED_KEY,
    CR_EXPECTED_VALUE,
    CR_EXPECTED_OWNER,
    CR_EXPECTED_RECEIVER,
    CR_EXPECTED_AMOUNT,
    CR_EXPECTED_ACCOUNT,
    CR_EXPECTED_AGE,
    CR_EXPECTED_CONTRACT,
    CR_EXPECTED_CODE,
    CR_EXPECTED_FUNCTION,
    CR_EXPECTED_EVENT,
    CR_EXPECTED_DATA,
    CR_EXPECTED_NOTICE,
    CR_EXPECTED_KINDS
};

/* It begins as all zero. */
struct cr_expectation {
    const char *texts[CR_EXPECTED_KINDS]; /* borrowed; NULL: nothing is expected */
    struct cr_hash id, sender, owner, receiver, account, contract, code;
    uint64_t amount, age_s, notice_s;
};

/* `word` is NAME=VALUE. */
CR_MUST_CHECK bool cr_expectation_add(struct cr_expectation *expected, const char *word,
                                      char why[CR_JSON_WHY_BYTES]);
/* After the last one: refuses a name without another one that it needs. */
CR_MUST_CHECK bool cr_expectation_end(const struct cr_expectation *expected,
                                      char why[CR_JSON_WHY_BYTES]);
/* Of a checked receipt that has its transaction. False: receipt->why says what differs. */
CR_MUST_CHECK bool cr_receipt_meets(struct cr_receipt *receipt,
                                    const struct cr_expectation *expected, uint64_t now_ms);

#endif
