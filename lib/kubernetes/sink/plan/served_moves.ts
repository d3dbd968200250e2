/**
 * The pods of a moving service can crash while its entry cannot be written, because the site is away
 * or its edit is blocked. This finds the edits of the objects in the cluster that give the pods'
 * share to the machines, or back. They add no endpoint and no host. No I/O.
 */
import { outsidePortName } from "../../../base/model/cluster_move.ts";
import { fullHost } from "../../../base/model/full_host.ts";
import { namespaceOf } from "../../../base/model/resource.ts";
import type { ClusterService } from "../../../base/model/service_clash.ts";
import { ROUTE } from "../../../core/safety/stages/objects.ts";
import { isGone, type LiveObject, parentOf, selectsGenerated } from "../live/objects.ts";
import type { ObjectIndex } from "../live/object_index.ts";
import {
  type DividedRoute,
  MACHINE_WEIGHT,
  machineWeightFactor,
  portNamesIn,
  withShare,
} from "./move_forms.ts";

/** An entry that has `toCluster` in the cluster. */
export interface ServedMove {
  readonly entry: LiveObject;
  readonly host: string;
  readonly share: number;
  readonly found: ClusterService | undefined;
  /** The result of `judgeStandIn`. */
  readonly isOnMachines: boolean;
}

export interface SpecEdit {
  readonly live: LiveObject;
  readonly spec: Readonly<Record<string, unknown>>;
}

interface Endpoint {
  readonly ports?: Readonly<Record<string, number>>;
  readonly weight?: number;
}

interface EntrySpec {
  readonly ports?: readonly { readonly name: string; readonly number: number }[];
  readonly endpoints?: readonly Endpoint[];
}

/** Returns the edits in the order in which to make them. */
export function editsOfServedMove(
  move: ServedMove,
  objects: ObjectIndex,
  clusterDomain: string,
): SpecEdit[] {
  const { entry, found, isOnMachines } = move;
  const owned = [...objects.ownedBy(entry.owner!)].filter((live) => !isGone(live));
  const spec: EntrySpec = JSON.parse(entry.spec);
  const numbers = spec.ports?.map(({ number }) => number) ?? [];
  const { hasSelector: _, ...asInline } = entry;
  const serviceNames = found &&
    portNamesIn(found, selectsGenerated(entry) ? asInline : entry, numbers);
  const workloads = owned.filter((live) => parentOf(live) === entry.name);
  const isApart = isOnMachines && serviceNames === undefined;
  return [
    ...isApart ? [] : portEdits(move, spec, workloads, serviceNames),
    ...owned.filter(({ kind }) => kind === ROUTE)
      .flatMap((live) => routeEdit(live, move, clusterDomain) ?? []),
  ];
}

function portEdits(
  { entry, isOnMachines }: ServedMove,
  spec: EntrySpec,
  workloads: readonly LiveObject[],
  serviceNames: Readonly<Record<number, string>> = {},
): SpecEdit[] {
  const { ports = [], endpoints } = spec;
  const nameOf = (number: number) => isOnMachines ? serviceNames[number]! : outsidePortName(number);
  // After an interruption, a WorkloadEntry may have the names of either form.
  const names = new Map(
    ports.flatMap(({ name, number }) =>
      [outsidePortName(number), serviceNames[number] ?? name, name]
        .map((old) => [old, nameOf(number)] as const)
    ),
  );
  const isOutdated = (name: string) => (names.get(name) ?? name) !== name;

  const generated = new Map(workloads.map((live) => [live, JSON.parse(live.spec) as Endpoint]));
  const all = endpoints ?? [...generated.values()];
  const isRenamed = ports.some(({ name }) => isOutdated(name));
  const needsWeights = isRenamed && isOnMachines &&
    all.some(({ weight = 1 }) => weight < MACHINE_WEIGHT);
  const factor = needsWeights ? machineWeightFactor(all) : 1;
  const edited = ({ ports, weight, ...rest }: Endpoint): SpecEdit["spec"] => ({
    ...rest,
    ...(ports && {
      ports: Object.fromEntries(
        Object.entries(ports).map(([name, to]) => [names.get(name) ?? name, to]),
      ),
    }),
    ...((needsWeights || weight) && { weight: (weight || 1) * factor }),
  });

  const ofWorkloads = [...generated]
    .filter(([, one]) => needsWeights || Object.keys(one.ports ?? {}).some(isOutdated))
    .map(([live, one]) => ({ live, spec: edited(one) }));
  if (!isRenamed) return ofWorkloads;
  const ofEntry = {
    live: entry,
    spec: {
      ...spec,
      ports: ports.map((port) => ({ ...port, name: nameOf(port.number) })),
      endpoints: endpoints?.map(edited),
    },
  };
  // The WorkloadEntries change while the Service does not have them.
  return isOnMachines ? [...ofWorkloads, ofEntry] : [ofEntry, ...ofWorkloads];
}

function routeEdit(
  live: LiveObject,
  { host, share, isOnMachines }: ServedMove,
  clusterDomain: string,
): SpecEdit | undefined {
  const routedShare = isOnMachines ? 0 : share;
  const shareOf = (written: string): number | undefined =>
    fullHost(written, namespaceOf(live.name), clusterDomain) === host ? routedShare : undefined;
  const divided = (route: DividedRoute): DividedRoute => withShare(route, shareOf);
  const before: { http?: DividedRoute[]; tcp?: DividedRoute[] } = JSON.parse(live.spec);
  const spec = { ...before, http: before.http?.map(divided), tcp: before.tcp?.map(divided) };
  return JSON.stringify(spec) === live.spec ? undefined : { live, spec };
}
