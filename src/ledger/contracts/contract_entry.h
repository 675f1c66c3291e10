/* SPDX-License-Identifier: Apache-2.0 */
/* contract_entry.h: the body of a CONTRACT entry (contract.h). Verifiers read it without a ledger.
 * Pure. */
#ifndef CR_LEDGER_CONTRACTS_CONTRACT_ENTRY_H
#define CR_LEDGER_CONTRACTS_CONTRACT_ENTRY_H

#include "ledger/named_entry.h"

/* The fields of an UPGRADE that its announcement fixes. */
struct cr_upgrade {
    struct cr_hash code, owner; /* zero: it stays */
    uint64_t notice_ms;         /* or CR_NUMBER_STAYS */
    bool freezes;
    struct cr_hash input;
};

struct cr_contract {
    struct cr_hash code;
    uint32_t code_bytes;
    uint64_t upgraded_at; /* the commit that has last changed the code; 0: none */
    struct cr_hash owner; /* zero: it never had one */
    uint64_t notice_ms;
    bool is_frozen;
    uint64_t due_ms; /* the ledger time from which `announced` can take effect; 0: there is none */
    struct cr_upgrade announced;
};

bool cr_contract_read(struct cr_reader *body, struct cr_contract *out);

#endif
