// SPDX-License-Identifier: Apache-2.0
// What all verdicts rest on: a trust file that is made here, or one that the user has brought.
import { sha256 } from "@noble/hashes/sha2.js";
import {
  button,
  type Content,
  count,
  type Facts,
  facts,
  make,
  quote,
  saveFile,
  time,
  warningLines,
} from "../page/view.js";
import { toBytes, toHex, toPlain } from "../src/bytes.js";
import { readNetwork } from "../src/context.js";
import { demand, within } from "../src/errors.js";
import { readTrust, type Trust } from "../src/trust.js";
import {
  CERTIFICATES_FORMAT,
  type CertificatesOptions,
  idOfGenesis,
  trustFromCertificates,
} from "../src/trust_offline.js";
import type { Given } from "./files.js";
import { fingerprintOf } from "./fingerprint.js";

type Role = "genesis" | "certificates" | "trust" | "network";
export type Sources = Partial<Record<Role, Given>>;

/** Without `trust`, `view` says what is missing. */
export interface Basis {
  trust?: Trust;
  view: Content[];
}

const ROLES = new Map<unknown, Role>([
  [CERTIFICATES_FORMAT, "certificates"],
  ["creto-trust-1", "trust"],
  ["creto-network-1", "network"],
]);
const EXPORT = "'creto trust new --certificates FILE'";
const WRONG = "it is not a genesis, a file of certificates or a trust file";
const UNCHECKED =
  "This page cannot check a finished trust file: anybody can write one with this genesis id. Never take it from whoever gave you the receipts.";

const placeOf = ({ name }: Given) => JSON.stringify(name);

function parseFile({ bytes, fault }: Given) {
  demand(!fault, `${fault}`);
  const text = toPlain(bytes).trim();
  demand(!text.startsWith("c2sp.org/"), "it is a receipt, and belongs in step 2");
  try {
    return JSON.parse(text) ?? {};
  } catch {
    // The parser would quote the file, which may be a secret key.
    throw new Error(text.startsWith("{") ? "it is cut off or damaged; ask for it again" : WRONG);
  }
}

function roleOf(file: Given): Role {
  const json = parseFile(file);
  const role = ROLES.get(json.format);
  if (role) return role;
  demand(
    !/^creto-(certificates|trust|network)-/.test(json.format),
    "it needs a newer version of this page",
  );
  demand(
    !(json[0] ?? json).votes,
    `it lacks the keys that sign receipts; ask for the file of ${EXPORT}`,
  );
  demand(json.chain && json.parameters && Array.isArray(json.validators), WRONG);
  demand(
    /^\{"\w+":\S[^\r\n]*\}\n$/.test(new TextDecoder("latin1").decode(file.bytes)),
    "this genesis was saved again by an editor or by mail, which has changed its id; ask for the original in a ZIP file",
  );
  return "genesis";
}

/** A genesis and certificates may come one after the other. A trust file replaces only both. */
export function addSources({ genesis, certificates }: Sources, files: Given[]): Sources {
  const added: Sources = {};
  for (const file of files) added[within(placeOf(file), () => roleOf(file))] = file;
  const isFinished = added.trust || added.network;
  demand(
    files.length === (isFinished ? 1 : Object.keys(added).length),
    "choose one genesis with one file of certificates, or else one trust file",
  );
  demand(
    !isFinished || !genesis === !certificates,
    `this is a finished trust file, which anybody can write; ask for the genesis and the file of ${EXPORT}`,
  );
  return isFinished ? added : { genesis, certificates, ...added };
}

/** In groups of eight digits, which are copied without blanks. */
const showDigest = (hex: string) =>
  make("code.digest", ...(hex.match(/.{8}/g) ?? []).map((group) => make("span", group)));

function describeTrust({ chain, genesis_id, committees }: Trust): Facts {
  const members = Object.entries(committees[committees.length - 1].stakes).map(
    ([signer, stake]) => `${signer.split("/")[0].slice(0, 32)} (${count(stake)})`,
  );
  return {
    Chain: chain,
    "Genesis id": showDigest(genesis_id),
    "Validators (stake)": members.sort().join(", "),
  };
}

const describeFile = (file: Given, trust: Trust): Facts => ({
  "Taken from": quote(file.name),
  ...describeTrust(trust),
  "Up to": Number.isSafeInteger(trust.epoch) ? `epoch ${trust.epoch}` : undefined,
  "SHA-256 of file": showDigest(toHex(sha256(file.bytes))),
});

function takeTrust(file: Given): Basis {
  const trust = within(placeOf(file), () => readTrust(file.bytes));
  return { trust, view: [facts(describeFile(file, trust)), make("p.warning.warn", UNCHECKED)] };
}

function takeNetwork(file: Given): Basis {
  const { trust } = within(placeOf(file), () => readNetwork(file.bytes));
  const view = [
    facts({ ...describeFile(file, trust), Fingerprint: showDigest(fingerprintOf(file.bytes)) }),
    make(
      "p.warning.warn",
      `${UNCHECKED} Compare the fingerprint with one from a member that you trust.`,
    ),
  ];
  return { trust, view };
}

async function makeTrust(
  genesis: Given,
  certificates: Given,
  knownId: string,
  options: CertificatesOptions,
): Promise<Basis> {
  const id = idOfGenesis(genesis.bytes);
  demand(/^([0-9a-f]{64})?$/.test(knownId), "a genesis id has 64 hexadecimal digits");
  demand(!knownId || knownId === id, "this genesis does not have the id that you have entered");
  const made = await trustFromCertificates(genesis.bytes, id, certificates.bytes, options);
  const trust = readTrust(made.trust);
  const began = made.timestamp_ms ? `, which began ${time(made.timestamp_ms)}` : "";
  const view = [
    facts({
      "Made from": make("span", quote(genesis.name), " and ", quote(certificates.name)),
      ...describeTrust(trust),
      "Trusted epochs": options.trusted?.join(", "),
      "Proven up to": `epoch ${trust.epoch}${began}. Later changes and recoveries are unknown.`,
      "SHA-256 of trust file": showDigest(toHex(sha256(toBytes(made.trust)))),
    }),
    knownId
      ? make("p.warning.good", "The genesis has the id that you have entered.")
      : make(
          "p.warning.warn",
          "Compare the genesis id with one from a source that you trust. Anybody can make a chain with these names.",
        ),
    ...warningLines(made.warnings),
    button("Save trust file", () => saveFile("trust.json", [made.trust])),
  ];
  return { trust, view };
}

export async function findBasis(
  sources: Sources,
  knownId: string,
  options: CertificatesOptions,
): Promise<Basis> {
  const { genesis, certificates, trust, network } = sources;
  demand(
    !(trust || network) || !(knownId || options.trusted?.length),
    "a genesis id or a trusted epoch cannot prove a finished trust file; choose the genesis and the certificates, or empty both fields if you have made this file yourself",
  );
  if (trust) return takeTrust(trust);
  if (network) return takeNetwork(network);
  if (genesis && certificates) return makeTrust(genesis, certificates, knownId, options);
  if (!genesis) return { view: certificates ? [make("p", "Now add the genesis.")] : [] };
  const id = facts({ "Genesis id": showDigest(idOfGenesis(genesis.bytes)) });
  return {
    view: [id, make("p", `Now add the certificates. A member exports them with ${EXPORT}.`)],
  };
}
