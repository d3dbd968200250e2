/** Recognises IPv4 addresses, and explains endpoint addresses that are invalid or look mistyped. */

/** Why an address is invalid, and what to write instead. */
export interface AddressMistake {
  /** Completes "… is neither an IP address nor a domain name: ". */
  readonly cause: string;
  readonly hint: string;
}

const EXAMPLES = "use an address such as 10.0.0.1 or api.example.com";

/** A name whose last label is a number. No top-level domain is (RFC 3696, section 2). */
const NUMERIC_END = /(?:^|\.)\d+\.?$/;

/** The longest DNS name, with its final dot. Longer input is not analysed. */
const MAX_NAME_LENGTH = 254;
const MAX_LABEL_LENGTH = 63;

const OCTET = "(?:0|[1-9][0-9]?|1[0-9]{2}|2[0-4][0-9]|25[0-5])";
const IPV4 = new RegExp(`^${OCTET}(?:\\.${OCTET}){3}$`);

/** Whether this is an IPv4 address as Istio reads it: four decimal numbers without leading zeros. */
export function isIpv4(text: string): boolean {
  return IPV4.test(text);
}

/** Whether the last label is a number, so that the text is an IPv4 address or nothing. */
export function endsInNumber(address: string): boolean {
  return NUMERIC_END.test(address);
}

/** Returns the likeliest reason that `address` is invalid. Call it only for an invalid address. */
export function explainAddress(address: string): AddressMistake {
  if (address.length > MAX_NAME_LENGTH) {
    return { cause: `it is ${address.length} characters long`, hint: EXAMPLES };
  }
  return explainForm(address) ?? explainIp(address) ?? explainName(address);
}

/** Explains text that is more than one address. */
function explainForm(address: string): AddressMistake | undefined {
  if (address.includes("{{")) {
    return { cause: "it is an unrendered template", hint: "use the output of `helm template`" };
  }
  if (/^\s|\s$|\s[.:]|[.:]\s/.test(address)) {
    return { cause: "it contains white space", hint: "remove the white space" };
  }
  const scheme = /^([a-z][-+.\w]*):\/\//i.exec(address)?.[1];
  if (scheme !== undefined) {
    return { cause: `it is a URL with the scheme ${scheme}`, hint: "write only the host" };
  }
  if (/^(?:unix:|\/)/.test(address)) {
    const path = address.replace(/^(?:unix:)?\/*/, "/");
    return { cause: "it is a socket path without unix://", hint: `write \`unix://${path}\`` };
  }
  if (/^\d+(?:[.,]\d+){3}$/.test(address) && address.includes(",")) {
    return { cause: "it has a comma for a dot", hint: `write \`${address.replaceAll(",", ".")}\`` };
  }
  if (/[,;\s]/.test(address)) {
    return { cause: "it is a list in one string", hint: "write each address as its own endpoint" };
  }
  if (/^[\da-f.:]+\/\d+$/i.test(address)) {
    const hint = "list the address of each endpoint, without a prefix length";
    return { cause: "it is a CIDR block", hint };
  }
  if (address.includes("/")) return { cause: "it has a path", hint: "write only the host" };
  if (address.includes("*")) {
    return { cause: "it has a wildcard", hint: "list the address of each endpoint" };
  }
  if (/^(?:[^:]+|\[.*\]):\d+$/.test(address)) {
    return { cause: "it has a port", hint: "put the port in `ports`" };
  }
  if (/^[^:]*\.[^:]*:\d+:\d+$/.test(address)) {
    return { cause: "it has two ports", hint: "keep only the port on which the endpoint listens" };
  }
  if (/^\[.*\]$/.test(address)) return { cause: "it has brackets", hint: "remove the brackets" };
  return undefined;
}

/** Explains a malformed IP address. */
function explainIp(address: string): AddressMistake | undefined {
  if (address.includes(":")) {
    const cause = "it has a colon, but is not a valid IPv6 address";
    return { cause, hint: "use an address such as 2001:db8::1" };
  }
  if (!endsInNumber(address)) return undefined;
  if (/^[\d.]+\d-\d[\d.]*$/.test(address)) {
    return { cause: "it is a range", hint: "list the address of each endpoint" };
  }
  if (!/^[\d.]+$/.test(address)) {
    const digits = withoutLookAlikes(address);
    if (digits !== undefined) {
      return { cause: "it has a letter for a digit", hint: `did you mean \`${digits}\`?` };
    }
    return { cause: "the last label of a domain name cannot be a number", hint: EXAMPLES };
  }
  const parts = address.split(".").filter((part) => part !== "");
  if (parts.length !== 4) {
    const cause = `an IPv4 address has 4 numbers, not ${parts.length}`;
    return { cause, hint: "use an address such as 10.0.0.1" };
  }
  const large = parts.find((part) => Number(part) > 255);
  if (large !== undefined) {
    return { cause: `${large} is greater than 255`, hint: "use numbers from 0 to 255" };
  }
  const cause = parts.join(".") === address
    ? "it has a leading zero, which some programs read as octal"
    : "it has an extra dot";
  return { cause, hint: `write \`${parts.map(Number).join(".")}\`` };
}

function explainName(address: string): AddressMistake {
  const [character] = /[^a-z\d.-]/iu.exec(address) ?? [];
  if (character !== undefined) {
    const isAscii = /[!-~]/.test(character);
    const code = character.codePointAt(0)!.toString(16).toUpperCase().padStart(4, "0");
    return {
      cause: `it contains ${isAscii ? JSON.stringify(character) : `the character U+${code}`}`,
      hint: "use only ASCII letters, digits, '-' and '.'" +
        (/\p{L}/u.test(character) ? "; write an international name in its xn-- form" : ""),
    };
  }
  const labels = address.replace(/\.$/, "").split(".");
  if (labels.includes("")) return { cause: "it has an extra dot", hint: EXAMPLES };
  if (labels.some((label) => label.length > MAX_LABEL_LENGTH)) {
    return { cause: `a label is longer than ${MAX_LABEL_LENGTH} characters`, hint: EXAMPLES };
  }
  return { cause: "a label starts or ends with '-'", hint: EXAMPLES };
}

/** A number, with the letters that are mistaken for 0 and 1, or a range of numbers. */
const NUMBER_LIKE = /^[-\dOolI]+$/;
/** Letters or an IDN label, other than look-alikes of digits and the placeholder x. */
const TOP_LEVEL_DOMAIN = /^(?![OolI]+$|[xX]+$)(?:[a-zA-Z]{2,}|xn--.*)$/;

/**
 * Returns a hint if a valid DNS name is probably a mistyped IPv4 address: it has three or more
 * labels, and only numbers come before a last label that is no top-level domain.
 */
export function mistypedIpHint(name: string): string | undefined {
  if (!NUMBER_LIKE.test(name[0] ?? "")) return undefined;
  const labels = name.replace(/\.$/, "").split(".");
  const last = labels.pop()!;
  if (labels.length < 2 || !labels.every((label) => NUMBER_LIKE.test(label))) return undefined;
  if (TOP_LEVEL_DOMAIN.test(last)) return undefined;
  if (endsInNumber(name)) return explainAddress(name).hint;
  if (/^\d+-\d+$/.test(last) && labels.length === 3) {
    return "ranges are not supported; list the address of each endpoint";
  }
  const digits = withoutLookAlikes(name);
  return digits === undefined ? "use an address such as 10.0.0.1" : `did you mean \`${digits}\`?`;
}

/** Returns the IPv4 address that results from reading O as 0, and l or I as 1, if any. */
function withoutLookAlikes(text: string): string | undefined {
  const digits = text.replace(/[Oo]/g, "0").replace(/[lI]/g, "1");
  return isIpv4(digits) ? digits : undefined;
}
