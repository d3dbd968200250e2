/** Finds the port at which sites reach the chart's replicas. */
import * as z from "zod";
import { hasStatus } from "../../sinks/kubernetes/api/errors.ts";
import type { Connection } from "../cluster/connection.ts";

const SELECTOR = encodeURIComponent("app.kubernetes.io/name=pinnace-receiver");

const port = z.object({ port: z.number(), nodePort: z.number().optional() });
const service = z.object({ spec: z.object({ type: z.string(), ports: z.tuple([port]) }) });
const oneService = z.object({ items: z.tuple([service]) });

/** Returns undefined unless the user can see one Service of the chart, and it is exposed. */
export async function exposedPort(cluster: Connection): Promise<number | undefined> {
  const { resources: { client }, target, signal } = cluster;
  const path = `/api/v1/namespaces/${target.leaseNamespace}/services?labelSelector=${SELECTOR}`;
  const reply = await client.call({ path }, signal).catch((error) => {
    if (!hasStatus(error, 403)) throw error;
  });
  const spec = oneService.safeParse(reply).data?.items[0].spec;
  return spec?.type === "LoadBalancer" ? spec.ports[0].port : spec?.ports[0].nodePort;
}
