/** Expands the variables in a configured HTTP URL and parses it. */
import { type Environment, expand, type Expansion, withoutSecret } from "./expand.ts";

/** Expands and parses a URL. It may be a secret, so messages call it `what` and never quote it. */
export function expandUrl(
  text: string,
  what: string,
  environment?: Environment,
): { readonly ok: true; readonly url: URL } | Extract<Expansion, { ok: false }> {
  const expansion = expand(text, environment);
  if (!expansion.ok) return withoutSecret(expansion, what);
  const url = URL.parse(expansion.text);
  if (url === null || !["http:", "https:"].includes(url.protocol)) {
    return {
      ok: false,
      message: `${what} is not a valid HTTP URL`,
      hint: "start it with http:// or https://",
    };
  }
  if (url.username === "" && url.password === "") return { ok: true, url };
  const hint = "remove them, and use `tokenFile` to send a bearer token";
  return { ok: false, message: `${what} contains a user name or password`, hint };
}
