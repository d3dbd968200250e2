/** Finds for `ping` a Kubernetes Service with a host of the service. Istio prefers that Service. */
import { errorMessage } from "../../../base/util/error_message.ts";
import {
  findServiceFault,
  hasPodsFor,
  missingService,
  type Move,
  type MoveAdvice,
  SERVICE_CLASH_REMEDY,
  withoutReadyPod,
} from "../../../base/model/service_clash.ts";
import {
  type CheckStep,
  failed,
  unverified,
  warning,
} from "../../../core/plugin/diagnosis/step.ts";
import { hasStatus } from "../../../kubernetes/api/errors.ts";
import { type ApiResources, SERVICE } from "../../../kubernetes/api/resources.ts";
import { servingPortsOf, slicesOf } from "../../../kubernetes/sink/live/ready_pods.ts";
import { clusterServiceOf } from "../../../kubernetes/sink/live/spec_summary.ts";
import { readService } from "../../../kubernetes/sink/mesh/service_waypoint.ts";
import { listNamed } from "./narrow_lists.ts";
import type { PingStep } from "./predictions.ts";

/** The name and the namespace in the host of a Service, under any cluster domain. */
const SERVICE_HOST = /^([a-z0-9-]+)\.([a-z0-9-]+)\.svc\.(?!clusterset\.local$)/;

/** Each host costs a request. */
const MAX_HOSTS = 5;

/** Does not reject. The step fails only if the service has no host left. */
export async function serviceClashSteps(
  resources: Pick<ApiResources, "list">,
  hosts: readonly string[],
  signal: AbortSignal,
): Promise<CheckStep[]> {
  const candidates = hosts.map((host) => host.toLowerCase())
    .filter((host) => SERVICE_HOST.test(host)).slice(0, MAX_HOSTS);
  try {
    const found = await Promise.all(candidates.map((host) => findClash(resources, host, signal)));
    const clashes = found.filter((detail) => detail !== undefined);
    const stepOf = clashes.length === hosts.length ? failed : warning;
    return clashes.map((detail) => stepOf("mesh", detail, SERVICE_CLASH_REMEDY));
  } catch (error) {
    const detail = `it is unknown whether a Service has the same name: ${errorMessage(error)}`;
    return [unverified("mesh", detail)];
  }
}

/** Does not reject. For a service with `toCluster`, the Service is no clash, but must fit. */
export async function moveSteps(
  resources: Pick<ApiResources, "list">,
  move: Move,
  signal: AbortSignal,
): Promise<PingStep[]> {
  try {
    const found = await readService(resources, move.service, signal);
    const advised = ({ reason, remedy, machinesStandIn }: MoveAdvice): PingStep[] => [{
      ...warning("mesh", reason, remedy),
      machinesStandIn,
    }];
    if (found === undefined) return move.share === 0 ? [] : advised(missingService(move));
    const service = clusterServiceOf(found.spec ?? {});
    const fault = findServiceFault(move, service);
    if (fault !== undefined) return advised(fault);
    if (move.share === 0) return [];
    const slices = await resources.list(slicesOf(move.service), {}, servingPortsOf, signal);
    const ports = move.ports.map(({ number }) => number);
    return hasPodsFor(ports, service, slices.objects.flat()) ? [] : advised(withoutReadyPod(move));
  } catch (error) {
    return [
      unverified(
        "mesh",
        `the Service ${move.service} or its pods cannot be read: ${errorMessage(error)}`,
      ),
    ];
  }
}

export function isServiceClash({ step, remedy }: CheckStep): boolean {
  return step === "mesh" && remedy === SERVICE_CLASH_REMEDY;
}

/** Returns the description of the clash, if there is one. */
async function findClash(
  resources: Pick<ApiResources, "list">,
  host: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  const [, name, namespace] = SERVICE_HOST.exec(host)!;
  const scope = { kind: SERVICE, namespace: namespace! };
  try {
    const services = await listNamed(resources, scope, name!, signal);
    if (!services.some(({ metadata }) => metadata.name === name)) return undefined;
  } catch (error) {
    // The permission is optional, and a receiver that lacks it warns of that itself.
    if (hasStatus(error, 403, 404)) return undefined;
    throw error;
  }
  return `the Kubernetes Service ${namespace}/${name} also has the host ${host}, and Istio ` +
    "prefers it to the ServiceEntry";
}
