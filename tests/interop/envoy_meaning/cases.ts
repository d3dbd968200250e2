/**
 * The inputs of the comparison: the examples, the fixtures and generated manifests.
 *
 * @module
 */
import { loadAll } from "js-yaml";
import { fileURLToPath } from "node:url";
import { SEED } from "../../seed.ts";
import { generate } from "./generate.ts";
import type { Case, Manifest } from "./manifest.ts";
import { scaled } from "../../scale.ts";
import { EXAMPLE_NAMES } from "../../example_names.ts";

const EXAMPLES = fileURLToPath(new URL("../../../docs/examples", import.meta.url));
const FIXTURES = fileURLToPath(new URL("fixtures", import.meta.url));

const DEFAULT_COUNT = scaled(16, 3);

/** Whether the environment leaves the set of cases as it is committed. */
export const IS_FULL_RUN = ["MEANING_FILES", "MEANING_CASES"].every((name) => !Deno.env.has(name));

/** Returns the cases that the environment selects. See ../README.md. */
export function selectedCases(): Case[] {
  const files = Deno.env.get("MEANING_FILES");
  if (files !== undefined) return files.split(",").map((path) => caseOf(path, path));
  const count = Number(Deno.env.get("MEANING_COUNT") ?? DEFAULT_COUNT);
  const wanted = new RegExp(Deno.env.get("MEANING_CASES") ?? "");
  return [
    ...EXAMPLE_NAMES.map((name) => caseOf(`example ${name}`, `${EXAMPLES}/${name}`)),
    ...namesIn(FIXTURES).map((name) => caseOf(`fixture ${name}`, `${FIXTURES}/${name}`)),
    ...Array.from({ length: count }, (_, i) => generate(SEED * 1000 + i)),
  ].filter(({ name }) => wanted.test(name));
}

/** Reads the manifests of a file, or of the YAML files in a folder. */
function caseOf(name: string, path: string): Case {
  const files = Deno.statSync(path).isDirectory
    ? namesIn(path).filter((file) => /\.ya?ml$/.test(file)).map((file) => `${path}/${file}`)
    : [path];
  const documents = files.flatMap((file) => loadAll(Deno.readTextFileSync(file)));
  const manifests = (documents as (Manifest | null)[]).filter((one): one is Manifest =>
    one?.kind !== undefined
  );
  return { name, manifests, namespace: Deno.env.get("MEANING_NAMESPACE") ?? "shop" };
}

function namesIn(folder: string): string[] {
  return [...Deno.readDirSync(folder)].map(({ name }) => name).sort();
}
