/** Parses URLs like Go's `net/url`, which Istio uses and which accepts more than browsers do. */
import { isIpv4 } from "../../../../base/model/address_syntax.ts";
import { isAddress } from "./addresses.ts";

/** The parts of a parsed URL that the rules need. */
export interface GoUrl {
  /** Lowercase; empty if absent. */
  readonly scheme: string;
  /** As written, including the port; empty if absent. */
  readonly host: string;
}

/** Whether to parse a URL reference or an HTTP request target. */
type ParseMode = "reference" | "request";

// deno-lint-ignore no-control-regex -- URLs cannot contain these characters
const CONTROL = /[\u0000-\u001f\u007f]/;
const SCHEME = /^([A-Za-z][A-Za-z0-9+.-]*):(.*)$/s;
const BAD_ESCAPE = /%(?![0-9a-fA-F]{2})/;
/** Matches an escaped ASCII byte other than `%`. Hosts cannot contain these. */
const ASCII_ESCAPE = /%(?!25)[0-7][0-9a-fA-F]/;
/** Matches ASCII characters that are invalid in a host. Brackets and `<>"` are allowed. */
const INVALID_HOST_CHAR = /[^A-Za-z0-9\-_.~!$&'()*+,;=:[\]<>"%\u0080-\u{10ffff}]/u;
const USER_INFO = /^[A-Za-z0-9\-._:~!$&'()*+,;=%@]*$/;
const PORT = /^(?::[0-9]*)?$/;

/** Parses a URL like Go's `url.Parse`. Returns undefined if Go rejects it. */
export function parseGoUrl(text: string): GoUrl | undefined {
  const hash = text.indexOf("#");
  if (hash < 0) return parse(text, "reference");
  if (BAD_ESCAPE.test(text.slice(hash + 1))) return undefined;
  return parse(text.slice(0, hash), "reference");
}

/** Parses a URL like Go's `url.ParseRequestURI`: it must be absolute, and `#` is not special. */
export function parseGoRequestUrl(text: string): GoUrl | undefined {
  return text === "" ? undefined : parse(text, "request");
}

/** Returns the port of a host as written, or an empty string if it has none. */
export function portOf(host: string): string {
  return /:([0-9]*)$/.exec(host)?.[1] ?? "";
}

function parse(text: string, mode: ParseMode): GoUrl | undefined {
  if (CONTROL.test(text) || text.startsWith(":")) return undefined;
  if (text === "*") return { scheme: "", host: "" };
  const [, rawScheme = "", rest = text] = SCHEME.exec(text) ?? [];
  const scheme = rawScheme.toLowerCase();
  const path = rest.replace(/\?.*$/s, "");
  if (!path.startsWith("/")) {
    if (scheme !== "") return { scheme, host: "" };
    const [segment = ""] = path.split("/", 1);
    if (mode === "request" || segment.includes(":")) return undefined;
  }
  const hasHost = path.startsWith("//") &&
    (scheme !== "" || (mode === "reference" && !path.startsWith("///")));
  if (!hasHost) return BAD_ESCAPE.test(path) ? undefined : { scheme, host: "" };
  const slash = path.indexOf("/", 2);
  const authority = slash < 0 ? path.slice(2) : path.slice(2, slash);
  if (BAD_ESCAPE.test(slash < 0 ? "" : path.slice(slash))) return undefined;
  const at = authority.lastIndexOf("@");
  const user = authority.slice(0, Math.max(at, 0));
  if (!USER_INFO.test(user) || BAD_ESCAPE.test(user)) return undefined;
  const host = authority.slice(at + 1);
  return isHost(scheme, host) ? { scheme, host } : undefined;
}

function isHost(scheme: string, host: string): boolean {
  const bracket = host.lastIndexOf("[");
  if (bracket > 0) return false;
  if (bracket === 0) return isIpv6Literal(host);
  const strict = scheme === "http" || scheme === "https";
  const colon = strict ? host.indexOf(":") : host.lastIndexOf(":");
  return (colon < 0 || PORT.test(host.slice(colon))) && hasValidHostChars(host);
}

/** Whether this is a bracketed IPv6 address with an optional port. */
function isIpv6Literal(host: string): boolean {
  const end = host.lastIndexOf("]");
  if (end < 0 || !PORT.test(host.slice(end + 1))) return false;
  const address = host.slice(1, end);
  const zone = address.indexOf("%25");
  if (zone < 0) return hasValidHostChars(address) && isIpv6(unescapeBytes(address));
  return hasValidHostChars(address.slice(0, zone)) && isZone(address.slice(zone)) &&
    isIpv6(unescapeBytes(address));
}

function hasValidHostChars(text: string): boolean {
  return !BAD_ESCAPE.test(text) && !ASCII_ESCAPE.test(text) && !INVALID_HOST_CHAR.test(text);
}

/** Whether this is a valid IPv6 zone. It may escape `%`, a space or any ASCII host character. */
function isZone(text: string): boolean {
  if (BAD_ESCAPE.test(text) || INVALID_HOST_CHAR.test(text)) return false;
  return [...text.matchAll(/%([0-9a-fA-F]{2})/g)].every(([, digits]) => {
    const code = parseInt(digits!, 16);
    if (code === 0x25 || code === 0x20) return true;
    return code < 0x80 && !INVALID_HOST_CHAR.test(String.fromCharCode(code));
  });
}

/** Decodes each percent escape to one character. UTF-8 is not decoded, as only ASCII matters. */
function unescapeBytes(text: string): string {
  return text.replace(
    /%([0-9a-fA-F]{2})/g,
    (_escape, digits: string) => String.fromCharCode(parseInt(digits, 16)),
  );
}

function isIpv6(text: string): boolean {
  return isAddress(text) && !isIpv4(text);
}
