/** Finds the port at which sites reach the chart's replicas. */
import * as z from "zod";
import { hasStatus } from "../../../kubernetes/api/errors.ts";
import type { Connection } from "../cluster/connection.ts";
import { RECEIVE_PORT } from "../init/defaults.ts";

/** Any value matches, because the labels have the alias that a parent chart gives this one. */
const SELECTOR = encodeURIComponent("helm.sh/chart");
const PORT_NAME = "tls-receive";

const portSchema = z.object({
  name: z.string().optional(),
  port: z.number(),
  nodePort: z.number().optional(),
});
const specSchema = z.object({ type: z.string(), ports: z.array(portSchema).default([]) });
const listSchema = z.object({ items: z.array(z.object({ spec: specSchema })) });

export type ServiceSpec = z.output<typeof specSchema>;

export interface DialledPort {
  readonly port: number;
  /** Why sites may have to dial another. */
  readonly doubt?: string;
}

export async function readDialledPort(cluster: Connection): Promise<DialledPort> {
  const { resources: { client }, target, signal } = cluster;
  const path = `/api/v1/namespaces/${target.leaseNamespace}/services?labelSelector=${SELECTOR}`;
  const reply = await client.call({ path }, signal).catch((error) => {
    if (!hasStatus(error, 403)) throw error;
  });
  const services = listSchema.safeParse(reply).data?.items ?? [];
  return dialledPort(services.map(({ spec }) => spec));
}

/** The Service's own port is the one that `init cluster --host` gave. */
export function dialledPort(services: readonly ServiceSpec[]): DialledPort {
  const [found, another] = services.flatMap(({ type, ports }) =>
    ports.filter(({ name }) => name === PORT_NAME).map((port) => ({ type, ...port }))
  );
  if (found === undefined || another !== undefined) {
    return { port: RECEIVE_PORT, doubt: "cannot identify the receiver's Service" };
  }
  const { type, port, nodePort } = found;
  if (type === "LoadBalancer") return { port };
  const isChosen = port !== RECEIVE_PORT;
  if (nodePort === undefined) {
    return isChosen ? { port } : { port, doubt: "the receiver's Service has no external address" };
  }
  if (!isChosen || port === nodePort) return { port: nodePort };
  return { port: nodePort, doubt: `the nodes do not listen on the Service's port ${port}` };
}
