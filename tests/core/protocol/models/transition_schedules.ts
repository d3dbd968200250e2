/**
 * Checks transitions over random schedules of publications, delays, NACKs and lost streams. Every
 * route that a client has must lead to a cluster that has its endpoints.
 *
 * @module
 */
import fc from "../../../fast_check.ts";
import type { ClientKind } from "../../../../lib/base/model/settings.ts";
import type { XdsTypeName } from "../../../../lib/base/model/xds_type.ts";
import { DeltaMachine } from "../../../../lib/core/protocol/xds/delta.ts";
import type { Resolver, ServedType } from "../../../../lib/core/protocol/resolve.ts";
import { SotwMachine } from "../../../../lib/core/protocol/xds/sotw.ts";
import type { StreamMachine } from "../../../../lib/core/protocol/stream.ts";
import { type Config, EnvoyWorld, type SimulationStep } from "./envoy_world.ts";
import { xdsResolverOf } from "../fixtures.ts";
import { type EnvoyRequest, ModelEnvoy } from "./model_envoy.ts";
import { ModelGrpc } from "./model_grpc.ts";
import type { Schedules } from "./schedules.ts";

const CLUSTERS = ["a", "b", "c", "d"];
const ROUTES = ["r", "s"];
const LISTENERS = ["l", "m"];

const number = fc.integer({ min: 1, max: 2 });
const clusters = fc.uniqueArray(
  fc.tuple(fc.constantFrom(...CLUSTERS), fc.constantFrom("eds", "eds", "dns"), number, number),
  { selector: ([name]) => name, maxLength: 3 },
);

/** Valid configurations: every referenced resource exists. */
const config: fc.Arbitrary<Config> = clusters.chain((found) => {
  const names = found.map(([name]) => name);
  const CDS = Object.fromEntries(found.map(([name, kind, v]) => [name, `${kind}#${v}`]));
  const assigned = found.filter(([, kind]) => kind === "eds");
  const EDS = Object.fromEntries(assigned.map(([name, , , v]) => [name, `#${v}`]));
  if (names.length === 0) return fc.constant({ CDS, EDS, LDS: {}, RDS: {} });
  const listeners = fc.uniqueArray(
    fc.tuple(fc.constantFrom(...LISTENERS), fc.constantFrom(...ROUTES), number),
    { selector: ([name]) => name, maxLength: 2 },
  );
  const targets = fc.tuple(
    ...ROUTES.map(() => fc.tuple(fc.subarray(names, { minLength: 1 }), number)),
  );
  return fc.tuple(listeners, targets).map(([all, routes]) => {
    const LDS = Object.fromEntries(all.map(([name, route, v]) => [name, `${route}#${v}`]));
    const used = ROUTES.filter((route) => all.some(([, to]) => to === route));
    const RDS = Object.fromEntries(used.map((route) => {
      const [to, v] = routes[ROUTES.indexOf(route)]!;
      return [route, `${to.join("+")}#${v}`];
    }));
    return { CDS, EDS, LDS, RDS };
  });
});

/** Configurations for a gRPC client: its listener always exists and clusters never change type. */
const grpcConfig: fc.Arbitrary<Config> = config
  .filter(({ LDS }) => LDS["l"] !== undefined)
  .map(({ CDS, LDS, RDS }) => {
    const kinds = Object.entries(CDS).map(([name, version]) => {
      const kind = name === "d" ? "dns" : "eds";
      return [name, `${kind}${version.slice(3)}`] as const;
    });
    const EDS = kinds.filter(([name]) => name !== "d").map(([name]) => [name, "#1"]);
    return { CDS: Object.fromEntries(kinds), EDS: Object.fromEntries(EDS), LDS, RDS };
  });

const plain = (what: "write" | "to server" | "reconnect" | "expire" | "rest") =>
  fc.constant<SimulationStep>({ do: what });
const toClient = (accept: boolean) => fc.constant<SimulationStep>({ do: "to client", accept });

/** The failures that a schedule may contain. */
type FailureMode = "none" | "lost streams" | "all";

/** Generates schedules, weighting normal steps above NACKs, timeouts and reconnects. */
function schedules(
  config: fc.Arbitrary<Config>,
  trouble: FailureMode,
): fc.Arbitrary<SimulationStep[]> {
  const publish = config.map((one): SimulationStep => ({ do: "publish", config: one }));
  const happening = fc.oneof(
    { arbitrary: publish, weight: 3 },
    { arbitrary: plain("write"), weight: 8 },
    { arbitrary: plain("to server"), weight: 8 },
    { arbitrary: toClient(true), weight: 8 },
    { arbitrary: plain("rest"), weight: 1 },
    ...(trouble === "none" ? [] : [{ arbitrary: plain("reconnect"), weight: 1 }]),
    ...(trouble !== "all" ? [] : [
      { arbitrary: toClient(false), weight: 1 },
      { arbitrary: plain("expire"), weight: 1 },
    ]),
  );
  const begin = config.map((
    one,
  ): SimulationStep[] => [{ do: "publish", config: one }, { do: "rest" }]);
  return fc.tuple(begin, fc.array(happening, { maxLength: 80, size: "max" }))
    .map(([first, rest]) => [...first, ...rest, { do: "rest" }]);
}

/** The model clients, each with its state machine. */
export const CLIENTS = {
  "Envoy, sotw": { kind: "envoy", machine: SotwMachine, client: () => new ModelEnvoy("sotw") },
  "Envoy, delta": { kind: "envoy", machine: DeltaMachine, client: () => new ModelEnvoy("delta") },
  "gRPC": { kind: "grpc", machine: SotwMachine, client: () => new ModelGrpc() },
} as const;

export type ClientName = keyof typeof CLIENTS;

/**
 * Returns the property that a client's routes stay usable under `trouble`. `change` injects a fault
 * into the engine.
 */
export function transitionsHold(name: ClientName, trouble: FailureMode, change?: Fault) {
  const { kind, machine: Machine, client } = CLIENTS[name];
  const resolver = change === undefined ? xdsResolverOf(kind) : faulty(kind, change);
  const make = (prefix: string) =>
    new Machine({ prefix, resolver }) as StreamMachine<unknown> as StreamMachine<EnvoyRequest>;
  return fc.property(schedules(kind === "grpc" ? grpcConfig : config, trouble), (actions) => {
    const world = new EnvoyWorld(client(), make, {
      says: trouble === "lost streams" && Machine === DeltaMachine,
    });
    for (const happening of actions) world.step(happening);
  });
}

/** A fault to inject into the engine. */
type Fault = (type: ServedType) => Partial<ServedType>;

/** Returns a resolver with the fault injected. */
function faulty(kind: ClientKind, change: Fault): Resolver {
  const base = xdsResolverOf(kind);
  return {
    resolve(typeUrl) {
      const found = base.resolve(typeUrl);
      if (found.kind === "unsupported") return found;
      return { kind: "served", type: { ...found.type, ...change(found.type) } };
    },
  };
}

const without = (type: XdsTypeName): Fault => ({ xds }) =>
  xds === type ? { xds: undefined as never } : {};

/** Faults that the schedules must detect. */
export const FAULTS: Readonly<Record<string, Fault>> = {
  "without transitions": () => ({ xds: undefined as never }),
  "without transitions of clusters": without("Cluster"),
  "without transitions of endpoints": without("ClusterLoadAssignment"),
  "without transitions of routes": without("RouteConfiguration"),
  "without transitions of listeners": without("Listener"),
  "without renewed endpoints": () => ({ renews: undefined as never }),
};

export const TRANSITION_SCHEDULES: readonly Schedules[] = [
  ...(Object.keys(CLIENTS) as ClientName[]).flatMap((name) => [
    {
      title: `transitions, ${name}: routes stay usable for a client that ACKs`,
      property: transitionsHold(name, "none"),
    },
    {
      title: `transitions, ${name}: routes break only as NACKs, lost streams and timeouts allow`,
      property: transitionsHold(name, "all"),
    },
  ]),
  {
    title: "transitions, Envoy, delta: routes stay usable across reconnects with initial versions",
    property: transitionsHold("Envoy, delta", "lost streams"),
  },
  {
    title: "transitions, Envoy, sotw: nothing waits for a timeout after a reconnect",
    property: transitionsHold("Envoy, sotw", "lost streams"),
  },
];
