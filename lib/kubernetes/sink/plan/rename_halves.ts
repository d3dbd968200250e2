/**
 * In a rename, a host passes from one entry (the old half) to another (the new half), and both
 * exist for a moment. istiod joins their endpoints in one Envoy cluster. Envoy rejects it if it is
 * `DNS_ROUND_ROBIN` with several addresses, or if the weights overflow. This finds such pairs, and
 * returns a write that makes the old half safe first. Does no I/O.
 */
import { Multimap } from "../../../base/util/indexes/multimap.ts";
import { renderResource } from "../../../core/convert/render.ts";
import { namespaceOf, type Resource } from "../../../base/model/resource.ts";
import { exceedsTotalWeight } from "../../../core/snapshot/endpoints.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import type { ClusterView } from "../order/cluster_destination.ts";
import { workloadsKey } from "../live/index_keys.ts";
import { encodeLive } from "../live/live_resources.ts";
import { isGone, type LiveObject, summarizeDesired } from "../live/objects.ts";
import { SELECTOR_KEY } from "../live/spec_summary.ts";
import { type WriteStep, writeStep } from "./step.ts";

interface Backends {
  readonly resolution?: string;
  readonly endpoints?: readonly { readonly address?: string; readonly weight?: number }[];
}

/**
 * Maps the step of each unsafe old half to the write that must precede it. The step of its new half
 * maps to undefined, because it waits for that write. One source's change never waits for another's.
 */
export function findPreparations(
  steps: readonly WriteStep[],
  view: ClusterView,
  sourceOf?: (step: WriteStep) => string | undefined,
): Map<WriteStep, WriteStep | undefined> {
  const entries = steps.filter(({ kind }) => kind === SERVICE_ENTRY);
  const leaving = new Multimap<WriteStep>();
  for (const step of entries.filter(({ live, departure }) => live && !departure)) {
    for (const host of hostsGivenUp(step)) leaving.add(placeOf(step, host), step);
  }
  const preparations = new Map<WriteStep, WriteStep | undefined>();
  if (leaving.size === 0) return preparations;
  for (const step of entries) {
    const source = sourceOf?.(step);
    const oldHalves = hostsTaken(step).flatMap((host) => [...leaving.get(placeOf(step, host))])
      .filter((old) => source === undefined || (sourceOf?.(old) ?? source) === source);
    for (const old of oldHalves) {
      const preparation = preparationOf(old, view.inlineOf(step.resource!), view);
      if (preparation === undefined) continue;
      preparations.set(old, preparation);
      if (!preparations.has(step)) preparations.set(step, undefined);
    }
  }
  return preparations;
}

function hostsWanted({ resource }: WriteStep): readonly string[] {
  return resource ? summarizeDesired(resource).hosts : [];
}

function hostsTaken(step: WriteStep): string[] {
  return hostsWanted(step).filter((host) => !step.live?.hosts.includes(host));
}

function hostsGivenUp(step: WriteStep): string[] {
  const wanted = hostsWanted(step);
  return isGone(step.live!) ? [] : step.live!.hosts.filter((host) => !wanted.includes(host));
}

/** istiod joins only the entries of one namespace. */
function placeOf({ name }: WriteStep, host: string): string {
  return `${namespaceOf(name)} ${host}`;
}

/** The old half loses its weights. Unless it keeps a host, it also gets the new half's endpoints. */
function preparationOf(
  old: WriteStep,
  newHalf: Resource,
  view: ClusterView,
): WriteStep | undefined {
  const live = old.live!;
  const wanted: Backends = renderResource(newHalf).spec;
  if (!breakTogether(backendsOf(live, view), wanted)) return undefined;
  const hosts = summarizeDesired(newHalf).hosts.filter((host) => live.hosts.includes(host));
  const keepsHost = hostsGivenUp(old).length < live.hosts.length;
  const spec: Backends = keepsHost ? JSON.parse(live.spec) : { ...wanted, hosts };
  const endpoints = spec.endpoints?.map(({ weight: _, ...endpoint }) => endpoint);
  const resource = encodeLive(live, { ...spec, ...(endpoints && { endpoints }) });
  if (resource === undefined || summarizeDesired(resource).digest === live.digest) return undefined;
  return writeStep({ kind: live.kind, name: live.name, resource, live }, false);
}

function backendsOf(live: LiveObject, { objects }: ClusterView): Backends {
  const spec: Backends = JSON.parse(live.spec);
  const id = live.selector?.[SELECTOR_KEY];
  if (id === undefined) return spec;
  const workloads = [...objects.find(workloadsKey(namespaceOf(live.name), id))];
  const endpoints = workloads.filter((one) => !isGone(one)).map((one) => JSON.parse(one.spec));
  return { ...spec, endpoints };
}

function breakTogether(...halves: readonly Backends[]): boolean {
  const endpoints = halves.flatMap(({ endpoints = [] }) => endpoints);
  const isRoundRobin = halves.some(({ resolution }) => resolution === "DNS_ROUND_ROBIN");
  const addresses = new Set(endpoints.map(({ address }) => address));
  return (isRoundRobin && addresses.size > 1) || exceedsTotalWeight(endpoints);
}
