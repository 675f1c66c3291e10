/* SPDX-License-Identifier: Apache-2.0 */
/* creto.c: memory, bytes, ids, amounts, and the wrappers of the host functions. */
#include "creto.h"

#include "host.h"

enum {
    PAGE_BYTES = 65536,
    VALUE_BYTES_MAX = 8192,
    RECORD_HEAD_BYTES = 72, /* owner, writer and version */
};

/* ---- memory ---- */

extern uint8_t __heap_base[]; /* The linker puts it behind the stack and the data. */
static uint8_t *heap_top = __heap_base;

/* The free memory, which has at least `count` bytes. */
static uint8_t *reserve(size_t count)
{
    size_t room = __builtin_wasm_memory_size(0) * PAGE_BYTES - (size_t)heap_top;
    if (count > room) {
        size_t pages = (count - room - 1) / PAGE_BYTES + 1;
        REQUIRE(__builtin_wasm_memory_grow(0, pages) != SIZE_MAX, "out of memory");
    }
    return heap_top;
}

void *creto_allocate(size_t count)
{
    uint8_t *memory = reserve(count);
    heap_top += (count + 7) & ~(size_t)7;
    return memory;
}

/* Keeps what a host function has written into reserved memory. */
static struct bytes keep(int32_t count)
{
    if (count < 0) return (struct bytes){NULL, 0};
    return (struct bytes){creto_allocate((size_t)count), (size_t)count};
}

/* ---- bytes ---- */

bool bytes_equal(struct bytes a, struct bytes b)
{
    if (a.count != b.count) return false;
    for (size_t i = 0; i < a.count; i++)
        if (a.data[i] != b.data[i]) return false;
    return true;
}

struct bytes bytes_join(struct bytes a, struct bytes b)
{
    uint8_t *joined = creto_allocate(a.count + b.count);
    memcpy(joined, a.data, a.count);
    memcpy(joined + a.count, b.data, b.count);
    return (struct bytes){joined, a.count + b.count};
}

bool bytes_are_label(struct bytes text)
{
    for (size_t i = 0; i < text.count; i++) {
        uint8_t c = text.data[i];
        bool letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
        if (!letter && !(c >= '0' && c <= '9') && c != '_' && c != '-' && c != '.') return false;
    }
    return text.count >= 1 && text.count <= 64;
}

/* ---- ids ---- */

static const struct id zero_id;

bool id_equal(const struct id *a, const struct id *b)
{
    uint64_t left[4], right[4];
    memcpy(left, a, sizeof left);
    memcpy(right, b, sizeof right);
    return (left[0] == right[0]) & (left[1] == right[1]) & (left[2] == right[2]) &
           (left[3] == right[3]);
}

bool id_is_zero(const struct id *id)
{
    return id_equal(id, &zero_id);
}

/* An instruction costs the same for eight bytes as for one. So ids are converted a word at a time.
 * Each byte of `values` is below 16, and becomes its digit. */
static uint64_t hex_digits(uint64_t values)
{
    uint64_t are_letters = (values + EACH_BYTE(6)) >> 4 & EACH_BYTE(1);
    return values + EACH_BYTE('0') + are_letters * ('a' - '0' - 10);
}

void creto_write_hex(const struct id *id, char text[64])
{
    size_t i = 32;
    do {
        i -= 4;
        uint64_t word = 0;
        memcpy(&word, id->bytes + i, 4);
        word = (word | word << 16) & 0x0000ffff0000ffff;
        word = (word | word << 8) & 0x00ff00ff00ff00ff; /* a zero behind each byte */
        word = hex_digits((word >> 4 | word << 8) & EACH_BYTE(15));
        memcpy(text + 2 * i, &word, 8);
    } while (i > 0);
}

struct bytes id_to_hex(const struct id *id)
{
    void *text = creto_allocate(64);
    creto_write_hex(id, text);
    return (struct bytes){text, 64};
}

const struct id *id_from_hex(struct bytes text)
{
    if (text.count != 64) return NULL;
    struct id *id = creto_allocate(sizeof *id);
    for (size_t i = 0; i < 32; i += 4) {
        uint64_t word;
        memcpy(&word, text.data + 2 * i, 8);
        uint64_t are_letters = word >> 6 & EACH_BYTE(1);
        uint64_t values = ((word & EACH_BYTE(15)) + 9 * are_letters) & EACH_BYTE(15);
        if (hex_digits(values) != (word | are_letters << 5)) return NULL; /* in lower case */
        word = (values << 4 | values >> 8) & 0x00ff00ff00ff00ff;
        word = (word | word >> 8) & 0x0000ffff0000ffff;
        word |= word >> 16;
        memcpy(id->bytes + i, &word, 4);
    }
    return id;
}

/* ---- amounts ---- */

uint64_t amount_add(uint64_t a, uint64_t b)
{
    REQUIRE(a <= AMOUNT_MAX && b <= AMOUNT_MAX - a, "amount too large");
    return a + b;
}

uint64_t amount_subtract(uint64_t a, uint64_t b)
{
    REQUIRE(b <= a, "amount below 0");
    return a - b;
}

uint64_t amount_multiply(uint64_t a, uint64_t b)
{
    REQUIRE(a == 0 || b <= AMOUNT_MAX / a, "amount too large");
    return a * b;
}

struct bytes amount_to_text(uint64_t amount)
{
    uint8_t *end = (uint8_t *)creto_allocate(20) + 20, *first = end;
    do {
        *--first = (uint8_t)('0' + amount % 10);
        amount /= 10;
    } while (amount > 0);
    return (struct bytes){first, (size_t)(end - first)};
}

bool amount_from_text(struct bytes text, uint64_t *amount)
{
    /* 19 digits cannot wrap 64 bits. */
    if (text.count == 0 || text.count > 19 || (text.data[0] == '0' && text.count > 1)) return false;
    uint64_t value = 0;
    for (size_t i = 0; i < text.count; i++) {
        uint32_t digit = (uint32_t)text.data[i] - '0';
        if (digit > 9) return false;
        value = value * 10 + digit;
    }
    if (value > AMOUNT_MAX) return false;
    *amount = value;
    return true;
}

/* ---- this call ---- */

const struct context *creto_context(void)
{
    _Static_assert(sizeof(struct context) == 216, "the layout of the host");
    static struct context *context;
    if (!context) {
        context = creto_allocate(sizeof *context);
        host_context(context, sizeof *context);
    }
    return context;
}

struct bytes creto_input(void)
{
    return keep(host_input(reserve(VALUE_BYTES_MAX), VALUE_BYTES_MAX));
}

void creto_output(struct bytes output)
{
    host_output(output.data, output.count);
}

uint64_t creto_amount(void)
{
    return (uint64_t)host_amount();
}

void creto_fail(struct bytes message)
{
    host_fail(message.data, message.count);
}

void creto_log(struct bytes line)
{
    host_log(line.data, line.count);
}

/* ---- records ---- */

struct bytes creto_get(struct bytes key)
{
    return keep(host_get(key.data, key.count, reserve(VALUE_BYTES_MAX), VALUE_BYTES_MAX));
}

void creto_put(struct bytes key, struct bytes value)
{
    host_put(key.data, key.count, value.data, value.count);
}

void creto_delete(struct bytes key)
{
    host_delete(key.data, key.count);
}

uint64_t creto_get_amount(struct bytes key)
{
    struct bytes text = creto_get(key);
    uint64_t amount = 0;
    REQUIRE(!text.data || amount_from_text(text, &amount), "a record is not an amount");
    return amount;
}

void creto_put_amount(struct bytes key, uint64_t amount)
{
    REQUIRE(amount <= AMOUNT_MAX, "amount too large");
    if (amount == 0)
        creto_delete(key);
    else
        creto_put(key, amount_to_text(amount));
}

bool creto_read(struct bytes key, struct record *record)
{
    _Static_assert(offsetof(struct record, value) == RECORD_HEAD_BYTES, "the layout of the host");
    size_t room = RECORD_HEAD_BYTES + VALUE_BYTES_MAX;
    struct bytes found = keep(host_read(key.data, key.count, reserve(room), room));
    if (!found.data) return false;
    memcpy(record, found.data, RECORD_HEAD_BYTES);
    record->value = (struct bytes){found.data + RECORD_HEAD_BYTES, found.count - RECORD_HEAD_BYTES};
    return true;
}

/* ---- accounts, events, other contracts ---- */

int64_t creto_balance(const struct id *account)
{
    return host_balance(account);
}

int64_t creto_weight(const struct id *group, const struct id *member)
{
    return host_weight(group, member);
}

void creto_transfer(const struct id *to, uint64_t amount)
{
    host_transfer(to, (int64_t)amount);
}

void creto_emit(struct bytes name, struct bytes data)
{
    host_emit(name.data, name.count, data.data, data.count);
}

struct bytes creto_call(const struct id *contract, const struct id *code, struct bytes function,
                        uint64_t amount, struct bytes input)
{
    return keep(host_call(contract, code ? code : &zero_id, function.data, function.count,
                          (int64_t)amount, input.data, input.count, reserve(VALUE_BYTES_MAX),
                          VALUE_BYTES_MAX));
}

/* ---- cryptography ---- */

const struct id *creto_blake3(const struct id *key, struct bytes data)
{
    struct id *hash = creto_allocate(sizeof *hash);
    host_blake3(key, key ? sizeof *key : 0, data.data, data.count, hash);
    return hash;
}

const struct id *creto_sha256(struct bytes data)
{
    struct id *hash = creto_allocate(sizeof *hash);
    host_sha256(data.data, data.count, hash);
    return hash;
}

bool creto_verify(struct bytes key, struct bytes message, struct bytes context,
                  struct bytes signature)
{
    return host_verify(key.data, key.count, message.data, message.count, context.data,
                       context.count, signature.data, signature.count) == 1;
}
