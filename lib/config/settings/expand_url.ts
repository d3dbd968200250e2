/**
 * A URL as configured → one that can be called.
 *
 * @module
 */
import { type Environment, expand, type Expansion, withoutSecret } from "./expand.ts";

/** The URL, or what is wrong with it, called `what` in a sentence: it may be a secret, and is not repeated. */
export function expandUrl(
  text: string,
  what: string,
  environment?: Environment,
): { readonly ok: true; readonly url: URL } | Extract<Expansion, { ok: false }> {
  const expansion = expand(text, environment);
  if (!expansion.ok) return withoutSecret(expansion, what);
  const url = URL.parse(expansion.text);
  if (url === null || !["http:", "https:"].includes(url.protocol)) {
    return { ok: false, message: `${what} is no URL`, hint: "begin it with http:// or https://" };
  }
  if (url.username === "" && url.password === "") return { ok: true, url };
  const hint = "take them out; `tokenFile` gives a bearer token";
  return { ok: false, message: `${what} holds a user or a password`, hint };
}
