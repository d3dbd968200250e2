/** The step `caller`: compares what Pinnace serves with what a proxy has. Does no I/O. */
import { listAll, listFirst, plural } from "../../../../base/util/text.ts";
import {
  type CheckStep,
  failed,
  hasFailure,
  ok,
  unverified,
} from "../../../../core/plugin/diagnosis/step.ts";
import type {
  ServedService,
  ServedSubset,
  ServedTarget,
} from "../../../daemon/ping/served_schema.ts";
import { explainLack } from "./absence.ts";
import {
  attemptsSoFar,
  COUNT_INTERVAL,
  countedAs,
  describeAttempts,
  type FailingPort,
  failingPorts,
} from "./attempts.ts";
import { compareEndpoints, placeOf } from "./compare_endpoints.ts";
import { compareRoutes } from "./compare_routes.ts";
import { compareTls } from "./compare_tls.ts";
import {
  CALLER_STEP,
  type CallerStep,
  type CallerSurroundings,
  type Comparison,
  type Observation,
  overriddenPolicy,
  type ProxyName,
  remark,
} from "./comparison.ts";
import {
  countedFailures,
  deadEnds,
  describeShare,
  hostRemarks,
  shareRemedy,
} from "./host_health.ts";
import { describeRule, type ProxyTarget } from "./proxy_view.ts";

export interface CompareInput {
  readonly service: ServedService;
  /** The proxy's configuration for each of the service's targets, in their order. */
  readonly found: readonly ProxyTarget[];
  /** An earlier reading of `found`. Without it, the proxy's counts fail nothing. */
  readonly earlier?: readonly ProxyTarget[];
  readonly proxy: ProxyName;
  readonly surroundings: CallerSurroundings;
  /** The command that repeats this ping at a receiver. */
  readonly command: string;
  /** Says how to send a request from the caller. */
  readonly howToSend: (target: ServedTarget) => string;
}

const MAX_STEPS = 10;

const MAX_TARGETS = 5;

const WORST_FIRST: readonly CheckStep["status"][] = ["failed", "warning", "unverified"];

export function compareProxy(input: CompareInput): CallerStep[] {
  const { service, found, earlier, proxy, surroundings, command } = input;
  const comparisons = service.targets.map((served, at): Comparison => (
    { service, served, found: found[at]!, proxy, surroundings }
  ));
  const differences = comparisons.map(compareTarget);
  // A difference is the more exact cause of failing requests.
  const isCounted = earlier !== undefined && !differences.flat().some(isFailure);
  const failing = isCounted ? failingPorts(service, earlier, found) : [];
  const observations = comparisons.map((one, at) => {
    const isFailing = failing.some(({ target }) => countedAs(target) === countedAs(one.served));
    return [...differences[at]!, ...isFailing ? [] : countedFailures(one)];
  });
  const steps = [
    ...failing.slice(0, MAX_STEPS).map((port) => failingStep(port, input)),
    ...stepsOf(comparisons, observations, proxy),
  ];
  if (service.hasReceiver && service.hasEndpoints) {
    const detail = `the endpoints of ${proxy.text} were not compared, because the receiver may ` +
      "replace them with tunnels, and add those of other sites";
    const remedy = `with the receiver's --context or --config, run: ${command}`;
    steps.push(unverified(CALLER_STEP, detail, remedy));
  }
  if (service.omittedHosts > 0) {
    const detail = `${plural(service.omittedHosts, "more host")} of the service went uncompared`;
    steps.push(unverified(CALLER_STEP, detail, "give ping one of those hosts"));
  }
  return hasFailure(steps) ? steps : [summaryOf(comparisons, input), ...steps];
}

function failingStep(
  { target, attempts: { unit, failed: count }, isRecent, endpoint, reachedLimit }: FailingPort,
  { service, proxy, howToSend }: CompareInput,
): CallerStep {
  if (reachedLimit !== undefined) {
    const detail = `${proxy.text} refuses every new connection to port ${target.port}, because ` +
      `it has reached its limit of ${reachedLimit}`;
    const remedy = "raise `connectionPool.tcp.maxConnections` in the service's traffic policy, " +
      "or have the pod keep fewer connections open";
    return { ...failed(CALLER_STEP, detail, remedy), isFinal: true };
  }
  const period = isRecent ? `in the last ${COUNT_INTERVAL / 1000}s` : "so far";
  const destination = endpoint === undefined ? "" : `the endpoint ${endpoint} of `;
  const detail =
    `${proxy.text} has tried ${plural(count, unit)} to ${destination}port ${target.port} ` +
    `${period}, and none has succeeded`;
  if (target.share !== undefined) {
    const remedy = `${shareRemedy(target)}; if that is over, ${howToSend(service.targets[0]!)}`;
    const ofShare = `${detail}; that is the share of ${describeShare(target)}`;
    return { ...failed(CALLER_STEP, ofShare, remedy), isFinal: true };
  }
  const firewalls = target.subsets[0]!.endpoints.some(({ isPlainTunnel }) => isPlainTunnel)
    ? "check that `tunnel.networkPolicy.from` in the receiver's chart admits the pod (by default, " +
      "only its `namespaces` are admitted), and any other NetworkPolicies and firewalls"
    : "check the NetworkPolicies and firewalls between the pod and the endpoints";
  const ofPort = unit === "request"
    ? `${firewalls}, the port's protocol, and the backends' own errors, which --path shows`
    : firewalls;
  const causes = endpoint === undefined
    ? ofPort
    : "repair that backend or the way to it, or take it out with `drain: true`";
  const remedy = isRecent ? causes : `${causes}; if that is over, ${howToSend(target)}`;
  return { ...failed(CALLER_STEP, detail, remedy), isFinal: true };
}

/** `observations` has a list for each comparison. One that holds for several gets one step. */
function stepsOf(
  comparisons: readonly Comparison[],
  observations: readonly (readonly Observation[])[],
  proxy: ProxyName,
): CallerStep[] {
  const all = comparisons.flatMap((comparison, at) =>
    observations[at]!.map((one) => ({ ...one, comparison }))
  );
  const steps = [...Map.groupBy(all, ({ text }) => text).values()].map((group): CallerStep => {
    const { text, comparison: _comparison, ...verdict } = group[0]!;
    const targets = new Set(
      group.map(({ comparison: { served } }) => `${served.host}:${served.port}`),
    );
    const isNamed = targets.size === comparisons.length ||
      targets.values().every((one) => text.includes(one));
    const scope = isNamed ? "" : `for ${listFirst([...targets], MAX_TARGETS)}, `;
    const detail = `${scope}${proxy.text} ${text}`;
    return { step: CALLER_STEP, ...verdict, detail };
  });
  const sorted = WORST_FIRST.flatMap((worst) => steps.filter(({ status }) => status === worst));
  const omitted = sorted.slice(MAX_STEPS);
  if (omitted.length === 0) return sorted;
  const detail = plural(omitted.length, "more finding");
  return [...sorted.slice(0, MAX_STEPS), { step: CALLER_STEP, status: omitted[0]!.status, detail }];
}

function compareTarget(comparison: Comparison): Observation[] {
  const { served, found } = comparison;
  if (!found.clusters.some(({ subset }) => subset === "")) return [explainLack(comparison)];
  const [whole, ...subsets] = served.subsets;
  const ofWhole = served.share?.of === "cluster" ? [] : compareSubset(whole!, comparison);
  // A subset would only repeat what is wrong with the service as a whole.
  const ofSubsets = ofWhole.some(isFailure)
    ? []
    : subsets.flatMap((subset) => compareSubset(subset, comparison));
  // Callers reach the machines of a moving service by the routes of its own host.
  const ofRoutes = served.share?.of === "machines" ? [] : compareRoutes(comparison);
  const observations = [...ofWhole, ...ofSubsets, ...ofRoutes];
  const consequences = observations.some(isFailure)
    ? []
    : [...deadEnds(comparison), ...otherSources(comparison)];
  return [...observations, ...consequences, ...hostRemarks(comparison)];
}

function compareSubset(subset: ServedSubset, comparison: Comparison): Observation[] {
  const { service, served, found: { clusters } } = comparison;
  const cluster = clusters.find((one) => one.subset === subset.name);
  if (cluster === undefined) {
    const names = (all: readonly string[]): string => listFirst(all.filter(Boolean), 10) || "none";
    const text = `lacks a subset: it has ${names(clusters.map((one) => one.subset))}, but the ` +
      `file says ${names(served.subsets.map(({ name }) => name))}`;
    const { rule } = clusters.find((one) => one.subset === "")!;
    return [overriddenPolicy(text, rule, comparison)];
  }
  const hasFinalEndpoints = service.hasEndpoints && !service.hasReceiver;
  return [
    ...compareTls(subset, cluster, comparison),
    ...hasFinalEndpoints ? compareEndpoints(subset, cluster, comparison) : [],
  ];
}

/** Warns if the proxy has settings that are not compared from other objects than Pinnace's. */
function otherSources({ service, served, found }: Comparison): Observation[] {
  const { rule, namespace = service.namespace } = found.clusters.find((one) => one.subset === "")!;
  if (namespace !== service.namespace) {
    const text = `has the host from the namespace ${namespace}, not from ${service.namespace}`;
    return [remark(text, "remove that ServiceEntry or Service, or it will hide your next edit")];
  }
  if (!served.hasPolicy || (rule !== undefined && served.rules.includes(rule.name))) return [];
  const followed = rule === undefined ? "no DestinationRule" : describeRule(rule);
  const text = `follows ${followed}, so the other settings of your traffic policy may not apply`;
  return [remark(text, `compare it with the DestinationRule ${served.rules[0]}`)];
}

function isFailure({ status }: Observation): boolean {
  return status === "failed";
}

function summaryOf(
  comparisons: readonly Comparison[],
  { service, found, proxy, howToSend }: CompareInput,
): CheckStep {
  if (comparisons.length === 0) return unverified(CALLER_STEP, "a proxy does not handle UDP");
  const targets = comparisons.map(({ served }) => served);
  const subsets = targets.flatMap((one) => one.subsets);
  const places = new Set(subsets.flatMap(({ endpoints }) => endpoints.map(placeOf)));
  const hasRoutes = comparisons.some(({ served, found }) =>
    served.routes.length > 0 && found.routes
  );
  const parts = [
    "the service",
    ...service.hasEndpoints && !service.hasReceiver ? [plural(places.size, "endpoint")] : [],
    ...subsets.some(({ tls }) => tls !== undefined) ? ["its TLS settings"] : [],
    ...subsets.some(({ name }) => name !== "") ? ["its subsets"] : [],
    ...hasRoutes ? ["its routes"] : [],
  ];
  const agreement = `${proxy.text} has ${listAll(parts)}`;
  const counts = describeAttempts(attemptsSoFar(service, found));
  if (counts !== undefined) return ok(CALLER_STEP, `${agreement}; it ${counts}`);
  const step = ok(CALLER_STEP, `${agreement}; no request was seen`);
  return { ...step, remedy: `to test a request too, ${howToSend(targets[0]!)}` };
}
