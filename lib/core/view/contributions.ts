/** Turns the contributions of a service's host groups into that of the service. */
import type { Resource } from "../../base/model/resource.ts";
import { XDS_TYPES } from "../../base/model/xds_type.ts";
import { contentHash } from "../../base/wire/hash.ts";
import type { HostGroup } from "./served_service.ts";
import type { Contribution } from "./translator.ts";
import { compact } from "../../base/util/compact.ts";

/** Returns what a group adds to the view, given the result of translating it. */
export function ofGroup<Data>(
  translated: Contribution<Data>,
  group: HostGroup,
): Contribution<Data> {
  const counted = withHostCount(translated, group);
  if (group.clustersOnly === undefined) return counted;
  const resources = { ...counted.resources, Listener: [], RouteConfiguration: [] };
  return { ...counted, resources, parts: [] };
}

/**
 * Records how many hosts share the group's clusters, so that an update can tell when one leaves. The
 * count is part of the version, because collections keep a resource whose version is unchanged.
 */
function withHostCount<Data>(
  contribution: Contribution<Data>,
  { service: { hosts: { length: hostCount } } }: HostGroup,
): Contribution<Data> {
  if (hostCount < 2) return contribution;
  const counted = (resource: Resource): Resource => ({
    ...resource,
    version: contentHash([resource.version, String(hostCount)]),
    hostCount,
  });
  const { Cluster = [], ClusterLoadAssignment = [], ...rest } = contribution.resources;
  const resources = {
    ...rest,
    Cluster: Cluster.map(counted),
    ClusterLoadAssignment: ClusterLoadAssignment.map(counted),
  };
  return { ...contribution, resources };
}

/** Combines the contributions of several groups. A repeated finding is kept once. */
export function combined<Data>(all: readonly Contribution<Data>[]): Contribution<Data> {
  const findings = all.flatMap((one) => one.findings);
  return {
    resources: Object.fromEntries(
      XDS_TYPES.map(({ name }) => [name, all.flatMap(({ resources }) => resources[name] ?? [])]),
    ),
    parts: all.flatMap(({ parts }) => parts),
    lookUps: [...new Set(all.flatMap(({ lookUps }) => lookUps))],
    findings: [...new Map(findings.map((one) => [`${one.rule} ${one.message}`, one])).values()],
  };
}

/** Returns an equal contribution that takes less memory, for keeping. */
export function compacted<Data>(contribution: Contribution<Data>): Contribution<Data> {
  const { resources, parts, lookUps, findings } = contribution;
  return {
    resources: {
      Cluster: compact(resources.Cluster),
      ClusterLoadAssignment: compact(resources.ClusterLoadAssignment),
      Listener: compact(resources.Listener),
      RouteConfiguration: compact(resources.RouteConfiguration),
    },
    parts: compact(parts),
    lookUps: compact(lookUps),
    findings: compact(findings),
  };
}
