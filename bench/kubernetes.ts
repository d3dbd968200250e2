/**
 * Writes the same objects to one real Kubernetes API with the sink and with kubectl.
 *
 * @module
 */
import { existsSync } from "node:fs";
import type { Status } from "../lib/app/admin/status_schema.ts";
import { Kube } from "../tests/interop/lib/kube.ts";
import { pathOf, SERVICE_ENTRIES } from "../tests/interop/lib/kube_resources.ts";
import { type Figures, median } from "./figures.ts";
import { type BenchContext, NAMESPACE, PinnaceServer } from "./pinnace_server.ts";
import { LONG_WAIT, usageAtRest, waitUntilIdle } from "./programs.ts";
import { loadAll } from "js-yaml";
import { MAX_IN_FLIGHT } from "../lib/kubernetes/api/client.ts";
import type { RenderedObject } from "../lib/core/convert/render.ts";
import { forEachConcurrently } from "../lib/base/util/semaphore.ts";

const OBJECTS = 1000;
const EDITS = 5;

/** Both contenders use this account. Unlike an administrator, it is subject to flow control. */
const USER = "bench";

/** Starts the API server. One small apply warms it up and fills kubectl's discovery cache. */
export async function startCluster(context: BenchContext): Promise<Kube> {
  await using starting = new AsyncDisposableStack();
  const kube = starting.use(
    await Kube.start({ crds: ["ServiceEntry"], namespaces: [NAMESPACE], users: [USER] }),
  );
  const verbs = ["get", "list", "watch", "create", "patch", "delete"];
  await kube.grant(USER, [{
    apiGroups: [SERVICE_ENTRIES.group],
    resources: ["serviceentries"],
    verbs,
  }]);
  await using files = new PinnaceServer(context, { services: 50 });
  await timeApply(kube, await files.render());
  starting.move();
  return kube;
}

/** Measures kubectl's first apply, and its apply of all objects after one has changed. */
export async function measureKubectl(context: BenchContext): Promise<Figures> {
  const kube = await emptyCluster(context);
  const first = await timeApply(kube, await manifests(context, 0));
  const before = await countWrites(kube);
  await waitUntilIdle(kube.api);
  const edit = await timeApply(kube, await manifests(context, 1));
  await assertStored(kube, 1);
  return { first, edit, writes: await countWrites(kube) - before };
}

/** Measures the API server's share: ready objects, applied as many at a time as the sink does. */
export async function measureBareApply(context: BenchContext): Promise<Figures> {
  const kube = await emptyCluster(context);
  const objects = loadAll(await Deno.readTextFile(await manifests(context, 0))) as RenderedObject[];
  const headers = {
    "authorization": `Bearer ${kube.credentials.token(USER)}`,
    "content-type": "application/apply-patch+yaml",
  };
  const from = performance.now();
  await forEachConcurrently(objects, MAX_IN_FLIGHT, async (object) => {
    const path = `${pathOf(SERVICE_ENTRIES, NAMESPACE)}/${object.metadata.name}`;
    await kube.request(
      "PATCH",
      `${path}?fieldManager=bench&fieldValidation=Ignore`,
      object,
      headers,
    );
  });
  const first = performance.now() - from;
  await assertStored(kube, 0);
  return { first };
}

/** Measures the sink's first sync, single edits, its memory and a restart. */
export async function measureSink(context: BenchContext): Promise<Figures> {
  const kube = await emptyCluster(context);
  const sinks = [{ name: "cluster", kubernetes: { kubeconfig: await kube.tokenKubeconfig(USER) } }];
  // Written first, because Pinnace with sinks and an empty store waits until its files are 1 s old.
  await using pinnace = new PinnaceServer(context, { services: OBJECTS, settings: { sinks } });
  const without = await memoryWithoutSink(context);

  const before = await countWrites(kube);
  const startTimes = await timeSync(pinnace);
  if (await countWrites(kube) - before < OBJECTS) throw new Error("the sink reported too early");
  const [times, writes]: [number[], number[]] = [[], []];
  for (let edit = 0; edit < EDITS; edit++) {
    await waitUntilIdle(pinnace.process);
    const before = await countWrites(kube);
    times.push(await timeEdit(pinnace));
    await waitUntilIdle(pinnace.process);
    writes.push(await countWrites(kube) - before);
  }
  const { memory, peak } = await usageAtRest(pinnace.process);
  await assertStored(kube, EDITS);
  return {
    ...startTimes,
    edit: median(times),
    writes: Math.max(...writes),
    rewrites: await countRestartWrites(kube, pinnace),
    memory,
    added: memory - without.memory,
    addedPeak: peak - without.peak,
  };
}

async function emptyCluster({ kube }: BenchContext): Promise<Kube> {
  await kube!.request("DELETE", pathOf(SERVICE_ENTRIES, NAMESPACE));
  await waitUntilIdle(kube!.api);
  return kube!;
}

/** Returns the run time of kubectl in milliseconds. */
async function timeApply(kube: Kube, file: string): Promise<number> {
  const from = performance.now();
  await kube.kubectl([
    "--token",
    kube.credentials.token(USER),
    "apply",
    "--server-side",
    "-f",
    file,
  ]);
  return performance.now() - from;
}

/** Starts the process, and measures the time until the cluster has its objects. */
async function timeSync(pinnace: PinnaceServer): Promise<Figures> {
  const from = Date.now();
  const process = pinnace.launch();
  // Polling the status all along would take CPU time from the sync.
  const hasWritten = () => process.text.some((line) => line.includes("created in the cluster"));
  await process.expect("the sink has written", hasWritten, LONG_WAIT);
  const to = await currentAt(pinnace, from, 10);
  return { first: to - from, sync: to - Date.parse((await pinnace.published(from)).at) };
}

/** Changes one service, and returns the milliseconds until the cluster has the change. */
async function timeEdit(pinnace: PinnaceServer): Promise<number> {
  const from = pinnace.change().renamedAt!;
  return await currentAt(pinnace, from, 10) - from;
}

/** Polls the status until the sink has a snapshot published since `from`. Returns that time. */
function currentAt(pinnace: PinnaceServer, from: number, every: number): Promise<number> {
  return pinnace.process.expect("the sink is current", async () => {
    const response = await fetch(`${pinnace.admin}/api/v1/status`);
    const { events: [event], sinks: [sink] }: Status = await response.json();
    const isCurrent = sink?.links[0]?.state === "up" && sink.behind === undefined;
    return isCurrent && Date.parse(event!.at) >= from && Date.now();
  }, { ...LONG_WAIT, every });
}

async function countRestartWrites(kube: Kube, pinnace: PinnaceServer): Promise<number> {
  const before = await countWrites(kube);
  await pinnace.process[Symbol.asyncDispose]();
  const from = Date.now();
  pinnace.launch();
  await currentAt(pinnace, from, 50);
  await waitUntilIdle(pinnace.process);
  return await countWrites(kube) - before;
}

/** Runs the same configuration and edits without the sink. */
async function memoryWithoutSink(context: BenchContext): Promise<{ memory: number; peak: number }> {
  await using pinnace = await PinnaceServer.start(context, { services: OBJECTS });
  for (let edit = 0; edit < EDITS; edit++) {
    await waitUntilIdle(pinnace.process);
    await pinnace.change().publishedAt();
  }
  return await usageAtRest(pinnace.process);
}

/** Returns the path of the manifests after this many edits. They are rendered once for all runs. */
async function manifests(context: BenchContext, edits: 0 | 1): Promise<string> {
  const path = `${context.folder}/rendered-${edits}.yaml`;
  if (existsSync(path)) return path;
  await using files = new PinnaceServer(context, { services: OBJECTS });
  if (edits > 0) files.change();
  await Deno.rename(await files.render(), path);
  return path;
}

async function countWrites(kube: Kube): Promise<number> {
  return (await kube.writes(USER)).length;
}

/** Throws unless the cluster has all objects, and their specs have changed `edits` times in all. */
async function assertStored(kube: Kube, edits: number): Promise<void> {
  const objects = await kube.list(SERVICE_ENTRIES);
  const changes = objects.reduce((sum, { metadata }) => sum + metadata.generation! - 1, 0);
  if (objects.length === OBJECTS && changes === edits) return;
  throw new Error(
    `the cluster has ${objects.length} objects with ${changes} edits; expected ${OBJECTS} with ${edits}`,
  );
}
