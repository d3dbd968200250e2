/** Finds in the cluster the pod that `--from` names, and the pods of a waypoint. */
import * as z from "zod";
import { hasStatus } from "../../../../kubernetes/api/errors.ts";
import { type Connection, kubectlCommand } from "../../cluster/connection.ts";
import { CallerError } from "./caller_error.ts";
import { type CallerName, POD_NAME } from "./name.ts";

export interface MeshPod {
  readonly namespace: string;
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly addresses: readonly string[];
  /** Undefined outside the mesh. */
  readonly role: "sidecar" | "gateway" | "waypoint" | "ztunnel" | "ambient" | undefined;
  /** The name of its main container, unless it has only a proxy. */
  readonly application: string | undefined;
  /** The names in its `hostAliases`. */
  readonly ownNames: readonly string[];
  /** Whether it asks other servers than the cluster's DNS. */
  readonly hasOwnDns: boolean;
  readonly phase: string;
  readonly isReady: boolean;
}

const PROXY_CONTAINER = "istio-proxy";

const DEFAULT_CONTAINER = "kubectl.kubernetes.io/default-container";

/** Istio's node agent sets it to `enabled` once ztunnel gets the pod's traffic. */
const REDIRECTION = "ambient.istio.io/redirection";

const GATEWAY_NAME = "gateway.networking.k8s.io/gateway-name";

/** The label that names the controller of a Gateway's pod, and its value for a waypoint. */
const [MANAGED, WAYPOINT_CONTROLLER] = ["gateway.istio.io/managed", "istio.io-mesh-controller"];

const PAGE_SIZE = 100;

const texts = z.record(z.string(), z.string()).default({});
const containers = z.array(z.object({ name: z.string(), args: z.array(z.string()).default([]) }))
  .default([]);

const podSchema = z.object({
  metadata: z.object({
    // The name becomes an argument of kubectl.
    name: z.string().regex(POD_NAME),
    labels: texts,
    annotations: texts,
    deletionTimestamp: z.string().nullish(),
  }),
  spec: z.object({
    containers,
    initContainers: containers,
    hostAliases: z.array(z.object({ hostnames: z.array(z.string()).default([]) })).default([]),
    dnsPolicy: z.string().optional(),
  }).prefault({}),
  status: z.object({
    phase: z.string().default("Pending"),
    conditions: z.array(z.object({ type: z.string(), status: z.string() })).default([]),
    podIPs: z.array(z.object({ ip: z.string() })).default([]),
  }).prefault({}),
});

const pageSchema = z.object({
  metadata: z.object({ continue: z.string().default("") }).prefault({}),
  items: z.array(podSchema),
});

export function keyOfPod({ namespace, name }: MeshPod): string {
  return `${namespace}/${name}`;
}

/** Returns a running pod in the mesh. Rejects with a CallerError if there is none. */
export async function findCaller(connection: Connection, from: CallerName): Promise<MeshPod> {
  const { namespace, pod: name } = from;
  const listing = kubectlCommand(connection, "--namespace", namespace, "get", "pods");
  const another = `name the namespace of a caller, or one of its pods: ${listing}`;
  const pod = name === undefined
    ? await withPermission("list", "pods", namespace, choosePod(connection, namespace))
    : await withPermission("get", "pods", namespace, getPod(connection, namespace, name));
  if (pod === undefined && await lacksNamespace(connection, namespace)) {
    const remedy = "correct the name, or choose the caller's cluster with --context; to see its " +
      `namespaces, run: ${kubectlCommand(connection, "get", "namespaces")}`;
    throw new CallerError(`the cluster has no namespace ${namespace}`, remedy);
  }
  if (pod === undefined) {
    const message = name === undefined
      ? `the namespace ${namespace} has no ready pod that can be a caller`
      : `the namespace ${namespace} has no pod ${name}`;
    throw new CallerError(message, another);
  }
  if (pod.role === "ztunnel") {
    throw new CallerError(
      `${keyOfPod(pod)} is ztunnel, which only carries other pods' requests`,
      another,
    );
  }
  if (pod.role === undefined) {
    const subject = name === undefined
      ? `every ready pod in the namespace ${namespace}`
      : keyOfPod(pod);
    throw new CallerError(
      `${subject} is outside the mesh: it has no sidecar, and ambient mode does not capture it`,
      "label the namespace istio-injection=enabled and restart the pod, or label it " +
        "istio.io/dataplane-mode=ambient; only callers in the mesh get Pinnace's services",
    );
  }
  if (pod.phase !== "Running") {
    throw new CallerError(`${keyOfPod(pod)} does not run: its phase is ${pod.phase}`, another);
  }
  return pod;
}

/** Takes the `namespace/name` of its Gateway. Returns undefined if no pod is ready. */
export async function findWaypoint(
  connection: Connection,
  gateway: string,
): Promise<MeshPod | undefined> {
  const [namespace = "", name = ""] = gateway.split("/");
  const pods = Array.fromAsync(listPods(connection, namespace, { [GATEWAY_NAME]: name }));
  const ready = (await withPermission("list", "pods", namespace, pods)).find((one) => one.isReady);
  return ready && { ...ready, role: "waypoint" };
}

/** Turns the API server's refusal into an error that names the missing permission. */
export async function withPermission<T>(
  verb: string,
  resource: string,
  namespace: string,
  request: Promise<T>,
): Promise<T> {
  try {
    return await request;
  } catch (error) {
    if (!hasStatus(error, 403)) throw error;
    const remedy = `you need ${verb} on ${resource} in the namespace ${namespace}`;
    const forward = resource === "pods" ? ", and create on pods/portforward" : "";
    throw new CallerError(`cannot find the proxy: ${error.message}`, remedy + forward);
  }
}

/** Yields the running pods that have these labels, and reads a page only when it is needed. */
export async function* listPods(
  { resources, signal }: Connection,
  namespace: string,
  labels: Readonly<Record<string, string>> = {},
): AsyncGenerator<MeshPod, void, void> {
  const query = new URLSearchParams({
    fieldSelector: "status.phase=Running",
    labelSelector: Object.entries(labels).map(([key, value]) => `${key}=${value}`).join(),
    limit: `${PAGE_SIZE}`,
  });
  do {
    const path = `${podsPath(namespace)}?${query}`;
    const page = pageSchema.parse(await resources.client.call({ path, failFast: true }, signal));
    yield* page.items.map((one) => toPod(namespace, one));
    query.set("continue", page.metadata.continue);
  } while (query.get("continue") !== "");
}

/** Prefers an application in the mesh to a gateway, and that to a pod outside the mesh. */
async function choosePod(connection: Connection, namespace: string): Promise<MeshPod | undefined> {
  let fallback: MeshPod | undefined;
  for await (const pod of listPods(connection, namespace)) {
    if (!pod.isReady || pod.role === "waypoint" || pod.role === "ztunnel") continue;
    if (pod.role === "sidecar" || pod.role === "ambient") return pod;
    if (fallback?.role === undefined) fallback = pod;
  }
  return fallback;
}

async function getPod(
  { resources, signal }: Connection,
  namespace: string,
  name: string,
): Promise<MeshPod | undefined> {
  const path = `${podsPath(namespace)}/${encodeURIComponent(name)}`;
  try {
    const reply = await resources.client.call({ path, failFast: true }, signal);
    return toPod(namespace, podSchema.parse(reply));
  } catch (error) {
    if (hasStatus(error, 404)) return undefined;
    throw error;
  }
}

/** Many accounts may not read namespaces, and then the answer is false. */
async function lacksNamespace({ resources, signal }: Connection, name: string): Promise<boolean> {
  const path = `/api/v1/namespaces/${encodeURIComponent(name)}`;
  try {
    await resources.client.call({ path, failFast: true }, signal);
    return false;
  } catch (error) {
    return hasStatus(error, 404);
  }
}

function podsPath(namespace: string): string {
  return `/api/v1/namespaces/${encodeURIComponent(namespace)}/pods`;
}

function toPod(namespace: string, pod: z.infer<typeof podSchema>): MeshPod {
  const { metadata: { name, labels, deletionTimestamp }, spec, status } = pod;
  const isReady = status.conditions.some(({ type, status }) =>
    type === "Ready" && status === "True"
  );
  return {
    namespace,
    name,
    labels,
    addresses: status.podIPs.map(({ ip }) => ip),
    role: roleOf(pod),
    application: applicationOf(pod),
    ownNames: spec.hostAliases.flatMap(({ hostnames }) => hostnames),
    hasOwnDns: spec.dnsPolicy === "None",
    phase: status.phase,
    isReady: isReady && !deletionTimestamp,
  };
}

function applicationOf({ metadata, spec }: z.infer<typeof podSchema>): string | undefined {
  const names = spec.containers.map(({ name }) => name).filter((name) => name !== PROXY_CONTAINER);
  return names.find((name) => name === metadata.annotations[DEFAULT_CONTAINER]) ?? names[0];
}

/** A native sidecar is an init container. The arguments of Istio's agent name the kind of proxy. */
function roleOf({ metadata, spec }: z.infer<typeof podSchema>): MeshPod["role"] {
  if (metadata.labels[MANAGED] === WAYPOINT_CONTROLLER) return "waypoint";
  const proxy = [...spec.containers, ...spec.initContainers]
    .find(({ name }) => name === PROXY_CONTAINER);
  if (proxy?.args.includes("ztunnel")) return "ztunnel";
  if (proxy !== undefined) return proxy.args.includes("router") ? "gateway" : "sidecar";
  return metadata.annotations[REDIRECTION] === "enabled" ? "ambient" : undefined;
}
