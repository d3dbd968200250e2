// deno-lint-ignore-file no-console -- this script reports on standard output
/**
 * Runs the chaos tests: the real program, with well-behaved peers and a change every second, while
 * other peers, disks, networks and clocks fail. docs/contributing/chaos.md describes each part.
 * Usage: chaos.ts [PART…] [--short] [--seed N] [--rounds N] [--seconds N]
 *
 * @module
 */
import { parseArgs } from "node:util";
import type { CheckResult, PartOptions } from "./bench.ts";
import { clockJumps } from "./clock_jumps.ts";
import { crashScenario } from "./crash.ts";
import { diskFaults } from "./disk_faults.ts";
import { leaks } from "./leaks.ts";
import { networkFaults } from "./network_faults.ts";
import { pullChaos } from "./pull_bench.ts";
import { receiverCrashScenario } from "./receiver_crash.ts";
import { abuseRounds, sourceRounds } from "./rounds.ts";
import { siege } from "./siege.ts";
import { SEED } from "../seed.ts";
import { runSuite } from "../runner/suite.ts";
import { runScript } from "../../scripts/script.ts";

/** The longest short forms come first, because the parts start in this order. */
const PARTS: Readonly<Record<string, (options: PartOptions) => AsyncIterable<CheckResult>>> = {
  abuse: abuseRounds,
  sources: sourceRounds,
  async *crash({ short, seed }) {
    yield await crashScenario({ kills: short ? 30 : 1000, seed });
  },
  siege,
  leaks,
  async *disk({ short, seed }) {
    yield await diskFaults({ seed, states: short ? 3 : 10, changes: short ? 3 : 8 });
  },
  network: networkFaults,
  clock: clockJumps,
  async *pulls({ short, seed, seconds = short ? 8 : 60 }) {
    yield* await pullChaos({ short, seconds, seed });
  },
  async *"receiver-crash"({ short, seed }) {
    yield await receiverCrashScenario({ kills: short ? 12 : 300, seed });
  },
};

const { values, positionals } = parseArgs({
  args: Deno.args,
  allowPositionals: true,
  options: {
    short: { type: "boolean", default: false },
    seed: { type: "string" },
    rounds: { type: "string" },
    seconds: { type: "string" },
  },
});

function usageError(message: string): never {
  console.error(message);
  Deno.exit(2);
}

function integerFlag(name: "seed" | "rounds" | "seconds", least: number): number | undefined {
  const text = values[name];
  if (text === undefined) return undefined;
  if (/^\d+$/.test(text) && Number(text) >= least) return Number(text);
  usageError(`invalid --${name} ${text}: expected an integer of at least ${least}`);
}

const known = Object.keys(PARTS);
const unknown = positionals.find((name) => !known.includes(name));
if (unknown !== undefined) usageError(`unknown part ${unknown}; available: ${known.join(", ")}`);
const options: PartOptions = {
  short: values.short,
  seed: integerFlag("seed", 0) ?? SEED,
  rounds: integerFlag("rounds", 1) ?? 2,
  seconds: integerFlag("seconds", 1),
};

async function runPart(name: string): Promise<void> {
  const counts = { passed: 0, failed: 0 };
  const report = ({ ok, what }: CheckResult) => {
    counts[ok ? "passed" : "failed"]++;
    console.log(`${ok ? "ok  " : "FAIL"} ${name}: ${what}`);
  };
  try {
    for await (const finding of PARTS[name]!(options)) report(finding);
  } catch (error) {
    report({ ok: false, what: Deno.inspect(error) });
  }
  console.log(`${counts.passed} passed, ${counts.failed} failed`);
  Deno.exit(counts.failed === 0 ? 0 : 1);
}

/**
 * Runs this script once for each part. The long form measures latency, so its parts take turns.
 * `siege` always runs alone, because it takes a connection that gets no answer in 10 s for a hang.
 */
async function runParts(names: readonly string[]): Promise<void> {
  const flags = Deno.args.filter((arg) => !names.includes(arg));
  const script = ["run", "--allow-all", import.meta.filename!];
  const jobs = names.map((name) => ({ name, args: [...script, name, ...flags] }));
  const { alone = [], others = [] } = Object.groupBy(
    jobs,
    ({ name }) => options.short && name !== "siege" ? "others" : "alone",
  );
  await runSuite([{ jobs: alone, width: 1 }], [{ jobs: others, width: 4 }]);
}

console.log(`seed ${options.seed}, ${options.short ? "short" : "long"} form`);
const chosen = positionals.length > 0 ? positionals : known;
await runScript(() => chosen.length === 1 ? runPart(chosen[0]!) : runParts(chosen));
