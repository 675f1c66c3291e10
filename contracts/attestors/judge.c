/* SPDX-License-Identifier: Apache-2.0 */
/* judge.c: an example that moves value. Tokens lie in Escrow.sol on an EVM chain, and the account
 * that their deposit names as its judge releases or refunds them here (bridges/evm/escrow.md).
 *
 *   bridge        the id of the attestors' contract
 *   escrow        the address of the escrow, as text
 *   deal/0xDEAL   "released" or "refunded"
 *   claim/0xDEAL  the ledger time from which a deal without a judge can be refunded */
#include "creto.h"

/* keccak256("Deposited(bytes32,bytes32,address,address,uint256)") */
#define DEPOSITED "0xf3e307df19333c0f968fc613197954e7f8a91a7bc56270b897358aa06d9db202"

enum { ADDRESS_BYTES = 20, RELEASE = 1, REFUND = 2 };

static const uint64_t CLAIM_NOTICE_MS = UINT64_C(30) * 86400 * 1000;

struct deposit {
    struct bytes escrow, deal;
    const struct id *judge;
};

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

/* Finds the event that the input names. Anybody can emit such an event, so its address counts. */
static struct deposit find_deposit(void)
{
    struct json input;
    json_open(&input, creto_input());
    const struct bytes name = json_text(&input, "event"), escrow = creto_get(TEXT("escrow"));
    json_close(&input);
    REQUIRE(escrow.data != NULL, "the owner has not named the escrow yet");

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
    return (struct deposit){escrow, deal, word_of(next_topic(topics, &at))};
}

/* The deal is the id of the message, so the inbox, too, takes only one decision. */
static void send_decision(struct deposit deposit, uint8_t decision)
{
    const struct bytes escrow = deposit.escrow, deal = deposit.deal;
    const struct bytes key = bytes_join(TEXT("deal/"), deal);
    REQUIRE(creto_get(key).data == NULL, "the deal is decided");
    creto_put(key, decision == RELEASE ? TEXT("released") : TEXT("refunded"));

    uint8_t message[sizeof(struct id) + ADDRESS_BYTES + 1];
    memcpy(message, word_of(deal), sizeof(struct id));
    memcpy(message + sizeof(struct id), word_of(escrow)->bytes + sizeof(struct id) - ADDRESS_BYTES,
           ADDRESS_BYTES);
    message[sizeof message - 1] = decision;
    (void)creto_call(bridge(), NULL, TEXT("send"), 0, (struct bytes){message, sizeof message});
    creto_output(deal);
}

static void decide(uint8_t decision)
{
    const struct deposit deposit = find_deposit();
    REQUIRE(id_equal(deposit.judge, &creto_context()->caller),
            "only the judge of the deal decides");
    send_decision(deposit, decision);
}

/* This contract and the bridge have accounts, but never call `release` or `refund`. */
static bool can_decide(const struct id *judge)
{
    return creto_balance(judge) >= 0 && !id_equal(judge, &creto_context()->self) &&
           !id_equal(judge, bridge());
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
    decide(RELEASE);
}

EXPORT(refund)
{
    decide(REFUND);
}

/* Anybody calls this twice to refund a deal whose judge does not exist. The notice in between
 * protects the seller: the judge may not have registered yet, or a recovery may have lost it. */
EXPORT(claim)
{
    const struct deposit deposit = find_deposit();
    const struct bytes key = bytes_join(TEXT("claim/"), deposit.deal);
    const uint64_t due_ms = creto_get_amount(key), now_ms = creto_context()->ledger_time_ms;
    REQUIRE(!can_decide(deposit.judge), "the judge of the deal exists, and only it decides");
    if (due_ms == 0) {
        creto_put_amount(key, now_ms + CLAIM_NOTICE_MS);
        creto_emit(TEXT("claimed"), deposit.deal);
        creto_output(TEXT("not refunded yet; claim again in 30 days"));
        return;
    }
    REQUIRE(now_ms >= due_ms, "30 days have not passed since the first claim");
    send_decision(deposit, REFUND);
}
