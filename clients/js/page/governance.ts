// SPDX-License-Identifier: Apache-2.0
// The views of proposals, of the settings, and of a validator.
import type { Client } from "../src/client.js";
import { withoutModule } from "../src/trace.js";
import type { Proposal } from "../src/types.js";
import { operation, summary } from "./effects.js";
import { commitLink, fullIdLink, idLink, SAFE_DIGITS } from "./links.js";
import { showList } from "./lists.js";
import { money } from "./money.js";
import { orNothing, type Validators } from "./node.js";
import { showSetting } from "./quantities.js";
import { type Article, count, facts, make, time } from "./view.js";

interface Roles {
  epoch: number;
  decider: string | null;
  registrar: string | null;
}
interface EpochSettings extends Roles {
  settings: Record<string, number | bigint>;
}
interface Settings extends EpochSettings {
  next: EpochSettings;
  takeover: Roles | null;
}

/** A node still lists these periods in commits or epochs beside the durations that replace them. */
const SUCCESSORS: Record<string, string> = {
  quota_window: "quota_window_ms",
  proposal_ttl_max: "proposal_ttl_ms",
  unbonding_epochs: "unbonding_ms",
  jail_epochs: "jail_ms",
  half_life: "half_life_ms",
};

function stateBadge({ state, weight = 0, threshold = 0, last_result }: Proposal): HTMLElement {
  if (state === "executed") return make("span.badge.good", state);
  const failure = last_result ? `: ${last_result}` : "";
  return state === "open"
    ? make("span.badge.warn", `open, ${count(weight)} of ${count(threshold)}${failure}`)
    : make("span.badge.bad", `${state}${failure}`);
}

/** The library takes the operations from bytes whose hash is the id. */
export async function proposalView(node: Client, id: string): Promise<Article> {
  const proposal = await orNothing(node.proposal(id));
  if (!proposal) return [];
  const approvals = proposal.approvals.map(({ account, commit_index }) =>
    make("p", idLink(account, SAFE_DIGITS), " in ", commitLink(commit_index)),
  );
  const known = {
    Id: fullIdLink(id),
    State: stateBadge(proposal),
    Executed: proposal.commit_index ? commitLink(proposal.commit_index) : "",
    Expires: time(proposal.expires_ms),
    Group: fullIdLink(proposal.group),
    Proposer: fullIdLink(proposal.proposer),
    Approvals: approvals.length > 0 ? make("div", ...approvals) : "none",
    Mode: proposal.mode,
  };
  const operations = proposal.operations.map((op) => make("li", ...operation(withoutModule(op))));
  return [make("h2", "Proposal"), facts(known), make("ol.operations", ...operations)];
}

const proposalRow = (proposal: Proposal) => [
  idLink(proposal.id),
  make("div.what", ...summary(proposal.operations.map(withoutModule))),
  make("span", "group ", idLink(proposal.group), " ", stateBadge(proposal)),
];

export async function proposalsView(node: Client): Promise<Article> {
  const source = { path: "/v1/proposals", member: "proposals" };
  return [make("h2", "Open proposals"), await showList(node, "proposals", source, proposalRow)];
}

const roleLink = (id: string | null) => (id ? fullIdLink(id) : "nobody");

function role(now: string | null, next: string | null): HTMLElement {
  const change = next === now ? "" : make("p", "from the next epoch: ", roleLink(next));
  return make("div", roleLink(now), change);
}

export async function settingsView(node: Client): Promise<Article> {
  const title = make("h2", "Settings");
  const { epoch, decider, registrar, settings, next, takeover } =
    await node.read<Settings>("/v1/settings");
  const current = Object.entries(settings).filter(([name]) => !(SUCCESSORS[name] in settings));
  const rows = current.map(([name, value]) => {
    const coming = next.settings[name] ?? value;
    const show = (each: number | bigint) => showSetting(name, each);
    const change = coming === value ? "" : make("span.badge.warn", "next epoch: ", show(coming));
    return make("div", make("dt", name), make("dd", show(value), " ", change));
  });
  const known = {
    Epoch: count(epoch),
    Decider: role(decider, next.decider),
    Registrar: role(registrar, next.registrar),
    Takeover: takeover
      ? make("span", "by ", roleLink(takeover.decider), ` from epoch ${count(takeover.epoch)}`)
      : "",
  };
  return [title, facts(known), make("dl.settings", ...rows)];
}

/** `word` is its name or its id. */
export async function validatorView(node: Client, word: string): Promise<Article> {
  const { validators } = await node.read<Validators>("/v1/validators");
  const found = validators.find(({ name, validator }) => word === name || word === validator);
  if (!found) return [];
  const { stake, next_stake = stake, state, jailed_for, bonded, reputation, owner } = found;
  const known = {
    Name: found.name,
    Id: found.validator && fullIdLink(found.validator),
    State: jailed_for ? `${state}: ${jailed_for}` : state,
    Seat: `${found.seat}`,
    Stake: count(stake) + (next_stake === stake ? "" : `; next epoch: ${count(next_stake)}`),
    Bonded: bonded === undefined ? "" : money(bonded),
    Reputation: reputation?.toFixed(3),
    Owner: owner && fullIdLink(owner),
    Address: found.address,
  };
  return [make("h2", "Validator"), facts(known)];
}
