/**
 * Runs `pinnace check` on many sinks at once, and compares their reports.
 *
 * @module
 */
import { assertEquals, assertMatch } from "@std/assert";
import type { EntryReport } from "../../../../lib/app/cli/check/report.ts";
import type { TempFolder } from "../../../core/net/tls/certificates.ts";
import { pinnace } from "../command.ts";

export type Config = Readonly<Record<string, unknown>>;

/** An entry of `sinks`, and the pattern for its {@link summary}. */
export type Case = readonly [sink: Config, expected: RegExp];

/** Returns a report on one line, such as `dns tcp; failed tls: DETAIL => REMEDY`. */
export function summary({ steps }: EntryReport): string {
  const passed = steps.filter(({ status }) => status === "ok").map(({ step }) => step).join(" ");
  const others = steps.filter(({ status }) => status !== "ok")
    .map(({ status, step, detail, remedy }) => `${status} ${step}: ${detail} => ${remedy}`);
  return [passed, ...others].join("; ");
}

/** Writes a configuration, and returns its path. */
export function writeConfig(folder: TempFolder, config: Config): Promise<string> {
  const text = JSON.stringify({ instance: "edge", listen: [], ...config });
  return folder.write(`${crypto.randomUUID()}.yaml`, text);
}

/** Checks the cases as sinks of one configuration, and returns the output. */
export async function assertCases(
  folder: TempFolder,
  cases: Readonly<Record<string, Case>>,
  config: Config = {},
): Promise<string> {
  const sinks = Object.entries(cases).map(([name, [sink]]) => ({ ...sink, name }));
  const path = await writeConfig(folder, { ...config, sinks });
  const { code, stdout, stderr } = await pinnace("check", path, "--format", "json");
  const { ok, errors, checks } = JSON.parse(stdout);
  assertEquals([errors, stderr], [[], ""]);
  const reports: EntryReport[] = checks;
  assertEquals(reports.map(({ name }) => name), Object.keys(cases));
  const wrong = reports.filter((one) => !cases[one.name]![1].test(summary(one)));
  assertEquals(wrong.map((one) => `${one.name}: ${summary(one)}`), []);
  for (const { steps } of reports) {
    for (const step of steps) if (step.status === "failed") assertMatch(step.remedy!, /\w/);
  }
  const passed = reports.every(({ result }) => result === "passed");
  assertEquals([ok, code], [passed, passed ? 0 : 1]);
  return stdout;
}

/** Returns a service in a namespace. */
export function service(namespace: string): Config {
  const hosts = [`web.${namespace}.example.com`];
  return { name: "web", namespace, hosts, ports: ["80/HTTP"], endpoints: ["10.0.0.1"] };
}
