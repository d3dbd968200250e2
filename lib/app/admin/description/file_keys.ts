/** Describes the keys of a service that its Istio objects do not show, or show only in part. */
import { Buffer } from "node:buffer";
import { isDeepStrictEqual } from "node:util";
import type { Description, KeyItems } from "../../../base/model/description.ts";
import { DEFAULT_STATUS } from "../../../base/model/health_check.ts";
import type { Resource } from "../../../base/model/resource.ts";
import type { Service } from "../../../base/model/service.ts";
import { parseRecord } from "../../../base/model/service_record.ts";
import type { ClientTlsSettings } from "../../../base/model/settings.ts";
import { fingerprintOf, FINGERPRINTS } from "../../../core/config/secrets.ts";
import { drainedEndpoints } from "../../../core/convert/drain.ts";
import { scaledWeights } from "../../../core/convert/traffic.ts";
import { checkSettings } from "../check_settings.ts";
import { endpointItems, endpointName, itemsOf, limitKeys, listText, present } from "./values.ts";

/** The values in a query that are no secret, or are hidden already. */
const HARMLESS = /^(?:\d{1,5}[a-z]{0,2}|true|false|\(hidden, \w+\)|)$/i;

/** A record without any of these texts is not worth parsing. */
const MARKS = [
  '"healthCheck":',
  '"drain":',
  '"coveredHosts":',
  '"failover":',
  '"minHealthy":',
  '"aliases":["',
].map((mark) => Buffer.from(mark));

/** Whether {@link fileKeysOf} may find any. */
export function hasFileKeys({ bytes }: Resource): boolean {
  const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  return MARKS.some((mark) => text.includes(mark));
}

/** The result has no secret, because an edge reports it to its receivers. */
export function fileKeysOf(record: Resource): Description {
  if (!hasFileKeys(record)) return {};
  const { service } = parseRecord(record);
  const { healthCheck, minHealthy, failover, aliases, endpoints, ports, coveredHosts } = service;
  const drained = Array.from(drainedEndpoints(service), (one) => [endpointName(one, ports), ""]);
  return present({
    // Only the primary is served.
    endpoints: healthCheck?.primary && endpointItems(endpoints, ports),
    drain: itemsOf(Object.fromEntries(drained)),
    // The keys are applied to the user's own VirtualService.
    ...(coveredHosts?.length && routeKeys(service)),
    failover: listText(failover),
    minHealthy: minHealthy ? `${Number((minHealthy * 100).toFixed(2))}%` : undefined,
    healthCheck: checkItems(service),
    aliases: listText(aliases),
  });
}

function routeKeys(service: Service): Description {
  const split = itemsOf(Object.fromEntries(scaledWeights(service.split ?? {})));
  return { ...present({ split }), ...limitKeys(service) };
}

/** Leaves out the defaults that follow from other keys, so that writing one is no change. */
function checkItems(
  { healthCheck: check, hosts, endpoints, ports }: Service,
): KeyItems | undefined {
  if (check === undefined) return undefined;
  // Without endpoints, each host is checked under its own name.
  const usualHost = endpoints.length > 0 || hosts.length === 1 ? hosts[0] : undefined;
  return itemsOf({
    ...checkSettings(check),
    ...(check.kind === "http" && { http: withoutQueryValues(check.path) }),
    port: check.port === ports[0]?.name ? undefined : check.port,
    host: check.host === usualHost ? undefined : check.host,
    status: isDeepStrictEqual(check.status, DEFAULT_STATUS)
      ? undefined
      : check.status?.map(([from, to]) => from === to ? from : `${from}-${to}`),
    tls: check.tls && tlsFields(check.tls),
  });
}

/** Any parameter may be a credential, so only a short number or a flag stays. */
function withoutQueryValues(path: string): string {
  return FINGERPRINTS.hideInQuery(path).replace(
    /(?<=\?(?:.*&)?)([^&=]*=)?([^&]*)/g,
    (whole, name = "", value: string) => HARMLESS.test(value) ? whole : name + fingerprintOf(value),
  );
}

function tlsFields({ files: { kind: _, ...files }, ...more }: ClientTlsSettings): unknown {
  return itemsOf({ ...files, ...more }) ?? true;
}
