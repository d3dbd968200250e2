/**
 * Sets of keys for JWTs (RFC 7517), as Istio's library takes them: a set, or a single key.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { X509Certificate } from "node:crypto";
import { isEqualFold, quote } from "../names.ts";
import { isMembers, type JsonMembers, type JsonValue, readJson } from "../syntax/json_text.ts";

/** A set as it was read. */
export interface Jwks {
  /** Places of the keys that hold what only their owner may know. */
  readonly secret: readonly number[];
}

/** How a key's member is written. */
type Form = "text" | "bytes" | "texts" | "certificates";

const COMMON: Readonly<Record<string, Form>> = {
  kty: "text",
  alg: "text",
  kid: "text",
  use: "text",
  key_ops: "texts",
  x5c: "certificates",
  x5t: "text",
  "x5t#S256": "text",
  x5u: "text",
};

/** Members of the types of keys. What is in `public` must be there; a key with `d` is a private one. */
const TYPES: ReadonlyMap<string, { public: readonly string[]; private: readonly string[] }> =
  new Map([
    ["RSA", { public: ["e", "n"], private: ["dp", "dq", "p", "q", "qi"] }],
    ["EC", { public: ["crv", "x", "y"], private: [] }],
    ["OKP", { public: ["crv", "x"], private: [] }],
    ["oct", { public: ["k"], private: [] }],
  ]);

/** With this byte every certificate begins. */
const SEQUENCE = 0x30;

/** Why a set cannot be read. */
class Fault extends Error {}

/** Reads a set; a text says why it cannot be read. */
export function readJwks(text: string): Jwks | string {
  try {
    const value = readJson(text);
    if (value === undefined || !isMembers(value)) throw new Fault("it is no JSON object");
    const keys = keysOf(value);
    const secret = keys.flatMap((key, index) => readKey(key, index) ? [index] : []);
    return { secret };
  } catch (error) {
    if (error instanceof Fault) return error.message;
    throw error;
  }
}

function keysOf(set: JsonMembers): JsonValue[] {
  const lists = set.members.filter(([name]) => name === "keys").map(([, value]) => value);
  if (lists.length === 0) return [set];
  return lists.flatMap((list) => {
    if (list === null) return [];
    if (!Array.isArray(list)) throw new Fault("`keys` is no list");
    return list as readonly JsonValue[];
  });
}

/** Whether the key is a secret one; throws a {@link Fault} where it cannot be read. */
function readKey(key: JsonValue, index: number): boolean {
  const of = `of key ${index}`;
  if (!isMembers(key)) throw new Fault(`key ${index} is no object`);
  const type = typeOf(key, of);
  const known = TYPES.get(type);
  if (known === undefined) {
    throw new Fault(`\`kty\` ${of} is ${quote(type)}, not RSA, EC, OKP or oct`);
  }
  const hasPrivate = type !== "oct" && key.members.some(([name]) => isEqualFold(name, "d"));
  const required = hasPrivate ? [...known.public, "d"] : known.public;
  const bytes = new Set(hasPrivate ? [...required, ...known.private] : required);
  for (const [name, value] of key.members) {
    const form = Object.hasOwn(COMMON, name) ? COMMON[name] : name === "crv" ? "text" : "bytes";
    if (form === "bytes" && !bytes.has(name)) continue;
    if (name === "crv" && !bytes.has(name)) continue;
    if (!hasForm(form!, value)) throw new Fault(`\`${name}\` ${of} is not ${FORMS[form!]}`);
    if (name === "kty" && value !== type) throw new Fault(`\`kty\` ${of} is there twice`);
  }
  const missing = required.find((name) => !key.members.some(([other]) => other === name));
  if (missing !== undefined) throw new Fault(`\`${missing}\` ${of} is missing`);
  return hasPrivate || type === "oct";
}

const FORMS: Readonly<Record<Form, string>> = {
  text: "a text",
  bytes: "base64",
  texts: "a list of texts",
  certificates: "a list of certificates in base64",
};

/** The type by which the library chooses how to read a key: it takes `kty` in any capitals here. */
function typeOf(key: JsonMembers, of: string): string {
  let type = "";
  for (const [name, value] of key.members) {
    if (!isEqualFold(name.replaceAll("\u212a", "k"), "kty") || value === null) continue;
    if (typeof value !== "string") throw new Fault(`\`kty\` ${of} is no text`);
    type = value;
  }
  return type;
}

function hasForm(form: Form, value: JsonValue): boolean {
  switch (form) {
    case "text":
      return isText(value);
    case "bytes":
      return isText(value) && isBase64(value ?? "");
    case "texts":
      return value === null || (Array.isArray(value) && value.every(isText));
    case "certificates":
      return value === null || (Array.isArray(value) && value.every(isCertificate));
  }
}

/** Null stands for an empty text. */
function isText(value: JsonValue): value is string | null {
  return value === null || typeof value === "string";
}

/** Base64 with or without padding, in either alphabet, but not in both; ends of lines mean nothing. */
function isBase64(text: string): boolean {
  const padded = text.endsWith("=");
  const plain = text.replace(/[\r\n]/g, "");
  const digits = (/[+/]/.test(text) ? /^[A-Za-z0-9+/]*$/ : /^[A-Za-z0-9_-]*$/).test(
    padded ? plain.replace(/={1,2}$/, "") : plain,
  );
  return digits && (padded ? plain.length % 4 === 0 : plain.length % 4 !== 1);
}

/**
 * Whether this is a certificate: DER alone, and all of it. Go looks closer than Node does at one that
 * is damaged within, so such a one may pass here; none is refused that Go takes.
 */
function isCertificate(value: JsonValue): boolean {
  if (typeof value !== "string" || !isBase64(value)) return false;
  const der = Buffer.from(value, "base64");
  if (der[0] !== SEQUENCE || der.length !== encodedLength(der)) return false;
  try {
    new X509Certificate(der);
    return true;
  } catch {
    return false;
  }
}

/** Length of the value that DER begins with, tag and length included (X.690, 8.1.3). */
function encodedLength(der: Buffer): number | undefined {
  const first = der[1];
  if (first === undefined || first < 0x80) return first && first + 2;
  const digits = first - 0x80;
  if (digits < 1 || digits > 4 || der.length < 2 + digits) return undefined;
  return 2 + digits + der.readUIntBE(2, digits);
}
