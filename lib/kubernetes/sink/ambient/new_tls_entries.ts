/** Finds the writes of a plan that depend on whether istiod has ambient mode. No I/O. */
import { keyOf } from "../../../base/model/blocks.ts";
import type { Resource } from "../../../base/model/resource.ts";
import { Multimap } from "../../../base/util/indexes/multimap.ts";
import { coveringHosts } from "../../../core/convert/analysis/visibility_index.ts";
import { ROUTE, RULE } from "../../../core/safety/resolve/host_changes.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { isLost } from "../judge/lost_hosts.ts";
import { summarizeDesired } from "../live/objects.ts";
import type { ClusterPlan, PlanInput, Write } from "../plan/plan.ts";
import { holdersOf } from "./holders.ts";
import { encrypts, type TlsHistory, withRulesInCluster } from "./tls_history.ts";
import { waitOf } from "./waypoint_waits.ts";

/** An entry that would begin to wait if the mesh had ambient mode. */
export interface NewTlsEntry {
  readonly name: string;
  readonly isServed: boolean;
  /** The keys of the new routes for its hosts, which must not precede it. */
  readonly routes: readonly string[];
  /** For a served entry, the keys of the rules that bring its TLS, and so must change with it. */
  readonly rules: readonly string[];
}

/** An entry that has lost a conflict counts too, so that it need not wait when it takes over. */
export function newTlsEntries(
  { writes, refused }: ClusterPlan,
  input: PlanInput,
  history: TlsHistory,
): NewTlsEntry[] {
  if (writes.length + refused.length === 0) return [];
  const isEntry = ({ kind }: Write): boolean => kind === SERVICE_ENTRY;
  const isGaining = (entry: Resource): boolean => history.statusOf(entry) === "gaining";
  const isNew = (entry: Resource): boolean =>
    holdersOf(entry, input).length === 0 && history.statusOf(entry) !== "established";
  const routes = keysByHost(writes.filter(({ kind, live }) => kind === ROUTE && !live));
  const rules = keysByHost(writes.filter((one) => one.kind === RULE && encrypts(one.resource)));
  const hostsOf = (entry: Resource): readonly string[] => summarizeDesired(entry).hosts;
  const rulesOf = (entry: Resource): string[] =>
    hostsOf(entry).flatMap((host) => [...coveringHosts(host)])
      .flatMap((pattern) => [...rules.get(pattern)]);

  const written = writes.filter(isEntry).map(({ resource }) => resource);
  const names = new Set(written.map(({ name }) => name));
  const inCluster = withRulesInCluster(input);
  const movesUnderRule = (entry: Resource): boolean =>
    names.has(entry.name) && waitOf(entry, holdersOf(entry, input)[0], inCluster) !== undefined;
  const gaining = Iterator.from(input.desired.get(SERVICE_ENTRY) ?? []).filter(isGaining)
    .filter((entry) => rulesOf(entry).length > 0 || movesUnderRule(entry));
  const lost = refused.filter(isEntry).filter(isLost).map(({ resource }) => resource);
  return [...written.filter(isNew), ...gaining, ...lost]
    .filter((entry) => waitOf(entry, undefined, input) !== undefined)
    .map((entry) => ({
      name: entry.name,
      isServed: isGaining(entry),
      routes: hostsOf(entry).flatMap((host) => [...routes.get(host)]),
      rules: isGaining(entry) ? rulesOf(entry) : [],
    }));
}

function keysByHost(rules: readonly Write[]): Multimap<string> {
  const keys = new Multimap<string>();
  for (const rule of rules) {
    for (const host of summarizeDesired(rule.resource).ruledHosts ?? []) {
      keys.add(host, keyOf(rule));
    }
  }
  return keys;
}
