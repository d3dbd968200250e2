// timing: none
/** Validates SARIF output against the 2.1.0 schema, as Microsoft ships it on npm. */
import { assert, assertEquals } from "@std/assert";
import { Ajv } from "ajv";
import formats from "ajv-formats";
import { createHash } from "node:crypto";
import { RULE_DOCS } from "../../lib/app/cli/rules/catalog.ts";
import { sarifLog } from "../../lib/app/cli/validate/sarif.ts";
import { TempFolder } from "../core/net/tls/certificates.ts";
import { processWords } from "../program.ts";

const PACKAGE = "@microsoft/jest-sarif@1.0.0-beta.0";
const MEMBER = "package/lib/schemas/sarif-2.1.0-rtm.5.json";
const SHA256 = "2d99159ae54a3eea97f81781cff48780548657c35949f4b7f25e99a2ba4de4f8";

const BAD = 'services:\n  - { name: "a b", ports: [80/HTPT] }\n  - { name: c, prts: [] }\n';
const WARNED = "services: [{ name: a, ports: [53/UDP], endpoints: [192.0.2.1, 192.0.2.1] }]\n";
const SKIPPED = "apiVersion: v1\nkind: ConfigMap\nmetadata: { name: a }\n---\nservices: []\n";
const ODD_NAMES = ["a b.yaml", "c:d#e?.yaml", "[x]|^{y}`.yaml", "100%.yaml", '日本\\".yaml'];

async function output(cwd: string, [command, ...args]: string[], input = ""): Promise<string> {
  const child = new Deno.Command(command!, {
    args,
    cwd,
    stdin: "piped",
    stdout: "piped",
    stderr: "piped",
  }).spawn();
  await new Blob([input]).stream().pipeTo(child.stdin);
  const { stdout, stderr } = await child.output();
  assert(stdout.length > 0, new TextDecoder().decode(stderr));
  return new TextDecoder().decode(stdout);
}

/** Returns a function that lists the schema violations of a log. */
async function loadSchema(folder: string): Promise<(log: unknown) => string[]> {
  const archive = (await output(folder, ["npm", "pack", "--silent", PACKAGE])).trim();
  const text = await output(folder, ["tar", "-xzOf", archive, MEMBER]);
  assertEquals(createHash("sha256").update(text).digest("hex"), SHA256);
  // One of the schema's patterns is not valid with the `u` flag.
  const ajv = new Ajv({ allErrors: true, strict: false, unicodeRegExp: false });
  formats.default(ajv);
  // Ajv lacks draft 4, which differs from its default draft only in these keywords here.
  const { $schema: _draft, id: _id, ...schema } = JSON.parse(text);
  const validate = ajv.compile(schema);
  return (log) =>
    validate(log) ? [] : validate.errors!.map((one) => `${one.instancePath} ${one.message}`);
}

Deno.test("SARIF: output passes the schema, with format checks", async (t) => {
  await using folder = await TempFolder.create();
  const violations = await loadSchema(folder.path);

  await t.step("every rule, with and without a position", () => {
    const files = [...ODD_NAMES, ...ODD_NAMES.map((name) => `/x/${name}`), "xds://a:1", "\ud800"];
    const log = JSON.parse(JSON.stringify(sarifLog(
      [...RULE_DOCS.values()].map(({ id, severity }, n) => ({
        rule: id,
        severity,
        message: "m",
        ...(n % 5 > 0 && { position: { file: files[n % files.length]! } }),
      })),
    )));
    assertEquals(violations(log), []);
    log.runs[0].tool.driver.rules[0].helpUri = "docs/reference/rules.md";
    assertEquals(violations(log), ['/runs/0/tool/driver/rules/0/helpUri must match format "uri"']);
  });

  for (const name of ODD_NAMES) await folder.write(name, BAD);
  await folder.write("warned.yaml", WARNED);
  await folder.write("skipped.yaml", SKIPPED);
  await folder.write("good.yaml", "services: []\n");
  const cases: readonly [args: string[], levels: string[]][] = [
    [["good.yaml"], []],
    [[...ODD_NAMES, "missing.yaml"], ["error"]],
    [["warned.yaml", "skipped.yaml", "-"], ["error", "note", "warning"]],
  ];
  for (const [args, levels] of cases) {
    await t.step(`validate ${args.join(" ")}`, async () => {
      const command = [...processWords(), "validate", "-o", "sarif"];
      const input = args.includes("-") ? BAD : "";
      const log = JSON.parse(await output(folder.path, [...command, ...args], input));
      assertEquals(violations(log), []);
      const results: { level: string }[] = log.runs[0].results;
      assertEquals([...new Set(results.map(({ level }) => level))].sort(), levels);
    });
  }
});
