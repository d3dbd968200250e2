/**
 * The program that runs in the network namespace. It sends each probe through both Envoys, and
 * prints one {@link Report} for each case as a line of JSON.
 *
 * @module
 */
import { dump } from "js-yaml";
import { serveSecrets } from "./agent.ts";
import { allowanceFor, type Outcomes, type Setting } from "./allowances.ts";
import { Backends } from "./backends.ts";
import { selectedCases } from "./cases.ts";
import { NO_ANSWER, type Probe, send, showProbe } from "./client.ts";
import { type Case, portsOf } from "./manifest.ts";
import { prepareNetwork, redirect, type Side, SOURCE } from "./network.ts";
import { danglingPorts, Planes } from "./planes.ts";
import { probesOf } from "./probes.ts";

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

const SIDES: readonly Side[] = ["istiod", "pinnace"];

const CONCURRENCY = 8;

/**
 * How often a probe is repeated while its outcomes differ. Load balancing makes outcomes sets, and
 * 150 tries miss a backend with a tenth of the traffic once in seven million times.
 */
const TRIES = { overlapping: 150, disjoint: 16, unanswered: 2 };

/** A case ends early with this many problems. */
const MAX_PROBLEMS = 12;

const folder = Deno.args[0]!;
const keyPair = await prepareNetwork(folder);
const backends = new Backends(keyPair);
await serveSecrets(keyPair);
let lastId = 0;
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
  const one = setting.case;
  backends.forget();
  const allowed: Record<string, number> = {};
  const problems: string[] = [];
  let [probes, reached] = [0, 0];
  const queue = probesOf(one).values();
  await Promise.all(Array.from({ length: CONCURRENCY }, async () => {
    for (const probe of queue) {
      if (problems.length >= MAX_PROBLEMS) return;
      const { istiod, pinnace, verdict } = await compareProbe(setting, probe);
      probes++;
      if (verdict === "same") reached += Number(istiod.some((fact) => fact.startsWith("backend")));
      else if (verdict !== undefined) allowed[verdict] = (allowed[verdict] ?? 0) + 1;
      else {
        const [theirs, ours] = [istiod, pinnace].map((facts) => facts.join("\n           "));
        problems.push(`${showProbe(probe)}\n  istiod:  ${theirs}\n  pinnace: ${ours}`);
      }
    }
  }));
  return { name: one.name, probes, reached, allowed, problems };
}

/** The verdict is `same`, the name of an allowance, or undefined. */
async function compareProbe(
  setting: Setting,
  probe: Probe,
): Promise<Outcomes & { verdict?: string }> {
  const id = ++lastId;
  const answers = { istiod: new Set<string>(), pinnace: new Set<string>() };
  const factsOf = (side: Side) => [...answers[side], ...backends.arrivals(`${side}${id}`)].sort();
  for (let tries = 1;; tries++) {
    await Promise.all(SIDES.map(async (side) => {
      answers[side].add(await send(probe, SOURCE[side], `${side}${id}`));
    }));
    const outcomes = { istiod: factsOf("istiod"), pinnace: factsOf("pinnace") };
    if (String(outcomes.istiod) === String(outcomes.pinnace)) {
      return { ...outcomes, verdict: "same" };
    }
    const verdict = allowanceFor({ ...outcomes, ...setting, probe });
    if (verdict !== undefined) return { ...outcomes, verdict };
    if (tries >= triesFor(outcomes)) return outcomes;
  }
}

function triesFor({ istiod, pinnace }: Outcomes): number {
  if ([...istiod, ...pinnace].includes(NO_ANSWER)) return TRIES.unanswered;
  const overlap = istiod.some((fact) => pinnace.includes(fact) && !fact.startsWith("200"));
  return overlap ? TRIES.overlapping : TRIES.disjoint;
}
