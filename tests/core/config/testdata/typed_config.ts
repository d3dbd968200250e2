/** Loads one file with the real converter and all kinds, as `validate` does. */
import { istioConverter } from "../../../../lib/app/daemon/config/converter.ts";
import { registerKinds } from "../../../../lib/app/daemon/config/kinds.ts";
import { Case } from "./load_case.ts";

const VARIABLES: Readonly<Record<string, string>> = {
  SITE: "fra",
  EMPTY: "",
  BACKEND: "10.0.0.1",
  ANYWHERE: ":15010",
  SPACED: "a b",
};

const converter = istioConverter();

export function typedCase(files: Readonly<Record<string, string | Uint8Array>>, config?: string) {
  registerKinds();
  return new Case(files, config, undefined, { converter, environment: (name) => VARIABLES[name] });
}

/** Returns what a snapshot would store for the file, and the findings with their positions. */
export function loadTyped(content: string | Uint8Array) {
  using config = typedCase({ "c.yaml": content, "more.yaml": "services: []\n" });
  const { ok, settings } = config.load();
  const services = config.reader.services.map(({ service }) => service);
  return { ok, stored: { settings, services }, findings: config.findings() };
}

/** Encodes a text as UTF-16. Add the byte order mark to the text. */
export function utf16(text: string, order: "le" | "be"): Uint8Array {
  const view = new DataView(new ArrayBuffer(2 * text.length));
  for (let at = 0; at < text.length; at++) {
    view.setUint16(2 * at, text.charCodeAt(at), order === "le");
  }
  return new Uint8Array(view.buffer);
}
