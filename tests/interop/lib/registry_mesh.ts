/**
 * The scenario that every registry must pass: registry → edge → receiver → istiod → Envoy, under
 * traffic. It uses only loopback, and runs in a test or as a script in a network namespace.
 *
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import { dump } from "js-yaml";
import type { Status } from "../../../lib/app/admin/status_schema.ts";
import { edge, receiving } from "./edges.ts";
import { ENVOY, Envoy } from "./envoy.ts";
import { bootstrapFor } from "./envoy_bootstrap.ts";
import { Istiod } from "./istiod.ts";
import { Load, sendMany, sendOne, type Target } from "./load.ts";
import { Pinnace } from "./pinnace.ts";
import { freePort } from "./ports.ts";
import { HttpUpstream } from "./upstreams.ts";
import { until } from "./wait.ts";

/** The peers that the scenario needs, besides the registry. */
export const MESH_PEERS = ["istiod", ENVOY];

/** The name under which the instances are registered. */
export const SERVICE = "orders";

export interface MeshInstance {
  /** Distinguishes the instances of {@link SERVICE}. */
  readonly id: string;
  readonly address: string;
  readonly port: number;
  /** A whole number. */
  readonly weight: number;
  readonly metadata: Readonly<Record<string, string>>;
}

/** A running registry that does not have {@link SERVICE} yet. */
export interface MeshRegistry {
  /** The edge's entry in `include`. */
  readonly include: object;
  /** The host that the entry gives to {@link SERVICE}. */
  readonly host: string;
  /** Adds an instance, or replaces the one with its ID. */
  register(instance: MeshInstance): Promise<void>;
  deregister(instance: MeshInstance): Promise<void>;
  /** Ends the server with SIGKILL. */
  kill(): Promise<void>;
  /** Starts the server again at the same address, without instances, and waits until it is ready. */
  restart(): Promise<void>;
}

/** Turns off the filters that only Istio's build of Envoy has. None of them routes. */
export const ISTIOD_ENV = {
  PILOT_ENABLE_METADATA_EXCHANGE: "false",
  PILOT_ENABLE_ALPN_FILTER: "false",
};

/** There is no agent to supply certificates. */
export const MESH = { enableAutoMtls: false };

/** Without interception, the sidecar listens on 127.0.0.1 at the port of each service. */
export const SIDECAR = {
  id: "sidecar~127.0.0.1~web-1.default~default.svc.cluster.local",
  metadata: { NAMESPACE: "default", INTERCEPTION_MODE: "NONE", ISTIO_VERSION: "1.31.0" },
};

/** Runs the scenario, and throws if a step or any request fails. */
export async function followThroughMesh(registry: MeshRegistry): Promise<void> {
  const { host } = registry;
  const port = freePort();
  const [a, b, c] = ["a", "b", "c"].map((id, at): MeshInstance => {
    return { id, address: `127.0.0.${at + 2}`, port, weight: 1, metadata: { version: id } };
  }) as [MeshInstance, MeshInstance, MeshInstance];
  await using stack = new AsyncDisposableStack();
  const [, upstreamB] = [a, b, c].map(({ id, address }) =>
    stack.use(new HttpUpstream({ name: id, hostname: address, port }))
  );
  const { config, dialled } = receiving();
  const receiver = stack.use(await Pinnace.start(config));
  const include = [registry.include, "rules/*.yaml"];
  const pinnace = stack.use(await Pinnace.prepare(edge("edge", dialled, [], { include })));
  await Deno.mkdir(`${pinnace.folder}/rules`);
  await writeRule(pinnace, "DestinationRule", {
    host,
    subsets: [{ name: "b", labels: b.metadata }],
  });
  await pinnace.run();
  const istiod = stack.use(await Istiod.start(receiver.address, {}, ISTIOD_ENV, MESH));
  const envoy = stack.use(
    await Envoy.run(bootstrapFor({ ...SIDECAR, ads: istiod.xds, delta: true })),
  );
  const target = { url: `http://127.0.0.1:${port}/`, host };
  const expectShares = (shares: Record<string, number>) => sharesBecome(pinnace, target, shares);

  // The service first registers after everything has started.
  await registry.register(a);
  await envoy.process.expect("a request reaches a", async () => await sendOne(target) === "a");
  const load = stack.use(new Load(target, { rate: 50 }));
  await registry.register(b);
  await expectShares({ a: 1, b: 1 });
  await registry.register({ ...b, weight: 3 });
  await expectShares({ a: 1, b: 3 });

  // The route uses a subset of the local DestinationRule, which selects by registry metadata.
  await writeRule(pinnace, "VirtualService", {
    hosts: [host],
    http: [
      { match: [{ uri: { prefix: "/b" } }], route: [{ destination: { host, subset: "b" } }] },
      { route: [{ destination: { host } }] },
    ],
  });
  await sharesBecome(pinnace, { ...target, url: `${target.url}b` }, { b: 1 });

  await registry.kill();
  await sourceBecomes(pinnace, false);
  await pinnace.kill();
  await pinnace.run();
  await until("the edge has pushed again", async () => {
    const { sources } = await receiver.status() as Status;
    return sources?.some(({ state }) => state === "connected");
  });
  await expectShares({ a: 1, b: 3 });

  await registry.restart();
  await sourceBecomes(pinnace, true);
  const answered = load.answered;
  await until("traffic passes the empty registry", () => load.answered > answered + 50);
  await expectShares({ a: 1, b: 3 });
  for (const instance of [a, b, c]) await registry.register(instance);
  await expectShares({ a: 1, b: 1, c: 1 });

  await registry.deregister(b);
  await expectShares({ a: 1, c: 1 });
  await upstreamB![Symbol.asyncDispose]();
  await expectShares({ a: 1, c: 1 });
  const { failures } = await load.stop();
  assertEquals(Object.fromEntries(failures), {});

  await registry.deregister(a);
  await registry.deregister(c);
  await envoy.process.expect("no endpoint is left", async () => {
    return ((await envoy.hosts()).get(`outbound|${port}||${host}`) ?? []).length === 0;
  });
}

async function writeRule(pinnace: Pinnace, kind: string, spec: object): Promise<void> {
  const metadata = { name: SERVICE, namespace: "default" };
  const text = dump({ apiVersion: "networking.istio.io/v1", kind, metadata, spec });
  await Deno.writeTextFile(`${pinnace.folder}/next`, text);
  await Deno.rename(`${pinnace.folder}/next`, `${pinnace.folder}/rules/${kind}.yaml`);
}

/** Waits until exactly these upstreams respond, in about these proportions. */
async function sharesBecome(
  pinnace: Pinnace,
  target: Target,
  shares: Readonly<Record<string, number>>,
): Promise<void> {
  const count = 120;
  const total = Object.values(shares).reduce((sum, share) => sum + share);
  const failed: string[] = [];
  await pinnace.process.expect(`traffic is split ${JSON.stringify(shares)}`, async () => {
    const { answers, failures } = await sendMany(target, count, 1);
    failed.push(...failures.keys());
    assertEquals([...answers.keys()].sort(), Object.keys(shares));
    for (const [name, share] of Object.entries(shares)) {
      const got = answers.get(name)!;
      assert(Math.abs(got / count - share / total) < 0.1, `${name} got ${got} of ${count}`);
    }
    return true;
  });
  assertEquals(failed, []);
}

async function sourceBecomes(pinnace: Pinnace, isUp: boolean): Promise<void> {
  await pinnace.process.expect(`the registry is ${isUp ? "up" : "down"}`, async () => {
    const { sources } = await pinnace.status() as Status;
    return (sources?.[0]?.state === "connected") === isUp;
  });
}
