/* SPDX-License-Identifier: Apache-2.0 */
/* ledger.h: the deterministic executor: commits in, results and state changes out.
 *
 * All nodes must compute the same result: integers only, no clock, no allocation; everything it
 * does is a function of the genesis and of the ordered commits. Two digests come out of it:
 *   effects digest  a chain over the result of every transaction and every write, at each commit
 *                   (ledger/effects.h)
 *   state root      protocol 1: Merkle root over bucket digests, at every
 *                   params.checkpoint_commits-th commit (ledger/root.h): a checkpoint
 *                   protocol 2: the top digest of the state tree, at every commit
 * Equal effects digests mean equal states.
 *
 * A commit first erases the expired RECENT entries, then runs its transactions. The checks, in
 * order: the transaction decodes, is for this chain, is within its validity window, is not a
 * duplicate, has a known account (or registers it in its first operation), and has a valid
 * signature. A transaction that passes is remembered until it expires, whatever its result. Its
 * operations run in order and see each other's effects. ATOMIC: the first that fails gives the
 * transaction its result, all others are ABORTED. INDEPENDENT: the result is OK, each operation has
 * its own. A transfer is checked in this order: overdraft, unknown receiver, overflow; an amount of
 * 0 and a transfer to oneself are allowed and change nothing.
 */
#ifndef CR_LEDGER_LEDGER_H
#define CR_LEDGER_LEDGER_H

#include "base/arena.h"
#include "ledger/genesis.h"
#include "ledger/state.h"
#include "ledger/tlog.h"
#include "wire/commit.h"
#include "wire/epoch_counts.h"
#include "wire/evidence.h"
#include "wire/movement.h"
#include "wire/trace.h"
#include "wire/tx.h"

/* Result of a transaction or of an operation. Stable numbers: they are hashed and stored. `text` is
 * for users: what is wrong and how to fix it. */
#define CR_RESULTS(X)                                                                              \
    X(CR_RESULT_OK, 0, "ok", "done")                                                               \
    X(CR_RESULT_MALFORMED, 1, "malformed", "the transaction cannot be decoded")                    \
    X(CR_RESULT_WRONG_CHAIN, 2, "wrong-chain", "the transaction is signed for another chain")      \
    X(CR_RESULT_EXPIRED, 3, "expired",                                                             \
      "the transaction's valid_until_commit has passed; build and sign a new transaction")         \
    X(CR_RESULT_TTL_TOO_LONG, 4, "ttl-too-long",                                                   \
      "the transaction's valid_until_commit lies too far ahead; lower it")                         \
    X(CR_RESULT_DUPLICATE, 5, "duplicate", "a transaction with this id was executed before")       \
    X(CR_RESULT_UNKNOWN_ACCOUNT, 6, "unknown-account",                                             \
      "the signing account is not registered; send a register operation first")                    \
    X(CR_RESULT_BAD_SIGNATURE, 7, "bad-signature", "the signature does not verify under the key")  \
    X(CR_RESULT_OVERDRAFT, 8, "overdraft", "the balance is smaller than the amount")               \
    X(CR_RESULT_UNKNOWN_RECEIVER, 9, "unknown-receiver",                                           \
      "the receiving account is not registered")                                                   \
    X(CR_RESULT_OVERFLOW, 10, "overflow", "the receiving balance would exceed 2^63 - 1")           \
    X(CR_RESULT_NOT_OWNER, 11, "not-owner",                                                        \
      "the record, prefix, key or seat belongs to another account")                                \
    X(CR_RESULT_NO_SUCH_KEY, 12, "no-such-key", "there is no record under this key")               \
    X(CR_RESULT_ALREADY_REGISTERED, 13, "already-registered", "the account is registered already") \
    X(CR_RESULT_KEY_MISMATCH, 14, "key-mismatch",                                                  \
      "the registered key does not hash to the signing account")                                   \
    X(CR_RESULT_ABORTED, 15, "aborted", "another operation of the atomic transaction failed")      \
    X(CR_RESULT_BAD_EVIDENCE, 16, "bad-evidence",                                                  \
      "the evidence does not prove that one validator has signed two conflicting vertices or "     \
      "epoch votes")                                                                               \
    X(CR_RESULT_KNOWN_OFFENCE, 17, "known-offence",                                                \
      "an offence of this validator is recorded for this epoch already")                           \
    X(CR_RESULT_WRONG_EPOCH, 18, "wrong-epoch",                                                    \
      "the validators of the evidence's epoch are not known here, or that epoch is too old to "    \
      "be punished")                                                                               \
    X(CR_RESULT_UNKNOWN_VALIDATOR, 19, "unknown-validator",                                        \
      "there is no such validator in that epoch")                                                  \
    X(CR_RESULT_NOT_OPERATOR, 20, "not-operator",                                                  \
      "only the decider, or for a quota the registrar, may do this")                               \
    X(CR_RESULT_KNOWN_VALIDATOR, 21, "known-validator",                                            \
      "a current or former validator has this name, address or key; to bring back a former "       \
      "validator, give it a stake")                                                                \
    X(CR_RESULT_STAKE_TOO_LARGE, 22, "stake-too-large",                                            \
      "one validator would hold more than a third of the stake, or the total stake would reach "   \
      "2^63")                                                                                      \
    X(CR_RESULT_VALIDATORS_LIMIT, 23, "validators-limit",                                          \
      "fewer than four validators with stake would be left, or the chain would have more than "    \
      "128 current and former validators")                                                         \
    X(CR_RESULT_CHANGE_TOO_LARGE, 24, "change-too-large",                                          \
      "too much stake would be added or removed within one epoch; wait for the next epoch")        \
    X(CR_RESULT_CHECK_FAILED, 25, "check-failed",                                                  \
      "the record does not meet the condition of the check")                                       \
    X(CR_RESULT_NEEDS_PROTOCOL, 32, "needs-protocol",                                              \
      "an operation needs a newer protocol than this chain has")                                   \
    X(CR_RESULT_BAD_SETTING, 33, "bad-setting",                                                    \
      "a setting is unknown, repeated, outside its bounds, or in conflict with another")           \
    X(CR_RESULT_BAD_GROUP, 34, "bad-group",                                                        \
      "the threshold is 0 or above the sum of the weights, or a member is repeated, unknown or "   \
      "the group itself")                                                                          \
    X(CR_RESULT_NOT_MEMBER, 35, "not-member", "the sender is not a member of the group")           \
    X(CR_RESULT_TOO_MANY, 36, "too-many",                                                          \
      "the limit of open proposals, of an organisation's accounts, or of 32 such operations in "   \
      "a transaction is reached")                                                                  \
    X(CR_RESULT_BAD_PROPOSAL, 37, "bad-proposal",                                                  \
      "the proposal is malformed, too long, expired, or for another chain")                        \
    X(CR_RESULT_NO_SUCH_PROPOSAL, 38, "no-such-proposal",                                          \
      "there is no open proposal with this id")                                                    \
    X(CR_RESULT_KNOWN_KEY, 39, "known-key",                                                        \
      "this signing key has been used before; generate a new key")                                 \
    X(CR_RESULT_BAD_PROOF, 40, "bad-proof",                                                        \
      "the proof of possession of the new key does not verify")                                    \
    X(CR_RESULT_ACCOUNT_LOCKED, 41, "account-locked",                                              \
      "the account is locked until its new key takes effect, or its guardian lifts the lock")      \
    X(CR_RESULT_NOT_ADMITTED, 42, "not-admitted",                                                  \
      "this chain admits only accounts that an organisation enrols")                               \
    X(CR_RESULT_OVER_QUOTA, 43, "over-quota",                                                      \
      "the organisation has used up its quota, or is suspended; try again later")                  \
    X(CR_RESULT_RESERVED, 44, "reserved",                                                          \
      "the record key begins with a prefix that belongs to another account")                       \
    X(CR_RESULT_BAD_PREFIX, 45, "bad-prefix",                                                      \
      "a prefix must end with a slash and contain at most four slashes")                           \
    X(CR_RESULT_NO_SUCH_ORGANISATION, 46, "no-such-organisation",                                  \
      "the registrar has given the sender no quota, or the account is in no organisation")         \
    X(CR_RESULT_ABOVE_QUOTA, 47, "above-quota",                                                    \
      "the transaction is larger than the whole quota of its organisation; split it, or ask the "  \
      "registrar to raise the quota")                                                              \
    X(CR_RESULT_NO_GUARDIAN, 48, "no-guardian",                                                    \
      "nobody could unlock the account afterwards; give it a new key, too")                        \
    X(CR_RESULT_GUARDIAN_DECIDES, 49, "guardian-decides",                                          \
      "the account's guardian has a change pending, or the account is enrolled and therefore "     \
      "cannot choose a recovery account")                                                          \
    X(CR_RESULT_NO_SUCH_PREFIX, 50, "no-such-prefix", "this prefix is not reserved")               \
    X(CR_RESULT_VOIDED, 51, "voided",                                                              \
      "a disaster recovery has lost this transaction, and it can never execute; sign a new "       \
      "transaction")                                                                               \
    X(CR_RESULT_NO_ECONOMY, 64, "no-economy",                                                      \
      "this chain has no money at stake; the setting economy=1 enables staking")                   \
    X(CR_RESULT_ECONOMY_ON, 65, "economy-on",                                                      \
      "votes follow bonded money on this chain; use join, bond and unbond")                        \
    X(CR_RESULT_FEE_UNPAID, 66, "fee-unpaid",                                                      \
      "the balance is smaller than the fee; transfer money to this account, then send it again")   \
    X(CR_RESULT_BELOW_MINIMUM, 67, "below-minimum",                                                \
      "the amount is smaller than the setting min_stake")                                          \
    X(CR_RESULT_ZERO_AMOUNT, 68, "zero-amount", "the amount is 0")                                 \
    X(CR_RESULT_TOMBSTONED, 69, "tombstoned",                                                      \
      "the validator has equivocated, and can return only after a pardon")                         \
    X(CR_RESULT_NOT_BONDED, 70, "not-bonded",                                                      \
      "the amount is greater than the bonded stake that is not already unbonding")                 \
    X(CR_RESULT_TOO_EARLY, 71, "too-early", "the jail, unbonding or notice period is not over")    \
    X(CR_RESULT_NOT_JAILED, 72, "not-jailed",                                                      \
      "the validator is not jailed or, in the case of a pardon, is neither tombstoned nor "        \
      "expelled")                                                                                  \
    X(CR_RESULT_NOTHING_TO_CLAIM, 73, "nothing-to-claim", "the validator has no pending rewards")  \
    X(CR_RESULT_NOT_INVITED, 74, "not-invited",                                                    \
      "this chain is closed: the decider must add a validator before it can join")                 \
    X(CR_RESULT_EXPELLED, 75, "expelled",                                                          \
      "the decider has removed the validator, which can return only after a pardon")               \
    X(CR_RESULT_BAD_MODULE, 80, "bad-module",                                                      \
      "the module is not valid for a contract; `creto contract check` says why")                   \
    X(CR_RESULT_NO_SUCH_CODE, 81, "no-such-code", "no module with this hash is stored")            \
    X(CR_RESULT_NO_SUCH_CONTRACT, 82, "no-such-contract", "there is no contract with this id")     \
    X(CR_RESULT_NO_SUCH_FUNCTION, 83, "no-such-function",                                          \
      "the contract exports no such function without parameters; init and migrate cannot be "      \
      "called")                                                                                    \
    X(CR_RESULT_OTHER_CODE, 84, "other-code",                                                      \
      "the contract runs different code than the call expects; it may have been upgraded")         \
    X(CR_RESULT_CONTRACT_FAILED, 85, "contract-failed",                                            \
      "the contract has refused the call; the trace contains its message")                         \
    X(CR_RESULT_TRAPPED, 86, "trapped", "the contract has crashed; the trace says where")          \
    X(CR_RESULT_OUT_OF_FUEL, 87, "out-of-fuel", "the operation needs more fuel than it declares")  \
    X(CR_RESULT_OVER_FUEL, 88, "over-fuel",                                                        \
      "the validator has used up its fuel, or contracts are paused; try again later")              \
    X(CR_RESULT_IS_CONTRACT, 89, "is-contract",                                                    \
      "the account is a contract, which can be paid only by a call and cannot hold a role")        \
    X(CR_RESULT_FROZEN, 90, "frozen", "the contract is frozen, and never changes")                 \
    X(CR_RESULT_NOT_PAYABLE, 91, "not-payable",                                                    \
      "this function of the contract does not accept money")

#define CR_RESULTS_ENUM(name, code, label, text) name = (code),
enum cr_result { CR_RESULTS(CR_RESULTS_ENUM) };
enum {
    CR_RESULTS_COUNT = 25, /* those of protocol 1, which have no gaps */
    CR_RESULTS_END = 96,   /* above all codes */
};

/* "overdraft"; "the balance is smaller than the amount". NULL for an unknown code. */
const char *cr_result_label(enum cr_result result);
const char *cr_result_text(enum cr_result result);

/* What is known of a transaction's signature before execution. Any thread may find a verdict
 * early, with a key that the account has or had. The ledger uses it only while the account has its
 * first key, whose hash the account is: until then no other key can have been used. */
enum cr_sig_verdict {
    CR_SIG_UNKNOWN = 0, /* the key was not known yet: the ledger calls `verify` */
    CR_SIG_VALID = 1,
    CR_SIG_INVALID = 2,
};

struct cr_ledger_payload {
    const uint8_t *bytes;
    uint32_t bytes_count;
    uint32_t txs_count;
    const uint8_t *verdicts; /* enum cr_sig_verdict per transaction; NULL: all unknown */
    uint32_t author;         /* the seat of its vertex, whose budget pays for contracts */
};

struct cr_ledger_commit {
    uint64_t index; /* exactly head.index + 1 */
    struct cr_hash digest;
    uint64_t timestamp_ms;
    bool closing;       /* the last commit of its epoch */
    bool later;         /* local choice: defer the checkpoint, if one is due (see below) */
    bool no_checkpoint; /* local choice: skip a due checkpoint */
    uint32_t payloads_count;
    const struct cr_ledger_payload *payloads; /* in linear order; NULL: use read_payload */
    const struct cr_epoch_counts *counts; /* of a closing commit of protocol 2; NULL: all zero */
    const struct cr_commit *recovery;     /* its record, if it is a recovery commit; else NULL */
};

/* Progress of execution: all that the ledger must remember besides the state. */
struct cr_ledger_head {
    uint64_t index; /* commits executed */
    struct cr_hash commit_digest;
    struct cr_hash effects_digest;
    uint64_t checkpoint_index; /* 0: none yet */
    struct cr_hash state_root;
    uint64_t timestamp_ms;
    struct cr_epoch epoch; /* of the next commit: the new epoch after a closing commit */
    uint64_t txs_count;    /* transactions ordered so far, duplicates excluded */
    /* Zeros after a commit of protocol 1. ledger/summary.h says what they are for. */
    struct cr_hash previous_effects; /* the effects digest before this commit */
    struct cr_hash results;          /* of this commit */
    struct cr_tlog log;              /* all executed transactions since the first of protocol 2 */
};

struct cr_ledger_tx_result {
    const struct cr_tx *tx;
    uint64_t commit_index;
    uint32_t position; /* in the commit, counted over all its payloads */
    enum cr_result result;
    /* The signature was valid and the operations ran: true at most once per id. An attacker who has
     * seen a transaction can cause other results under its id, so those must never replace or hide
     * the authentic result. */
    bool authentic;
    uint32_t ops_count;
    const uint8_t *ops;    /* enum cr_result per operation, valid during the call; NULL when the
                           transaction failed before its operations */
    struct cr_trace trace; /* valid as long as `ops` */
};

struct cr_runner; /* ledger/contracts/runner.h */

struct cr_ledger_host {
    struct cr_state state;
    void *context;
    /* Verifies under the registered key, when no verdict was known. */
    bool (*verify)(void *context, const struct cr_public_key *key, const struct cr_tx *tx);
    /* Verifies the signature of a vertex in evidence under a validator's key. The verdict must be
     * the same on every node. */
    bool (*verify_vertex)(void *context, const struct cr_public_key *key,
                          const struct cr_vertex *vertex);
    /* Called for every transaction in order, before its writes. Includes duplicates, but not
     * undecodable transactions. May be NULL. */
    void (*on_result)(void *context, const struct cr_ledger_tx_result *result);
    /* The newest protocol that the host supports (docs/spec/upgrades.md 6.9). 0: upgrade signals
     * are ignored, and every epoch keeps the genesis protocol. */
    uint32_t newest_protocol;
    /* Reads payload number `place` of a commit whose `payloads` is NULL. The result is valid until
     * the next call, so a commit need not fit into memory. False: the read failed, and the host
     * must discard the ledger and all changes of this commit. */
    bool (*read_payload)(void *context, uint32_t place, struct cr_ledger_payload *out);
    /* Protocol 2: verifies a signature of a digest with this FIPS 204 context, for proofs of
     * possession and votes on epochs. NULL: none is valid. */
    bool (*verify_digest)(void *context, const struct cr_public_key *key, const char *fips_context,
                          const struct cr_hash *digest, const uint8_t *signature, uint32_t bytes);
    /* Protocol 2: the account may have another key from the next epoch on, or a later one. May be
     * NULL. */
    void (*on_key_change)(void *context, const struct cr_hash *account);
    /* Protocol 2: the transaction at this position has moved money besides its transfers; or, with
     * the position UINT32_MAX, the end of an epoch has. It follows on_result. May be NULL. */
    void (*on_movements)(void *context, const struct cr_ledger_commit *commit, uint32_t position,
                         struct cr_movements movements);
    /* The ids of the transactions in payload number `place`, if the host has computed them already;
     * else NULL. May be NULL. */
    const struct cr_hash *(*known_ids)(void *context, uint32_t place);
    /* Protocol 2: the transparency log has got the leaves of the next `count` transactions whose
     * operations ran, and has `size` now. `tips` as in cr_tlog_add_many. May be NULL. */
    void (*on_leaves)(void *context, uint64_t size, const struct cr_hash *tips, uint32_t count);
    /* Borrowed. It must be there if `newest_protocol` or the genesis has contracts. */
    struct cr_runner *runner;
    /* A contract has called `log`, with any bytes. May be NULL. */
    void (*on_log)(void *log_context, const uint8_t *line, uint32_t count);
    void *log_context;
};

struct cr_ledger; /* opaque, in the arena */

/* Takes its scratch memory from the arena (about 1.5 MiB); NULL when the arena only measures.
 * `genesis` and `host` are borrowed and must outlive the ledger. */
struct cr_ledger *cr_ledger_init(struct cr_arena *arena, const struct cr_genesis *genesis,
                                 const struct cr_ledger_host *host);
/* Starts from an empty state: writes the genesis accounts. head becomes that of commit 0, with the
 * genesis id as commit digest and a state root. */
void cr_ledger_start_genesis(struct cr_ledger *ledger);
/* Resumes from an existing state at `head`. If host->newest_protocol is set, this reads the state
 * and may write the committee of an epoch that has just begun. In protocol 2 it always reads. */
void cr_ledger_start_at(struct cr_ledger *ledger, const struct cr_ledger_head *head);

void cr_ledger_execute(struct cr_ledger *ledger, const struct cr_ledger_commit *commit);
const struct cr_ledger_head *cr_ledger_head(const struct cr_ledger *ledger);
/* The protocol of the current epoch. */
uint32_t cr_ledger_protocol(const struct cr_ledger *ledger);
/* The protocol of the current epoch if the host does not support it, else 0. If nonzero, discard
 * the writes of the last commit: a newer version will execute it again. */
uint32_t cr_ledger_unknown_protocol(const struct cr_ledger *ledger);

/* The fuel that contracts have used in the last commit, also in proposals that failed. */
uint64_t cr_ledger_fuel_used(const struct cr_ledger *ledger);
/* Between two commits: the fuel that this seat could spend in the next one, at least. It may be
 * below 0. INT64_MIN: contracts are paused, or the protocol has none. */
int64_t cr_ledger_fuel_available(const struct cr_ledger *ledger, uint32_t seat);

/* ---- deferred checkpoints: protocol 1 ----
 *
 * Hashing a large state takes seconds, and later commits do not depend on the result. A commit
 * executed with `later` only opens its checkpoint. The host snapshots the state, has the snapshot
 * hashed while execution continues, then calls cr_ledger_take_checkpoint. At most one checkpoint is
 * open at a time. If the process exits first, that checkpoint is skipped. */
/* Whether the state is hashed after this commit. Never in protocol 2. */
bool cr_ledger_is_checkpoint(const struct cr_ledger *ledger, uint64_t index);
bool cr_ledger_has_open_checkpoint(const struct cr_ledger *ledger);
/* The slow step. Call it once, on any thread; it must return before cr_ledger_take_checkpoint is
 * called. Uses only `bucket_get` and `scan` of the snapshot. */
void cr_ledger_hash_checkpoint(struct cr_ledger *ledger, const struct cr_state *snapshot);
/* Stores the checkpoint's index and root in the head, and bucket digests in the state backend. */
void cr_ledger_take_checkpoint(struct cr_ledger *ledger);

/* Asserts conservation (sum of balances = genesis sum) and the form of every entry by a scan of all
 * buckets (ledger/check.h). For tests and the simulator. */
void cr_ledger_check(const struct cr_ledger *ledger);

/* ---- reading the state, for the API: pure functions over any state backend ---- */

struct cr_account {
    struct cr_public_key key;
    uint64_t balance;
    uint64_t registered_at; /* commit index; 0: genesis */
};
struct cr_record {
    struct cr_hash owner;
    uint64_t version; /* commit index of the last write */
    const uint8_t *value;
    uint32_t value_bytes;
};
/* False: not found. An account shows a new key once that has signed a transaction. Views are valid
 * as long as the state backend's values are. */
bool cr_ledger_find_account(const struct cr_state *state, const struct cr_hash *account,
                            struct cr_account *out);
bool cr_ledger_find_record(const struct cr_state *state, const uint8_t *key, uint32_t key_bytes,
                           struct cr_record *out);

struct cr_entry_offence; /* ledger/entry.h */
/* The offence recorded for a validator (the account of its consensus key) and an epoch. */
bool cr_ledger_find_offence(const struct cr_state *state, const struct cr_hash *validator,
                            uint64_t epoch, struct cr_entry_offence *out);
#endif
