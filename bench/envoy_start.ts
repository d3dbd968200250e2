/**
 * Measures the time from the start of a control plane until a real Envoy is ready with clusters,
 * endpoints, listeners and routes. Pinnace and istiod read the same ServiceEntry manifests.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { dump } from "js-yaml";
import { Envoy } from "../tests/interop/lib/envoy.ts";
import { bootstrapFor } from "../tests/interop/lib/envoy_bootstrap.ts";
import { Istiod, PLAIN_ENVOY } from "../tests/interop/lib/istiod.ts";
import type { Process } from "../tests/interop/lib/process.ts";
import type { Figures } from "./figures.ts";
import { type BenchContext, NAMESPACE, PinnaceServer } from "./pinnace_server.ts";
import { LONG_WAIT, pause, usageAtRest, usageOf, waitUntilIdle } from "./programs.ts";

const SERVICES_PER_FILE = 100;

const PORT = 8080;

/** Milliseconds until memory counts as being at rest. Pinnace stores its views meanwhile. */
const REST = 5000;

/** Like Istio's bootstrap, this omits the statistics of each cluster, which dominate Envoy's time. */
const STATISTICS = [
  { prefix: "cluster_manager." },
  { prefix: "listener_manager." },
  { contains: ".rds." },
  { suffix: ".membership_total" },
];

/** Measures Pinnace with an empty store, and then with the store that this run leaves. */
export async function measurePinnaceStart(
  context: BenchContext,
  services: number,
): Promise<Figures> {
  await using pinnace = await preparePinnace(context, services);
  const first = await timePinnace(pinnace, services, () => usageOfStart(pinnace.process));
  await waitUntilIdle(pinnace.process);
  const alone = await timeEnvoy(Date.now(), pinnace.address, services);
  await pinnace.process[Symbol.asyncDispose]();
  const restarted = await timePinnace(pinnace, services);
  return { ...first, envoyRestarted: restarted.envoyReady!, envoyAlone: alone.envoyReady! };
}

/** Measures a first start that neither reads nor writes a code cache, as that of the binary. */
export async function measureUncachedStart(
  context: BenchContext,
  services: number,
): Promise<Figures> {
  await using pinnace = await preparePinnace(context, services);
  const usage = (): Figures => {
    const { cpu, peak } = usageOf(pinnace.process);
    return { uncachedCpu: cpu, uncachedPeak: peak };
  };
  const { envoyReady, ...used } = await timePinnace(pinnace, services, usage, ["--no-code-cache"]);
  return { uncachedReady: envoyReady!, ...used };
}

/** Measures istiod. It stores nothing, so a restart is the same as its first start. */
export async function measureIstiodStart(
  context: BenchContext,
  services: number,
): Promise<Figures> {
  const folder = await writeManifests(context, services);
  const from = Date.now();
  await using istiod = await Istiod.fromFiles(folder, PLAIN_ENVOY.mesh, PLAIN_ENVOY.env, LONG_WAIT);
  const first = await timeEnvoy(from, istiod.xds, services, () => usageOfStart(istiod.process));
  return { ...first, envoyRestarted: first.envoyReady! };
}

/** Returns further figures, while the ready Envoy is still connected. */
type WhileConnected = () => Figures | Promise<Figures>;

async function usageOfStart(server: Process): Promise<Figures> {
  const { cpu: startCpu } = usageOf(server);
  // Pinnace stores its views after Envoy is ready, which can raise the peak.
  const { peak, memory: resting } = await usageAtRest(server, REST);
  return { peak, resting, startCpu };
}

async function preparePinnace(context: BenchContext, services: number): Promise<PinnaceServer> {
  const settings = { include: [await writeManifests(context, services)] };
  return new PinnaceServer(context, { services: 0, settings });
}

async function timePinnace(
  pinnace: PinnaceServer,
  services: number,
  then?: WhileConnected,
  denoFlags?: readonly string[],
): Promise<Figures> {
  const from = Date.now();
  await pinnace.launch(denoFlags).expect("Pinnace is ready", () => pinnace.isReady(), LONG_WAIT);
  return await timeEnvoy(from, pinnace.address, services, then);
}

/** Starts an Envoy, and times it from `from`, which is in milliseconds since the epoch. */
async function timeEnvoy(
  from: number,
  ads: string,
  services: number,
  then?: WhileConnected,
): Promise<Figures> {
  await using envoy = await Envoy.run({
    ...bootstrapFor({
      ads,
      delta: true,
      nodeOnce: true,
      id: `sidecar~10.255.0.1~web-1.${NAMESPACE}~${NAMESPACE}.svc.cluster.local`,
      // Without interception, istiod adds no inbound listener, which would wait for certificates.
      metadata: { NAMESPACE, ISTIO_VERSION: "1.31.0", INTERCEPTION_MODE: "NONE" },
    }),
    stats_config: { stats_matcher: { inclusion_list: { patterns: STATISTICS } } },
  });
  const isReady = () => envoy.process.text.some((line) => line.includes("starting workers"));
  await envoy.process.expect("Envoy is ready", isReady, LONG_WAIT);
  const envoyReady = Date.now() - from;
  await assertConfigured(envoy, services);
  return { envoyReady, ...await then?.() };
}

/** Envoy also becomes ready when it rejects a response or gives up waiting for one. */
async function assertConfigured(envoy: Envoy, services: number): Promise<void> {
  const stats = [...await envoy.stats()];
  const count = (pattern: RegExp, least: number) =>
    stats.filter(([name, value]) => pattern.test(name) && value >= least).length;
  const complete = count(/svc-.*\.membership_total$/, 2);
  const hasRoutes = count(/\.rds\..*\.update_success$/, 1) > 0;
  const hasFailed = count(/\.(update_rejected|init_fetch_timeout)$/, 1) > 0;
  if (complete === services && hasRoutes && !hasFailed) return;
  throw new Error(
    `Envoy lacks configuration; ${complete} of ${services} clusters have their endpoints\n` +
      envoy.process.describe(),
  );
}

/** Returns a folder with the manifests. */
async function writeManifests(context: BenchContext, services: number): Promise<string> {
  const folder = `${context.folder}/manifests-${services}`;
  if (existsSync(folder)) return folder;
  await Deno.mkdir(folder);
  for (let first = 0; first < services; first += SERVICES_PER_FILE) {
    const documents = Array.from({ length: SERVICES_PER_FILE }, (_, at) => manifest(first + at));
    await Deno.writeTextFile(`${folder}/${first}.yaml`, documents.join("---\n"));
  }
  await pause(1000); // Pinnace may take a newer file for one that is still being written
  return folder;
}

function manifest(number: number): string {
  const name = `svc-${String(number).padStart(5, "0")}`;
  const net = `0.${number >> 8}.${number & 255}`;
  return dump({
    apiVersion: "networking.istio.io/v1",
    kind: "ServiceEntry",
    metadata: { name, namespace: NAMESPACE },
    spec: {
      hosts: [`${name}.edge.example`],
      addresses: [`240.${net}`],
      location: "MESH_INTERNAL",
      resolution: "STATIC",
      ports: [{ name: "http", number: PORT, protocol: "HTTP" }],
      endpoints: [10, 11].map((first) => ({
        address: `${first}.${net}`,
        labels: { version: "v1" },
      })),
    },
  });
}
