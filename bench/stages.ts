/**
 * Measures one edit that moves every service to new versions, with stages and without them.
 *
 * @module
 */
import { MemoryApi } from "../tests/comparison/memory_api.ts";
import { AckingIstiod } from "../tests/core/rollout/stages/fake_istiod.ts";
import type { Sync } from "../lib/app/admin/sync_schema.ts";
import { kindByName } from "../lib/base/model/kind.ts";
import { STAGED_KINDS } from "../lib/core/safety/stages/objects.ts";
import { freePorts } from "../tests/interop/lib/ports.ts";
import type { Process } from "../tests/interop/lib/process.ts";
import type { Figures } from "./figures.ts";
import { type BenchContext, NAMESPACE, PinnaceServer } from "./pinnace_server.ts";
import { LONG_WAIT, pause, print, waitUntilIdle } from "./programs.ts";

/** How the edit reaches istiod. With `site`, it comes from an edge, and the receiver is measured. */
export type Route = "xds" | "site" | "kubernetes";

/** A shorter hold of the thread without stages counts as this long, in milliseconds. */
const SHORTEST_HOLD = 50;

const COLLECTIONS = STAGED_KINDS.map((kind) => kindByName(kind)!.collection);

const SYNC_WAIT = { deadline: 1_800_000, every: 500 };

/** CPU times of the serving thread, in milliseconds. */
interface Cost {
  /** The longest time without an answer to `/healthz`. */
  readonly held: number;
  readonly cpu: number;
}

/** Measures with this many routes, or `STAGE_ROUTES`, and with a tenth of them. */
export async function measureStages(
  context: BenchContext,
  route: Route,
  routes: number,
): Promise<Figures> {
  const size = Number(Deno.env.get("STAGE_ROUTES") ?? routes);
  if (!(size > 0 && size % 10 === 0)) throw new Error("STAGE_ROUTES must be a multiple of 10");
  const plainFew = await measureEdit(context, route, size / 10, false);
  const few = await measureEdit(context, route, size / 10, true);
  const plainMany = await measureEdit(context, route, size, false);
  const many = await measureEdit(context, route, size, true);
  return {
    stagedHeldFew: few.held,
    stagedHeldMany: many.held,
    stagedHoldFew: few.held / Math.max(plainFew.held, SHORTEST_HOLD),
    stagedHoldMany: many.held / Math.max(plainMany.held, SHORTEST_HOLD),
    stagedCpuFew: few.cpu,
    stagedCpuMany: many.cpu,
    stagedGrowth: many.cpu / few.cpu,
  };
}

/** Measures from the edit until `status --wait` would return. */
async function measureEdit(
  context: BenchContext,
  route: Route,
  services: number,
  hasStages: boolean,
): Promise<Cost> {
  await using stack = new AsyncDisposableStack();
  const start = async (services: number, settings: Record<string, unknown>) =>
    stack.use(
      await PinnaceServer.start(context, { services, settings, serviceYaml: splitService }),
    );
  const push = hasStages ? {} : { stagePause: 0 };
  const address = `127.0.0.1:${freePorts(1)[0]}`;
  const settings = {
    xds: () => ({}),
    site: () => ({ receive: { address, warmup: "0s", collections: COLLECTIONS } }),
    kubernetes: () => ({ sinks: [serveCluster(context, stack)] }),
  }[route]();
  const measured = await start(route === "site" ? 0 : services, { push, ...settings });
  const edited = route === "site"
    ? await start(services, { instance: "edge", sinks: [address] })
    : measured;
  await waitUntilSynced(edited);
  if (route !== "kubernetes") {
    await stack.use(new AckingIstiod()).connect(measured.address, SYNC_WAIT.deadline);
  }
  await pause(1000);
  await waitUntilSynced(measured);
  await waitUntilIdle(measured.process);

  const before = threadCpuOf(measured.process);
  const delivery = edited.change(true).publishedAt()
    .then(() => waitUntilSynced(edited))
    .then(() => waitUntilSynced(measured));
  const held = await longestHold(measured, delivery);
  const cpu = threadCpuOf(measured.process) - before;
  const stages = hasStages ? "with stages" : "without stages";
  print(`${route}, ${services} routes ${stages}: held ${held | 0} ms, CPU ${cpu | 0} ms`);
  return { held, cpu };
}

async function longestHold({ admin, process }: PinnaceServer, end: Promise<void>): Promise<number> {
  let isOver = false;
  const ended = Promise.allSettled([end]).then(() => isOver = true);
  let longest = 0;
  for (let before = threadCpuOf(process); !isOver; await pause(20)) {
    // After a long hold, the listener may close the connection as idle. The hold then continues.
    const isAnswered = async () => await (await fetch(`${admin}/healthz`)).text() !== "";
    await process.expect("it answers", isAnswered, LONG_WAIT);
    const after = threadCpuOf(process);
    longest = Math.max(longest, after - before);
    before = after;
  }
  await Promise.all([end, ended]);
  return longest;
}

async function waitUntilSynced({ admin, process }: PinnaceServer): Promise<void> {
  await process.expect("every peer and sink is current", async () => {
    const sync: Sync = await (await fetch(`${admin}/api/v1/sync`)).json();
    return sync.synced;
  }, SYNC_WAIT);
}

/** Returns the CPU time of the main thread, in milliseconds. */
function threadCpuOf({ pid }: Process): number {
  return parseInt(Deno.readTextFileSync(`/proc/${pid}/task/${pid}/schedstat`)) / 1e6;
}

/** Serves a Kubernetes API from memory, and returns a sink that writes to it. */
function serveCluster({ folder }: BenchContext, stack: AsyncDisposableStack): object {
  const api = new MemoryApi();
  const end = new AbortController();
  const options = { hostname: "127.0.0.1", port: 0, signal: end.signal, onListen() {} };
  const { addr } = Deno.serve(options, (request) => answer(api, request, end.signal));
  stack.defer(() => end.abort());
  const kubeconfig = Deno.makeTempFileSync({ dir: folder });
  const config = {
    "current-context": "bench",
    contexts: [{ name: "bench", context: { cluster: "bench", user: "bench" } }],
    clusters: [{ name: "bench", cluster: { server: `http://127.0.0.1:${addr.port}` } }],
    users: [{ name: "bench", user: { token: "bench" } }],
  };
  Deno.writeTextFileSync(kubeconfig, JSON.stringify(config));
  return { name: "cluster", kubernetes: { kubeconfig } };
}

async function answer(api: MemoryApi, request: Request, signal: AbortSignal): Promise<Response> {
  if (request.url.endsWith("/version")) return Response.json({});
  const { status, body } = api.answer(
    {
      method: request.method,
      path: request.url,
      headers: Object.fromEntries(request.headers),
      json: await request.text(),
      signal,
    } as Parameters<MemoryApi["answer"]>[0],
  );
  async function* bytes(): AsyncGenerator<Uint8Array> {
    try {
      for await (const text of body) yield new TextEncoder().encode(text);
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }
  const headers = { "content-type": "application/json" };
  return new Response(ReadableStream.from(bytes()), { status, headers });
}

/** Each revision has two new versions, with their own endpoints. */
function splitService(number: number, revision: number): string {
  const [stable, canary] = [2 * revision + 1, 2 * revision + 2];
  const endpoints = [stable, canary].map((version) =>
    `{ address: 10.${version}.${number >> 8}.${number & 255}, labels: { version: v${version} } }`
  );
  return `
  - name: svc-${number}
    namespace: ${NAMESPACE}
    ports: [80/HTTP]
    split: { v${stable}: 9, v${canary}: 1 }
    endpoints: [${endpoints.join(", ")}]`;
}
