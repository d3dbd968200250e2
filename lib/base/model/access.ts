/** Authorization rules for ports: which callers are admitted, and what they may do. */
import { matchesIdentityPattern } from "./identity_pattern.ts";
import { matchesPattern } from "../util/pattern.ts";
import { REFUSAL_PHRASES } from "./wire_phrases.ts";

/** The resources that a caller may read, or that a source may write. */
export interface AccessScope {
  /** Namespace patterns. If absent, every namespace is allowed. */
  readonly namespaces?: readonly string[];
  /** Istio kinds. If absent, every kind is allowed. */
  readonly kinds?: readonly string[];
}

/**
 * An entry of `allow`. Each of `identity`, `token` and `jwt` that is set must match. If none is
 * set, the rule matches every caller.
 */
export interface AllowRule extends AccessScope {
  /** Pattern for a URI or DNS name in the client's certificate. */
  readonly identity?: string;
  /** Pattern for a name in `tokens`. */
  readonly token?: string;
  /** Pattern for the subject of a JWT. */
  readonly jwt?: string;
  /** Whether the caller may run actions as well as read. Applies only to the admin listener. */
  readonly act?: boolean;
}

/** The requirements for a valid JWT. */
export interface JwtSettings {
  /** Path of the issuer's public keys (RFC 7517), as written in the configuration. */
  readonly jwks: string;
  readonly issuer: string;
  readonly audience: string;
}

/** The bearer tokens that a port accepts. Contains paths, never the tokens themselves. */
export interface BearerSettings {
  /** Token files, keyed by the holder's name. */
  readonly tokens?: Readonly<Record<string, string>>;
  readonly jwt?: JwtSettings;
}

/** The access rules of a port. They can change while the port is open. */
export interface Access extends BearerSettings {
  /**
   * The first matching rule applies. A string is short for `{ identity }`. An empty list admits
   * every caller that authenticates as the port requires.
   */
  readonly allow: readonly (string | AllowRule)[];
}

/** The identity that a bearer token authenticates. */
export interface Bearer {
  readonly by: "token" | "jwt";
  /** The name in `tokens`, or the JWT's subject. */
  readonly name: string;
}

/** A caller's verified identities. */
export interface VerifiedCaller {
  /** The URIs and DNS names in the verified certificate. Undefined if none was presented. */
  readonly certified: readonly string[] | undefined;
  readonly bearer: Bearer | undefined;
}

/** The decision to admit a caller. */
export interface Grant {
  readonly bearer?: Bearer;
  /** The matching entry of `allow`. If absent, the caller may read everything. */
  readonly rule?: AllowRule;
}

/** A caller's rejection. The message is sent to the caller and logged, and contains no secrets. */
export interface Denial {
  readonly code: "UNAUTHENTICATED" | "PERMISSION_DENIED";
  readonly message: string;
}

export function acceptsBearerTokens({ tokens = {}, jwt }: BearerSettings): boolean {
  return jwt !== undefined || Object.keys(tokens).length > 0;
}

/** Whether the permissions are restricted to certain namespaces or kinds. */
export function isLimited(rights: AccessScope | undefined): rights is AccessScope {
  return rights?.namespaces !== undefined || rights?.kinds !== undefined;
}

/** Returns a key that is equal for equal permissions, regardless of list order. */
export function scopeKey({ namespaces, kinds }: AccessScope = {}): string {
  return JSON.stringify([namespaces?.toSorted(), kinds?.toSorted()]);
}

/** Returns `token:NAME` or `jwt:SUBJECT`, the name used in logs, status and patterns. */
export function bearerName({ by, name }: Bearer): string {
  return `${by}:${name}`;
}

/** Extracts the token from an `authorization` header (RFC 6750, section 2.1). */
export function bearerToken(header: string | undefined): string | undefined {
  return /^Bearer +(\S+)$/i.exec(header ?? "")?.[1];
}

/** Authorizes a caller. Its certificate and token, if any, must already be verified. */
export function decide(access: Access, caller: VerifiedCaller): Grant | Denial {
  const { certified, bearer } = caller;
  const authenticated = certified !== undefined || bearer !== undefined;
  const grant = bearer === undefined ? {} : { bearer };
  if (access.allow.length === 0 && (authenticated || !acceptsBearerTokens(access))) return grant;
  const rule = access.allow.values().map(expandRule).find((one) => matchesRule(one, caller));
  if (rule !== undefined) return { ...grant, rule };
  if (!authenticated) {
    const message = acceptsBearerTokens(access)
      ? `a token (authorization: Bearer …) or ${REFUSAL_PHRASES.certificateRequired}`
      : REFUSAL_PHRASES.certificateRequired;
    return { code: "UNAUTHENTICATED", message };
  }
  const names = [...certified ?? [], ...bearer === undefined ? [] : [bearerName(bearer)]];
  const callerNames = names.join(", ") || "a certificate without names";
  return { code: "PERMISSION_DENIED", message: `no \`allow\` rule matches ${callerNames}` };
}

/** Returns the checks that the TLS handshake can enforce before any token is seen. */
export function handshakePolicy(
  access: Access,
): { readonly certificate: "require" | "request"; readonly allow: readonly string[] } {
  const patterns = access.allow.flatMap((item) => expandRule(item).identity ?? []);
  const needed = access.allow.length === 0
    ? !acceptsBearerTokens(access)
    : patterns.length === access.allow.length;
  return needed
    ? { certificate: "require", allow: patterns }
    : { certificate: "request", allow: [] };
}

/** Expands an entry of `allow` to its long form. */
export function expandRule(item: string | AllowRule): AllowRule {
  return typeof item === "string" ? { identity: item } : item;
}

function matchesRule(rule: AllowRule, { certified = [], bearer }: VerifiedCaller): boolean {
  const { identity } = rule;
  const matchesBearer = (by: Bearer["by"]) =>
    rule[by] === undefined || (bearer?.by === by && matchesPattern(rule[by], bearer.name));
  return matchesBearer("token") && matchesBearer("jwt") &&
    (identity === undefined || certified.some((name) => matchesIdentityPattern(identity, name)));
}
