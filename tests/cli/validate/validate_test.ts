import { assert, assertEquals, assertMatch } from "@std/assert";
import { findingsReportSchema } from "../../../lib/cli/validate/findings_report.ts";
import { ruleLink } from "../../../lib/cli/validate/rule_docs.ts";
import { RULE_SUMMARIES } from "../../../lib/cli/validate/rule_summaries.ts";
import { sarifLog } from "../../../lib/cli/validate/sarif.ts";
import { RULES } from "../../../lib/convert/registry.ts";
import { ruleSummaries } from "../../../scripts/rule_summaries.ts";
import { validateJsonSchema } from "../../../scripts/status_schema.ts";
import { sources } from "../../source_files.ts";
import { folder, pinnace } from "../command.ts";

const BAD = `services:
  - name: orders
    ports: ["80/HTPT"]
  - name: billing
    prts: []
    ports: ["80/HTTP"]
    endpoints: [192.0.2.1, 192.0.2.1]
`;

const RULES_PAGE = Deno.readTextFileSync(new URL("../../../docs/rules.md", import.meta.url));

Deno.test("validate: prints findings to stdout and rule links to stderr", async () => {
  await using dir = await folder({ "p.yaml": BAD });
  const { code, stdout, stderr } = await pinnace("validate", "--config", `${dir.path}/p.yaml`);
  assertEquals(code, 1);
  const lines = stdout.trimEnd().split("\n");
  assertEquals(lines.map((line) => /:(\d+):\d+: error: .* \[(\S+)\]$/.exec(line)?.slice(1)), [
    ["3", "istio/port-protocol"],
    ["5", "config/unknown-key"],
  ]);
  assertMatch(stderr, /^\[istio\/port-protocol\] +docs\/rules\.md#istioport-protocol$/m);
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
  assertEquals([code, counts], [0, {
    files: 2,
    services: 3,
    manifests: 0,
    errors: 0,
    warnings: findings.length,
  }]);
  const places = findings.map(({ file = "", line }) => `${file.split("/").at(-1)}:${line}`);
  assertEquals(places, places.toSorted());
  assertEquals(new Set(places).size, 3);
});

Deno.test("validate: SARIF has a rule and a region for each finding", async () => {
  await using dir = await folder({ "a b.yaml": BAD });
  const { code, stdout } = await pinnace(
    ...["validate", "--config", `${dir.path}/a b.yaml`, "--format", "sarif"],
  );
  assertEquals(code, 1);
  const { version, runs: [{ tool: { driver: { rules } }, results }] } = JSON.parse(stdout);
  assertEquals([version, results.length], ["2.1.0", 2]);
  for (const { ruleId, ruleIndex, level, locations: [place] } of results) {
    assertEquals(rules[ruleIndex].id, ruleId);
    assertEquals(level, "error");
    const { artifactLocation: { uri }, region } = place.physicalLocation;
    assertMatch(uri, /^file:\/\/\/.*\/a%20b\.yaml$/);
    assert(region.startLine > 0 && region.startColumn > 0);
  }
  for (const { shortDescription, helpUri, id } of rules) {
    assertEquals(helpUri, ruleLink(id));
    assert(shortDescription.text.length > id.length, shortDescription.text);
  }
});

Deno.test("validate: SARIF omits the region of a finding without a line", () => {
  const log = JSON.parse(JSON.stringify(sarifLog([
    { severity: "warning", rule: "config/files", message: "m", position: { file: "a b/c.yaml" } },
    { severity: "error", rule: "config/read", message: "m" },
  ])));
  const [one, two] = log.runs[0].results;
  assertEquals(one.locations, [
    { physicalLocation: { artifactLocation: { uri: "a%20b/c.yaml" } } },
  ]);
  assertEquals([two.locations, two.level, one.level], [undefined, "error", "warning"]);
});

Deno.test("rule docs: every rule has a heading in docs/rules.md and a summary", () => {
  const anchors = new Set(
    [...RULES_PAGE.matchAll(/^#+ (.+)$/gm)].map(([, heading]) =>
      heading!.toLowerCase().replace(/[^a-z0-9 -]/g, "").replaceAll(" ", "-")
    ),
  );
  const named = sources("lib")
    .flatMap(({ text }) =>
      [...text.matchAll(/"((?:config|store)\/[a-z][a-z-]+)"/g)].map(([, id]) => id!)
    );
  assert(named.length > 50 && RULES.length > 40);
  for (const id of [...named, ...RULES.map(({ id }) => id)]) {
    const [page, anchor = ""] = ruleLink(id).split("#");
    assertEquals([page, anchors.has(anchor)], ["docs/rules.md", true], id);
    assert(Object.hasOwn(RULE_SUMMARIES, id), `docs/rules.md has no summary for ${id}`);
  }
});

Deno.test("rule docs: the summaries match docs/rules.md (run deno task schema)", () => {
  assertEquals({ ...RULE_SUMMARIES }, { ...ruleSummaries(RULES_PAGE) });
  const page =
    "### istio/a\n\n_error_. It is e.g. `b`. And [so](x) on.\n\n| `config/c` | A [d](e) |\n";
  assertEquals(ruleSummaries(page), { "config/c": "A d", "istio/a": "It is e.g. b" });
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
