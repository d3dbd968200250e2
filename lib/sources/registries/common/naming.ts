/**
 * Builds a valid host name from the `host` template and a service's names in the registry, which
 * can be any text. Clients depend on the result, so it must never change.
 */
import { contentHash } from "../../../base/wire/hash.ts";
import type { RegistryService } from "./feed.ts";
import { toHostText, VARIABLE } from "./host_template.ts";

/** Leaves room for the port number in the name of a service's further ServiceEntries. */
const MAX_HOST_LENGTH = 253 - ".65535".length;
const MAX_LABEL_LENGTH = 63;
const HASH_LENGTH = 8;

/** Returns a lower-case host that is also a valid Kubernetes name and does not end in a number. */
export function hostOf(template: string, names: RegistryService["names"]): string {
  const host = expand(template, (name) => cleanName(names[name] ?? ""));
  if (host.length <= MAX_HOST_LENGTH) return host;
  const literal = template.replace(VARIABLE, "").length;
  const room = Math.floor((MAX_HOST_LENGTH - 1 - literal) / template.match(VARIABLE)!.length);
  return expand(template, (name) => shorten(cleanName(names[name] ?? ""), room));
}

function expand(template: string, valueOf: (variable: string) => string): string {
  return template.replace(VARIABLE, (_, name) => valueOf(name))
    .replace(/(?<=^|\.)\d+$/, "x$&")
    .split(".").map((label) => shorten(label, MAX_LABEL_LENGTH)).join(".");
}

/** A name that would lose letters gets a hash, so that two Chinese names stay distinct. */
function cleanName(name: string): string {
  const text = toHostText(name);
  return text !== "" && /^[ -~]*$/.test(name) ? text : `${text || "x"}-${hashOf(name)}`;
}

function shorten(text: string, maxLength: number): string {
  if (text.length <= maxLength) return text;
  return `${toHostText(text.slice(0, maxLength - HASH_LENGTH - 1))}-${hashOf(text)}`;
}

function hashOf(text: string): string {
  return contentHash([text.toWellFormed()]).slice(0, HASH_LENGTH);
}
