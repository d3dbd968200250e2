/**
 * Verifies a peer's certificate chain. Every TLS client and server decides here, for full and
 * resumed handshakes alike. The runtime's `authorized` flag never suffices: it is set for every
 * resumed session, and in Deno 2.9.6 also for some unsigned chains.
 */
import type { Buffer } from "node:buffer";
import { LRUCache } from "lru-cache";
import { pemBlocks } from "../pem.ts";
import { type Certificate, displayName, parseCertificate, type TlsRole } from "./certificate.ts";
import {
  isDateFault,
  issuerFault,
  leafFault,
  looksSelfSigned,
  matchesKeyId,
  type Usage,
} from "./path_rules.ts";
import { signatureFault } from "./signature.ts";

/** Why a chain is refused. */
export interface ChainFault {
  /** `untrusted`: no path reaches the trust store. `invalid`: a certificate breaks a rule. */
  readonly kind: "untrusted" | "invalid";
  /** Continues "signed by an unknown CA" if untrusted, otherwise "the peer's certificate". */
  readonly detail: string;
  /** Set if a certificate has expired or is not valid yet. */
  readonly isOutOfDate?: true;
}

/** The criteria for a chain. */
export interface ChainPolicy extends Omit<Usage, "trusted"> {
  /** Trusted certificates, PEM. */
  readonly ca: string;
  /** The runtime verified the chain up to a built-in root, so the root need not be in `ca`. */
  readonly hasRuntimeRoot?: boolean;
  /** Ends the search before its next signature, which then rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined;
}

/** Limit on the certificates in a path, including leaf and root. */
const MAX_PATH = 10;

/** Limit on the issuers tried for one chain; cross-signatures make the search exponential. */
const MAX_ATTEMPTS = 64;

/**
 * Returns why the chain does not verify, or undefined if it does. `chain` is DER: the leaf, then
 * other certificates in any order. The caller checks the leaf's names. Other events run while a
 * signature is checked, and a chain has one such check at a time.
 */
export async function verifyChain(
  chain: readonly Buffer[],
  policy: ChainPolicy,
): Promise<ChainFault | undefined> {
  if (chain[0] === undefined) return invalid("is missing");
  const leaf = parseCertificate(chain[0]);
  if (typeof leaf === "string") return invalid(`is malformed: ${leaf}`);
  return await new PathSearch(chain.slice(1), policy).verify(leaf);
}

/** Depth-first search for a valid path, trusted issuers first. */
class PathSearch {
  readonly #presented: readonly Buffer[];
  readonly #store: readonly Buffer[];
  readonly #policy: ChainPolicy;
  readonly #parsed = new Map<Buffer, Certificate | string>();
  #attempts = 0;

  constructor(presented: readonly Buffer[], policy: ChainPolicy) {
    this.#presented = presented;
    this.#store = trustStore(policy.ca);
    this.#policy = policy;
  }

  async verify(leaf: Certificate): Promise<ChainFault | undefined> {
    const fault = leafFault(leaf, this.#usage(leaf));
    return fault === undefined ? await this.#extend([leaf]) : invalid(fault);
  }

  #usage({ der }: Certificate): Usage {
    return { ...this.#policy, trusted: this.#store.some((one) => one.equals(der)) };
  }

  async #extend(path: readonly Certificate[]): Promise<ChainFault | undefined> {
    const last = path.at(-1)!;
    const { trusted } = this.#usage(last);
    if (looksSelfSigned(last)) return trusted ? undefined : this.#withoutAnchor(path);
    const fits = (one: Certificate | string): one is Certificate =>
      typeof one !== "string" && matchesKeyId(last, one);
    const found = this.#issuers(this.#store, path);
    // As in OpenSSL, the peer's copy of an issuer cannot replace a trusted one.
    if (!trusted && !found.some(fits)) found.push(...this.#issuers(this.#presented, path));
    const issuers = found.filter(fits);
    // A trusted intermediate ends the path, unless its root is trusted too and may constrain it.
    if (trusted && issuers.length === 0) return undefined;
    let first: ChainFault | undefined;
    for (const issuer of issuers) {
      if (path.length === MAX_PATH || ++this.#attempts > MAX_ATTEMPTS) {
        return invalid("has a chain that is too long or too complex to verify");
      }
      const fault = await this.#tryIssuer(path, issuer);
      if (fault === undefined) return undefined;
      first ??= fault;
    }
    if (first !== undefined) return first;
    const malformed = found.find((one) => typeof one === "string");
    if (malformed === undefined) return this.#withoutAnchor(path);
    return invalidIssuer(last, `is malformed: ${malformed}`);
  }

  async #tryIssuer(
    path: readonly Certificate[],
    issuer: Certificate,
  ): Promise<ChainFault | undefined> {
    const last = path.at(-1)!;
    // Checking from the root down means that an untrusted key or constraint is never used.
    const above = await this.#extend([...path, issuer]);
    if (above !== undefined) return above;
    this.#policy.signal?.throwIfAborted();
    const unsigned = await signatureFault(last, issuer);
    if (unsigned !== undefined) {
      return path.length === 1 ? invalid(unsigned) : invalidIssuer(path.at(-2)!, unsigned);
    }
    const fault = issuerFault(issuer, path, this.#usage(issuer));
    return fault === undefined ? undefined : invalidIssuer(last, fault);
  }

  /** Returns the unused certificates named as the path's next issuer, and any parse errors. */
  #issuers(pool: readonly Buffer[], path: readonly Certificate[]): (Certificate | string)[] {
    const { issuerDer } = path.at(-1)!;
    const parsed = pool.filter((der) =>
      der.includes(issuerDer) && !path.some((one) => one.der.equals(der))
    )
      .map((der) => {
        if (!this.#parsed.has(der)) this.#parsed.set(der, parseCertificate(der));
        return this.#parsed.get(der)!;
      });
    return [...new Set(parsed)].filter((one) =>
      typeof one === "string" || one.subjectDer.equals(issuerDer)
    );
  }

  #withoutAnchor(path: readonly Certificate[]): ChainFault | undefined {
    const hasNamesake = this.#issuers(this.#store, path).some((one) => typeof one !== "string");
    if (this.#policy.hasRuntimeRoot && !hasNamesake) return undefined;
    const name = displayName(path.at(-1)!.fields.issuer);
    return {
      kind: "untrusted",
      detail: `(${name})${hintFor(path, hasNamesake, this.#policy.role)}`,
    };
  }
}

function hintFor(path: readonly Certificate[], hasNamesake: boolean, role: TlsRole): string {
  if (path.length === 1 && looksSelfSigned(path[0]!)) {
    return "; it is self-signed, or has the same subject as its CA";
  }
  if (hasNamesake) return "; the trusted CA of that name has a different key or serial number";
  if (path.length > 1) return "";
  return `; if that is an intermediate CA, the ${role} must also send its certificate`;
}

function invalid(fault: string, prefix = ""): ChainFault {
  return {
    kind: "invalid",
    detail: prefix + fault,
    ...(isDateFault(fault) && { isOutOfDate: true }),
  };
}

function invalidIssuer({ fields }: Certificate, fault: string): ChainFault {
  return invalid(fault, `is invalid: the certificate of its issuer ${displayName(fields.issuer)} `);
}

const bundles = new LRUCache<string, readonly Buffer[]>({
  max: 16,
  memoMethod: (pem) => pemBlocks(pem, /^(?:TRUSTED |X509 )?CERTIFICATE$/).map(({ der }) => der),
});

/** Returns the DER certificates in a PEM bundle. They are parsed only if a chain needs them. */
export function trustStore(pem: string): readonly Buffer[] {
  return bundles.memo(pem);
}
