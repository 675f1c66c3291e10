// SPDX-License-Identifier: Apache-2.0
// For `node --import`. With INTERRUPT="SIGKILL after 2", the process sends itself that signal after
// it has written its second message to NATS, and so before it reads the acknowledgement.
import { Socket } from "node:net";

const [signal, moment, number] = process.env.INTERRUPT.split(" ");
const { write } = Socket.prototype;
let messages = 0;

Socket.prototype.write = function (bytes, ...rest) {
  const isChosen = Buffer.from(bytes).includes("HPUB creto.") && ++messages === Number(number);
  if (isChosen && moment === "before") process.kill(process.pid, signal);
  const result = write.call(this, bytes, ...rest);
  if (isChosen && moment === "after") process.kill(process.pid, signal);
  return result;
};
