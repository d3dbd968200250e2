/** Builds snapshots from Istio objects, for tests of rules that `services` cannot express. */
import { emptySnapshot, makeSnapshot, type Snapshot } from "../../../lib/core/snapshot/snapshot.ts";
import { CatalogueBuilder } from "../../../lib/core/view/catalogue.ts";
import type { ClientWorkload } from "../../../lib/core/view/client_workload.ts";
import type { ViewKind } from "../../../lib/core/view/client_views.ts";
import { SidecarScopes } from "../../../lib/core/view/rules/sidecar_scopes.ts";
import type { SidecarScope } from "../../../lib/core/view/rules/sidecars.ts";
import { NO_ADDRESSES } from "../../../lib/core/view/translator.ts";
import type { XdsView } from "../../../lib/core/view/view_builder.ts";
import { VIEW_BUILDERS } from "../../../lib/core/view/view_builders.ts";
import { specCodec } from "../../../lib/base/wire/istio.ts";
import type {
  DestinationRule,
  Partially,
  ServiceEntry,
  VirtualService,
  WorkloadEntry,
} from "../../../lib/base/wire/messages.ts";
import { SETTINGS } from "../snapshot/snapshots.ts";
import { decodeView, type GrpcView } from "./grpc/world.ts";
import { encodeResource } from "../../../lib/base/wire/encode_resource.ts";

/** Specs by kind, then by `namespace/name`. */
export interface Objects {
  readonly ServiceEntry?: Readonly<Record<string, Partially<ServiceEntry>>>;
  readonly VirtualService?: Readonly<Record<string, Partially<VirtualService>>>;
  readonly DestinationRule?: Readonly<Record<string, Partially<DestinationRule>>>;
  readonly WorkloadEntry?: Readonly<Record<string, Partially<WorkloadEntry>>>;
  readonly Sidecar?: Readonly<Record<string, Sidecar>>;
}

interface Sidecar {
  readonly egress: { hosts: string[] }[];
  readonly workloadSelector?: { readonly labels: Readonly<Record<string, string>> };
}

const KINDS = [
  "ServiceEntry",
  "VirtualService",
  "DestinationRule",
  "WorkloadEntry",
  "Sidecar",
] as const;

/** Returns a snapshot that shares unchanged resources with `before`. */
export function snapshotOf(objects: Objects, before: Snapshot = emptySnapshot(SETTINGS)): Snapshot {
  const collections = new Map(before.collections);
  for (const kind of KINDS) {
    const specs = objects[kind] ?? {};
    const resources = Object.entries(specs).map(([key, spec]) => {
      const [namespace, name] = key.split("/") as [string, string];
      const metadata = { namespace, name, labels: {}, annotations: {} };
      return encodeResource(metadata, specCodec(kind).pack(spec));
    });
    const had = before.collections.get(kind)!;
    const gone = Array.from(had, ({ name }) => name).filter((name) => !(name in specs));
    collections.set(kind, had.patch(resources, gone));
  }
  return makeSnapshot({ collections, services: before.services, settings: before.settings });
}

/** Returns an entry whose endpoints, `NETWORK.1` and `NETWORK.2`, have the versions v1 and v2. */
export function anEntry(
  hosts: readonly string[],
  ports: Readonly<Record<number, string>> = { 80: "HTTP" },
  network = "10.0.0",
): Partially<ServiceEntry> {
  return {
    hosts,
    ports: Object.entries(ports).map(([number, protocol]) => ({
      name: `p${number}`,
      number: Number(number),
      protocol,
    })),
    resolution: "STATIC",
    endpoints: [1, 2].map((n) => ({ address: `${network}.${n}`, labels: { version: `v${n}` } })),
  };
}

export const SUBSETS: NonNullable<Partially<DestinationRule>["subsets"]> = ["v1", "v2"].map((
  name,
) => ({ name, labels: { version: name } }));

/** Returns the `route` of an HTTP, TCP or TLS route with one destination. */
export function to(host: string, subset = "", port = 0) {
  return [{ destination: { host, subset, ...(port === 0 ? {} : { port: { number: port } }) } }];
}

export function scopeOf(snapshot: Snapshot, client?: ClientWorkload): SidecarScope | undefined {
  const scopes = new SidecarScopes();
  scopes.update(snapshot);
  return client && scopes.scopeOf(client);
}

export function viewOf(kind: ViewKind, objects: Objects, client?: ClientWorkload): XdsView {
  const snapshot = snapshotOf(objects);
  const catalogue = new CatalogueBuilder(scopeOf(snapshot, client)).build(snapshot);
  return VIEW_BUILDERS[kind]().build(catalogue, NO_ADDRESSES);
}

export function grpcViewOf(objects: Objects, client?: ClientWorkload): GrpcView {
  return decodeView(viewOf("grpc", objects, client));
}

/**
 * Returns the addresses that a gRPC call reaches, separated by spaces, or undefined if the target
 * has no listener. Only path prefixes are matched.
 */
export function reached(view: GrpcView, target: string, path = "/"): string | undefined {
  const listener = view.listeners[target];
  if (listener === undefined) return undefined;
  const [{ routes }] = view.routes[listener.rds!.routeConfigName]!.virtualHosts as [
    GrpcView["routes"][string]["virtualHosts"][number],
  ];
  const route = routes.find(({ match }) => path.startsWith(match!.prefix!))?.route;
  if (route === undefined) return "";
  const clusters = route.weightedClusters?.clusters.map(({ name }) => name) ?? [route.cluster!];
  const addresses = clusters.flatMap((name) => view.endpoints[name]!.endpoints)
    .flatMap(({ lbEndpoints }) => lbEndpoints)
    .map(({ endpoint }) => endpoint!.address!.socketAddress!)
    .map(({ address, portValue }) => `${address}:${portValue}`);
  return addresses.sort().join(" ");
}
