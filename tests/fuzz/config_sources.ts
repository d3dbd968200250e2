/**
 * The seed corpus for the configuration fuzzer: the examples, the conversion test data, and the
 * objects used to compare validation with Istio's.
 *
 * @module
 */
import { dump, loadAll } from "js-yaml";
import { KINDS } from "../../lib/base/model/kind.ts";
import { type KindName, specCodec } from "../../lib/base/wire/istio.ts";
import { messageJson } from "../../lib/base/wire/proto_json.ts";
import type { Chance } from "../interop/validation/chance.ts";
import type { KindObject } from "../interop/validation/samples.ts";
import { ROOT } from "../source_files.ts";
import { objectOf, OBJECTS } from "./mutated_objects.ts";
import { mutatedText } from "./text_mutation.ts";
import { TreeMutator } from "./tree_mutation.ts";

const ALL_KEYS = Deno.readTextFileSync(`${ROOT}/tests/testdata/all_keys.yaml`);

/** The content of the seed files. */
const TEXTS: readonly string[] = [
  Deno.readTextFileSync(`${ROOT}/config.example.yaml`),
  ALL_KEYS,
  // The same with its commented-out keys enabled, some of which exclude others.
  ALL_KEYS.replaceAll(/^( *)# ?( *(?:- )?[\w$"]+:(?: .*)?)$/gm, "$1$2"),
  ...yamlFilesIn(`${ROOT}/docs/examples`),
  ...yamlFilesIn(`${ROOT}/tests/testdata/convert`),
];

function yamlFilesIn(folder: string): string[] {
  return [...Deno.readDirSync(folder)].sort((a, b) => (a.name < b.name ? -1 : 1))
    .flatMap(({ name, isDirectory }) => {
      if (isDirectory) return yamlFilesIn(`${folder}/${name}`);
      return name.endsWith(".yaml") ? [Deno.readTextFileSync(`${folder}/${name}`)] : [];
    });
}

const DOCUMENTS: readonly unknown[] = TEXTS.flatMap((text) => {
  try {
    return loadAll(text);
  } catch {
    return []; // deliberately invalid files serve only as text seeds
  }
}).filter((document) => document !== null && document !== undefined);

const trees = new TreeMutator();
for (const document of DOCUMENTS) trees.learn(document);
for (const one of OBJECTS) trees.learn(manifestOf(one));

/** Converts an object to a manifest. Throws if its fields cannot be encoded. */
function manifestOf({ kind, metadata, spec }: KindObject): unknown {
  const { group, versions } = KINDS.find((one) => one.kind === kind)!;
  return { apiVersion: `${group}/${versions[0]}`, kind, metadata, spec: jsonOf(kind, spec) };
}

function jsonOf(kind: KindName, spec: object): unknown {
  const { typeName, encode } = specCodec(kind);
  return messageJson(typeName, encode(spec as never)).json;
}

/** Returns a random configuration or manifest file. Most are invalid in some way. */
export function fileOf(chance: Chance): Uint8Array {
  if (chance.once(3)) return mutatedText(chance, chance.of(TEXTS));
  const documents = Array.from(
    { length: chance.once(4) ? 1 + chance.below(4) : 1 },
    () => chance.once(2) ? trees.mutate(chance, chance.of(DOCUMENTS)) : object(chance),
  );
  const text = documents.map((document) => serialize(chance, document)).join("---\n");
  return chance.once(5) ? mutatedText(chance, text) : new TextEncoder().encode(text);
}

function object(chance: Chance): unknown {
  const { before, changed } = objectOf(chance);
  let manifest: unknown;
  try {
    manifest = manifestOf(changed);
  } catch {
    manifest = manifestOf(before); // a value that cannot be encoded has no JSON form either
  }
  return chance.once(3) ? trees.mutate(chance, manifest) : manifest;
}

function serialize(chance: Chance, document: unknown): string {
  const plain = JSON.parse(
    JSON.stringify(
      document ?? null,
      (_, value) => typeof value === "bigint" ? Number(value) : value,
    ),
  );
  if (chance.once(5)) return `${JSON.stringify(plain, undefined, chance.below(3))}\n`;
  return dump(plain, { flowLevel: chance.once(5) ? chance.below(4) : -1 });
}
