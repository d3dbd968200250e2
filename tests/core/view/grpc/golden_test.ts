/**
 * Golden tests for the view served to proxyless gRPC clients. Each folder in
 * tests/testdata/views/grpc is a case: `in.yaml` has the services, and `out.yaml` has the messages
 * by type and name, and the findings. UPDATE_GOLDEN=1 regenerates `out.yaml`.
 */
import { assert, assertEquals } from "@std/assert";
import { dump } from "js-yaml";
import { routerCodec } from "../../../../lib/base/wire/messages.ts";
import { refusals } from "./refusals.ts";
import { type GrpcView, readWorld, viewOfWorld } from "./world.ts";

const CASES = new URL("../../../testdata/views/grpc/", import.meta.url);
const UPDATE = Deno.env.get("UPDATE_GOLDEN") === "1";

const cases = [...Deno.readDirSync(CASES)].filter((entry) => entry.isDirectory).map((e) => e.name);

Deno.test("grpc view: golden cases exist", () => assert(cases.length >= 10, `${cases.length}`));

for (const name of cases.sort()) {
  Deno.test(`grpc view: golden case ${name}`, () => {
    const folder = new URL(`${name}/`, CASES);
    const view = viewOfWorld(readWorld(Deno.readTextFileSync(new URL("in.yaml", folder))));
    assertEquals(refusals(view), [], "a client would reject the view");
    const text = dump(toGolden(view), { lineWidth: 100, noRefs: true });
    const out = new URL("out.yaml", folder);
    if (UPDATE) Deno.writeTextFileSync(out, text);
    else assertEquals(text, Deno.readTextFileSync(out));
  });
}

/** Converts a view to plain objects, omitting empty, false and default enum values. */
function toGolden(view: GrpcView): unknown {
  return JSON.parse(JSON.stringify(view), (key, value) => {
    if (key === "typedConfig") return { router: routerCodec.typeUrl === value.typeUrl };
    if (key === "typedPerFilterConfig" && Object.keys(value).length === 0) return undefined;
    if (value === "" || value === false || value === 0) return undefined;
    if (FIRST.has(value) || (Array.isArray(value) && value.length === 0)) return undefined;
    return value;
  });
}

const FIRST = new Set<unknown>(["AUTO", "OVERWRITE", "UNKNOWN", "TCP"]);
