/**
 * Finds out whether a pod can resolve a service's hosts. Its sidecar answers for them only with DNS
 * capture, which a pod gets when it starts.
 * https://istio.io/latest/docs/ops/configuration/traffic-management/dns-proxy/
 */
import * as z from "zod";
import { TURN_ON_DNS_CAPTURE } from "../../../../base/model/caller.ts";
import { listFirst } from "../../../../base/util/text.ts";
import { failed, warning } from "../../../../core/plugin/diagnosis/step.ts";
import { ApiError } from "../../../../kubernetes/api/errors.ts";
import { SERVICE } from "../../../../kubernetes/api/resources.ts";
import { isTrue } from "../../../../kubernetes/sink/mesh/settings.ts";
import type { ServedService } from "../../../daemon/ping/served_schema.ts";
import type { Connection } from "../../cluster/connection.ts";
import { CALLER_STEP, type CallerStep } from "./comparison.ts";
import { keyOfPod, type MeshPod } from "./pods.ts";
import { type ProxyTarget, totalsOf } from "./proxy_view.ts";
import type { AdminGet } from "./read_proxy.ts";

export interface PodDns {
  readonly hasCapture: boolean;
  /** The suffix of the cluster's Services, such as `svc.cluster.local`. */
  readonly domain: string;
}

/** Resolves with false only if the cluster is known to have no such Service. */
export type ServiceLookup = (namespace: string, name: string) => Promise<boolean>;

const MAX_LISTED = 3;

const REMEDY = `${TURN_ON_DNS_CAPTURE}, unless it is there already, and restart the pod`;

const serverInfoSchema = z.object({
  node: z.object({
    id: z.string().default(""),
    metadata: z.object({ DNS_CAPTURE: z.coerce.string().optional() }).prefault({}),
  }),
});

/** Rejects with a ZodError for an answer of another form. */
export async function readPodDns(get: AdminGet): Promise<PodDns> {
  const { id, metadata } = serverInfoSchema.parse(await get("/server_info")).node;
  // The ID is like `sidecar~10.0.0.1~checkout.web~web.svc.cluster.local`.
  const [, domain = "svc.cluster.local"] = /~[^.~]+\.(svc\.[^~]+)$/.exec(id) ?? [];
  return { hasCapture: isTrue(metadata.DNS_CAPTURE), domain };
}

export function serviceLookup({ resources, signal }: Connection): ServiceLookup {
  return async (namespace, name) => {
    const path = `${resources.path({ kind: SERVICE, namespace })}/${encodeURIComponent(name)}`;
    try {
      await resources.client.call({ path, failFast: true }, signal);
      return true;
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      return error.status !== 404;
    }
  };
}

/** `found` has the proxy's configuration for each of the service's targets. */
export async function captureSteps(
  pod: MeshPod,
  { hasCapture, domain }: PodDns,
  service: ServedService,
  found: readonly ProxyTarget[],
  mayHaveService: ServiceLookup,
): Promise<CallerStep[]> {
  const hosts = [...new Set(service.targets.map(({ host }) => host.toLowerCase()))];
  if (hasCapture || hosts.length === 0) return [];
  const subject = `${keyOfPod(pod)} has a sidecar without DNS capture`;
  const leaking = service.targets.find(({ leaksWithoutCapture }) => leaksWithoutCapture);
  if (leaking !== undefined && !hasCalled(found)) {
    const detail = `${subject}, so it bypasses the service, and sends plaintext to port ` +
      `${leaking.port} of the address that DNS has for ${leaking.host}`;
    return [{ ...failed(CALLER_STEP, detail, REMEDY), isFinal: true }];
  }
  const unknown: string[] = [];
  for (const host of service.hasAddress || hasCalled(found) ? [] : hosts) {
    if (!await mayResolve(host, pod, domain, mayHaveService)) unknown.push(host);
  }
  if (unknown.length > 0) {
    const detail = `${subject}, so it cannot resolve ${listFirst(unknown, MAX_LISTED)}: the ` +
      "cluster's DNS knows only the names of Services";
    return [{ ...failed(CALLER_STEP, detail, REMEDY), isFinal: true }];
  }
  const detail = `${subject}, so it resolves ${listFirst(hosts, MAX_LISTED)} only if DNS does`;
  return [warning(CALLER_STEP, detail, `if the name does not resolve in the pod, ${REMEDY}`)];
}

/** A pod whose proxy has dialled an endpoint has evidently found a way to the service. */
function hasCalled(found: readonly ProxyTarget[]): boolean {
  const hosts = found.flatMap(({ clusters }) => clusters).flatMap((cluster) => cluster.hosts);
  return totalsOf(hosts).uses > 0;
}

/** https://kubernetes.io/docs/concepts/services-networking/dns-pod-service/ */
async function mayResolve(
  host: string,
  { ownNames, hasOwnDns }: MeshPod,
  domain: string,
  mayHaveService: ServiceLookup,
): Promise<boolean> {
  if (hasOwnDns || ownNames.includes(host) || !host.endsWith(`.${domain}`)) return true;
  const [namespace, name] = host.slice(0, -`.${domain}`.length).split(".").reverse();
  if (namespace === "*" || name === "*") return true;
  return name !== undefined && await mayHaveService(namespace!, name);
}
