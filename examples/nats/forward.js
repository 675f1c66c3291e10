// SPDX-License-Identifier: Apache-2.0
// node forward.js CONTEXT PREFIX NATS_URL [AFTER]
// Publishes each put and delete below PREFIX to NATS JetStream, exactly once and in order. It exits
// after any error, so let a supervisor restart it. examples/nats/README.md explains why it works.
import { JetStreamApiCodes, jetstreamManager } from "@nats-io/jetstream";
import { connect, headers } from "@nats-io/transport-node";
import { Client } from "creto";

const STREAM = "CRETO";
const [context, prefix, servers, start = "0.0"] = process.argv.slice(2);
if (!servers) throw new Error("usage: node forward.js CONTEXT PREFIX NATS_URL [AFTER]");

const manager = await jetstreamManager(await connect({ servers }));
const { state } = await manager.streams.info(STREAM).catch((error) => {
  if (error.code !== JetStreamApiCodes.StreamNotFound) throw error;
  return manager.streams.add({ name: STREAM, subjects: ["creto.*"], allow_rollup_hdrs: true });
});

// The checkpoint: the stream contains all changes up to `after`, and the next `skip` changes.
let [after, skip, sequence] = [start, 0, state.last_seq];
if (sequence > 0) {
  const last = await manager.streams.getMessage(STREAM, { seq: sequence });
  if (!last?.header.has("Creto-After")) throw new Error("the stream has lost its checkpoint");
  [after, skip] = [last.header.get("Creto-After"), Number(last.header.get("Creto-Skip"))];
}

/** NATS stores the message with its checkpoint, and only if no other message has come between. */
async function publish(subject, body, skipped) {
  const header = headers();
  header.set("Creto-After", after);
  header.set("Creto-Skip", `${skipped}`);
  header.set("Nats-Expected-Last-Sequence", `${sequence}`);
  if (subject === "creto.position") header.set("Nats-Rollup", "sub"); // Only the newest is kept.
  ({ seq: sequence } = await manager.jetstream().publish(subject, body, { headers: header }));
}

for await (const { changes, position } of new Client({ context }).changes(prefix, { after })) {
  for (let i = skip; i < changes.length; i++)
    await publish("creto.changes", JSON.stringify(changes[i]), i + 1);
  [after, skip] = [position, Math.max(0, skip - changes.length)];
  await publish("creto.position", "", skip);
}
