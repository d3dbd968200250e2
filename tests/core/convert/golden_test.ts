/**
 * Golden tests for service conversion. Each case is a folder in tests/testdata/convert: `in.yaml`
 * has the services, `out.yaml` the resources as `pinnace render` prints them, and `findings.txt`
 * the findings. UPDATE_GOLDEN=1 regenerates the last two.
 */
import { assert, assertEquals } from "@std/assert";
import { dump, load } from "js-yaml";
import { fileURLToPath } from "node:url";
import { check } from "../../../lib/core/config/check.ts";
import { normaliseService } from "../../../lib/core/config/services/normalise.ts";
import { serviceSchema } from "../../../lib/core/config/services/schema.ts";
import { convertService } from "../../../lib/core/convert/convert.ts";
import { renderResource } from "../../../lib/core/convert/render.ts";
import { formatFinding } from "../../../lib/base/model/finding.ts";
import type { Service } from "../../../lib/base/model/service.ts";
import type { DefaultSettings } from "../../../lib/base/model/settings.ts";

const CASES = new URL("../../testdata/convert/", import.meta.url);
const UPDATE = Deno.env.get("UPDATE_GOLDEN") === "1";
const DEFAULTS: DefaultSettings = {
  namespace: "default",
  domain: "svc.cluster.local",
  exportTo: ["*"],
};

const cases = [...Deno.readDirSync(CASES)].filter((entry) => entry.isDirectory).map((e) => e.name);

Deno.test("convert: finds the golden cases", () => assert(cases.length >= 15, `${cases.length}`));

for (const name of cases.sort()) {
  Deno.test(`convert: golden case ${name}`, () => {
    const folder = new URL(`${name}/`, CASES);
    const services = readServices(new URL("in.yaml", folder));
    const conversions = services.map(convertService);
    const documents = conversions.flatMap(({ resources }) =>
      resources.map(({ resource }) =>
        `# version ${resource.version}\n${dump(renderResource(resource), { lineWidth: -1 })}`
      )
    );
    compare(new URL("out.yaml", folder), documents.join("---\n"));
    const findings = conversions.flatMap((conversion) =>
      conversion.findings.map((finding) =>
        `${finding.path!.join(".") || "."}: ${formatFinding(finding)}\n`
      )
    );
    compare(new URL("findings.txt", folder), findings.join(""));
  });
}

function readServices(url: URL): Service[] {
  const { defaults, services } = load(Deno.readTextFileSync(url)) as {
    defaults?: Partial<DefaultSettings>;
    services: unknown[];
  };
  return services.map((raw) => {
    const checked = check(serviceSchema, raw);
    assert(checked.ok, `${fileURLToPath(url)} is not a valid config: ${JSON.stringify(checked)}`);
    return normaliseService(checked.value, { ...DEFAULTS, ...defaults }).service;
  });
}

/** Compares with or updates a golden file. A missing file stands for an empty string. */
function compare(url: URL, actual: string): void {
  const expected = read(url);
  if (!UPDATE) return assertEquals(actual, expected, fileURLToPath(url));
  if (actual !== "") Deno.writeTextFileSync(url, actual);
  else if (expected !== "") Deno.removeSync(url);
}

function read(url: URL): string {
  try {
    return Deno.readTextFileSync(url);
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return "";
    throw error;
  }
}
