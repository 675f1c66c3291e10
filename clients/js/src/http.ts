// SPDX-License-Identifier: Apache-2.0
// Sends one HTTP request, and follows no redirection. Under node.js it goes straight to the
// default dispatcher, because the streams and objects of `fetch` cost more than the request itself.

/** All copies of undici keep the global dispatcher here, once for each version of its interface. */
const DISPATCHER = Symbol.for("undici.globalDispatcher.2");
const LATER_DISPATCHER = Symbol.for("undici.globalDispatcher.3");

export interface Dispatcher {
  dispatch(request: object, handler: object): unknown;
}

export interface Message {
  method: string;
  headers: Record<string, string>;
  body?: Uint8Array<ArrayBuffer>;
}

export interface Head {
  status: number;
  /** The names are in lower case. */
  headers: Map<string, string>;
}

/** Gets no bytes when the head has arrived, and then each part of the body. It may throw. */
type Receiver = (bytes: Uint8Array) => void;
type Abort = (reason: Error) => void;
type Attempt = { ended: Promise<Head>; abort: Abort };
type Controller = { abort: Abort };
type Fields = Record<string, string | string[]>;

function sendByFetch(url: string, message: Message, receive: Receiver): Attempt {
  const ending = new AbortController();
  const run = async () => {
    const response = await fetch(url, { ...message, redirect: "manual", signal: ending.signal });
    const reader = response.body?.getReader();
    receive(new Uint8Array());
    for (let part = await reader?.read(); part?.value; part = await reader?.read())
      receive(part.value);
    return { status: response.status, headers: new Map(response.headers) };
  };
  return { ended: run(), abort: (reason) => ending.abort(reason) };
}

function headersOf(fields: Fields): Head["headers"] {
  const join = (values: string[]) => values.map((value) => value.trim()).join(", ");
  return new Map(Object.entries(fields).map(([name, values]) => [name, join([values].flat())]));
}

function dispatch(url: string, message: Message, receive: Receiver, through: Dispatcher): Attempt {
  const { origin, pathname, search } = new URL(url);
  // Some firewalls refuse a request without the headers that `fetch` adds.
  const headers = { ...message.headers, Accept: "*/*", "User-Agent": "node" };
  // With HTTP/2, which a proxy may offer, one silent connection would hold up all requests.
  const request = { ...message, headers, origin, path: pathname + search, allowH2: false };
  let abort: Abort = () => {};
  const ended = new Promise<Head>((resolve, reject) => {
    let head: Head;
    let failure: Error | undefined;
    let started: Controller | undefined;
    abort = (reason) => {
      failure = reason;
      reject(reason);
      started?.abort(reason);
    };
    through.dispatch(request, {
      onRequestStart(controller: Controller) {
        started = controller;
        if (failure) controller.abort(failure);
      },
      onResponseStart(_: Controller, status: number, fields: Fields) {
        head = { status, headers: headersOf(fields) };
        receive(new Uint8Array());
      },
      onResponseData: (_: Controller, bytes: Uint8Array) => receive(bytes),
      onResponseEnd: () => resolve(head),
      onResponseError: (_: Controller, error: Error) => reject(error),
    });
  });
  return { ended, abort };
}

/** An `Agent` of undici without options or interceptors. What is not recognised is not plain. */
function isPlainAgent(agent?: Dispatcher): boolean {
  if (agent?.constructor?.name !== "Agent") return false;
  const symbols = Object.getOwnPropertySymbols(agent);
  const [options, factory] = ["options", "factory"].map((name) =>
    Reflect.get(agent, symbols.find(({ description }) => description === name) ?? name),
  );
  return (
    agent.dispatch === Object.getPrototypeOf(agent).dispatch &&
    factory?.name === "defaultFactory" &&
    options !== undefined &&
    Object.values(options).every((value) => value === undefined || value === Infinity)
  );
}

/**
 * Undefined in a browser, or if the application has its own `fetch` or global dispatcher. It may
 * have wrapped `fetch` before this module was loaded, so only the source tells that of node.js.
 */
export function findDefaultDispatcher(): Dispatcher | undefined {
  if (typeof fetch !== "function") return undefined;
  if (!Function.prototype.toString.call(fetch).includes("internal/deps/undici")) return undefined;
  if (!(DISPATCHER in globalThis)) new Headers(); // This makes node.js load undici.
  const agent = Reflect.get(globalThis, DISPATCHER);
  return !(LATER_DISPATCHER in globalThis) && isPlainAgent(agent) ? agent : undefined;
}

export function send(url: string, message: Message, receive: Receiver, own?: Dispatcher): Attempt {
  const through = own ?? findDefaultDispatcher();
  return through ? dispatch(url, message, receive, through) : sendByFetch(url, message, receive);
}
