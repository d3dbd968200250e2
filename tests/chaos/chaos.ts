// deno-lint-ignore-file no-console -- this script reports on standard output
/**
 * Runs the chaos tests: the real program, with well-behaved peers and a change every second, while
 * other peers, disks, networks and clocks fail. docs/chaos.md describes each part.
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

const PARTS: Readonly<Record<string, (options: PartOptions) => AsyncIterable<CheckResult>>> = {
  siege,
  leaks,
  async *disk({ short, seed }) {
    yield await diskFaults({ seed, states: short ? 3 : 10, changes: short ? 3 : 8 });
  },
  network: networkFaults,
  clock: clockJumps,
  abuse: abuseRounds,
  sources: sourceRounds,
  async *pulls({ short, seed, seconds = short ? 8 : 60 }) {
    yield* await pullChaos({ seconds, seed });
  },
  async *crash({ short, seed }) {
    yield await crashScenario({ kills: short ? 100 : 1000, seed });
  },
  async *"receiver-crash"({ short, seed }) {
    yield await receiverCrashScenario({ kills: short ? 30 : 300, seed });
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
  seed: integerFlag("seed", 0) ?? Date.now() % 1_000_000,
  rounds: integerFlag("rounds", 1) ?? 2,
  seconds: integerFlag("seconds", 1),
};

const counts = { passed: 0, failed: 0 };
console.log(`seed ${options.seed}, ${options.short ? "short" : "long"} form`);
for (const name of positionals.length > 0 ? positionals : known) {
  const began = performance.now();
  const report = ({ ok, what }: CheckResult) => {
    counts[ok ? "passed" : "failed"]++;
    console.log(`${ok ? "ok  " : "FAIL"} ${name}: ${what}`);
  };
  try {
    for await (const finding of PARTS[name]!(options)) report(finding);
  } catch (error) {
    report({ ok: false, what: Deno.inspect(error) }); // continue with the other parts
  }
  console.log(`     ${name} took ${Math.round((performance.now() - began) / 1000)} s`);
}
console.log(`${counts.passed} passed, ${counts.failed} failed`);
Deno.exit(counts.failed === 0 ? 0 : 1);
