// SPDX-License-Identifier: Apache-2.0
// creto-evm configuration. A change may wait days for its approval, so it names what it was made
// from, and the contract keeps it from undoing a change that came in between.
import { blake3 } from "@noble/hashes/blake3.js";
import { bytesToHex, stringToBytes } from "viem";
import { isUpgraded } from "./bridge.js";
import type { Client } from "./creto.js";
import { Failure, NOT_FOUND, USAGE } from "./errors.js";
import { type Filter, parseFilter } from "./filters.js";
import { clientOf, idOf, type Options } from "./options.js";
import { attestorOf, filtersOf } from "./setup.js";

const UPGRADE = "upgrade it (docs/releases/0.4.0.md#upgrading-an-evm-bridge)";

const patternOf = ({ address, topics }: Filter) => [address, ...topics.map(String)].join("/");

/** As the contract computes it. Two whole lists of filters would not fit one call. */
const fingerprintOf = (filter: Filter) =>
  bytesToHex(blake3(stringToBytes(`${patternOf(filter)}/${filter.from}`))).slice(2, 18);

async function changeFilters(old: Filter[], options: Options): Promise<Filter[]> {
  const removed = (options.unwatch ?? []).map((word) => {
    const pattern = patternOf(parseFilter(word, 0, "--unwatch"));
    if (old.some((filter) => patternOf(filter) === pattern)) return pattern;
    throw new Failure(NOT_FOUND, `--unwatch: the bridge has no filter ${word}`);
  });
  const kept = old.filter((filter) => !removed.includes(patternOf(filter)));
  return [...kept, ...(await filtersOf(options))];
}

async function changeCallers(client: Client, id: string, options: Options) {
  const [allow, forbid] = [options.caller?.map(idOf), options.forbid?.map(idOf)];
  for (const caller of forbid ?? []) {
    if (allow?.includes(caller)) throw new Failure(USAGE, `--forbid: ${caller} is also a --caller`);
    if (!(await client.get(`${id}/callers/${caller}`)))
      throw new Failure(NOT_FOUND, `--forbid: the bridge has no caller ${caller}`);
  }
  const lost = options["in-place-of"];
  if (lost === undefined) return { allow, forbid };
  if (allow?.length !== 1 || !(await client.contract(allow[0])))
    throw new Failure(USAGE, "--in-place-of needs one --caller, which is a contract");
  return { allow, forbid, successor: { caller: allow[0], of: idOf(lost) } };
}

/** Prints the input of the function `configure`. New filters come after those that it has. */
export async function configuration([word]: string[], options: Options): Promise<void> {
  const [client, id] = [clientOf(options), idOf(word)];
  const read = async (key: string) => {
    const record = await client.get(`${id}/${key}`);
    if (!record) throw new Failure(NOT_FOUND, `${word} is no bridge of this chain`);
    return JSON.parse(String(record.value));
  };
  const old: Filter[] = await read("filters");
  const filters = (options.watch || options.unwatch) && (await changeFilters(old, options));
  const attestors = options.attestor?.map(attestorOf);
  const change = { filters, ...(await changeCallers(client, id, options)), attestors };
  const needsMerging = filters || attestors || change.successor;
  if (needsMerging && (await isUpgraded(client, id))) {
    Object.assign(change, {
      old_filters: filters && old.map(fingerprintOf),
      old_set: attestors && (await read("set")),
    });
  } else if (change.successor) {
    throw new Failure(USAGE, `--in-place-of: the bridge has the contract of 0.4.0; ${UPGRADE}`);
  } else if (needsMerging) {
    console.error(
      "creto-evm: warning: with the contract of 0.4.0, this change replaces any other that is " +
        `executed before it; make one change at a time, or ${UPGRADE}`,
    );
  }
  console.log(JSON.stringify(change));
}
