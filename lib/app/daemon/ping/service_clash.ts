/** Finds for `ping` a Kubernetes Service with a host of the service. Istio prefers that Service. */
import { errorMessage } from "../../../base/util/error_message.ts";
import { SERVICE_CLASH_REMEDY } from "../../../base/model/service_clash.ts";
import {
  type CheckStep,
  failed,
  unverified,
  warning,
} from "../../../core/plugin/diagnosis/step.ts";
import { hasStatus } from "../../../kubernetes/api/errors.ts";
import { type ApiResources, SERVICE } from "../../../kubernetes/api/resources.ts";
import { listNamed } from "./narrow_lists.ts";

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
