// SPDX-License-Identifier: Apache-2.0
// The parts of node.js that the library uses. They are looked up when it runs, so that a bundle for
// browsers neither includes nor needs them.

export type Environment = Record<string, string | undefined>;

interface KeyObject {
  export(options: { format: "der"; type: "spki" }): Uint8Array;
}

export type Address = { address: string; family: number };

interface Server {
  on(event: "error", listener: (error: Error) => void): void;
  listen(port: number, host: string, done: () => void): void;
  address(): { port: number };
  close(done: () => void): void;
}

type Exit = (error: (Error & { code?: unknown }) | null, stdout: string, stderr: string) => void;

interface Modules {
  "node:child_process": { execFile(file: string, words: string[], done: Exit): void };
  "node:dns": {
    lookup(name: string, options: object, done: (error: unknown, all?: Address[]) => void): void;
  };
  "node:crypto": {
    createPublicKey(options: { format: "jwk"; key: Record<string, string> }): KeyObject;
    generateKeyPairSync(type: "x25519"): { publicKey: KeyObject; privateKey: KeyObject };
    diffieHellman(keys: { publicKey: KeyObject; privateKey: KeyObject }): Uint8Array;
    createCipheriv(
      name: "chacha20-poly1305",
      key: Uint8Array,
      nonce: Uint8Array,
    ): { update(bytes: Uint8Array): Uint8Array; final(): Uint8Array; getAuthTag(): Uint8Array };
  };
  "node:fs": {
    readFileSync(path: string, encoding: "utf8"): string;
    readFileSync(path: string): Uint8Array;
    existsSync(path: string): boolean;
    statSync(path: string): { ino: number; size: number; ctimeMs: number; mode: number };
    openSync(path: string, flags: string, mode: number): number;
    readSync(file: number, bytes: Uint8Array, offset: number, size: number, at: number): number;
    writeSync(file: number, bytes: Uint8Array, offset: number, size: number, at: number): number;
    closeSync(file: number): void;
    unlinkSync(path: string): void;
    mkdtempSync(prefix: string): string;
    rmSync(path: string, options: { recursive: true }): void;
  };
  "node:os": { tmpdir(): string };
  "node:util": {
    debuglog(section: string): { (format: string, text: string): void; enabled: boolean };
  };
  "node:net": {
    createServer(): Server;
    isIP(address: string): number;
    BlockList: new () => {
      addSubnet(address: string, bits: number, family: string): void;
      check(address: string, family: string): boolean;
    };
  };
}

interface Process {
  env: Environment;
  platform: string;
  getBuiltinModule?<Name extends keyof Modules>(name: Name): Modules[Name];
}

const { process } = globalThis as { process?: Process };

export const isNode = process?.getBuiltinModule !== undefined;
export const isWindows = process?.platform === "win32";
export const environment = (): Environment => (isNode && process?.env) || {};

export function builtin<Name extends keyof Modules>(name: Name): Modules[Name] {
  if (!process?.getBuiltinModule) throw new TypeError(`${name} needs node.js`);
  return process.getBuiltinModule(name);
}

/** The name is a parameter, so bundlers leave the package out. */
export function importPackage<T>(name: string): Promise<T> {
  return import(/* webpackIgnore: true */ /* @vite-ignore */ name);
}
