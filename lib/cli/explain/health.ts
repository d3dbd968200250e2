/** Adds the results of a running instance's health checks to an explanation. */
import { checksSchema, type EndpointHealth } from "../../admin/checks_schema.ts";
import { checkedEndpoints } from "../../health/target.ts";
import type { Service } from "../../model/service.ts";
import { AdminError, type AdminOptions, requestAdmin } from "../admin/client.ts";
import type { Explanation } from "./schema.ts";

/** Rejects with an {@link AdminError}. */
export async function withHealth(
  explained: Explanation,
  service: Service,
  options: AdminOptions,
): Promise<Explanation> {
  const health = await fetchHealth(explained.service, options);
  if (health.length === 0) return explained;
  const ports = new Map(checkedEndpoints(service).map(({ index, target }) => [index, target.port]));
  const byAddress = Map.groupBy(health.filter(({ withdrawn }) => withdrawn), (one) => one.address);
  const endpoints = explained.endpoints.map((endpoint, index) => {
    // The files may have lost the check that the instance still runs.
    const isWithdrawn = byAddress.get(endpoint.address)
      ?.some(({ port }) => port === (ports.get(index) ?? port));
    const why = "unhealthy; not sent to any sink or client";
    return isWithdrawn ? { ...endpoint, state: "withdrawn" as const, why } : endpoint;
  });
  return { ...explained, endpoints, health };
}

async function fetchHealth(service: string, options: AdminOptions): Promise<EndpointHealth[]> {
  let answer: unknown;
  try {
    answer = await requestAdmin(options, `/api/v1/checks?${new URLSearchParams({ service })}`);
  } catch (error) {
    // An instance that is too old to have the route runs no checks.
    if (error instanceof AdminError && error.status === 404) return [];
    throw error;
  }
  const parsed = checksSchema.safeParse(answer);
  if (parsed.success) return parsed.data.endpoints;
  throw new AdminError("not a compatible Pinnace version: invalid health check results");
}
