/* SPDX-License-Identifier: Apache-2.0 */
/* A market that swaps an asset of the registry for tokens: both move, or neither does.
 *
 * The swap holds an asset while it is on offer, so no offer outlives its seller's right. It only
 * ever takes assets and tokens from its own caller. It trusts the two contracts that `init` names,
 * and so their owners. The record offer/ORGANISATION/NAME is {"seller":ID,"price":N}.
 *
 * In the comments, ASSET stands for the members "organisation":ID,"asset":NAME. */
#include "creto.h"

struct offer {
    const struct id *organisation, *seller;
    struct bytes asset;
    uint64_t price;
};

static struct offer take_asset(struct json *input)
{
    struct offer offer = {.organisation = json_id(input, "organisation")};
    offer.asset = json_text(input, "asset");
    REQUIRE(bytes_are_label(offer.asset), "no such asset");
    return offer;
}

static struct bytes name_of(const struct offer *offer)
{
    return bytes_join(bytes_join(id_to_hex(offer->organisation), TEXT("/")), offer->asset);
}

static struct bytes key_of(const struct offer *offer)
{
    return bytes_join(TEXT("offer/"), name_of(offer));
}

/* Reads seller and price, and deletes the offer. If the call fails, that is undone. */
static void remove_offer(struct offer *offer)
{
    struct bytes text = creto_get(key_of(offer));
    REQUIRE(text.data, "no such offer");
    struct json record;
    json_open(&record, text);
    offer->seller = json_id(&record, "seller");
    offer->price = json_amount(&record, "price");
    creto_delete(key_of(offer));
}

/* `role` is "token" or "registry". */
static void call(struct bytes role, struct bytes function, struct json_writer *input)
{
    creto_call(id_from_hex(creto_get(role)), NULL, function, 0, json_object(input));
}

/* Without `from`, the swap itself is the holder. */
static void move_asset(const struct offer *offer, const struct id *from, const struct id *to)
{
    struct json_writer input = {0};
    json_put_id(&input, "organisation", offer->organisation);
    json_put_text(&input, "asset", offer->asset);
    if (from) json_put_id(&input, "from", from);
    json_put_id(&input, "to", to);
    call(TEXT("registry"), from ? TEXT("transfer_from") : TEXT("transfer"), &input);
}

static void move_tokens(const struct id *from, const struct id *to, uint64_t amount)
{
    struct json_writer input = {0};
    json_put_id(&input, "from", from);
    json_put_id(&input, "to", to);
    json_put_amount(&input, "amount", amount);
    call(TEXT("token"), TEXT("transfer_from"), &input);
}

/* {"token":ID,"registry":ID} */
EXPORT(init)
{
    struct json input;
    json_open(&input, creto_input());
    creto_put(TEXT("token"), id_to_hex(json_id(&input, "token")));
    creto_put(TEXT("registry"), id_to_hex(json_id(&input, "registry")));
    json_close(&input);
    creto_mark_contract();
}

/* An earlier code may have left no mark. */
EXPORT(migrate)
{
    REQUIRE(creto_input().count == 0, "migrate takes no input");
    creto_mark_contract();
}

/* {ASSET,"price":N}, by the holder, after it has made the swap the asset's agent. */
EXPORT(offer)
{
    const struct context *context = creto_context();
    struct json input;
    json_open(&input, creto_input());
    struct offer offer = take_asset(&input);
    offer.price = json_amount(&input, "price");
    json_close(&input);

    REQUIRE(offer.price > 0, "the price must be above 0");
    /* The swap could neither pay a contract nor return the asset to it. */
    REQUIRE(!creto_is_contract(&context->caller), "the seller is a contract");
    move_asset(&offer, &context->caller, &context->self);
    struct json_writer record = {0};
    json_put_id(&record, "seller", &context->caller);
    json_put_amount(&record, "price", offer.price);
    creto_put(key_of(&offer), json_object(&record));
    creto_emit(TEXT("offered"), name_of(&offer));
}

/* {ASSET}, by the seller. */
EXPORT(cancel)
{
    struct json input;
    json_open(&input, creto_input());
    struct offer offer = take_asset(&input);
    json_close(&input);

    remove_offer(&offer);
    REQUIRE(id_equal(offer.seller, &creto_context()->caller), "only the seller cancels");
    move_asset(&offer, NULL, offer.seller);
    creto_emit(TEXT("cancelled"), name_of(&offer));
}

/* {ASSET,"price":N}, by a buyer that has given the swap an allowance of tokens. The buyer names the
 * price, because the seller could raise it while the call is on its way. */
EXPORT(buy)
{
    const struct id *buyer = &creto_context()->caller;
    struct json input;
    json_open(&input, creto_input());
    struct offer offer = take_asset(&input);
    uint64_t price = json_amount(&input, "price");
    json_close(&input);

    remove_offer(&offer);
    REQUIRE(price == offer.price, "the offer has another price");
    move_tokens(buyer, offer.seller, price);
    move_asset(&offer, NULL, buyer);
    creto_emit(TEXT("sold"), name_of(&offer));
}
