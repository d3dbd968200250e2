/** Name constraints (RFC 5280, section 4.2.1.10). A name that cannot be compared violates them. */
import type { GeneralName, GeneralSubtree, Name, NameConstraints } from "@peculiar/asn1-x509";
import ipaddr from "ipaddr.js";
import { attributesOf, type Certificate, COMMON_NAME, displayName } from "./certificate.ts";

const EMAIL_ADDRESS = "1.2.840.113549.1.9.1";

/** Limit on names times subtrees for one certificate. */
const MAX_COMPARISONS = 50_000;

/** Describes the first name of the certificate that the constraints forbid, if any. */
export function forbiddenName(
  certificate: Certificate,
  { permittedSubtrees = [], excludedSubtrees = [] }: NameConstraints,
  isLeaf: boolean,
): string | undefined {
  const names = constrainedNames(certificate, isLeaf);
  if (names.length * (permittedSubtrees.length + excludedSubtrees.length) > MAX_COMPARISONS) {
    return "too many names to check";
  }
  for (const name of names) {
    const type = typeOf(name);
    const ofType = (all: readonly GeneralSubtree[]) =>
      [...all].filter(({ base }) => base[type] !== undefined);
    const [permitted, excluded] = [ofType(permittedSubtrees), ofType(excludedSubtrees)];
    const isAllowed =
      [...permitted, ...excluded].every((one) => one.minimum === 0 && one.maximum === undefined) &&
      (permitted.length === 0 || permitted.some(({ base }) => isWithin(name, base))) &&
      excluded.every(({ base }) => isWithin(name, base) === false && !wildcardCovers(name, base));
    if (isAllowed) continue;
    const value = name.directoryName ? displayName(name.directoryName) : name[type];
    return typeof value === "string" ? value.slice(0, 200) : type;
  }
  return undefined;
}

/** Returns the parts of a distinguished name, ignoring string type, ASCII case and extra spaces. */
export function canonicalName(name: Name): string[] {
  const fold = (text: string) => lowerCase(text).split(/[ \t-\r]+/).filter(Boolean).join(" ");
  return Array.from(
    name,
    (part) =>
      JSON.stringify(
        Array.from(part, ({ type, value }) => `${type}=${fold(value.toString())}`).sort(),
      ),
  );
}

function constrainedNames(
  { fields: { subject }, altNames = [] }: Certificate,
  isLeaf: boolean,
): GeneralName[] {
  // Like OpenSSL, treat a common name as a host name if the leaf has no other.
  const hosts = isLeaf && altNames.every(({ dNSName }) => dNSName === undefined)
    ? attributesOf(subject, COMMON_NAME).filter((name) => /^[\w-]+(\.[\w-]+)+$/.test(name))
    : [];
  return [
    ...altNames,
    ...(subject.length > 0 ? [{ directoryName: subject }] : []),
    ...attributesOf(subject, EMAIL_ADDRESS).map((rfc822Name) => ({ rfc822Name })),
    ...hosts.map((dNSName) => ({ dNSName })),
  ];
}

function typeOf(name: GeneralName): keyof GeneralName {
  return (Object.keys(name) as (keyof GeneralName)[]).find((key) => name[key] !== undefined)!;
}

/** Both names have the same type. Returns undefined if they cannot be compared. */
function isWithin(name: GeneralName, base: GeneralName): boolean | undefined {
  if (name.dNSName !== undefined) {
    const domain = base.dNSName!;
    if (!/^(\.?[\w-]+(\.[\w-]+)*)?$/.test(domain)) return undefined;
    return domain === "" || matchesHost(name.dNSName, domain) ||
      matchesHost(name.dNSName, `.${domain}`);
  }
  if (name.uniformResourceIdentifier !== undefined) {
    // OpenSSL ends the host at the first colon, even one in the path.
    const host = /^[^:]+:\/\/([\w.-]*\w)(?::\d+(?:\/|$)|\/[^:]*$|$)/.exec(
      name.uniformResourceIdentifier,
    )?.[1];
    return host === undefined ? undefined : matchesHost(host, base.uniformResourceIdentifier!);
  }
  if (name.iPAddress !== undefined) {
    if (
      !/[.:]/.test(name.iPAddress) || !ipaddr.isValid(name.iPAddress) ||
      !ipaddr.isValidCIDR(base.iPAddress!)
    ) return undefined;
    const [address, range] = [ipaddr.parse(name.iPAddress), ipaddr.parseCIDR(base.iPAddress!)];
    return address.kind() === range[0].kind() && address.match(range);
  }
  if (name.rfc822Name !== undefined) {
    const [user, host, surplus] = name.rfc822Name.split("@");
    if (host === undefined || surplus !== undefined) return undefined;
    const [domain, mailbox] = base.rfc822Name!.split("@").reverse();
    return (!mailbox || mailbox === user) && matchesHost(host, domain!);
  }
  if (name.directoryName === undefined) return undefined;
  const parts = canonicalName(name.directoryName);
  return canonicalName(base.directoryName!).every((part, index) => part === parts[index]);
}

/** A pattern with a leading dot matches subdomains; any other matches one host. */
function matchesHost(host: string, pattern: string): boolean {
  const [name, wanted] = [lowerCase(host), lowerCase(pattern)];
  return wanted.startsWith(".") ? name.endsWith(wanted) : name === wanted;
}

/** `*.example.org` is valid for an excluded `a.example.org` without being inside that subtree. */
function wildcardCovers({ dNSName }: GeneralName, base: GeneralName): boolean {
  return dNSName !== undefined && matchesHost(dNSName, base.dNSName!.replace(/^[^.]+/, "*"));
}

function lowerCase(text: string): string {
  return text.replace(/[A-Z]+/g, (letters) => letters.toLowerCase());
}
