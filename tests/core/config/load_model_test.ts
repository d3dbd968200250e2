import { assert, assertEquals } from "@std/assert";
import fc from "../../fast_check.ts";
import { ConfigReader } from "../../../lib/core/config/load.ts";
import type { LoadResult } from "../../../lib/core/config/worker/messages.ts";
import { PLAIN_CONVERTER } from "./testdata/plain_converter.ts";
import { TempFolder } from "./testdata/temp_folder.ts";
import { runs } from "../../scale.ts";

/** The state of a file: valid services with one weight, broken content, or deleted. */
type FileState =
  | { readonly kind: "services"; readonly names: readonly string[]; readonly weight: number }
  | { readonly kind: "broken"; readonly text: string }
  | { readonly kind: "gone" };

const FILES = ["s/a.yaml", "s/b.yaml", "s/c.yaml"];
const holding: fc.Arbitrary<FileState> = fc.oneof(
  {
    weight: 6,
    arbitrary: fc.record({
      kind: fc.constant("services" as const),
      names: fc.uniqueArray(fc.constantFrom("u", "v", "w", "x", "y", "z"), { maxLength: 3 }),
      weight: fc.integer({ min: 1, max: 3 }),
    }),
  },
  {
    weight: 2,
    arbitrary: fc.constantFrom("", "services: [", "- x\n", "{}\n", "services:\n  - {}\n")
      .map((text) => ({ kind: "broken" as const, text })),
  },
  { weight: 1, arbitrary: fc.constant({ kind: "gone" as const }) },
);
const step = fc.array(
  fc.record({ file: fc.constantFrom(...FILES), holding }),
  { minLength: 1, maxLength: 3 },
);

function textOf({ names, weight }: FileState & { kind: "services" }): string {
  const items = names.map((name) =>
    `  - { name: ${name}, ports: [80], endpoints: [{ address: 10.0.0.1, weight: ${weight} }] }\n`
  );
  return `services:${items.length === 0 ? " []" : ""}\n${items.join("")}`;
}

/** Maps service names to the weight that identifies the file version they came from. */
type Content = ReadonlyMap<string, number>;

const contentOf = ({ names, weight }: FileState & { kind: "services" }): Content =>
  new Map(names.map((name) => [name, weight]));

function effectiveOf(reader: ConfigReader): Map<string, Content> {
  const files = new Map<string, Map<string, number>>();
  for (const { file, service } of reader.services) {
    if (!files.has(file)) files.set(file, new Map());
    files.get(file)!.set(service.name, service.endpoints[0]!.weight!);
  }
  return files;
}

const show = (content: Content | undefined) => [...content ?? []].sort().join(" ");

Deno.test("load: under random edits, serves current or last good content and consistent deltas", async () => {
  await fc.assert(
    fc.property(fc.array(step, { minLength: 1, maxLength: 12 }), (steps) => {
      using folder = new TempFolder();
      folder.write("c.yaml", "include: [s/]\nservices: []\n");
      folder.write("s/z.txt", "");
      const reader = new ConfigReader(folder.at("c.yaml"), {
        converter: PLAIN_CONVERTER,
        hostName: "test",
      });
      const now = new Map<string, FileState>();
      const sent = new Map<string, string>();
      let deferring = false;
      for (const edits of steps) {
        const before = effectiveOf(reader);
        for (const { file, holding } of edits) {
          now.set(file, holding);
          if (holding.kind === "services") folder.write(file, textOf(holding));
          else if (holding.kind === "broken") folder.write(file, holding.text);
          else folder.removeIfThere(file);
        }
        const result = reader.load();
        if (result.usable) apply(sent, result);
        const wasDeferring = deferring;
        deferring = result.findings.some(({ rule }) => rule === "config/removal-deferred");
        if (deferring) assert(!result.ok, "only an error defers a removal");
        // A deferred service stays in effect alongside the content of its former file.
        if (result.ok || !(deferring || wasDeferring)) checkFiles(now, before, effectiveOf(reader));
        checkNoLoss(now, before, effectiveOf(reader));
        const loaded = reader.services.map(({ record }) => `${record.name} ${record.version}`);
        assertEquals(
          [...sent].map(([name, version]) => `${name} ${version}`).sort(),
          loaded.sort(),
        );
        assertEquals(new Set(reader.services.map(({ name }) => name)).size, loaded.length);
        assertEquals(reader.hasChanged(), false);
      }
    }),
    runs(150),
  );
});

function apply(sent: Map<string, string>, { changes, full }: LoadResult): void {
  if (full) sent.clear();
  const change = changes.find(({ kind }) => kind === "Service");
  change?.removed.forEach((name) =>
    assert(sent.delete(name), `${name} was removed but never sent`)
  );
  change?.names.forEach((name, index) => sent.set(name, change.versions[index]!));
}

/** Asserts that a service stays in effect while any file still defines it. */
function checkNoLoss(
  now: ReadonlyMap<string, FileState>,
  before: ReadonlyMap<string, Content>,
  after: ReadonlyMap<string, Content>,
): void {
  const namesIn = (files: typeof after) => new Set(files.values().flatMap((one) => one.keys()));
  const defined = new Set(now.values().flatMap((one) => one.kind === "services" ? one.names : []));
  assertEquals([...namesIn(before).intersection(defined).difference(namesIn(after))], []);
}

function checkFiles(
  now: ReadonlyMap<string, FileState>,
  before: ReadonlyMap<string, Content>,
  after: ReadonlyMap<string, Content>,
): void {
  const good = [...now].filter(([, holding]) => holding.kind === "services") as [
    string,
    FileState & { kind: "services" },
  ][];
  for (const [file, holding] of now) {
    const is = show(after.get(file));
    const was = show(before.get(file));
    if (holding.kind === "gone") assertEquals(is, "");
    else if (holding.kind === "broken") assertEquals(is, was, `${file} is broken`);
    else {
      const holds = contentOf(holding);
      assert(is === show(holds) || is === was, `${file}: ${is}, not ${show(holds)} or ${was}`);
      // Content must be in effect unless another file claims a name, on disk or in effect.
      const others = [
        ...good.filter(([other]) => other !== file).flatMap(([, { names }]) => names),
        ...[...before].filter(([other]) => other !== file).flatMap(([, had]) => [...had.keys()]),
      ];
      if (!holding.names.some((name) => others.includes(name))) assertEquals(is, show(holds));
    }
  }
}
