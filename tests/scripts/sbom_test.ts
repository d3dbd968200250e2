// The CycloneDX validator finds these optional dependencies only if they are imported.
import "ajv";
import "ajv-formats";
import "ajv-formats-draft2019";
import { Spec, Validation } from "@cyclonedx/cyclonedx-library";
import { assert, assertEquals } from "@std/assert";
import { lockedPackages, programRoots } from "../../scripts/locked_packages.ts";
import { billOfMaterials } from "../../scripts/sbom.ts";
import { fullTest } from "../scale.ts";

/** The fields of a component that these tests read. */
interface Component {
  readonly "bom-ref": string;
  readonly name: string;
  readonly scope: string;
  readonly purl: string;
  readonly hashes?: readonly { readonly alg: string; readonly content: string }[];
  readonly licenses?: readonly unknown[];
}

const validator = new Validation.JsonStrictValidator(Spec.Version.v1dot6);

fullTest("sbom: is valid, reproducible CycloneDX 1.6 with a hash for every package", async () => {
  const packages = await lockedPackages(await programRoots());
  const text = billOfMaterials(packages, "2.9.6");
  assertEquals(await validator.validate(text), null);
  assertEquals(billOfMaterials(packages, "2.9.6"), text);
  const { components, metadata, dependencies } = JSON.parse(text);
  assertEquals(metadata.component.name, "pinnace");
  const byRef = new Map<string, Component>(components.map((c: Component) => [c["bom-ref"], c]));
  assertEquals(byRef.size, packages.length + 1);
  for (const { key } of packages) {
    const { hashes, licenses } = byRef.get(key)!;
    assert(hashes?.[0]?.alg === "SHA-512" && hashes[0].content.length === 128, key);
    assert(licenses !== undefined, `${key} has no licence`);
  }
  const needs = new Map<string, string[]>(
    dependencies.map((d: { ref: string; dependsOn?: string[] }) => [d.ref, d.dependsOn ?? []]),
  );
  assert(needs.get(metadata.component["bom-ref"])!.includes("@grpc/grpc-js@1.14.7"));
  assert(needs.get("@grpc/grpc-js@1.14.7")!.some((ref) => ref.startsWith("@grpc/proto-loader@")));
});

Deno.test("sbom: marks runtime packages as required and test packages as excluded", async () => {
  const packages = await lockedPackages(await programRoots());
  const text = billOfMaterials(packages, "2.9.6");
  const scopes = new Map<string, string>(
    JSON.parse(text).components.map(({ purl, scope }: Component) => [purl, scope]),
  );
  const scopeOf = (prefix: string) =>
    [...scopes].find(([purl]) => purl.startsWith(`pkg:npm/${prefix}@`))?.[1];
  for (const name of ["%40grpc/grpc-js", "%40logtape/logtape", "protobufjs", "zod"]) {
    assertEquals(scopeOf(name), "required", name);
  }
  for (const name of ["fast-check", "ajv", "%40cyclonedx/cyclonedx-library"]) {
    assertEquals(scopeOf(name), "excluded", name);
  }
});

Deno.test("sbom: the validator rejects an invalid document", async () => {
  const packages = await lockedPackages(await programRoots());
  const bom = JSON.parse(billOfMaterials(packages, "2.9.6"));
  bom.components[0].type = "boat";
  assert(await validator.validate(JSON.stringify(bom)) !== null);
});
