/**
 * Follows each caller of a port through its routes and its DestinationRule, to find those whose
 * proxies do not encrypt. Services in files and services of registries are both judged by this.
 */
import {
  audienceOf,
  type Exported,
  isVisibleTo,
  ROOT_NAMESPACE,
} from "../../../base/model/audience.ts";
import { hasLabels } from "../../../base/model/in_service.ts";
import { type DialledPort, isPlainHttp } from "../../../base/model/port_tls.ts";
import type { AnalysisIndex } from "./analysis_index.ts";
import type { Backend } from "./backend_facts.ts";
import type { Facts } from "./facts.ts";
import { type Outcome, outcomesOf } from "./merged_rules.ts";
import { encryptionAt, settingsAt } from "./policy_index.ts";
import { type Flow, MESH, namespacesOfGateway } from "./route_index.ts";

/** Stands for a namespace that has no rules, and that no `exportTo` names. */
export const ANY_NAMESPACE = "";

/** A port on one host of a service. */
export interface CalledPort {
  readonly service: Exported;
  readonly host: string;
  readonly port: DialledPort;
}

/** Proxies that a route sends to the same subset. */
interface Call {
  /** `namespace/name`, or {@link MESH} for sidecars. */
  readonly gateway: string;
  /** The namespace of the sidecars, or those in which the gateway may run. */
  readonly namespaces: readonly string[];
  readonly subset: string;
}

export interface PlaintextCall extends Call {
  /** The DestinationRule that these proxies may apply, after any merge. */
  readonly rule: Facts | undefined;
  /** Set if a rule for these proxies does encrypt, but Istio may let another take its place. */
  readonly rivalry?: Rivalry | undefined;
}

export interface Rivalry {
  readonly encrypting: Facts;
  readonly rival: Facts;
}

/** Returns the calls to a port, whose callers do not encrypt, that no rule encrypts either. */
export function plaintextCallsTo(objects: AnalysisIndex, at: CalledPort): PlaintextCall[] {
  const { host, port } = at;
  const type = isPlainHttp(port) ? "http" : "tcp";
  const unrouted = sidecarNamespaces(objects, at)
    .filter((client) => !objects.routes.hasRoute(host, type, port.number, client))
    .map((client): Call => ({ gateway: MESH, namespaces: [client], subset: "" }));
  return [
    ...unrouted.flatMap((call) => withoutTls(objects, at, call)),
    ...objects.routes.flowsTo(host, type, port.number)
      .flatMap((flow) => plaintextCallsOf(objects, at, flow)),
  ];
}

/** Returns the calls that one route sends to a port without TLS. */
export function plaintextCallsOf(
  objects: AnalysisIndex,
  at: CalledPort,
  { root, gateway, target: { subset } }: Flow,
): PlaintextCall[] {
  const sees = (client: string): boolean => isVisibleTo(at.service, client);
  if (gateway !== MESH) {
    const namespaces = namespacesOfGateway(gateway, objects.byName);
    return namespaces.some(sees) ? withoutTls(objects, at, { gateway, namespaces, subset }) : [];
  }
  const audience = audienceOf(root);
  // A route brings its destination to the sidecars of that service's namespace, despite `exportTo`.
  const { namespace } = at.service;
  const clients = [
    ...audience === "*" ? sidecarNamespaces(objects, at) : audience.filter(sees),
    ...!sees(namespace) && isVisibleTo(root, namespace) ? [namespace] : [],
  ];
  return clients.flatMap((client) =>
    withoutTls(objects, at, { gateway, namespaces: [client], subset })
  );
}

/** Whether a call delivers plaintext to a backend. */
export function exposes(
  { rule, subset }: PlaintextCall,
  { port }: CalledPort,
  { labels, hasAutoTls }: Pick<Backend, "labels" | "hasAutoTls">,
): boolean {
  const wanted = rule?.policy!.subsets.find(({ name }) => name === subset)?.labels;
  if (labels !== undefined && !hasLabels({ labels }, wanted)) return false;
  return !hasAutoTls ||
    (rule !== undefined && encryptionAt(rule.policy!, port.number, subset) !== undefined);
}

function sidecarNamespaces(objects: AnalysisIndex, { service, host }: CalledPort): string[] {
  const others = audienceOf(service) === "*" ? [ANY_NAMESPACE] : [];
  return [...objects.precedence.clientsOf(host, service), ...others];
}

/** A gateway's labels and namespace are not known, so any rule that it may have counts for it. */
function withoutTls(objects: AnalysisIndex, at: CalledPort, call: Call): PlaintextCall[] {
  const { gateway, namespaces, subset } = call;
  const isOwn = (client: string): boolean =>
    client !== at.service.namespace && objects.hasOwnEntry(client, at.host);
  if (gateway !== MESH && namespaces.some((one) => isSettledIn(objects, at, one, subset))) {
    return [];
  }
  const found = namespaces.flatMap((client) => unsettledIn(objects, at, call, client));
  return found.length === 0 || namespaces.some(isOwn) ? [] : found;
}

/**
 * A workload takes the rule that selects it, or else what Istio makes of those without a selector.
 * The callers in the root namespace are taken to be gateways, and to be selected if any is.
 */
function unsettledIn(
  { precedence }: AnalysisIndex,
  at: CalledPort,
  call: Call,
  client: string,
): PlaintextCall[] {
  const { service, host } = at;
  const { gateway, subset } = call;
  const chosen = precedence.chosenFor(host, service.namespace, client);
  const isGateway = gateway !== MESH ||
    (client === ROOT_NAMESPACE && service.namespace !== ROOT_NAMESPACE);
  const isSettled = (rule: Facts | undefined): boolean =>
    rule !== undefined && settles(rule, at, subset) &&
    (isGateway || !namesUnreadSecret(rule, at, subset));
  const selective = chosen.applied.filter(({ policy }) => policy!.isSelective);
  const general = isGateway && selective.some(isSettled) ? [] : outcomesOf(chosen, subset);
  const rivalryOf = ({ winners }: Outcome): Rivalry | undefined => {
    const encrypting = chosen.applied.find((one) => !one.policy!.isSelective && isSettled(one));
    const rival = winners.findLast((one) => one !== encrypting);
    return encrypting && rival && { encrypting, rival };
  };
  return [
    ...selective.filter((rule) => !isSettled(rule)).map((rule) => ({ ...call, rule })),
    ...general.filter(({ rule }) => !isSettled(rule))
      .map((outcome) => ({ ...call, rule: outcome.rule, rivalry: rivalryOf(outcome) })),
  ];
}

/** Whether the rules settle a port for some workloads of a namespace, whichever rule is older. */
export function isSettledIn(
  { precedence }: AnalysisIndex,
  at: CalledPort,
  client: string,
  subset: string,
): boolean {
  const chosen = precedence.chosenFor(at.host, at.service.namespace, client);
  return chosen.applied.some((rule) => rule.policy!.isSelective && settles(rule, at, subset)) ||
    outcomesOf(chosen, subset).every(({ rule }) => rule !== undefined && settles(rule, at, subset));
}

/** Whether a rule encrypts on a port, or says of this very host that it takes plaintext. */
function settles({ policy }: Facts, { host, port }: CalledPort, subset: string): boolean {
  const encryption = encryptionAt(policy!, port.number, subset);
  return encryption === "disabled" ? policy!.host.text === host : encryption !== undefined;
}

/** A sidecar reads a Secret only for a rule that selects it, and otherwise skips TLS. */
export function namesUnreadSecret(
  { policy }: Facts,
  { port }: CalledPort,
  subset: string,
): boolean {
  if (policy!.isSelective || encryptionAt(policy!, port.number, subset) !== "originated") {
    return false;
  }
  const name = settingsAt(policy!, port.number, subset).find(({ tls }) => tls)?.tls?.credentialName;
  return Boolean(name) && !name!.startsWith("configmap://");
}
