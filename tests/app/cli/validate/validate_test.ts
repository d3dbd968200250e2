import { assertEquals, assertMatch } from "@std/assert";
import { findingsReportSchema } from "../../../../lib/app/cli/validate/findings_report.ts";
import { validateJsonSchema } from "../../../../scripts/status_schema.ts";
import { folder, pinnace } from "../command.ts";

const BAD = `services:
  - name: orders
    ports: ["80/HTPT"]
  - name: billing
    prts: []
    ports: ["80/HTTP"]
    endpoints: [192.0.2.1, 192.0.2.1]
`;

Deno.test("validate: prints findings to stdout, and how to explain them to stderr", async () => {
  await using dir = await folder({ "p.yaml": BAD });
  const { code, stdout, stderr } = await pinnace("validate", "--config", `${dir.path}/p.yaml`);
  assertEquals(code, 1);
  const lines = stdout.trimEnd().split("\n");
  assertEquals(lines.map((line) => /:(\d+):\d+: error: .* \[(\S+)\]$/.exec(line)?.slice(1)), [
    ["3", "istio/port-protocol"],
    ["5", "config/unknown-key"],
  ]);
  assertMatch(stderr, /run: pinnace rules config\/unknown-key istio\/port-protocol$/m);
  assertMatch(stderr, /^0 services in 1 file: 2 errors, 0 warnings$/m);
});

Deno.test("validate: sorts findings by file and line", async () => {
  const warned = (name: string) =>
    `services:\n  - name: ${name}\n    ports: ["80/HTTP"]\n    endpoints: [192.0.2.1, 192.0.2.1]\n`;
  await using dir = await folder({
    "b.yaml": `${
      warned("b")
    }  - name: c\n    ports: ["80/HTTP"]\n    endpoints: [{address: 192.0.2.1, weight: 0}]\n`,
    "a.yaml": warned("a"),
  });
  const { code, stdout } = await pinnace(
    ...["validate", "--config", dir.path, "--format", "json"],
  );
  const { findings, ...counts } = findingsReportSchema.parse(JSON.parse(stdout));
  assertEquals(
    [code, counts],
    [0, {
      files: 2,
      services: 3,
      manifests: 0,
      errors: 0,
      warnings: findings.length,
    }],
  );
  const places = findings.map(({ file = "", line }) => `${file.split("/").at(-1)}:${line}`);
  assertEquals(places, places.toSorted());
  assertEquals(new Set(places).size, 3);
});

Deno.test("validate: docs/api/validate.schema.json is up to date (run deno task schema)", async () => {
  assertEquals(await Deno.readTextFile("docs/api/validate.schema.json"), validateJsonSchema());
});

Deno.test("validate: prints each finding on one line and escapes control characters", async () => {
  await using dir = await folder({
    "p.yaml":
      '{ apiVersion: networking.istio.io/v1, kind: Gatway, metadata: { name: "a\\e[2J\\nb" } }\n',
  });
  const { stdout } = await pinnace("validate", "--config", `${dir.path}/p.yaml`);
  assertMatch(stdout, /^.*default\/a\\u\{1b\}\[2J\\nb: .*\n$/);
});
