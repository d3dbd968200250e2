/** Test fixture: a config that is loaded with the real converter and sink kinds. */
import type { Seed } from "../../../../lib/core/config/worker/messages.ts";
import { istioConverter } from "../../../../lib/app/daemon/config/converter.ts";
import { registerKinds } from "../../../../lib/app/daemon/config/kinds.ts";
import { Case } from "../testdata/load_case.ts";

export const SINK = "sinks: [{ name: prod, kubernetes: {} }]\n";

/** Writes the files, which are main files unless they are in a subfolder, and loads them. */
export function loaded(files: Readonly<Record<string, string>>, seed?: Seed): Case {
  registerKinds();
  const one = new Case(files, ".", seed, { converter: istioConverter() });
  one.load();
  return one;
}

/** Returns the findings of a single main file. */
export function findingsOf(yaml: string): string[] {
  using one = loaded({ "c.yaml": yaml });
  return one.findings();
}

/** Shortens findings to `file:line:column: severity [rule]`. */
export function brief(findings: readonly string[]): string[] {
  return findings.map((line) => line.replace(/(error|warning): .* \[/, "$1 ["));
}
