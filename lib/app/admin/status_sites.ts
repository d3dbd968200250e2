/** Adds the fleet to the status of a receiver, which otherwise has only its own streams. */
import { type Fleet, SITE_STATES } from "../../base/model/fleet.ts";
import type { Status } from "./status_schema.ts";
import { summarizeProblems } from "../../sites/fleet/query.ts";

/** Sites that are named for each state. */
const MAX_NAMES = 5;

export function withSites(status: Status, fleet: Fleet | undefined, isReplica: boolean): Status {
  return {
    ...status,
    ...(isReplica && { replica: true }),
    ...(fleet &&
      { sites: summarize(fleet), sources: withReports(markMoved(status, fleet), fleet) }),
    ...(fleet?.sharedHosts && { sharedHosts: fleet.sharedHosts }),
  };
}

function summarize({ sites, incomplete }: Fleet): NonNullable<Status["sites"]> {
  const byState = Map.groupBy(sites, ({ state }) => state);
  const states = SITE_STATES.filter((state) => byState.has(state)).map((state) => {
    const group = byState.get(state)!;
    return { state, count: group.length, names: group.slice(0, MAX_NAMES).map(({ name }) => name) };
  });
  return { states, ...(incomplete !== undefined && { incomplete }) };
}

function markMoved({ sources, instance }: Status, { sites }: Fleet): Status["sources"] {
  const elsewhere = sites.filter(({ isConnected, replica }) => isConnected && replica !== instance);
  const replicas = new Map(elsewhere.map(({ source, replica }) => [source, replica]));
  return sources.map((source) => {
    const movedTo = source.state === "connected" ? undefined : replicas.get(source.name);
    return movedTo === undefined ? source : { ...source, movedTo };
  });
}

function withReports(sources: Status["sources"], { sites }: Fleet): Status["sources"] {
  const bySource = new Map(sites.map((site) => [site.source, site]));
  return sources.map((source) => {
    const site = bySource.get(source.name);
    if (site?.report === undefined) return source;
    const problem = summarizeProblems(site);
    const report = { version: site.report.version, state: site.state, ...(problem && { problem }) };
    return { ...source, report, ...(site.tunnel && { tunnel: site.tunnel }) };
  });
}
