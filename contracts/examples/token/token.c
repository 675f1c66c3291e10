/* SPDX-License-Identifier: Apache-2.0 */
/* A token. Its records are decimal amounts, and a missing one is 0:
 *
 *   supply                    all tokens
 *   reserve                   what the contract's owner may still mint
 *   balance/ACCOUNT           what an account or a group holds
 *   custody/CONTRACT          what a contract holds
 *   allowance/OWNER/SPENDER   what the spender may still take from the owner
 *   stopped                   1 during an emergency stop
 *   contract                  1: the mark of creto_mark_contract
 *   migrated                  1: an earlier code may have written balances; from protocol 4 on
 *
 * Each call pays for each byte of the module, so this example is written for size. It calls the
 * host directly, reads only the JSON that it needs, and keeps ids as their 64 digits. Its file of
 * flags drops the names of the functions. The registry shows the ordinary use of the kit. */
#include "creto.h"
#include "host.h"

enum { ID_DIGITS = 64, AMOUNT_DIGITS_MAX = 19, INPUT_BYTES_MAX = 8192 };

static struct context context;
static char caller[ID_DIGITS];

/* ---- the text that is being written: a key, an event or a message ---- */

static char text[256];
static size_t text_count;

static void append(const char *string)
{
    size_t count = text_count;
    while ((text[count] = *string++))
        count++;
    text_count = count;
}

__attribute__((noinline)) static void append_id(const char *id)
{
    memcpy(text + text_count, id, ID_DIGITS);
    text_count += ID_DIGITS;
}

static void begin_text(const char *string)
{
    text_count = 0;
    append(string);
}

static _Noreturn void fail(const char *message)
{
    begin_text(message);
    host_fail(text, text_count);
}

/* ---- amounts ---- */

static char digits[AMOUNT_DIGITS_MAX + 1];
static char *const digits_end = digits + AMOUNT_DIGITS_MAX;

/* Returns the first digit. The last one is before `digits_end`. */
static const char *format_amount(uint64_t amount)
{
    char *first = digits_end;
    do
        *--first = (char)('0' + amount % 10);
    while (amount /= 10);
    return first;
}

/* The amount that was read last, from the input or from a record. */
static int64_t held;

/* Sets `held`, and returns the end of the digits. More than AMOUNT_DIGITS_MAX can wrap. */
static char *parse_amount(char *next)
{
    uint64_t value = 0;
    for (uint64_t digit; (digit = (uint64_t)(uint8_t)*next - '0') <= 9; next++)
        value = value * 10 + digit;
    held = (int64_t)value;
    return next;
}

/* ---- the input ---- */

enum member { TO, FROM, OWNER, SPENDER, ACCOUNT, AMOUNT, WAS, SUPPLY, RESERVE, MEMBERS };
#define HAS(member) (1u << (member))

static const char names[MEMBERS][8] = {"to",     "from", "owner",  "spender", "account",
                                       "amount", "was",  "supply", "reserve"};
/* The members before AMOUNT are ids. */
static union {
    char *id;
    int64_t amount;
} members[MEMBERS];

static size_t input_count;
static char *at;
/* The input lies in the free memory, where zeros follow it and stop every reader. */
extern uint8_t __heap_base[];
static char *const input = (char *)__heap_base;

static _Noreturn void refuse_member(const char *name, const char *problem)
{
    begin_text("\"");
    append(name);
    append(problem);
    host_fail(text, text_count);
}

__attribute__((noinline)) static void check_syntax(bool holds)
{
    if (!holds) fail("invalid input");
}

static void check_end(void)
{
    check_syntax(at == input + input_count);
}

/* Skips white space, and takes the next byte if it is `c`. */
static bool take(int c)
{
    char *next = at;
    while (*next == ' ' || *next == '\n' || *next == '\r' || *next == '\t')
        next++;
    at = next + (*next == c);
    return *next == c;
}

static int64_t take_amount(const char *name)
{
    char *first = at;
    at = parse_amount(first);
    size_t more = (size_t)(at - first) - 1;
    if (more >= (*first == '0' ? 1 : AMOUNT_DIGITS_MAX) || held < 0)
        refuse_member(name, "\" must be a whole number from 0 to 2^63 - 1");
    return held;
}

static enum member take_name(unsigned allowed)
{
    check_syntax(take('"'));
    char *end = at;
    uint64_t word = 0;
    for (uint64_t shift = 0; *end > '"' && shift < 64; shift += 8)
        word |= (uint64_t)*end++ << shift;
    check_syntax(*end == '"');
    at = end + 1;
    for (enum member member = 0; member < MEMBERS; member++) {
        uint64_t known;
        memcpy(&known, names[member], sizeof known);
        if (word == known && (allowed & HAS(member))) return member;
    }
    fail("invalid input");
}

static void begin_call(void)
{
    host_context(&context, sizeof context);
    creto_write_hex(&context.caller, caller);
    input_count = (size_t)host_input(input, INPUT_BYTES_MAX);
    at = input;
}

/* Begins a call whose input is a JSON object with these members. WAS and RESERVE are optional. The
 * digits of an id are checked when it becomes part of a key. */
static void begin_with(unsigned wanted)
{
    unsigned missing = wanted;
    begin_call();
    check_syntax(take('{'));
    do {
        enum member member = take_name(wanted);
        if (!(missing & HAS(member))) refuse_member(names[member], "\" is given twice");
        missing ^= HAS(member);
        check_syntax(take(':'));
        bool is_quoted = take('"');
        if (member < AMOUNT) {
            check_syntax(is_quoted);
            members[member].id = at;
            at += ID_DIGITS;
        } else {
            members[member].amount = take_amount(names[member]);
        }
        if (is_quoted) check_syntax(*at++ == '"');
    } while (take(','));
    check_syntax(take('}'));
    take(' ');
    check_end();
    check_syntax((missing & ~(HAS(WAS) | HAS(RESERVE))) == 0);
}

/* ---- ids ---- */

static struct id decoded;

/* Checks the digits, changes them to lower case, and sets `decoded`. */
static void decode_id(char *id)
{
    for (unsigned i = 0, value = 0; i < ID_DIGITS; i++) {
        unsigned digit = (unsigned)id[i] - '0';
        if (digit > 9) {
            digit = (unsigned)(id[i] |= 'a' - 'A') - 'a' + 10;
            if (digit - 10 > 5) check_syntax(false);
        }
        value = value << 4 | digit;
        decoded.bytes[i / 2] = (uint8_t)value;
    }
}

/* As creto_is_contract, for the id that has just been decoded. */
static bool is_contract(const char *id)
{
    if (CRETO_PROTOCOL >= 4) return host_kind(&decoded) == HOST_KIND_CONTRACT;
    static struct record mark;
    text_count = 0;
    append_id(id);
    append("/contract");
    bool is_found = host_read(text, text_count, &mark, offsetof(struct record, version)) >= 0;
    return id_equal(&decoded, is_found ? &mark.writer : &context.self);
}

/* ---- the open record, whose key is the text ---- */

static void load_record(void)
{
    int32_t count = host_get(text, text_count, digits, AMOUNT_DIGITS_MAX);
    digits[count < 0 ? 0 : count] = 0;
    parse_amount(digits);
}

static void store_record(int64_t amount)
{
    const char *first = format_amount((uint64_t)amount);
    if (amount == 0)
        host_delete(text, text_count);
    else
        host_put(text, text_count, first, (size_t)(digits_end - first));
}

/* Fails with the message if the sum is no amount. */
static void add_to_record(int64_t change, const char *message)
{
    int64_t sum = (int64_t)((uint64_t)held + (uint64_t)change);
    if (sum < 0) fail(message);
    store_record(sum);
}

static void output_record(void)
{
    const char *first = format_amount((uint64_t)held);
    host_output(first, (size_t)(digits_end - first));
}

static void open_record(const char *key)
{
    begin_text(key);
    load_record();
}

static void open_allowance(char *owner, char *spender)
{
    decode_id(owner);
    decode_id(spender);
    begin_text("allowance/");
    append_id(owner);
    append("/");
    append_id(spender);
    load_record();
}

static void open_in(const char folder[8], const char *id)
{
    memcpy(text, folder, 8);
    memcpy(text + 8, id, ID_DIGITS);
    text_count = 8 + ID_DIGITS;
    load_record();
}

static bool is_migrated; /* require_running sets it */

/* Tokens sent to a wrong id would be lost. So a receiver must exist, and a contract gets only what
 * it takes itself. An id with a record in balance/ has passed these checks before, unless an
 * earlier code has written that record. */
static void open_balance(char *id, bool receives)
{
    open_in("balance/", id);
    bool has_balance = held != 0;
    if (has_balance && !(is_migrated && receives)) return;
    decode_id(id);
    bool in_custody = is_contract(id);
    if (receives && !id_equal(&decoded, &context.caller)) {
        if (in_custody) fail("the receiver is a contract");
        if (host_balance(&decoded) < 0) fail("the receiver is no account");
    }
    open_in(in_custody && !has_balance ? "custody/" : "balance/", id);
}

/* ---- the rules ---- */

static void require_running(void)
{
    if (host_get("stopped", 7, NULL, 0) >= 0) fail("the contract is stopped");
    if (CRETO_PROTOCOL >= 4) is_migrated = host_get("migrated", 8, NULL, 0) >= 0;
}

static void require_owner(void)
{
    if (!id_equal(&context.caller, &context.owner)) fail("the caller is not the owner");
}

static void change_balance(char *id, int64_t change)
{
    if (change == 0) fail("the amount must be above 0");
    open_balance(id, change > 0);
    add_to_record(change, "the balance is too low");
}

static void change_supply(int64_t change)
{
    require_running();
    change_balance(caller, change);
    open_record(names[SUPPLY]);
    store_record(held + change);
}

static void move_from(char *from)
{
    int64_t amount = members[AMOUNT].amount;
    require_running();
    change_balance(from, -amount);
    change_balance(members[TO].id, amount);

    begin_text("{\"from\":\"");
    append_id(from);
    append("\",\"to\":\"");
    append_id(members[TO].id);
    append("\",\"amount\":");
    append(format_amount((uint64_t)amount));
    append("}");
    host_emit("transferred", 11, text, text_count);
}

static void set_record(const char *key, int64_t amount)
{
    begin_text(key);
    store_record(amount);
}

static void set_stopped(int64_t stopped, const char event[7])
{
    begin_call();
    require_owner();
    set_record("stopped", stopped);
    host_emit(event, 7, NULL, 0);
}

/* {"supply":N,"reserve":N}: the deployer gets the supply. Without a reserve nobody can mint. */
EXPORT(init)
{
    begin_with(HAS(SUPPLY) | HAS(RESERVE));
    int64_t supply = members[SUPPLY].amount, reserve = members[RESERVE].amount;
    check_syntax(reserve <= INT64_MAX - supply); /* So the supply cannot overflow. */
    set_record("contract", 1);
    set_record(names[RESERVE], reserve);
    if (supply != 0) change_supply(supply);
}

/* An earlier code may have left no mark. */
EXPORT(migrate)
{
    begin_call();
    check_end();
    set_record("contract", 1);
    if (CRETO_PROTOCOL >= 4) set_record("migrated", 1);
}

/* {"to":ID,"amount":N} */
EXPORT(transfer)
{
    begin_with(HAS(TO) | HAS(AMOUNT));
    move_from(caller);
}

/* Pays the rest of the input, from the last receiver to the first. The caller gives the total
 * before that, so that it cannot pay itself with tokens that it does not have. */
static void pay_rest(uint64_t total)
{
    char *to = at;
    at = to + ID_DIGITS + 1;
    int64_t amount = take_amount(names[AMOUNT]);
    total += (uint64_t)amount;
    check_syntax((to[ID_DIGITS] == '=') & (total <= AMOUNT_MAX));
    if (take(',')) {
        pay_rest(total);
    } else {
        check_end();
        change_balance(caller, -(int64_t)total);
    }
    change_balance(to, amount);
}

/* ID=N,ID=N,...: one or more transfers, for the least fuel. It emits no event. */
EXPORT(pay)
{
    begin_call();
    require_running();
    pay_rest(0);
}

/* {"spender":ID,"amount":N,"was":N}: sets an allowance. Unless the amount is 0, the present one
 * must be "was", by default 0. Otherwise a spender could take the old allowance just before the
 * change, and the new one after it. It works during a stop, so that holders can end allowances. */
EXPORT(approve)
{
    begin_with(HAS(SPENDER) | HAS(AMOUNT) | HAS(WAS));
    open_allowance(caller, members[SPENDER].id);
    if (members[AMOUNT].amount != 0 && held != members[WAS].amount)
        fail("the allowance differs from \"was\"");
    store_record(members[AMOUNT].amount);
}

/* {"from":ID,"to":ID,"amount":N}: the caller spends from its allowance. */
EXPORT(transfer_from)
{
    begin_with(HAS(FROM) | HAS(TO) | HAS(AMOUNT));
    open_allowance(members[FROM].id, caller);
    add_to_record(-members[AMOUNT].amount, "the allowance is too low");
    move_from(members[FROM].id);
}

/* {"amount":N}: the owner gets new tokens from the reserve. */
EXPORT(mint)
{
    begin_with(HAS(AMOUNT));
    require_owner();
    open_record(names[RESERVE]);
    add_to_record(-members[AMOUNT].amount, "the reserve is too low");
    change_supply(members[AMOUNT].amount);
    host_emit("minted", 6, input, input_count);
}

/* {"amount":N}: destroys tokens of the caller. */
EXPORT(burn)
{
    begin_with(HAS(AMOUNT));
    change_supply(-members[AMOUNT].amount);
    host_emit("burned", 6, input, input_count);
}

/* By the owner. No balance changes until `resume`. */
EXPORT(stop)
{
    set_stopped(1, "stopped");
}

EXPORT(resume)
{
    set_stopped(0, "resumed");
}

/* {"account":ID} -> N */
EXPORT(balance)
{
    begin_with(HAS(ACCOUNT));
    open_balance(members[ACCOUNT].id, false);
    output_record();
}

/* {"owner":ID,"spender":ID} -> N */
EXPORT(allowance)
{
    begin_with(HAS(OWNER) | HAS(SPENDER));
    open_allowance(members[OWNER].id, members[SPENDER].id);
    output_record();
}
