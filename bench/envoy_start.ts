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
import type { Figures } from "./figures.ts";
import { type BenchContext, NAMESPACE, PinnaceServer } from "./pinnace_server.ts";
import { LONG_WAIT, pause, usageOf, waitUntilIdle } from "./programs.ts";

const SERVICES_PER_FILE = 100;

const PORT = 8080;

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
  const settings = { include: [await writeManifests(context, services)] };
  await using pinnace = new PinnaceServer(context, { services: 0, settings });
  const timeStart = async () => {
    const from = Date.now();
    await pinnace.launch().expect("Pinnace is ready", () => pinnace.isReady(), LONG_WAIT);
    return await envoyReadyAt(pinnace.address, services) - from;
  };
  const envoyReady = await timeStart();
  const { peak, cpu: startCpu } = usageOf(pinnace.process);
  await waitUntilIdle(pinnace.process);
  const from = Date.now();
  const envoyAlone = await envoyReadyAt(pinnace.address, services) - from;
  await pinnace.process[Symbol.asyncDispose]();
  return { envoyReady, envoyRestarted: await timeStart(), envoyAlone, peak, startCpu };
}

/** Measures istiod. It stores nothing, so a restart is the same as its first start. */
export async function measureIstiodStart(
  context: BenchContext,
  services: number,
): Promise<Figures> {
  const folder = await writeManifests(context, services);
  const from = Date.now();
  await using istiod = await Istiod.fromFiles(folder, PLAIN_ENVOY.mesh, PLAIN_ENVOY.env, LONG_WAIT);
  const envoyReady = await envoyReadyAt(istiod.xds, services) - from;
  const { peak, cpu: startCpu } = usageOf(istiod.process);
  return { envoyReady, envoyRestarted: envoyReady, peak, startCpu };
}

/** Starts an Envoy, and returns when it was ready, in milliseconds since the epoch. */
async function envoyReadyAt(ads: string, services: number): Promise<number> {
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
  const readyAt = Date.now();
  await assertConfigured(envoy, services);
  return readyAt;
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
