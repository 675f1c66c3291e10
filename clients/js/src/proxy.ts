// SPDX-License-Identifier: Apache-2.0
// Chooses the proxy for a node from HTTPS_PROXY and NO_PROXY, as the command does.
import { builtin, type Environment } from "./platform.js";

const LOOPBACK = "localhost,127.0.0.0/8,::1";

export interface HttpProxy {
  uri: string;
  /** The value of the header Proxy-Authorization. */
  token?: string;
}

/** `network` is an address, perhaps with "/BITS". */
function isInNetwork(host: string, network: string): boolean {
  const { isIP, BlockList } = builtin("node:net");
  const version = isIP(host);
  const allBits = version === 6 ? 128 : 32;
  const [address, bits = `${allBits}`] = network.split("/");
  if (version === 0 || isIP(address) !== version) return false;
  if (!/^\d+$/.test(bits) || Number(bits) > allBits) return false;
  const list = new BlockList();
  list.addSubnet(address, Number(bits), `ipv${version}`);
  return list.check(host, `ipv${version}`);
}

function isInDomain(name: string, entry: string): boolean {
  const domain = entry.replace(/^[*.]+|\.(?=:|$)/g, "").toLowerCase();
  return domain !== "" && (name === domain || name.endsWith(`.${domain}`));
}

function isExcepted(url: URL, list: string): boolean {
  const hostname = url.hostname.replace(/\.$/, "");
  const host = hostname.replace(/^\[|\]$/g, "");
  const fits = (entry: string) =>
    entry === "*" ||
    isInNetwork(host, entry) ||
    isInDomain(host, entry) ||
    isInDomain(`${hostname}:${url.port || 443}`, entry);
  return list.split(/[, ]+/).some(fits);
}

/** Undefined: the node is reached directly. No error quotes the address: it may have a password. */
export function proxyFor(node: string, env: Environment): HttpProxy | undefined {
  const url = new URL(node);
  const address = env.https_proxy || env.HTTPS_PROXY;
  if (!address || url.protocol !== "https:") return undefined;
  if (isExcepted(url, `${LOOPBACK},${env.no_proxy || env.NO_PROXY || ""}`)) return undefined;
  const [, user, place] = /^(?:(.*)@)?(.*)$/s.exec(address.replace(/^http:\/\//i, "")) ?? [];
  if (`${user}${place}`.includes("://") || !URL.canParse(`http://${place}`))
    throw new TypeError("HTTPS_PROXY must look like http://[USER:PASSWORD@]HOST:PORT");
  const uri = new URL(`http://${place}`).origin;
  if (user === undefined) return { uri };
  const bytes = String.fromCharCode(...new TextEncoder().encode(user));
  const plain = bytes.replace(/%([0-9a-f]{2})/gi, (_, hex) =>
    String.fromCharCode(Number.parseInt(hex, 16)),
  );
  return { uri, token: `Basic ${btoa(plain)}` };
}
