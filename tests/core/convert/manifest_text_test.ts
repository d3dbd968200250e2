import { assert, assertEquals } from "@std/assert";
import { convertManifest } from "../../../lib/core/convert/manifest/manifest.ts";
import { KINDS } from "../../../lib/base/model/kind.ts";

const HALF = "\ud800";

Deno.test("manifest: half of a surrogate pair in the metadata is an error at its field", () => {
  const faults = [
    ["name", HALF],
    ["namespace", HALF],
    ["labels", { a: HALF }],
    ["labels", { [HALF]: "a" }],
    ["annotations", { a: HALF }],
    ["annotations", { [HALF]: "a" }],
  ];
  for (const { kind, group, versions } of KINDS) {
    for (const [field, value] of faults) {
      const metadata = { name: "a", [field]: value };
      const { resource, findings } = convertManifest(
        { apiVersion: `${group}/${versions[0]}`, kind, metadata, spec: {} },
        { namespace: "shop", domain: "svc.cluster.local" },
      );
      assertEquals(resource, undefined);
      const isAtField = ({ severity, path }) => severity === "error" && path[1] === field;
      assert(findings.some(isAtField), `${kind} ${field}`);
    }
  }
});
