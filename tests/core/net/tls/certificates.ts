/**
 * Generates test certificates in this process.
 *
 * @module
 */
import "reflect-metadata"; // @peculiar/x509 needs this polyfill to be loaded first.
import { join } from "node:path";
import * as x509 from "@peculiar/x509";

/** A certificate and its key, in PEM format. */
export interface Pair {
  readonly cert: string;
  readonly key: string;
}

export interface CertificateOptions {
  /** SANs, as in `DNS:a.example, URI:spiffe://a/b, IP:127.0.0.1`. A list may contain commas. */
  readonly names?: string | readonly string[];
  /** Start of validity in openssl's format: `20200101000000Z`. Default: an hour ago. */
  readonly from?: string;
  /** End of validity. Default: in 30 days. */
  readonly to?: string;
  /** RSA key size in bits. Default: an EC P-256 key. */
  readonly rsa?: number;
  /** The only extended key usage. Default: any. */
  readonly purpose?: "serverAuth" | "clientAuth";
}

/** A temporary folder that is removed on disposal. */
export class TempFolder implements AsyncDisposable {
  readonly path: string;

  private constructor(path: string) {
    this.path = path;
  }

  static async create(): Promise<TempFolder> {
    return new TempFolder(await Deno.makeTempDir({ prefix: "pinnace-tls-" }));
  }

  /** Returns the absolute path of a file in the folder. */
  at(name: string): string {
    return join(this.path, name);
  }

  /** Writes a file atomically by renaming it into place, as Kubernetes does. */
  async write(name: string, text: string): Promise<string> {
    const draft = this.at(`.${crypto.randomUUID()}.new`);
    await Deno.writeTextFile(draft, text);
    await Deno.rename(draft, this.at(name));
    return this.at(name);
  }

  /** Writes the given parts to `tls.crt`, `tls.key` and `ca.crt`. */
  async writeTls({ cert, key, ca }: Partial<Pair> & { readonly ca?: string }): Promise<this> {
    if (cert !== undefined) await this.write("tls.crt", cert);
    if (key !== undefined) await this.write("tls.key", key);
    if (ca !== undefined) await this.write("ca.crt", ca);
    return this;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Deno.remove(this.path, { recursive: true });
  }
}

/** The subject of a certificate, with its keys. */
interface Subject {
  readonly name: string;
  readonly keys: CryptoKeyPair;
}

/** A certificate authority. */
export class Authority {
  readonly #subject: Subject;

  private constructor(subject: Subject, readonly cert: string) {
    this.#subject = subject;
  }

  static async create(name: string): Promise<Authority> {
    const subject = await newSubject(name);
    return new Authority(subject, await sign(subject, subject, {}, [IS_CA]));
  }

  /** Creates an intermediate CA. The dates are as in {@link CertificateOptions}. */
  async subordinate(name: string, from?: string, to?: string): Promise<Authority> {
    const subject = await newSubject(name);
    return new Authority(subject, await sign(subject, this.#subject, { from, to }, [IS_CA]));
  }

  async issue(options: CertificateOptions = {}): Promise<Pair> {
    const { names, rsa, purpose } = options;
    const extensions: x509.Extension[] = [new x509.BasicConstraintsExtension(false)];
    if (names !== undefined) extensions.push(alternativeNames(names));
    if (purpose !== undefined) {
      extensions.push(new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage[purpose]]));
    }
    const subject = await newSubject("test", rsa);
    const cert = await sign(subject, this.#subject, options, extensions);
    const key = await crypto.subtle.exportKey("pkcs8", subject.keys.privateKey);
    return { cert, key: `${x509.PemConverter.encode(key, "PRIVATE KEY")}\n` };
  }
}

const IS_CA = new x509.BasicConstraintsExtension(true, undefined, true);

const EC = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
const RSA = { name: "RSASSA-PKCS1-v1_5", publicExponent: Uint8Array.of(1, 0, 1), hash: "SHA-256" };

const NAME_TYPES = { DNS: "dns", URI: "url", IP: "ip", email: "email" } as const;

async function newSubject(name: string, rsa?: number): Promise<Subject> {
  const algorithm = rsa === undefined ? EC : { ...RSA, modulusLength: rsa };
  return { name, keys: await crypto.subtle.generateKey(algorithm, true, ["sign", "verify"]) };
}

function alternativeNames(names: string | readonly string[]): x509.Extension {
  const list = typeof names === "string" ? names.split(/, */) : names;
  return new x509.SubjectAlternativeNameExtension(list.map((name) => {
    const [, type, value] = /^(DNS|URI|IP|email):(.*)$/.exec(name) ?? [];
    if (value === undefined) throw new Error(`${name} has no known type, such as DNS:`);
    return { type: NAME_TYPES[type as keyof typeof NAME_TYPES], value };
  }));
}

async function sign(
  subject: Subject,
  issuer: Subject,
  dates: { readonly from?: string | undefined; readonly to?: string | undefined },
  extensions: readonly x509.Extension[],
): Promise<string> {
  const certificate = await x509.X509CertificateGenerator.create({
    subject: [{ CN: [subject.name] }],
    issuer: [{ CN: [issuer.name] }],
    notBefore: dateOf(dates.from ?? stamp(-3_600_000)),
    notAfter: dateOf(dates.to ?? stamp(30 * DAY)),
    publicKey: subject.keys.publicKey,
    signingKey: issuer.keys.privateKey,
    signingAlgorithm: EC,
    extensions: [
      ...extensions,
      await x509.SubjectKeyIdentifierExtension.create(subject.keys.publicKey),
      await x509.AuthorityKeyIdentifierExtension.create(issuer.keys.publicKey),
    ],
  });
  return `${certificate.toString("pem")}\n`;
}

/** Parses the result of {@link stamp}. */
function dateOf(text: string): Date {
  return new Date(text.replace(/^(....)(..)(..)(..)(..)(..)Z$/, "$1-$2-$3T$4:$5:$6Z"));
}

/** A past date in openssl's format. */
export const LONG_AGO = "20200101000000Z";

/** Returns the time `fromNow` milliseconds from now, in openssl's format. */
export function stamp(fromNow: number): string {
  return new Date(Date.now() + fromNow).toISOString().replace(/[-:T]|\.\d+/g, "");
}

/** One day in milliseconds. */
export const DAY = 24 * 3_600_000;
