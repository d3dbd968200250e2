/**
 * Generates a reproducible CycloneDX 1.6 software bill of materials from deno.lock and each
 * package's package.json.
 *
 * Usage: deno task sbom (writes dist/pinnace.cdx.json)
 *
 * @module
 */
import { Contrib, Enums, Models, Serialize, Spec } from "@cyclonedx/cyclonedx-library";
import { VERSION } from "../lib/base/util/version.ts";
import { type LockedPackage, lockedPackages, programRoots } from "./locked_packages.ts";

type NodePackageJson = Contrib.FromNodePackageJson.Types.NodePackageJson;

const ROOT = new URL("../", import.meta.url);

const licenses = new Contrib.License.Factories.LicenseFactory(checkExpression);
const fromPackage = new Contrib.FromNodePackageJson.Builders.ComponentBuilder(
  new Contrib.FromNodePackageJson.Factories.ExternalReferenceFactory(),
  licenses,
);

/** Returns the SBOM as JSON. `deno` is the version of the runtime embedded in the binary. */
export function billOfMaterials(packages: readonly LockedPackage[], deno: string): string {
  const bom = new Models.Bom();
  const program = new Models.Component(Enums.ComponentType.Application, "pinnace", {
    bomRef: `pinnace@${VERSION}`,
    version: VERSION,
    licenses: new Models.LicenseRepository([licenses.makeFromString("Apache-2.0")]),
  });
  bom.metadata.component = program;
  const runtime = new Models.Component(Enums.ComponentType.Platform, "deno", {
    bomRef: `deno@${deno}`,
    version: deno,
    licenses: new Models.LicenseRepository([licenses.makeFromString("MIT")]),
    purl: `pkg:github/denoland/deno@v${deno}`,
    scope: Enums.ComponentScope.Required,
  });
  bom.components.add(runtime);
  program.dependencies.add(runtime.bomRef);
  const components = new Map(packages.map((one) => [one.key, componentOf(one)]));
  for (const { key, dependencies, inProgram } of packages) {
    const component = components.get(key)!;
    bom.components.add(component);
    for (const dependency of dependencies) {
      component.dependencies.add(components.get(dependency)!.bomRef);
    }
    if (inProgram) program.dependencies.add(component.bomRef);
  }
  const spec = Spec.Spec1dot6;
  const serializer = new Serialize.JsonSerializer(new Serialize.JSON.Normalize.Factory(spec));
  return `${serializer.serialize(bom, { sortLists: true, space: 2 })}\n`;
}

/** Throws if `text` is not an SPDX expression. The library then treats it as a licence name. */
function checkExpression(text: string): void {
  const plain = text.replaceAll(/[()]/g, "");
  if (!/^[\w.+-]+( (AND|OR|WITH) [\w.+-]+)*$/.test(plain)) {
    throw new RangeError(`invalid SPDX expression: ${text}`);
  }
}

function componentOf(one: LockedPackage): Models.Component {
  const { key, name, version, integrity, inProgram, manifest } = one;
  const scope = inProgram ? Enums.ComponentScope.Required : Enums.ComponentScope.Excluded;
  const component = manifest && fromPackage.makeComponent(manifest as NodePackageJson);
  const made = component ?? new Models.Component(Enums.ComponentType.Library, name, { version });
  made.bomRef.value = key;
  made.scope = scope;
  made.purl = `pkg:npm/${name.replace("@", "%40")}@${version}`;
  const sha512 = /^sha512-(.+)$/.exec(integrity)?.[1];
  if (sha512 !== undefined) {
    made.hashes.set(Enums.HashAlgorithm["SHA-512"], Uint8Array.fromBase64(sha512).toHex());
  }
  return made;
}

async function main(): Promise<number> {
  const deno = (await Deno.readTextFile(new URL(".deno-version", ROOT))).trim();
  const packages = await lockedPackages(await programRoots());
  const file = new URL("dist/pinnace.cdx.json", ROOT);
  await Deno.mkdir(new URL(".", file), { recursive: true });
  await Deno.writeTextFile(file, billOfMaterials(packages, deno));
  const runtimeCount = packages.filter(({ inProgram }) => inProgram).length;
  const uncached = packages.filter(({ manifest }) => manifest === undefined);
  const summary = `dist/pinnace.cdx.json: ${runtimeCount} packages in the program, ` +
    `${packages.length - runtimeCount} for tests and scripts only\n`;
  const warnings = uncached.map(({ key }) =>
    `${key} is not in Deno's cache; listing its hash without package metadata\n`
  );
  await Deno.stderr.write(new TextEncoder().encode(summary + warnings.join("")));
  return 0;
}

if (import.meta.main) Deno.exit(await main());
