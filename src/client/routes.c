/* SPDX-License-Identifier: Apache-2.0 */
/* Written by `make golden`, from docs/openapi.json. Do not edit. */
#include "client/routes.h"

/* clang-format off */
#define NEEDS(name, ...) {name, .is_required = true, .type = CR_TYPE_##__VA_ARGS__}
#define MAY(name, ...)   {name, .type = CR_TYPE_##__VA_ARGS__}
#define LIST             .is_list = true
#define OR(type)         .other_type = CR_TYPE_##type
#define IF(...)          .conditions = {__VA_ARGS__}
#define IS(name, word)   {name, word, false}
#define HAS(name)        {name, NULL, false}
#define LACKS(name)      {name, NULL, true}
#define ROUTE(start, name, end, kind, ...) \
    {start, end, CR_NAMED_##name, CR_ROUTE_##kind, __VA_ARGS__}

static const struct cr_shape_member operation_shape[] = {
    NEEDS("op", TEXT),
    MAY("key", BYTES),
    MAY("value", BYTES),
    MAY("to", HASH),
    MAY("amount", NUMBER),
    NEEDS("to", ANY, IF(IS("op", "transfer"))),
    NEEDS("amount", ANY, IF(IS("op", "transfer"))),
    NEEDS("key", ANY, IF(IS("op", "put"))),
    NEEDS("value", ANY, IF(IS("op", "put"))),
    NEEDS("key", ANY, IF(IS("op", "delete"))),
    NEEDS("contract", HASH, IF(IS("op", "start"))),
    NEEDS("code", HASH, IF(IS("op", "start"))),
    {0}};
static const struct cr_shape_member trap_shape[] = {
    NEEDS("reason", TEXT),
    NEEDS("text", TEXT),
    NEEDS("code", HASH),
    MAY("function", COUNT),
    MAY("name", BYTES),
    {0}};
static const struct cr_shape_member step_shape[] = {
    NEEDS("operation", COUNT),
    MAY("actions", OBJECT, .shape = operation_shape, LIST),
    NEEDS("fuel_used", COUNT),
    MAY("output", BYTES),
    MAY("message", BYTES),
    MAY("trap", OBJECT, .shape = trap_shape),
    NEEDS("actions", ANY, IF(HAS("output"))),
    NEEDS("output", ANY, IF(HAS("actions"))),
    {0}};
const struct cr_shape_member cr_outcome_shape[] = {
    MAY("id", HASH),
    NEEDS("state", TEXT),
    MAY("result", TEXT),
    MAY("outcome", TEXT),
    MAY("commit_index", COUNT),
    MAY("position", COUNT),
    MAY("timestamp_ms", INTEGER),
    MAY("operations", TEXT, LIST),
    MAY("first_commit", COUNT),
    MAY("detail", TEXT),
    MAY("published", FLAG),
    MAY("trace", OBJECT, .shape = step_shape, LIST, OR(TEXT)),
    NEEDS("result", ANY, IF(IS("state", "final"))),
    NEEDS("commit_index", ANY, IF(IS("state", "final"))),
    NEEDS("position", ANY, IF(IS("state", "final"))),
    NEEDS("result", ANY, IF(IS("state", "rejected"))),
    NEEDS("commit_index", ANY, IF(IS("state", "rejected"), HAS("position"))),
    NEEDS("position", ANY, IF(IS("state", "rejected"), HAS("commit_index"))),
    NEEDS("result", ANY, IF(IS("state", "expired"))),
    {0}};
static const struct cr_shape_member outcomes_shape[] = {
    NEEDS("results", OBJECT, .shape = cr_outcome_shape, LIST),
    {0}};
static const struct cr_shape_member found_outcome_shape[] = {
    NEEDS("id", ANY),
    MAY("id", HASH),
    NEEDS("state", TEXT),
    MAY("result", TEXT),
    MAY("outcome", TEXT),
    MAY("commit_index", COUNT),
    MAY("position", COUNT),
    MAY("timestamp_ms", INTEGER),
    MAY("operations", TEXT, LIST),
    MAY("first_commit", COUNT),
    MAY("detail", TEXT),
    MAY("published", FLAG),
    MAY("trace", OBJECT, .shape = step_shape, LIST, OR(TEXT)),
    NEEDS("result", ANY, IF(IS("state", "final"))),
    NEEDS("commit_index", ANY, IF(IS("state", "final"))),
    NEEDS("position", ANY, IF(IS("state", "final"))),
    NEEDS("result", ANY, IF(IS("state", "rejected"))),
    NEEDS("commit_index", ANY, IF(IS("state", "rejected"), HAS("position"))),
    NEEDS("position", ANY, IF(IS("state", "rejected"), HAS("commit_index"))),
    NEEDS("result", ANY, IF(IS("state", "expired"))),
    NEEDS("outcome", ANY, IF(IS("state", "received"))),
    NEEDS("commit_index", ANY, IF(IS("state", "rejected"))),
    {0}};
static const struct cr_shape_member signature_shape[] = {
    NEEDS("algorithm", TEXT),
    NEEDS("hex", HEX),
    {0}};
static const struct cr_shape_member transaction_shape[] = {
    NEEDS("chain", HEX),
    NEEDS("account", HASH),
    NEEDS("client_id", HEX),
    NEEDS("valid_until_commit", NUMBER),
    MAY("mode", TEXT),
    NEEDS("operations", OBJECT, .shape = operation_shape, LIST),
    MAY("signature", OBJECT, .shape = signature_shape),
    {0}};
static const struct cr_shape_member movement_shape[] = {
    NEEDS("kind", TEXT),
    NEEDS("account", HASH),
    NEEDS("amount", INTEGER),
    {0}};
static const struct cr_shape_member contents_shape[] = {
    NEEDS("id", HASH),
    NEEDS("state", TEXT),
    NEEDS("result", TEXT),
    MAY("outcome", TEXT),
    NEEDS("commit_index", COUNT),
    NEEDS("position", COUNT),
    MAY("timestamp_ms", INTEGER),
    MAY("operations", TEXT, LIST),
    NEEDS("account", HASH),
    NEEDS("transaction", OBJECT, .shape = transaction_shape),
    MAY("proposal", FLAG),
    MAY("movements", OBJECT, .shape = movement_shape, LIST),
    MAY("unconfirmed", FLAG),
    MAY("binary", HEX),
    MAY("trace", OBJECT, .shape = step_shape, LIST, OR(TEXT)),
    {0}};
static const struct cr_shape_member change_shape[] = {
    NEEDS("from_epoch", COUNT),
    NEEDS("by_guardian", FLAG),
    MAY("algorithm", TEXT),
    MAY("key", HEX),
    MAY("recovery", HASH),
    MAY("recovery_from_ms", COUNT),
    NEEDS("algorithm", ANY, IF(HAS("key"))),
    NEEDS("key", ANY, IF(HAS("algorithm"))),
    {0}};
static const struct cr_shape_member member_shape[] = {
    NEEDS("account", HASH),
    NEEDS("weight", COUNT),
    NEEDS("is_group", FLAG),
    {0}};
static const struct cr_shape_member account_shape[] = {
    NEEDS("id", HASH),
    MAY("algorithm", TEXT),
    MAY("key", HEX),
    NEEDS("balance", COUNT),
    NEEDS("registered_at", COUNT),
    MAY("organisation", HASH),
    MAY("recovery", HASH),
    MAY("locked", FLAG),
    MAY("change", OBJECT, .shape = change_shape),
    MAY("may_leave_from_ms", COUNT),
    MAY("threshold", COUNT),
    MAY("proposal_ttl_ms", COUNT),
    MAY("proposal_ttl_max", COUNT),
    MAY("members", OBJECT, .shape = member_shape, LIST),
    MAY("contract", FLAG),
    NEEDS("algorithm", ANY, IF(HAS("key"))),
    NEEDS("key", ANY, IF(HAS("algorithm"))),
    NEEDS("members", ANY, IF(HAS("threshold"))),
    NEEDS("threshold", ANY, IF(HAS("members"))),
    {0}};
static const struct cr_shape_member transaction_event_shape[] = {
    NEEDS("commit_index", COUNT),
    NEEDS("position", COUNT),
    NEEDS("timestamp_ms", INTEGER),
    NEEDS("id", HASH),
    NEEDS("account", HASH),
    NEEDS("result", TEXT),
    NEEDS("operations", OBJECT, .shape = operation_shape, LIST),
    MAY("movements", OBJECT, .shape = movement_shape, LIST),
    MAY("unconfirmed", FLAG),
    MAY("results", HEX),
    MAY("binary", HEX),
    MAY("trace", HEX),
    {0}};
static const struct cr_shape_member gap_shape[] = {
    NEEDS("first_commit", COUNT),
    NEEDS("last_commit", COUNT),
    NEEDS("cursor", TEXT),
    {0}};
static const struct cr_shape_member latest_transactions_shape[] = {
    NEEDS("transactions", OBJECT, .shape = transaction_event_shape, LIST),
    MAY("next", TEXT),
    MAY("gap", OBJECT, .shape = gap_shape),
    MAY("first_commit", COUNT),
    {0}};
static const struct cr_shape_member ids_shape[] = {
    NEEDS("transactions", HASH, LIST),
    NEEDS("accounts", HASH, LIST),
    MAY("first_commit", COUNT),
    {0}};
static const struct cr_shape_member terms_shape[] = {
    NEEDS("client_id", HEX),
    NEEDS("valid_until_commit", NUMBER),
    MAY("fuel", COUNT, LIST),
    {0}};
static const struct cr_shape_member account_transaction_shape[] = {
    NEEDS("state", TEXT),
    NEEDS("commit_index", COUNT),
    NEEDS("position", COUNT),
    MAY("timestamp_ms", INTEGER),
    NEEDS("id", HASH),
    MAY("account", HASH),
    NEEDS("result", TEXT),
    MAY("operations", OBJECT, .shape = operation_shape, LIST),
    MAY("movements", OBJECT, .shape = movement_shape, LIST),
    MAY("unconfirmed", FLAG),
    MAY("terms", OBJECT, .shape = terms_shape),
    NEEDS("operations", ANY, IF(HAS("account"))),
    NEEDS("account", ANY, IF(HAS("operations"))),
    {0}};
static const struct cr_shape_member account_transactions_shape[] = {
    NEEDS("transactions", OBJECT, .shape = account_transaction_shape, LIST),
    MAY("next", TEXT),
    MAY("gap", OBJECT, .shape = gap_shape),
    MAY("first_commit", COUNT),
    {0}};
static const struct cr_shape_member posting_shape[] = {
    NEEDS("commit_index", COUNT),
    MAY("position", COUNT),
    NEEDS("timestamp_ms", COUNT),
    MAY("transaction", HASH),
    NEEDS("kind", TEXT),
    MAY("party", HASH),
    MAY("reference", BYTES),
    NEEDS("amount", INTEGER),
    NEEDS("balance", INTEGER),
    {0}};
static const struct cr_shape_member statement_shape[] = {
    NEEDS("account", HASH),
    NEEDS("from_commit", COUNT),
    NEEDS("to_commit", COUNT),
    NEEDS("opening", COUNT),
    NEEDS("closing", COUNT),
    MAY("open", FLAG),
    NEEDS("rows", OBJECT, .shape = posting_shape, LIST),
    MAY("next", TEXT),
    {0}};
static const struct cr_shape_member listed_record_shape[] = {
    NEEDS("key", BYTES),
    MAY("value_sha256", HASH),
    MAY("value", BYTES),
    MAY("owner", HASH),
    MAY("writer", HASH),
    NEEDS("version", COUNT),
    MAY("timestamp_ms", INTEGER),
    MAY("pruned", FLAG),
    NEEDS("owner", ANY, IF(HAS("value_sha256"))),
    NEEDS("owner", ANY, IF(HAS("value"))),
    {0}};
static const struct cr_shape_member records_shape[] = {
    NEEDS("commit_index", COUNT),
    NEEDS("records", OBJECT, .shape = listed_record_shape, LIST),
    MAY("known", FLAG),
    MAY("next", TEXT),
    MAY("first_commit", COUNT),
    {0}};
static const struct cr_shape_member record_shape[] = {
    NEEDS("key", BYTES),
    NEEDS("value", BYTES),
    NEEDS("owner", HASH),
    MAY("writer", HASH),
    NEEDS("version", COUNT),
    MAY("timestamp_ms", INTEGER),
    MAY("at", COUNT),
    {0}};
static const struct cr_shape_member key_proof_shape[] = {
    MAY("witnesses", HEX),
    NEEDS("key", BYTES),
    NEEDS("entry", HEX, OR(NULL)),
    NEEDS("proof", HEX),
    {0}};
static const struct cr_shape_member proofs_shape[] = {
    NEEDS("genesis_id", HASH),
    NEEDS("commit_index", COUNT),
    NEEDS("effects_digest", HASH),
    NEEDS("summary", HEX),
    NEEDS("proofs", OBJECT, .shape = key_proof_shape, LIST),
    {0}};
static const struct cr_shape_member proof_shape[] = {
    NEEDS("genesis_id", HASH),
    NEEDS("commit_index", COUNT),
    NEEDS("effects_digest", HASH),
    MAY("key", BYTES),
    NEEDS("entry", HEX, OR(NULL)),
    NEEDS("proof", HEX),
    NEEDS("summary", HEX),
    {0}};
static const struct cr_shape_member version_shape[] = {
    NEEDS("version", COUNT),
    MAY("value_sha256", HASH),
    MAY("value", BYTES),
    MAY("owner", HASH),
    MAY("writer", HASH),
    MAY("transaction", HASH),
    MAY("timestamp_ms", INTEGER),
    MAY("deleted", FLAG),
    MAY("given", FLAG),
    NEEDS("owner", ANY, IF(HAS("value_sha256"))),
    NEEDS("owner", ANY, IF(HAS("value"))),
    NEEDS("owner", ANY, IF(HAS("given"))),
    NEEDS("value", ANY, IF(LACKS("value_sha256"), LACKS("deleted"), LACKS("given"))),
    {0}};
static const struct cr_shape_member history_shape[] = {
    NEEDS("key", BYTES),
    NEEDS("versions", OBJECT, .shape = version_shape, LIST),
    MAY("next", TEXT),
    MAY("gap", OBJECT, .shape = gap_shape),
    MAY("first_commit", COUNT),
    {0}};
static const struct cr_shape_member leader_shape[] = {
    NEEDS("validator", COUNT),
    NEEDS("round", COUNT),
    NEEDS("digest", HASH),
    {0}};
static const struct cr_shape_member commit_shape[] = {
    NEEDS("index", COUNT),
    NEEDS("digest", HASH),
    NEEDS("effects_digest", HASH),
    MAY("state_root", HASH),
    MAY("leader_round", COUNT),
    NEEDS("timestamp_ms", INTEGER),
    NEEDS("transactions", COUNT),
    MAY("leaders", OBJECT, .shape = leader_shape, LIST),
    MAY("movements", OBJECT, .shape = movement_shape, LIST),
    MAY("unconfirmed", FLAG),
    MAY("transaction_list", OBJECT, .shape = transaction_event_shape, LIST),
    {0}};
static const struct cr_shape_member commits_shape[] = {
    NEEDS("commits", OBJECT, .shape = commit_shape, LIST),
    MAY("first_commit", COUNT),
    MAY("next", COUNT),
    MAY("next_position", COUNT),
    {0}};
static const struct cr_shape_member commit_event_shape[] = {
    NEEDS("commit_index", COUNT),
    NEEDS("timestamp_ms", INTEGER),
    NEEDS("digest", HASH),
    MAY("movements", OBJECT, .shape = movement_shape, LIST),
    MAY("unconfirmed", FLAG),
    NEEDS("transactions", COUNT),
    {0}};
static const struct cr_shape_member epoch_event_shape[] = {
    NEEDS("commit_index", COUNT),
    NEEDS("timestamp_ms", INTEGER),
    NEEDS("epoch", COUNT),
    {0}};
static const struct cr_shape_member event_shape[] = {
    NEEDS("id", TEXT),
    NEEDS("event", TEXT),
    NEEDS("data", OBJECT),
    MAY("data", OBJECT, .shape = transaction_event_shape, IF(IS("event", "transaction"))),
    MAY("data", OBJECT, .shape = commit_event_shape, IF(IS("event", "commit"))),
    MAY("data", OBJECT, .shape = epoch_event_shape, IF(IS("event", "epoch"))),
    {0}};
const struct cr_shape_member cr_events_shape[] = {
    NEEDS("events", OBJECT, .shape = event_shape, LIST),
    NEEDS("next", TEXT),
    NEEDS("more", FLAG),
    NEEDS("era", COUNT),
    {0}};
static const struct cr_shape_member committees_shape[] = {
    NEEDS("changes", COUNT, LIST),
    NEEDS("through", COUNT),
    {0}};
static const struct cr_shape_member cosigner_shape[] = {
    NEEDS("seat", COUNT),
    NEEDS("era", COUNT),
    NEEDS("key", HEX),
    NEEDS("consensus_key", HEX),
    NEEDS("signature", HEX),
    {0}};
static const struct cr_shape_member cosigners_shape[] = {
    NEEDS("cosigners", OBJECT, .shape = cosigner_shape, LIST),
    MAY("next", COUNT),
    {0}};
static const struct cr_shape_member inclusion_shape[] = {
    NEEDS("leaf", HEX),
    NEEDS("path", HASH, LIST),
    {0}};
static const struct cr_shape_member unbonding_shape[] = {
    NEEDS("amount", COUNT),
    MAY("withdraw_from_ms", COUNT),
    NEEDS("withdraw_epoch", COUNT),
    {0}};
static const struct cr_shape_member commission_shape[] = {
    NEEDS("account", HASH),
    NEEDS("share_bps", COUNT),
    NEEDS("pending", COUNT),
    {0}};
static const struct cr_shape_member validator_shape[] = {
    NEEDS("seat", COUNT),
    NEEDS("name", TEXT),
    NEEDS("address", TEXT),
    NEEDS("validator", HASH),
    NEEDS("stake", COUNT),
    NEEDS("next_stake", COUNT),
    MAY("signer", HASH),
    MAY("next_signer", HASH),
    MAY("owner", HASH),
    MAY("next_owner", HASH),
    MAY("next_is_final", FLAG),
    MAY("state", TEXT),
    MAY("ready", FLAG),
    MAY("replaced", FLAG),
    MAY("reputation", NUMBER),
    MAY("jailed_for", TEXT),
    MAY("unjail_epoch", COUNT),
    MAY("unjail_from_ms", COUNT),
    MAY("expelled", FLAG),
    MAY("granted", COUNT),
    MAY("bonded", COUNT),
    MAY("leaving", COUNT),
    MAY("unbonding", COUNT),
    MAY("unbondings", OBJECT, .shape = unbonding_shape, LIST),
    MAY("pending", COUNT),
    MAY("slashed", COUNT),
    MAY("commission", OBJECT, .shape = commission_shape),
    NEEDS("owner", ANY, IF(HAS("state"))),
    NEEDS("reputation", ANY, IF(HAS("state"))),
    NEEDS("state", ANY, IF(HAS("reputation"))),
    NEEDS("leaving", ANY, IF(HAS("bonded"))),
    NEEDS("unbonding", ANY, IF(HAS("bonded"))),
    NEEDS("unbondings", ANY, IF(HAS("bonded"))),
    NEEDS("pending", ANY, IF(HAS("bonded"))),
    NEEDS("slashed", ANY, IF(HAS("bonded"))),
    NEEDS("bonded", ANY, IF(HAS("unbondings"))),
    NEEDS("next_owner", ANY, IF(HAS("next_signer"))),
    NEEDS("next_signer", ANY, IF(HAS("next_owner"))),
    NEEDS("unjail_epoch", ANY, IF(HAS("jailed_for"))),
    {0}};
static const struct cr_shape_member supply_shape[] = {
    NEEDS("genesis", COUNT),
    NEEDS("minted", COUNT),
    NEEDS("liquid", COUNT),
    NEEDS("bonded", COUNT),
    NEEDS("unbonding", COUNT),
    NEEDS("pending", COUNT),
    NEEDS("pool", COUNT),
    NEEDS("burned", COUNT),
    {0}};
static const struct cr_shape_member validators_shape[] = {
    NEEDS("epoch", COUNT),
    NEEDS("validators", OBJECT, .shape = validator_shape, LIST),
    MAY("operator", HASH),
    MAY("replace_ms", COUNT),
    MAY("supply", OBJECT, .shape = supply_shape),
    {0}};
static const struct cr_shape_member offence_shape[] = {
    NEEDS("validator", TEXT),
    NEEDS("validator_index", COUNT),
    NEEDS("conflict", TEXT),
    NEEDS("account", HASH),
    NEEDS("epoch", INTEGER),
    NEEDS("round", INTEGER),
    NEEDS("vertices", HASH, LIST),
    NEEDS("commit_index", COUNT),
    MAY("timestamp_ms", INTEGER),
    NEEDS("reporter", HASH),
    MAY("charged", COUNT),
    {0}};
static const struct cr_shape_member offences_shape[] = {
    NEEDS("offences", OBJECT, .shape = offence_shape, LIST),
    {0}};
static const struct cr_shape_member next_protocol_shape[] = {
    NEEDS("protocol", COUNT),
    NEEDS("stake", COUNT),
    NEEDS("quorum", COUNT),
    NEEDS("validators", TEXT, LIST),
    MAY("decided", FLAG),
    {0}};
static const struct cr_shape_member protocol_shape[] = {
    NEEDS("epoch", COUNT),
    NEEDS("protocol", COUNT),
    NEEDS("known", COUNT),
    MAY("draft", COUNT),
    NEEDS("next", OBJECT, .shape = next_protocol_shape),
    {0}};
static const struct cr_shape_member seat_shape[] = {
    NEEDS("seat", COUNT),
    NEEDS("name", TEXT),
    NEEDS("stake", COUNT),
    MAY("address", TEXT),
    MAY("consensus_key", HEX),
    MAY("transport_key", HEX),
    MAY("consensus_algorithm", TEXT),
    MAY("transport_algorithm", TEXT),
    {0}};
static const struct cr_shape_member vote_shape[] = {
    NEEDS("seat", COUNT),
    MAY("consensus_key", HEX),
    NEEDS("signature", HEX),
    {0}};
static const struct cr_shape_member certificate_shape[] = {
    NEEDS("epoch", COUNT),
    NEEDS("origin", HASH),
    NEEDS("genesis_id", HASH),
    NEEDS("commit_index", COUNT),
    NEEDS("commit_digest", HASH),
    NEEDS("effects_digest", HASH),
    NEEDS("validators_hash", HASH),
    NEEDS("validators", OBJECT, .shape = seat_shape, LIST),
    MAY("protocol", COUNT),
    MAY("settings", HASH),
    MAY("summary", HEX),
    NEEDS("votes", OBJECT, .shape = vote_shape, LIST),
    {0}};
static const struct cr_shape_member score_shape[] = {
    NEEDS("seat", COUNT),
    NEEDS("name", TEXT),
    NEEDS("validator", HASH),
    NEEDS("stake", COUNT),
    NEEDS("score", NUMBER),
    NEEDS("rounds_seen", COUNT),
    NEEDS("uptime_bps", COUNT),
    NEEDS("reputation", NUMBER),
    {0}};
static const struct cr_shape_member service_shape[] = {
    NEEDS("epoch", COUNT),
    NEEDS("commits", COUNT),
    NEEDS("rounds", COUNT),
    NEEDS("windows", COUNT),
    NEEDS("validators", OBJECT, .shape = score_shape, LIST),
    {0}};
static const struct cr_shape_member reward_shape[] = {
    NEEDS("seat", COUNT),
    NEEDS("name", TEXT),
    NEEDS("validator", HASH),
    NEEDS("eligible", FLAG),
    NEEDS("for_reputation", COUNT),
    NEEDS("for_stake", COUNT),
    NEEDS("bonus", COUNT),
    NEEDS("reward", COUNT),
    {0}};
static const struct cr_shape_member rewards_shape[] = {
    NEEDS("epoch", COUNT),
    NEEDS("pool", COUNT),
    NEEDS("paid", COUNT),
    NEEDS("treasury", COUNT),
    NEEDS("carried", COUNT),
    NEEDS("validators", OBJECT, .shape = reward_shape, LIST),
    {0}};
static const struct cr_shape_member next_settings_shape[] = {
    NEEDS("epoch", COUNT),
    NEEDS("decider", HASH, OR(NULL)),
    NEEDS("registrar", HASH, OR(NULL)),
    NEEDS("settings", COUNTS),
    NEEDS("hash", HASH),
    {0}};
static const struct cr_shape_member takeover_shape[] = {
    NEEDS("epoch", COUNT),
    MAY("from_ms", COUNT),
    NEEDS("decider", HASH, OR(NULL)),
    NEEDS("registrar", HASH, OR(NULL)),
    {0}};
static const struct cr_shape_member settings_shape[] = {
    NEEDS("epoch", COUNT),
    NEEDS("decider", HASH, OR(NULL)),
    NEEDS("registrar", HASH, OR(NULL)),
    NEEDS("settings", COUNTS),
    NEEDS("hash", HASH),
    NEEDS("next", OBJECT, .shape = next_settings_shape),
    NEEDS("takeover", OBJECT, .shape = takeover_shape, OR(NULL)),
    {0}};
static const struct cr_shape_member approval_shape[] = {
    NEEDS("account", HASH),
    NEEDS("commit_index", COUNT),
    MAY("timestamp_ms", INTEGER),
    {0}};
static const struct cr_shape_member proposal_shape[] = {
    NEEDS("id", HASH),
    NEEDS("group", HASH),
    NEEDS("proposer", HASH),
    NEEDS("mode", TEXT),
    NEEDS("operations", OBJECT, .shape = operation_shape, LIST),
    MAY("transaction", TEXT),
    NEEDS("approvals", OBJECT, .shape = approval_shape, LIST),
    NEEDS("valid_until_commit", INTEGER),
    MAY("expires_ms", COUNT),
    NEEDS("state", TEXT),
    MAY("weight", COUNT),
    MAY("threshold", COUNT),
    NEEDS("last_result", TEXT, OR(NULL)),
    MAY("commit_index", COUNT),
    MAY("position", COUNT),
    MAY("timestamp_ms", INTEGER),
    NEEDS("weight", ANY, IF(IS("state", "open"))),
    NEEDS("threshold", ANY, IF(IS("state", "open"))),
    NEEDS("commit_index", ANY, IF(IS("state", "executed"))),
    NEEDS("position", ANY, IF(IS("state", "executed"))),
    {0}};
static const struct cr_shape_member proposals_shape[] = {
    NEEDS("open", COUNT),
    NEEDS("proposals", OBJECT, .shape = proposal_shape, LIST),
    MAY("next", TEXT),
    {0}};
static const struct cr_shape_member quote_shape[] = {
    NEEDS("fee", COUNT),
    NEEDS("fuel", COUNT, LIST),
    {0}};
static const struct cr_shape_member trial_shape[] = {
    MAY("quote", OBJECT, .shape = quote_shape),
    MAY("needs_quote", FLAG),
    MAY("commit_index", COUNT),
    MAY("trace", OBJECT, .shape = step_shape, LIST, OR(TEXT)),
    MAY("logs", BYTES, LIST),
    NEEDS("result", TEXT),
    NEEDS("operations", TEXT, LIST),
    {0}};
static const struct cr_shape_member upgrade_shape[] = {
    NEEDS("from_ms", COUNT),
    NEEDS("until_ms", COUNT),
    MAY("code", HASH),
    MAY("owner", HASH),
    MAY("notice_ms", COUNT),
    MAY("freeze", FLAG),
    NEEDS("input_hash", HASH),
    {0}};
static const struct cr_shape_member contract_shape[] = {
    NEEDS("id", HASH),
    NEEDS("code", HASH),
    NEEDS("code_bytes", COUNT),
    MAY("owner", HASH),
    NEEDS("notice_ms", COUNT),
    NEEDS("frozen", FLAG),
    NEEDS("balance", COUNT),
    NEEDS("deployed_at", COUNT),
    MAY("upgraded_at", COUNT),
    NEEDS("commit_index", COUNT),
    MAY("upgrade", OBJECT, .shape = upgrade_shape),
    {0}};
static const struct cr_shape_member contracts_shape[] = {
    NEEDS("contracts", OBJECT, .shape = contract_shape, LIST),
    MAY("next", TEXT),
    {0}};
static const struct cr_shape_member query_shape[] = {
    NEEDS("result", TEXT),
    NEEDS("commit_index", COUNT),
    MAY("logs", BYTES, LIST),
    MAY("fuel_used", COUNT),
    MAY("output", BYTES),
    MAY("message", BYTES),
    MAY("trap", OBJECT, .shape = trap_shape),
    NEEDS("fuel_used", ANY, IF(IS("result", "ok"))),
    NEEDS("output", ANY, IF(IS("result", "ok"))),
    {0}};
static const struct cr_shape_member quota_shape[] = {
    NEEDS("transactions", COUNT),
    NEEDS("bytes", COUNT),
    NEEDS("accounts", COUNT),
    {0}};
static const struct cr_shape_member window_shape[] = {
    NEEDS("first_commit", COUNT),
    NEEDS("last_commit", COUNT),
    MAY("ends_ms", COUNT),
    {0}};
static const struct cr_shape_member organisation_shape[] = {
    NEEDS("id", HASH),
    NEEDS("quota", OBJECT, .shape = quota_shape),
    NEEDS("used", OBJECT, .shape = quota_shape),
    NEEDS("commit_index", COUNT),
    NEEDS("window", OBJECT, .shape = window_shape),
    {0}};
static const struct cr_shape_member seals_shape[] = {
    NEEDS("present", INTEGER, LIST),
    {0}};
static const struct cr_shape_member prefix_shape[] = {
    MAY("prefix", BYTES),
    NEEDS("owner", HASH),
    {0}};
static const struct cr_shape_member cause_shape[] = {
    NEEDS("cause", TEXT),
    NEEDS("level", COUNT),
    NEEDS("text", TEXT),
    MAY("ended_ms", COUNT),
    {0}};
static const struct cr_shape_member degraded_shape[] = {
    NEEDS("level", COUNT),
    NEEDS("name", TEXT),
    NEEDS("since_ms", COUNT),
    NEEDS("causes", OBJECT, .shape = cause_shape, LIST),
    NEEDS("ended", OBJECT, .shape = cause_shape, LIST),
    {0}};
static const struct cr_shape_member status_shape[] = {
    NEEDS("chain", TEXT),
    NEEDS("validator", TEXT, OR(NULL)),
    NEEDS("commit_index", COUNT),
    NEEDS("ready", FLAG),
    NEEDS("degraded_level", COUNT),
    NEEDS("degraded", OBJECT, .shape = degraded_shape),
    MAY("not_ready_because", TEXT),
    {0}};
static const struct cr_shape_member commit_range_shape[] = {
    NEEDS("first_commit", COUNT),
    NEEDS("last_commit", COUNT),
    {0}};
static const struct cr_shape_member breakers_shape[] = {
    MAY("fetch", TEXT),
    MAY("range", TEXT),
    MAY("state", TEXT),
    {0}};
static const struct cr_shape_member peer_shape[] = {
    NEEDS("validator", TEXT),
    NEEDS("state", TEXT),
    NEEDS("silent_ms", COUNT),
    NEEDS("rtt_us", COUNT),
    NEEDS("member", FLAG),
    NEEDS("leads", FLAG),
    MAY("breakers", OBJECT, .shape = breakers_shape),
    MAY("known_protocol", COUNT),
    {0}};
static const struct cr_shape_member sync_shape[] = {
    NEEDS("behind", COUNT),
    NEEDS("commits_per_s", COUNT),
    NEEDS("from", TEXT, LIST),
    NEEDS("forged", COUNT),
    {0}};
static const struct cr_shape_member slots_shape[] = {
    NEEDS("fast", COUNT),
    NEEDS("certified", COUNT),
    NEEDS("anchored", COUNT),
    NEEDS("skipped", COUNT),
    {0}};
static const struct cr_shape_member node_status_shape[] = {
    NEEDS("chain", TEXT),
    NEEDS("genesis_id", HASH),
    NEEDS("validator", TEXT, OR(NULL)),
    NEEDS("validator_index", COUNT, OR(NULL)),
    NEEDS("validators", COUNT),
    NEEDS("epoch", COUNT),
    NEEDS("round", COUNT),
    MAY("next_epoch_rounds", COUNT),
    MAY("next_epoch_s", COUNT),
    MAY("tx_ttl_max", COUNT),
    NEEDS("commit_index", COUNT),
    NEEDS("ordered_index", COUNT),
    MAY("earlier_commits", OBJECT, .shape = commit_range_shape, LIST),
    MAY("first_commit", COUNT),
    MAY("commit_digest", HASH),
    NEEDS("effects_digest", HASH),
    NEEDS("checkpoint_index", COUNT),
    NEEDS("state_root", HASH),
    NEEDS("degraded_level", COUNT),
    MAY("degraded", OBJECT, .shape = degraded_shape),
    MAY("peers", OBJECT, .shape = peer_shape, LIST),
    NEEDS("peers_up", COUNT),
    NEEDS("stake_up", COUNT),
    NEEDS("stake_quorum", COUNT),
    NEEDS("mempool_transactions", COUNT),
    NEEDS("syncing", FLAG),
    MAY("sync", OBJECT, .shape = sync_shape),
    NEEDS("probing", FLAG),
    NEEDS("halted", FLAG),
    NEEDS("leaders_absent", COUNT),
    NEEDS("leaders_bad", COUNT),
    MAY("slots", OBJECT, .shape = slots_shape),
    MAY("lacks_certificates", FLAG),
    MAY("lacks_cosigner_keys", FLAG),
    NEEDS("contradicted_by", COUNT),
    MAY("wrong_clocks", TEXT),
    MAY("following", FLAG),
    NEEDS("ready", FLAG),
    MAY("not_ready_because", TEXT),
    MAY("advice", TEXT),
    NEEDS("version", TEXT),
    {0}};
static const struct cr_shape_member may_stop_shape[] = {
    NEEDS("may_stop", FLAG),
    NEEDS("reason", TEXT),
    NEEDS("text", TEXT),
    MAY("validator", TEXT),
    MAY("stake_remaining", COUNT),
    MAY("stake_quorum", COUNT),
    MAY("missing", TEXT, LIST),
    NEEDS("validator", ANY, IF(HAS("missing"))),
    NEEDS("stake_remaining", ANY, IF(HAS("missing"))),
    NEEDS("stake_quorum", ANY, IF(HAS("missing"))),
    NEEDS("missing", ANY, IF(HAS("stake_quorum"))),
    {0}};
static const struct cr_shape_member lane_shape[] = {
    NEEDS("name", TEXT),
    MAY("last_round", COUNT),
    MAY("slots_committed", COUNT),
    MAY("slots_skipped", COUNT),
    MAY("suspended", TEXT),
    NEEDS("rounds", TEXT),
    MAY("parents", TEXT, LIST),
    {0}};
static const struct cr_shape_member dag_shape[] = {
    NEEDS("epoch", COUNT),
    NEEDS("first_round", COUNT),
    MAY("transactions", COUNT),
    MAY("final_p50_us", COUNT),
    MAY("final_p99_us", COUNT),
    NEEDS("validators", OBJECT, .shape = lane_shape, LIST),
    {0}};
static const struct cr_shape_member health_shape[] = {
    NEEDS("status", TEXT),
    MAY("because", TEXT),
    MAY("degraded", OBJECT, .shape = degraded_shape),
    {0}};

const struct cr_route cr_routes[] = {
    ROUTE("/v1/transactions", NONE, "", OUTCOMES, outcomes_shape, NULL, ""),
    ROUTE("/v1/transactions/outcomes", NONE, "", OUTCOMES, outcomes_shape, NULL, ""),
    ROUTE("/v1/transactions/query", NONE, "", COMPARED, NULL, NULL, ""),
    ROUTE("/v1/transactions/", ID, "", COMPARED, found_outcome_shape, "id", ""),
    ROUTE("/v1/transactions/", ID, "/contents", COMPARED, contents_shape, "id", ""),
    ROUTE("/v1/transactions/", ID, "/receipt", RECEIPT, NULL, NULL, ""),
    ROUTE("/v1/accounts/", ID, "", COMPARED, account_shape, "id", ""),
    ROUTE("/v1/transactions/latest", NONE, "", COMPARED, latest_transactions_shape, NULL, ""),
    ROUTE("/v1/ids/", WORD, "", COMPARED, ids_shape, NULL, ""),
    ROUTE("/v1/accounts/", ID, "/transactions", COMPARED, account_transactions_shape, NULL, ""),
    ROUTE("/v1/accounts/", ID, "/statement", COMPARED, statement_shape, "account", ""),
    ROUTE("/v1/state", NONE, "", COMPARED, records_shape, NULL, ""),
    ROUTE("/v1/state/", KEY, "", COMPARED, record_shape, "key", ""),
    ROUTE("/v1/proofs", NONE, "", SINGLE, proofs_shape, NULL, ""),
    ROUTE("/v1/proofs/", KEY, "", SINGLE, proof_shape, NULL, ""),
    ROUTE("/v1/accounts/", ID, "/receipt", RECEIPT, NULL, NULL, ""),
    ROUTE("/v1/contracts/", ID, "/receipt", RECEIPT, NULL, NULL, ""),
    ROUTE("/v1/receipts/", KEY, "", RECEIPT, NULL, NULL, ""),
    ROUTE("/v1/history/", KEY, "", COMPARED, history_shape, "key", ""),
    ROUTE("/v1/commits", NONE, "", COMPARED, commits_shape, NULL, ""),
    ROUTE("/v1/events", NONE, "", COMPARED, cr_events_shape, NULL, ""),
    ROUTE("/v1/committees", NONE, "", SINGLE, committees_shape, NULL, ""),
    ROUTE("/v1/cosigners", NONE, "", SINGLE, cosigners_shape, NULL, ""),
    ROUTE("/v1/tlog/state", NONE, "", SINGLE, NULL, NULL, ""),
    ROUTE("/v1/tlog/proof", NONE, "", SINGLE, inclusion_shape, NULL, ""),
    ROUTE("/tlog/checkpoint", NONE, "", LOCAL, NULL, NULL, ""),
    ROUTE("/tlog/tile/", WORD, "", LOCAL, NULL, NULL, ""),
    ROUTE("/v1/validators", NONE, "", COMPARED, validators_shape, NULL, ""),
    ROUTE("/v1/offences", NONE, "", COMPARED, offences_shape, NULL, ""),
    ROUTE("/v1/protocol", NONE, "", COMPARED, protocol_shape, NULL, "known"),
    ROUTE("/v1/epochs/", WORD, "", SINGLE, certificate_shape, NULL, ""),
    ROUTE("/v1/service/", WORD, "", COMPARED, service_shape, NULL, ""),
    ROUTE("/v1/rewards/", WORD, "", COMPARED, rewards_shape, NULL, ""),
    ROUTE("/v1/settings", NONE, "", COMPARED, settings_shape, NULL, ""),
    ROUTE("/v1/proposals", NONE, "", COMPARED, proposals_shape, NULL, ""),
    ROUTE("/v1/proposals/", ID, "", COMPARED, proposal_shape, "id", ""),
    ROUTE("/v1/trials", NONE, "", COMPARED, trial_shape, NULL, "commit_index"),
    ROUTE("/v1/contracts", NONE, "", COMPARED, contracts_shape, NULL, "commit_index"),
    ROUTE("/v1/contracts/", ID, "", COMPARED, contract_shape, "id", "commit_index"),
    ROUTE("/v1/contracts/", ID, "/query/", COMPARED, query_shape, NULL, "commit_index"),
    ROUTE("/v1/code/", ID, "", MODULE, NULL, NULL, ""),
    ROUTE("/v1/organisations/", ID, "", COMPARED, organisation_shape, NULL, "commit_index"),
    ROUTE("/v1/seals", NONE, "", COMPARED, seals_shape, NULL, ""),
    ROUTE("/v1/prefixes/", KEY, "", COMPARED, prefix_shape, NULL, ""),
    ROUTE("/v1/status", NONE, "", LOCAL, status_shape, NULL, ""),
    ROUTE("/v1/node/status", NONE, "", LOCAL, node_status_shape, NULL, ""),
    ROUTE("/v1/node/may-stop", NONE, "", LOCAL, may_stop_shape, NULL, ""),
    ROUTE("/v1/node/dag", NONE, "", LOCAL, dag_shape, NULL, ""),
    ROUTE("/metrics", NONE, "", LOCAL, NULL, NULL, ""),
    ROUTE("/startupz", NONE, "", LOCAL, health_shape, NULL, ""),
    ROUTE("/livez", NONE, "", LOCAL, health_shape, NULL, ""),
    ROUTE("/readyz", NONE, "", LOCAL, health_shape, NULL, ""),
    ROUTE("/", NONE, "", LOCAL, NULL, NULL, ""),
    ROUTE("/page/", WORD, "", LOCAL, NULL, NULL, ""),
    {0}};

const struct cr_classed_result cr_classed_results[] = {
    {"unknown-account", CR_CLASS_REFUSED},
    {"ttl-too-long", CR_CLASS_REFUSED},
    {"bad-signature", CR_CLASS_REFUSED},
    {"account-locked", CR_CLASS_REFUSED},
    {"not-admitted", CR_CLASS_REFUSED},
    {"known-key", CR_CLASS_REFUSED},
    {"fee-unpaid", CR_CLASS_REFUSED},
    {"needs-protocol", CR_CLASS_REFUSED},
    {"above-quota", CR_CLASS_REFUSED},
    {"over-quota", CR_CLASS_PASSING},
    {"over-fuel", CR_CLASS_PASSING},
    {"overloaded", CR_CLASS_PASSING},
    {"unavailable", CR_CLASS_PASSING},
    {"malformed", CR_CLASS_INVALID},
    {"wrong-chain", CR_CLASS_INVALID},
    {"unauthorized", CR_CLASS_DENIED},
    {"forbidden", CR_CLASS_DENIED},
    {0}};

const struct cr_addition cr_additions[] = {
    {"/v1/transactions?operations", "0.3.0"},
    {"/v1/transactions/outcomes", "0.4.0"},
    {"/v1/transactions/latest", "0.3.0"},
    {"/v1/ids/{digits}", "0.3.0"},
    {"/v1/accounts/{id}/transactions?details", "0.3.0"},
    {"/v1/accounts/{id}/transactions?terms", "0.4.0"},
    {"/v1/accounts/{id}/statement", "0.4.0"},
    {"/v1/state?writer", "0.4.0"},
    {"/v1/state?known", "0.4.0"},
    {"/v1/state?hashes", "0.4.0"},
    {"/v1/proofs", "0.3.0"},
    {"/v1/proofs?witnesses", "0.4.0"},
    {"/v1/accounts/{id}/receipt", "0.3.0"},
    {"/v1/contracts/{id}/receipt", "0.4.0"},
    {"/v1/history/{key}?hashes", "0.4.0"},
    {"/v1/events?writer", "0.4.0"},
    {"/v1/events?event", "0.3.0"},
    {"/v1/events?ids", "0.3.0"},
    {"/v1/committees", "0.3.0"},
    {"/v1/tlog/state", "0.3.0"},
    {"/v1/epochs/{epoch}?full", "0.3.0"},
    {"/v1/trials?quote", "0.4.0"},
    {"/v1/trials?open", "0.4.0"},
    {"/v1/trials?max_fee", "0.4.0"},
    {"/v1/trials?notice", "0.4.0"},
    {"/v1/contracts", "0.3.0"},
    {"/v1/contracts/{id}", "0.3.0"},
    {"/v1/contracts/{id}/query/{function}", "0.3.0"},
    {"/v1/code/{hash}", "0.3.0"},
    {"/v1/seals", "0.4.0"},
    {"/v1/node/may-stop", "0.4.0"},
    {"/v1/node/dag?edges", "0.3.0"},
    {0}};

const char cr_prunable_members[] =
    "timestamp_ms leader_round leaders state_root transaction writer quote needs_quote ";

const char cr_unsure_members[] =
    "gap detail ";

const char cr_estimated_members[] =
    "ends_ms expires_ms from_ms until_ms may_leave_from_ms recovery_from_ms unjail_from_ms "
    "withdraw_from_ms ";
