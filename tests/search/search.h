/* SPDX-License-Identifier: Apache-2.0 */
/* search.h: the search for faults in the rules (README.md): one random history, and
 * what the files of this folder do with it. A file calls only those that are listed before it.
 *
 * A history is a function of its plan, with every compiler: no expression has two draws. */
#ifndef CR_TESTS_SEARCH_SEARCH_H
#define CR_TESTS_SEARCH_SEARCH_H

#include <inttypes.h>

#include "ledger/accounts.h"
#include "ledger/governance/account_keys.h"
#include "ledger/governance/organisations.h"
#include "ledger/testing/accounts.h"
#include "ledger/testing/rebuilt.h"
#include "ledger/testing/staking.h"
#include "ledger/view.h"

#define ORACLES(X)                                                                        \
    X(CHECKS, "checks")       /* the assertions and invariants of the ledger */           \
    X(COMMIT, "commit")       /* the nodes that run are a quorum of each epoch */         \
    X(HANDOVER, "handover")   /* at most F changes hands in an epoch */                   \
    X(JAIL, "jail")           /* absent members are jailed, and no others */              \
    X(READY, "ready")         /* a seat gets votes only after a sign of life */           \
    X(PERIOD, "period")       /* no period ends before its time */                        \
    X(EMISSION, "emission")   /* it follows the time */                                   \
    X(QUOTA, "quota")         /* it holds, and is renewed in time */                      \
    X(FEE, "fee")             /* ordinary operations are paid for */                      \
    X(BOOKS, "books")         /* transfers and movements explain all balances */          \
    X(FREE, "free")           /* the free bytes of an account are bounded */              \
    X(ONCE, "once")           /* a proposal has one attempt */                            \
    X(RECORD, "record")       /* a record is taken only by its keeper */                  \
    X(BYSTANDER, "bystander") /* what an operation does not name stays */                 \
    X(TRACES, "traces")       /* they rebuild what contracts own */                       \
    X(ROLE, "role")           /* no operation gives one to a contract */                  \
    X(UPGRADE, "upgrade")     /* only by the owner, after the notice, unless frozen */    \
    X(FUEL, "fuel")           /* the budgets bound what is used */                        \
    X(SHARE, "share")         /* no seat can use up the share of another one */           \
    X(RESTART, "restart")     /* it changes no digest */                                  \
    X(GUARDIAN, "guardian")   /* a lock works, and beats a thief */                       \
    X(DECIDE, "decide")       /* the honest side can change a setting */                  \
    X(PROPOSE, "propose")     /* a member can get back its places for proposals */        \
    X(ADMIT, "admit")         /* the honest side can bring in a validator */              \
    X(WITHDRAW, "withdraw")   /* an owner can leave with its money */                     \
    X(REPLACE, "replace")     /* the honest side can give a seat new keys and an owner */ \
    X(EXPEL, "expel")         /* and take all votes from one */

#define ORACLE_ENUM(name, label) ORACLE_##name,
enum oracle { ORACLE_NONE, ORACLES(ORACLE_ENUM) ORACLES_END };

enum side { HONEST, HOSTILE, NOBODY /* has a key that is lost */ };
enum pace { PACE_IDLE, PACE_LIGHT, PACE_BUSY, PACE_FROZEN /* the agreed time stands still */ };

enum {
    STEPS_MAX = 128,
    PARTS = STEPS_MAX + 64, /* of a history: its steps, then the settings of its genesis */
    KEYS_MAX = 4096,
    NO_KEY = KEYS_MAX,
    RESERVE = 0,       /* a key and person that only the trials use */
    FIRST_HOSTILE = 6, /* of the persons of the genesis; it always has money */
    PERSONS_MAX = 512,
    ATTEMPTS_MAX = 8192,
    RECORDS = 4,
    KEEPERS_MAX = 32,
    HABITS_MAX = 3,
    FREE_TRANSACTIONS = 32, /* of an account in an epoch */
    OP_TYPES_END = CR_OP_UPGRADE + 1,
    MODULES = 3, /* puppets with different hashes */
    LINE_BYTES = 1024,
};

struct plan {
    uint32_t seed;
    uint32_t protocol;  /* whose rules are judged; a history may begin with an earlier one */
    bool deploys_first; /* it begins in the protocol before, and has contracts before it changes */
    bool is_printed;
    bool restarts; /* a new ledger with an empty cache executes every other commit */
    bool omits[PARTS];
};

/* An account that the actors know of. It need not be registered. */
struct person {
    struct cr_hash id;
    uint32_t key; /* its first one; NO_KEY: a group */
    uint64_t balance;
    uint64_t free_bytes;                     /* in this epoch */
    uint32_t free_count;                     /* the same */
    uint64_t used_ms;                        /* as an organisation: its last transaction */
    uint64_t counted_since_ms, counted_work; /* and its ordinary ones under the present quota */
    uint64_t counted_bytes;                  /* of those that declare fuel */
};

/* A validator's profile, by numbers. */
struct identity {
    uint32_t name, address, consensus, transport;
};

struct node {
    struct cr_hash id, owner;
    struct identity identity;
    bool runs;
    bool may_return;       /* its operator starts it if the next epoch has no quorum without it */
    bool is_taken;         /* the last PROFILE was not by its owner */
    bool is_owner_at_risk; /* that PROFILE was by an owner of at most F */
    uint32_t seen, last_seen;
    uint64_t absent_epochs;
    uint64_t absences; /* for which it was jailed, by the beginning of the epoch */
    uint64_t jailed_until_ms;
    uint64_t ready_ms; /* 1 + the time of its last READY */
};

struct network {
    uint64_t agreed_ms;
    uint64_t began_agreed_ms, began_ms; /* of the epoch */
    uint64_t now_ms;                    /* the time that promises are measured in */
    uint64_t round_us, outage_ms;
    uint32_t round, rounds;
    struct cr_entry_committee votes;
    struct node nodes[CR_VALIDATORS_MAX];
    bool ends_early; /* because a member is silent */
};

struct attempt {
    struct cr_hash id, group;
    uint64_t expires_ms;
    bool has_ended, needs_budget;
    uint64_t most_fuel, least_fuel; /* what it takes from the budgets, if it traps */
};

/* What the operations so far promise about a contract. */
struct terms {
    struct cr_hash code, owner;
    uint64_t notice_ms;
    bool is_frozen, has_announced;
    uint64_t announced_ms;
    struct cr_op announced; /* without its input */
    struct cr_hash input;
};

/* Bounds for the budgets, as differences to full ones. */
struct fuel_bounds {
    uint64_t clock_us, commit;           /* of the last refill; 0: there was none */
    cr_u128 of_all;                      /* all seats together have used at least so much */
    cr_u128 at_least[CR_VALIDATORS_MAX]; /* a seat, if it got all refills */
    cr_u128 at_most[CR_VALIDATORS_MAX];  /* a seat, if it got only its share, and had no pool */
};

struct kept_record {
    bool exists;
    struct cr_hash owner;
    uint32_t keepers_count;
    struct cr_hash keepers[KEEPERS_MAX];
};

/* A stolen key whose account has a guardian. */
struct theft {
    enum { THEFT_NONE, THEFT_OPEN, THEFT_DEFENDING, THEFT_LOCKED } stage;
    struct cr_hash victim, guardian;
    uint64_t deadline_ms; /* the guardian reacts before it */
    uint32_t new_key;
    uint64_t new_key_epoch;
};

/* What the honest side has last named in public. */
struct focus {
    struct cr_hash account, validator;
    struct identity identity;
    uint32_t key;
    uint32_t proposal_bytes;
    uint8_t proposal[CR_PROPOSAL_BYTES_MAX];
};

/* Counted over all histories. */
struct tally {
    uint64_t transactions, epochs, changeovers, replaced, reconciled, undecided;
    uint64_t successes[OP_TYPES_END];
    uint64_t results[CR_RESULTS_END]; /* of transactions and operations */
    uint64_t actions, nested_calls, proposed_calls, noticed_upgrades;
    uint64_t spared_seats;        /* have run a contract while another seat was out of fuel */
    uint64_t passed[ORACLES_END]; /* trials */
};

struct history {
    const struct plan *plan;
    struct tally *tally;
    struct world *world;
    struct cr_prng prng;
    uint32_t sweep; /* moves each choice of a seat or an account on by so many */
    jmp_buf end;
    enum oracle violated;
    char reason[LINE_BYTES];

    struct cr_view view;
    struct cr_settings promised; /* the running settings, with all periods as times */
    struct network net;
    bool signals; /* the nodes are ready for the protocol of the plan */

    uint32_t keys_count, persons_count;
    enum side holders[KEYS_MAX];
    bool has_node[KEYS_MAX]; /* of a consensus key: a node is ready for it */
    struct person persons[PERSONS_MAX];
    struct focus focus;
    struct theft theft;
    bool was_robbed, is_reconciled;

    uint32_t habits_count;
    struct cr_prng habits[HABITS_MAX];
    void (*interfere)(struct history *h); /* runs the habits */

    /* For the oracles. */
    uint32_t attempts_count;
    struct attempt attempts[ATTEMPTS_MAX];
    struct kept_record records[RECORDS];
    uint64_t ended_ms[ATTEMPTS_MAX]; /* by epoch */
    uint64_t first_punishable, takeover_due_ms;
    bool has_appointed; /* the deciding account has sent DECIDER in this epoch */
    struct rebuilt rebuilt;
    struct terms terms[REBUILT_CONTRACTS_MAX];
    struct fuel_bounds fuel;
    uint64_t refused_ms; /* 1 + the time at which the last seat got over-fuel */
};

/* ---- history.c: draws, the printed history, and its end ---- */

uint32_t draw(struct history *h, uint64_t count);
bool one_in(struct history *h, uint32_t count);
/* The draws for one part of a history, which do not depend on the other parts. */
void begin_part(struct history *h, uint32_t part);
__attribute__((format(printf, 2, 3))) void note(const struct history *h, const char *format, ...);
/* Whether the running epoch has the protocol of the plan, or an earlier one from 2 on. */
bool is_judged(const struct history *h);
/* Ends the history. In an epoch that is not judged it returns. */
__attribute__((format(printf, 3, 4))) void violate(struct history *h, enum oracle oracle,
                                                   const char *format, ...);
const char *oracle_label(enum oracle oracle);
/* After the state or the time has changed. */
void refresh_view(struct history *h);
/* Executes what the world has been given, at the agreed time of the model. */
void commit_now(struct history *h);

static inline const struct cr_state *state_of(const struct history *h)
{
    return &h->world->host.state;
}

static inline uint64_t epoch_of(const struct history *h)
{
    return chain_epoch(h->world);
}

static inline bool is_protocol(const struct history *h, uint32_t protocol)
{
    return h->net.votes.protocol == protocol;
}

static inline bool has_revised_rules(const struct history *h)
{
    return cr_protocol_has(h->net.votes.protocol, CR_FEATURE_REVISED_RULES);
}

/* Other histories must not draw anything for contracts: their digests are frozen. */
static inline bool plans_contracts(const struct history *h)
{
    return cr_protocol_has(h->plan->protocol, CR_FEATURE_CONTRACTS);
}

static inline bool has_feature(const struct history *h, enum cr_feature feature)
{
    return cr_protocol_has(h->net.votes.protocol, feature);
}

/* The protocol whose host functions the contracts of this history use. */
static inline uint32_t puppet_protocol(const struct history *h)
{
    return h->plan->protocol - h->plan->deploys_first;
}

static inline uint64_t faulty_of(const struct cr_entry_committee *votes)
{
    return (cr_votes_total(votes) - 1) / 3;
}

/* ---- cast.c: keys, accounts, and who can act for them ---- */

const struct cr_public_key *key_numbered(uint32_t number);
struct cr_hash account_of_key(uint32_t number);
uint32_t number_of_key(const uint8_t *bytes);
uint32_t new_key(struct history *h, enum side holder);
uint32_t new_consensus_key(struct history *h, enum side holder, bool has_node);
struct identity new_identity(struct history *h, enum side holder, bool has_node);
struct identity identity_of(const struct cr_profile *profile);
struct cr_profile profile_of(const struct history *h, struct identity identity);
void add_person(struct history *h, struct cr_hash id, uint32_t key);
struct person *find_person(struct history *h, const struct cr_hash *id);
/* The key that signs for an account now. NO_KEY: it is a group, or unknown. */
uint32_t signing_key(const struct history *h, const struct cr_hash *account);
/* Whether this side has the keys for it. Fees and quotas are not asked. */
bool can_act(const struct history *h, enum side side, const struct cr_hash *account);
/* The honest side can, and the hostile side can neither act for it nor lock its keys. */
bool can_rely_on(const struct history *h, const struct cr_hash *account);
/* Whether an honest account has itself used up its free transactions of this epoch. */
bool has_spent_allowance(const struct history *h);
/* The holder of a seat in the running epoch, or in the next one. */
bool find_holder(const struct history *h, uint32_t seat, bool is_next, struct cr_seat *out);
/* CR_VALIDATORS_MAX: none. */
uint32_t seat_of(const struct history *h, const struct cr_hash *validator);

/* ---- describe.c ---- */

extern const char *const record_keys[RECORDS];
struct name {
    char text[24];
};
struct name name_of(const struct history *h, const struct cr_hash *account);
void note_result(const struct history *h, const struct cr_ledger_tx_result *result);
void note_epoch(const struct history *h, enum pace pace);

/* ---- watch_books.c: around each commit ---- */

void open_books(struct history *h);
void book_transfer(const struct cr_hash *sender, const struct cr_op *op);
void close_books(struct history *h);

/* ---- watch_contracts.c, watch_fuel.c: the oracles of contracts ---- */

/* For a transaction or proposal whose operations ran. */
void watch_contracts(struct history *h, const struct cr_ledger_tx_result *result);
/* After a commit. With `reads_all` it also looks for unknown records. */
void check_contracts(struct history *h, bool reads_all);
/* What the sender pays for: also the fuel of its proposals, and of those within them. */
uint64_t declared_fuel(const struct cr_tx *tx);
void note_proposed_fuel(struct attempt *attempt, const struct cr_op *propose);
void watch_fuel(struct history *h, const struct cr_ledger_tx_result *result);
/* The ledger shows no trace of a proposal that fails. */
void watch_failed_fuel(struct history *h, const struct attempt *attempt, enum cr_result result);

/* ---- watch_tx.c, watch_epoch.c: the oracles that only look ---- */

/* Executes the one transaction that the world has been given. */
void watch_commit(struct history *h);
/* For the next commit, which has only signals. They use the quotas of their nodes. */
void watch_signals(struct history *h);
/* Executes the closing commit, and moves the model of the nodes on to the next epoch. */
void watch_closing(struct history *h);
void read_nodes(struct history *h); /* the second part alone, for the genesis */

/* ---- send.c: from operations to transactions ---- */

/* An operation with room for its fields. Do not copy it. */
struct action {
    struct cr_op op;
    uint8_t value[CR_PROPOSAL_BYTES_MAX];
    uint8_t proof[CR_SIG_BYTES_MAX];
};

struct request {
    enum side side;
    struct cr_hash sender;
    const struct cr_op *op, *second; /* `second` may be NULL */
    uint32_t copies;                 /* of `op`, beyond the first */
    uint32_t flags;
    uint32_t first_member; /* of a group: who proposes */
    uint32_t approvals;    /* after so many the members stop; 0: they do not */
    bool insists;          /* a member withdraws its old proposals to make room */
};

void set_new_key(struct history *h, struct action *a, uint32_t key, const struct cr_hash *holder);
/* `holder` NULL: without a proof. */
void set_identity(struct history *h, struct action *a, struct identity identity,
                  const struct cr_hash *holder);
void add_setting(struct action *a, const struct cr_setting *setting, uint64_t value);
/* Registers the sender if need be; for a group, its members propose and approve. Returns the result
 * of the transaction, or what has kept it from running. CR_RESULT_ABORTED: too few approve. */
enum cr_result act(struct history *h, const struct request *request);
enum cr_result act_honestly(struct history *h, struct cr_hash sender, const struct cr_op *op);
/* The hostile side signs and proposes for an account whose keys it does not have. */
void impersonate(struct history *h, struct cr_hash account, const struct cr_op *op);
/* Returns whether each withdrawal was executed. */
bool withdraw_proposals(struct history *h, const struct cr_hash *proposer);
/* A transaction of a node: REGISTER, and `op` unless that is NULL. */
void send_report(struct history *h, uint32_t key, const struct cr_op *op);
/* For the closing commit, because a signal may last for few commits. */
void add_signal(struct history *h, uint32_t key);

/* ---- network.c: rounds, time, and nodes that run or do not ---- */

void begin_epoch(struct history *h, enum pace pace);
/* The promised time after so many more rounds of this epoch. */
uint64_t time_after(const struct history *h, uint32_t rounds, uint64_t outage_ms);
void pass_rounds(struct history *h, uint32_t rounds, uint64_t outage_ms);
void finish_epoch(struct history *h, enum pace next);
/* Unless more than F would be down. */
void stop_node(struct history *h, uint32_t seat);
void start_node(struct history *h, uint32_t seat);

/* ---- settings.c, genesis.c ---- */

uint64_t draw_setting(struct history *h, const struct cr_setting *setting);
/* Puts a setting of `settings` at one of its bounds, which may be in conflict with another. */
void draw_bound(struct history *h, const struct cr_setting *setting, struct cr_settings *settings);
void remove_conflicts(struct history *h, struct cr_settings *settings);
void start_chain(struct history *h);

/* ---- choices.c: plausible values, with a bias to the edges ---- */

uint64_t any_amount(struct history *h, uint64_t usual);
struct cr_hash any_account(struct history *h);
struct cr_hash own_account(struct history *h, enum side side);
struct cr_hash any_member(struct history *h, const struct cr_hash *group);
uint32_t any_seat(struct history *h);
uint32_t own_seat(struct history *h, enum side side);

struct cr_hash any_contract(struct history *h); /* an account while there is none */

/* ---- contracts.c, operations.c ---- */

/* Fills in the fields, and returns the account that has the right to send it. */
typedef struct cr_hash maker(struct history *h, enum side side, struct action *a);
maker make_code, make_deploy, make_call, make_upgrade;
/* Stores each module and deploys it, as a careful author does. */
void deploy_first_contracts(struct history *h);
/* Sets the key to one below the prefix of a contract, or to that prefix. */
void name_contract_key(struct history *h, struct action *a, bool is_prefix);

/* Fails for an operation of this protocol that the search does not know. */
bool is_op_type(uint32_t protocol, uint32_t type);
void send_random(struct history *h, enum side side, enum cr_op_type type);

/* ---- theft.c ---- */

/* Only an account that an honest guardian could defend, if `needs_guardian`. */
bool steal_key(struct history *h, struct cr_hash victim, bool needs_guardian);
void defend_victim(struct history *h);
/* A guardian may wait until the last moment: it reacts if it would be too late after that time. */
void defend_before(struct history *h, uint32_t rounds, uint64_t outage_ms);

/* ---- steps.c, trials.c, seat_trials.c ---- */

void run_steps(struct history *h);
/* Calls `push` once in each epoch until that reports success. */
void pursue(struct history *h, enum oracle oracle, const char *goal,
            bool (*push)(struct history *h, void *context), void *context);
/* Sends it for the deciding account, after a takeover if that is needed. */
enum cr_result decide(struct history *h, const struct cr_op *op);
/* The first leaves the settings of the history in force. False: nobody decides. */
bool run_account_trials(struct history *h);
void run_seat_trials(struct history *h);

#endif
