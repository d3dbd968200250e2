/**
 * An Envoy that rejects one resource applies the others, so a rejection concerns only some services.
 * This finds them by the ports and hosts in the names of the resources that Envoy lacks.
 */
import { XDS_TYPES } from "../../base/model/xds_type.ts";
import type { Consumer } from "../../core/plugin/consumer.ts";
import type { Snapshot } from "../../core/snapshot/snapshot.ts";
import type { Service } from "./changed_services.ts";

/** A cluster and its endpoints are named `outbound|PORT|SUBSET|HOST`. */
const CLUSTER_NAME = /^outbound\|(\d+)\|[^|]*\|(.+)$/;

/** A listener is named `outbound|PORT`, and its routes `PORT` or `HOST:PORT`. */
const ENDS_IN_PORT = /(?:^|[|:])(\d+)$/;

/** Returns a predicate for the services that may need a resource of `view` which Envoy has not accepted. */
export function* needingUnaccepted(
  envoy: Consumer,
  view: Snapshot,
): Generator<void, (service: Service) => boolean> {
  const hosts = new Set<string>();
  const ports = new Set<number>();
  for (const type of XDS_TYPES) {
    const wanted = view.collections.get(type.name);
    if (wanted === undefined) return () => true;
    const accepted = envoy.accepted?.(type.name);
    for (const { name, hostCount } of accepted ? wanted.diff(accepted).changed : wanted) {
      const [, port, host] = CLUSTER_NAME.exec(name) ?? ENDS_IN_PORT.exec(name) ?? [];
      if (port === undefined) return () => true;
      // A cluster that several hosts share has the name of only one.
      if (host === undefined || hostCount !== undefined) ports.add(Number(port));
      else hosts.add(host);
    }
    yield;
  }
  return ({ spec }) =>
    spec === undefined || (spec.hosts ?? []).some((host) => hosts.has(host.toLowerCase())) ||
    (spec.ports ?? []).some(({ number = 0 }) => ports.has(number));
}
