/**
 * Who may come in at a port, and what they may do there.
 *
 * @module
 */
import { fitsIdentity } from "./identity_pattern.ts";
import { matchesPattern } from "../base/pattern.ts";

/** Which resources someone may read, or as a source write. */
export interface Rights {
  /** Patterns of namespaces; absent: all. */
  readonly namespaces?: readonly string[];
  /** Names of Istio's kinds; absent: all. */
  readonly kinds?: readonly string[];
}

/** An item of `allow`. All of `identity`, `token` and `jwt` that is given must match; none given: anyone does. */
export interface AllowRule extends Rights {
  /** Pattern of a URI or DNS name in the client's certificate. */
  readonly identity?: string;
  /** Pattern of a name in `tokens`. */
  readonly token?: string;
  /** Pattern of the subject of a JWT. */
  readonly jwt?: string;
  /** On the admin listener: whether actions are allowed besides reading. */
  readonly act?: boolean;
}

/** Which JWTs count. */
export interface JwtSettings {
  /** File with the issuer's public keys (RFC 7517), as written. */
  readonly jwks: string;
  readonly issuer: string;
  readonly audience: string;
}

/** Which bearer tokens a port knows. Holds paths, never tokens. */
export interface BearerSettings {
  /** Files with tokens, by the name of their holder. */
  readonly tokens?: Readonly<Record<string, string>>;
  readonly jwt?: JwtSettings;
}

/** Who may come in at a port. It may change while the port is open. */
export interface Access extends BearerSettings {
  /** The first that matches counts; a text is short for `{ identity }`. Empty: whoever proves what the port asks for. */
  readonly allow: readonly (string | AllowRule)[];
}

/** Whom a bearer token proves. */
export interface Bearer {
  readonly by: "token" | "jwt";
  /** The name in `tokens`, or the subject. */
  readonly name: string;
}

/** What a caller has proved. */
export interface Proofs {
  /** URIs and DNS names of its verified certificate; undefined: it showed none. */
  readonly certified: readonly string[] | undefined;
  readonly bearer: Bearer | undefined;
}

/** A caller may come in. */
export interface Grant {
  readonly bearer?: Bearer;
  /** The item of `allow` that let it in; absent: nothing limits what it reads. */
  readonly rule?: AllowRule;
}

/** A caller may not come in. The message is for the caller and the log, and holds no secret. */
export interface Denial {
  readonly code: "UNAUTHENTICATED" | "PERMISSION_DENIED";
  readonly message: string;
}

/** Whether a port looks at bearer tokens. */
export function takesBearers({ tokens = {}, jwt }: BearerSettings): boolean {
  return jwt !== undefined || Object.keys(tokens).length > 0;
}

/** Whether there are resources that these rights leave out. */
export function isLimited(rights: Rights | undefined): rights is Rights {
  return rights?.namespaces !== undefined || rights?.kinds !== undefined;
}

/** Equal for rights that cover the same resources, in whatever order they are written. */
export function rightsKey({ namespaces, kinds }: Rights = {}): string {
  return JSON.stringify([namespaces?.toSorted(), kinds?.toSorted()]);
}

/** `token:NAME` or `jwt:SUBJECT`: how a bearer is called in logs, status and patterns. */
export function bearerName({ by, name }: Bearer): string {
  return `${by}:${name}`;
}

/** The token in an `authorization` header (RFC 6750, section 2.1). */
export function bearerToken(header: string | undefined): string | undefined {
  return /^Bearer +(\S+)$/i.exec(header ?? "")?.[1];
}

/** Decides on a caller whose certificate and token, if any, are verified. */
export function decide(access: Access, proofs: Proofs): Grant | Denial {
  const { certified, bearer } = proofs;
  const proven = certified !== undefined || bearer !== undefined;
  const who = bearer === undefined ? {} : { bearer };
  if (access.allow.length === 0 && (proven || !takesBearers(access))) return who;
  const rule = access.allow.values().map(longRule).find((one) => fits(one, proofs));
  if (rule !== undefined) return { ...who, rule };
  if (!proven) {
    const message = takesBearers(access)
      ? "a token (authorization: Bearer …) or a client certificate is needed here, and neither came"
      : "a client certificate is needed here";
    return { code: "UNAUTHENTICATED", message };
  }
  const names = [...certified ?? [], ...bearer === undefined ? [] : [bearerName(bearer)]];
  const called = names.join(", ") || "a certificate without names";
  return { code: "PERMISSION_DENIED", message: `no item of \`allow\` is for ${called}` };
}

/** What can be decided in the TLS handshake, before any token is seen. */
export function handshakePolicy(
  access: Access,
): { readonly certificate: "require" | "request"; readonly allow: readonly string[] } {
  const patterns = access.allow.flatMap((item) => longRule(item).identity ?? []);
  const needed = access.allow.length === 0
    ? !takesBearers(access)
    : patterns.length === access.allow.length;
  return needed
    ? { certificate: "require", allow: patterns }
    : { certificate: "request", allow: [] };
}

/** An item of `allow` in its long form. */
export function longRule(item: string | AllowRule): AllowRule {
  return typeof item === "string" ? { identity: item } : item;
}

function fits(rule: AllowRule, { certified = [], bearer }: Proofs): boolean {
  const { identity } = rule;
  const bears = (by: Bearer["by"]) =>
    rule[by] === undefined || (bearer?.by === by && matchesPattern(rule[by], bearer.name));
  return bears("token") && bears("jwt") &&
    (identity === undefined || certified.some((name) => fitsIdentity(identity, name)));
}
