/** Decides which end to blame for a disconnected site, if no Lease shows that a replica runs. */
import * as z from "zod";
import type { PingReport } from "../../daemon/ping/report.ts";
import { type CheckStep, failed, warning } from "../../../core/plugin/diagnosis/step.ts";
import { type Connection, kubectlCommand } from "../cluster/connection.ts";

/** A label of the chart's Deployment. */
const SELECTOR = "app.kubernetes.io/name=pinnace-receiver";

const status = z.object({ readyReplicas: z.number().default(0) });
const deployments = z.object({ items: z.array(z.object({ status: status.prefault({}) })) });

/** `report` has failed at its site. With `liveness: source`, an idle replica holds no Lease. */
export async function withoutReplica(
  report: PingReport,
  connection: Connection,
  namespace: string,
): Promise<PingReport> {
  const isReady = await hasReadyReplica(connection, namespace);
  if (isReady) return report;
  const isDown = isReady === false;
  const detail = isDown
    ? `the receiver is down: no replica is ready in the namespace ${namespace}`
    : `no site is connected in the namespace ${namespace}, so the site or the receiver is down`;
  const command = kubectlCommand(connection, "--namespace", namespace, "get", "pods");
  const remedy = `check that the replicas run: ${command}`;
  const isKnownService = report.hosts.length > 0;
  if (!isKnownService) {
    const cause = warning("receiver", `a possible cause: ${detail}`, remedy);
    return { ...report, steps: [...report.steps, cause] };
  }
  const sites = report.steps.map((step): CheckStep => ({ ...step, status: "warning" }));
  const first = failed(isDown ? "receiver" : "connection", detail, remedy);
  return { ...report, steps: [first, ...sites] };
}

/** Returns undefined if the chart's Deployment is absent or cannot be read. */
async function hasReadyReplica(
  { resources, signal }: Connection,
  namespace: string,
): Promise<boolean | undefined> {
  const query = new URLSearchParams({ labelSelector: SELECTOR });
  const path = `/apis/apps/v1/namespaces/${encodeURIComponent(namespace)}/deployments?${query}`;
  const reply = await resources.client.call({ path, failFast: true }, signal)
    .catch(() => undefined);
  const items = deployments.safeParse(reply).data?.items ?? [];
  return items.length === 0 ? undefined : items.some(({ status }) => status.readyReplicas > 0);
}
