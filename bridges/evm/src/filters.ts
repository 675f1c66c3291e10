// SPDX-License-Identifier: Apache-2.0
// Which events attestors report, and the bytes for which they vote.
import {
  type AbiEvent,
  type Address,
  encodeEventTopics,
  type Hex,
  keccak256,
  parseAbiItem,
  size,
} from "viem";
import { explain, Failure, USAGE } from "./errors.js";
import { addressOf } from "./options.js";

export interface Filter {
  address: Address;
  /** null stands for any. */
  topics: (Hex | null)[];
  /** The first block. */
  from: number;
}

export interface Log {
  address: Address;
  topics: Hex[];
  data: Hex;
  blockNumber: Hex | number;
}

const DATA_BYTES_MAX = 2048;
const TRANSFER = "Transfer(address indexed from, address indexed to, uint256 value)";

function parseValue(type: string, text: string): unknown {
  if (/^u?int\d*$/.test(type)) return BigInt(text);
  return type === "bool" ? JSON.parse(text) : text;
}

function topicsOf(signature: string, conditions: string[]): (Hex | null)[] {
  const event = parseAbiItem(
    `event ${signature === "Transfer" ? TRANSFER : signature}`,
  ) as AbiEvent;
  const args: Record<string, unknown> = {};
  for (const condition of conditions) {
    const [name, value = ""] = condition.split(/=(.*)/);
    const type = event.inputs.find((input) => input.indexed && input.name === name)?.type;
    if (!type || !value) throw new Error(`'${condition}' gives no indexed parameter a value`);
    args[name] = parseValue(type, value);
  }
  const topics = encodeEventTopics({ abi: [event], args }) as (Hex | null)[];
  while (topics.at(-1) === null) topics.pop();
  return topics.map((topic) => (topic?.toLowerCase() as Hex) ?? null);
}

/** `word` is ADDRESS:EVENT[:NAME=VALUE]..., where EVENT is "Transfer" or a whole signature. */
export function parseFilter(word: string, from: number, option = "--watch"): Filter {
  const [first, signature = "", ...conditions] = word.split(":");
  const address = addressOf(first, option);
  try {
    return { address, topics: topicsOf(signature, conditions), from };
  } catch (error) {
    const examples = "0xTOKEN:Transfer:to=0xVAULT or '0xSHOP:Paid(uint256 indexed id)'";
    throw new Failure(USAGE, `${option}: write it like ${examples}; ${explain(error)}`);
  }
}

export function matches({ address, topics, from }: Filter, log: Log): boolean {
  return (
    log.address.toLowerCase() === address &&
    Number(log.blockNumber) >= from &&
    topics.every((topic, i) => topic === null || log.topics[i]?.toLowerCase() === topic)
  );
}

/** Whether a bloom has all values of the filter. Each sets three of its 2,048 bits. */
export function mayMatch({ address, topics }: Filter, logsBloom?: Hex): boolean {
  const bloom = logsBloom?.length === 514 ? BigInt(logsBloom) : 0n;
  return [address, ...topics].every((value) => {
    if (value === null) return true;
    const hash = BigInt(keccak256(value));
    return [240n, 224n, 208n].every((shift) => (bloom >> ((hash >> shift) & 2047n)) & 1n);
  });
}

/** Honest attestors must write the same bytes, whatever their nodes are. */
export function eventOf(log: Log): object {
  const data = log.data.toLowerCase() as Hex;
  return {
    block: Number(log.blockNumber),
    address: log.address.toLowerCase(),
    topics: log.topics.map((topic) => topic.toLowerCase()),
    ...(size(data) > DATA_BYTES_MAX ? { data_keccak256: keccak256(data) } : { data }),
  };
}
