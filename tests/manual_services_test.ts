/** Validates the services that the guide prints, with the defaults that `join` writes. */
import { assert, assertEquals } from "@std/assert";
import { readConfig } from "../lib/app/cli/read_config.ts";
import { formatFinding } from "../lib/base/model/finding.ts";
import { folder } from "./app/cli/command.ts";
import { blocks, section } from "./interop/lib/guide.ts";
import { ROOT } from "./source_files.ts";

const DEFAULTS = "defaults: { namespace: shop, addresses: auto, exportTo: [] }\n";

const GUIDE = [...Deno.readDirSync(`${ROOT}/docs`)].map(({ name }) => `docs/${name}`)
  .filter((path) => path.endsWith(".md"));

/** These are reported only if the kind of caller is known. */
const ROUTE_HAZARDS = ["pinnace/timeout-before-retry", "pinnace/sticky-port-lost"];

async function assertNoWarning(services: string): Promise<void> {
  await using dir = await folder({ "pinnace.yaml": DEFAULTS + services });
  const { findings } = readConfig(`${dir.path}/pinnace.yaml`);
  const problems = findings.filter(({ severity }) => severity !== "note");
  assertEquals(problems.map(formatFinding), [], services);
  const ofSidecars = readConfig(`${dir.path}/pinnace.yaml`, undefined, ["sidecar"]).findings;
  const ofRoutes = ofSidecars.filter(({ rule }) => ROUTE_HAZARDS.includes(rule));
  assertEquals(ofRoutes.map(formatFinding), [], services);
}

Deno.test("docs: no service in the guide gets a warning", async () => {
  const pages = ["README.md", ...GUIDE].map((path) => Deno.readTextFileSync(`${ROOT}/${path}`));
  const recipes = pages.flatMap((page) => blocks(page, "yaml"))
    .filter((text) => text.startsWith("services:"));
  assert(recipes.length > 10, `only ${recipes.length} recipes were found`);
  for (const recipe of recipes) await assertNoWarning(recipe);
});

Deno.test("docs: the keys that the guide gives for a private CA get no warning", async () => {
  const text = await section("changes.md", "Call a provider");
  const [, tls, exportTo] = /`(tls: \{ caCertificates: .*?)`\s+and\s+`(exportTo: .*?)`/.exec(text)!;
  const service = 'name: ledger, ports: ["80:443/HTTP"], endpoints: [ledger.example.org]';
  await assertNoWarning(`services: [{ ${service}, ${tls}, ${exportTo} }]\n`);
});
