/** Adds the results of a running instance's health checks to an explanation. */
import { checksSchema, type EndpointHealth } from "../../admin/checks_schema.ts";
import { checkedEndpoints } from "../../health/target.ts";
import { parseRecord, withdraw } from "../../health/withdraw.ts";
import type { Service } from "../../../base/model/service.ts";
import { entriesOf } from "../../../core/rollout/overlay.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { makeSnapshot } from "../../../core/snapshot/snapshot.ts";
import { type AdminOptions, requestOptional } from "../admin/client.ts";
import type { KnownService } from "../../daemon/find_service.ts";
import type { Explanation } from "./schema.ts";
import { explainService, type ExplainSources } from "./service.ts";
import { fetchBlocked } from "../status/blocked.ts";

/** Explains a service as it is served, without its withdrawn endpoints. Rejects with an AdminError. */
export async function explainWithHealth(
  known: KnownService,
  sources: ExplainSources,
  options: AdminOptions,
): Promise<Explanation> {
  const health = await fetchHealth(known.key, options);
  const blocked = await fetchBlocked(options, known.key);
  const configured = {
    ...explainService(known, sources),
    ...(blocked.count > 0 && { blocked }),
    ...(health.length > 0 && { health }),
  };
  const { snapshot } = sources;
  const [record, entries] = [snapshot.services.get(known.key), entriesOf(snapshot)];
  const failed = withdrawnOf(known.service, health);
  if (record === undefined || failed.size === 0) return configured;
  const { decision, edit } = withdraw(record, entries.get(known.key), failed);
  if (edit?.record === undefined) return configured;
  const served = explainService({ ...known, service: parseRecord(edit.record).service }, {
    ...sources,
    snapshot: makeSnapshot({
      ...snapshot,
      services: snapshot.services.patch([edit.record], []),
      collections: new Map(snapshot.collections)
        .set(SERVICE_ENTRY, entries.patch(edit.entry ? [edit.entry] : [], [])),
    }),
  });
  const remaining = served.endpoints.values();
  const endpoints = configured.endpoints.map((one, index): typeof one => {
    if (decision.withdrawn.has(index)) {
      const { address } = known.service.endpoints[index]!;
      const isNew = health.some((other) => other.address === address && other.waiting);
      const cause = isNew ? "has not passed its check yet" : "unhealthy";
      return { ...one, state: "withdrawn", why: `${cause}; not sent to any sink or client` };
    }
    const { state } = remaining.next().value ?? one;
    const why = "drain ignored because too few other endpoints are healthy";
    return state === one.state ? one : { ...one, state, why };
  });
  return { ...configured, endpoints, clients: served.clients };
}

/** Returns the withdrawn endpoints, in the form that {@link withdraw} takes. */
function withdrawnOf(service: Service, health: readonly EndpointHealth[]): Map<number, number> {
  const ports = new Map(checkedEndpoints(service).map(({ index, target }) => [index, target.port]));
  const byAddress = Map.groupBy(
    health.filter((one) => one.withdrawn || one.withdrawingFrom || one.waiting),
    (one) => one.address,
  );
  return new Map(service.endpoints.flatMap(({ address }, index) => {
    // The files may have lost the check that the instance still runs.
    const found = byAddress.get(address)?.find(({ port }) => port === (ports.get(index) ?? port));
    return found === undefined ? [] : [[index, Date.parse(found.since)]];
  }));
}

async function fetchHealth(service: string, options: AdminOptions): Promise<EndpointHealth[]> {
  const path = `/api/v1/checks?${new URLSearchParams({ service })}`;
  return (await requestOptional(options, path, checksSchema))?.endpoints ?? [];
}
