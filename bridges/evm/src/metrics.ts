// SPDX-License-Identifier: Apache-2.0
// The metrics of an attestor (bridges/evm/attestor.md). A scrape asks no node.
import { once } from "node:events";
import { createServer, type Server } from "node:http";
import { explain, FAILED, Failure, USAGE } from "./errors.js";
import type { Sets } from "./inbox.js";
import type { Signer } from "./signatures.js";
import type { Survey } from "./survey.js";
import type { Voter } from "./votes.js";

const CONNECTIONS_MAX = 16;
const IDLE_MS = 10_000;

export type Metric = [name: string, value: number | boolean, help: string];

export const metricOfFailures = (count: number): Metric => [
  "failing",
  count,
  "Parts of the attestor whose last attempt has failed",
];

export function metricsOfWork({ counters, gauges }: Voter, signer: Signer): Metric[] {
  return [
    ["votes_total", counters.votes, "Votes that it has cast"],
    ["signatures_total", signer.stored, "Messages that it has signed"],
    ["missed_total", counters.missed, "Transactions that eth_getLogs had left out"],
    ["throttled_total", counters.throttled, "Requests that the EVM node has throttled"],
    ["final_block", gauges.final, "The newest final block of its EVM node"],
    ["scanned_block", gauges.scanned, "The block that its slowest filter has reached"],
    ["open_blocks", gauges.openBlocks, "Blocks that it must read again"],
    ["stalled", gauges.stalled, "Whether its EVM node stands still"],
  ];
}

export function metricsOfInbox({ number, stopped, nextNumber, nextFrom }: Sets): Metric[] {
  const chosen = nextFrom > 0n ? Number(nextNumber) : 0;
  return [
    ["inbox_set", Number(number), "The set that is in force in the inbox"],
    ["chosen_set", chosen, "The set that will be in force within a day, or 0"],
    ["inbox_stopped", stopped, "Whether the inbox is stopped"],
  ];
}

/** A node that does not know a time has pruned it, so that is long ago. */
const secondsOfOldest = (items: { since_ms: number | null }[]) =>
  Math.max(0, ...items.map(({ since_ms }) => Math.floor((Date.now() - (since_ms ?? 0)) / 1000)));

export function metricsOfBridge(survey: Survey, balance: bigint): Metric[] {
  const { set, attestors, open_votes, unsigned_messages: unsigned } = survey;
  // A single liar can leave an open vote for ever.
  const credible = open_votes.filter(({ votes }) => 3 * votes > attestors.length);
  const unproven = attestors.filter(({ key_proven }) => key_proven === false);
  return [
    ["balance", Number(balance), "The balance of its account in Creto"],
    ["newest_set", set.number, "The newest set in Creto"],
    ["set_conflict", set.state === "conflict", "Whether the admin must name a set again"],
    ["unproven_keys", unproven.length, "Members of the newest set without a proof of their key"],
    ["open_votes", open_votes.length, "Events that have votes, but no quorum"],
    ["open_vote_seconds", secondsOfOldest(credible), "The longest wait of an event"],
    ["unsigned_messages", unsigned.length, "Messages without the signatures of a quorum"],
    ["unsigned_seconds", secondsOfOldest(unsigned), "The age of the oldest unsigned message"],
  ];
}

function format(bridge: string, [ending, value, help]: Metric): string {
  const [name, type] = [`creto_evm_${ending}`, ending.endsWith("_total") ? "counter" : "gauge"];
  const sample = `${name}{bridge="${bridge}"} ${Number(value)}`;
  return `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n${sample}\n`;
}

export async function serveMetrics(
  address: string,
  bridge: string,
  read: () => Metric[],
): Promise<Server> {
  const [, ipv6, name, port] = /^(?:\[(.+)\]|([^:/\s]+)):([1-9]\d*)$/.exec(address) ?? [];
  if (!port || Number(port) > 65535)
    throw new Failure(USAGE, "--metrics: write it like 127.0.0.1:7091");
  const server = createServer(({ url = "" }, response) => {
    if (url.split("?")[0] !== "/metrics") return response.writeHead(404).end();
    const lines = read().map((metric) => format(bridge, metric));
    response.writeHead(200, { "Content-Type": "text/plain; version=0.0.4" }).end(lines.join(""));
  });
  server.maxConnections = CONNECTIONS_MAX;
  server.setTimeout(IDLE_MS).listen(Number(port), ipv6 ?? name);
  await once(server, "listening").catch((error) => {
    throw new Failure(FAILED, `--metrics: ${explain(error)}; name another address`);
  });
  return server;
}
