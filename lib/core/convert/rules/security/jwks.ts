/** Validates a JSON Web Key Set (RFC 7517) like Istio's library. A single key is also accepted. */
import { Buffer } from "node:buffer";
import { X509Certificate } from "node:crypto";
import { isEqualFold, quote } from "../names.ts";
import {
  isJsonObject,
  type JsonValue,
  type OrderedJsonObject,
  readJson,
} from "../syntax/go_json.ts";

export interface Jwks {
  /** Indices of the private and symmetric keys. */
  readonly secret: readonly number[];
}

/** The encoding of a key member. */
type Encoding = "text" | "bytes" | "texts" | "certificates";

const COMMON_MEMBERS: Readonly<Record<string, Encoding>> = {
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

/** Members by key type. Those in `public` are required. A key with `d` is a private key. */
const KEY_TYPES: ReadonlyMap<string, { public: readonly string[]; private: readonly string[] }> =
  new Map([
    ["RSA", { public: ["e", "n"], private: ["dp", "dq", "p", "q", "qi"] }],
    ["EC", { public: ["crv", "x", "y"], private: [] }],
    ["OKP", { public: ["crv", "x"], private: [] }],
    ["oct", { public: ["k"], private: [] }],
  ]);

/** The DER tag that every certificate starts with. */
const SEQUENCE = 0x30;

class JwksError extends Error {}

/** Parses a key set. Returns an error message if it is invalid. */
export function readJwks(text: string): Jwks | string {
  try {
    const value = readJson(text);
    if (value === undefined || !isJsonObject(value)) throw new JwksError("not a JSON object");
    const keys = keysOf(value);
    const secret = keys.flatMap((key, index) => readKey(key, index) ? [index] : []);
    return { secret };
  } catch (error) {
    if (error instanceof JwksError) return error.message;
    throw error;
  }
}

function keysOf(set: OrderedJsonObject): JsonValue[] {
  const lists = set.members.filter(([name]) => name === "keys").map(([, value]) => value);
  if (lists.length === 0) return [set];
  return lists.flatMap((list) => {
    if (list === null) return [];
    if (!Array.isArray(list)) throw new JwksError("`keys` is not a list");
    return list as readonly JsonValue[];
  });
}

/** Validates a key and returns whether it is private or symmetric. Throws {@link JwksError}. */
function readKey(key: JsonValue, index: number): boolean {
  const keyLabel = `of key ${index}`;
  if (!isJsonObject(key)) throw new JwksError(`key ${index} is not an object`);
  const type = typeOf(key, keyLabel);
  const known = KEY_TYPES.get(type);
  if (known === undefined) {
    throw new JwksError(`\`kty\` ${keyLabel} is ${quote(type)}, not RSA, EC, OKP or oct`);
  }
  const hasPrivate = type !== "oct" && key.members.some(([name]) => isEqualFold(name, "d"));
  const required = hasPrivate ? [...known.public, "d"] : known.public;
  const bytes = new Set(hasPrivate ? [...required, ...known.private] : required);
  for (const [name, value] of key.members) {
    const encoding = Object.hasOwn(COMMON_MEMBERS, name)
      ? COMMON_MEMBERS[name]
      : name === "crv"
      ? "text"
      : "bytes";
    if (encoding === "bytes" && !bytes.has(name)) continue;
    if (name === "crv" && !bytes.has(name)) continue;
    if (!hasEncoding(encoding!, value)) {
      throw new JwksError(`\`${name}\` ${keyLabel} is not ${ENCODING_NAMES[encoding!]}`);
    }
    if (name === "kty" && value !== type) {
      throw new JwksError(`\`kty\` ${keyLabel} has conflicting values`);
    }
  }
  const missing = required.find((name) => !key.members.some(([other]) => other === name));
  if (missing !== undefined) throw new JwksError(`\`${missing}\` ${keyLabel} is missing`);
  return hasPrivate || type === "oct";
}

const ENCODING_NAMES: Readonly<Record<Encoding, string>> = {
  text: "a string",
  bytes: "base64",
  texts: "a list of strings",
  certificates: "a list of base64 certificates",
};

/** Returns the key type that Istio's library uses to pick a parser. `kty` is case-insensitive. */
function typeOf(key: OrderedJsonObject, keyLabel: string): string {
  let type = "";
  for (const [name, value] of key.members) {
    if (!isEqualFold(name.replaceAll("\u212a", "k"), "kty") || value === null) continue;
    if (typeof value !== "string") throw new JwksError(`\`kty\` ${keyLabel} is not a string`);
    type = value;
  }
  return type;
}

function hasEncoding(encoding: Encoding, value: JsonValue): boolean {
  switch (encoding) {
    case "text":
      return isStringOrNull(value);
    case "bytes":
      return isStringOrNull(value) && isBase64(value ?? "");
    case "texts":
      return value === null || (Array.isArray(value) && value.every(isStringOrNull));
    case "certificates":
      return value === null || (Array.isArray(value) && value.every(isCertificate));
  }
}

/** Whether the value is a string or null, which counts as an empty string. */
function isStringOrNull(value: JsonValue): value is string | null {
  return value === null || typeof value === "string";
}

/** Whether this is standard or URL-safe base64, not mixed. Padding and newlines are optional. */
function isBase64(text: string): boolean {
  const padded = text.endsWith("=");
  const plain = text.replace(/[\r\n]/g, "");
  const digits = (/[+/]/.test(text) ? /^[A-Za-z0-9+/]*$/ : /^[A-Za-z0-9_-]*$/).test(
    padded ? plain.replace(/={1,2}$/, "") : plain,
  );
  return digits && (padded ? plain.length % 4 === 0 : plain.length % 4 !== 1);
}

/**
 * Whether this is exactly one base64-encoded DER certificate. Go's parser is stricter than Node's,
 * so a corrupt certificate may pass here, but none that Go accepts is rejected.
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

/** Returns the length of the first DER value, including its tag and length bytes (X.690, 8.1.3). */
function encodedLength(der: Buffer): number | undefined {
  const first = der[1];
  if (first === undefined || first < 0x80) return first && first + 2;
  const digits = first - 0x80;
  if (digits < 1 || digits > 4 || der.length < 2 + digits) return undefined;
  return 2 + digits + der.readUIntBE(2, digits);
}
