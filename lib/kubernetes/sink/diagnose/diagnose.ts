/**
 * Tests a Kubernetes sink for `pinnace check`: its kubeconfig, connection and permissions, and the
 * mesh's settings. Nothing in the cluster changes, because writes are sent only as dry runs.
 */
import { readToken } from "../../../base/util/token_file.ts";
import { sinkFacts } from "../../../base/model/peer_rules.ts";
import type { KubernetesSinkSettings } from "../../../base/model/settings.ts";
import { within } from "../../../core/plugin/diagnosis/network.ts";
import {
  type CheckStep,
  type DiagnosisContext,
  failed,
  hasFailure,
  ok,
} from "../../../core/plugin/diagnosis/step.ts";
import { TlsFilesError } from "../../../core/net/tls/tls_files.ts";
import { ApiClient, type ApiRequest, TIMEOUT } from "../../api/client.ts";
import { proxyOf } from "../../api/route.ts";
import { asKubeconfigError, type ClusterAccess, readAccess } from "../../api/kubeconfig.ts";
import { checkCertificates, requireUsablePair } from "../../api/certificates.ts";
import { type ApiCall, connectionSteps } from "./connection.ts";
import { ApiResources } from "../../api/resources.ts";
import { MESH_TIMEOUT, obstacleWarnings, readMesh } from "../mesh/advice.ts";
import { waypointSteps } from "../mesh/waypoints.ts";
import { meshUseOf } from "./mesh_use.ts";
import { permissionSteps } from "./permissions.ts";
import { withServingSteps } from "./serving.ts";
import { readWaypointUse } from "./waypoint_use.ts";

/** Implements `Sink.diagnose`. */
export async function diagnose(
  config: KubernetesSinkSettings,
  context: DiagnosisContext,
): Promise<readonly CheckStep[]> {
  const opened = await open(config, context);
  if (!(opened instanceof ApiClient)) return [opened];
  using client = opened;
  const { timeout = TIMEOUT, clock } = context;
  const call: ApiCall = <T>(request: ApiRequest) =>
    within(timeout, clock, (signal) => client.call<T>(request, signal));
  const source = config.kubernetes.kubeconfig === undefined ? "service account" : "kubeconfig";
  const steps = [
    ok("kubeconfig", `the ${source} names the server ${client.access.server}`),
    ...await connectionSteps(client.access, call, context),
  ];
  if (!hasFailure(steps)) {
    steps.push(...await permissionSteps(config, client.access.namespace, call, context));
    if (hasFailure(steps)) return steps;
    const advice = await adviceOnMesh(client, config, context);
    const judged = await withServingSteps(steps, config, client, context);
    return [...judged, ...advice.map((step): CheckStep => ({ ...step, isAdvice: true }))];
  }
  const mayBeCertificate = ["tls", "authentication"].includes(steps.at(-1)!.step);
  const fault = mayBeCertificate ? await certificateFault(client.access) : undefined;
  return fault === undefined ? steps : [fault];
}

async function adviceOnMesh(
  client: ApiClient,
  config: KubernetesSinkSettings,
  context: DiagnosisContext,
): Promise<CheckStep[]> {
  const use = meshUseOf(config, context);
  const { collections } = context.view(sinkFacts(config.name));
  const signal = AbortSignal.timeout(Math.ceil(context.timeout ?? MESH_TIMEOUT));
  const [entries, { mesh, unread }] = await Promise.all([
    readWaypointUse(new ApiResources(client), collections, signal),
    readMesh(client, use, signal),
  ]);
  return [...waypointSteps(mesh, entries), ...obstacleWarnings(mesh, use), ...unread];
}

/** Finds a fault such as an expired client certificate, which the server reports only as a 401. */
async function certificateFault(access: ClusterAccess): Promise<CheckStep | undefined> {
  try {
    await checkCertificates(access);
    return undefined;
  } catch (error) {
    if (!(error instanceof TlsFilesError)) throw error;
    return failed("kubeconfig", error.message, error.hint);
  }
}

async function open(
  { kubernetes }: KubernetesSinkSettings,
  context: DiagnosisContext,
): Promise<ApiClient | CheckStep> {
  try {
    const access = await readAccess(kubernetes, context.folder);
    const { token, tokenFile } = access;
    context.hide(tokenFile === undefined ? token ?? "" : await readToken(tokenFile));
    context.hide(proxyOf(access)?.credentials?.password ?? "");
    await requireUsablePair(access);
    return new ApiClient(access, context.clock);
  } catch (error) {
    const { detail, remedy } = asKubeconfigError(error);
    const fallback = "correct the kubeconfig, or `kubeconfig` and `context` of the sink";
    return failed("kubeconfig", detail, remedy ?? fallback);
  }
}
