/**
 * A client without istiod knows no Kubernetes Service. So it gets a service with `toCluster` as if
 * it lacked that key: one entry, whose machines have the policy and all of the traffic.
 */
import { machinesHost, machinesName, movedServiceOf } from "../../base/model/cluster_move.ts";
import { numberedName } from "../../base/model/generated_names.ts";
import type { Resource } from "../../base/model/resource.ts";
import { cachedByIdentity } from "../../base/util/cached_by_identity.ts";
import { encodeResource } from "../../base/wire/encode_resource.ts";
import type { DestinationRule, VirtualService } from "../../base/wire/istio.ts";
import {
  type Any,
  destinationRuleCodec,
  mcpResourceCodec,
  virtualServiceCodec,
} from "../../base/wire/messages.ts";
import type { Route } from "../convert/written_routes.ts";
import { Collection } from "../snapshot/collection.ts";
import { decodeObject } from "../snapshot/decode_object.ts";
import { hostsOfEntry } from "../snapshot/entry_hosts.ts";
import { SERVICE_ENTRY } from "../snapshot/instances.ts";
import { servicesOf } from "../snapshot/services.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";

const ROUTE = "VirtualService";
const RULE = "DestinationRule";

/** The services' own hosts, by those of their machines. */
type OwnHosts = ReadonlyMap<string, string>;

/** The mapper holds the results, which must outlast each snapshot that keeps the same moves. */
let last: { readonly key: string; readonly map: (routes: Collection) => Collection } | undefined;

/** Returns `snapshot` itself if no service is moving. */
export function withoutMoves(snapshot: Snapshot): Snapshot {
  const entries = snapshot.collections.get(SERVICE_ENTRY)!;
  return servicesOf(entries).moving.length === 0 ? snapshot : undoMoves(snapshot);
}

const undoMoves = cachedByIdentity((snapshot: Snapshot): Snapshot => {
  const collections = new Map(snapshot.collections);
  const entries = collections.get(SERVICE_ENTRY)!;
  const hosts = new Map<string, string>();
  const derived: string[] = [];
  for (const name of servicesOf(entries).moving.map(machinesName)) {
    const own = entries.get(movedServiceOf(name)!);
    const host = own && hostsOfEntry(own)[0];
    if (host === undefined || hostsOfEntry(entries.get(name)!)[0] !== machinesHost(host)) continue;
    hosts.set(machinesHost(host), host);
    derived.push(name);
  }
  const key = [...hosts.keys()].join();
  if (last?.key !== key) last = { key, map: Collection.mapper((one) => ownRoutes(one, hosts)) };
  const rules = collections.get(RULE)!;
  const policies = derived.flatMap((name) => rules.get(name) ?? []);
  const atZero = policies.map(({ name }) => numberedName(movedServiceOf(name)!, 0));
  collections.set(SERVICE_ENTRY, entries.patch([], derived));
  collections.set(
    RULE,
    rules.patch(policies.map((one) => ownRule(one, hosts)), [...derived, ...atZero]),
  );
  collections.set(ROUTE, last.map(collections.get(ROUTE)!));
  return { ...snapshot, collections };
});

/** Gives the rule of the machines the name and the host of their service. */
function ownRule(rule: Resource, hosts: OwnHosts): Resource {
  const spec = decodeObject(RULE, rule).spec as DestinationRule;
  const body = destinationRuleCodec.pack({ ...spec, host: hosts.get(spec.host) ?? spec.host });
  return withBody(rule, movedServiceOf(rule.name)!, body);
}

function ownRoutes(routes: Resource, hosts: OwnHosts): Resource {
  const spec = decodeObject(ROUTE, routes).spec as VirtualService;
  const { http = [], tcp = [] } = spec;
  if ([...http, ...tcp].every((route) => undivided(route, hosts) === route)) return routes;
  const body = virtualServiceCodec.pack({
    ...spec,
    http: http.map((route) => undivided(route, hosts)),
    tcp: tcp.map((route) => undivided(route, hosts)),
  });
  return withBody(routes, routes.name, body);
}

/** The machines are the first destination of a divided route. At 100%, it is undivided already. */
function undivided<One extends Route>(route: One, hosts: OwnHosts): One {
  const [first, ...others] = route.route;
  const host = hosts.get(first?.destination?.host ?? "");
  if (host === undefined || others.some((one) => one.destination?.host !== host)) return route;
  const destination = { ...first!.destination, host };
  return { ...route, route: [{ ...first, destination, weight: 0 }] };
}

function withBody({ bytes }: Resource, fullName: string, body: Any): Resource {
  const { labels = {}, annotations = {}, createTime } = mcpResourceCodec.decode(bytes).metadata ??
    {};
  const [namespace, name] = fullName.split("/") as [string, string];
  return encodeResource({ name, namespace, labels, annotations }, body, createTime);
}
