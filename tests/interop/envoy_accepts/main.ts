/** The program that runs in the network namespace. It prints one {@link Report} as a line of JSON. */
import { FULL, scaled } from "../../scale.ts";
import { SEED } from "../../seed.ts";
import { serveSecrets } from "../envoy_meaning/agent.ts";
import { Dice } from "../envoy_meaning/dice.ts";
import { prepareNetwork } from "../envoy_meaning/network.ts";
import { type Case, combinations, describe, isValidForIstio, singleValues } from "./cases.ts";
import { type Fault, Mesh, type Outcome } from "./mesh.ts";
import type { ProxyName } from "./proxies.ts";
import type { Site } from "./site.ts";

export type Report = {
  readonly sent: number;
  readonly admitted: number;
  /** What Envoy rejected of the invited site's objects. */
  readonly faults: readonly string[];
  /** What it rejected of an invalid header variable from a source that is not confined. */
  readonly control: readonly string[];
};

/** istiod's work grows with the square of this. */
const BATCH_SIZE = 150;

async function tryAll(
  mesh: Mesh,
  site: Site,
  cases: readonly Case[],
  proxies: readonly ProxyName[],
): Promise<Outcome> {
  const outcomes: Outcome[] = [];
  for (let at = 0; at < cases.length; at += BATCH_SIZE) {
    outcomes.push(await mesh.try(site, cases.slice(at, at + BATCH_SIZE), proxies));
  }
  return {
    admitted: outcomes.flatMap(({ admitted }) => admitted),
    faults: outcomes.flatMap(({ faults }) => faults),
  };
}

/** Envoy gives the cause last, after a dump of the resource. */
function linesOf(faults: readonly Fault[]): string[] {
  const lines = faults.map(({ proxy, reason, culprit }) => {
    const cause = reason.replaceAll(/\s+/g, " ").slice(-200);
    return `${culprit ? describe(culprit) : "a shared resource"}: ${proxy}: ${cause}`;
  });
  return [...new Set(lines)];
}

async function run(): Promise<Report> {
  await using stack = new AsyncDisposableStack();
  const mesh = await Mesh.start(stack);
  const site = stack.use(mesh.connect("invited"));
  const dice = new Dice(SEED);
  const all = singleValues(dice);
  const singles = all.filter(() => FULL || dice.chance(0.05)).filter(isValidForIstio);
  const first = await tryAll(mesh, site, singles, ["sidecar", "gateway"]);
  const combined = combinations(dice, first.admitted, scaled(1500, 60));
  const second = await tryAll(mesh, site, combined, ["sidecar", "gateway", "IPv6 sidecar"]);
  const invalid = all.find((one) => /request\.set = .*: "%NO_SUCH%"/.test(describe(one)))!;
  const control = await mesh.try(stack.use(mesh.connect("trusted")), [invalid], ["sidecar"]);
  return {
    sent: singles.length + combined.length,
    admitted: first.admitted.length + second.admitted.length,
    faults: linesOf([...first.faults, ...second.faults]),
    control: linesOf(control.faults),
  };
}

await serveSecrets(await prepareNetwork(Deno.args[0]!));
// deno-lint-ignore no-console
console.log(JSON.stringify(await run()));
Deno.exit(0);
