// SPDX-License-Identifier: Apache-2.0
// No state of a bridge is a dead end: from each, the honest parties get a deposit out of the escrow
// by the steps of bridges/evm/admin.md. The contracts are the compiled ones, and the signing
// half of the attestors and the command `set` are the product's. No node of Creto runs.
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { after, test } from "node:test";
import { concatHex, hexToBytes, parseEventLogs, stringify } from "viem";
import { privateKeyToAccount } from "viem/accounts";
import { Agenda } from "../dist/bridges/evm/src/agenda.js";
import { Bridge } from "../dist/bridges/evm/src/bridge.js";
import { CONFLICT, Failure } from "../dist/bridges/evm/src/errors.js";
import { artifact } from "../dist/bridges/evm/src/evm.js";
import { encodeSet, OWN, ownMessage } from "../dist/bridges/evm/src/inbox.js";
import { bringSet, proveKey, standingOf } from "../dist/bridges/evm/src/sets.js";
import { Signer } from "../dist/bridges/evm/src/signatures.js";
import { startChain } from "./chain.js";
import { deployReleased, releasedModule } from "./released.js";
import { IS_EXHAUSTIVE, variant } from "./sample.js";
import { RewindingInbox, remember } from "./states/inbox.js";
import { ADMIN, CONTRACT, Ledger } from "./states/ledger.js";

/** All sequences of so many moves are tried from the start, and from the end of each story. */
const [DEPTH, DEPTH_AFTER_STORY] = IS_EXHAUSTIVE ? [4, 2] : [0, 0];
const STORIES = [
  "name abxH, set, day, forbid",
  "name efgH, set, day, recover 0, name abcH, set",
  "decide, name efgH, skip abcH, sign stop, set, replay 2, replay 0, day",
  "name efgH, name abcH, recover 0, name efgH, replay 1, sign stop, day, replay 2",
];

/** H is hostile: it helps with each move, and never with the way out. Nobody has the key of x. */
const [FIRST, SETS, HONEST, SPARE] = ["abcH", ["abcH", "efgH", "abxH"], "abcefg", "s"];
const ATTEMPTS_MAX = 16;
const JUDGE = "1d".repeat(32);

const chain = await startChain("anvil");
after(chain.stop);
const buyer = await chain.fund();
console.error = () => {}; // the log of the attestors

const people = {};
for (const name of `${HONEST}${SPARE}Hx`) {
  const account = name.charCodeAt(0).toString(16).repeat(32);
  const [key, signatures] = [privateKeyToAccount(`0x${account}`), new Map()];
  const signTypedData = (data) =>
    remember(signatures, [data.domain, data.message], () => key.signTypedData(data));
  const address = key.address.toLowerCase();
  people[name] = { account, address, evmKey: { address, signTypedData } };
}
const setOf = (names) =>
  [...names].map((name) => ({ account: people[name].account, address: people[name].address }));
const addressesOf = (set) => set.map(({ address }) => address);

// Without a node there are no events, so each attestor looks at all messages of the judge.
Agenda.open = async ({ bridge }, set) => {
  const names = [];
  for await (const id of bridge.names(`out/${JUDGE}`)) names.push(`${JUDGE}/${id}`);
  return { set, takeNew: () => names, takeOld: () => [], save() {} };
};

class Game {
  /** The honest members that still have their keys. */
  living = HONEST;
  /** The records before each set was named. */
  backups = [];
  /** Calls of the inbox whose signatures are public. */
  overheard = [];

  static async start(module, deploy) {
    const game = new Game();
    await chain.ask("evm_setAutomine", true);
    const first = addressesOf(setOf(FIRST));
    const inbox = await deploy("Inbox", [`0x${ADMIN}`, first]);
    const token = await chain.evm.deploy(buyer, "DemoToken", [1n, 0n]);
    const escrow = await deploy("Escrow", [token, inbox, `0x${JUDGE}`, 1n]);
    await chain.evm.write(buyer, ["DemoToken", token], "approve", [escrow, 1n]);
    const terms = [buyer.address, 1n, `0x${ADMIN}`];
    const { logs } = await chain.evm.write(buyer, ["Escrow", escrow], "deposit", terms);
    const { deal } = parseEventLogs({ abi: artifact("Escrow").abi, logs })[0].args;
    game.decision = { caller: `0x${JUDGE}`, id: deal, receiver: escrow, data: "0x01" };
    game.inbox = await RewindingInbox.open(chain, inbox, first);
    game.ledger = new Ledger(module);
    game.ledger.run(ADMIN, "init", { chain: {}, attestors: setOf(FIRST), allow: [JUDGE] });
    game.bridge = new Bridge(game.ledger, chain.evm, CONTRACT, { inbox }, game.inbox);
    await game.work(`${HONEST}H`);
    return game;
  }

  get state() {
    return [this.inbox.state, this.ledger.records, this.living, this.backups, this.overheard];
  }

  set state(state) {
    [this.inbox.state, this.ledger.records, this.living, this.backups, this.overheard] = state;
  }

  get fingerprint() {
    const hash = createHash("sha256");
    for (const records of [this.ledger.records, ...this.backups])
      for (const key of [...records.keys()].sort()) hash.update(key).update(records.get(key));
    return hash.update(stringify([this.inbox.state.id, this.living, this.overheard])).digest("hex");
  }

  /** The living honest members of the inbox's set. */
  get incumbents() {
    const { members, sets } = this.inbox.state;
    const isMember = (name) => members[sets.number].includes(people[name].address);
    return [...this.living].filter(isMember).join("");
  }

  configure(change) {
    this.ledger.run(ADMIN, "configure", change);
  }

  async work(names) {
    const shared = { bridge: this.bridge, progress: { note() {} } };
    const selves = [...names].map((name) => ({ ...people[name], ...shared }));
    for (const self of selves) await proveKey(self);
    for (const self of selves) {
      const signer = new Signer(self);
      await signer.work(0).catch((error) => assert.match(error.message, /^the inbox has/));
      assert.equal(signer.failed.size, 0, [...signer.failed].join());
    }
  }

  /** The command `set`. Returns its exit code. With 0, the inbox must have these very members. */
  async deliver() {
    try {
      const { number, state } = await bringSet(this.bridge, buyer, 0);
      const { members, sets } = this.inbox.state;
      assert.deepEqual(members[number], addressesOf(await this.bridge.json(`set/${number}`)));
      assert.equal(number, sets.nextFrom > 0n ? sets.nextNumber : sets.number);
      assert.equal(state, sets.nextFrom > 0n ? "chosen" : "in-force");
      return 0;
    } catch (error) {
      if (error instanceof Failure) return error.code;
      throw error;
    }
  }

  decide() {
    const { id, receiver, data } = this.decision;
    try {
      this.ledger.run(JUDGE, "send", hexToBytes(concatHex([id, receiver, data])));
    } catch (error) {
      assert.match(error.message, /sent before|not allowed/);
    }
  }

  overhear(...call) {
    if (!this.overheard.some((each) => stringify(each) === stringify(call)))
      this.overheard = [...this.overheard, call];
  }

  /** One honest member begins a stop, and H keeps it for later. */
  async signStop() {
    const { number, stops } = await this.inbox.sets();
    const order = ownMessage(OWN.stop, stops);
    const sign = (name) => people[name].evmKey.signTypedData(this.inbox.typedData(number, order));
    const signatures = [await sign(this.incumbents[0]), await sign("H")];
    this.overhear("stop", [concatHex(await this.inbox.order(order, number, signatures))]);
  }

  /** When the newest set comes into force, all others destroy their keys. */
  async passDay() {
    const { state } = await standingOf(this.bridge);
    await this.inbox.passDay();
    if (state === "chosen") this.living = this.incumbents;
  }

  name(...sets) {
    this.backups = [...this.backups, this.ledger.records];
    for (const names of sets) this.configure({ attestors: setOf(names) });
  }

  recover(backup) {
    [this.ledger.records, this.backups] = [this.backups[backup], this.backups.slice(0, backup)];
  }

  get moves() {
    return new Map([
      ...SETS.map((names) => [`name ${names}`, () => this.name(names)]),
      [`skip ${FIRST}`, () => this.name(FIRST, FIRST)],
      ["set", () => this.deliver()],
      ["day", () => this.passDay()],
      ["sign stop", () => this.signStop()],
      ["decide", () => this.decide()],
      ["forbid", () => this.configure({ forbid: [JUDGE] })],
      ...this.backups.map((_, i) => [`recover ${i}`, () => this.recover(i)]),
      ...this.overheard.map((call, i) => [`replay ${i}`, () => this.inbox.write(buyer, ...call)]),
    ]);
  }

  /** After each move the attestors sign all that they are willing to. */
  async play(move) {
    await this.moves.get(move)();
    await this.work(`${this.living}H`);
    const number = BigInt(await this.bridge.json("set"));
    if (number <= this.inbox.state.sets.number) return;
    const addresses = addressesOf(await this.bridge.json(`set/${number}`));
    const signatures = await this.bridge.collect(ownMessage(OWN.set, number, encodeSet(addresses)));
    if (!signatures) return;
    assert.ok(!addresses.includes(people.x.address), "a set without its keys is signed");
    this.overhear("chooseSet", [number, addresses, signatures]);
  }

  /** H replays all that it has heard against each attempt. A stop serves it only once. */
  async handOver(names) {
    for (let attempt = 0; ; attempt++) {
      assert.ok(attempt <= ATTEMPTS_MAX, "the conflict does not end");
      this.name(names);
      await this.work(names);
      if ((await this.deliver()) === CONFLICT) continue;
      for (const call of this.overheard) await this.inbox.write(buyer, ...call);
      const code = await this.deliver();
      if (code !== CONFLICT) return assert.equal(code, 0, "the new set is not signed");
    }
  }

  async expectWayOut(path) {
    const [{ state }, names] = [this, this.incumbents + SPARE];
    try {
      assert.equal(this.incumbents.length, 3, "the honest keys are no quorum");
      await this.handOver(names);
      await this.inbox.passDay();
      this.configure({ allow: [JUDGE] });
      this.decide();
      await this.work(names);
      const { id, receiver, data } = this.decision;
      const args = [id, data, await this.bridge.collect(this.decision)];
      await this.inbox.ask(args, () => chain.evm.read(["Escrow", receiver], "settle", args));
    } catch (cause) {
      throw new Error(`no way out after: ${path.join(", ")}`, { cause });
    }
    this.state = state;
  }
}

/** Returns the number of states. */
async function explore(game, story, moves) {
  const seen = new Set([game.fingerprint]);
  await game.expectWayOut([story]);
  let frontier = [{ state: game.state, path: [story] }];
  for (let depth = 0; depth < moves; depth++) {
    const next = [];
    for (const { state, path } of frontier) {
      game.state = state;
      for (const move of game.moves.keys()) {
        game.state = state;
        await game.play(move);
        const { fingerprint } = game;
        if (seen.has(fingerprint)) continue;
        seen.add(fingerprint);
        await game.expectWayOut([...path, move]);
        next.push({ state: game.state, path: [...path, move] });
      }
    }
    frontier = next;
  }
  return seen.size;
}

async function search(t, game) {
  const start = game.state;
  let count = await explore(game, "start", DEPTH);
  for (const story of STORIES) {
    game.state = start;
    for (const move of story.split(", ")) await game.play(move);
    count += await explore(game, story, DEPTH_AFTER_STORY);
  }
  t.diagnostic(`${count} states; ${game.inbox.states.size} of the inbox`);
}

test("each state has a way out", async (t) => {
  const module = new URL("../dist/modules/attestors.wasm", import.meta.url);
  await search(t, await Game.start(module, (name, args) => chain.evm.deploy(buyer, name, args)));
});

variant("each state has a way out with the contracts of 0.4.0", async (t) => {
  const deploy = (name, args) => deployReleased(chain, name, args);
  await search(t, await Game.start(releasedModule("attestors"), deploy));
});
