/**
 * The program that runs in the network namespace. It sends each probe through both Envoys, and
 * prints one {@link Report} for each case as a line of JSON.
 *
 * @module
 */
import { dump } from "js-yaml";
import { serveSecrets } from "./agent.ts";
import type { Setting } from "./allowances.ts";
import { Backends } from "./backends.ts";
import { selectedCases } from "./cases.ts";
import { type Case, portsOf } from "./manifest.ts";
import { prepareNetwork, redirect, type Side } from "./network.ts";
import { danglingPorts, Planes } from "./planes.ts";
import { probesOf } from "./probes.ts";
import { SAME, Trial } from "./trial.ts";

export type Report = {
  readonly name: string;
  readonly probes: number;
  /** The number of probes that reached the same backends on both sides. */
  readonly reached: number;
  /** The number of differences by allowance. */
  readonly allowed: Readonly<Record<string, number>>;
  /** The other differences, or the error that ended the case. */
  readonly problems: readonly string[];
};

const CONCURRENCY = 8;

/**
 * How often a probe is sent while its outcomes differ. 150 tries miss a backend with a tenth of the
 * traffic once in seven million times.
 */
const TRIES = { together: 8, alone: 150 };

/** A case ends early with this many problems. */
const MAX_PROBLEMS = 6;

const folder = Deno.args[0]!;
const keyPair = await prepareNetwork(folder);
const backends = new Backends(keyPair);
await serveSecrets(keyPair);
{
  await using planes = await Planes.start(folder);
  for (const one of selectedCases()) {
    const report = await compareCase(planes, one).catch((error): Report => {
      return { name: one.name, probes: 0, reached: 0, allowed: {}, problems: [String(error)] };
    });
    await Deno.stdout.write(new TextEncoder().encode(`${JSON.stringify(report)}\n`));
  }
}
Deno.exit();

async function compareCase(planes: Planes, one: Case): Promise<Report> {
  await keep(one, "yaml", () => one.manifests.map((manifest) => dump(manifest)).join("---\n"));
  backends.open(portsOf(one));
  await Promise.all([redirect(portsOf(one)), planes.load(one)]);
  while (true) {
    await using stack = new AsyncDisposableStack();
    const start = async (side: Side) => {
      const envoy = stack.use(await planes.envoy(side, one.namespace));
      await keep(one, `${side}.json`, async () => {
        return JSON.stringify(Object.fromEntries(await envoy.configDump()), null, 1);
      });
      return envoy;
    };
    await start("pinnace");
    const changes = await planes.istiodChanges();
    const sidecar = await start("istiod");
    const report = await probeCase({ case: one, danglingPorts: await danglingPorts(sidecar) });
    if (report.problems.length === 0 || await planes.istiodChanges() === changes) return report;
  }
}

/** Writes a file about a case to the folder `MEANING_KEEP`, if that is set. */
async function keep(one: Case, suffix: string, text: () => string | Promise<string>) {
  const kept = Deno.env.get("MEANING_KEEP");
  if (kept === undefined) return;
  await Deno.mkdir(kept, { recursive: true });
  await Deno.writeTextFile(`${kept}/${one.name.replaceAll(/\W+/g, "-")}.${suffix}`, await text());
}

async function probeCase(setting: Setting): Promise<Report> {
  backends.forget();
  const trials = probesOf(setting.case).map((probe) => new Trial(probe, setting, backends));
  const queue = trials.values();
  await Promise.all(Array.from({ length: CONCURRENCY }, async () => {
    for (const trial of queue) await trial.repeat(TRIES.together);
  }));
  const problems: string[] = [];
  // Concurrent probes can fall into step with round robin, so the rest take turns.
  for (const trial of trials) {
    await trial.repeat(TRIES.alone);
    if (trial.verdict === undefined && problems.push(trial.describe()) >= MAX_PROBLEMS) break;
  }
  const allowed: Record<string, number> = {};
  for (const { verdict = SAME } of trials) {
    if (verdict !== SAME) allowed[verdict] = (allowed[verdict] ?? 0) + 1;
  }
  const reached = trials.filter((trial) => trial.reachedBackend).length;
  return { name: setting.case.name, probes: trials.length, reached, allowed, problems };
}
