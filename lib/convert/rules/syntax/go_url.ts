/**
 * URLs as Go's `net/url` reads them, which takes more than the URLs of browsers are: Istio asks it.
 *
 * @module
 */
import { isAddress, isIpv4 } from "./addresses.ts";

/** What is asked of a URL that was read. */
export interface GoUrl {
  /** In small letters; empty where there is none. */
  readonly scheme: string;
  /** As written, with the port; empty where there is none. */
  readonly host: string;
}

/** How a URL is read: as a reference within a document, or as the target of a request. */
type Use = "reference" | "request";

// deno-lint-ignore no-control-regex -- these are what no URL holds
const CONTROL = /[\u0000-\u001f\u007f]/;
const SCHEME = /^([A-Za-z][A-Za-z0-9+.-]*):(.*)$/s;
const BAD_ESCAPE = /%(?![0-9a-fA-F]{2})/;
/** An escape of an ASCII byte, save of `%` itself: hosts take none. */
const ASCII_ESCAPE = /%(?!25)[0-7][0-9a-fA-F]/;
/** ASCII that is not of a host; brackets and `<>"` pass. */
const NOT_OF_HOST = /[^A-Za-z0-9\-_.~!$&'()*+,;=:[\]<>"%\u0080-\u{10ffff}]/u;
const USER_INFO = /^[A-Za-z0-9\-._:~!$&'()*+,;=%@]*$/;
const PORT = /^(?::[0-9]*)?$/;

/** Reads a URL as Go's `Parse` does; undefined where that refuses it. */
export function parseGoUrl(text: string): GoUrl | undefined {
  const hash = text.indexOf("#");
  if (hash < 0) return parse(text, "reference");
  if (BAD_ESCAPE.test(text.slice(hash + 1))) return undefined;
  return parse(text.slice(0, hash), "reference");
}

/** Reads a URL as Go's `ParseRequestURI` does: absolute, a `#` being nothing special. */
export function parseGoRequestUrl(text: string): GoUrl | undefined {
  return text === "" ? undefined : parse(text, "request");
}

/** The port of a host as written: empty where there is none. */
export function portOf(host: string): string {
  return /:([0-9]*)$/.exec(host)?.[1] ?? "";
}

function parse(text: string, use: Use): GoUrl | undefined {
  if (CONTROL.test(text) || text.startsWith(":")) return undefined;
  if (text === "*") return { scheme: "", host: "" };
  const [, written = "", rest = text] = SCHEME.exec(text) ?? [];
  const scheme = written.toLowerCase();
  const path = rest.replace(/\?.*$/s, "");
  if (!path.startsWith("/")) {
    if (scheme !== "") return { scheme, host: "" };
    const [segment = ""] = path.split("/", 1);
    if (use === "request" || segment.includes(":")) return undefined;
  }
  const hasHost = path.startsWith("//") &&
    (scheme !== "" || (use === "reference" && !path.startsWith("///")));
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
  if (bracket === 0) return isLiteral(host);
  const strict = scheme === "http" || scheme === "https";
  const colon = strict ? host.indexOf(":") : host.lastIndexOf(":");
  return (colon < 0 || PORT.test(host.slice(colon))) && isHostText(host);
}

/** Whether this is an IPv6 address in brackets, after which a port may stand. */
function isLiteral(host: string): boolean {
  const end = host.lastIndexOf("]");
  if (end < 0 || !PORT.test(host.slice(end + 1))) return false;
  const address = host.slice(1, end);
  const zone = address.indexOf("%25");
  if (zone < 0) return isHostText(address) && isIpv6(unescapeBytes(address));
  return isHostText(address.slice(0, zone)) && isZone(address.slice(zone)) &&
    isIpv6(unescapeBytes(address));
}

function isHostText(text: string): boolean {
  return !BAD_ESCAPE.test(text) && !ASCII_ESCAPE.test(text) && !NOT_OF_HOST.test(text);
}

/** In a zone, what could stand unescaped may be escaped as well, and a space. */
function isZone(text: string): boolean {
  if (BAD_ESCAPE.test(text) || NOT_OF_HOST.test(text)) return false;
  return [...text.matchAll(/%([0-9a-fA-F]{2})/g)].every(([, digits]) => {
    const code = parseInt(digits!, 16);
    if (code === 0x25 || code === 0x20) return true;
    return code < 0x80 && !NOT_OF_HOST.test(String.fromCharCode(code));
  });
}

/** The text with every escape in place of a byte; what matters of it is ASCII. */
function unescapeBytes(text: string): string {
  return text.replace(
    /%([0-9a-fA-F]{2})/g,
    (_escape, digits: string) => String.fromCharCode(parseInt(digits, 16)),
  );
}

function isIpv6(text: string): boolean {
  return isAddress(text) && !isIpv4(text);
}
