/** Parses the names that a certificate is issued for. */
import { isIP } from "node:net";
import { domainToASCII } from "node:url";
import ipaddr from "ipaddr.js";
import { parseHostPort } from "../../../core/config/settings/address.ts";
import { endsInNumber } from "../../../base/model/address_syntax.ts";
import { ArgumentError } from "./setup_error.ts";
import type { AltName } from "../../../core/net/tls/sign.ts";

/** Keeps the certificate well below the handshake size that peers accept. */
const MAX_NAMES = 100;

const DNS_NAME = /^(?:\*\.(?=.+\.))?(?:(?!-)[\w-]{1,63}(?<!-)(?:\.(?!$)|$))+$/;
const MAX_DNS_NAME = 253;

/** A workload's SPIFFE ID: a trust domain and at least one path segment. */
const SPIFFE_ID = /^spiffe:\/\/[a-z\d_-]+(?:\.[a-z\d_-]+)*(?:\/(?!\.\.?(?:\/|$))[\w.-]+)+$/;

/** The longest source name in `receive.from`. */
const MAX_SPIFFE_ID = 512;

/** Parses and deduplicates names. Throws an {@link ArgumentError}. */
export function parseNames(texts: readonly string[]): AltName[] {
  const names = [...new Map(texts.map(parseName).map((name) => [name.value, name])).values()];
  if (names.length > MAX_NAMES) {
    throw new ArgumentError(`${names.length} names are too many`, `give at most ${MAX_NAMES}`);
  }
  if (names.filter(({ type }) => type === "url").length > 1) {
    throw new ArgumentError("a certificate holds one SPIFFE ID", "issue one for each identity");
  }
  return names;
}

/** Parses a DNS name, an IP address or a SPIFFE ID. Throws an {@link ArgumentError}. */
export function parseName(text: string): AltName {
  const invalid = (kind: string, hint: string) =>
    new ArgumentError(`${JSON.stringify(text)} is not a valid ${kind}`, hint);
  if (/^spiffe:/i.test(text)) {
    if (text.length <= MAX_SPIFFE_ID && SPIFFE_ID.test(text)) return { type: "url", value: text };
    throw invalid(
      "SPIFFE ID",
      "write spiffe://DOMAIN/PATH, with a lower-case domain and a path of letters, digits, - _ . /",
    );
  }
  const address = text.replace(/^\[(.*)\]$/, "$1");
  if (isIP(address) !== 0 && !address.includes("%")) {
    const parsed = ipaddr.process(address);
    if (parsed.toByteArray().some(Boolean)) return { type: "ip", value: parsed.toString() };
    throw invalid("name", "give the address that clients dial, not the one to listen on");
  }
  const value =
    (/^[\p{L}\p{M}\d.-]+$/u.test(text) && /\P{ASCII}/u.test(text)
      ? domainToASCII(text)
      : text.toLowerCase()).replace(/\.$/, "");
  if (value.length <= MAX_DNS_NAME && DNS_NAME.test(value) && !endsInNumber(value)) {
    return { type: "dns", value };
  }
  throw invalid("DNS name, IP address or SPIFFE ID", adviceFor(text));
}

function adviceFor(text: string): string {
  if (/^(?:DNS|IP|URI):/i.test(text)) return "omit the prefix; the type of a name is detected";
  if (text.includes("://")) return "write only the host; of URIs, only spiffe:// is supported";
  if (/[,\s]/.test(text)) return "give each name as its own argument";
  if (parseHostPort(text) !== undefined) return "omit the port";
  return "use a name such as receiver.example.org, 192.0.2.1 or spiffe://example.org/edge/fra";
}
