// SPDX-License-Identifier: Apache-2.0
// node stream.js URL COMMAND: looks after the example's stream.
//   new      replaces it by an empty one, whose duplicate window is shorter than any restart
//   purge    deletes its messages
//   changes  prints its changes, and then how many positions it keeps
import { jetstreamManager } from "@nats-io/jetstream";
import { connect, nanos } from "@nats-io/transport-node";

const [servers, command] = process.argv.slice(2);
const connection = await connect({ servers });
const { streams } = await jetstreamManager(connection);

if (command === "new") {
  await streams.delete("CRETO");
  const settings = { subjects: ["creto.*"], allow_rollup_hdrs: true, duplicate_window: nanos(100) };
  await streams.add({ name: "CRETO", ...settings });
} else if (command === "purge") {
  await streams.purge("CRETO");
} else {
  const { state } = await streams.info("CRETO");
  let positions = 0;
  for (let seq = 1; seq <= state.last_seq; seq++) {
    const message = await streams.getMessage("CRETO", { seq });
    if (message?.subject === "creto.changes") console.log(message.json().op, message.json().key);
    else if (message) positions++;
  }
  console.log(positions, "position");
}
await connection.close();
