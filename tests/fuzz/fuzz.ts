/**
 * Runs the fuzzers: `deno task fuzz [NAME…] [--short] [--seed N] [--count N] [--case N]`. Without
 * names, runs all of them. The last line reports how many passed and failed.
 *
 * @module
 */
import { parseArgs } from "node:util";
import { configFuzzer } from "./config_fuzzer.ts";
import { byCases, type Fuzzer, type Outcome } from "./fuzzer.ts";
import { http2FilterFuzzer } from "./http2_filter_fuzzer.ts";
import { patchFuzzer } from "./patch_fuzzer.ts";
import { pushFuzzer } from "./push_fuzzer.ts";
import { snapshotFuzzer } from "./snapshot_fuzzer.ts";
import { sourceFuzzer } from "./source_fuzzer.ts";
import { transcriptFuzzer } from "./transcript_fuzzer.ts";
import { SEED } from "../seed.ts";

const FUZZERS: readonly Fuzzer[] = [
  byCases(configFuzzer),
  byCases(http2FilterFuzzer),
  transcriptFuzzer,
  byCases(snapshotFuzzer),
  byCases(patchFuzzer),
  byCases(sourceFuzzer),
  byCases(pushFuzzer),
];

/** The number of outcome categories printed per fuzzer, most frequent first. */
const MAX_CATEGORIES = 20;

/** The progress reporting interval in milliseconds. */
const PROGRESS = 60_000;

/** The size of a short run relative to a long one. */
const SHORT = 1 / 50;

interface Options {
  readonly names: readonly string[];
  readonly seed: number;
  readonly short: boolean;
  readonly count?: number;
  readonly only?: number;
}

function readOptions(args: string[]): Options {
  const { values, positionals: names } = parseArgs({
    args,
    allowPositionals: true,
    options: {
      short: { type: "boolean", default: false },
      seed: { type: "string" },
      count: { type: "string" },
      case: { type: "string" },
    },
  });
  const unknown = names.filter((name) => !FUZZERS.some((one) => one.name === name));
  if (unknown.length > 0) {
    throw new Error(
      `unknown fuzzer ${unknown}; available: ${FUZZERS.map(({ name }) => name).join(", ")}`,
    );
  }
  const [count, only] = [numberOf(values.count), numberOf(values.case)];
  return {
    names: names.length > 0 ? names : FUZZERS.map(({ name }) => name),
    seed: numberOf(values.seed) ?? SEED,
    short: values.short,
    ...(count === undefined ? {} : { count }),
    ...(only === undefined ? {} : { only }),
  };
}

function numberOf(text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  if (!/^\d{1,10}$/.test(text)) throw new Error(`invalid integer ${text}`);
  return Number(text);
}

function print(text: string): void {
  // deno-lint-ignore no-console -- this script reports on standard output
  console.log(text);
}

async function run(fuzzer: Fuzzer, options: Options): Promise<boolean> {
  const { seed, short, only } = options;
  const count = options.count ?? Math.ceil(fuzzer.count * (short ? SHORT : 1));
  const start = performance.now();
  let printed = start;
  const outcome = await fuzzer.run({
    seed,
    count,
    ...(only === undefined ? {} : { only }),
    progress(cases) {
      if (performance.now() < printed + PROGRESS) return;
      printed = performance.now();
      print(`${fuzzer.name}: ${cases} of ${count}`);
    },
  });
  const seconds = (performance.now() - start) / 1000;
  for (const failure of outcome.failures) print(`\n${failure}\n`);
  const verdict = outcome.failures.length > 0 ? "FAILED" : "ok";
  print(
    `${fuzzer.name}: ${verdict}, ${outcome.cases} cases in ${seconds.toFixed(1)} s: ${
      tallyOf(outcome)
    }`,
  );
  return outcome.failures.length === 0;
}

function tallyOf({ tally }: Outcome): string {
  const sorted = Object.entries(tally).sort(([, a], [, b]) => b - a);
  const printed = sorted.slice(0, MAX_CATEGORIES).map(([sort, count]) => `${count} ${sort}`);
  const left = sorted.length - printed.length;
  return [...printed, ...(left > 0 ? [`and ${left} more categories`] : [])].join(", ");
}

if (import.meta.main) {
  const options = readOptions(Deno.args);
  print(`fuzz: seed ${options.seed}`);
  let [passed, failed] = [0, 0];
  for (const name of options.names) {
    const fuzzer = FUZZERS.find((one) => one.name === name)!;
    if (await run(fuzzer, options)) passed++;
    else failed++;
  }
  print(`${passed} passed, ${failed} failed`);
  if (failed > 0) Deno.exitCode = 1;
}
