/**
 * Measures the CPU time of an operator's daily steps with one large file, each relative to a form of
 * the step that cannot waste work.
 *
 * @module
 */
import { freePorts } from "../tests/interop/lib/ports.ts";
import type { Process } from "../tests/interop/lib/process.ts";
import { childrenCpuTime, cpuTimeOf, workerCpuTimeOf } from "./cpu_time.ts";
import { type Figures, median } from "./figures.ts";
import { type BenchContext, denoRun, NAMESPACE, usualService } from "./pinnace_server.ts";
import { LONG_WAIT, waitUntilIdle } from "./programs.ts";

const ROUNDS = 5;

/** Returns the part of the file after the settings, which must differ for each revision. */
type Content = (revision: number) => string;

export async function measureDailyWork(context: BenchContext): Promise<Figures> {
  const plain = listOf(3000);
  const withManifest: Content = (revision) => plain(revision) + routeTo(1);
  const editCost = (content: Content): Promise<number> => costOfEdit(context, content);
  const besideWideRoute = (count: number): Promise<number> =>
    editCost((revision) => listOf(count, "\n    timeout: 5s")(revision) + routeTo(count));
  return {
    statusByConfig: await statusByConfig(context, plain),
    editWithManifest: await editCost(withManifest) / await editCost(plain),
    wideRouteGrowth: await besideWideRoute(1000) / await besideWideRoute(200),
    firstStatus: await firstStatus(context, listOf(10_000)),
  };
}

async function statusByConfig(context: BenchContext, content: Content): Promise<number> {
  await using edge = await Edge.start(context, content);
  const costOf = async (...flags: string[]): Promise<number> => {
    const before = childrenCpuTime();
    await using status = denoRun([...context.program, "status", ...flags]);
    if (!(await status.end(LONG_WAIT.deadline)).success) throw new Error(status.describe());
    return childrenCpuTime() - before;
  };
  return await medianOf(async () =>
    await costOf("--config", edge.config) / await costOf("--admin", edge.admin)
  );
}

async function costOfEdit(context: BenchContext, content: Content): Promise<number> {
  await using edge = await Edge.start(context, content);
  return await medianOf(async () => {
    const before = workerCpuTimeOf(edge.process.pid);
    await edge.edit();
    return workerCpuTimeOf(edge.process.pid) - before;
  });
}

async function firstStatus(context: BenchContext, content: Content): Promise<number> {
  await using edge = await Edge.start(context, content);
  const costOfRequest = async (): Promise<number> => {
    const before = cpuTimeOf(edge.process.pid).serving;
    await (await fetch(`http://${edge.admin}/api/v1/status`)).json();
    await waitUntilIdle(edge.process);
    return cpuTimeOf(edge.process.pid).serving - before;
  };
  await costOfRequest();
  return await medianOf(async () => {
    await edge.edit();
    return await costOfRequest() / await costOfRequest();
  });
}

async function medianOf(measure: () => Promise<number>): Promise<number> {
  const samples: number[] = [];
  for (let round = 0; round < ROUNDS; round++) samples.push(await measure());
  return median(samples);
}

/** `keys` are added to each service. A revision changes one endpoint. */
function listOf(count: number, keys = ""): Content {
  return (revision) => {
    const item = (at: number): string => usualService(at, at === count >> 1 ? revision : 0) + keys;
    return `services:${Array.from({ length: count }, (_, at) => item(at)).join("")}\n`;
  };
}

/** Returns one VirtualService with a route to each of the first `count` services. */
function routeTo(count: number): string {
  const http = Array.from({ length: count }, (_, at) => {
    const name = `svc-${String(at).padStart(5, "0")}`;
    const destination = { host: `${name}.edge.example` };
    return { match: [{ authority: { prefix: `${name}.` } }], route: [{ destination }] };
  });
  const manifest = {
    apiVersion: "networking.istio.io/v1",
    kind: "VirtualService",
    metadata: { name: "all", namespace: NAMESPACE },
    spec: { hosts: ["*.edge.example"], http },
  };
  return `---\n${JSON.stringify(manifest)}\n`;
}

/** An instance whose settings and services are in one file. */
class Edge implements AsyncDisposable {
  readonly config: string;
  readonly admin: string;
  readonly process: Process;
  readonly #settings: string;
  readonly #content: Content;
  #revision = 0;

  private constructor({ folder, program }: BenchContext, content: Content) {
    const [listen, admin] = freePorts(2).map((port) => `127.0.0.1:${port}`);
    this.config = `${Deno.makeTempDirSync({ dir: folder })}/pinnace.yaml`;
    this.admin = admin!;
    this.#settings = `listen: [${listen}]\nadmin: ${admin}\n`;
    this.#content = content;
    this.#write();
    this.process = denoRun([...program, "--config", this.config]);
  }

  static async start(context: BenchContext, content: Content): Promise<Edge> {
    await using starting = new AsyncDisposableStack();
    const edge = starting.use(new Edge(context, content));
    await edge.#logs("snapshots are kept", 1);
    starting.move();
    return edge;
  }

  /** Resolves when the edit is published, and the process is idle again. */
  async edit(): Promise<void> {
    const published = this.#count("published");
    this.#revision++;
    this.#write();
    await this.#logs("published", published + 1);
  }

  [Symbol.asyncDispose](): PromiseLike<void> {
    return this.process[Symbol.asyncDispose]();
  }

  #write(): void {
    Deno.writeTextFileSync(`${this.config}.new`, this.#settings + this.#content(this.#revision));
    Deno.renameSync(`${this.config}.new`, this.config);
  }

  #count(words: string): number {
    return this.process.text.filter((line) => line.includes(words)).length;
  }

  async #logs(words: string, times: number): Promise<void> {
    await this.process.expect(
      `the log says ${words}`,
      () => this.#count(words) >= times,
      LONG_WAIT,
    );
    await waitUntilIdle(this.process);
  }
}
