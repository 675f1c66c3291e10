/* SPDX-License-Identifier: Apache-2.0 */
/* judge.c: an example that moves value. Tokens lie in Escrow.sol on an EVM chain, and the account
 * that their deposit names as its judge releases or refunds them here (docs/guides/evm-escrow.md).
 *
 *   bridge       the id of the attestors' contract
 *   escrow       the address of the escrow, as text
 *   deal/0xDEAL  "released" or "refunded" */
#include "creto.h"

/* keccak256("Deposited(bytes32,bytes32,address,address,uint256)") */
#define DEPOSITED "0xf3e307df19333c0f968fc613197954e7f8a91a7bc56270b897358aa06d9db202"

enum { ADDRESS_BYTES = 20, RELEASE = 1, REFUND = 2 };

/* Of "0x" and up to 64 digits; the zeros in front are added. */
static const struct id *word_of(struct bytes text)
{
    uint8_t digits[64];
    REQUIRE(text.count >= 2 && text.count <= 2 + sizeof digits, "expected 0x and digits");
    memset(digits, '0', sizeof digits);
    memcpy(digits + sizeof digits - (text.count - 2), text.data + 2, text.count - 2);
    const struct id *word = id_from_hex((struct bytes){digits, sizeof digits});
    REQUIRE(word != NULL, "expected 0x and digits");
    return word;
}

static const struct id *bridge(void)
{
    return (const void *)creto_get(TEXT("bridge")).data;
}

static struct bytes next_topic(struct bytes topics, size_t *at)
{
    struct json topic;
    REQUIRE(json_next(topics, at, &topic), "the event is no deposit");
    return json_text(&topic, "item");
}

/* Returns the deal. Anybody can emit an event of this form, so its address counts. */
static struct bytes check_deposit(struct bytes name, struct bytes escrow)
{
    struct record record;
    struct json event;
    size_t at = 0;
    REQUIRE(creto_read(bytes_join(bytes_join(id_to_hex(bridge()), TEXT("/in/")), name), &record) &&
                id_equal(&record.owner, bridge()),
            "this event has not arrived");
    json_open(&event, record.value);
    REQUIRE(id_equal(word_of(json_text(&event, "address")), word_of(escrow)),
            "the event is not of the escrow");
    const struct bytes topics = json_raw(&event, "topics");
    REQUIRE(bytes_equal(next_topic(topics, &at), TEXT(DEPOSITED)), "the event is no deposit");
    const struct bytes deal = next_topic(topics, &at);
    REQUIRE(id_equal(word_of(next_topic(topics, &at)), &creto_context()->caller),
            "only the judge of the deal decides");
    return deal;
}

/* The deal is the id of the message, so the inbox, too, takes only one decision. */
static void decide(uint8_t decision, struct bytes outcome)
{
    struct json input;
    json_open(&input, creto_input());
    const struct bytes name = json_text(&input, "event"), escrow = creto_get(TEXT("escrow"));
    json_close(&input);
    REQUIRE(escrow.data != NULL, "the owner has not named the escrow yet");

    const struct bytes deal = check_deposit(name, escrow), key = bytes_join(TEXT("deal/"), deal);
    REQUIRE(creto_get(key).data == NULL, "the deal is decided");
    creto_put(key, outcome);

    uint8_t message[sizeof(struct id) + ADDRESS_BYTES + 1];
    memcpy(message, word_of(deal), sizeof(struct id));
    memcpy(message + sizeof(struct id), word_of(escrow)->bytes + sizeof(struct id) - ADDRESS_BYTES,
           ADDRESS_BYTES);
    message[sizeof message - 1] = decision;
    (void)creto_call(bridge(), NULL, TEXT("send"), 0, (struct bytes){message, sizeof message});
    creto_output(deal);
}

/* {"bridge":ID} */
EXPORT(init)
{
    struct json input;
    json_open(&input, creto_input());
    creto_put(TEXT("bridge"), (struct bytes){json_id(&input, "bridge")->bytes, sizeof(struct id)});
    json_close(&input);
}

/* {"escrow":"0x..."}, once. The escrow is deployed after this contract, whose id it needs. */
EXPORT(bind)
{
    struct json input;
    json_open(&input, creto_input());
    const struct bytes escrow = json_text(&input, "escrow");
    json_close(&input);

    REQUIRE(id_equal(&creto_context()->caller, &creto_context()->owner), "only the owner binds");
    REQUIRE(creto_get(TEXT("escrow")).data == NULL, "the escrow is named already");
    REQUIRE(escrow.count == 2 + 2 * ADDRESS_BYTES, "an address has 0x and 40 digits");
    (void)word_of(escrow);
    creto_put(TEXT("escrow"), escrow);
}

/* {"event":"0xTX/POSITION"} -> the deal */
EXPORT(release)
{
    decide(RELEASE, TEXT("released"));
}

EXPORT(refund)
{
    decide(REFUND, TEXT("refunded"));
}
