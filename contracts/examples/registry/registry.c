/* SPDX-License-Identifier: Apache-2.0 */
/* A register of assets. Each organisation has its own names, which it and the accounts that it has
 * enrolled can register. Any account can hold an asset. The records are:
 *
 *   assets/ORGANISATION/...    a map from the name to the description, without retired assets
 *   holder/ORGANISATION/NAME   an id, or "retired"
 *   agent/ORGANISATION/NAME    who may transfer the asset for its present holder
 *
 * In the comments, ASSET stands for the members "organisation":ID,"asset":NAME. */
#include "creto.h"

enum { ABOUT_BYTES_MAX = 1024, LIST_MAX = 50 };

struct asset {
    const struct id *organisation;
    struct bytes name;
};

static struct bytes take_name(struct json *input)
{
    struct bytes name = json_text(input, "asset");
    REQUIRE(bytes_are_label(name), "an asset's name has 1 to 64 letters, digits, _, - and .");
    return name;
}

static struct asset take_asset(struct json *input)
{
    const struct id *organisation = json_id(input, "organisation");
    return (struct asset){organisation, take_name(input)};
}

static struct bytes map_of(const struct id *organisation)
{
    return bytes_join(TEXT("assets/"), id_to_hex(organisation));
}

static struct bytes key_of(struct bytes prefix, struct asset asset)
{
    struct bytes folder = bytes_join(bytes_join(prefix, id_to_hex(asset.organisation)), TEXT("/"));
    return bytes_join(folder, asset.name);
}

static const struct id *holder_of(struct asset asset)
{
    const struct id *holder = id_from_hex(creto_get(key_of(TEXT("holder/"), asset)));
    REQUIRE(holder, "no such asset");
    return holder;
}

static void require_holder(struct asset asset)
{
    REQUIRE(id_equal(holder_of(asset), &creto_context()->caller), "the caller is not the holder");
}

/* An agent acts for one holder, so each change ends its right. */
static void set_holder(struct asset asset, struct bytes holder, struct bytes event_name)
{
    creto_put(key_of(TEXT("holder/"), asset), holder);
    creto_delete(key_of(TEXT("agent/"), asset));
    creto_emit(event_name, key_of(TEXT(""), asset));
}

static void move(struct asset asset, const struct id *to)
{
    creto_require_receiver(to);
    set_holder(asset, id_to_hex(to), TEXT("transferred"));
}

EXPORT(init)
{
    creto_mark_contract();
}

/* An earlier code may have left no mark. */
EXPORT(migrate)
{
    REQUIRE(creto_input().count == 0, "migrate takes no input");
    creto_mark_contract();
}

/* {"asset":NAME,"about":TEXT}: in the caller's organisation. The caller holds it. */
EXPORT(register)
{
    const struct context *context = creto_context();
    struct json input;
    json_open(&input, creto_input());
    struct asset asset = {&context->organisation, take_name(&input)};
    struct bytes about = json_text(&input, "about");
    json_close(&input);

    REQUIRE(!id_is_zero(asset.organisation), "the caller is in no organisation");
    REQUIRE(about.count <= ABOUT_BYTES_MAX, "\"about\" has more than 1024 bytes");
    /* A retired name stays taken, so a name never comes to mean another asset. */
    REQUIRE(!creto_get(key_of(TEXT("holder/"), asset)).data, "the name is taken");
    map_put(map_of(asset.organisation), asset.name, about);
    set_holder(asset, id_to_hex(&context->caller), TEXT("registered"));
}

/* {ASSET,"to":ID}, by the holder. */
EXPORT(transfer)
{
    struct json input;
    json_open(&input, creto_input());
    struct asset asset = take_asset(&input);
    const struct id *to = json_id(&input, "to");
    json_close(&input);

    require_holder(asset);
    move(asset, to);
}

/* {ASSET,"agent":ID}, by the holder. Without "agent" there is none any more. */
EXPORT(approve)
{
    struct json input;
    json_open(&input, creto_input());
    struct asset asset = take_asset(&input);
    const struct id *agent = json_has(&input, "agent") ? json_id(&input, "agent") : NULL;
    json_close(&input);

    require_holder(asset);
    if (agent)
        creto_put(key_of(TEXT("agent/"), asset), id_to_hex(agent));
    else
        creto_delete(key_of(TEXT("agent/"), asset));
}

/* {ASSET,"from":ID,"to":ID}, by the agent. "from" must be the holder: an agent that serves many
 * says for whom it acts. */
EXPORT(transfer_from)
{
    struct json input;
    json_open(&input, creto_input());
    struct asset asset = take_asset(&input);
    const struct id *from = json_id(&input, "from");
    const struct id *to = json_id(&input, "to");
    json_close(&input);

    REQUIRE(id_equal(holder_of(asset), from), "\"from\" is not the holder");
    const struct id *agent = id_from_hex(creto_get(key_of(TEXT("agent/"), asset)));
    REQUIRE(agent && id_equal(agent, &creto_context()->caller), "the caller is not the agent");
    move(asset, to);
}

/* {ASSET}, by a holder in the asset's organisation. */
EXPORT(retire)
{
    struct json input;
    json_open(&input, creto_input());
    struct asset asset = take_asset(&input);
    json_close(&input);

    require_holder(asset);
    REQUIRE(id_equal(asset.organisation, &creto_context()->organisation),
            "only its organisation retires an asset");
    map_remove(map_of(asset.organisation), asset.name);
    set_holder(asset, TEXT("retired"), TEXT("retired"));
}

/* {ASSET} -> {"holder":ID,"about":TEXT} */
EXPORT(show)
{
    struct json input;
    json_open(&input, creto_input());
    struct asset asset = take_asset(&input);
    json_close(&input);

    struct json_writer output = {0};
    json_put_id(&output, "holder", holder_of(asset));
    json_put_text(&output, "about", map_get(map_of(asset.organisation), asset.name));
    creto_output(json_object(&output));
}

/* {"organisation":ID,"skip":N} -> {"count":N,"assets":[NAME,...]}, with at most LIST_MAX names. */
EXPORT(list)
{
    struct json input;
    json_open(&input, creto_input());
    struct bytes map = map_of(json_id(&input, "organisation"));
    uint64_t skip = json_has(&input, "skip") ? json_amount(&input, "skip") : 0;
    json_close(&input);

    uint64_t count = map_count(map);
    struct json_writer names = {0}, output = {0};
    for (uint64_t i = skip; i < count && i - skip < LIST_MAX; i++)
        json_put_text(&names, NULL, map_key_at(map, i));
    json_put_amount(&output, "count", count);
    json_put_raw(&output, "assets", json_array(&names));
    creto_output(json_object(&output));
}
