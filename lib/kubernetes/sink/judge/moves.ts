/**
 * Judges each entry of an owner that may share its host with a Kubernetes Service: which side gets
 * the traffic, which share has to wait, and what to report. No I/O.
 */
import type { BlockCause, BlockedObject } from "../../../base/model/blocks.ts";
import {
  clusterShareOf,
  machinesName,
  movedServiceOf,
  WHOLE_SHARE,
} from "../../../base/model/cluster_move.ts";
import { fullHost } from "../../../base/model/full_host.ts";
import { namespaceOf, type Resource } from "../../../base/model/resource.ts";
import { findServiceFault } from "../../../base/model/service_clash.ts";
import { ROUTE_TYPES, routesOf, writtenOf } from "../../../core/convert/written_routes.ts";
import { ROUTE, RULE } from "../../../core/safety/stages/objects.ts";
import type { Collections } from "../../../core/snapshot/collection.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { refusalFor } from "../../../sources/grants/remedies.ts";
import type { Violation } from "../../../sources/grants/rights.ts";
import { type Scope, SERVICE } from "../../api/resources.ts";
import { type ObjectProblem, problem, RULES, whose } from "../findings.ts";
import { outlineOfEntry } from "../keys/outlines.ts";
import { liveRulesFor, spellingsOf } from "../keys/tls_threats.ts";
import { routedHostKey, workloadsKey } from "../live/index_keys.ts";
import { isGone, type LiveObject, ownerLabel, summarizeDesired } from "../live/objects.ts";
import { SELECTOR_KEY } from "../live/spec_summary.ts";
import { USE_WAYPOINT } from "../live/waypoint_binding.ts";
import { type MoveForm, portNamesIn } from "../plan/move_forms.ts";
import { type PlanInput, serviceOf } from "../plan/plan.ts";
import { findBypass } from "./bypassed_machines.ts";
import type { GrantsOf } from "./confinement.ts";
import {
  lacksWaypoint,
  moveWarning,
  routeMissesMachines,
  routeMissesShare,
  waitingAt,
} from "./move_findings.ts";
import { judgeStandIn, type MovingService, type PodsView } from "./stand_in.ts";

export interface MoveVerdict extends MoveForm {
  /** Set if the service does not work as its file says, so that `status --wait` must fail. */
  readonly block?: BlockedObject | undefined;
  /** The same, if istiod turns out to have ambient mode. */
  readonly ambientBlock?: BlockedObject | undefined;
  readonly warning?: ObjectProblem | undefined;
}

export interface MovesInput extends PlanInput {
  readonly pods: PodsView["pods"];
}

type CandidatesInput = Pick<PlanInput, "desired" | "objects" | "clusterDomain" | "mayMove">;

/** An entry that may share its host with a Service, and has `toCluster` or such a Service. */
interface Candidate extends MovingService {
  readonly entry: Resource;
  readonly host: string;
  readonly found: LiveObject | undefined;
  readonly share: number | undefined;
}

function* candidatesIn(
  { desired, objects, clusterDomain, mayMove }: CandidatesInput,
): Generator<Candidate> {
  for (const entry of desired.get(SERVICE_ENTRY) ?? []) {
    const { hosts, annotations, problem } = summarizeDesired(entry);
    const service = hosts.length === 1 ? serviceOf(hosts[0]!, clusterDomain) : undefined;
    if (service === undefined || problem !== undefined) continue;
    const share = clusterShareOf(annotations);
    const found = objects.get(SERVICE, service);
    if (share === undefined && (found === undefined || service !== entry.name)) continue;
    const host = hosts[0]!;
    if (mayMove?.(aboutEntry(entry), host) === false) continue;
    yield { entry, host, service, found, ports: outlineOfEntry(entry).ports, share };
  }
}

/** Returns the Services whose pods decide who gets the traffic. At 0, the machines always do. */
export function servicesToFollow(input: CandidatesInput): Set<string> {
  const followed = candidatesIn(input).filter(({ share, found }) =>
    share !== 0 && found !== undefined && found.serviceType !== "ExternalName"
  );
  return new Set(followed.map(({ service }) => service));
}

/**
 * Any namespace may have a route to a moving service, and its own may have a rule for it. Without
 * `namespaces`, one watch has all routes.
 */
export function scopesOfForeignRules(
  desired: Collections,
  namespaces: readonly string[] = [],
): Scope[] {
  const moving = Iterator.from(desired.get(ROUTE) ?? []).filter(({ name }) => movedServiceOf(name));
  const own = [...new Set(moving.map(({ name }) => namespaceOf(name)))];
  return [
    ...own.map((namespace) => ({ kind: RULE, namespace })),
    ...own.length > 0 ? namespaces.map((namespace) => ({ kind: ROUTE, namespace })) : [],
  ];
}

export function judgeMoves(input: MovesInput): MoveVerdict[] {
  return Array.from(
    candidatesIn(input),
    (one) =>
      one.share === undefined ? judgeWithoutKey(one, input) : judgeMove(one, one.share, input),
  );
}

/** The key may have been removed because the pods never became ready. */
function judgeWithoutKey(candidate: Candidate, input: MovesInput): MoveVerdict {
  const { entry, host, found } = candidate;
  const isEmpty = judgeStandIn(candidate, WHOLE_SHARE, input).isOnMachines;
  const portNames = isEmpty && servesAlone(entry, input)
    ? serviceNamesFor(entry, found!)
    : undefined;
  return { entry, host, portNames };
}

function judgeMove(
  candidate: Candidate,
  wanted: number,
  input: MovesInput,
): MoveVerdict {
  const { entry, host, service, found } = candidate;
  const about = aboutEntry(entry);
  const live = ownObject(SERVICE_ENTRY, entry.name, input);
  const routes = foreignRoutesTo(candidate, input);
  const [other] = routes;
  const foreign = other ? `${other.name} ${whose(other)}` : undividedRoute(candidate, input);

  // 1. A share that cannot work waits. It holds back nothing else, so the service stays current.
  const fault = found &&
    findServiceFault({ service, ports: outlineOfEntry(entry).protocols }, found);
  const isPartial = wanted > 0 && wanted < WHOLE_SHARE;
  const obstacle = fault ?? (foreign && isPartial ? routeMissesShare(foreign, host) : undefined);
  const served = clusterShareOf(live?.annotations ?? {}) ??
    (!found || judgeStandIn(candidate, WHOLE_SHARE, input).isOnMachines ? 0 : WHOLE_SHARE);
  const share = obstacle !== undefined && wanted > 0 ? served : wanted;

  // 2. The owner's routes lead to the machines. For other routes, they join the Service.
  const { isOnMachines, notice } = judgeStandIn(candidate, share, input);
  const mustJoin = isOnMachines && found !== undefined;
  const portNames = mustJoin ? serviceNamesFor(entry, found) : undefined;
  const routedShare = isOnMachines ? 0 : share;

  // 3. Report it.
  const apart = mustJoin && !portNames && foreign
    ? routeMissesMachines(foreign, service)
    : undefined;
  const advice = obstacle ?? apart ??
    (portNames && findBypass({ entry, host, share }, routes, input));
  const cause: BlockCause | undefined = advice &&
    (share === wanted ? { ...advice, code: "conflict" } : waitingAt(share, advice));
  const { labels } = summarizeDesired(entry);
  // Once the Service exists, istiod reports the waypoint on that.
  const waypoint = (found ?? live)?.waypoint;
  const needsWaypoint = !waypoint?.isBound && labels[USE_WAYPOINT] !== "none";
  return {
    entry,
    host,
    keptShare: share === wanted ? undefined : share,
    routedShare: routedShare === wanted ? undefined : routedShare,
    portNames,
    keepsRouteName: mustKeepRouteName(candidate, input),
    block: cause && { ...about, ...cause },
    ambientBlock: needsWaypoint
      ? { ...about, ...lacksWaypoint(service, labels, waypoint !== undefined) }
      : undefined,
    warning: notice && moveWarning(about, notice),
  };
}

function serviceNamesFor(entry: Resource, found: LiveObject): MoveForm["portNames"] {
  return portNamesIn(found, summarizeDesired(entry), outlineOfEntry(entry).ports);
}

/** Returns other people's VirtualServices with the host as a destination, sorted by name. */
function foreignRoutesTo({ host, service }: Candidate, input: PlanInput): LiveObject[] {
  const namespace = namespaceOf(service);
  return spellingsOf(host, namespace, input.clusterDomain)
    .flatMap((one) => [...input.objects.find(routedHostKey(namespace, one))])
    .filter((live) => live.owner !== ownerLabel(input.owner) && !isGone(live))
    .sort((a, b) => a.name < b.name ? -1 : 1);
}

/**
 * A site divides only the routes in the service's file, so one that it has elsewhere is like
 * someone else's. Returns its name for a message. At 100, the two cannot be told apart.
 */
function undividedRoute({ host, share }: Candidate, input: PlanInput): string | undefined {
  if (share === WHOLE_SHARE) return undefined;
  const found = Iterator.from(input.desired.get(ROUTE) ?? []).find((resource) => {
    const isHost = (one: string): boolean =>
      fullHost(one, namespaceOf(resource.name), input.clusterDomain) === host;
    const { routedHosts, ruledHosts } = summarizeDesired(resource);
    if (!routedHosts?.some(isHost) || ruledHosts?.some(isHost)) return false;
    return ROUTE_TYPES.flatMap((type) => routesOf(writtenOf(resource), type)).some((
      { route: [{ destination } = {}, ...others] },
    ) => others.length === 0 && destination?.subset === "" && isHost(destination.host));
  });
  return found && `${found.name} in another file`;
}

/**
 * Istio prefers the oldest VirtualService of a host. So a route that the cluster has under the
 * service's own name keeps that while someone else's would take its place.
 */
function mustKeepRouteName({ entry: { name }, host }: Candidate, input: PlanInput): boolean {
  const routes = input.desired.get(ROUTE);
  if (!routes?.get(machinesName(name)) || routes.get(name)) return false;
  const old = ownObject(ROUTE, name, input);
  if (old === undefined || ownObject(ROUTE, machinesName(name), input)) return false;
  const forHost = liveRulesFor(ROUTE, namespaceOf(name), host, input);
  return forHost.includes(old) && forHost.some(({ owner }) => owner !== old.owner);
}

/** Whether the cluster has the entry with no other site's endpoints, whose ports have names too. */
function servesAlone({ name }: Resource, input: PlanInput): boolean {
  const live = ownObject(SERVICE_ENTRY, name, input);
  const id = live?.selector?.[SELECTOR_KEY];
  if (id === undefined) return live !== undefined;
  return input.objects.find(workloadsKey(namespaceOf(name), id)).values()
    .every(({ owner }) => owner === live!.owner);
}

function ownObject(kind: string, name: string, input: PlanInput): LiveObject | undefined {
  const live = input.objects.get(kind, name);
  return live?.owner === ownerLabel(input.owner) && !isGone(live) ? live : undefined;
}

function aboutEntry({ name }: Resource): { readonly kind: string; readonly name: string } {
  return { kind: SERVICE_ENTRY, name };
}

/** Returns the problem of an entry that has `toCluster`, but would lose its host to the Service. */
export function findUngrantedMove(
  entry: Resource,
  { clusterDomain, mayMove }: PlanInput,
  grantsOf: GrantsOf | undefined,
): ObjectProblem | undefined {
  const about = { kind: SERVICE_ENTRY, name: entry.name };
  const { annotations, hosts: [host = ""] } = summarizeDesired(entry);
  if (clusterShareOf(annotations) === undefined) return undefined;
  const service = serviceOf(host, clusterDomain);
  if (service === undefined || mayMove?.(about, host) !== false) return undefined;
  const reason = `\`toCluster\` needs a grant for ${host}, or the Kubernetes Service ${service} ` +
    "will get all of its traffic";
  const alternative = "before that Service is created,";
  const violation: Violation = { reason, alternative, grant: ["hosts", host] };
  return problem(RULES.serviceHost, about, reason, refusalFor(violation, grantsOf!(about)!).remedy);
}
