import { assert, assertEquals, assertMatch } from "@std/assert";
import { sarifLog } from "../../../../lib/app/cli/validate/sarif.ts";
import { folder, pinnace } from "../command.ts";

const BAD = `services:
  - { name: orders, ports: ["80/HTPT"] }
  - { name: billing, prts: [], ports: ["80/HTTP"] }
`;

Deno.test("SARIF: has a region for each finding, and the help of each rule", async () => {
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
  for (const { shortDescription, help, helpUri } of rules) {
    assertEquals(helpUri, undefined);
    for (const text of [help.text, help.markdown]) {
      assert(text.startsWith(shortDescription.text) && text.includes("→"), text);
    }
  }
});

Deno.test("SARIF: encodes file names, and omits the region of a finding without a line", () => {
  const files = ["a b/c:d.yaml", "<stdin>", "/x/[a]|^%#?.yaml"];
  const log = JSON.parse(JSON.stringify(sarifLog([
    { severity: "error", rule: "config/read", message: "m" },
    ...files.map((file) =>
      ({ severity: "warning", rule: "config/files", message: "m", position: { file } }) as const
    ),
  ])));
  const [first, ...rest] = log.runs[0].results;
  assertEquals([first.locations, first.level, rest[0].level], [undefined, "error", "warning"]);
  assertEquals(
    rest.map(({ locations }: { locations: unknown }) => locations),
    ["a%20b/c%3Ad.yaml", "%3Cstdin%3E", "file:///x/%5Ba%5D%7C%5E%25%23%3F.yaml"]
      .map((uri) => [{ physicalLocation: { artifactLocation: { uri } } }]),
  );
});
