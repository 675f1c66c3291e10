// SPDX-License-Identifier: Apache-2.0
// Goal: no bad node makes a client say something false, be silent, or wait again and again.
// Method: every client makes every call, directly and through a gateway. Each call has a new client,
// which has not learnt yet to avoid the bad node.
import { CLIENTS, startGateway, withAny, withClient } from "./clients.mjs";
import {
  begin,
  CALLS,
  cell,
  demand,
  demandResult,
  demandRight,
  isChosen,
  MAIN,
  resultOf,
} from "./judge.mjs";
import { BAD, GOOD, startDistant, startMock } from "./mocks.mjs";

const ALONE_S = 6; // until a client gives up a write or a receipt
const AVOIDED_MS = 30_000; // after this, a client may ask a slow node again

const put = (key) =>
  withClient("C", { urls: GOOD }, async (client) =>
    demandResult("write", await client.begin("write", key, MAIN.key).wait(), "ok"),
  );

/** The options of a client or gateway, and the mock of its bad node. */
async function setUp(bad, isAlone, reach = (node) => node) {
  const mock = bad.url ? { url: bad.url } : await startMock(bad.serve);
  const mocked = async (node) =>
    bad.others ? (await startMock(bad.others, node)).url : reach(node);
  const urls = [mock.url, ...(isAlone ? [] : await Promise.all(GOOD.map(mocked)))];
  return { mock, urls, trust: bad.lacksTrust ? undefined : MAIN.trust };
}

// One write comes when all followers have caught up.
const catchingUp = [];
let live;
async function followLive(client, bad, caughtUp) {
  const call = await demandRight(client, "follow", MAIN, bad.after).finally(caughtUp);
  live ??= Promise.all(catchingUp).then(() => put("item-live"));
  await live;
  await call.wait(({ items }) => items.length > 3);
  await demandResult("follow", call, `${MAIN.right.follow},item-live=x`);
}

async function judgeAlone(client, name, bad) {
  const call = begin(client, name, MAIN, bad.after);
  const tells = () => [call.error, ...call.warnings].some((text) => text && bad.why.test(text));
  const hasAll = () => bad.serves && call.items.length >= 3;
  await call.wait(() => name === "follow" && (call.warnings.length > 0 || hasAll()));
  const result = await resultOf(name, call, MAIN);
  const isRight = name === "follow" && `${MAIN.right.follow},item-live=x`.startsWith(result);
  if (bad.serves && !call.error && (result === MAIN.right[name] || (isRight && hasAll()))) return;
  demand(tells(), `it does not say ${bad.why}: ${call}`);
  const old = { read: "item/1=old", list: "item/1=old", receipt: "" }[name];
  const isOld = bad.isStale && result === old;
  demand((call.error && result === "") || isRight || isOld, `got "${result}": ${call}`);
}

/** The cells of a bad node in one situation, each as [call, function that runs it]. */
function cellsOf(kind, bad, isAlone) {
  const situation = `${isAlone ? "only" : "first"} node ${kind}`;
  const cells = [];
  let gateway;
  let users = 0;
  async function throughGateway(run) {
    // A node that disturbs all calls also fails the gateway's probes, and is never preferred.
    gateway ??= setUp(bad, isAlone, bad.calls && startDistant).then(startGateway);
    const { url, stop } = await gateway;
    return run({ urls: url }).finally(() => --users === 0 && stop());
  }
  async function directly(run) {
    const options = await setUp(bad, isAlone);
    await run(options);
    demand(options.mock.asked?.length !== 0, "the bad node was not asked");
  }
  function add(call, client, route) {
    const name = `${situation}: ${call}, ${client}${route === directly ? "" : " by gateway"}`;
    const knowsNoChain = /^only node of another chain: (write|read|list|follow), command$/.test(
      name,
    );
    if (!isChosen(name) || knowsNoChain) return;
    let caughtUp = () => {};
    if (call === "follow" && !isAlone)
      catchingUp.push(
        new Promise((resolve) => {
          caughtUp = resolve;
        }),
      );
    const judge = (hasBegun) => (opened) => {
      hasBegun();
      if (isAlone) return judgeAlone(opened, call, bad);
      if (call === "follow") return followLive(opened, bad, caughtUp);
      return demandRight(opened, call, MAIN);
    };
    const time = isAlone ? { seconds: ALONE_S } : {};
    const run = (hasBegun) =>
      route((options) => withClient(client, { ...options, ...time }, judge(hasBegun)));
    users += route === throughGateway;
    cells.push([call, () => cell(name, run).finally(caughtUp)]);
  }
  for (const call of bad.calls ?? CALLS)
    for (const client of CLIENTS)
      for (const route of [directly, throughGateway]) add(call, client, route);
  return cells;
}

async function callRepeatedly(client) {
  for (let i = 0; i < 3; i++)
    for (const call of ["read", "list", "receipt", "write"]) await demandRight(client, call, MAIN);
}

let series = 0;

/** Each event is written when the last one has come, so it needs a round of its own. */
async function followOneByOne(client) {
  const prefix = `series/${++series}/`;
  const call = client.begin("follow", prefix, "0.0");
  const keys = Array.from({ length: 12 }, (_, i) => prefix + i);
  for (const [i, key] of keys.entries()) {
    await put(key);
    await call.wait(({ items }) => items.length > i);
  }
  await demandResult("follow", call, keys.map((key) => `${key}=x`).join());
}

/** Two requests are allowed, because a client may have two under way. */
function countTimeouts(kind, bad, client) {
  const calls = client !== "command"; // it is a new client for each call
  const follows = !bad.serves; // a follower cannot tell a late answer from a late event
  if (!calls && !follows) return;
  return cell(`first node ${kind}: one timeout, ${client}`, async (hasBegun) => {
    const reach = client === "gateway" ? startDistant : undefined;
    const options = { ...(await setUp(bad, false, reach)), agree: kind === "hung" };
    const begun = Date.now();
    await withAny(client, options, async (opened) => {
      hasBegun();
      if (calls) await callRepeatedly(opened);
      if (follows) await followOneByOne(opened);
    });
    const { asked } = options.mock;
    const allowed = 2 + Math.floor((Date.now() - begun) / AVOIDED_MS);
    demand(asked.length <= allowed, `it was asked ${asked.length} times: ${asked}`);
  });
}

export function crossBadNodes() {
  const kinds = Object.entries(BAD);
  const alone = kinds.flatMap(([kind, bad]) => (bad.why ? cellsOf(kind, bad, true) : []));
  const first = kinds.flatMap(([kind, bad]) => cellsOf(kind, bad, false));
  const run = (cells, calls) => cells.filter(([call]) => calls.test(call)).map(([, run]) => run());
  const counts = ([kind, bad]) =>
    (bad.calls ? ["gateway"] : [...CLIENTS, "gateway"]).map((client) =>
      countTimeouts(kind, bad, client),
    );
  // Followers come before the writes, which they would have to search. The longest waits come next.
  return Promise.all([
    ...run(first, /follow/),
    ...run(alone, /write|receipt|follow/),
    ...kinds.filter(([, bad]) => bad.isSlow).flatMap(counts),
    ...run(alone, /read|list/),
    ...run(first, /read|list|receipt|write/),
  ]);
}
