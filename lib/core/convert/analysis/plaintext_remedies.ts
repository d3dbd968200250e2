/** Words the remedies for plaintext to a backend that expects TLS. None affects another port. */
import { isVisibleTo } from "../../../base/model/audience.ts";
import { isServerName, plaintextPorts, UNKNOWN_NAME } from "../../../base/model/origination.ts";
import {
  HTTP_PORT,
  HTTPS_PORT,
  isPlainHttp,
  plaintextProtocolOf,
  TLS_ANNOTATION,
} from "../../../base/model/port_tls.ts";
import { quote } from "../rules/names.ts";
import type { AnalysisIndex } from "./analysis_index.ts";
import { isInternalHost } from "./analysis_rule.ts";
import { backendsOf } from "./backend_facts.ts";
import { type Facts, fullName, type PolicyFacts, type PortFacts } from "./facts.ts";
import { haveSameExport } from "./merged_rules.ts";
import { namesUnreadSecret, type PlaintextCall, type Rivalry } from "./plaintext_calls.ts";
import { MESH } from "./route_index.ts";
import { andHttpsPort, type HostPort, portSettings, protocolEdit } from "./tls_ports.ts";

/** A call that delivers plaintext to a backend that expects TLS. */
export interface Exposure extends HostPort {
  readonly call: PlaintextCall;
  /** The backend's port. */
  readonly backend: number;
}

/** Lists the edits that would correct a port, the most likely first. */
export function portRemedy(objects: AnalysisIndex, exposure: Exposure): string {
  const { service, port, backend } = exposure;
  if (service.backends!.tlsPorts?.includes(port.number)) return encryptEdit(objects, exposure);
  const protocol = plaintextProtocolOf({ ...port, backend });
  if (protocol !== undefined && backend !== HTTP_PORT) {
    return `remove \`subjectAltNames\`, and turn on TLS in the caller, because ${protocol} starts ` +
      "in plaintext";
  }
  const edit = encryptEdit(objects, exposure) +
    (backend === HTTPS_PORT || backend === HTTP_PORT ? andHttpsPort(objects, exposure) : "");
  const plain = backendsOf(objects, service, port).find(({ expectsTls }) => !expectsTls);
  const toHttps = service.isManifest
    ? `set \`targetPort: ${HTTPS_PORT}\``
    : `write \`${port.number}:${HTTPS_PORT}/${port.protocol}\``;
  return [
    ...plain === undefined ? [backend === HTTP_PORT ? `${toHttps}, ${edit}` : edit] : [
      `remove the endpoints that use port ${backend}, because others use port ${plain.port}`,
      `if all of them expect TLS, ${edit}`,
    ],
    ...port.number === backend && backend !== HTTP_PORT && isPlainHttp(port)
      ? [`if callers encrypt by themselves, ${protocolEdit(exposure, "HTTPS")} instead`]
      : [],
  ].join("; ") + orWayOut(objects, exposure);
}

/** Continues a remedy with the way to turn the check off, unless that would replace the key `tls`. */
export function orWayOut(objects: AnalysisIndex, at: HostPort): string {
  if (hasOwnTls(generatedPolicy(objects, at))) return "";
  const condition = "or the backend takes plaintext there";
  return at.service.isManifest
    ? `; if something else encrypts, such as a BackendTLSPolicy, ${condition}, give the ` +
      `ServiceEntry the annotation \`${TLS_ANNOTATION}: "false"\``
    : `; if something else encrypts, ${condition}, write \`tls: false\``;
}

function generatedPolicy(objects: AnalysisIndex, at: HostPort): PolicyFacts | undefined {
  return objects.precedence.rulesIn(at.service.namespace, at.host)
    .find(({ facts }) => !facts.isManifest)?.facts.policy;
}

function hasOwnTls(generated: PolicyFacts | undefined): boolean {
  return generated?.settings.some(({ tls }) => tls !== undefined) ?? false;
}

/** Says how to make the proxies of a call encrypt. That depends on the rules that they apply. */
export function encryptEdit(objects: AnalysisIndex, exposure: Exposure): string {
  const { service, host, call: { gateway, rule, rivalry, subset, namespaces } } = exposure;
  if (gateway === MESH && !isVisibleTo(service, namespaces[0]!)) {
    return "give the VirtualService that leads to it the service's `exportTo`, because Istio lets " +
      `the sidecars in namespace ${service.namespace} follow any route that they see`;
  }
  if (rule !== undefined && namesUnreadSecret(rule, exposure, subset)) {
    const orGateways =
      "; if only gateways or waypoints call the service, keep its policy and add " +
      "`tls: false`, which turns off only this check";
    return "replace `credentialName` with files such as `caCertificates`, because sidecars read " +
      `the Secret of DestinationRule ${fullName(rule)} only if it has a \`workloadSelector\`` +
      (rule.isManifest ? "" : orGateways);
  }
  const name = serverNameOf(objects, exposure);
  const settings = portSettings(exposure, name);
  const ifUnknown = name === UNKNOWN_NAME ? ", with a name from the certificate" : "";
  const ofRivals = rivalry && rivalryEdit(rivalry);
  if (ofRivals !== undefined) return ofRivals;
  const lacking = rivalry?.rival ?? rule;
  const ofSubset = lacking === undefined ? "" : subsetOf(lacking, exposure);
  if (
    lacking?.isManifest && (ofSubset || hasPolicyFor(lacking, host) || lacking.policy!.isSelective)
  ) {
    return `add \`${settings}\` to the trafficPolicy of ${ofSubset}DestinationRule ` +
      fullName(lacking) + ifUnknown;
  }
  const addRule = (namespace: string): string =>
    `add a DestinationRule in namespace ${namespace} with \`host: ${quote(host)}\` and ` +
    `\`trafficPolicy: { ${settings} }\`${ifUnknown}`;
  const { precedence } = objects;
  const client = namespaces[0]!;
  const [chosen] = precedence.rulesFor(host, service.namespace, client);
  const [general] = precedence.rulesFor(host, service.namespace, service.namespace);
  // A rule in the caller's namespace comes before any that the service could have.
  const generated = generatedPolicy(objects, exposure);
  if (chosen?.facts.namespace === client && chosen !== general) {
    const covering = chosen.facts.policy!.host.text;
    if (covering === host || !hasOwnTls(generated)) return addRule(client);
    return `narrow the host ${quote(covering)} of DestinationRule ${fullName(chosen.facts)}, so ` +
      "that it does not replace the service's TLS";
  }
  const unexported = precedence.rulesIn(service.namespace, host)
    .find(({ facts }) => hasPolicyFor(facts, host) && !facts.policy!.isSelective);
  if (unexported !== undefined) {
    return `write \`exportTo: ["*"]\` in DestinationRule ${
      fullName(unexported.facts)
    }, or export ` +
      "the service only where that rule applies";
  }
  if (service.isManifest || (generated === undefined && hasScopedRule(objects, exposure))) {
    return addRule(service.namespace);
  }
  const first = service.isMoving ? "remove `toCluster`, which cannot have TLS, and " : "";
  return first + serviceEdit(objects, exposure, name) + ifUnknown;
}

/** Names the call's subset if the TLS belongs there: it overrides the port, or displaces another. */
function subsetOf({ policy }: Facts, { port, call: { subset, rivalry } }: Exposure): string {
  const isOwn = rivalry === undefined
    ? policy!.settings.some((one) => one.subset === subset && one.port === port.number)
    : policy!.subsets.some(({ name }) => name === subset);
  return subset !== "" && isOwn ? `subset ${subset} in ` : "";
}

/** Says how to keep Istio from dropping a rule that encrypts. */
function rivalryEdit({ encrypting, rival }: Rivalry): string | undefined {
  const nameOf = (rule: Facts): string =>
    `${rule.isManifest ? "DestinationRule" : "the service"} ${fullName(rule)}`;
  if (rival.policy!.isSelective) {
    return `write \`exportTo: [${encrypting.namespace}]\` in ${nameOf(encrypting)}, because with ` +
      `"." Istio applies its TLS only to the workloads that ${nameOf(rival)} selects`;
  }
  const [kept, edited] = rival.isManifest ? [encrypting, rival] : [rival, encrypting];
  const exportEdit = kept.exportTo.length === 0
    ? `remove the \`exportTo\` of ${nameOf(edited)}`
    : `write \`exportTo: ${JSON.stringify(kept.exportTo)}\` in ${nameOf(edited)}`;
  const hasTwoPolicies = [kept, edited].every(({ policy }) => policy!.traffic !== undefined);
  const edits = [
    ...hasTwoPolicies
      ? [`move the \`trafficPolicy\` of ${nameOf(edited)} into that of ${nameOf(kept)}`]
      : [],
    ...haveSameExport(kept, edited) ? [] : [exportEdit],
  ];
  if (edits.length === 0) return undefined;
  return `${edits.join(", and ")}, because Istio may use only one of the two rules`;
}

function hasPolicyFor({ isManifest, policy }: Facts, host: string): boolean {
  return isManifest === true && policy!.traffic !== undefined && policy!.host.text === host;
}

/** Whether only some callers have a rule for the host, beside which the key `tls` is an error. */
function hasScopedRule({ precedence }: AnalysisIndex, { service, host }: HostPort): boolean {
  return precedence.clientsOf(host, service).flatMap((client) => precedence.rulesIn(client, host))
    .some(({ facts }) => facts.namespace !== service.namespace || facts.policy!.isSelective);
}

/** The key `tls` applies to every plain port, and is an error beside `trafficPolicy.tls`. */
function serviceEdit(objects: AnalysisIndex, exposure: Exposure, name: string | undefined): string {
  const { service, port } = exposure;
  const generated = generatedPolicy(objects, exposure);
  const plain = plaintextPorts(service.entry!.ports)
    .find((other) => other !== port && !needsTls(objects, service, other));
  if (plain === undefined && !hasOwnTls(generated) && !hasScopedRule(objects, exposure)) {
    return `add \`tls: ${name === UNKNOWN_NAME ? `{ sni: ${name} }` : true}\` to the service`;
  }
  // Without `sni`, each request names the server by its own host.
  const isShared = service.entry!.hosts.length > 1 && isPlainHttp(port);
  const settings = portSettings(exposure, isShared ? undefined : name);
  const edit = generated?.traffic === undefined
    ? `add \`trafficPolicy: { ${settings} }\` to the service`
    : `add \`${settings}\` to the service's \`trafficPolicy\`, and repeat its other settings there`;
  return plain === undefined ? edit : `${edit}, which leaves port ${plain.number} as it is`;
}

function needsTls(objects: AnalysisIndex, service: Facts, port: PortFacts): boolean {
  if (service.backends === undefined || plaintextProtocolOf(port) !== undefined) return false;
  const backends = backendsOf(objects, service, port);
  return backends.length > 0 && backends.every(({ expectsTls }) => expectsTls);
}

/** Returns the name that the key `tls` would send. No certificate has a generated host. */
function serverNameOf(objects: AnalysisIndex, { service, host }: HostPort): string | undefined {
  if (!isInternalHost(host, service, objects)) return host;
  const listed = service.entry!.certificateNames;
  return service.backends?.serverName ?? (listed ? listed.find(isServerName) : UNKNOWN_NAME);
}
