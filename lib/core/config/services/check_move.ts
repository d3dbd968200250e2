/** Validates `toCluster` against the other keys of a service. */
import { MAX_LABEL_LENGTH } from "../../../base/model/cluster_move.ts";
import { shortHostDomain } from "../../../base/model/full_host.ts";
import { callerEncrypts } from "../../../base/model/port_tls.ts";
import type { Service } from "../../../base/model/service.ts";
import type { DefaultSettings } from "../../../base/model/settings.ts";
import type { Path } from "../../../base/util/value_path.ts";
import { settingsIn, writtenPolicy } from "../../../base/wire/traffic_policy.ts";
import { type Problem, problem } from "../problem.ts";
import { wantsPrimary } from "./normalise_primary.ts";
import type { ServiceInput } from "./schema.ts";

const RULE = "pinnace/to-cluster";

const TLS_CAUSE = "the pods or the machines would get the wrong encryption while the rules change";
const TLS_REMEDY =
  "remove `toCluster`, and move the service with a copy of it and a VirtualService of your own";

/** The keys of a service that contradict `toCluster`, each with the cause and the remedy. */
const EXCLUDED_KEYS = {
  tls: [TLS_CAUSE, TLS_REMEDY],
  split: ["both divide the same traffic", "finish the release, and remove `split`"],
  subsets: ["they would select among the pods", "remove `subsets`, and the routes to them"],
  failover: [
    "its order of localities cannot include the pods",
    "remove `failover`, and list only the machines that should get traffic",
  ],
  hosts: [
    "a Kubernetes Service has only the default host",
    "remove `hosts` once callers use NAME.NAMESPACE.svc.cluster.local",
  ],
  workloadSelector: [
    "it could select the pods too",
    "list the machines under `endpoints` instead",
  ],
} as const;

/** `service` is the normalised form of `input`, which has the key. */
export function checkMove(
  input: ServiceInput,
  service: Service,
  defaults: DefaultSettings,
): Problem[] {
  return [
    ...checkExcludedKeys(input),
    ...checkPolicy(service),
    ...checkPorts(service),
    ...checkMachines(input),
    ...input.hosts === undefined ? checkHost(service, defaults) : [],
  ];
}

function excluded(path: Path, subject: string, cause: string, remedy: string): Problem {
  const message = `${subject} cannot be combined with \`toCluster\`, because ${cause}`;
  return problem(RULE, path, message, remedy);
}

function* checkExcludedKeys(input: ServiceInput): Iterable<Problem> {
  for (const [key, [cause, remedy]] of Object.entries(EXCLUDED_KEYS)) {
    if (!input[key as keyof typeof EXCLUDED_KEYS]) continue;
    yield excluded([key], `\`${key}\``, cause, remedy);
  }
  if (!wantsPrimary(input)) return;
  const remedy = "remove `toCluster`; move a database with its own replication and switchover";
  yield excluded(["healthCheck", "primary"], "`primary`", "a database has one writer", remedy);
}

function* checkPolicy(service: Service): Iterable<Problem> {
  const policy = writtenPolicy(service);
  for (const [path, { tls }] of policy === undefined ? [] : settingsIn(policy)) {
    if (tls === undefined) continue;
    yield excluded(["trafficPolicy", ...path, "tls"], "`tls`", TLS_CAUSE, TLS_REMEDY);
  }
}

function* checkPorts({ ports }: Service): Iterable<Problem> {
  for (const [index, port] of ports.entries()) {
    const subject = `the ${port.protocol} port ${port.number}`;
    if (port.protocol === "UDP") {
      yield excluded(["ports", index], subject, "Istio does not route UDP", "remove the port");
    } else if (callerEncrypts(port)) {
      const cause = "its route would close the connections that use a short name or an address";
      const target = port.targetPort === undefined ? "" : `:${port.targetPort}`;
      const remedy =
        `write \`${port.number}${target}/TCP\`, and give the Service's port \`appProtocol: tcp\``;
      yield excluded(["ports", index], subject, cause, remedy);
    }
  }
}

function* checkMachines(input: ServiceInput): Iterable<Problem> {
  if (input.resolution === "NONE") {
    const cause = "proxies would ignore the machines' addresses";
    yield excluded(["resolution"], "resolution NONE", cause, "remove `resolution`");
  }
  if (input.endpoints !== undefined || input.workloadSelector !== undefined) return;
  const message = "`toCluster` divides traffic between pods and `endpoints`, which is missing";
  yield problem(RULE, ["toCluster"], message, "list the machines under `endpoints`");
}

function* checkHost({ name, hosts }: Service, defaults: DefaultSettings): Iterable<Problem> {
  if (name.includes(".") || name.length > MAX_LABEL_LENGTH) {
    const message = "`toCluster` needs a Kubernetes Service of this name, but such a name has " +
      `no dot, and at most ${MAX_LABEL_LENGTH} characters`;
    yield problem(RULE, ["name"], message, "rename the service first");
  }
  const { domain } = defaults;
  if (domain.startsWith("svc.") && domain === shortHostDomain(defaults)) return;
  const message = `\`toCluster\` needs the host of a Kubernetes Service, but \`defaults.domain\` ` +
    `makes it ${hosts[0]}`;
  const remedy = "remove `defaults.domain` once callers use the cluster's domain";
  yield problem(RULE, ["toCluster"], message, remedy);
}
