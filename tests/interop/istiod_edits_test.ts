// timing: heavy
/**
 * Edits services behind an unmodified istiod, over `xds://` and through Kubernetes, while an Envoy
 * without retries takes requests for each. Every service is at another step of one cycle of edits,
 * so a round tries each kind of edit once. The full form makes 112 edits on each route.
 */
import { assertEquals } from "@std/assert";
import { print } from "../../scripts/script.ts";
import { scaled, variantsOf } from "../scale.ts";
import {
  activeIn,
  addressOf,
  BACKENDS,
  hostOf,
  serviceAt,
  type Step,
  STEPS,
} from "./behind_istiod/edits.ts";
import { startProxy } from "./behind_istiod/proxy.ts";
import { interopTest } from "./lib/binaries.ts";
import { ENVOY } from "./lib/envoy.ts";
import { Istiod, PLAIN_ENVOY } from "./lib/istiod.ts";
import { Kube, KUBE_PEERS } from "./lib/kube.ts";
import { Load, sendMany, sendOne, sum, type Target } from "./lib/load.ts";
import { Pinnace, type PinnaceConfig } from "./lib/pinnace.ts";
import { freePort } from "./lib/ports.ts";
import { HttpUpstream } from "./lib/upstreams.ts";
import { pause, until } from "./lib/wait.ts";

const ROUNDS = scaled(8, 1);

/** The load on each service. The deadline lets a busy machine answer late. */
const LOAD = { rate: 8, deadline: 30_000 };

/** Milliseconds of load after the last stage, while istiod passes that on. */
const AFTERMATH = 1500;

const MESH = { ...PLAIN_ENVOY.mesh, defaultHttpRetryPolicy: { attempts: 0 } };

const ROUTES = variantsOf("istiod_edits", ["xds://", "Kubernetes"]);

if (ROUTES.includes("xds://")) {
  interopTest("edits over xds:// fail no request", ["istiod", ENVOY], async () => {
    await editUnderLoad({}, ({ address }) => Istiod.start(address, {}, PLAIN_ENVOY.env, MESH));
  });
}

if (ROUTES.includes("Kubernetes")) {
  interopTest("edits in Kubernetes fail no request", ["istiod", ENVOY, ...KUBE_PEERS], async () => {
    await using kube = await Kube.start({ namespaces: ["shop", "istio-system"] });
    const sinks = [{ name: "cluster", kubernetes: { kubeconfig: kube.kubeconfig } }];
    await editUnderLoad({ sinks }, () => Istiod.inCluster(kube.kubeconfig, MESH, PLAIN_ENVOY.env));
  });
}

function stepOf(service: number, round: number): Step {
  return STEPS[(service + round) % STEPS.length]!;
}

async function editUnderLoad(
  settings: object,
  startIstiod: (pinnace: Pinnace) => Promise<Istiod>,
): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const backendPort = freePort();
  for (const name of BACKENDS) {
    stack.use(new HttpUpstream({ name, hostname: addressOf(name), port: backendPort }));
  }
  const configAt = (round: number): PinnaceConfig => ({
    ...settings,
    push: { guard: 1 }, // the rounds together remove most routes
    services: STEPS.map((_, service) => serviceAt(stepOf(service, round), service, backendPort)),
  });
  const pinnace = stack.use(await Pinnace.start(configAt(0)));
  const istiod = stack.use(await startIstiod(pinnace));
  const port = freePort();
  const envoy = stack.use(await startProxy(istiod.xds, port));
  const targets = STEPS.map((_, service) => ({
    url: `http://127.0.0.1:${port}/`,
    host: hostOf(service),
  }));
  for (const target of targets) await until(`${target.host} answers`, () => sendOne(target));

  const faults: string[] = [];
  let answered = 0;
  for (let round = 1; round <= ROUNDS; round++) {
    await using loading = new AsyncDisposableStack();
    const loads = targets.map((target) => loading.use(new Load(target, LOAD)));
    await pinnace.write(configAt(round));
    const { code, err } = await pinnace.command(["status", "--wait"]);
    assertEquals(code, 0, err);
    faults.push(...await findOldTraffic(targets, round));
    await pause(AFTERMATH);
    for (const [service, load] of loads.entries()) {
      const { answers, failures } = await load.stop();
      const step = stepOf(service, round);
      const allowed = new Set([...activeIn(stepOf(service, round - 1)), ...activeIn(step)]);
      const idle = answers.keys().filter((backend) => !allowed.has(backend));
      faults.push(
        ...idle.map((backend) => `${step.edit}: the idle backend ${backend} got traffic`),
      );
      faults.push(...failures.entries().map(([why, count]) => `${step.edit}: ${count} x ${why}`));
      answered += sum(answers);
    }
  }
  print(`${ROUNDS * STEPS.length} edits, ${answered} requests answered`);
  assertEquals(faults, []);
  assertEquals(sum(await envoy.stats("upstream_rq_retry$")), 0);
}

/** Once `status --wait` has returned, the old machines may be shut down. */
async function findOldTraffic(targets: readonly Target[], round: number): Promise<string[]> {
  const found = await Promise.all(targets.map(async (target, service) => {
    const { answers, failures } = await sendMany(target, 10, 1);
    const step = stepOf(service, round);
    const old = answers.keys().filter((backend) => !activeIn(step).includes(backend));
    return [...old, ...failures.keys()].map((what) => `${step.edit}: after the wait: ${what}`);
  }));
  return found.flat();
}
