import { assertEquals } from "@std/assert";
import { FindingLog } from "../../../lib/base/log/finding_log.ts";
import { Log } from "../../../lib/base/log/log.ts";
import type { Finding } from "../../../lib/base/model/finding.ts";

const finding = (message: string, line?: number): Finding => ({
  severity: "error",
  rule: "config/x",
  message,
  position: { file: "p.yaml", ...(line === undefined ? {} : { line, column: 1 }) },
  path: ["services"],
});

function bench(timeout: number) {
  const lines: string[] = [];
  const log = new Log({
    level: "info",
    format: "text",
    sink: (line) => void lines.push(line.replace(/^\S+ /, "").replace(/ {2,}/g, " ").trimEnd()),
  });
  return { lines, findings: new FindingLog(log, { timeout }) };
}

Deno.test("finding log: waits for a finding's line and column, and logs it once", () => {
  const { lines, findings } = bench(60_000);
  using _ = findings;
  findings.report([finding("bad")]);
  assertEquals(lines, []);
  findings.logNow([finding("bad", 3)]);
  findings.report([finding("bad", 3)]);
  assertEquals(lines, ["ERROR config p.yaml:3:1: error: bad [config/x] rule=config/x"]);
  findings.report([]);
  assertEquals(lines[1], "INFO config all findings are cleared");
});

Deno.test("finding log: logs a finding without line and column after the timeout", async () => {
  const { lines, findings } = bench(5);
  findings.report([finding("bad")]);
  await findings.settled();
  assertEquals(lines, ["ERROR config p.yaml: error: bad [config/x] rule=config/x"]);
});

Deno.test("finding log: a later load replaces pending findings", async () => {
  const { lines, findings } = bench(60_000);
  findings.report([finding("first")]);
  const settled = findings.settled();
  findings.report([]);
  await settled;
  await findings.settled();
  assertEquals(lines, []);
});
