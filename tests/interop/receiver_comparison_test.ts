// timing: none
/**
 * Runs the comparison of `tests/comparison/` in real time, against a real API server.
 */
import { fail } from "@std/assert";
import { assertExpected, CASES } from "../comparison/cases.ts";
import { describeFailure, type Outcome, runCase } from "../comparison/comparison.ts";
import { type Case, KINDS } from "../comparison/events.ts";
import { prepareThread } from "../comparison/process.ts";
import { randomCase } from "../comparison/random_case.ts";
import type { Cluster } from "../comparison/replica.ts";
import type { Time } from "../comparison/simulation.ts";
import { runsInFull, scaled } from "../scale.ts";
import { SEED } from "../seed.ts";
import {
  ISTIO_RULE,
  LEASE_RULE,
  runScenarios,
  type Scenario,
  type Scenarios,
} from "./kubernetes/scenario.ts";
import { interopTest } from "./lib/binaries.ts";
import { KUBE_PEERS } from "./lib/kube.ts";
import { LEASES, SERVICE_ENTRIES } from "./lib/kube_resources.ts";
import { pause, until } from "./lib/wait.ts";

const SEEDS = Array.from({ length: scaled(20, 3) }, (_, at) => SEED + at);
const LENGTH = scaled(16, 8);

/** Milliseconds. */
const PATIENCE = 20_000;

const REAL_TIME: Time = {
  sleep: pause,
  until: async (what, isDone) => void await until(what, isDone),
  finish: (_what, work) => work,
};

async function runOnCluster(one: Case, { kube, name, limitedUser }: Scenario): Promise<Outcome> {
  // All cases have the same sites, so `cluster remove` must not see the other namespaces.
  await kube.grant(limitedUser, [ISTIO_RULE, LEASE_RULE], name);
  const cluster: Cluster = {
    namespace: name,
    server: { server: kube.url, "certificate-authority-data": btoa(kube.credentials.ca) },
    token: kube.credentials.token(limitedUser),
    send: (_request, forward) => forward(),
    list: (plural) =>
      kube.list(plural === LEASES.plural ? LEASES : { ...SERVICE_ENTRIES, plural }, name),
  };
  return await runCase(one, { time: REAL_TIME, cluster, patience: PATIENCE });
}

const RANDOM: Scenarios = Object.fromEntries(SEEDS.map((seed) => [`seed ${seed}`, async (s) => {
  const drawn = randomCase(seed, LENGTH);
  const outcome = await runOnCluster(drawn, s);
  if (outcome.violations.length > 0) fail(`\n${describeFailure(drawn, outcome)}`);
}]));

const HAS_ALL_CASES = runsInFull("the fixed cases without a failed write");

const FIXED: Scenarios = Object.fromEntries(
  Object.entries(CASES)
    .filter(([, { events }]) => HAS_ALL_CASES || events.some(({ refusing }) => refusing))
    .map(([name, one]) => [name, async (s) => assertExpected(one, await runOnCluster(one, s))]),
);

interopTest("both receivers after the same events", KUBE_PEERS, async (t) => {
  using _ = prepareThread();
  await runScenarios(t, { ...RANDOM, ...FIXED }, { crds: KINDS });
});
