// SPDX-License-Identifier: Apache-2.0
// What the validators of the trust file have signed about a bridge. A node can only withhold it.
import { type Client, certifiedOrigin, provenRecord, type Text } from "./creto.js";

const AGE_MS_MAX = 600_000;
const ANSWER_MS = 10_000;
/** For so long a node is believed that a record has not changed since its receipt. */
const KEPT_MS = 60_000;
const KEPT_MAX = 128;

export interface Value {
  value: Text;
  /** The commit that has written it. */
  version: number;
}

export class Proofs {
  readonly #kept = new Map<string, Value & { until: number }>();

  constructor(
    readonly client: Client,
    readonly contract: string,
  ) {}

  /** Undefined: it is proven that the contract has no such record. */
  async record(key: string): Promise<Value | undefined> {
    const client = this.client.withSignal(AbortSignal.timeout(ANSWER_MS));
    const proven = await provenRecord(client, `${this.contract}/${key}`);
    if (proven.retired) throw new Error(`retired keys have signed the receipt of ${key}`);
    if (Date.now() - proven.timestamp_ms > AGE_MS_MAX)
      throw new Error(`the receipt of ${key} is over 10 minutes old; check the node and the clock`);
    if (proven.state !== "present" || proven.owner !== this.contract) return undefined;
    return { value: proven.value, version: proven.version };
  }

  /** For the first record: an old trust file needs more time to catch up than one receipt has. */
  async firstRecord(key: string): Promise<Value | undefined> {
    for (;;) {
      const epoch = this.client.trust?.epoch;
      try {
        return await this.record(key);
      } catch (error) {
        await this.client.updateTrust().catch(() => Promise.reject(error));
        if (this.client.trust?.epoch === epoch) throw error;
      }
    }
  }

  /** For a record that is read often and never erased. It does not go back to an older version. */
  async setting(key: string): Promise<Value | undefined> {
    const kept = this.#kept.get(key);
    if (kept && Date.now() < kept.until) {
      const claimed = await this.client.get(`${this.contract}/${key}`);
      if (claimed?.version === kept.version) return kept;
    }
    const record = await this.record(key);
    if (kept && (record?.version ?? 0) < kept.version)
      throw new Error(`the node of Creto has gone back to an older version of ${key}`);
    this.#kept.delete(key);
    if (record) this.#kept.set(key, { ...record, until: Date.now() + KEPT_MS });
    if (this.#kept.size > KEPT_MAX) this.#kept.delete([...this.#kept.keys()][0]);
    return record;
  }

  /** Only the present validators count, because a thief of retired keys could sign any origin. */
  async origin(epoch: number): Promise<string | undefined> {
    await this.client.updateTrust();
    const { trust } = this.client;
    if (trust?.epoch === epoch && trust.origin) return trust.origin;
    return certifiedOrigin(this.client, epoch);
  }

  /** Whether the validators have been the same since this epoch has begun. */
  canProveOrigin(epoch: number): boolean {
    const { trust } = this.client;
    return epoch === trust?.epoch || epoch > (trust?.committees.at(-1)?.epoch ?? 0);
  }
}
