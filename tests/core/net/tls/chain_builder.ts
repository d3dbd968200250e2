/**
 * Builds certificate chains with openssl, and checks them with `openssl verify`.
 *
 * @module
 */
import type { Buffer } from "node:buffer";
import type { TlsRole } from "../../../../lib/core/net/tls/x509/certificate.ts";
import { trustStore } from "../../../../lib/core/net/tls/x509/verify_chain.ts";
import { DAY, stamp, TempFolder } from "./certificates.ts";
import { caConfig, openssl } from "./openssl.ts";

/** One certificate to generate. */
export interface Spec {
  /** In openssl's syntax. An empty list makes an X.509 v1 certificate. */
  readonly extensions: readonly string[];
  readonly subject?: string;
  /** A curve such as `P-256` (default), `ed25519`, or `rsa:BITS`. */
  readonly key?: string;
  /** Reuses the key of the certificate with this index. */
  readonly keyOf?: number;
  /** Index of the issuer. Default: the previous certificate; the first signs itself. */
  readonly issuer?: number;
  /** More options for `openssl ca`. */
  readonly signing?: readonly string[];
}

/** A chain and its expected result. */
export interface ChainCase {
  /** Root first, leaf last. */
  readonly specs: readonly Spec[];
  /** Indexes of the trusted certificates. Default: the first. */
  readonly trust?: readonly number[];
  /** Indexes sent after the leaf. Default: all between leaf and first. */
  readonly send?: readonly number[];
  /** The reason for refusal. Absent: the chain is valid. */
  readonly refusal?: RegExp;
  /** The role in which the chain is valid despite `refusal`. */
  readonly validFor?: TlsRole;
  /** Pinnace rejects the chain on purpose, though OpenSSL may accept it. */
  readonly stricter?: boolean;
}

/**
 * Generates `ca.crt`, `tls.key`, and `tls.crt` with the leaf and the certificates sent along.
 * Chains share the key at each index, and the certificates of a common prefix of `specs`.
 */
export async function buildChain({ specs, trust = [0], send }: ChainCase): Promise<TempFolder> {
  const folder = await TempFolder.create();
  await folder.write("index.txt", "");
  await folder.write("ca.cnf", caConfig(folder.path).replace("supplied", "optional"));
  await folder.write("req.cnf", "[req]\ndistinguished_name=dn\n[dn]\n");
  for (const [index, spec] of specs.entries()) {
    const files = ["key", "crt"].map((type) => folder.at(`${index}.${type}`));
    await shared(specs.slice(0, index + 1), files, () => generate(folder, index, spec));
  }
  const read = (name: string) => Deno.readTextFileSync(folder.at(name));
  const bundle = (indexes: readonly number[]) => indexes.map((one) => read(`${one}.crt`)).join("");
  const last = specs.length - 1;
  const sent = send ?? [...specs.keys()].slice(1, -1).reverse();
  await folder.write("sent.crt", bundle(sent));
  return await folder.writeTls({
    ca: bundle(trust),
    cert: bundle([last, ...sent]),
    key: read(`${last}.key`),
  });
}

/** A key that would take seconds to generate. It protects nothing. */
const LARGE_RSA = { name: "rsa:4160", url: new URL("./testdata/rsa_4160.key", import.meta.url) };

const generated = new Map<string, readonly string[]>();
let serial = 0x1000;

/** Calls `create` once per cache key. Later calls write copies of the files that it created. */
async function shared(
  cacheKey: unknown,
  paths: readonly string[],
  create: () => Promise<void>,
): Promise<void> {
  const id = JSON.stringify(cacheKey);
  const texts = generated.get(id);
  if (texts !== undefined) {
    return paths.forEach((path, i) => Deno.writeTextFileSync(path, texts[i]!));
  }
  await create();
  generated.set(id, paths.map((path) => Deno.readTextFileSync(path)));
}

async function generateKey(key: string, path: string): Promise<void> {
  if (key === LARGE_RSA.name) return await Deno.copyFile(LARGE_RSA.url, path);
  const [algorithm, bits] = key.split(":") as [string, string?];
  const options = key.startsWith("P-")
    ? ["ec", "-pkeyopt", `ec_paramgen_curve:${key}`]
    : [algorithm, ...(bits === undefined ? [] : ["-pkeyopt", `rsa_keygen_bits:${bits}`])];
  await openssl("genpkey", "-algorithm", ...options, "-out", path);
}

async function generate(folder: TempFolder, index: number, spec: Spec): Promise<void> {
  const { extensions, subject = `/CN=cert${index}`, key = "P-256", keyOf, signing = [] } = spec;
  const { issuer = Math.max(0, index - 1) } = spec;
  const file = (type: string, of = index) => folder.at(`${of}.${type}`);
  if (keyOf !== undefined) await Deno.copyFile(file("key", keyOf), file("key"));
  else await shared([key, index], [file("key")], () => generateKey(key, file("key")));
  await shared([subject, Deno.readTextFileSync(file("key"))], [file("csr")], () =>
    openssl(
      ...["req", "-new", "-config", folder.at("req.cnf"), "-utf8", "-subj", subject],
      ...["-key", file("key"), "-out", file("csr")],
    ));
  await folder.write("serial", (serial++).toString(16));
  await Deno.writeTextFile(file("ext"), extensions.join("\n"));
  await openssl(
    ...["ca", "-batch", "-notext", "-preserveDN", "-config", folder.at("ca.cnf")],
    ...(issuer === index ? ["-selfsign"] : ["-cert", file("crt", issuer)]),
    ...["-keyfile", file("key", issuer), "-in", file("csr"), "-out", file("crt")],
    ...(extensions.length > 0 ? ["-extfile", file("ext")] : []),
    ...["-startdate", stamp(-DAY), "-enddate", stamp(30 * DAY), ...signing],
  );
}

/** Returns the generated files' contents. */
export function materialOf(
  folder: TempFolder,
): { ca: string; cert: string; key: string; chain: readonly Buffer[] } {
  const read = (name: string) => Deno.readTextFileSync(folder.at(name));
  const cert = read("tls.crt");
  return { ca: read("ca.crt"), cert, key: read("tls.key"), chain: trustStore(cert) };
}

/** Whether `openssl verify` accepts the folder's chain. `partial`: no root is trusted. */
export async function opensslAccepts(
  folder: TempFolder,
  role: TlsRole,
  partial = false,
): Promise<boolean> {
  const args = [
    ...["verify", "-purpose", `ssl${role}`, ...(partial ? ["-partial_chain"] : [])],
    ...["-trusted", "ca.crt", "-untrusted", "tls.crt", "tls.crt"],
  ];
  return (await new Deno.Command("openssl", { args, cwd: folder.path }).output()).success;
}
