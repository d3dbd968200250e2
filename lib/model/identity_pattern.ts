/**
 * Patterns of names that certificates prove: those of URIs fit URIs, those of DNS names DNS names, which
 * have no case.
 *
 * @module
 */
import { matchesPattern } from "../base/pattern.ts";

/** An entry of `receive.from`. */
export interface SourceRule {
  readonly source: string;
  readonly site?: string;
  /** If absent, every kind is allowed. */
  readonly kinds?: readonly string[];
  /** If empty, every namespace is allowed. */
  readonly namespaces: readonly string[];
}

/**
 * Whether a name out of a certificate fits a pattern of names. A pattern with `:` or `/` is one of URIs,
 * any other one of DNS names, whatever the case of either; else `*.example.org` would let in
 * `spiffe://…/sa/x.example.org`. Nothing but `*` fits both.
 */
export function fitsIdentity(pattern: string, name: string): boolean {
  if (/^\*+$/.test(pattern)) return true;
  if (isOfUris(pattern) !== isOfUris(name)) return false;
  if (isOfUris(name)) return matchesPattern(pattern, name);
  return matchesPattern(pattern.toLowerCase(), name.toLowerCase());
}

/**
 * Whether the name of a source fits a pattern: as {@link fitsIdentity} says where a certificate named it
 * (`namedBy` is `uri` or `dns`), else to the letter. An issuer of JWTs chooses its subjects freely, so they
 * fit only patterns that are meant for them (`jwt:…`), and `*`.
 */
export function fitsSource(pattern: string, name: string, namedBy: string | undefined): boolean {
  if (namedBy === "jwt" && !/^(?:jwt:|\*+$)/.test(pattern)) return false;
  const certified = namedBy === "uri" || namedBy === "dns";
  return certified ? fitsIdentity(pattern, name) : matchesPattern(pattern, name);
}

/** The first rule of `from` for a source; undefined: none admits it. Without rules every source may fill everything. */
export function sourceRule(
  from: readonly SourceRule[],
  name: string,
  namedBy: string | undefined,
): SourceRule | undefined {
  if (from.length === 0) return { source: "*", namespaces: [] };
  return from.find(({ source }) => fitsSource(source, name, namedBy));
}

function isOfUris(text: string): boolean {
  return /[:/]/.test(text);
}
