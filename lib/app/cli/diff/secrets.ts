/**
 * A comparison often ends up in the log of a CI job or in a review, so it hides what may be a secret.
 * Validation rejects only the literal secrets that it can recognize.
 */
import { isMapping } from "../../../base/util/is_mapping.ts";
import type { Json } from "../../../base/wire/proto_json.ts";
import { looksSecret } from "../../../core/config/settings/literal_secrets.ts";

/** A variable without a default. Its name is no secret. */
const VARIABLE = /(?<!\$)\$\{[A-Za-z_]\w*\}/g;
/** Matches the text around variables that reveals no secret. */
const PUNCTUATION = /^(?:Bearer |Basic )?[ :/?&=]*$/i;
/** A host and port. A variable in it has no default, or one that is a host or port itself. */
const AUTHORITY = /(?:[\w.:*[\]-]|\$\{\w+(?::-[\w.:[\]-]*)?\})*/;
const LOCATION = new RegExp(`^(\\w+://)?(?:([^/?#]*)@)?(${AUTHORITY.source})([/?#][^@]*)?$`);
const PARAMETER = /(?<=[?&])([^?&=]+)=([^&]*)/g;

/** Replaces secrets with numbers. Equal texts get the same one, so a change stays visible. */
export class Secrets {
  readonly #numbers = new Map<string, number>();

  /** Hides a text, unless it consists of variables. */
  hide(text: string): string {
    if (PUNCTUATION.test(text.replace(VARIABLE, ""))) return text;
    if (!this.#numbers.has(text)) this.#numbers.set(text, this.#numbers.size + 1);
    const variables = text.match(VARIABLE)?.join(", ");
    return `(hidden ${this.#numbers.get(text)}${variables ? `, with ${variables}` : ""})`;
  }

  /** Hides all of an address or URL but its scheme, host and port. */
  hideInLocation(text: string): string {
    const parts = LOCATION.exec(text);
    if (parts === null) return this.hide(text);
    const [, scheme = "", user, authority, rest] = parts;
    const credentials = user === undefined ? "" : `${this.hide(user)}@`;
    const tail = rest === undefined ? "" : rest[0] + this.hide(rest.slice(1));
    return scheme + credentials + authority + tail;
  }

  /** Hides the values of the headers that a rule sets, if their names look secret. */
  hideInRule(value: Json, parentKey = ""): Json {
    if (Array.isArray(value)) return value.map((item) => this.hideInRule(item));
    if (!isMapping(value)) return value;
    const setsHeaders = parentKey === "set" || parentKey === "add";
    const entries = Object.entries(value).map(([key, field]) => {
      const isSecret = setsHeaders && typeof field === "string" && looksSecret(key);
      return [key, isSecret ? this.hide(field) : this.hideInRule(field as Json, key)];
    });
    return Object.fromEntries(entries);
  }

  /** Hides the values of a path's query parameters, if their names look secret. */
  hideInQuery(path: string): string {
    return path.replace(
      PARAMETER,
      (whole, name: string, value: string) =>
        looksSecret(name) ? `${name}=${this.hide(value)}` : whole,
    );
  }
}
