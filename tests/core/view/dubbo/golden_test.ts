/**
 * Golden tests for the view served to Dubbo applications. Each folder in tests/testdata/views/dubbo
 * is a case: `in.yaml` has the services, and `out.yaml` has the call targets by `providedBy`, the
 * messages by name, and the findings. UPDATE_GOLDEN=1 regenerates `out.yaml`.
 */
import { assert, assertEquals } from "@std/assert";
import { dump } from "js-yaml";
import { XDS_TYPES, type XdsTypeName } from "../../../../lib/base/model/xds_type.ts";
import { dubboTranslator } from "../../../../lib/core/view/dubbo/translator.ts";
import { createViewBuilder, type XdsView } from "../../../../lib/core/view/view_builder.ts";
import { anyJson } from "../../../../lib/base/wire/proto_json.ts";
import { addressesOf, catalogueOf, readWorld } from "../world.ts";
import { callsOf } from "./client_model.ts";
import { printedFindings } from "../printed_findings.ts";

const CASES = new URL("../../../testdata/views/dubbo/", import.meta.url);
const UPDATE = Deno.env.get("UPDATE_GOLDEN") === "1";

const cases = [...Deno.readDirSync(CASES)].filter((entry) => entry.isDirectory).map((e) => e.name);

Deno.test("dubbo view: golden cases exist", () => assert(cases.length >= 10, `${cases.length}`));

for (const name of cases.sort()) {
  Deno.test(`dubbo view: golden case ${name}`, () => {
    const folder = new URL(`${name}/`, CASES);
    const world = readWorld(Deno.readTextFileSync(new URL("in.yaml", folder)));
    const view = createViewBuilder(dubboTranslator).build(catalogueOf(world), addressesOf(world));
    const text = dump(toGolden(view), { lineWidth: 100, noRefs: true });
    const out = new URL("out.yaml", folder);
    if (UPDATE) Deno.writeTextFileSync(out, text);
    else assertEquals(text, Deno.readTextFileSync(out));
  });
}

function toGolden(view: XdsView): unknown {
  const { collections, lookUps, findings } = view;
  const messages = XDS_TYPES.flatMap(({ name, typeUrl, shortName }) => {
    const all = messagesOf(collections, name, typeUrl);
    return Object.keys(all).length === 0 ? [] : [[shortName, all]];
  });
  return {
    calls: callsOf(view),
    ...Object.fromEntries(messages),
    lookUps: [...lookUps].sort(),
    findings: printedFindings(findings),
  };
}

function messagesOf(
  collections: XdsView["collections"],
  type: XdsTypeName,
  typeUrl: string,
): Record<string, unknown> {
  return Object.fromEntries(
    Array.from(collections.get(type)!, ({ name, bytes }) => {
      const { "@type": _, ...message } = anyJson({ typeUrl, value: bytes });
      return [name, message];
    }),
  );
}
